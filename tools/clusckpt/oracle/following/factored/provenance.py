"""Record which rules last changed the data of a cell, so that a violation can name one.

Every row has a `ChangeLog`. For example, after a write, a capture and a restore on N2, it has those
three changes, each with its rule. If a line then sees another value on N2, `blame` can tell from
the log of the nearest row that a restore should have put the value there.

A log must not grow with the trace, so it is compacted to the last two changes of each place. It has
no effect on the verdict: if two runs lead to the same row, only one of their logs is kept.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple

from msgspec import Struct

from clusckpt.oracle.common.budget import spend
from clusckpt.oracle.common.candidates import NO_PROVENANCE, Candidate
from clusckpt_model.names import fold
from clusckpt_model.rules import Change, Part
from clusckpt_model.state import ClusterState
from clusckpt_spec.formats.trace import TraceLine
from clusckpt_spec.register.record import RuleID

MAX_REGISTRY_CHANGES: Final = 256
"""Older changes are forgotten. That can affect which rule is named, never the verdict."""

_PER_PLACE: Final = 2


_SHORT: Final = 32
_MAX_LINKS: Final = 64


class ChangeLog(Struct, frozen=True, cache_hash=True):
    """The changes to a cell, in order. Unlike `Provenance` it has no clock, so it can be shared.

    A long log is extended by a new one that links to it as `earlier`, because copying it would take
    time in proportion to the number of keys written. `links` is the length of that chain.
    """

    recent: tuple[Change, ...] = ()
    earlier: ChangeLog | None = None
    links: int = 0

    @property
    def changes(self) -> tuple[Change, ...]:
        """The changes, oldest first."""
        return _latest(self) if self.earlier else self.recent


NO_HISTORY: Final = ChangeLog()
LINE_START: Final = ChangeLog((Change(Part.LOG, fold(""), RuleID.CAPTURE_ONLINE),))
"""A marker that separates the changes of the current line from older ones."""


def extended(history: ChangeLog, more: ChangeLog) -> ChangeLog:
    """Append changes."""
    if not more.recent:
        return history
    linked = ChangeLog(more.changes, history, history.links + 1)
    is_short = not history.links and len(history.recent) + len(more.recent) <= _SHORT
    return ChangeLog(linked.changes) if is_short or linked.links > _MAX_LINKS else linked


def _latest(history: ChangeLog) -> tuple[Change, ...]:
    """Return the last two changes for each place."""
    counts: dict[object, int] = defaultdict(int)
    kept: list[Change] = []
    part: ChangeLog | None = history
    while part:
        for change in reversed(part.recent):
            if change.part is not Part.REGISTRY or len(kept) < MAX_REGISTRY_CHANGES:
                place = change.part, change.subject, change.where
                counts[place] += 1
                if counts[place] <= _PER_PLACE:
                    kept.append(change)
        spend(len(part.recent) // 16)
        part = part.earlier
    return tuple(reversed(kept))


def with_history(control: Candidate, state: ClusterState, history: ChangeLog) -> Candidate:
    """Return the candidate that is compared with an observation of one cell."""
    provenance = NO_PROVENANCE.after(history.changes)
    began = max((moment for moment, _, _ in provenance.rules(Part.LOG, fold(""))), default=0)
    return Candidate(state, provenance, control.outcome, began=began)


class Witness(NamedTuple):
    """A part of a line, and the runs that explain it.

    Attributes:
        controls: their control states. The Cluster service has done most in the last one.
        histories: the changes to the cell in each run, if the part observes a cell.
    """

    part: TraceLine
    controls: Sequence[Candidate]
    histories: Sequence[ChangeLog] = ()

    def candidates(self) -> Iterable[Candidate]:
        """Return the control states with the provenance of the observed data."""
        if not self.histories:
            return self.controls
        return (
            with_history(self.controls[-1], self.controls[-1].state, history)
            for history in dict.fromkeys(self.histories)
        )
