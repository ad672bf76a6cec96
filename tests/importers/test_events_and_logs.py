"""Run the command line on each file in tests/data/cluster-output/events-and-logs."""

import pytest

from clusckpt.importers.detection import read_facts
from tests.support.commands import run
from tests.support.importers.reviews import DESIGN, EVIDENCE, FAILED_RESTORE, review
from tests.support.samples import matching


def numbered(number):
    """Return the file with a number."""
    (path,) = matching(EVIDENCE, f"{number}-*")
    return path


@pytest.mark.parametrize("number", ["01", "04", "05", "19", "23"])
def test_failed_restore_is_reported(number):
    """Event 1024 is found in logs with channels, under any labels, and in Get-WinEvent output."""
    status, report, unreadable = review(DESIGN, numbered(number))

    assert (status, unreadable) == (0, [])
    assert FAILED_RESTORE in report


@pytest.mark.parametrize("number", ["12", "25"])
def test_partial_evidence_gives_an_incomplete_list(number):
    """A command or a partial query gives one checkpoint, and no complete list."""
    status, report, unreadable = review(numbered(number))
    (resource,) = read_facts(numbered(number)).resources

    assert (status, unreadable) == (3, [])
    assert "App Service: the whole list of their checkpoints" in report
    assert [entry.key for entry in resource.registry_checkpoints] == ["SOFTWARE\\Acme"]


def test_command_after_the_list_creates_a_collision():
    """The last command counts although its output is discarded."""
    status, _, unreadable = review(numbered("26"))

    assert (status, unreadable) == (1, [])


def test_unknown_database_subtree_is_reported():
    """The subtree is named and not parsed, and the advice is not to export the database again."""
    status, report, unreadable = review(numbered("27"))

    assert status == 3
    assert [part["text"] for part in unreadable] == ["Cluster\\Checkpoints"]
    assert "Sales Service, Stock Service: the whole list of their checkpoints" in report
    assert "reg.exe export" not in report
    assert not any(entry.registry_checkpoints for entry in read_facts(numbered("27")).resources)


def test_advice_names_missing_crypto_columns():
    """The advised command names the columns that the table lacks."""
    status, report, _ = review(numbered("28"))

    assert status == 3
    assert "Get-ClusterCheckpoint | Format-Table Resource, Name, Type, Key -AutoSize" in report


@pytest.mark.parametrize(
    ("number", "cause"),
    [
        ("41", ".csv:2: no usable data: the column Name is missing"),
        ("42", ".yaml:4: invalid JSON or YAML (tab in the indentation)"),
    ],
)
def test_error_names_the_cause(number, cause):
    """A missing column and a tab are named, with their line."""
    done = run("review", numbered(number))

    assert done.returncode == 2
    assert cause in done.stderr
