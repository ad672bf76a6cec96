"""What may have been behind a timeline: small clusters, run on the reference model.

A world is a guess at what nobody told: whether the key is on the list of what follows the service,
whether the service was running when the setting was changed, and so on. The model says what would
have been seen in it. A world in which something else would have been seen is ruled out.
"""

from collections.abc import Container, Iterator
from dataclasses import dataclass, replace
from functools import cache
from typing import Final

from clusckpt.core.names import fold, parse_path
from clusckpt.core.registry import RegistryKey, find
from clusckpt.core.rules import WINDOWS_OBSERVED_RULES
from clusckpt.core.start import initial_state
from clusckpt.core.steps import step
from clusckpt.design.explain.timelines import Cause, Happening, Seen, Step, Timeline
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import (
    AnyEvent,
    BackupClusterDatabase,
    CaptureDelayPasses,
    CreateClusterResource,
    DeleteClusterResource,
    FailoverClusterGroup,
    LoseStoredCopy,
    MoveClusterGroup,
    NodeCrash,
    NodeJoin,
    OfflineClusterResource,
    OnlineClusterResource,
    RegDeleteTree,
    RegSetKeySecurity,
    RegSetValueEx,
    RestoreClusterDatabase,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header
from clusckpt_spec.formats.values import WrittenTree

HERE, THERE = "N1", "N2"
RIGHT, WRONG = "right", "wrong"
GUESTS = "Guests"
_KEY, _VALUE = "Software\\Setting", "Value"
_SERVICE, _GUEST = "Service", "Guest"
_GROUPS = {_SERVICE: "Group", _GUEST: GUESTS}
_BACKUP = "D:\\Backup"


@dataclass(frozen=True, slots=True)
class World:
    """What may be so in one cluster; `running` is about changes of which it is not told.

    `key` is where the service has its setting. `at_first` happens before anything that is told, and
    `while_stopped` before each start or move that is.
    """

    cause: Cause
    running: bool = True
    listed: bool = True
    outside: bool = False
    blocked: tuple[str, ...] = ()
    made_anew: bool = False
    bound: bool = False
    shared: bool = False
    crashed: bool = False
    elsewhere: bool = False
    key: str = _KEY
    at_first: tuple[AnyEvent, ...] = ()
    while_stopped: tuple[AnyEvent, ...] = ()


WORLDS: Final = (
    World(Cause.NOT_YET_THERE),
    World(Cause.CHANGED_WHILE_STOPPED, running=False),
    World(Cause.NOT_LISTED, listed=False),
    World(Cause.NOT_LISTED, listed=False, running=False),
    World(Cause.NOT_PUT_BACK, blocked=(THERE,)),
    World(Cause.NOT_PUT_BACK, blocked=(HERE, THERE)),
    World(Cause.MADE_ANEW, made_anew=True),
    World(Cause.STARTED_OUTSIDE, running=False, outside=True),
    World(Cause.NOT_SAVED_YET, crashed=True),
    World(Cause.BOUND, bound=True),
    World(Cause.SHARED, shared=True),
    World(Cause.CHANGED_ELSEWHERE, elsewhere=True),
    World(
        Cause.RESOURCE_ANEW,
        at_first=(
            OfflineClusterResource(_SERVICE),
            DeleteClusterResource(_SERVICE),
            CreateClusterResource(_SERVICE, _GROUPS[_SERVICE]),
        ),
    ),
    World(
        Cause.OLD_BACKUP,
        at_first=(BackupClusterDatabase(_BACKUP),),
        while_stopped=(RestoreClusterDatabase(_BACKUP, HERE, force=True), NodeJoin(THERE)),
    ),
    World(Cause.COPY_LOST, while_stopped=(LoseStoredCopy(_SERVICE, _KEY),)),
    World(Cause.OTHER_VIEW, key="Software\\Wow6432Node\\Setting"),
)
"""The likelier ones first."""


@dataclass(frozen=True, slots=True)
class Moment:
    """An event, and after it: where the service is, its value there, and that of the saved copy."""

    event: AnyEvent
    owner: str
    running: bool
    value: str | None
    saved: str | None


@dataclass(frozen=True, slots=True)
class Ending:
    """Where the right value is at the end of a timeline.

    `owner` is the node where the service is; `nodes` have the right value in their registries.
    """

    world: World
    owner: str
    nodes: frozenset[str]
    saved: bool
    moments: tuple[Moment, ...]


def endings(timeline: Timeline, causes: Container[Cause]) -> Iterator[Ending]:
    """Run a timeline in the worlds of some causes, and give the ends where all was as told."""
    for world in (one for one in WORLDS if one.cause in causes):
        if any(one.happening is Happening.GUEST for one in timeline) is world.shared:
            ending = _ending(world, timeline)
            if ending is not None:
                yield ending


@cache  # each question that might be asked runs the same few timelines again
def _ending(world: World, timeline: Timeline) -> Ending | None:
    return _Run(world, timeline).ending()


class _Run:
    """One timeline in one world."""

    def __init__(self, world: World, timeline: Timeline) -> None:
        self.world, self.timeline = world, timeline
        self.missing = any(Seen.MISSING in {one.here, one.there} for one in timeline)
        spoilt = any(one.happening is Happening.SPOIL for one in timeline)
        self.first = RIGHT if spoilt else None if self.missing else WRONG
        self.state = initial_state(self._header())
        self.moments: list[Moment] = []
        for node in world.blocked:
            self._do(RegSetKeySecurity(node, _KEY, writable=False))
        self._start()
        if world.shared:
            self._do(OnlineClusterResource(_GUEST))
        self.moments.clear()
        for event in world.at_first:
            self._do(event)
        self._start()

    def ending(self) -> Ending | None:
        """The end, or None if something else would have been seen on the way."""
        for one in self.timeline:
            if not self._take(one):
                return None
        nodes = frozenset(node for node in (HERE, THERE) if self._value(node) == self._right(node))
        saved = self._saved() == self._right(self.owner)
        return Ending(self.world, self.owner, nodes, saved, tuple(self.moments))

    def _saved(self) -> str | None:
        copies = (copy for (name, _), copy in self.state.copies.items() if name == fold(_SERVICE))
        return next((_text(copy) for copy in copies if isinstance(copy, RegistryKey)), None)

    @property
    def owner(self) -> str:
        """The node where the service is."""
        return self.state.nodes[self.state.groups[fold(_GROUPS[_SERVICE])].owner].name

    @property
    def other(self) -> str:
        """The node where the service is not."""
        return THERE if self.owner == HERE else HERE

    def _header(self) -> Header:
        keys: WrittenTree = {
            _KEY: {},
            self.world.key: {} if self.first is None else {_VALUE: self.first},
        }
        listed = (RegistryCheckpoint(_KEY),)
        cluster = Cluster(
            CLUSTER_FORMAT,
            (HERE, THERE),
            (Group(_GROUPS[_SERVICE], HERE), Group(_GROUPS[_GUEST], THERE)),
            (
                Resource(
                    _SERVICE,
                    _GROUPS[_SERVICE],
                    registry_checkpoints=listed if self.world.listed else (),
                ),
                Resource(
                    _GUEST,
                    _GROUPS[_GUEST],
                    registry_checkpoints=listed if self.world.shared else (),
                ),
            ),
        )
        return Header(TRACE_FORMAT, cluster, registry={HERE: keys, THERE: keys})

    def _take(self, one: Step) -> bool:
        """Let one step happen, and say whether all is seen as it was told."""
        match one.happening:
            case Happening.CHANGE:
                if one.running not in {None, self.world.running}:
                    return False
                self._change()
            case Happening.SPOIL:
                self._write(WRONG)
            case Happening.START:
                self._stop()
                self._meanwhile()
                self._start()
            case Happening.MOVE:
                self._meanwhile()
                if self.world.crashed:
                    self._fail_over(self.owner, self.other)
                else:
                    self._do(MoveClusterGroup(_GROUPS[_SERVICE], self.other))
                self._start()
            case Happening.GUEST:
                self._do(MoveClusterGroup(_GROUPS[_GUEST], self.owner))
            case Happening.WAIT:
                self._do(CaptureDelayPasses())
        return self._is_seen(self.owner, one.here) and self._is_seen(self.other, one.there)

    def _meanwhile(self) -> None:
        for event in self.world.while_stopped:
            self._stop()
            self._do(event)

    def _change(self) -> None:
        """Somebody sets the right value; unless told otherwise, the cluster has the service run."""
        if not self.world.running:
            self._stop()
        elif self.world.made_anew:
            self._do(RegDeleteTree(self.owner, _KEY))
        self._write(self._right(self.owner))
        waits = any(one.happening is Happening.WAIT for one in self.timeline)
        if not self.world.running and not self.world.outside and not waits:
            self._start()

    def _write(self, value: str) -> None:
        node = self.other if self.world.elsewhere else self.owner
        write = RegSetValueEx(node, self.world.key, _VALUE, value)
        self._do(write)
        if not self.world.crashed:
            self._do(CaptureDelayPasses())
            self.moments[-2:] = [replace(self.moments[-1], event=write)]

    def _fail_over(self, node: str, other: str) -> None:
        self._do(NodeCrash(node))
        self._do(FailoverClusterGroup(_GROUPS[_SERVICE], other))
        self._do(NodeJoin(node))

    def _start(self) -> None:
        if not self._is_running():
            self._do(OnlineClusterResource(_SERVICE))

    def _stop(self) -> None:
        if self._is_running():
            self._do(OfflineClusterResource(_SERVICE))

    def _is_running(self) -> bool:
        service = self.state.resources.get(fold(_SERVICE))
        return service is not None and service.state is ResourceState.ONLINE

    def _do(self, event: AnyEvent) -> None:
        """Let an event succeed, which it can in one way only: all is chosen so."""
        outcomes = step(self.state, event, WINDOWS_OBSERVED_RULES)
        (self.state,) = {one.state for one in outcomes if one.status is Status.ERROR_SUCCESS}
        self.moments.append(
            Moment(event, self.owner, self._is_running(), self._value(self.owner), self._saved())
        )

    def _right(self, node: str) -> str:
        return f"{RIGHT} on {node}" if self.world.bound else RIGHT

    def _value(self, node: str) -> str | None:
        key = find(self.state.nodes[fold(node)].registry, parse_path(self.world.key))
        return None if key is None else _text(key)

    def _is_seen(self, node: str, seen: Seen | None) -> bool:
        value = self._value(node)
        match seen:
            case None:
                return True
            case Seen.RIGHT:
                return value == self._right(node)
            case Seen.WRONG:
                return value == WRONG
            case Seen.MISSING:
                return value is None
            case Seen.BROKEN:
                return value != self._right(node)


def _text(key: RegistryKey) -> str | None:
    value = key.values.get(fold(_VALUE))
    return None if value is None else value.content.decode("utf-16-le").removesuffix("\0")
