"""Hard scenarios in three views. Each verdict that was right in 0.11.0 stays right."""

import gzip
import json
from pathlib import Path

import pytest

from tests.support.oracle.histories.agreement import verdict

FILE = Path(__file__).parents[1] / "data" / "polls" / "scenarios.json.gz"
SCENARIOS = json.loads(gzip.decompress(FILE.read_bytes()))
RIGHT = [scenario for scenario in SCENARIOS if scenario["released"] == scenario["wanted"]]


@pytest.mark.parametrize("scenario", RIGHT, ids=lambda scenario: scenario["name"])
def test_a_right_verdict_stays(scenario):
    assert verdict(scenario["trace"], strict=True) == scenario["wanted"]
