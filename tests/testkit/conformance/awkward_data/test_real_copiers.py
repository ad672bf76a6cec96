"""Copiers with the defects of public bug reports get the right verdict and a useful report."""
# ruff: noqa: D101, D102

from collections import Counter

import pytest

from clusckpt.testkit import conformance
from clusckpt.testkit.conformance import Budget, Plan, execute, run
from clusckpt.testkit.conformance.generators.awkward_data import catalogue_programs
from clusckpt.testkit.conformance.generators.large_programs import wide_programs
from clusckpt.testkit.conformance.generators.program_builder import plain_start
from clusckpt.testkit.conformance.generators.rule_programs import unread_programs
from clusckpt.testkit.damaged_values import in_report_order
from clusckpt.testkit.systems.methods import OPERATIONS
from clusckpt.testkit.systems.objects import ReportingSystem
from clusckpt_model.rules import rulebook
from clusckpt_spec.formats.conformance import DamagedValue
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.commands import unwrapped
from tests.support.messages import assert_facts
from tests.support.stateful.faulty_copiers import Correct

pytestmark = pytest.mark.usefixtures("awkward_data")

START = plain_start(2, "x64")


class Converts(Correct):
    """Passes each value through `converted` at a restore."""

    def converted(self, name, value):
        return name, value

    def restore(self, node, root, copy):
        tree = {
            key: dict(self.converted(*item) for item in values.items())
            for key, values in copy.items()
        }
        super().restore(node, root, tree)


class DefaultName(Converts):
    """A value named (default) comes back as the unnamed value."""

    def converted(self, name, value):
        return "" if name == "(default)" else name, value


class ListLosesMark(Converts):
    """A REG_MULTI_SZ loses a leading U+FEFF, as with the codec utf-16."""

    def converted(self, name, value):
        kind, data = self.to_bytes(value)
        return name, self.from_bytes(7, data.removeprefix(b"\xff\xfe")) if kind == 7 else value


class AppendsNul(Converts):
    """Each string of two or more characters gets one more NUL."""

    def converted(self, name, value):
        return name, f"{value}\0" if isinstance(value, str) and len(value) > 1 else value


class ThreeExceptions(Converts):
    def converted(self, name, value):
        kind, data = self.to_bytes(value)
        if not data:
            raise TypeError
        if (kind, data) == (7, b"\0\0"):
            raise IndexError
        if kind == 1 and b"\x1a\0" in data:
            raise EOFError
        return name, value


class GarblesKeys(Correct):
    """A key name outside Latin-1 comes back as its UTF-16 bytes."""

    def restore(self, node, root, copy):
        def garbled(name):
            return name if max(name) < "\u0100" else name.encode("utf-16-le").decode("latin-1")

        tree = {"\\".join(map(garbled, key.split("\\"))): values for key, values in copy.items()}
        super().restore(node, root, tree)


class DropsSlashes(Correct):
    def restore(self, node, root, copy):
        super().restore(node, root, {key: values for key, values in copy.items() if "/" not in key})


class OneBatchOfSubkeys(Correct):
    """Only the first 1,024 subkeys of a key are restored."""

    def restore(self, node, root, copy):
        seen, kept = Counter(), {}
        for key, values in copy.items():
            parent = key.rpartition("\\")[0]
            seen[parent] += 1
            if seen[parent] <= 1024:
                kept[key] = values
        super().restore(node, root, kept)


class SkipsEqualBytes(Correct):
    """A change between REG_SZ and REG_EXPAND_SZ is lost, because the bytes are equal."""

    def restore(self, node, root, copy):
        old = {key.upper(): values for key, values in (self.read_tree(node, root) or {}).items()}
        super().restore(node, root, copy)
        for key, values in copy.items():
            for name in values.keys() & old.get(key.upper(), {}).keys():
                was = old[key.upper()][name]
                (kind, data), (new_kind, new_data) = map(self.to_bytes, (was, values[name]))
                if data == new_data and {kind, new_kind} == {1, 2}:
                    self.set_value(node, key, name, was)


def violates(copier, programs):
    system = ReportingSystem(copier)
    capabilities = system.initialize()
    runs = [execute(system, capabilities, own, [rulebook(WINDOWS_OBSERVED)]) for own in programs]

    assert runs
    assert not any(execution.fault for execution in runs)
    return any(execution.violation for execution in runs)


def conform(copier, **options):
    system = ReportingSystem(copier)
    plan = Plan(budget=Budget(10), max_shrinks=1000, **options)
    return conformance.report(run(system, system.initialize(), plan))


@pytest.mark.long(keep=["Correct", "ListLosesMark"])
@pytest.mark.parametrize("copier", [Correct, DefaultName, ListLosesMark, GarblesKeys])
def test_the_awkward_data_finds_the_defect(copier):
    assert violates(copier, catalogue_programs(START, ())) == (copier is not Correct)


@pytest.mark.parametrize("copier", [Correct, SkipsEqualBytes])
def test_a_fixed_program_changes_only_the_type(copier):
    assert violates(copier, unread_programs(START, OPERATIONS)) == (copier is not Correct)


@pytest.mark.parametrize("copier", [Correct, OneBatchOfSubkeys])
def test_a_wide_key_finds_a_single_batch_of_subkeys(copier):
    assert violates(copier, wide_programs(START, ())) == (copier is not Correct)


@pytest.mark.long
@pytest.mark.parametrize("copier", [DefaultName, ListLosesMark, SkipsEqualBytes, OneBatchOfSubkeys])
def test_a_budget_of_10_finds_the_defect(copier):
    assert conform(copier, shrink=False).verdict == "violates"


def test_a_class_that_excludes_large_trees_gets_no_wide_key():
    assert not [*wide_programs(START, ["large-trees"])]


@pytest.mark.long
def test_a_garbled_key_is_shrunk_and_its_values_are_listed():
    report = conform(GarblesKeys, keep_going=True)

    assert (report.verdict, report.faults) == ("violates", ())
    # The longest minimal trace loses an update: the header, online, write, offline, online.
    assert all(len(finding.trace) <= 5 for finding in report.findings)
    assert {value.symptom for value in report.damaged_values} == {"missing", "new"}


@pytest.mark.long
def test_the_text_names_each_of_three_exceptions():
    text = str(conform(ThreeExceptions, keep_going=True, shrink=False))

    assert_facts(text, "TypeError", "IndexError", "EOFError")


def raised(name, error):
    return DamagedValue("exception", "K", name, "REG_SZ", written=name, error=error)


def changed(written, arrived):
    return DamagedValue("changed data", "K", written, "REG_SZ", written, arrived)


@pytest.mark.parametrize(
    ("common", "rare"),
    [
        (lambda name: raised(name, "TypeError: no data"), raised("z", "EOFError: mark")),
        (lambda name: raised(name, f"ValueError: bad '{name}'"), raised("z", "ValueError: long")),
        (lambda name: changed(f"{name} ", name), changed("z", "z!")),
    ],
    ids=["exception", "message", "kind of change"],
)
def test_each_defect_has_a_sample_before_any_has_a_second(common, rare):
    values = [*map(common, "abcdef"), rare]

    assert in_report_order(values) == [values[0], rare, *values[1:-1]]


def test_the_hint_excludes_no_single_value():
    text = unwrapped(str(conform(AppendsNul)))

    assert "a function of (key, name, value) that matches all such values" in text
    assert "lambda" not in text


@pytest.mark.long
def test_a_part_of_one_write_is_no_mix_of_two_versions():
    (finding,) = conform(DropsSlashes).findings

    assert sum("RegSetValueEx" in line for line in finding.trace) == 1
    assert "two versions" not in finding.cause
