"""Choices and limits that no built-in reading has, where they meet each other or the header."""

from dataclasses import replace

from clusckpt.examples import colliding_design
from clusckpt_model.initial import initial_state
from clusckpt_model.rules import rulebook
from clusckpt_model.steps import step
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header
from clusckpt_spec.readings import WINDOWS_OBSERVED, Product

DESIGN = colliding_design()
ROOT = DESIGN.resources[0].registry_checkpoints[0].key
DATA = {node: {ROOT: {"Port": 1}} for node in DESIGN.nodes}
START = initial_state(Header(format=TRACE_FORMAT, cluster=DESIGN, registry=DATA))
NAME = min(START.resources)
OWNER = START.owner_of(NAME)


def after(calls, product=None, **choices):
    changed = {**WINDOWS_OBSERVED.choices, **{AmbiguityID(k): v for k, v in choices.items()}}
    rules = rulebook(replace(WINDOWS_OBSERVED, choices=changed, product=product or Product()))
    state = START
    for call in calls:
        (outcome,) = step(state, call, rules)
        assert outcome.status is Status.ERROR_SUCCESS
        state = outcome.state
    return state


def code(name, text):
    return events.ClusterResourceControl(NAME, f"CLUSCTL_RESOURCE_{name}_CHECKPOINT", text)


WRITE = events.RegSetValueEx(OWNER, ROOT, "Port", 5)


def test_an_upper_case_addition_leaves_the_root_of_the_header_if_case_matters():
    state = after([WRITE, code("ADD_REGISTRY", ROOT.upper())], A9="case-sensitive")

    listed = {entry.given for entry in state.resources[NAME].checkpoints.values()}
    assert listed == {ROOT, ROOT.upper()}


def test_a_container_does_not_count_towards_the_limit_on_roots():
    keys = events.CryptGenKey(OWNER, "1\\\\Box", "k1")

    state = after([keys, code("ADD_CRYPTO", "1\\\\Box")], Product(most_checkpoints=1))

    assert len(state.resources[NAME].checkpoints) == 2


def test_a_deletion_that_removes_the_keys_can_leave_the_copies_to_a_later_step():
    calls = [events.DeleteClusterResource(NAME)]

    state = after(calls, A32="registry-removed", A42="two-steps")

    assert state.copies == START.copies
    assert state.copies
    assert state.nodes[OWNER].registry != START.nodes[OWNER].registry
