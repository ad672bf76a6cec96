"""The state machine: Hypothesis draws the steps of a walk, and the oracle checks each result."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from functools import cache
from signal import SIGTERM
from typing import Any, Final

import hypothesis
import msgspec
from hypothesis import strategies as st
from hypothesis.errors import UnsatisfiedAssumption
from hypothesis.stateful import initialize, invariant, precondition, rule

from clusckpt.files.hive_prefixes import event_without_hive, without_hive
from clusckpt.files.interrupts import interruptible
from clusckpt.files.trace_checks import ClusterNames, event_faults
from clusckpt.oracle.api import checked_header, named_reading, require_iterable
from clusckpt.oracle.decision import failure_of
from clusckpt.oracle.verdict import RuleBroken
from clusckpt.pages.causes import CanRecord
from clusckpt.pages.counterexample import failure_message
from clusckpt.stateful.coverage import (
    Coverage,
    Examples,
    add_statistics,
    current_examples,
    missing_for_capture,
)
from clusckpt.stateful.ending import Ending
from clusckpt.stateful.example_state import ExampleState
from clusckpt.stateful.failures import start_lines
from clusckpt.stateful.features import feature_operations, has_own_steps, helper_notes, rule_needs
from clusckpt.stateful.fixed_programs import BEFORE_CATALOGUE
from clusckpt.stateful.large_trees import CALLS_ON_A_LARGE_TREE, TREE_BYTES, drawn_tree, large_tree
from clusckpt.stateful.operations import Operations
from clusckpt.stateful.printing import cluster_notes, event_text
from clusckpt.stateful.reduction import Case
from clusckpt.stateful.shrinking import require_number_of_resets
from clusckpt.stateful.starts import (
    DEFAULT_CLUSTER,
    NO_CLUSTERS,
    first_registry,
    has_third_node,
    simplest,
)
from clusckpt.stateful.strategies import is_built_in, registry_values, roots_of
from clusckpt.stateful.unused_settings import unused_settings
from clusckpt.testkit import MAX_SHRINKS, MAX_SHRINKS_OF_A_CLASS
from clusckpt.testkit.conformance.execution.calls import extend_run
from clusckpt.testkit.conformance.execution.checked_run import CheckedRun
from clusckpt.testkit.conformance.execution.tolerances import tolerant_rulebook
from clusckpt.testkit.conformance.generators.awkward_data import (
    catalogue_programs,
    unwritable_kinds,
)
from clusckpt.testkit.conformance.generators.configuration_programs import configuration_programs
from clusckpt.testkit.conformance.generators.histories import HistoryProgram, history_programs
from clusckpt.testkit.conformance.generators.rule_programs import rule_programs
from clusckpt.testkit.conformance.generators.walk import DEFAULT_ROOT, STEP_BYTES, SWARM_BYTES, Walk
from clusckpt.testkit.conformance.programs.program import Program, continues_burst
from clusckpt.testkit.conformance.programs.sandbox import Sandbox
from clusckpt.testkit.exclusions import (
    BY_PREDICATE,
    Exclusion,
    calls_without,
    excluding,
    input_kinds,
    own_predicates,
    predicates_in,
    start_without,
)
from clusckpt.testkit.hypothesis_internals import (
    Engine,
    PrintingMachine,
    allow_other_draws,
    can_detect_final_example,
    has_one_rule,
    is_final_example,
    postpone_initializers,
    withheld_output,
)
from clusckpt.testkit.systems.inherited_features import is_unexpected_creation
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
from clusckpt_spec.formats.adapter import LIST_SUBKEYS, ResetParams
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.values import WrittenTree, WrittenValue
from clusckpt_spec.register import RuleID

_NO_VALUE: Final = st.none()
_SHARE_OF_STEP_COUNT: Final = 0.8
"""A step makes several calls, so the walk ends this early to stay near `stateful_step_count`."""

_UNITS_FOR_CHOICES: Final = 1_500_000
"""A few seconds. A mismatch fails the test whatever they show, and a shrunk one needs less."""

_OWN_VALUES: Final = st.runner().flatmap(
    lambda machine: _NO_VALUE if machine.values is registry_values() else machine.values
)
_OWN_CLUSTERS: Final = st.runner().flatmap(lambda machine: machine._clusters)  # noqa: SLF001


def _random_bytes(size: int) -> st.SearchStrategy[bytes]:
    return st.binary(min_size=size, max_size=size)


class CheckpointMachine(Ending, Operations, PrintingMachine):
    """Tests an implementation against the checkpoint rules. Define `create_system` or `command`.

    Attributes:
        cluster: the cluster that every example starts with, or a strategy that draws one for each.
            On an instance, it is always the cluster in use.
        reading: the reading that the oracle applies.
        values: the strategy for values to write. The default also allows near-copies of them.
        large_trees: whether some examples start with a large tree.
        excluded_inputs: what to leave out: kinds of input, and functions of `(key, name, value)`.
        command: an adapter command to test instead of an object.
        key_prefix: as `clusckpt conform --key-prefix`.
        timeout: seconds for each answer of the adapter.
        max_shrinks: the most resets for shrinking. The default is 1000, or 100 with `command`.
        artifacts: the folder for the full trace of a failure, or None to write no file.
        system: the object under test, for your own rules and invariants.
        left_out: the operations that it lacks.
    """

    system: Any = None

    def __init__(self) -> None:
        """Set up the cluster. For a strategy, that is its simplest one until an example begins."""
        super().__init__()
        self._this_example = ExampleState()
        if is_final_example():
            allow_other_draws()
        # A subclass's `@initialize` rules need the drawn cluster, so they wait for ours.
        self._release_initializers = postpone_initializers(self, "_begin_example")
        self._read_settings()
        self._case = Case(self._simplest, {}, ())
        self._calls = []
        self._adapter = (
            ProcessSystem(self.command, timeout_s=self.timeout)
            if self.command
            else ObjectSystem(self.create_system)
        )
        try:
            self.reset(self._simplest)
        except BaseException as error:
            self._end_before_first_step(error)
            raise

    def _read_settings(self) -> None:
        """Validate the class attributes, and derive the exclusions and the clusters from them."""
        kinds = input_kinds(self.excluded_inputs, "excluded_inputs")
        self._excluded: tuple[Exclusion, ...] = (*kinds, *predicates_in(self.excluded_inputs))
        require_number_of_resets(self.max_shrinks)
        self._clusters: st.SearchStrategy[Cluster | None] = NO_CLUSTERS
        if isinstance(self.cluster, st.SearchStrategy):
            self._clusters = self.cluster
            self.cluster = simplest(self.cluster)
        if isinstance(self.cluster, Mapping):
            self.cluster = msgspec.convert(self.cluster, Cluster)
        self._simplest = self.cluster
        require_iterable(
            "command", self.command, "a list of arguments", 'use ["python", "adapter.py"]'
        )

    def reset(
        self, cluster: Cluster | Mapping[str, Any], registry: dict[str, WrittenTree] | None = None
    ) -> None:
        """Start again. By default every node has every root, with different data.

        A mapping has the fields of a `Cluster`.
        """
        if isinstance(cluster, Mapping):
            cluster = msgspec.convert(cluster, Cluster)
        if registry is None:
            registry = first_registry(cluster)
        header = checked_header(
            type(self).__name__, Program(ResetParams(cluster, registry), ()).header
        )
        flat = without_dependency_sets(header.cluster)
        start = start_without(self._excluded, ResetParams(flat, header.registry))
        program = self._confined(Program(start, ()))
        self.cluster = program.start.cluster
        adapter = self._adapter
        self._this_example.resets += 1
        if isinstance(adapter, ObjectSystem):
            adapter.reset(program.start)
            self._capabilities = adapter.initialize()
            self.system = adapter.target
            self.left_out = tuple(name for name in OPERATIONS if not adapter.has(name))
        else:
            adapter.close()
            self._capabilities = adapter.initialize()
            adapter.reset(program.start)
            supported = operations_of(self._capabilities)
            self.left_out = tuple(name for name in OPERATIONS if name not in supported)
        self._capabilities = excluding(self._capabilities, self._excluded)
        predicates = predicates_in(self.excluded_inputs) + own_predicates(
            adapter, self._capabilities
        )
        self._excluded = (*self._capabilities.excluded_inputs, *predicates)
        self.left_out = tuple(dict.fromkeys((*type(self).left_out, *self.left_out)))
        self._feature_operations = feature_operations(adapter, type(self).left_out)
        if not {"registry", "stored"} & set(self._capabilities.observes):
            message = (
                'the adapter must observe "registry" or "stored"; otherwise no data is checked'
            )
            raise TypeError(message)
        self._rules = tolerant_rulebook(named_reading("reading", self.reading))
        self._run = CheckedRun(
            program,
            [self._rules],
            tries_open_choices=not self._names_a_reading(),
            predicates=predicates,
            is_class=isinstance(adapter, ObjectSystem),
        )
        self._walk: Walk | None = None
        self._has_large_tree = False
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
        """Start again with the same cluster. On `nodes`, a key also has a tree of these sizes."""
        registry = first_registry(self.cluster)
        key = Sandbox.under(self.key_prefix).key(without_hive(key))
        for node in nodes:
            for path, added in large_tree(key, subkeys, values, depth, data_bytes).items():
                registry[node][path] = registry[node].get(path, {}) | added
        self.reset(self.cluster, registry)
        self._has_large_tree = True

    def perform(self, event: AnyEvent | Mapping[str, Any]) -> None:
        """Make a call and check the result. An impossible or unsupported call is skipped.

        A mapping has the fields of an event, as in a trace.

        Raises:
            RuleBroken: if the reading does not allow what is observed after it. While
                Hypothesis drives the machine, `teardown` raises it instead. Under the default
                reading it is an `Unspecified` if no source rules the behaviour out.
            ValueError: if it has an unknown name, or an adapter would leave the test keys.
        """
        __tracebackhide__ = True
        call: AnyEvent = msgspec.convert(event, AnyEvent) if isinstance(event, Mapping) else event
        call = event_without_hive(call)
        for _, fault in event_faults(call, self._names):
            raise ValueError(fault.came)
        run = self._run
        calls = self._confined(Program(run.program.start, (call,))).events
        if not calls:
            message = f"{event} is outside the test keys; clusckpt conform --dry-run lists them"
            raise ValueError(message)
        if not run.has_ended and self._failure is None:
            extend_run(
                self._adapter,
                self._capabilities,
                run,
                calls,
                self._names,
                in_burst=self._this_example.is_in_burst,
            )
        if not run.has_ended or self._failure is not None:
            return
        found = run.judgement_of_followers
        if broken := found.deciding_report.violation:
            can_record = CanRecord.of(self._capabilities.observes, is_adapter=bool(self.command))
            message = failure_message(run.trace, broken, can_record)
            errors = output_lines("stderr", error_output(self._adapter))
            notes = (*cluster_notes(self.cluster), *helper_notes(self._adapter, type(self)))
            text = "\n".join((message, *notes, *errors))

            @cache
            def decide() -> RuleBroken:
                judgement = run.with_open_choices(found, _UNITS_FOR_CHOICES)
                return failure_of(judgement, broken.rule, text)

            if self._examples is None:
                error = decide()
                for note in self._artifacts().trace_notes(self._run.trace):
                    error.add_note(note)
                raise error
            # The search for open choices takes seconds, so it waits until the failure is shrunk.
            can_wait = run.policy.tries_open_choices and can_detect_final_example()
            self._failure = RuleBroken(broken.rule, text) if can_wait else decide()
            violation = self._failure_now(self._failure)
            self._violation = replace(violation, decide=decide if can_wait else None)
        elif self._examples is None:
            hypothesis.reject()

    def _count_check(self) -> bool:
        self._this_example.invariant_checks += 1
        return False

    @precondition(_count_check)
    @invariant(check_during_init=True)
    def _count_steps(self) -> None:
        """Never runs. Hypothesis evaluates its precondition at the start and after each step."""

    @initialize(
        cluster=_OWN_CLUSTERS, swarm=_random_bytes(SWARM_BYTES), tree=_random_bytes(TREE_BYTES)
    )
    def _begin_example(self, swarm: bytes, tree: bytes, cluster: Cluster | None = None) -> None:
        state = self._this_example
        default = MAX_SHRINKS if self.command else MAX_SHRINKS_OF_A_CLASS
        limit = default if self.max_shrinks is None else self.max_shrinks
        state.swarm = swarm
        self._examples = current_examples(type(self), limit, self._artifacts())
        self._excluded += self._examples.unwritable
        if not self._examples.coverage.examples and has_one_rule(type(self)):
            Engine().skip_mutations()
        state.own_steps += 1
        state.signals.enter_context(interruptible(SIGTERM))
        if is_final_example():
            state.output = state.withholding.enter_context(withheld_output())
        if type(self).teardown is not Ending.teardown:
            vars(self)["teardown"] = self._teardown_of_subclass
        self._release_initializers()
        # The effects of a subclass's own rules cannot be skipped.
        state.is_skipped = self._examples.is_mutation(swarm) and has_one_rule(type(self))
        # A reset would undo the work of an `@initialize` rule that could not be postponed.
        case = self._drawn_case(cluster, b"" if state.is_skipped else tree)
        has_used_system = state.invariant_checks <= 1 and self._try_fixed(self._examples, case)
        if (
            state.invariant_checks <= 1
            and not (self._failure or state.has_run_histories)
            and (has_used_system or case != self._case)
        ):
            self._start(case)
        self._printed = [
            *start_lines(self._case, self._simplest, self.left_out),
            *map(event_text, self._calls),
        ]
        self._note_needs(self._examples.coverage)

    def _note_needs(self, coverage: Coverage) -> None:
        needs = rule_needs(self._adapter, type(self).left_out, can_reset=self._can_reset())
        missing = missing_for_capture(
            self.left_out,
            needs_wait=self._rules.delays_captures,
            needs_exit="stored" not in self._capabilities.observes,
        )
        if missing:
            needs[RuleID.CAPTURE_ONLINE] = f"the system needs {missing}"
            coverage.warn("capture", needs[RuleID.CAPTURE_ONLINE])
        coverage.needs = needs
        coverage.can_reset = self._can_reset()

    def _try_fixed(self, examples: Examples, drawn: Case) -> bool:
        """Run the fixed programs that are due. Return whether any ran.

        The fifth example runs the catalogue. Once the small histories are due, each example runs
        them up to the first long program: of short, long, short, long, it runs two. The replay of a
        saved example runs all until one fails, because it cannot know which one failed.
        """
        state = self._this_example
        fixed = examples.fixed
        if fixed.failed is not None:  # Hypothesis is replaying the failure.
            # `__init__` has already reset the system to the simplest cluster, with data.
            if fixed.failed.cluster != self._simplest or fixed.failed.is_empty:
                self._start(fixed.failed)
            self._make_calls([fixed.failed.events])
            return True
        if examples.coverage.has_failed or not self._can_reset():
            return False
        is_replay = fixed.is_replay(state.swarm)
        passed = examples.coverage.examples
        has_run = not fixed.has_run_catalogue and (is_replay or passed >= BEFORE_CATALOGUE)
        if has_run:
            fixed.has_run_catalogue = True
            self._run_catalogue(examples)
            self._run_configurations()
            self._run_instances()
        if fixed.histories is None:
            fixed.histories = self._history_programs()
            examples.coverage.histories = sum(entry.histories for entry in fixed.histories)
        is_due = fixed.is_due(passed, drawn.cluster) and not state.is_skipped
        while (is_due or is_replay) and fixed.histories and not self._failure:
            program, histories, is_short = fixed.histories.pop(0)
            self._run_program(Case(program.start.cluster, {}, ()), program, is_unused=not has_run)
            is_complete = len(self._run.lines) == len(program.events)
            examples.coverage.histories_run += histories if is_complete else 0
            has_run = True
            # The histories replace the walk, but a subclass's own rules still get their example.
            state.has_run_histories = has_one_rule(type(self)) and not is_replay
            is_due = is_short
        if has_run:
            failure = self._failed(self._failure)
            fixed.record(state.swarm, failure.case if failure else None)
        return has_run

    def _run_catalogue(self, examples: Examples) -> None:
        start = ResetParams(self._simplest, first_registry(self._simplest))
        programs = [
            *map(self._confined, catalogue_programs(start, self._exclusions(), self._own_value()))
        ]
        examples.unwritable = (*unwritable_kinds(self._adapter, self._capabilities, programs),)
        self._excluded += examples.unwritable
        for program in programs:
            if not self._failure:
                self._run_program(Case(self._simplest, {}, ()), program, is_unused=False)

    def _run_configurations(self) -> None:
        """A reset follows these programs, so a subclass's rules never see what they changed."""
        start = ResetParams(self._simplest, first_registry(self._simplest))
        operations = self._generated_operations(with_features=True)
        for program in configuration_programs(start, operations, self._own_value()):
            if not self._failure:
                case = Case(self._simplest, {}, (), is_empty=not program.start.registry)
                self._run_program(case, program, is_unused=False)

    def _run_instances(self) -> None:
        """Let two instances meet, which few walks do. The program has its own cluster and data."""
        nodes = self._simplest.nodes
        if self._failure or self.values is not registry_values():
            return
        if len(nodes) > 1 and is_built_in(self._clusters, len(nodes)):
            start = ResetParams(msgspec.structs.replace(DEFAULT_CLUSTER, nodes=nodes))
            operations = self._generated_operations(with_features=False)
            for program in rule_programs(start, operations, [RuleID.INSTANCES]):
                self._run_program(Case(program.start.cluster, {}, ()), program, is_unused=False)

    def _generated_operations(self, *, with_features: bool) -> list[str]:
        operations = [name for name in OPERATIONS if name not in self.left_out]
        return [*operations, *self._feature_operations] if with_features else operations

    def _history_programs(self) -> list[HistoryProgram]:
        """Return the fixed programs, for a cluster with three nodes if one can be drawn."""
        cluster = simplest(self._clusters, has_third_node) or self._simplest
        operations = {*OPERATIONS, *self._capabilities.calls} - {*self.left_out}
        start = ResetParams(cluster, first_registry(cluster))
        is_free = is_built_in(self._clusters, len(cluster.nodes))
        return history_programs(
            start, operations, self._exclusions(), self._own_value(), any_cluster=is_free
        )

    def _run_program(self, case: Case, program: Program, *, is_unused: bool) -> None:
        if not is_unused or case.cluster != self._simplest:
            self._start(case)
        self._make_calls([[c for c in program.events if method_of(c) not in self.left_out]])
        if isinstance(self._failure, UnsatisfiedAssumption):  # It rejects only this program.
            self._failure = None
        elif self._examples and not (self._failure or self._run.has_ended):
            self._examples.coverage.add_program(self._run)

    def _exclusions(self) -> tuple[Exclusion, ...]:
        return self._excluded if self.large_trees else (*self._excluded, "large-trees")

    def _can_reset(self) -> bool:
        """A subclass may prepare the system in `__init__`, or choose the registry in `reset`."""
        own = type(self)
        return own.__init__ is CheckpointMachine.__init__ and own.reset is CheckpointMachine.reset

    def _drawn_case(self, cluster: Cluster | None, tree: bytes) -> Case:
        has_tree = tree and self.large_trees and "large-trees" not in self._excluded
        large = drawn_tree(cluster or self.cluster, tree) if has_tree and self._can_reset() else {}
        if self.values is not registry_values():
            large = {name: large[name] for name in large if name not in {"values", "data_bytes"}}
        return Case(cluster or self._simplest, large, ())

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
        except Exception as error:
            if not has_one_rule(type(self)):  # A subclass's rules need a system.
                raise
            self._failure = error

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

    @rule(choices=_random_bytes(STEP_BYTES), value=_OWN_VALUES)
    def _take_step(self, choices: bytes, value: WrittenValue | None) -> None:
        """Make the calls of one step of the walk, through the named operations.

        Hypothesis requires an example to draw the same every time, whenever a failure shows. A
        failure therefore only turns the remaining steps into no-ops, and `teardown` raises it.
        """
        self._printed = ()
        state = self._this_example
        run = self._run
        first = len(self._calls)
        state.own_steps += 1
        is_long = len(run.lines) >= _SHARE_OF_STEP_COUNT * hypothesis.settings().stateful_step_count
        is_long |= self._has_large_tree and len(run.lines) >= CALLS_ON_A_LARGE_TREE
        if self._failure or state.is_skipped or state.has_run_histories or is_long:
            return
        if self._walk is None:
            mixes = self._feature_operations and not has_own_steps(type(self), CheckpointMachine)
            operations = self._generated_operations(with_features=bool(mixes))
            self._walk = Walk(run, operations, state.swarm)
        self._make_calls(self._walk.step(choices, value))
        self._printed = map(event_text, self._calls[first:])

    def _make_calls(self, bursts: Iterable[Sequence[AnyEvent]]) -> None:
        """Call the named operations, which a subclass may override, until one fails."""
        __tracebackhide__ = True
        try:
            for burst in bursts:
                allowed = tuple(calls_without(self._excluded, burst))
                confined = self._confined(Program(self._run.program.start, allowed)).events
                for index, event in enumerate(confined):
                    if self._failure or self._run.has_ended:
                        return
                    if hasattr(event, "resource") and any(event_faults(event, self._names)):
                        continue  # The creation of the resource was impossible, or was shrunk away.
                    if is_unexpected_creation(event, self.system, self.cluster):
                        continue
                    self._calls.append(event)
                    self._this_example.is_in_burst = continues_burst(confined, index)
                    name = method_of(event)
                    if name in OPERATIONS:
                        getattr(self, name)(*arguments_of(event))
                    else:  # A subclass may have a rule of its own that is named `back_up`.
                        self.perform(event)
        except Exception as error:  # noqa: BLE001 - raised again in `teardown`
            self._failure = self._failure or error  # An override may raise after a violation.
        finally:
            self._this_example.is_in_burst = False

    def _knows_every_step(self) -> bool:
        """The steps of a subclass's own rules are unknown, so they cannot be made again."""
        return (
            self._can_reset()
            and self._this_example.invariant_checks == self._this_example.own_steps + 1
        )

    def _record_pass(self, examples: Examples) -> None:
        coverage = examples.coverage
        if self._run.has_ended or self._this_example.is_skipped:
            hypothesis.reject()  # undecided or skipped is not a pass: the example does not count
        coverage.add(self.cluster, self._run)
        names = (kind if isinstance(kind, str) else BY_PREDICATE for kind in self._excluded)
        coverage.disabled = type(self).left_out
        coverage.excluded = [*dict.fromkeys(names)]
        coverage.lacking = [name for name in self.left_out if name not in coverage.disabled]
        coverage.notes = [*unused_settings(self, CheckpointMachine)]
        coverage.lists_subkeys = (
            self._capabilities.whole_trees or LIST_SUBKEYS in self._capabilities.calls
        )
        add_statistics(self._run.tested, self.left_out)
        examples.shrinking.report_search(coverage.examples)
