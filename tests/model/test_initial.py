"""Tests for building the initial state from a trace header."""

import pytest

from clusckpt_model.initial import crypto_checkpoint, initial_state, registry_checkpoint
from clusckpt_model.names import fold
from clusckpt_model.registry import EMPTY_KEY, find, value_of
from clusckpt_model.state import CheckpointKind, Container
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header


def _header(*resources: Resource, owner: str | None = None) -> Header:
    cluster = Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G", owner),), resources)
    return Header(
        TRACE_FORMAT,
        cluster,
        registry={"n1": {"Software\\A": {"v": 1}}},
        containers={"N1": {"1\\\\C": "k"}},
    )


def test_nodes_start_up_and_resources_start_offline() -> None:
    state = initial_state(_header(Resource("R", group="g")))

    assert all(node.up for node in state.nodes.values())
    assert state.resources[fold("R")].state is ResourceState.OFFLINE
    assert state.resources[fold("R")].restored == frozenset()


def test_initial_copies_come_from_the_owner() -> None:
    """A checkpoint whose root is missing on the owner has no stored copy."""
    roots = (RegistryCheckpoint("software\\a"), RegistryCheckpoint("Software\\Missing"))
    resource = Resource("R", group="G", registry_checkpoints=roots, crypto_checkpoints=("1\\\\c",))
    state = initial_state(_header(resource))
    copies = {name.folded: copy for (_, name), copy in state.copies.items()}

    assert copies == {
        fold("Software\\A"): EMPTY_KEY.with_value(value_of("v", 1)),
        fold("1\\\\C"): Container("k"),
    }


@pytest.mark.parametrize(
    ("owner", "possible", "expected"),
    [(None, None, "N1"), (None, ("N2",), "N2"), ("n2", None, "N2"), (None, ("N1", "N2"), "N1")],
)
def test_groups_have_an_owner(
    owner: str | None, possible: tuple[str, ...] | None, expected: str
) -> None:
    """The owner is the declared one, or else the first node that can host every resource."""
    state = initial_state(_header(Resource("R", "G", possible_owners=possible), owner=owner))

    assert state.groups[fold("G")].owner == fold(expected)


def test_registries_contain_the_declared_keys() -> None:
    state = initial_state(_header())

    assert find(state.nodes[fold("N1")].registry, ("SOFTWARE", "a")) is not None
    assert state.nodes[fold("N2")].registry == EMPTY_KEY


def test_views_name_different_roots() -> None:
    """The same path in two views has one name but refers to two keys."""
    plain = registry_checkpoint(RegistryCheckpoint("Software\\A"))
    other = registry_checkpoint(RegistryCheckpoint("Software\\A", "32"))

    assert plain.name == other.name
    assert (plain.root, other.root) == (("Software", "A"), ("Software", "Wow6432Node", "A"))
    assert crypto_checkpoint("1\\\\C").name.kind is CheckpointKind.CRYPTO
