"""The findings of a re-check and its overall status."""

from collections.abc import Iterable
from dataclasses import dataclass, field
from enum import IntEnum


class Status(IntEnum):
    """The result of a re-check. The values are the exit statuses."""

    AGREES = 0
    """Both solvers and all runs give the expected results, and nothing is missing."""
    DISAGREES = 1
    """Something does not match the manifest, the rule register or the specification."""
    UNUSABLE = 2
    """The manifest cannot be read, or cvc5 is not installed."""
    UNKNOWN = 3
    """A solver returned unknown or timed out. This never counts as agreement."""


@dataclass(frozen=True)
class Finding:
    """A problem with a file, an obligation or a rule.

    `is_difference` marks a mismatch with the current specification, which is not an error in
    certificates from an earlier version. `file` is the faulty file, if `subject` is an obligation.
    """

    status: Status
    subject: str
    message: str
    is_difference: bool = False
    file: str = field(default="", compare=False)

    def __str__(self) -> str:
        """Return the finding as one line of text."""
        return f"{self.subject}: {self.message}"


class Unusable(Exception):
    """Raised when nothing can be checked. The message says how to fix that."""


def disagreement(subject: str, message: str) -> Finding:
    """Return a finding that is an error in certificates of any version."""
    return Finding(Status.DISAGREES, subject, message)


def difference(subject: str, message: str) -> Finding:
    """Return a finding that is an error only in certificates of the current specification."""
    return Finding(Status.DISAGREES, subject, message, is_difference=True)


def overall(findings: Iterable[Finding]) -> Status:
    """Return the combined status. A disagreement takes precedence over an unknown.

    >>> overall([Finding(Status.UNKNOWN, "a", "b"), Finding(Status.DISAGREES, "c", "d")])
    <Status.DISAGREES: 1>
    >>> overall([])
    <Status.AGREES: 0>
    """
    statuses = {finding.status for finding in findings}
    order = (Status.DISAGREES, Status.UNKNOWN)
    return next((status for status in order if status in statuses), Status.AGREES)
