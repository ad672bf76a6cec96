"""Reviewed designs for the tests of output formats."""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache
from importlib.resources import as_file, files

import msgspec

from clusckpt.design.review import (
    ReviewInput,
    ReviewOptions,
    document_of,
    read_design,
    review_design,
)
from clusckpt_model.registry.tree import MAX_KEY_NAME_LENGTH
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.review import (
    Acceptance,
    Advice,
    Overwritten,
    Restore,
    ReviewDocument,
    Seen,
    UndecidedPair,
    Unread,
)

NODES = ("N1", "N2", "N3")
LONG = "L" * 10_000


@dataclass(frozen=True, slots=True)
class Reviewed:
    """A design and its review document."""

    given: ReviewInput
    document: ReviewDocument

    @property
    def cluster(self) -> Cluster:
        """The design."""
        return self.given.cluster


def resource(name: str, owner: str | None, *keys: str, owners: tuple[str, ...] = NODES) -> Resource:
    """A resource in a group of its own; the group is named after its owner for `design`."""
    roots = tuple(map(RegistryCheckpoint, keys))
    return Resource(name, f"{owner}/{name}", possible_owners=owners, registry_checkpoints=roots)


def reviewed(
    *resources: Resource,
    name: str = "Example",
    file: str = "design.yaml",
    accepted: Mapping[str, Acceptance] | None = None,
    nodes: tuple[str, ...] = NODES,
) -> Reviewed:
    """The review of some resources, each of which is on the node that its group begins with."""
    groups = tuple(
        Group(one.group, None if owner == "None" else owner)
        for one in resources
        for owner in (one.group.split("/", 1)[0],)
    )
    cluster = Cluster(CLUSTER_FORMAT, nodes, groups, resources, name)
    given = ReviewInput(cluster, (file,))
    review = review_design(given, ReviewOptions(rules=MSCS_PAGE_RULES, accepted=accepted or {}))
    return Reviewed(given, document_of(review, with_witnesses=True))


@cache
def sql_server() -> Reviewed:
    """The bundled design of two SQL Servers that share a key."""
    with as_file(files("clusckpt").joinpath("data", "clusters", "sql-key-management.yaml")) as file:
        given = read_design([file])
    return Reviewed(given, document_of(review_design(given), with_witnesses=True))


@cache
def three_findings() -> Reviewed:
    """A review with findings of severity `now`, `one-failure` and `owner-change`."""
    return reviewed(
        resource("A", "N1", r"Software\Now"),
        resource("B", "N1", r"Software\Now"),
        resource("C", "N1", r"Software\Then"),
        resource("D", "N2", r"Software\Then"),
        resource("E", "N1", r"Software\Never", owners=("N1",)),
        resource("F", "N2", r"Software\Never", owners=("N2",)),
        resource("Free", "N3", r"Software\Free"),
    )


def hostile(name: str) -> Reviewed:
    """A design in which everything has a hostile name."""
    plain = name.replace("\\", "|")
    levels = (
        plain[at : at + MAX_KEY_NAME_LENGTH] for at in range(0, len(plain), MAX_KEY_NAME_LENGTH)
    )
    key = "\\".join(("Software", *levels))
    nodes = (f"1{name}", f"2{name}")
    owned = [
        Resource(
            f"R{at}{name}",
            f"G{at}{name}",
            possible_owners=nodes,
            registry_checkpoints=(RegistryCheckpoint(key),),
        )
        for at in (1, 2)
    ]
    groups = tuple(Group(one.group, node) for one, node in zip(owned, nodes, strict=True))
    cluster = Cluster(CLUSTER_FORMAT, nodes, groups, tuple(owned), name)
    given = ReviewInput(cluster, (name.replace("/", "|").replace("\0", ""),))
    return Reviewed(given, document_of(review_design(given), with_witnesses=True))


def every_section(name: str) -> Reviewed:
    """Return a review that has the given name in every section of the HTML report."""
    of = hostile(name)
    roots = of.document.findings[0].conflicts[0].roots
    said = f"{name} is not known"
    document = msgspec.structs.replace(
        of.document,
        advice=(Advice("a1", "A", "A service key", (name,), "It broke.", "Move it.", "KB"),),
        seen=(Seen(name, "once", said, "Look at the disk.", "KB", 7),),
        restores=(Restore(name, name, name, (Overwritten(name, name, name, name),)),),
        undecided=(UndecidedPair(roots, name, said),),
        unreadable=(Unread(name, said, 3, name),),
        free=(name,),
        assumptions=(said,),
        notes=(said,),
    )
    return Reviewed(of.given, document)
