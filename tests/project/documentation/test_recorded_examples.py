"""The traces that were recorded on real software get the documented verdicts."""

import json
import re

import pytest

from tests.support.commands import run
from tests.support.project.documents import DOCS, page
from tests.support.samples import matching

pytestmark = pytest.mark.usefixtures("no_slices")

EXAMPLES = DOCS / "examples"
CORRECT = ["pacemaker/traces/moves.jsonl", "pacemaker/traces/failures.jsonl"]
FAULTY = {
    "pacemaker/traces/merge.jsonl": "RunsOnN1 = (not set)",
    "pacemaker/traces/no-order.jsonl": "Started: Software\\Lab\\App on N2",
    "pacemaker/traces/no-save-at-stop.jsonl": "Heartbeat = ",
    "pacemaker/traces/one-write.jsonl": "on N2: Port = 1433",
    "pacemaker/traces/quick-check.jsonl": "Heartbeat = ",
    "pacemaker/traces/quick-check-minimal.jsonl": "Heartbeat = ",
    "hives/traces/bracket.jsonl": "Port = 1",
    "hives/traces/empty-binary.jsonl": "no such key",
    "hives/traces/latin1-key.jsonl": "on N2: no such key",
    "hives/traces/long-dword.jsonl": "REG_DWORD 414243444546474849",
    "hives/traces/long-name.jsonl": "no such key",
    "hives/traces/long-string.jsonl": "40001 characters",
    "hives/traces/newline.jsonl": "(not set)",
    "hives/traces/nul.jsonl": "Name1 = 'before'",
    "hives/traces/type-word.jsonl": "= 'dwor'",
    "libraries/traces/big-endian.jsonl": "05000000",
    "libraries/traces/bracket.jsonl": "REG_DWORD no bytes",
    "libraries/traces/empty-list.jsonl": "REG_MULTI_SZ no bytes",
    "libraries/traces/empty-string.jsonl": "Empty = ",
    "libraries/traces/line-feed.jsonl": "Software",
    "libraries/traces/semicolon.jsonl": "type 118",
    "samba/traces/encoding.jsonl": "Path = REG_EXPAND_SZ",
    "samba/traces/long-name.jsonl": "(not set)",
    "samba/traces/newline.jsonl": "on N2: no such key",
    "samba/traces/nul.jsonl": "on N2: Mode = 'a'",
    "samba/traces/retype.jsonl": "Path = REG_EXPAND_SZ",
}
"""Each faulty trace, with a text that its `got` or `allowed` line must have."""
MODES = pytest.mark.parametrize("options", [(), ("--strict",)], ids=["default", "strict"])


def test_every_trace_has_an_expected_verdict():
    found = [path.relative_to(EXAMPLES).as_posix() for path in matching(EXAMPLES, "*/traces/*")]

    assert sorted(found) == sorted([*CORRECT, *FAULTY])


@MODES
@pytest.mark.parametrize("name", CORRECT)
def test_the_correct_agent_conforms_without_an_assumption(name, options):
    result = run("check", *options, EXAMPLES / name)

    assert result.returncode == 0
    assert "assumption" not in result.stdout
    assert "CKPT-RESTORE-BEFORE-ONLINE" in result.stdout


@pytest.mark.long(
    keep=[
        "samba/traces/long-name.jsonl-strict",
        "*-minimal.jsonl-strict",
        "samba/traces/encoding.jsonl-strict",
        "*-string.jsonl-strict",
    ]
)
@MODES
@pytest.mark.parametrize("name", FAULTY)
def test_a_lost_setting_is_a_violation(name, options):
    result = run("check", *options, EXAMPLES / name)

    assert result.returncode == 1
    assert FAULTY[name] in "".join(
        re.findall(r"^  (?:got|allowed) .*", result.stdout, re.MULTILINE)
    )


@pytest.mark.parametrize("name", CORRECT)
def test_a_correct_trace_fails_if_the_last_start_sees_an_older_write(name, tmp_path):
    header, *lines = map(json.loads, page(f"examples/{name}").splitlines())
    lines.sort(key=lambda line: line["at"])
    start = [line for line in lines if line["call"] == "Started"][-1]
    writes = [x for x in lines if x.get("name") == "Heartbeat" and x["at"] < start["at"]]
    (values,) = start["observed"]["registry"][start["node"]].values()
    values["Heartbeat"] = writes[-2]["value"]
    trace = tmp_path / "stale.jsonl"
    trace.write_text("".join(f"{json.dumps(line)}\n" for line in (header, *lines)), "utf-8")

    assert run("check", "--strict", trace).returncode == 1


def test_the_table_of_scenarios_has_the_tested_verdicts():
    rows = re.findall(
        r"^\| \[.*?\]\((traces/.*?)\) .* \| (\w+) \|$",
        page("examples/pacemaker/README.md"),
        re.MULTILINE,
    )

    assert {f"pacemaker/{name}": verdict for name, verdict in rows} == {
        name: "conforms" if name in CORRECT else "violates"
        for name in (*CORRECT, *FAULTY)
        if name.startswith("pacemaker") and "minimal" not in name
    }
