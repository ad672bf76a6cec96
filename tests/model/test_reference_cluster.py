"""Each sentence of Microsoft's page on `ReferenceCluster`, and its handling of mistakes."""

import pytest

from clusckpt import CallRefused, ReferenceCluster, check
from clusckpt.files.errors import UnusableInput
from clusckpt_spec.formats.events import Started
from clusckpt_spec.readings import MSCS_READINGS

KEY, BOX = "Software\\Acme", "1\\\\Box"


@pytest.fixture(params=[reading.name for reading in MSCS_READINGS])
def cluster(request):
    """SQL is online on N1, and its port is captured. Whatever a test does must conform."""
    cluster = ReferenceCluster(reading=request.param)
    cluster.online("SQL")
    cluster.set_value("N1", KEY, "Port", 1)
    cluster.wait()
    cluster.offline("SQL")
    cluster.online("SQL")
    yield cluster
    report = check(cluster.trace, reading=request.param, other_readings=False)
    assert report.passed, str(report)


@pytest.mark.parametrize(
    ("reading", "at_once"), [("mscs-page", {"P": 2}), ("windows-observed", {})]
)
def test_online_change_is_stored(reading, at_once):
    cluster = ReferenceCluster(reading=reading)
    cluster.online("SQL")
    cluster.set_value("N1", KEY, "P", 2)
    assert cluster.stored_copy("SQL", KEY) == {KEY: at_once}
    cluster.wait()
    assert cluster.stored_copy("sql", f"HKLM\\{KEY}") == {KEY: {"P": 2}}


@pytest.mark.parametrize("stop", ["offline", "fail"])
def test_offline_change_is_overwritten(cluster, stop):
    getattr(cluster, stop)("SQL")
    cluster.delete_value("N1", KEY, "Port")
    cluster.create_key("N1", f"{KEY}\\New")
    assert cluster.list_subkeys("N1", KEY) == ["New"]
    cluster.online("SQL")
    assert (cluster.read_key("N1", KEY), cluster.list_subkeys("N1", KEY)) == ({"Port": 1}, [])


def test_tree_follows_a_move_and_a_failover(cluster):
    cluster.move("SQL", "N2")
    assert cluster.read_key("n2", f"HKLM:\\{KEY}") == {"Port": 1}
    cluster.delete_key("N1", KEY)
    assert cluster.read_key("N1", KEY) is None
    cluster.crash("N2")
    assert (cluster.owner("SQL"), cluster.state("SQL")) == ("N1", "Online")
    assert cluster.read_key("N1", KEY) == {"Port": 1}
    cluster.crash("N1")
    cluster.join("N2")
    assert (cluster.owner("SQL"), cluster.state("SQL")) == ("N2", "Online")


def test_deleted_checkpoint_returns_with_the_backup(cluster):
    cluster.back_up()
    with pytest.raises(CallRefused, match="ERROR_"):
        cluster.delete_resource("SQL")
    cluster.offline("SQL")
    cluster.delete_resource("SQL")
    assert (cluster.checkpoints("SQL"), cluster.stored_copy("SQL", KEY)) == ([], None)
    cluster.restore_backup("N1")
    assert cluster.stored_copy("SQL", KEY) == {KEY: {"Port": 1}}


def test_container_follows_its_resource(cluster):
    cluster.generate_keys("N1", BOX, "first")
    cluster.add_crypto_checkpoint("SQL", BOX)
    assert (cluster.stored_copy("SQL", BOX), cluster.read_container("N2", BOX)) == ("first", None)
    cluster.move("SQL", "N2")
    assert cluster.read_container("N2", BOX) == "first"
    assert f"{BOX}: 'first'" in str(cluster)
    cluster.remove_crypto_checkpoint("SQL", BOX)
    assert (cluster.checkpoints("SQL"), cluster.stored_copy("SQL", BOX)) == ([KEY], None)


def test_new_resource_takes_over_a_key(cluster):
    cluster.create_resource("Web", "SQL")
    cluster.remove_checkpoint("SQL", KEY)
    cluster.add_checkpoint("Web", KEY)
    assert (cluster.checkpoints("SQL"), cluster.checkpoints("Web")) == ([], [KEY])


def test_released_key_does_not_block_a_restore(cluster):
    cluster.open_handle("N2", KEY)
    cluster.close_handles("N2", KEY)
    cluster.set_writable("N2", KEY, writable=True)
    cluster.move("SQL", "N2")
    assert cluster.read_key("N2", KEY) == {"Port": 1}


def test_design_file_shows_its_collision():
    cluster = ReferenceCluster("docs/examples/cluster.yaml")
    cluster.online("Payroll")
    cluster.online("Billing")
    cluster.set_value("N2", f"{KEY}\\Billing", "Rate\x1b[2J", 5)
    assert "\x1b" not in str(cluster)
    cluster.crash("N1")
    assert cluster.read_key("N2", f"{KEY}\\Billing") == {}
    assert check(cluster.trace, strict=True).passed
    with pytest.raises(CallRefused, match="cannot happen"):
        cluster.crash("N1")


@pytest.mark.parametrize(
    "mistake",
    [
        lambda: ReferenceCluster(resources={"SQL": KEY}),
        lambda: ReferenceCluster(owners={"SLQ": "N2"}),
        lambda: ReferenceCluster(groups={"SLQ": "G"}),
        lambda: ReferenceCluster("docs/examples/cluster.yaml", nodes=["A"]),
        lambda: ReferenceCluster("missing.yaml"),
        lambda: ReferenceCluster(reading="windows"),
        lambda: ReferenceCluster().online("SLQ"),
        lambda: ReferenceCluster().move("SQL", "N3"),
        lambda: ReferenceCluster().read_key("N3", KEY),
        lambda: ReferenceCluster().stored_copy("SLQ", KEY),
        lambda: ReferenceCluster().set_value("N1", KEY, "Port", 1.5),
        lambda: ReferenceCluster().perform(Started("SQL", "N1")),
    ],
)
def test_mistake_is_refused(mistake):
    with pytest.raises(UnusableInput):
        mistake()


@pytest.mark.parametrize(("reading", "keys"), [("mscs-page", "N1"), ("kb174070", "new")])
def test_new_keys_survive_a_planned_move_only_if_the_reading_saves(reading, keys):
    cluster = ReferenceCluster(containers={"SQL": [BOX]}, reading=reading)
    cluster.online("SQL")
    cluster.generate_keys("N1", BOX, "new")
    cluster.move("SQL", "N2")

    assert cluster.read_container("N2", BOX) == keys
