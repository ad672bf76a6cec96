"""Find whether a write overlaps another of the same value, so that either may have come last."""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable
from dataclasses import dataclass, field
from math import inf

from clusckpt_model.logs.moments import Moment, precedes
from clusckpt_model.logs.times import PENDING_SECONDS
from clusckpt_model.names import Folded, fold, overlap
from clusckpt_model.registry import key_path
from clusckpt_spec.formats import events

type _Target = tuple[Folded | bool, ...]


def end_of(moment: Moment) -> float:
    """Return the end of a call. One that never returned may take the pending time."""
    return moment.end + (PENDING_SECONDS if moment.is_open else 0)


@dataclass(slots=True)
class _Series:
    """The writes of one target on one node, in order. Thousands can overlap, so no pair is listed.

    Attributes:
        places: the place of each in the log.
        reach: for each, the latest end of those so far that take any time.
    """

    writes: list[Moment] = field(default_factory=list)
    places: list[int] = field(default_factory=list)
    reach: list[float] = field(default_factory=list)

    def add(self, place: int, write: Moment) -> None:
        end = end_of(write) if write.begin < end_of(write) else -inf
        self.writes.append(write)
        self.places.append(place)
        self.reach.append(max([end, *self.reach[-1:]]))

    def overlaps(self, place: int, write: Moment) -> bool:
        earlier = bisect_left(self.places, place)
        if earlier and self.reach[earlier - 1] >= write.begin:
            return True
        tied = bisect_left(self.writes, write.begin, hi=earlier, key=lambda own: own.begin)
        if tied < earlier and not precedes(self.writes[tied], write):
            return True  # Equal times have no order across files or clocks.
        later = bisect_right(self.places, place)
        has_length = write.begin < end_of(write)
        return has_length and later < len(self.writes) and self.writes[later].begin <= end_of(write)


class RacingWrites:
    """Some writes of a log, each with its place in the order of the times."""

    def __init__(self, writes: Iterable[tuple[int, Moment]]) -> None:
        """Index the writes by their target."""
        self._series: dict[_Target, _Series] = {}
        for place, write in writes:
            self._series.setdefault(_target(write), _Series()).add(place, write)
        self._deletions = [own for own in self._series.values() if _is_deletion(own.writes[0])]

    def has_rival(self, place: int, write: Moment) -> bool:
        """Return whether another of these writes overlaps a write, and their order can matter."""
        same = self._series.get(_target(write))
        if same and same.overlaps(place, write):
            return True
        others = self._series.values() if _is_deletion(write) else self._deletions
        return any(
            own.overlaps(place, write) and _have_common_key(write, own.writes[0]) for own in others
        )


def _target(write: Moment) -> _Target:
    names = (fold(getattr(write.line.event, part, "")) for part in ("key", "name", "container"))
    return write.node, _is_deletion(write), *names


def _is_deletion(write: Moment) -> bool:
    return isinstance(write.line.event, events.RegDeleteTree)


def _have_common_key(one: Moment, other: Moment) -> bool:
    first = one.line.event
    second = other.line.event
    if not (isinstance(first, events.RegistryWrite) and isinstance(second, events.RegistryWrite)):
        return False
    return one.node == other.node and overlap(key_path(first.key), key_path(second.key))
