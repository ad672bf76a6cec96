"""Find what a conforming trace needs that it did not observe.

The rules allow a resource to be slow and a blocked restore to fail. Each function here replays the
trace without one of these possibilities. If the trace then violates a rule, it conforms only under
that condition. A replay runs only if the trace leaves the possibility open.
"""

import dataclasses
from bisect import bisect_left
from collections.abc import Container, Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from msgspec.structs import replace

from clusckpt.core.names import fold
from clusckpt.core.rules import Rulebook
from clusckpt.core.steps.restore import CRYPTO_RESTORE_FAILED, REGISTRY_RESTORE_FAILED
from clusckpt.files.messages import listed
from clusckpt.files.trace_line import status_number
from clusckpt.oracle.blame import ONLINE_TRIGGERS
from clusckpt.oracle.factored import FactoredFollower
from clusckpt.oracle.followers import follower_for
from clusckpt.oracle.verdict import Violation
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.check import AssumptionRecord
from clusckpt_spec.formats.trace import Header, TraceLine

MAX_CONDITION_LINES: Final = 2_000
"""Only this many lines are searched for conditions, so that a long trace is replayed once."""

MAX_PENDING_CONDITIONS: Final = 3
"""The search stops after this many, because each costs several replays."""

_PENDING: Final = {
    state_label(ResourceState.ONLINE_PENDING),
    state_label(ResourceState.OFFLINE_PENDING),
}
_RESTORE_FAILED: Final = (REGISTRY_RESTORE_FAILED, CRYPTO_RESTORE_FAILED)


def conditions(
    header: Header, lines: Sequence[TraceLine], rules: Rulebook
) -> Iterator[AssumptionRecord]:
    """Yield the pending resources and failed restores without which a trace violates a rule.

    Args:
        header: the cluster at the start.
        lines: a complete run, in order, that conforms.
        rules: the rulebook under which it conforms.
    """
    if header.conform is None or not header.conform.settled:
        yield from _pending_resources(header, lines, rules)
    yield from _failed_restores(header, lines, rules)


def otherwise(violation: Violation) -> str:
    """Return the clause that says what follows if an assumption is false."""
    return f"otherwise line {violation.line} violates {violation.rule}"


class _PromptFollower(FactoredFollower):
    """A follower for which every request completes before its line ends, with exceptions."""

    def first_violation(
        self, lines: Sequence[TraceLine], slow: Container[int]
    ) -> tuple[int, Violation] | None:
        """Return the first violation with its index. `slow` has the indexes of the exceptions."""
        for index, line in enumerate(lines):
            self._states = dataclasses.replace(self._states, settled=index not in slow)
            self.follow(line)
            if self.has_ended:
                violation = self.report().violation
                return None if violation is None else (index, violation)
        return None


@dataclass(frozen=True, slots=True)
class _Request:
    """A line that starts or stops resources and does not show that these have finished."""

    index: int
    resources: tuple[str, ...]


def _pending_resources(
    header: Header, lines: Sequence[TraceLine], rules: Rulebook
) -> Iterator[AssumptionRecord]:
    requests = list(_unfinished_requests(header, lines))
    slow = set(_observed_pending(lines))

    def first_violation(end: int, more: range = range(0)) -> tuple[int, Violation] | None:
        # A follower that becomes thorough later would read the lines again without the exceptions.
        follower = _PromptFollower(header, rules, thorough=bool(slow) and not more)
        return follower.first_violation(lines[:end], slow.union(more))

    for _ in range(MAX_PENDING_CONDITIONS if requests else 0):
        found = first_violation(len(lines))
        if found is None:
            return
        end, violation = found[0] + 1, found[1]
        earlier = [request for request in reversed(requests) if request.index < end]
        # The latest request from which on slow resources explain the line.
        position = bisect_left(
            earlier,
            True,  # noqa: FBT003 - the value to find
            key=lambda request, end=end: first_violation(end, range(request.index, end)) is None,  # type: ignore[misc]
        )
        if position == len(earlier):
            return
        request = earlier[position]
        slow.update(range(request.index, end))
        line, names = lines[request.index], listed(request.resources).replace('"', "")
        subject = names if len(request.resources) == 1 else f"one of {names}"
        yield AssumptionRecord(
            "pending",
            line.number,
            f"{subject} was still pending after line {line.number} "
            f"({type(line.event).__name__}); {otherwise(violation)}",
            f"the state of {names} at line {line.number} and at the next lines",
        )


def _unfinished_requests(header: Header, lines: Sequence[TraceLine]) -> Iterator[_Request]:
    groups = {resource.name: fold(resource.group) for resource in header.cluster.resources}
    for index, line in enumerate(lines):
        event = line.event
        if isinstance(event, events.CreateClusterResource):
            groups[event.resource] = fold(event.group)
        if not isinstance(event, ONLINE_TRIGGERS | events.OfflineClusterResource):
            continue
        is_request = isinstance(event, events.OnlineClusterResource | events.OfflineClusterResource)
        has_succeeded = (
            line.returned is not None and status_number(line.returned) == Status.ERROR_SUCCESS
        )
        if has_succeeded and (is_request or isinstance(event, events.MoveClusterGroup)):
            continue
        seen = {fold(name) for name in line.observed.states} if line.observed else set()
        names = list(groups)
        if isinstance(event, events.MoveClusterGroup):
            names = [name for name in names if groups[name] == fold(event.group)]
        elif not isinstance(event, events.NodeCrash | events.NodeJoin):
            own = [name for name in names if fold(name) == fold(event.resource)]
            # A failure also restarts the dependents. A request ends with its own resource.
            mates = [name for name in names if own and groups[name] == groups[own[0]]]
            names = own if is_request else mates
        if unseen := tuple(name for name in names if fold(name) not in seen):
            yield _Request(index, unseen)


def _observed_pending(lines: Sequence[TraceLine]) -> Iterator[int]:
    """Yield the indexes of the lines after which a resource is known to have been pending."""
    since: dict[str, int] = {}
    for index, line in enumerate(lines):
        event, seen = line.event, line.observed
        if isinstance(event, events.OnlineClusterResource | events.OfflineClusterResource):
            since[fold(event.resource)] = index
        for name, state in (*seen.states.items(), *seen.groups.items()) if seen else ():
            if state in _PENDING or state == "Pending":
                yield from range(since.get(fold(name), 0), index + 1)
            since[fold(name)] = index + 1


def _failed_restores(
    header: Header, lines: Sequence[TraceLine], rules: Rulebook
) -> Iterator[AssumptionRecord]:
    """Remove what blocks a restore, unless a later line has the event of a failed restore."""
    logged = [
        index
        for index, line in enumerate(lines)
        if line.observed
        and any(entry.id in _RESTORE_FAILED for entry in line.observed.logged or ())
    ]
    blocking = {
        index: event.node
        for index, line in enumerate(lines)
        if index > max(logged, default=-1) and (event := _blocking_event(line))
    }
    if not blocking:
        return
    # Closing a key that nobody opened changes nothing, and carries the observation.
    unblocked = [
        replace(line, event=events.RegCloseKey(blocking[index], "?"), returned=None)
        if index in blocking
        else line
        for index, line in enumerate(lines)
    ]
    violation = follower_for(header, rules).follow_all(unblocked).violation
    if violation is not None:
        yield AssumptionRecord(
            "failed restore",
            violation.line,
            f"a restore failed by line {violation.line}, because a key or container was open or "
            f"protected; {otherwise(violation)}",
            f"event {REGISTRY_RESTORE_FAILED} or {CRYPTO_RESTORE_FAILED} of the System log "
            f'("logged") up to line {violation.line}',
        )


def _blocking_event(line: TraceLine) -> events.Hindrance | None:
    match line.event:
        case (
            events.RegOpenKeyEx()
            | events.RegSetKeySecurity(writable=False)
            | events.CryptSetProvParam(writable=False)
        ):
            return line.event
        case _:
            return None
