"""State machines that draw their cluster."""

from hypothesis.stateful import initialize, rule, run_state_machine_as_test

from clusckpt.stateful import clusters
from clusckpt.stateful.coverage import UNREPORTED
from tests.support.model.machines import bounded
from tests.support.stateful.replicators import Replicator, machine_for


def drawing(factory):
    """Return the machine of the how-to."""
    return type("Machine", (machine_for(factory),), {"cluster": clusters(dependencies=False)})


def check_own_rules():
    """Run a machine with rules that compare clusters, and return the clusters that they saw."""
    seen = set()

    class Machine(drawing(Replicator)):
        @initialize()
        def remember(self):
            self.first = self.cluster, self.system
            seen.add(self.cluster)

        @rule()
        def compare(self):
            assert self.first == (self.cluster, self.system)

    run_state_machine_as_test(Machine, settings=bounded(30, 4))
    UNREPORTED.clear()
    return seen
