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
