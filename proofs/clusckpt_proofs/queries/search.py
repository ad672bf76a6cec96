"""Where runs are searched, and in which order: small scopes first, and deeper than large ones."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from math import prod
from typing import Final

from clusckpt_proofs.finite.evaluation import Node, Reader
from clusckpt_proofs.queries.bounded import MAX_SIZE, Bounds, DesignBounds
from clusckpt_proofs.queries.design import Design
from clusckpt_proofs.queries.formulas import is_finite, quantified_sorts, universal_sorts
from clusckpt_spec.system.terms import Term

SMALL_SCOPE_STEPS: Final = 14
"""The default depth of a small scope. Microsoft's scenario for rule 6 takes 11 steps."""

_SMALL: Final = 4
"""The largest product of nodes, resources and keys that counts as a small scope."""

_ROUNDS: Final = (5, 11)
"""Every scope is searched to these depths in turn, so that none uses up the time of the others."""


def default_scopes(formula: Term, design: Design | None, steps: int | None) -> list[Bounds]:
    """Return scopes from small to large, up to one element for each variable of a formula."""
    counted = _variables(Reader().read(formula)) if is_finite(formula) else Counter()
    needed = [max(1, min(counted[sort], MAX_SIZE)) for sort in ("Node", "Resource", "Key")]
    if design:
        scopes = {
            (len(design.nodes), members, max(len(part.keys), keys))
            for members, part in design.parts.items()
            for keys in (1, min(len(part.keys) + 1, MAX_SIZE), needed[2])
        }
    else:
        usual = [(1, 1, 1), (2, 2, 1), (2, 2, 2)]
        scopes = {*usual} | {
            (max(nodes, needed[0]), max(resources, needed[1]), max(keys, needed[2]))
            for nodes, resources, keys in usual
        }
    ordered = sorted(scopes, key=lambda scope: (prod(scope), scope))

    def depth(scope: tuple[int, int, int]) -> int:
        is_small = prod(scope) <= _SMALL or scope == ordered[0]
        return SMALL_SCOPE_STEPS if is_small else Bounds().steps

    bounds = DesignBounds if design else Bounds
    return [bounds(*scope, depth(scope) if steps is None else steps) for scope in ordered]


def for_formula(design: Design, formula: Term, *, has_parameters: bool) -> Design:
    """Return the design with the resources and keys that a formula can see.

    A run without the other resources, or their roots, could falsely refute that one exists.
    """
    universal = universal_sorts(formula)
    design = replace(design, names_other_roots="Key" in universal)
    if "Resource" in quantified_sorts(formula.body() if has_parameters else formula):
        return design.with_visible_others(needs_all="Resource" in universal)
    return design


def schedule(scopes: Sequence[Bounds]) -> list[Bounds]:
    """Return the order of the searches. A later search of a scope resumes the earlier one."""
    if len(scopes) == 1:
        return [*scopes]
    early = (
        replace(bounds, steps=min(bounds.steps, depth)) for depth in _ROUNDS for bounds in scopes
    )
    return [*dict.fromkeys((*early, *scopes))]


def _variables(node: Node) -> Counter[str]:
    own = Counter(() if node.name else node.sorts)
    return sum(map(_variables, node.parts), own)
