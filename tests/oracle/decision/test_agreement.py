"""`check` gives the verdict of the definition, whose runs the reference model can take."""

import pytest

from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.oracle.following import OrdinaryFollower
from clusckpt.oracle.ordering import linearizability, problem
from clusckpt.oracle.ordering.linearizability import Taken
from clusckpt.oracle.ordering.run_steps import RunSteps
from clusckpt.oracle.preparation import prepare, prepared_trace
from clusckpt_model.logs.definition import Definition, find_run
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES as RULES
from tests.support.oracle.histories.agreement import agree, verdict, verdicts
from tests.support.oracle.histories.small_logs import sharing_log, small_log


@pytest.mark.long(keep=["150"])
@pytest.mark.parametrize("first", range(0, 200, 50))
def test_check_agrees_with_the_definition(first):
    """The last range has the seeds that show a checker without deadlines or prompt requests."""
    found = {seed: verdicts(seed) for seed in range(first, first + 50)}

    assert {seed: own for seed, own in found.items() if not agree(*own)} == {}
    assert 15 <= sum(own[0] == "violates" for own in found.values()) <= 35


def logs_that_change_lists():
    texts = (small_log(seed, changes_lists=True) for seed in range(150))
    return [text for text in texts if "ClusterResourceControl" in text]


def short_sharing_logs():
    return [text for text in map(sharing_log, range(200)) if text.count("\n") <= 9]


@pytest.mark.long(keep=["short_sharing_logs"])
@pytest.mark.parametrize("generate", [logs_that_change_lists, short_sharing_logs])
def test_check_agrees_with_the_plain_search_of_its_own_actions(generate):
    """The definition leaves out changes to checkpoint lists, which some of these logs have."""
    found = []
    for text in generate():
        trace = parse_trace(text, "generated")
        prepared = prepare(trace.header, trace.lines, RULES)
        run = find_run(problem.Problem(prepared, prepared.history, is_ordinary=True))
        found.append(verdict(text, strict=True))

        assert found[-1] == ("violates" if run is None else "conforms"), text
    assert min(found.count("conforms"), found.count("violates")) >= 8


def logs_with_open_writes(seeds):
    logs = (generate(seed) for seed in range(seeds) for generate in (small_log, sharing_log))
    return [text for text in logs if '"unknown"' in text and text.count("\n") <= 11]


@pytest.mark.long
@pytest.mark.parametrize("seeds", [70, 400])
def test_ruling_out_old_writes_with_one_fact_changes_no_verdict(monkeypatch, seeds):
    logs = logs_with_open_writes(seeds)
    listed = [verdict(text, strict=True) for text in logs]
    monkeypatch.setattr(linearizability, "_MAX_LISTED_WRITES", 0)

    assert [verdict(text, strict=True) for text in logs] == listed
    assert min(listed.count("conforms"), listed.count("violates")) >= 8


def without_other_orders(monkeypatch):
    monkeypatch.setattr(linearizability.Search, "_consider_lines", lambda *_: None)


def without_deadlines(monkeypatch):
    monkeypatch.setattr(prepared_trace, "capture_seconds", lambda _: 1e9)


def without_requests_that_settle(monkeypatch):
    monkeypatch.setattr(problem.Problem, "is_prompt", lambda *_: False)


@pytest.mark.parametrize(
    ("damage", "first"),
    [
        (without_other_orders, 0),
        (without_other_orders, 1000),
        (without_deadlines, 197),
        (without_deadlines, 1072),
        (without_requests_that_settle, 169),
        (without_requests_that_settle, 1094),
    ],
)
def test_the_comparison_notices_a_broken_checker(damage, first, monkeypatch):
    """Each search begins at the first seed from 0 or from 1000 that shows the damage."""

    def differs(text):
        has_run = find_run(Definition.of(parse_trace(text, "generated"))) is not None
        return has_run != (verdict(text, strict=True) == "conforms")

    damage(monkeypatch)

    assert any(differs(small_log(seed)) for seed in range(first, first + 400))


def replay(seed):
    """Return the model's verdict on a run of the definition, with its restores and captures."""
    trace = parse_trace(small_log(seed), "generated")
    history = prepare(trace.header, trace.lines, RULES).history
    log = Definition.of(trace)
    state, run = log.initial, []
    for moment, action in find_run(log) or ():
        run.append(Taken(moment, action, state, state := action.after(state)))
    steps = RunSteps(log, history, run, is_planned=False, is_rejected=False).steps
    follower = OrdinaryFollower(trace.header, RULES)
    return follower.follow_all(steps).kind.value if run else "no run"


@pytest.mark.long(keep=["0"])
@pytest.mark.parametrize("first", [0, 100])
def test_the_reference_model_takes_the_runs_of_the_definition(first):
    found = {seed: replay(seed) for seed in range(first, first + 100)}

    assert {seed: own for seed, own in found.items() if own not in {"conforms", "no run"}} == {}
    assert [*found.values()].count("conforms") >= 35
