"""The responses documented in the adapter protocol reference match the reference model."""

import json
import re
from functools import cache
from io import BytesIO
from itertools import product
from typing import Any, get_args

import msgspec
import pytest
from msgspec.structs import replace

from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.process import event_parameters
from clusckpt.testkit.systems.rpc import serve
from clusckpt_spec.api.control_codes import ControlCode
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events as e
from clusckpt_spec.formats.adapter import Observable, ObserveParams, ResetParams
from clusckpt_spec.formats.events import AnyEvent, InternalEvent, TraceOnly
from clusckpt_spec.readings import KB174070, MSCS_PAGE, WINDOWS_OBSERVED, Reading
from tests.support.project import documents

PAGE = documents.page("reference/events.md")
ROWS = [
    [cell.strip() for cell in re.split(r"(?<!\\)\|", line)[1:-1]]
    for line in PAGE.splitlines()
    if line.startswith("| `")
]
CALLABLE = {
    one.__name__: one
    for one in get_args(AnyEvent)
    if one not in get_args(InternalEvent | TraceOnly)
}
READINGS = (MSCS_PAGE, KB174070, WINDOWS_OBSERVED)
FAILS = Status.UNSPECIFIED_FAILURE.value

KEY, GONE, NEW = "Software\\App", "Software\\Gone", "Software\\New"
BOX, NO_BOX = "1\\\\Box", "1\\\\None"
LONG = "x" * 300
START = {
    "cluster": {
        "format": "clusckpt-cluster/1",
        "nodes": ["N1", "N2"],
        "groups": [{"name": "G", "owner": "N1"}, {"name": "H", "owner": "N2"}],
        "resources": [
            {"name": "R", "group": "G", "registry_checkpoints": [{"key": KEY}]},
            {"name": "C", "group": "G", "crypto_checkpoints": [BOX]},
            {"name": "Below", "group": "G"},
            {"name": "Above", "group": "G", "dependencies": ["Below"]},
            {"name": "Bound", "group": "H", "possible_owners": ["N2"]},
        ],
    },
    "registry": {"N1": {KEY: {"v": 1}, NEW: {}, "Software\\Wow6432Node\\New": {}}},
    "containers": {"N1": {BOX: "old", "1\\\\New": "old"}},
}

Before = tuple[AnyEvent, ...]
Situation = tuple[Before, AnyEvent, set[int]]

ONLINE, FAILURE = e.OnlineClusterResource("R"), e.FailClusterResource("R")
CRASH, CRASH_2 = e.NodeCrash("N1"), e.NodeCrash("N2")
ALL_DOWN: Before = (CRASH, CRASH_2)
DELETED: Before = (e.DeleteClusterResource("R"),)
LOCKED: Before = (e.RegSetKeySecurity("N1", KEY, writable=False),)
"""Under some readings a resource whose root cannot be restored fails, under others it does not."""

FULL, LOST = e.QuorumChange("full"), e.QuorumChange("lost")
BACKUP = e.BackupClusterDatabase("C:\\Backup")
RESTORE = e.RestoreClusterDatabase("C:\\Backup", "N1")

SITUATIONS: list[Situation] = [
    ((), e.RegCreateKeyEx("N1", f"{GONE}\\Sub"), {0}),
    ((), e.RegCreateKeyEx("N1", KEY), {0}),
    ((CRASH,), e.RegCreateKeyEx("N1", KEY), {0}),
    ((), e.RegCreateKeyEx("N1", LONG), {FAILS}),
    ((), e.RegSetValueEx("N1", f"{GONE}\\Sub", "v", 1), {0}),
    ((), e.RegSetValueEx("N1", KEY, "v", 1), {0}),
    (LOCKED, e.RegSetValueEx("N1", KEY, "v", 2), {0}),
    ((CRASH,), e.RegSetValueEx("N1", KEY, "v", 2), {0}),
    ((), e.RegSetValueEx("N1", LONG, "v", 1), {FAILS}),
    ((), e.RegDeleteValue("N1", KEY, "v"), {0}),
    ((), e.RegDeleteValue("N1", KEY, "w"), {2}),
    ((), e.RegDeleteValue("N1", GONE, "v"), {2}),
    ((), e.RegDeleteTree("N1", "Software"), {0}),
    ((), e.RegDeleteTree("N1", GONE), {2}),
    ((), e.CryptGenKey("N1", BOX, "new"), {0}),
    ((), e.CryptGenKey("N1", NO_BOX, "new"), {0}),
    ((), e.RegOpenKeyEx("N1", KEY), {0}),
    ((), e.RegOpenKeyEx("N1", GONE), {2}),
    ((e.RegOpenKeyEx("N1", KEY),), e.RegCloseKey("N1", KEY), {0}),
    ((), e.RegCloseKey("N1", GONE), {0}),
    ((), e.RegSetKeySecurity("N1", KEY, writable=False), {0}),
    ((), e.RegSetKeySecurity("N1", GONE, writable=False), {2}),
    ((), e.CryptSetProvParam("N1", BOX, writable=False), {0}),
    ((), e.CryptSetProvParam("N1", NO_BOX, writable=False), {Status.NTE_BAD_KEYSET}),
    ((), e.CreateClusterResource("New", "G"), {0}),
    ((), e.CreateClusterResource("r", "G"), {FAILS}),
    ((), ONLINE, {0, 997}),
    ((ONLINE,), ONLINE, {0, 997}),
    (LOCKED, ONLINE, {0, 997, FAILS}),
    ((ONLINE,), e.OfflineClusterResource("R"), {0, 997}),
    ((), e.OfflineClusterResource("R"), {0}),
    ((*LOCKED, ONLINE), e.OfflineClusterResource("R"), {0, 997, 5038}),
    ((FULL,), e.OfflineClusterResource("R"), {0, FAILS}),
    ((ONLINE,), FAILURE, {0}),
    ((), FAILURE, {FAILS}),
    ((), e.DeleteClusterResource("R"), {0}),
    ((ONLINE,), e.DeleteClusterResource("R"), {5019}),
    ((FULL,), e.DeleteClusterResource("R"), {0, FAILS}),
    ((), e.DeleteClusterResource("Below"), {5001}),
    ((ONLINE,), e.MoveClusterGroup("G"), {0, 997}),
    ((), e.MoveClusterGroup("G", "N1"), {0}),
    ((CRASH_2,), e.MoveClusterGroup("G", "N2"), {FAILS}),
    ((), e.MoveClusterGroup("H", "N1"), {FAILS}),
    ((), BACKUP, {0}),
    ((), e.BackupClusterDatabase("C:\\Backup\\Clusbackup.dat"), {267}),
    ((BACKUP, CRASH_2), RESTORE, {0}),
    ((BACKUP,), e.RestoreClusterDatabase("C:\\Backup", "N1", force=True), {0}),
    ((BACKUP,), RESTORE, {5056}),
    ((BACKUP, LOST), RESTORE, {5086, FAILS}),
    ((CRASH_2,), RESTORE, {FAILS}),
    ((), CRASH, {0}),
    ((CRASH,), e.NodeJoin("N1"), {0}),
    ((), FULL, {0}),
    ((LOST,), e.QuorumChange("online"), {0}),
    ((), e.LoseStoredCopy("R", KEY), {0}),
    ((), e.RecreateCheckpoints("R"), {0}),
    ((FULL,), e.RecreateCheckpoints("R"), {FAILS}),
    ((), e.CaptureDelayPasses(), {0}),
]


def sent(
    code: str,
    given: str | None = None,
    resource: str = "R",
    *,
    size: int | None = None,
    null: bool = False,
) -> e.ClusterResourceControl:
    """A control code by its short name."""
    name = f"CLUSCTL_RESOURCE_{code}"
    return e.ClusterResourceControl(resource, name, given, output_size=size, output_null=null)


ADD = "ADD_REGISTRY_CHECKPOINT"
CODES: list[Situation] = [
    *(
        situation
        for code in (ADD, f"{ADD}_64BIT", f"{ADD}_32BIT")
        for situation in (
            ((), sent(code, NEW), {0}),
            ((sent(code, NEW),), sent(code, NEW.upper()), {183}),
            ((), sent(code, GONE), {FAILS}),
        )
    ),
    ((), sent(ADD, f"\\{NEW}"), {FAILS}),
    ((), sent(ADD, f"HKLM\\{NEW}"), {FAILS}),
    ((), sent(ADD), {FAILS}),
    ((), replace(sent(ADD, NEW), access="Read"), {FAILS}),
    ((), sent("DELETE_REGISTRY_CHECKPOINT", KEY), {0}),
    ((), sent("DELETE_REGISTRY_CHECKPOINT", GONE), {2}),
    ((), sent("DELETE_REGISTRY_CHECKPOINT"), {FAILS}),
    ((), sent("ADD_CRYPTO_CHECKPOINT", "1\\\\New"), {0}),
    ((), sent("ADD_CRYPTO_CHECKPOINT", NO_BOX), {Status.NTE_BAD_KEYSET}),
    (
        (e.CryptGenKey("N1", NO_BOX, "new", exportable=False),),
        sent("ADD_CRYPTO_CHECKPOINT", NO_BOX),
        {Status.NTE_BAD_KEY},
    ),
    ((), sent("ADD_CRYPTO_CHECKPOINT", BOX, "C"), {FAILS}),
    ((), sent("DELETE_CRYPTO_CHECKPOINT", BOX, "C"), {0}),
    ((), sent("DELETE_CRYPTO_CHECKPOINT", NO_BOX, "C"), {FAILS}),
    *(
        situation
        for code, resource in (
            ("GET_REGISTRY_CHECKPOINTS", "R"),
            ("GET_CRYPTO_CHECKPOINTS", "C"),
        )
        for situation in (
            ((), sent(code, resource=resource, size=4096), {0}),
            ((), sent(code, resource=resource, size=3), {234}),
            ((), sent(code, resource=resource, size=0, null=True), {0, 234}),
            ((), sent(code, resource=resource, size=9, null=True), {FAILS}),
        )
    ),
    ((), sent("ADD_CRYPTO_CHECKPOINT_EX", BOX), {0, 234, FAILS}),
    ((), sent("TYPE_GET_REGISTRY_CHECKPOINTS", size=4096), {0, FAILS}),
    ((), sent("TYPE_GET_CRYPTO_CHECKPOINTS", size=4096), {0, FAILS}),
]
REQUESTS = (
    sent(ADD, NEW),
    ONLINE,
    e.OfflineClusterResource("R"),
    FAILURE,
    e.DeleteClusterResource("R"),
    e.RecreateCheckpoints("R"),
)
"""What the cluster service is asked to do with a resource."""


def answered(
    before: Before, event: AnyEvent, reading: Reading = MSCS_PAGE, seed: int = 0
) -> dict[str, Any]:
    """Return the model's result for a call that follows some others."""
    asked = [("reset", START)]
    asked += [(type(one).__name__, event_parameters(one)) for one in (*before, event)]
    lines = [
        json.dumps({"jsonrpc": "2.0", "id": number, "method": method, "params": params})
        for number, (method, params) in enumerate(asked)
    ]
    responses = BytesIO()
    serve(ModelSystem(reading, seed=seed), BytesIO("\n".join(lines).encode()), responses)
    *first, last = map(json.loads, responses.getvalue().splitlines())

    assert [one for one in first if "error" in one] == []

    answer: dict[str, Any] = last
    return answer


@cache
def statuses(before: Before, event: AnyEvent) -> set[int]:
    """Return every status that the model returns, under each reading and six seeds."""
    answers = [
        answered(before, event, reading, seed)["result"]["returned"]
        for reading, seed in product(READINGS, range(6))
    ]
    return {Status[one].value for one in answers}


def row(name: str) -> list[str]:
    """The row of a table that begins with a name."""
    (found,) = [cells for cells in ROWS if cells[0] == f"`{name}`"]
    return found


def listed_statuses(cell: str) -> set[int]:
    """The statuses that a cell names, except that for a pending resource: an adapter has none."""
    named = re.sub(r" if [^;]*", "", cell)
    numbers = {int(one) for one in re.findall(r"\b\d+\b", named)} - {Status.ERROR_INVALID_STATE}
    return numbers | ({FAILS} if "fails" in named else set())


@pytest.mark.long(
    keep=[
        "before4-event4-expected4",
        "before3-event3-expected3",
        "before0-event0-expected0",
        "before90-event90-expected90",
    ]
)
@pytest.mark.parametrize(("before", "event", "expected"), [*SITUATIONS, *CODES])
def test_model_returns_the_documented_statuses(
    before: Before, event: AnyEvent, expected: set[int]
) -> None:
    """The model returns exactly these statuses in each situation."""
    assert statuses(before, event) == expected


@pytest.mark.parametrize("name", CALLABLE)
def test_every_call_is_documented(name: str) -> None:
    """A row has the parameters of its call, and the statuses of all situations."""
    _, parameters, does, returned = row(name)
    shown = [expected for _, event, expected in SITUATIONS if type(event).__name__ == name]

    assert tuple(re.findall(r"`(\w+)`", parameters)) == CALLABLE[name].__struct_fields__
    assert does
    assert listed_statuses(returned) == set().union(*shown)


@pytest.mark.parametrize("code", ControlCode)
def test_every_control_code_is_documented(code: ControlCode) -> None:
    """A row has the number of its code and the statuses of all situations."""
    _, number, does, returned = row(code.published_name)
    shown = [
        expected
        for _, event, expected in CODES
        if isinstance(event, e.ClusterResourceControl) and event.code == code.published_name
    ]

    assert int(number, 16) == code.value
    assert does
    assert listed_statuses(returned) == set().union(*shown)


@pytest.mark.parametrize("event", REQUESTS)
def test_requests_for_a_deleted_resource_return_5007(event: AnyEvent) -> None:
    assert statuses(DELETED, event) == {Status.ERROR_RESOURCE_NOT_FOUND}


@pytest.mark.parametrize(
    "event",
    [
        *REQUESTS,
        e.CreateClusterResource("New", "G"),
        e.MoveClusterGroup("G", "N2"),
        BACKUP,
        RESTORE,
    ],
)
def test_requests_fail_when_all_nodes_are_down(event: AnyEvent) -> None:
    assert statuses(ALL_DOWN, event) == {FAILS}


def test_stored_copy_is_observed_by_full_paths() -> None:
    """They begin with the root as it was added, in the 32-bit view as well."""
    system = ModelSystem(MSCS_PAGE)
    system.reset(msgspec.convert(START, ResetParams))
    system.call(e.RegSetValueEx("N1", f"{NEW}\\Sub", "v", 1, view="32"))
    system.call(sent(f"{ADD}_32BIT", NEW))
    seen = system.observe(ObserveParams(stored={"R": {NEW: {f"{NEW}\\Sub": ("v",)}}}))

    assert seen.stored == {"R": {NEW: {f"{NEW}\\Sub": {"v": 1}}}}


@pytest.mark.parametrize(
    ("before", "event", "code"),
    [
        ((), e.ClusterResourceControl("R", "CLUSCTL_RESOURCE_GET_NAME"), -32602),
        ((), e.NodeJoin("N1"), -32000),
        ((CRASH,), CRASH, -32000),
    ],
)
def test_unsupported_or_impossible_call_is_a_protocol_error(
    before: Before, event: AnyEvent, code: int
) -> None:
    """An unrelated control code or an event that already happened has no status."""
    assert answered(before, event)["error"]["code"] == code


def test_documented_status_names_match_their_numbers() -> None:
    """Exactly the status numbers in the tables are listed, each with its name."""
    found = re.findall(r"^\| (\d+) \| `(\w+)` \|$", PAGE, re.MULTILINE)
    names = {int(number): name for number, name in found}
    used = set().union(*(expected for _, _, expected in (*SITUATIONS, *CODES))) - {FAILS}

    assert {number: Status(number).name for number in names} == names
    assert set(names) == used | {Status.ERROR_RESOURCE_NOT_FOUND, Status.ERROR_INVALID_STATE}


def test_every_part_of_an_observation_is_described() -> None:
    assert set(get_args(Observable)) == set(ObserveParams.__struct_fields__)
    assert [part for part in get_args(Observable) if len(row(part)) != 2] == []
