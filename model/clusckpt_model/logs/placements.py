"""Which resource a name means, in a log that deletes a resource and creates it again.

The new resource may be in another group, and it has none of the header's possible owners or
dependencies. The guards take those as constants. So each *placement* of a name has variables of its
own, like another resource, and at most one of them exists at a time:

| Line | The placement of A after it |
|---|---|
| back up the database | in G, as the header says |
| delete A | the same |
| create A in H | in H |
| restore the backup | in G |
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from copy import copy
from typing import Final, NamedTuple

from msgspec.structs import replace

from clusckpt_model.backups import backup_id
from clusckpt_model.logs.moments import Moment, precedes
from clusckpt_model.names import Folded, fold
from clusckpt_model.state import ClusterState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import UNKNOWN, TraceLine

_SUCCESS: Final = Status.ERROR_SUCCESS, Status.ERROR_SUCCESS.name

_Ending = (
    events.Stopped
    | events.Died
    | events.OfflineClusterResource
    | events.FailClusterResource
    | events.DeleteClusterResource
)


class Placement(NamedTuple):
    """The group of a resource, the nodes that can host it, and the resources that it depends on."""

    group: Folded
    hosts: frozenset[Folded]
    dependencies: frozenset[Folded] = frozenset()


class Placements:
    """Follows the lines of a log in one order. `latest` includes the deleted resources."""

    def __init__(self, start: ClusterState) -> None:
        """Start with the resources of a header."""
        self._nodes = frozenset(start.nodes)
        self.latest = {
            name: Placement(entry.group, entry.possible_owners, entry.dependencies)
            for name, entry in start.resources.items()
        }
        self._existing = set(self.latest)
        self._backups: dict[Folded, dict[Folded, Placement]] = {}

    def follow(self, line: TraceLine) -> Mapping[Folded, Placement]:
        """Apply a line, and return the placements that it sets."""
        if line.returned not in (*_SUCCESS, None, UNKNOWN):
            return {}
        placed = {}
        match line.event:
            case events.DeleteClusterResource(resource):
                self._existing.discard(fold(resource))
            case events.CreateClusterResource(resource, group):
                # A call without a status has failed if the name was in use.
                if line.returned in _SUCCESS or fold(resource) not in self._existing:
                    placed[fold(resource)] = Placement(fold(group), self._nodes)
            case events.BackupClusterDatabase(path):
                saved = {name: self.latest[name] for name in sorted(self._existing)}
                self._backups[backup_id(path)] = saved
            case events.RestoreClusterDatabase(path) if backup_id(path) in self._backups:
                placed = self._backups[backup_id(path)]
                self._existing.clear()
        self._existing.update(placed)
        self.latest.update(placed)
        return placed


def changes_before(
    name: Folded, changes: Sequence[Moment], moments: Sequence[Moment]
) -> Iterator[tuple[TraceLine, Sequence[int]]]:
    """Yield each line with how many of the `changes` of a name's placement may have preceded it.

    Suppose that lines overlap `create A in H`. A poll can then be about either resource, and gets
    0 and 1. An event of A needs one answer. A stop or a deletion gets 0, and so do the events that
    precede it on its clock. Any other, such as a start, gets 1.
    """
    next_endings: dict[Folded, tuple[Moment, int]] = {}  # by clock
    for moment in reversed(moments):
        line = moment.line
        fewest = sum(precedes(change, moment) for change in changes)
        most = sum(not precedes(moment, change) for change in changes)
        ending, before_ending = next_endings.get(moment.clock, (None, most))
        if moment in changes:  # Its observation follows the call.
            yield line, [changes.index(moment) + 1]
        elif fold(getattr(line.event, "resource", "")) != name:
            yield line, range(fewest, most + 1)
        elif isinstance(line.event, _Ending):
            next_endings[moment.clock] = moment, fewest
            yield line, [fewest]
        elif ending and precedes(moment, ending):
            yield line, [min(most, before_ending)]
        else:
            yield line, [most]


def with_distinct_parts(lines: Sequence[TraceLine]) -> Sequence[TraceLine]:
    """Return lines that share no event or observation object, if they create a resource.

    Equal events can be about different placements, so `Resource.own` goes by identity.
    """
    if not any(isinstance(line.event, events.CreateClusterResource) for line in lines):
        return lines
    return [*_distinct(lines)]


def _distinct(lines: Iterable[TraceLine]) -> Iterator[TraceLine]:
    used = set[int]()
    for line in lines:
        parts = {id(part) for part in (line.event, line.observed) if part}
        if used.isdisjoint(parts):
            yield line
        else:
            yield replace(line, event=copy(line.event), observed=copy(line.observed))
        used |= parts
