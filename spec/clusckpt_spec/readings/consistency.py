"""Detect contradictory choices in a reading.

`at-add` (A4) with `nothing-captured` (A5) is not a contradiction. It means that the capture at add
is postponed while the resource is offline.
"""

from collections.abc import Iterator, Mapping

from clusckpt_spec.ambiguities.record import AmbiguityID
from clusckpt_spec.readings.record import Product

__all__ = ["contradictions"]

Contradiction = tuple[AmbiguityID, str]
"""An ambiguity whose choice conflicts with the others, and the choice that it requires."""


def contradictions(choices: Mapping[AmbiguityID, str], product: Product) -> Iterator[Contradiction]:
    """Yield the contradictory choices of a reading.

    >>> from clusckpt_spec.readings import MSCS, MSCS_PAGE
    >>> choices = {**MSCS_PAGE.choices, AmbiguityID.A40: "may-mix"}
    >>> [str(ambiguity) for ambiguity, _ in contradictions(choices, MSCS)]
    ['A40']
    """
    at_add = choices[AmbiguityID.A4] == "at-add"
    if not at_add and choices[AmbiguityID.A5] == "local-tree-captured":
        yield (
            AmbiguityID.A5,
            '"nothing-captured", because A4 is not "at-add": adding a checkpoint captures nothing',
        )
    if product.restore_when == "continuous" and choices[AmbiguityID.A31] != "eager":
        yield (
            AmbiguityID.A31,
            '"eager", because restore-when is "continuous": other nodes receive every change',
        )
    if choices[AmbiguityID.A1] == "immediate" and choices[AmbiguityID.A40] != "atomic":
        yield (
            AmbiguityID.A40,
            '"atomic", because A1 is "immediate": an immediate capture is always atomic',
        )
