"""Describe a wrong key so that the observed and the allowed values can be compared."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import zip_longest
from typing import Final

from clusckpt.oracle.verdict import Mismatch
from clusckpt_model.names import fold
from clusckpt_model.registry import (
    EMPTY_KEY,
    RegistryKey,
    describe_key,
    describe_observed,
    describe_value,
    value_of,
)
from clusckpt_model.registry.serialization import describe_name
from clusckpt_spec.formats.trace import ObservedKey

EXCERPT: Final = "; from byte "
"""What precedes the excerpt of a long value whose abbreviation hides the difference."""

_EXCERPT_BYTES: Final = 16


def comparable(mismatch: Mismatch, others: Sequence[Mismatch]) -> tuple[Mismatch, set[str]]:
    """Return a mismatch with only the wrong values, and what the candidates allow for just those.

    A value is wrong if no candidate has it. If each is in some candidate, their combination is.

    Args:
        mismatch: the mismatch of the nearest candidate.
        others: the mismatches at the same place, for all candidates including the nearest.
    """
    keys = [other.seen for other in others if other.seen and other.expected is not None]
    if not keys:
        return mismatch, {other.allowed for other in others}
    anywhere = {name: value for key in keys for name, value in key.items()}
    everywhere = {name: value for name, value in anywhere.items() if all(name in k for k in keys)}
    seen = everywhere or dict(sorted(anywhere.items()))
    hidden = sorted({*_hidden(seen, other.expected) for other in others})
    observed = EMPTY_KEY
    for name, _ in hidden:
        if (value := seen[name]) is not None:
            observed = observed.with_value(value_of(name, value))
    got = describe_observed(seen) + _excerpts(observed, hidden)
    allowed = {
        describe_key(other.expected, seen) + _excerpts(other.expected, hidden) for other in others
    }
    return replace(mismatch, got=got, seen=seen), allowed


def _hidden(seen: ObservedKey, expected: RegistryKey | None) -> Iterator[tuple[str, int]]:
    """Yield the name and first differing offset of the values that are abbreviated alike."""
    for name, written in (seen or {}).items():
        value = expected.values.get(fold(name)) if expected else None
        if written is None or value is None:
            continue
        observed = value_of(name, written)
        start, dots, _ = describe_value(observed).partition("...")
        pairs = enumerate(zip_longest(value.content, observed.content))
        offset = next((index for index, (one, other) in pairs if one != other), None)
        if offset is not None and dots and describe_value(value).startswith(start + dots):
            yield name, offset - offset % 2  # a character has two bytes


def _excerpts(key: RegistryKey | None, places: Sequence[tuple[str, int]]) -> str:
    parts = []
    for name, offset in places:
        if key is not None and (value := key.values.get(fold(name))):
            part = value.content[offset : offset + _EXCERPT_BYTES]
            text = part.decode("utf-16-le", "replace")
            is_text = text.isascii() and text.replace("\0", "").isprintable()
            shown = repr(text) if is_text else part.hex()
            parts.append(f"{EXCERPT}{offset} of {describe_name(name)}: {shown}")
    return "".join(parts)
