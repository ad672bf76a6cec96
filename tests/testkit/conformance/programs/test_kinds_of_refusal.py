"""A default run reaches every kind of refusal that the model has, or the reason is listed here.

A kind is a statement that names a failing status, in a module that handles cluster requests.
"""

import ast
import inspect
from collections import Counter
from importlib import import_module
from pathlib import Path
from traceback import walk_stack

from clusckpt.files.traces.trace_line import CALLS
from clusckpt.testkit.conformance.generators.refusals import refused_cases, state_before
from clusckpt.testkit.conformance.generators.situations import FULL_QUORUM, requests
from clusckpt_model import steps
from clusckpt_model.steps import Outcome, step
from tests.support.testkit.conformance.error_paths import START, programs

NOT_REQUESTS = {"internal.py", "registry_writes.py"}
PENDING = "a call finishes before it returns, so no resource is pending"
NO_GROUP = "a trace cannot name a group that does not exist"
FAILED_START = "a start whose restore fails was not refused; the walks with blocked keys test it"
NO_EFFECT = "no document gives this code an effect"
SINCE_2008 = "a system with this choice (A43) refuses the call in every program"
NOT_REACHED = {
    "_add_root UNSPECIFIED_FAILURE 2": "a duplicate and a missing key each have their own case",
    "_offline_outcomes UNSPECIFIED_FAILURE 1": PENDING,
    "_online_outcomes UNSPECIFIED_FAILURE 2": FAILED_START,
    "_online_statuses UNSPECIFIED_FAILURE 1": FAILED_START,
    "_start_members UNSPECIFIED_FAILURE 1": FAILED_START,
    "add_crypto_extended ERROR_MORE_DATA 1": NO_EFFECT,
    "add_crypto_extended UNSPECIFIED_FAILURE 1": NO_EFFECT,
    "back_up ERROR_CALL_NOT_IMPLEMENTED 1": SINCE_2008,
    "back_up ERROR_DIRECTORY 1": "a run may write only to the backup folder and two subfolders",
    "bring_online ERROR_INVALID_STATE 1": PENDING,
    "create_resource ERROR_GROUP_NOT_FOUND 1": NO_GROUP,
    "delete_registry UNSPECIFIED_FAILURE 2": "only an open choice (A11) refuses this",
    "delete_resource UNSPECIFIED_FAILURE 1": PENDING,
    "get_of_type UNSPECIFIED_FAILURE 1": NO_EFFECT,
    "move_group ERROR_GROUP_NOT_FOUND 1": NO_GROUP,
    "restore_backup ERROR_CALL_NOT_IMPLEMENTED 1": SINCE_2008,
    "take_offline ERROR_INVALID_STATE 1": PENDING,
}
"""By function, status, and the number of that status within the function."""

CHOSEN_EARLIER = {
    "_duplicate_container_status ERROR_ALREADY_EXISTS 1": "add a container twice",
    "_duplicate_container_status UNSPECIFIED_FAILURE 1": "add a container twice",
    "add_crypto NTE_BAD_KEY 1": "add keys that cannot be exported",
    "add_crypto NTE_BAD_KEYSET 1": "add a missing container",
    "delete_crypto ERROR_FILE_NOT_FOUND 1": "remove an unknown container",
    "delete_crypto UNSPECIFIED_FAILURE 2": "remove an unknown container",
}
"""These statements only choose a status, so no stack shows them. Each has this request."""


def kinds_in_the_model():
    """Yield each kind with its file, its lines and its status."""
    for path in Path(steps.__file__).parent.rglob("*.py"):
        module = ast.parse(path.read_text(encoding="utf-8"))
        functions = [node for node in module.body if isinstance(node, ast.FunctionDef)]
        for function in [] if path.name in NOT_REQUESTS else functions:
            numbers = Counter()
            for statement, status in sorted(failures_in(function), key=lambda pair: pair[0].lineno):
                numbers[status] += 1
                lines = range(statement.lineno, statement.end_lineno + 1)
                yield f"{function.name} {status} {numbers[status]}", str(path), lines, status


def failures_in(node, statement=None):
    for child in ast.iter_child_nodes(node):
        if isinstance(child, ast.Attribute) and getattr(child.value, "id", "") == "Status":
            if child.attr not in {"ERROR_SUCCESS", "ERROR_IO_PENDING"}:
                yield statement, child.attr
        elif not isinstance(child, ast.Compare):
            yield from failures_in(child, child if isinstance(child, ast.stmt) else statement)


def test_every_kind_is_reached_or_listed(monkeypatch):
    cases = [case for request in requests() for case in refused_cases(START, request)]
    states = [state_before(START, case) for case in cases]
    places = {}

    def recorded(*fields):
        outcome = Outcome(*fields)
        places.setdefault(outcome, set()).update(
            (frame.f_code.co_filename, line, outcome.status.name)
            for frame, line in walk_stack(inspect.currentframe())
        )
        return outcome

    monkeypatch.setattr(import_module("clusckpt_model.steps.outcome"), "Outcome", recorded)
    reached = set()
    for case, state in zip(cases, states, strict=True):
        places.clear()
        for outcome in step(state, case.request.call):
            reached |= places.get(outcome, set())
    missed = {
        kind
        for kind, file, lines, status in kinds_in_the_model()
        if not any((file, line, status) in reached for line in lines)
    }

    assert {case.name for case in cases} <= programs().keys()
    assert sorted(missed) == sorted(NOT_REACHED | CHOSEN_EARLIER)
    assert {*CHOSEN_EARLIER.values()} <= {case.request.name for case in cases}


def test_every_request_meets_a_full_quorum():
    names = {case.partition(",")[0] for case in programs() if case.endswith(FULL_QUORUM)}
    made = {type(request.call) for request in requests() if request.name in names}

    assert made == {call for call in CALLS.values() if call.traits.origin in {"request", "tool"}}
