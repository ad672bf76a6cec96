"""Valid fields of a control code in a trace, and the errors for invalid ones."""

import json

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.files.traces.trace_checks import ClusterNames
from clusckpt.files.traces.trace_line import parse_line
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
from clusckpt_spec.formats.events import ClusterResourceControl

NAMES = ClusterNames.of(
    Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G", "N1"),), (Resource("R", "G"),))
)
LINE = {"call": "ClusterResourceControl", "resource": "R", "code": 16777385}


def parsed(**fields: object) -> object:
    """The event of a line with these fields."""
    return parse_line(json.dumps(LINE | fields), "a.jsonl", 2, NAMES).event


def test_every_field_is_read() -> None:
    """The line sets every field of a call."""
    fields = {
        "input_bytes": "4100",
        "output_size": 30,
        "output_null": False,
        "host_node": "n2",
        "access": "Read",
        "caller": "32",
        "server": "read-only",
    }

    assert parsed(**fields) == ClusterResourceControl("R", LINE["code"], **fields)  # type: ignore[arg-type]


DIGITS = "two hexadecimal digits for each byte"
COMPLETE = "check for a missing or extra digit"
NUMBER = "an integer from 0 to 4294967295 or null"
CORRECT = "correct the value; see docs/reference/formats.md for the format"


@pytest.mark.parametrize(
    ("fields", "came", "allowed", "advice"),
    [
        ({"output_size": -1}, "invalid value -1 at output_size", NUMBER, CORRECT),
        (
            {"input_bytes": "4g"},
            'invalid value "4g" at input_bytes',
            "text that matches ^[0-9A-Fa-f]*$ or null",
            CORRECT,
        ),
        ({"input_bytes": "410"}, 'invalid hexadecimal data "410" at input_bytes', DIGITS, COMPLETE),
        (
            {"input": "A", "input_bytes": "4100"},
            'both "input" and "input_bytes" in one control call at input_bytes',
            "either the string or the bytes of the input buffer",
            "remove one of the two fields",
        ),
        (
            {"host_node": "N3"},
            'unknown node "N3" at host_node',
            'a node of the cluster: "N1", "N2"',
            "correct the name, or add the node to the cluster",
        ),
        ({"access": "Write"}, 'invalid value "Write" at access', '"All", "Read"', CORRECT),
        (
            {"observed": {"bytes_returned": -2}},
            "invalid value -2 at observed.bytes_returned",
            NUMBER,
            CORRECT,
        ),
        (
            {"observed": {"output": "0"}},
            'invalid hexadecimal data "0" at observed.output',
            DIGITS,
            COMPLETE,
        ),
    ],
)
def test_invalid_fields_are_rejected(
    fields: dict[str, object], came: str, allowed: str, advice: str
) -> None:
    """The error gives the value, the allowed values and the next step."""
    with pytest.raises(UnusableInput) as raised:
        parsed(**fields)

    assert str(raised.value) == f"a.jsonl:2: got {came}; allowed: {allowed}; next: {advice}"
