"""`clusckpt gallery`: report, exit status and errors for invalid options."""

import json

import pytest
from typer.testing import CliRunner

from clusckpt.cli.app import app
from clusckpt.testkit.gallery import GALLERY_CASES

BUG = ("--only", "skip capture")
ODD = ("--only", "restores into the names that are there")
FEW = ("--budget", "4", "--jobs", "1")


def ran(*arguments: str) -> tuple[int, str]:
    """Run the command and return its exit status and output."""
    result = CliRunner().invoke(app, ["gallery", *arguments])
    return result.exit_code, result.output


def test_caught_bug_and_passing_valid_variant_exit_0() -> None:
    status, output = ran(*BUG, *ODD, *FEW)

    assert status == 0
    assert (
        "bugs caught for the right rule: 1 of 1 (100 %)\n"
        "false violations on valid variants: 0 of 1 (0 %)" in output
    )
    assert "budget per test case: 4 programs, seed 0" in output


def test_a_bug_that_is_not_caught_is_status_1() -> None:
    status, output = ran("--only", "give up after the first failure", "--budget", "1")

    assert status == 1
    assert "UNEXPECTED" in output
    assert "bugs caught for the right rule: 0 of 1 (0 %)" in output


def test_json_has_a_record_for_each_test_case() -> None:
    """The report also has the format and the seed."""
    status, output = ran(*BUG, *FEW, "--seed", "3", "--format", "json")
    document = json.loads(output)

    assert status == 0
    assert (document["format"], document["seed"]) == ("clusckpt-gallery/1", 3)
    assert [one["name"] for one in document["showings"]] == ["skip capture"]
    assert document["caught"] == {"number": 1, "of": 1}


def test_list_prints_the_test_cases_without_running_them() -> None:
    status, output = ran("--list")

    assert status == 0
    assert "bug  skip capture: " in output
    assert len(output.splitlines()) == len(GALLERY_CASES)


@pytest.mark.parametrize(
    ("arguments", "told"),
    [
        (("--only", "skip captures"), "skip capture"),
        (("--budget", "many"), "invalid budget"),
        (("--jobs", "0"), "--jobs"),
        (("--seed", "-1"), "--seed"),
    ],
)
def test_invalid_options_are_usage_errors(arguments: tuple[str, ...], told: str) -> None:
    """An unknown name, an invalid budget and out-of-range numbers give status 2."""
    status, output = ran(*arguments)

    assert status == 2
    assert told in output
    assert "Traceback" not in output
