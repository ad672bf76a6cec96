"""For each choice that changes data, lists or states, a short history that tells it apart.

The reference model produces the results, once under the choice and once under the default. A plain
search over `step` then says which of the two traces a reading allows.
"""

from dataclasses import replace

from msgspec import structs

from clusckpt.files.traces.trace_line import status_number
from clusckpt.oracle.common import with_choice
from clusckpt.testkit.conformance.execution.observations import observation_request
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.systems.methods import event_of
from clusckpt.testkit.systems.model_view import StateView, observation_of
from clusckpt_model.initial import initial_state
from clusckpt_model.rules import rulebook
from clusckpt_model.steps import step
from clusckpt_model.steps.internal import internal_events
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.trace import Trace, TraceLine
from clusckpt_spec.readings import WINDOWS_OBSERVED, Product

ACME, BETA, BOX = "Software\\Acme", "Software\\Beta", "1\\\\Box"
_PARTS = ("states", "owners", "registry", "containers", "stored", "checkpoints")


def _write(key=ACME, value=5, node="N1"):
    return event_of("set_value", node, key, "Port", value)


def _add(text, kind="REGISTRY_CHECKPOINT", resource="A"):
    return events.ClusterResourceControl(resource, f"CLUSCTL_RESOURCE_ADD_{kind}", text)


ON, OFF, WAIT = event_of("online", "A"), event_of("offline", "A"), event_of("wait")
MOVE, FAIL = event_of("move", "G", "N2"), event_of("fail", "A")
REMOVE, DELETE = event_of("remove_checkpoint", "A", ACME), event_of("delete_resource", "A")
ADD_BOX = _add(BOX, "CRYPTO_CHECKPOINT")
BLOCK = events.RegSetKeySecurity("N2", ACME, writable=False)
B_ARRIVES = _add(ACME, resource="B"), ON, event_of("online", "B"), event_of("move", "H", "N1")

HISTORIES = {
    "A1 optional": (ON, _write(), WAIT, FAIL, ON),
    "A2 not-saved": (ON, _write(), OFF, ON),
    "A4 at-first-online": (_add(BETA), _write(BETA), ON, MOVE),
    "A4 on-change-only": (_add(BETA), _write(BETA), ON, MOVE),
    "A5 nothing-captured": (_add(BETA), _write(BETA), ON, MOVE),
    "A6 succeeds-empty": (_add("Software\\None"), ON, MOVE),
    "A7 stripped": (_add(f"\\{BETA}"), ON, _write(BETA), MOVE),
    "A8 normalised": (_add(f"{BETA}\\"), ON, _write(BETA), MOVE),
    "A9 case-sensitive": (_write(), _add(ACME.upper()), REMOVE, ON, MOVE),
    "A10 native-first-only": (_add(BETA, "REGISTRY_CHECKPOINT_32BIT"), _add(BETA), ON, MOVE),
    "A20 same-checkpoint": (
        ADD_BOX,
        _add("1\\Microsoft Strong Cryptographic Provider\\Box", "CRYPTO_CHECKPOINT"),
        ON,
        MOVE,
    ),
    "A22 refused": (_write(f"{ACME}\\Sub"), _add(f"{ACME}\\Sub"), ON, MOVE),
    "A23 refused": (_add(ACME, resource="B"), ON, MOVE),
    "A24 recaptured": (*B_ARRIVES, WAIT),
    "A25 fatal": (MOVE, BLOCK, ON),
    "A27 fatal": (events.LoseStoredCopy("A", ACME), ON),
    "A28 good-copy-kept": (BLOCK, ON, MOVE, _write(node="N2"), WAIT),
    "A29 like-online": (ON, FAIL, _write(), WAIT, ON),
    "A30 at-move": (MOVE, ON),
    "A31 eager": (ON, _write(), WAIT, MOVE),
    "A32 registry-removed": (ON, OFF, DELETE),
    "A33 kept-until-offline": (ON, REMOVE, OFF),
    "A36 registry-only": (ADD_BOX, event_of("back_up"), event_of("restore_backup", "N2"), ON),
    "A39 monitored": (ADD_BOX, ON, event_of("generate_keys", "N1", BOX, "new"), WAIT, FAIL, ON),
    "A41 listed-without-copy": (_add("Software\\None"), ON, MOVE),
    "A45 followed": (ON, event_of("delete_key", "N1", ACME), _write(), WAIT, MOVE),
    "exclude-keys": (ON, _write(f"{ACME}\\Sub"), MOVE),
    "ignore-subkeys": (ON, _write(f"{ACME}\\Sub"), MOVE),
    "most-checkpoints": (ADD_BOX, _add(BETA), ON, MOVE),
    "restore-same-node": (ON, OFF, _write(), ON),
}

_PRODUCTS = {
    "exclude-keys": Product(exclude_keys=(f"{ACME}\\Sub",)),
    "ignore-subkeys": Product(ignore_subkeys=(ACME,)),
    "most-checkpoints": Product(most_checkpoints=1),
    "restore-same-node": Product(restore_same_node=False),
}


def reading_with(setting):
    """Return the default reading with one other choice or field, as a file would give it."""
    if setting in _PRODUCTS:
        return replace(WINDOWS_OBSERVED, name="mine", product=_PRODUCTS[setting])
    name, choice = setting.split()
    reading = with_choice(WINDOWS_OBSERVED, AmbiguityID(name), choice)
    if name == "A4":
        reading = with_choice(reading, AmbiguityID.A5, "nothing-captured")
    return replace(reading, name="mine")


def _program(calls):
    roots = (RegistryCheckpoint(ACME),)
    resources = Resource("A", "G", registry_checkpoints=roots), Resource("B", "H")
    cluster = Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G", "N1"), Group("H", "N2")), resources)
    keys = ACME, BETA, "Software\\Wow6432Node\\Beta"
    registry = {node: {key: {"Port": node} for key in keys} for node in cluster.nodes}
    return Program(ResetParams(cluster, registry, {node: {BOX: node} for node in registry}), calls)


def _closure(states, rules):
    """Return some states, and all to which internal steps lead."""
    pending, reached = [*states], {*states}
    while pending:
        state = pending.pop()
        for event in internal_events(state, rules):
            pending += {after.state for after in step(state, event, rules)} - reached
            reached.update(pending)
    return reached


def _results(states, call, reading, asked):
    """Return the states after a call, by status and observation."""
    rules = rulebook(reading)
    found = {}
    for before in _closure(states, rules):
        for outcome in step(before, call, rules):
            for state in _closure([outcome.state], rules):
                result = outcome.status, observation_of(StateView(state), asked, reading)
                found.setdefault(repr(result), (*result, set()))[-1].add(state)
    return found.values()


def traces(calls, reading):
    """Return every trace of some calls in which no line shows a resource as pending."""
    program = _program(calls)
    asked = observation_request(program, _PARTS)
    runs = [((), {initial_state(program.header)})]
    for number, call in enumerate(calls, 2):
        runs = [
            ((*lines, TraceLine(number, call, _status(status), seen)), after)
            for lines, states in runs
            for status, seen, after in _results(states, call, reading, asked)
            if _status(status) != 997 and "Pending" not in "".join(seen.states.values())
        ]
    return {repr(lines): Trace(program.header, lines) for lines, _ in runs}


def _status(status):
    """Any error number stands for a failure whose status no source gives."""
    return 87 if status.name == "UNSPECIFIED_FAILURE" else status_number(status.name)


def timed(trace):
    """Return a trace with times, and with the lines of an application for resource A."""
    lines, node = [], None
    for line in trace.lines:
        at, seen = 2 * line.number, line.observed
        lines.append(structs.replace(line, at=at, done=at + 0.9))
        now = seen.owners["G"] if seen.states.get("A") == "Online" else None
        is_orderly = line.event != FAIL
        if node and node != now and is_orderly:
            lines.append(TraceLine(0, events.Stopped("A", node), at=at + 0.3))
        if now and (node != now or not is_orderly):
            lines.append(TraceLine(0, events.Started("A", now), at=at + 0.6))
        node = now
    numbered = (structs.replace(line, number=n) for n, line in enumerate(lines, 2))
    return Trace(trace.header, tuple(numbered))
