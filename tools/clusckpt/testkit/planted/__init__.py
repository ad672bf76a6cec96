"""Variants of the reference model: planted bugs that must be detected, and valid variants.

Start with `definitions` for the two types, then `bugs` and `valid_variants` for the lists.
`clauses`, `codes`, `delays` and `service_faults` contain the faulty functions. The gallery, the
test vectors and the property tests all use these models.
"""

from clusckpt.testkit.planted.bugs import GALLERY
from clusckpt.testkit.planted.definitions import PlantedBug, ValidVariant
from clusckpt.testkit.planted.valid_variants import VALID_VARIANTS

__all__ = ["GALLERY", "VALID_VARIANTS", "PlantedBug", "ValidVariant"]
