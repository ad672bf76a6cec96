"""Hypothesis stateful testing. See docs/how-to/test-with-hypothesis.md."""

from clusckpt.oracle.verdict import RuleBroken
from clusckpt.stateful.machine import CheckpointMachine
from clusckpt.stateful.strategies import clusters, events, registry_trees, registry_values
from clusckpt.testkit.systems.objects import CheckpointSystem

__all__ = [
    "CheckpointMachine",
    "CheckpointSystem",
    "RuleBroken",
    "clusters",
    "events",
    "registry_trees",
    "registry_values",
]
