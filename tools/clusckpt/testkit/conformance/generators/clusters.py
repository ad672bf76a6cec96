"""Hypothesis strategies for initial states: small clusters with overlapping roots."""

from collections.abc import Sequence
from itertools import count
from random import Random
from typing import Final

from hypothesis import strategies as st

from clusckpt.testkit.conformance.programs.alphabets import draw_key_name
from clusckpt.testkit.conformance.programs.contents import (
    VALUES,
    drawn_trees,
    sample_tree,
    stale_tree,
)
from clusckpt.testkit.conformance.programs.program import ProgramNames
from clusckpt_model.names import SEPARATOR
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    Platform,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.values import WrittenTree

GROUPS = ("G1", "G2", "G3")
RESOURCES = ("R1", "R2", "R3")
CONTAINERS = ("1\\\\Box", "24\\Provider\\Key")

_SOFTWARE: Final = "Software\\"
_APPLICATIONS: Final = ("App", "App", "Acme Ltd.\\Payroll 2.1 (x64)", "Größe\\製品", "a.b-c_d\\$1")
"""Application key names below `Software`. The plain name is the most likely."""


def node_names(count: int) -> tuple[str, ...]:
    """Return N1, N2 and so on."""
    return tuple(f"N{number + 1}" for number in range(count))


def application_names(
    application: str, nodes: int = 2, resources: int = 1, groups: int = 1
) -> ProgramNames:
    r"""Return the names that a program uses for one application's settings.

    The roots are the main key, a subkey of it, the main key in lower case, an unrelated key with
    the same last component, and a key that is in no initial state. The keys to write are the main
    key, its subkey, the unrelated key, the main key in the 32-bit view, a sibling whose name starts
    with the main key's, a deep subkey, and the main key in upper case.

    >>> application_names("App").roots[:3]
    ('Software\\App', 'Software\\App\\Sub', 'software\\app')
    """
    root = _SOFTWARE + application
    called_alike = f"{_SOFTWARE}Other\\{application.rsplit(SEPARATOR, maxsplit=1)[-1]}"
    roots = (root, f"{root}\\Sub", root.lower(), called_alike, f"{root} later")
    keys = (
        *roots[:2],
        roots[3],
        f"{_SOFTWARE}Wow6432Node\\{application}",
        f"{root}2",
        f"{root}\\Sub\\Größe 1.0\\x\\y",
        root.upper(),
    )
    return ProgramNames(
        node_names(nodes), GROUPS[:groups], RESOURCES[:resources], roots, keys, CONTAINERS
    )


def _initial_roots(roots: tuple[str, ...]) -> st.SearchStrategy[tuple[str, ...]]:
    """Draw the initial roots of a resource, preferring the main key so that resources overlap."""
    main, below, _, apart, later = roots
    return st.sampled_from(
        [(main,), (main,), (main, below), (below,), (apart,), (main, apart), (main, later), ()]
    )


@st.composite
def _registries(draw: st.DrawFn, names: ProgramNames) -> dict[str, WrittenTree]:
    """Draw either a sample tree with empty, stale or equal copies elsewhere, or random trees."""
    if draw(st.sampled_from([True, True, False])):
        root, _, apart, _, neighbour, *_ = names.keys
        is_large = draw(st.sampled_from([False] * 5 + [True]))
        tree = sample_tree(root, is_large=is_large)
        tree |= {neighbour: {"v": "not the root"}, apart: {"v": "apart"}}
        others = draw(st.sampled_from([{}, stale_tree(tree), tree]))
        return {node: others if index else tree for index, node in enumerate(names.nodes)}
    return {node: draw(drawn_trees(names.keys[:-1])) for node in names.nodes}


@st.composite
def _plain_registries(draw: st.DrawFn, names: ProgramNames) -> dict[str, WrittenTree]:
    """Draw a few keys with one value each, which is quick to set up by hand."""
    keys = names.keys
    key_sets = st.sampled_from([keys[:1], keys[:2], keys[:3], keys[1:2], ()])
    value = st.sampled_from(VALUES)
    return {node: {key: {"v": draw(value)} for key in draw(key_sets)} for node in names.nodes}


@st.composite
def starts(
    draw: st.DrawFn, platform: Platform = "x64", *, plain: bool = False, nodes: int | None = None
) -> tuple[ResetParams, ProgramNames]:
    """Draw a cluster with two or three nodes and up to three resources, and the names to use.

    Args:
        draw: supplied by Hypothesis.
        platform: the processor architecture of the nodes.
        plain: whether to keep the registries minimal.
        nodes: the number of nodes, if the implementation has a fixed one.
    """
    application = "App" if plain else draw(st.sampled_from(_APPLICATIONS))
    nodes = nodes or draw(st.integers(2, 3))
    resources = draw(st.integers(1, 3))
    names = application_names(application, nodes, resources, draw(st.integers(1, resources)))
    entries = _resources(draw, names)
    owned = tuple(
        Group(name, owner=names.nodes[0] if index == 0 else draw(st.sampled_from(names.nodes)))
        for index, name in enumerate(names.groups)
    )
    cluster = Cluster(CLUSTER_FORMAT, names.nodes, owned, entries, platform=platform)
    registry = draw((_plain_registries if plain else _registries)(names))
    containers = draw(st.lists(st.sampled_from(CONTAINERS), unique=True, max_size=1))
    key_sets = {names.nodes[0]: dict.fromkeys(containers, "first")} if containers else {}
    filled = {node: tree for node, tree in registry.items() if tree}
    return ResetParams(cluster, filled, key_sets), names


_MAIN: Final = "Software\\App"
_BESIDE = f"{_MAIN}2"
_ALIKE = "Software\\Other\\App"
_BELOW = f"{_MAIN}\\Sub"

_MAX_ROOT_NAME: Final = 100
"""Other names are made by appending to that of a root."""

Layout = Sequence[tuple[str, str, Sequence[str]]]
"""The name, the group and the roots of each resource."""

WALK_LAYOUTS: Final[Sequence[Layout]] = (
    *[[("R1", "G1", [_MAIN])]] * 5,
    *[[("R1", "G1", [_MAIN, other])] for other in (_BESIDE, _ALIKE, _BESIDE, _ALIKE, _BELOW)],
    [("R1", "G1", [_BESIDE, _MAIN, _ALIKE])],
    *[[("R1", "G1", [_MAIN]), ("R10", "G1", [other])] for other in (_BESIDE, _ALIKE, _MAIN)],
    *[
        [("R1", "G1", [_MAIN]), ("R10", "G2", [other])]
        for other in (_BESIDE, _ALIKE, _ALIKE, _MAIN, _MAIN, _BELOW)
    ],
)
"""Clusters without dependencies, the simplest first. Some names begin with other names."""


def with_drawn_roots(layout: Layout, seed: int) -> Layout:
    """Move the roots to keys with a drawn name, for one seed in three but not for 0."""
    random = Random(seed)  # noqa: S311 - not used for security
    if not seed or random.randrange(3):
        return layout
    name = next(name for _ in count() if len(name := draw_key_name(random)) <= _MAX_ROOT_NAME)
    return [
        (resource, group, [root.replace("App", f"App\\{name}") for root in roots])
        for resource, group, roots in layout
    ]


def walk_cluster(
    layout: Layout, nodes: tuple[str, ...], second_owner: str, platform: Platform = "x64"
) -> Cluster:
    """Return a cluster whose first group is on the first node."""
    groups = {group: nodes[0] if group == "G1" else second_owner for _, group, _ in layout}
    resources = tuple(
        Resource(name, group, registry_checkpoints=tuple(map(RegistryCheckpoint, roots)))
        for name, group, roots in layout
    )
    owned = tuple(Group(name, owner) for name, owner in groups.items())
    return Cluster(CLUSTER_FORMAT, nodes, owned, resources, platform=platform)


def walk_start(random: Random, nodes: int | None, platform: Platform | None) -> ResetParams:
    """Choose the cluster of a random walk. Its trees are small, so that calls are cheap."""
    names = node_names(nodes or random.choice((2, 3, 3)))
    layout = with_drawn_roots(random.choice(WALK_LAYOUTS), random.getrandbits(32))
    second_owner = random.choice(names)
    is_everywhere = random.getrandbits(1)
    registry: dict[str, WrittenTree] = {}
    for _, group, roots in layout:
        for node in names if is_everywhere else [names[0] if group == "G1" else second_owner]:
            for root in roots:
                registry.setdefault(node, {})[root] = {"Port": f"first on {node}"}
    return ResetParams(walk_cluster(layout, names, second_owner, platform or "x64"), registry)


def _resources(draw: st.DrawFn, names: ProgramNames) -> tuple[Resource, ...]:
    """Draw resources. Each may depend on the previous one in its group.

    Only the first resource may be restricted to the first node, because only the first group is
    certain to start there.
    """
    made: list[Resource] = []
    first_roots = _initial_roots(names.roots)
    for index, name in enumerate(names.resources):
        group = names.groups[min(index, len(names.groups) - 1)]
        above = made[-1].name if made and made[-1].group == group else None
        bound = draw(st.sampled_from([None, None, None, names.nodes[:1]])) if index == 0 else None
        roots = tuple(RegistryCheckpoint(key) for key in draw(first_roots))
        depends = above is not None and draw(st.sampled_from([False, True]))
        made.append(
            Resource(
                name,
                group,
                possible_owners=bound,
                dependencies=(above,) if above is not None and depends else (),
                registry_checkpoints=roots,
            )
        )
    return tuple(made)
