"""The model rules out what cannot have been: each timeline with the causes that remain."""

from dataclasses import replace

import pytest

from clusckpt.design.explain.answers import explain
from clusckpt.design.explain.diagnosis import REMARKABLE, causes_of, possible
from clusckpt.design.explain.questions import QUESTIONS, next_question
from clusckpt.design.explain.timelines import Cause, Seen
from clusckpt.design.explain.told import Names, Then, Told, completed

WRONG = Seen.WRONG


@pytest.mark.parametrize(
    ("told", "causes"),
    [
        (Told(lost=WRONG, then=Then.START, running=False), {Cause.CHANGED_WHILE_STOPPED}),
        (Told(lost=WRONG, then=Then.START, broken=True), {Cause.CHANGED_WHILE_STOPPED}),
        (
            Told(lost=WRONG, then=Then.FAILOVER, running=True),
            {Cause.NOT_LISTED, Cause.NOT_PUT_BACK},
        ),
        (Told(lost=WRONG, then=Then.FAILOVER, running=True, listed=False), {Cause.NOT_LISTED}),
        (Told(lost=WRONG, then=Then.FAILOVER, not_put_back=True), {Cause.NOT_PUT_BACK}),
        (
            Told(lost=WRONG, then=Then.FAILOVER, left_behind=WRONG),
            {Cause.CHANGED_WHILE_STOPPED},
        ),
        (Told(lost=WRONG, then=Then.FAILOVER, worked=True, crashed=True), {Cause.NOT_SAVED_YET}),
        (Told(lost=WRONG, then=Then.OTHER_SERVICE), {Cause.SHARED}),
        (Told(lost=WRONG, apart=True), {Cause.NOT_YET_THERE}),
        (Told(lost=Seen.BROKEN, alternates=True), {Cause.BOUND}),
        (Told(lost=WRONG, then=Then.NOTHING), set()),
        (Told(), set()),
    ],
)
def test_causes_that_remain(told: Told, causes: set[Cause]) -> None:
    """What is told leaves these causes, and no others."""
    assert set(causes_of(possible(told))) == causes


def test_answers_leave_fewer_causes() -> None:
    """Each question that is asked leads to fewer causes, until one is left."""
    told, asked = Told(lost=WRONG, then=Then.FAILOVER), []
    left = [len(causes_of(possible(told)))]
    while question := next_question(told, asked):
        asked.append(question)
        told = question.answered(told, "yes")
        left.append(len(causes_of(possible(told))))

    assert left == sorted(left, reverse=True)
    assert left[0] > left[-1] == 1


def test_nothing_is_asked_that_decides_nothing() -> None:
    """With one cause left there is no question."""
    assert next_question(Told(lost=WRONG, then=Then.START, running=False)) is None
    assert QUESTIONS


def test_what_is_told_first_stays() -> None:
    """Another source fills in what is not said, and changes nothing that is."""
    first = Told(running=False, names=Names(key="Software\\A"))
    more = Told(running=True, listed=True, names=Names(key="Software\\B", group="G"))
    names = Names(key="Software\\A", group="G")

    assert completed(first, more) == Told(running=False, listed=True, names=names)


@pytest.mark.parametrize("cause", sorted(REMARKABLE))
def test_a_circumstance_counts_only_where_the_model_agrees(cause: Cause) -> None:
    """It explains a loss at a failover, and none while nothing is started or moved."""
    told = Told(lost=WRONG, then=Then.FAILOVER, points_to=frozenset({cause}))

    assert causes_of(possible(told)) == (cause,)
    assert possible(replace(told, then=Then.NOTHING, worked=True)) == []


@pytest.mark.parametrize("then", [*Then, None])
def test_every_timeline_runs_in_every_world(then: Then | None) -> None:
    """Whatever is told together, the answer has something to do."""
    told = Told(lost=WRONG, then=then, points_to=frozenset(Cause))
    kinds = ({}, {"broken": True}, {"back_is_right": True}, {"alternates": True}, {"apart": True})

    assert all(explain(replace(told, **more)).now for more in kinds)
