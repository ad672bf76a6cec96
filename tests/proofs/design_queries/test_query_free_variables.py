"""A query about a design, with a variable whose value does not matter to the violation."""

import json

from z3 import And, Or

from clusckpt_proofs import check_invariant
from clusckpt_proofs.queries import OFFLINE, invariant


def test_a_violation_is_found_if_any_node_will_do(tmp_path):
    """The solver gives such a node no value, but the search needs a node of the design."""

    @invariant(r="resource", n="node")
    def stays_offline(s, r, n):
        is_offline = s.status(r) == OFFLINE
        return And(is_offline, Or(is_offline, s.up(n)))

    design = {
        "format": "clusckpt-cluster/1",
        "nodes": ["East", "West"],
        "groups": [{"name": "G", "owner": "East"}],
        "resources": [{"name": "A", "group": "G"}],
    }
    path = tmp_path / "design.json"
    path.write_text(json.dumps(design), "utf-8")

    result = check_invariant(stays_offline, design=path)

    assert (result.verdict, [*result.steps]) == ("violated", ["begin_online"])
