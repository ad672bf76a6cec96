"""The operations of `checkpoint_features` that a machine may generate."""

from contextlib import closing

import pytest

from clusckpt import ReferenceCluster
from clusckpt.stateful.features import feature_operations
from clusckpt.stateful.starts import DEFAULT_CLUSTER
from clusckpt.testkit.systems.methods import FEATURE_OPERATIONS
from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt_spec.formats.adapter import ResetParams


@pytest.mark.parametrize(
    ("left_out", "missing"),
    [
        ("move", set()),
        ("crash", {"restore_backup"}),
        ("create_resource", {"create_resource", "delete_resource"}),
    ],
)
def test_an_operation_is_left_out_with_the_one_that_it_implies(left_out, missing):
    """A restore of the database stops the other nodes, and a deleted resource is recreated."""
    with closing(ObjectSystem(ReferenceCluster)) as system:
        system.reset(ResetParams(DEFAULT_CLUSTER))
        generated = feature_operations(system, [left_out])

    assert {*FEATURE_OPERATIONS} - {*generated} == missing
