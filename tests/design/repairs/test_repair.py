"""A repair ends every conflict of its cause with the fewest changes, and loses nothing itself."""

import msgspec
import pytest
from hypothesis import given, settings

from clusckpt.core.registry import MAX_KEY_NAME_LENGTH
from clusckpt.design.collisions import Conflict, ModelBug, Root, find_conflicts
from clusckpt.design.repairs import (
    RenamedRoot,
    Repair,
    RepairStrategy,
    repair_design,
    repaired_cluster,
)
from clusckpt.design.repairs.repair import NO_OWNERS, OWNERS_NOT_KNOWN
from clusckpt.files.cluster_checks import cluster_faults
from clusckpt_spec.formats.cluster import Cluster, Group, RegistryCheckpoint, Resource, View
from tests.design.repairs.witness_replay import replay_witness
from tests.designs import colliding_clusters

KEY = r"Software\X"
NODES = ("N1", "N2", "N3")


def resource(name: str, *keys: str | tuple[str, View], crypto: tuple[str, ...] = ()) -> Resource:
    """A resource in a group of its own on both nodes."""
    roots = tuple(
        RegistryCheckpoint(key) if isinstance(key, str) else RegistryCheckpoint(*key)
        for key in keys
    )
    return Resource(
        name,
        f"G{name}",
        possible_owners=("N1", "N2"),
        registry_checkpoints=roots,
        crypto_checkpoints=crypto,
    )


def repaired(*resources: Resource) -> list[Repair]:
    """The repairs of a design; once made they leave no fault and no conflict in it."""
    cluster = design(*resources)
    found = repair_design(cluster, find_conflicts(cluster))
    renamed = repaired_cluster(cluster, found)
    if not any(one.refusal for one in found):
        assert find_conflicts(renamed).conflicts == ()
    assert list(cluster_faults(renamed)) == []
    return list(found)


def design(*resources: Resource) -> Cluster:
    """A cluster of two nodes."""
    groups = tuple(Group(one.group) for one in resources)
    return Cluster("clusckpt-cluster/1", ("N1", "N2"), groups, resources)


def names(*resources: Resource) -> list[tuple[str, str, str]]:
    """What is renamed to what."""
    return [
        (one.resource, one.before, one.after)
        for repair in repaired(*resources)
        for one in repair.renamed
    ]


@pytest.mark.rule("CKPT-INSTANCES")
def test_last_component_gets_the_name() -> None:
    """The first keeps its key; each other one gets its own name appended to the last component."""
    found = repaired(resource("B", KEY), resource("A", KEY), resource("C", r"software\x"))

    assert found == [
        Repair(
            (
                RenamedRoot("B", KEY, r"Software\X (B)"),
                RenamedRoot("C", r"software\x", r"software\x (C)"),
            )
        )
    ]


def test_below_another_root() -> None:
    """Below another resource's root, the component of that root is the one that changes."""
    assert names(resource("A", KEY), resource("B", r"software\X\Y\Z")) == [
        ("B", r"software\X\Y\Z", r"software\X (B)\Y\Z")
    ]


def test_above_another_root() -> None:
    """Above another resource's root, the last component changes."""
    assert names(resource("A", r"Software\X\Y"), resource("B", KEY)) == [
        ("B", KEY, r"Software\X (B)")
    ]


def test_fewest() -> None:
    """One checkpoint gets another name rather than two."""
    assert names(resource("A", KEY), resource("B", KEY, r"Software\X\Y")) == [
        ("A", KEY, r"Software\X (A)")
    ]


def test_nested_roots_of_one_resource_stay_together() -> None:
    """The roots of one resource move under one new name, if it is the one that moves."""
    bound = [
        msgspec.structs.replace(resource(name, KEY), possible_owners=(node,))
        for name, node in zip("ACD", NODES, strict=True)
    ]
    everywhere = resource("B", KEY, r"Software\X\Y")
    cluster = msgspec.structs.replace(
        design(*bound, msgspec.structs.replace(everywhere, possible_owners=NODES)), nodes=NODES
    )
    (repair,) = repair_design(cluster, find_conflicts(cluster))

    assert [(one.resource, one.before, one.after) for one in repair.renamed] == [
        ("B", KEY, r"Software\X (B)"),
        ("B", r"Software\X\Y", r"Software\X (B)\Y"),
    ]


def test_32bit_view() -> None:
    """A key of the 32-bit view is renamed as it is written, and stays in that view."""
    (repair,) = repaired(
        resource("A", r"Software\Wow6432Node\X"), resource("B", (r"Software\X\Y", "32"))
    )

    assert repair.renamed == (RenamedRoot("B", r"Software\X\Y", r"Software\X (B)\Y", "32"),)


def test_containers() -> None:
    """A container gets the name appended to its key."""
    assert names(resource("A", crypto=(r"1\P\K",)), resource("B", crypto=(r"1\P\k",))) == [
        ("B", r"1\P\k", r"1\P\k (B)")
    ]


def test_container_without_a_provider() -> None:
    """A new container name is one that exists under no provider of the type (A20)."""
    found = names(
        resource("A", crypto=(r"1\\K",)),
        resource("B", crypto=(r"1\\K",)),
        resource("C", crypto=(r"1\P\K (B)",)),
    )

    assert found == [("B", r"1\\K", r"1\\K (B 2)")]


def test_backslash_in_a_resource_name() -> None:
    """A backslash, which no key name can have, becomes a hyphen."""
    assert names(resource("A", KEY), resource("SQL\\B", KEY)) == [
        ("SQL\\B", KEY, r"Software\X (SQL-B)")
    ]


def test_name_that_is_taken() -> None:
    """A name at or under which something lies already is not given again."""
    assert names(
        resource("A", KEY), resource("B", KEY), resource("C", r"Software\X (b)\Y", r"Other\C")
    ) == [("B", KEY, r"Software\X (B 2)")]


def test_name_that_the_resource_has() -> None:
    """A resource does not get a name that another checkpoint of it has, in any view (A10)."""
    assert names(resource("A", KEY), resource("B", KEY, (r"Software\X (B)", "32"))) == [
        ("B", KEY, r"Software\X (B 2)")
    ]


def test_resources_with_alike_names() -> None:
    """Two resources whose names are the same once cleaned get different keys."""
    found = names(resource("A", KEY), resource("B-C", KEY), resource("B\\C", KEY))

    assert [after for _, _, after in found] == [r"Software\X (B-C)", r"Software\X (B-C 2)"]


def test_long_names() -> None:
    """A new component is never longer than a key name can be, and still nobody else's."""
    long = "L" * 250
    found = names(resource("A", rf"S\{long}"), resource("B" * 200, rf"S\{long}"))
    component = found[0][2].split("\\")[1]

    assert len(component) == MAX_KEY_NAME_LENGTH
    assert component.startswith("L" * 200)


def test_only_what_is_in_the_way() -> None:
    """A root that is in no conflict keeps its name, and of each shared key the first keeps it."""
    found = names(
        resource("A", KEY),
        resource("B", KEY, r"Software\Shared", r"Software\Own"),
        resource("C", r"Software\Shared"),
    )

    assert found == [
        ("B", KEY, r"Software\X (B)"),
        ("C", r"Software\Shared", r"Software\Shared (C)"),
    ]


@pytest.mark.parametrize(
    ("key", "reason"),
    [
        ("Software", "many programs keep their keys under it"),
        (r"Software\Wow6432Node", "many programs keep their keys under it"),
        (
            r"SYSTEM\ControlSet002\Services\Acme",
            (
                "Windows or the service itself expects this name (KB290651; "
                "Microsoft directory services blog (AskDS), clustered certification authority)"
            ),
        ),
        (
            r"Software\Wow6432Node\Classes\CLSID",
            "Windows expects this name (win32 WinProg64/shared-registry-keys)",
        ),
        (
            r"SOFTWARE\Microsoft\MSMQ",
            "Message Queuing expects this name (KB310327)",
        ),
    ],
)
def test_key_with_a_fixed_name(key: str, reason: str) -> None:
    """A key that is looked for under its name gets no other, and what else can be done is told."""
    (repair,) = repaired(resource("A", key), resource("B", key))

    assert repair.refusal == f"{key} of B cannot be renamed: {reason}; {NO_OWNERS}"
    assert [one.partition(":")[0] for one in repair.choices] == [
        "Possible owners",
        "Anti-affinity",
        "Identical contents",
        "Acceptance",
    ]


def test_above_a_fixed_name() -> None:
    """Nor does a key below one that would have to be called otherwise as well."""
    (repair,) = repaired(
        resource("A", r"Software\Microsoft"), resource("B", r"Software\Microsoft\X")
    )

    assert repair.renamed == ()
    assert repair.refusal.startswith(r"Software\Microsoft\X of B cannot be renamed: ")


def test_one_checkpoint_for_a_group() -> None:
    """What is in one group needs no second checkpoint of a key, and no nodes of its own."""
    both = [
        msgspec.structs.replace(resource(name, r"SOFTWARE\Microsoft\MSMQ"), group="G")
        for name in "AB"
    ]
    cluster = msgspec.structs.replace(design(*both), groups=(Group("G"),))
    (repair,) = repair_design(cluster, find_conflicts(cluster))

    assert [one.partition(":")[0] for one in repair.choices] == [
        "One checkpoint",
        "Identical contents",
        "Acceptance",
    ]


def test_directly_below_the_machine() -> None:
    """No key can be created there, so that none can get another name there either."""
    (repair,) = repaired(resource("A", "Acme"), resource("B", r"Acme\X"))

    assert repair.refusal == (
        r"Acme\X of B would need a new name directly under HKEY_LOCAL_MACHINE, where keys cannot "
        f"be created; {NO_OWNERS}"
    )


def test_each_repair_stands_alone() -> None:
    """Making one repair ends its cause, whether or not others are made."""
    resources = [resource(name, rf"Software\{name[0]}") for name in ("A1", "A2", "B1", "B2")]
    cluster = design(*resources)
    first, second = repair_design(cluster, find_conflicts(cluster))

    assert [
        [cause.resources for cause in find_conflicts(repaired_cluster(cluster, [one])).causes]
        for one in (first, second)
    ] == [[("B1", "B2")], [("A1", "A2")]]


def on(nodes: str, name: str, group: str = "") -> Resource:
    """A resource with the shared key and some nodes, named by their numbers."""
    owners = tuple(f"N{number}" for number in nodes)
    made = msgspec.structs.replace(resource(name, KEY), possible_owners=owners)
    return msgspec.structs.replace(made, group=group or made.group)


def by_owners(*resources: Resource, **owners: str) -> tuple[Repair, ...]:
    """The repairs of a cluster of four nodes that change possible owners first."""
    groups = tuple(Group(name, owners.get(name)) for name in {one.group for one in resources})
    cluster = msgspec.structs.replace(
        design(*resources), nodes=("N1", "N2", "N3", "N4"), groups=groups
    )
    found = repair_design(cluster, find_conflicts(cluster), RepairStrategy.OWNERS)
    if not any(one.refusal for one in found):
        assert find_conflicts(repaired_cluster(cluster, found)).conflicts == ()
    return found


def test_owners() -> None:
    """Two groups that can run on four nodes get two each, and stay where they are."""
    (repair,) = by_owners(on("1234", "A"), on("1234", "B"), GA="N1", GB="N3")
    left = {one.resource: one.after for one in repair.narrowed}

    assert repair.renamed == ()
    assert {len(nodes) for nodes in left.values()} == {2}
    assert ("N1" in left["A"], "N3" in left["B"]) == (True, True)


def test_names_where_owners_do_not_help() -> None:
    """With too few nodes to part the groups, the keys get other names."""
    (repair,) = by_owners(on("12", "A"), on("12", "B"))

    assert [one.after for one in repair.renamed] == [r"Software\X (B)"]


def test_owners_never_part_one_group() -> None:
    """Two resources of one group are always on one node, so only a name can help."""
    (repair,) = by_owners(on("1234", "A", "G"), on("1234", "B", "G"))

    assert repair.narrowed == ()
    assert len(repair.renamed) == 1


@pytest.mark.rule("CKPT-INSTANCES")
@pytest.mark.parametrize("strategy", RepairStrategy)
@given(cluster=colliding_clusters())
@settings(max_examples=30)
def test_every_repair_holds(strategy: RepairStrategy, cluster: Cluster) -> None:
    """Each repair, made alone or with the others, ends its cause, and its witness loses nothing."""
    analysis = find_conflicts(cluster)
    repairs = repair_design(cluster, analysis, strategy)

    for chosen in (repairs, *([one] for one in repairs)):
        after = repaired_cluster(cluster, chosen)
        left = {_meeting(one) for one in find_conflicts(after).conflicts}
        for cause, repair in zip(analysis.causes, repairs, strict=True):
            assert "with new names, replay" not in repair.refusal
            if repair in chosen and not repair.refusal:
                assert repair.plan
                assert left.isdisjoint(map(_meeting, cause.conflicts))
                replay_witness(cluster, cause.conflicts[0], after)


def _meeting(conflict: Conflict) -> tuple[tuple[str, str], Root, Root]:
    return conflict.resources, conflict.first.root, conflict.second.root


def test_witness_without_a_repair() -> None:
    """The same run on a design that was not repaired loses data, and says so."""
    cluster = design(resource("A", KEY), resource("B", KEY))
    (cause,) = find_conflicts(cluster).causes
    with pytest.raises(ModelBug) as lost:
        replay_witness(cluster, cause.conflicts[0], cluster)

    assert str(lost.value) == (
        r"B still overwrites the data of A in Software\X on N1 after the repair"
    )


def test_owners_where_the_name_is_fixed() -> None:
    """With nodes enough, possible owners part the groups; what else can be done is told as well."""
    shared = r"SOFTWARE\Microsoft\SQL Server Cryptographic Provider"
    both = [
        msgspec.structs.replace(resource(name, shared), possible_owners=("N1", "N2", "N3", "N4"))
        for name in "AB"
    ]
    cluster = msgspec.structs.replace(design(*both), nodes=("N1", "N2", "N3", "N4"))
    (repair,) = repair_design(cluster, find_conflicts(cluster))

    assert {len(one.after) for one in repair.narrowed} == {2}
    assert (repair.refusal, repair.renamed) == ("", ())
    assert [one.partition(":")[0] for one in repair.choices] == [
        "Anti-affinity",
        "Identical contents",
        "Acceptance",
    ]


def test_one_cause_that_owners_cannot_end() -> None:
    """It does not keep the others from being ended by shorter lists of possible owners."""
    together, alone = [on("1234", name, "G") for name in "AB"], [on("1234", name) for name in "CD"]
    other = (RegistryCheckpoint(r"Software\Y"),)
    alone = [msgspec.structs.replace(one, registry_checkpoints=other) for one in alone]
    first, second = by_owners(*together, *alone)

    assert [one.after for one in first.renamed] == [r"Software\X (B)"]
    assert {one.resource for one in second.narrowed} == {"C", "D"}


def test_owners_that_are_not_known() -> None:
    """Where a group can go that is not known, no shorter list of another one keeps them apart."""
    one, other = resource("A", KEY), resource("B", KEY)
    partly = msgspec.structs.replace(other, possible_owners=("N1",), not_known=("possible_owners",))
    cluster = msgspec.structs.replace(design(one, partly), nodes=NODES)
    wide = msgspec.structs.replace(one, possible_owners=NODES)
    cluster = msgspec.structs.replace(cluster, resources=(wide, partly))
    (repair,) = repair_design(cluster, find_conflicts(cluster), RepairStrategy.OWNERS)

    assert (repair.narrowed, len(repair.renamed)) == ((), 1)


def test_container_of_a_type_that_is_not_shown() -> None:
    """A container cannot get another name if no file shows the type of its provider."""
    pair = (resource(name, crypto=(r"0\Acme\K",)) for name in "AB")
    (repair,) = repaired(*pair)

    assert repair.refusal.startswith(
        r"0\Acme\K of B cannot be renamed: the input does not show its provider type, "
    )


def test_refusal_without_owners() -> None:
    """Of lists that nobody knows nothing is claimed."""
    seen = [
        msgspec.structs.replace(
            resource(name, r"SOFTWARE\Microsoft\MSMQ"),
            possible_owners=("N1",),
            not_known=("possible_owners",),
        )
        for name in "AB"
    ]
    (repair,) = repaired(*seen)

    assert repair.refusal.endswith(f"; {OWNERS_NOT_KNOWN}")
