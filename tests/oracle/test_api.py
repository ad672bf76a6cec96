"""The public functions reject invalid arguments with clear error messages."""

import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

import clusckpt
from clusckpt import KB174070_RULES as KB
from clusckpt import initial_state, load_cluster, load_trace, replay, rulebook, step
from clusckpt.examples import two_nodes
from clusckpt.files.errors import UnusableInput
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import (
    CreateClusterResource,
    MoveClusterGroup,
    NodeCrash,
    OnlineClusterResource,
    RegSetValueEx,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation, TraceLine
from clusckpt_spec.readings import KB174070, MSCS_PAGE, UnknownReading, reading

KEY = "Software\\Acme"
SEE = "see docs/reference/formats.md for the format"
VALUE = (
    "text or an integer from 0 to 4294967295 or a clusckpt_spec.formats.values.RawValue; "
    "next: use a RawValue for any other type, such as REG_QWORD"
)
NODE = 'a node of the cluster: "N1", "N2"; next: correct the name, or add the node to the cluster'
A_HEADER = (
    'a Header; next: use load_trace("trace.jsonl").header, checkpoint_cluster.header, or '
    'Header("clusckpt-trace/1", load_cluster("cluster.yaml"))'
)
A_LINE = 'TraceLine; next: use load_trace("trace.jsonl").lines or [TraceLine(2, event), ...]'
AN_EVENT = 'an event; next: use a class from clusckpt_spec.formats.events, such as NodeCrash("N1")'
A_STATE = "a ClusterState; next: create one with initial_state(header)"
PLAIN = "strings, numbers, lists and mappings; next: convert the value to one of these types"
NO_VALUE = (
    "a value that cannot be serialized "
    "(Encoding objects of type msgspec._core.StructMeta is unsupported)"
)
NO_NODE = 'got unknown node "N3"'
VIEW = '"32", "64", "native"; next: correct the argument'
FOR = "for the argument"

HEADER = Header(
    TRACE_FORMAT,
    Cluster(
        CLUSTER_FORMAT,
        ("N1", "N2"),
        (Group("G", owner="N1"),),
        (Resource("SQL", group="G", registry_checkpoints=(RegistryCheckpoint(KEY),)),),
    ),
    registry={"N1": {KEY: {"Port": 1}}},
)
STATE = two_nodes()
CHANGE = RegSetValueEx("N1", KEY, "Port", 2)
LOOKED_AT_N3 = Observation(registry={"N3": {}})


def rules(name: str) -> str:
    """Return the expected message for an argument that is not a rulebook."""
    return f'a rulebook, such as WINDOWS_OBSERVED_RULES; next: use rulebook(reading("{name}"))'


def a_reading(name: str) -> str:
    """Return the expected message for an argument that is not a reading."""
    such_as = "clusckpt_spec.readings.WINDOWS_OBSERVED"
    return f'a reading, such as {such_as}; next: use reading("{name}")'


def writing(value: object, view: str = "native") -> RegSetValueEx:
    """Return a registry write of an arbitrary value."""
    return RegSetValueEx("N1", KEY, "Port", value, view)


def header(**changed: object) -> Header:
    """Return the header with some fields replaced, possibly by values of the wrong type."""
    fields = {"cluster": HEADER.cluster, "registry": HEADER.registry} | changed
    return Header(TRACE_FORMAT, **fields)


@pytest.mark.parametrize(
    ("call", "came", "allowed"),
    [
        (lambda: step(7, CHANGE, KB), "step: got invalid value 7", A_STATE),
        (lambda: step(STATE, "NodeCrash"), 'step: got invalid value "NodeCrash"', AN_EVENT),
        (lambda: step(STATE, NodeCrash), f"step: got invalid value {NodeCrash}", AN_EVENT),
        (
            lambda: step(STATE, CHANGE, "mscs-page"),
            'step: got invalid value "mscs-page"',
            rules("mscs-page"),
        ),
        (
            lambda: step(STATE, CHANGE, "a.toml"),
            'step: got invalid value "a.toml"',
            rules("windows-observed"),
        ),
        (lambda: step(STATE, NodeCrash("N3")), f"step: {NO_NODE}", NODE),
        (lambda: step(STATE, MoveClusterGroup("GA", "N3")), f"step: {NO_NODE}", NODE),
        (lambda: step(STATE, writing(1.5)), f"step: got invalid value 1.5 {FOR} value", VALUE),
        (
            lambda: step(STATE, writing(value=True)),
            f"step: got invalid value True {FOR} value",
            VALUE,
        ),
        (lambda: step(STATE, writing(b"1")), f"step: got invalid value b'1' {FOR} value", VALUE),
        (lambda: step(STATE, writing(1, "x64")), f'step: got invalid value "x64" {FOR} view', VIEW),
        (lambda: step(STATE, writing(NodeCrash)), f"step: got {NO_VALUE}", PLAIN),
        (lambda: initial_state("a.yaml"), 'initial_state: got invalid value "a.yaml"', A_HEADER),
        (
            lambda: initial_state(header(registry={"N3": {}})),
            f"initial_state: {NO_NODE} at registry.N3",
            NODE,
        ),
        (
            lambda: initial_state(header(registry={"N1": {KEY: {"Port": 1.5}}})),
            f"initial_state: got invalid value 1.5 at registry.N1.{KEY}.Port",
            VALUE.replace("; next", " or bytes or a list of str; next"),
        ),
        (
            lambda: initial_state(header(cluster=Cluster(CLUSTER_FORMAT, "N1", (), ()))),
            'initial_state: got invalid value "N1" at cluster.nodes',
            "a list; next: put the value in square brackets to make it a list",
        ),
        (lambda: replay("a.jsonl", [], KB), 'replay: got invalid value "a.jsonl"', A_HEADER),
        (
            lambda: replay(HEADER, "a.jsonl", KB),
            'replay: got invalid value "a.jsonl"',
            f"a list of {A_LINE}",
        ),
        (lambda: replay(HEADER, [7], KB), "replay: got invalid value 7", f"a {A_LINE}"),
        (
            lambda: replay(HEADER, [TraceLine(2, "A")], KB),
            'replay: got invalid value "A"',
            AN_EVENT,
        ),
        (
            lambda: replay(HEADER, [TraceLine(3, NodeCrash("N3"))], KB),
            f"replay:3: {NO_NODE} at node",
            NODE,
        ),
        (
            lambda: replay(HEADER, [TraceLine(2, CHANGE, 0, LOOKED_AT_N3)], KB),
            f"replay:2: {NO_NODE} at observed.registry.N3",
            NODE,
        ),
        (
            lambda: replay(HEADER, [], "kb174070"),
            'replay: got invalid value "kb174070"',
            rules("kb174070"),
        ),
        (
            lambda: rulebook("mscs-pages"),
            'rulebook: got invalid value "mscs-pages"',
            a_reading("mscs-page"),
        ),
        (lambda: rulebook(None), "rulebook: got invalid value None", a_reading("windows-observed")),
    ],
)
def test_invalid_arguments_raise_unusable_input(
    call: Callable[[], object], came: str, allowed: str
) -> None:
    """The message has the invalid value and what is allowed."""
    with pytest.raises(UnusableInput) as refused:
        call()

    assert str(refused.value) == f"{came}; allowed: {allowed}"


def test_misplaced_reading_is_abbreviated_in_the_error() -> None:
    """A reading was passed where its rulebook or its name is expected."""
    with pytest.raises(UnusableInput) as no_rules:
        step(STATE, CHANGE, KB174070)
    with pytest.raises(UnknownReading) as no_name:
        reading(MSCS_PAGE)

    assert str(no_rules.value).startswith("step: got invalid value <Reading kb174070>")
    assert str(no_rules.value).endswith(f"; allowed: {rules('kb174070')}")
    assert str(no_name.value).startswith("unknown reading '<Reading mscs-page>")


def test_first_outcome_with_a_status_is_the_usual_one() -> None:
    """A released example takes the first success, although success may come before the end."""
    state = two_nodes()
    for event in (OnlineClusterResource("A"), MoveClusterGroup("GA", "N2")):
        outcomes = step(state, event)
        assert isinstance(outcomes, frozenset)
        waiting = next(each.state for each in outcomes if each.status == 997)
        state = next(each.state for each in outcomes if each.status == 0)

        assert (waiting.resource_state("A"), state.resource_state("A")) == (
            "OnlinePending",
            "Online",
        )
    assert sum(each.status == 0 for each in outcomes) > 1


def test_call_on_an_unknown_resource_returns_not_found() -> None:
    """It is a valid call with an error status, not an invalid argument."""
    (outcome,) = step(STATE, OnlineClusterResource("Web"))
    line = TraceLine(2, OnlineClusterResource("Web"), "ERROR_RESOURCE_NOT_FOUND")
    created = TraceLine(
        3, CreateClusterResource("Web", "G"), 0, Observation(states={"Web": "Offline"})
    )

    assert outcome.status.name == "ERROR_RESOURCE_NOT_FOUND"
    assert replay(HEADER, [line, created], KB).explained == 2


def test_a_key_may_begin_with_its_hive() -> None:
    """It is the same key as in files, and as without the hive."""
    outcomes = [step(STATE, RegSetValueEx("N1", hive + KEY, "Port", 1)) for hive in ("HKLM:\\", "")]

    assert outcomes[0] == outcomes[1]


def test_loaded_trace_and_cluster_work_with_the_api(tmp_path: Path) -> None:
    """The loaded values need no conversion."""
    trace, cluster = tmp_path / "trace.jsonl", tmp_path / "cluster.json"
    begin = '{"format": "clusckpt-cluster/1", "nodes": ["N1"], "groups": [], "resources": []}'
    cluster.write_text(begin, encoding="utf-8")
    crash = '{"call": "NodeCrash", "node": "N1"}'
    trace.write_text(f'{{"format": "clusckpt-trace/1", "cluster": {begin}}}\n{crash}\n', "utf-8")
    read = load_trace(trace)

    assert read.header.cluster == load_cluster(cluster)
    assert initial_state(read.header).nodes["N1"].up
    assert replay(read.header, read.lines, KB).explained == 1


def test_dir_lists_exactly_the_public_names() -> None:
    """This holds before any lazy import. Python suggests only names that have been imported."""
    program = "import clusckpt; print(*dir(clusckpt)); clusckpt.step; clusckpt.stepp"
    command = [sys.executable, "-c", program]
    ended = subprocess.run(command, capture_output=True, text=True, check=False, timeout=60)  # noqa: S603 - our own

    assert ended.stdout.split() == sorted(clusckpt.__all__)
    assert "has no attribute 'stepp'. Did you mean '.step'" in ended.stderr
