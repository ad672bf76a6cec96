"""Warnings and notes about practices that caused problems in published reports.

Unlike collisions, advice does not follow from a proof. `definitions` has the types, `catalog`,
`coverage`, `mistakes` and `providers` list the advice, and `matching` finds where it applies. Start
with `definitions`.
"""

from clusckpt.design.advice.catalog import ALL_ADVICE
from clusckpt.design.advice.definitions import Advice, Place
from clusckpt.design.advice.matching import places_of_advice

__all__ = ["ALL_ADVICE", "Advice", "Place", "places_of_advice"]
