"""The options of a review."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Final, Literal

from clusckpt.design.repairs import RepairStrategy
from clusckpt_model.rules import MSCS_PAGE_RULES, Rulebook
from clusckpt_spec.formats.review import SEVERITIES, Acceptance, Severity

_GRADES: Final = ("loss", *SEVERITIES, "advice", "note")


def is_worse(severity: Severity, limit: Severity) -> bool:
    """Return whether a collision needs fewer failures than those of another severity."""
    return SEVERITIES.index(severity) < SEVERITIES.index(limit)


class FailOn(StrEnum):
    """The lowest severity that fails a review. `ADVICE` includes warnings but not notes."""

    NOW = "now"
    ONE_FAILURE = "one-failure"
    TWO_FAILURES = "two-failures"
    OWNER_CHANGE = "owner-change"
    ADVICE = "advice"
    NEVER = "never"


@dataclass(frozen=True, slots=True)
class ReviewOptions:
    """The options of a review.

    `rules` selects the reading, and `strategy` the kind of repair to try first. A
    finding at least as severe as `fail_on` fails the review, unless `accepted` covers it. A loss
    fails it at every level.
    `failed` names nodes whose simultaneous failure is simulated; if it is empty, every node and
    every pair of nodes is tried. `with_repairs=False` skips the slow search for repairs.
    `has_pseudonyms` says that the names in the input are not the real ones.
    """

    rules: Rulebook = MSCS_PAGE_RULES
    strategy: RepairStrategy = RepairStrategy.NAMES
    fail_on: FailOn = FailOn.TWO_FAILURES
    accepted: Mapping[str, Acceptance] = field(default_factory=dict)
    failed: tuple[str, ...] = ()
    with_repairs: bool = True
    has_pseudonyms: bool = False

    def acceptance(self, fingerprint: str, severity: Severity) -> Acceptance | None:
        """Return the entry that accepts a collision, unless the collision is more severe."""
        entry = self.accepted.get(fingerprint)
        return entry if entry and not is_worse(severity, entry.severity) else None

    def fails(
        self, severity: Severity | Literal["loss", "advice", "note"], accepted: Acceptance | None
    ) -> bool:
        """Return whether a finding or advice of this severity fails the review.

        >>> options = ReviewOptions(fail_on=FailOn.NOW)
        >>> options.fails("now", None), options.fails("one-failure", None)
        (True, False)
        """
        if self.fail_on == FailOn.NEVER or accepted is not None:
            return False
        return _GRADES.index(severity) <= _GRADES.index(self.fail_on)
