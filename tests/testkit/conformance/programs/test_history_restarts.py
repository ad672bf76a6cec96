"""A restart in a small history gives the restore something to overwrite."""

from itertools import pairwise

from clusckpt.testkit.conformance.generators.clusters import node_names, walk_cluster
from clusckpt.testkit.conformance.generators.histories import history_programs
from clusckpt.testkit.systems.methods import OPERATIONS
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ResetParams

ROOT = "Software\\App"


def test_values_are_written_and_deleted_while_the_resource_is_offline():
    cluster = walk_cluster([("R1", "G1", [ROOT])], node_names(1), "N1")
    histories = history_programs(ResetParams(cluster, {"N1": {ROOT: {"v": 1}}}), OPERATIONS, ())
    calls = [call for each in histories if not each.is_short for call in each.program.events]
    after_stop = {
        type(b) for a, b in pairwise(calls) if isinstance(a, events.OfflineClusterResource)
    }

    assert after_stop >= {events.RegSetValueEx, events.RegDeleteValue}
