"""A state machine that runs the model through every kind of event, and checks it with monitors.

It covers faults, invalid input and return statuses. `tests/model/test_seven_rules_machine.py`
covers the seven rules, for trees and key containers.
"""

from collections.abc import Callable, Sequence
from typing import get_args

from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    initialize,
    rule,
)

from clusckpt_model.names import fold, join_path
from clusckpt_model.state import Checkpoint, ClusterState, Quorum
from clusckpt_model.steps import internal_events, step
from clusckpt_spec.api.control_codes import ControlCode
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.values import WrittenValue
from tests.support.model import strategies
from tests.support.model.strategies import NODES, choices, picks
from tests.support.monitors.monitor import Violation
from tests.support.monitors.run import Run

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
        name = pick(self._resources(), resource)
        self.perform(events.RegSetValueEx(self._owner(name), key, "v", "first"))
        self.perform(events.ClusterResourceControl(name, code.value, before + key))

    @rule(resource=picks, choice=choices)
    def bring_online(self, resource: int, choice: int) -> None:
        """Request that a resource comes online."""
        self.perform(events.OnlineClusterResource(pick(self._resources(), resource)), choice)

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
            name, entry = pick(roots, root)
            key = join_path(entry.root) + below
            self.perform(events.RegSetValueEx(self._owner(name), key, "v", value))
            if waits:
                self.perform(events.CaptureDelayPasses())

    @rule(root=picks, below=st.sampled_from(["", "", "\\B"]), waits=either)
    def delete_under_a_root(self, root: int, below: str, *, waits: bool) -> None:
        """Delete a root or one of its subkeys on the owner, and optionally let time pass."""
        if roots := self._roots():
            name, entry = pick(roots, root)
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
                self.perform(pick(possible, choice))

    @rule(root=picks)
    def store_late(self, root: int) -> None:
        """A tree changes again between the two halves of its capture."""
        if roots := list(self._roots()):
            name, entry = pick(roots, root)
            for value, half in enumerate((events.TakeSnapshot, events.StoreSnapshot), 1):
                self.perform(
                    events.RegSetValueEx(self._owner(name), join_path(entry.root), "v", value)
                )
                self.perform(half(name, entry.given))

    @rule(group=picks, node=st.none() | picks, choice=choices)
    def move(self, group: int, node: int | None, choice: int) -> None:
        """A group is moved to a node, or to any."""
        target = None if node is None else pick(self.nodes, node)
        self.perform(events.MoveClusterGroup(pick(self.groups, group), target), choice)

    @rule(group=picks, steps=st.integers(0, 8), choice=choices)
    def move_slowly(self, group: int, steps: int, choice: int) -> None:
        """A move is only accepted, and the Cluster service takes some of its steps."""
        request = events.MoveClusterGroup(pick(self.groups, group))
        early = [at for at, end in enumerate(self.run.outcomes(request)) if end.begins_move]
        if early:
            self.perform(request, pick(early, choice))
            for _ in range(steps):
                if enabled := list(internal_events(self.run.state, self.run.rules)):
                    self.perform(pick(enabled, choice))

    @rule(resource=picks, how=stops, choice=choices, changed=either)
    def stop(
        self, resource: int, how: tuple[type[Stop], ...], choice: int, *, changed: bool
    ) -> None:
        """A resource fails or is asked to go offline, perhaps just after its trees changed."""
        name = pick(self._resources(), resource)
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
        self.perform(first, pick(fitting, choice) if fitting else choice)
        for event in then:
            for owner, entry in self._roots() if isinstance(event, events.DllOffline) else ():
                if owner == name:
                    self.perform(events.CaptureCheckpoint(name, entry.given))
            self.perform(event, choice)

    @rule(request=requests, resource=picks, choice=choices)
    def ask(self, request: type[Request], resource: int, choice: int) -> None:
        """Send a request to a resource."""
        self.perform(request(pick(self._resources(), resource)), choice)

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
        name = pick(self._resources(), resource)
        self.perform(events.CryptGenKey(self._owner(name), container, "first", exportable))
        self.perform(events.ClusterResourceControl(name, code.value, container))

    @rule(write=strategies.writes(NODES[:2]))
    def write(self, write: events.RegistryWrite) -> None:
        """Create or delete a key, or set or delete a value, on some node."""
        self.perform(write)

    @rule(code=st.sampled_from(ControlCode), resource=picks, given=strategies.control_inputs)
    def control(self, code: ControlCode, resource: int, given: str) -> None:
        """Send a control code with valid or invalid input."""
        name = pick(self.resources, resource)
        self.perform(events.ClusterResourceControl(name, code.value, given))

    @rule(code=st.integers(0, 5), entry=picks)
    def control_listed(self, code: int, entry: int) -> None:
        """Send a control code with the name of a listed checkpoint of its kind."""
        if entries := self._checkpoints():
            name, listed = pick(entries, entry)
            fitting = [
                one for one in ControlCode if ("CRYPTO" in one.name) is not bool(listed.root)
            ]
            chosen = pick(fitting, code)
            self.perform(events.ClusterResourceControl(name, chosen.value, listed.given))

    @rule(node=picks, restart=st.sampled_from([True, True, False]))
    def crash_or_join(self, node: int, *, restart: bool) -> None:
        """Rejoin the nodes that are down; if there are none, crash one and maybe restart it."""
        if not self._join():
            self.perform(events.NodeCrash(pick(self.nodes, node)))
            if restart:
                self._join()
            else:
                self.perform(
                    events.FailoverClusterGroup(self.groups[0], pick(self.nodes, node + 1))
                )

    @rule(entry=picks, below=below, how=hindrances, tried=either)
    def hinder(self, entry: int, below: str, how: str, *, tried: bool) -> None:
        """Block or unblock the restore of a checkpoint on the owner.

        Optionally fail the resource, change its tree, and restart it.
        """
        if entries := self._checkpoints():
            name, listed = pick(entries, entry)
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
            name, listed = pick(entries, entry)
            self.perform(events.LoseStoredCopy(name, listed.given))
        elif how == "recreate":
            self.perform(events.RecreateCheckpoints(pick(self._resources(), entry)))

    @rule(resource=picks, group=picks, again=either)
    def create(self, resource: int, group: int, *, again: bool) -> None:
        """Create a resource, optionally after deleting one with the same name."""
        name = pick(self._resources(), resource)
        if again:
            self.perform(events.DeleteClusterResource(name))
            self.perform(events.DropStoredCopies(name))
        self.perform(events.CreateClusterResource(name, pick(self.groups, group)))

    @rule(node=picks, how=st.sampled_from(["back up", "restore", "restore alone"]))
    def database(self, node: int, how: str) -> None:
        """The database is backed up, or restored, perhaps after all other nodes stopped."""
        name = pick(self.nodes, node)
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


def pick[Item](items: Sequence[Item], choice: int) -> Item:
    return items[choice % len(items)]
