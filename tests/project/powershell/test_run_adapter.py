"""Test that ClusterAdapter.ps1 follows the adapter protocol and leaves other objects alone."""

import json
from typing import Any

import msgspec
import pytest

from clusckpt.testkit.systems.rpc import encode_request
from clusckpt_spec.formats.adapter import ListSubkeysParams, ObserveParams, ResetParams
from clusckpt_spec.formats.cluster import (
    Cluster,
    Group,
)
from clusckpt_spec.formats.events import (
    ClusterResourceControl,
    CreateClusterResource,
    DeleteClusterResource,
    Event,
    FailClusterResource,
    MoveClusterGroup,
    NodeCrash,
    NodeJoin,
    OfflineClusterResource,
    OnlineClusterResource,
    RegCloseKey,
    RegCreateKeyEx,
    RegDeleteTree,
    RegDeleteValue,
    RegOpenKeyEx,
    RegSetValueEx,
)
from clusckpt_spec.formats.values import RawValue
from tests.support.model.drive import ADD, ADD_CRYPTO, DELETE, DELETE_CRYPTO, GET
from tests.support.powershell.adapter import ADAPTER, FOREIGN, HERE, KEY, REGISTRY, START, SUB
from tests.support.powershell.harness import RunResult, run

MANY = RawValue("REG_MULTI_SZ", "a\0b\0\0".encode("utf-16-le").hex())
NOTHING: dict[str, object] = {
    "states": {},
    "owners": {},
    "groups": {},
    "checkpoints": {},
    "registry": {},
}
"""An empty observation."""


def talk(
    *asked: Event | ObserveParams | ResetParams | ListSubkeysParams | str,
    here: Cluster = HERE,
    nodes: str = "",
    wildcards: bool = True,
) -> tuple[RunResult, list[Any]]:
    """Reset, send the requests and shut down. Return the final state and each result or error."""
    methods: dict[type, str] = {
        ObserveParams: "observe",
        ResetParams: "reset",
        ListSubkeysParams: "list_subkeys",
    }
    requests: list[tuple[str, Any]] = [
        (one, {}) if isinstance(one, str) else (methods.get(type(one), type(one).__name__), one)
        for one in (START, *asked, "shutdown")
    ]
    lines = [encode_request(at, *one).decode() for at, one in enumerate(requests)]
    left = run(
        ADAPTER.read_text(encoding="utf-8"),
        here,
        REGISTRY,
        online=("Name",),
        arguments={
            "AllowedRoots": [r"Software\Other,Software\Acme"],
            "Nodes": [nodes],
            "KeepState": True,
            "AllowNodeCrash": True,
        },
        wildcards=wildcards,
        given="".join(lines),
    )
    answers = [json.loads(line) for line in left.output.splitlines()]

    for tree in left.registry.values():
        for key in [key for key in tree if "ClusckptSaved" in key]:
            del tree[key]

    assert left.errors == ""
    assert [answer["id"] for answer in answers] == list(range(len(requests)))
    assert all(set(answer) - {"result", "error"} == {"jsonrpc", "id"} for answer in answers)
    assert answers[0].get("result", answers[0]) is None
    return left, [answer.get("result", answer.get("error")) for answer in answers[1:-1]]


@pytest.mark.long
def test_initialize_returns_identity_and_capabilities() -> None:
    _, (capabilities,) = talk("initialize")

    assert set(capabilities) == {
        "protocol",
        "implementation",
        "calls",
        "observes",
        "nodes",
        "platform",
    }
    assert (capabilities["nodes"], capabilities["platform"]) == (2, "x64")
    assert capabilities["protocol"] == "clusckpt-adapter/1"
    assert capabilities["implementation"]["name"] == "Windows failover cluster"
    assert capabilities["observes"] == ["states", "owners", "registry", "checkpoints", "groups"]


@pytest.mark.long(keep=["True"])
@pytest.mark.parametrize("wildcards", [True, False])
def test_value_follows_its_resource_to_another_node(*, wildcards: bool) -> None:
    """Names may contain wildcards, and the responses contain only what was requested."""
    wanted = ObserveParams(
        states=("R [1]", "Gone"),
        owners=("G [1]",),
        groups=("G [1]",),
        checkpoints=("R [1]",),
        registry={"N1": {KEY: ("", "Mode", "Many", "Number", "None"), r"Software\None": ("x",)}},
    )
    left, answers = talk(
        OnlineClusterResource("R [1]"),
        RegSetValueEx("N2", KEY, "Mode", "n\u00e9w"),
        RegSetValueEx("N2", KEY, "Many", MANY),
        MoveClusterGroup("G [1]", "N1"),
        wanted,
        wildcards=wildcards,
    )

    assert answers[:-1] == [{"returned": 0}] * 4
    assert answers[-1] == {
        "states": {"R [1]": "Online"},
        "owners": {"G [1]": "N1"},
        "groups": {"G [1]": "Online"},
        "checkpoints": {"R [1]": [KEY]},
        "registry": {
            "N1": {
                KEY: {
                    "": "default",
                    "Mode": "n\u00e9w",
                    "Many": msgspec.to_builtins(MANY),
                    "Number": 7,
                    "None": None,
                },
                r"Software\None": None,
            }
        },
    }
    assert left.registry["N1"][FOREIGN] == {"Kept": "yes"}
    assert left.resources["Name"].checkpoints == [FOREIGN]
    assert not any("WOW6432Node" in key for tree in left.registry.values() for key in tree)


def test_only_the_named_checkpoint_is_removed() -> None:
    """The removal does not prompt for confirmation."""
    left, answers = talk(
        ClusterResourceControl("R [1]", ADD, SUB),
        ClusterResourceControl("R [1]", ADD, SUB),
        ClusterResourceControl("R [1]", DELETE, KEY),
        ClusterResourceControl("R [1]", DELETE, KEY),
        ClusterResourceControl("R [1]", GET, output_size=4096),
    )

    assert [answer["returned"] for answer in answers] == [0, 183, 0, 2, 0]
    assert left.resources["R [1]"].checkpoints == [SUB]
    assert left.asked == []


NAMES = (
    "*",
    "?",
    "[a]",
    "a",
    ".*",
    "a|b",
    "(",
    "a/b",
    ".",
    "...",
    "'",
    '"',
    "a ",
    "$x",
    "ss",
    "\u00df",
)
NAMES += ("\u00e9", "e\u0301")


@pytest.mark.long
@pytest.mark.parametrize("wildcards", [True, False])
def test_checkpoint_names_are_literal(*, wildcards: bool) -> None:
    """Each removal takes exactly one checkpoint, whatever its name would match."""
    keys = [rf"{KEY}\{name}" for name in NAMES]
    listed = ObserveParams(checkpoints=("R [1]",))
    _, answers = talk(
        *(ClusterResourceControl("R [1]", ADD, key) for key in keys),
        *(step for key in keys for step in (ClusterResourceControl("R [1]", DELETE, key), listed)),
        ClusterResourceControl("R [1]", DELETE, r"Software\.*|.*"),
        listed,
        wildcards=wildcards,
    )
    remaining = [answer["checkpoints"]["R [1]"] for answer in answers[len(keys) + 1 :: 2]]

    assert remaining == [*([KEY, *keys[at + 1 :]] for at in range(len(keys))), [KEY]]
    assert answers[-2] == {"returned": 2}


@pytest.mark.long
def test_key_and_value_names_are_literal() -> None:
    """Deleting a missing key or value deletes nothing that its name would match."""
    kept = ("a", "ab", "ss", "\u00e9")
    missing = [name for name in NAMES if name not in kept]
    left, answers = talk(
        *(RegSetValueEx("N1", key, name, 1) for name in kept for key in (KEY, rf"{KEY}\{name}")),
        *(RegDeleteTree("N1", rf"{KEY}\{name}") for name in missing),
        *(RegDeleteValue("N1", KEY, name) for name in (*missing, "a\u200b")),
        ObserveParams(registry={"N1": {KEY: NAMES}}),
    )

    assert answers[2 * len(kept) : -1] == [{"returned": 2}] * (2 * len(missing) + 1)
    assert answers[-1]["registry"]["N1"][KEY] == {n: 1 if n in kept else None for n in NAMES}
    assert left.registry["N1"] == {
        **REGISTRY["N1"],
        KEY: dict.fromkeys(kept, 1),
        **{rf"{KEY}\{name}": {name: 1} for name in kept},
    }


def test_no_name_reaches_outside_the_allowed_roots() -> None:
    """A key that only resembles a root is rejected."""
    keys = [KEY + end for end in (" ", ".", "*", "/a", "/../Else", "\u200b")]
    keys += [r"Software\*", r"Software\Acm?", r"Software\[A]cme", "Software/Acme", "Software"]
    calls = [
        call
        for key in keys
        for call in (
            RegDeleteTree("N1", key),
            RegSetValueEx("N1", key, "a", 1),
            ClusterResourceControl("R [1]", ADD, key),
        )
    ]
    left, answers = talk(*calls)

    assert all("outside AllowedRoots" in answer["message"] for answer in answers)
    assert left.registry["N1"] == REGISTRY["N1"]


def test_key_container_is_removed_only_if_unambiguous() -> None:
    """Two containers of one provider have the same name, so neither is removed."""
    one, other, alone = r"1\P\One", r"1\P\Other", r"1\Q\Alone"
    left, answers = talk(
        *(ClusterResourceControl("R [1]", ADD_CRYPTO, text) for text in (one, other, alone)),
        ClusterResourceControl("R [1]", DELETE_CRYPTO, one),
        ClusterResourceControl("R [1]", DELETE_CRYPTO, r"1\Q\Else"),
        ClusterResourceControl("R [1]", DELETE_CRYPTO, alone),
    )
    refused = {
        "code": -32602,
        "message": "Remove-ClusterCheckpoint could remove another checkpoint",
    }

    assert answers == [{"returned": 0}] * 3 + [refused, refused, {"returned": 0}]
    assert left.resources["R [1]"].checkpoints == [KEY, one, other]


@pytest.mark.long
def test_registry_calls_use_the_view_and_return_a_status() -> None:
    left, answers = talk(
        RegCreateKeyEx("N1", SUB, "32"),
        RegSetValueEx("N1", SUB, "a", 0xFFFFFFFF, "32"),
        RegSetValueEx("N1", SUB, "b", "", "32"),
        RegDeleteValue("N1", SUB, "b", "32"),
        RegDeleteValue("N1", SUB, "b", "32"),
        RegOpenKeyEx("N2", KEY),
        RegCloseKey("N2", KEY),
        RegDeleteTree("N2", KEY),
        RegDeleteTree("N2", KEY),
    )

    assert [answer["returned"] for answer in answers] == [0, 0, 0, 0, 2, 0, 0, 0, 2]
    assert left.registry == {
        "N1": {r"Software\WOW6432Node\Acme\Sub": {"a": -1}, FOREIGN: {"Kept": "yes"}},
        "N2": {FOREIGN: {"Kept": "yes"}},
    }


@pytest.mark.long
def test_resource_is_created_failed_stopped_and_deleted() -> None:
    """After deletion, the resource is omitted or reported as not found."""
    _, answers = talk(
        CreateClusterResource("New", "G [1]"),
        OnlineClusterResource("New"),
        FailClusterResource("New"),
        OfflineClusterResource("New"),
        DeleteClusterResource("New"),
        ObserveParams(states=("New",)),
        OnlineClusterResource("New"),
    )

    assert answers == [{"returned": 0}] * 5 + [NOTHING, {"returned": 5007}]


@pytest.mark.long
def test_crashed_node_fails_over_and_rejoins() -> None:
    """Its groups come online elsewhere. The node that the adapter queries must stay up."""
    left, answers = talk(
        OnlineClusterResource("R [1]"), NodeCrash("N2"), NodeCrash("N1"), NodeJoin("N2")
    )

    assert answers[0] == {"returned": 0}
    assert answers[1] == answers[3] == {"returned": None}
    assert answers[2]["code"] == -32602
    assert left.nodes == {"N1": "Up", "N2": "Up"}
    assert left.groups["G [1]"].owner == "N1"


@pytest.mark.long
def test_all_nodes_are_up_after_a_reset() -> None:
    """A crashed node rejoins before the cluster is set up again."""
    left, answers = talk(NodeCrash("N2"), START)

    assert answers == [{"returned": None}, None]
    assert left.nodes == {"N1": "Up", "N2": "Up"}
    assert left.groups["G [1]"].owner == "N2"


@pytest.mark.long
def test_a_subkey_that_is_named_like_a_node_keeps_its_name() -> None:
    write = RegSetValueEx("N2", rf"{KEY}\N1", "Mode", "new")
    _, answers = talk(write, ListSubkeysParams("N2", KEY), nodes="N2,N1")

    assert answers[-1] == ["N1"]


@pytest.mark.long
def test_real_node_names_are_not_exposed() -> None:
    """The test kit never sees the cluster's own node names."""
    left, answers = talk(
        MoveClusterGroup("G [1]", "N1"),
        ObserveParams(owners=("G [1]",), registry={"N2": {KEY: ("Mode",)}}),
        here=msgspec.structs.replace(
            HERE, nodes=("SQL-A", "SQL-B"), groups=(Group("Cluster Group"),)
        ),
        nodes="SQL-B,SQL-A",
    )
    seen = {"owners": {"G [1]": "N1"}, "registry": {"N2": {KEY: {"Mode": "old"}}}}

    assert answers == [{"returned": 0}, NOTHING | seen]
    assert left.groups["G [1]"].owner == "SQL-B"


def test_foreign_objects_and_unsupported_calls_are_refused() -> None:
    """Other keys and groups are left unchanged, and unsupported calls are reported as such."""
    cluster = msgspec.structs.replace(START.cluster, nodes=("N1", "N2", "N3"))
    left, answers = talk(
        RegSetValueEx("N1", FOREIGN, "Kept", "no"),
        OfflineClusterResource("Name"),
        ClusterResourceControl("R [1]", GET, output_size=0),
        "Nonsense",
        ResetParams(cluster),
    )

    assert answers == [
        {
            "code": -32602,
            "message": f"the key {FOREIGN} is outside AllowedRoots",
        },
        {"code": -32000, "message": "the group Cluster Group was not created by this adapter"},
        {"code": -32602, "message": "the cmdlets have no equivalent of output_size"},
        {"code": -32601, "message": "unknown method Nonsense"},
        {"code": -32602, "message": "the requested nodes differ from the cluster's nodes: N1 N2"},
    ]
    assert left.registry["N1"][FOREIGN] == {"Kept": "yes"}
    assert left.resources["Name"].state == "Online"
