"""The work of a write grows at most linearly, and its two shortcuts change no result."""

import sys
from contextlib import contextmanager
from itertools import product

from hypothesis import given, settings
from hypothesis import strategies as st

from clusckpt import ReferenceCluster
from clusckpt_model.names import fold
from clusckpt_model.registry import tree
from clusckpt_model.registry.tree import EMPTY_KEY, RegistryKey, Value
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_model.steps import internal_events, step
from clusckpt_model.steps.ownership import failback_target, failover_targets, groups_that_may_move
from clusckpt_spec.formats import events
from tests.support.model.strategies import start_states


@contextmanager
def executed_lines():
    """Yield a list with an entry for each executed line. It also counts each turn of a loop."""
    lines, previous = [], sys.gettrace()

    def count(frame, *_):
        lines.append(frame.f_lineno)
        return count

    sys.settrace(count)
    try:
        yield lines
    finally:
        sys.settrace(previous)


def work_of_writes(monkeypatch, *, resources=1, values=0):
    cluster = ReferenceCluster(resources={f"R{n}": [f"Software\\A{n}"] for n in range(resources)})
    for number in range(resources):
        cluster.online(f"R{number}")
    for number in range(values + 1):
        cluster.set_value("N1", "Software\\A0", f"V{number}", number)
    # `map` calls the built-in function without executing a line.
    monkeypatch.setattr(tree, "hash", lambda entry: hash(entry), raising=False)  # noqa: PLW0108 - see above
    with executed_lines() as lines:
        for number in range(5):
            cluster.set_value("N1", "Software\\A0", f"New{number}", number)
    return len(lines)


def test_ten_times_the_values_at_most_double_the_work_of_a_write(monkeypatch):
    assert work_of_writes(monkeypatch, values=1000) <= 2 * work_of_writes(monkeypatch, values=100)


def test_ten_times_the_resources_cost_at_most_ten_times_the_work_of_a_write(monkeypatch):
    few, many = (work_of_writes(monkeypatch, resources=count) for count in (8, 80))

    assert few < many <= 10 * few


EDITS = "set", "delete", "add", "remove", "hash"


def value(number, content=0):
    return Value(f"v{number}", 3, bytes([content]))


@given(
    st.integers(0, 20),
    st.integers(0, 12),
    st.lists(st.tuples(st.sampled_from(EDITS), st.integers(0, 20))),
)
def test_a_key_without_subkeys_equals_a_new_key_with_its_values(values, subkeys, edits):
    key = EMPTY_KEY
    first = [*product(["set"], range(values)), *product(["add"], range(subkeys))]
    for order, (edit, number) in enumerate([*first, *edits]):
        name, below = f"k{number}", EMPTY_KEY.with_value(value(number))
        match edit:
            case "set":
                key = key.with_value(value(number, order % 256))
            case "delete":
                key = key.without_value(f"V{number}")
            case "add" | "remove":
                key = key.with_subkey(fold(name), (name, below) if edit == "add" else None)
            case "hash":
                hash(key)
        bare, expected = key.without_subkeys(), RegistryKey(key.values)

        assert hash(bare) == hash(expected)
        assert bare == expected
        assert (bare == key) == (not key.subkeys)
        assert bare.with_value(value(99)) == RegistryKey(key.values.insert(fold("v99"), value(99)))


def requests(state):
    nodes, groups, resources = map(sorted, (state.nodes, state.groups, state.resources))
    return [
        *map(events.OnlineClusterResource, resources),
        *map(events.OfflineClusterResource, resources),
        *map(events.FailClusterResource, resources),
        *map(events.NodeCrash, nodes),
        *map(events.NodeJoin, nodes),
        *(events.MoveClusterGroup(group, node) for group, node in product(groups, nodes)),
    ]


@settings(max_examples=40)
@given(start_states(), st.randoms(use_true_random=True))
def test_every_group_with_a_target_is_among_those_that_may_move(state, random):
    for _ in range(30):
        offered = [*internal_events(state, MSCS_PAGE_RULES)]
        expected = []
        for name, group in sorted(state.groups.items()):
            targets = [state.nodes[node].name for node in failover_targets(state, name)]
            expected += [events.FailoverClusterGroup(group.name, node) for node in targets]
            expected += [events.FailbackClusterGroup(group.name)] * bool(
                failback_target(state, name)
            )
        moves = events.FailoverClusterGroup, events.FailbackClusterGroup

        assert [event for event in offered if isinstance(event, moves)] == expected
        assert {fold(event.group) for event in expected} <= {*groups_that_may_move(state)}

        event = random.choice(offered if offered and random.random() < 0.4 else requests(state))
        if outcomes := sorted(step(state, event, MSCS_PAGE_RULES), key=repr):
            state = random.choice(outcomes).state
