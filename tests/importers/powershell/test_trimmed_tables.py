"""Tables of checkpoints as people trim them."""

import re

import pytest

from clusckpt.importers.detection import read_facts
from tests.support.importers.reviews import HEALTHY, review, saved

COMMAND = "PS C:\\> Get-ClusterCheckpoint\n\n"
HEADER = "Resource           Name\n"
DASHES = "--------           ----\n"
ROWS = "SQL Server (A)     Software\\Acme Inc\\A\nSQL Network Name   System\\B\n"
TABLE = HEADER + DASHES + ROWS
LISTED = {"SQL Server (A)": ["Software\\Acme Inc\\A"], "SQL Network Name": ["System\\B"]}


def squeezed(text):
    """Collapse spaces, as a web page does."""
    return re.sub(" +", " ", text)


def keys_in(path):
    """Return the registry checkpoints in a file by resource; all of it must be read."""
    facts = read_facts(path)
    assert facts.unread == ()
    return {
        resource.name: [entry.key for entry in resource.registry_checkpoints]
        for resource in facts.resources
        if resource.registry_checkpoints
    }


@pytest.mark.parametrize(
    "text",
    [
        ROWS,
        DASHES + ROWS,
        HEADER + ROWS,
        re.sub("  +", " | ", HEADER + ROWS),
        COMMAND + HEADER + ROWS,
        COMMAND + ROWS,
        COMMAND + DASHES + ROWS,
        squeezed(TABLE),
        squeezed(HEADER + ROWS),
        squeezed(COMMAND + ROWS),
        squeezed(TABLE.replace("Name\n", "Name Type Key\n", 1).replace("-\n", "- ---- ---\n")),
        squeezed(TABLE).replace("---", "\N{EM DASH}").replace("--", "\N{EN DASH}"),
        squeezed(TABLE).replace("\n", "\n\n"),
        TABLE.replace("\n", "\n\n"),
        HEADER + "-" * 40 + "\n" + ROWS,
        HEADER + DASHES.replace("-", "=") + ROWS,
        re.sub("(?m)^", "    ", TABLE),
        re.sub("  +", "  ", TABLE),
        re.sub("  +", "\t", HEADER + ROWS),
        TABLE.replace("Resource           Name", "ResourceName       RegistryCheckpoint"),
    ],
)
def test_rows_of_trimmed_table_are_read(tmp_path, text):
    """Rows are read without the header or the dashes, and with changed spacing."""
    assert keys_in(saved(tmp_path, text)) == LISTED


@pytest.mark.parametrize(
    "output",
    [
        "| select Name\n\nName\n----\nSoftware\\A\nSystem\\B\n",
        "| select -ExpandProperty Name\nSoftware\\A\nSystem\\B\n",
        "| ft Name, Key\n\nName       Key\n----       ---\nSoftware\\A\nSystem\\B\n",
        "| fl Name\n\nName : Software\\A\n\nName : System\\B\n",
    ],
)
def test_missing_resource_column_is_taken_from_command(tmp_path, output):
    text = f"PS C:\\> Get-ClusterCheckpoint -ResourceName R {output}"

    assert keys_in(saved(tmp_path, text)) == {"R": ["Software\\A", "System\\B"]}


def test_empty_output_means_no_checkpoints(tmp_path):
    text = "PS C:\\> Get-ClusterCheckpoint -ResourceName R\nPS C:\\> "

    (resource,) = read_facts(saved(tmp_path, text)).resources

    assert (resource.name, resource.registry_checkpoints, len(resource.whole)) == ("R", (), 2)


def test_rows_around_omission_marker_are_read(tmp_path):
    facts = read_facts(saved(tmp_path, TABLE.replace("\nSQL Net", "\n...\nSQL Net")))

    assert [len(resource.registry_checkpoints) for resource in facts.resources] == [1, 1]
    assert ([part.line for part in facts.unread], facts.whole) == ([4], frozenset())


def test_table_with_collapsed_spaces_is_read(tmp_path):
    """Both kinds of checkpoints are read from a table with single spaces."""
    provider = "Microsoft Enhanced Cryptographic Provider v1.0"
    text = f"Resource Name Type Key\n-------- ---- ---- ---\nCluster Name {provider} 1 b5a5\n"

    (resource,) = read_facts(saved(tmp_path, text)).resources

    assert (resource.name, resource.crypto_checkpoints) == (
        "Cluster Name",
        (f"1\\{provider}\\b5a5",),
    )


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("Resource      Name\n--------      ----\n", ""),
        ("Stock Service Software\\Acme\\Stock", "..."),
        ("Stock Service Software\\Acme\\Stock", "[snip]"),
        ("Software\\Acme\\Stock", "Software\\Acme\\S..."),
        ("Software\\Acme\\Stock", "Software\\Acme\\S\ntock"),
    ],
)
@pytest.mark.parametrize("paste", [str, squeezed])
def test_trimmed_list_is_not_complete(tmp_path, old, new, paste):
    """A list that shows signs of truncation proves nothing."""
    before, command, table = HEALTHY.partition(COMMAND)
    text = before + command + paste(table.replace(old, new))

    assert review(saved(tmp_path, f"{text}PS C:\\> "))[0] == 3
