"""Calls that are chosen during a program are observed as fully as those that it starts with."""

import pytest

from clusckpt.testkit.conformance import Program, execute
from clusckpt.testkit.conformance.generators.clusters import walk_cluster
from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.events import CaptureDelayPasses, RegSetValueEx
from tests.support.stateful.converting_replicator import Replicator

ROOT = "Software\\App"


class DamagesAtWrite(Replicator):
    """A write also deletes a value on the other node."""

    def set_value(self, node, key, name, value):
        """Spare the initial values."""
        super().set_value(node, key, name, value)
        if name == "new":
            self.delete_value("N2", key, "old")


class DamagesAtWait(Replicator):
    """A wait deletes a value on the other node."""

    def wait(self):
        """No resource is online, so there is nothing to capture."""
        self.delete_value("N2", ROOT, "old")


@pytest.mark.parametrize(
    ("factory", "line"), [(Replicator, None), (DamagesAtWrite, 2), (DamagesAtWait, 3)]
)
def test_a_walk_sees_damage_to_another_key_at_once(factory, line):
    cluster = walk_cluster((("R1", "G1", (ROOT,)),), ("N1", "N2"), "N1", "x64")
    program = Program(ResetParams(cluster, {"N2": {ROOT: {"old": 1}}}), ())
    calls = [[RegSetValueEx("N1", ROOT, "new", 2)], [CaptureDelayPasses()]]
    system = ObjectSystem(factory)

    violation = execute(
        system, system.initialize(), program, [WINDOWS_OBSERVED_RULES], more=lambda _: calls
    ).violation

    assert (violation and violation.line) == line
