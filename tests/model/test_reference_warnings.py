"""`ReferenceCluster` warns where it does more than a real cluster would."""

import pytest

from clusckpt import ReferenceCluster
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)

USER_KEY = "HKEY_CURRENT_USER\\Software\\App"
OTHER_HIVE = "only keys in HKEY_LOCAL_MACHINE can be checkpointed"
ROOT = {"registry_checkpoints": (RegistryCheckpoint("Software\\Site"),)}


def agents(owners, **checkpoints):
    resources = (
        Resource("Agent A", "Pay", possible_owners=owners, **checkpoints),
        Resource("Agent B", "Pay", possible_owners=("B1",)),
        Resource("Payroll", "Pay", dependency_sets=(("Agent A", "Agent B"),)),
    )
    return Cluster(CLUSTER_FORMAT, ("A1", "B1"), (Group("Pay", "A1"),), resources)


@pytest.mark.parametrize("checkpoints", [ROOT, {"crypto_checkpoints": ("1\\\\Box",)}])
def test_the_checkpoint_of_an_idle_alternative_gets_one_warning(checkpoints, recwarn):
    cluster = ReferenceCluster(agents(("A1",), **checkpoints))
    cluster.online("Payroll")
    cluster.move("Pay", "B1")

    (warning,) = recwarn
    assert "Agent A" in str(warning.message)
    assert warning.filename == __file__


@pytest.mark.parametrize("design", [agents(("A1",)), agents(("A1", "B1"), **ROOT)])
def test_an_alternative_without_a_checkpoint_or_an_idle_node_gets_none(design, recwarn):
    ReferenceCluster(design)

    assert not recwarn


def test_a_root_in_another_hive_gets_a_warning_and_still_works():
    with pytest.warns(UserWarning, match=OTHER_HIVE):
        cluster = ReferenceCluster(resources={"App": [USER_KEY]})
    cluster.online("App")
    cluster.set_value("N1", USER_KEY, "Port", 80)
    cluster.move("App", "N2")

    assert cluster.read_key("N2", USER_KEY) == {"Port": 80}


@pytest.mark.parametrize("key", [USER_KEY, "HKLM\\Software\\App", "HKeeper\\App"])
def test_an_added_root_gets_a_warning_only_in_another_hive(key, recwarn):
    cluster = ReferenceCluster(resources={"App": []})
    cluster.set_value("N1", key, "Port", 80)
    cluster.add_checkpoint("App", key)

    assert [OTHER_HIVE in str(warning.message) for warning in recwarn] == [True] * (key == USER_KEY)
