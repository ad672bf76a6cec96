"""The first report names the mistakes that are typical of a new adapter."""

import sys

import pytest
from msgspec.structs import replace

from clusckpt.testkit.conformance import Budget, Plan, Program, report, run
from clusckpt.testkit.conformance.generators.scenarios.builder import ScenarioParams
from clusckpt.testkit.conformance.generators.scenarios.containers import CONTAINERS
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt.testkit.systems.process import ProcessSystem
from clusckpt.testkit.systems.system import SystemFault
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.trace import Observation
from clusckpt_spec.readings import WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID
from tests.support.commands import unwrapped
from tests.support.messages import assert_facts
from tests.support.stateful.plain_replicator import Replicator, is_under
from tests.support.testkit.conformance.databases import save_program
from tests.support.testkit.conformance.error_paths import ROOT, START, session_on
from tests.support.testkit.conformance.limited_systems import NoRestore


class LiteralProviders(ModelSystem):
    """Does not know that the default provider can also be named."""

    def call(self, event):
        """Look for another container if the provider has a name."""
        if isinstance(event, events.ClusterResourceControl) and "Strong" in (event.input or ""):
            event = replace(event, input="1\\\\Missing")
        return super().call(event)


@pytest.mark.long(keep=["LiteralProviders-True"])
@pytest.mark.parametrize(("kind", "violates"), [(ModelSystem, False), (LiteralProviders, True)])
def test_a_container_must_be_found_by_its_long_name(kind, violates):
    (scenario,) = [entry for entry in CONTAINERS if entry.name == "container by both names"]
    names = ScenarioParams("R1", "R1", "G1", "N1", "N2", ROOT, ROOT, "", "v", 1, "R2", (ROOT,))
    # A list would also show the fault, but an adapter need not have that control code.
    calls = [call for call in scenario.pattern(names) if "_GET_" not in getattr(call, "code", "")]
    execution = session_on(kind(WINDOWS_OBSERVED)).run_program(Program(START, tuple(calls)))

    assert bool(execution.violation) == violates


class WholeTrees(ObjectSystem):
    """Answers with whole trees, and with `empty` for a key without values."""

    def __init__(self, kind, empty):
        """Serve a class that keeps its keys as `Replicator` does."""
        super().__init__(kind)
        self._empty = empty

    def initialize(self):
        """Declare whole trees."""
        return replace(super().initialize(), observes=("registry",), whole_trees=True)

    def observe(self, wanted):
        """Return everything below the root."""
        return Observation(registry={node: self._tree(node) for node in wanted.registry})

    def _tree(self, node):
        keys = self.target.keys[node].items()
        return {k: dict(values) or self._empty for k, values in keys if is_under(k, ROOT.lower())}


def report_on(system, tree, folder):
    write = events.RegSetValueEx("N1", ROOT if tree[ROOT] else f"{ROOT}\\Sub", "v", 2)
    calls = events.OnlineClusterResource("R1"), write, events.MoveClusterGroup("G1", "N2")
    program = Program(ResetParams(START.cluster, {"N1": tree}), calls)
    save_program(folder, RuleID.RESTORE_BEFORE_ONLINE, program)
    return report(run(system, system.initialize(), Plan(budget=Budget(1), database=folder)))


EMPTY_LEAF = {ROOT: {"v": 1}, f"{ROOT}\\Sub": {}}
EMPTY_PARENT = {ROOT: {}, f"{ROOT}\\Sub": {"v": 1}}


@pytest.mark.parametrize(
    ("kind", "empty", "has_note"), [(Replicator, None, True), (NoRestore, {}, False)]
)
def test_a_violation_notes_a_key_that_was_null(kind, empty, has_note, tmp_path):
    document = report_on(WholeTrees(kind, empty), EMPTY_LEAF, tmp_path)
    text = unwrapped(str(document))

    assert document.verdict == "violates"
    assert ("had null for" in text, "send {}" in text) == (has_note, has_note)


def test_a_null_key_with_a_subkey_is_a_wrong_answer(tmp_path):
    document = report_on(WholeTrees(Replicator, None), EMPTY_PARENT, tmp_path)

    assert (document.status, document.findings) == (3, ())
    assert_facts(unwrapped(str(document)), "App", "is null", "subkey", "send {}")


@pytest.mark.parametrize("tree", [EMPTY_LEAF, EMPTY_PARENT], ids=["leaf", "parent"])
def test_an_empty_object_for_a_key_without_values_conforms(tree, tmp_path):
    assert report_on(WholeTrees(Replicator, {}), tree, tmp_path).verdict == "conforms"


ANSWERS_ONCE = """
import json, sys
about = {"protocol": "clusckpt-adapter/1", "implementation": {"name": "Scanner"},
         "calls": ["RegSetValueEx"], "observes": ["registry"]}
print(json.dumps({"jsonrpc": "2.0", "id": json.loads(input())["id"], "result": about}), flush=True)
open(sys.argv[1], "wb").write(sys.stdin.buffer.readline())
"""


@pytest.mark.parametrize(("size", "is_named"), [(1, False), (70_000, True)])
def test_the_length_of_a_long_request_without_an_answer_is_named(size, is_named, tmp_path):
    request = tmp_path / "request"
    system = ProcessSystem([sys.executable, "-S", "-c", ANSWERS_ONCE, str(request)])
    system.initialize()
    with pytest.raises(SystemFault) as caught:
        system.call(events.RegSetValueEx("N1", ROOT, "v", "x" * size))
    system.close()

    assert (f"{request.stat().st_size:,} bytes" in caught.value.fault.advice) == is_named
