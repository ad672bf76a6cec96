"""A Hypothesis strategy for small designs whose resources share keys and containers."""

from hypothesis import strategies as st
from msgspec.structs import replace

from clusckpt_model.containers import DEFAULT_PROVIDERS
from clusckpt_spec.formats.cluster import Cluster, Group, RegistryCheckpoint, Resource, View

NODES = ("N1", "N2", "N3")
GROUPS = ("G", "H", "I")
KEYS = (
    r"Software\X",
    r"software\x\Y",
    r"Software\Wow6432Node\X",
    r"Software\Policies\X",
    r"System\CurrentControlSet\X",
    r"System\ControlSet001\x\Y",
)
VIEWS: tuple[View, ...] = ("native", "32")
CONTAINERS = (r"1\P\K", r"1\p\k", r"1\\K", rf"1\{DEFAULT_PROVIDERS[1]}\k", r"01\\K")

_groups = st.sampled_from(GROUPS)
_entries = st.builds(RegistryCheckpoint, st.sampled_from(KEYS), st.sampled_from(VIEWS))
_keys = st.lists(_entries, max_size=3, unique_by=lambda entry: entry.key.lower())
_containers = st.lists(st.sampled_from(CONTAINERS), max_size=2, unique_by=str.lower)


@st.composite
def clusters(draw: st.DrawFn, *, known: bool = False) -> Cluster:
    """A cluster of at most three nodes and four resources, with at most three nested keys."""
    nodes = NODES[: draw(st.integers(1, 3))]
    owners = st.lists(st.sampled_from(nodes), min_size=1, unique=True).map(tuple)
    possible_owners = owners if known else st.none() | owners
    owner = st.none() | st.sampled_from(nodes)
    resources: list[Resource] = []
    for name in "ABCD"[: draw(st.integers(1, 4))]:
        group, keys, containers = draw(_groups), draw(_keys), draw(_containers)
        needed = [one.name for one in resources if one.group == group]
        chosen = st.lists(st.sampled_from(needed), unique=True) if needed else st.just([])
        resources.append(
            Resource(
                name,
                group,
                possible_owners=draw(possible_owners),
                dependencies=tuple(draw(chosen)),
                registry_checkpoints=tuple(keys),
                crypto_checkpoints=tuple(containers),
            )
        )
    groups = [Group(name, draw(owner)) for name in GROUPS]
    return Cluster("clusckpt-cluster/1", nodes, tuple(groups), tuple(resources))


@st.composite
def colliding_clusters(draw, *, known=False):
    """A random cluster with two more resources that are certain to collide.

    Few clusters from `clusters` have a collision. The two groups start on different nodes, and may
    have only a third node in common.
    """
    cluster = replace(draw(clusters(known=known)), nodes=(*NODES, "N4"))
    first, second, common, spare = draw(st.permutations(cluster.nodes))
    groups, resources = [], []
    for name, owner, other in (("E", first, second), ("F", second, first)):
        more = draw(st.sampled_from([(), (spare,), (other,)]))
        checkpoint = RegistryCheckpoint(draw(st.sampled_from(KEYS[:2])))
        groups.append(Group(f"Group of {name}", owner))
        resources.append(
            Resource(
                name,
                groups[-1].name,
                possible_owners=(owner, common, *more),
                registry_checkpoints=(checkpoint,),
            )
        )
    return replace(
        cluster, groups=(*cluster.groups, *groups), resources=(*cluster.resources, *resources)
    )
