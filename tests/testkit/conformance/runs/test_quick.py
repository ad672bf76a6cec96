"""The quick suite: its size, its verdicts, and resuming."""

from collections import Counter
from unittest.mock import Mock
from xml.etree.ElementTree import fromstring

import pytest
from msgspec.structs import replace

from clusckpt.oracle import PRODUCT_READINGS, VerdictKind
from clusckpt.oracle.evidence import with_choice
from clusckpt.testkit.conformance import Budget, Plan
from clusckpt.testkit.conformance.reports.junit import junit
from clusckpt.testkit.conformance.reports.report import report
from clusckpt.testkit.conformance.reports.text import text
from clusckpt.testkit.conformance.suites import quick
from clusckpt.testkit.conformance.suites.quick import QuickOptions, run_quick
from clusckpt.testkit.conformance.suites.quick_cases import CASES
from clusckpt.testkit.gallery import GALLERY_CASES
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.readings import MSCS_PAGE, WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID
from tests.support.commands import run

PLAN = Plan((WINDOWS_OBSERVED,), Budget(programs=1))
BLACK_BOX = ("RegSetValueEx", "OnlineClusterResource", "OfflineClusterResource", "MoveClusterGroup")


@pytest.fixture
def only(monkeypatch):
    """Restrict the suite to some cases."""
    return lambda *names: monkeypatch.setattr(
        quick, "CASES", [case for case in CASES if case.name in names]
    )


@pytest.mark.long
def test_quick_suite_tests_the_seven_rules_within_its_limits():
    system = Mock(wraps=ModelSystem(WINDOWS_OBSERVED))
    options = QuickOptions(frozenset(case.disruption for case in CASES))
    document = report(run_quick(system, system.initialize(), PLAN, options))

    assert {case.verdict for case in document.cases} == {"conforms"}
    assert system.reset.call_count == 3
    assert document.calls["MoveClusterGroup"] <= 40
    assert {rule.rule for rule in document.rules if rule.executions} >= set(list(RuleID)[:7])
    cases = fromstring(junit(document)).iter("testcase")  # noqa: S314
    assert [case.get("name") for case in cases] == [case.name for case in CASES]


@pytest.mark.long
def test_black_box_adapter_passes_with_capture_untested():
    """A move saves the tree anyway, so nothing here tests the watcher."""
    system = ModelSystem(WINDOWS_OBSERVED)
    capabilities = replace(system.initialize(), calls=BLACK_BOX, observes=("registry",))
    document = report(run_quick(system, capabilities, PLAN, QuickOptions()))
    tested = {rule.rule for rule in document.rules if rule.executions}

    assert document.verdict == "conforms"
    assert tested >= {RuleID.OFFLINE_OVERWRITTEN, RuleID.RESTORE_BEFORE_ONLINE, RuleID.INSTANCES}
    assert RuleID.CAPTURE_ONLINE not in tested
    assert f"{len(tested)} of 33 rules tested" in next(iter(text(document)))


def test_resumed_suite_skips_finished_cases(only, tmp_path):
    """Finished cases are not run again, and still count."""
    only("nested-roots", "add-a-missing-key", "node-crash")
    options, system = QuickOptions(folder=tmp_path), Mock(wraps=ModelSystem(WINDOWS_OBSERVED))

    def interrupt(message):
        if "add-a-missing-key" in message:
            raise KeyboardInterrupt

    first = run_quick(system, system.initialize(), PLAN, options, interrupt)
    system.reset_mock()
    second = run_quick(system, system.initialize(), PLAN, options)

    assert (first.verdict, second.verdict) == (VerdictKind.UNDECIDED, VerdictKind.CONFORMS)
    assert [case.verdict for case in second.cases] == ["conforms", "conforms", "skipped"]
    assert system.call.call_count == 1
    assert Counter(path.suffix for path in tmp_path.iterdir()) == {".jsonl": 2}
    assert run("check", str(tmp_path / "trace-01.jsonl")).returncode == 0


@pytest.mark.parametrize("choice", ["fails", "succeeds-empty"])
def test_an_ambiguity_is_decided(only, choice):
    """Either choice passes, and the report names the one that was observed."""
    only("nested-roots", "add-a-missing-key")
    system = ModelSystem(with_choice(WINDOWS_OBSERVED, AmbiguityID.A6, choice))
    plan = Plan(PRODUCT_READINGS, Budget(programs=1))
    result = run_quick(system, system.initialize(), plan, QuickOptions())

    assert result.verdict is VerdictKind.CONFORMS
    assert [(record.ambiguity, record.possible) for record in result.decided] == [("A6", (choice,))]


@pytest.mark.parametrize("shrink", [False, True])
def test_quick_suite_shrinks_only_on_request(only, shrink):
    """Shrinking costs resets."""
    only("captured-while-online")
    system = Mock(wraps=GALLERY_CASES["skip capture"].system())
    result = run_quick(
        system,
        system.initialize(),
        Plan((MSCS_PAGE,), Budget(programs=1)),
        QuickOptions(shrink=shrink),
    )

    assert [finding.rule for finding in result.findings] == [RuleID.CAPTURE_ONLINE]
    assert (system.reset.call_count > 1) is shrink
