"""Candidates: possible model states, each with a record of the rules that produced it.

An internal step is one that the Cluster service takes on its own, such as a capture or a restore.
Traces need not record these, so `closure` adds every state that they can reach.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from rpds import HashTrieMap

from clusckpt.oracle.common.budget import spend
from clusckpt.oracle.common.partial_order import ample_steps
from clusckpt_model.names import Folded, overlap
from clusckpt_model.registry import RegistryKey
from clusckpt_model.rules import Change, LogEntry, Part, Rulebook
from clusckpt_model.rules.clause import Where
from clusckpt_model.state import ClusterState
from clusckpt_model.steps import Outcome, internal_events, step
from clusckpt_model.steps.restore import MAX_ORDERS, TooManyOrders
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats.events import AnyEvent, InternalEvent
from clusckpt_spec.register import RuleID

MAX_CANDIDATES = 4096
"""The most candidates that the oracle tracks. With more, the verdict is undecided."""


class TooManyCandidates(Exception):
    """The number of possible states exceeds the oracle's limit."""


class NoLikelyState(Exception):
    """No tracked state matches a line, but a state that was not tracked might."""


@dataclass(frozen=True, slots=True)
class Provenance:
    """The last two rules that changed each part of a state, with logical timestamps."""

    latest: HashTrieMap[tuple[Part, Folded, Where], tuple[tuple[int, RuleID], ...]]
    clock: int = 0

    def after(self, changes: Iterable[Change]) -> Provenance:
        """Return the provenance with further changes recorded."""
        latest = self.latest
        clock = self.clock
        for change in changes:
            clock += 1
            key = (change.part, change.subject, change.where)
            earlier = latest.get(key, ())[-1:]
            latest = latest.insert(key, (*earlier, (clock, change.rule)))
        return Provenance(latest, clock)

    def rules(self, part: Part, subject: Folded) -> Iterator[tuple[int, Where, RuleID]]:
        """Yield the time, location and rule of each recorded change to one part of a subject."""
        for (kind, name, where), entries in self.latest.items():
            if kind is part and name == subject:
                for moment, rule in entries:
                    yield moment, where, rule


NO_PROVENANCE = Provenance(HashTrieMap())


@dataclass(frozen=True, slots=True)
class Candidate:
    """A state that is consistent with the trace so far.

    `outcome` is the outcome of the last event, if the state resulted from one. `logged` holds the
    event log entries that the Cluster service may have written since the previous line; it matters
    only if the log was observed. `began` is the provenance clock at the end of the previous line.
    """

    state: ClusterState
    provenance: Provenance
    outcome: Outcome | None = None
    logged: frozenset[LogEntry] = frozenset()
    began: int = 0

    def touches(self, part: Part, subject: Folded) -> bool:
        """Return whether the current line, or an internal step during it, changed a part."""
        return any(moment > self.began for moment, _, _ in self.provenance.rules(part, subject))


def apply_event(
    candidates: Iterable[Candidate], event: AnyEvent, rules: Rulebook, *, slow_move: bool = False
) -> list[Candidate]:
    """Return a candidate for every outcome of an event in every given candidate.

    The outcome in which a move has only begun is left out, unless `slow_move` is set.
    """
    return [
        Candidate(
            outcome.state,
            candidate.provenance.after(outcome.changes),
            outcome,
            candidate.logged | outcome.logged,
            candidate.began,
        )
        for candidate in candidates
        for outcome in sorted_outcomes(candidate.state, event, rules, slow_move=slow_move)
    ]


def closure(
    candidates: Iterable[Candidate],
    rules: Rulebook,
    *,
    with_log: bool = False,
    online: frozenset[Folded] = frozenset(),
    limit: int | None = None,
) -> list[Candidate]:
    """Return the candidates and every state that internal steps can reach from them.

    Args:
        candidates: the possible states.
        rules: the rulebook of the reading to apply.
        with_log: whether to distinguish states by their event log entries.
        online: resources observed online. States in which they are not online may be omitted.
        limit: a limit on the number of states, if lower than `MAX_CANDIDATES`.

    Raises:
        TooManyCandidates: if the limit is exceeded.
    """
    limit = MAX_CANDIDATES if limit is None else min(limit, MAX_CANDIDATES)
    known: dict[object, Candidate] = {}
    stack = list(candidates)
    if len(stack) == 1 and next(internal_events(stack[0].state, rules), None) is None:
        return stack
    while stack:
        candidate = stack.pop()
        key = candidate_key(candidate, with_log=with_log)
        if key in known:
            continue
        known[key] = candidate
        if len(known) > limit:
            raise TooManyCandidates
        stack += _successors(candidate, rules, online)
    return list(known.values())


def _successors(
    candidate: Candidate, rules: Rulebook, online: frozenset[Folded]
) -> Iterator[Candidate]:
    """Yield the candidates that one internal step can reach."""
    events = ample_steps(candidate.state, rules, online)
    successors = [*apply_internal_event(candidate, event, rules) for event in events]
    if online and any(
        _has_new_failure(candidate.state, successor.state) for successor in successors
    ):
        # Once a resource fails, the order of the steps matters.
        events = ample_steps(candidate.state, rules, frozenset())
        successors = [*apply_internal_event(candidate, event, rules) for event in events]
    yield from successors


def _has_new_failure(before: ClusterState, after: ClusterState) -> bool:
    failed = ResourceState.FAILED
    return any(
        resource.state is failed and before.resources[name].state is not failed
        for name, resource in after.resources.items()
    )


def candidate_key(candidate: Candidate, *, with_log: bool = False) -> object:
    """Return the key for deduplicating candidates. It ignores provenance and an unread log."""
    listing = candidate.outcome.listing if candidate.outcome else None
    return candidate.state, listing, candidate.logged if with_log else None


def apply_internal_event(
    candidate: Candidate, event: InternalEvent, rules: Rulebook
) -> Iterator[Candidate]:
    """Yield a candidate for each outcome of an internal step."""
    for outcome in sorted_outcomes(candidate.state, event, rules):
        provenance = candidate.provenance.after(outcome.changes)
        logged = candidate.logged | outcome.logged
        yield Candidate(outcome.state, provenance, candidate.outcome, logged, candidate.began)


def sorted_outcomes(
    state: ClusterState, event: AnyEvent, rules: Rulebook, *, slow_move: bool = False
) -> list[Outcome]:
    """Return the outcomes of a step in a deterministic order.

    The order decides which of several paths to the same state appears in a report. The outcome in
    which a move has only begun is left out, unless `slow_move` is set.
    """
    size = size_of(state)
    spend(40 + 8 * size)
    try:
        results = [end for end in step(state, event, rules) if slow_move or not end.begins_move]
    except TooManyOrders:
        spend(MAX_ORDERS * (40 + 8 * size))
        raise
    spend(sum(len(outcome.moves) for outcome in results) * (30 + size))
    return sorted(results, key=_outcome_sort_key) if len(results) > 1 else results


def size_of(state: ClusterState) -> int:
    """Estimate how slow a state is to step, hash and compare."""
    saved = sum(4 * (1 + len(backup.resources)) for backup in state.backups.values())
    return len(state.nodes) + len(state.resources) + len(state.copies) + saved


def persistent_names(state: ClusterState) -> list[Folded]:
    """Return the resources whose persistent state is Online, sorted."""
    return sorted(name for name, resource in state.resources.items() if resource.persistent_online)


def _outcome_sort_key(outcome: Outcome) -> tuple[int, str, str, list[Folded]]:
    moves = [
        (
            move.action,
            [argument for argument in move.arguments if not isinstance(argument, RegistryKey)],
        )
        for move in outcome.moves
    ]
    return outcome.status.value, repr(moves), repr(outcome.changes), persistent_names(outcome.state)


def changes_at(provenance: Provenance, part: Part, subject: Folded, where: Where) -> list[RuleID]:
    """Return the rules of the recorded changes that can be visible at a place, oldest first."""
    changes = sorted(provenance.rules(part, subject), key=lambda change: change[0])
    return [rule for _, changed, rule in changes if can_affect(changed, where)]


def can_affect(changed: Where, seen: Where) -> bool:
    """Return whether a change at one location can be visible at another."""
    if changed is None or seen is None:
        return True
    if isinstance(changed, tuple) and isinstance(seen, tuple):
        return overlap(changed, seen)
    return changed == seen
