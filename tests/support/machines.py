"""State machines that check the reference model with monitors and against the specification.

On a failure, both machines report a program of events that can be replayed. Every drawn value is a
small number or a name, so that Hypothesis can shrink the program well.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from itertools import chain
from typing import TypeVar, get_args

from hypothesis import Phase, seed, settings
from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    initialize,
    rule,
    run_state_machine_as_test,
)

from clusckpt_model.names import FoldedPath, fold, join_path
from clusckpt_model.rules import Rulebook
from clusckpt_model.rules.capture import local_copy
from clusckpt_model.state import STOPPED, Checkpoint, ClusterState, Quorum
from clusckpt_model.steps import Outcome, internal_events, step
from clusckpt_proofs.agreement import FiniteScope, explained
from clusckpt_proofs.agreement.abstraction import Abstraction
from clusckpt_spec.api.control_codes import ControlCode
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.values import WrittenValue
from tests.support import strategies
from tests.support.monitors.monitor import Violation
from tests.support.monitors.run import Run
from tests.support.strategies import NODES, choices, picks

Item = TypeVar("Item")

ADDS = (
    ControlCode.ADD_REGISTRY_CHECKPOINT,
    ControlCode.ADD_REGISTRY_CHECKPOINT_64BIT,
    ControlCode.ADD_REGISTRY_CHECKPOINT_32BIT,
)
CRYPTO_ADDS = (ControlCode.ADD_CRYPTO_CHECKPOINT, ControlCode.ADD_CRYPTO_CHECKPOINT_EX)

adds = st.sampled_from((ADDS[0], *ADDS))
crypto_adds = st.sampled_from((CRYPTO_ADDS[0], *CRYPTO_ADDS))

below = st.sampled_from(["", "\\B", "\\x"])
"""Where a write strikes, seen from a root."""

either = st.sampled_from([True, False])
hindrances = st.sampled_from(["open", "open", "close", "deny", "allow"])
slashes = st.sampled_from(["", "", "", "\\"])

Request = (
    events.OnlineClusterResource
    | events.BringOnline
    | events.TakeOffline
    | events.DllOnline
    | events.DeleteClusterResource
)

Stop = (
    events.OfflineClusterResource
    | events.FailClusterResource
    | events.Died
    | events.DllTerminate
    | events.DllOffline
)

stops: st.SearchStrategy[tuple[type[Stop], ...]] = st.sampled_from(
    [
        (events.OfflineClusterResource,),
        (events.FailClusterResource,),
        (events.Died,),
        (events.FailClusterResource, events.OfflineClusterResource),
        (events.OfflineClusterResource, events.DllTerminate),
        (events.OfflineClusterResource, events.DllOffline),
    ]
)

requests: st.SearchStrategy[type[Request]] = st.sampled_from(get_args(Request))


EVENTS_OF: dict[str, tuple[type[AnyEvent], ...]] = {
    "write": get_args(events.RegistryWrite),
    "delete_tree": (events.RegDeleteTree,),
    "add_checkpoint": (events.ClusterResourceControl,),
    "remove_checkpoint": (events.ClusterResourceControl,),
    "begin_online": (events.OnlineClusterResource,),
    "restore": (events.RestoreCheckpoint,),
    "complete_online": (events.DllOnline,),
    "begin_offline": (events.OfflineClusterResource, events.TakeOffline),
    "save": (events.CaptureCheckpoint,),
    "complete_offline": (events.DllOffline,),
    "terminate": (events.DllTerminate, events.OfflineClusterResource),
    "capture": (events.CaptureCheckpoint,),
    "take_snapshot": (events.TakeSnapshot,),
    "store_snapshot": (events.StoreSnapshot,),
    "block": (events.RegOpenKeyEx,),
    "unblock": (events.RegCloseKey,),
    "fail_restore": (events.RestoreCheckpoint,),
    "miss_copy": (events.RestoreCheckpoint,),
    "lose_copy": (events.LoseStoredCopy,),
    "recreate": (events.RecreateCheckpoints,),
    "create": (events.CreateClusterResource,),
    "fail": (events.FailClusterResource,),
    "delete": (events.DeleteClusterResource,),
    "move": (events.MoveClusterGroup, events.FailoverClusterGroup),
    "failover": (events.FailoverClusterGroup,),
    "crash": (events.NodeCrash,),
    "join": (events.NodeJoin,),
    "backup": (events.BackupClusterDatabase,),
    "restore_database": (events.RestoreClusterDatabase,),
}
"""The events of the model that each action of the transition system may stand for."""


def bounded(examples: int, steps: int, *, explain: bool = False) -> settings:
    """Return deterministic settings for the given numbers of runs and steps."""
    phases = [Phase.explicit, Phase.generate, Phase.shrink] + [Phase.explain] * explain
    return settings(
        max_examples=examples,
        stateful_step_count=steps,
        derandomize=True,
        database=None,
        deadline=None,
        print_blob=True,
        report_multiple_bugs=False,
        phases=phases,
    )


class RuleBroken(Exception):
    """A run violated a rule. The message gives the rule, the problem and the program."""

    def __init__(self, violation: Violation, begun: Run, run: Run) -> None:
        """Store the violation, the initial run, and the run that ends with the violation."""
        reading = run.reading.name
        program = f"program, judged by {reading}:\n{run}"
        super().__init__(f"{violation.rule}\n{violation.message}\n{program}")
        self.violation, self.begun, self.run = violation, begun, run


class ModelMachine(RuleBasedStateMachine):
    """A random run of a correct or faulty model through every kind of event.

    The whole state is visible here, so monitors check each step in place of the oracle, and the
    rules also choose among the outcomes.
    """

    def __init__(self, begin: Callable[[ClusterState], Run]) -> None:
        """Store the function that starts a run from a state."""
        super().__init__()
        self.begin = begin

    @rule()
    def wait(self) -> None:
        """Let time pass until every change is captured, and look."""
        self.perform(events.CaptureDelayPasses())
        self.perform(events.Observe())

    @rule(node=picks)
    def join(self, node: int) -> None:
        """Restart a node."""
        self.perform(events.NodeJoin(_pick(self.nodes, node)))

    @initialize(state=strategies.start_states(), first=strategies.first_checkpoints)
    def start(self, state: ClusterState, first: list[tuple[int, str, bool]]) -> None:
        """Start with some cluster, whose resources may have checkpoints and be online already.

        Later events may still name a resource that has been deleted.
        """
        self.run = self.begun = self.begin(state)
        self.nodes = [node.name for _, node in sorted(state.nodes.items())]
        self.groups = [group.name for _, group in sorted(state.groups.items())]
        self.resources = [one.name for _, one in sorted(state.resources.items())]
        for resource, given, online in first:
            if given in strategies.CONTAINERS:
                self.add_container(resource, given)
            else:
                self.add_root(resource, given)
            if online:
                self.bring_online(resource, 0)

    @rule(resource=picks, key=strategies.keys, code=adds, before=slashes)
    def add_root(
        self, resource: int, key: str, code: ControlCode = ADDS[0], before: str = ""
    ) -> None:
        """Add a checkpoint for a root that exists on the owner, in one of the views."""
        name = _pick(self._resources(), resource)
        self.perform(events.RegSetValueEx(self._owner(name), key, "v", "first"))
        self.perform(events.ClusterResourceControl(name, code.value, before + key))

    @rule(resource=picks, choice=choices)
    def bring_online(self, resource: int, choice: int) -> None:
        """Request that a resource comes online."""
        self.perform(events.OnlineClusterResource(_pick(self._resources(), resource)), choice)

    @rule()
    def bring_all_online(self) -> None:
        """Request that every resource comes online."""
        for name in self._resources():
            self.perform(events.OnlineClusterResource(name))

    @rule(root=picks, below=below, value=strategies.values, waits=either)
    def set_value_under_a_root(
        self, root: int, below: str, value: WrittenValue, *, waits: bool
    ) -> None:
        """Set a value under a root on the owner of its resource, and optionally let time pass."""
        if roots := self._roots():
            name, entry = _pick(roots, root)
            key = join_path(entry.root) + below
            self.perform(events.RegSetValueEx(self._owner(name), key, "v", value))
            if waits:
                self.perform(events.CaptureDelayPasses())

    @rule(root=picks, below=st.sampled_from(["", "", "\\B"]), waits=either)
    def delete_under_a_root(self, root: int, below: str, *, waits: bool) -> None:
        """Delete a root or one of its subkeys on the owner, and optionally let time pass."""
        if roots := self._roots():
            name, entry = _pick(roots, root)
            key = join_path(entry.root) + below
            self.perform(events.RegDeleteTree(self._owner(name), key))
            if waits:
                self.perform(events.CaptureDelayPasses())

    @rule(chosen=st.lists(choices, min_size=1, max_size=4))
    def serve(self, chosen: list[int]) -> None:
        """Run some of the enabled internal steps of the Cluster service."""
        for choice in chosen:
            possible = list(internal_events(self.run.state, self.run.rules))
            if possible:
                self.perform(_pick(possible, choice))

    @rule(root=picks)
    def store_late(self, root: int) -> None:
        """A tree changes again between the two halves of its capture."""
        if roots := list(self._roots()):
            name, entry = _pick(roots, root)
            for value, half in enumerate((events.TakeSnapshot, events.StoreSnapshot), 1):
                self.perform(
                    events.RegSetValueEx(self._owner(name), join_path(entry.root), "v", value)
                )
                self.perform(half(name, entry.given))

    @rule(group=picks, node=st.none() | picks, choice=choices)
    def move(self, group: int, node: int | None, choice: int) -> None:
        """A group is moved to a node, or to any."""
        target = None if node is None else _pick(self.nodes, node)
        self.perform(events.MoveClusterGroup(_pick(self.groups, group), target), choice)

    @rule(group=picks, steps=st.integers(0, 8), choice=choices)
    def move_slowly(self, group: int, steps: int, choice: int) -> None:
        """A move is only accepted, and the Cluster service takes some of its steps."""
        request = events.MoveClusterGroup(_pick(self.groups, group))
        early = [at for at, end in enumerate(self.run.outcomes(request)) if end.begins_move]
        if early:
            self.perform(request, _pick(early, choice))
            for _ in range(steps):
                if enabled := list(internal_events(self.run.state, self.run.rules)):
                    self.perform(_pick(enabled, choice))

    @rule(resource=picks, how=stops, choice=choices, changed=either)
    def stop(
        self, resource: int, how: tuple[type[Stop], ...], choice: int, *, changed: bool
    ) -> None:
        """A resource fails or is asked to go offline, perhaps just after its trees changed."""
        name = _pick(self._resources(), resource)
        for owner, entry in self._roots() if changed else ():
            if owner == name:
                key = join_path(entry.root)
                self.perform(events.RegSetValueEx(self._owner(name), key, "v", "last"))
        if events.DllOffline in how:
            self.perform(events.OnlineClusterResource(name))
        # What follows an offline has to find it pending; left to chance, it hardly ever does.
        first, *then = (request(name) for request in how)
        fitting = [
            at
            for at, outcome in enumerate(self.run.outcomes(first))
            if all(
                step(
                    outcome.state,
                    events.DllTerminate(name) if isinstance(event, events.DllOffline) else event,
                    self.run.rules,
                )
                for event in then
            )
        ]
        self.perform(first, _pick(fitting, choice) if fitting else choice)
        for event in then:
            for owner, entry in self._roots() if isinstance(event, events.DllOffline) else ():
                if owner == name:
                    self.perform(events.CaptureCheckpoint(name, entry.given))
            self.perform(event, choice)

    @rule(request=requests, resource=picks, choice=choices)
    def ask(self, request: type[Request], resource: int, choice: int) -> None:
        """Send a request to a resource."""
        self.perform(request(_pick(self._resources(), resource)), choice)

    @rule(resource=picks, container=strategies.containers, exportable=either, code=crypto_adds)
    def add_container(
        self,
        resource: int,
        container: str,
        *,
        exportable: bool = True,
        code: ControlCode = CRYPTO_ADDS[0],
    ) -> None:
        """Add a checkpoint for a container on the owner, whose keys may be non-exportable."""
        name = _pick(self._resources(), resource)
        self.perform(events.CryptGenKey(self._owner(name), container, "first", exportable))
        self.perform(events.ClusterResourceControl(name, code.value, container))

    @rule(container=picks, held=st.sampled_from(["other", "third"]), restart=either)
    def generate_keys(self, container: int, held: str, *, restart: bool) -> None:
        """Generate new keys in a checkpointed container on its owner."""
        listed = [(name, entry.given) for name, entry in self._checkpoints() if not entry.root]
        if listed:
            name, given = _pick(listed, container)
            self.perform(events.CryptGenKey(self._owner(name), given, held))
            if restart:
                self.perform(events.OfflineClusterResource(name))
                self.perform(events.OnlineClusterResource(name))

    @rule(write=strategies.writes(NODES[:2]))
    def write(self, write: events.RegistryWrite) -> None:
        """Create or delete a key, or set or delete a value, on some node."""
        self.perform(write)

    @rule(code=st.sampled_from(ControlCode), resource=picks, given=strategies.control_inputs)
    def control(self, code: ControlCode, resource: int, given: str) -> None:
        """Send a control code with valid or invalid input."""
        name = _pick(self.resources, resource)
        self.perform(events.ClusterResourceControl(name, code.value, given))

    @rule(code=st.integers(0, 5), entry=picks)
    def control_listed(self, code: int, entry: int) -> None:
        """Send a control code with the name of a listed checkpoint of its kind."""
        if entries := self._checkpoints():
            name, listed = _pick(entries, entry)
            fitting = [
                one for one in ControlCode if ("CRYPTO" in one.name) is not bool(listed.root)
            ]
            chosen = _pick(fitting, code)
            self.perform(events.ClusterResourceControl(name, chosen.value, listed.given))

    @rule(node=picks, restart=st.sampled_from([True, True, False]))
    def crash_or_join(self, node: int, *, restart: bool) -> None:
        """Rejoin the nodes that are down; if there are none, crash one and maybe restart it."""
        if not self._join():
            self.perform(events.NodeCrash(_pick(self.nodes, node)))
            if restart:
                self._join()
            else:
                self.perform(
                    events.FailoverClusterGroup(self.groups[0], _pick(self.nodes, node + 1))
                )

    @rule(entry=picks, below=below, how=hindrances, tried=either)
    def hinder(self, entry: int, below: str, how: str, *, tried: bool) -> None:
        """Block or unblock the restore of a checkpoint on the owner.

        Optionally fail the resource, change its tree, and restart it.
        """
        if entries := self._checkpoints():
            name, listed = _pick(entries, entry)
            node, free = self._owner(name), how in ("close", "allow")
            key = join_path(listed.root) + below
            if not listed.root:
                self.perform(events.CryptSetProvParam(node, listed.given, writable=free))
            elif how in ("open", "close"):
                kind = events.RegCloseKey if free else events.RegOpenKeyEx
                self.perform(kind(node, key))
            else:
                self.perform(events.RegSetKeySecurity(node, key, writable=free))
            if tried:
                self.perform(events.FailClusterResource(name))
                if listed.root:
                    root = join_path(listed.root)
                    self.perform(events.RegSetValueEx(node, root, "v", "tried"))
                self.perform(events.OnlineClusterResource(name))

    @rule(entry=picks, how=st.sampled_from(["lose", "recreate", "wait", "full", "lost", "back"]))
    def disturb_the_quorum(self, entry: int, how: str) -> None:
        """Lose or recreate copies, let time pass, or make the quorum full, lost or available."""
        entries = self._checkpoints()
        if how == "wait":
            self.perform(events.CaptureDelayPasses())
        elif how in ("full", "lost") and self.run.state.quorum is Quorum.ONLINE:
            self.perform(events.QuorumChange("full" if how == "full" else "lost"))
        elif how in ("full", "lost", "back"):
            self.perform(events.QuorumChange("online"))
            self._join()
        elif entries and how == "lose":
            name, listed = _pick(entries, entry)
            self.perform(events.LoseStoredCopy(name, listed.given))
        elif how == "recreate":
            self.perform(events.RecreateCheckpoints(_pick(self._resources(), entry)))

    @rule(resource=picks, group=picks, again=either)
    def create(self, resource: int, group: int, *, again: bool) -> None:
        """Create a resource, optionally after deleting one with the same name."""
        name = _pick(self._resources(), resource)
        if again:
            self.perform(events.DeleteClusterResource(name))
            self.perform(events.DropStoredCopies(name))
        self.perform(events.CreateClusterResource(name, _pick(self.groups, group)))

    @rule(node=picks, how=st.sampled_from(["back up", "restore", "restore alone"]))
    def database(self, node: int, how: str) -> None:
        """The database is backed up, or restored, perhaps after all other nodes stopped."""
        name = _pick(self.nodes, node)
        if how == "back up":
            self.perform(events.BackupClusterDatabase("D:\\B"))
            return
        for other in self.nodes if how == "restore alone" else ():
            if other != name:
                self.perform(events.NodeCrash(other))
        self.perform(events.RestoreClusterDatabase("d:\\b", name))
        if how == "restore alone":
            self._join()

    def perform(self, event: AnyEvent, choice: int = 0) -> None:
        """Apply an event with one of its outcomes if it is enabled, and check the step."""
        outcomes = self.run.outcomes(event)
        if outcomes:
            outcome = outcomes[choice % len(outcomes)]
            violation = next(self.run.violations(event, outcome), None)
            self.run = self.run.then(event, outcome, choice % len(outcomes))
            if violation is not None:
                raise RuleBroken(violation, self.begun, self.run)

    def _owner(self, resource: str) -> str:
        """The node that owns a resource, or some node if the resource is gone."""
        state = self.run.state
        there = fold(resource) in state.resources
        return state.nodes[state.owner_of(fold(resource))].name if there else self.nodes[0]

    def _resources(self) -> list[str]:
        """The resources, those with checkpoints first."""
        there = {resource.name: resource for resource in self.run.state.resources.values()}
        return sorted(
            self.resources,
            key=lambda name: (name not in there or not there[name].checkpoints, name),
        )

    def _join(self) -> bool:
        """Rejoin all nodes that are down. Return False if there are none."""
        down = [name for name in self.nodes if not self.run.state.nodes[fold(name)].up]
        for name in down:
            self.perform(events.NodeJoin(name))
        return bool(down)

    def _checkpoints(self) -> list[tuple[str, Checkpoint]]:
        """Every checkpoint with the name of its resource."""
        return [
            (resource.name, resource.checkpoints[entry])
            for _, resource in sorted(self.run.state.resources.items())
            for entry in sorted(resource.checkpoints)
        ]

    def _roots(self) -> list[tuple[str, Checkpoint]]:
        """Every root with the name of its resource."""
        return [(name, entry) for name, entry in self._checkpoints() if entry.root]


_KINDS = (
    *(events.InternalEvent,) * 6,
    *(events.OnlineClusterResource, events.BackupClusterDatabase) * 2,
    *(
        kind
        for kind in get_args(AnyEvent)
        if kind in {*chain(*EVENTS_OF.values())}
        if kind.traits.origin != "service"
    ),
)


def _effects(before: ClusterState, outcome: Outcome) -> Iterator[str]:
    """Yield the actions of an outcome, and which rules changed any data in it."""
    after, actions = outcome.state, {move.action for move in outcome.moves}
    yield from actions
    if "backup" in actions and before.copies:
        yield "backup of a copy"
    for name, resource in after.resources.items():
        node, old = after.owner_of(name), before.resources.get(name)
        for root, entry in resource.checkpoints.items():
            is_captured = {"write", "delete_tree", "capture", "store_snapshot"} & actions
            if is_captured and before.copies.get((name, root)) != after.copies.get((name, root)):
                yield "captured change"
            tree = local_copy(before, node, entry)
            if {"restore", "replicate"} & actions and tree not in (
                None,
                local_copy(after, node, entry),
            ):
                was_here = old and old.state not in STOPPED and before.owner_of(name) == node
                is_own = any(move.arguments[:1] == (name,) for move in outcome.moves)
                yield "overwriting restore"
                yield from ["collision"] if was_here and not is_own else []


class AgreementMachine(RuleBasedStateMachine):
    """Runs the model and the transition system in lockstep, in a scope too large to enumerate."""

    def __init__(self, scope: FiniteScope, rulebook: Rulebook, reached: Counter) -> None:
        """The rulebook applies to the model. `reached` counts what the compared steps did."""
        super().__init__()
        self.scope, self.rulebook, self.abstraction = scope, rulebook, Abstraction(scope)
        self.state, self.reached = scope.start, reached

    @initialize(roots=st.lists(picks, min_size=3, max_size=3))
    def start(self, roots: list[int]) -> None:
        """Bring the resources online with a checkpoint, on different nodes and with other data."""
        scope = self.scope
        for number, (name, root) in enumerate(zip(scope.resource_names, roots, strict=False)):
            self.perform(
                events.MoveClusterGroup(scope.groups[number], _pick(scope.node_names, number))
            )
            key = _pick(scope.keys, root)
            self.write(fold(name), key, number)
            self.perform(events.ClusterResourceControl(name, ADDS[0].value, key))
            self.perform(events.OnlineClusterResource(name))

    def write(self, resource: str, root: str, number: int) -> None:
        """Change a key at or under a root, on the owner of a resource."""
        writes = [
            event
            for event in self.scope.events
            if isinstance(event, events.RegSetValueEx | events.RegCreateKeyEx)
            if event.node == self.state.owner_of(resource) and event.key.startswith(root)
        ]
        self.perform(_pick(writes, number))

    @rule(resource=picks, number=st.integers(0, 20), waits=either)
    def change_settings(self, resource: int, number: int, *, waits: bool) -> None:
        """Write to the checkpointed trees of a resource, which few of all writes do."""
        name = fold(_pick(self.scope.resource_names, resource))
        listed = self.state.resources[name].checkpoints if name in self.state.resources else {}
        for root in sorted(entry.given for entry in listed.values()):
            self.write(name, root, number)
            if waits:
                self.perform(events.CaptureCheckpoint(name, root))

    @rule(group=picks, other=picks)
    def bring_together(self, group: int, other: int) -> None:
        """Move a group to the node of another one, where their roots can collide."""
        node = self.state.groups[fold(_pick(self.scope.groups, group + other + 1))].owner
        self.perform(events.MoveClusterGroup(_pick(self.scope.groups, group), node))

    @rule(kind=st.sampled_from(_KINDS), number=st.integers(0, 10_000), choice=choices)
    def model_moves(self, kind: type[AnyEvent], number: int, choice: int) -> None:
        """Draw the kind first: most events of a scope are writes, or steps that are not enabled."""
        enabled = {*internal_events(self.state, self.rulebook)}
        candidates = [
            event
            for event in self.scope.events
            if isinstance(event, kind) and (event.traits.origin != "service" or event in enabled)
        ]
        if candidates:
            self.perform(_pick(candidates, number), choice)

    def perform(self, event: AnyEvent, choice: int = 0) -> None:
        """Check that the transition system allows every outcome of an event."""
        outcomes = sorted(
            step(self.state, event, self.rulebook),
            key=lambda outcome: (outcome.status, -len(outcome.moves)),
        )
        for outcome in outcomes:
            after, reason = explained(self.abstraction, self.state, outcome)

            assert reason == "", f"{event}: {reason}, in {after}"
        self.reached.update(
            {name for outcome in outcomes for name in _effects(self.state, outcome)}
        )
        if outcomes:
            self.state = _pick(outcomes, choice).state

    @rule(number=st.integers(0, 10_000))
    def system_moves(self, number: int) -> None:
        """Check that some event of the model matches a step of the transition system.

        The system has no persistent states or targets, so the model may use any. It does not record
        why a key is blocked, although a crash clears only open handles. Scopes in which the
        system allows more than the model are skipped.
        """
        if self.scope.only_forward:
            return
        before = self.abstraction.state(self.state)
        instance, after = _pick(list(self.scope.program.steps(before)), number)
        kinds = EVENTS_OF[instance[0]]
        for state in (self.state, *_alike(self.state)):
            for event in self.scope.events:
                for outcome in (
                    step(state, event, self.rulebook) if isinstance(event, kinds) else ()
                ):
                    if self.abstraction.state(outcome.state) == after:
                        self.state = outcome.state
                        return

        message = f"the model has no event for {instance} in {before}"
        raise AssertionError(message)


def check_model(
    begin: Callable[[ClusterState], Run], how: settings, first: int | None = None
) -> None:
    """Run the model machine with `begin`, and raise RuleBroken at the first violation.

    `first` is a seed that gives other runs than the settings alone.
    """

    class Machine(ModelMachine):
        def __init__(self) -> None:
            super().__init__(begin)

    _run(Machine, how, first)


def check_agreement(
    scope: FiniteScope, how: settings, rulebook: Rulebook | None = None, first: int | None = None
) -> Counter:
    """Run the agreement machine, by the scope's rulebook or another. Return what it reached."""
    reached = Counter()

    class Machine(AgreementMachine):
        def __init__(self) -> None:
            super().__init__(scope, rulebook or scope.rules, reached)

    _run(Machine, how, first)
    return reached


def _run(machine: type[RuleBasedStateMachine], how: settings, first: int | None) -> None:
    if first is not None:
        seed(first)(machine)
    run_state_machine_as_test(machine, settings=how)


def _unwanted(state: ClusterState) -> ClusterState:
    """Return the same state, except that no group is moving and no stopped resource is wanted."""
    for group in state.groups:
        state = state.with_target(group, None)
    for name, resource in state.resources.items():
        if resource.state in STOPPED:
            state = state.with_resource(name, replace(resource, persistent_online=False))
    return state


def _alike(state: ClusterState) -> Iterator[ClusterState]:
    """Return states that the transition system treats as equal: keys blocked for another reason."""
    yield _unwanted(state)
    for is_open in (True, False):
        alike, none = state, frozenset[FoldedPath]()
        for name, node in state.nodes.items():
            both = node.denied | node.opened
            blocked = replace(
                node, opened=both if is_open else none, denied=none if is_open else both
            )
            alike = alike.with_node(name, blocked)
        yield alike


def _pick(items: Sequence[Item], choice: int) -> Item:
    return items[choice % len(items)]
