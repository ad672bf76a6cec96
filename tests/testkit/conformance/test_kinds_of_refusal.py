"""A default run reaches every kind of refusal that the model has, or the reason is listed here.

A kind is a statement that names a failing status, in a module that handles cluster requests.
"""

import ast
import inspect
from collections import Counter
from importlib import import_module
from pathlib import Path
from traceback import walk_stack

from clusckpt.files.trace_line import CALLS
from clusckpt.testkit.conformance.generators.refusals import refused_cases, state_before
from clusckpt.testkit.conformance.generators.situations import FULL_QUORUM, requests
from clusckpt_model import steps
from clusckpt_model.steps import Outcome, step
from tests.support.testkit.conformance.error_paths import START, programs

NOT_REQUESTS = {"internal.py", "registry_writes.py"}
PENDING = "a call finishes before it returns, so no resource is pending"
NO_GROUP = "a trace cannot name a group that does not exist"
NOT_REACHED = {}
"""By function, status, and the number of that status within the function."""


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
    assert sorted(missed) == sorted(NOT_REACHED)


def test_every_request_meets_a_full_quorum():
    names = {case.partition(",")[0] for case in programs() if case.endswith(FULL_QUORUM)}
    made = {type(request.call) for request in requests() if request.name in names}

    assert made == {call for call in CALLS.values() if call.traits.origin in {"request", "tool"}}
