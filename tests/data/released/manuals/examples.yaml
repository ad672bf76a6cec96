# The pytest examples of the released manuals. ../README.md describes the fields.

0.2.0-readme:
  source: README.md
  releases: [0.2.0, 0.3.0, 0.4.0]
  outcomes: [passed]
  files:
    test_example.py: |
      def test_settings_follow_the_resource(checkpoint_cluster, checkpoint_oracle):
          key, settings = "Software\\Acme", {"N1": {"Port": 1}}  # your system goes here
          checkpoint_oracle.begin(checkpoint_cluster)
          checkpoint_oracle.saw("OnlineClusterResource", resource="SQL", returned=0)
          settings["N1"]["Port"] = 2
          checkpoint_oracle.saw("RegSetValueEx", node="N1", key=key, name="Port", value=2)
          checkpoint_oracle.saw("CaptureDelayPasses")
          seen = {"N2": {key: settings["N1"]}}  # what is on N2 after the failover
          online = {"SQL": "Online"}
          checkpoint_oracle.saw("MoveClusterGroup", group="G", node="N2", states=online, registry=seen)

0.2.0-model-readme:
  source: model/README.md
  releases: [0.2.0]
  outcomes: [passed]
  files:
    test_example.py: |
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
          oracle.saw(MoveClusterGroup("G", second), states={"SQL": "Online"}, registry=seen)

0.2.0-library:
  source: model/library.md
  releases: [0.2.0, 0.3.0, 0.4.0]
  outcomes: [UndecidedWarning]
  files:
    test_example.py: |
      from clusckpt.pytest_plugin import CheckpointOracle, SmallCluster


      def test_it(checkpoint_cluster: SmallCluster, checkpoint_oracle: CheckpointOracle) -> None:
          checkpoint_oracle.begin(checkpoint_cluster)

0.3.0-replicator-machine:
  source: docs/examples/test_replicator.py
  releases: [0.3.0, 0.4.0]
  outcomes: [passed]
  files:
    test_replicator.py: |
      """A stateful test: `pytest test_replicator.py --hypothesis-show-statistics`."""

      from hypothesis.stateful import invariant
      from replicator import Replicator

      from clusckpt.stateful import CheckpointMachine


      class ReplicatorMachine(CheckpointMachine):
          def create_system(self, cluster, registry):
              return Replicator(cluster, registry)

          @invariant()
          def one_copy_for_each_root(self):
              assert len(self.system.copies) == len(self.roots)


      TestReplicator = ReplicatorMachine.TestCase
    replicator.py: &0_3_0-replicator-machine-replicator |
      """A small registry replicator: the system that the other examples test."""

      from copy import deepcopy


      def is_under(key, root):
          return f"{key}\\".startswith(f"{root}\\")


      class Replicator:
          """Keeps names in lower case, because the registry ignores case."""

          def __init__(self, cluster, registry):
              self.keys = {
                  node: {
                      key.lower(): {name.lower(): value for name, value in values.items()}
                      for key, values in tree.items()
                  }
                  for node, tree in registry.items()
              }
              self.resources = {resource.name: resource for resource in cluster.resources}
              self.owners = {group.name: group.owner for group in cluster.groups}
              self.running, self.copies = set(), {}
              for resource in self.resources:
                  self.save(resource)

          def set_value(self, node, key, name, value):
              self.create(self.keys[node], key.lower())[name.lower()] = value

          def read_key(self, node, key):
              return self.keys[node].get(key.lower())

          def online(self, resource):
              if resource not in self.running:
                  self.restore(resource)
                  self.running.add(resource)

          def offline(self, resource):
              if resource in self.running:
                  self.running.remove(resource)
                  self.save(resource)

          def move(self, group, node):
              if node == self.owners[group]:
                  return
              moving = sorted(name for name in self.running if self.resources[name].group == group)
              for resource in moving:
                  self.offline(resource)
              self.owners[group] = node
              for resource in moving:
                  self.online(resource)

          def save(self, resource):
              for keys, root in self.roots(resource):
                  if root in keys:
                      self.copies[resource, root] = {
                          key: dict(keys[key]) for key in keys if is_under(key, root)
                      }

          def restore(self, resource):
              for keys, root in self.roots(resource):
                  if copy := self.copies.get((resource, root)):
                      self.create(keys, root)
                      for key in [key for key in keys if is_under(key, root)]:
                          del keys[key]
                      keys.update(deepcopy(copy))

          def roots(self, name):
              resource = self.resources[name]
              keys = self.keys[self.owners[resource.group]]
              return [(keys, root.key.lower()) for root in resource.registry_checkpoints]

          def create(self, keys, key):
              if parent := key.rpartition("\\")[0]:
                  self.create(keys, parent)
              return keys.setdefault(key, {})

0.3.0-tool:
  source: docs/examples/test_tool.py
  releases: [0.3.0, 0.4.0, 0.5.0]
  outcomes: [passed]
  files:
    test_tool.py: |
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
          oracle.saw(MoveClusterGroup("G", second), states={"SQL": "Online"}, registry=seen)

0.3.0-test-with-hypothesis-machine:
  source: docs/how-to/test-with-hypothesis.md
  releases: [0.3.0, 0.4.0]
  outcomes: [passed]
  files:
    test_example.py: |
      from clusckpt.stateful import CheckpointMachine
      from replicator import Replicator


      class ReplicatorMachine(CheckpointMachine):
          def create_system(self, cluster, registry):
              return Replicator(cluster, registry)


      TestReplicator = ReplicatorMachine.TestCase
    replicator.py: *0_3_0-replicator-machine-replicator

0.4.0-use-the-oracle:
  source: docs/how-to/use-the-oracle.md
  releases: [0.4.0]
  outcomes: [passed]
  files:
    test_example.py: |
      def test_a_lost_change_is_reported(checkpoint_cluster, checkpoint_oracle):
          key, online = "Software\\Acme", {"SQL": "Online"}
          checkpoint_oracle.begin(checkpoint_cluster)  # Port is 1 on N1
          checkpoint_oracle.saw("OnlineClusterResource", resource="SQL", returned=0)
          checkpoint_oracle.saw("RegSetValueEx", node="N1", key=key, name="Port", value=2)
          checkpoint_oracle.saw("CaptureDelayPasses")
          old = {"N2": {key: {"Port": 1}}}
          with checkpoint_oracle.breaks("CKPT-CAPTURE-ONLINE"):
              checkpoint_oracle.saw("MoveClusterGroup", group="G", node="N2", states=online, registry=old)

0.5.0-lost-setting-machine:
  source: docs/examples/test_lost_setting.py
  releases: [0.5.0, 0.6.0]
  outcomes: [RuleBroken]
  files:
    test_lost_setting.py: |
      from hypothesis import seed
      from replicator import Replicator

      from clusckpt.stateful import CheckpointMachine


      class NeverSaves(Replicator):
          def offline(self, resource):
              self.running.discard(resource)  # the bug: the settings are not saved


      @seed(1)
      class Machine(CheckpointMachine):
          def create_system(self, cluster, registry):
              return NeverSaves(cluster, registry)


      TestMachine = Machine.TestCase
    replicator.py: *0_3_0-replicator-machine-replicator

0.5.0-replicator-machine:
  source: docs/examples/test_replicator.py
  releases: [0.5.0, 0.6.0]
  outcomes: [passed]
  files:
    test_replicator.py: |
      """A stateful test: `pytest test_replicator.py --hypothesis-show-statistics`."""

      from hypothesis.stateful import invariant
      from replicator import Replicator

      from clusckpt.stateful import CheckpointMachine, clusters


      class ReplicatorMachine(CheckpointMachine):
          cluster = clusters(dependencies=False)

          def create_system(self, cluster, registry):
              return Replicator(cluster, registry)

          @invariant()
          def one_copy_for_each_root(self):
              roots = sum(len(resource.registry_checkpoints) for resource in self.cluster.resources)
              assert len(self.system.copies) == roots


      TestReplicator = ReplicatorMachine.TestCase
    replicator.py: *0_3_0-replicator-machine-replicator

0.5.0-test-with-hypothesis-machine:
  source: docs/how-to/test-with-hypothesis.md
  releases: [0.5.0, 0.6.0]
  outcomes: [passed]
  files:
    test_example.py: |
      from clusckpt.stateful import CheckpointMachine, clusters
      from replicator import Replicator


      class ReplicatorMachine(CheckpointMachine):
          cluster = clusters(nodes=3, dependencies=False)

          def create_system(self, cluster, registry):
              return Replicator(cluster, registry)


      TestReplicator = ReplicatorMachine.TestCase
    replicator.py: *0_3_0-replicator-machine-replicator

0.5.0-use-the-oracle:
  source: docs/how-to/use-the-oracle.md
  releases: [0.5.0]
  outcomes: [passed]
  files:
    test_example.py: |
      def test_settings_follow_the_resource(checkpoint_cluster, checkpoint_oracle):
          key, settings = "Software\\Acme", {"N1": {"Port": 1}}  # your system goes here
          checkpoint_oracle.begin(checkpoint_cluster)
          checkpoint_oracle.saw("OnlineClusterResource", resource="SQL", returned=0)
          settings["N1"]["Port"] = 2
          checkpoint_oracle.saw("RegSetValueEx", node="N1", key=key, name="Port", value=2)
          checkpoint_oracle.saw("CaptureDelayPasses")
          seen = {"N2": {key: settings["N1"]}}  # what is on N2 after the move
          online = {"SQL": "Online"}
          checkpoint_oracle.saw("MoveClusterGroup", group="G", node="N2", states=online, registry=seen)

0.6.0-readme:
  source: README.md
  releases: [0.6.0]
  outcomes: [RuleBroken]
  files:
    test_example.py: |
      def test_the_port_survives_a_move(checkpoint_cluster, checkpoint_oracle):
          saw, key = checkpoint_oracle.saw, "Software\\Acme"
          checkpoint_oracle.begin(checkpoint_cluster)  # Port is 1 on N1
          saw("OnlineClusterResource", resource="SQL", states={"SQL": "Online"})
          saw("RegSetValueEx", node="N1", key=key, name="Port", value=2)
          saw("MoveClusterGroup", group="G", node="N2", states={"SQL": "Online"})
          saw("Observe", registry={"N2": {key: {"Port": 1}}})

0.6.0-tool:
  source: docs/examples/test_tool.py
  releases: [0.6.0, 0.7.0, 0.8.0, 0.9.0, 0.10.0, 0.11.0, 0.12.0, 0.13.0, 0.14.0, 0.15.0, 0.16.0]
  outcomes: [passed]
  files:
    test_tool.py: &0_6_0-tool-test_tool |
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
          oracle.saw(MoveClusterGroup("G", second), states={"SQL": "Online"}, registry=seen, exact=True)

0.6.0-use-the-oracle:
  source: docs/how-to/use-the-oracle.md
  releases: [0.6.0]
  outcomes: [passed]
  files:
    test_example.py: |
      def test_settings_follow_the_resource(checkpoint_cluster, checkpoint_oracle):
          key, settings = "Software\\Acme", {"N1": {"Port": 1}}  # your system goes here
          checkpoint_oracle.begin(checkpoint_cluster)
          checkpoint_oracle.saw("OnlineClusterResource", resource="SQL", returned=0)
          settings["N1"]["Port"] = 2
          checkpoint_oracle.saw("RegSetValueEx", node="N1", key=key, name="Port", value=2)
          checkpoint_oracle.saw("CaptureDelayPasses")
          checkpoint_oracle.saw("MoveClusterGroup", group="G", node="N2", states={"SQL": "Online"})
          seen = {"N2": {key: settings["N1"]}}  # every value that N2 has after the move
          checkpoint_oracle.saw("Observe", registry=seen, exact=True)

0.7.0-readme:
  source: README.md
  releases: [0.7.0]
  outcomes: [passed]
  files:
    test_example.py: &0_7_0-readme-test_example |
      from replicator import Replicator


      def test_the_port_survives_a_move(checkpoint_oracle):
          system = checkpoint_oracle.watch(Replicator)
          system.online("SQL")
          system.set_value("N1", "Software\\Acme", "Port", 2)
          system.move("G", "N2")
    replicator.py: &0_7_0-readme-replicator |
      """A small registry replicator: the system that the other examples test."""

      from copy import deepcopy

      from clusckpt import Copier


      class Replicator(Copier):
          """Keeps each node's registry in memory. Names are in lower case, because case is ignored."""

          def __init__(self, cluster, registry):
              self.trees = {node: {"values": {}, "keys": {}} for node in cluster.nodes}
              super().__init__(cluster, registry)

          def find(self, node, key, *, create=False):
              tree = self.trees[node]
              for name in key.lower().split("\\"):
                  if name not in tree["keys"] and not create:
                      return None
                  tree = tree["keys"].setdefault(name, {"values": {}, "keys": {}})
              return tree

          def set_value(self, node, key, name, value):
              self.find(node, key, create=True)["values"][name.lower()] = value

          def read_key(self, node, key):
              tree = self.find(node, key)
              return tree and tree["values"]

          def capture(self, node, root):
              return deepcopy(self.find(node, root))

          def restore(self, node, root, copy):
              self.find(node, root, create=True).update(deepcopy(copy))

0.7.0-lost-setting-machine:
  source: docs/examples/test_lost_setting.py
  releases: [0.7.0]
  outcomes: [RuleBroken]
  files:
    test_lost_setting.py: &0_7_0-lost-setting-machine-test_lost_setting |
      from hypothesis import seed
      from replicator import Replicator

      from clusckpt.stateful import CheckpointMachine


      class ForgetsSubkeys(Replicator):
          def capture(self, node, root):
              return super().capture(node, root) | {"keys": {}}  # the bug


      @seed(1)
      class Machine(CheckpointMachine):
          create_system = ForgetsSubkeys


      TestMachine = Machine.TestCase
    replicator.py: *0_7_0-readme-replicator

0.7.0-replicator-machine:
  source: docs/examples/test_replicator.py
  releases: [0.7.0]
  outcomes: [passed]
  files:
    test_replicator.py: &0_7_0-replicator-machine-test_replicator |
      """A stateful test: `pytest test_replicator.py --hypothesis-show-statistics`."""

      from hypothesis.stateful import invariant
      from replicator import Replicator

      from clusckpt.stateful import CheckpointMachine, clusters


      class ReplicatorMachine(CheckpointMachine):
          cluster = clusters(dependencies=False)

          def create_system(self, cluster, registry):
              return Replicator(cluster, registry)

          @invariant()
          def has_one_registry_for_each_node(self):
              assert self.system.trees.keys() == set(self.cluster.nodes)


      TestReplicator = ReplicatorMachine.TestCase
    replicator.py: *0_7_0-readme-replicator

0.7.0-test-with-hypothesis-machine:
  source: docs/how-to/test-with-hypothesis.md
  releases: [0.7.0]
  outcomes: [RuleBroken]
  files:
    test_example.py: |
      from clusckpt.stateful import CheckpointMachine
      from replicator import Replicator


      class Mine(Replicator):
          def capture(self, node, root):
              return super().capture(node, root) | {"keys": {}}


      class Machine(CheckpointMachine):
          create_system = Mine


      TestMachine = Machine.TestCase
    replicator.py: *0_7_0-readme-replicator

0.7.0-use-the-oracle:
  source: docs/how-to/use-the-oracle.md
  releases: [0.7.0]
  outcomes: [RuleBroken]
  files:
    test_example.py: &0_7_0-use-the-oracle-test_example |
      from replicator import Replicator


      class Mine(Replicator):
          saved = None

          def capture(self, node, root):
              self.saved = self.saved or super().capture(node, root)
              return self.saved


      def test_the_port_survives_a_move(checkpoint_oracle):
          system = checkpoint_oracle.watch(Mine)
          system.online("SQL")
          system.set_value("N1", "Software\\Acme", "Port", 2)
          system.move("G", "N2")
    replicator.py: *0_7_0-readme-replicator

0.7.0-tutorial-machine:
  source: docs/tutorial.md
  releases: [0.7.0]
  outcomes: [RuleBroken]
  files:
    test_example.py: &0_7_0-tutorial-machine-test_example |
      from clusckpt.stateful import CheckpointMachine
      from hypothesis import seed
      from mine import Replicator


      @seed(1)  # remove this line for a new search in each run
      class Machine(CheckpointMachine):
          create_system = Replicator


      TestMachine = Machine.TestCase
    mine.py: &0_7_0-tutorial-machine-mine |
      from copy import deepcopy

      from clusckpt import Copier


      class Replicator(Copier):
          def __init__(self, cluster, registry):
              self.trees = {node: {"values": {}, "keys": {}} for node in cluster.nodes}
              super().__init__(cluster, registry)

          def find(self, node, key, create=False):
              tree = self.trees[node]
              for name in key.lower().split("\\"):  # the registry ignores letter case
                  if name not in tree["keys"] and not create:
                      return None
                  tree = tree["keys"].setdefault(name, {"values": {}, "keys": {}})
              return tree

          def set_value(self, node, key, name, value):
              self.find(node, key, create=True)["values"][name.lower()] = value

          def read_key(self, node, key):
              tree = self.find(node, key)
              return tree and tree["values"]

          def capture(self, node, root):
              return deepcopy(self.find(node, root))

          def restore(self, node, root, copy):
              tree = self.find(node, root, create=True)
              tree["values"].update(copy["values"])
              tree["keys"] = deepcopy(copy["keys"])

0.7.0-tutorial:
  source: docs/tutorial.md
  releases: [0.7.0]
  outcomes: [RuleBroken]
  files:
    test_example.py: &0_7_0-tutorial-test_example |
      from mine import Replicator


      def test_a_start_removes_an_offline_change(checkpoint_oracle):
          system = checkpoint_oracle.watch(Replicator)
          system.set_value("N1", "Software\\Acme", "Debug", 1)
          system.online("SQL")
    mine.py: *0_7_0-tutorial-machine-mine

0.8.0-readme:
  source: README.md
  releases: [0.8.0, 0.9.0, 0.10.0, 0.11.0, 0.12.0, 0.13.0, 0.14.0, 0.15.0, 0.16.0]
  outcomes: [passed]
  files:
    test_example.py: *0_7_0-readme-test_example
    replicator.py: &0_8_0-readme-replicator |
      """A small registry replicator: the system that the other examples test."""

      from copy import deepcopy

      from clusckpt import Copier


      class Replicator(Copier):
          """Keeps each node's registry in memory. Names are in lower case, because case is ignored."""

          def __init__(self, cluster, registry):
              self.trees = {node: {"values": {}, "keys": {}} for node in cluster.nodes}
              super().__init__(cluster, registry)

          def find(self, node, key, *, create=False):
              tree = self.trees[node]
              for name in key.lower().split("\\"):
                  if name not in tree["keys"] and not create:
                      return None
                  tree = tree["keys"].setdefault(name, {"values": {}, "keys": {}})
              return tree

          def set_value(self, node, key, name, value):
              self.find(node, key, create=True)["values"][name.lower()] = value

          def read_key(self, node, key):
              tree = self.find(node, key)
              return tree and tree["values"]

          def list_subkeys(self, node, key):
              return list(self.find(node, key)["keys"])

          def capture(self, node, root):
              return deepcopy(self.find(node, root))

          def restore(self, node, root, copy):
              self.find(node, root, create=True).update(deepcopy(copy))

0.8.0-lost-setting-machine:
  source: docs/examples/test_lost_setting.py
  releases: [0.8.0, 0.9.0, 0.10.0, 0.11.0, 0.12.0, 0.13.0, 0.14.0, 0.15.0, 0.16.0]
  outcomes: [RuleBroken]
  files:
    test_lost_setting.py: *0_7_0-lost-setting-machine-test_lost_setting
    replicator.py: *0_8_0-readme-replicator

0.8.0-replicator-machine:
  source: docs/examples/test_replicator.py
  releases: [0.8.0, 0.9.0, 0.10.0, 0.11.0, 0.12.0, 0.13.0, 0.14.0, 0.15.0, 0.16.0]
  outcomes: [passed]
  files:
    test_replicator.py: *0_7_0-replicator-machine-test_replicator
    replicator.py: *0_8_0-readme-replicator

0.8.0-two-instances-machine:
  source: docs/examples/test_two_instances.py
  releases: [0.8.0, 0.9.0, 0.10.0, 0.11.0, 0.12.0, 0.13.0, 0.14.0, 0.15.0, 0.16.0]
  outcomes: [passed, passed]
  files:
    test_two_instances.py: |
      """Find Microsoft's key collision with an ordinary Hypothesis state machine.

      Run `pytest test_two_instances.py`. To see the shrunk steps, run `python test_two_instances.py`.
      """

      import pytest
      from hypothesis import settings
      from hypothesis import strategies as st
      from hypothesis.stateful import RuleBasedStateMachine, invariant, rule, run_state_machine_as_test

      from clusckpt import ReferenceCluster

      instances, nodes = st.sampled_from(["A0", "A1"]), st.sampled_from(["N0", "N1"])


      class TwoInstances(RuleBasedStateMachine):
          """Each instance expects to read what it last wrote."""

          def __init__(self, key0: str, key1: str) -> None:
              """Start each instance on its own node."""
              super().__init__()
              self.keys = {"A0": key0, "A1": key1}
              self.cluster = ReferenceCluster(
                  nodes=["N0", "N1"], resources={"A0": [key0], "A1": [key1]}, owners={"A1": "N1"}
              )
              self.written: dict[str, int] = {}
              self.cluster.online("A0")
              self.cluster.online("A1")

          @rule(instance=instances, data=st.integers(0, 9))
          def write(self, instance: str, data: int) -> None:
              """An instance changes its setting."""
              self.cluster.set_value(self.cluster.owner(instance), self.keys[instance], "data", data)
              self.written[instance] = data

          @rule(instance=instances, node=nodes)
          def move(self, instance: str, node: str) -> None:
              """An administrator moves an instance."""
              self.cluster.move(instance, node)

          @rule(node=nodes)
          def reboot(self, node: str) -> None:
              """A node crashes and returns."""
              self.cluster.crash(node)
              self.cluster.join(node)

          @invariant()
          def each_instance_has_its_own_data(self) -> None:
              """The setting is on whichever node the instance runs."""
              for instance, data in self.written.items():
                  found = self.cluster.read_key(self.cluster.owner(instance), self.keys[instance])
                  assert found == {"data": data}, f"{instance} lost its data:\n{self.cluster}"


      def run(key0: str, key1: str) -> None:
          """Run the machine with a key for each instance."""
          size = settings(max_examples=25, stateful_step_count=15, deadline=None, derandomize=True)
          run_state_machine_as_test(lambda: TwoInstances(key0, key1), settings=size)


      def test_a_shared_key_loses_data() -> None:
          """The instances only have to meet on one node."""
          with pytest.raises(AssertionError, match="lost its data"):
              run("Software\\A", "Software\\A")


      def test_separate_keys_keep_their_data() -> None:
          """This is Microsoft's advice."""
          run("Software\\A0", "Software\\A1")


      if __name__ == "__main__":
          run("Software\\A", "Software\\A")

0.8.0-test-with-hypothesis-machine:
  source: docs/how-to/test-with-hypothesis.md
  releases: [0.8.0, 0.9.0, 0.10.0, 0.11.0, 0.12.0, 0.13.0, 0.14.0, 0.15.0, 0.16.0]
  outcomes: [RuleBroken]
  files:
    test_example.py: |
      from clusckpt import MemoryCopier
      from clusckpt.stateful import CheckpointMachine


      class Mine(MemoryCopier):
          def capture(self, node, root):
              return {root: self.read_key(node, root)}

          def restore(self, node, root, copy):
              self.delete_key(node, root)
              self.write_tree(node, copy)


      class Machine(CheckpointMachine):
          create_system = Mine


      TestMachine = Machine.TestCase

0.8.0-use-the-oracle:
  source: docs/how-to/use-the-oracle.md
  releases: [0.8.0, 0.9.0, 0.10.0]
  outcomes: [RuleBroken]
  files:
    test_example.py: *0_7_0-use-the-oracle-test_example
    replicator.py: *0_8_0-readme-replicator

0.8.0-tutorial-machine:
  source: docs/tutorial.md
  releases: [0.8.0, 0.9.0, 0.10.0, 0.11.0, 0.12.0, 0.13.0, 0.14.0, 0.15.0, 0.16.0]
  outcomes: [RuleBroken]
  files:
    test_example.py: *0_7_0-tutorial-machine-test_example
    mine.py: &0_8_0-tutorial-machine-mine |
      from clusckpt import MemoryCopier


      class Replicator(MemoryCopier):
          def capture(self, node, root):
              return self.read_tree(node, root)

          def restore(self, node, root, copy):
              self.write_tree(node, copy)

0.8.0-tutorial:
  source: docs/tutorial.md
  releases: [0.8.0, 0.9.0, 0.10.0, 0.11.0, 0.12.0, 0.13.0, 0.14.0, 0.15.0, 0.16.0]
  outcomes: [RuleBroken]
  files:
    test_example.py: *0_7_0-tutorial-test_example
    mine.py: *0_8_0-tutorial-machine-mine

0.10.0-use-the-oracle:
  source: docs/how-to/use-the-oracle.md
  releases: [0.10.0, 0.11.0, 0.12.0, 0.13.0]
  outcomes: [passed]
  files:
    test_example.py: |
      from test_tool import KEY, Tool


      def test_the_port_follows(checkpoint_cluster, checkpoint_oracle):
          tool, saw = Tool("N1", {"Port": 1}), checkpoint_oracle.saw
          checkpoint_oracle.begin(checkpoint_cluster)
          saw("OnlineClusterResource", resource="SQL", states={"SQL": "Online"})
          tool.write("Port", 2)
          saw("RegSetValueEx", node="N1", key=KEY, name="Port", value=2)
          tool.move("N2")
          seen = {"N2": {KEY: tool.registry["N2"]}}
          saw("MoveClusterGroup", group="G", node="N2", states={"SQL": "Online"}, registry=seen)
    test_tool.py: *0_6_0-tool-test_tool

0.11.0-use-the-oracle:
  source: docs/how-to/use-the-oracle.md
  releases: [0.11.0, 0.12.0, 0.13.0, 0.14.0, 0.15.0, 0.16.0]
  outcomes: [RuleBroken]
  files:
    test_example.py: |
      import pytest
      from replicator import Replicator

      KEY = "Software\\YourCompany\\Web"


      class Mine(Replicator):
          saved = None

          def capture(self, node, root):
              self.saved = self.saved or super().capture(node, root)
              return self.saved


      @pytest.mark.checkpoint_cluster(resources={"Web": [KEY]})
      def test_the_port_survives_a_move(checkpoint_oracle):
          system = checkpoint_oracle.watch(Mine)
          system.online("Web")
          system.set_value("N1", KEY, "Port", 2)
          system.move("G", "N2")
    replicator.py: *0_8_0-readme-replicator

0.12.0-use-the-oracle:
  source: docs/how-to/use-the-oracle.md
  releases: [0.12.0, 0.13.0, 0.14.0, 0.15.0, 0.16.0]
  outcomes: [passed]
  files:
    test_example.py: |
      from replicator import Replicator


      def test_the_port_survives_a_crash(checkpoint_oracle):
          system = checkpoint_oracle.watch(Replicator)
          system.online("SQL")
          system.set_value("N1", "HKLM\\Software\\Acme", "Port", 2)
          system.wait()
          system.crash("N1")
    replicator.py: *0_8_0-readme-replicator

0.14.0-use-the-oracle:
  source: docs/how-to/use-the-oracle.md
  releases: [0.14.0, 0.15.0, 0.16.0]
  outcomes: [passed]
  files:
    test_example.py: |
      from test_tool import KEY, Tool


      def test_the_port_follows(checkpoint_cluster, checkpoint_oracle):
          tool, saw = Tool("N1", {"Port": 1}), checkpoint_oracle.saw
          checkpoint_oracle.begin(checkpoint_cluster)
          saw("OnlineClusterResource", resource="SQL", states={"SQL": "Online"})
          tool.write("Port", 2)
          saw("RegSetValueEx", node="N1", key=KEY, name="Port", value=2)
          tool.move("N2")
          seen = {"N2": {KEY: tool.registry.get("N2")}}
          saw("MoveClusterGroup", group="G", node="N2", states={"SQL": "Online"})
          saw("Observe", registry=seen, exact=True)
    test_tool.py: *0_6_0-tool-test_tool
