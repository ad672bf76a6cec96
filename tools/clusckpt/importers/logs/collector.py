"""Collect the results of reading a log in bounded memory, and parse log timestamps.

Repetitions are merged: a save that fails every three seconds for a week is one sighting with a
count and its first and last times. Only consecutive sightings of a checkpoint are merged, so a
successful save in between is not lost.

Event exports write local times in the system's date format. An ambiguous date, such as 4/5/2005, is
treated as unknown.
"""

import re
from collections import defaultdict
from collections.abc import Container, Iterable
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from typing import Final

from clusckpt.importers.backstop import Backstop, with_repeat_count
from clusckpt.importers.facts import Facts, GroupFacts, ResourceFacts, Sighting, Unread
from clusckpt_model.names import Folded, fold
from clusckpt_model.steps.restore import REGISTRY_RESTORE_FAILED
from clusckpt_spec.formats.cluster import RegistryCheckpoint

MAX_KEPT: Final = 100_000
"""The limit on each of sightings, groups and resources per log. Any excess is reported."""

_MAX_REASONS: Final = 1_000
_MAX_TEXT: Final = 1_000


@dataclass(frozen=True, slots=True)
class AmbiguouslyDated(Sighting):
    """A sighting whose `date`, such as 4/5/2005, can be shown as written but not compared."""

    date: str = ""


@dataclass(slots=True)
class _UnreadGroup:
    """The first of the lines that were unreadable for the same reason, and their count."""

    line: int
    text: str
    decides: bool
    times: int = 1


@dataclass(slots=True)
class LogCollector:
    """Accumulates the sightings, names and unreadable lines of one log.

    Skipped text goes to the backstop. If other readers will process the file afterwards, the
    numbers of the skipped lines are collected in `passed` instead.
    """

    cluster: str = ""
    passed: set[int] | None = None
    _backstop: Backstop = field(default_factory=Backstop)
    _sightings: list[Sighting] = field(default_factory=list)
    _latest: dict[tuple[Folded, ...], int] = field(default_factory=dict)
    _groups: dict[Folded, GroupFacts] = field(default_factory=dict)
    _resources: dict[Folded, ResourceFacts] = field(default_factory=dict)
    _unread_groups: dict[str, _UnreadGroup] = field(default_factory=dict)

    def add_sighting(self, sighting: Sighting) -> None:
        """Add a sighting, or count it as a repetition of the previous one for its checkpoint."""
        subject = (fold(sighting.node), fold(sighting.resource), fold(sighting.about))
        index = self._latest.get(subject)
        if index is not None and _identity(self._sightings[index]) == _identity(sighting):
            self._sightings[index] = _count_repeat(self._sightings[index], sighting.at)
        elif self._has_room(len(self._sightings), sighting.line, *subject):
            self._latest[subject] = len(self._sightings)
            self._sightings.append(replace(sighting, last=sighting.at))

    def add_group(self, line: int, group: GroupFacts) -> None:
        """Add a group, replacing any earlier entry for it."""
        key = fold(group.id or group.name)
        if key in self._groups or self._has_room(len(self._groups), line, key, group.name):
            self._groups[key] = group

    def add_resource(self, line: int, resource: ResourceFacts) -> None:
        """Add a resource, merging its name and group into any earlier entry for it."""
        key = fold(resource.id or resource.name)
        known = self._resources.get(key)
        if known is None and not self._has_room(len(self._resources), line, key, resource.name):
            return
        if known is not None:
            name = resource.name or known.name
            group = resource.group or known.group
            resource = replace(known, name=name, group=group)
        self._resources[key] = resource

    def skip(self, line: int, text: str) -> None:
        """Record a line that was not understood."""
        if self.passed is None:
            self._backstop.check(line, text)
        else:
            self.passed.add(line)

    def skip_lines(self, first: int, lines: Iterable[str], used: Container[int]) -> None:
        """Number the lines from `first`, and record those not in `used` as not understood."""
        for number, line in enumerate(lines, first):
            if number not in used:
                self.skip(number, line)

    def report_unread(self, line: int, text: str, reason: str, *, decides: bool = True) -> None:
        """Count an unreadable line. Only the first line for each reason is shown."""
        if reason in self._unread_groups:
            self._unread_groups[reason].times += 1
            self._unread_groups[reason].decides |= decides
        elif len(self._unread_groups) < _MAX_REASONS:
            self._unread_groups[reason] = _UnreadGroup(line, text[:_MAX_TEXT], decides)

    def facts(self) -> Facts:
        """Return the collected facts, with the sightings in line order.

        An event that names a resource and a key shows that the key is a checkpoint of that
        resource.
        """
        keys: defaultdict[str, dict[Folded, RegistryCheckpoint]] = defaultdict(dict)
        for sighting in self._sightings:
            if sighting.event == REGISTRY_RESTORE_FAILED and sighting.resource and sighting.about:
                keys[sighting.resource].setdefault(
                    fold(sighting.about), RegistryCheckpoint(sighting.about)
                )
        named = (
            ResourceFacts(name, registry_checkpoints=tuple(known.values()), views_known=False)
            for name, known in keys.items()
        )
        facts = Facts(
            cluster=self.cluster,
            groups=tuple(self._groups.values()),
            resources=(*self._resources.values(), *named),
            unread=tuple(
                _to_unread(reason, sighting) for reason, sighting in self._unread_groups.items()
            ),
            sightings=tuple(sorted(self._sightings, key=lambda sighting: sighting.line or 0)),
        )
        return self._backstop.add_reports(facts)

    def _has_room(self, kept: int, line: int | None, *names: str) -> bool:
        """Return whether an entry with these names is within the limits. If not, report it."""
        joined = " ".join(names)
        if len(joined) > _MAX_TEXT:
            self.report_unread(line or 0, joined, f"names longer than {_MAX_TEXT} characters")
        elif kept >= MAX_KEPT:
            self.report_unread(
                line or 0,
                joined,
                f"too many entries of this kind; only the first {MAX_KEPT} are kept",
            )
        else:
            return True
        return False


def _count_repeat(before: Sighting, at: datetime | None) -> Sighting:
    """Return a sighting with one more occurrence. Exports may list the newest entries first."""
    times = before.times + 1
    if before.at is None or before.last is None or at is None:
        return replace(before, times=times)
    if (at.tzinfo is None) is not (before.at.tzinfo is None):
        return replace(before, times=times)
    return replace(before, times=times, at=min(before.at, at), last=max(before.last, at))


def _identity(sighting: Sighting) -> tuple[object, ...]:
    """Return the fields that must be equal in a repetition: all but times, count and line."""
    return (
        sighting.kind,
        sighting.node,
        sighting.resource,
        sighting.about,
        sighting.id,
        sighting.status,
        sighting.event,
        sighting.date if isinstance(sighting, AmbiguouslyDated) else "",
    )


def _to_unread(reason: str, group: _UnreadGroup) -> Unread:
    return with_repeat_count(Unread(group.line, group.text, reason, group.decides), group.times - 1)


_LOCAL_TIME = re.compile(
    r"(\d{1,4})([./-])(\d{1,2})\2(\d{1,4}),? +(\d{1,2}):(\d\d)(?::(\d\d))?(?: ?([AaPp])\.?[Mm]\.?)?"
)
_STAMP = re.compile(r"::(\d{4}/\d\d/\d\d-\d\d:\d\d:\d\d\.\d{3})")
_MONTHS = 12
_YEAR_DIGITS = 4


def parse_log_time(text: str) -> datetime | None:
    """Parse a cluster log timestamp as GMT. Return None if it is invalid.

    >>> print(parse_log_time("2005/04/27-09:54:13.085"), parse_log_time("2005/13/27-09:54:13.085"))
    2005-04-27 09:54:13.085000+00:00 None
    """
    try:
        return datetime.fromisoformat(text.replace("/", "-")).replace(tzinfo=UTC)
    except ValueError:
        return None


def parse_export_time(text: str) -> datetime | None:
    """Parse the time of an exported event. It is naive local time unless it has a time zone.

    >>> print(parse_export_time("2009-11-02T09:10:11.1234567Z"))
    2009-11-02 09:10:11.123456+00:00
    >>> print(parse_export_time("27.04.2005 09:54:13"))
    2005-04-27 09:54:13
    >>> print(parse_export_time("4/27/2005 9:54:13 PM"))
    2005-04-27 21:54:13
    >>> print(parse_export_time("4/5/2005 9:54:13 PM"))
    None
    """
    try:
        return datetime.fromisoformat(text.strip())
    except ValueError:
        written = _LOCAL_TIME.fullmatch(text.strip())
    try:
        return None if written is None else _parse_local_time(written)
    except ValueError:
        return None


def first_time_in(line: str) -> datetime | None:
    """Return the first date and time in a line of a log or event export, if there is one.

    >>> print(first_time_in("Error  1/24/2018 11:33:00 PM  1024"))
    2018-01-24 23:33:00
    """
    if stamp := _STAMP.search(line[:_MAX_TEXT]):
        return parse_log_time(stamp[1])
    match = _LOCAL_TIME.search(line[:_MAX_TEXT])
    return parse_export_time(match[0]) if match else None


def written_date(text: str) -> str:
    """Return the date of the first local time in a text, as it is written.

    >>> written_date("Error  4/5/2005 9:54:13 PM  1024")
    '4/5/2005'
    """
    match = _LOCAL_TIME.search(text[:_MAX_TEXT])
    return text[match.start() : match.end(4)] if match else ""


def _parse_local_time(written: re.Match[str]) -> datetime | None:
    first, separator, second, third, hour, minute, seconds, half = written.groups()
    if len(first) == _YEAR_DIGITS:
        year = int(first)
        month = int(second)
        day = int(third)
    elif separator == "." or int(first) > _MONTHS or first == second:
        year = int(third)
        month = int(second)
        day = int(first)
    elif int(second) > _MONTHS:
        year = int(third)
        month = int(first)
        day = int(second)
    else:
        return None
    hours = int(hour)
    if half:
        hours = hours % 12 + (12 if half in "Pp" else 0)
    return datetime(year, month, day, hours, int(minute), int(seconds or 0))  # noqa: DTZ001 - local
