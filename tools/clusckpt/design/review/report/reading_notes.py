"""Say which settings of a reading file could change a finding, although a review ignores them."""

from collections.abc import Iterator
from typing import Final

from clusckpt.messages.text import escaped, listed
from clusckpt_spec.ambiguities import AmbiguityID as A
from clusckpt_spec.readings import MSCS, READINGS, Reading

NO_WITNESS: Final = "Under this reading, the usual run that loses data does not show every finding."

_IGNORED_CHOICES: Final = {
    # A key may have no stored copy, or an old one, so that its restore overwrites something else.
    A.A1: {"optional"},
    A.A4: {"at-first-online", "on-change-only"},
    A.A5: {"nothing-captured"},
    # A checkpoint may be refused, or be on another key or container.
    A.A7: {"stripped"},
    A.A8: {"normalised", "stored-as-given"},
    A.A13: {"caller-view"},
    A.A14: {"refused"},
    A.A20: {"same-checkpoint"},
    A.A21: {"first-two-separators"},
    A.A22: {"refused"},
    A.A23: {"refused"},
    A.A43: {"before-2008"},
    # Something other than a start changes a node's keys.
    A.A30: {"at-move"},
    A.A32: {"registry-removed"},
}

_IGNORED_FIELDS: Final = ("exclude_keys", "ignore_subkeys", "most_checkpoints")
"""The first two count for a required key, but not for a collision."""


def ignored_settings(reading: Reading) -> Iterator[str]:
    """Yield one sentence that names the ignored settings, if a reading file has any."""
    if READINGS.get(reading.name) == reading:
        return
    names = [
        f"{name} {reading[name]}"
        for name, choices in _IGNORED_CHOICES.items()
        if reading[name] in choices
    ]
    names += (
        field.replace("_", "-")
        for field in _IGNORED_FIELDS
        if getattr(reading.product, field) != getattr(MSCS, field)
    )
    if names:
        yield escaped(
            f"The search for collisions ignores {listed(names)} of the reading {reading.name}. "
            "That could change a finding."
        )
