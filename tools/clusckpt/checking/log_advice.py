"""Advice for a log that a header or a first line describes wrongly, and for an undecided one."""

import json
from collections.abc import Iterable, Iterator
from typing import Final

from clusckpt.checking.options import CheckOptions
from clusckpt.files.traces.digests import HOW_TO_SHOW, SHORT_DIGEST
from clusckpt.files.traces.trace_file import TraceFile
from clusckpt.oracle import Violation
from clusckpt.oracle.common import is_from_system
from clusckpt.reporting.seven_rules import SUBJECTS
from clusckpt_model.logs.cluster import OFFLINE, ONLINE, PARTLY_ONLINE, STOPPING
from clusckpt_model.names import fold
from clusckpt_model.placement import place_groups
from clusckpt_model.rules import Part
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Observation

_HAS_STARTED: Final = frozenset({ONLINE, STOPPING, PARTLY_ONLINE})

_APPLICATION_ALONE: Final = (
    "to decide, check the application's own lines alone, without the polls, the requests and the "
    "steps of the service"
)
_WITHOUT_STEPS: Final = (
    "to decide, check the log without the steps of the service, and with a poll of the state and "
    "the owner in place of each DllOnline and DllOffline"
)


def state_advice(trace: TraceFile, violation: Violation) -> list[str]:
    """Return advice if the violating line polls states that the header cannot lead to."""
    if is_from_system(trace.header):
        return []
    requested = set[str]()
    for line in trace.lines:
        if isinstance(line.event, events.OnlineClusterResource):
            requested.add(fold(line.event.resource))
        if line.number == violation.line:
            seen = line.observed or Observation()
            either = [*_either_dependency(trace, seen)] or [*_unclear_addresses(trace, violation)]
            return [*_online_at_first(trace, seen, requested), *either]
    return []


def _online_at_first(trace: TraceFile, seen: Observation, requested: set[str]) -> Iterator[str]:
    """Yield advice if resources are running, although no line has started any of their group."""
    resources = trace.header.cluster.resources
    started = {fold(entry.group) for entry in resources if fold(entry.name) in requested}
    labels = {fold(name): label for name, label in (seen.states | seen.groups).items()}
    running = [
        entry.name
        for entry in resources
        if fold(entry.group) not in started
        if labels.get(fold(entry.name), labels.get(fold(entry.group))) in _HAS_STARTED
    ]
    if running:
        call = {"call": "OnlineClusterResource", "resource": running[0], "returned": 0}
        others = ", and one like it for each other running resource" if len(running) > 1 else ""
        yield (
            f"a trace begins with every resource offline; if {running[0]} was already online, add "
            f"the line {json.dumps(call, ensure_ascii=False)} after the header{others}"
        )


def _either_dependency(trace: TraceFile, seen: Observation) -> Iterator[str]:
    """Yield advice if a resource has an offline dependency beside an online one."""
    states = {fold(name): state for name, state in seen.states.items()}
    for entry in trace.header.cluster.resources:
        providers = {states.get(fold(name)): name for name in entry.dependencies}
        if OFFLINE in providers and ONLINE in providers and states.get(fold(entry.name)) != OFFLINE:
            yield (
                f"{entry.name} needs all the dependencies that the header gives it; if it needs "
                f"only {providers[ONLINE]} or {providers[OFFLINE]}, as with an address in each "
                f"subnet, give it {_as_field((providers[ONLINE], providers[OFFLINE]))}"
            )


def _unclear_addresses(trace: TraceFile, violation: Violation) -> Iterator[str]:
    """Yield advice for the first group that "or" between its addresses would give more nodes."""
    if violation.rule in SUBJECTS:  # These rules are about data.
        return
    for group in place_groups(trace.header.cluster).values():
        addresses = [group.members[name] for name in sorted(group.addresses)]
        if group.unclear_addresses and not group.targets.known:
            yield (
                f"the header lets {addresses[0].group} run only where all its addresses can; if "
                "one is enough, give the resource that needs them "
                f"{_as_field(address.name for address in addresses)}"
            )
            return


def _as_field(alternatives: Iterable[str]) -> str:
    return f'"dependency_sets": {json.dumps([[*alternatives]], ensure_ascii=False)}'


def unlogged_edit_advice(
    trace: TraceFile, violation: Violation, options: CheckOptions
) -> list[str]:
    """Return the one cause of lost data that is no fault, and that a log cannot rule out."""
    is_log = not (is_from_system(trace.header) or trace.header.from_test)
    is_of_key = violation.mismatch is not None and violation.mismatch.part is Part.REGISTRY
    if is_log and is_of_key and not options.strict and trace.times().are_present:
        return ["an unlogged deletion, or an unlogged write of an old value, would look the same"]
    return []


def digest_advice(violations: Iterable[Violation]) -> list[str]:
    """Return how to see the data, if a violation shows a value that a logger has hidden."""
    texts = (text for violation in violations for text in (violation.got, *violation.allowed))
    if any(map(SHORT_DIGEST.search, texts)):
        return [f"a digest stands for a value that the logger has hidden; {HOW_TO_SHOW}"]
    return []


def undecided_advice(trace: TraceFile) -> list[str]:
    """Return advice on which lines to leave out, so that an undecided log is decided."""
    has_steps = has_polls = False
    for line in trace.lines:
        seen = line.observed
        has_steps |= line.event.traits.origin == "service"
        has_polls |= bool(seen and seen.is_poll)
    if trace.has(events.Started) and (has_polls or has_steps):
        return [_APPLICATION_ALONE]
    return [_WITHOUT_STEPS] if has_steps else []
