"""The fixtures: the oracle is told what happens, and knows what has to come of it."""

import pytest
from replicator import Replicator

from clusckpt.pytest_plugin import CheckpointOracle, SmallCluster
from clusckpt_spec.formats.events import (
    CaptureDelayPasses,
    MoveClusterGroup,
    OnlineClusterResource,
    RegSetValueEx,
)
from clusckpt_spec.formats.trace import Observation

ROOT = "Software\\Shop"


@pytest.mark.checkpoint_cluster(resources={"Shop": [ROOT]}, registry={"N1": {ROOT: {"Port": 1}}})
def test_settings_follow_the_service(
    checkpoint_cluster: SmallCluster, checkpoint_oracle: CheckpointOracle
) -> None:
    """What is set while the service runs is there after a move."""
    first, second = checkpoint_cluster.nodes
    shop = Replicator(ROOT, first)
    shop.write(first, ROOT, "Port", 1)
    shop.save()
    checkpoint_oracle.begin(checkpoint_cluster)
    checkpoint_oracle.saw(OnlineClusterResource("Shop"), returned=shop.start())
    change = RegSetValueEx(first, ROOT, "Port", 2)
    checkpoint_oracle.saw(change, returned=shop.write(first, ROOT, "Port", 2))
    checkpoint_oracle.saw(CaptureDelayPasses())
    returned, port = shop.move(second), shop.read(second, ROOT, "Port")
    seen = Observation(registry={second: {ROOT: {"Port": port}}})
    checkpoint_oracle.saw(MoveClusterGroup("G", second), returned=returned, observed=seen)
