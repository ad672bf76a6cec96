"""The published status codes, and a placeholder for failures whose code is not published.

Sources: the control-code pages (MsCS), [MS-CMRP] 3.1.4.x, win32 system error codes.
"""

from collections.abc import Mapping
from enum import IntEnum
from typing import Final

OUTSIDE_ERRORS: Final[Mapping[str, int]] = frozendict(
    {
        "ERROR_ACCESS_DENIED": 5,
        "ERROR_SHARING_PAUSED": 70,
        "ERROR_DISK_FULL": 112,
        "RPC_S_SERVER_UNAVAILABLE": 1722,
        "RPC_S_CALL_FAILED": 1726,
        "RPC_S_CALL_FAILED_DNE": 1727,
        "EPT_S_NOT_REGISTERED": 1753,
        "ERROR_CLUSTER_NODE_PAUSED": 5070,
    }
)
"""Names that a trace may use for common errors whose cause lies outside the model."""


class Status(IntEnum):
    """The return status of a call."""

    UNSPECIFIED_FAILURE = -1
    """Some failing status: the documents say that the call fails, but not with which code."""
    ERROR_SUCCESS = 0
    """The call succeeded."""
    ERROR_INVALID_FUNCTION = 1
    """The control code is not supported."""
    ERROR_FILE_NOT_FOUND = 2
    """The key is not currently being checkpointed."""
    ERROR_CALL_NOT_IMPLEMENTED = 120
    """The function was removed in this version."""
    ERROR_DIRECTORY = 267
    """The path has a file name in it."""
    ERROR_ALREADY_EXISTS = 183
    """The key is already being checkpointed."""
    ERROR_MORE_DATA = 234
    """The output buffer is too small; the required size was returned."""
    ERROR_IO_PENDING = 997
    """The request was accepted and is still in progress."""
    ERROR_DEPENDENT_RESOURCE_EXISTS = 5001
    """Another resource depends on this one."""
    ERROR_HOST_NODE_NOT_AVAILABLE = 5005
    """The node is not active."""
    ERROR_RESOURCE_NOT_FOUND = 5007
    """There is no such resource."""
    ERROR_GROUP_NOT_FOUND = 5013
    """There is no such group."""
    ERROR_RESOURCE_ONLINE = 5019
    """The resource is not offline."""
    ERROR_INVALID_STATE = 5023
    """The resource is in a state in which the request is not allowed."""
    ERROR_RESOURCE_FAILED = 5038
    """The resource has failed."""
    ERROR_QUORUM_DISK_NOT_FOUND = 5086
    """The quorum disk could not be found."""
    ERROR_CLUSTER_NODE_UP = 5056
    """Another node is active; the database cannot be restored now."""
    NTE_BAD_KEY = 0x80090003
    """The keys of the container are not exportable."""
    NTE_BAD_KEYSET = 0x80090016
    """The key container does not exist."""

    @property
    def is_any_failure(self) -> bool:
        """Whether the sources say only that the call fails. The number is then the likely code."""
        return self in {
            Status.UNSPECIFIED_FAILURE,
            Status.ERROR_DEPENDENT_RESOURCE_EXISTS,
            Status.ERROR_RESOURCE_NOT_FOUND,
            Status.ERROR_RESOURCE_ONLINE,
        }

    def satisfied_by(self, returned: int) -> bool:
        """Return whether a status matches. Any failure matches if no source gives the code.

        >>> Status.UNSPECIFIED_FAILURE.satisfied_by(5), Status.ERROR_SUCCESS.satisfied_by(5)
        (True, False)
        """
        if self.is_any_failure:
            return returned not in (Status.ERROR_SUCCESS, Status.ERROR_IO_PENDING)
        return returned == self
