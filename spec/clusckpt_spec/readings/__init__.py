"""Readings: immutable interpretations of the documents, with one choice for every ambiguity.

Code receives a reading as an argument and never tests for a product or version. Four built-in
readings describe Microsoft Cluster Service (MSCS) and are named after their sources; two describe
other vendors' products. Start reading at `record`. The names in `__all__` are public.
"""

from collections.abc import Mapping
from typing import Final

from clusckpt_spec.readings.named import (
    KB174070,
    MS_CMRP,
    MSCS_PAGE,
    MSCS_READINGS,
    WINDOWS_OBSERVED,
)
from clusckpt_spec.readings.record import (
    BUILT_IN,
    MSCS,
    Product,
    Reading,
    RestoreWhen,
    departures,
    dimension,
)
from clusckpt_spec.readings.vendors import LIVE_PAIR, VCS_REGREP

__all__ = [
    "KB174070",
    "LIVE_PAIR",
    "MSCS",
    "MSCS_PAGE",
    "MSCS_READINGS",
    "MS_CMRP",
    "READINGS",
    "VCS_REGREP",
    "WINDOWS_OBSERVED",
    "Product",
    "Reading",
    "RestoreWhen",
    "UnknownReading",
    "departures",
    "dimension",
    "reading",
]

_IN_ORDER: Final = (MSCS_PAGE, KB174070, MS_CMRP, WINDOWS_OBSERVED, VCS_REGREP, LIVE_PAIR)

BUILT_IN.update((reading.name, reading) for reading in _IN_ORDER)

READINGS: Final[Mapping[str, Reading]] = frozendict(BUILT_IN)
"""Every built-in reading, by name."""

READING_SOURCES: Final[Mapping[str, tuple[str, ...]]] = frozendict(
    {
        MSCS_PAGE.name: ("mscs-checkpointing",),
        KB174070.name: ("kb174070", "mscs-checkpointing"),
        MS_CMRP.name: (
            "ms-cmrp",
            "ms-cmrp-3-1-1-1-1-1",
            "ms-cmrp-3-1-4-3-1-21",
            "ms-cmrp-3-1-4-3-1-22",
            "ms-cmrp-3-1-4-3-1-23",
            "ms-cmrp-3-1-4-3-1-24",
            "ms-cmrp-3-1-4-3-1-29",
        ),
        WINDOWS_OBSERVED.name: (
            "kb174070",
            "kb188674",
            "kb278464",
            "kb310327",
            "kb316772",
            "kb897666",
            "system-events",
            "sql-key-management",
            "vmm-cleanup-script",
            "blog-askcore",
            "blog-itasupport",
            "blog-sqldbadiaries",
            "blog-suhde",
            "knandu-experiment",
        ),
        VCS_REGREP.name: ("veritas-regrep",),
        LIVE_PAIR.name: ("neverfail", "vcenter-heartbeat", "replistor"),
    }
)
"""For each built-in reading, the IDs in `sources.toml` of the documents that its reasons cite."""

_MAX_QUOTED_LENGTH: Final = 60
"""The number of characters of an unknown name to quote, since it may be untrusted input."""


class UnknownReading(LookupError):
    """Raised when no built-in reading has the requested name. `name` is the name in full."""

    def __init__(self, name: str) -> None:
        """Store the requested name."""
        super().__init__(name)
        self.name = name

    def __str__(self) -> str:
        """Return a message with the requested name and the valid names."""
        name = str(self.name)  # a caller may pass another type, such as a Reading
        shown = repr(name[:_MAX_QUOTED_LENGTH])
        if len(name) > _MAX_QUOTED_LENGTH:
            shown += "..."
        return f"unknown reading {shown}; expected one of: {', '.join(READINGS)}"


def reading(name: str) -> Reading:
    """Return the built-in reading with exactly this name.

    Args:
        name: a key of `READINGS`, such as "windows-observed".

    Raises:
        UnknownReading: when no reading has that name.

    Example:
        >>> from clusckpt_spec.readings import reading
        >>> reading("mscs-page")["A1"]  # When is a change captured?
        'immediate'
    """
    try:
        return READINGS[name]
    except KeyError:
        raise UnknownReading(name) from None
