"""Test that objects in lists and wrappers are found once, and nested properties are not."""

import pytest

from clusckpt.importers.powershell.objects import objects_in

NODE: dict[str, object] = {"Name": "N1", "State": "Up"}


@pytest.mark.parametrize(
    "content",
    [
        NODE,
        [NODE],
        [[NODE], NODE],
        {"value": [NODE], "Count": 1},
        {"Nodes": NODE, "Groups": [], "Saved": "today"},
    ],
)
def test_objects_are_found_in_lists_and_wrappers(content: object) -> None:
    """Lists, wrapped lists and unnamed objects can contain other objects."""
    assert [given.properties for given in objects_in(content, {id(NODE): 4})] == [
        {"name": "N1", "state": "Up"}
    ]
    assert next(objects_in(content, {id(NODE): 4})).line == 4


def test_nested_properties_are_not_separate_objects() -> None:
    """Objects nested in a named object or one of a known kind belong to it."""
    network = {"Name": "Cluster Network 1", "Node": NODE}
    checkpoint = {"ClusterObject": {"Name": "R"}, "OwnerNodes": [NODE]}

    assert [set(given.properties) for given in objects_in([network, checkpoint], {})] == [
        {"name", "node"},
        {"clusterobject", "ownernodes"},
    ]


def test_scalars_are_reported_once_per_list() -> None:
    assert [given.display_text() for given in objects_in([1, "a", [None]], {})] == [
        '"1", "a"',
        '"None"',
    ]
