"""Prepare a trace whose cluster has alternatives, such as an address in each site.

The model starts all alternatives of a resource, and a real cluster only those that work on the
node. So what a line shows of an idle alternative is not checked.

That is its state, a failed start of it, and `PartialOnline` of its group. In the model, the stop or
failure of one alternative stops its dependents, so a log that stops an idle address is undecided. A
query cannot prove that an alternative stays offline in the other site.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from msgspec.structs import replace

from clusckpt.oracle.common.calls import call_failed
from clusckpt.oracle.preparation.idle_checkpoints import IdleCheckpoints
from clusckpt_model.logs.cluster import OFFLINE, ONLINE, PARTLY_ONLINE
from clusckpt_model.names import Folded, fold
from clusckpt_model.placement import place_groups, sets_of_alternatives, without_dependency_sets
from clusckpt_spec.formats.cluster import Resource
from clusckpt_spec.formats.events import Observe, OnlineClusterResource
from clusckpt_spec.formats.trace import Header, Observation, TraceLine


class Alternatives:
    """Rewrites a trace for the model. `header` has the same placement and no dependency sets.

    Every verdict on the rewritten lines must ask `idle` for its doubt.
    """

    def __init__(self, header: Header) -> None:
        """Find the alternatives that a header states."""
        cluster = header.cluster
        self.header = replace(header, cluster=without_dependency_sets(cluster))
        # A class or an adapter is tested on the widened design itself.
        self.idle = IdleCheckpoints(self.header if header.conform else header)
        self._dependents = [*filter(sets_of_alternatives, cluster.resources)]
        self._groups = {fold(resource.group) for resource in self._dependents}
        self._optional: dict[Folded, Resource] = {}
        if self._dependents:
            for group in place_groups(cluster).values():
                self._optional |= {name: group.members[name] for name in group.optional}

    def lines(self, lines: Iterable[TraceLine]) -> Iterable[TraceLine]:
        """Rewrite all lines. Those that are not in memory stay so."""
        if not self._optional:
            return lines
        rewritten = _RewrittenLines(self, lines)
        return tuple(rewritten) if isinstance(lines, Sequence) else rewritten

    def line(self, line: TraceLine, *, is_new: bool = True) -> TraceLine:
        """Return a line without the states of idle alternatives, or a failed start of one."""
        if not self._optional:
            return line
        if is_new:
            self.idle.note(line)
        match line.event:
            case OnlineClusterResource(name) if fold(name) in self._optional and call_failed(line):
                line = replace(line, event=Observe(), returned=None)
        if line.observed is None:
            return line
        return replace(line, observed=self._observation(line.observed))

    def _observation(self, seen: Observation) -> Observation:
        ignored = self._optional.keys() - self._still_checked(seen)
        states = {name: state for name, state in seen.states.items() if fold(name) not in ignored}
        groups = {
            name: state
            for name, state in seen.groups.items()
            if state != PARTLY_ONLINE or fold(name) not in self._groups
        }
        return replace(seen, states=states, groups=groups)

    def _still_checked(self, seen: Observation) -> Iterator[Folded]:
        """Yield the alternatives whose observed state can show a violation."""
        states = {fold(name): state for name, state in seen.states.items()}
        for name, resource in self._optional.items():
            has_checkpoints = resource.registry_checkpoints or resource.crypto_checkpoints
            if has_checkpoints and states.get(name) == ONLINE:
                yield name  # Its restore must be complete.
        for resource in self._dependents:
            if states.get(fold(resource.name)) == ONLINE:
                for names in sets_of_alternatives(resource):
                    if all(states.get(name) == OFFLINE for name in names):
                        yield from names


@dataclass(slots=True)
class _RewrittenLines:
    alternatives: Alternatives
    lines: Iterable[TraceLine]
    noted: int = 0  # how many lines the earlier passes have read

    def __iter__(self) -> Iterator[TraceLine]:
        for count, line in enumerate(self.lines, 1):
            is_new = count > self.noted
            self.noted = max(count, self.noted)
            yield self.alternatives.line(line, is_new=is_new)
