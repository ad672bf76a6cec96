"""Tests of `CheckpointOracle`, the value of the `checkpoint_oracle` fixture."""

import ast
from collections.abc import Callable
from typing import get_args

import msgspec
import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.oracle import JudgementKind
from clusckpt.pytest_plugin.arguments import OBSERVATION_FIELDS
from clusckpt.pytest_plugin.oracle import CheckpointOracle, RuleBroken
from clusckpt.testkit.systems.small_cluster import EXAMPLES, SmallCluster
from clusckpt_spec.formats.events import AnyEvent, NodeCrash, OnlineClusterResource, RegSetValueEx
from clusckpt_spec.formats.trace import Observation
from clusckpt_spec.readings import MSCS_PAGE, WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID, UnknownRule

KEY = "Software\\Acme"
OLD = {"SQL": {KEY: {KEY: {"Port": 1}}}}
CHANGE = RegSetValueEx("N1", KEY, "Port", 2)
OFFLINE = Observation(states={"SQL": "Offline"})


@pytest.fixture
def oracle() -> CheckpointOracle:
    """An oracle for the `mscs-page` reading, with the resource online."""
    made = CheckpointOracle([MSCS_PAGE])
    made.begin(SmallCluster())
    made.saw(OnlineClusterResource("SQL"), returned="ERROR_SUCCESS", states={"SQL": "Online"})
    return made


def test_violation_raises_rule_broken_immediately(oracle: CheckpointOracle) -> None:
    """The exception has the rule and the counterexample, and `check` raises it again."""
    with pytest.raises(
        RuleBroken, match="CKPT-CAPTURE-ONLINE is violated under mscs-page"
    ) as broken:
        oracle.saw(CHANGE, returned=0, stored=OLD)
    text = str(broken.value)

    assert broken.value.rule is RuleID.CAPTURE_ONLINE
    assert " 2. On N1 a process writes Software\\Acme\\Port = 2 (RegSetValueEx)" in text
    assert f"got      stored copy of {KEY} of SQL, key {KEY}: Port = 1" in text
    assert f"allowed  stored copy of {KEY} of SQL, key {KEY}: Port = 2" in text
    assert "cause    no capture stored the new tree in time (CKPT-CAPTURE-ONLINE)" in text
    with pytest.raises(RuleBroken):
        oracle.check()


def test_valid_observation_conforms(oracle: CheckpointOracle) -> None:
    """A change with an up-to-date stored copy violates no rule."""
    oracle.saw(CHANGE, returned=0, stored={"SQL": {KEY: {KEY: {"Port": 2}}}})

    assert oracle.judgement.kind is JudgementKind.CONFORMS
    assert not oracle.is_broken


def test_trace_passes_if_any_selected_reading_allows_it() -> None:
    """A violation requires every reading to reject the trace."""
    oracle = CheckpointOracle([MSCS_PAGE, WINDOWS_OBSERVED])
    oracle.begin(SmallCluster())
    oracle.saw("OnlineClusterResource", resource="SQL", returned=0)
    oracle.saw(CHANGE, stored=OLD)

    assert oracle.judgement.consistent == ("windows-observed",)
    assert "windows-observed" in oracle.consistent_readings
    assert "mscs-page" not in oracle.consistent_readings


def test_breaks_accepts_the_expected_violation(oracle: CheckpointOracle) -> None:
    """A later `check` does not raise it again."""
    with oracle.breaks("CKPT-CAPTURE-ONLINE"):
        oracle.saw(CHANGE, returned=0, stored=OLD)

    oracle.check()
    assert oracle.is_broken


def test_breaks_fails_without_the_expected_violation(oracle: CheckpointOracle) -> None:
    """The block fails if no rule is violated, or if a different one is."""
    with (
        pytest.raises(AssertionError, match="expected a violation of CKPT-CAPTURE-ONLINE, but"),
        oracle.breaks("CKPT-CAPTURE-ONLINE"),
    ):
        oracle.saw(CHANGE, returned=0)
    with pytest.raises(UnknownRule, match="unknown rule ID 'None'"), oracle.breaks(None):
        pass
    with pytest.raises(RuleBroken), oracle.breaks("CKPT-IN-BACKUP"):
        oracle.saw(CHANGE, returned=0, stored=OLD)


def test_each_trace_gets_its_own_verdict(oracle: CheckpointOracle) -> None:
    oracle.saw("Observe", registry={"N1": {KEY: {"Port": 1}}})
    oracle.begin(SmallCluster())
    (kind, rules), (other, none) = oracle.verdicts()

    assert (kind, other) == (JudgementKind.CONFORMS, JudgementKind.CONFORMS)
    assert RuleID.ONLINE_STATES in rules
    assert none == ()


def test_begin_raises_the_violation_of_the_previous_trace(oracle: CheckpointOracle) -> None:
    """Starting a new trace does not hide a violation."""
    with pytest.raises(RuleBroken):
        oracle.saw(CHANGE, returned=0, stored=OLD)

    with pytest.raises(RuleBroken):
        oracle.begin(SmallCluster())


@pytest.mark.parametrize(
    ("tell", "message"),
    [
        (lambda one: one.saw("OnlineClusterResource", resource="Web"), 'unknown resource "Web"'),
        (lambda one: one.saw("OnlineResource", resource="SQL"), 'unknown call "OnlineResource"'),
        (lambda one: one.saw("NodeCrash", nod="N1"), 'got unknown field "nod"'),
        (lambda one: one.saw("NodeCrash", node="N1", returned="OK"), "OK"),
        (lambda one: one.saw("NodeCrash", node=b"N1"), "got invalid value b'N1' at node"),
        (lambda one: one.saw("NodeCrash", node="N1", states={"SQL": "Up"}), "Up"),
        (lambda one: one.begin(SmallCluster()(owners={"G": "N9"})), 'unknown node "N9"'),
        (
            lambda one: one.begin(SmallCluster()(resources={"R": "Software"})),
            'got invalid value "Software" at resources.R; allowed: a list; ',
        ),
        (lambda one: one.begin(SmallCluster()(nodes=(1, 2))), "got invalid value 1 at nodes[0]"),
        (lambda one: one.begin(SmallCluster()(nodes=())), "nodes"),
        (
            lambda one: one.begin(SmallCluster(nodes="N1")),
            'got invalid value "N1" at nodes; allowed: a list; ',
        ),
        (
            lambda one: one.begin(7),
            "got invalid value 7; allowed: a Header; ",
        ),
        (lambda one: one.saw(NodeCrash), '\'>; allowed: an event such as NodeCrash("N1"), or '),
        (lambda one: one.saw(None), "got invalid value None; allowed: an event such as"),
        (lambda one: one.saw("NodeCrash", node="N1", state={}), 'did you mean "states"?'),
        (lambda one: one.saw("NodeCrash", node="N1", return_=0), 'did you mean "returned"?'),
        (lambda one: one.saw(NodeCrash("N1"), node="N2"), 'got duplicate field "node"'),
        (lambda one: one.saw(CHANGE, observed=OFFLINE, states={}), 'duplicate field "states"'),
        (
            lambda _: CheckpointOracle("mscs-page"),
            'got invalid value "mscs-page"; allowed: a list of readings',
        ),
        (lambda _: CheckpointOracle(MSCS_PAGE), "; allowed: a list of readings; next: use ["),
        (
            lambda _: CheckpointOracle([]),
            "got invalid value None; allowed: a list of readings; next: use [",
        ),
        (lambda _: CheckpointOracle(["mscs-page"]), 'next: use reading("mscs-page")'),
    ],
)
def test_invalid_event_is_rejected_without_a_violation(
    oracle: CheckpointOracle, tell: Callable[[CheckpointOracle], None], message: str
) -> None:
    """The error describes the problem and what is allowed."""
    with pytest.raises(UnusableInput) as refused:
        tell(oracle)

    assert message in str(refused.value)
    assert "; allowed: " in str(refused.value)
    assert not oracle.is_broken


def test_typed_objects_and_keywords_record_the_same_line(oracle: CheckpointOracle) -> None:
    seen = Observation(registry={"N1": {KEY: {"Port": 2}}})
    oracle.saw(CHANGE, returned=0, observed=seen)
    oracle.saw(
        "RegSetValueEx",
        node="N1",
        key=KEY,
        name="Port",
        value=2,
        returned=0,
        registry=seen.registry,
    )
    assert oracle.trace is not None
    _, first, second = oracle.trace.lines

    assert (first.event, first.returned, first.observed) == (CHANGE, 0, seen)
    assert (second.event, second.returned, second.observed) == (CHANGE, 0, seen)


def test_saw_before_begin_is_rejected() -> None:
    """The error says what to call first."""
    oracle = CheckpointOracle([MSCS_PAGE])

    with pytest.raises(UnusableInput, match="next: call begin"):
        oracle.saw("NodeCrash", node="N1")
    assert oracle.consistent_readings == ()
    assert oracle.text() == ""


def test_event_and_observation_field_names_are_disjoint() -> None:
    """This lets `saw` distinguish the fields of a call from those of an observation."""
    fields = {field for kind in get_args(AnyEvent) for field in kind.__struct_fields__}

    assert fields & {*OBSERVATION_FIELDS, "observed", "call", "returned"} == set()
    assert {"resource", "node"} <= fields


@pytest.mark.parametrize(
    ("field", "value", "refusal"),
    [
        ("nodes", "N1", 'got invalid value "N1" at nodes; allowed: a list'),
        (
            "resources",
            ["SQL"],
            "got invalid value (a list of length 1) at resources; allowed: an object",
        ),
        (
            "registry",
            {"N1": {KEY: 2.5}},
            f"got invalid value 2.5 at registry.N1.{KEY}; allowed: an object",
        ),
    ],
)
def test_cluster_field_of_the_wrong_type_is_rejected(
    field: str, value: object, refusal: str
) -> None:
    """The error is raised on construction and includes an example."""
    with pytest.raises(UnusableInput) as refused:
        SmallCluster()(**{field: value})

    advice = f"for example, use {field}={EXAMPLES[field]}"
    assert str(refused.value) == f"checkpoint_cluster: {refusal}; next: {advice}"


def test_every_cluster_field_has_a_valid_example() -> None:
    """`SmallCluster` accepts each example unchanged."""
    fields = {name: ast.literal_eval(example) for name, example in EXAMPLES.items()}

    assert msgspec.to_builtins(SmallCluster(**fields), builtin_types=()) == fields


def test_cluster_fields_appear_in_the_trace_header() -> None:
    """Groups, owners, registry and containers are copied unchanged."""
    cluster = SmallCluster(
        resources={"A": (), "B": (KEY,)},
        groups={"B": "GB"},
        owners={"GB": "N2"},
        registry={"N2": {KEY: {}}},
        containers={"N1": {"1\\\\Box": "keys"}},
    )
    header = cluster.header

    assert [(one.name, one.owner) for one in header.cluster.groups] == [("G", "N1"), ("GB", "N2")]
    assert [one.group for one in header.cluster.resources] == ["G", "GB"]
    assert header.registry == {"N2": {KEY: {}}}
    assert header.containers == {"N1": {"1\\\\Box": "keys"}}
