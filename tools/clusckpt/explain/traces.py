"""Find the last setting that a trace loses, and the facts of that incident.

`check` decides whether the rules allow what happened. A trace can conform and still lose a
setting: by the rules, an offline edit is overwritten.
"""

from collections import defaultdict
from collections.abc import Container, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import islice
from typing import NamedTuple

from msgspec import structs

from clusckpt.design.plans import physical_key
from clusckpt.explain.diagnosis import Incident, Observed
from clusckpt.explain.facts import Facts, Names, Then
from clusckpt.explain.scenarios import setting_of
from clusckpt.explain.topology import locate
from clusckpt.files.traces.trace_file import TraceFile
from clusckpt.oracle import Judgement, JudgementKind, Report, VerdictKind
from clusckpt.oracle.blame import report_of
from clusckpt.oracle.common import rulebook_for
from clusckpt.oracle.decision import full_report
from clusckpt.oracle.following import (
    FollowerFactory,
    Position,
    ProductFollower,
    follow_watched,
    follower_for,
)
from clusckpt.oracle.preparation import (
    exact_header,
    prepare,
    without_refused_writes,
)
from clusckpt_model.names import (
    Folded,
    FoldedPath,
    fold,
    fold_path,
    lies_under,
    overlap,
    parse_path,
)
from clusckpt_model.registry import RegistryKey, canonical, find, observed_matches, value_of
from clusckpt_model.rules import Rulebook
from clusckpt_model.state import STOPPED, ClusterState
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.formats.cluster import Cluster, RegistryCheckpoint, Resource
from clusckpt_spec.formats.events import (
    Alive,
    AnyEvent,
    CaptureDelayPasses,
    Died,
    MoveClusterGroup,
    NodeCrash,
    OnlineClusterResource,
    RegCloseKey,
    RegDeleteTree,
    RegistryWrite,
    RegSetValueEx,
)
from clusckpt_spec.formats.trace import Header, Observation, TraceLine
from clusckpt_spec.readings import WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID

MAX_LINES = 10_000
_PENDING = (ResourceState.ONLINE_PENDING, ResourceState.OFFLINE_PENDING)
_STABLE = (ResourceState.ONLINE, ResourceState.OFFLINE)


@dataclass(frozen=True, slots=True)
class _Write:
    """A value that was written under a checkpointed key."""

    event: RegSetValueEx
    resource: Folded
    root: str
    running: bool | None
    recreated: bool
    before: ClusterState
    line: TraceLine | None = None
    """None for a value that the header gives."""
    possible: frozenset[ResourceState] = frozenset()
    """The states that the resource could have had at the write, if there are several."""

    @property
    def is_elsewhere(self) -> bool:
        """Whether the resource was on another node."""
        return self.before.owner_of(self.resource) != fold(self.event.node)


_ValueID = tuple[FoldedPath, Folded]
"""The key and the name of a value."""


class _Place(NamedTuple):
    """A value of a resource. A write on its owner and one elsewhere are tracked separately."""

    resource: Folded
    is_elsewhere: bool
    value: _ValueID


@dataclass(frozen=True, slots=True)
class _Loss:
    """A write, the line after which its value was gone, and the node that owned the resource."""

    write: _Write
    line: TraceLine
    owner: str
    facts: Facts
    violated: RuleID | None


def incident_in_trace(
    header: Header, lines: Iterable[TraceLine], limit: int = MAX_LINES
) -> Incident | None:
    """Return the last loss of a setting in a trace; None if there is none.

    The facts come from a run that the oracle accepts, in view of the later lines too.
    """
    rules = rulebook_for(header, WINDOWS_OBSERVED)
    rest = iter(lines)
    first = list(islice(rest, limit + 1))
    first = list(without_refused_writes(header, first))
    report = None
    if (trace := prepare(header, first, rules)).history:
        # The first lines in time can be anywhere in the file.
        every = prepare(header, [*first, *rest], rules)
        kept = {*map(id, islice(every.lines, limit + 1))}
        trace = prepare(
            header,
            [line for line in (every.history or trace.history).lines if id(line) in kept],
            rules,
        )
    if trace.history or header.missing:
        report = full_report(replace(trace, allows_failures=True), keep_going=True)
    first = list(trace.lines)
    return incident_in_run(header, first, rules, report, limit)


def with_verdict(incident: Incident, verdict: Judgement) -> Incident:
    """Return an incident that calls its trace a violation only if `check` does."""
    observed = incident.observed
    if observed is None or observed.violated is None or verdict.kind is JudgementKind.VIOLATES:
        return incident
    doubt = f"The trace is {verdict.kind.value}"
    if reason := verdict.deciding_report.reason:
        doubt += f": {reason}"
    if verdict.has_passed:
        doubt = "The trace conforms, but only with events that no line states"
    return replace(incident, observed=replace(observed, doubt=f"{doubt}."))


def unsearched_parts(trace: TraceFile) -> Iterator[str]:
    """Yield each reason why a trace may lose a setting, although `incident_in_trace` finds none."""
    if next(islice(trace.lines, MAX_LINES, None), None):
        yield (
            f"Only the first {MAX_LINES:,} lines of {trace.path} were searched for a lost setting. "
            "Pass a trace with only the lines around the loss."
        )
    if trace.header.missing:
        yield (
            f'The header of {trace.path} has "missing". A loss that needs an event which the log '
            "omits is undecided, and is not found."
        )


def incident_in_run(
    header: Header,
    lines: Iterable[TraceLine],
    rules: Rulebook,
    report: Report | None,
    limit: int,
    create: FollowerFactory = follower_for,
) -> Incident | None:
    """Return the last loss in the run that a report accepted, unless it contradicts the report."""
    header = exact_header(header)
    recorded = list(islice(lines, limit + 1))
    run = recorded if report is None else report.run or recorded
    watcher = _LossWatcher(header, rules, limit)
    found = report_of(
        follow_watched(create(header, rules, keep_going=True), run, [watcher])
    ).violation
    if report is not None and found is not None:
        reported = {(own.line, own.as_found.rule) for own in report.violations}
        if (found.line, found.rule) not in reported:
            return None
    return watcher.incident()


class _LossWatcher:
    """Looks for a lost setting in the first lines of a trace."""

    def __init__(self, header: Header, rules: Rulebook, limit: int) -> None:
        self.is_done = False
        self._header = header
        self._rules = rules
        self._limit = limit
        self._losses: _Losses | None = None
        self._lines: list[TraceLine] = []
        self._accepted = 0
        self._states: list[ClusterState] = []

    def before(self, position: Position) -> None:
        """Record a write, or the state before another event."""
        self.is_done = len(self._lines) >= self._limit
        if not self.is_done:
            line = position.line
            self._lines.append(line)
            self._losses = self._losses or _Losses(position.follower, self._header)
            self._losses.before(position)

    def after(self, position: Position) -> None:
        """Find the values that are gone."""
        self._accepted += not position.follower.has_rejections
        if self._losses is not None:
            self._losses.after(position)

    def finish(self, follower: ProductFollower) -> None:
        """Keep the final states of the lost value, from which a repair must work."""
        if self._losses and self._losses.last and not self._losses.rewritten:
            self._states = _settled(follower.states_for(self._losses.last.write.event))

    def incident(self) -> Incident | None:
        """Return the last loss, if there is one."""
        if self._losses is None or self._losses.last is None:
            return None
        loss = self._losses.last
        state = None
        if loss.write.possible:
            accepted = self._lines[: self._accepted]
            state = _state_at_write(self._header, accepted, self._rules, loss.write)
        return _incident(self._header, self._losses, loss, state, self._states)


def _incident(
    header: Header,
    losses: _Losses,
    loss: _Loss,
    state: ResourceState | None,
    states: Sequence[ClusterState],
) -> Incident:
    """Describe a loss. `state` is that of the resource at the write, if it had to be inferred."""
    write = loss.write
    facts = loss.facts
    assumed = set() if losses.has_log else {"restore_failed"}
    if write.possible:
        facts = replace(facts, online=None if state is None else state is ResourceState.ONLINE)
        assumed.add("online")
    running = [end.resources.get(write.resource) for end in states]
    if write.resource in losses.failed:
        facts = replace(facts, starts=False)
    elif running and all(found and found.state is ResourceState.ONLINE for found in running):
        facts = replace(facts, starts=True)
    event = write.event
    before = write.before
    key = physical_key(event.key, event.view, header.cluster.platform)
    service = before.resources[write.resource].name
    names = Names(event.name or "(default)", key, service, event.node, before.owner(service))
    topology = locate(names, _with_checkpoints(header.cluster, before))
    setting = replace(setting_of(names, topology, facts), name=event.name, value=event.value)
    if fold(loss.owner) != fold(setting.first):
        setting = replace(setting, second=loss.owner)
    steps = _steps(loss, names, facts, state)
    ends = frozenset(end for end in states if write.resource in end.resources)
    observed = Observed(setting, steps, ends, state in _PENDING, loss.violated, frozenset(assumed))
    return Incident(facts, names, topology, observed=observed)


def _with_checkpoints(cluster: Cluster, state: ClusterState) -> Cluster:
    """Return the design with the checkpoints that the trace has added or removed so far."""
    resources = {fold(resource.name): resource for resource in cluster.resources}
    for name, resource in state.resources.items():
        entries = (entry for _, entry in sorted(resource.checkpoints.items()) if entry.root)
        resources[name] = structs.replace(
            resources.get(name) or Resource(resource.name, state.groups[resource.group].name),
            registry_checkpoints=tuple(RegistryCheckpoint(e.given, e.view) for e in entries),
            not_known=(),
        )
    return structs.replace(cluster, resources=tuple(resources.values()))


def _steps(loss: _Loss, names: Names, facts: Facts, state: ResourceState | None) -> tuple[str, str]:
    line = loss.write.line
    written = f"At the start, {names.changed_on} has {names.setting}."
    if line is not None:
        label = {True: "Online", False: "not online", None: "in an unknown state"}[facts.online]
        label = f"assumed to be {state_label(state)}" if state else label
        written = (
            f"Line {line.number}: {names.setting} is set on {names.changed_on}, while "
            f"{names.service} is {label} on {names.running_on}."
        )
    call = type((getattr(loss.line, "source", None) or loss.line).event).__name__
    return written, f"Line {loss.line.number}: after {call}, {loss.owner} does not have that value."


def _state_at_write(
    header: Header, lines: Sequence[TraceLine], rules: Rulebook, write: _Write
) -> ResourceState | None:
    """Return a state that the resource had at a write in some run that explains all the lines."""
    for state in filter(write.possible.__contains__, (ResourceState.ONLINE, *STOPPED, *_PENDING)):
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
        if follower_for(header, rules).follow_all(pinned).kind is VerdictKind.CONFORMS:
            return state
    return None


class _Losses:
    """Tracks each written value, and records the last one that no possible state still has.

    Attributes:
        last: the latest loss, if a known cause can explain it.
        rewritten: whether that value was written again afterwards.
        failed: the resources that had certainly failed while one of their values was at risk.
        has_log: whether any line shows the event log, which would report a failed restore.
        _follower: has the possible states at the present line.
        _written: the writes that have been neither replaced nor lost.
        _deleted: the keys that were deleted, so that a later write recreates them.
        _crashed: whether the present line is a crash, or part of the failover after one.
        _recent: the node and line of each write since the last event of another kind.
        _before_a_crash: the lines of the writes that were recent at a crash.
        _before: a state before the present line, or None if that line cannot lose a value.
    """

    def __init__(self, follower: ProductFollower, header: Header) -> None:
        self._follower = follower
        self._written: dict[_ValueID, dict[_Place, _Write]] = defaultdict(dict)
        self._deleted: set[Folded] = set()
        self._crashed = False
        self._recent: list[tuple[Folded, int]] = []
        self._before_a_crash: set[int] = set()
        self.failed: set[Folded] = set()
        self.last: _Loss | None = None
        self.rewritten = False
        self.has_log = False
        self._before: ClusterState | None = None
        for place, write in _at_the_start(header, follower):
            self._written[place.value][place] = write

    def before(self, position: Position) -> None:
        line = position.line
        event = position.line.event
        self.has_log |= line.observed is not None and line.observed.logged is not None
        self._crashed = isinstance(event, NodeCrash | Died) or (
            self._crashed and _continues_failover(event)
        )
        if isinstance(event, NodeCrash):
            # The loss may show only at a later line, after the failover.
            self._before_a_crash |= {at for node, at in self._recent if node == fold(event.node)}
        if isinstance(event, Died):
            self._before_a_crash |= {at for _, at in self._recent}
        if isinstance(event, RegSetValueEx):
            self._record(event, line)
            self._recent.append((fold(event.node), line.number))
        elif not (event.traits.is_write or isinstance(event, Alive)):
            self._recent = []
        is_harmless = isinstance(event, RegSetValueEx | CaptureDelayPasses)
        self._before = position.sample() if position.may_restore and not is_harmless else None

    def after(self, position: Position) -> None:
        if self._before is not None:
            self._find_losses(self._before, position.sample(), position.line)
        if isinstance(position.line.event, RegDeleteTree):
            self._deleted.add(fold(position.line.event.key))

    def _record(self, event: RegSetValueEx, line: TraceLine) -> None:
        possible = self._follower.outlines(event)
        before = _settled(possible)[0]
        new = dict(_writes(before, event, self._deleted))
        value = _value_id(before, event)
        written = self._written[value]
        if self.last and _value_id(before, self.last.write.event) == value:
            self.rewritten = True
        # A write on a passive node does not replace what the owner has.
        is_on_passive_node = new and all(write.is_elsewhere for write in new.values())
        if not is_on_passive_node:
            written.clear()
            new = {place: write for place, write in new.items() if not write.is_elsewhere}
        for place, write in new.items():
            found = (state.resources.get(write.resource) for state in possible)
            states = frozenset(resource.state for resource in found if resource)
            several = states if len(states) > 1 else frozenset()
            written[place] = replace(write, line=line, possible=several)

    def _find_losses(self, before: ClusterState, sample: ClusterState, line: TraceLine) -> None:
        is_write = isinstance(line.event, RegistryWrite)
        if not is_write and line.observed is None and _holders(before) == _holders(sample):
            return
        by_root: dict[tuple[Folded, str, str], list[ClusterState]] = {}
        for writes in self._written.values():
            for place, write in list(writes.items()):
                if write.resource not in before.resources or _is_safe(sample, write):
                    continue
                root = write.resource, write.root, write.event.view
                if root not in by_root:
                    by_root[root] = _settled(self._follower.states_for(write.event))
                possible = by_root[root]
                resources = [state.resources.get(write.resource) for state in possible]
                if all(found and found.state is ResourceState.FAILED for found in resources):
                    self.failed.add(write.resource)
                # A stored copy does not keep a value that the application itself has deleted.
                is_deleted = is_write and _has(before, write)
                if not _is_kept(possible, write, or_stored=not is_deleted):
                    del writes[place]
                    if not is_write:
                        self._report(write, before, _likeliest(possible, write), line)

    def _report(
        self, write: _Write, before: ClusterState, after: ClusterState, line: TraceLine
    ) -> None:
        violations = report_of(self._follower.result()).violations
        violated = violations[-1].rule if violations else None
        owner = after.nodes[after.owner_of(write.resource)]
        moved = fold(owner.name) != write.before.owner_of(write.resource)
        states = {state.resources[write.resource].state for state in (before, after)}
        stayed = states == {ResourceState.ONLINE}
        # In a run of the model, only an open or protected key makes a restore fail.
        blocked = moved and bool(owner.opened or owner.denied)
        facts = Facts(
            then=Then.FAILOVER if moved else Then.OTHER_SERVICE if stayed else Then.START,
            online=write.running,
            on_owner=not write.is_elsewhere,
            listed=True,
            restore_failed=None if violated and violated is not RuleID.CAPTURE_ONLINE else blocked,
            recreated=write.recreated or (None if violated else False),
            crashed=self._crashed or bool(write.line and write.line.number in self._before_a_crash),
            lost=True,
            worked=write.line is None or None,
            started_outside=False if write.line is None else None,
        )
        explicable = violated in {None, RuleID.CAPTURE_ONLINE} or _is_stale(write, line)
        self.last = _Loss(write, line, owner.name, facts, violated) if explicable else None
        self.rewritten = False


def _is_stale(write: _Write, line: TraceLine) -> bool:
    """Return whether other nodes show what they had before, and not a damaged tree."""
    seen = line.observed.registry if line.observed else {}
    return all(
        observed_matches(
            find(write.before.nodes[fold(node)].registry, canonical(parse_path(key))), values
        )
        for node, tree in seen.items()
        if fold(node) != fold(write.event.node)
        for key, values in tree.items()
        if overlap(fold_path(canonical(parse_path(key))), fold_path(parse_path(write.root)))
    )


def _at_the_start(header: Header, follower: ProductFollower) -> Iterator[tuple[_Place, _Write]]:
    """Yield the values that the header gives to the owner of each resource."""
    for node, tree in header.registry.items():
        for key, values in tree.items():
            state = follower.outlines(RegSetValueEx(node, key, "", 0))[0]
            for name, value in values.items():
                for place, write in _writes(state, RegSetValueEx(node, key, name, value), ()):
                    if not write.is_elsewhere:
                        yield place, replace(write, running=None)


def _settled(possible: list[ClusterState]) -> list[ClusterState]:
    """Return the states in which no resource is pending, if there are any."""
    settled = [
        state
        for state in possible
        if not any(resource.state in _PENDING for resource in state.resources.values())
    ]
    return settled or possible


def _holders(state: ClusterState) -> object:
    """Return what changes if a restore happens: the registries, and who restores them where."""
    registries = {name: node.registry for name, node in state.nodes.items()}
    return registries, {
        name: (resource.state, state.owner_of(name))
        for name, resource in state.resources.items()
        if resource.checkpoints
    }


def _is_safe(sample: ClusterState, write: _Write) -> bool:
    """Return whether one state shows that a value is kept, so that the others need no look."""
    resource = sample.resources.get(write.resource)
    return resource is None or (resource.state in _STABLE and _has(sample, write))


def _is_kept(possible: Iterable[ClusterState], write: _Write, *, or_stored: bool) -> bool:
    """Return whether the current owner may have the value, or may get it at the next start."""
    return any(
        _has(state, write) or (or_stored and _awaits_restore(state, write)) for state in possible
    )


def _awaits_restore(state: ClusterState, write: _Write) -> bool:
    """Return whether a resource is not online, and a stored copy of it has the written value."""
    resource = state.resources[write.resource]
    path = _path(state, write.event)
    if write.is_elsewhere or resource.state is ResourceState.ONLINE:
        return False
    return any(
        isinstance(copy := state.copies.get((write.resource, name)), RegistryKey)
        and lies_under(checkpoint.folded_root, path)
        and _has_value(find(copy, path[len(checkpoint.root) :]), write.event)
        for name, checkpoint in resource.checkpoints.items()
    )


def _likeliest(possible: Sequence[ClusterState], write: _Write) -> ClusterState:
    """Return a state in which the resource has not moved, if there is one."""
    here = fold(write.event.node)
    return next((at for at in possible if at.owner_of(write.resource) == here), possible[0])


def _writes(
    state: ClusterState, event: RegSetValueEx, deleted: Container[Folded]
) -> Iterator[tuple[_Place, _Write]]:
    """Convert a write to one change for each resource that it affects."""
    path = _path(state, event)
    for name, resource in sorted(state.resources.items()):
        for checkpoint in resource.checkpoints.values():
            if checkpoint.root and lies_under(checkpoint.folded_root, path):
                running = resource.state is ResourceState.ONLINE
                recreated = running and fold(checkpoint.given) in deleted
                write = _Write(event, name, checkpoint.given, running, recreated, state)
                yield _Place(name, write.is_elsewhere, (path, fold(event.name))), write


def _value_id(state: ClusterState, event: RegSetValueEx) -> _ValueID:
    return _path(state, event), fold(event.name)


def _path(state: ClusterState, event: RegSetValueEx) -> FoldedPath:
    """Return the key of a write, normalized for comparison."""
    return fold_path(canonical(parse_path(event.key), event.view, platform=state.platform))


def _continues_failover(event: AnyEvent) -> bool:
    """Return whether an event still belongs to the failover after a crash."""
    return not isinstance(event, OnlineClusterResource | MoveClusterGroup | CaptureDelayPasses)


def _has(state: ClusterState, write: _Write) -> bool:
    """Return whether the current owner has the value; for a write elsewhere, check that node."""
    if write.resource not in state.resources:
        return True  # nothing is restored any more
    node = fold(write.event.node) if write.is_elsewhere else state.owner_of(write.resource)
    path = canonical(parse_path(write.event.key), write.event.view, platform=state.platform)
    return _has_value(find(state.nodes[node].registry, path), write.event)


def _has_value(key: RegistryKey | None, event: RegSetValueEx) -> bool:
    wanted = value_of(event.name, event.value)
    found = None if key is None else key.values.get(fold(event.name))
    return found is not None and (found.type, found.content) == (wanted.type, wanted.content)
