"""A move, a start or a stop that was refused for a cause outside the model changed nothing.

The model has neither permissions nor paused nodes, so it cannot predict such a refusal.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Final

from msgspec.structs import replace

from clusckpt.files.trace_line import status_number
from clusckpt_model.logs.requests import REQUESTS
from clusckpt_spec.formats.events import Observe
from clusckpt_spec.formats.trace import TraceLine

_WIN32_ERRORS: Final = (
    5,  # ERROR_ACCESS_DENIED
    70,  # ERROR_SHARING_PAUSED
    112,  # ERROR_DISK_FULL
    1722,  # RPC_S_SERVER_UNAVAILABLE
    1753,  # EPT_S_NOT_REGISTERED
    5070,  # ERROR_CLUSTER_NODE_PAUSED
)

OUTSIDE_CAUSES: Final = frozenset({*_WIN32_ERRORS, *(0x80070000 + n for n in _WIN32_ERRORS)})
"""Those errors, and the same as an HRESULT, which is what PowerShell reports."""


@dataclass(slots=True)
class WithoutRefusedRequests:
    """Trace lines with an `Observe` line in place of each refused request.

    `has_refusals` is whether the lines read so far had one.
    """

    lines: Iterable[TraceLine]
    has_refusals: bool = False

    def __iter__(self) -> Iterator[TraceLine]:
        """Yield the lines."""
        for line in self.lines:
            is_refused = (
                type(line.event) in REQUESTS
                and isinstance(line.returned, int)
                and status_number(line.returned) in OUTSIDE_CAUSES
            )
            self.has_refusals |= is_refused
            yield replace(line, event=Observe(), returned=None) if is_refused else line
