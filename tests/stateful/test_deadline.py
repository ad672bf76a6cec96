"""Settings of the user do not bring back Hypothesis's default deadline."""

from datetime import timedelta

import pytest
from hypothesis import settings

from clusckpt.stateful import CheckpointMachine


@pytest.mark.parametrize(
    ("chosen", "expected"),
    [({}, None), ({"deadline": 200}, timedelta(milliseconds=200)), ({"deadline": None}, None)],
)
def test_only_a_chosen_deadline_applies(chosen, expected):
    case = type("Machine", (CheckpointMachine,), {}).TestCase
    given = case.settings = settings(settings.get_profile("default"), max_examples=20, **chosen)
    before = given.deadline
    test = case()
    test.setUp()

    assert (test.settings.deadline, test.settings.max_examples) == (expected, 20)
    assert case.settings is given
    assert given.deadline == before
