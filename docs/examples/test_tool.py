"""Check a small tool with the pytest fixtures: `pytest docs/examples/test_tool.py`."""

from clusckpt_spec.formats.events import (
    CaptureDelayPasses,
    MoveClusterGroup,
    OnlineClusterResource,
    RegSetValueEx,
)

KEY = "Software\\Acme"


class Tool:
    """Your system: it keeps a key on the node where its resource is online."""

    def __init__(self, node, values):
        self.node, self.saved = node, values
        self.registry = {node: dict(values)}

    def write(self, name, value):
        self.registry[self.node][name] = value
        self.saved = dict(self.registry[self.node])  # without this line the test fails

    def move(self, node):
        self.node = node
        self.registry[node] = dict(self.saved)


def test_settings_follow_the_resource(checkpoint_cluster, checkpoint_oracle):
    first, second = checkpoint_cluster.nodes
    tool, oracle = Tool(first, {"Port": 1}), checkpoint_oracle
    oracle.begin(checkpoint_cluster)
    oracle.saw(OnlineClusterResource("SQL"), states={"SQL": "Online"})
    tool.write("Port", 2)
    oracle.saw(RegSetValueEx(first, KEY, "Port", 2))
    oracle.saw(CaptureDelayPasses())
    tool.move(second)
    seen = {second: {KEY: tool.registry[second]}}
    online = {"SQL": "Online"}
    oracle.saw(MoveClusterGroup("G", second), states=online, registry=seen, whole_tree=True)
