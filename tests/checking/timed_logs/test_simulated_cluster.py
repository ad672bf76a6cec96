"""The guards agree with a simulated cluster that knows the truth."""

import ast
import re
from pathlib import Path
from random import Random

import pytest

from clusckpt.files.traces.trace_file import dump_trace
from tests.support import simulation
from tests.support.oracle.histories.agreement import verdict
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log
from tests.support.simulation.__main__ import EXPECTED, drawn, views_of
from tests.support.simulation.cluster import EVENTFUL_FAULTS, FAULTS
from tests.support.simulation.runs import COMMON, EVENTFUL, FAILURES, LAYOUTS, RARE, VIEWS, Run
from tests.support.simulation.truth import hidden_accidents

CORRECT = [*range(48), 59, 2266, 2412]
"""In runs 10 and 59, the quorum is full. In the last two, only the skew allows a lost write."""


@pytest.mark.long(keep=["faulty-9", "correct-0", "correct-3", "correct-1"])
@pytest.mark.parametrize(
    ("kind", "seed"),
    [*(("correct", seed) for seed in CORRECT), *(("faulty", n) for n in range(2 * len(FAULTS)))],
)
def test_run_gets_its_verdict(kind, seed):
    """Each run is checked in two views, which change with the seed."""
    run, views = drawn(kind, seed, "application", "plain"), [*views_of(seed, 0), *views_of(seed, 2)]

    assert [verdict(run.text(view), strict=True) for view in views] == [EXPECTED[kind]] * 2


EVENTFUL_SEEDS = [2, 3, 34, 115, 163, 249, 288]
"""In the last four, polls alone show a crash, a failed sibling, a failover and a slow stop."""


@pytest.mark.long(keep=["?", "34", "115"])
@pytest.mark.parametrize("seed", EVENTFUL_SEEDS)
def test_eventful_run_conforms_where_polls_show_each_accident(seed):
    run = Run(seed, kind="eventful")

    assert verdict(run.text("requests and polls"), strict=True) == "conforms"
    assert not hidden_accidents(run.cluster, VIEWS["operator"])
    assert verdict(run.text("operator"), strict=True) == "conforms"


@pytest.mark.long(keep=["7-operator"])
@pytest.mark.parametrize("view", ["operator", "vendor"])
@pytest.mark.parametrize("seed", [0, 1, 7])
def test_fault_violates_without_the_lines_of_the_application(view, seed):
    assert verdict(drawn("faulty", seed, view).text(view), strict=True) == "violates"


@pytest.mark.parametrize("seed", [2, 7, 10])
def test_internal_steps_of_a_correct_run_conform(seed):
    run = drawn("correct", seed, "vendor")

    assert verdict(run.text("vendor"), strict=True) == "conforms"


@pytest.mark.long(keep=["9", "10", "109", "4"])
@pytest.mark.parametrize("seed", [*range(len(EVENTFUL_FAULTS)), 98, 109, 186])
def test_true_polls_hide_no_fault_that_the_application_shows(seed):
    """The last three runs have a second instance, which polls of the first one must not excuse."""
    run = drawn("faulty", seed, "application")

    assert verdict(run.text("application"), strict=True) == "violates"
    assert verdict(run.text("polls"), strict=True) == "violates"


def renamed(text):
    """Reverse the alphabetical order of the nodes, the groups and the resources."""
    names = {"N1": "Z", "N2": "Y", "N3": "X3", "G": "Q", "H": "P"}
    names |= {"A": "W", "Address": "V", "B": "U", "D": "T", "Disk": "S", "Idle": "R", "Name": "O"}
    return re.sub(r'"(\w+)"', lambda name: f'"{names.get(name[1], name[1])}"', text)


@pytest.mark.long(keep=["0", "1", "2", "3"])
@pytest.mark.parametrize("seed", range(12))
def test_renaming_changes_no_verdict(seed):
    view = ["application", "polls", "operator"][seed % 3]
    text = drawn("faulty" if seed % 2 else "correct", 1000 + seed, view).text(view)

    assert verdict(renamed(text), strict=True) == verdict(text, strict=True) != "undecided"


@pytest.mark.parametrize("seed", range(2))
def test_renaming_changes_no_verdict_where_several_applications_share_a_provider(seed):
    """The simulator has one application on a provider, so these logs have two, at random times."""
    rng, verdicts = Random(seed), set()  # noqa: S311 - seeded
    resources = [{"name": "Name", "group": "G", "registry_checkpoints": [{"key": KEY}]}]
    resources += [{"name": name, "group": "G", "dependencies": ["Name"]} for name in ("A", "D")]
    for _ in range(12):
        first, second = rng.sample("AD", 2)
        lines = [f"1 Started {first} N1", "2 set N1 5", f"10 Stopped {first} N1"]
        lines.append(f"20 read N2 {rng.choice([2, 5, 5])}")
        lines += (f"{rng.choice([21, 900])} Started {name} N2" for name in (first, second))
        text = dump_trace(tiny_log(*lines, cluster={"resources": resources}))
        verdicts.add(found := verdict(text, strict=True))

        assert verdict(renamed(text), strict=True) == found, lines
    assert verdicts == {"conforms", "violates"}


def test_the_eventful_runs_reach_every_action():
    runs = [Run(seed, kind="eventful") for seed in EVENTFUL_SEEDS]

    assert {action for run in runs for action in run.operator.done} >= {*EVENTFUL}


def test_a_backup_of_shared_keys_is_decided():
    assert verdict(Run(400087).text("application"), strict=True) == "conforms"


def test_the_correct_runs_reach_everything_and_show_no_fault():
    runs = [*map(Run, CORRECT)]

    assert {action for run in runs for action in run.operator.done} == {*COMMON, *FAILURES, *RARE}
    assert all(any(run.settings.layout is own for run in runs) for own in LAYOUTS.values())
    assert any(run.settings.states_timeout("polls") for run in runs)
    assert not any(run.shows_fault for run in runs)


def test_the_simulator_imports_nothing_from_clusckpt():
    for path in Path(*simulation.__path__).glob("[a-z]*.py"):
        for node in ast.walk(ast.parse(path.read_text("utf-8"))):
            if isinstance(node, ast.Import | ast.ImportFrom):
                assert "clusckpt" not in ast.unparse(node), path


KNOWN_WRONG_VIOLATIONS = {
    "no poll after status 997": (994062, "operator who does not wait"),
    "a move comes back between polls": (4994021, "operator who does not wait"),
    "a request before the first poll of a failover": (5992014, "operator"),
    "a capture after Died": (3995015, "vendor"),
    "a dependency stops before a failover": (3995076, "vendor"),
    "a blocked restore after an unseen start": (3990057, None),
    "instances die together": (5990014, None),
    "instances die together, again": (5990293, None),
    "a stop outlasts the pending time": (8990118, None),
}
"""The seed and the view of correct runs. None is the application's view that `--turn 0` selects."""


@pytest.mark.long  # Further seeds, one of which takes about 20 seconds.
@pytest.mark.parametrize("kind", KNOWN_WRONG_VIOLATIONS)
def test_a_documented_limit_still_exists(kind):
    """If such a run conforms, remove its kind from model/clusckpt_model/logs/README.md."""
    seed, view = KNOWN_WRONG_VIOLATIONS[kind]
    view = view or views_of(seed, 0)[0]

    assert verdict(drawn("correct", seed, view).text(view), strict=True) == "violates"
