"""`clusckpt-gallery/1`: the results of the conformance kit on planted bugs and valid variants."""

from enum import StrEnum
from typing import Final, Literal

import msgspec

GALLERY_FORMAT: Final = "clusckpt-gallery/1"


class Kind(StrEnum):
    """The kind of test case: a `bug` must be detected, and a valid variant (`odd`) must pass."""

    BUG = "bug"
    ODD = "odd"


class Showing(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """The result for one test case. The conformance kit does not know the expected result.

    `over` is the implementation that the case modifies. `right_rules` lists the rules that the bug
    violates, and `found` is the rule that was reported, or empty. `programs`, `executions` and
    `seconds` measure the run up to the first finding, including shrinking, or up to the budget.
    `calls` is the length of the shrunk program, and `steady` is false if a rerun did not reproduce
    it. `faults` lists adapter faults, and `undecided` counts the executions without a verdict.
    """

    name: str
    kind: Kind
    over: str
    reading: str
    right_rules: tuple[str, ...]
    found: str
    programs: int
    executions: int
    seconds: float
    calls: int = 0
    steady: bool = True
    faults: tuple[str, ...] = ()
    undecided: int = 0

    @property
    def is_as_it_should_be(self) -> bool:
        """Whether a bug was caught for an expected rule, or a valid variant was accepted.

        A bug may make a call impossible, which counts as a fault; a valid variant may not. A bug
        counts as caught if it was detected once, because `steady` depends on timing for a bug with
        a timer.
        """
        if self.kind is Kind.BUG:
            return self.found in self.right_rules
        return not self.found and not self.faults and self.programs > 0


class Rate(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A `number` out `of` a total."""

    number: int
    of: int

    def __str__(self) -> str:
        share = f" ({100 * self.number / self.of:.0f} %)" if self.of else ""
        return f"{self.number} of {self.of}{share}"


class GalleryReport(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The results of all test cases (`showings`), with totals.

    `caught` counts the bugs reported with a correct rule. `accused` counts the valid variants with
    a false violation. `median_seconds` (time to the first finding, including shrinking) and
    `median_calls` (program length) are taken over the detected bugs, and are null if there are
    none. `unseen` lists the cases omitted because they are not externally observable, with the
    reason.
    """

    format: Literal["clusckpt-gallery/1"]
    seed: int
    budget: str
    caught: Rate
    accused: Rate
    median_seconds: float | None
    median_calls: float | None
    showings: tuple[Showing, ...]
    unseen: dict[str, str] = {}

    @property
    def is_as_it_should_be(self) -> bool:
        """Whether every bug was caught for an expected rule and every valid variant accepted."""
        return all(result.is_as_it_should_be for result in self.showings)
