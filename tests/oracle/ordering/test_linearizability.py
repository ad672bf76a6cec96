"""The fast search agrees with the plain one, and its runs are real."""

from itertools import combinations

import pytest

from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.oracle.common.budget import work_budget
from clusckpt.oracle.ordering.linearizability import linearize
from clusckpt_model.logs.definition import Definition, find_run
from clusckpt_model.logs.moments import precedes
from tests.support.oracle.histories.small_logs import small_log
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log


def definition_of(seed):
    return Definition.of(parse_trace(small_log(seed), "generated"))


@pytest.mark.long(keep=["0"])
@pytest.mark.parametrize("first", [0, 80, 160])
def test_search_agrees_with_trying_everything(first):
    failures = 0
    for seed in range(first, first + 80):
        log = definition_of(seed)
        found, state = linearize(log), log.initial
        failures += found.stuck is not None
        order = [moment for moment, *_ in found.run if moment]
        for _, action, _, _ in found.run:
            assert action.is_enabled(state), seed
            state = action.after(state)

        assert (found.stuck is None) == (find_run(log) is not None), seed
        assert not any(precedes(late, early) for early, late in combinations(order, 2)), seed
        assert found.stuck or (len(order) == len(log.moments) and log.final.is_enabled(state))
    assert 25 < failures < 55


def test_moments_are_listed_in_a_possible_order():
    """The fast search takes the first remaining one without looking at the others."""
    for seed in range(300):
        listed = [moment for moment, _ in definition_of(seed).moments]

        assert not any(precedes(late, early) for early, late in combinations(listed, 2)), seed


def longest_chain(hidden, state, lengths, path=()):
    key = frozenset((table, *entry) for table in state for entry in state[table].items())
    assert key not in path
    if key not in lengths:
        after = (action.after(state) for action in hidden if action.is_enabled(state))
        chains = (1 + longest_chain(hidden, own, lengths, (*path, key)) for own in after)
        lengths[key] = max(chains, default=0)
    return lengths[key]


def test_hidden_steps_have_no_cycle():
    """The proofs of the fast search rely on that."""
    lengths = {}
    for seed in range(60):
        log, lengths[seed] = definition_of(seed), {}
        for taken in linearize(log).run:
            longest_chain(log.hidden, taken.after, lengths[seed])

    assert max(length for own in lengths.values() for length in own.values()) >= 6


def test_refutation_tries_no_order_of_overwritten_or_unrelated_writes():
    """There are 6 ** 200 orders."""
    write = {"call": "RegSetValueEx", "node": "N1", "key": KEY, "returned": 0}
    writes = [
        write | {"at": 2 + n / 10, "done": 2.05 + n / 10, "name": name, "value": n + offset}
        for n in range(200)
        for name, offset in [("X", 0), ("X", 1000), ("Y", 0)]
    ]
    work = {}
    for seen in (1199, 5):
        with work_budget(10**6) as budget:
            log = Definition.of(tiny_log("1 Started A N1", *writes, f"30 read N1 {seen}"))
            is_accepted = linearize(log).stuck is None
        work[is_accepted] = budget.spent

    assert work[False] < 3 * work[True]
