"""Parallel proofs give the same verdicts in the same order, and leave no process running."""

import multiprocessing
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import replace

import pytest
from z3 import Implies

from clusckpt_proofs import Verdict, check_invariant, prove
from clusckpt_proofs.engine import PROVED_READINGS
from clusckpt_proofs.queries import DELETED, for_all, invariant
from clusckpt_proofs.queries.attempt import Attempt
from clusckpt_spec.readings import LIVE_PAIR, MSCS_PAGE
from clusckpt_spec.register import RuleID

ONLY = RuleID.NOT_PASSED_TO_DLL


def _comparable(verdicts: list[Verdict]) -> list[tuple[object, ...]]:
    return [(one.name, one.kind, one.rules, one.result) for one in verdicts]


@pytest.mark.long
def test_parallel_verdicts_match_serial_verdicts() -> None:
    readings = [MSCS_PAGE, LIVE_PAIR]
    alone = list(prove(readings, ONLY))
    shared = list(prove(readings, ONLY, jobs=2))

    assert alone
    assert _comparable(shared) == _comparable(alone)


@pytest.mark.long
def test_progress_is_reported_for_every_obligation() -> None:
    """The callback also receives the total."""
    told: list[tuple[int, int]] = []
    verdicts = list(prove([MSCS_PAGE], ONLY, jobs=2, done=lambda *one: told.append(one)))

    assert sum(more for more, _ in told) == len(verdicts)
    assert {total for _, total in told} == {len(verdicts)}


@pytest.mark.long
def test_an_interrupt_ends_the_processes() -> None:
    """Ctrl-C while the workers are busy leaves no process behind."""
    before = set(multiprocessing.active_children())

    def interrupt(_: int, __: int) -> None:
        assert set(multiprocessing.active_children()) - before
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        list(prove(PROVED_READINGS, ONLY, jobs=2, done=interrupt))

    assert set(multiprocessing.active_children()) == before


def test_custom_reading_is_proved_in_process() -> None:
    """Workers look up readings by name, so they cannot prove a custom one."""
    own = replace(MSCS_PAGE, name="ours")
    verdicts = list(prove([own], ONLY, jobs=2))

    assert verdicts
    assert all(one.name.startswith("ours/") for one in verdicts)


def copies_have_resources(s):
    def has_a_resource(r, p):
        return Implies(s.stored(r, p), s.status(r) != DELETED)

    return for_all(has_a_resource, r="resource", p="key")


def check_a_query():
    assert check_invariant(copies_have_resources, MSCS_PAGE).verdict == "proved"


def declare_a_query():
    assert invariant(copies_have_resources).name == "copies_have_resources"


def prove_a_rule():
    assert {verdict.result for verdict in prove([MSCS_PAGE], ONLY)} == {"holds"}


@pytest.mark.long(keep=["declare_a_query"])
@pytest.mark.parametrize("other_call", [check_a_query, declare_a_query, prove_a_rule])
def test_another_thread_waits_until_a_query_is_decided(other_call, monkeypatch):
    """Two threads in one context of Z3 can crash the process."""
    others = []
    finished_meanwhile = []
    decide = Attempt.result

    def start_the_other_call_and_decide(attempt):
        if not others:
            others.append(pool.submit(other_call))
            finished_meanwhile.extend(wait(others, timeout=1).done)
        return decide(attempt)

    monkeypatch.setattr(Attempt, "result", start_the_other_call_and_decide)
    with ThreadPoolExecutor(1) as pool:
        check_a_query()

    assert finished_meanwhile == []
    assert others[0].exception() is None
