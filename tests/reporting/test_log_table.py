"""Each row of a timed log's table says what its raw line says, and the named lines have a row."""

import html
import json
import re
import subprocess
import sys
from datetime import UTC, datetime
from itertools import pairwise

import pytest

import clusckpt
from clusckpt.checking import log_table
from clusckpt.checking.log_overview import overview
from tests.support.checking.long_logs import write_logs
from tests.support.commands import run
from tests.support.oracle.histories.tiny_logs import tiny_log
from tests.support.samples import TEST_DATA, matching
from tests.support.suite.selection import REPOSITORY

SUPERVISOR = REPOSITORY / "docs/examples/service/supervisor.py"
COPIERS = [
    "correct",
    "no-capture",
    "keeps-offline-change",
    "no-restore",
    "spares-instance",
    "no-save",
]
PLACE = r"([\w.-]+\.jsonl):(\d+)"


def page_of(paths):
    return run("check", *paths, "--format", "html", "--reading", "windows-observed").stdout


def plain(markup):
    return " ".join(html.unescape(re.sub("<[^>]+>", " ", markup)).split())


def facts_of(line):
    """Yield the words that a row must have for a raw line."""
    yield f"({line['call']})"
    if "value" in line:
        yield f"{line['name']} = {line['value']}"
    seen = line.get("observed", {})
    for tree in seen.get("registry", {}).values():
        yield from (f"{name} = {data}" for key in tree.values() for name, data in key.items())
    yield from (f"state of {name}: {state}" for name, state in seen.get("states", {}).items())


def clock(seconds):
    return datetime.fromtimestamp(seconds, UTC).strftime("%H:%M:%S.%f")[:-3]


def faults_of_folded_rows(times, shown, folded):
    """Each counts the lines between its neighbours, and gives their range."""
    if len(shown) + sum(int(count) for gap in folded for count, _ in gap) != len(times):
        yield "the rows do not account for every line"
    for (after, before), gap in zip(pairwise(["", *shown, "~"]), folded, strict=True):
        inside = [time for time in times if after < time < before]
        at_most = sum(after <= time <= before for time in times)
        if not len(inside) <= sum(int(count) for count, _ in gap) <= at_most:
            yield f"a wrong count between {after} and {before}"
        ends = sorted(time for _, text in gap for time in re.findall(r"[\d:]{8}\.\d+", text))
        if inside and not after <= ends[0] <= inside[0] <= inside[-1] <= ends[-1] <= before:
            yield f"a wrong range between {after} and {before}"


def faults_of(paths):
    """Yield each difference between the page and the raw lines."""
    page = page_of(paths)
    raw = {path.name: [*map(json.loads, path.read_text().splitlines())] for path in paths}
    begun = {line["begin"]: line for lines in raw.values() for line in lines if "begin" in line}
    table = page.partition('<table class="log">')[2].partition("</tbody>")[0]
    rows = re.findall("(?s)<tr.*?</tr>", table)[1:]
    halves = (*lines for lines in raw.values())
    calls = [line for line in halves if "call" in line and "begin" not in line]
    times = sorted(clock(begun.get(line.get("end"), line)["at"]) for line in calls)
    places, shown, folded = set(), [], [[]]
    for row in rows:
        if own := [*re.finditer(PLACE, row.partition("</th>")[0])]:
            places |= {place[0] for place in own}
            first, line = (raw[place[1]][int(place[2]) - 1] for place in (own[0], own[-1]))
            wanted = [clock(first["at"]), *facts_of(line)]
            yield from (f"{own[0][0]} lacks {fact}" for fact in wanted if fact not in plain(row))
            if line["call"] in {"Started", "RegSetValueEx"} and f'"{line["node"]}"' not in row:
                yield f"{own[0][0]} is in another column"
            shown.append(clock(first["at"]))
            folded.append([])
        else:
            folded[-1] += re.findall(r"<bdi>(\d+) [a-zA-Z]([^<]*)", row)
    yield from faults_of_folded_rows(times, shown, folded)
    verdict = page.partition('-verdict">Verdict')[2].partition("</section>")[0]
    steps = page.partition('<ul class="slice">')[2].partition("</ul>")[0]
    named = {found[0] for found in re.finditer(PLACE, plain(verdict + steps))}
    yield from (f"{place} has no row" for place in named - places)
    if len(rows) >= 60 + 2 * steps.count("<li>"):
        yield f"{len(rows)} rows"


@pytest.mark.long
@pytest.mark.parametrize("copier", COPIERS)
def test_a_run_of_the_example_service(copier, tmp_path):
    subprocess.run([sys.executable, SUPERVISOR, copier, tmp_path / "run"], check=True)  # noqa: S603 - our example

    assert list(faults_of(sorted((tmp_path / "run").glob("*.jsonl")))) == []


@pytest.mark.long(keep=["{}-False"])
@pytest.mark.parametrize("is_faulty", [False, True])
@pytest.mark.parametrize(
    "shape", [{}, {"writes": 60, "poll_period": 30}, {"resources": 3}], ids=str
)
def test_a_log_of_an_hour(shape, is_faulty, tmp_path):
    assert list(faults_of(write_logs(tmp_path, 1, is_faulty=is_faulty, **shape))) == []


@pytest.mark.long(keep=["named_lines"])
@pytest.mark.parametrize("name", ["describe_observation", "named_lines"])
def test_that_comparison_fails_if_a_row_leaves_something_out(name, tmp_path, monkeypatch):
    monkeypatch.setattr(log_table, name, lambda _: ())
    monkeypatch.setattr(log_table, "MAX_LINES", 2)

    assert list(faults_of(write_logs(tmp_path, 1, writes=200, is_faulty=True)))


def test_that_comparison_fails_if_dropped_beats_are_counted_in_one_row(tmp_path, monkeypatch):
    gaps = log_table._gaps  # noqa: SLF001 - the planted bug

    def with_next_beat(lines, shown, nodes, dropped):
        at = {line.number: line.at for line in lines}
        return gaps(lines, shown, nodes, {n: [at[n]] * len(own) for n, own in dropped.items()})

    monkeypatch.setattr(log_table, "_gaps", with_next_beat)

    assert list(faults_of(write_logs(tmp_path, 1, is_faulty=True)))


def test_a_date_appears_where_the_day_changes():
    path = TEST_DATA / "traces/timelines/four-days.jsonl"
    page = page_of([path])
    table = page.partition('<table class="log">')[2].partition("</table>")[0]

    for part in table, page.partition('<ul class="slice">')[2].partition("</ul>")[0]:
        assert re.findall(r"2027-01-(\d+)", part) == ["08", "09", "11"]
    assert "At line 8 (2027-01-11 23:51:00.000 UTC)" in plain(page)


def test_the_rows_after_a_violation_are_not_judged():
    page = plain(page_of([TEST_DATA / "traces/timelines/two-lost-writes.jsonl"]))

    assert re.findall(r"line (\d+) not judged", page) == ["6", "7", "8"]


def test_the_page_has_the_name_of_the_folder_a_link_and_a_bar_for_each_run(tmp_path):
    page = page_of(write_logs(tmp_path, 1, is_faulty=True))

    (target,) = re.findall('href="#([^"]+)">go to its row', page)
    assert f'<tr id="{target}" class="violating">' in page
    assert f"<bdi>{tmp_path.name}</bdi></h1>" in page
    assert page.count('<line class="run"') == 4


def test_an_inserted_step_has_no_line_number():
    log = tiny_log("1 Started A N1 1", "2 set N1 5", "600 Alive A N1", "601 Started A N2 1")

    text = " ".join(str(clusckpt.check(log, strict=True, other_readings=False)).split())

    assert "steps that reproduce the violation (--slice writes them" in text
    assert "inserted: The application of A dies" in text
    assert "inserted: The capture delay passes" in text


def test_a_bar_reaches_the_writes_and_the_death_of_its_run():
    lines = "0 Started A N1 1", "20 set N1 5", "40 Died A", "50 Started A N2 5", "70 set N1 6"
    log = tiny_log(*lines, "100 set N2 7")

    lanes = overview(log.header.cluster, log.lines, ())

    assert [(bar.begin, bar.end) for lane in lanes.values() for bar in lane.bars] == [
        (0, 40),
        (50, 100),
    ]


def test_a_write_after_a_poll_of_failed_is_outside_the_bar():
    log = tiny_log("0 Started A N1 1", "10 Alive A N1", "15 poll A Failed N1", "100 set N1 5")

    (bar,) = overview(log.header.cluster, log.lines, ())["N1"].bars

    assert bar.end == 10


@pytest.mark.long
def test_an_undecided_trace_rules_out_no_reading():
    data = TEST_DATA / "traces/lost-writes"

    page = run("check", *matching(data, "poll-failover-a.*"), "--format", "html").stdout

    assert "none of the readings" not in page
