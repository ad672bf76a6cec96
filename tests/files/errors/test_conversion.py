"""Data that does not match a structure gets a readable error with its exact location."""

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.conversion import to_struct
from clusckpt.files.syntax.locations import FileLine
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.trace import Header, Observation

SEE = "see docs/reference/formats.md for the format"
QUOTES = "put the value in double quotes; unquoted numbers, yes and no are not read as text"
VALUE = 'text or an integer from 0 to 4294967295 or an object with the fields "type", "hex" or null'


def cluster_with(**fields: object) -> dict[str, object]:
    """Return a plain cluster with some fields replaced."""
    plain: dict[str, object] = {
        "format": "clusckpt-cluster/1",
        "nodes": ["N1"],
        "groups": [{"name": "G"}],
        "resources": [],
    }
    return plain | fields


def message_of(content: object, kind: type) -> str:
    """Convert an invalid document and return the error message."""
    with pytest.raises(UnusableInput) as refused:
        to_struct(content, kind, FileLine("a"))
    return str(refused.value)


def test_valid_document_is_converted() -> None:
    assert to_struct(cluster_with(), Cluster, FileLine("a")).nodes == ("N1",)


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (
            [],
            (
                "got invalid value (a list of length 0); allowed: an object with the fields "
                f'"format", "nodes", "groups", "resources"; next: correct the value; {SEE}'
            ),
        ),
        (
            cluster_with(nodes="N1"),
            (
                'got invalid value "N1" at nodes; allowed: a list; next: put the value in square '
                "brackets to make it a list"
            ),
        ),
        (
            cluster_with(nodes=["N1", False]),
            f"got invalid value false at nodes[1]; allowed: text; next: {QUOTES}",
        ),
        (
            cluster_with(groups=[{"owner": "N1"}]),
            (
                'got missing field "name" at groups[0]; allowed: an object with the fields '
                f'"name"; next: add the field; {SEE}'
            ),
        ),
        (
            cluster_with(groups=[{"name": "G", "ownr": "N1"}]),
            (
                'got unknown field "ownr" at groups[0].ownr; allowed: the fields "name", "owner", '
                '"preferred_owners"; next: did you mean "owner"?'
            ),
        ),
        (
            cluster_with(**{"a` - at `$.nodes": 1}),
            (
                'got unknown field "a` - at `$.nodes" at a` - at `$.nodes; allowed: the fields '
                '"format", "nodes", "groups", "resources", "name", "platform", "not_known"; next: '
                f"remove the field; {SEE}"
            ),
        ),
        (
            cluster_with(**{"a` - at `$.nodes[9][...]": 1}),
            (
                'got unknown field "a` - at `$.nodes[9][...]" at a` - at `$.nodes[9][...]; '
                'allowed: the fields "format", "nodes", "groups", "resources", "name", '
                f'"platform", "not_known"; next: remove the field; {SEE}'
            ),
        ),
        (
            cluster_with(groups=[{"name": "G", "name`x": 1}]),
            (
                'got unknown field "name`x" at groups[0].name`x; allowed: the fields "name", '
                '"owner", "preferred_owners"; next: did you mean "name"?'
            ),
        ),
        (
            cluster_with(
                resources=[
                    {"name": "R", "group": "G", "registry_checkpoints": [{"key": "a"}] * 2},
                    {
                        "name": "Q",
                        "group": "G",
                        "registry_checkpoints": [{"key": "a"}, {"key": "b", "view": 32}],
                    },
                ]
            ),
            (
                "got invalid value 32 at resources[1].registry_checkpoints[1].view; allowed: "
                f'"32", "64", "native"; next: {QUOTES}'
            ),
        ),
    ],
)
def test_cluster_type_error_names_location_and_value(content: object, message: str) -> None:
    assert message_of(content, Cluster) == f"a: {message}"


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (
            {"states": {"A": "Online", "B": 3, "C": 4}},
            f"got invalid value 3 at states.B; allowed: text; next: {QUOTES}",
        ),
        (
            {"registry": {"N1": {"a": {"x": 1}, "b": {"x": 1, "y": []}}, "N2": {"a": {"z": 2.5}}}},
            (
                f"got invalid value (a list of length 0) at registry.N1.b.y; allowed: {VALUE}; "
                f"next: correct the value; {SEE}"
            ),
        ),
        (
            {"registry": {"N1": {"a": {"x": -1}}}},
            (
                f"got invalid value -1 at registry.N1.a.x; allowed: {VALUE}; next: correct the "
                f"value; {SEE}"
            ),
        ),
        (
            {"registry": {"N1": {"a": {"x": {"type": "REG_SZ"}}}}},
            (
                f'got missing field "hex" at registry.N1.a.x; allowed: {VALUE}; next: add the '
                f"field; {SEE}"
            ),
        ),
        (
            {"registry": {"N1": {"a": {"x": {"type": "REG_SZ", "hex": "", "size": 0}}}}},
            (
                'got unknown field "size" at registry.N1.a.x.size; allowed: the fields "type", '
                f'"hex"; next: remove the field; {SEE}'
            ),
        ),
        (
            {"stored": {"R": {"a]": {"b": {"c": "ok"}}, "a.b[0]": {"c": "no"}}}},
            (
                'got invalid value "no" at stored.R.a.b[0].c; allowed: an object or null; next: '
                f"correct the value; {SEE}"
            ),
        ),
        (
            {"checkpoints": {"R": ["a", 7]}},
            f"got invalid value 7 at checkpoints.R[1]; allowed: text; next: {QUOTES}",
        ),
    ],
)
def test_observation_type_error_names_the_entry(content: object, message: str) -> None:
    """The invalid entry of an object is located, although msgspec does not name it."""
    assert message_of(content, Observation) == f"a: {message}"


def test_invalid_entry_in_large_object_is_located() -> None:
    """The one wrong entry among a hundred thousand is found quickly."""
    states: dict[str, object] = {f"R{number}": "Online" for number in range(100_000)}
    states["R77777"] = None

    assert message_of({"states": states}, Observation).startswith(
        "a: got invalid value null at states.R77777;"
    )


def test_error_in_embedded_document_has_full_location() -> None:
    content = {
        "format": "clusckpt-trace/1",
        "cluster": cluster_with(),
        "registry": {"N1": {"Software": {"a": 1, "b": True}}},
    }

    assert message_of(content, Header).startswith(
        "a: got invalid value true at registry.N1.Software.b;"
    )
