"""Neither `--database` nor `--diff` takes a bug for fixed that the new run did not look for."""

import sys
from functools import cache

import pytest
from msgspec.structs import replace

from clusckpt.testkit.conformance import Budget, Plan, compare_reports, report, run
from clusckpt.testkit.conformance.reports.text import compared_verdicts
from clusckpt_spec.formats.conformance import NOT_SELECTED, CaseRecord, ReadingResult
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.stateful.full_replicator import FullReplicator
from tests.support.testkit.conformance.plain_bugs import Adapter, InheritsCheckpoints, NeverCaptures


def conform(kind, programs, database=None):
    system = Adapter(kind)
    plan = Plan((WINDOWS_OBSERVED,), Budget(programs), database=database, shrink=False)
    return report(run(system, system.initialize(), plan))


@pytest.fixture(scope="module")
def two_failures(tmp_path_factory):
    folder = tmp_path_factory.mktemp("database")
    conform(NeverCaptures, 9, folder)
    conform(InheritsCheckpoints, 9, folder)
    return folder


@pytest.mark.parametrize(("kind", "status"), [(FullReplicator, 0), (InheritsCheckpoints, 1)])
def test_every_saved_failure_is_replayed(two_failures, kind, status):
    found = conform(kind, 1, two_failures)

    assert (found.status, found.programs) == (status, 2)


def test_a_run_without_the_time_for_every_saved_failure_is_undecided(two_failures, monkeypatch):
    loop = sys.modules[run.__module__].SearchLoop
    monkeypatch.setattr(loop, "_is_late", True)

    assert "saved failure" in conform(FullReplicator, 9, two_failures).undecided_because[0]
    assert conform(FullReplicator, 9).status == 0


@cache
def before_and_after_a_fix():
    return conform(NeverCaptures, 1), conform(FullReplicator, 1)


def one_case(verdict, detail=""):
    return {"suite": "quick/4", "cases": (CaseRecord("names", verdict, detail),)}


FAILED = one_case("violates")
INCONCLUSIVE = one_case("skipped", "a pass needs NodeCrash")


@pytest.mark.parametrize(
    ("in_old", "in_new", "reason"),
    [
        ({}, {}, ""),
        ({"excluded_inputs": ("nuls",)}, {"programs": 9}, ""),
        (FAILED, one_case("conforms"), ""),
        (FAILED, INCONCLUSIVE, ""),
        ({}, {"readings": (ReadingResult("ms-cmrp", "conforms"),)}, "other readings: ms-cmrp"),
        ({}, {"excluded_inputs": ("nuls",)}, "more exclusions: nuls"),
        ({"programs": 34}, {}, "fewer programs"),
        (FAILED, {}, "another suite"),
        (FAILED, one_case("skipped", NOT_SELECTED), "fewer cases: it lacks names"),
        (FAILED, INCONCLUSIVE | {"calls": {}}, "fewer cases"),
    ],
)
def test_a_rule_is_fixed_only_if_the_new_run_tests_as_much(in_old, in_new, reason):
    old, new = before_and_after_a_fix()
    old, new = replace(old, **in_old), replace(new, **in_new)
    printed = "\n".join(compared_verdicts(old, new))

    assert bool(compare_reports(old, new).mended) == (not reason)
    assert (f"the new run has {reason}" in printed) == bool(reason)
