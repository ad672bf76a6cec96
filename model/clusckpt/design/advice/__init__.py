"""Advice from the field: what went wrong elsewhere, held against a design.

It is apart from the collision theorem and proves nothing. Start with `kind`, which says
what a piece of advice is; `pieces` has them all.
"""

from clusckpt.design.advice.catalog import EVERY_ADVICE
from clusckpt.design.advice.definitions import Advice, Place
from clusckpt.design.advice.matching import places_of_advice

__all__ = ["EVERY_ADVICE", "Advice", "Place", "places_of_advice"]
