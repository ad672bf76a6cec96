"""Connected components of an undirected graph.

networkx provides this too, but importing it takes longer than checking a short trace.
"""

from collections.abc import Iterable


def connected_components[T](edges: Iterable[tuple[T, T]]) -> list[set[T]]:
    """Return the connected components. Pass an isolated vertex as an edge to itself.

    >>> connected_components([(1, 2), (3, 3), (4, 2)])
    [{1, 2, 4}, {3}]
    """
    component_of: dict[T, set[T]] = {}
    for start, end in edges:
        both = component_of.setdefault(start, {start}), component_of.setdefault(end, {end})
        small, large = sorted(both, key=len)
        if small is not large:
            large |= small
            component_of.update(dict.fromkeys(small, large))
    return list({id(part): part for part in component_of.values()}.values())
