"""Convert a slice of a violating trace into a vector file with one regression case."""

from collections.abc import Iterator
from typing import Any, Final

import msgspec

from clusckpt.files.traces.trace_line import status_number
from clusckpt.oracle.minimization import RETURNED, ResultPath, result_paths
from clusckpt.oracle.verdict import Slice
from clusckpt.testkit.vectors.cases import GeneratedCase, Returned, case_id, statuses
from clusckpt.testkit.vectors.exploration import (
    Explorer,
    Model,
    States,
    TooManyStates,
    VisibleResult,
)
from clusckpt.testkit.vectors.files import serialize_topic
from clusckpt.testkit.vectors.paths import PathStep, states_observed_as
from clusckpt.testkit.vectors.script import PlannedEvent, Script, Topic
from clusckpt_model.names import fold
from clusckpt_model.registry import value_of
from clusckpt_model.rules import Rulebook
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.adapter import NamedValues, ObserveParams
from clusckpt_spec.formats.events import RegDeleteValue, RegSetValueEx, TraceOnly
from clusckpt_spec.formats.trace import Observation, ObservedTree, Trace, TraceLine
from clusckpt_spec.formats.values import WrittenValue
from clusckpt_spec.formats.vectors import NearMiss, Start, VectorFile

_VALUE_PATH_LENGTH = {"registry": 4, "stored": 5}

_LEFT_OUT = {"returned", "output", "bytes_returned", "logged", "backup_files"}
"""The parts of a line that are not cluster state, or that it may record incompletely."""


def agrees(line: TraceLine, whole: Observation) -> bool:
    """Return whether a line's observed states and data match a complete observation.

    >>> from clusckpt_spec.formats.events import NodeCrash
    >>> line = TraceLine(2, NodeCrash("N1"), observed=Observation({"A": "Failed"}))
    >>> agrees(line, Observation({"A": "Failed", "B": "Online"})), agrees(line, Observation())
    (True, False)
    """
    if line.observed is None:
        return True
    seen = msgspec.to_builtins(line.observed)
    there = msgspec.to_builtins(whole)
    looked = [part for part in result_paths(line) if part[0] not in _LEFT_OUT]
    return all(_same(part, seen, there) for part in looked)


def _same(part: ResultPath, seen: Any, there: Any) -> bool:  # noqa: ANN401 - any JSON
    for name in part:
        if not isinstance(there, dict) or name not in there:
            return False
        seen = seen[name]
        there = there[name]
    if _is_registry_value(part):
        return _value(part[-1], seen) == _value(part[-1], there)
    if isinstance(seen, dict):  # An empty listing shows only that the key or the copy exists.
        return there is not None
    if isinstance(seen, list | tuple):
        return sorted(map(fold, seen)) == sorted(map(fold, there))
    return fold(seen) == fold(there) if part[0] == "owners" else bool(seen == there)


def _is_registry_value(part: ResultPath) -> bool:
    """Return whether a result is one value, as opposed to a key, a tree or a stored copy."""
    return len(part) == _VALUE_PATH_LENGTH.get(part[0])


def _value(name: str, written: Any) -> object:  # noqa: ANN401 - any JSON
    return None if written is None else value_of(name, msgspec.convert(written, type=WrittenValue))


def watched(trace: Trace) -> ObserveParams:
    """Return what to observe at each step: the slice's items, and all states, owners and roots."""
    cluster = trace.header.cluster
    seen = [line.observed for line in trace.lines if line.observed is not None]
    names = tuple(resource.name for resource in cluster.resources)
    groups = tuple(group.name for group in cluster.groups)
    named = _named(trace)
    registry = {node: dict(named) for node in cluster.nodes} if named else {}
    containers: dict[str, tuple[str, ...]] = {}
    stored: dict[str, dict[str, NamedValues]] = {}
    for observation in seen:
        for node, tree in observation.registry.items():
            registry[node] = _with(registry.get(node, {}), tree)
        for node, held in observation.containers.items():
            containers[node] = tuple(dict.fromkeys((*containers.get(node, ()), *held)))
        for resource, roots in observation.stored.items():
            copies = stored.setdefault(resource, {})
            for root, copy in roots.items():
                copies[root] = _with(copies.get(root, {}), copy or {})
    return ObserveParams(
        states=_all(names, (name for observation in seen for name in observation.states)),
        owners=_all(groups, (name for observation in seen for name in observation.owners)),
        groups=_all((), (name for observation in seen for name in observation.groups)),
        checkpoints=_all(names, (name for observation in seen for name in observation.checkpoints)),
        registry=registry,
        containers=containers,
        stored=stored,
        backup_files=_all((), (path for observation in seen for path in observation.backup_files)),
        logged=any(part[0] == "logged" for line in trace.lines for part in result_paths(line)),
    )


def _named(trace: Trace) -> NamedValues:
    """Return the keys and value names in the initial registries and in the writes."""
    found: dict[str, tuple[str, ...]] = {}
    for tree in trace.header.registry.values():
        found = _with(found, {key: dict(held) for key, held in tree.items()})
    for line in trace.lines:
        event = line.event
        if isinstance(event, RegSetValueEx | RegDeleteValue) and event.view == "native":
            found = _with(found, {event.key: {event.name: None}})
    return found


def _with(known: NamedValues, tree: ObservedTree) -> NamedValues:
    """Return `known` extended by the keys and value names of a tree."""
    found = dict(known)
    for key, held in tree.items():
        found[key] = tuple(dict.fromkeys((*found.get(key, ()), *(held or {}))))
    return found


def _all(first: tuple[str, ...], further: Iterator[str]) -> tuple[str, ...]:
    return tuple(dict.fromkeys((*first, *further)))


START: Final = "slice"
MAX_PATHS: Final = 200
"""The maximum number of paths through a slice to try."""


class NoVector(ValueError):
    """The slice cannot be expressed as a test vector. The message gives the reason."""


def regression_vector(found: Slice, rules: Rulebook, name: str) -> VectorFile:
    """Return a vector with all allowed results, and the violating result as a near miss.

    Args:
        found: the slice.
        rules: the rulebook of the reading that finds its violation.
        name: the name of the vector file.

    Raises:
        NoVector: if the last event is impossible, or there are too many possible states.
    """
    if any(isinstance(line.event, TraceOnly) for line in found.trace.lines):
        message = (
            "no vector: an adapter is never sent Observe, Alive or Died; use the slice as the test"
        )
        raise NoVector(message)
    header = found.trace.header
    start = Start(header.cluster, watched(found.trace), header.registry, header.containers)
    steps = _first_path(found.trace.lines, Explorer(Model(rules, is_noted=True), start))
    title = header.title or f"a slice of {name}"
    script = Script(title, START, tuple(path_step.planned for path_step in steps))
    topic = Topic(name, title, frozenset(), (), {START: start}, (script,))
    generated = GeneratedCase(
        case_id(name, start, steps), script, (rules.reading.name,), steps, (), ()
    )
    file = msgspec.json.decode(serialize_topic(topic, [generated]).content, type=VectorFile)
    return _with_near_miss(file, found, steps[-1])


def _first_path(lines: tuple[TraceLine, ...], explorer: Explorer) -> tuple[PathStep, ...]:
    """Return the first path that matches every observation before the last line."""
    paths = _paths(lines, explorer, explorer.initial)
    for _, steps in zip(range(MAX_PATHS), paths, strict=False):
        if steps:
            return steps
    message = (
        "no vector: a test vector needs possible events, at most 600 candidate states, and one "
        "run that matches all earlier observations; use the slice as the test instead"
    )
    raise NoVector(message)


def _paths(
    lines: tuple[TraceLine, ...], explorer: Explorer, states: States
) -> Iterator[tuple[PathStep, ...]]:
    """Yield the paths through the events, and an empty tuple for each dead end."""
    line, *rest = lines
    try:
        results = explorer.results(states, line.event)
    except TooManyStates:
        results = {}
    fitting = [
        visible
        for visible in results
        if not rest or _fits(line, visible, results[visible].returned)
    ]
    if not fitting:
        yield ()
    for chosen in sorted(
        fitting, key=lambda visible: (not results[visible].settled, _order(visible))
    ):
        path_step = PathStep(PlannedEvent(line.event), results, chosen)
        if not rest:
            yield (path_step,)
            continue
        further = states_observed_as(results, chosen.observed)
        for steps in _paths(tuple(rest), explorer, further):
            yield (path_step, *steps) if steps else ()


def _fits(line: TraceLine, visible: VisibleResult, returned: frozenset[Status]) -> bool:
    if line.returned is not None:
        number = status_number(line.returned)
        if not any(status.satisfied_by(number) for status in returned):
            return False
    return agrees(line, msgspec.json.decode(visible.observed, type=Observation))


def _order(visible: VisibleResult) -> tuple[bytes, str]:
    return visible.observed, repr((visible.listed, visible.sizes))


def _with_near_miss(file: VectorFile, found: Slice, path_step: PathStep) -> VectorFile:
    """Add the last line's result to the final step of the file, as a forbidden result."""
    case = file.cases[0]
    line = found.trace.lines[-1]
    step = case.steps[-1]
    right = step.allowed[step.chosen]
    seen = _patched(file.observations[right.observed], line)
    returned: tuple[Returned, ...] = statuses(path_step.results[path_step.chosen].returned)
    if line.returned is not None:
        returned = (status_number(line.returned),)
    if any(
        file.observations[result.observed] == seen and not {*returned}.isdisjoint(result.returned)
        for result in step.allowed
    ):
        message = "no vector: a test vector cannot express the last observation"
        raise NoVector(message)
    rule = found.violation.as_found.rule.value
    miss = NearMiss(returned, len(file.observations), rule, f"line {found.lines[-1]}")
    last = msgspec.structs.replace(step, forbidden=(miss,))
    rules = tuple(dict.fromkeys((*case.rules, rule)))
    case = msgspec.structs.replace(case, steps=(*case.steps[:-1], last), rules=rules)
    return msgspec.structs.replace(file, observations=(*file.observations, seen), cases=(case,))


def _patched(right: Observation, line: TraceLine) -> Observation:
    """Return an allowed observation, overwritten with everything that a line observed."""
    whole = msgspec.to_builtins(right)
    seen = {} if line.observed is None else msgspec.to_builtins(line.observed)
    for part in result_paths(line):
        if part == RETURNED or part[0] in {"output", "bytes_returned"}:
            continue
        place = whole
        held = seen
        for name in part[:-1]:
            if not isinstance(place.get(name), dict):
                place[name] = {}
            place = place[name]
            held = held[name]
        before = place.get(part[-1])
        now = held[part[-1]]
        if now != {} or before is None:  # An empty listing does not contradict a fuller one.
            place[part[-1]] = now
    return msgspec.convert(whole, Observation)
