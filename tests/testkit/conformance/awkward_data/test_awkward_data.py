"""Both generators find a bug in one value at once, shrink to it, and say how to go on."""

import os
import sys

import pytest
from hypothesis import seed
from hypothesis.stateful import run_state_machine_as_test

from clusckpt import conform
from clusckpt.oracle.decision import OwnChoices
from clusckpt.oracle.decision.open_choices import undecided_by_choices
from clusckpt.pytest_plugin import CheckpointOracle, SmallCluster
from clusckpt.stateful import CheckpointMachine, RuleBroken
from clusckpt.stateful.coverage import take_reports
from clusckpt.testkit.conformance.generators.awkward_data import catalogue
from clusckpt.testkit.exclusions import kinds_of
from clusckpt_spec.formats.values import RawValue, RegistryType
from tests.support.model.machines import bounded
from tests.support.stateful import converting_replicator
from tests.support.stateful.converting_replicator import BUGS, Replicator, has_line_feed

pytestmark = pytest.mark.usefixtures("awkward_data")


def with_bug(name):
    return type("Tool", (Replicator,), {"bug": name})


def run_machine(system, number=0, **members):
    members |= {"create_system": system, "artifacts": None}
    machine = seed(number)(type("Machine", (CheckpointMachine,), members))
    run_state_machine_as_test(machine, settings=bounded(6, 10))


def run_pasted(lines, system):
    names, oracle = {"Tool": system}, CheckpointOracle(strict=True)
    exec("\n".join(lines), names)  # noqa: S102 - what a user would paste
    try:
        names["test_regression"](oracle, SmallCluster())
        oracle.check()
    finally:
        oracle.close()


@pytest.mark.parametrize("bug", BUGS)
def test_the_catalogue_has_a_value_that_each_bug_changes(bug):
    rows = ((name, *Replicator.to_bytes(value)) for _, name, value in catalogue())

    assert any(BUGS[bug](*row) != row for row in rows)


@pytest.mark.long(keep=["normalized_name"])
@pytest.mark.parametrize("bug", BUGS)
def test_conform_finds_the_bug_in_its_first_programs(bug):
    assert conform(with_bug(bug), budget=10, shrink=False).verdict == "violates"


@pytest.mark.long
@pytest.mark.parametrize(
    ("number", "bug"),
    [(0, "long_dword"), (1, "expands"), (2, "default_name"), (3, "short_type")],
)
def test_machine_shrinks_to_one_value_and_prints_a_test(number, bug):
    with pytest.raises(RuleBroken) as failure:
        run_machine(with_bug(bug), number)
    (note,) = (note for note in failure.value.__notes__ if "def test_regression" in note)

    assert note.count("set_value") == 1
    run_pasted(note.splitlines()[1:], Replicator)
    with pytest.raises(RuleBroken):
        run_pasted(note.splitlines()[1:], with_bug(bug))


@pytest.mark.long
@pytest.mark.parametrize(
    ("bug", "kind", "shown"),
    [
        ("long_dword", "malformed-data", "REG_DWORD 780000000000"),
        ("short_type", "unknown-types", "type "),
        ("default_name", "punctuation-in-names", '"(Default)" = (not set), (Default) = 1'),
    ],
)
def test_the_named_exclusion_gets_past_the_bug(bug, kind, shown):
    report = conform(with_bug(bug), budget=10)

    assert f'"{kind}"' in str(report)
    assert shown in str(report)
    with pytest.raises(RuleBroken):
        run_pasted(report.findings[0].regression_test, with_bug(bug))
    assert conform(with_bug(bug), budget=10, exclude=[kind]).passed


@pytest.mark.long
def test_a_predicate_gets_past_a_bug():
    report = conform(with_bug("line_feed"), budget=10, exclude=[has_line_feed])

    assert report.passed
    assert "match a predicate" in str(report)


@pytest.mark.long
def test_a_predicate_gets_past_a_bug_on_every_route():
    tool, served = with_bug("line_feed"), [sys.executable, converting_replicator.__file__]
    reports = [
        conform(tool, budget=10, exclude=[has_line_feed]),
        conform(tool, suite="quick", exclude=has_line_feed),
        conform(served, budget=10),
    ]
    run_machine(tool, excluded_inputs=[has_line_feed])

    assert [report.passed for report in reports] == [True] * 3
    assert all("match a predicate" in str(text) for text in (*reports, take_reports()[-1]))
    assert not conform(with_bug("long_dword"), budget=10, exclude=[has_line_feed]).passed


@pytest.mark.long
def test_data_that_a_class_cannot_write_is_excluded_and_reported():
    class Typed(Replicator):
        def set_value(self, node, key, name, value):
            if isinstance(value, RawValue) and RegistryType[value.type] is RegistryType.REG_DWORD:
                value = 0
            super().set_value(node, key, name, value)

    report = conform(Typed, budget=10)
    run_machine(Typed)

    assert (report.passed, report.excluded_inputs) == (True, ("malformed-data", "unknown-types"))
    assert "malformed-data, unknown-types" in take_reports()[-1]


@pytest.mark.long
def test_a_pass_is_short_and_shrinks_nothing():
    report = conform(Replicator, budget=10)

    # The budget, the catalogue, the first programs, and those that read only at the end, of which
    # four are new and so also run with reads. Then updates, the two large programs, and duties.
    assert report.executions == 10 + 1 + 6 + 6 + 4 + 9 + 2 + 15
    assert len(str(report).splitlines()) <= 10  # with a line for each reason why a rule is untested
    assert "tested: capture (rule 1), offline change (rule 2), restore (rule 3)" in str(report)


def test_names_of_the_catalogue_stay_inside_a_folder():
    for key, name, _ in catalogue():
        for part in (key.rpartition("\\")[2], name):
            assert os.path.normpath(os.path.join("/a/b", part)).startswith("/a/b")  # noqa: PTH118
    assert not kinds_of("K", "v", "text") | kinds_of("K", "v", 1)


@pytest.mark.long
def test_a_program_too_long_for_the_open_choices_is_shrunk_and_decided(monkeypatch):
    def reconsider(_self, _rules, trace, report, **_):
        return undecided_by_choices(report) if len(trace.lines) > 100 else report

    monkeypatch.setattr(OwnChoices, "reconsider", reconsider)

    assert conform(with_bug("long_dword"), budget=10).verdict == "violates"
