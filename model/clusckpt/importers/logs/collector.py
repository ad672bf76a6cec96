"""What a log has said so far, and when, in bounded memory.

A save that fails every three seconds for a week is one sighting, with how often, first and last.
The one subtle fact: it is the same sighting only while nothing else was seen of its checkpoint, so
a save that succeeds in between is not lost.

The one subtle fact: exports write local time in the form of the system, and of 4/5/2005 nobody
knows whether it was in April or in May. Such a moment is left out.
"""

import re
from collections import defaultdict
from collections.abc import Container, Iterable
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from typing import Final

from clusckpt.core.names import Folded, fold
from clusckpt.core.steps.restore import REGISTRY_RESTORE_FAILED
from clusckpt.importers.backstop import Backstop, repeated
from clusckpt.importers.facts import Facts, GroupFacts, ResourceFacts, Sighting, Unread
from clusckpt_spec.formats.cluster import RegistryCheckpoint

MOST_KEPT: Final = 100_000
"""So many sightings, groups and resources of one log are kept; of further ones it is told."""

_MOST_REASONS: Final = 1_000
_LONGEST_TEXT: Final = 1_000


@dataclass(slots=True)
class _Refused:
    """The first line that could not be read for a reason, and how many there were."""

    line: int
    text: str
    decides: bool
    times: int = 1


@dataclass(slots=True)
class Seen:
    """Sightings and names as a reader meets them, and what it could not read.

    Text that the reader does not use goes to the backstop. If other readers follow, the numbers of
    its lines are collected in `passed` instead.
    """

    cluster: str = ""
    passed: set[int] | None = None
    _backstop: Backstop = field(default_factory=Backstop)
    _sightings: list[Sighting] = field(default_factory=list)
    _latest: dict[tuple[Folded, ...], int] = field(default_factory=dict)
    _groups: dict[Folded, GroupFacts] = field(default_factory=dict)
    _resources: dict[Folded, ResourceFacts] = field(default_factory=dict)
    _refused: dict[str, _Refused] = field(default_factory=dict)

    def see(self, sighting: Sighting) -> None:
        """Take a sighting, or count it as a repetition."""
        subject = (fold(sighting.node), fold(sighting.resource), fold(sighting.about))
        at = self._latest.get(subject)
        if at is not None and _told_of(self._sightings[at]) == _told_of(sighting):
            self._sightings[at] = _once_more(self._sightings[at], sighting.at)
        elif self._has_room(len(self._sightings), sighting.line, *subject):
            self._latest[subject] = len(self._sightings)
            self._sightings.append(replace(sighting, last=sighting.at))

    def name_group(self, line: int, group: GroupFacts) -> None:
        """Take a group; what was known of it stays, unless it is said anew."""
        key = fold(group.id or group.name)
        if key in self._groups or self._has_room(len(self._groups), line, key, group.name):
            self._groups[key] = group

    def name_resource(self, line: int, resource: ResourceFacts) -> None:
        """Take a resource, and add what is said of it to what is known."""
        key = fold(resource.id or resource.name)
        known = self._resources.get(key)
        if known is None and not self._has_room(len(self._resources), line, key, resource.name):
            return
        if known is not None:
            name, group = resource.name or known.name, resource.group or known.group
            resource = replace(known, name=name, group=group)
        self._resources[key] = resource

    def pass_over(self, line: int, text: str) -> None:
        """Take text that was not understood."""
        if self.passed is None:
            self._backstop.take(line, text)
        else:
            self.passed.add(line)

    def pass_over_lines(self, first: int, lines: Iterable[str], used: Container[int]) -> None:
        """Take those of some consecutive lines that were not used."""
        for number, line in enumerate(lines, first):
            if number not in used:
                self.pass_over(number, line)

    def refuse(self, line: int, text: str, reason: str, *, decides: bool = True) -> None:
        """Count a line that could not be read; the first for each reason is shown."""
        if reason in self._refused:
            self._refused[reason].times += 1
            self._refused[reason].decides |= decides
        elif len(self._refused) < _MOST_REASONS:
            self._refused[reason] = _Refused(line, text[:_LONGEST_TEXT], decides)

    def facts(self) -> Facts:
        """Everything that was said, in the order of the lines.

        An event that names a resource and its key says that the key is a checkpoint of it.
        """
        keys: defaultdict[str, dict[Folded, RegistryCheckpoint]] = defaultdict(dict)
        for one in self._sightings:
            if one.event == REGISTRY_RESTORE_FAILED and one.resource and one.about:
                keys[one.resource].setdefault(fold(one.about), RegistryCheckpoint(one.about))
        named = (
            ResourceFacts(name, registry_checkpoints=tuple(known.values()), views_known=False)
            for name, known in keys.items()
        )
        facts = Facts(
            cluster=self.cluster,
            groups=tuple(self._groups.values()),
            resources=(*self._resources.values(), *named),
            unread=tuple(_unread(reason, one) for reason, one in self._refused.items()),
            sightings=tuple(sorted(self._sightings, key=lambda one: one.line or 0)),
        )
        return self._backstop.added_to(facts)

    def _has_room(self, kept: int, line: int | None, *names: str) -> bool:
        """Whether one more entry with these names can be kept; if not, it is told."""
        told = " ".join(names)
        if len(told) > _LONGEST_TEXT:
            self.refuse(line or 0, told, f"names longer than {_LONGEST_TEXT} characters")
        elif kept >= MOST_KEPT:
            self.refuse(
                line or 0,
                told,
                f"too many entries of this kind; only the first {MOST_KEPT} are kept",
            )
        else:
            return True
        return False


def _once_more(before: Sighting, at: datetime | None) -> Sighting:
    """The sighting seen again; exports may have the newest entries first."""
    times = before.times + 1
    if before.at is None or before.last is None or at is None:
        return replace(before, times=times)
    if (at.tzinfo is None) is not (before.at.tzinfo is None):
        return replace(before, times=times)
    return replace(before, times=times, at=min(before.at, at), last=max(before.last, at))


def _told_of(sighting: Sighting) -> tuple[object, ...]:
    """What a sighting says, at whatever time and on whatever line it does."""
    one = sighting
    return one.kind, one.node, one.resource, one.about, one.id, one.status, one.event


def _unread(reason: str, refused: _Refused) -> Unread:
    return repeated(Unread(refused.line, refused.text, reason, refused.decides), refused.times - 1)


_NUMBERS = re.compile(
    r"(\d{1,4})([./-])(\d{1,2})\2(\d{1,4}),? +(\d{1,2}):(\d\d)(?::(\d\d))?(?: ?([AaPp])\.?[Mm]\.?)?"
)
_STAMP = re.compile(r"::(\d{4}/\d\d/\d\d-\d\d:\d\d:\d\d\.\d{3})")
_MONTHS = 12
_SHORTEST_YEAR = 4


def utc(text: str) -> datetime | None:
    """Read a moment that a cluster log writes, which is in GMT.

    >>> print(utc("2005/04/27-09:54:13.085"), utc("2005/13/27-09:54:13.085"))
    2005-04-27 09:54:13.085000+00:00 None
    """
    try:
        return datetime.fromisoformat(text.replace("/", "-")).replace(tzinfo=UTC)
    except ValueError:
        return None


def exported(text: str) -> datetime | None:
    """Read a moment of an event export: with its time zone, or local to who exported it.

    >>> print(exported("2009-11-02T09:10:11.1234567Z"), exported("27.04.2005 09:54:13"))
    2009-11-02 09:10:11.123456+00:00 2005-04-27 09:54:13
    >>> print(exported("4/27/2005 9:54:13 PM"), exported("4/5/2005 9:54:13 PM"))
    2005-04-27 21:54:13 None
    """
    try:
        return datetime.fromisoformat(text.strip())
    except ValueError:
        written = _NUMBERS.fullmatch(text.strip())
    try:
        return None if written is None else _local(written)
    except ValueError:
        return None


def first_time_in(line: str) -> datetime | None:
    """Read the first date and time in a line of a log or of an event export.

    >>> print(first_time_in("Error  1/24/2018 11:33:00 PM  1024"))
    2018-01-24 23:33:00
    """
    if stamp := _STAMP.search(line[:_LONGEST_TEXT]):
        return utc(stamp[1])
    found = _NUMBERS.search(line[:_LONGEST_TEXT])
    return exported(found[0]) if found else None


def _local(written: re.Match[str]) -> datetime | None:
    first, separator, second, third, hour, minute, seconds, half = written.groups()
    if len(first) == _SHORTEST_YEAR:
        year, month, day = int(first), int(second), int(third)
    elif separator == "." or int(first) > _MONTHS or first == second:
        year, month, day = int(third), int(second), int(first)
    elif int(second) > _MONTHS:
        year, month, day = int(third), int(first), int(second)
    else:
        return None
    hours = int(hour) % 12 + 12 * (half in "Pp") if half else int(hour)
    return datetime(year, month, day, hours, int(minute), int(seconds or 0))  # noqa: DTZ001 - local
