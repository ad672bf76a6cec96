"""What a trace tells of a setting that somebody lost, so that a trace gets the answer of a person.

`check` says whether the rules allow what happened. This says what it means for the one who wrote
the setting, and what to do, also where every line conforms: by the rules, an offline edit is lost.
"""

from collections import defaultdict
from collections.abc import Container, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import islice, takewhile

from msgspec import structs

from clusckpt.core.names import (
    Folded,
    FoldedPath,
    fold,
    fold_path,
    join_path,
    lies_under,
    overlap,
    parse_path,
)
from clusckpt.core.registry import canonical, find, observed_matches, value_of
from clusckpt.core.rules import WINDOWS_OBSERVED_RULES
from clusckpt.core.state import RESTING, ClusterState
from clusckpt.design.explain.answers import Answer, explain
from clusckpt.design.explain.timelines import Cause, Seen
from clusckpt.design.explain.told import Names, Then, Told
from clusckpt.oracle import VerdictKind, replay
from clusckpt.oracle.factored import FactoredFollower
from clusckpt.oracle.replay import LOST
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.formats.events import (
    AnyEvent,
    CaptureDelayPasses,
    MoveClusterGroup,
    NodeCrash,
    OnlineClusterResource,
    RegCloseKey,
    RegDeleteTree,
    RegistryWrite,
    RegSetValueEx,
)
from clusckpt_spec.formats.trace import Header, Observation, TraceLine
from clusckpt_spec.register import RuleID

MOST_LINES = 10_000
"""A trace is followed so far; help is for people, and what they write is shorter."""


@dataclass(frozen=True, slots=True)
class _Write:
    """A value that somebody wrote under a key that follows a resource."""

    event: RegSetValueEx
    resource: Folded
    root: str
    running: bool | None
    anew: bool
    before: ClusterState
    line: TraceLine | None = None
    """Set if the resource could have been in several states at the write."""

    @property
    def is_elsewhere(self) -> bool:
        """Whether the resource was on another node."""
        return self.before.owner_of(self.resource) != fold(self.event.node)


_Place = tuple[Folded, bool, FoldedPath, Folded]
"""The resource, whether it was on another node, and the key and the name of a value."""


def explain_trace(header: Header, lines: Iterable[TraceLine]) -> Answer | None:
    """Explain the last setting that was lost in a trace; None if none was.

    Args:
        header: the cluster at the start.
        lines: the events, with what was seen.
    """
    told = told_by_trace(header, lines)
    return None if told is None else explain(told)


def told_by_trace(header: Header, lines: Iterable[TraceLine]) -> Told | None:
    """What somebody would tell who wrote a setting in a trace and found it changed later.

    The facts come from a run that the oracle accepts, in view of the later lines too.
    """
    first = list(islice(lines, MOST_LINES))
    follower = FactoredFollower(header, WINDOWS_OBSERVED_RULES, goes_on=True)
    losses = _Losses(follower, header)
    with suppress(*LOST):
        for line in takewhile(lambda _: not follower.has_ended, first):
            losses.follow(line)
    if losses.last is None:
        return None
    told, write = losses.last
    if write.line is not None:
        state = _state_at_write(header, first[: follower.report().explained], write)
        running = None if state is None else state is ResourceState.ONLINE
        told = replace(told, running=running, pending=state in _PENDING)
    return replace(told, broken=write.resource in losses.failed)


_PENDING = (ResourceState.ONLINE_PENDING, ResourceState.OFFLINE_PENDING)


def _state_at_write(
    header: Header, lines: Sequence[TraceLine], write: _Write
) -> ResourceState | None:
    """Return a state that the resource had at a write in some run that explains all the lines."""
    for state in (ResourceState.ONLINE, *RESTING, *_PENDING):
        pinned: list[TraceLine] = []
        for line in lines:
            if line is write.line:
                # Closing a key that nobody opened changes nothing, and carries the observation.
                seen = Observation(states={write.resource: state_label(state)})
                probe = structs.replace(
                    line, event=RegCloseKey(write.event.node, "?"), returned=None, observed=seen
                )
                pinned += (
                    probe,
                    structs.replace(line, observed=seen),
                    structs.replace(probe, observed=line.observed),
                )
            else:
                pinned.append(line)
        if replay(header, pinned, WINDOWS_OBSERVED_RULES).kind is VerdictKind.CONFORMS:
            return state
    return None


class _Losses:
    """Tracks each written value, and records the last one that no possible state still has."""

    def __init__(self, follower: FactoredFollower, header: Header) -> None:
        self._follower = follower
        self._written: dict[tuple[FoldedPath, Folded], dict[_Place, _Write]] = defaultdict(dict)
        self._deleted: set[Folded] = set()
        self._crashed = False
        self.failed: set[Folded] = set()
        self.last: tuple[Told, _Write] | None = None
        for place, write in _at_the_start(header, follower):
            self._written[place[2:]][place] = write

    def follow(self, line: TraceLine) -> None:
        event = line.event
        self._crashed = isinstance(event, NodeCrash) or (self._crashed and _goes_on(event))
        if isinstance(event, RegSetValueEx):
            self._record(event, line)
        if isinstance(event, RegSetValueEx | CaptureDelayPasses):
            self._follower.follow(line)
            return
        before = self._follower.sample(line)
        self._follower.follow(line)
        if not self._follower.has_ended:
            self._find_losses(before, line)
        if isinstance(event, RegDeleteTree):
            self._deleted.add(fold(event.key))

    def _record(self, event: RegSetValueEx, line: TraceLine) -> None:
        possible = self._follower.outlines(event)
        before = _settled(possible)[0]
        new = dict(_writes(before, event, self._deleted))
        written = self._written[_path(before, event), fold(event.name)]
        if not new or not all(write.is_elsewhere for write in new.values()):
            written.clear()
            new = {place: write for place, write in new.items() if not write.is_elsewhere}
        for place, write in new.items():
            written[place] = replace(write, line=line) if len(possible) > 1 else write

    def _find_losses(self, before: ClusterState, line: TraceLine) -> None:
        for writes in self._written.values():
            for place, write in list(writes.items()):
                if write.resource not in before.resources:
                    continue
                possible = _settled(self._follower.states_for(write.event))
                resources = [state.resources.get(write.resource) for state in possible]
                if all(found and found.state is ResourceState.FAILED for found in resources):
                    self.failed.add(write.resource)
                if not _is_kept(possible, write):
                    del writes[place]
                    if not isinstance(line.event, RegistryWrite):
                        self._report(write, before, _likeliest(possible, write), line)

    def _report(
        self, write: _Write, before: ClusterState, after: ClusterState, line: TraceLine
    ) -> None:
        facts = replace(_lost(write, before, after), crashed=self._crashed)
        if violations := self._follower.report().violations:
            told = _against(violations[-1].rule, facts, write, line)
        else:
            # In a run of the model, only an open or protected key makes a restore fail.
            owner = after.nodes[after.owner_of(write.resource)]
            told = facts if owner.opened or owner.denied else replace(facts, not_put_back=False)
        self.last = None if told is None else (told, write)


def _against(rule: RuleID, told: Told, one: _Write, line: TraceLine) -> Told | None:
    """What is told where a rule is broken; None if a tree arrived damaged, which no mishap does."""
    told = replace(told, against_rules=True)
    if rule is RuleID.CAPTURE_ONLINE:
        return replace(told, not_put_back=False)
    seen = line.observed.registry if line.observed else {}
    has_its_own = all(
        observed_matches(
            find(one.before.nodes[fold(node)].registry, canonical(parse_path(key))), values
        )
        for node, tree in seen.items()
        if fold(node) != fold(one.event.node)
        for key, values in tree.items()
        if overlap(fold_path(canonical(parse_path(key))), fold_path(parse_path(one.root)))
    )
    return told if has_its_own else None


def _at_the_start(header: Header, follower: FactoredFollower) -> Iterator[tuple[_Place, _Write]]:
    """What the owner of each resource has from before: nobody says when it was written."""
    for node, tree in header.registry.items():
        for key, values in tree.items():
            state = follower.outlines(RegSetValueEx(node, key, "", 0))[0]
            for name, value in values.items():
                for place, one in _writes(state, RegSetValueEx(node, key, name, value), ()):
                    if not one.is_elsewhere:
                        yield place, replace(one, running=None)


def _settled(possible: list[ClusterState]) -> list[ClusterState]:
    """The states in which nothing is under way, if there are any: people look at the end."""
    pending = {ResourceState.ONLINE_PENDING, ResourceState.OFFLINE_PENDING}
    settled = [
        state
        for state in possible
        if not any(one.state in pending for one in state.resources.values())
    ]
    return settled or possible


def _is_kept(possible: Iterable[ClusterState], one: _Write) -> bool:
    """Whether the node where the resource is now may still have what was written."""
    return any(_has(state, one) for state in possible)


def _likeliest(possible: Sequence[ClusterState], one: _Write) -> ClusterState:
    """A state in which the resource has not moved, if that is possible."""
    here = fold(one.event.node)
    return next((at for at in possible if at.owner_of(one.resource) == here), possible[0])


def _writes(
    state: ClusterState, event: RegSetValueEx, deleted: Container[Folded]
) -> Iterator[tuple[_Place, _Write]]:
    """A write as a change of each resource that it concerns."""
    path = _path(state, event)
    for name, resource in sorted(state.resources.items()):
        for checkpoint in resource.checkpoints.values():
            if checkpoint.root and lies_under(checkpoint.folded_root, path):
                running = resource.state is ResourceState.ONLINE
                anew = running and fold(checkpoint.given) in deleted
                one = _Write(event, name, checkpoint.given, running, anew, state)
                yield (name, one.is_elsewhere, path, fold(event.name)), one


def _path(state: ClusterState, event: RegSetValueEx) -> FoldedPath:
    """The key that a write names, as it is compared."""
    return fold_path(canonical(parse_path(event.key), event.view, platform=state.platform))


def _goes_on(event: AnyEvent) -> bool:
    """Whether an event still belongs to the failover after a crash."""
    return not isinstance(event, OnlineClusterResource | MoveClusterGroup | CaptureDelayPasses)


def _has(state: ClusterState, one: _Write) -> bool:
    """Whether the node where the resource is now has the value; or that of a write elsewhere."""
    if one.resource not in state.resources:
        return True  # nothing is restored any more
    node = fold(one.event.node) if one.is_elsewhere else state.owner_of(one.resource)
    path = canonical(parse_path(one.event.key), one.event.view, platform=state.platform)
    key = find(state.nodes[node].registry, path)
    wanted = value_of(one.event.name, one.event.value)
    found = None if key is None else key.values.get(fold(one.event.name))
    return found is not None and (found.type, found.content) == (wanted.type, wanted.content)


def _lost(one: _Write, before: ClusterState, after: ClusterState) -> Told:
    resource = after.resources[one.resource]
    owner = (one.before if one.is_elsewhere else after).owner_of(one.resource)
    moved = owner != fold(one.event.node)
    others = [node.name for name, node in after.nodes.items() if name != fold(one.event.node)]
    stayed = before.resources[one.resource].state is resource.state is ResourceState.ONLINE
    names = Names(
        setting=one.event.name,
        key=join_path(parse_path(one.event.key)),
        value=one.event.name,
        resource=resource.name,
        root=one.root,
        group=after.groups[resource.group].name,
        changed_on=one.event.node,
        other=after.nodes[owner].name if moved else _only(others),
    )
    return Told(
        names=names,
        running=one.running,
        then=Then.FAILOVER if moved else Then.OTHER_SERVICE if stayed else Then.START,
        lost=Seen.WRONG,
        listed=True,
        made_anew=one.anew or None,
        by_hand=False if one.running is None else None,
        points_to=frozenset({Cause.CHANGED_ELSEWHERE} if one.is_elsewhere else ()),
    )


def _only(names: Sequence[str]) -> str:
    return names[0] if len(names) == 1 else ""
