"""Kinds of trouble that no checkpoint can make, and how one is recognised."""

import re
from dataclasses import dataclass
from typing import Final

from clusckpt.design.explain.instructions import Instruction
from clusckpt.design.explain.phrases import plainly
from clusckpt.design.explain.told import Then, Told

_REGISTRY: Final = re.compile(
    r"regist(?:ry|er key)|regedit|\bhklm\b|hkey_local|checkpoint|start-?up param|login mode|"
    r"\bdsns?\b|authentication mode|accept\w* .{0,20}logins|windows (?:only )?logins"
)
"""Words of settings that are in the registry of the computer for certain."""

_NAMES_A_THING: Final = re.compile(
    r"\b(?:path|location|director(?:y|ies)|protocol|port)s?\b|tcp.?ip|configuration manager"
)
"""Words of a setting that only names a file, a disk or an address; a start can put that back."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Kind:
    """Something that lives elsewhere than in the registry keys that follow a service.

    `because` completes "This does not look like a checkpoint, because", and `likely` says what it
    is instead. A kind that `may_be_one` may have a checkpoint after all. One that is
    `also_in_registry` is told even if the registry is spoken of. `then` are the happenings that it
    explains; empty for any.
    """

    words: str = ""
    because: str
    likely: str
    good: str
    now: tuple[Instruction, ...]
    avoid: str
    ask: str
    may_be_one: bool = False
    also_in_registry: bool = False
    then: tuple[Then | None, ...] = ()

    def explains(self, told: Told) -> bool:
        """Whether it is what somebody tells of."""
        plain = plainly(told.text)
        put_back = told.then is Then.START and _NAMES_A_THING.search(plain)
        return (
            re.search(rf"(?<!\w)(?:{self.words})", plain) is not None
            and (self.also_in_registry or not (_REGISTRY.search(plain) or put_back))
            and (not self.then or told.then in self.then)
        )
