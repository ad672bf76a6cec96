"""No test is green after the oracle has seen a violation, or if its subject was not checked."""

from contextlib import closing, suppress
from functools import partial

import pytest

from clusckpt import ReferenceCluster
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken, SmallCluster, UndecidedWarning
from tests.support.messages import assert_facts

pytest_plugins = ["pytester"]

KEY = "Software\\Acme"
BOX = "1\\\\Box"
RULE = "CKPT-CAPTURE-ONLINE"
PRELUDE = r"""
import pytest
from clusckpt import ReferenceCluster
from clusckpt.pytest_plugin import RuleBroken

@pytest.fixture
def at_teardown():
    calls = []
    yield calls.append
    for call in calls:
        call()

@pytest.fixture
def oracle(checkpoint_oracle, checkpoint_cluster):
    checkpoint_oracle.begin(checkpoint_cluster)
    checkpoint_oracle.saw("OnlineClusterResource", resource="SQL", returned=0, at=1,
                          registry={"N1": {"Software\\Acme": {"Port": 1}}})
    return checkpoint_oracle

def move(oracle, port, **times):
    seen = {"N2": {"Software\\Acme": {"Port": port}}}
    oracle.saw("MoveClusterGroup", group="G", node="N2", returned=0, at=3, **times,
               states={"SQL": "Online"}, registry=seen)

def caught(oracle):
    with pytest.raises(RuleBroken):
        move(oracle, 77)
"""


def run(pytester, body, fixtures="oracle, at_teardown"):
    pytester.makepyfile(f"{PRELUDE}\ndef test_it({fixtures}):\n    {body}")
    return pytester.runpytest_inprocess("-W", "error", "--clusckpt-strict")


@pytest.mark.parametrize(
    ("body", "outcomes", "verdict"),
    [
        ("at_teardown(lambda: move(oracle, 1, done=4))", "passed", "conforms"),
        ("at_teardown(lambda: move(oracle, 77, done=4))", "passed errors", "violates"),
        ("at_teardown(lambda: move(oracle, 77))", "passed errors", "violates"),
        ("at_teardown(lambda: caught(oracle))", "passed errors", "violates"),
        ("caught(oracle); pytest.skip()", "skipped errors", "violates"),
        ("caught(oracle); pytest.xfail()", "xfailed", "violates"),
        ("move(oracle, 77, done=4)", "failed", "violates"),
    ],
    ids=["right", "wrong", "raised", "caught", "skip", "xfail", "in the test"],
)
def test_a_violation_is_reported_once_in_any_phase(pytester, body, outcomes, verdict):
    result = run(pytester, body)

    result.assert_outcomes(**dict.fromkeys(outcomes.split(), 1))
    assert f"1 trace checked: 1 {verdict}" in result.outlines


def test_a_fixture_that_outlives_the_oracle_is_checked_too(pytester):
    result = run(pytester, "at_teardown(lambda: move(oracle, 77, done=4))", "at_teardown, oracle")

    result.assert_outcomes(passed=1, errors=1)
    assert_facts(
        result.stdout.str(), "ERROR at teardown", "RuleBroken", '"call":"MoveClusterGroup"'
    )


def test_a_fixture_may_stop_a_watched_object(pytester):
    body = (
        "system = oracle.watch(ReferenceCluster); system.online('SQL'); "
        "at_teardown(lambda: system.offline('SQL'))"
    )

    run(pytester, body).assert_outcomes(passed=1)


@pytest.mark.parametrize(
    ("body", "advises"), [("caught(oracle)", True), ("move(oracle, 7)", False)]
)
def test_only_a_caught_violation_advises_breaks(pytester, body, advises):
    result = run(pytester, body)

    result.assert_outcomes(failed=1)
    assert ('checkpoint_oracle.breaks("CKPT-' in result.stdout.str()) == advises


SUBTESTS = """
    class Loses(ReferenceCluster):
        def read_key(self, node, key):
            return None if node == "N2" else super().read_key(node, key)

    for name in {names}:
        with subtests.test(name):
            system = oracle.watch(ReferenceCluster if name == "right" else Loses)
            system.online("SQL")
            try:
                system.move("G", "N2")
            except RuleBroken:
                if name != "caught":
                    raise
"""


@pytest.mark.parametrize(
    ("names", "failed", "is_raised_again"),
    [
        (["wrong", "right"], ["wrong"], False),
        (["wrong", "right", "last"], ["wrong", "last"], False),
        (["wrong", "caught"], ["wrong"], True),
        (["caught", "right"], ["right"], True),
    ],
)
def test_a_violation_fails_one_subtest(pytester, names, failed, is_raised_again):
    result = run(pytester, SUBTESTS.format(names=names), "oracle, subtests")
    output = result.stdout.str()

    assert result.ret == 1
    assert [name for name in names if f"SUBFAILED[{name}]" in output] == failed
    assert ("this was raised before" in output) == is_raised_again


@pytest.fixture
def oracle():
    with closing(CheckpointOracle(strict=True)) as created:
        yield created


def lose_a_write(oracle):
    """Only the ordinary run rejects these events, so `saw` raises nothing."""
    oracle.begin(SmallCluster())
    oracle.saw("OnlineClusterResource", resource="SQL")
    oracle.saw("RegSetValueEx", node="N1", key=KEY, name="Port", value=2)
    oracle.saw("CaptureDelayPasses")
    oracle.saw("MoveClusterGroup", group="G", node="N2", registry={"N2": {KEY: {"Port": 1}}})


def test_events_after_breaks_cannot_fail_until_the_next_trace(oracle):
    with oracle.breaks(RULE):
        lose_a_write(oracle)
    oracle.saw("Observe", registry={"N1": {KEY: {"Port": 77}}})
    lose_a_write(oracle)

    with pytest.raises(RuleBroken):
        oracle.check()


def test_breaks_does_not_accept_the_violation_of_the_trace_before_it(oracle):
    lose_a_write(oracle)

    with pytest.raises(RuleBroken), oracle.breaks(RULE):
        lose_a_write(oracle)


def test_the_violation_of_another_oracle_excuses_none_of_this_one(oracle):
    other = CheckpointOracle(strict=True)
    lose_a_write(other)
    oracle.begin(SmallCluster())
    with oracle.breaks(RULE):
        other.check()
    for line in other.trace.lines:
        oracle.saw(line.event, observed=line.observed)

    with pytest.raises(RuleBroken):
        oracle.check()


def test_a_caught_violation_outlasts_an_undecided_verdict(oracle, monkeypatch):
    lose_a_write(oracle)
    with suppress(RuleBroken):
        oracle.check()
    monkeypatch.setattr("clusckpt.oracle.decision.whole_trace.default_budget", lambda *_: 0)
    oracle.saw("CaptureDelayPasses")

    assert oracle.judgement.kind == "undecided"
    with pytest.raises(RuleBroken):
        oracle.check()


@pytest.mark.parametrize(
    ("method", "arguments"),
    [("read_container", ["N2", BOX]), ("generate_keys", ["N1", BOX, "new"])],
)
def test_a_call_of_an_unchecked_container_method_is_undecided(oracle, method, arguments):
    """Its trace has no event, and the traces around it conform."""
    cluster = SmallCluster(containers={"N1": {BOX: "old"}})
    oracle.watch(ReferenceCluster, cluster).online("SQL")
    oracle.warn(fail=True)
    getattr(oracle.watch(ReferenceCluster, cluster), method)(*arguments)
    oracle.watch(ReferenceCluster).generate_keys("N1", BOX, "new")

    assert [kind for kind, _ in oracle.verdicts()] == ["conforms", "undecided", "conforms"]
    with pytest.warns(UndecidedWarning, match=f"{method}.*not checked"):
        oracle.warn()


def test_unchecked_containers_hide_no_violation(oracle):
    loses = type("Loses", (ReferenceCluster,), {"set_value": lambda *_: None})
    system = oracle.watch(loses, SmallCluster(containers={"N1": {BOX: "old"}}))
    system.read_container("N1", BOX)
    system.set_value("N1", KEY, "Port", 2)

    with pytest.raises(RuleBroken):
        oracle.check()


def test_a_test_without_a_call_is_advised_to_call_an_operation(oracle):
    oracle.watch(ReferenceCluster)

    with pytest.warns(UndecidedWarning, match="called no operation"):
        oracle.warn()


def test_a_class_in_a_partial_is_watched_like_the_class(oracle):
    class Mine(ReferenceCluster):
        def __init__(self, cluster, registry, vault):
            super().__init__(cluster, registry)
            self.vault = vault
            self.start = self.online

    system = oracle.watch(partial(Mine, vault="safe"))
    system.start("SQL")

    assert system.vault == "safe"
    assert [type(line.event).__name__ for line in oracle.trace.lines] == ["OnlineClusterResource"]
