"""Logs of the reference model conform in every view, and violate with a planted bug."""

import pytest

from clusckpt.files.trace_line import LINE_CALLS
from clusckpt.oracle.ordering.doubts import TREATMENTS
from tests.support.oracle.histories.model_logs import FEATURES, LAYOUTS, Setup, wrong_verdicts


def test_every_event_is_classified():
    assert {*TREATMENTS} == {*LINE_CALLS.values()}


@pytest.mark.parametrize(("seed", "feature"), [*enumerate(FEATURES)])
def test_every_view_gets_its_verdict(seed, feature):
    layout = [*LAYOUTS][(seed + 1) % len(LAYOUTS)]

    assert [*wrong_verdicts(Setup(layout, feature, seed, rounds=1))] == []
