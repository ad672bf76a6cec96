"""Exhibits: implementations that the kit is to catch, or must not accuse, and who is neither."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from types import MappingProxyType
from typing import Final

from clusckpt.testkit.systems.system import SystemUnderTest
from clusckpt_spec.ambiguities import AMBIGUITIES, OUT_OF_ALPHABET, AmbiguityID
from clusckpt_spec.formats.gallery import Kind
from clusckpt_spec.readings import Reading
from clusckpt_spec.register import RuleID


@dataclass(frozen=True, slots=True)
class Exhibit:
    """An implementation with one bug, or a legal one that only looks odd.

    Args:
        name: the name, of which there is no other.
        kind: a bug, which must be caught, or an oddity, which must not be accused.
        over: what it is made from: the reference model or the small cluster.
        description: what it does, in a sentence.
        judged_by: the one reading that the kit judges it by.
        system: makes the implementation; it has not been initialized.
        rule: the rule that a bug breaks.
        also_broken: further rules that a verdict may name, each broken along with it.
        ambiguities: those in which it chooses otherwise than the reading that judges it.
    """

    name: str
    kind: Kind
    over: str
    description: str
    judged_by: Reading
    system: Callable[[], SystemUnderTest]
    rule: RuleID | None = None
    also_broken: tuple[RuleID, ...] = ()
    ambiguities: frozenset[AmbiguityID] = frozenset()

    @property
    def right_rules(self) -> frozenset[RuleID]:
        """The rules for which it is rightly caught; none for an oddity."""
        return frozenset(self.also_broken if self.rule is None else (self.rule, *self.also_broken))


_SETTLED: Final = "a call is answered when all that it sets going has ended"

UNSEEN_BUGS: Final[Mapping[str, str]] = MappingProxyType(
    {
        "accept a second online request": (
            f"{_SETTLED}, so none meets a resource that is still coming online"
        ),
        "answer success for a failed resource": (
            "the cluster service may bring a failed resource online at any moment, and success is "
            "the right answer then"
        ),
        "save what is terminated": (
            "whether the resource DLL went offline in time is not observed, and had it done so, "
            "the save would be right"
        ),
        "survive a failed restore silently": (
            "an event log may be filtered, so an event that is missing from it shows nothing"
        ),
    }
)
"""The planted bugs that do not show; the transition system or a monitor notices them."""

UNSEEN_CHOICES: Final[Mapping[AmbiguityID, str]] = MappingProxyType(
    {
        **OUT_OF_ALPHABET,
        AmbiguityID.A3: f"{_SETTLED}, so no change falls between online and offline",
        AmbiguityID.A42: (
            f"{_SETTLED}, so no crash falls into a deletion; copies that stay behind without one "
            "are a bug that is exhibited"
        ),
    }
)
"""The ambiguities of which no choice shows as wrong."""

UNSEEN: Final[Mapping[str, str]] = MappingProxyType(
    {
        **UNSEEN_BUGS,
        **{
            f"{one} {AMBIGUITIES[one].question}": reason[:1].lower() + reason[1:].rstrip(".")
            for one, reason in UNSEEN_CHOICES.items()
        },
    }
)
"""All of it, as the gallery tells it."""
