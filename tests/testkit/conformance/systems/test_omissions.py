"""What an answer leaves out is absent in a whole tree, and otherwise must not hide a loss."""

from random import Random

import pytest
from msgspec.structs import replace

import clusckpt
from clusckpt.testkit.conformance import Program, execute
from clusckpt.testkit.conformance.execution.whole_trees import observe
from clusckpt.testkit.conformance.generators.clusters import walk_cluster
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.system import SystemFault
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ObserveParams, ResetParams
from clusckpt_spec.formats.trace import Observation
from tests.support.messages import assert_facts

ROOT = "Software\\App"
SUBKEY = f"{ROOT}\\Sub"
CLUSTER = walk_cluster((("R1", "G1", (ROOT,)),), ("N1", "N2"), "N1", "x64")


class _Omitting(ModelSystem):
    """Omits what is absent, all text, and the value v on a node. It knows if it has hidden one."""

    def __init__(self, hiding_node=None):
        super().__init__(MSCS_PAGE_RULES)
        self.hiding_node = hiding_node
        self.shown = set()
        self.has_hidden = False

    def initialize(self):
        return replace(super().initialize(), observes=("registry", "states", "owners"))

    def observe(self, wanted):
        seen = super().observe(wanted)
        for node, tree in seen.registry.items():
            for key, values in [*tree.items()]:
                tree[key] = {n: v for n, v in (values or {}).items() if isinstance(v, int)}
                if node == self.hiding_node:
                    self.has_hidden |= (key, tree[key].pop("v", None)) in self.shown
                elif "v" in tree[key]:
                    self.shown.add((key, tree[key]["v"]))
                if values is None:
                    del tree[key]
        return seen


def random_call(random, number):
    node = random.choice(CLUSTER.nodes)
    key = random.choice([ROOT, SUBKEY])
    calls = [
        events.RegSetValueEx(node, key, "v", random.choice([number, "text"])),
        events.RegDeleteValue(node, key, "v"),
        events.RegDeleteTree(node, SUBKEY),
        events.OnlineClusterResource("R1"),
        events.OfflineClusterResource("R1"),
        events.MoveClusterGroup("G1", node),
    ]
    return random.choice(calls)


@pytest.mark.long(keep=["0"])
@pytest.mark.parametrize("seed", range(2))
def test_exactly_the_hidden_values_are_reported(seed):
    random = Random(seed)  # noqa: S311 - test input
    results = set()
    for _ in range(30):
        calls = tuple(random_call(random, number) for number in range(2, 14))
        program = Program(ResetParams(CLUSTER, {"N1": {ROOT: {"v": 1}}}), calls)
        system = _Omitting("N2")
        execution = execute(system, system.initialize(), program, [MSCS_PAGE_RULES])
        results.add((system.has_hidden, bool(execution.omission)))

    assert results == {(False, False), (True, True)}


def test_a_hidden_value_makes_the_run_undecided():
    report = clusckpt.conform(_Omitting("N2"), budget=1)

    assert report.verdict == "undecided"
    assert_facts(report.undecided_because[-1], '"v"', ROOT, "N2", "null", "whole trees")
    assert clusckpt.conform(_Omitting(), budget=3).verdict == "conforms"


def whole_answer(answer):
    """Return the request that an adapter with whole trees gets, and its completed answer."""
    system = ModelSystem(MSCS_PAGE_RULES)
    requests = []
    system.observe = lambda wanted: requests.append(wanted) or answer
    keys = {ROOT: ("v", "w"), SUBKEY: ("v",)}
    asked = ObserveParams(
        registry=dict.fromkeys(("N1", "N2", "N3"), keys), stored={"R": {ROOT: keys}}
    )
    seen = observe(system, replace(system.initialize(), whole_trees=True), asked)
    return requests[0], seen


def test_a_whole_tree_is_completed_with_nulls():
    tree = {ROOT.upper(): {"V": 1, "x": 2}, f"{ROOT}\\New": {}, "Software\\Apple": {"secret": 1}}
    request, seen = whole_answer(Observation(registry={"n1": tree, "N2": {}}, stored={"R": {}}))

    assert request.registry["N1"] == {ROOT: ()}
    assert seen.registry == {
        "N1": {ROOT: {"v": 1, "w": None, "x": 2}, SUBKEY: None, f"{ROOT}\\New": {}},
        "N2": {ROOT: None},
    }
    assert seen.stored == {"R": {}}


def test_a_relative_path_is_a_fault_and_not_a_lost_key():
    with pytest.raises(SystemFault, match='"Sub" is not below'):
        whole_answer(Observation(registry={"N1": {ROOT: {}, "Sub": {}}}))
