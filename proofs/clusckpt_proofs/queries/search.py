"""The scopes in which runs are searched. Small ones are searched deeper than large ones."""

from collections import Counter
from math import prod
from typing import Final

from clusckpt_proofs.finite.evaluation import Node, Reader
from clusckpt_proofs.queries.bounded import MAX_SIZE, Bounds, DesignBounds
from clusckpt_proofs.queries.design import DesignPart
from clusckpt_proofs.queries.formulas import is_finite
from clusckpt_spec.system.terms import Term

SMALL_SCOPE_STEPS: Final = 14
"""The default depth of a small scope. Microsoft's scenario for rule 6 takes 11 steps."""

TINY_SCOPES: Final = ((1, 1, 1), (1, 2, 1))
"""The nodes, resources and keys of the scopes in which even a deep search is quick."""

_SMALL: Final = 4
"""The largest product of nodes, resources and keys that counts as a small scope."""


def default_scopes(formula: Term, steps: int | None) -> list[Bounds]:
    """Return scopes from small to large, up to one element for each variable of a formula."""
    counted = _variables(Reader().read(formula)) if is_finite(formula) else Counter()
    needed = [max(1, min(counted[sort], MAX_SIZE)) for sort in ("Node", "Resource", "Key")]
    usual = [(1, 1, 1), (2, 2, 1), (2, 2, 2)]
    # Nested keys need a run of several steps, which is far cheaper to find with one resource.
    scopes = {*usual, *TINY_SCOPES, (1, 1, 2)} | {
        (max(nodes, needed[0]), max(resources, needed[1]), max(keys, needed[2]))
        for nodes, resources, keys in usual
    }
    ordered = sorted(scopes, key=lambda scope: (prod(scope), scope))
    return [Bounds(*scope, _depth(scope) if steps is None else steps) for scope in ordered]


def bounds_of(part: DesignPart, steps: int | None, *, is_first: bool) -> Bounds:
    """Return the size of a part of a design, and how deep to search it."""
    scope = len(part.nodes), len(part.members), len(part.roots) + part.spare_keys
    depth = SMALL_SCOPE_STEPS if is_first else _depth(scope)
    return DesignBounds(*scope, depth if steps is None else steps)


def _depth(scope: tuple[int, int, int]) -> int:
    return SMALL_SCOPE_STEPS if prod(scope) <= _SMALL else Bounds().steps


def _variables(node: Node) -> Counter[str]:
    own = Counter(() if node.name else node.sorts)
    return sum(map(_variables, node.parts), own)
