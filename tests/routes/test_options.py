"""Each option of `conform` and of the machine takes effect, or a note says that it does not.

Other files test `readings`, `cases`, `skip`, `exclude`, `max_shrinks`, `values` and `artifacts`.
"""

import sys
from pathlib import Path

import pytest
from hypothesis.stateful import run_state_machine_as_test

import clusckpt
from clusckpt.stateful.coverage import take_reports
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.system import SystemFault
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.messages import assert_facts
from tests.support.model.machines import bounded
from tests.support.stateful.replicators import Replicator, machine_for

pytest_plugins = ["pytester"]
pytestmark = pytest.mark.filterwarnings("ignore::clusckpt.stateful.CoverageWarning")

MODEL = [sys.executable, "-m", "clusckpt.testkit.systems"]
HANGS = [sys.executable, "-c", "import sys; sys.stdin.read()"]
ONE_CASE = {"suite": "quick", "cases": ["add-list-delete"]}


@pytest.mark.parametrize(
    ("options", "unused"),
    [
        ({"budget": 1, "seed": 3, "max_shrinks": 5}, []),
        (ONE_CASE | {"allow": ["crashes"], "shrink": True, "max_shrinks": 5}, []),
        ({"budget": 1, "allow": ["crashes"]}, ["allow"]),
        ({"budget": 1, "timeout": 5}, ["timeout"]),
        ({"budget": 1, "shrink": False, "max_shrinks": 5}, ["max_shrinks"]),
        (ONE_CASE | {"budget": 5, "seed": 3, "max_shrinks": 5}, ["budget", "seed", "max_shrinks"]),
    ],
)
def test_an_unused_keyword_of_conform_gets_a_note(capsys, options, unused):
    clusckpt.conform(Replicator, **options)

    assert noted(capsys.readouterr().err) == unused


def noted(errors):
    warnings = (line for line in errors.splitlines() if line.startswith("warning: not used"))
    return [name for line in warnings for name in line.rpartition(": ")[2].split(", ")]


@pytest.mark.parametrize(("allow", "verdict"), [([], "skipped"), (["crashes"], "conforms")])
def test_allow_adds_a_case_to_the_quick_suite(allow, verdict):
    system = ModelSystem(WINDOWS_OBSERVED)
    report = clusckpt.conform(system, suite="quick", cases=["node-crash"], allow=allow)

    assert {case.name: case.verdict for case in report.cases}["node-crash"] == verdict


@pytest.mark.long(keep=["random"])
@pytest.mark.parametrize("options", [{"budget": 1}, ONE_CASE], ids=["random", "quick"])
def test_a_required_rule_that_is_not_tested_prevents_a_pass(options):
    system = ModelSystem(WINDOWS_OBSERVED)
    report = clusckpt.conform(system, require=["CKPT-IN-BACKUP"], **options)

    assert (report.passed, [*report.required_not_tested]) == (False, ["CKPT-IN-BACKUP"])


def written_keys(test):
    keys = []

    class Recording(Replicator):
        def set_value(self, node, key, name, value):
            keys.append(key)
            super().set_value(node, key, name, value)

    test(Recording)
    return keys


def run_machine(system, **settings):
    machine = type("Machine", (machine_for(system),), settings)
    take_reports()
    run_state_machine_as_test(machine, settings=bounded(3, 10))
    return take_reports()[0]


@pytest.mark.parametrize(
    "test",
    [
        lambda system: clusckpt.conform(system, budget=5, key_prefix="Software\\Lab"),
        lambda system: run_machine(system, key_prefix="Software\\Lab"),
    ],
    ids=["conform", "machine"],
)
@pytest.mark.usefixtures("awkward_data")
def test_the_key_prefix_applies_to_a_class(test):
    keys = written_keys(test)

    assert {key[:13].lower() for key in keys} == {"software\\lab\\"}


def test_the_timeout_applies_to_a_command():
    machine = type("Machine", (machine_for(Replicator),), {"command": HANGS, "timeout": 0.25})
    for test in machine, lambda: clusckpt.conform(HANGS, timeout=0.25):
        with pytest.raises(SystemFault, match=r"0\.25"):
            test()


@pytest.mark.long(keep=["settings2-facts2", "settings0-facts0", "settings1-facts1"])
@pytest.mark.parametrize(
    ("settings", "facts"),
    [
        ({"left_out": ["offline", "QuorumChange"]}, []),
        ({"timeout": 5}, ["`timeout`", "not apply"]),
        ({"left_out": ["ofline"]}, ["`left_out`", "not apply", '"ofline"', "offline"]),
        ({"command": MODEL, "reading": "mscs-page"}, ["`create_system`", "not apply"]),
    ],
)
def test_an_unused_attribute_of_the_machine_gets_a_note(settings, facts):
    report = run_machine(Replicator, **settings)

    assert ("Note: " in report) == bool(facts)
    assert_facts(report, *facts)


def test_the_plugin_settings_that_a_machine_ignores_get_a_note(pytester):
    pytester.syspathinsert(Path(__file__).parents[2])
    pytester.makepyfile("""
        import pytest
        from hypothesis.stateful import run_state_machine_as_test
        from tests.support.model.machines import bounded
        from tests.support.stateful.replicators import Replicator, machine_for

        @pytest.mark.checkpoint_cluster(nodes=["A", "B"])
        def test_it():
            run_state_machine_as_test(machine_for(Replicator), settings=bounded(2, 5))
    """)
    result = pytester.runpytest_inprocess("--clusckpt-reading", "mscs-page")

    result.assert_outcomes(passed=1)
    assert_facts(result.stdout.str(), "marker does not apply", "--clusckpt-reading does not apply")
