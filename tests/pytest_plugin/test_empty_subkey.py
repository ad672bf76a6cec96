"""A read that could not show a loss tests no rule."""

import pytest

from clusckpt.pytest_plugin import CheckpointOracle, SmallCluster

KEY = "Software\\Acme\\Mail"
UP = {"SQL": "Online"}


@pytest.mark.parametrize(("values", "verdict"), [({}, "undecided"), ({"Host": "mx2"}, "conforms")])
def test_the_existence_of_a_subkey_does_not_stand_for_its_value(values, verdict):
    oracle = CheckpointOracle()
    oracle.begin(SmallCluster())
    oracle.saw("OnlineClusterResource", resource="SQL", states=UP)
    oracle.saw("RegSetValueEx", node="N1", key=KEY, name="Host", value="mx2")
    oracle.saw("CaptureDelayPasses")
    oracle.saw("NodeCrash", node="N1", states=UP, owners={"G": "N2"})
    oracle.saw("Observe", registry={"N2": {KEY: values}})

    assert [kind.value for kind, _ in oracle.verdicts()] == [verdict]
    assert ("Host" in oracle.undecided_reason) == (verdict == "undecided")
