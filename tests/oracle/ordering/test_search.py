"""The search for an order gives the verdict of trying every order, on seeded random histories."""

import json
from itertools import combinations, permutations
from random import Random

import pytest
from msgspec import structs

from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.oracle import VerdictKind
from clusckpt.oracle.blame import report_of
from clusckpt.oracle.common.budget import work_budget
from clusckpt.oracle.decision.passes import full_report, ordinary_report
from clusckpt.oracle.following.factory import follower_for
from clusckpt.oracle.preparation import prepare
from clusckpt_model.rules import KB174070_RULES, MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES
from clusckpt_spec.formats.trace import Trace
from tests.benchmarks.survives import survives
from tests.support.oracle.histories.agreement import verdict
from tests.support.oracle.histories.threads import Recording, one_thread, simulate
from tests.support.simulation.runs import Run, faulty_run

RULEBOOKS = (WINDOWS_OBSERVED_RULES, MSCS_PAGE_RULES, KB174070_RULES)
KEYS = ("Software\\A", "Software\\B")
CLUSTER = {
    "format": "clusckpt-cluster/1",
    "nodes": ["N1", "N2"],
    "groups": [{"name": "G", "owner": "N1"}],
    "resources": [
        {"name": "R", "group": "G", "registry_checkpoints": [{"key": key} for key in KEYS]}
    ],
}


def trace_of(header, lines):
    return parse_trace("\n".join(map(json.dumps, (header, *lines))), "generated")


def report_on(trace, rules, *, is_ordinary=False):
    prepared = prepare(trace.header, trace.lines, rules)
    return ordinary_report(prepared) if is_ordinary else full_report(prepared)


def small_history(seed):
    """Return a few overlapping writes, a move or a crash, and observations of likely values."""
    rng = Random(seed)  # noqa: S311 - repeatable
    header = {
        "format": "clusckpt-trace/1",
        "cluster": CLUSTER,
        "registry": {"N1": {key: {"v": 0, "w": 0} for key in KEYS}},
        "skew": rng.choice([0, 0, 1.5]),
    }
    lines = [
        {"call": "OnlineClusterResource", "resource": "R", "returned": 0, "at": 0, "clock": "op"}
    ]
    written = {}

    def add(call, clock, earliest, latest, duration, **fields):
        at = round(rng.uniform(earliest, latest), 3)
        done = {"done": round(at + rng.uniform(0, duration), 3)} if duration else {}
        lines.append({"call": call, "clock": clock, "at": at, **done, **fields})

    for _ in range(rng.randint(2, 4)):
        key, name = rng.choice([*KEYS, KEYS[0]]), rng.choice("vvw")
        call, data = rng.choice(
            [*[("RegSetValueEx", {"value": rng.randint(1, 4)})] * 4, ("RegDeleteValue", {})]
        )
        written.setdefault((key, name), []).append(data.get("value"))
        status = rng.choice([0, 0, 0, "unknown"])
        duration = 0 if status == "unknown" and rng.random() < 0.5 else 4
        add(call, "N1", 3, 7, duration, node="N1", key=key, name=name, returned=status, **data)
    if rng.random() < 0.7:
        add("MoveClusterGroup", "op", 5, 10, 0, group="G", node="N2", returned=0)
    else:
        add("NodeCrash", "op", 5, 10, 2, node="N1")
    for node, earliest, latest in (("N1", 3, 10), ("N2", 15, 16)):
        seen = {
            key: {name: rng.choice([0, *written.get((key, name), [])[-2:] * 3]) for name in "vw"}
            for key in rng.sample(KEYS, rng.randint(1, 2))
        }
        if node == "N2" or rng.random() < 0.4:
            states = rng.choice(["Online"] * 5 + ["OfflinePending"] * (node == "N1"))
            observed = {"registry": {node: seen}, "states": {"R": states}}
            add("Observe", node, earliest, latest, rng.choice([0, 1]), observed=observed)
    return trace_of(header, lines)


def is_before(first, second, trace):
    """State the order of two lines directly, as the documentation does."""
    end = first.at if first.done is None else first.done
    if first.returned == "unknown" and first.done is None:
        crashes = [x.done or x.at for x in trace.lines if type(x.event).__name__ == "NodeCrash"]
        end = min((done for done in crashes if done >= first.at), default=float("inf"))
    return end + (trace.header.skew if first.clock != second.clock else 0) < second.at


def every_order(trace):
    """Yield each plain trace that the intervals and the unknown outcomes allow."""
    unknown = [line.number for line in trace.lines if line.returned == "unknown"]
    for count in range(len(unknown) + 1):
        for left_out in combinations(unknown, count):
            start, *lines = (line for line in trace.lines if line.number not in left_out)
            for order in permutations(lines):
                if not any(is_before(late, early, trace) for early, late in combinations(order, 2)):
                    yield [_plain(line) for line in (start, *order)]


def _plain(line):
    returned = None if line.returned == "unknown" else line.returned
    return structs.replace(line, returned=returned, at=None, done=None, clock=None)


def without_done(trace):
    """Return a trace whose lines only `skew` and unknown outcomes leave unordered."""
    lines = sorted(trace.lines, key=lambda line: line.at)
    return Trace(trace.header, tuple(structs.replace(line, done=None) for line in lines))


@pytest.mark.long(keep=["skew"])
@pytest.mark.parametrize("form", [lambda trace: trace, without_done], ids=["timed", "skew"])
def test_search_agrees_with_every_order_of_the_lines(form):
    kinds = []
    for seed in range(40):
        trace, rules = form(small_history(seed)), RULEBOOKS[seed % 3]
        plain = structs.replace(trace.header, skew=None)
        is_possible = any(
            not report_of(follower_for(plain, rules).follow_all(order)).violation
            for order in every_order(trace)
        )
        kinds.append(report_on(trace, rules).kind)

        assert kinds[-1] is (VerdictKind.CONFORMS if is_possible else VerdictKind.VIOLATES), seed
    assert min(map(kinds.count, (VerdictKind.CONFORMS, VerdictKind.VIOLATES))) >= 10


@pytest.mark.long(keep=["None-*", "no save-0"])
@pytest.mark.parametrize("values", [0, 2])
@pytest.mark.parametrize("fault", [None, "no save", "merge", "cached"])
def test_application_view_agrees_with_the_direct_check(fault, values):
    """Unlike in `test_threads.py`, `Stopped` shows the values too."""
    verdicts = set()
    for seed in range(6):
        recording = simulate(seed, one_thread(fault=fault, values=values, runs=6, calls=6))
        wanted = "conforms" if survives(recording.header, recording.lines()) else "violates"
        verdicts.add(wanted)

        assert verdict(recording.text(), strict=seed % 2) == wanted, seed
    assert ("violates" in verdicts) == bool(fault)


def merged_logs(run, view, seed):
    """Return the logs of the clocks one after the other, and interleaved at random."""
    header, *lines = map(json.loads, run.text(view).splitlines())
    recording = Recording(header | {"skew": run.settings.skew})
    for line in lines:
        is_local = line["call"].startswith(("Reg", "Crypt", "Started", "Stopped"))
        clock = line.get("clock", line["node"] if is_local else "operator")
        recording.logs.setdefault(clock, []).append(line | {"clock": clock})
    return recording.text(), recording.text(Random(seed))  # noqa: S311 - repeatable


@pytest.mark.long(keep=["requests"])
@pytest.mark.parametrize("view", ["requests", "requests and polls", "operator"])
def test_correct_cluster_conforms_however_the_logs_are_merged(view):
    # Most other runs have an accident that the operator's polls do not show.
    for seed in (3, 6, 7, 8, 9) if view == "operator" else range(5):
        texts = merged_logs(Run(seed), view, seed)

        assert [verdict(text, strict=True) for text in texts] == ["conforms"] * 2, seed


def test_faulty_cluster_violates_however_the_logs_are_merged():
    for seed in range(4):
        texts = merged_logs(faulty_run(seed), "requests", seed)

        assert [verdict(text, strict=True) for text in texts] == ["violates"] * 2, seed


def spent(trace):
    """Return the ordinary run's verdict, and its work in units of the budget."""
    with work_budget(10**9) as budget:
        report = report_on(trace, WINDOWS_OBSERVED_RULES, is_ordinary=True)
    return report.kind, budget.spent


def writes_during_a_move(roots, *, is_wrong):
    """Every root is written during one move, and every other write arrives."""
    keys = [f"Software\\Lab\\Root{number}" for number in range(roots)]
    resource = {"name": "R", "group": "G", "registry_checkpoints": [{"key": key} for key in keys]}
    header = {
        "format": "clusckpt-trace/1",
        "cluster": CLUSTER | {"resources": [resource]},
        "registry": {"N1": {key: {"v": 0} for key in keys}},
    }
    seen = {key: {"v": number % 2} for number, key in enumerate(keys)}
    seen |= {keys[-1]: {"v": 7}} if is_wrong else {}
    write = {"call": "RegSetValueEx", "node": "N1", "name": "v", "value": 1, "at": 2, "done": 8}
    return trace_of(
        header,
        [
            {"call": "OnlineClusterResource", "resource": "R", "returned": 0, "at": 0},
            {
                "call": "MoveClusterGroup",
                "group": "G",
                "node": "N2",
                "returned": 0,
                "at": 1,
                "done": 9,
            },
            *(write | {"key": key} for key in keys),
            {"call": "Observe", "at": 10, "observed": {"registry": {"N2": seen}}},
        ],
    )


@pytest.mark.parametrize(("is_wrong", "kind"), [(False, "conforms"), (True, "violates")])
def test_calls_on_unrelated_roots_do_not_multiply(is_wrong, kind):
    """There are 65,536 times as many orders, and at most 30 times the work."""
    few, many = (spent(writes_during_a_move(roots, is_wrong=is_wrong)) for roots in (4, 20))

    assert (few[0], many[0]) == (kind, kind)
    assert many[1] < 30 * few[1]
