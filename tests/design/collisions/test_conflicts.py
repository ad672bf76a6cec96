"""Conflicts follow from overlapping roots and common hosts, and are grouped by cause."""

import msgspec
import pytest

from clusckpt.design.collisions import Analysis, find_conflicts, find_witness
from clusckpt_model.containers import DEFAULT_PROVIDERS
from clusckpt_spec.formats.cluster import Cluster, Group, RegistryCheckpoint, Resource, View
from tests.support.messages import assert_facts

BOTH = ("N1", "N2")
KEY = r"Software\X"


def resource(
    name: str,
    *keys: str,
    owners: tuple[str, ...] | None = BOTH,
    group: str = "",
    view: View = "native",
    crypto: tuple[str, ...] = (),
) -> Resource:
    """A resource, in a group of its own unless one is named."""
    return Resource(
        name,
        group or f"G{name}",
        possible_owners=owners,
        registry_checkpoints=tuple(RegistryCheckpoint(key, view) for key in keys),
        crypto_checkpoints=crypto,
    )


def analysis(*resources: Resource, owners: dict[str, str] | None = None) -> Analysis:
    """The analysis of a cluster of two nodes."""
    names = dict.fromkeys(one.group for one in resources)
    groups = tuple(Group(name, (owners or {}).get(name)) for name in names)
    return find_conflicts(Cluster("clusckpt-cluster/1", BOTH, groups, resources))


def pairs(found: Analysis) -> list[tuple[str, str, str, tuple[str, ...], bool]]:
    """Each conflict as its resources, its key, its nodes and whether it crosses nodes."""
    return [(*one.resources, one.key.text, one.nodes, one.cross_node) for one in found.conflicts]


@pytest.mark.rule("CKPT-INSTANCES")
def test_same_key_conflicts_on_each_common_owner() -> None:
    found = analysis(resource("B", KEY), resource("A", KEY), resource("C", r"Software\Y"))

    assert pairs(found) == [("A", "B", KEY, BOTH, True)]
    assert found.free == ("C",)
    assert found.undecided == ()


@pytest.mark.rule("CKPT-INSTANCES")
def test_different_keys_do_not_conflict() -> None:
    """This matches Microsoft's Checkpointing page."""
    found = analysis(resource("A", r"Software\X"), resource("B", r"Software\X2"))

    assert found == Analysis((), (), ("A", "B"))


@pytest.mark.rule("CKPT-INSTANCES")
def test_nested_roots_conflict_over_the_deeper_key() -> None:
    """It does not matter which resource has the deeper root."""
    found = analysis(resource("A", r"Software\X\Y"), resource("B", KEY))

    assert pairs(found) == [("A", "B", r"Software\X\Y", BOTH, True)]


@pytest.mark.rule("CKPT-INSTANCES")
def test_keys_that_differ_only_in_case_conflict() -> None:
    assert len(analysis(resource("A", r"SOFTWARE\x"), resource("B", KEY)).conflicts) == 1


@pytest.mark.rule("CKPT-INSTANCES")
def test_32bit_key_conflicts_with_its_native_alias() -> None:
    """It does not conflict with the native key of the same name."""
    narrow = resource("A", KEY, view="32")

    assert pairs(analysis(narrow, resource("B", r"Software\WOW6432Node\X\Y"))) == [
        ("A", "B", r"Software\WOW6432Node\X\Y", BOTH, True)
    ]
    assert analysis(narrow, resource("B", KEY)).conflicts == ()


@pytest.mark.rule("CKPT-INSTANCES")
def test_containers_with_the_same_name_conflict() -> None:
    """Container names that only share a prefix do not conflict."""
    one, other = r"1\Provider\Key", r"1\PROVIDER\key"
    longer = rf"{one}\2"
    found = analysis(
        resource("A", crypto=(one,)),
        resource("B", crypto=(other,)),
        resource("C", crypto=(longer,)),
    )

    assert pairs(found) == [("A", "B", one, BOTH, True)]
    assert found.free == ("C",)


@pytest.mark.rule("CKPT-INSTANCES")
def test_conflict_within_a_group_does_not_cross_nodes() -> None:
    """Resources of one group always share a node."""
    found = analysis(resource("A", KEY, group="G"), resource("B", KEY, group="g"))

    assert pairs(found) == [("A", "B", KEY, BOTH, False)]


@pytest.mark.rule("CKPT-INSTANCES")
def test_disjoint_possible_owners_prevent_a_conflict() -> None:
    found = analysis(resource("A", KEY, owners=("N1",)), resource("B", KEY, owners=("n2",)))

    assert (found.causes, found.undecided, found.free) == ((), (), ("A", "B"))


@pytest.mark.rule("CKPT-INSTANCES")
def test_a_third_resource_keeps_groups_apart() -> None:
    """A resource that restricts its group to one node separates the whole group from the others."""
    bound = resource("Disk", owners=("N1",), group="GA")
    found = analysis(
        resource("A", KEY, group="GA"), bound, resource("B", KEY, owners=("N2",), group="GB")
    )

    assert found.conflicts == ()


@pytest.mark.rule("CKPT-INSTANCES")
def test_current_owner_counts_as_a_host_in_conflicts() -> None:
    """A group conflicts on its current node even if it could not move there."""
    bound = resource("Disk", owners=("N1",), group="GA")
    here = resource("A", KEY, group="GA")
    other = resource("B", KEY, owners=("N2",), group="GB")
    found = analysis(here, bound, other, owners={"GA": "N2"})

    assert pairs(found) == [("A", "B", KEY, ("N2",), True)]


@pytest.mark.rule("CKPT-INSTANCES")
def test_group_without_host_or_known_owner_is_undecided() -> None:
    """No node can host the whole group, and its current owner is unknown."""
    bound = resource("Disk", owners=("N1",), group="GA")
    here = resource("A", KEY, owners=("N2",), group="GA")
    other = resource("B", KEY, owners=("N2",), group="GB")

    (undecided,) = analysis(here, bound, other).undecided

    assert_facts(undecided.reason, "no node", "possible owner", '"GA"', "owner is unknown")
    assert analysis(here, bound, other, owners={"GA": "N1"}).free == ("A", "Disk", "B")
    assert pairs(analysis(here, bound, other, owners={"GA": "N2"})) == [
        ("A", "B", KEY, ("N2",), True)
    ]


@pytest.mark.rule("CKPT-INSTANCES")
def test_resource_does_not_conflict_with_itself() -> None:
    """Overlapping roots of one resource are no conflict (A22)."""
    assert analysis(resource("A", KEY, r"Software\X\Y")).free == ("A",)


def test_unknown_possible_owners_leave_pair_undecided() -> None:
    found = analysis(resource("A", KEY), resource("B", KEY, owners=None), resource("C", "Other"))

    assert found.conflicts == ()
    assert [(one.resources, one.key.text, one.reason) for one in found.undecided] == [
        (("A", "B"), KEY, 'the possible owners of "B" are unknown')
    ]
    assert found.free == ("C",)


def test_unknown_possible_owners_leave_group_undecided() -> None:
    silent = resource("Disk", owners=None, group="GA")
    found = analysis(resource("A", KEY, group="GA"), silent, resource("B", KEY))

    assert [one.reason for one in found.undecided] == ['the possible owners of "Disk" are unknown']
    assert found.free == ("Disk",)


def test_known_owners_can_rule_out_a_conflict() -> None:
    """If the known owners leave no common node, the unknown ones do not matter."""
    silent = resource("Disk", owners=None, group="GA")
    bound = resource("A", KEY, owners=("N1",), group="GA")
    found = analysis(bound, silent, resource("B", KEY, owners=("N2",)))

    assert (found.causes, found.undecided, found.free) == ((), (), ("A", "Disk", "B"))


def test_undecided_reason_stays_short() -> None:
    silent = [resource(f"D{place}", owners=None, group="GA") for place in range(6)]
    found = analysis(resource("A", KEY, group="GA"), *silent, resource("B", KEY))

    assert found.undecided[0].reason == (
        'the possible owners of "D0", "D1", "D2", "D3" and 2 more are unknown'
    )


def test_container_without_provider_is_undecided() -> None:
    """A container without a provider name could belong to any provider; none is guessed."""
    silent, named, other = r"1\\Key", r"1\P\KEY", r"24\P\Key"
    found = analysis(
        resource("A", crypto=(silent,)),
        resource("B", crypto=(named,)),
        resource("C", crypto=(other,)),
        resource("D", crypto=(r"24\Q\Key",)),
    )

    assert [one.resources for one in found.undecided] == [("A", "B"), ("B", "C")]
    assert found.undecided[0].reason.endswith("(A20)")
    assert "types differ" in found.undecided[1].reason
    assert found.conflicts == ()
    assert found.free == ("D",)


def test_omitted_provider_conflicts_with_default_provider() -> None:
    """If the other resource names a different provider, the pair is undecided (A20)."""
    silent, named, other = (rf"1\{name}\Key" for name in ("", DEFAULT_PROVIDERS[1], "P"))
    found = analysis(
        resource("A", crypto=(silent,)),
        resource("B", crypto=(named,)),
        resource("C", crypto=(other,)),
        resource("D", crypto=(named, silent)),
    )

    assert [one.resources for one in found.conflicts] == [("A", "B"), ("A", "D"), ("B", "D")]
    assert [one.resources for one in found.undecided] == [("A", "C"), ("C", "D")]


def test_32bit_and_native_keys_conflict_on_x86() -> None:
    """x86 has only one registry view."""
    pair = resource("A", KEY), resource("B", KEY, view="32")
    groups = tuple(Group(one.group) for one in pair)
    x64 = Cluster("clusckpt-cluster/1", BOTH, groups, pair)
    x86 = msgspec.structs.replace(x64, platform="x86")
    (found,) = find_conflicts(x86).conflicts

    assert found.key.text == KEY
    assert find_witness(x86, found).key == KEY
    assert find_conflicts(x64).conflicts == ()


def test_omitted_provider_is_irrelevant_without_common_node() -> None:
    one = resource("A", owners=("N1",), crypto=(r"1\\Key",))
    other = resource("B", owners=("N2",), crypto=(r"1\P\Key",))

    assert analysis(one, other) == Analysis((), (), ("A", "B"))


def test_conflicts_are_grouped_by_cause() -> None:
    """One key shared by five instances is one cause; conflicts over other keys are another."""
    crowd = [resource(f"R{place}", KEY) for place in range(5)]
    found = analysis(*crowd, resource("S", r"Software\S"), resource("T", r"Software\S\T"))

    assert [(part.resources, len(part.conflicts)) for part in found.causes] == [
        (("R0", "R1", "R2", "R3", "R4"), 10),
        (("S", "T"), 1),
    ]


def test_order_of_the_file_does_not_matter() -> None:
    resources = [resource("b", KEY), resource("A", r"software\x\y"), resource("C", KEY)]

    assert analysis(*resources).causes == analysis(*reversed(resources)).causes


def test_overlap_without_common_owner_is_latent() -> None:
    """Resources that only possible owners separate are collision-free but still reported."""
    found = analysis(resource("A", KEY, owners=("N1",)), resource("B", KEY, owners=("N2",)))

    assert [(cause.resources, cause.conflicts, len(cause.apart)) for cause in found.latent] == [
        (("A", "B"), (), 1)
    ]


def test_separated_resource_is_listed_with_the_conflict() -> None:
    """A resource with the same key but no common node is listed under the same cause."""
    found = analysis(resource("A", KEY), resource("B", KEY), resource("C", KEY, owners=()))

    assert found.latent == ()
    assert [(one.resources, len(one.conflicts), len(one.apart)) for one in found.causes] == [
        (("A", "B"), 1, 2)
    ]
    assert found.free == ("C",)


def test_disjoint_keys_are_separate_causes() -> None:
    """The same resources can share two keys, each of which needs its own repair."""
    found = analysis(resource("A", KEY, r"Software\Y"), resource("B", KEY, r"Software\Y"))

    assert [cause.resources for cause in found.causes] == [("A", "B"), ("A", "B")]
