"""A networkx graph that the GraphML and GEXF writers accept.

The writers reject every attribute value whose exact type is not a built-in one, even a `StrEnum`.
They read attributes with `items()`, so that method returns text, while a lookup returns the object.
"""

from collections.abc import ItemsView
from enum import StrEnum
from typing import Any, Self

import networkx as nx

from clusckpt.design.collisions.roots import CheckpointedRoot


class EdgeAttributes(dict[str, Any]):
    """The attributes of an edge."""

    def items(self) -> ItemsView[str, Any]:  # type: ignore[override]
        """Return the attributes, with a relation or a checkpoint as plain text."""
        return {name: _as_text(value) for name, value in super().items()}.items()

    def copy(self) -> Self:
        """Return a copy of the same type, because the GEXF writer reads a copy."""
        return type(self)(self)

    def __reduce__(self) -> tuple[type[Self], tuple[dict[str, Any]]]:
        """Keep the objects in `pickle` and `deepcopy`, which would otherwise use `items()`."""
        return type(self), (dict(self),)


def _as_text(value: object) -> object:
    if isinstance(value, CheckpointedRoot):
        return value.given
    return value.value if isinstance(value, StrEnum) else value


class WritableGraph(nx.DiGraph):  # type: ignore[type-arg]
    """A `DiGraph` whose copies and subgraphs are writable too."""

    edge_attr_dict_factory = EdgeAttributes
