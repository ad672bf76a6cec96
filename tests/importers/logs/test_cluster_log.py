"""Test the cluster log reader on published, truncated, mixed and damaged logs."""

from datetime import UTC, datetime
from io import BytesIO

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.importers.facts import (
    Facts,
    GroupFacts,
    ResourceFacts,
    Sighting,
    SightingKind,
    Unread,
)
from clusckpt.importers.logs.cluster_log import CLUSTER_LOG, read_log
from clusckpt.importers.reader import FileContents
from tests.support.messages import assert_facts
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "cluster-output/exports/logs"
KEY = r"System\CurrentControlSet\Services\MSExchangeDSAccess\Instance0"
STAMP = "000006a8.00000fa0::2005/04/27-09:54:13.085"
BEGUN = (
    rf"{STAMP} INFO [CP] CppRegNotifyThread checkpointing key Software\Acme to id 3 due to timer"
)
WRITTEN = rf"{STAMP} INFO [Qfs] QfsRegSaveKey C:\Temp\CLS77.tmp, status 0"
FAILED = f"{STAMP} WARN [CP] CppCheckpoint failed to get registry databas"


def _read(*lines: str) -> Facts:
    return read_log(BytesIO("\n".join(lines).encode()), "cluster.log")


def test_failed_save_in_kb897666_is_read() -> None:
    """KB897666: the save of checkpoint 3 fails with 1018, which event 1080 also reports."""
    facts = CLUSTER_LOG.read(
        FileContents("a.log", (DATA / "clusterlog-2003-kb897666.txt").read_bytes())
    )
    when = datetime(2005, 4, 27, 9, 54, 13, 85000, tzinfo=UTC)
    kind = SightingKind.NOT_SAVED

    assert facts.sightings == (
        Sighting(kind, line=3, status=1018, event=1080),
        Sighting(kind, line=9, at=when, last=when, about=KEY, id=3, status=1018),
    )


def test_names_are_read_from_resource_kit_log() -> None:
    """The lines from the Resource Kit name the cluster, a group and the group's resources."""
    with (DATA / "clusterlog-2000-format.txt").open("rb") as stream:
        facts = read_log(stream, "cluster.log")
    group = "254ef0e7-1937-11d3-b3fe-00a0c986aa14"

    assert facts.cluster == "CLUSTER1"
    assert facts.groups == (GroupFacts("Disk Group 1", group),)
    assert facts.resources == (
        ResourceFacts(id="254ef0e8-1937-11d3-b3fe-00a0c986aa14", group=group),
        ResourceFacts("Cluster IP Address", "254ef0e5-1937-11d3-b3fe-00a0c986aa14"),
    )
    assert [one.line for one in facts.unread] == [1]


@pytest.mark.parametrize(
    ("lines", "kind"),
    [
        ((BEGUN, WRITTEN), SightingKind.SAVED),
        ((BEGUN, FAILED), SightingKind.NOT_SAVED),
        ((BEGUN, WRITTEN, FAILED), SightingKind.NOT_SAVED),
        ((BEGUN, WRITTEN.replace("status 0", "status 5")), SightingKind.NOT_SAVED),
    ],
)
def test_save_outcome_is_inferred_from_later_lines(
    lines: tuple[str, ...], kind: SightingKind
) -> None:
    """A save succeeded if its key was written and nothing failed after that."""
    (sighting,) = _read(*lines).sightings

    assert (sighting.kind, sighting.about, sighting.id) == (kind, r"Software\Acme", 3)


def test_other_threads_do_not_affect_save_outcome() -> None:
    other = WRITTEN.replace("00000fa0", "00000fb0")

    assert _read(BEGUN, other, FAILED).sightings[0].kind is SightingKind.NOT_SAVED
    assert _read(BEGUN, other).sightings == ()


def test_unfinished_save_is_reported() -> None:
    assert _read(BEGUN).unread == (
        Unread(1, BEGUN.split("[CP] ")[1], "the log does not show whether this save succeeded"),
    )


def test_repeated_saves_are_merged_and_counted() -> None:
    """Repeats are counted until the log has a different entry for the key."""
    facts = _read(*[BEGUN, FAILED] * 50, BEGUN, WRITTEN, BEGUN, FAILED)
    told = [(sighting.kind.value, sighting.times, sighting.line) for sighting in facts.sightings]

    assert told == [("not saved", 50, 1), ("saved", 1, 101), ("not saved", 1, 103)]


def test_wrapped_lines_continue_their_entry() -> None:
    wrapped = BEGUN.replace(" to id 3 ", "\nto id 3 ")

    assert _read(wrapped, WRITTEN).sightings[0].about == r"Software\Acme"


def test_missing_key_is_read_from_sql_server_error() -> None:
    """After a bad checkpoint, the SQL Server resource logs the name of the missing key."""
    key = r"Software\Microsoft\Microsoft SQL Server\MSSQL10.I03\Replication"
    text = (
        "[sqsrvres] GetRegKeyAccessMask: Could not get registry access mask for registry key "
        f"{key} (status 2))."
    )
    (sighting,) = _read(f"{STAMP} ERR   SQL Server <SQL Server (I03)>: {text}").sightings

    assert (sighting.kind, sighting.about) == (SightingKind.NOT_FOUND, key)


def test_unrecognized_lines_are_counted() -> None:
    """The report shows the first unrecognized line and the number of others."""
    facts = _read("a", "", "b", "c", WRITTEN)

    (unread,) = facts.unread
    assert unread == Unread(1, "a", unread.reason)
    assert_facts(unread.reason, "not part of a log entry", "2 more")


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be"])
def test_service_and_powershell_encodings_are_read(encoding: str) -> None:
    """Logs are read as the cluster service and as Windows PowerShell write them."""
    raw = f"{BEGUN}\r\n{FAILED}\r\n".encode(encoding)

    assert CLUSTER_LOG.recognises(FileContents("a.log", raw))
    assert len(CLUSTER_LOG.read(FileContents("a.log", raw)).sightings) == 1


def test_name_in_unknown_code_page_is_omitted() -> None:
    name = "Name for Group 254ef0e7-1937-11d3-b3fe-00a0c986aa14 is 'Büro'."
    raw = f"{STAMP} INFO [FM] {name}".encode("cp1252")
    facts = read_log(BytesIO(raw), "cluster.log")

    assert facts.groups == ()
    assert [one.reason for one in facts.unread] == [
        "characters that are invalid in the file's encoding"
    ]


def test_oversized_line_is_reported_and_skipped() -> None:
    facts = _read(f"{STAMP} INFO [CP] {'x' * 3_000_000}", BEGUN, FAILED)

    assert [(one.line, one.reason) for one in facts.unread] == [
        (1, "a line of 32768 characters or more")
    ]
    assert len(facts.sightings) == 1


@pytest.mark.parametrize("raw", [b"", b"\n\n", b"\x00\xff" * 500, b"just text"])
def test_file_without_log_entries_is_rejected(raw: bytes) -> None:
    assert not CLUSTER_LOG.recognises(FileContents("a.log", raw))
    with pytest.raises(UnusableInput) as refused:
        CLUSTER_LOG.read(FileContents("a.log", raw))

    error = refused.value
    assert error.place == "a.log"
    assert_facts(error.came, "no cluster log lines", "event log")
    assert_facts(error.allowed, "378.380::1999/06/09-18:00:46.615 [INIT]", "Event ID: 1024")
    assert_facts(error.advice, "Get-ClusterLog", "event log as XML")
