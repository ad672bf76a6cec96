"""The ambiguities: questions on which the published documents disagree or are silent.

This package only lists the choices. A reading selects one for each ambiguity, and code that depends
on a choice receives the reading as an argument. Start reading at `record`. Other packages may use
the names in `__all__`.
"""

from collections.abc import Mapping
from typing import Final

from clusckpt_spec.ambiguities.calls import CALL_AMBIGUITIES, CRYPTO_AMBIGUITIES
from clusckpt_spec.ambiguities.choices import (
    DEFAULT_CHOICES,
    LATER_QUESTIONS,
    OUT_OF_ALPHABET,
)
from clusckpt_spec.ambiguities.copies import CAPTURE_AMBIGUITIES, RESTORE_AMBIGUITIES
from clusckpt_spec.ambiguities.paths import PATH_AMBIGUITIES, STORAGE_AMBIGUITIES
from clusckpt_spec.ambiguities.record import Ambiguity, AmbiguityID, Choice, Scope

__all__ = [
    "AMBIGUITIES",
    "DEFAULT_CHOICES",
    "LATER_QUESTIONS",
    "OUT_OF_ALPHABET",
    "Ambiguity",
    "AmbiguityID",
    "Choice",
    "Scope",
]

_NUMBERS: Final = {identifier: number for number, identifier in enumerate(AmbiguityID)}

AMBIGUITIES: Final[Mapping[AmbiguityID, Ambiguity]] = frozendict(
    {
        record.id: record
        for record in sorted(
            (
                *CAPTURE_AMBIGUITIES,
                *RESTORE_AMBIGUITIES,
                *PATH_AMBIGUITIES,
                *CALL_AMBIGUITIES,
                *CRYPTO_AMBIGUITIES,
                *STORAGE_AMBIGUITIES,
            ),
            key=lambda record: _NUMBERS[record.id],
        )
    }
)
"""Every ambiguity by its ID, in numeric order."""
