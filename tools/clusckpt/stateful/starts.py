"""The cluster and the registries with which an example starts, if it draws no others."""

from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from functools import lru_cache
from random import Random
from typing import Any, Final

import hypothesis
from hypothesis import strategies as st
from hypothesis.errors import NoSuchExample
from msgspec.structs import replace

from clusckpt.stateful.strategies import roots_of
from clusckpt_model.names import fold
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.values import WrittenTree

DEFAULT_CLUSTER: Final = Cluster(
    CLUSTER_FORMAT,
    ("N1", "N2"),
    (Group("G1", "N1"),),
    (Resource("R1", "G1", registry_checkpoints=(RegistryCheckpoint("Software\\App"),)),),
)

NO_CLUSTERS: Final = st.none()
"""What a machine with one fixed cluster draws. It is one object, so that `simplest` caches it."""


def first_registry(cluster: Cluster) -> dict[str, WrittenTree]:
    """Return a registry for each node that has every root, with data of its own."""
    return {
        node: {root: {"Port": f"first on {node}"} for root in roots_of(cluster)}
        for node in cluster.nodes
    }


def has_third_node(cluster: Cluster | None) -> bool:
    """Return whether a cluster has a root and at least three nodes, so that two can be down.

    The result is also true for None, so that a search with `simplest` ends at once.
    """
    return cluster is None or bool(cluster.nodes[2:] and roots_of(cluster))


@lru_cache(maxsize=16)
def simplest(strategy: st.SearchStrategy[Any], fits: Callable[[Any], bool] | None = None) -> Any:  # noqa: ANN401 - what it draws
    """Return a strategy's simplest value that satisfies `fits`, or None if none is found.

    The search runs in another thread, because Hypothesis does not allow one test inside another.
    Hypothesis makes a full garbage collection for each new thread, so the result is cached.
    """
    how = hypothesis.settings(
        database=None,
        derandomize=False,
        max_examples=100,
        phases=[hypothesis.Phase.generate],
        verbosity=hypothesis.Verbosity.quiet,
    )
    with ThreadPoolExecutor(1) as pool:
        # With `derandomize`, Hypothesis would warn that `--hypothesis-seed` has no effect.
        random = Random(0)  # noqa: S311 - not used for security
        test = fits or (lambda _: True)
        find = pool.submit(hypothesis.find, strategy, test, settings=how, random=random)
        try:
            return find.result()
        except NoSuchExample:
            if fits is None:  # The user's strategy can draw nothing at all.
                raise
            return None


def with_declared_names(cluster: Cluster) -> Cluster:
    """Spell each reference as its node, group or resource is declared.

    Names ignore letter case, but the generators and most classes use them as dictionary keys.
    """

    def speller(declared: Iterable[str]) -> Callable[[str], str]:
        spellings = {fold(name): name for name in declared}
        return lambda name: spellings.get(fold(name), name)

    node = speller(cluster.nodes)
    group = speller(entry.name for entry in cluster.groups)
    provider = speller(entry.name for entry in cluster.resources)
    groups = (
        replace(
            entry,
            owner=entry.owner and node(entry.owner),
            preferred_owners=tuple(map(node, entry.preferred_owners)),
        )
        for entry in cluster.groups
    )
    resources = (
        replace(
            entry,
            group=group(entry.group),
            possible_owners=entry.possible_owners and tuple(map(node, entry.possible_owners)),
            dependencies=tuple(map(provider, entry.dependencies)),
        )
        for entry in cluster.resources
    )
    return replace(cluster, groups=tuple(groups), resources=tuple(resources))
