"""Reduce a large design: to a summary for a proof, and to a few small parts for a counterexample.

A summary states fewer facts than the design, so what it proves is true of the design. A run of a
part leaves every other resource offline, and counts only if it replays on the whole design.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from itertools import combinations, islice
from typing import Final

from clusckpt_model.names import fold
from clusckpt_proofs.queries.bounded import MAX_SIZE
from clusckpt_proofs.queries.design import Design, Member, overlapping
from clusckpt_proofs.queries.formulas import state_symbols, universal_sorts
from clusckpt_proofs.queries.names import Name
from clusckpt_proofs.queries.search import for_formula
from clusckpt_spec.system.terms import Term

MAX_NAMED: Final = 32
"""A proof names every resource and key only if there are at most so many of each."""

_MAX_COLLISIONS: Final = 3


def is_large(design: Design) -> bool:
    """Return whether a design has too many members or roots to search them all at once."""
    return max(len(design.members), len(design.roots)) > MAX_SIZE


def summary(design: Design, names: Collection[Name], *, replicates: bool) -> Design:
    """Name only what a query names. Of the others, keep where they run and if none collides."""
    part = _with_members(design, design.named(names))
    is_known = not design.has_unlisted_resources and all(m.is_exact for m in design.everyone)
    is_free = is_known and not any(design.collisions(replicates=replicates))
    return replace(part, selected=0, is_summary=True, has_no_collision=is_free)


def parts_to_search(
    design: Design,
    formula: Term,
    names: Collection[Name],
    *,
    has_parameters: bool,
    replicates: bool,
) -> Iterator[Design]:
    """Yield the parts in which a counterexample is most likely, each with the named resources."""
    named, universal = design.named(names), universal_sorts(formula)
    choices = _interesting(design, named, replicates=replicates)
    for chosen in dict.fromkeys(tuple(dict.fromkeys((*named, *more))) for more in choices):
        part = _with_members(design, chosen)
        if "Key" not in universal:
            part = _with_few_roots(part, names)
        part = for_formula(part, formula, has_parameters=has_parameters)
        for smallest in islice(part.parts.values(), 1):
            # A formula about all nodes, or about collisions on any, would notice a missing one.
            has_all = "Node" in universal or "alone" in state_symbols(formula)
            nodes = design.nodes if has_all else _few_nodes(smallest, names)
            yield replace(smallest, nodes=nodes, is_fixed=True)


def _with_members(design: Design, chosen: Sequence[Member]) -> Design:
    selected = {*design.members[: design.selected]}
    members = tuple(sorted(chosen, key=lambda member: member not in selected))
    others = tuple(member for member in design.everyone if member not in members)
    return replace(design, members=members, selected=len(selected & {*chosen}), others=others)


def _interesting(
    design: Design, named: Sequence[Member], *, replicates: bool
) -> Iterator[Sequence[Member]]:
    """Yield colliding pairs, then a pair that can meet, and a resource with nested roots."""
    selected = design.members[: design.selected]
    pairs = [
        pair
        for pair in design.collisions(replicates=replicates)
        if all(member.is_exact for member in pair) and any(member in selected for member in pair)
    ]
    pairs.sort(key=lambda pair: (-len({*pair} & {*named}), len(pair[0].needs | pair[1].needs)))
    yield from [named] if named else ()
    yield from pairs[:_MAX_COLLISIONS]
    with_roots = [member for member in selected if member.roots] or selected
    nodes = {member: {*design.hosts_of(member)} for member in with_roots}
    with_roots = sorted(with_roots, key=lambda member: (len(nodes[member]) == 1, len(member.needs)))
    meeting = (pair for pair in combinations(with_roots, 2) if nodes[pair[0]] & nodes[pair[1]])
    yield min(meeting, key=lambda pair: pair[0].group == pair[1].group, default=with_roots[:2])
    yield from islice(([member] for member in with_roots if member.has_nested_roots), 1)


def _with_few_roots(part: Design, names: Collection[Name]) -> Design:
    """Keep one root of each member, a shared one if it has any, with all that overlap those."""
    every = [root for member in part.members for root in member.roots]
    shared = [root for root in every if sum(overlapping([root], [other]) for other in every) > 1]
    kept = [name.text for name in names if name.sort == "key"] + shared[:1]
    kept += [m.roots[0] for m in part.members if m.roots and not overlapping(m.roots, kept)]
    tops = [root for root in every if overlapping([root], kept)]
    members = (
        replace(member, roots=tuple(root for root in member.roots if overlapping([root], tops)))
        for member in part.members
    )
    return replace(part, members=tuple(members))


def _few_nodes(part: Design, names: Collection[Name]) -> tuple[str, ...]:
    """Return the owners, the named nodes, a node on which the members meet, and a place to move."""
    kept = {fold(name.text) for name in names if name.sort == "node"}
    kept |= {fold(member.owner) for member in part.members if member.owner}
    hosts = [[*map(fold, part.hosts_of(member))] for member in part.members]
    common = (
        [node for node in first if node in second] for first, second in combinations(hosts, 2)
    )
    for nodes in (*common, *hosts):
        kept.update(nodes[:1] if kept.isdisjoint(nodes) else ())
    if all(len(kept.intersection(nodes)) <= 1 for nodes in hosts):
        kept.update([node for nodes in hosts for node in nodes if node not in kept][:1])
    return tuple(node for node in part.nodes if fold(node) in kept)
