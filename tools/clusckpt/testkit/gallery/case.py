"""The type of a gallery test case, and the bugs and choices that an adapter cannot reveal."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Final

from clusckpt.testkit.systems.system import SystemUnderTest
from clusckpt_spec.ambiguities import AMBIGUITIES, OUT_OF_ALPHABET, AmbiguityID
from clusckpt_spec.formats.gallery import Kind
from clusckpt_spec.readings import Reading
from clusckpt_spec.register import RuleID


@dataclass(frozen=True, slots=True)
class GalleryCase:
    """A gallery test case: an implementation with one planted bug, or a valid variant.

    Args:
        name: a unique name.
        kind: a bug, which must be detected, or a valid variant, which must pass.
        over: the base implementation: the reference model or the small cluster.
        description: what it does, in a sentence.
        judged_by: the reading that the kit checks it against.
        system: creates the implementation, not yet initialized.
        rule: the rule that a bug breaks.
        also_broken: other rules that the bug also breaks, and that a verdict may name.
        ambiguities: the ambiguities in which it differs from `judged_by`.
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
        """The rules that a correct verdict may name. Empty for a valid variant."""
        return frozenset(self.also_broken if self.rule is None else (self.rule, *self.also_broken))


_SETTLED: Final = "a call returns only after its effects have completed"

UNOBSERVABLE_BUGS: Final[Mapping[str, str]] = frozendict(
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
"""Planted bugs that an adapter cannot reveal. The agreement check or a monitor detects them."""

UNOBSERVABLE_CHOICES: Final[Mapping[AmbiguityID, str]] = frozendict(
    {
        **OUT_OF_ALPHABET,
        AmbiguityID.A3: f"{_SETTLED}, so no change happens while a resource is pending",
        AmbiguityID.A42: (
            f"{_SETTLED}, so no crash interrupts a deletion; a separate test case covers "
            "copies that are left behind without a crash"
        ),
    }
)
"""Ambiguities for which a conformance run cannot refute any choice."""

UNOBSERVABLE: Final[Mapping[str, str]] = frozendict(
    {
        **UNOBSERVABLE_BUGS,
        **{
            f"{ambiguity} {AMBIGUITIES[ambiguity].question}": reason[:1].lower()
            + reason[1:].rstrip(".")
            for ambiguity, reason in UNOBSERVABLE_CHOICES.items()
        },
    }
)
"""Everything that the gallery cannot test, with the reasons, worded for the report."""
