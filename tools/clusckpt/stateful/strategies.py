"""The Hypothesis strategies of the conformance kit, for use in other tests."""

from collections.abc import Sequence
from dataclasses import replace
from functools import cache
from itertools import product

from hypothesis import strategies as st

from clusckpt.testkit.conformance.generators.clusters import (
    WALK_LAYOUTS,
    application_names,
    node_names,
    starts,
    walk_cluster,
    with_drawn_roots,
)
from clusckpt.testkit.conformance.generators.scenarios.builder import scenario_params
from clusckpt.testkit.conformance.generators.strategies import single_calls
from clusckpt.testkit.conformance.programs.contents import drawn_trees, values
from clusckpt_model.names import fold
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.values import WrittenTree, WrittenValue


def clusters(*, nodes: int | None = None, dependencies: bool = True) -> st.SearchStrategy[Cluster]:
    """Return a strategy for clusters of up to three resources, with shared and nested roots.

    A machine that has this strategy also tries two larger clusters, whose names are alike.

    Args:
        nodes: the number of nodes; by default two or three.
        dependencies: if false, no resource depends on another, and each can run on every node.

    Examples:
        >>> from hypothesis import find
        >>> from clusckpt.stateful import clusters
        >>> cluster = find(clusters(nodes=3, dependencies=False), lambda c: len(c.resources) > 1)
        >>> cluster.nodes
        ('N1', 'N2', 'N3')
    """
    return _clusters(nodes or None, dependencies=bool(dependencies))


def is_built_in(strategy: object, nodes: int) -> bool:
    """Return whether `clusters` made a strategy, which has drawn a cluster with so many nodes."""
    options = product((None, nodes), (False, True))
    return any(strategy is _clusters(count, dependencies=flag) for count, flag in options)


@cache
def _clusters(nodes: int | None, *, dependencies: bool) -> st.SearchStrategy[Cluster]:
    if dependencies:
        return starts(plain=True, nodes=nodes).map(lambda drawn: drawn[0].cluster)
    layouts = st.builds(with_drawn_roots, st.sampled_from(WALK_LAYOUTS), st.integers(0, 2**16))
    names = st.sampled_from([nodes] if nodes else [2, 3, 3]).map(node_names)
    return names.flatmap(
        lambda drawn: st.builds(walk_cluster, layouts, st.just(drawn), st.sampled_from(drawn))
    )


def registry_values() -> st.SearchStrategy[WrittenValue]:
    """Return a strategy for registry values of every type: text, numbers and `RawValue`.

    Examples:
        >>> from hypothesis import given
        >>> from clusckpt import Copier
        >>> from clusckpt.stateful import registry_values
        >>> @given(registry_values())
        ... def test_the_bytes_survive(value):
        ...     kind, data = Copier.to_bytes(value)
        ...     assert Copier.to_bytes(Copier.from_bytes(kind, data)) == (kind, data)
        >>> test_the_bytes_survive()
    """
    return values


def registry_trees(
    keys: Sequence[str] = ("Software\\App", "Software\\App\\Sub"),
) -> st.SearchStrategy[WrittenTree]:
    """Return a strategy for trees `{key: {name: value}}`, with a few values in each key.

    Args:
        keys: the paths from which a tree takes some.

    Examples:
        >>> from hypothesis import find
        >>> from clusckpt.stateful import registry_trees
        >>> tree = find(registry_trees(["App"]), lambda tree: tree.get("App"))
        >>> list(tree)
        ['App']
    """
    return drawn_trees(keys)


def events(cluster: Cluster) -> st.SearchStrategy[AnyEvent]:
    """Return a strategy for writes, requests and failures. One may be impossible in a given state.

    Args:
        cluster: the design whose nodes, groups, resources and roots the events name.

    Examples:
        >>> from hypothesis import find
        >>> from clusckpt.stateful import events
        >>> from clusckpt.examples import colliding_design
        >>> from clusckpt_spec.formats.events import NodeCrash
        >>> crash = find(events(colliding_design()), lambda event: isinstance(event, NodeCrash))
        >>> crash.node in ("N1", "N2")
        True
    """
    default = application_names("App")
    roots = roots_of(cluster) or default.roots
    names = replace(
        default,
        nodes=cluster.nodes,
        groups=tuple(group.name for group in cluster.groups),
        resources=tuple(resource.name for resource in cluster.resources),
        roots=roots,
        keys=(*roots, *(f"{root}\\Sub" for root in roots)),
    )
    return scenario_params(names).map(single_calls).flatmap(st.sampled_from)


def roots_of(cluster: Cluster) -> tuple[str, ...]:
    """Return each checkpointed key of a cluster once, in its first spelling."""
    keys = [root.key for resource in cluster.resources for root in resource.registry_checkpoints]
    spelled = {fold(key): key for key in reversed(keys)}
    return tuple(dict.fromkeys(spelled[fold(key)] for key in keys))
