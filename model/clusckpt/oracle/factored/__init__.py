"""The set of possible states in factored form, so that independent roots never multiply.

* A *cell* is a set of overlapping roots, or a key container, with its data on every node.
* The *control state* is the rest: which nodes are up, who owns a group, each resource's state.
* A *product* is one control state with a set of possible states for each cell.
* A *component* is a set of groups that share no cell with others. It is a union of products.

No rule is reimplemented here: `transitions` runs the reference model on one cell at a time. A cell
that influences the control state, as a fatal restore failure does, is *coupled*: its data moves
into the control state. Read `layout`, `component` and `states`, in that order.
"""

from clusckpt.oracle.factored.follower import FactoredFollower, replay

__all__ = ["FactoredFollower", "replay"]
