"""A call that is logged in two lines is read as one, on every route."""

import gzip
import io
import json
from dataclasses import replace
from itertools import permutations
from pathlib import Path

import pytest
from msgspec import structs

import clusckpt
from clusckpt.files.errors import UnusableInput
from clusckpt.files.traces.logs import Log, read_logs
from clusckpt.files.traces.trace_file import dump_trace, load_trace, parse_trace
from clusckpt_spec.formats.events import RegSetValueEx
from clusckpt_spec.formats.schemas import committed_schema
from clusckpt_spec.formats.trace import TraceLine
from tests.support.commands import run
from tests.support.messages import assert_facts
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.oracle.trace_files import trace_file
from tests.support.project.schemas import validator_for
from tests.support.samples import TEST_DATA

pytestmark = pytest.mark.usefixtures("no_slices")

HEADER = (TEST_DATA / "traces/logging-libraries/header.jsonl").read_text()
KEY = "Software\\Litware"


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write(value, node="N1", **fields):
    call = {"call": "RegSetValueEx", "node": node, "key": KEY, "name": "Lines", "value": value}
    return json.dumps(fields | call) + "\n"


def begin(call_id, at, value, **fields):
    return write(value, begin=call_id, at=at, **fields)


def end(call_id, at, value, returned=0, **fields):
    return write(value, end=call_id, at=at, returned=returned, **fields)


def lifetime(call, at, node="N1", **fields):
    return json.dumps({"at": at, "call": call, "resource": "Fax", "node": node} | fields) + "\n"


def started(at, node, value):
    return lifetime("Started", at, node, observed={"registry": {node: {KEY: {"Lines": value}}}})


def saved(*contents):
    for number, content in enumerate(contents):
        Path(f"f{number}").write_bytes(content.encode() if isinstance(content, str) else content)
    return [f"f{number}" for number in range(len(contents))]


def read(*contents):
    """Read some files, and forget which of them each line is from."""
    trace = read_logs([*map(Log, saved(*contents))])
    return replace(trace, lines=tuple(structs.replace(line, file=0) for line in trace.lines))


def calls(*logs):
    lines = read(HEADER, *logs).lines
    return [(line.event.value, line.at, line.done, line.returned) for line in lines]


def verdict(*logs, check=clusckpt.check):
    return check(saved(HEADER, *logs), strict=True, other_readings=False).traces[0].verdict


def from_standard_input(text):
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(text.encode())))
        return read_logs([Log("-")])


ROUTES = {
    "check": read,
    "gzip": lambda text: read(gzip.compress(text.encode())),
    "several files": lambda text: read(*text.splitlines(keepends=True)),
    "standard input": from_standard_input,
    "explain": lambda text: trace_file(*saved(text)),
    "load_trace": lambda text: load_trace(*saved(text)),
    "parse_trace": lambda text: parse_trace(text, "f0"),
    "escaped": lambda text: read(text.replace('"begin', '"\\u0062egin').replace('"e', '"\\u0065')),
}
EVERY_ROUTE = pytest.mark.parametrize("route", ROUTES.values(), ids=ROUTES)


@EVERY_ROUTE
def test_two_lines_are_one_call_and_one_line_is_unknown(route):
    log = begin(1, 2, 7, extra="own") + begin("b", 3, 8) + end(1, 4, 7)

    assert route(HEADER + log).lines == (
        TraceLine(3, RegSetValueEx("N1", KEY, "Lines", 8), "unknown", at=3),
        TraceLine(
            4, RegSetValueEx("N1", KEY, "Lines", 7), 0, at=2, done=4, extra="own", first_number=2
        ),
    )


@EVERY_ROUTE
def test_a_second_line_without_a_first_is_an_error(route):
    with pytest.raises(UnusableInput, match='"end": 1 matches no call in progress'):
        route(HEADER + end(1, 4, 7))


def test_a_joined_call_is_written_as_one_line():
    trace = parse_trace(HEADER + begin(1, 2, 7) + end(1, 4, 7), "log")
    (line,) = dump_trace(trace).splitlines()[1:]

    assert json.loads(line) == json.loads(write(7, at=2, done=4, returned=0))


def test_threads_return_in_any_order():
    log = begin(1, 1, 7) + begin(2, 2, 7) + end(2, 3, 7) + end(1, 4, 7, returned=5)

    assert calls(log) == [(7, 2, 3, 0), (7, 1, 4, 5)]


@pytest.mark.parametrize("value", [7, 8])
def test_a_restarted_process_can_reuse_an_id(value):
    log = begin(1, 1, 7) + begin(1, 5, value) + end(1, 6, value)

    assert calls(log) == [(7, 1, None, "unknown"), (value, 5, 6, 0)]


def test_nodes_and_processes_can_use_the_same_id_at_once():
    n2 = begin(1, 2, 7, node="N2") + end(1, 5, 7, node="N2")
    other_process = begin(1, 3, 8) + end(1, 4, 8)

    assert calls(begin(1, 1, 7) + n2 + other_process) == [
        (7, 1, None, "unknown"),
        (7, 2, 5, 0),
        (8, 3, 4, 0),
    ]


def test_the_files_of_a_rotated_log_can_be_in_any_order():
    assert calls(end(1, 2, 7), begin(1, 1, 7)) == [(7, 1, 2, 0)]


@EVERY_ROUTE
def test_repeated_lines_are_read_once(route):
    log = begin(1, 2, 7) + end(1, 4, 7) + begin(2, 5, 8)

    thrice, once = route(HEADER + log * 3).lines, route(HEADER + log).lines

    assert [structs.replace(line, number=0) for line in thrice] == [
        structs.replace(line, number=0) for line in once
    ]


@pytest.mark.parametrize("done", [2, 3], ids=["same tick", "later"])
def test_repeats_can_come_in_any_order_and_file(done):
    first, last = begin("a", 2, 7), end("a", done, 7)
    for rest in ([first], [last], [first, last], [first, last, last]):
        for logs in {*permutations([first + last, *rest])}:
            trace = read(HEADER, *logs)
            (line,), (warning,) = trace.lines, trace.warnings

            assert (line.at, line.done, line.returned) == (2, done, 0)
            assert warning.kind == "duplicate"
            assert_facts(warning.text, str(len(rest)))


def ticks(*entries):
    """Return a log of calls, each an ID, the two times and a value."""
    return "".join(begin(i, at, value) + end(i, done, value) for i, at, done, value in entries)


@pytest.mark.parametrize(
    "entries",
    [
        [(1, 2, 2, 7), (1, 2, 3, 7)],
        [(1, 1, 2, 7), (1, 2, 2, 7)],
        [(1, 2, 2, 7), (1, 2, 2, 8), (1, 2, 2, 7)],
        [(1, 1, 1, 6), (1, 2, 2, 7), (2, 2, 2, 8), (1, 2, 2, 7)],
    ],
    ids=["new end", "new begin", "one ID", "an ID for each thread"],
)
def test_real_calls_that_reuse_an_id_within_a_tick_all_count(entries):
    assert calls(ticks(*entries)) == [(value, at, done, 0) for _, at, done, value in entries]
    assert not read(HEADER, ticks(*entries)).warnings


def test_a_second_call_within_a_tick_can_have_another_status():
    assert calls(ticks((1, 2, 2, 7)), begin(1, 2, 7) + end(1, 2, 7, 5)) == [
        (7, 2, 2, 0),
        (7, 2, 2, 5),
    ]


def test_a_repeat_within_a_tick_does_not_undo_a_later_write():
    """The earlier process used the same IDs, but this one does not reuse them."""
    earlier, first = ticks((1, 0, 0, 6)) + lifetime("Started", 1), ticks((1, 2, 2, 7))
    lines = read(HEADER, earlier + first + ticks((2, 2, 2, 8)) + first).lines

    assert [line.event.value for line in lines[2:]] == [7, 8]


def test_a_repeated_end_does_not_end_the_next_call_with_its_id():
    assert calls(ticks((1, 1, 2, 7), (1, 2, 3, 7)) * 2) == [(7, 1, 2, 0), (7, 2, 3, 0)]


def test_a_repeated_begin_does_not_hide_a_lost_write():
    log = RUNNING + begin(1, 2, 2) + ticks((2, 3, 4, 3)) + lifetime("Stopped", 5)

    assert [verdict(log, started(9, "N2", value)) for value in (2, 3)] == ["violates", "conforms"]


def test_an_end_that_differs_is_not_a_repeat():
    with pytest.raises(UnusableInput, match="matches no call in progress"):
        read(HEADER, ticks((1, 1, 2, 7)) + end(1, 2, 7, returned=5))


def test_a_call_that_timed_out_has_no_end_unless_it_observes():
    seen = {"states": {"Fax": "Online"}}

    assert calls(begin(1, 1, 7) + end(1, 2, 7, "unknown")) == [(7, 1, None, "unknown")]
    assert calls(begin(1, 1, 7) + end(1, 2, 7, "unknown", observed=seen)) == [(7, 1, 2, "unknown")]


def test_null_ids_and_other_messages_pair_nothing():
    message = json.dumps({"msg": "page", "begin": 1, "end": 1}) + "\n"

    assert calls(write(7, at=1, begin=None, end=None) * 2 + message) == [(7, 1, None, None)] * 2


@pytest.mark.parametrize(
    ("line", "problem"),
    [
        (end(1, 2, 8), '"end": 1 matches no call in progress'),
        (end(1, 2, 7, clock="other"), '"end": 1 matches no call in progress'),
        (end("1", 2, 7), '"end": "1" matches no call in progress'),
        (end(1, 0.5, 7), '"end": 1 matches no call in progress'),
        (end(0, 2, 7), '"end": 0 matches no call in progress'),
        (end(1, 2, 7, done=3), '"end" with "done"'),
        (end(1, 2, 7, begin=1), '"begin" with "end"'),
        (begin(2, 2, 7, returned=0), '"begin" with "returned"'),
        (begin(2, 2, 7, observed={}), '"begin" with "observed"'),
        (write(7, begin=2), '"begin" without "at"'),
        (begin(2.5, 2, 7), "invalid value 2.5 at begin"),
        (write(7, begin=True, at=2), "invalid value true at begin"),
        (lifetime("Started", 2, begin=2), '"begin" in a line of Started, which is not a call'),
    ],
)
def test_a_line_that_does_not_fit_is_an_error(line, problem):
    """The earlier lines are similar, so the parser's cache is tested too."""
    with pytest.raises(UnusableInput) as raised:
        read(HEADER, begin(0, 0, 7) + end(0, 0, 7) + begin(1, 1, 7), line)

    assert (raised.value.place, raised.value.came) == ("f2:1", problem)


def test_different_parameters_name_the_first_line():
    with pytest.raises(UnusableInput, match="f1:1 begins a different call with this ID"):
        read(HEADER, begin(1, 1, 7) + end(1, 2, 8))


RUNNING = started(1, "N1", 1) + begin(1, 2, 2) + end(1, 2.1, 2)


@pytest.mark.long(keep=["rest5-allowed5", "rest4-allowed4"])
@pytest.mark.parametrize(
    ("rest", "allowed"),
    [
        (lifetime("Stopped", 5), {2}),
        (begin(2, 3, 3) + end(2, 3.1, 3) + lifetime("Stopped", 5), {3}),
        (begin(2, 3, 3) + end(2, 3.1, 3, returned=5) + lifetime("Stopped", 5), {2}),
        (begin(2, 3, 3) + lifetime("Stopped", 5), {2, 3}),
        (begin(2, 3, 3), {1, 2, 3}),
        (begin(2, 3, 3) + end(2, 3.1, 3)[:-2], {1, 2, 3}),
        (begin(2, 3, 3)[:-2], {1, 2}),
    ],
)
def test_the_values_that_the_next_start_can_see(rest, allowed):
    found = {
        value: verdict(RUNNING + rest, started(9, "N2", value), check=check_by_the_rules)
        for value in range(1, 5)
    }

    assert found == {value: "conforms" if value in allowed else "violates" for value in found}


@pytest.mark.parametrize("joint", ["", "\n", "\0\0"])
@pytest.mark.parametrize(
    ("before", "last", "meaning"),
    [
        ("", begin(2, 3, 3), "its call had not begun"),
        (begin(2, 3, 3), end(2, 4, 3), "its call has an unknown outcome"),
    ],
)
def test_a_line_that_is_cut_after_its_id_is_left_out(before, last, meaning, joint):
    log, restart = HEADER + RUNNING + before, started(9, "N1", 2)
    events = [(line.event, line.returned) for line in read(log + restart).lines]
    for size in range(last.index(","), len(last) - 1):
        trace = read(log + last[:size] + joint + restart)

        assert [(line.event, line.returned) for line in trace.lines] == events
        assert not trace.cuts
        assert trace.warnings[-1].text == f"the line is cut short; {meaning}"


def test_a_line_that_is_cut_before_its_id_could_be_any_write():
    assert verdict(RUNNING + '{"be', started(9, "N2", 2)) == "conforms"
    assert verdict(RUNNING + '{"be', started(9, "N2", 3)) == "undecided"


def test_explain_finds_a_lost_write_in_two_lines():
    rest = lifetime("Stopped", 5) + started(9, "N2", 1)
    one_line = started(1, "N1", 1) + "\n" + write(2, at=2, done=2.1, returned=0)
    answers = [run("explain", "--file", *saved(HEADER + log + rest)) for log in (RUNNING, one_line)]

    assert "Lines" in answers[0].stdout
    assert answers[0].stdout == answers[1].stdout


def test_the_schema_allows_ids_only_in_calls():
    validator = validator_for(committed_schema("trace-1.schema.json"))
    lines = begin(1, 2, 7), end("a", 3, 7), begin(1.5, 2, 7), lifetime("Started", 1, begin=1)

    assert [validator.is_valid(json.loads(line)) for line in lines] == [True, True, False, False]


@pytest.mark.parametrize("indent", [None, 2])
@pytest.mark.parametrize("header", [[], [HEADER]])
def test_a_json_array_is_named(header, indent):
    lines = RUNNING if header else HEADER + RUNNING
    text = json.dumps([*map(json.loads, lines.splitlines())], indent=indent)
    for array in (text, text.replace("}, {", "},\n{")):
        (entry,) = clusckpt.check(saved(*header, array)).unreadable

        assert (entry.line, entry.got) == (1, "a JSON array")
        assert_facts(entry.next, "line of its own", "jq -c '.[]'")
