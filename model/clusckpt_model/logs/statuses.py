"""What the status of a line says about its call."""

from typing import Final

from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.trace import UNKNOWN, TraceLine

ACCEPTED: Final = frozenset({None, Status.ERROR_SUCCESS, Status.ERROR_IO_PENDING, UNKNOWN})
"""The statuses with which a call may have had its effect."""


ACCEPTED_FOR_CERTAIN: Final = frozenset({Status.ERROR_SUCCESS, Status.ERROR_IO_PENDING})


def may_report_failure(line: TraceLine) -> bool:
    """Return whether a request has an error that can mean that it began, and then failed."""
    status = status_of(line)
    return status not in ACCEPTED and status != Status.ERROR_INVALID_STATE


def status_of(line: TraceLine) -> int | str | None:
    """Return the number of a line's status, `UNKNOWN`, or None if it has none."""
    returned = line.returned
    return Status[returned].value if isinstance(returned, str) and returned != UNKNOWN else returned
