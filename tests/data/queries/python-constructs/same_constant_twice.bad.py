"""Meant: any two nodes hold the same data for a key."""

from z3 import Const, ForAll

from clusckpt_proofs.queries import invariant


def some_node(s):
    return Const("node", s.sorts.named("node"))


@invariant(k="key")
def registries_agree(s, k):
    first, second = some_node(s), some_node(s)
    return ForAll([first, second], s.registry(first, k) == s.registry(second, k))
