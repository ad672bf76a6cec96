"""What a review is asked to do beside finding conflicts."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Final, Literal

from clusckpt.core.rules import MSCS_PAGE_RULES, Rulebook
from clusckpt.design.repairs import Means
from clusckpt_spec.formats.review import SEVERITIES, Acceptance, Severity

_MILDER: Final = (*SEVERITIES, "advice", "note")


class FailOn(StrEnum):
    """The mildest finding that makes a review fail: a severity, advice that is no note, or none."""

    NOW = "now"
    ONE_FAILURE = "one-failure"
    TWO_FAILURES = "two-failures"
    OWNER_CHANGE = "owner-change"
    ADVICE = "advice"
    NEVER = "never"


@dataclass(frozen=True, slots=True)
class Terms:
    """The terms of a review.

    `rules` carry the reading that witnesses are executed under; `means` is what repairs change
    first. Findings that are as severe as `fail_on` or worse make the review fail, unless `accepted`
    has their fingerprint. `failed` are nodes that fail at once; without
    any, every node and every pair of nodes is tried.
    """

    rules: Rulebook = MSCS_PAGE_RULES
    means: Means = Means.NAMES
    fail_on: FailOn = FailOn.TWO_FAILURES
    accepted: Mapping[str, Acceptance] = field(default_factory=dict)
    failed: tuple[str, ...] = ()

    def fails(
        self, severity: Severity | Literal["advice", "note"], accepted: Acceptance | None
    ) -> bool:
        """Whether a finding, or advice, makes the review fail.

        >>> terms = Terms(fail_on=FailOn.NOW)
        >>> terms.fails("now", None), terms.fails("one-failure", None)
        (True, False)
        """
        if self.fail_on == FailOn.NEVER or accepted is not None:
            return False
        return _MILDER.index(severity) <= _MILDER.index(self.fail_on)
