"""Test an implementation of checkpointing with a Hypothesis state machine.

Start with `CheckpointMachine` in `machine`. `strategies` has generators for use in other tests. The
names in `__all__` are public; docs/how-to/test-with-hypothesis.md shows how to use them.

`machine` has the rules that Hypothesis calls. Each of its base classes has one job: `settings`
reads the class attributes, `driver` makes and checks a call, `fixed_runner` runs the programs that
are not drawn, and `ending` raises the failure of an example. `shrinking` ends the run with that
failure if Hypothesis does not.
"""

from clusckpt.oracle.decision import Unspecified
from clusckpt.oracle.verdict import RuleBroken
from clusckpt.stateful.coverage import CoverageWarning
from clusckpt.stateful.machine import CheckpointMachine
from clusckpt.stateful.strategies import clusters, events, registry_trees, registry_values
from clusckpt.testkit.systems.objects import CheckpointSystem

__all__ = [
    "CheckpointMachine",
    "CheckpointSystem",
    "CoverageWarning",
    "RuleBroken",
    "Unspecified",
    "clusters",
    "events",
    "registry_trees",
    "registry_values",
]
