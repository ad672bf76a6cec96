"""The `Reading` type: a choice for every ambiguity, product-specific behaviour, and the reasons.

The defaults of `Product` describe Microsoft Cluster Service (MSCS), and it has only fields that a
vendor documents. No published text was found on whether a vendor refuses one key on two resources
(A23 for MSCS), how nested roots behave, when a changed key list takes effect, or the default of
RestoreLocally.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, fields, replace
from typing import Final, Literal

from clusckpt_spec.ambiguities.choices import LATER_QUESTIONS
from clusckpt_spec.ambiguities.record import AmbiguityID
from clusckpt_spec.readings.predicates import ChoicePredicates

__all__ = ["MSCS", "Product", "Reading", "RestoreWhen", "departures", "dimension"]


RestoreWhen = Literal["before-online", "continuous"]


@dataclass(frozen=True, slots=True)
class Product:
    """The ways in which a product can differ from MSCS. The defaults describe MSCS.

    Args:
        restore_when: when a node receives the trees: "before-online" or "continuous".
        restore_same_node: whether a resource is also restored where it last went offline.
        restore_force: whether a restore deletes the local tree first, and reverts that on failure.
        exclude_keys: keys below a root that are not replicated.
        ignore_subkeys: roots whose subkeys are not replicated.
        most_checkpoints: the most roots of one resource, or None.

    >>> from clusckpt_spec.readings import Product, departures
    >>> departures(Product(restore_same_node=False))
    ('restore-same-node',)
    """

    restore_when: RestoreWhen = "before-online"
    """When a node receives the trees: before the resource comes online there, or continuously.

    Source: MsCS "Checkpointing", rule 3; Neverfail and vCenter Heartbeat documentation for
    `continuous`: the passive node's live registry is kept the same, and there is no restore step.
    """
    restore_same_node: bool = True
    """Whether a restore also happens on the node where the resource last went offline.

    Source: MsCS "Checkpointing", rule 2; Veritas RegRep agent, attribute RestoreLocally.
    """
    restore_force: bool = False
    """Whether a restore backs up and deletes the local tree first, and reverts it on failure.

    Source: Veritas RegRep agent, attribute ForceRestore, documented default 0.
    """
    exclude_keys: tuple[str, ...] = ()
    """Keys below a root that are not replicated, as paths below HKEY_LOCAL_MACHINE.

    Source: Veritas RegRep agent, attribute ExcludeKeys, with its table of what excludes what.
    """
    ignore_subkeys: tuple[str, ...] = ()
    """Roots whose values are replicated but whose subkeys are not.

    Source: Veritas RegRep agent, attribute IgnoreSubKeys.
    """
    most_checkpoints: int | None = None
    """The maximum number of roots per resource, or None if no limit is documented.

    Source: Veritas RegRep agent: 63 keys, beyond which the state of the resource is UNKNOWN.
    """


MSCS = Product()
"""The behaviour of Windows (Microsoft Cluster Service)."""


def dimension(field: str) -> str:
    """Return the name of a `Product` field as it is spelled in reading files and reasons.

    Args:
        field: its name in Python.

    >>> from clusckpt_spec.readings import dimension
    >>> dimension("restore_same_node")
    'restore-same-node'
    """
    return field.replace("_", "-")


def departures(product: Product) -> tuple[str, ...]:
    """Return the names of the fields in which a product differs from MSCS, in order.

    Args:
        product: its behaviour, as in `Reading.product`.

    >>> from clusckpt_spec.readings import Product, departures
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
    """An interpretation of the documents: one choice for each ambiguity.

    Args:
        name: what reports call it.
        summary: a sentence about its sources.
        choices: the name of the choice for each ambiguity.
        reasons: the reason and source for each choice that is not the default, and for each field
            of the product that differs from MSCS, under a name such as `restore-same-node`.
        product: the behaviour that the ambiguities do not cover.

    >>> from clusckpt_spec.readings import MSCS_PAGE, WINDOWS_OBSERVED, Reading
    >>> choices = {**WINDOWS_OBSERVED.choices, "A1": MSCS_PAGE["A1"]}
    >>> prompt = Reading("prompt", "Captures at once.", choices, {"A1": "Our product does."})
    >>> prompt["A1"]
    'immediate'
    >>> MSCS_PAGE, prompt
    (<Reading mscs-page>, <Reading prompt: windows-observed with A1='immediate'>)
    """

    name: str
    summary: str
    choices: Mapping[AmbiguityID, str]
    reasons: Mapping[str, str]
    product: Product = MSCS

    def __getitem__(self, ambiguity: AmbiguityID) -> str:
        """Return the name of the choice, or the fallback if the reading predates the ambiguity."""
        if ambiguity in LATER_QUESTIONS and ambiguity not in self.choices:
            return LATER_QUESTIONS[ambiguity]
        return self.choices[ambiguity]

    def __repr__(self) -> str:
        """Return the name, and what differs from the nearest built-in reading."""
        bases = [BUILT_IN[self.name]] if self.name in BUILT_IN else BUILT_IN.values()
        base = min(bases, key=lambda other: len(self._differences(other)))
        if differences := self._differences(base):
            name = self.name if self.name == base.name else f"{self.name}: {base.name}"
            return f"<Reading {name} with {', '.join(differences)}>"
        if self.name != base.name:
            return f"<Reading {self.name}: like {base.name}>"
        return f"<Reading {self.name}>"

    def _differences(self, other: Reading) -> list[str]:
        choices = {**LATER_QUESTIONS, **self.choices}
        changed = [
            f"{key}={choices.get(key)!r}" for key in AmbiguityID if choices.get(key) != other[key]
        ]
        for field in fields(Product):
            value = getattr(self.product, field.name)
            if value != getattr(other.product, field.name):
                changed.append(f"{field.name}={value!r}")
        return changed

    def __hash__(self) -> int:
        """Hash by content, since the mappings have no hash of their own."""
        return hash((self.name, tuple(sorted(self.choices.items())), self.product))

    def __reduce__(self) -> tuple[type[Reading], tuple[object, ...]]:
        """Pickle and copy the mappings as dictionaries, since a read-only view allows neither."""
        return Reading, (self.name, self.summary, {**self.choices}, {**self.reasons}, self.product)


BUILT_IN: Final[dict[str, Reading]] = {}
"""The built-in readings by name. They are built from this module, so the package fills it."""


def track_choices[Answer](
    function: Callable[[Reading], Answer], reading: Reading
) -> tuple[Answer, Mapping[AmbiguityID, str]]:
    """Call a function with a reading, and return its result and the choices that it read.

    No other choice can affect the result, unless the function caches earlier lookups.

    >>> from clusckpt_spec.readings import MSCS_PAGE
    >>> track_choices(lambda reading: reading[AmbiguityID.A1], MSCS_PAGE)[1]
    {<AmbiguityID.A1: 'A1'>: 'immediate'}
    """
    tracker = _TrackedChoices({**LATER_QUESTIONS, **reading.choices})
    return function(replace(reading, choices=tracker)), tracker.asked


class _TrackedChoices(dict[AmbiguityID, str]):
    """A mapping of choices that records which ones are looked up."""

    def __init__(self, choices: Mapping[AmbiguityID, str]) -> None:
        super().__init__(choices)
        self.asked: dict[AmbiguityID, str] = {}

    def __getitem__(self, ambiguity: AmbiguityID) -> str:
        return self.asked.setdefault(ambiguity, super().__getitem__(ambiguity))
