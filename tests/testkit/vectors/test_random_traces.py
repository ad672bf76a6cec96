"""Vectors derived from random traces, with every event type and every kind of observation."""

from functools import cache
from random import Random
from typing import Any, get_args

import msgspec
import pytest

from clusckpt.oracle import VerdictKind, replay
from clusckpt.oracle.minimization.minimize import minimize_trace
from clusckpt.oracle.minimization.trials import keep_results, result_paths
from clusckpt.oracle.verdict import Slice
from clusckpt.testkit.vectors.exploration import Explorer, Model
from clusckpt.testkit.vectors.from_trace import NoVector, regression_vector
from clusckpt_model.rules import MSCS_PAGE_RULES as RULES
from clusckpt_spec.formats.adapter import ObserveParams
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import AnyEvent, OnlineClusterResource, TraceOnly
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation, Trace, TraceLine
from clusckpt_spec.formats.vectors import Start
from tests.support.model.drive import ADD, DELETE
from tests.support.testkit.vectors.samples import header, lines

ROOT, SUBKEY, CONTAINER, NODES = "Software\\A", "Software\\A\\B", "1\\\\K", ("N1", "N2")
VALUES = (1, 2, "x", "", {"type": "REG_BINARY", "hex": "00"})
RESOURCE = Resource(
    "R", "G", registry_checkpoints=(RegistryCheckpoint(ROOT),), crypto_checkpoints=(CONTAINER,)
)
HEADER = Header(
    TRACE_FORMAT,
    Cluster(CLUSTER_FORMAT, NODES, (Group("G", "N1"),), (RESOURCE,)),
    registry={"N1": {ROOT: {"v": 1, "w": "text"}}},
    containers={"N1": {CONTAINER: "k1"}},
)
NAMED = {ROOT: ("v", "w"), SUBKEY: ()}
WATCH = ObserveParams(
    states=("R",),
    owners=("G",),
    groups=("G",),
    registry=dict.fromkeys(NODES, NAMED),
    containers=dict.fromkeys(NODES, (CONTAINER,)),
    stored={"R": {ROOT: NAMED}},
    backup_files=("backup",),
)
ARGUMENTS: dict[str, tuple[object, ...]] = {
    "node": NODES,
    "key": (ROOT, SUBKEY),
    "name": ("v", "w"),
    "value": VALUES,
    "container": (CONTAINER,),
    "keys": ("k1", "k2"),
    "writable": (True, False),
    "resource": ("R",),
    "group": ("G",),
    "code": (ADD, DELETE),
    "input": (ROOT, SUBKEY),
    "path": ("backup",),
    "quorum": ("online", "full", "lost"),
    "checkpoint": (ROOT,),
}
WRONG: dict[str, tuple[object, ...]] = {
    "states": ("Online", "Offline", "Failed"),
    "groups": ("Online", "Offline", "Failed"),
    "owners": NODES,
    "containers": (None, "other"),
    "backup_files": ([], ["other"]),
}
EVENT_TYPES = [kind for kind in get_args(AnyEvent) if kind not in get_args(TraceOnly)]


@cache
def _explorer() -> Explorer:
    return Explorer(Model(RULES), Start(HEADER.cluster, WATCH, HEADER.registry, HEADER.containers))


def _event(random: Random, kind: Any) -> AnyEvent:
    fields = {
        name: random.choice(ARGUMENTS[name]) for name in kind.__struct_fields__ if name in ARGUMENTS
    }
    event: AnyEvent = msgspec.convert({"call": kind.__name__, **fields}, AnyEvent)
    return event


def _with_wrong_result(random: Random, line: TraceLine) -> TraceLine:
    seen = msgspec.to_builtins(line.observed)
    field, *names = random.choice(list(result_paths(line)))
    place, last = seen, field
    for name in names:
        place, last = place[last], name
    is_value = len(names) == {"registry": 3, "stored": 4}.get(field)
    place[last] = random.choice(WRONG.get(field, (None, *VALUES) if is_value else (None, {})))
    return msgspec.structs.replace(line, observed=msgspec.convert(seen, Observation))


def _random_trace(random: Random, kind: type) -> Trace:
    """Return a run of the model with an event of this type, and one result changed at the end."""
    events = [_event(random, other) for other in (kind, *random.choices(EVENT_TYPES, k=3))]
    random.shuffle(events)
    states, found = _explorer().initial, list[TraceLine]()
    for number, event in enumerate([OnlineClusterResource("R"), *events], start=2):
        if results := _explorer().results(states, event):
            visible = random.choice(sorted(results, key=lambda result: result.observed))
            states = results[visible].states
            seen = msgspec.json.decode(visible.observed, type=Observation)
            line = TraceLine(number, event, None, seen)
            first, *others = result_paths(line)
            found.append(keep_results(line, [first, *(p for p in others if random.random() < 0.8)]))
        elif isinstance(event, kind) and random.random() < 0.3:
            return Trace(
                HEADER, (*found, TraceLine(number, event))
            )  # It ends in an impossible event.
    return Trace(HEADER, (*found[:-1], _with_wrong_result(random, found[-1])))


def _assert_vector_is_right(found: Slice) -> None:
    if found.violation.got.endswith(" happened"):
        with pytest.raises(NoVector):
            regression_vector(found, RULES, "random")
        return
    file = regression_vector(found, RULES, "random")
    (case,) = file.cases
    last = case.steps[-1]
    for result, kind in (
        (last.allowed[last.chosen], VerdictKind.CONFORMS),
        (last.forbidden[0], VerdictKind.VIOLATES),
    ):
        assert replay(header(file, case), lines(file, case.steps, result), RULES).kind is kind


@pytest.mark.long(keep=["RestoreCheckpoint"])
@pytest.mark.parametrize("kind", EVENT_TYPES, ids=lambda kind: kind.__name__)
def test_a_violating_trace_and_its_slice_give_correct_vectors(kind: type) -> None:
    """The oracle accepts the vector's chosen result and rejects its near miss."""
    random, checked = Random(kind.__name__), 0  # noqa: S311 - the same traces in every run
    while checked < 3:
        trace = _random_trace(random, kind)
        if violation := replay(trace.header, trace.lines, RULES).violation:
            checked += 1
            assert violation.line == trace.lines[-1].number
            numbers = tuple(line.number for line in trace.lines)
            _assert_vector_is_right(Slice(trace, numbers, violation, 0, is_shortest=False))
            _assert_vector_is_right(minimize_trace(trace.header, trace.lines, RULES, violation))
