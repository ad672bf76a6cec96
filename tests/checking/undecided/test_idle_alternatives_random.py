"""Random logs of designs whose alternatives have checkpoints, against a plain evaluation."""

import json
import random
from collections import Counter

import pytest

import clusckpt
from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.oracle.verdict import RuleBroken
from clusckpt.pytest_plugin.oracle import CheckpointOracle
from tests.support.oracle.idle_alternatives import draw_logs, with_times


def by_check(lines):
    trace = parse_trace("\n".join(map(json.dumps, lines)), "log")
    report = clusckpt.check(trace, strict=True, allow_untested=True)
    return {0: "conforms", 1: "violates", 3: "undecided"}[report.status]


def by_timed_check(lines):
    return by_check(with_times(lines))


def by_saw(lines):
    header, *calls = lines
    oracle = CheckpointOracle(strict=True)
    oracle.begin(parse_trace(json.dumps(header), "log").header)
    try:
        for call in map(dict, calls):
            seen = call.pop("observed", {})
            oracle.saw(**call, **seen)
    except RuleBroken:
        return "violates"
    return oracle.judgement.kind.value


@pytest.mark.long(keep=["4-by_saw"])
@pytest.mark.parametrize("verdict_of", [by_check, by_timed_check, by_saw])
@pytest.mark.parametrize("count", [4, 10])
def test_a_log_gets_the_right_verdict_or_none(verdict_of, count):
    verdicts = Counter()
    for seed in range(16, 16 + count):
        logs = draw_logs(random.Random(seed))  # noqa: S311 - seeded test data
        for lines, expected in zip(logs, ("conforms", "violates"), strict=True):
            verdict = verdict_of(lines)
            verdicts[verdict] += 1

            assert verdict in {expected, "undecided"}, (seed, lines)

    assert min(verdicts["conforms"], verdicts["violates"]) >= max(1, count // 8), verdicts
