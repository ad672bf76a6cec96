"""Reset the system under test, make calls to it, and let the oracle check each result."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import cache
from typing import Any, Final, TypeGuard
from unittest import SkipTest

import hypothesis
import msgspec
from hypothesis.errors import UnsatisfiedAssumption

from clusckpt.files.keys.hive_prefixes import event_without_hive, without_hive
from clusckpt.files.traces.trace_checks import ClusterNames, event_faults
from clusckpt.oracle.api import checked_header, named_reading
from clusckpt.oracle.decision import failure_of
from clusckpt.oracle.verdict import RuleBroken, Violation
from clusckpt.reporting.causes import CanRecord
from clusckpt.reporting.counterexample import failure_message
from clusckpt.stateful.coverage import (
    Examples,
)
from clusckpt.stateful.example_state import ExampleState
from clusckpt.stateful.failures import Failure, start_lines
from clusckpt.stateful.features import feature_operations, helper_notes
from clusckpt.stateful.large_trees import large_tree
from clusckpt.stateful.operations import Operations
from clusckpt.stateful.printing import cluster_notes
from clusckpt.stateful.reduction import Case
from clusckpt.stateful.settings import Settings
from clusckpt.stateful.starts import (
    first_registry,
)
from clusckpt.stateful.strategies import roots_of
from clusckpt.testkit.conformance.execution.calls import extend_run, read_at_end
from clusckpt.testkit.conformance.execution.checked_run import CheckedRun
from clusckpt.testkit.conformance.execution.tolerances import tolerant_rulebook
from clusckpt.testkit.conformance.execution.whole_trees import null_key_notes
from clusckpt.testkit.conformance.generators.walk import DEFAULT_ROOT, Walk
from clusckpt.testkit.conformance.programs.program import Program, continues_burst
from clusckpt.testkit.conformance.programs.sandbox import Sandbox
from clusckpt.testkit.exclusions import (
    calls_without,
    excluding,
    own_predicates,
    predicates_in,
    start_without,
)
from clusckpt.testkit.hypothesis_internals import (
    can_detect_final_example,
)
from clusckpt.testkit.next_steps import NOT_READ_BETWEEN, first_copy_notes
from clusckpt.testkit.systems.inherited_features import (
    inherited_feature_advice,
    is_unexpected_creation,
)
from clusckpt.testkit.systems.methods import (
    OPERATIONS,
    arguments_of,
    method_of,
    operations_of,
)
from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt.testkit.systems.process import ProcessSystem
from clusckpt.testkit.systems.system import FaultKind, SystemFault, error_output, output_lines
from clusckpt_model.placement import without_dependency_sets
from clusckpt_spec.formats.adapter import Capabilities, ResetParams
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.values import WrittenTree

_UNITS_FOR_CHOICES: Final = 1_500_000
"""A few seconds. A mismatch fails the test whatever they show, and a shrunk one needs less."""


def is_failure(error: BaseException | None) -> TypeGuard[Exception]:
    """Return whether an exception fails a test. A skip, an `assume` and Ctrl-C do not."""
    if isinstance(error, UnsatisfiedAssumption | SkipTest):
        return False
    return isinstance(error, Exception)


class Driver(Settings, Operations):
    """The part of `CheckpointMachine` that calls the system.

    It has two modes. If a user calls the machine directly, as in a pasted counterexample, a
    violation is raised at once. If Hypothesis drives it, the violation is kept for `teardown`,
    because an example must draw the same data whenever its failure shows.

    Attributes:
        system: the object under test, or None if the machine tests a `command`.
        _adapter: sends the calls to that object, or to the process of the command.
        _capabilities: what the adapter declared at the latest reset, with the machine's exclusions.
        _run: the trace of the present program, and its check. Each reset replaces it.
        _this_example: the state that lasts for the whole example, across resets.
        _case: the cluster and the data with which the present program started.
        _calls: the generated calls since then, without those of a subclass's rules.
        _examples: the record of the whole test run, once Hypothesis has begun this example.
        _failure: what `teardown` must raise. No call is made after it.
        _violation: the latest violation. It is recorded at once, because a subclass's rule may
            reset the machine.
    """

    system: Any = None
    _adapter: ObjectSystem | ProcessSystem
    _capabilities: Capabilities
    _run: CheckedRun
    _this_example: ExampleState
    _case: Case
    _calls: list[AnyEvent]
    _examples: Examples | None = None
    _failure: Exception | None = None
    _violation: Failure | None = None

    def _is_driven_by_hypothesis(self) -> bool:
        return self._examples is not None

    def _can_make_calls(self) -> bool:
        """A run ends at a violation, and also when the oracle can no longer decide."""
        return self._failure is None and not self._run.has_ended

    def reset(
        self, cluster: Cluster | Mapping[str, Any], registry: dict[str, WrittenTree] | None = None
    ) -> None:
        """Start again with a new system, whose resources are all offline.

        Args:
            cluster: the nodes, groups and resources, or a mapping with the fields of a `Cluster`.
            registry: the tree of each node. By default, each has every root with data of its own.
        """
        if isinstance(cluster, Mapping):
            cluster = msgspec.convert(cluster, Cluster)
        if registry is None:
            registry = first_registry(cluster)
        program = self._program_without_calls(ResetParams(cluster, registry))
        self.cluster = program.start.cluster
        self._this_example.resets += 1
        self._reset_through_adapter(program.start)
        self._begin_checked_run(program)
        if self._program_without_calls(ResetParams(cluster, registry)) != program:
            # The system's own exclusions are known only now.
            Driver.reset(self, cluster, registry)
            return
        self._offer_cluster_names()
        self._walk: Walk | None = None
        self._has_large_tree = False

    def _program_without_calls(self, start: ResetParams) -> Program:
        """Validate a start, and remove from it what the system must not be given."""
        header = checked_header(type(self).__name__, Program(start, ()).header)
        flat = without_dependency_sets(header.cluster)
        roots = [root.key for own in self._simplest.resources for root in own.registry_checkpoints]
        main_roots = [*roots[:1], *map(Sandbox.under(self.key_prefix or None).key, roots[:1])]
        allowed = start_without(self._excluded, ResetParams(flat, header.registry), main_roots)
        confined = self._confined(Program(allowed, ())).start
        # A predicate may match a key only once it has the prefix.
        return Program(start_without(predicates_in(self._excluded), confined, main_roots), ())

    def _reset_through_adapter(self, start: ResetParams) -> None:
        """Reset the system, and find out which operations it has."""
        adapter = self._adapter
        if isinstance(adapter, ObjectSystem):
            # The reset creates the object, so its methods are known only afterwards.
            adapter.reset(start)
            self._capabilities = adapter.initialize()
            self.system = adapter.calls
            lacking = [name for name in OPERATIONS if not adapter.has(name)]
        else:
            # Each program gets a new process, whose first request must be `initialize`.
            adapter.close()
            self._capabilities = adapter.initialize()
            adapter.reset(start)
            supported = operations_of(self._capabilities)
            lacking = [name for name in OPERATIONS if name not in supported]
        disabled = type(self).left_out
        self.left_out = tuple(dict.fromkeys((*disabled, *lacking)))
        self._feature_operations = feature_operations(adapter, disabled)

    def _begin_checked_run(self, program: Program) -> None:
        # Both the machine and the system can exclude input.
        self._capabilities = excluding(self._capabilities, self._excluded)
        predicates = predicates_in(self.excluded_inputs)
        predicates += own_predicates(self._adapter, self._capabilities)
        self._excluded = (*self._capabilities.excluded_inputs, *predicates)
        _require_visible_data(self._capabilities)
        self._rules = tolerant_rulebook(named_reading("reading", self.reading))
        self._run = CheckedRun(
            program,
            [self._rules],
            tries_open_choices=not self._names_a_reading(),
            predicates=predicates,
            is_class=isinstance(self._adapter, ObjectSystem),
        )

    def _offer_cluster_names(self) -> None:
        """Set the attributes from which a subclass's rules draw their arguments."""
        self._names = ClusterNames.of(self.cluster)
        self.nodes = self.cluster.nodes
        self.groups = tuple(group.name for group in self.cluster.groups)
        self.resources = tuple(resource.name for resource in self.cluster.resources)
        self.roots = roots_of(self.cluster) or (DEFAULT_ROOT,)
        self.subkeys = tuple(f"{root}\\Sub" for root in self.roots)
        self.keys = (*self.roots, *self.subkeys, "Software\\App2")

    def reset_with_large_tree(
        self,
        key: str,
        nodes: Sequence[str],
        *,
        subkeys: int = 0,
        values: int = 0,
        depth: int = 0,
        data_bytes: int = 0,
    ) -> None:
        """Start again with the same cluster. Some nodes also get a large tree.

        Args:
            key: the top of the tree.
            nodes: the nodes that get it.
            subkeys: the number of its direct subkeys.
            values: the number of its values.
            depth: the length of one chain of nested subkeys.
            data_bytes: the size of one binary value.
        """
        registry = first_registry(self.cluster)
        key = Sandbox.under(self.key_prefix).key(without_hive(key))
        for node in nodes:
            for path, added in large_tree(key, subkeys, values, depth, data_bytes).items():
                registry[node][path] = registry[node].get(path, {}) | added
        self.reset(self.cluster, registry)
        self._has_large_tree = True

    def _start(self, case: Case) -> None:
        """Reset the system to a cluster and a tree. An exception is the example's failure."""
        self._case = case
        self.cluster = case.cluster
        self._failure = None
        self._calls = []
        try:
            if case.large_tree:
                self.reset_with_large_tree(**case.large_tree)
            elif case.is_empty:
                self._reset_to_empty(case.cluster)
            else:
                self.reset(case.cluster)
            run = self._run
            run.program = msgspec.structs.replace(run.program, reads_at_end=case.reads_at_end)
        except (Exception, SystemExit) as error:
            if self._has_rules_of_subclass():  # They need a system.
                raise
            self._failure = _as_exception(error)

    def _reset_to_empty(self, cluster: Cluster) -> None:
        """Start with empty registries, or reject the program if the system cannot have them.

        Every other start has the value `Port` in each root, so `create_system` may read it.
        """
        self._adapter.close()  # An error in closing the previous object is a failure.
        refusal = self._refusal_of_empty(cluster)
        if refusal is None:
            return
        if self._refusal_of_empty(cluster) is None:  # So the registries were not the cause.
            raise refusal
        self._failure = UnsatisfiedAssumption()
        if self._examples is not None:
            self._examples.coverage.refused_starts.append(f"{type(refusal).__name__}: {refusal}")

    def _refusal_of_empty(self, cluster: Cluster) -> Exception | None:
        try:
            self.reset(cluster, {})
        except Exception as error:
            # An adapter has a way to refuse, so its crash or time-out is a failure.
            if isinstance(error, SystemFault) and error.fault.kind is not FaultKind.UNSUPPORTED:
                raise
            return error
        return None

    def perform(self, event: AnyEvent | Mapping[str, Any]) -> None:
        """Make a call and check the result. An impossible or unsupported call is skipped.

        Args:
            event: the call, or a mapping with its fields as in a trace.

        Raises:
            RuleBroken: if the reading does not allow what is observed after it. While
                Hypothesis drives the machine, `teardown` raises it instead. Under the default
                reading it is an `Unspecified` if no source rules the behaviour out.
            ValueError: if it has an unknown name, or an adapter would leave the test keys.
        """
        __tracebackhide__ = True
        calls = self._validated_calls(event)
        if self._can_make_calls():
            extend_run(
                self._adapter,
                self._capabilities,
                self._run,
                calls,
                self._names,
                in_burst=self._this_example.is_in_burst,
            )
        if self._failure is not None:  # Only the first failure is reported.
            return
        if self._run.has_ended:
            self._report_end_of_run()

    def _validated_calls(self, event: AnyEvent | Mapping[str, Any]) -> Sequence[AnyEvent]:
        """Return a call as the system gets it: without a hive, and moved below the test keys."""
        call: AnyEvent = msgspec.convert(event, AnyEvent) if isinstance(event, Mapping) else event
        call = event_without_hive(call)
        problems = [fault.came for _, fault in event_faults(call, self._names)]
        if problems:
            raise ValueError(problems[0])
        calls = self._confined(Program(self._run.program.start, (call,))).events
        if not calls:
            message = f"{event} is outside the test keys; clusckpt conform --dry-run lists them"
            raise ValueError(message)
        return calls

    def _report_end_of_run(self) -> None:
        __tracebackhide__ = True
        run = self._run
        found = run.judgement_of_followers
        violation = found.deciding_report.violation
        if violation is None:
            # An undecided run is no pass. Under Hypothesis, `teardown` rejects the example.
            if not self._is_driven_by_hypothesis():
                hypothesis.reject()
            return
        text = self._text_of_violation(violation)

        @cache
        def try_open_choices() -> RuleBroken:
            judgement = run.with_open_choices(found, _UNITS_FOR_CHOICES)
            return failure_of(judgement, violation.rule, text)

        if self._is_driven_by_hypothesis():
            self._keep_for_teardown(RuleBroken(violation.rule, text), try_open_choices)
            return
        error = try_open_choices()
        for note in self._artifacts().trace_notes(run.trace):
            error.add_note(note)
        raise error

    def _text_of_violation(self, violation: Violation) -> str:
        can_record = CanRecord.of(self._capabilities.observes, is_adapter=bool(self.command))
        lines = [
            failure_message(self._run.trace, violation, can_record),
            *output_lines("note", [NOT_READ_BETWEEN] if self._run.program.reads_at_end else []),
            *output_lines("note", first_copy_notes(self._run.trace, violation)),
            *output_lines("note", null_key_notes(self._run.null_keys)),
            *cluster_notes(self.cluster),
            *helper_notes(self._adapter, type(self)),
            *output_lines("stderr", error_output(self._adapter)),
        ]
        return "\n".join(lines)

    def _keep_for_teardown(
        self, error: RuleBroken, try_open_choices: Callable[[], RuleBroken]
    ) -> None:
        # The search for open choices takes seconds, so it waits until the failure is shrunk.
        can_wait = self._run.policy.tries_open_choices and can_detect_final_example()
        if can_wait:
            self._violation = replace(self._failure_now(error), decide=try_open_choices)
        else:
            self._violation = self._failure_now(try_open_choices())
        self._failure = self._violation.error

    def _generated_operations(self, *, with_features: bool) -> list[str]:
        operations = [name for name in OPERATIONS if name not in self.left_out]
        if with_features:
            operations += self._feature_operations
        return operations

    def _make_calls(self, bursts: Iterable[Sequence[AnyEvent]]) -> None:
        """Make generated calls until one fails, and keep that error for `teardown`.

        A *burst* is a sequence of writes after which the system is observed only once.
        """
        __tracebackhide__ = True
        try:
            for burst in bursts:
                allowed = tuple(calls_without(self._excluded, burst))
                confined = self._confined(Program(self._run.program.start, allowed)).events
                for index, event in enumerate(confined):
                    if not self._can_make_calls():
                        return
                    if self._fits_present_cluster(event):
                        self._this_example.is_in_burst = continues_burst(confined, index)
                        self._make_generated_call(event)
            if self._run.program.reads_at_end and self._can_make_calls():
                read_at_end(self._adapter, self._capabilities, self._run, self._names)
                if self._run.has_ended:
                    self._report_end_of_run()
        except (Exception, SystemExit) as error:  # noqa: BLE001 - raised again in `teardown`
            if self._failure is None:  # An override may raise after a violation.
                self._failure = _as_exception(error)
        finally:
            self._this_example.is_in_burst = False

    def _fits_present_cluster(self, event: AnyEvent) -> bool:
        # The creation of a resource may have been impossible, or may have been shrunk away.
        lacks_resource = hasattr(event, "resource") and any(event_faults(event, self._names))
        if lacks_resource:
            return False
        return not is_unexpected_creation(event, self.system, self.cluster)

    def _make_generated_call(self, event: AnyEvent) -> None:
        __tracebackhide__ = True
        self._calls.append(event)
        name = method_of(event)
        if name in OPERATIONS:
            # By name, because a subclass may override the operation.
            getattr(self, name)(*arguments_of(event))
        else:
            # A subclass may have an unrelated rule of its own that is named `back_up`.
            self.perform(event)

    def _failed(self, error: BaseException | None) -> Failure | None:
        """Return an error with the calls that led to it, or None if it does not fail the test."""
        if not is_failure(error):
            return None
        if self._violation is not None and self._violation.error is error:
            return self._violation
        advice = inherited_feature_advice(error, self.system, self._run.sent)
        if advice:
            _add_note_once(error, f"Note: {advice}.")
        return self._failure_now(error)

    def _failure_now(self, error: Exception) -> Failure:
        case = msgspec.structs.replace(self._case, events=tuple(self._calls))
        start = start_lines(self._case, self._simplest, self.left_out)
        return Failure(error, self._run.trace, case, start)


def _require_visible_data(capabilities: Capabilities) -> None:
    if {"registry", "stored"}.isdisjoint(capabilities.observes):
        message = 'the adapter must observe "registry" or "stored"; otherwise no data is checked'
        raise TypeError(message)


def _add_note_once(error: Exception, note: str) -> None:
    if note not in getattr(error, "__notes__", ()):
        error.add_note(note)


def _as_exception(error: Exception | SystemExit) -> Exception:
    """Return a failure that Hypothesis can shrink, and that ends no test run with status 0."""
    if isinstance(error, Exception):
        return error
    failure = RuntimeError(f"the system under test raised SystemExit({error.code!r})")
    return failure.with_traceback(error.__traceback__)
