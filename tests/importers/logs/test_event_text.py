"""Test that events are recognized by their message, regardless of the surrounding text."""

import json
import textwrap

import pytest

from clusckpt.importers.detection import read_facts
from clusckpt.importers.facts import SightingKind
from tests.support.importers.reviews import DESIGN, FAILED_RESTORE, HEALTHY, MESSAGE, review, saved

STAMP = "00000844.00001278::2017/10/23-21:01:11.623"
PROVIDER = "Microsoft-Windows-FailoverClustering"
TABLE = (
    f"\n   ProviderName: {PROVIDER}\n\n"
    "TimeCreated                      Id LevelDisplayName Message\n"
    "-----------                      -- ---------------- -------\n"
)
ROW = "1/24/2018 11:33:00 AM          1024 Error            "
SECTIONS = "[=== Cluster ===]\nUTC= localtime + offset\n[=== Resources ===]\n" + "a,b,c\n" * 20_000


def wrapped(message, width, indent=0):
    """Wrap a message between words, as PowerShell does."""
    return f"\n{' ' * indent}".join(textwrap.wrap(message, width, break_on_hyphens=False))


def broken(message, width):
    """Break a message wherever a line is full, as a console does."""
    return "\n".join(message[start : start + width] for start in range(0, len(message), width))


FORMS = {
    "bare": MESSAGE,
    "first sentence": MESSAGE.partition(" The resource may")[0],
    "in prose": f"Since Monday we get this:\n\n{MESSAGE}\n\nAny idea?",
    "quoted": f'Error 1024 - "{MESSAGE}"',
    "mail": "> " + wrapped(MESSAGE, 70).replace("\n", "\n> "),
    "no quotes": MESSAGE.replace("'", ""),
    "typographic quotes": MESSAGE.replace("'App Service'", "\u2018App Service\u2019"),
    "German labels": f"Protokollname: System\nQuelle: {PROVIDER}\nEreignis-ID: 1024\n{MESSAGE}",
    "source first": f"Source: ClusSvc\nCategory: (64)\nEvent ID: 1024\nDescription: {MESSAGE}",
    "another source": f"Event ID: 1024\nSource: Cluster Service\nDescription:\n\n{MESSAGE}",
    "no number": f"Event Type: Error\nDescription: {MESSAGE}",
    "one line": f"Event ID: 1024 Source: ClusSvc Type: Error Description: {MESSAGE}",
    "wevtutil": f"Event[0]:\n  Log Name: System\n  Event ID: 1024\n  Description: \n{MESSAGE}",
    "viewer row": f"Error\t1/24/2018 11:33:00 AM\tFailoverClustering\t1024\tNone\t{MESSAGE}",
    "list": f"Message : {wrapped(MESSAGE, 60, 10)}\nId      : 1024\nVersion : 0\nLevel   : 2",
    "wide table": TABLE + ROW + MESSAGE,
    "wrapped table": TABLE + ROW + wrapped(MESSAGE, 45, len(ROW)),
    "table cut behind the key": TABLE + ROW + MESSAGE.partition("ource may")[0] + "...",
    "console": broken(MESSAGE, 40),
    "JSON": json.dumps([{"Id": 1024, "Message": MESSAGE}], indent=2).replace("'", "\\u0027"),
    "CSV with other columns": f'"When","What"\n"today","{MESSAGE}"',
    "CLIXML": f'<Objs Version="1.1.0.1">\n<Obj><MS><S N="Message">{MESSAGE}</S></MS></Obj></Objs>',
    "no-break spaces": f"[System] {STAMP} ERR   " + MESSAGE.replace(" ", "\u00a0"),
    "section": f"[=== System ===]\n{STAMP} ERR   {MESSAGE}",
    "long sections": f"{SECTIONS}[=== Cluster Logs ===]\n[System] {STAMP} ERR   {MESSAGE}",
    "wrapped log line": f"[System] {STAMP} ERR   {wrapped(MESSAGE, 50)}\n{STAMP} INFO  [RCM] x",
    "Select-String": f"PS C:\\> sls 'restored' *.log\n\na.log:12:[System] {STAMP} ERR   {MESSAGE}",
}


@pytest.mark.long(keep=["*-bare", "*-String", "*-break spaces", "*-utf-8-source first"])
@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize(("line_end", "encoding"), [("\n", "utf-8"), ("\r\n", "utf-16")])
def test_failed_restore_gives_resource_and_key(tmp_path, form, line_end, encoding):
    path = saved(tmp_path, f"{FORMS[form]}\n".replace("\n", line_end), encoding)

    status, report, _ = review(DESIGN, path)

    assert FAILED_RESTORE in report
    assert status == 0


@pytest.mark.parametrize("width", range(40, 130, 3))
@pytest.mark.parametrize("wrap", [wrapped, broken])
def test_wrapped_key_is_rejoined(tmp_path, wrap, width):
    """The key contains spaces and dots."""
    key = r"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.INST1\MSSQLServer"
    path = saved(tmp_path, wrap(MESSAGE.replace("SOFTWARE\\Acme", key), width))

    (sighting,) = read_facts(path).sightings

    assert (sighting.resource, sighting.about) == ("App Service", key)


@pytest.mark.parametrize("length", range(12, 127, 3))
def test_truncated_message_is_reported_without_names(tmp_path, length):
    """The failure is reported without the names that are cut, with a command that shows them."""
    path = saved(tmp_path, f"{TABLE}{ROW}{MESSAGE[:length]}...\n")

    facts = read_facts(path)

    (sighting,) = facts.sightings
    assert sighting.kind is SightingKind.NOT_RESTORED
    assert sighting.resource == ("App Service" if length >= MESSAGE.index(" could") else "")
    assert (sighting.about, str(sighting.at)) == ("", "2018-01-24 11:33:00")
    assert [("Format-List" in part.reason, part.decides) for part in facts.unread] == [
        (True, False)
    ]


def test_several_events_keep_their_own_labels(tmp_path):
    """Each event keeps its node, and an unrelated event is ignored."""
    crypto = (
        "Encrypted settings for cluster resource 'B' could not be successfully applied to the "
        "container name 'Keys' on this node."
    )
    events = [(1024, "N1", MESSAGE), (1069, "N2", "A resource failed."), (1121, "N3", crypto)]
    text = "".join(
        f"Id          : {number}\nMachineName : {node}.example.test\nMessage     : {message}\n\n"
        for number, node, message in events
    )

    facts = read_facts(saved(tmp_path, text))

    assert [(seen.event, seen.node, seen.about) for seen in facts.sightings] == [
        (1024, "N1", "SOFTWARE\\Acme"),
        (1121, "N3", "Keys"),
    ]
    assert facts.unread == ()


@pytest.mark.parametrize(
    "text",
    [
        f"Id           : 1024\nProviderName : {PROVIDER}\nMessage      : Der Prüfpunkt fehlt.\n",
        f"{TABLE}{ROW}Impossible de restaurer le point de contrôle...\n",
        "Event: 1024\nSource: ClusSvc\n",
        f"{ROW}The registry ch...\n",
        f"1/24/2018 11:33:00 AM {PROVIDER} 1024\n",
        "  812 Jan 24 11:33  Error  Microsoft-Windows...  1024 The registry checkpoint for...\n",
    ],
)
def test_localized_or_missing_message_is_identified_by_id(tmp_path, text):
    """The number identifies the event, with its source or the first words."""
    (sighting,) = read_facts(saved(tmp_path, text)).sightings

    assert (sighting.kind, sighting.resource) == (SightingKind.NOT_RESTORED, "")


def test_same_event_id_from_another_source_is_ignored(tmp_path):
    """The Windows Installer also has an event 1024."""
    table = TABLE.replace(PROVIDER, "MsiInstaller")

    assert read_facts(saved(tmp_path, f"{table}{ROW}Product: Office - Update...\n")).sightings == ()


@pytest.mark.parametrize("form", sorted(FORMS.keys() - {"long sections", "CLIXML"}))
@pytest.mark.parametrize("first", [True, False])
def test_event_within_a_transcript(tmp_path, form, first):
    """Both the tables and the event are read."""
    event = f"PS C:\\> Get-Content event.txt\n{FORMS[form]}\n\n"
    text = event + HEALTHY if first else HEALTHY + event

    facts = read_facts(saved(tmp_path, f"{text}PS C:\\> "))

    assert [seen.resource for seen in facts.sightings] == ["App Service"]
    assert facts.nodes == ("NODE1", "NODE2")
    assert facts.whole
