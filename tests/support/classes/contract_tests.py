"""Random short tests that docs/reference/classes.md allows, run with optional methods hidden.

Only the concrete `ContractCluster` decides which calls are valid, and which data they can leave.
For a longer run, give the first seed and the number of tests of each kind:

    python -m tests.support.classes.contract_tests 1000 2000
"""
# ruff: noqa: S301, S311, T201 - pickle only copies objects

import pickle
import sys
from collections import Counter
from contextlib import closing
from functools import partial
from itertools import count
from random import Random
from typing import NamedTuple

from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken
from clusckpt.testkit.systems.system import SystemFault
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.classes.contract_cluster import BUGS, ContractCluster

LENGTH = 8
WEIGHTS = {"online": 6, "restore_backup": 5, "move": 3, "back_up": 3, "set_value": 3, "fail": 3}
WEIGHTS |= {"add_checkpoint": 5, "add_crypto_checkpoint": 5, "generate_keys": 2, "offline": 2}


class Case(NamedTuple):
    """A test, with the data on the nodes after each call. `seed` repeats the class's choices."""

    kind: type
    header: Header
    seed: int
    hidden: set[str]
    calls: list[tuple]
    data: list[object]


def _header(random):
    nodes = ("N1", "N2", "N3")[: random.choice([2, 3])]
    resources = [Resource("A", "G", registry_checkpoints=(RegistryCheckpoint("A"),))]
    second = partial(Resource, "B", registry_checkpoints=(RegistryCheckpoint("B"),))
    resources += random.choice(
        [
            [],
            [second("G")],
            [second("G", dependencies=("A",))],
            [second("H")],
            [second("H", possible_owners=nodes[1:])],
        ]
    )
    owners = {entry.group: random.choice(entry.possible_owners or nodes) for entry in resources}
    groups = tuple(Group(*pair) for pair in owners.items())
    registry = {
        node: {entry.name: {"Port": random.choice([node, "same"])} for entry in resources}
        for node in nodes
        if node in owners.values() or random.random() < 0.5
    }
    cluster = Cluster(CLUSTER_FORMAT, nodes, groups, tuple(resources))
    return Header(TRACE_FORMAT, cluster, registry=registry)


def valid_calls(system, value):
    """Yield the calls that the manual allows in the present state of a `ContractCluster`."""
    up = [node for node in system.nodes if node not in system.down]
    yield from [("wait",), ("back_up",)]
    yield from (("join", node) for node in sorted(system.down))
    for node in up:
        yield from (("move", group, node) for group in system.owners)
        if len(up) > 1:
            yield "crash", node
        if system.backup is not None:
            yield "restore_backup", node
    for name in "AB":
        if name not in system.database:
            groups = (group for group, owner in system.owners.items() if owner in up)
            yield from (("create_resource", name, group) for group in groups)
            continue
        owner = system.owners[system.database[name].group]
        for node in up:
            yield from [*_node_calls(system, node, name, value)] * (4 if node == owner else 1)
        if owner in up:
            yield from _resource_calls(system, name, owner)


def _node_calls(system, node, name, value):
    yield "generate_keys", node, f"1\\P\\{name}", f"keys {value}"
    for key in name, f"{name}\\SUB", f"{name}2":
        yield "set_value", node, key, "Port", value
        yield "delete_value", node, key, "Port"
        yield from ((method, node, key) for method in ("create_key", "delete_key"))
        if key in system.keys[node]:
            yield from ((method, node, key) for method in ("open_handle", "close_handles"))
            yield from (("set_writable", node, key, writable) for writable in (False, True))


def _resource_calls(system, name, owner):
    state = system.states[name]
    listed = system.checkpoints(name)
    dependents = [other for other, entry in system.database.items() if name in entry.needs]
    yield from [("online", name), ("fail", name)]
    if state != "Failed":
        yield "offline", name
    if state != "Online" and not dependents:
        yield "delete_resource", name
    for key in name, f"{name}2":
        if key in listed:
            yield "remove_checkpoint", name, key
        elif key in system.keys[owner]:
            yield "add_checkpoint", name, key
    container = f"1\\P\\{name}"
    if container in listed:
        yield "remove_crypto_checkpoint", name, container
    elif container in system.containers[owner]:
        yield "add_crypto_checkpoint", name, container


def _copy(value):
    return pickle.loads(pickle.dumps(value))


def _data(system):
    up = (node for node in system.nodes if node not in system.down)
    return [(system.keys[node], system.containers[node]) for node in up]


def drawn_case(random, kind=ContractCluster):
    """Draw a cluster, the methods to hide, and calls that are valid for a class."""
    header = _header(random)
    hidden = {name for name in ("state", "owner", "list_subkeys") if random.random() < 0.7}
    case = Case(kind, header, random.getrandbits(32), hidden, [], [])
    system = kind(header.cluster, header.registry, Random(case.seed).choice)
    for value in range(LENGTH):
        calls = [*valid_calls(system, value)]
        counts = Counter(call[0] for call in calls)
        weights = [WEIGHTS.get(call[0], 1) / counts[call[0]] for call in calls]
        (call,) = random.choices(calls, weights)
        getattr(system, call[0])(*call[1:])
        case.calls.append(call)
        case.data.append(_copy(_data(system)))
    return case


def _successors(system, call):
    """Yield the system after a call, for every sequence of choices."""
    waiting = [[]]

    def choose(planned, made, options):
        if len(made) < len(planned):
            made.append(planned[len(made)])
        else:
            waiting.extend([*made, other] for other in options[1:])
            made.append(options[0])
        return made[-1]

    while waiting:
        after = _copy(system)
        after.choose = partial(choose, waiting.pop(), [])
        getattr(after, call[0])(*call[1:])
        after.choose = None
        yield after


def _has_correct_data(case):
    """A shortcut: most tests leave the same data as the correct class with the same choices."""
    system = ContractCluster(case.header.cluster, case.header.registry, Random(case.seed).choice)
    for (method, *arguments), data in zip(case.calls, case.data, strict=True):
        getattr(system, method)(*arguments)
        if _data(system) != data:
            return False
    return True


def is_explained(case):
    """Return whether a correct class could have left the same data after each call."""
    possible = [ContractCluster(case.header.cluster, case.header.registry, None)]
    for value, (call, data) in enumerate(zip(case.calls, case.data, strict=True)):
        # `watch` does not take `offline` as proof that a failed resource has restarted.
        is_stop = call[0] == "offline"
        valid = (system for system in possible if is_stop or call in valid_calls(system, value))
        reached = (after for system in valid for after in _successors(system, call))
        possible = {repr(vars(after)): after for after in reached if _data(after) == data}.values()
    return bool(possible)


_NOTHING_SHOWN = ("outside-checkpoints", "only-losses")


def result(case, hidden):
    """Run a test under `watch`, and return its verdict, or "refused".

    A random test may write only outside the checkpoints, or show only an allowed loss. That makes
    it undecided on any class, so the result is then the verdict of the rules alone.
    """
    kind = type(case.kind.__name__, (case.kind,), dict.fromkeys(hidden))
    with closing(CheckpointOracle([WINDOWS_OBSERVED])) as oracle:
        system = oracle.watch(partial(kind, choose=Random(case.seed).choice), case.header)
        try:
            for method, *arguments in case.calls:
                getattr(system, method)(*arguments)
            oracle.check()
        except RuleBroken:
            return "violates"
        except SystemFault:
            return "refused"
        judgement = oracle.judgement
        reason = judgement.deciding_report.reason
        shows_nothing = reason is not None and reason.code in _NOTHING_SHOWN
        return (judgement.undoubted if shows_nothing else judgement).kind.value


def correct_case(seed):
    """Return a test of a correct class, which must pass."""
    return drawn_case(Random(seed))


def faulty_case(seed):
    """Return a test that catches a bug with `state` and `owner`, and must do so without them."""
    random = Random(seed)
    cases = (drawn_case(random, random.choice(BUGS)) for _ in count())
    return next(
        case
        for case in cases
        if case.hidden & {"state", "owner"}
        if not _has_correct_data(case) and not is_explained(case)
        if result(case, case.hidden - {"state", "owner"}) == "violates"
    )


def main(first, number):
    """Print each wrong result and the totals, and return whether any result was wrong."""
    has_failed = False
    for draw, expected in (correct_case, "conforms"), (faulty_case, "violates"):
        results = Counter()
        for seed in range(first, first + number):
            case = draw(seed)
            found = result(case, case.hidden)
            results[found] += 1
            if found != expected:
                has_failed = True
                print(seed, found, case.kind.__name__, sorted(case.hidden), case.calls)
        print(draw.__name__, dict(results))
    return has_failed


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
