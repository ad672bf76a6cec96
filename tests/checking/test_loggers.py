"""Logs as real logging libraries write them."""

import gzip
import json
import re
import subprocess
import sys
import zlib
from pathlib import Path

import pytest

import clusckpt
from clusckpt.files.trace_file import parse_trace
from clusckpt.oracle.preparation import whole_keys
from tests.support.programs import program

DATA = Path(__file__).parents[1] / "data" / "instances" / "loggers"
GUIDE = Path(__file__).parents[2] / "docs" / "how-to" / "log-an-application.md"
HEADER, KEY = DATA / "header.jsonl", "Software\\Litware"
START, WRITE, STOP = map(json.loads, (DATA / "N1-logger-name.jsonl").read_text().splitlines())


def check(*logs):
    return clusckpt.check(HEADER, *logs, strict=True, other_readings=False)


@pytest.fixture
def with_n2(tmp_path):
    def run(*lines):
        (log := tmp_path / "N1.jsonl").write_text("\n".join(map(json.dumps, lines)))
        return check(log, DATA / "N2-kept.jsonl")

    return run


def test_the_name_of_a_logger_is_ignored(with_n2):
    named = WRITE | {"name": "faxd", "value_name": "Lines", "qual_module": "fax.main"}

    assert with_n2(START, WRITE, STOP).passed
    assert with_n2(START, named, STOP).passed
    assert with_n2(START, named, named | {"at": 2.5, "done": 2.6, "value": 3}, STOP).status == 1


def test_other_messages_are_skipped_and_counted(with_n2):
    report = with_n2({"msg": "Started", "port": 1}, START, WRITE, {"event": "sent", "at": 2}, STOP)

    assert report.passed
    assert "skipped 2 messages" in str(report)


@pytest.mark.parametrize(
    "line",
    [
        {"msg": "", "cal": "Stopped", "resource": "Fax", "node": "N1"},
        {"msg": "", "Call": "stop"},
        {"event": "Stopped", "resource": "Fax", "node": "N1"},
        {"msg": json.dumps(STOP)},
        {"msg": "", "extra": STOP},
        WRITE | {"msg": "", "retuned": 5},
    ],
)
def test_a_misspelt_event_is_an_error(with_n2, line):
    assert with_n2(START, WRITE, line).status == 2


def test_the_options_of_convertto_json_are_named(tmp_path):
    (indented := tmp_path / "N1.jsonl").write_text(json.dumps(START, indent=2))

    for log in (DATA / "N1-shallow-json.jsonl", indented):
        assert "-Depth 10 -Compress" in check(log).unreadable[0].next


def test_ticks_are_converted():
    report = check(DATA / "ticks.jsonl")

    assert (report.status, report.traces[0].warnings) == (0, ())


def test_gzip_that_was_appended_to_after_a_crash_is_named(tmp_path):
    packer, line = zlib.compressobj(wbits=31), f"{json.dumps(START)}\n".encode()
    data = packer.compress(line) + packer.flush(zlib.Z_SYNC_FLUSH) + gzip.compress(line)
    (log := tmp_path / "N1.jsonl.gz").write_bytes(data)

    assert "appended to after a crash" in check(log).unreadable[0].got


@pytest.mark.parametrize("language", ["python", "powershell"])
def test_the_set_up_of_the_guide_works(language, tmp_path):
    script = tmp_path / ("app.py" if language == "python" else "app.ps1")
    script.write_text(re.search(f"(?s)```{language}.*?\n(.*?)```", GUIDE.read_text())[1])
    runner = [sys.executable] if language == "python" else [program("pwsh"), "-NoProfile"]
    subprocess.run([*runner, script], cwd=tmp_path, check=True)  # noqa: S603 - our own guide
    later = json.dumps(START | {"at": 3.9e9}).replace("N1", "N2")

    for lines, status in ((1, 1), (2, 0)):
        (tmp_path / "N2.jsonl").write_text(later.replace('"Lines": 1', f'"Lines": {lines}'))
        assert check(*tmp_path.glob("*.jsonl")).status == status


def queue_log(starts, kind, *last):
    """Each start adds and deletes one job, which is a value or a subkey."""
    lines = []
    for number in range(starts):
        job = {"name": f"job{number}"} if kind == "Value" else {"key": f"{KEY}\\job{number}"}
        place = {"node": "N1", "key": KEY} | job
        lines += START, {"call": "RegSetValueEx", "name": "", "value": 1} | place
        lines += {"call": f"RegDelete{kind}"} | place, STOP
    timed = (json.dumps(line | {"at": at}) for at, line in enumerate([*lines, *last]))
    return parse_trace(HEADER.read_text() + "\n".join(timed), "queue")


@pytest.mark.parametrize("kind", ["Value", "Tree"])
def test_whole_keys_of_a_queue_take_linear_space(kind):
    short, long = (queue_log(starts, kind) for starts in (300, 900))
    sizes = [len(repr(whole_keys.with_whole_keys(t.header, t.lines))) for t in (short, long)]

    assert sizes[1] < 3.2 * sizes[0]


@pytest.mark.parametrize("old", [{KEY: {"Old": 1}}, {f"{KEY}\\Old": {}}])
@pytest.mark.parametrize("kind", ["Value", "Tree"])
def test_a_name_that_is_not_listed_is_still_compared(kind, old, monkeypatch):
    monkeypatch.setattr(whole_keys, "MAX_LISTED_NAMES", 2)
    seen = {"registry": {"N2": {KEY: {}}}, "whole_tree": True}
    trace = queue_log(9, kind, {"call": "Observe", "observed": seen})
    trace.header.registry["N2"] = {KEY: {}}
    assert clusckpt.check(trace, strict=True, other_readings=False).passed
    trace.header.registry["N2"] = old
    report = clusckpt.check(trace, strict=True, other_readings=False)

    assert report.status == 1
    assert "Old" in str(report)
