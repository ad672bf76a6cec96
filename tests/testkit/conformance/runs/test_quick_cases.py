"""What each case of the quick suite needs from an adapter, and the bugs that it finds."""

from dataclasses import replace
from functools import reduce
from unittest.mock import Mock

import msgspec
import pytest

from clusckpt.oracle import PRODUCT_READINGS
from clusckpt.testkit.conformance import Budget, Plan
from clusckpt.testkit.conformance.suites import quick
from clusckpt.testkit.conformance.suites.quick import QuickOptions, run_quick
from clusckpt.testkit.conformance.suites.quick_cases import CASES
from clusckpt.testkit.gallery import GALLERY_CASES
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_model.registry import delete_key
from clusckpt_model.steps import step
from clusckpt_model.steps.elementary import RUNNING
from clusckpt_spec.formats import events
from clusckpt_spec.formats.values import RawValue
from clusckpt_spec.readings import WINDOWS_OBSERVED

BASIC_CALLS = (
    *("RegSetValueEx", "RegCreateKeyEx", "RegDeleteValue", "RegDeleteTree", "CaptureDelayPasses"),
    *("OnlineClusterResource", "OfflineClusterResource", "FailClusterResource", "MoveClusterGroup"),
    *("NodeCrash", "NodeJoin"),
)
"""The calls of a cluster manager that has no control codes, permissions or backups."""

WITHOUT_STORED = ("states", "owners", "registry")


@pytest.fixture
def run_case(monkeypatch):
    """Return a function that runs one case, with fewer capabilities, and returns its record."""

    def run(name, system, *, reading=WINDOWS_OBSERVED, by_hand=False, without=(), **declared):
        monkeypatch.setattr(quick, "CASES", [case for case in CASES if case.name == name])
        monkeypatch.setattr(quick, "AMBIGUITIES", {})
        capabilities = system.initialize()
        declared.setdefault("calls", tuple(set(capabilities.calls).difference(without)))
        plan = Plan((reading,), Budget(programs=1), by_hand=by_hand)
        limited = msgspec.structs.replace(capabilities, **declared)
        (record,) = run_quick(system, limited, plan, QuickOptions()).cases
        return record

    return run


def test_most_cases_need_only_basic_calls():
    """Each of the others is about a call that such a cluster manager lacks."""
    others = {
        case.name
        for case in CASES
        if not {*case.needs} <= {*BASIC_CALLS}
        or (case.needs_one_of and {*case.needs_one_of}.isdisjoint(BASIC_CALLS))
    }

    assert others == {
        *("add-list-delete", "add-a-missing-key", "add-with-a-leading-backslash", "32-bit-view"),
        *("key-container", "blocked-restore", "blocked-subkeys", "deleted-with-resource"),
        *("backup-files", "database-restore", "quorum-loss"),
    }
    assert len(others) < len(CASES) / 2


@pytest.mark.parametrize("reading", PRODUCT_READINGS, ids=lambda reading: reading.name)
@pytest.mark.parametrize("name", ["dependency-order", "blocked-subkeys", "add-list-delete"])
def test_correct_systems_pass(run_case, name, reading):
    record = run_case(name, ModelSystem(reading, seed=1), reading=reading)

    assert (record.verdict, record.detail) == ("conforms", "")


def test_system_that_captures_late_still_saves_at_offline(run_case):
    """The dependent's restore has changed the provider's tree, so a missing save would show."""
    system = GALLERY_CASES["captures as late as it may"].system()

    assert run_case("dependency-order", system).verdict == "conforms"


def blocked_subkeys_not_read(blocked_as, during):
    """Return a system that, during one kind of event, sees no `denied` or `opened` key."""

    def behave(state, event, rules):
        blocked = [name for name, node in state.nodes.items() if getattr(node, blocked_as)]
        if not isinstance(event, during) or not blocked:
            return step(state, event, rules)
        (name,) = blocked
        node = state.nodes[name]
        visible = reduce(delete_key, getattr(node, blocked_as), node.registry)
        outcomes = step(state.with_node(name, replace(node, registry=visible)), event, rules)
        return frozenset(
            replace(outcome, state=outcome.state.with_node(name, node)) for outcome in outcomes
        )

    return ModelSystem(WINDOWS_OBSERVED, behaviour=behave)


@pytest.mark.parametrize(
    ("blocked_as", "other_call"), [("denied", "RegOpenKeyEx"), ("opened", "RegSetKeySecurity")]
)
@pytest.mark.parametrize("during", [events.CaptureDelayPasses, events.MoveClusterGroup])
def test_blocked_subkey_that_is_not_read_is_found(run_case, blocked_as, other_call, during):
    """Either call is enough, and stored copies need not be observed."""
    system = blocked_subkeys_not_read(blocked_as, during)
    record = run_case("blocked-subkeys", system, without=[other_call], observes=WITHOUT_STORED)

    assert record.verdict == "violates"


def providers_not_watched(state, event, rules):
    """Ignore writes to the roots of a resource that has a running dependent."""
    outcomes = step(state, event, rules)
    if not isinstance(event, events.RegSetValueEx):
        return outcomes
    running = (resource for resource in state.resources.values() if resource.state in RUNNING)
    providers = {name for resource in running for name in resource.dependencies}

    def unnoticed(after):
        for name in providers:
            after = after.with_resource(name, state.resources[name])
        return after

    return frozenset(replace(outcome, state=unnoticed(outcome.state)) for outcome in outcomes)


@pytest.mark.parametrize("observes", [WITHOUT_STORED, ("registry", "stored")])
def test_provider_that_is_not_watched_is_found_without_control_codes(run_case, observes):
    system = ModelSystem(WINDOWS_OBSERVED, behaviour=providers_not_watched)
    record = run_case("dependency-order", system, calls=BASIC_CALLS, observes=observes)

    assert record.verdict == "violates"


def test_dependent_that_is_restored_first_is_found_without_control_codes(run_case):
    """Only the shared root shows the order."""
    _, dependent = next(case for case in CASES if case.name == "dependency-order").resources
    model = ModelSystem(WINDOWS_OBSERVED)

    def reset(start):
        resources = [msgspec.structs.replace(r, dependencies=()) for r in start.cluster.resources]
        cluster = msgspec.structs.replace(start.cluster, resources=tuple(resources))
        model.reset(msgspec.structs.replace(start, cluster=cluster))

    def verdict(*order):
        def call(event):
            if event != events.OnlineClusterResource(dependent.name):
                return model.call(event)
            return [model.call(events.OnlineClusterResource(name)) for name in order][-1]

        system = Mock(wraps=model, reset=reset, call=call)
        return run_case(
            "dependency-order", system, calls=BASIC_CALLS, observes=("registry",)
        ).verdict

    assert verdict(*dependent.dependencies, dependent.name) == "conforms"
    assert verdict(dependent.name, *dependent.dependencies) == "violates"


def test_required_size_that_is_too_small_is_found(run_case):
    """The size is wrong only if the buffer is too small."""
    model = ModelSystem(WINDOWS_OBSERVED)

    def call(event):
        answer = model.call(event)
        if answer.returned != "ERROR_MORE_DATA":
            return answer
        return msgspec.structs.replace(answer, bytes_returned=answer.bytes_returned - 2)

    assert run_case("add-list-delete", Mock(wraps=model, call=call)).verdict == "violates"


@pytest.mark.parametrize(
    "damage",
    [
        lambda content: content[: 2**16 - 1] if len(set(content)) > 200 else content,
        lambda content: content.replace(bytes(8192), bytes(4096)),
    ],
    ids=["incompressible data is cut", "equal blocks are merged"],
)
def test_damage_to_large_values_is_found(run_case, damage):
    model = ModelSystem(WINDOWS_OBSERVED)

    def call(event):
        if isinstance(event, events.RegSetValueEx):
            value = RawValue(event.value.type, damage(bytes.fromhex(event.value.hex)).hex())
            event = msgspec.structs.replace(event, value=value)
        return model.call(event)

    assert run_case("large-values", Mock(wraps=model, call=call)).verdict == "violates"


def test_large_values_are_not_entered_by_hand(run_case):
    record = run_case("large-values", ModelSystem(WINDOWS_OBSERVED), by_hand=True)

    assert (record.verdict, record.detail) == ("skipped", "its data is too large to enter by hand")


@pytest.mark.parametrize(
    ("name", "without"),
    [
        ("captured-while-online", ["FailClusterResource"]),
        ("deleted-with-resource", ["CreateClusterResource"]),
        ("blocked-subkeys", ["RegSetKeySecurity", "RegOpenKeyEx"]),
    ],
)
def test_case_that_cannot_show_its_bugs_is_not_a_pass(run_case, name, without):
    record = run_case(name, ModelSystem(WINDOWS_OBSERVED), without=without, observes=WITHOUT_STORED)

    assert record.verdict == "skipped"
    assert record.detail.startswith(f"a pass needs {without[0]} or ")


def test_pass_names_the_calls_that_were_left_out(run_case):
    """Stored copies show what the missing call would."""
    system = ModelSystem(WINDOWS_OBSERVED)
    record = run_case("deleted-with-resource", system, without=["CreateClusterResource"])

    assert (record.verdict, record.detail) == ("conforms", "ran without CreateClusterResource")
