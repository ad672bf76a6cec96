"""The order of lines, as docs/reference/formats.md states it."""

from itertools import permutations
from math import inf

import pytest

from clusckpt_model.logs.moments import moments_of, precedes
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log


def write(at, done=None, node="N1", **fields):
    fields |= {"node": node, "key": KEY, "name": "X", "value": 1, "at": at, "done": done}
    return {"call": "RegSetValueEx"} | {
        name: own for name, own in fields.items() if own is not None
    }


def moments(*lines, **header):
    trace = tiny_log(*lines, **header)
    return moments_of(trace.header, trace.lines)


@pytest.mark.parametrize(
    ("lines", "skew", "ordered"),
    [
        ([write(1, 1.2), write(1.3), write(1.1)], None, {(0, 1), (2, 1)}),
        ([write(1, 1), write(3, node="N2"), write(3.5, node="N2")], 2, {(0, 2), (1, 2)}),
        ([write(1, 2), write(2, 3)], None, {(0, 1)}),
        ([write(1, 2), write(2, 3), write(0, 9)], None, set()),
        ([write(5, 6), write(None), write(1, 2)], None, {(0, 1), (0, 2), (1, 2)}),
        ([write(9, clock="a"), write(1, clock="a"), write(5, clock="b")], 0, {(0, 1)}),
    ],
    ids=["overlap", "skew", "tie", "tie of threads", "no time", "a clock steps back"],
)
def test_order(lines, skew, ordered):
    found = moments(*lines, skew=skew)
    pairs = permutations(range(len(found)), 2)

    assert {(one, other) for one, other in pairs if precedes(found[one], found[other])} == ordered


def test_line_without_a_time_lies_between_its_neighbours():
    found = moments(write(1, 2), write(None), write(5, 6), write(None))

    assert [(moment.begin, moment.end) for moment in found[1::2]] == [(1, 6), (5, inf)]
