"""What a trace tells of a setting that somebody lost, so that a trace gets the answer of a person.

`check` says whether the rules allow what happened. This says what it means for the one who wrote
the setting, and what to do, also where every line conforms: by the rules, an offline edit is lost.
"""

from collections.abc import Container, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import islice

from clusckpt.core.names import (
    Folded,
    FoldedPath,
    fold,
    fold_path,
    join_path,
    lies_under,
    parse_path,
)
from clusckpt.core.registry import canonical, find, observed_matches, value_of
from clusckpt.core.rules import WINDOWS_OBSERVED_RULES
from clusckpt.core.state import ClusterState
from clusckpt.design.explain.answers import Answer, explain
from clusckpt.design.explain.timelines import Cause, Seen
from clusckpt.design.explain.told import Names, Then, Told
from clusckpt.oracle.replay import Follower
from clusckpt.oracle.search_mode import SearchMode
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats.events import (
    AnyEvent,
    CaptureDelayPasses,
    MoveClusterGroup,
    NodeCrash,
    OnlineClusterResource,
    RegDeleteTree,
    RegistryWrite,
    RegSetValueEx,
)
from clusckpt_spec.formats.trace import Header, TraceLine
from clusckpt_spec.register import RuleID

MOST_LINES = 10_000
"""A trace is followed so far; help is for people, and what they write is shorter."""

MOST_LINES_IN_EVERY_WAY = 50
"""A longer trace is followed by likely states only: nobody waits minutes for help."""


@dataclass(frozen=True, slots=True)
class _Write:
    """A value that somebody wrote under a key that follows a resource."""

    event: RegSetValueEx
    resource: Folded
    root: str
    running: bool | None
    anew: bool
    before: ClusterState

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

    A few likely states suffice for most traces; only if they do not, every state is followed.
    """
    first = list(islice(lines, MOST_LINES))
    likely = Follower(header, WINDOWS_OBSERVED_RULES, goes_on=True, mode=SearchMode.LIKELY)
    told = _followed(likely, header, first)
    if not likely.has_ended and not likely.has_violations:
        return told
    if len(first) > MOST_LINES_IN_EVERY_WAY:
        return told
    return _followed(Follower(header, WINDOWS_OBSERVED_RULES, goes_on=True), header, first)


def _followed(follower: Follower, header: Header, lines: Iterable[TraceLine]) -> Told | None:
    before = follower.candidates[0].state
    written = dict(_at_the_start(header, before))
    told, crashed = None, False
    deleted, failed = set[Folded](), set[Folded]()
    for line in lines:
        follower.follow(line)
        if follower.has_ended:
            break
        possible = _settled([one.state for one in follower.candidates])
        resources = possible[0].resources.items()
        failed |= {name for name, one in resources if one.state is ResourceState.FAILED}
        lost = []
        if isinstance(line.event, RegSetValueEx):
            changed = _path(before, line.event), fold(line.event.name)
            new = dict(_writes(before, line.event, deleted))
            if not new or not all(one.is_elsewhere for one in new.values()):
                written = {place: one for place, one in written.items() if place[2:] != changed}
                new = {place: one for place, one in new.items() if not one.is_elsewhere}
            written |= new
        elif not isinstance(line.event, CaptureDelayPasses):
            lost = [place for place, one in written.items() if not _is_kept(possible, one)]
        crashed = isinstance(line.event, NodeCrash) or (crashed and _goes_on(line.event))
        for place in lost:
            one = written.pop(place)
            if not isinstance(line.event, RegistryWrite):
                told = replace(_lost(one, before, _likeliest(possible, one)), crashed=crashed)
                if violations := follower.report().violations:
                    told = _against(violations[-1].rule, told, one, line)
        if isinstance(line.event, RegDeleteTree):
            deleted.add(fold(line.event.key))
        before = possible[0]
    return told and replace(told, broken=fold(told.names.resource) in failed)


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
    )
    return told if has_its_own else None


def _at_the_start(header: Header, state: ClusterState) -> Iterator[tuple[_Place, _Write]]:
    """What the owner of each resource has from before: nobody says when it was written."""
    for node, tree in header.registry.items():
        for key, values in tree.items():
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
