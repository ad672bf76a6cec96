"""What the examples of one Hypothesis run could have refuted, and warnings about the rest.

Hypothesis has no hook for the end of a run. The pytest plugin therefore takes the reports after
each test, and any that are left are printed when Python exits.
"""

import atexit
import sys
import warnings
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import permutations
from typing import Final

import hypothesis

from clusckpt.messages.text import counted, cut, escaped
from clusckpt.reporting.seven_rules import SUBJECTS
from clusckpt.stateful.failures import Artifacts, Failure
from clusckpt.stateful.fixed_programs import FixedPrograms
from clusckpt.stateful.shrinking import Shrinking
from clusckpt.testkit.conformance.execution.checked_run import CheckedRun
from clusckpt.testkit.conformance.execution.subkeys import NOT_CHECKED
from clusckpt.testkit.conformance.generators.histories import histories_text
from clusckpt.testkit.excluded_values import ExcludedValues, missing_types_warning
from clusckpt.testkit.hypothesis_internals import current_draws, current_test
from clusckpt.testkit.systems.methods import OPERATIONS, method_of
from clusckpt.testkit.tested_rules import tested_lines
from clusckpt_model.names import fold, is_under
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.register import RuleID
from clusckpt_spec.register.checkpointing_page import PAGE_RULES

_SUBJECTS: Final = {"capture": RuleID.CAPTURE_ONLINE, "restore": RuleID.RESTORE_BEFORE_ONLINE}
_SITUATIONS: Final = ("shared roots", "nested roots", "two roots at once", "three nodes")
_THREE_NODES: Final = 3

_MUTATIONS: Final = 6
"""The most mutations that Hypothesis makes of one example."""


class CoverageWarning(UserWarning):
    """A machine passed without testing capture or restore, or a common type of value."""

    def __init__(self, *args: object) -> None:
        """Take the message. A built-in exception has no signature for `inspect`."""
        super().__init__(*args)


@dataclass(eq=False)
class Coverage:
    """The calls that the examples of a run made, and the rules that they could have refuted.

    Attributes:
        machine: the name of the machine's class.
        examples, calls: how many examples have passed, and how many lines their final traces have.
        histories: how many small histories there are for this machine.
        histories_run: how many of them were in programs whose calls were all made.
        rules: the rules that the passing programs, fixed or random, could have refuted.
        lacking: the operations that the system does not have, except those in `disabled`.
        disabled: the operations that the machine's class lists in `left_out`.
        excluded: the kinds of input that are excluded, with one entry for all predicates.
        excluded_values: what the predicates have kept the programs from writing.
        notes: a message for each setting of the machine that has no effect.
        needs: the remedy for each rule that more examples alone may not test.
        lists_subkeys: whether the system can list the subkeys of a key.
        can_reset: false if the machine overrides `__init__` or `reset`. No fixed program runs then.
        has_checkpoint: whether the cluster of a passing example started with a registry checkpoint.
        has_instances: whether such a cluster had several nodes, and overlapping roots in different
            groups.
        has_failed: whether any example has failed. Such a run gets no coverage report.
        warned: the subjects, "capture" or "restore", for which a warning was already issued.
    """

    machine: str
    examples: int = 0
    calls: int = 0
    histories: int = 0
    histories_run: int = 0
    rules: set[RuleID] = field(default_factory=set)
    reached: set[str] = field(default_factory=set)  # operations and situations
    possible: set[str] = field(default_factory=set)  # the situations that the clusters allow
    lacking: Sequence[str] = ()
    disabled: Sequence[str] = ()
    excluded: Sequence[str] = ()
    excluded_values: ExcludedValues = field(default_factory=ExcludedValues)
    notes: Sequence[str] = ()
    needs: Mapping[RuleID, str] = field(default_factory=dict)
    refused_starts: list[str] = field(default_factory=list)  # the error of each skipped program
    lists_subkeys: bool = True
    can_reset: bool = True
    has_checkpoint: bool = False
    has_instances: bool = False
    has_failed: bool = False
    warned: set[str] = field(default_factory=set)

    def add(self, cluster: Cluster, run: CheckedRun) -> None:
        """Record an example that passed."""
        calls = [line.event for line in run.lines]
        self.examples += 1
        self.calls += len(calls)
        self.add_program(run)
        self.reached.update(situations(cluster, calls))
        # These calls reach every situation that the cluster allows without another root.
        starts = (events.OnlineClusterResource(resource.name) for resource in cluster.resources)
        keys = [root.key for r in cluster.resources for root in r.registry_checkpoints] or [""]
        writes = (events.RegCreateKeyEx(node, key) for node in cluster.nodes for key in keys)
        self.possible.update(situations(cluster, [*starts, *writes]))
        self.has_checkpoint |= any(resource.registry_checkpoints for resource in cluster.resources)
        self.has_instances = self.has_instances or _has_instances(cluster)

    def add_program(self, run: CheckedRun) -> None:
        """Record the rules and the operations of a program that passed, fixed or random."""
        self.rules |= run.tested
        # A predicate may have removed every root. A write then tests nothing.
        if run.predicates and _has_root(run):
            self.excluded_values.add_lines(run.lines)
        self.reached.update(method_of(line.event) for line in run.lines)

    def _reason(self, rule: RuleID) -> str:
        is_shared = rule is RuleID.INSTANCES and self.has_instances
        return self.advice() if is_shared else self.needs.get(rule, self.advice())

    def advice(self) -> str:
        """Return what the run lacked for a test of capture or restore."""
        if not self.examples:
            return "no example ran to its end"
        if not self.has_checkpoint and "add_checkpoint" not in self.reached:
            return "use a `cluster` with a resource that has a registry checkpoint"
        absent = {*self.lacking, *self.disabled}
        if missing := [f"{name}()" for name in ("online", "set_value") if name in absent]:
            return f"the machine must be able to call {' and '.join(missing)}"
        return "run more examples or steps"

    def failure_without_a_rule(self) -> AssertionError | None:
        """Fail a run that has ended without a chance to refute any of Microsoft's rules."""
        if not self.rules.isdisjoint(rule.id for rule in PAGE_RULES):
            return None
        self.has_failed = True
        message = f"{self.machine} could have refuted no rule, so it is undecided: {self.advice()}"
        return AssertionError(message)

    def warn(self, subject: str, advice: str) -> None:
        """Warn once that capture or restore is not tested."""
        if subject in self.warned:
            return
        self.warned.add(subject)
        _warn(f"{self.machine} does not test {subject} ({_SUBJECTS[subject]}): {advice}")

    def __str__(self) -> str:
        details = [*self._rule_sentences(), *self._program_sentences(), *self._gap_sentences()]
        return "\n  ".join([self._headline(), *details])

    def _headline(self) -> str:
        tested = ", ".join(rule.id for rule in PAGE_RULES if rule.id in self.rules) or "no rule"
        counts = f"{self.examples} examples with {self.calls} calls"
        text = f"{self.machine}: {counts} could have refuted {tested}"
        untested = [subject for subject, rule in _SUBJECTS.items() if rule not in self.rules]
        if untested:
            text += f". Not tested: {' and '.join(untested)}"
        return text

    def _rule_sentences(self) -> Iterator[str]:
        for line in tested_lines(self.rules, {rule: self._reason(rule) for rule in SUBJECTS}):
            yield f"{line[0].upper()}{line[1:]}."

    def _program_sentences(self) -> Iterator[str]:
        if self.can_reset:
            yield f"Passed {histories_text(self.histories_run, self.histories)}."
        else:
            yield "Passed without the fixed programs: the machine overrides `__init__` or `reset`."
        if self.refused_starts:
            yield (
                f"Note: skipped {counted(len(self.refused_starts), 'fixed program')} with "
                "empty registries, because creating the system raised "
                f"{escaped(cut(self.refused_starts[0], 200))}."
            )

    def _gap_sentences(self) -> Iterator[str]:
        if not self.lists_subkeys:
            yield f"{NOT_CHECKED.capitalize()}."
        if count := self.excluded_values.count:
            yield f"Predicates excluded {counted(count, 'awkward value')}."
        for note in self.notes:
            yield f"Note: {note}."
        present = [name for name in OPERATIONS if name not in {*self.lacking, *self.disabled}]
        impossible = [name for name in _SITUATIONS if name not in self.possible]
        remedies = {
            "Set `cluster = clusters(dependencies=False)`, from clusckpt.stateful": impossible,
            "Implement each in your system": self.lacking,
            "Remove each from `left_out`": self.disabled,
            "These kinds of input are excluded": self.excluded,
            "Run more examples or steps": [*present, *sorted(self.possible)],
        }
        for remedy, names in remedies.items():
            gaps = [name for name in names if name not in self.reached]
            if gaps:
                yield f"Not tested: {', '.join(gaps)}. {remedy}."


def _warn(message: str) -> None:
    try:
        warnings.warn(message, CoverageWarning, stacklevel=3)
    except CoverageWarning:  # `-W error` must not fail a test that found no violation
        sys.stderr.write(f"CoverageWarning: {message}\n")


def _has_instances(cluster: Cluster) -> bool:
    """Return whether two resources with overlapping roots can run on different nodes."""
    roots = [(r.group, root.key) for r in cluster.resources for root in r.registry_checkpoints]
    return len(cluster.nodes) > 1 and any(
        fold(group) != fold(other_group) and is_under(key, other_key)
        for (group, key), (other_group, other_key) in permutations(roots, 2)
    )


def situations(cluster: Cluster, calls: Sequence[events.AnyEvent]) -> Iterator[str]:
    """Yield the situations that the calls of an example reached.

    A root counts when it is changed while its resource is online. Two separate roots are changed
    *at once* if only registry writes and online requests come between the changes.
    """
    roots = {
        (resource.name, fold(root.key))
        for resource in cluster.resources
        for root in resource.registry_checkpoints
    }
    online: set[str] = set()
    pending: set[str] = set()
    for call in calls:
        if isinstance(call, events.RegistryWrite):
            changed = [key for name, key in roots if name in online and is_under(key, call.key)]
            for first, second in permutations(changed, 2):
                yield "shared roots" if first == second else "nested roots"
            pending.update(changed)
            if any(not is_under(a, b) and not is_under(b, a) for a, b in permutations(pending, 2)):
                yield "two roots at once"
            continue
        if isinstance(call, events.OnlineClusterResource):
            online.add(call.resource)
            continue
        pending.clear()
        if isinstance(call, events.OfflineClusterResource | events.FailClusterResource):
            online.discard(call.resource)
        elif isinstance(call, events.ClusterResourceControl):
            root = {(call.resource, fold(call.input or ""))}
            changes = {"add_checkpoint": roots | root, "remove_checkpoint": roots - root}
            roots = changes.get(method_of(call), roots)
    if len({getattr(call, "node", None) for call in calls} - {None}) >= _THREE_NODES:
        yield "three nodes"


def missing_for_capture(left_out: Collection[str], *, needs_wait: bool, needs_exit: bool) -> str:
    """Return the methods that a system lacks for a test of capture, or an empty string.

    >>> missing_for_capture(["wait", "crash", "fail"], needs_wait=True, needs_exit=True)
    'wait(), and crash() or fail()'
    """
    missing = ["wait()"] if needs_wait and "wait" in left_out else []
    if needs_exit and {"crash", "fail"} <= {*left_out}:
        missing.append("crash() or fail()")
    return ", and ".join(missing)


UNREPORTED: Final[list[Coverage]] = []
"""The runs that have started since the last call of `take_reports`."""


def take_reports() -> list[str]:
    """Return a report for each run that passed since the last call, and warn about its gaps."""
    passed = [coverage for coverage in UNREPORTED if not coverage.has_failed]
    UNREPORTED.clear()
    for coverage in passed:
        for subject, rule in _SUBJECTS.items():
            if rule not in coverage.rules:
                coverage.warn(subject, coverage.advice())
        if types := coverage.excluded_values.missing_types:
            _warn(f"{coverage.machine}: {missing_types_warning(types)}")
    return [*map(str, passed)]


@atexit.register
def _print_reports() -> None:
    for examples in _LATEST.values():
        if examples.coverage in UNREPORTED:  # Ctrl-C can also come between two examples
            examples.shrinking.report_interruption()
    sys.stderr.writelines(f"{line}\n" for line in take_reports())


@dataclass
class Examples:
    """The record of a run. `failures` has each failed example, by what it drew."""

    coverage: Coverage
    shrinking: Shrinking
    fixed: FixedPrograms
    failures: dict[object, Failure] = field(default_factory=dict)
    unwritable: tuple[str, ...] = ()
    _latest_swarm: bytes = b""
    _repeats: int = 0

    def is_mutation(self, swarm: bytes) -> bool:
        """Return whether an example is a mutation of the previous one, before any has failed.

        Hypothesis follows each new example with several that differ from it in one step. Running
        those would spend most of the budget on the same calls.
        """
        # Unrelated examples can both draw only zeros, which Hypothesis favours.
        is_repeat = any(swarm) and swarm == self._latest_swarm
        self._latest_swarm = swarm
        if is_repeat and not self.coverage.has_failed:
            self._repeats += 1
        else:
            self._repeats = 0
        return 0 < self._repeats <= _MUTATIONS

    def failure(self, failure: Failure | None) -> Failure | None:
        """Return the failure of the present example, or of an earlier one with the same draws.

        A background thread can make a bug show in one execution and not in the next. Hypothesis
        would stop shrinking and report a flaky test, although the violation was really observed.
        """
        draws = current_draws()
        if draws is None:
            return failure
        if failure is not None:
            self.failures[draws] = failure
        return self.failures.get(draws)


_LATEST: Final[dict[object, Examples]] = {}
"""The latest run only, because a failure keeps its whole example alive."""


def started_examples() -> Examples | None:
    """Return the record of the run in progress, if it has one."""
    return _LATEST.get(current_test())


def current_examples(machine: type, max_resets: int, artifacts: Artifacts) -> Examples:
    """Return the record of the run in progress. Hypothesis makes a new test function for each."""
    test = current_test()
    name = machine.__name__
    examples = _LATEST.get(test or machine)
    # Once a run has been reported, the next example belongs to a new one.
    if examples is None or examples.coverage not in UNREPORTED:
        examples = Examples(
            Coverage(name), Shrinking(name, max_resets, artifacts), FixedPrograms(name)
        )
        UNREPORTED.append(examples.coverage)
        _LATEST.clear()
        _LATEST[test or machine] = examples
    if test is None:  # one run cannot be told from the next
        examples.failures.clear()
    return examples


def add_statistics(tested: Iterable[RuleID], left_out: Sequence[str]) -> None:
    """Tell Hypothesis what an example covered, for `--hypothesis-show-statistics`."""
    for rule_id in tested:
        hypothesis.event(f"could have refuted {rule_id}")
    if left_out:
        hypothesis.event(f"skipped operations: {', '.join(left_out)}")


def _has_root(run: CheckedRun) -> bool:
    is_listed = any(r.registry_checkpoints for r in run.program.start.cluster.resources)
    return is_listed or any(method_of(line.event) == "add_checkpoint" for line in run.lines)
