"""The cmdlet table in docs/reference/formats.md matches the code."""

import re

from clusckpt.files.traces.call_aliases import event_of_cmdlet
from tests.support import documents

PAGE = documents.page("reference/formats.md")


def test_documented_cmdlet_aliases_match_parser():
    rows = re.findall(r"^\| (`[A-Z]\w+-[A-Z].*`) \| `(\w+)` \|$", PAGE, re.MULTILINE)
    calls = {cmdlet: call for cell, call in rows for cmdlet in re.findall(r"`(.*?)`", cell)}

    assert len(calls) == 11
    assert {cmdlet: event_of_cmdlet(cmdlet).__name__ for cmdlet in calls} == calls
