"""A *history* is a trace whose file does not give the order, or the outcome, of every call."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import pairwise, starmap
from typing import Final

from msgspec import structs

from clusckpt.oracle.common.steps import Step, without_call
from clusckpt.oracle.preparation.refused_writes import without_refused_write
from clusckpt.oracle.preparation.whole_keys import with_whole_keys
from clusckpt_model.initial import initial_state
from clusckpt_model.logs.cluster import Log
from clusckpt_model.logs.moments import NEVER, Moment, by_end, moments_of, orders_by_time, precedes
from clusckpt_model.logs.placements import with_distinct_parts
from clusckpt_model.names import lies_under
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import UNKNOWN, Header, Observation, TraceLine

_FEW_LINES: Final = 8


@dataclass(frozen=True)
class History:
    """The lines of a trace in file order, and what follows from their times."""

    header: Header
    lines: Sequence[TraceLine]

    def __post_init__(self) -> None:
        """Let the guards tell the lines about a recreated resource apart."""
        object.__setattr__(self, "lines", with_distinct_parts(self.lines))

    @cached_property
    def moments(self) -> list[Moment]:
        """The effect of each line, in one possible order."""
        return sorted(moments_of(self.header, self.lines), key=by_end)

    @cached_property
    def is_timed(self) -> bool:
        """Whether the times alone give the order, so that `clusckpt_model.logs` defines it."""
        return any(map(orders_by_time, self.lines))

    @cached_property
    def has_lifetimes(self) -> bool:
        """Whether it has `Started` or `Stopped` lines, whose meaning only the guards define."""
        return any(isinstance(line.event, events.RunEvent) for line in self.lines)

    @cached_property
    def has_choices(self) -> bool:
        """Whether there is another order, or a call with an unknown outcome."""
        return bool(self.moments) and not self.is_fixed_until(self.moments[-1])

    def is_fixed_until(self, last: Moment) -> bool:
        """Return whether the lines up to one have a single order and known outcomes."""
        if last.line.returned == UNKNOWN:
            return False
        end = self.moments.index(last) + 1
        first = self.moments[:end]
        later = self.moments[end:]
        return (
            all(starmap(precedes, pairwise(first)))
            and all(precedes(last, moment) for moment in later)
            and all(moment.line.returned != UNKNOWN for moment in first)
        )

    @cached_property
    def is_long_with_shared_keys(self) -> bool:
        """Whether checkpoints share keys, and there are too many lines to try every restore."""
        resources = initial_state(self.header).resources.values()
        roots = sorted(
            entry.folded_root for r in resources for entry in r.checkpoints.values() if entry.root
        )
        return len(self.lines) > _FEW_LINES and any(starmap(lies_under, pairwise(roots)))

    @cached_property
    def _observations(self) -> dict[int, Observation | None]:
        """Each line's observation, with `exact` and `whole_tree` expanded to absent values.

        The key is the line's `id`: a line with an observation is not hashable, and an inserted
        line has the number of its neighbour.
        """
        observations = (line.observed for line in self.lines if line.observed)
        if not any(seen.exact or seen.whole_tree for seen in observations):
            return {id(line): line.observed for line in self.lines if line.observed}
        pairs = zip(self.lines, with_whole_keys(self.header, self.lines), strict=True)
        return {id(line): expanded.observed for line, expanded in pairs if line.observed}

    def step(self, moment: Moment, rank: int) -> Step:
        """Return a line as the model needs it: without `exact`, a refusal or an unknown status."""
        source = moment.line
        line = without_refused_write(self.header, source)
        returned = None if line.returned == UNKNOWN else line.returned
        seen = line.observed and self._observations[id(source)]
        return Step(
            line.number,
            line.event,
            returned,
            seen,
            line.at,
            line.clock,
            line.extra,
            line.done,
            line.file,
            line.first_number,
            moment,
            rank,
            rank,
            source,
            is_timed=self.is_timed,
        )

    @cached_property
    def ways(self) -> Mapping[int, tuple[Step, ...]]:
        """By rank, the ways to take each line, for a follower that does without the guards.

        The order is the most likely one. Each call takes effect at once, as does the start or stop
        that a line of the application implies.
        """
        by_begin = sorted(self.moments, key=lambda moment: (moment.early, moment.first))
        ways: dict[int, tuple[Step, ...]] = {}
        for moment in by_begin:
            thread = len(ways)
            for step, *others in self._ways_of(moment, self.step(moment, thread)):
                rank = len(ways)
                ways[rank] = tuple(
                    structs.replace(way, rank=rank, variant=variant)
                    for variant, way in enumerate((step, *others))
                )
        return ways

    @cached_property
    def steps(self) -> list[Step]:
        """The first of each line's `ways`."""
        return [ways[0] for ways in self.ways.values()]

    def _ways_of(self, moment: Moment, step: Step) -> Iterator[tuple[Step, ...]]:
        event = step.event
        bare = without_call(step)
        if isinstance(event, events.RunEvent):
            group = self._groups[moment]
            bare = structs.replace(bare, node=moment.node)
            implied: list[events.AnyEvent] = [events.OfflineClusterResource(event.resource)]
            if isinstance(event, events.Started):
                implied = [events.Died(event.resource), events.MoveClusterGroup(group, event.node)]
                implied.append(events.OnlineClusterResource(event.resource))
            yield from ((structs.replace(bare, event=call),) for call in implied[:-1])
            seen = structs.replace(step.observed or Observation(), owners={group: event.node})
            yield (structs.replace(bare, event=implied[-1], observed=seen),)
        elif moment.line.returned != UNKNOWN:
            yield (step,)
        else:
            effect = structs.replace(
                step, observed=None, moment=self._left_open(moment), thread=~step.thread
            )
            yield effect, structs.replace(effect, event=bare.event)
            # The observation was made when the call gave up, which can be before its effect.
            yield from [(structs.replace(bare, observed=step.observed),)] if step.observed else []

    @cached_property
    def _groups(self) -> dict[Moment, str]:
        """The group of the resource at each `Started` or `Stopped` line."""
        log = Log(self.header, self.moments, WINDOWS_OBSERVED_RULES, None)
        groups = {moment: log.group_of(moment.line.event) for moment in log.other_lines}
        return {moment: group.name for moment, group in groups.items() if group}

    @cached_property
    def _crashes(self) -> list[Moment]:
        known = (moment for moment in self.moments if moment.line.returned != UNKNOWN)
        return [moment for moment in known if isinstance(moment.line.event, events.NodeCrash)]

    def _left_open(self, moment: Moment) -> Moment:
        """Let a call take effect at any later time. An application's call ends with its node."""
        if not moment.is_open:
            return moment
        is_local = moment.line.event.traits.origin == "application"
        if is_local:
            for crash in self._crashes:
                if crash.node == moment.node and not precedes(crash, moment):
                    return replace(
                        moment,
                        last=max(moment.last, (*crash.first[:2], crash.first[2] - 0.5)),
                        late=max(moment.last, (*crash.late[:2], -1))
                        if self.header.skew
                        else max(moment.last, (*crash.last[:2], crash.last[2] - 0.5)),
                    )
        return replace(moment, last=NEVER, late=NEVER)
