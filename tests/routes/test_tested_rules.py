"""If a pass lists a rule as tested, the same run fails on the plain bug of that rule."""

from contextlib import closing

import pytest

import clusckpt
from clusckpt.files.traces.trace_file import dump_trace
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken
from clusckpt.reporting.seven_rules import SUBJECTS
from clusckpt.testkit import conformance
from clusckpt.testkit.systems.small_cluster import SmallCluster
from clusckpt_spec.readings import WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID
from tests.support.stateful.full_replicator import FullReplicator
from tests.support.stateful.machine_runs import machine_summary
from tests.support.testkit.conformance.plain_bugs import PLAIN_BUGS, Adapter

SUBSETS = {
    "all methods": {},
    "few methods": {
        **dict.fromkeys(("state", "owner", "list_subkeys", "crash", "join", "add_checkpoint")),
        "checkpoint_features": ("deletion", "backups", "containers"),
    },
    "no backups or faults": {
        **dict.fromkeys(("crash", "join", "fail", "wait")),
        "checkpoint_features": ("deletion", "containers"),
    },
}


def limited(kind, subset):
    return type(kind.__name__, (kind,), SUBSETS[subset])


def listed_by_conform(system, budget=8, rules=()):
    """Return the rules that a pass lists, or None after a violation."""
    plan = conformance.Plan(
        (WINDOWS_OBSERVED,), conformance.Budget(budget), rules=frozenset(rules), shrink=False
    )
    result = conformance.run(system, system.initialize(), plan)
    if result.findings or result.unselected:
        return None

    assert result.verdict == "conforms"
    return SUBJECTS.keys() & result.tested


def assert_listed_bugs_fail(listed_by):
    listed = listed_by(FullReplicator)

    assert listed is not None
    assert [rule for rule in sorted(listed) if listed_by(PLAIN_BUGS[rule]) is not None] == []
    return listed


@pytest.mark.long(keep=["without4-5"])
@pytest.mark.parametrize(
    ("without", "count"),
    [
        ((), 8),
        (("stored", "checkpoints"), 8),
        (("registry",), 8),
        (("stored", "states", "owners", "NodeCrash", "FailClusterResource"), 6),
        (("MoveClusterGroup", "NodeCrash"), 5),
    ],
)
def test_conform_on_an_adapter(without, count):
    listed = assert_listed_bugs_fail(
        lambda kind: listed_by_conform(Adapter(kind, without), rules=SUBJECTS)
    )

    assert len(listed) == count


@pytest.mark.parametrize("rule", SUBJECTS)
def test_one_program_for_a_selected_rule(rule):
    listed = assert_listed_bugs_fail(
        lambda kind: listed_by_conform(Adapter(kind, ["stored"]), 1, [rule])
    )

    assert rule in listed


@pytest.mark.long(keep=["no backups or faults"])
@pytest.mark.parametrize("subset", SUBSETS)
def test_conform_on_a_class(subset):
    listed = assert_listed_bugs_fail(
        lambda kind: listed_by_conform(Adapter(limited(kind, subset)).system)
    )

    assert listed >= {RuleID.INSTANCES, RuleID.CRYPTO_CONTAINERS}


@pytest.mark.long
@pytest.mark.parametrize(
    "subset",
    [
        "no backups or faults",
        "few methods",
        "all methods",
    ],
)
def test_the_machine(subset):
    def listed_by(kind):
        try:
            summary = machine_summary(
                create_system=limited(kind, subset), reading="windows-observed", examples=5
            )
        except RuleBroken:
            return None
        line = summary.partition("rules tested:")[2].splitlines()[0]
        return {rule for rule, subject in SUBJECTS.items() if subject in line}

    assert RuleID.CRYPTO_CONTAINERS in assert_listed_bugs_fail(listed_by)


BOX = "1\\\\Box"
BOTH_RUN = "online A; online B; set_value N1 App v a; set_value N2 App v b; wait"
ADD_KEYS = f"generate_keys N1 {BOX} k1; add_crypto_checkpoint A {BOX}; online A; move G N2"
SCRIPTS = [
    (f"{BOTH_RUN}; move G N2", RuleID.INSTANCES, True),
    (f"{BOTH_RUN}; offline A; move G N2; online A", RuleID.INSTANCES, True),
    (f"{BOTH_RUN}; offline B; move G N2", RuleID.INSTANCES, False),
    (f"{BOTH_RUN}; fail A; set_value N1 App v c; online A", RuleID.INSTANCES, False),
    (f"{BOTH_RUN}; offline A; set_value N1 App v c; online A", RuleID.RESTORE_BEFORE_ONLINE, False),
    (ADD_KEYS, RuleID.CRYPTO_CONTAINERS, True),
    (f"generate_keys N2 {BOX} k2; {ADD_KEYS}", RuleID.CRYPTO_CONTAINERS, False),
]


@pytest.mark.long(keep=["1-few methods"])
@pytest.mark.parametrize("subset", ["all methods", "few methods"])
@pytest.mark.parametrize(("script", "rule", "is_tested"), SCRIPTS, ids=range(len(SCRIPTS)))
def test_watch_and_check(script, rule, is_tested, subset, tmp_path):
    cluster = SmallCluster()(
        resources={"A": ["App"], "B": ["App"]},
        groups={"A": "G", "B": "H"},
        owners={"G": "N1", "H": "N2"},
        registry={},
    )

    def listed_by(kind):
        with closing(CheckpointOracle()) as oracle:
            system = oracle.watch(limited(kind, subset), cluster)
            try:
                for method, *arguments in map(str.split, script.split(";")):
                    getattr(system, method)(*arguments)
            except RuleBroken:
                return None
            path = tmp_path / "trace.jsonl"
            path.write_text(dump_trace(oracle.trace), "utf-8")
        (trace,) = clusckpt.check(path, reading="windows-observed").traces
        return SUBJECTS.keys() & trace.rests_on.rules

    assert (rule in assert_listed_bugs_fail(listed_by)) == is_tested
