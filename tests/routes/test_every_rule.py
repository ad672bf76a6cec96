"""A table of the seven rules and key containers, by route.

In each cell a correct system passes and a plain bug is caught, or the manual says why not.
"""

from functools import cache
from pathlib import Path
from unittest.mock import patch

import pytest

import clusckpt
from clusckpt.files.traces.trace_file import dump_trace
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken
from clusckpt.reporting.seven_rules import SUBJECTS
from clusckpt.stateful import clusters, machine
from clusckpt.testkit.conformance.execution.calls import execute
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.planted import GALLERY
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.readings import MSCS_PAGE
from clusckpt_spec.register import RuleID
from tests.support.stateful import full_replicator
from tests.support.stateful.full_replicator import FullReplicator
from tests.support.stateful.machine_runs import machine_summary, run_pasted_test
from tests.support.suite.selection import REPOSITORY
from tests.support.testkit.conformance.plain_bugs import NeverCaptures


class KeepsOfflineChanges(FullReplicator):
    """Breaks rule 2."""

    def online(self, resource):
        """Save before the restore."""
        for checkpoint in self.database[resource].listed:
            self._save(resource, *checkpoint)
        super().online(resource)


class NeverRestores(FullReplicator):
    """Breaks rule 3."""

    def _restore(self, *_):
        pass


class OneCopyForAKey(FullReplicator):
    """Breaks rule 6."""

    def _save(self, resource, *checkpoint):
        super()._save(resource, *checkpoint)
        saved = self.database[resource].copies
        for entry in self.database.values():
            if checkpoint in entry.listed and checkpoint in saved:
                entry.copies[checkpoint] = saved[checkpoint]


ROWS = {
    RuleID.CAPTURE_ONLINE: ("skip capture", NeverCaptures),
    RuleID.OFFLINE_OVERWRITTEN: ("capture while offline", KeepsOfflineChanges),
    RuleID.RESTORE_BEFORE_ONLINE: ("restore on the wrong node", NeverRestores),
    RuleID.DELETED_WITH_RESOURCE: (
        "keep the checkpoint of a deleted resource",
        full_replicator.RecreatedNameInheritsCopies,
    ),
    RuleID.IN_BACKUP: ("lose checkpoints in a backup", full_replicator.BackupOmitsCopies),
    RuleID.INSTANCES: ("one copy for a key name", OneCopyForAKey),
    RuleID.NOT_PASSED_TO_DLL: ("pass codes to the resource DLL", None),
    RuleID.CRYPTO_CONTAINERS: (
        "keep the container that is there",
        full_replicator.ExistingContainerIsKept,
    ),
}
"""For each rule: the planted bug of an adapter, and a faulty class. The rule None has no bug."""


@pytest.fixture(autouse=True)
def _in_a_temporary_folder(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)


def adapter(rule):
    if rule is None:
        return ModelSystem(MSCS_PAGE_RULES)
    (bug,) = (bug for bug in GALLERY if bug.name == ROWS[rule][0])
    return ModelSystem(bug.rulebook, behaviour=bug.behaviour)


def a_class(rule):
    return ROWS[rule][1] if rule else FullReplicator


@cache
def report(form, rule):
    reading = "mscs-page" if form is adapter else "windows-observed"
    return clusckpt.conform(form(rule), readings=[reading], budget=48, shrink=False)


@cache
def summary(form, rule):
    if form is a_class:
        return machine_summary(create_system=a_class(rule), cluster=clusters(dependencies=False))
    with patch.object(machine, "ProcessSystem", return_value=adapter(rule)):
        return machine_summary(
            examples=15, command=["model"], reading=MSCS_PAGE, cluster=clusters(dependencies=False)
        )


def is_listed_as_tested(rule, text):
    (line,) = (line for line in text.splitlines() if "rules tested: " in line)
    assert SUBJECTS[rule] in text
    return SUBJECTS[rule] in line


def traces(rule):
    """Return the paths of one program's traces on the correct adapter and on the faulty one."""
    right, wrong = Path("right.jsonl"), Path("wrong.jsonl")
    wrong.write_text("\n".join(report(adapter, rule).findings[0].trace), encoding="utf-8")
    trace = clusckpt.load_trace(wrong)
    start = ResetParams(trace.header.cluster, trace.header.registry, trace.header.containers)
    program = Program(start, tuple(line.event for line in trace.lines))
    system = adapter(None)
    done = execute(system, system.initialize(), program, [MSCS_PAGE_RULES])
    right.write_text(dump_trace(done.trace), encoding="utf-8")
    return right, wrong


def by_check(_, rule):
    reports = (
        clusckpt.check(p, reading=MSCS_PAGE, other_readings=False, allow_untested=True)
        for p in traces(rule)
    )

    assert [found.traces[0].verdict for found in reports] == ["conforms", "violates"]


def by_saw(_, rule):
    def record(trace):
        oracle = CheckpointOracle([MSCS_PAGE])
        oracle.begin(trace.header)
        for line in trace.lines:
            oracle.saw(line.event, returned=line.returned, observed=line.observed)
        return oracle.judgement.consistent

    right, wrong = map(clusckpt.load_trace, traces(rule))

    assert record(right)
    with pytest.raises(RuleBroken):
        record(wrong)


def by_watch(form, rule):
    source = "\n".join(report(form, rule).findings[0].regression_test)

    run_pasted_test(source, form(rule).__name__, form(None))
    with pytest.raises(RuleBroken):
        run_pasted_test(source, form(rule).__name__, form(rule))


def by_conform(form, rule):
    assert (report(form, None).verdict, report(form, rule).verdict) == ("conforms", "violates")
    assert is_listed_as_tested(rule, str(report(form, None)))


def by_machine(form, rule):
    assert is_listed_as_tested(rule, summary(form, None))
    with pytest.raises(RuleBroken):
        summary(form, rule)


COLUMNS = [
    (by_check, adapter),
    (by_saw, adapter),
    (by_conform, adapter),
    (by_machine, adapter),
    (by_watch, a_class),
    (by_conform, a_class),
    (by_machine, a_class),
]
OF_FEATURES = (RuleID.DELETED_WITH_RESOURCE, RuleID.IN_BACKUP, RuleID.CRYPTO_CONTAINERS)


def documented_gap(rule, route, form):
    if form is a_class and rule is RuleID.NOT_PASSED_TO_DLL:
        return "on a class | rule 7 | A class has no resource DLL."
    if (route, form) == (by_machine, adapter) and rule in OF_FEATURES:
        return "the machine on an adapter | rules 4 and 5, and containers | It sends none"
    return ""


@pytest.mark.long(
    keep=[
        "*-by_check-*",
        "*-by_saw-*",
        "*-by_watch-*",
        "*-by_conform-a_class",
        "CKPT-CAPTURE-ONLINE-by_machine-a_class",
    ]
)
@pytest.mark.parametrize(("route", "form"), COLUMNS)
@pytest.mark.parametrize("rule", SUBJECTS)
def test_a_correct_system_passes_and_a_bug_is_caught(rule, route, form):
    if gap := documented_gap(rule, route, form):
        passed = summary(form, None) if route is by_machine else str(report(form, None))

        assert gap in (REPOSITORY / "docs/reference/classes.md").read_text(encoding="utf-8")
        assert not is_listed_as_tested(rule, passed)
        assert ("needs an adapter" if form is a_class else "clusckpt conform") in passed
    else:
        route(form, rule)
