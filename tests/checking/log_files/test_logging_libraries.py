"""Logs as real logging libraries write them."""

import gzip
import json
import logging
import zlib

import pytest

import clusckpt
from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.oracle.preparation import whole_keys
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "traces/logging-libraries"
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


def logged_by_python(**fields):
    """Return a write as a formatter of `logging` prints it with `vars` and `default=str`."""
    own = {name: value for name, value in WRITE.items() if name != "name"}
    record = logging.makeLogRecord({"name": "root", "levelno": logging.INFO} | own | fields)
    return json.loads(json.dumps(vars(record), default=str))


UNNAMED = (
    '"name" was read as the name of the value, but Python\'s logging puts the name of the logger '
    'there; name the value in "value_name"'
)
BYTES = (
    "the value looks like printed Python bytes, and was read as text; log bytes as "
    '{"type": "REG_BINARY", "hex": value.hex()}'
)


@pytest.mark.parametrize(
    ("fields", "warnings"),
    [
        ({}, [UNNAMED]),
        ({"name": "faxd"}, [UNNAMED]),
        ({"value_name": "root"}, []),
        ({"value_name": "Seal", "value": b"\0\xff"}, [BYTES]),
        ({"value_name": "Seal", "value": bytearray(b"it's")}, [BYTES]),
        ({"value_name": "Seal", "value": "b"}, []),
    ],
)
def test_a_write_that_logging_has_changed_gets_one_warning(fields, warnings, tmp_path):
    line = json.dumps(logged_by_python(**fields, done=None)).replace('"done": null, ', "")
    (log := tmp_path / "log.jsonl").write_text(f"{HEADER.read_text()}{line}\n{line}\n")
    (trace,) = clusckpt.check(log).traces

    assert [(found.line, found.text) for found in trace.warnings] == [(2, w) for w in warnings]


def test_bytes_from_powershell_are_an_error_that_names_the_notation(with_n2):
    (entry,) = with_n2(START, WRITE | {"value": [0, 255]}).unreadable

    assert entry.next == 'for other data, write {"type": "REG_BINARY", "hex": "00ff"}'


def test_a_trace_without_events_gets_a_warning(tmp_path):
    (empty := tmp_path / "N1.jsonl").touch()
    text = "the trace has no events; check that the logs are written, and pass them too"

    for report in (check(), check(empty)):
        assert report.status == 3
        assert f"warning {HEADER}:1: {text}" in str(report)
    assert check(DATA / "ticks.jsonl").traces[0].warnings == ()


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


@pytest.mark.long(keep=["Value-old0"])
@pytest.mark.parametrize("old", [{KEY: {"Old": 1}}, {f"{KEY}\\Old": {}}])
@pytest.mark.parametrize("kind", ["Value", "Tree"])
def test_a_name_that_is_not_listed_is_still_compared(kind, old, monkeypatch):
    monkeypatch.setattr(whole_keys, "MAX_LISTED_NAMES", 2)
    seen = {"registry": {"N2": {KEY: {}}}, "whole_tree": True}
    trace = queue_log(9, kind, {"call": "Observe", "observed": seen})
    trace.header.registry["N2"] = {KEY: {}}
    assert clusckpt.check(trace, strict=True, other_readings=False, allow_untested=True).passed
    trace.header.registry["N2"] = old
    report = clusckpt.check(trace, strict=True, other_readings=False)

    assert report.status == 1
    assert "Old" in str(report)
