"""Systems that refuse features or report little: what runs, and what the report claims."""

import io
import sys
from unittest.mock import Mock

import msgspec
import pytest
from msgspec.structs import replace

import clusckpt
from clusckpt.testkit import progress
from clusckpt.testkit.conformance import Budget, Plan
from clusckpt.testkit.conformance import run as run_random
from clusckpt.testkit.conformance.reports.junit import junit
from clusckpt.testkit.conformance.reports.report import dump_report, report
from clusckpt.testkit.conformance.reports.text import text
from clusckpt.testkit.conformance.suites import quick
from clusckpt.testkit.conformance.suites.quick import QuickOptions, run_quick
from clusckpt.testkit.conformance.suites.quick_cases import CASES
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.system import Fault, FaultKind, SystemFault
from clusckpt_spec.formats.cluster import RegistryCheckpoint
from clusckpt_spec.formats.conformance import ConformanceReport
from clusckpt_spec.readings import WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID
from tests.support.commands import run
from tests.support.testkit.conformance.limited_systems import NoRestore, Replicator

PLAN = Plan((WINDOWS_OBSERVED,), Budget(programs=1))
FEATURES = ("instances-share-a-key", "nested-roots", "many-roots", "dependency-order")


class Refusing(ModelSystem):
    """Refuses every cluster that has a resource whose name contains one of some words."""

    def __init__(self, *words):
        """Count the successful resets."""
        super().__init__(WINDOWS_OBSERVED)
        self.words, self.resets = words, 0

    def reset(self, start):
        """Name the word in the message."""
        for word in self.words:
            if any(word in resource.name for resource in start.cluster.resources):
                raise SystemFault(Fault(FaultKind.UNSUPPORTED, "reset", f"no {word} here", ""))
        self.resets += 1
        super().reset(start)


class WithCodes(Replicator):
    """Receives control codes, and reports owners but no states."""

    def add_checkpoint(self, resource, key):
        """Add a root and capture it."""
        old = self.resources[resource]
        roots = (*old.registry_checkpoints, RegistryCheckpoint(key))
        self.resources[resource] = replace(old, registry_checkpoints=roots)
        self.save(resource)

    def owner(self, group):
        """Return the group's node."""
        return self.owners[group]


class WithStates(WithCodes):
    """Also reports states."""

    def state(self, resource):
        """Return the resource's state."""
        return "Online" if resource in self.running else "Offline"


@pytest.fixture
def few_cases(monkeypatch):
    """Restrict the suite to short cases, with one of each optional feature."""
    names = {*FEATURES, "add-a-missing-key"}
    monkeypatch.setattr(quick, "CASES", [case for case in CASES if case.name in names])


@pytest.mark.long(keep=["refused2"])
@pytest.mark.usefixtures("few_cases")
@pytest.mark.parametrize("refused", [*((name,) for name in FEATURES), FEATURES[2:]])
def test_refusal_skips_only_its_case_and_shows_the_message(refused):
    """One refused feature costs no additional successful reset."""
    system = Refusing(*refused)
    document = report(run_quick(system, system.initialize(), PLAN, QuickOptions()))

    assert {case.name for case in document.cases if case.verdict != "conforms"} == {*refused}
    # The fourth follows the last refusal, and shows that the adapter still works.
    assert system.resets == (1 if len(refused) == 1 else 4)
    for output in (str(document), junit(document), dump_report(document)):
        assert all(f"no {name} here" in output for name in refused)


def test_runs_end_if_every_cluster_is_refused():
    """Both suites are undecided, and show the message."""
    system = Mock(wraps=Refusing(""))
    fixed = report(run_quick(system, system.initialize(), PLAN, QuickOptions()))
    assert system.reset.call_count == 6
    generated = report(run_random(system, system.initialize(), PLAN))

    for document in (fixed, generated):
        assert (document.programs, document.verdict) == (0, "undecided")
        assert "no  here" in str(document)


def test_printed_pass_is_the_text_report_and_names_the_gaps():
    """This also holds for a report that is decoded from JSON."""
    document = clusckpt.conform(Replicator, budget=1)
    loaded = msgspec.json.decode(dump_report(document), type=ConformanceReport)
    printed = " ".join(" ".join(text(document, coverage=True)).split())

    assert "not tested: capture (rule 1)" in str(document)
    assert "to test more, add wait()" in str(document)
    assert str(loaded) == str(document)
    assert str(document) == (
        "\n".join(text(document))
        .replace("--coverage", "lines(coverage=True)")
        .replace("--budget or select it with --rules", "budget")
    )
    assert "rules not tested: CKPT-CAPTURE-ONLINE" in printed
    assert "dependencies" in printed.partition("features not tested")[2]
    assert len(text(document)) <= 16


@pytest.mark.long(keep=["WithStates"])
@pytest.mark.parametrize("system", [WithCodes, WithStates])
def test_class_gets_no_credit_for_rules_that_it_cannot_break(system):
    """It has no DLL, and owners do not show whether a resource is online."""
    document = clusckpt.conform(system, suite="quick")
    rules = {rule.rule: rule for rule in document.rules}

    assert document.calls["ClusterResourceControl"]
    assert "resource DLL" in rules[RuleID.NOT_PASSED_TO_DLL].reason
    assert not rules[RuleID.NOT_PASSED_TO_DLL].executions
    assert rules[RuleID.MOVE_GROUP].executions
    assert bool(rules[RuleID.ONLINE_STATES].executions) is (system is WithStates)


@pytest.mark.parametrize("observes", [("registry",), ("registry", "states")])
@pytest.mark.parametrize("has_statuses", [False, True])
def test_dll_rule_needs_statuses_and_states(observes, has_statuses, monkeypatch):
    """The case adds a root to an online resource."""
    monkeypatch.setattr(quick, "CASES", [case for case in CASES if case.name == "add-list-delete"])
    model = ModelSystem(WINDOWS_OBSERVED)
    system = Mock(wraps=model)
    if not has_statuses:
        system.call = lambda event: replace(model.call(event), returned=None)
    capabilities = replace(model.initialize(), observes=observes)
    tested = run_quick(system, capabilities, PLAN, QuickOptions()).tested

    assert bool(tested[RuleID.NOT_PASSED_TO_DLL]) is (has_statuses and "states" in observes)


def test_larger_budget_is_not_advised_for_rules_that_a_class_cannot_test():
    """The report names the missing result instead."""
    rules = clusckpt.conform(WithCodes, budget=1).rules
    advised = {rule.rule for rule in rules if "--budget" in rule.reason}

    assert advised <= {
        RuleID.OFFLINE_OVERWRITTEN,
        RuleID.RESTORE_BEFORE_ONLINE,
        RuleID.MOVE_GROUP,
        RuleID.INSTANCES,
        RuleID.KB_RESTORE_AT_ONLINE,
        RuleID.KB_CAPTURE_AT_ADD,
        RuleID.KB_SAVE_AT_OFFLINE,
        RuleID.TREE_REPLACED,
    }


@pytest.mark.parametrize("is_terminal", [False, True])
@pytest.mark.parametrize("shrink", [None, False])
def test_shrinking_is_optional_and_shows_progress(shrink, is_terminal, monkeypatch):
    """Without shrinking, the failure is run once more, to check that it is reproducible."""
    stderr = io.StringIO()
    monkeypatch.setattr(stderr, "isatty", lambda: is_terminal)
    monkeypatch.setattr(sys, "stderr", stderr)
    monkeypatch.setattr(progress, "TERMINAL_INTERVAL" if is_terminal else "LOG_INTERVAL", 0)
    document = clusckpt.conform(NoRestore, shrink=shrink, readings=["windows-observed"])

    assert document.verdict == "violates"
    assert (document.executions == document.programs + 1) is (shrink is False)
    assert ("shrinking CKPT-" in stderr.getvalue()) is (shrink is None)


def test_no_shrink_option():
    """The command passes the option on."""
    options = "conform", "--model", "ms-cmrp", "--reading", "mscs-page", "--format", "json"
    output = run(*options, "--no-shrink").stdout
    document = msgspec.json.decode(output, type=ConformanceReport)

    assert (document.verdict, document.executions) == ("violates", document.programs + 1)
