"""Test that XML and CSV event exports are read by event ID in any language."""

from datetime import UTC, datetime
from io import BytesIO

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.importers.facts import Facts, Sighting, SightingKind
from clusckpt.importers.logs import READERS
from clusckpt.importers.logs.event_csv import read_event_csv
from clusckpt.importers.logs.event_xml import read_event_xml
from clusckpt.importers.reader import FileContents
from tests.support.messages import assert_facts
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "cluster-output/exports/logs"
KEY_EVENT = (
    "<Event xmlns='http://schemas.microsoft.com/win/2004/08/events/event'><System>"
    "<Provider Name='Microsoft-Windows-FailoverClustering'/><EventID>1024</EventID>"
    "<Computer>N1</Computer></System>"
    "<EventData><Data>SQL</Data><Data>Software\\Acme</Data></EventData></Event>"
)
XML_HEADER = '<?xml version="1.0" encoding="utf-8"?>\n'


def _read(name: str) -> Facts:
    """Read a file by the one reader that recognises it."""
    contents = FileContents(name, (DATA / name).read_bytes())
    (reader,) = (reader for reader in READERS if reader.recognises(contents))
    return reader.read(contents)


def _summary(facts: Facts) -> list[tuple[str, str, str, str]]:
    return [(one.kind.value, one.node, one.resource, one.about) for one in facts.sightings]


def test_xml_events_are_read() -> None:
    """Names come from the event data; the same ID from another source is ignored."""
    facts = _read("events.xml")
    when = datetime(2005, 4, 27, 9, 54, 13, tzinfo=UTC)
    saved = Sighting(SightingKind.NOT_SAVED, 5, when, when, node="NODE1", status=1018, event=1080)
    container = "b5a571f2-c28b-48fa-b82f-a8c5a4b6d7e8"

    assert _summary(facts)[:2] == [
        ("not restored", "NODE1", "MSMQ-Dienst für G&W", r"SOFTWARE\MICROSOFT\MSMQ"),
        ("not restored", "NODE2", "Cluster Name", container),
    ]
    assert facts.sightings[2:] == (saved,)
    assert [one.name for one in facts.resources] == ["MSMQ-Dienst für G&W"]


def test_csv_events_are_read() -> None:
    """In the published English texts the names are certain."""
    assert _summary(_read("events-printed.csv")) == [
        ("not restored", "NODE1", "SQL Server", r"Software\Acme"),
        ("not restored", "NODE2", "Cluster Name", "Crypto"),
    ]


def test_a_localised_text_is_not_guessed() -> None:
    """A German event is identified by its ID, and the names in it are reported as unread."""
    facts = _read("events-german.csv")

    assert _summary(facts) == [("not restored", "", "", "")]
    (unread,) = facts.unread
    assert unread.line == 2
    assert_facts(
        unread.reason, "resource name", "event 1024", "missing or ambiguous", "export", "XML"
    )


@pytest.mark.parametrize(
    "written",
    [
        KEY_EVENT,
        f"{KEY_EVENT}\r\n{KEY_EVENT}",
        f"{XML_HEADER}<Events>{KEY_EVENT}{KEY_EVENT}</Events>",
        f"{KEY_EVENT}<Event><System><EventID>1024",
        f"<Event><EventID>1024</EventID><broken></Event>{KEY_EVENT}",
    ],
)
def test_events_are_read_with_or_without_root_element(written: str) -> None:
    """Events are also found next to damaged ones."""
    assert _summary(read_event_xml(BytesIO(written.encode()), "a.xml")) == [
        ("not restored", "N1", "SQL", r"Software\Acme")
    ]


def test_entities_are_not_expanded() -> None:
    """A document type that would define entities is never seen by the parser."""
    bomb = (
        f'<!DOCTYPE Events [<!ENTITY a "aaaa">]><Events>{KEY_EVENT.replace("SQL", "&a;")}</Events>'
    )
    facts = read_event_xml(BytesIO(bomb.encode()), "a.xml")

    assert facts.sightings == ()
    assert [one.reason for one in facts.unread] == ["invalid XML in an event (undefined entity)"]


def test_question_marks_in_ascii_export_make_name_uncertain() -> None:
    """Windows PowerShell writes "?" for every letter beyond ASCII, so the name is not certain."""
    raw = (DATA / "events-printed.csv").read_bytes().replace(b"'SQL Server'", b"'B?ro'")
    facts = read_event_csv(BytesIO(raw), "a.csv")

    assert _summary(facts)[0] == ("not restored", "NODE1", "", "")


@pytest.mark.parametrize(
    ("read", "raw", "came"),
    [
        (read_event_xml, b"<Events></Events>", "XML without a complete event"),
        (read_event_csv, b"Name,Value\na,b\n", "CSV without events"),
        (read_event_csv, b"", "CSV without events"),
    ],
)
def test_exports_without_an_event_are_refused(read: object, raw: bytes, came: str) -> None:
    """A file without events is an error, not an empty log."""
    assert callable(read)
    with pytest.raises(UnusableInput) as refused:
        read(BytesIO(raw), "a")

    assert refused.value.came == came
