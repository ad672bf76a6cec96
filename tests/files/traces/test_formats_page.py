"""The cmdlet table and the example trace in docs/reference/formats.md match the code."""

import re

import pytest

import clusckpt
from clusckpt.files.traces.call_aliases import event_of_cmdlet
from tests.support.project import documents

PAGE = documents.page("reference/formats.md")


def test_documented_cmdlet_aliases_match_parser():
    rows = re.findall(r"^\| (`[A-Z]\w+-[A-Z].*`) \| `(\w+)` \|$", PAGE, re.MULTILINE)
    calls = {cmdlet: call for cell, call in rows for cmdlet in re.findall(r"`(.*?)`", cell)}

    assert len(calls) == 11
    assert {cmdlet: event_of_cmdlet(cmdlet).__name__ for cmdlet in calls} == calls


@pytest.mark.parametrize(("seen", "status"), [(2, 0), (1, 1)])
def test_the_example_trace_conforms_unless_its_write_is_lost(seen, status, tmp_path):
    (example,) = re.findall(r"```jsonl\n(.*?)```", PAGE, re.DOTALL)
    path = tmp_path / "example.jsonl"
    path.write_text(example.replace('{"Mode": 2,', f'{{"Mode": {seen},'), encoding="utf-8")

    assert clusckpt.check(path).status == status
