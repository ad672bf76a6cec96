"""Count what predicates keep a run from writing, so that a mistaken one cannot buy a pass."""

from collections.abc import Collection, Iterable
from dataclasses import dataclass, field
from typing import Final

from clusckpt.testkit.conformance.generators.awkward_data import catalogue_writes
from clusckpt.testkit.exclusions import COMMON_TYPES, Exclusion, Predicate, is_excluded, kinds_of
from clusckpt_model.registry import value_of
from clusckpt_model.registry.serialization import type_name
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.events import RegSetValueEx
from clusckpt_spec.formats.trace import TraceLine
from clusckpt_spec.formats.values import WrittenValue

NOTHING_WRITTEN: Final = (
    "no value was written, because a predicate excludes them all; "
    "it must return true only for the values to leave out"
)
NO_TEXT_WRITTEN: Final = (
    "no text was written, because a predicate excludes every string; "
    "it must return true only for the values to leave out"
)


@dataclass
class ExcludedValues:
    """What a run has written, and what predicates have removed from the awkward data.

    Attributes:
        count: how many awkward values only a predicate has excluded. It is 0 until they are due.
        has_written: whether any value was written.
        _keeps_none: whether the predicates exclude every awkward value of a common type.
        _keeps_no_text: whether they exclude every awkward string that is not empty.
        _has_written_text: whether such a string was written.
        _excluded_types: the common types of which they exclude every well-formed awkward value.
        _written_types: the common types of which a well-formed value was written.
    """

    count: int = 0
    has_written: bool = False
    _keeps_none: bool = False
    _keeps_no_text: bool = False
    _has_written_text: bool = False
    _excluded_types: set[int] = field(default_factory=set)
    _written_types: set[int] = field(default_factory=set)

    def add_catalogue(
        self,
        start: ResetParams,
        exclusions: Collection[Exclusion],
        own_value: WrittenValue | None = None,
    ) -> None:
        """Apply exclusions to the awkward data. `start` has the keys that the system gets."""
        kinds = [kind for kind in exclusions if isinstance(kind, str)]
        if len(kinds) < len(exclusions):
            writes = catalogue_writes(start, kinds, own_value)
            kept = [w for w in writes if not is_excluded(exclusions, w.key, w.name, w.value)]
            self.count = len(writes) - len(kept)
            self._keeps_none = bool(self.count) and not _common_types(kept)
            self._excluded_types = _common_types(writes) - _common_types(kept)

    def add_texts(self, start: ResetParams, predicates: Collection[Predicate]) -> None:
        """Apply predicates to the awkward strings. That needs no call, so every run can do it."""
        texts = filter(_is_text, catalogue_writes(start, ()) if predicates else ())
        self._keeps_no_text = bool(predicates) and all(
            is_excluded(predicates, write.key, write.name, write.value) for write in texts
        )

    def add_lines(self, lines: Iterable[TraceLine]) -> None:
        """Record the writes of a trace."""
        writes = [line.event for line in lines if isinstance(line.event, RegSetValueEx)]
        self.has_written |= bool(writes)
        self._has_written_text |= any(map(_is_text, writes))
        self._written_types |= _common_types(writes)

    @property
    def has_excluded_all(self) -> bool:
        """Whether no value was written because of a predicate."""
        return self._keeps_none and not self.has_written

    @property
    def has_excluded_text(self) -> bool:
        """Whether no text was written because of a predicate."""
        return self._keeps_no_text and not self._has_written_text

    @property
    def missing_types(self) -> tuple[str, ...]:
        """The common types of which no value was written because of a predicate."""
        return tuple(map(type_name, sorted(self._excluded_types - self._written_types)))


def _is_text(write: RegSetValueEx) -> bool:
    return isinstance(write.value, str) and bool(write.value)


def _common_types(writes: Iterable[RegSetValueEx]) -> set[int]:
    types: set[int] = set()
    for write in writes:
        kind = value_of("", write.value).type
        is_new = kind in COMMON_TYPES and kind not in types
        # A predicate for every `str` leaves a REG_SZ without its NUL, which tests no real text.
        if is_new and "malformed-data" not in kinds_of("", "v", write.value):
            types.add(kind)
    return types


def missing_types_warning(types: Iterable[str]) -> str:
    """Return the warning for `missing_types`."""
    names = ", ".join(types)
    return f"no value of type {names} was written, because a predicate excludes them all"
