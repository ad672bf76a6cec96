"""The reference model with bugs on its error paths, and the programs that must find them."""

from dataclasses import replace
from functools import cache

from msgspec import structs
from rpds import HashTrieMap

from clusckpt.files.traces.trace_line import CALLS
from clusckpt.oracle import PRODUCT_READINGS
from clusckpt.testkit.conformance.generators.clusters import walk_cluster
from clusckpt.testkit.conformance.generators.generations import generation_programs
from clusckpt.testkit.conformance.generators.refusals import refusal_programs
from clusckpt.testkit.conformance.suites.session import Session
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_model.settling import text_of_effect
from clusckpt_model.state import Quorum
from clusckpt_model.steps import step
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.readings import WINDOWS_OBSERVED

ROOT = "Software\\App"
START = ResetParams(
    walk_cluster((("R1", "G1", (ROOT,)),), ("N1", "N2"), "N1", "x64"), {"N1": {ROOT: {"v": 1}}}
)


@cache
def programs():
    """Return the programs of a system with every call, by case."""
    calls = {*CALLS.values()}
    every = *generation_programs(START, calls, is_class=False), *refusal_programs(START, calls)
    return {program.case: program for program in every}


def session_on(system, observes=("registry", "containers")):
    """Return a session as a default run has it. By default, no state or stored copy is shown."""
    capabilities = structs.replace(system.initialize(), observes=observes)
    return Session(system, capabilities, PRODUCT_READINGS, own_choices=True)


def is_refusal(outcome):
    return outcome.status not in {Status.ERROR_SUCCESS, Status.ERROR_IO_PENDING}


class Refusing(ModelSystem):
    """Refuses whatever it may. A refusal of `request` leaves the state that `bug` returns."""

    def __init__(self, request=None, bug=None, seed=0):
        """Use a reading that saves at a stop, which can hide a damaged copy."""
        super().__init__(WINDOWS_OBSERVED, seed=seed, behaviour=self._step)
        self._request = request
        self._bug = bug
        self.has_changed_data = False

    def _step(self, state, event, rules):
        outcomes = step(state, event, rules)
        refusals = frozenset(filter(is_refusal, outcomes))
        if not (refusals and event == self._request):
            return refusals or outcomes
        wrong = self._bug(state, event)
        self.has_changed_data |= wrong != state
        return frozenset(replace(outcome, state=wrong) for outcome in refusals)


def clears(state, event):
    """Clean up what the call was about."""
    if hasattr(event, "path"):
        return replace(state, backups=HashTrieMap())
    return replace(state, copies=HashTrieMap())


def takes_effect(state, event):
    """Give the data the effect that the call would have had without the obstacle."""
    after = replace(state, quorum=Quorum.ONLINE)
    for call in (*map(events.NodeJoin, state.nodes), *_forced(event)):
        after = completed(after, call)
    for name, node in after.nodes.items():
        state = state.with_registry(name, node.registry)
    if isinstance(event, events.ClusterResourceControl):
        state = replace(state, resources=after.resources)
    # Nothing restores a backup whose creation was refused.
    backups = HashTrieMap({path: after.backups[path] for path in state.backups})
    return replace(state, copies=after.copies, backups=backups)


def _forced(event):
    match event:
        case events.DeleteClusterResource() | events.CreateClusterResource():
            name = event.resource
            return events.OfflineClusterResource(name), events.DeleteClusterResource(name), event
        case events.RestoreClusterDatabase():
            return (structs.replace(event, force=True),)
        case events.ClusterResourceControl():
            code = "CLUSCTL_RESOURCE_DELETE_" + event.code.split("_")[3] + "_CHECKPOINT"
            return structs.replace(event, code=code, access="All"), event
        case _:
            return (event,)


def completed(state, event):
    """Return the state after a successful call, or the same state if it cannot succeed."""
    outcomes = [outcome for outcome in step(state, event) if outcome.is_completed]
    return min(outcomes, key=text_of_effect).state if outcomes else state


class TwoGenerations(ModelSystem):
    """Has one of three bugs that need an older generation of the data."""

    def __init__(self, bug):
        """Plant the bug."""
        super().__init__(WINDOWS_OBSERVED, behaviour=self._step)
        self._bug = bug
        self._before = {}  # the state before the latest call of each kind, or on each node
        self._path = None

    def _step(self, state, event, rules):
        match self._bug, event:
            case _, events.BackupClusterDatabase():
                self._before["backup"] = state
                self._path = event.path
            case _, events.NodeCrash():
                self._before[event.node] = state
            case "ignores the path", events.RestoreClusterDatabase():
                event = structs.replace(event, path=self._path)
            case "a deletion ages the backup", events.DeleteClusterResource():
                state = replace(state, backups=self._before["backup"].backups)
            case "forms with old copies", events.NodeJoin() if not state.is_served:
                state = replace(state, copies=self._before[event.node].copies)
        return step(state, event, rules)
