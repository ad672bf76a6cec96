"""The error example and the cmdlet table in docs/reference/formats.md match the code."""

import re
import subprocess
import sys

from clusckpt.files.call_aliases import event_of_cmdlet
from tests.support import documents

PAGE = documents.page("reference/formats.md")


def test_documented_error_matches_output(tmp_path):
    """The documented command prints the documented error for the documented file."""
    (design,) = re.findall(r"```text\n(.*?)```", PAGE, re.DOTALL)
    ((arguments, expected),) = re.findall(r"```console\n\$ (.*?)\n(.*?)```", PAGE, re.DOTALL)
    (tmp_path / "cluster.yaml").write_text(design, encoding="utf-8")

    command = [sys.executable, "-m", *arguments.split()]
    result = subprocess.run(  # noqa: S603
        command, cwd=tmp_path, capture_output=True, text=True, check=False
    )

    assert (result.returncode, result.stderr) == (2, expected)


def test_documented_cmdlet_aliases_match_parser():
    rows = re.findall(r"^\| (`[A-Z]\w+-[A-Z].*`) \| `(\w+)` \|$", PAGE, re.MULTILINE)
    calls = {cmdlet: call for cell, call in rows for cmdlet in re.findall(r"`(.*?)`", cell)}

    assert len(calls) == 11
    assert {cmdlet: event_of_cmdlet(cmdlet).__name__ for cmdlet in calls} == calls
