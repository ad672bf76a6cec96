"""No comparison hides a regression, and an adapter gets the checks that a class gets."""

import runpy
import sys
from functools import cache

import msgspec
import pytest

from clusckpt import conform
from clusckpt.testkit.conformance.reports.report import difference_status, reasons_to_doubt
from clusckpt_spec.formats.conformance import ConformanceReport
from tests.support.commands import run
from tests.support.samples import TEST_DATA
from tests.support.suite.programs import program

COPIERS = runpy.run_path(str(TEST_DATA / "classes/faulty-copiers/copiers.py"))


class _SplitsAtThreeZeros(COPIERS["Good"]):
    def capture(self, node, root):
        def damaged(value):
            is_list = getattr(value, "type", "") == "REG_MULTI_SZ" or isinstance(value, list)
            return "damaged" if is_list and "0d540000004e" in repr(value).lower() else value

        tree = self.read_tree(node, root)
        return {key: {n: damaged(v) for n, v in values.items()} for key, values in tree.items()}


@cache
def report(kind):
    return msgspec.convert(msgspec.to_builtins(conform(kind, budget=10)), ConformanceReport)


@pytest.mark.long(keep=["DropsDefaultAndSubkeys"])
@pytest.mark.parametrize("worse", ["NeverRestores", "DropsDefaultAndSubkeys"])
def test_another_bug_under_the_same_rule_is_no_known_failure(worse):
    reports = report(COPIERS["DropsDefault"]), report(COPIERS[worse])

    assert difference_status(*reports) == 3
    assert any(reasons_to_doubt(*reports))


def test_a_known_failure_is_no_pass():
    known = report(COPIERS["DropsDefault"])

    assert difference_status(known, known) == 3


def test_a_known_failure_says_that_it_can_hide_another(tmp_path):
    path = tmp_path / "report.json"
    path.write_bytes(msgspec.json.encode(report(COPIERS["DropsDefault"])))
    done = run("conform", "--diff", path, path)

    assert done.returncode == 3
    assert "a known failure can hide a new one" in done.stdout


class _DropsAWrite(COPIERS["Good"]):
    def set_value(self, node, key, name, value):
        if value != 2:
            super().set_value(node, key, name, value)


@pytest.mark.parametrize("call", [("move", "G", "N2"), ("wait",)], ids=lambda call: call[0])
def test_a_dropped_write_is_named(call, checkpoint_oracle):
    system = checkpoint_oracle.watch(_DropsAWrite)
    system.online("SQL")
    system.set_value("N1", "Software\\Acme", "Port", 2)
    with checkpoint_oracle.breaks("CKPT-LOCAL-REGISTRY"):
        getattr(system, call[0])(*call[1:])

    assert checkpoint_oracle.judgement.deciding_report.violation.rule == "CKPT-LOCAL-REGISTRY"


@pytest.mark.long
@pytest.mark.usefixtures("awkward_data")
def test_a_list_with_three_zero_bytes_in_a_row_is_sent():
    assert report(_SplitsAtThreeZeros).verdict == "violates"


@pytest.mark.long
@pytest.mark.parametrize(("name", "status"), [("First500", 1), ("Good", 0)])
@pytest.mark.usefixtures("awkward_data")
def test_a_served_class_gets_the_wide_key_and_the_check_of_extra_values(name, status):
    done = run(
        "conform",
        "--budget",
        "10",
        "--",
        sys.executable,
        TEST_DATA / "classes/faulty-copiers/copiers.py",
        name,
    )

    assert done.returncode == status
    assert "extra values were not checked" not in done.stdout


@pytest.mark.long
@pytest.mark.usefixtures("awkward_data")
def test_two_merged_names_are_named():
    done = run("conform", "--", program("node"), TEST_DATA / "classes/faulty-copiers/uppercase.js")

    assert '"Straße" and "Strasse" are different names' in done.stdout
    assert "UTF-8" not in done.stdout
