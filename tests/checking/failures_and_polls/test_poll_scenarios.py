"""Hard scenarios in three views. A verdict that is wrong with `--strict` is undecided without."""

import gzip
import json
from collections import Counter

import pytest

import clusckpt
from clusckpt.files.traces.trace_file import parse_trace
from tests.support.oracle.histories.agreement import verdict
from tests.support.samples import TEST_DATA
from tests.support.simulation.__main__ import verdict as default_verdict

pytestmark = pytest.mark.usefixtures("no_slices")

FILE = TEST_DATA / "traces/polls/scenarios.json.gz"
SCENARIOS = json.loads(gzip.decompress(FILE.read_bytes()))
CORRECTED = {"both-role.move-fails-comes-back.ok", "op-solo.move-5942-start-fails.bad"}
RIGHT = [s for s in SCENARIOS if s["released"] == s["wanted"] or s["name"] in CORRECTED]
WRONG = [scenario for scenario in SCENARIOS if scenario not in RIGHT]


@pytest.mark.long(keep=["*.bad*", "op-solo.*", "both-*", "*-failover.ok"])
@pytest.mark.parametrize("scenario", RIGHT, ids=lambda scenario: scenario["name"])
def test_a_right_verdict_stays(scenario):
    assert verdict(scenario["trace"], strict=True) == scenario["wanted"]


@pytest.mark.long(
    keep=["*.bad*", "op-solo.restart-unseen.ok", "op-solo.start-timeout.ok", "*-starts.ok"]
)
@pytest.mark.parametrize("scenario", WRONG, ids=lambda scenario: scenario["name"])
def test_a_wrong_verdict_says_what_it_rests_on(scenario):
    log = parse_trace(scenario["trace"], scenario["name"])
    words = "allowed only if" if scenario["wanted"] == "violates" else "polls cannot show"

    (trace,) = clusckpt.check(log, strict=True, other_readings=False).traces

    assert any(words in text for text in trace.advice)
    assert default_verdict(scenario["trace"]) == "undecided"


@pytest.mark.long
def test_no_default_verdict_is_wrong():
    counts = Counter(
        (
            "operator" if scenario["name"].startswith("op-") else "application",
            scenario["wanted"],
            default_verdict(scenario["trace"]),
        )
        for scenario in SCENARIOS
    )

    assert counts == {
        ("application", "conforms", "conforms"): 35,
        ("application", "conforms", "undecided"): 10,  # None of them moves a write.
        ("application", "violates", "violates"): 37,
        ("application", "violates", "undecided"): 9,
        ("operator", "conforms", "conforms"): 50,
        ("operator", "conforms", "undecided"): 20,
        ("operator", "violates", "undecided"): 70,
    }
