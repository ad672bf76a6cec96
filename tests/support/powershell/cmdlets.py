"""The published parameters of every cmdlet in the FailoverClusters module."""

from functools import cache
from typing import Final, Literal

import msgspec

from tests.support.samples import TEST_DATA

TABLE: Final = TEST_DATA / "published/failoverclusters/cmdlets.json"
RELEASES: Final = frozenset({"2016", "2019", "2022", "2025"})
"""The Windows Server releases that every script must support."""

COMMON: Final = (
    *("Debug", "ErrorAction", "ErrorVariable", "InformationAction", "InformationVariable"),
    *("OutBuffer", "OutVariable", "PipelineVariable", "Verbose", "WarningAction"),
    "WarningVariable",
)
"""The parameters that every cmdlet has (about_CommonParameters)."""


class Parameter(msgspec.Struct, frozen=True):
    """The type of a cmdlet parameter and the ways in which it can be passed."""

    type: str
    aliases: tuple[str, ...] = ()
    position: int | None = None
    required: bool = False
    pipeline: Literal["ByValue", "ByPropertyName"] | None = None
    sets: tuple[str, ...] = ()
    values: tuple[str, ...] = ()

    @property
    def is_switch(self) -> bool:
        """Whether the parameter takes no value."""
        return self.type == "SwitchParameter"


class Cmdlet(msgspec.Struct, frozen=True):
    """The parameters of a cmdlet by name, and the releases that have the cmdlet."""

    parameters: dict[str, Parameter]
    releases: frozenset[str] = msgspec.field(name="in")
    differs: dict[str, tuple[str, ...]] = {}

    def named(self, given: str) -> str | None:
        """Return the parameter that a name or alias refers to, ignoring case."""
        for name, parameter in self.parameters.items():
            if given.casefold() in map(str.casefold, (name, *parameter.aliases)):
                return name
        return None


@cache
def cmdlets() -> dict[str, Cmdlet]:
    """Return every cmdlet by name."""
    return msgspec.json.decode(TABLE.read_bytes(), type=dict[str, Cmdlet])
