"""Missing input proves nothing, and is reported with the command that collects it."""

from dataclasses import replace
from pathlib import Path

import pytest

from clusckpt.design.review import Review, read_design, review_design
from clusckpt.design.review.inputs.merging import WHOSE
from clusckpt.design.review.inputs.review_input import design_of
from clusckpt.design.review.missing_input import EXPORT_DATABASE, LIST_CHECKPOINTS
from clusckpt.files.designs.cluster_file import dump_cluster
from clusckpt.importers.facts import (
    ALL_KINDS,
    NO_KINDS,
    Facts,
    GroupFacts,
    Kinds,
    OwnerList,
    ResourceFacts,
    Unread,
)
from clusckpt_model.names import fold
from clusckpt_spec.formats.cluster import RegistryCheckpoint
from clusckpt_spec.formats.review import NotKnown
from tests.support.messages import assert_facts
from tests.support.samples import TEST_DATA, matching

EXPORTS = TEST_DATA / "cluster-output/exports"
OWNERS = ("N1", "N2")


def listed(name: str, *keys: str, owners: tuple[str, ...] | None = None) -> ResourceFacts:
    """A resource with some of its checkpoints, or with all of them if there are owners."""
    return ResourceFacts(
        name,
        group=f"group of {name}",
        possible_owners=owners,
        registry_checkpoints=tuple(map(RegistryCheckpoint, keys)),
        whole=ALL_KINDS if owners else frozenset(),
    )


def reviewed(**files: Facts) -> Review:
    """Return the review of the facts from some files."""
    return review_design(design_of(files))


def test_resources_without_checkpoint_lists_prove_nothing() -> None:
    """Even a complete resource list proves nothing without the checkpoint lists."""
    names = Facts(platform="x64", resources=(listed("A"), listed("B")), every_resource=True)
    review = reviewed(a=names)

    assert (review.free, review.status) == ((), 3)
    assert review.not_known == (
        NotKnown(("A", "B"), "the whole list of their checkpoints", LIST_CHECKPOINTS),
    )


def test_complementary_files_prove_no_collision() -> None:
    """One file lists the resources and another lists every checkpoint."""
    names = Facts(platform="x64", resources=(listed("A"), listed("B")))
    keys = Facts(resources=(listed("a", "Software\\X"),), whole=ALL_KINDS, is_unfiltered=True)
    review = reviewed(a=names, b=keys)

    assert (review.free, review.status, review.not_known) == (("A", "B"), 0, ())


def test_single_resource_export_proves_nothing() -> None:
    """Its checkpoint list is complete, but other resources may have the same key."""
    review = reviewed(a=Facts(resources=(listed("A", "Software\\X", owners=OWNERS),)))

    assert (review.free, review.status) == ((), 3)
    assert review.not_known == (
        NotKnown(
            ("A",),
            "the checkpoints of all other resources that may run on the same node",
            EXPORT_DATABASE,
        ),
    )


def test_resource_without_checkpoints_is_collision_free() -> None:
    """This holds even if other resources are unknown."""
    review = reviewed(a=Facts(resources=(listed("A", owners=OWNERS),)))

    assert (review.free, review.status) == (("A",), 0)


def test_file_without_resources_proves_nothing() -> None:
    review = reviewed(a=Facts(platform="x64", owner_lists=(OwnerList("G", OWNERS),)))

    assert (review.free, review.status) == ((), 3)
    assert [one.resources for one in review.not_known] == [()]


def test_extra_resource_makes_a_resource_list_incomplete() -> None:
    """A resource list that seems complete is not, if another file names one more resource."""
    one = Facts(
        resources=(listed("A", "Software\\X", owners=OWNERS), listed("B", owners=OWNERS)),
        every_resource=True,
    )

    assert reviewed(a=one).status == 0
    assert reviewed(a=one, b=Facts(resources=(listed("C", owners=OWNERS),))).status == 3


def test_ambiguous_owner_list_is_reported_and_not_used() -> None:
    """A list that may belong to a resource or a group is reported where it would matter."""
    facts = Facts(
        platform="x64",
        resources=(listed("A", "Software\\X"), listed("B", "Software\\X")),
        whole=ALL_KINDS,
        owner_lists=(OwnerList("a", ("N1",)), OwnerList("B", ("N2",)), OwnerList("C", ("N2",))),
    )
    review = reviewed(a=facts)

    assert [one.possible_owners for one in review.given.cluster.resources] == [None, None]
    assert [(one.text, one.reason) for one in review.given.unreadable] == [('"A", "B"', WHOSE)]
    assert review.status == 3


def test_resources_online_on_one_node_share_a_host() -> None:
    """This holds whatever else is missing from the input."""
    resources = tuple(replace(listed(name, "Software\\X"), online=True) for name in "AB")
    facts = Facts(
        resources=resources,
        groups=tuple(GroupFacts(f"group of {name}", owner="N1") for name in "AB"),
    )
    elsewhere = replace(facts, groups=(facts.groups[0], replace(facts.groups[1], owner="N2")))
    (finding,) = reviewed(a=facts).findings

    assert (finding.severity, finding.conflicts[0][1].nodes) == ("now", ("N1",))
    assert reviewed(a=facts).failures == ()
    (assumption,) = reviewed(a=facts).assumptions
    assert_facts(
        assumption,
        "which nodes can host",
        '"group of A", "group of B"',
        "failures are not simulated",
    )
    assert reviewed(a=elsewhere).findings == ()
    assert len(reviewed(a=elsewhere).undecided) == 1


def test_owner_list_of_a_non_group_belongs_to_a_resource() -> None:
    """If every group is known, owners of another name are those of a resource."""
    facts = Facts(
        resources=(listed("A", "Software\\X"),),
        every_group=True,
        owner_lists=(OwnerList("a", ("N1",)),),
    )

    assert reviewed(a=facts).given.cluster.resources[0].possible_owners == ("N1",)


def test_truncated_owners_are_reported_only_if_relevant() -> None:
    owners = tuple(OwnerList(name, (), 1, "cut off") for name in "AB")
    same = (listed("A", "Software\\X"), listed("B", "Software\\X"))
    undecided = reviewed(a=Facts(resources=same, whole=ALL_KINDS, owner_lists=owners))
    free = reviewed(a=Facts(resources=same[:1], whole=ALL_KINDS, owner_lists=owners))

    assert [(one.text, one.reason) for one in undecided.given.unreadable] == [
        ('"A", "B"', "cut off")
    ]
    assert (free.status, free.given.unreadable) == (0, ())


@pytest.mark.parametrize(
    ("decides", "whole", "status"),
    [(False, ALL_KINDS, 0), (True, ALL_KINDS, 3), (False, NO_KINDS, 3)],
)
def test_invalid_row_is_harmless_if_checkpoints_are_known(
    *, decides: bool, whole: Kinds, status: int
) -> None:
    unread = Unread(1, "SQL Ser...", "cut off", decides)
    facts = Facts(resources=(listed("A", owners=OWNERS),), whole=whole, unread=(unread,))

    assert reviewed(a=facts).status == status


def test_owner_missing_from_node_list_is_inconclusive() -> None:
    """A possible owner that is not in the node list is reported, with exit status 3."""
    facts = Facts(resources=(listed("A", owners=("n1.example", "M1")),), nodes=("N1",))

    assert [(one.text, one.reason) for one in reviewed(a=facts).given.unreadable] == [
        ("M1", 'a possible owner of "A" is not in the list of nodes')
    ]
    assert reviewed(a=facts).status == 3


def possible_owners(table: int, said: Facts) -> list[tuple[str, ...] | None]:
    """The owners of an IP address and of an instance, whose group is called like it."""
    resources = (replace(listed("IP"), group="SQL"), replace(listed("SQL"), group="SQL"))
    owners = (OwnerList("IP", ("N1",), table), OwnerList("SQL", ("N1",), table))
    facts = replace(said, resources=resources, owner_lists=owners)
    return [one.possible_owners for one in reviewed(a=facts).given.cluster.resources]


def test_one_unambiguous_name_disambiguates_an_owner_table() -> None:
    assert possible_owners(7, Facts(every_group=True)) == [("N1",), ("N1",)]
    assert possible_owners(0, Facts(every_group=True)) == [("N1",), None]
    assert possible_owners(7, Facts(every_resource=True)) == [("N1",), ("N1",)]
    assert possible_owners(7, Facts()) == [None, None]


@pytest.mark.parametrize(
    "files",
    [[path] for path in matching(EXPORTS, "**/*") if path.suffix in {".yaml", ".csv", ".txt"}],
    ids=lambda files: "-".join(path.name for path in files),
)
def test_export_proves_no_more_than_its_source(files: list[Path], tmp_path: Path) -> None:
    review = review_design(read_design(files))
    exported = tmp_path / "exported.json"
    exported.write_text(dump_cluster(review.given.cluster), encoding="utf-8")
    again = review_design(read_design([exported]))

    assert set(map(fold, again.free)) == set(map(fold, review.free))
    assert [one.fingerprint for one in again.findings] == [
        one.fingerprint for one in review.findings
    ]
