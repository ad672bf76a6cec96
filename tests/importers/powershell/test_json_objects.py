"""Test the ConvertTo-Json reader on each output shape and on depth-limited values."""

import json

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.importers.facts import (
    ALL_KINDS,
    NO_KINDS,
    Facts,
    GroupFacts,
    Kinds,
    ResourceFacts,
    Unread,
)
from clusckpt.importers.powershell.json_objects import JSON
from clusckpt.importers.reader import FileContents
from tests.support.messages import assert_facts

GROUP = {"Name": "G", "OwnerNode": {"Name": "N1"}, "AutoFailbackType": 0}
FACTS = Facts(groups=(GroupFacts("G", owner="N1"),))


def read(document: object) -> Facts:
    """Read a document as PowerShell writes it, a property on each line."""
    return read_text(json.dumps(document, indent=2))


def read_text(text: str) -> Facts:
    """Read the text of a document."""
    contents = FileContents("a.json", text.encode())

    assert JSON.recognises(contents)
    return JSON.read(contents)


@pytest.mark.parametrize(
    "document",
    [GROUP, [GROUP], {"value": [GROUP], "Count": 1}, {"Saved": "today", "Groups": [GROUP]}],
)
def test_every_output_shape_gives_the_same_result(document: object) -> None:
    """One object, a list, a wrapped list and several outputs in one object are the same."""
    assert read(document) == FACTS


def test_values_truncated_by_depth_are_reported() -> None:
    cut = {"Name": "R", "ResourceType": "@{Name=IP Address}", "OwnerGroup": "G"}
    lists = {"ClusterObject": GROUP, "OwnerNodes": "@{Name=N1} @{Name=N2}"}

    assert read([GROUP, cut, lists]) == Facts(
        platform="x64",
        groups=FACTS.groups,
        resources=(ResourceFacts("R", group="G"),),
        unread=(
            Unread(
                9,
                "R  @{Name=IP Address}  G",
                'the ResourceType is a type name instead of a value: "@{Name=IP Address}"',
            ),
        ),
    )


def test_objects_from_other_cmdlets_are_skipped() -> None:
    """Such an object is reported if it may describe a checkpoint."""
    network = {"Name": "Cluster Network 1", "Role": 3, "Cluster": {"Name": "C"}}
    key = {"Path": r"SOFTWARE\A"}

    assert read([GROUP, network, "x"]) == FACTS
    assert [(one.line, one.text) for one in read([GROUP, network, key]).unread] == [
        (16, r"SOFTWARE\A")
    ]


@pytest.mark.parametrize(
    "text", ["Name : A", '{"format": "clusckpt-trace/1", "resource": "R"}', "[1, 2]", "<a/>"]
)
def test_json_without_cluster_properties_is_not_recognized(text: str) -> None:
    assert not JSON.recognises(FileContents("a.json", text.encode()))


def test_truncated_document_is_rejected() -> None:
    with pytest.raises(UnusableInput) as refused:
        read_text('{\n "State": 0,\n "Name": "A"')

    assert_facts(
        str(refused.value), "a.json:3:", "truncated JSON", "Expecting ','", "copied completely"
    )


def test_document_without_known_objects_is_rejected() -> None:
    """The error has the line of the first object."""
    with pytest.raises(UnusableInput) as refused:
        read_text('[\n {"State": 0}]')

    assert refused.value.line == 2
    assert refused.value.came == ('no usable data: unrecognized object with the properties "state"')


CHECKPOINTS = [{"Resource": name, "Name": rf"software\{name}"} for name in ("A", "B")]


def test_appended_documents_are_read_separately() -> None:
    """Line numbers still refer to the whole file."""
    network = {"Path": r"SOFTWARE\A"}
    text = f"{json.dumps([GROUP], indent=1)}\n\n{json.dumps(CHECKPOINTS)}\n"
    facts = read_text(f"{text}{json.dumps(network)}\n")

    assert (read_text(text).groups, read_text(text).whole) == (FACTS.groups, ALL_KINDS)
    assert [one.line for one in facts.unread] == [text.count("\n") + 1]


@pytest.mark.parametrize(
    ("command", "whole"),
    [
        ("Get-ClusterCheckpoint", ALL_KINDS),
        ("Get-ClusterResource SQL* | Get-ClusterCheckpoint", NO_KINDS),
    ],
)
def test_preceding_commands_determine_completeness(command: str, whole: Kinds) -> None:
    first = f"PS C:\\> Get-ClusterGroup | ConvertTo-Json\r\n{json.dumps(GROUP)}\r\n"
    text = f"{first}PS C:\\> {command} | ConvertTo-Json\r\n{json.dumps(CHECKPOINTS)}\r\nPS C:\\> "
    facts = read_text(text)

    assert (facts.groups, facts.whole, facts.assumed) == (FACTS.groups, whole, ())


def test_many_prompt_like_lines_are_not_recognized_as_json() -> None:
    """A transcript of 100,000 prompt-like lines is not mistaken for JSON."""
    text = "PS C:\\> Get-ClusterGroup\n" + "PS C:\\a\n" * 100_000

    assert not JSON.recognises(FileContents("a.txt", text.encode()))
