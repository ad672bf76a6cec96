"""The transition system: the rules as Z3 terms over any number of nodes, resources and keys.

Read `state` first, then `actions.registry`, then `invariants.published_rules`.
"""
