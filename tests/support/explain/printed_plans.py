"""Incidents of every kind, and the commands that `explain` prints for them."""

import json
import re

from typer.testing import CliRunner

from clusckpt.cli.app import app
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "diagnoses/evidence"
VIEW, PROVIDER = DATA / "32-bit-view.yaml", DATA / "checkpoint-on-provider.yaml"
KEY, WOW = "Software\\Acme", "Software\\Wow6432Node\\Acme"
CASES = [
    (VIEW, KEY, "", WOW),
    (VIEW, WOW, "", WOW),
    (PROVIDER, KEY, "", KEY),
    (PROVIDER, KEY, "SQL", KEY),
    (PROVIDER, f"{KEY}\\Sub", "SQL", f"{KEY}\\Sub"),
]


def printed(*arguments):
    """Return the JSON result."""
    result = CliRunner().invoke(app, ["explain", *map(str, arguments), "--format", "json"])
    return json.loads(result.stdout)


def follow_ups(answer):
    """Yield the options of each printed `clusckpt explain`, as PowerShell splits them."""
    for command in (command for step in answer["now"] for command in step["commands"]):
        if command.startswith("clusckpt explain "):
            words = re.findall(r"'((?:[^']|'')*)'|(\S+)", command)[2:]
            yield [bare or quoted.replace("''", "'") for quoted, bare in words]


def commands(design, key, service, starts):
    """Return the commands for an offline edit of Port."""
    answer = printed(
        *("--setting", "Port", "--should-be", "2", "--online", "no", "--then", "start"),
        *("--file", design, "--key", f"HKLM\\{key}", "--service", service, "--starts", starts),
    )
    return [line for step in answer["now"] for line in step["commands"] if "<" not in line]
