"""A cluster that stops working does not pass, and one that always refuses some calls does."""

import pytest

from clusckpt.testkit.conformance import Budget, Plan, report, run
from clusckpt.testkit.conformance.suites import quick, search_loop
from clusckpt.testkit.conformance.suites.quick_cases import CASES
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.system import Fault, FaultKind, SystemFault
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.events import MoveClusterGroup, NodeCrash, OnlineClusterResource
from clusckpt_spec.readings import MSCS_PAGE
from clusckpt_spec.register import RuleID

SHORT_CASES = {
    "move-right-after-a-change",
    "offline-change-overwritten",
    "instances-share-a-key",
    "nested-roots",
}


@pytest.fixture(autouse=True)
def short_quick_suite(monkeypatch):
    monkeypatch.setattr(quick, "CASES", tuple(c for c in CASES if c.name in SHORT_CASES))


class Refusing(ModelSystem):
    """Refuses each reset or call for which `refuses(request, accepted)` is true."""

    def __init__(self, refuses):
        """Start with no accepted request."""
        super().__init__(MSCS_PAGE)
        self.refuses = refuses
        self.accepted = []

    def _admit(self, request):
        if self.refuses(request, self.accepted):
            raise SystemFault(Fault(FaultKind.UNSUPPORTED, "", "not running", ""))
        self.accepted.append(request)

    def reset(self, start):
        """Reset, or refuse."""
        self._admit(start)
        super().reset(start)

    def call(self, event):
        """Make a call, or refuse."""
        self._admit(event)
        return super().call(event)


def stops_after_one(kind):
    return Refusing(lambda request, accepted: type(request) is kind and kind in map(type, accepted))


def conform(system, suite, **settings):
    plan = Plan((MSCS_PAGE,), Budget(6), **settings)
    if suite == "quick":
        return report(quick.run_quick(system, system.initialize(), plan, quick.QuickOptions()))
    return report(run(system, system.initialize(), plan))


@pytest.mark.parametrize("suite", ["random", "quick"])
@pytest.mark.parametrize("kind", [OnlineClusterResource, MoveClusterGroup])
def test_a_service_that_has_stopped_is_undecided(suite, kind):
    found = conform(stops_after_one(kind), suite)

    assert found.verdict == "undecided"
    assert f"{kind.__name__}: not running" in found.undecided_because[0]
    assert not any("budget" in rule.reason for rule in found.rules)


def test_a_service_that_is_down_only_for_a_while_passes():
    outage = iter([False, True, True, True, True])
    system = Refusing(lambda call, _: type(call) is OnlineClusterResource and next(outage, False))

    assert conform(system, "random").verdict == "conforms"


def test_the_quick_suite_repeats_a_call_on_the_cluster_that_was_accepted():
    def all_but_the_first(request, accepted):
        earlier = [known for known in accepted if type(known) is type(request)]
        is_limited = isinstance(request, ResetParams | MoveClusterGroup)
        return is_limited and earlier and request != earlier[0]

    system = Refusing(all_but_the_first)

    assert conform(system, "quick").verdict == "conforms"
    assert system.accepted.count(system.accepted[0]) == 2
    assert isinstance(system.accepted[-1], MoveClusterGroup)


@pytest.mark.parametrize("refused", [ResetParams, MoveClusterGroup])
def test_no_disruptive_call_is_repeated(refused, monkeypatch):
    def on_other_clusters(request, accepted):
        starts = [known for known in (*accepted, request) if isinstance(known, ResetParams)]
        return isinstance(request, refused) and starts[-1] != starts[0]

    monkeypatch.setattr(search_loop, "MAX_CONSECUTIVE_NOT_RUN", 3)
    system = Refusing(on_other_clusters)

    assert conform(system, "random").verdict == "conforms"
    assert system.accepted.count(system.accepted[0]) == 2
    assert [*map(type, system.accepted)].count(NodeCrash) == 1


def test_a_person_repeats_nothing():
    system = stops_after_one(OnlineClusterResource)
    conform(system, "quick", by_hand=True)

    assert [*map(type, system.accepted)].count(ResetParams) == 1


def test_a_skipped_case_tests_no_rule():
    found = conform(Refusing(lambda call, _: type(call) is OnlineClusterResource), "quick")

    assert {rule.verdict for rule in found.rules} == {"not exercised"}
    assert str(found).splitlines()[-2] == "4 cases in all: 0 passed, 0 failed, 4 skipped"


def test_a_case_that_passed_tests_its_rules():
    found = conform(ModelSystem(MSCS_PAGE), "quick", required=frozenset({RuleID.INSTANCES}))

    assert found.verdict == "conforms"
    assert str(found).splitlines()[-2] == "4 cases in all: 4 passed, 0 failed, 0 skipped"
