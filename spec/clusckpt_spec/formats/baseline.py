"""`clusckpt-baseline/1`: the accepted findings of a review, as JSON or YAML."""

from typing import Annotated, Final, Literal

import msgspec

from clusckpt_spec.formats.review import Severity

BASELINE_FORMAT: Final = "clusckpt-baseline/1"


class Accepted(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """An accepted finding: its fingerprint, the reason and the expiry date.

    `until` is the last day of the acceptance, such as 2027-06-30. After that day, the finding is
    reported again. A collision is accepted only up to `severity`; warnings ignore that field.
    """

    fingerprint: Annotated[str, msgspec.Meta(pattern="^[0-9a-f]{12}$")]
    reason: Annotated[str, msgspec.Meta(min_length=1)]
    until: Annotated[str, msgspec.Meta(pattern="^[0-9]{4}-[0-9]{2}-[0-9]{2}$")]
    severity: Severity = "one-failure"


class Baseline(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A list of accepted findings."""

    format: Literal["clusckpt-baseline/1"]
    accepted: tuple[Accepted, ...]
