"""Each row of a timed log's table says what its raw line says, and the named lines have a row."""

import html
import json
import re
import subprocess
import sys
from datetime import UTC, datetime

import pytest

import clusckpt
from clusckpt.checking import log_table
from clusckpt.checking.log_overview import overview
from tests.support.checking.long_logs import write_logs
from tests.support.commands import run
from tests.support.oracle.histories.tiny_logs import tiny_log
from tests.support.samples import TEST_DATA, matching
from tests.support.suite.selection import REPOSITORY, sampled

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


def faults_of(paths):
    """Yield each difference between the page and the raw lines."""
    page = page_of(paths)
    raw = {path.name: [*map(json.loads, path.read_text().splitlines())] for path in paths}
    begun = {line["begin"]: line for lines in raw.values() for line in lines if "begin" in line}
    table = page.partition('<table class="log">')[2].partition("</tbody>")[0]
    rows = re.findall("(?s)<tr.*?</tr>", table)[1:]
    places, counted = set(), 0
    for row in rows:
        if place := re.search(PLACE, row.partition("</th>")[0]):
            places.add(place[0])
            line = raw[place[1]][int(place[2]) - 1]
            time = datetime.fromtimestamp(begun.get(line.get("end"), line)["at"], UTC)
            wanted = [time.time().isoformat("milliseconds"), *facts_of(line)]
            yield from (f"{place[0]} lacks {fact}" for fact in wanted if fact not in plain(row))
            if line["call"] in {"Started", "RegSetValueEx"} and f'"{line["node"]}"' not in row:
                yield f"{place[0]} is in another column"
            counted += 1
        counted += sum(map(int, re.findall(r"<bdi>(?:after )?(\d+) [a-zA-Z]", row)))
    if counted != sum("call" in line for lines in raw.values() for line in lines) - len(begun):
        yield "the rows do not account for every line"
    verdict = page.partition('-verdict">Verdict')[2].partition("</section>")[0]
    named = {found[0] for found in re.finditer(PLACE, plain(verdict))}
    yield from (f"{place} has no row" for place in named - places)
    if len(rows) >= 60:
        yield f"{len(rows)} rows"


@pytest.mark.parametrize("copier", sampled(COPIERS, "keeps-offline-change"))
def test_a_run_of_the_example_service(copier, tmp_path):
    subprocess.run([sys.executable, SUPERVISOR, copier, tmp_path / "run"], check=True)  # noqa: S603 - our example

    assert list(faults_of(sorted((tmp_path / "run").glob("*.jsonl")))) == []


@pytest.mark.parametrize("is_faulty", [False, True])
@pytest.mark.parametrize(
    "shape", [{}, {"writes": 60, "poll_period": 30}, {"resources": 3}], ids=str
)
def test_a_log_of_an_hour(shape, is_faulty, tmp_path):
    assert list(faults_of(write_logs(tmp_path, 1, is_faulty=is_faulty, **shape))) == []


@pytest.mark.parametrize("name", ["describe_observation", "named_lines"])
def test_that_comparison_fails_if_a_row_leaves_something_out(name, tmp_path, monkeypatch):
    monkeypatch.setattr(log_table, name, lambda _: ())
    monkeypatch.setattr(log_table, "MAX_LINES", 2)

    assert list(faults_of(write_logs(tmp_path, 1, writes=200, is_faulty=True)))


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


def test_an_undecided_trace_rules_out_no_reading():
    data = TEST_DATA / "traces/lost-writes"

    page = run("check", *matching(data, "poll-failover-a.*"), "--format", "html").stdout

    assert "none of the readings" not in page
