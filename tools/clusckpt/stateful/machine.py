"""The state machine: Hypothesis draws the steps of a walk, and the oracle checks each result."""

from typing import Any, Final

import hypothesis
from hypothesis import strategies as st
from hypothesis.stateful import initialize, invariant, precondition, rule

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
from clusckpt.stateful.features import has_own_steps, rule_needs
from clusckpt.stateful.fixed_runner import FixedRunner
from clusckpt.stateful.large_trees import CALLS_ON_A_LARGE_TREE, TREE_BYTES, drawn_tree
from clusckpt.stateful.printing import event_text
from clusckpt.stateful.reduction import Case
from clusckpt.stateful.starts import with_declared_names
from clusckpt.stateful.strategies import registry_values
from clusckpt.stateful.unused_settings import unused_settings
from clusckpt.testkit import MAX_SHRINKS, MAX_SHRINKS_OF_A_CLASS
from clusckpt.testkit.conformance.generators.walk import STEP_BYTES, SWARM_BYTES, Walk
from clusckpt.testkit.excluded_values import NOTHING_WRITTEN
from clusckpt.testkit.exclusions import (
    BY_PREDICATE,
)
from clusckpt.testkit.hypothesis_internals import (
    Engine,
    PrintingMachine,
    allow_other_draws,
    is_final_example,
    postpone_initializers,
)
from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt.testkit.systems.process import ProcessSystem
from clusckpt_spec.formats.adapter import LIST_SUBKEYS
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.values import WrittenValue
from clusckpt_spec.register import RuleID

_NO_VALUE: Final = st.none()
_SHARE_OF_STEP_COUNT: Final = 0.8
"""A step makes several calls, so the walk ends this early to stay near `stateful_step_count`."""

# A decorator is evaluated before any subclass exists, so these ask the running machine.
_OWN_VALUES: Final = st.runner().flatmap(
    lambda machine: _NO_VALUE if machine.values is registry_values() else machine.values
)
_OWN_CLUSTERS: Final = st.runner().flatmap(lambda machine: machine._clusters)  # noqa: SLF001


def _random_bytes(size: int) -> st.SearchStrategy[bytes]:
    return st.binary(min_size=size, max_size=size)


class CheckpointMachine(Ending, FixedRunner, PrintingMachine):
    r"""Tests an implementation against the checkpoint rules. Define `create_system` or `command`.

    pytest runs a subclass through `TestMachine = Machine.TestCase`. A violation is shrunk, and
    raised as `RuleBroken`. It fails the test even if its last replay passes.

    Every node starts with every root, with one value `Port` that names the node. Two fixed programs
    start with empty registries instead, and are skipped if creating the system then raises.

    In your own `@rule` and `@invariant` methods, make changes through the machine, as in
    `self.set_value(...)`, so that the oracle sees them. Your `@initialize` methods run after the
    cluster is drawn. A machine that overrides `__init__` or `reset` gets no fixed programs and no
    large trees.

    Attributes:
        create_system: your class, or a method that takes `(cluster, registry)`.
        cluster: the cluster that every example starts with, or a strategy that draws one for each.
            By default, resource R1 in group G1 checkpoints `Software\App`, on nodes N1 and N2.
            On an instance, it is always the cluster in use.
        reading: the reading that the oracle applies; by default windows-observed.
        values: the strategy for values to write. The default has every type, and also allows
            near-copies. With your own, a large tree has only keys, each with one string.
        large_trees: whether some examples start with a large tree, as they do by default.
        excluded_inputs: what to leave out: kinds of input, and functions of `(key, name, value)`.
        left_out: the operations to disable, such as "crash", which also disables `restore_backup`,
            or an adapter's "QuorumChange". An instance adds those that the system lacks.
        command: an adapter to test instead of an object, such as `["python", "adapter.py"]`.
        key_prefix: a key below `Software`, under which all test keys are put.
        timeout: seconds for each answer of the adapter.
        max_shrinks: the most resets for shrinking. The default is 1000, or 100 with `command`.
        artifacts: the folder for the files of a failure, by default ".hypothesis/clusckpt". With
            None, no file is written.
        system: the object under test, for your own rules and invariants.
        nodes, groups, resources, roots: the names in the cluster in use.

    Arguments of the methods:
        node, group, resource: a name in the cluster.
        key, subkey, root: a registry path below HKEY_LOCAL_MACHINE.
        name: the name of a value.
        value: its data: text, a number or a `RawValue`.
        container: a key container, as its type, provider and name with backslashes between them.
        keys: a label that represents the keys in a container.
        writable: whether the Cluster service may replace the key.

    Examples:
        This class never restores its copy:

        >>> from clusckpt import MemoryCopier
        >>> from clusckpt.stateful import CheckpointMachine, RuleBroken
        >>> from hypothesis.stateful import run_state_machine_as_test
        >>> class NeverRestores(MemoryCopier):
        ...     def capture(self, node, root):
        ...         return self.read_tree(node, root)
        ...
        ...     def restore(self, node, root, copy):
        ...         pass
        >>> class Machine(CheckpointMachine):
        ...     create_system = NeverRestores
        ...     artifacts = None
        >>> try:
        ...     run_state_machine_as_test(Machine)
        ... except RuleBroken:
        ...     print("A setting was lost.")
        A setting was lost.
    """

    # `typing.get_type_hints` would fail on an annotation of Hypothesis's base class.
    __no_type_check__ = True

    def __init__(self) -> None:
        """Set up the cluster. For a strategy, that is its simplest one until an example begins."""
        super().__init__()
        self._this_example = ExampleState()
        if is_final_example():
            # Hypothesis is running a failure again to print it. A complaint that a rare bug has
            # changed the draws would replace that failure.
            allow_other_draws()
        # A subclass's `@initialize` rules need the drawn cluster, so they wait for ours.
        self._release_initializers = postpone_initializers(self, "_begin_example")
        self._read_settings()
        self._case = Case(self._simplest, {}, ())
        self._calls = []
        if self.command:
            self._adapter = ProcessSystem(self.command, timeout_s=self.timeout)
        else:
            self._adapter = ObjectSystem(self.create_system)
        try:
            self.reset(self._simplest)
        except BaseException as error:
            self._end_before_first_step(error)
            raise

    @initialize(
        cluster=_OWN_CLUSTERS, swarm=_random_bytes(SWARM_BYTES), tree=_random_bytes(TREE_BYTES)
    )
    def _begin_example(self, swarm: bytes, tree: bytes, cluster: Cluster | None = None) -> None:
        """Start on the drawn cluster. `swarm` selects the features that the walk uses."""
        state = self._this_example
        state.swarm = swarm
        state.own_steps += 1
        examples = self._join_test_run()
        self._prepare_for_teardown()
        self._release_initializers()
        is_mutation = examples.is_mutation(swarm)
        # The effects of a subclass's own rules cannot be skipped.
        state.is_skipped = is_mutation and not self._has_rules_of_subclass()
        # A reset would undo the work of an `@initialize` rule that could not be postponed.
        if state.is_first_step:
            self._start_after_fixed_programs(examples, self._drawn_case(cluster, tree))
        # The drawn bytes mean nothing to a reader, so Hypothesis prints the calls in their place.
        self._printed = [
            *start_lines(self._case, self._simplest, self.left_out),
            *map(event_text, self._calls),
        ]
        self._note_needs(examples.coverage)

    @rule(choices=_random_bytes(STEP_BYTES), value=_OWN_VALUES)
    def _take_step(self, choices: bytes, value: WrittenValue | None) -> None:
        """Make the calls of one step of the walk, through the named operations.

        Hypothesis requires an example to draw the same every time, whenever a failure shows. A
        failure therefore only turns the remaining steps into no-ops, and `teardown` raises it.
        """
        self._printed = ()
        self._this_example.own_steps += 1
        if self._has_walk_ended():
            return
        if self._walk is None:  # Each reset discards the walk, also one in a subclass's rule.
            self._walk = self._new_random_walk()
        first = len(self._calls)
        self._make_calls(self._walk.step(choices, value))
        self._printed = map(event_text, self._calls[first:])

    def _count_check(self) -> bool:
        self._this_example.invariant_checks += 1
        return False

    # Hypothesis has no hook for a step. This count reveals the steps of a subclass's rules.
    @precondition(_count_check)
    @invariant(check_during_init=True)
    def _count_steps(self) -> None:
        """Never runs. Hypothesis evaluates its precondition at the start and after each step."""

    def _join_test_run(self) -> Examples:
        """Find the record that the examples of a run share. Each of them has a new machine."""
        limit = self.max_shrinks
        if limit is None:
            limit = MAX_SHRINKS if self.command else MAX_SHRINKS_OF_A_CLASS
        examples = current_examples(type(self), limit, self._artifacts())
        self._examples = examples
        self._excluded += examples.unwritable
        is_first_example = examples.coverage.examples == 0
        if is_first_example and not self._has_rules_of_subclass():
            Engine().skip_mutations()
        return examples

    def _drawn_case(self, cluster: Cluster | None, tree: bytes) -> Case:
        """Return the start of the walk. A machine with one fixed cluster draws None for it."""
        cluster = self._simplest if cluster is None else with_declared_names(cluster)
        if not self._may_have_large_tree():
            return Case(cluster, {}, ())
        arguments = drawn_tree(cluster, tree)
        if self._has_own_values():
            # These would add numbers and binary data, which the system may not accept.
            arguments.pop("values", None)
            arguments.pop("data_bytes", None)
        return Case(cluster, arguments, ())

    def _may_have_large_tree(self) -> bool:
        if self._this_example.is_skipped:
            return False
        if "large-trees" in self._exclusions():
            return False
        return self._can_reset()

    def _start_after_fixed_programs(self, examples: Examples, case: Case) -> None:
        has_used_system = False
        if self._can_reset():
            has_used_system = self._try_fixed(examples, case)
        if self._failure:  # A reset would lose it.
            return
        if self._this_example.has_run_histories:  # They have taken the place of the walk.
            return
        # A reset can be slow, and `__init__` has just made one to the simplest cluster.
        needs_reset = has_used_system or case != self._case
        if needs_reset:
            self._start(case)

    def _new_random_walk(self) -> Walk:
        with_features = False
        if self._feature_operations:
            # A subclass's code may assume that no resource is deleted and no backup restored.
            with_features = not has_own_steps(type(self), CheckpointMachine)
        operations = self._generated_operations(with_features=with_features)
        return Walk(self._run, operations, self._this_example.swarm)

    def _has_walk_ended(self) -> bool:
        if self._failure:
            return True
        if not self._this_example.has_walk:
            return True
        max_calls = _SHARE_OF_STEP_COUNT * hypothesis.settings().stateful_step_count
        if self._has_large_tree:
            max_calls = min(max_calls, CALLS_ON_A_LARGE_TREE)
        return len(self._run.lines) >= max_calls

    def _can_reset(self) -> bool:
        """A subclass may prepare the system in `__init__`, or choose the registry in `reset`."""
        own = type(self)
        return own.__init__ is CheckpointMachine.__init__ and own.reset is CheckpointMachine.reset

    def _knows_every_step(self) -> bool:
        """The steps of a subclass's own rules are unknown, so they cannot be made again."""
        return self._can_reset() and self._this_example.has_only_own_steps

    def _note_needs(self, coverage: Coverage) -> None:
        """Record what each rule needs besides more examples, for the report of a pass."""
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

    def _record_pass(self, examples: Examples) -> None:
        is_undecided = self._run.has_ended  # A violation would have been raised by now.
        if is_undecided or self._this_example.is_skipped:
            hypothesis.reject()  # Neither is a pass, so the example does not count.
        examples.coverage.add(self.cluster, self._run)
        if examples.coverage.excluded_values.has_excluded_all:
            examples.coverage.has_failed = True
            raise ValueError(NOTHING_WRITTEN)
        self._note_gaps_of_pass(examples.coverage)
        if examples.coverage.examples >= hypothesis.settings().max_examples:
            examples.shrinking.end_with(examples.coverage.failure_without_a_rule())
        add_statistics(self._run.tested, self.left_out)
        examples.shrinking.report_search(examples.coverage.examples)

    def _note_gaps_of_pass(self, coverage: Coverage) -> None:
        """Record what the settings and the system's methods have left untested."""
        names = (kind if isinstance(kind, str) else BY_PREDICATE for kind in self._excluded)
        coverage.excluded = list(dict.fromkeys(names))
        # The class has the user's list. The instance also has what the system lacks.
        coverage.disabled = type(self).left_out
        coverage.lacking = [name for name in self.left_out if name not in coverage.disabled]
        coverage.notes = list(unused_settings(self, CheckpointMachine))
        capabilities = self._capabilities
        coverage.lists_subkeys = capabilities.whole_trees or LIST_SUBKEYS in capabilities.calls


def _drop_default_deadline(self: Any) -> None:  # noqa: ANN401 - Hypothesis does not name the type
    """Keep `TestMachine.settings = settings(max_examples=20)` from bringing back 200 ms.

    One example can run all the fixed programs, which takes seconds.
    """
    # A deadline that the user chose is another object, even if it is equal.
    if self.settings.deadline is hypothesis.settings.get_profile("default").deadline:
        self.settings = hypothesis.settings(self.settings, deadline=None)


# The `TestCase` of each subclass inherits from this one.
CheckpointMachine.TestCase.setUp = _drop_default_deadline  # type: ignore[method-assign]
