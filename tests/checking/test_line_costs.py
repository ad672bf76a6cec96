"""A line costs what it touches. Cost is counted in units of the work budget, not in seconds."""

import pytest

import clusckpt
from clusckpt import WINDOWS_OBSERVED_RULES, VerdictKind, load_trace
from clusckpt.oracle.common.budget import BASE_UNITS, work_budget
from clusckpt.oracle.decision.passes import ordinary_report
from clusckpt.oracle.following.bounds.follower import FactoredFollower
from clusckpt.oracle.preparation import PreparedTrace
from tests.benchmarks import line_costs
from tests.benchmarks.line_costs import trace_of
from tests.benchmarks.width import save
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.samples import TEST_DATA

pytestmark = pytest.mark.usefixtures("no_slices")

DATA = TEST_DATA / "traces/documented-outcomes"
ROOT = "Software\\App"


def strict(path, check=clusckpt.check):
    """Return the verdict of strict mode, and the line of the violation if there is one."""
    (report,) = check(path, strict=True, other_readings=False).traces
    return report.verdict, report.violations[0].line if report.violations else None


def units(tmp_path, lines):
    """Return the work that the ordinary run of a legal trace takes."""
    trace = load_trace(save(tmp_path / "trace.jsonl", lines))
    with work_budget(BASE_UNITS) as budget:
        report = ordinary_report(PreparedTrace(trace.header, trace.lines, WINDOWS_OBSERVED_RULES))
    assert report.kind is VerdictKind.CONFORMS
    return budget.spent


@pytest.mark.long(keep=["backups-300", "open_keys-500"])
@pytest.mark.parametrize("name", ["backups-300", "file_server-200", "open_keys-500", "big_tree"])
def test_a_legal_trace_with_much_state_passes_in_strict_mode(name):
    assert strict(DATA / f"{name}.jsonl", check=check_by_the_rules) == ("conforms", None)


@pytest.mark.long(keep=["backups-4"])
@pytest.mark.parametrize(
    ("shape", "size"),
    [(line_costs.backups, 4), (line_costs.open_keys, 10), (line_costs.big_tree, 200)],
)
def test_later_lines_cost_the_same_with_four_times_the_state(shape, size, tmp_path):
    def later_lines(size):
        return units(tmp_path, trace_of(shape, size, 1700)) - units(
            tmp_path, trace_of(shape, size, 500)
        )

    assert later_lines(4 * size) < 1.3 * later_lines(size)


def test_a_move_costs_about_the_same_for_each_resource_of_a_larger_group(tmp_path):
    def per_share(size):
        return units(tmp_path, trace_of(line_costs.file_server, size, 2 * size + 125)) / size

    assert per_share(20) < 2 * per_share(5)


def test_starting_resources_through_their_dependents_does_not_multiply_the_work(tmp_path):
    """Each such request leaves open whether the persistent state of a dependency changes."""
    one_by_one = trace_of(line_costs.file_server, 12, 200)
    shares_only = [line for line in one_by_one if line.get("resource", "S").startswith("S")]

    assert units(tmp_path, shares_only) < 3 * units(tmp_path, one_by_one)


def _with_backups(*last):
    lines = trace_of(line_costs.backups, 12, 250)
    return [*lines, *last]


def _restore(path, **seen):
    call = {"call": "RestoreClusterDatabase", "node": "N1", "path": path, "force": True}
    return call | {"returned": 0, "observed": seen}


def test_a_backup_is_kept_for_the_line_that_restores_it(tmp_path):
    lines = _with_backups()
    made = next(at for at, line in enumerate(lines) if line.get("path") == "C:\\Backup5")
    values = [(at, line["value"]) for at, line in enumerate(lines) if line.get("key") == f"{ROOT}0"]
    before = max(value for at, value in values if at < made)

    def verdict(value):
        stored = {"R": {f"{ROOT}0": {f"{ROOT}0": {"v": value}}}}
        return strict(save(tmp_path / "t.jsonl", [*lines, _restore("c:\\BACKUP5", stored=stored)]))

    assert verdict(before) == ("conforms", None)
    assert verdict(values[-1][1]) == ("violates", len(lines) + 1)


def test_a_backup_that_was_never_made_cannot_be_restored(tmp_path):
    lines = _with_backups(_restore("C:\\Backup99"))

    assert strict(save(tmp_path / "t.jsonl", lines)) == ("violates", len(lines))


@pytest.mark.parametrize(("path", "returned"), [("C:\\B\\quolog.log", 0), ("C:\\B", 267)])
def test_the_status_of_an_unread_backup_is_checked(path, returned, tmp_path):
    lines = _with_backups({"call": "BackupClusterDatabase", "path": path, "returned": returned})

    assert strict(save(tmp_path / "t.jsonl", lines)) == ("violates", len(lines))


def test_a_listed_backup_is_forgotten_after_its_line(tmp_path):
    files = ["chk0001.tmp", "quolog.log", "Clusbackup.dat"]
    files += [f"R\\0000000{number}.CPT" for number in (1, 2, 3)]

    def listed(count):
        return [
            line | {"observed": {"backup_files": {line["path"]: files}}} if "path" in line else line
            for line in trace_of(line_costs.backups, count, 20 * count + 1)
        ]

    assert units(tmp_path, listed(24)) < 5 * units(tmp_path, listed(6))


def test_a_line_that_the_follower_was_not_told_of_is_undecided(tmp_path):
    """It may read a forgotten backup, so rejecting it could be a false violation."""
    trace = load_trace(save(tmp_path / "t.jsonl", _with_backups(_restore("C:\\Backup5"))))
    *earlier, last = trace.lines
    follower = FactoredFollower(trace.header, WINDOWS_OBSERVED_RULES)
    follower.follow_all(earlier)
    follower.follow(last)

    assert follower.result().kind is VerdictKind.UNDECIDED


def _after_a_crash(seen_later, count=40):
    """Write to each key of a tree once, crash, write to other keys, and then observe some."""
    header, start = trace_of(line_costs.big_tree, count, 1)

    def writes(node, name):
        return [
            {
                "call": "RegSetValueEx",
                "node": node,
                "key": f"{ROOT}\\K{key}",
                "name": name,
                "value": 1,
            }
            for key in range(count)
        ]

    looks = [
        {"call": "Observe", "observed": {"registry": {node: {f"{ROOT}\\K{key}": {"v": value}}}}}
        for node, key, value in seen_later
    ]
    crash = {"call": "NodeCrash", "node": "N1", "observed": {"states": {"R": "Online"}}}
    return [header, start, *writes("N1", "v"), crash, *writes("N2", "w")[:5], *looks]


@pytest.mark.long(keep=["seen_later4-violates", "seen_later1-conforms"])
@pytest.mark.parametrize(
    ("seen_later", "verdict"),
    [
        ([("N2", 39, 1)], "conforms"),
        ([("N2", 0, 0)], "conforms"),
        ([("N2", 20, 1), ("N2", 21, 0)], "conforms"),
        # The old node misleads the guess, so the passes are taken again without one.
        ([("N1", 30, 1), ("N2", 30, 0)], "conforms"),
        ([("N2", 20, 7)], "violates"),
    ],
)
def test_a_guessed_version_changes_no_verdict(seen_later, verdict, tmp_path):
    assert (
        strict(save(tmp_path / "t.jsonl", _after_a_crash(seen_later)), check=check_by_the_rules)[0]
        == verdict
    )


def test_the_guess_follows_the_later_observations(tmp_path):
    lost = _after_a_crash([("N2", 50, 1), ("N2", 51, 0)], 200)

    assert units(tmp_path, lost) < 2 * units(tmp_path, _after_a_crash([], 200))


@pytest.mark.long
def test_the_benchmark_prints_a_row_for_each_shape(capsys, monkeypatch):
    monkeypatch.setattr(line_costs, "BASE", DATA / "nothing-lost.jsonl")

    assert line_costs.main(["--rounds", "1", "--events", "400", "--scale", "0.05"]) == 0
    printed = capsys.readouterr().out
    assert all(name in printed for name in line_costs.SHAPES)
