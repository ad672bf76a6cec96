"""A step in which the stored copy is wrong is drawn without contradicting itself."""

import json
import re

from tests.support.commands import run
from tests.support.project.documents import page

KEY = "Software\\Acme"


def test_the_arrows_at_a_wrong_copy_carry_the_expected_data(tmp_path):
    header, online, write, _, move = map(
        json.loads, page("examples/lost-change.jsonl").splitlines()
    )
    header["conform"] = {"own_choices": {"windows-observed": ["A27 fatal"]}}
    move["observed"] = {
        "registry": {"N2": {KEY: {"Port": 1}}},
        "stored": {"Payroll": {KEY: {KEY: {"Port": 1}}}},
    }
    trace = tmp_path / "trace.jsonl"
    trace.write_text("\n".join(map(json.dumps, (header, online, write, move))), encoding="utf-8")
    report = run("check", trace, "--strict", "--format", "html").stdout

    assert re.findall(r"(?:<dd>|<br>)([\w ]*(?:capture|restore) \w): ", report) == [
        "expected restore A",
        "expected capture B",
        "expected restore B",
    ]
    assert "A27 is open: " in report
