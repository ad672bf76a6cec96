"""The `lists` system: checkpoint lists, as control codes read and change them.

Read `state` first, then `codes`. This system models names: which are equal, which refer to the same
key, and which are in a list. The `checkpoints` and `containers` systems model stored copies and
restores.
"""

from clusckpt_spec.system.lists.specification import LISTS

__all__ = ["LISTS"]
