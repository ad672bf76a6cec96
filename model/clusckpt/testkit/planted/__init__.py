"""The gallery: models with planted bugs, which must be caught, and odd ones, which must not.

Start by reading `bugs`.
"""

from clusckpt.testkit.planted.bugs import GALLERY
from clusckpt.testkit.planted.definitions import LegalButOdd, PlantedBug
from clusckpt.testkit.planted.valid_variants import LEGAL_BUT_ODD

__all__ = ["GALLERY", "LEGAL_BUT_ODD", "LegalButOdd", "PlantedBug"]
