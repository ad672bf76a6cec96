"""A short program for each way in which the model refuses a request.

Each makes the registries, the stored copy and a backup all differ, and makes the call. A start and
a restore of the backup then show that nothing was lost, also without a view of the stored copies.
Only then comes a new change, whose capture could have repaired a damaged copy. It shows that the
system still captures. A restart can cure that fault, so a running resource gets a second program
with the change first.
"""

from collections.abc import Collection, Iterator
from functools import lru_cache
from typing import Final, NamedTuple

from msgspec.structs import replace

from clusckpt.testkit.conformance.execution.error_paths import SUCCESSES
from clusckpt.testkit.conformance.generators.program_builder import ProgramBuilder, operations_with
from clusckpt.testkit.conformance.generators.situations import (
    FULL_QUORUM,
    Request,
    Situation,
    requests,
    situations,
)
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.systems.methods import ALL_OPERATIONS
from clusckpt_model.initial import initial_state
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_model.settling import settle, text_of_effect
from clusckpt_model.state import ClusterState
from clusckpt_model.steps import Outcome, step
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.events import AnyEvent

_STATES: Final = ("offline", "online", "failed")
"""The states of the resource. Only when it is not online can its owner differ from its copy."""


class Case(NamedTuple):
    """A request in a situation, with the resource in one of `_STATES`."""

    request: Request
    situation: Situation
    state: str

    @property
    def name(self) -> str:
        """The name in a report, such as "delete, while offline, on a full quorum"."""
        return ", ".join(
            filter(None, (self.request.name, f"while {self.state}", self.situation.name))
        )


def refusal_programs(
    start: ResetParams, calls: Collection[type[AnyEvent]], *, shows_copies: bool = False
) -> Iterator[Program]:
    """Yield the programs of each case that a system has the calls for.

    With `shows_copies`, the system's stored copies can be observed.
    """
    operations = operations_with(calls)
    for request in requests():
        if type(request.call) not in calls:
            continue
        for case in refused_cases(start, request):
            if _needed_calls(case) <= {*calls}:
                yield from _programs(start, case, operations, shows_copies=shows_copies)


def _programs(
    start: ResetParams, case: Case, operations: Collection[str], *, shows_copies: bool
) -> Iterator[Program]:
    program = _after_the_call(start, case, operations)
    if _show_the_data(program, case):
        program.show_capture(shows_copies=shows_copies)
    yield Program(program.start, tuple(program.calls), case.name)
    was_online = case.state == "online"
    is_online = was_online and state_before(start, case).resource_state("R1") == "Online"
    if is_online or case.state == "failed":  # A failed resource may have restarted.
        program = _after_the_call(start, case, operations)
        program.show_capture(shows_copies=shows_copies)
        yield Program(program.start, tuple(program.calls), f"{case.name}, then a change")


def refused_cases(start: ResetParams, request: Request) -> Iterator[Case]:
    """Yield the cases in which a state or a situation gives the model a new reason to refuse."""
    ordinary, *others = situations(start.cluster)
    accepting = []
    known = {frozenset[Status]()}
    for state in _STATES:
        case = Case(request, ordinary, state)
        statuses = _statuses(start, case)
        # An error path can depend on whether the resource runs, though the model's does not.
        is_about_running = state == "online" and isinstance(
            request.call, events.CreateClusterResource
        )
        if statuses <= SUCCESSES:
            accepting.append(state)
        elif statuses not in known or is_about_running:
            known.add(statuses)
            yield case
    effective = [state for state in accepting if _has_effect(start, Case(request, ordinary, state))]
    if isinstance(request.call, events.MoveClusterGroup):  # It moves data only if that is in use.
        effective = effective[1:]
    for state in effective[:1]:
        yield from _refusing_situations(start, request, state, others)


def _refusing_situations(
    start: ResetParams, request: Request, state: str, others: list[Situation]
) -> Iterator[Case]:
    failures = {"": frozenset[Status]()}
    for situation in others:
        is_full = situation.name == FULL_QUORUM
        if request.is_variant and not is_full:
            continue
        deletes = any(call.traits.can_change("resources") for call in situation.calls)
        case = Case(request, situation, "offline" if deletes else state)
        failures[situation.name] = _statuses(start, case) - SUCCESSES
        if is_full or failures[situation.name] - failures[situation.extends]:
            yield case


def _statuses(start: ResetParams, case: Case) -> frozenset[Status]:
    outcomes = step(state_before(start, case), case.request.call)
    return frozenset(outcome.status for outcome in outcomes)


def _has_effect(start: ResetParams, case: Case) -> bool:
    state = state_before(start, case)
    return any(outcome.state != state for outcome in step(state, case.request.call))


def state_before(start: ResetParams, case: Case) -> ClusterState:
    """Return a state of the model in which the call of a case is made."""
    program = _before_the_call(start, case, ALL_OPERATIONS)
    state = initial_state(Program(program.start, ()).header)
    for call in program.calls:
        state = _state_after(state, call)
    return state


@lru_cache(maxsize=128)  # Most cases begin alike.
def _state_after(state: ClusterState, call: AnyEvent) -> ClusterState:
    outcome = _some_outcome(state, call)
    if outcome is None:
        return state
    return settle(outcome, call, MSCS_PAGE_RULES, _some_outcome, recovers=False)[0]


def _some_outcome(state: ClusterState, call: AnyEvent) -> Outcome | None:
    outcomes = step(state, call)
    completed = [outcome for outcome in outcomes if outcome.is_completed]
    return min(completed or outcomes, key=text_of_effect, default=None)


def _needed_calls(case: Case) -> set[type[AnyEvent]]:
    request = case.request
    calls = (*request.before, *case.situation.calls, request.call)
    needed = {
        events.RegSetValueEx,
        events.OnlineClusterResource,
        events.OfflineClusterResource,
        *map(type, calls),
    }
    if case.state == "failed":
        needed.add(events.FailClusterResource)
    if events.NodeCrash in needed or events.QuorumChange("lost") in calls:
        needed.add(events.NodeJoin)
    return needed


def _before_the_call(start: ResetParams, case: Case, operations: Collection[str]) -> ProgramBuilder:
    program = ProgramBuilder(replace(start, cluster=case.situation.cluster), operations, None)
    registry = {**start.registry, "N2": {program.root: {"old": 1}}}
    program.start = replace(program.start, registry=registry)
    if case.request.backup:
        program.back_up(case.request.backup)
    program.change_online(deletes=True)
    if case.state != "online":
        program.call("offline" if case.state == "offline" else "fail", program.name)
        program.edit()
    if case.state == "failed":  # It may have restarted.
        program.call("wait")
    program.calls += (*case.request.before, *case.situation.calls)
    return program


def _after_the_call(start: ResetParams, case: Case, operations: Collection[str]) -> ProgramBuilder:
    """Return a program that makes the call, and then ends the situation."""
    request = case.request
    program = _before_the_call(start, case, operations)
    program.calls.append(request.call)
    nodes = program.start.cluster.nodes
    if any(isinstance(call, events.QuorumChange) for call in case.situation.calls):
        program.calls.append(events.QuorumChange("online"))
    if any(call.traits.can_change("nodes") for call in (*case.situation.calls, request.call)):
        program.join_all(nodes)
    if getattr(request.call, "node", program.owner) != program.owner:
        # The refusal may have left the group offline or elsewhere, which not every adapter shows.
        program.call("move", program.group, program.owner)
        program.call("online", program.name)
    return program


def _show_the_data(program: ProgramBuilder, case: Case) -> bool:
    """Show the stored copy and the backup, and return whether the resource then exists."""
    request = case.request
    program.calls += request.after
    # Prefer a crash, because the save at an orderly stop would repair a damaged copy.
    fails_over = case.state != "offline" and program.can_fail_over
    if fails_over:
        program.call("crash", program.owner)
    elif case.state == "online":
        program.call("offline", program.name)
        program.edit()
    exists = events.DeleteClusterResource(program.name) not in case.situation.calls
    if exists:
        program.call("online", program.name)
    program.call("join", program.owner)
    if request.backup and program.can_call("back_up") and program.can_call("restore_backup"):
        program.restore(path=request.backup)
        program.call("online", program.name)
        return True
    if fails_over:  # With more than two nodes, only this says where the group is.
        program.move()
    return exists
