"""Random traces that show too little or have an ambiguous read, against a plain checker."""

import json
from random import Random
from unittest.mock import Mock

import pytest

import clusckpt
from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.oracle.conclusion import Writes
from tests.support.checking.plain_doubts import HEADER, draw_lines, plain_verdicts

REASONS = {
    "every write is outside": "outside",
    "rules 2 to 7 is tested": "untested",
    "no read shows a write that survived": "only losses",
    "leaves out": "ambiguous",
}
FEW = range(70)


def verdict_of(lines):
    trace = parse_trace("\n".join(map(json.dumps, [HEADER, *lines])), "log")
    report = clusckpt.replay(trace.header, trace.lines, clusckpt.WINDOWS_OBSERVED_RULES)
    reasons = (reason for words, reason in REASONS.items() if words in report.decisive)
    return next(reasons, report.decisive or report.kind.value)


def compared(seeds):
    """Yield each seed with the verdict of the oracle, and those of the plain checker."""
    for seed in seeds:
        lines = draw_lines(Random(seed))  # noqa: S311 - seeded test data
        yield seed, verdict_of(lines), plain_verdicts(lines)


@pytest.mark.long(keep=["range(0, 70)"])
@pytest.mark.parametrize("seeds", [FEW, range(70, 700)], ids=str)
def test_the_oracle_agrees_with_a_plain_checker(seeds):
    results = [*compared(seeds)]

    assert [(seed, got, right) for seed, got, right in results if got not in right] == []
    assert {got for _, got, right in results if len(right) == 1} == {"conforms", *REASONS.values()}


def after_each_line(**attributes):
    follow = Writes.follow

    def broken(writes, line):
        follow(writes, line)
        vars(writes).update(attributes)

    return "follow", broken


MUTANTS = {
    "no loss is seen": after_each_line(first_loss=None),
    "no survivor is seen": after_each_line(has_survivor=False),
    "every trace has a transfer": after_each_line(transfers=Mock(is_shown=True)),
    "no omission is seen": ("_leave_out", lambda *_: None),
    "no write is outside": ("keys_if_all_outside", []),
}


@pytest.mark.long(keep=["no omission is seen", "no survivor is seen"])
@pytest.mark.parametrize("name", MUTANTS)
def test_the_comparison_finds_a_broken_tracker(name, monkeypatch):
    monkeypatch.setattr(Writes, *MUTANTS[name])

    assert any(got not in right for _, got, right in compared(FEW))
