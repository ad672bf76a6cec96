"""The checkpoints of a resource must be well formed and unique."""

import pytest

from clusckpt.files.designs.cluster_checks import checkpoint_faults
from clusckpt.files.syntax.locations import Fault
from clusckpt_spec.formats.cluster import RegistryCheckpoint, Resource, View
from tests.support.messages import assert_facts


def resource_with(*keys: tuple[str, View], crypto: tuple[str, ...] = ()) -> Resource:
    """Return a resource with registry and crypto checkpoints."""
    checkpoints = tuple(RegistryCheckpoint(key, view) for key, view in keys)
    return Resource("R", "G", registry_checkpoints=checkpoints, crypto_checkpoints=crypto)


def test_distinct_checkpoints_are_accepted() -> None:
    """Different keys, nested keys and different containers are allowed together."""
    resource = resource_with(
        (r"Software\A", "native"),
        (r"Software\A\B", "32"),
        (r"Software\Wow6432Node\A", "native"),
        crypto=(r"1\P\K", r"1\\K", r"1\P\k"),
    )

    assert list(checkpoint_faults(resource, ("resources", 0))) == []


@pytest.mark.parametrize("view", ["native", "32", "64"])
def test_duplicate_key_is_rejected(view: View) -> None:
    """The second key is rejected in any case and any view."""
    resource = resource_with((r"Software\A", "native"), (r"SOFTWARE\a", view))

    ((location, fault),) = checkpoint_faults(resource, ("resources", 4))
    assert location == ("resources", 4, "registry_checkpoints", 1, "key")
    assert_facts(fault.came, "duplicate key", r'"SOFTWARE\a"', "first", r'"Software\A"')
    assert_facts(
        fault.allowed,
        "once per resource",
        "ignoring case",
        "view",
        "CKPT-ADD-REGISTRY",
        "ERROR_ALREADY_EXISTS 183",
        "A10",
    )
    assert "remove one" in fault.advice


def test_duplicate_crypto_checkpoint_is_rejected() -> None:
    resource = resource_with(crypto=(r"1\P\K", r"1\P\K"))

    assert list(checkpoint_faults(resource, ("resources", 0))) == [
        (
            ("resources", 0, "crypto_checkpoints", 1),
            Fault(
                r'duplicate crypto checkpoint "1\P\K"',
                "each crypto checkpoint at most once per resource",
                "remove one of the two checkpoints",
            ),
        )
    ]


def test_malformed_checkpoints_are_reported() -> None:
    """Each malformed checkpoint is reported with its location."""
    resource = resource_with((r"\A", "native"), ("", "64"), crypto=("K",))

    assert [location for location, _ in checkpoint_faults(resource, ("resources", 0))] == [
        ("resources", 0, "registry_checkpoints", 0, "key"),
        ("resources", 0, "registry_checkpoints", 1, "key"),
        ("resources", 0, "crypto_checkpoints", 0),
    ]
