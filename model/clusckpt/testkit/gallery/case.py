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


_SETTLED: Final = "a call returns only after its effects have completed"

UNSEEN_BUGS: Final[Mapping[str, str]] = MappingProxyType(
    {
        "accept a second online request": (
            f"{_SETTLED}, so no request finds a resource that is still coming online"
        ),
        "answer success for a failed resource": (
            "the cluster service may bring a failed resource online at any time, and "
            "success is then the correct status"
        ),
        "save what is terminated": (
            "the kit cannot observe whether the resource DLL went offline in time; if it "
            "did, the save is correct"
        ),
        "survive a failed restore silently": (
            "an event log may be filtered, so a missing event proves nothing"
        ),
    }
)
"""The planted bugs that do not show; the transition system or a monitor notices them."""

UNSEEN_CHOICES: Final[Mapping[AmbiguityID, str]] = MappingProxyType(
    {
        **OUT_OF_ALPHABET,
        AmbiguityID.A3: f"{_SETTLED}, so no change happens while a resource is pending",
        AmbiguityID.A42: (
            f"{_SETTLED}, so no crash interrupts a deletion; a separate test case covers "
            "copies that are left behind without a crash"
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
