"""What a trace puts to the test: the rules that would be blamed, had it come out otherwise.

`rules_tested` counts every rule that may be blamed, also for what no rule had touched.
`grounds` is stricter, because people rely on it: a rule counts only where it decided what was
returned or seen, and what the cluster service wrote and nobody read is named.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from itertools import islice
from typing import Final

from clusckpt.core.containers import container_id
from clusckpt.core.names import Folded, FoldedPath, fold, fold_path, parse_path
from clusckpt.core.registry import canonical, find
from clusckpt.core.rules import Part, Rulebook
from clusckpt.core.rules.clause import Where
from clusckpt.core.state import CheckpointKind, CheckpointName, ClusterState
from clusckpt.oracle.blame import Mismatch, concerns, rule_of_mismatch
from clusckpt.oracle.candidates import Candidate
from clusckpt.oracle.clock_skew import skew_windows
from clusckpt.oracle.factored import FactoredFollower
from clusckpt.oracle.factored.cell import key_path
from clusckpt.oracle.log_observations import RULES_OF_EVENTS
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats.events import CryptGenKey, Hindrance, RegistryWrite
from clusckpt_spec.formats.trace import Header, Observation, Trace, TraceLine
from clusckpt_spec.register import RuleID


def rules_tested(trace: Trace, rules: Rulebook) -> frozenset[RuleID]:
    """The rules that determined what a trace returned and observed, up to its first violation."""
    follower = FactoredFollower(trace.header, rules)
    tested: set[RuleID] = set()
    for line in trace.lines:
        follower.follow(line)
        if follower.has_ended:
            break
        tested.update(rules_of_line(follower, line))
    violation = follower.report().violation
    return frozenset(tested if violation is None else tested | {violation.rule})


def rules_of_line(follower: FactoredFollower, line: TraceLine) -> Iterator[RuleID]:
    """Yield the rules at stake in the line that a follower has just accepted."""
    for candidates, part in follower.witnesses(line):
        yield from at_stake(candidates, part)


def at_stake(candidates: Iterable[Candidate], line: TraceLine) -> Iterator[RuleID]:
    """The rules that would be blamed, had a line come out otherwise than in some candidates.

    Args:
        candidates: the states that remain possible after the line.
        line: what was returned and observed.
    """
    written = isinstance(line.event, RegistryWrite)
    places = [] if line.observed is None else list(observed_places(line.observed))
    for candidate in candidates:
        if line.returned is not None and candidate.outcome is not None and not written:
            yield candidate.outcome.rule
        for place in places:
            yield rule_of_mismatch(candidate.provenance, place)
            if place.part in (Part.STATE, Part.COPY):  # of others the event says nothing
                yield rule_of_mismatch(candidate.provenance, place, line.event)


def observed_places(seen: Observation) -> Iterator[Mismatch]:
    """Every part that was looked at, as if it had come out otherwise."""
    whole: list[tuple[Part, Iterable[str]]] = [
        (Part.STATE, seen.states),
        (Part.OWNER, seen.owners),
        (Part.LIST, seen.checkpoints),
        (Part.BACKUP, seen.backup_files),
    ]
    for part, subjects in whole:
        yield from (_other(part, subject) for subject in subjects)
    yield from _contents(seen)
    for event in seen.logged or ():
        yield _other(Part.LOG, event.resource or "", rule=RULES_OF_EVENTS.get(event.id))


def _contents(seen: Observation) -> Iterator[Mismatch]:
    for node, tree in seen.registry.items():
        for key in tree:
            yield _other(Part.REGISTRY, node, fold_path(canonical(parse_path(key))))
    for node, containers in seen.containers.items():
        for container in containers:
            yield _other(Part.CONTAINER, node, container_id(container))
    for resource, roots in seen.stored.items():
        for root in roots:
            yield _other(Part.COPY, resource, CheckpointName(CheckpointKind.REGISTRY, fold(root)))


def _other(part: Part, subject: str, where: Where = None, rule: RuleID | None = None) -> Mismatch:
    return Mismatch(part, fold(subject), where, "", "", "", rule=rule)


MOST_STATES: Final = 1_000
"""So many states are gone through for the grounds of a verdict: they must not cost more than it."""

MOST_LINES: Final = 200
"""And so many lines, once a rule was seen to hold: until then it may have tested nothing."""


@dataclass(frozen=True, slots=True)
class Unread:
    """A tree that the cluster service changed on a node, and that nobody read after that."""

    line: int
    root: str
    node: str


@dataclass(frozen=True, slots=True)
class Grounds:
    """What the verdict on a trace that conforms rests on.

    `rules` decided something that was returned or seen, and it was as they say. `lines` is how
    many lines this is about: the first ones of a long trace, of which it is not the whole.
    """

    rules: tuple[RuleID, ...]
    unread: tuple[Unread, ...]
    lines: int
    is_whole: bool = True

    @property
    def tested_nothing(self) -> bool:
        """Whether no rule decided anything that was returned or seen, to the last line."""
        return self.is_whole and not self.rules


def grounds(header: Header, lines: Iterable[TraceLine], rules: Rulebook) -> Grounds | None:
    """What a trace shows that conforms, as far as it can be told at little cost.

    Args:
        header: the cluster at the start.
        lines: the events with what was returned and observed.
        rules: the rulebook of a reading that explains them.
    """
    found = _grounds(FactoredFollower(header, rules), lines, header.skew)
    if found is None or found.rules or found.is_whole:
        return found
    return _with_the_rest(found, lines)


def _with_the_rest(found: Grounds, lines: Iterable[TraceLine]) -> Grounds:
    """The first lines have tested nothing; nor has the whole, if no other says what came out."""
    number = found.lines
    for line in islice(lines, number, None):
        if has_service_status(line) or (line.observed and any(observed_places(line.observed))):
            return found
        number += 1
    return Grounds((), (), number)


def has_service_status(line: TraceLine) -> bool:
    """Whether a line says what the cluster service answered; Windows answers the other calls."""
    of_windows = isinstance(line.event, RegistryWrite | Hindrance | CryptGenKey)
    return line.returned is not None and not of_windows


def _grounds(
    follower: FactoredFollower, lines: Iterable[TraceLine], skew: float | None
) -> Grounds | None:
    """Collect the grounds from the first lines; None if the follower does not accept them."""
    states = number = 0
    decided: set[RuleID] = set()
    unread: dict[tuple[Folded, FoldedPath], Unread] = {}
    for window in skew_windows(lines, skew):
        if states > MOST_STATES or (decided and number >= MOST_LINES):
            # What was not looked at so far may be looked at later.
            return Grounds(tuple(sorted(decided)), (), number, is_whole=False)
        before = [
            None if isinstance(line.event, RegistryWrite) else follower.sample(line)
            for line in window
        ]
        follower.follow_window(window)
        if follower.has_ended:
            return None
        states += follower.breadth
        number += len(window)
        for line, state in zip(window, before, strict=True):
            if state is not None:
                unread |= _rewritten(state, follower.sample(line), line.number)
            if line.observed is not None:
                unread = _still_unread(unread, line.observed)
            for candidates, part in follower.witnesses(line):
                decided.update(_decided(candidates[-1], part))
    return Grounds(tuple(sorted(decided)), tuple(unread.values()), number)


def _decided(candidate: Candidate, line: TraceLine) -> Iterator[RuleID]:
    """The rules that decided what a line returned, and what was seen after it."""
    if has_service_status(line) and candidate.outcome is not None:
        yield candidate.outcome.rule
    for place in () if line.observed is None else observed_places(line.observed):
        if _is_decided(candidate, place):
            yield rule_of_mismatch(candidate.provenance, place, line.event)


def _is_decided(candidate: Candidate, place: Mismatch) -> bool:
    """Whether a rule put there what is there; in a registry it may be as somebody wrote it."""
    if place.part not in {Part.STATE, Part.OWNER, Part.REGISTRY, Part.CONTAINER}:
        return True
    changes = candidate.provenance.rules(place.part, place.subject)
    latest = max(
        ((at, rule) for at, where, rule in changes if concerns(where, place.where)), default=None
    )
    if latest is None:
        return False
    if place.part is Part.STATE:
        # That a resource fails for a reason of its own follows from no rule.
        resource = candidate.state.resources.get(place.subject)
        has_failed = resource is not None and resource.state is ResourceState.FAILED
        return not has_failed or latest[1] is RuleID.RESTORE_BEFORE_ONLINE
    return place.part is Part.OWNER or latest[1] is RuleID.RESTORE_BEFORE_ONLINE


def _rewritten(
    before: ClusterState, after: ClusterState, line: int
) -> Iterator[tuple[tuple[Folded, FoldedPath], Unread]]:
    """The trees under checkpoints that are no longer as they were on the node that has them."""
    for name, resource in after.resources.items():
        node = after.owner_of(name)
        then, now = before.nodes[node].registry, after.nodes[node].registry
        for checkpoint in resource.checkpoints.values() if then is not now else ():
            root = checkpoint.root
            if root and find(then, root) != find(now, root):
                told = Unread(line, checkpoint.given, after.nodes[node].name)
                yield (node, checkpoint.folded_root), told


def _still_unread(
    unread: dict[tuple[Folded, FoldedPath], Unread], seen: Observation
) -> dict[tuple[Folded, FoldedPath], Unread]:
    """Drop the trees that overlap an observed key."""
    read = {(fold(node), key_path(key)) for node, tree in seen.registry.items() for key in tree}
    above = {(node, path[:length]) for node, path in read for length in range(len(path) + 1)}
    return {
        (node, root): tree
        for (node, root), tree in unread.items()
        if (node, root) not in above
        if not any((node, root[:length]) in read for length in range(len(root)))
    }
