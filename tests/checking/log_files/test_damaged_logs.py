"""`check` reads logs as a crash and a logging library leave them, and names their defects."""

import gzip
import io
import json
import shlex
import zlib
from pathlib import Path
from unittest.mock import Mock
from xml.etree import ElementTree as ET

import pytest

import clusckpt
from clusckpt.checking import CheckOptions, cut_lines
from clusckpt.checking.log_defects import log_defects
from clusckpt.cli.app import SUMMARIES, WITH_JOBS
from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax import source_text
from clusckpt.files.traces.logger_fields import without_logger_fields
from clusckpt.files.traces.logs import Log, read_logs
from clusckpt.files.traces.trace_line import LINE_CALLS
from clusckpt_spec.formats.events import Started
from tests.support.commands import run
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.samples import TEST_DATA, matching

DATA = TEST_DATA / "traces/several-writers"
HEADER = (DATA / "constructed/cut-last-line.jsonl").read_text("utf-8").partition("\n")[0] + "\n"
KEY = "Software\\Acme"


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def line(at, call, node, **fields):
    return json.dumps({"at": at, "call": call, "node": node, **fields}, ensure_ascii=False) + "\n"


def started(at, node, **values):
    seen = {"registry": {node: {KEY: values}}, "exact": True}
    return line(at, "Started", node, resource="App", observed=seen)


def stopped(at, node):
    return line(at, "Stopped", node, resource="App")


def write(at, value, node="N1", name="Port", **more):
    return line(at, "RegSetValueEx", node, key=KEY, name=name, value=value, **more)


def until(text, end):
    return text[: text.index(end) + len(end)]


def saved(*contents):
    for number, content in enumerate(contents):
        Path(f"f{number}").write_bytes(content.encode() if isinstance(content, str) else content)
    return [f"f{number}" for number in range(len(contents))]


def result(*contents, check=clusckpt.check):
    """Return the verdict and the kinds of warning, or the error."""
    report = check(saved(*contents), strict=True, other_readings=False)
    if report.unreadable:
        (entry,) = report.unreadable
        return f"{entry.trace}:{entry.line}: {entry.got}"
    (trace,) = report.traces
    assert not trace.errors
    return ", ".join((trace.verdict, *(warning.kind for warning in trace.warnings)))


RUNNING = started(1, "N1", Port=1) + write(2, 2)
N1 = RUNNING + stopped(5, "N1")
KEPT, LOST = started(9, "N2", Port=2), started(9, "N2", Port=1)
BOTH_WAYS = pytest.mark.parametrize(("n2", "verdict"), [(KEPT, "conforms"), (LOST, "violates")])


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("cut-last-line", "conforms, cut line"),
        ("milliseconds", "conforms"),
        ("duplicate-stopped", "violates, duplicate"),
        ("mid-run", "violates, no start"),
        ("mixed-time-origins", "violates, times"),
        ("threads-as-clocks", "undecided, clocks"),
    ],
)
def test_small_traces(name, expected):
    assert result((DATA / f"constructed/{name}.jsonl").read_bytes()) == expected


@BOTH_WAYS
def test_separate_files_in_any_order_and_encoding(n2, verdict):
    assert result(HEADER, N1, n2) == verdict
    assert result(gzip.compress(n2.encode("utf-16")), "", "# note\n" + N1[:-1], HEADER) == verdict
    assert result(HEADER + N1[:-1] + "\ufeff" + n2) == result(HEADER + N1[:-1] + n2) == verdict


def test_complete_traces_stay_separate():
    report = clusckpt.check(saved(HEADER + N1 + LOST, N1, HEADER, KEPT))

    assert [trace.verdict for trace in report.traces] == ["violates", "conforms"]
    assert result(HEADER, HEADER, N1) == "f2:1: an event instead of a trace header"
    assert result(HEADER + N1, KEPT) == "f1:1: an event instead of a trace header"


def test_reports_and_errors_name_the_file_and_its_line():
    text = run("check", *saved(N1, LOST, HEADER)).stdout
    again = shlex.split(text.partition("rerun")[2].splitlines()[0])

    assert " f1:1 " in text.splitlines()[0]
    assert run(*again[1:]).stdout == text
    assert result(HEADER, N1, KEPT + stopped(10, "N9")) == 'f2:2: unknown node "N9" at node'


@BOTH_WAYS
@pytest.mark.parametrize("pack", [bytes, gzip.compress])
def test_standard_input(monkeypatch, n2, verdict, pack):
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(pack(N1.encode()))))

    assert run("check", "-", *saved(HEADER, n2)).stdout.startswith(verdict)


@pytest.mark.parametrize("padding", [b"", bytes(500)])
def test_gzip_cut_at_every_byte_gives_no_invented_line(padding):
    packed = gzip.compress(N1.encode(), mtime=0)
    whole = [*read_logs([*map(Log, saved(HEADER, N1))]).lines]
    for size in range(3, len(packed) - 4):
        trace = read_logs([*map(Log, saved(HEADER, packed[:size] + padding))])
        lines = [*trace.lines]

        assert lines == whole[: len(lines)]
        assert len(lines) >= zlib.decompressobj(31).decompress(packed[: size - 1]).count(b"\n")
        assert [warning.kind for warning in trace.warnings] == ["lost lines"]


def test_corrupt_and_oversized_gzip_are_errors(monkeypatch):
    monkeypatch.setattr(source_text, "FILE_LIMIT", 1000)
    packed = gzip.compress(N1.encode())

    assert "corrupt gzip" in result(HEADER, packed[:-8] + b"1234" + packed[-4:])
    assert "more than 1000 bytes" in result(HEADER, gzip.compress(b" " * 1001))
    assert result(HEADER, gzip.compress(b" " * 1000)) == "undecided, no events"


@pytest.mark.long(
    keep=["100-violates-1", "2-conforms-1000000", "2-conforms-1000000000", "2-conforms-1000"]
)
@pytest.mark.parametrize("unit", [1, 10**3, 10**6, 10**9])
@pytest.mark.parametrize(("gap", "verdict"), [(2, "conforms"), (100, "violates")])
def test_unit_of_time_changes_no_verdict(unit, gap, verdict):
    at = [(1777636800 + seconds) * unit for seconds in (0, 1, 1 + gap, 200)]
    log = started(at[0], "N1", Port=1) + write(at[1], 2) + write(at[2], 3, done=at[2] + unit)

    assert result(HEADER, log, started(at[3], "N2", Port=1), check=check_by_the_rules) == verdict


def test_doubtful_units_get_a_warning():
    assert result(HEADER + write(33 * 10**15, 2)) == "undecided, times"
    assert result(HEADER.replace("0.5", "500") + write(1777636800000, 2)) == "undecided, times"


@pytest.mark.long
@pytest.mark.parametrize("value", [345, 'é"{\\}😀', ["a"]])
def test_cut_line_is_read_alike_whatever_follows(value):
    last = write(3, value, returned=0, done=3.5, extra=[None, -1e-9]).encode()
    for size in range(1, len(last) - 1):
        log = (HEADER + RUNNING).encode() + last[:size]
        alone = read_logs([Log(*saved(log))])
        for joint in ("", "\n", "\r\n", "\0\0\0"):
            joined = read_logs([Log(*saved(log + (joint + KEPT).encode()))])

            assert (joined.cuts, len(joined.cuts), len([*joined.lines])) == (alone.cuts, 1, 3)


@pytest.mark.long
@pytest.mark.parametrize("step", [11, 1])
def test_cut_write_explains_one_new_value_but_not_two(step):
    last, options = write(3, 345, returned=0), CheckOptions(other_readings=False, strict=True)
    for size in range(1, len(last) - 1, step):
        verdicts = []
        for n2 in (KEPT, started(9, "N2", Port=345), started(9, "N2", Port=345, New=1)):
            trace = read_logs([Log(*saved(HEADER + RUNNING + last[:size] + n2))])
            _, done, reason = cut_lines.decide_with_cuts(trace, options)
            verdicts.append("undecided" if reason else done.judgement.kind.value)
        explained = "conforms" if "345," in last[:size] else "undecided"

        assert verdicts == ["conforms", explained, "violates"], last[:size]


@pytest.mark.long(keep=["utf-8"])
@pytest.mark.parametrize("encoding", ["utf-8", "utf-16"])
def test_recorded_log_is_read_when_cut_at_every_byte(encoding):
    header, *lines = (DATA / "recorded/torn.bad.jsonl").read_text("utf-8").splitlines(keepends=True)
    log = "".join(lines[:4]).encode(encoding)
    for size in range(2, len(log)):
        trace = read_logs([*map(Log, saved(header, log[:size]))])
        begun = log[:size].decode(encoding, "ignore").splitlines()

        assert len([*trace.lines]) + len(trace.cuts) == len(begun)


@pytest.mark.long(
    keep=[
        '*me": "Port"-values3-violates',
        "cut0-values0-undecided",
        "*-undecided",
        "cut1-values1-violates",
    ]
)
@pytest.mark.parametrize(
    ("cut", "values", "verdict"),
    [
        (until(write(3, 345), '"value": 34'), {"Port": 34}, "undecided"),
        (until(write(3, 345), '"value": 34'), {"Port": 7}, "violates"),
        (until(write(3, 7, name="Other"), '"Ot'), {"Port": 7}, "violates"),
        (until(write(30, 7), '"Port"'), {"Port": 7}, "violates"),
        ('{"at": 3, "call": "RegDel', {}, "undecided"),
        ('{"at": 3, "call": "RegSet', {}, "violates"),
        ('{"at": 3, "call": "Stop', {"Port": 7}, "violates"),
        ('{"at": 3, "call": "MoveClusterGroup"', {"Port": 7}, "undecided"),
    ],
)
def test_a_cut_line_explains_only_values_that_match_its_remains(cut, values, verdict):
    assert result(HEADER, RUNNING + cut, started(9, "N2", **values)) == f"{verdict}, cut line"


def test_each_cut_line_explains_one_write():
    n2, back = started(9, "N2", Port=7), started(20, "N1", Port=8)

    assert result(HEADER, RUNNING + "{", n2 + "{", back) == "undecided, cut line, cut line"
    assert result(HEADER, RUNNING + "{", n2, back) == "violates, cut line"
    assert " f3:1 " in run("check", "f0", "f1", "f2", "f3").stdout.splitlines()[1]
    assert result(HEADER + N1 + LOST + "{") == "violates, cut line"


def test_violation_names_the_event_that_is_glued_to_a_cut_write():
    text = HEADER + RUNNING + write(3, "a")[:-2] + started(9, "N2", Port=7)

    assert "got      Started: " in run("check", *saved(text)).stdout


def test_too_many_completions_are_undecided(monkeypatch):
    monkeypatch.setattr(cut_lines, "MAX_TRIALS", 1)

    assert result(HEADER, RUNNING + "{", started(9, "N2", A=1, B=1)) == "undecided, cut line"


@BOTH_WAYS
def test_padding_and_a_cut_after_the_observation_keep_the_verdict(n2, verdict):
    assert result(HEADER + N1 + "\0" * 4096 + n2) == f"{verdict}, lost lines"
    assert result(HEADER + N1 + n2[:-2]) == f"{verdict}, cut line"
    with pytest.raises(UnusableInput):
        clusckpt.load_trace("f0")


@pytest.mark.parametrize(
    "text",
    [
        write(2, 2).replace("}", "") + stopped(5, "N1"),
        write(2, 2).replace(",", "", 1),
        write(2, 2).replace("}", ",}"),
        write(2, 2).replace("\\\\", "\\")[:-9],
        stopped(5, "N1").replace('"}', "}"),
        LOST.replace("}", "", 1),
        '{"call": "NodeCrash", "node": "N1"\n',
        "INFO " + write(2, 2),
        "[" + write(2, 2),
    ],
)
def test_syntax_errors_stay_errors(text):
    assert result(HEADER + text).startswith("f0:2: ")


@BOTH_WAYS
def test_fields_of_a_logger_are_ignored(n2, verdict):
    fields = '{"level": 30, "@t": "x", "ThreadId": 1, "msg": "{", "exc_info": null, "at"'

    assert (
        result(HEADER, (RUNNING + write(3, 2) + stopped(5, "N1")).replace('{"at"', fields), n2)
        == verdict
    )


@pytest.mark.parametrize("name", ["retuned", "Done", "observd", "exact", "status", "resource", ""])
def test_misspelt_and_misplaced_fields_are_errors(name):
    found = result(HEADER + RUNNING + write(3, 2, level=1, **{name: 0}))

    assert found.startswith(f'f0:4: unknown field "{name}"')


def test_no_parameter_is_taken_for_a_loggers_field():
    for call, event in LINE_CALLS.items():
        fields = dict.fromkeys(("call", "at", "returned", *event.__struct_fields__), call)

        assert without_logger_fields({**fields}) == fields


def test_a_loggers_field_does_not_replace_ours():
    assert (
        result(HEADER + N1 + write(6, 2).replace('"at"', '"time"')) == 'f0:5: "time" without "at"'
    )
    assert result(HEADER + N1 + write(6, 2, error="x")) == 'f0:5: "error" without "returned"'


def test_defects_are_named_only_if_they_can_matter():
    three = HEADER.replace('"N2"]', '"N2", "N3"]')

    assert result(HEADER, N1, N1, LOST, check=check_by_the_rules) == "violates, duplicate"
    assert result(HEADER, N1, LOST + write(20, 3, "N2") * 2, check=check_by_the_rules) == "violates"
    assert result(HEADER, stopped(5, "N1"), KEPT, check=check_by_the_rules) == "violates, no start"
    assert result(HEADER + KEPT, check=check_by_the_rules) == "violates, no log"
    assert (
        result(three + N1 + started(9, "N2", Port=7), check=check_by_the_rules)
        == "violates, no log"
    )
    assert result(three + N1 + LOST, check=check_by_the_rules) == "violates"
    assert (
        result(HEADER + RUNNING + write(3, 3, clock="n1"), check=check_by_the_rules) == "conforms"
    )


@pytest.mark.parametrize("path", matching(DATA, "recorded/*.jsonl"), ids=lambda path: path.stem)
def test_recorded_runs_have_no_defects(path):
    trace = read_logs([Log(path)])
    for start in (line for line in trace.lines if isinstance(line.event, Started)):
        violation = Mock(line=start.number, mismatch=Mock(seen={}))

        assert [*log_defects(trace, violation)] == []


def test_every_format_names_the_defect_at_the_top():
    files = saved(HEADER, write(2, 2), KEPT)
    files[1] = Path("f1").rename("[red]&amp;")
    text, document, junit, html = (
        run("check", *files, "--strict", "--format", form).stdout
        for form in ("text", "json", "junit", "html")
    )
    (failure,) = ET.fromstring(junit).iter("failure")  # noqa: S314 - our own output

    assert text.index("\nwarning [red]&amp;:1: no Started precedes") < text.index("\n  got ")
    assert json.loads(document)["traces"][0]["warnings"][0]["line"] == 2
    assert failure.attrib["message"].startswith("warning: [red]&amp;:1: no Started precedes")
    assert html.index("[red]&amp;amp;:1: no Started") < html.index("Violates CKPT")


@pytest.mark.parametrize("form", ["text", "json", "junit", "html"])
def test_cut_line_is_undecided_and_private_with_pseudonyms(form):
    files = saved(HEADER, RUNNING + write(3, 77)[:-3], started(9, "N2", Port=77))
    done = run("check", *files, "--stand-ins", "names.json", "--format", form)

    assert (done.returncode, done.stderr) == (3, "")
    assert [name for name in ("Acme", "Port", "f1:") if name in done.stdout] == []


def test_memory_advice_names_jobs_only_where_it_exists(monkeypatch):
    monkeypatch.setattr("clusckpt.cli.check.read_trace", Mock(side_effect=MemoryError))

    assert (
        run("check", "a").stderr
        == "clusckpt: out of memory; free some memory or check a shorter log\n"
    )
    assert {name for name in SUMMARIES if "--jobs" in run(name, "--help").stdout} == WITH_JOBS
