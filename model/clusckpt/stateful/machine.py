"""The state machine: Hypothesis chooses operations, and the oracle checks each result."""

from collections.abc import Callable, Sequence
from inspect import signature
from typing import Any, Final, cast

import hypothesis
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, precondition, rule

from clusckpt.files.trace_checks import ClusterNames, event_faults
from clusckpt.oracle.api import checked_header, named_reading, require_iterable
from clusckpt.oracle.verdict import RuleBroken
from clusckpt.pages.counterexample import counterexample_lines
from clusckpt.stateful.strategies import roots_of
from clusckpt.testkit.conformance.checked_run import CheckedRun
from clusckpt.testkit.conformance.execution import is_black_box, make_calls
from clusckpt.testkit.conformance.observations import observation_request
from clusckpt.testkit.conformance.program import Program
from clusckpt.testkit.conformance.sandbox import Sandbox
from clusckpt.testkit.conformance.tolerances import tolerant_rulebook
from clusckpt.testkit.systems.objects import OPERATIONS, CheckpointSystem, ObjectSystem
from clusckpt.testkit.systems.process import ProcessSystem
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.values import WrittenTree, WrittenValue
from clusckpt_spec.readings import WINDOWS_OBSERVED, Reading


def _drawn_from(attribute: str) -> st.SearchStrategy[str]:
    return st.runner().flatmap(lambda machine: st.sampled_from(getattr(machine, attribute)))


_ARGUMENTS: Final[dict[str, st.SearchStrategy[Any]]] = {
    **{
        name: _drawn_from(f"{name}s")
        for name in ("node", "group", "resource", "key", "subkey", "root")
    },
    "name": st.sampled_from(("Port", "Mode")),
    "value": st.runner().flatmap(lambda machine: machine.values),
}


def _operation(method: Callable[..., None]) -> Callable[..., None]:
    """Make a rule that is enabled unless left out. Arguments are drawn by parameter name."""
    arguments: dict[str, Any] = {
        name: _ARGUMENTS[name] for name in list(signature(method).parameters)[1:]
    }
    enabled: Any = precondition(lambda machine: method.__name__ not in machine.left_out)
    as_rule: Any = rule(**arguments)
    return cast("Callable[..., None]", enabled(as_rule(method)))


class CheckpointMachine(RuleBasedStateMachine):
    """Tests an implementation against the checkpoint rules. Define `create_system` or `command`.

    Attributes:
        cluster: the cluster that every example starts with.
        reading: the reading that the oracle applies.
        values: the strategy for values to write.
        command: an adapter command to test instead of an object.
        key_prefix: as `clusckpt conform --key-prefix`.
        timeout: seconds for each answer of the adapter.
        system: the object under test, for your own rules and invariants.
        left_out: the operations that it lacks.
    """

    cluster: Cluster = Cluster(
        CLUSTER_FORMAT,
        ("N1", "N2"),
        (Group("G1", "N1"),),
        (Resource("R1", "G1", registry_checkpoints=(RegistryCheckpoint("Software\\App"),)),),
    )
    reading: str | Reading = WINDOWS_OBSERVED
    values: st.SearchStrategy[WrittenValue] = st.sampled_from((1, 2, "text", ""))
    command: Sequence[str] = ()
    key_prefix: str | None = None
    timeout: float = 60.0
    system: Any = None
    left_out: tuple[str, ...] = ()

    def __init__(self) -> None:
        """Set up the cluster."""
        super().__init__()
        require_iterable(
            "command", self.command, "a list of arguments", 'use ["python", "adapter.py"]'
        )
        self._adapter = (
            ProcessSystem(self.command, timeout_s=self.timeout)
            if self.command
            else ObjectSystem(self.create_system)
        )
        try:
            self.reset(self.cluster)
        except BaseException:  # Hypothesis calls no teardown then
            self._adapter.close()
            raise

    def create_system(self, cluster: Cluster, registry: dict[str, WrittenTree]) -> CheckpointSystem:
        """Return a new object to test: all resources offline, and each node with its registry.

        Each root's stored copy starts as the tree on the owner of its group.
        """
        message = f"{type(self).__name__} needs a create_system method or a command"
        raise NotImplementedError(message)

    def reset(self, cluster: Cluster, registry: dict[str, WrittenTree] | None = None) -> None:
        """Start again. By default every node has every root, with different data."""
        if registry is None:
            registry = {
                node: {root: {"Port": f"first on {node}"} for root in roots_of(cluster)}
                for node in cluster.nodes
            }
        header = checked_header(
            type(self).__name__, Program(ResetParams(cluster, registry), ()).header
        )
        self._program = self._confined(Program(ResetParams(header.cluster, header.registry), ()))
        self.cluster, adapter = self._program.start.cluster, self._adapter
        if isinstance(adapter, ObjectSystem):
            adapter.reset(self._program.start)
            self._capabilities, self.system = adapter.initialize(), adapter.target
            self.left_out = tuple(name for name in OPERATIONS if not adapter.has(name))
        else:
            adapter.close()
            self._capabilities = adapter.initialize()
            adapter.reset(self._program.start)
            self.left_out = tuple(
                name
                for name, (kind, _) in OPERATIONS.items()
                if kind.__name__ not in self._capabilities.calls
            )
        self.left_out = tuple(dict.fromkeys((*type(self).left_out, *self.left_out)))
        if not {"registry", "stored"} & set(self._capabilities.observes):
            message = (
                'the adapter must observe "registry" or "stored"; otherwise no data is checked'
            )
            raise TypeError(message)
        rules = tolerant_rulebook(named_reading("reading", self.reading))
        self._run = CheckedRun(self._program, [rules], settled=is_black_box(self._capabilities))
        self._names = ClusterNames.of(self.cluster)
        self.nodes = self.cluster.nodes
        self.groups = tuple(group.name for group in self.cluster.groups)
        self.resources = tuple(resource.name for resource in self.cluster.resources)
        self.roots = roots_of(self.cluster) or ("Software\\App",)
        self.subkeys = tuple(f"{root}\\Sub" for root in self.roots)
        # Nothing may happen to a key that only begins like the default root.
        self.keys = (*self.roots, *self.subkeys, "Software\\App2")

    def perform(self, event: AnyEvent) -> None:
        """Make a call and check the result. An impossible or unsupported call is skipped.

        Raises:
            RuleBroken: if the reading does not allow what is observed after it.
            ValueError: if it has an unknown name, or an adapter would leave the test keys.
        """
        __tracebackhide__ = True
        run, start = self._run, self._program.start
        for _, fault in event_faults(event, self._names):
            raise ValueError(fault.came)
        calls = self._confined(Program(start, (event,))).events
        if not calls:
            message = f"{event} is outside the test keys; clusckpt conform --dry-run lists them"
            raise ValueError(message)
        self._program = Program(start, (*self._program.events, *calls))
        asked = observation_request(self._program, self._capabilities.observes)
        for line in make_calls(self._adapter, run, calls, asked, self._names):
            run.follow(line)
        if not run.has_ended:
            return
        execution = run.execution(None)
        if execution.violation and (broken := execution.violation.violation):
            raise RuleBroken(
                broken.rule,
                "\n".join(
                    (f"{broken.rule} is violated", *counterexample_lines(execution.trace, broken))
                ),
            )
        # Undecided is not a pass: the example does not count.
        hypothesis.reject()

    def teardown(self) -> None:
        """Report what was left out, and close the system."""
        if self.left_out and hypothesis.currently_in_test_context():
            message = f"skipped operations: {', '.join(self.left_out)}"
            hypothesis.event(message)
            hypothesis.note(f"# {message}")
        self._adapter.close()

    def _confined(self, program: Program) -> Program:
        if self.command or self.key_prefix:
            return Sandbox.under(self.key_prefix).confine(program, type(self).__name__)
        return program

    @_operation
    def set_value(self, node: str, key: str, name: str, value: WrittenValue) -> None:
        """Set a registry value."""
        self.perform(events.RegSetValueEx(node, key, name, value))

    @_operation
    def delete_value(self, node: str, key: str, name: str) -> None:
        """Delete a registry value."""
        self.perform(events.RegDeleteValue(node, key, name))

    @_operation
    def delete_key(self, node: str, subkey: str) -> None:
        """Delete a key below a root."""
        self.perform(events.RegDeleteTree(node, subkey))

    @_operation
    def online(self, resource: str) -> None:
        """Bring a resource online."""
        self.perform(events.OnlineClusterResource(resource))

    @_operation
    def offline(self, resource: str) -> None:
        """Take a resource offline."""
        self.perform(events.OfflineClusterResource(resource))

    @_operation
    def move(self, group: str, node: str) -> None:
        """Move a group."""
        self.perform(events.MoveClusterGroup(group, node))

    @_operation
    def wait(self) -> None:
        """Wait until every change has been captured."""
        self.perform(events.CaptureDelayPasses())

    @_operation
    def fail(self, resource: str) -> None:
        """Fail a resource."""
        self.perform(events.FailClusterResource(resource))

    @_operation
    def crash(self, node: str) -> None:
        """Crash a node."""
        self.perform(events.NodeCrash(node))

    @_operation
    def join(self, node: str) -> None:
        """Restart a crashed node."""
        self.perform(events.NodeJoin(node))

    @_operation
    def add_checkpoint(self, resource: str, root: str) -> None:
        """Add a registry checkpoint."""
        self.perform(
            events.ClusterResourceControl(
                resource, "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT", root
            )
        )

    @_operation
    def remove_checkpoint(self, resource: str, root: str) -> None:
        """Remove a registry checkpoint."""
        self.perform(
            events.ClusterResourceControl(
                resource, "CLUSCTL_RESOURCE_DELETE_REGISTRY_CHECKPOINT", root
            )
        )
