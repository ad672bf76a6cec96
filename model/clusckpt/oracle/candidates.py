"""Candidates: the states that remain possible, each with the rules that put its parts there."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from rpds import HashTrieMap

from clusckpt.core.names import Folded
from clusckpt.core.registry import RegistryKey
from clusckpt.core.rules import Change, LogEntry, Part, Rulebook
from clusckpt.core.rules.clause import Where
from clusckpt.core.state import ClusterState
from clusckpt.core.steps import Outcome, internal_events, step
from clusckpt.oracle.partial_order import ample_steps
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats.events import AnyEvent, InternalEvent
from clusckpt_spec.register import RuleID

LARGEST_SET = 4096
"""More candidates than this are not followed; the verdict is then undecided."""


class TooManyCandidates(Exception):
    """More states remain possible than the oracle follows."""


@dataclass(frozen=True, slots=True)
class Provenance:
    """Which rules determined each part of a state last (the last two), and in which order."""

    latest: "HashTrieMap[tuple[Part, Folded, Where], tuple[tuple[int, RuleID], ...]]"
    clock: int = 0

    def after(self, changes: Iterable[Change]) -> "Provenance":
        """The provenance after further changes."""
        latest, clock = self.latest, self.clock
        for change in changes:
            clock += 1
            key = (change.part, change.subject, change.where)
            earlier = latest.get(key, ())[-1:]
            latest = latest.insert(key, (*earlier, (clock, change.rule)))
        return Provenance(latest, clock)

    def rules(self, part: Part, subject: Folded) -> Iterator[tuple[int, Where, RuleID]]:
        """Every rule that determined something of an object: when, where, and which."""
        for (kind, name, where), entries in self.latest.items():
            if kind is part and name == subject:
                for moment, rule in entries:
                    yield moment, where, rule


NO_PROVENANCE = Provenance(HashTrieMap())


@dataclass(frozen=True, slots=True)
class Candidate:
    """A state that remains possible; `outcome` is the last event's, if the state is its result.

    `logged` is what the cluster service may have written to the event log since the last line,
    if somebody looked at the log. `began` is when that line ended, by the clock of the provenance.
    """

    state: ClusterState
    provenance: Provenance
    outcome: Outcome | None = None
    logged: frozenset[LogEntry] = frozenset()
    began: int = 0

    def touches(self, part: Part, subject: Folded) -> bool:
        """Whether the line, with what it set going, determined anything of a part."""
        return any(moment > self.began for moment, _, _ in self.provenance.rules(part, subject))


def outcomes(candidates: Iterable[Candidate], event: AnyEvent, rules: Rulebook) -> list[Candidate]:
    """Every outcome of an event in every candidate."""
    return [
        Candidate(
            outcome.state,
            candidate.provenance.after(outcome.changes),
            outcome,
            candidate.logged | outcome.logged,
            candidate.began,
        )
        for candidate in candidates
        for outcome in sorted_outcomes(candidate.state, event, rules)
    ]


def closed(
    candidates: Iterable[Candidate],
    rules: Rulebook,
    *,
    with_log: bool = False,
    online: frozenset[Folded] = frozenset(),
    most: int | None = None,
) -> list[Candidate]:
    """The candidates with every state that the cluster service may reach from them by itself.

    Args:
        candidates: the states that are possible.
        rules: the rulebook of the reading to judge by.
        with_log: whether states are told apart by what was logged, because somebody looked.
        online: resources that were seen online; states in which they are not may be left out.
        most: how many may be followed, if fewer than `LARGEST_SET`.

    Raises:
        TooManyCandidates: if there are more.
    """
    most = LARGEST_SET if most is None else min(most, LARGEST_SET)
    known: dict[object, Candidate] = {}
    waiting = list(candidates)
    if len(waiting) == 1 and next(internal_events(waiting[0].state, rules), None) is None:
        return waiting
    while waiting:
        candidate = waiting.pop()
        key = identity(candidate, with_log=with_log)
        if key in known:
            continue
        known[key] = candidate
        if len(known) > most:
            raise TooManyCandidates
        waiting += _further(candidate, rules, online)
    return list(known.values())


def _further(
    candidate: Candidate, rules: Rulebook, online: frozenset[Folded]
) -> Iterator[Candidate]:
    """The candidate after each step that the cluster service may take by itself."""
    events = ample_steps(candidate.state, rules, online)
    found = [one for event in events for one in unasked(candidate, event, rules)]
    if online and any(_has_failed(candidate.state, one.state) for one in found):
        # Once something fails, the order makes a difference.
        events = ample_steps(candidate.state, rules, frozenset())
        found = [one for event in events for one in unasked(candidate, event, rules)]
    yield from found


def _has_failed(before: ClusterState, after: ClusterState) -> bool:
    failed = ResourceState.FAILED
    return any(
        resource.state is failed and before.resources[name].state is not failed
        for name, resource in after.resources.items()
    )


def identity(candidate: Candidate, *, with_log: bool = False) -> object:
    """What tells a candidate from others: not the way to it, and its log only if that was seen."""
    listing = candidate.outcome.listing if candidate.outcome else None
    return candidate.state, listing, candidate.logged if with_log else None


def unasked(candidate: Candidate, event: InternalEvent, rules: Rulebook) -> Iterator[Candidate]:
    """The candidate after a step that the cluster service takes by itself."""
    for outcome in sorted_outcomes(candidate.state, event, rules):
        provenance = candidate.provenance.after(outcome.changes)
        logged = candidate.logged | outcome.logged
        yield Candidate(outcome.state, provenance, candidate.outcome, logged, candidate.began)


def sorted_outcomes(state: ClusterState, event: AnyEvent, rules: Rulebook) -> list[Outcome]:
    """The outcomes of a step, in an order that is the same in every run.

    The order decides which of several ways to the same state a report tells.
    """
    found = step(state, event, rules)
    return sorted(found, key=_told) if len(found) > 1 else list(found)


def _told(outcome: Outcome) -> tuple[int, str, str]:
    moves = [
        (move.action, [one for one in move.arguments if not isinstance(one, RegistryKey)])
        for move in outcome.moves
    ]
    return outcome.status.value, repr(moves), repr(outcome.changes)
