"""Find the rules that a trace tests: those that would be blamed if its results were different.

`rules_tested` counts every rule that could be blamed, even for a part of the state that no rule has
changed. `verdict_basis` is stricter, because users rely on it: a rule counts only if it determined
a status or an observation. It also lists the trees that the Cluster service changed and that the
trace never read. `testkit.conformance.rule_coverage` builds on both for generated programs, where
it also knows which values a wrong implementation would have shown.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from itertools import islice
from typing import Final

from msgspec import structs

from clusckpt.oracle.blame import Mismatch, can_affect, rule_of_mismatch
from clusckpt.oracle.candidates import Candidate
from clusckpt.oracle.factored.follower import ProductFollower
from clusckpt.oracle.followers import FollowerFactory, Position, follow_watched, follower_for
from clusckpt.oracle.observation import RULES_BY_EVENT_ID
from clusckpt_model.containers import container_id
from clusckpt_model.names import Folded, FoldedPath, fold, fold_path, parse_path
from clusckpt_model.registry import canonical, find, key_path
from clusckpt_model.rules import Part, Rulebook
from clusckpt_model.rules.clause import Where
from clusckpt_model.state import CheckpointKind, CheckpointName, ClusterState
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats.events import RegistryWrite
from clusckpt_spec.formats.trace import Header, Observation, Trace, TraceLine
from clusckpt_spec.register import RuleID


def rules_tested(trace: Trace, rules: Rulebook) -> frozenset[RuleID]:
    """Return the rules that a trace tests, up to and including its first violation."""
    follower = follower_for(trace.header, rules)
    tested: set[RuleID] = set()
    for line in trace.lines:
        follower.follow(line)
        if follower.has_ended:
            break
        tested.update(rules_of_line(follower, line))
    violation = follower.report().violation
    return frozenset(tested if violation is None else tested | {violation.rule})


def rules_of_line(follower: ProductFollower, line: TraceLine) -> Iterator[RuleID]:
    """Yield the rules tested by the line that a follower has just accepted."""
    for candidates, part in follower.witnesses(line):
        yield from blamable_rules(candidates, part)


def blamable_rules(candidates: Iterable[Candidate], line: TraceLine) -> Iterator[RuleID]:
    """Yield the rules that would be blamed if a line's results differed from some candidates.

    Args:
        candidates: the states that remain possible after the line.
        line: the line, with its status and observation.
    """
    is_write = isinstance(line.event, RegistryWrite)
    places = [] if line.observed is None else list(observed_places(line.observed))
    for candidate in candidates:
        if line.returned is not None and candidate.outcome is not None and not is_write:
            yield candidate.outcome.rule
        for place in places:
            yield rule_of_mismatch(candidate.provenance, place)
            if place.part in (Part.STATE, Part.COPY):  # the event affects no other blame
                yield rule_of_mismatch(candidate.provenance, place, line.event)


def observed_places(seen: Observation) -> Iterator[Mismatch]:
    """Yield a hypothetical mismatch for every part of the state that was observed."""
    whole: list[tuple[Part, Iterable[str]]] = [
        (Part.STATE, seen.states),
        (Part.OWNER, seen.owners),
        (Part.LIST, seen.checkpoints),
        (Part.BACKUP, seen.backup_files),
    ]
    for part, subjects in whole:
        yield from (_hypothetical_mismatch(part, subject) for subject in subjects)
    yield from _observed_contents(seen)
    for event in seen.logged or ():
        yield _hypothetical_mismatch(
            Part.LOG, event.resource or "", rule=RULES_BY_EVENT_ID.get(event.id)
        )


def _observed_contents(seen: Observation) -> Iterator[Mismatch]:
    for node, tree in seen.registry.items():
        for key in tree:
            yield _hypothetical_mismatch(Part.REGISTRY, node, fold_path(canonical(parse_path(key))))
    for node, containers in seen.containers.items():
        for container in containers:
            yield _hypothetical_mismatch(Part.CONTAINER, node, container_id(container))
    for resource, roots in seen.stored.items():
        for root in roots:
            yield _hypothetical_mismatch(
                Part.COPY, resource, CheckpointName(CheckpointKind.REGISTRY, fold(root))
            )


def _hypothetical_mismatch(
    part: Part, subject: str, where: Where = None, rule: RuleID | None = None
) -> Mismatch:
    return Mismatch(part, fold(subject), where, "", "", "", rule=rule)


MAX_BASIS_STATES: Final = 1_000
"""The most states examined for a verdict's basis, which must not cost more than the verdict."""

MAX_BASIS_LINES: Final = 200
"""The most lines examined once a tested rule is found. Until then, the line count is unlimited."""


@dataclass(frozen=True, slots=True, order=True)
class UnreadTree:
    """A tree that the Cluster service changed on a node and that the trace did not read later."""

    line: int
    root: str
    node: str


@dataclass(frozen=True, slots=True)
class VerdictBasis:
    """What a conforming trace actually tested.

    `rules` are the rules that determined a status or an observation. `lines` is the number of lines
    examined. `is_whole` is false if those are only the first lines of a long trace.
    """

    rules: tuple[RuleID, ...]
    unread: tuple[UnreadTree, ...]
    lines: int
    is_whole: bool = True


def verdict_basis(
    header: Header,
    lines: Iterable[TraceLine],
    rules: Rulebook,
    create: FollowerFactory = follower_for,
) -> VerdictBasis | None:
    """Return what a conforming trace tested, within a cost limit, or None if it violates a rule.

    Args:
        header: the cluster at the start.
        lines: the events with their statuses and observations, in the order that they happened,
            including any that were assumed to be missing from the log.
        rules: the rulebook of a reading that explains them.
        create: creates the follower that accepted them.
    """
    watcher = _BasisWatcher()
    report = follow_watched(create(structs.replace(header, missing=()), rules), lines, [watcher])
    return None if report.violation else watcher.basis(lines)


def _extend_empty_basis(basis: VerdictBasis, lines: Iterable[TraceLine]) -> VerdictBasis:
    """Extend a basis without rules to the whole trace if no later line records a result."""
    number = basis.lines
    for line in islice(lines, number, None):
        if has_service_status(line) or (line.observed and any(observed_places(line.observed))):
            return basis
        number += 1
    return VerdictBasis((), (), number)


def has_service_status(line: TraceLine) -> bool:
    """Return whether a line has a status from the Cluster service, not from other Windows APIs."""
    return line.returned is not None and line.event.traits.origin != "application"


class _BasisWatcher:
    """Collects the basis of a verdict from the first lines of a trace."""

    def __init__(self) -> None:
        """Start with no rule tested."""
        self.is_done = self._is_whole = False
        self._states = self._lines = 0
        self._decided: set[RuleID] = set()
        self._unread: dict[tuple[Folded, FoldedPath], UnreadTree] = {}
        self._before: ClusterState | None = None

    def before(self, position: Position) -> None:
        """Stop at a cost limit, or remember the trees that the line can change."""
        is_enough = bool(self._decided) and self._lines >= MAX_BASIS_LINES
        self.is_done = is_enough or self._states > MAX_BASIS_STATES
        is_write = isinstance(position.line.event, RegistryWrite)
        is_needed = position.may_restore and not (self.is_done or is_write)
        self._before = position.sample() if is_needed else None

    def after(self, position: Position) -> None:
        """Record the rules that determined the line's results, and the trees left unread."""
        follower, line = position.follower, position.line
        self._states += follower.breadth
        self._lines += 1
        if self._before is not None:
            self._unread |= _changed_trees(self._before, position.sample(), line.number)
        if line.observed is not None:
            self._unread = _still_unread(self._unread, line.observed)
        for candidates, part in follower.witnesses(line):
            self._decided.update(_determining_rules(candidates[-1], part))
        self.is_done = follower.has_violations

    def finish(self, follower: ProductFollower) -> None:
        """Note that every line was examined."""
        self._is_whole = not follower.has_ended

    def basis(self, lines: Iterable[TraceLine]) -> VerdictBasis:
        """Return the basis. The lines are read again only if no rule was tested so far."""
        rules = tuple(sorted(self._decided))
        if self._is_whole:
            return VerdictBasis(rules, tuple(sorted(self._unread.values())), self._lines)
        # Report no unread trees: a later line may still read them.
        basis = VerdictBasis(rules, (), self._lines, is_whole=False)
        return basis if rules else _extend_empty_basis(basis, lines)


def _determining_rules(candidate: Candidate, line: TraceLine) -> Iterator[RuleID]:
    """Yield the rules that determined a line's status and observation."""
    if has_service_status(line) and candidate.outcome is not None:
        yield candidate.outcome.rule
    for place in () if line.observed is None else observed_places(line.observed):
        if _is_determined_by_rule(candidate, place):
            yield rule_of_mismatch(candidate.provenance, place, line.event)


def last_change(candidate: Candidate, part: Part, subject: Folded, where: Where) -> RuleID | None:
    """Return the rule that last changed a place in a run, if any did."""
    changes = candidate.provenance.rules(part, subject)
    relevant = [(moment, rule) for moment, changed, rule in changes if can_affect(changed, where)]
    return max(relevant)[1] if relevant else None


def _is_determined_by_rule(candidate: Candidate, place: Mismatch) -> bool:
    """Return whether a rule produced an observed value, as opposed to an application's write."""
    if place.part not in {Part.STATE, Part.OWNER, Part.REGISTRY, Part.CONTAINER}:
        return True
    latest = last_change(candidate, place.part, place.subject, place.where)
    if latest is None:
        return False
    if place.part is Part.STATE:
        # No rule determines that a resource fails for a reason of its own.
        resource = candidate.state.resources.get(place.subject)
        has_failed = resource is not None and resource.state is ResourceState.FAILED
        return not has_failed or latest is RuleID.RESTORE_BEFORE_ONLINE
    return place.part is Part.OWNER or latest is RuleID.RESTORE_BEFORE_ONLINE


def _changed_trees(
    before: ClusterState, after: ClusterState, line: int
) -> Iterator[tuple[tuple[Folded, FoldedPath], UnreadTree]]:
    """Yield the checkpointed trees that differ between two states on their resource's owner."""
    for name, resource in after.resources.items():
        node = after.owner_of(name)
        then, now = before.nodes[node].registry, after.nodes[node].registry
        for checkpoint in resource.checkpoints.values() if then is not now else ():
            root = checkpoint.root
            if root and find(then, root) != find(now, root):
                tree = UnreadTree(line, checkpoint.given, after.nodes[node].name)
                yield (node, checkpoint.folded_root), tree


def _still_unread(
    unread: dict[tuple[Folded, FoldedPath], UnreadTree], seen: Observation
) -> dict[tuple[Folded, FoldedPath], UnreadTree]:
    """Drop the trees that overlap an observed key."""
    read = {(fold(node), key_path(key)) for node, tree in seen.registry.items() for key in tree}
    above = {(node, path[:length]) for node, path in read for length in range(len(path) + 1)}
    return {
        (node, root): tree
        for (node, root), tree in unread.items()
        if (node, root) not in above
        if not any((node, root[:length]) in read for length in range(len(root)))
    }
