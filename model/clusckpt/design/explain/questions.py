"""Questions that tell causes apart; each can be left open."""

from collections.abc import Container, Mapping
from dataclasses import dataclass, replace
from typing import Any, Final

from clusckpt.design.explain.diagnosis import causes_of, possible
from clusckpt.design.explain.timelines import Cause
from clusckpt.design.explain.told import Then, Told


@dataclass(frozen=True, slots=True)
class Question:
    """A question about one field of what is told; `answers` are those that can be given."""

    text: str
    field: str
    answers: Mapping[str, Any]

    def answered(self, told: Told, answer: str) -> Told:
        """What is told, with the answer."""
        if answer == _ELSEWHERE:
            told = replace(told, points_to=told.points_to | {Cause.CHANGED_ELSEWHERE})
        return replace(told, **{self.field: self.answers[answer]})


_ELSEWHERE: Final = "on-another-node"
_YES_NO: Final = {"yes": True, "no": False}
QUESTIONS: Final = (
    Question(
        "Was the service running when the setting was changed, and on which node was that?",
        "running",
        {**_YES_NO, _ELSEWHERE: True},
    ),
    Question(
        "What happened after the change, right before the setting was wrong?",
        "then",
        {one.value: one for one in Then},
    ),
    Question(
        "When the service goes back to the first node, is the setting right again?",
        "back_is_right",
        _YES_NO,
    ),
    Question(
        "Is the key of the setting, or one above it, on the list that Get-ClusterCheckpoint shows?",
        "listed",
        _YES_NO,
    ),
    Question(
        "Does the System log of the node have an event 1024 or 1121 from that time?",
        "not_put_back",
        _YES_NO,
    ),
)
"""The most useful ones first."""


def next_question(told: Told, asked: Container[Question] = ()) -> Question | None:
    """The question that leaves the fewest causes, whatever its answer is; None if none does.

    Those that were `asked` are not asked again.

    >>> from clusckpt.design.explain.timelines import Seen
    >>> next_question(Told("my setting is gone", lost=Seen.MISSING)).field
    'running'
    """
    least, best = len(causes_of(possible(told))), None
    for one in QUESTIONS:
        if one not in asked and getattr(told, one.field) is None:
            most = max(len(causes_of(possible(one.answered(told, each)))) for each in one.answers)
            if 0 < most < least:
                least, best = most, one
    return best
