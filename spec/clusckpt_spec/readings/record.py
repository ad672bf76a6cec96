"""The shape of a reading: one choice for every ambiguity, what a product does beyond, and why.

A reading is passed in; no code asks for a product or a version.

The one subtle fact: every default is what MSCS does, so `Product()` changes nothing. Only what a
vendor's text says is here. Left out because no text that we could find says it: whether one key
on two resources is refused (for MSCS that is A23), what nested roots do, when a change of the key
list takes effect, and what RestoreLocally is by default. Left out because no shipped reading
needs it: that PolyServe MxDB puts a node's original keys back after failback.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, fields, replace
from typing import Literal, TypeVar

from clusckpt_spec.ambiguities.choices import LATER_QUESTIONS
from clusckpt_spec.ambiguities.record import AmbiguityID
from clusckpt_spec.readings.predicates import ChoicePredicates

__all__ = ["MSCS", "Product", "Reading", "RestoreWhen", "departures", "dimension"]


RestoreWhen = Literal["before-online", "continuous"]


@dataclass(frozen=True, slots=True)
class Product:
    """The dimensions in which products differ from MSCS, each with the value of MSCS by default."""

    restore_when: RestoreWhen = "before-online"
    """When a node receives the trees: before the resource comes online there, or all the time.

    Source: MsCS "Checkpointing", rule 3; Neverfail and vCenter Heartbeat documentation for
    `continuous`: the passive node's live registry is kept the same, and there is no restore step.
    """
    restore_same_node: bool = True
    """Whether the online restores on the node on which the resource was last offline, too.

    Source: MsCS "Checkpointing", rule 2; Veritas RegRep agent, attribute RestoreLocally.
    """
    restore_force: bool = False
    """Whether a restore backs the local tree up, deletes it, applies the copy, and if that fails
    puts the backup back.

    Source: Veritas RegRep agent, attribute ForceRestore, documented default 0.
    """
    exclude_keys: tuple[str, ...] = ()
    """Keys below a root that are not replicated, as paths below HKEY_LOCAL_MACHINE.

    Source: Veritas RegRep agent, attribute ExcludeKeys, with its table of what excludes what.
    """
    ignore_subkeys: tuple[str, ...] = ()
    """Roots of which the values are replicated and the subkeys are not.

    Source: Veritas RegRep agent, attribute IgnoreSubKeys.
    """
    most_checkpoints: int | None = None
    """The most roots that one resource can have; None if no limit is documented.

    Source: Veritas RegRep agent: 63 keys, beyond which the state of the resource is UNKNOWN.
    """


MSCS = Product()
"""Windows itself."""


def dimension(field: str) -> str:
    """The name of a field as reading files and reasons spell it.

    >>> dimension("restore_same_node")
    'restore-same-node'
    """
    return field.replace("_", "-")


def departures(product: Product) -> tuple[str, ...]:
    """The names of the dimensions in which a product differs from MSCS, in order.

    >>> departures(Product(restore_force=True, most_checkpoints=63))
    ('restore-force', 'most-checkpoints')
    """
    return tuple(
        dimension(entry.name)
        for entry in fields(Product)
        if getattr(product, entry.name) != getattr(MSCS, entry.name)
    )


@dataclass(frozen=True, slots=True)
class Reading(ChoicePredicates):
    """One way to read all the documents at once: a choice for each of A1 to A45.

    `choices` names one of the register's choices per ambiguity; `reasons` says why, with the
    source, for each choice that is not simply the register's stance. `product` is what a product
    does beyond that; `reasons` has the name of a dimension, such as `restore-same-node`, for each
    in which it departs from MSCS.
    """

    name: str
    summary: str
    choices: Mapping[AmbiguityID, str]
    reasons: Mapping[str, str]
    product: Product = MSCS

    def __getitem__(self, ambiguity: AmbiguityID) -> str:
        """Return the name of the choice that this reading makes, or made before it was asked."""
        if ambiguity in LATER_QUESTIONS and ambiguity not in self.choices:
            return LATER_QUESTIONS[ambiguity]
        return self.choices[ambiguity]

    def __hash__(self) -> int:
        """Hash by content, since the mappings have no hash of their own."""
        return hash((self.name, tuple(sorted(self.choices.items())), self.product))


Answer = TypeVar("Answer")


def noted(
    function: Callable[[Reading], Answer], reading: Reading
) -> tuple[Answer, Mapping[AmbiguityID, str]]:
    """What a function answers for a reading, and the choices that it asked for, in that order.

    No other choice can change the answer, unless the function remembers what it once asked.

    >>> from clusckpt_spec.readings import MSCS_PAGE
    >>> noted(lambda reading: reading[AmbiguityID.A1], MSCS_PAGE)[1]
    {<AmbiguityID.A1: 'A1'>: 'immediate'}
    """
    noting = _Noting({**LATER_QUESTIONS, **reading.choices})
    return function(replace(reading, choices=noting)), noting.asked


class _Noting(dict[AmbiguityID, str]):
    def __init__(self, choices: Mapping[AmbiguityID, str]) -> None:
        super().__init__(choices)
        self.asked: dict[AmbiguityID, str] = {}

    def __getitem__(self, ambiguity: AmbiguityID) -> str:
        return self.asked.setdefault(ambiguity, super().__getitem__(ambiguity))
