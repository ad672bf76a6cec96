"""The `containers` system: key containers that follow a resource between nodes.

Read `state` first, then `copies`. Like a root, a container has a list entry and a stored copy, and
is restored before online. Unlike a root, it is not a tree, and no built-in reading monitors it for
changes (A39). `guarantees` has the theorems about runs, and `theorems` those about single steps.
"""

from clusckpt_spec.system.containers.specification import CONTAINERS

__all__ = ["CONTAINERS"]
