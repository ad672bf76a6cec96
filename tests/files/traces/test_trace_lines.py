"""A trace line is parsed into an event, a return code and an observation."""

import json

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.files.traces.trace_checks import ClusterNames
from clusckpt.files.traces.trace_line import LINE_CALLS, parse_line, status_number
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.cluster import Cluster, Group, Resource
from clusckpt_spec.formats.events import (
    CreateClusterResource,
    NodeCrash,
    OnlineClusterResource,
    RegSetValueEx,
)
from clusckpt_spec.formats.trace import Observation, TraceLine
from clusckpt_spec.formats.values import RawValue

NAMES = ClusterNames.of(
    Cluster("clusckpt-cluster/1", ("N1", "N2"), (Group("G", "N1"),), (Resource("R", "G"),))
)
SEE = "see docs/reference/formats.md for the format"
ALL_CALLS = (
    "one of RegCreateKeyEx, RegSetValueEx, RegDeleteValue, RegDeleteTree, CryptGenKey, "
    "RegOpenKeyEx, RegCloseKey, RegSetKeySecurity, CryptSetProvParam, ClusterResourceControl, "
    "CreateClusterResource, OnlineClusterResource, OfflineClusterResource, FailClusterResource, "
    "DeleteClusterResource, MoveClusterGroup, BackupClusterDatabase, RestoreClusterDatabase, "
    "NodeCrash, NodeJoin, QuorumChange, LoseStoredCopy, RecreateCheckpoints, CaptureDelayPasses, "
    "Observe, Alive, Died, "
    "FailoverClusterGroup, FailbackClusterGroup, BringOnline, RestoreCheckpoint, DllOnline, "
    "DllOffline, DllTerminate, CaptureCheckpoint, DropStoredCopies, TakeSnapshot, StoreSnapshot, "
    "TakeOffline, Started, Stopped"
)


def message_of(text: str) -> str:
    """Parse an invalid line as the fifth of its file, and return the error message."""
    with pytest.raises(UnusableInput) as refused:
        parse_line(text, "a.jsonl", 5, NAMES)
    return str(refused.value)


def crash(**fields: object) -> str:
    """Write a line with an event and further fields."""
    return json.dumps({"call": "NodeCrash", "node": "N1"} | fields)


def test_status_and_observation_are_optional() -> None:
    assert parse_line(crash(), "a.jsonl", 5, NAMES) == TraceLine(5, NodeCrash("N1"))


def test_event_status_and_observation_are_parsed() -> None:
    line = json.dumps(
        {
            "call": "RegSetValueEx",
            "node": "N1",
            "key": "Software",
            "name": "Seal",
            "value": {"type": "REG_BINARY", "hex": "00"},
            "returned": "ERROR_SUCCESS",
            "observed": {"states": {"R": "Online"}},
        }
    )

    assert parse_line(line, "a.jsonl", 5, NAMES) == TraceLine(
        5,
        RegSetValueEx("N1", "Software", "Seal", RawValue("REG_BINARY", "00")),
        "ERROR_SUCCESS",
        Observation(states={"R": "Online"}),
    )


def test_null_field_is_treated_as_absent() -> None:
    assert parse_line(crash(returned=None, observed=None), "a.jsonl", 5, NAMES) == TraceLine(
        5, NodeCrash("N1")
    )


@pytest.mark.parametrize("returned", [0, 183, -1, 2**32 - 1, -(2**31), "NTE_BAD_KEY"])
def test_status_is_kept_as_written(returned: int | str) -> None:
    """A status is a 32-bit number or a known name."""
    assert parse_line(crash(returned=returned), "a.jsonl", 5, NAMES).returned == returned


@pytest.mark.parametrize("returned", [2**32, -(2**31) - 1, True, 1.5, [], "ERROR_UNKNOWN", ""])
def test_invalid_status_error_lists_valid_names(returned: object) -> None:
    message = message_of(crash(returned=returned))

    assert message.startswith("a.jsonl:5: got ")
    assert (
        "at returned; allowed: a 32-bit status code, or one of "
        + ", ".join(Status.__members__)
        + "; next: use"
    ) in message


def test_misspelled_status_gets_a_suggestion() -> None:
    message = message_of(crash(returned="ERROR_ALREADY_EXIST"))

    assert message.endswith('; next: did you mean "ERROR_ALREADY_EXISTS"?')


def test_status_name_and_number_are_equivalent() -> None:
    assert status_number("NTE_BAD_KEYSET") == 0x80090016
    assert status_number(-1) == status_number("UNSPECIFIED_FAILURE") == -1
    assert status_number(-2147024891) == status_number(2147942405) == 0x80070005
    assert status_number(-1) == status_number(0xFFFFFFFF)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (
            "[]",
            f"invalid value (a list of length 0); allowed: one JSON object per line; next: {SEE}",
        ),
        (
            "{}",
            f'missing field "call"; allowed: {ALL_CALLS}; next: {SEE}',
        ),
        (
            '{"call": "OnlineClusterResourse", "resource": "R"}',
            (
                f'unknown call "OnlineClusterResourse" at call; allowed: {ALL_CALLS}; next: did '
                'you mean "OnlineClusterResource"?'
            ),
        ),
        (
            '{"call": ["NodeCrash"]}',
            f"invalid value (a list of length 1) at call; allowed: {ALL_CALLS}; next: {SEE}",
        ),
        (
            '{"call": "NodeCrash"}',
            (
                'missing field "node"; allowed: an object with the fields "call", "node"; next: '
                f"add the field; {SEE}"
            ),
        ),
        (
            crash(group="G"),
            (
                'unknown field "group" at group; allowed: the fields "call", "node"; next: remove '
                f"the field; {SEE}"
            ),
        ),
        (
            crash(node=1),
            (
                "invalid value 1 at node; allowed: text; next: put the value in double quotes; "
                "unquoted numbers, yes and no are not read as text"
            ),
        ),
        (
            crash(node="N3"),
            (
                'unknown node "N3" at node; allowed: a node of the cluster: "N1", "N2"; next: '
                "correct the name, or add the node to the cluster"
            ),
        ),
        (
            crash(observed={"states": {"R": "Onlin"}}),
            (
                'unknown state "Onlin" at observed.states.R; allowed: "Initializing", "Online", '
                '"Offline", "Failed", "Pending", "OnlinePending", "OfflinePending"; next: did you '
                'mean "Online"?'
            ),
        ),
        (
            crash(observed={"registry": {"N1": {"Software": {"a": 1, "b": True}}}}),
            (
                "invalid value true at observed.registry.N1.Software.b; allowed: "
                'text or an integer from 0 to 4294967295 or an object with the fields "type", '
                f'"hex" or null; next: correct the value; {SEE}'
            ),
        ),
        (
            crash(observed=[]),
            (
                "invalid value (a list of length 0) at observed; allowed: an object; next: correct "
                f"the value; {SEE}"
            ),
        ),
    ],
)
def test_invalid_line_gets_a_complete_error(text: str, message: str) -> None:
    """Every error gives the file, line, input, what is allowed and the next step."""
    assert message_of(text) == f"a.jsonl:5: got {message}"


def test_created_resource_can_be_referenced() -> None:
    """The resource is known from the line that creates it onwards, in any case."""
    names = ClusterNames.of(
        Cluster("clusckpt-cluster/1", ("N1",), (Group("G", "N1"),), (Resource("R", "G"),))
    )
    create = {"call": "CreateClusterResource", "resource": "New", "group": "G"}
    online = json.dumps({"call": "OnlineClusterResource", "resource": "NEW"})
    with pytest.raises(UnusableInput, match="unknown resource"):
        parse_line(online, "a.jsonl", 2, names)
    observed = json.dumps(create | {"observed": {"states": {"New": "Offline"}}})

    assert parse_line(observed, "a.jsonl", 3, names).event == CreateClusterResource("New", "G")
    assert parse_line(online, "a.jsonl", 4, names).event == OnlineClusterResource("NEW")


def test_call_names_match_the_event_types() -> None:
    assert ", ".join(LINE_CALLS) == ALL_CALLS.removeprefix("one of ")
