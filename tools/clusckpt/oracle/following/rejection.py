"""What a follower returns: each line that no state explains, and what the states would allow."""

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from clusckpt.files.traces.trace_line import status_number
from clusckpt.oracle.common.candidates import Candidate, changes_at
from clusckpt.oracle.common.reasons import Reason
from clusckpt.oracle.common.steps import Step
from clusckpt.oracle.following.key_differences import comparable
from clusckpt.oracle.verdict import (
    Mismatch,
    VerdictKind,
    distance,
    mismatch_sort_key,
    status_name,
)
from clusckpt_model.names import overlap
from clusckpt_model.rules import Part
from clusckpt_model.rules.clause import Where
from clusckpt_model.state import Checkpoint, ClusterState
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import MoveClusterGroup
from clusckpt_spec.formats.trace import Observation, TraceLine
from clusckpt_spec.register import RuleID

MAX_ALLOWED_VALUES = 8
"""The most allowed values that a violation lists. Delayed captures can allow many."""


@dataclass(frozen=True, eq=False)
class Rejection:
    """A line that no state explains, with the states from which `blame` later chooses a rule.

    `event`, `got`, `allowed`, `mismatch` and the two flags are as in `Violation`.

    Attributes:
        source: the rejected line.
        after: for a wrong status, every outcome. For a wrong observation, the nearest state.
        mismatches: all differences between the observation and that state.
        before, earlier: the states and the observation before the line.
    """

    source: TraceLine
    event: str
    got: str
    allowed: tuple[str, ...]
    mismatch: Mismatch | None = None
    is_about_status: bool = False
    has_unlisted: bool = False
    after: Sequence[Candidate] = ()
    mismatches: Sequence[Mismatch] = ()
    before: Sequence[Candidate] = ()
    earlier: Observation | None = None

    @property
    def line(self) -> int:
        """The number of the rejected line."""
        return self.source.number

    @property
    def comparison(self) -> str:
        """What was observed and what is allowed, in one line."""
        return f"got {self.got}; allowed {' or '.join(self.allowed)}"


@dataclass(frozen=True, slots=True)
class FollowerResult:
    """What a follower has found. `blame.report_of` turns it into a `Report`.

    `explained` counts the steps before the first rejection. For a history, `run` has the steps in
    the order in which they were followed.
    """

    reading: str
    kind: VerdictKind
    explained: int
    rejections: tuple[Rejection, ...] = ()
    why_undecided: Reason | None = None
    run: Sequence[TraceLine] | None = field(default=None, compare=False, repr=False)

    @property
    def rejection(self) -> Rejection | None:
        """The first rejection."""
        return self.rejections[0] if self.rejections else None

    def of_run(self, steps: Sequence[TraceLine]) -> FollowerResult:
        """Return this result with the order in which the steps of a history were followed."""
        return replace(self, run=steps)


_NEEDS: Final = {
    "NodeJoin": "the node is up; log its NodeCrash first",
    "NodeCrash": "the node is down; log its NodeJoin first",
}


def impossible_event(line: TraceLine) -> Rejection:
    """Describe an event that cannot happen in any possible state."""
    name = type(line.event).__name__
    return Rejection(line, name, f"{name} happened", (_NEEDS.get(name, "it cannot happen here"),))


def broken_guard(step: Step) -> Rejection:
    """Describe a step that a guard of the log's definition forbids."""
    got, allowed, *_ = step.broken or ("", "")
    return Rejection(step, type(step.event).__name__, got, (allowed,))


def wrong_status(candidates: list[Candidate], line: TraceLine) -> Rejection:
    """Describe a call whose status differs from that of every outcome."""
    allowed = {
        candidate.outcome.status for candidate in candidates if candidate.outcome is not None
    }
    got = status_name(status_number(line.returned if line.returned is not None else 0))
    names = tuple(sorted(f"returned {_status_text(status)}" for status in allowed))
    event = type(line.event).__name__
    return Rejection(line, event, f"returned {got}", names, is_about_status=True, after=candidates)


def _status_text(status: Status) -> str:
    if status is Status.UNSPECIFIED_FAILURE:
        return "a failing status that the documents do not name"
    return status_name(status.value)


def wrong_observation(
    before: Iterable[Candidate],
    possible: list[Candidate],
    mismatches: list[list[Mismatch]],
    line: TraceLine,
    earlier: Observation | None = None,
) -> Rejection:
    """Describe an observation that matches no candidate.

    The nearest candidate gives the mismatch to report, and the allowed values come from all that
    are as near in resource states and owners. Matching those counts for more than matching
    contents. `before` and `earlier` are the candidates and the observation before the line.
    """

    def rank(index: int) -> tuple[object, ...]:
        first = mismatches[index][0]
        # If a registry changed, a run in which the restore happened is the better match.
        is_untouched = first.part is Part.REGISTRY and not possible[index].touches(
            first.part, first.subject
        )
        remote = remoteness(possible[index], mismatches[index])
        # So is one in which the restore came before a write, and did not overwrite it.
        changes = changes_at(possible[index].provenance, first.part, first.subject, first.where)
        is_late = changes[-2:] == [RuleID.OFFLINE_OVERWRITTEN, RuleID.RESTORE_BEFORE_ONLINE]
        return remote, is_late, is_untouched, mismatch_sort_key(first)

    index = min(range(len(possible)), key=rank)
    mismatch = _primary_mismatch(mismatches[index], line)
    closest = distance(mismatches[index])[0]
    near = [differences for differences in mismatches if distance(differences)[0] == closest]
    mismatch, allowed = comparable(
        mismatch,
        [other for differences in near for other in differences if other.what == mismatch.what],
    )
    values = sorted(allowed, key=_natural_sort_key)
    shown = [f"{mismatch.what}: {text}" for text in values[:MAX_ALLOWED_VALUES]]
    if len(values) > MAX_ALLOWED_VALUES:
        shown.append(f"{mismatch.what}: {len(values) - MAX_ALLOWED_VALUES} more possible values")
    return Rejection(
        source=line,
        event=type(line.event).__name__,
        got=f"{mismatch.what}: {mismatch.got}",
        allowed=tuple(shown),
        mismatch=mismatch,
        after=[possible[index]],
        mismatches=mismatches[index],
        before=[*before],
        earlier=earlier,
    )


def _primary_mismatch(mismatches: list[Mismatch], line: TraceLine) -> Mismatch:
    """Choose the mismatch to report. A move captures before it restores, so its copy is first."""
    if isinstance(line.event, MoveClusterGroup) and mismatches[0].part is Part.REGISTRY:
        return next(
            (mismatch for mismatch in mismatches if mismatch.part is Part.COPY), mismatches[0]
        )
    return mismatches[0]


def _natural_sort_key(text: str) -> list[tuple[int, str]]:
    """Return a sort key that orders the numbers in a text by value, however long they are.

    >>> sorted(["v = 10", "v = 'a'", "v = 9"], key=_natural_sort_key)
    ['v = 9', 'v = 10', "v = 'a'"]
    """
    parts = re.split("([0-9]+)", text)
    numbers = parts[1::2]
    stripped = [number.lstrip("0") for number in numbers]
    keys = [(0, part) for part in parts]
    keys[1::2] = [(len(number), number) for number in stripped]
    return keys


def remoteness(candidate: Candidate, mismatches: list[Mismatch]) -> tuple[int, int, int]:
    """Like `distance`, but a candidate that has finished its restores is nearer in any case.

    Compared with one that has not, the values that a restore brought would look wrong.
    """
    states, total = distance(mismatches)
    return states, sum(_is_unrestored(candidate.state, wrong) for wrong in mismatches), total


def _is_unrestored(state: ClusterState, mismatch: Mismatch) -> bool:
    """Return whether a wrong key or container belongs to a resource that has yet to restore it."""
    if mismatch.part not in (Part.REGISTRY, Part.CONTAINER):
        return False
    for resource in state.resources.values():
        group = state.groups[resource.group]
        is_coming = group.target == mismatch.subject or not state.nodes[group.owner].up
        is_stopped = group.owner == mismatch.subject and resource.state is not ResourceState.ONLINE
        if any(
            is_coming or (is_stopped and entry.name not in resource.restored)
            for entry in resource.checkpoints.values()
            if _may_write(entry, mismatch.where)
        ):
            return True
    return False


def _may_write(entry: Checkpoint, where: Where) -> bool:
    if isinstance(where, tuple):
        return bool(entry.root) and overlap(entry.folded_root, where)
    return not entry.root
