r"""Test the extraction of facts from HKLM\Cluster, and the reports for unclear entries."""

import pytest

from clusckpt.importers.facts import ALL_KINDS, NO_KINDS, Facts, GroupFacts, ResourceFacts, Unread
from clusckpt.importers.hives.database import database_facts
from clusckpt_model.buffers import encode_list
from clusckpt_model.registry import (
    EMPTY_KEY,
    RegistryKey,
    Value,
    delete_key,
    find,
    put_key,
    value_of,
)
from clusckpt_model.state import CheckpointKind
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from tests.support.hives.cluster_database import cluster_database, guid

RESOURCE = Resource(
    name="Web",
    group="G",
    type="Generic Service",
    possible_owners=("N1", "N2"),
    registry_checkpoints=(RegistryCheckpoint(r"Software\Acme"), RegistryCheckpoint(r"Software\B")),
    crypto_checkpoints=(r"1\\Acme",),
)
TREE = cluster_database(Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G"),), (RESOURCE,)))
GROUP, WEB = ("Groups", guid("group", "G")), ("Resources", guid("resource", "Web"))
FACTS = ResourceFacts(
    name="Web",
    id=WEB[1],
    type="Generic Service",
    group="G",
    possible_owners=("N1", "N2"),
    registry_checkpoints=RESOURCE.registry_checkpoints,
    crypto_checkpoints=RESOURCE.crypto_checkpoints,
    views_known=False,
    checkpoint_numbers=("00000001", "00000002"),
    whole=ALL_KINDS,
)
UNREAD_LISTS = {
    "RegSync": frozenset({CheckpointKind.REGISTRY}),
    "CryptoSync": frozenset({CheckpointKind.CRYPTO}),
}
"""The kinds of which a list is not whole if something in that key cannot be read."""


def with_value(path: tuple[str, ...], value: Value) -> RegistryKey:
    """The database with another value in one of its keys."""
    return put_key(TREE, path, (find(TREE, path) or EMPTY_KEY).with_value(value))


def strings(name: str, *entries: str) -> Value:
    """A REG_MULTI_SZ."""
    return Value(name, 7, encode_list(entries))


def test_database_facts_match_the_design() -> None:
    assert database_facts(TREE, whole=True) == Facts(
        nodes=("N1", "N2"),
        groups=(GroupFacts("G", GROUP[1]),),
        resources=(FACTS,),
        every_group=True,
        every_resource=True,
        whole=ALL_KINDS,
    )


def test_possible_owners_resolve_by_node_id_or_name() -> None:
    facts = database_facts(with_value(WEB, strings("PossibleOwners", "n2")), whole=True)

    assert facts.resources[0].possible_owners == ("N2",)


def test_partial_export_leaves_other_facts_unknown() -> None:
    """An export with only the resources gives no nodes, groups or complete lists."""
    part = delete_key(delete_key(TREE, ("Nodes",)), ("Groups",))
    facts = database_facts(delete_key(part, (*WEB, "PossibleOwners")), whole=False)

    assert (facts.nodes, facts.groups, facts.resources[0].group) == (None, (), None)
    assert (facts.every_group, facts.every_resource, facts.whole) == (False, False, NO_KINDS)
    assert facts.resources[0].whole == NO_KINDS


@pytest.mark.parametrize(
    ("path", "value", "place", "reason"),
    [
        (
            ("Nodes", "1"),
            Value("NodeName", 3, b""),
            r"Nodes\1\NodeName",
            "the string value is missing or empty",
        ),
        (
            GROUP,
            strings("Contains", WEB[1], "Mail"),
            rf"Groups\{GROUP[1]}\Contains",
            'unknown resource "Mail"',
        ),
        (
            WEB,
            strings("PossibleOwners", "1", "3"),
            rf"Resources\{WEB[1]}\PossibleOwners",
            "the list is empty or refers to nodes that are not in this database",
        ),
        (
            WEB,
            value_of("PossibleOwners", "1"),
            rf"Resources\{WEB[1]}\PossibleOwners",
            "the value is not a list of strings",
        ),
        (
            (*WEB, "RegSync"),
            value_of("00000003", r"\Software\C"),
            rf"Resources\{WEB[1]}\RegSync\00000003",
            (
                r'invalid checkpoint: leading backslash in key "\Software\C"; expected a key '
                r"relative to HKEY_LOCAL_MACHINE, such as Software\Example (CKPT-ADD-REGISTRY: Do "
                r'not use a leading backslash) (use "Software\C")'
            ),
        ),
        (
            (*WEB, "RegSync"),
            value_of("Wow64", r"Software\C"),
            rf"Resources\{WEB[1]}\RegSync\Wow64",
            "the entry is not a string value with an eight-digit name",
        ),
        (
            (*WEB, "CryptoSync"),
            value_of("00000002", 1),
            rf"Resources\{WEB[1]}\CryptoSync\00000002",
            "the entry is not a string value with an eight-digit name",
        ),
    ],
)
def test_invalid_values_are_reported_with_location(
    path: tuple[str, ...], value: Value, place: str, reason: str
) -> None:
    facts = database_facts(with_value(path, value), whole=True)

    assert Unread(None, place, reason) in facts.unread
    assert facts.resources[0].registry_checkpoints == FACTS.registry_checkpoints
    assert (
        facts.whole == facts.resources[0].whole == ALL_KINDS - UNREAD_LISTS.get(path[-1], NO_KINDS)
    )
