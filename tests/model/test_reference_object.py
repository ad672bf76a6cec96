"""`ReferenceCluster` is an ordinary Python object, and agrees with `review`."""

import copy
import os
import pickle
import subprocess
import sys
from itertools import permutations
from types import MappingProxyType

import pytest

from clusckpt import CallRefused, ReferenceCluster, check, load_cluster, load_trace, review, step
from clusckpt.examples import colliding_design
from clusckpt.files.errors import UnusableInput
from clusckpt_model.initial import registry_checkpoint
from clusckpt_spec.formats.events import ClusterResourceControl, LoseStoredCopy
from clusckpt_spec.formats.values import RawValue
from clusckpt_spec.readings import READINGS
from tests.support.design.collisions.aliased_designs import aliased_design
from tests.support.messages import assert_facts
from tests.support.samples import TEST_DATA

KEY, BOX = "Software\\Acme", "1\\\\Box"
LINK_DESIGN = TEST_DATA / "designs/spellings-and-mistakes/registry-link.json"
LINK, TARGET = "Software\\Wow6432Node\\Classes\\X", "Software\\Classes\\Wow6432Node\\X"


@pytest.mark.parametrize("written", [LINK, TARGET])
def test_data_is_lost_through_a_registry_link(written):
    cluster = ReferenceCluster(LINK_DESIGN)
    cluster.online("A")
    cluster.set_value("N1", written, "Port", 1)
    cluster.online("B")
    assert cluster.read_key("N1", LINK) == cluster.read_key("N1", TARGET) == {"Port": 1}
    assert cluster.stored_copy("A", written) == {written: {"Port": 1}}
    cluster.crash("N2")

    assert cluster.read_key("N1", written) == {}
    assert check(cluster.trace, strict=True).passed


def test_a_linked_root_keeps_its_name_and_initial_data():
    registry = {"N1": {LINK: {"a": 1, "b": 1}, TARGET.upper(): {"B": 2}}}
    cluster = ReferenceCluster(load_cluster(LINK_DESIGN), registry)
    assert (cluster.checkpoints("A"), cluster.checkpoints("B")) == ([LINK], [TARGET])
    assert cluster.stored_copy("A", LINK) == {LINK: {"a": 1, "B": 2}}
    cluster.perform(LoseStoredCopy("A", LINK))
    assert cluster.stored_copy("A", LINK) is None
    cluster.remove_checkpoint("A", LINK)

    assert cluster.checkpoints("A") == []


def test_checkpoints_that_are_added_later_meet_through_a_link():
    cluster = ReferenceCluster(resources={"A": [], "B": []}, owners={"B": "N2"})
    cluster.set_value("N1", LINK, "Of", "A")
    cluster.set_value("N2", TARGET, "Of", "B")
    for resource, key in ("A", LINK), ("B", TARGET):
        cluster.add_checkpoint(resource, key)
        cluster.online(resource)
    cluster.crash("N2")

    assert (cluster.read_key("N1", LINK), cluster.checkpoints("B")) == ({"Of": "B"}, [TARGET])


def loses_data(start, design, victim, other, node):
    """Return whether the start of one resource on a node replaces what another wrote there."""
    cluster = copy.copy(start)
    for resource in victim, other:
        cluster.move(resource.group, node)
        if cluster.owner(resource.group) != node:
            return False
    entries = victim.registry_checkpoints
    keys = ["\\".join(registry_checkpoint(entry, design.platform).root) for entry in entries]
    cluster.online(victim.name)
    for key in keys:
        cluster.set_value(node, key, "Mine", 1)
    for container in victim.crypto_checkpoints:
        cluster.generate_keys(node, container, "mine")
    cluster.online(other.name)
    return any(cluster.read_key(node, key) != {"Mine": 1} for key in keys) or any(
        cluster.read_container(node, container) != "mine" for container in victim.crypto_checkpoints
    )


@pytest.mark.long(keep=["mscs-page*"])
@pytest.mark.gate
@pytest.mark.parametrize(("reading", "first"), [("mscs-page", 0), ("windows-observed", 100)])
def test_data_is_lost_exactly_where_review_finds_a_collision(reading, first):
    results = []
    for seed in range(first, first + 60):
        design = aliased_design(seed)
        start = ReferenceCluster(design, reading=reading)
        applications = [resource for resource in design.resources if resource.registry_checkpoints]
        lost = {
            (frozenset((victim.name, other.name)), node)
            for victim, other in permutations(applications, 2)
            for node in design.nodes
            if loses_data(start, design, victim, other, node)
        }
        found = {
            (frozenset(root.resource for root in pair.roots), node)
            for finding in review(design, reading=reading).findings
            for pair in finding.conflicts
            for node in pair.nodes
        }

        assert lost == found, f"seed {seed}"
        results.append(bool(found))
    assert min(results.count(True), results.count(False)) >= 10


def pickled(cluster):
    return pickle.loads(pickle.dumps(cluster))  # noqa: S301 - our own data


@pytest.mark.parametrize("reading", READINGS)
@pytest.mark.parametrize("duplicate", [copy.copy, copy.deepcopy, pickled])
def test_a_copy_is_independent(duplicate, reading):
    cluster = ReferenceCluster(reading=reading)
    cluster.online("SQL")
    cluster.set_value("N1", KEY, "Port", 1)
    before, other = (cluster.trace, str(cluster)), duplicate(cluster)
    assert (other.trace, str(other), repr(other)) == (*before, repr(cluster))
    other.set_value("N1", KEY, "Port", 2)
    other.create_resource("Web", "SQL")

    assert (cluster.trace, str(cluster)) == before
    assert (other.read_key("N1", KEY), len(other.trace.lines)) == ({"Port": 2}, 4)
    with pytest.raises(UnusableInput, match='unknown resource "Web"'):
        cluster.online("Web")


@pytest.mark.gate
def test_a_pickle_works_in_a_process_with_other_hashes():
    cluster = ReferenceCluster(containers={"SQL": [BOX]})
    cluster.online("SQL")
    cluster.set_value("N1", KEY, "Port", 1)
    program = "import pickle, sys; c = pickle.load(sys.stdin.buffer); c.crash('N1'); print(c)"
    done = subprocess.run(  # noqa: S603 - our own program
        [sys.executable, "-c", program],
        input=pickle.dumps(cluster),
        env={**os.environ, "PYTHONHASHSEED": "7"},
        capture_output=True,
        check=True,
    )
    cluster.crash("N1")

    assert done.stdout.decode().splitlines() == str(cluster).splitlines()


def test_repr_and_close():
    cluster = ReferenceCluster(resources={"Web": [KEY], "DB": []}, owners={"web": "n2"})
    cluster.online("Web")
    cluster.crash("N1")
    cluster.close()

    assert repr(cluster) == (
        "<ReferenceCluster mscs-page: nodes N1 (down), N2; "
        "resources DB (Offline on N2), Web (Online on N2)>"
    )


def test_keywords_give_possible_owners_dependencies_and_containers():
    cluster = ReferenceCluster(
        registry={"N2": {KEY: {"Port": 1}}},
        nodes=["N1", "N2", "N3"],
        resources=MappingProxyType({"Web": [KEY], "Disk": []}),
        groups={"web": "G", "DISK": "g"},
        possible_owners={"disk": ["N2", "N3"]},
        dependencies={"WEB": ["disk"]},
        containers={"web": [BOX]},
    )
    cluster.online("Web")
    cluster.move("G", "N1")
    assert (cluster.owner("G"), cluster.state("Disk")) == ("N2", "Online")
    cluster.crash("N2")

    assert (cluster.read_container("N3", BOX), cluster.read_key("N3", KEY)) == ("N2", {"Port": 1})


@pytest.mark.parametrize(
    ("call", "facts"),
    [
        (lambda c: c.state("SQLL"), ("unknown resource", '"SQLL"', '"SQL"', "mean", '"SQL"')),
        (lambda c: c.owner("SQLL"), ("unknown group", '"SQLL"', '"SQL"', "mean", '"SQL"')),
        (lambda c: c.read_container("N22", BOX), ("unknown node", '"N22"', '"N1"', "mean", '"N2"')),
        (lambda c: (c.delete_resource("SQL"), c.state("SQL")), ('"SQL"', "was deleted", "none")),
    ],
)
def test_an_unknown_name_is_a_key_error_that_lists_the_names(call, facts):
    with pytest.raises(KeyError) as error:
        call(ReferenceCluster())

    assert isinstance(error.value, UnusableInput)
    assert_facts(str(error.value), *facts)


RAW_VALUE = f" or a {RawValue.__module__}.RawValue or bytes or a list of str; next"


@pytest.mark.parametrize(
    ("mistake", "named"),
    [
        (lambda: ReferenceCluster(possible_owners={"SQL": "N1"}), "use possible_owners="),
        (lambda: ReferenceCluster(possible_owners={"SQL": ["N3"]}), '"N3" at possible_owners.SQL'),
        (lambda: ReferenceCluster(dependencies={"SLQ": []}), 'unknown resource "SLQ"'),
        (lambda: ReferenceCluster(containers={"SQL": ["Box"]}), '"Box"'),
        (lambda: ReferenceCluster(owners={"sql": "N1", "SQL": "N2"}), "duplicate group"),
        (lambda: ReferenceCluster(registry=[KEY]), "argument registry; allowed: a dict"),
        (lambda: ReferenceCluster(reading="mscs"), 'unknown reading "mscs"; allowed: "mscs-page"'),
        (lambda: ReferenceCluster().online(None), "None for the argument resource; allowed: text"),
        (lambda: ReferenceCluster().online(5), "next: correct the argument$"),
        (lambda: ReferenceCluster().move("G", "N2"), 'unknown group "G"; allowed'),
        (lambda: ReferenceCluster().set_value("N1", KEY, "Port", 2**40), RAW_VALUE),
        (lambda: ReferenceCluster().set_value("N1", KEY, "Port", {}), "RawValue; next"),
        (lambda: ReferenceCluster().set_value("N1", KEY, "List", ["a", True]), "value True at"),
        (lambda: ReferenceCluster().perform(None), "invalid value None"),
        (lambda: ReferenceCluster(reading=None), "invalid value None"),
        (lambda: ReferenceCluster(["N1"]), "allowed: a clusckpt_spec.formats.cluster.Cluster"),
        (lambda: ReferenceCluster(dependencies={"SQL": ["IP"]}), '"IP" at dependencies.SQL'),
        (lambda: ReferenceCluster(registry={"N1": {KEY: {"Port": 2**40}}}), RAW_VALUE),
        (lambda: ReferenceCluster(owners={"SQL": "N7"}), 'unknown node "N7" at owners.SQL'),
        (lambda: ReferenceCluster(nodes=[]), "without nodes"),
        (lambda: ReferenceCluster().state(None), "the resource as text"),
        (lambda: ReferenceCluster().owner(1), "the group as text"),
        (lambda: ReferenceCluster().read_container("N1", None), "the container as text"),
        (lambda: ReferenceCluster().stored_copy("SQL", 1), "the checkpoint as text"),
        (lambda: ReferenceCluster().add_checkpoint("SQL", [KEY]), "the key as text"),
        (lambda: ReferenceCluster().save_trace(None), "the path as text"),
        (lambda: ReferenceCluster().save_trace("no/such/folder/t.jsonl"), "cannot be written"),
    ],
)
def test_a_wrong_argument_is_explained(mistake, named):
    with pytest.raises(UnusableInput, match=named):
        mistake()


@pytest.mark.parametrize("hive", ["HKLM\\", "HKLM:\\", "HKEY_LOCAL_MACHINE\\"])
def test_a_checkpoint_may_have_a_hive_prefix(hive):
    cluster = ReferenceCluster()
    cluster.create_key("N1", "Software\\Web")
    cluster.add_checkpoint("SQL", f"{hive}Software\\Web")
    cluster.remove_checkpoint("SQL", hive + KEY)

    assert cluster.checkpoints("SQL") == ["Software\\Web"]


@pytest.mark.parametrize(
    ("call", "reason"),
    [
        (
            lambda c: c.add_checkpoint("SQL", "App"),
            '"App" does not exist on the owner N1; create it first',
        ),
        (
            lambda c: c.add_crypto_checkpoint("SQL", BOX),
            f'"{BOX}" does not exist on the owner N1; create it first',
        ),
        (lambda c: c.add_checkpoint("SQL", "\\App"), 'leading backslash in key "\\App"; use "App"'),
        (lambda c: c.add_checkpoint("SQL", KEY), "returned ERROR_ALREADY_EXISTS"),
        (lambda c: c.remove_checkpoint("SQL", "App"), f'the checkpoints of "SQL" are "{KEY}"'),
        (lambda c: c.restore_backup("N1"), 'there is no backup "Backup"; call back_up first'),
        (lambda c: (c.crash("N2"), c.crash("N2")), ": N2 is down"),
        (lambda c: (c.delete_resource("SQL"), c.add_checkpoint("SQL", KEY)), '"SQL" was deleted'),
        (lambda c: (c.delete_resource("SQL"), c.delete_resource("SQL")), '"SQL" was deleted'),
    ],
)
def test_a_refusal_gives_the_reason(call, reason):
    with pytest.raises(CallRefused) as refusal:
        call(ReferenceCluster())

    assert str(refusal.value).endswith(reason)


def test_a_saved_trace_has_stored_copies_and_containers(tmp_path):
    cluster = ReferenceCluster(containers={"SQL": [BOX]})
    cluster.online("SQL")
    cluster.set_value("N1", KEY, "Port", 1)
    cluster.generate_keys("N1", BOX, "new")
    cluster.save_trace(tmp_path / "trace.jsonl")
    observed = cluster.trace.lines[-1].observed

    assert observed.stored == {"SQL": {KEY: {KEY: {"Port": 1}}}}
    assert observed.containers == {"N1": {BOX.upper(): "new"}, "N2": {BOX.upper(): "N2"}}
    assert load_trace(tmp_path / "trace.jsonl") == cluster.trace
    assert check(tmp_path / "trace.jsonl", strict=True).passed


def test_a_trace_names_the_copy_of_a_32_bit_root_as_it_was_added():
    cluster = ReferenceCluster(resources={"SQL": []})
    cluster.set_value("N1", "Software\\Wow6432Node\\Acme", "Port", 1)
    code = "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT_32BIT"
    cluster.perform(ClusterResourceControl("SQL", code, KEY))

    assert cluster.trace.lines[-1].observed.stored == {"SQL": {KEY: {KEY: {"Port": 1}}}}
    assert check(cluster.trace, strict=True, allow_untested=True).passed


def test_a_trace_leaves_out_the_copy_of_a_missing_key():
    cluster = ReferenceCluster(reading="vcs-regrep")
    cluster.add_checkpoint("SQL", "System\\Missing")

    assert cluster.trace.lines[-1].observed.stored == {"SQL": {KEY: {KEY: {}}}}
    assert check(cluster.trace, reading="vcs-regrep", allow_untested=True).passed


def test_a_trace_with_a_container_and_a_deletion_is_checked_without_an_error(capsys):
    cluster = ReferenceCluster(containers={"SQL": [BOX]})
    cluster.remove_crypto_checkpoint("SQL", BOX)
    cluster.delete_key("N2", KEY)

    assert check(cluster.trace, allow_untested=True).passed
    assert capsys.readouterr().err == ""


def test_perform_takes_the_name_of_a_call_with_keywords():
    cluster = ReferenceCluster()
    code = "CLUSCTL_RESOURCE_DELETE_REGISTRY_CHECKPOINT"

    cluster.perform("RegSetValueEx", node="N1", key=f"HKLM\\{KEY}", name="Data", value=b"\1")
    status = cluster.perform("ClusterResourceControl", resource="SQL", code=code, input=KEY)

    assert (status.name, cluster.checkpoints("SQL")) == ("ERROR_SUCCESS", [])
    assert cluster.read_key("N1", KEY) == {"Data": RawValue("REG_BINARY", "01")}


@pytest.mark.parametrize(
    ("call", "fields", "named"),
    [
        ("NodeCrsh", {"node": "N1"}, "NodeCrash"),
        ("NodeCrash", {}, "node"),
        ("NodeCrash", {"node": "N9"}, "N9"),
        ("NodeCrash", {"node": "N1", "returned": 0}, "returned"),
        ("Started", {"resource": "SQL", "node": "N1"}, "an event of the model"),
        (LoseStoredCopy("SQL", KEY), {"resource": "SQL"}, "both an event and keywords"),
    ],
)
def test_perform_names_the_mistake_in_a_call(call, fields, named):
    cluster = ReferenceCluster()

    with pytest.raises(UnusableInput, match=named):
        cluster.perform(call, **fields)
    assert cluster.trace.lines == ()


def test_an_unknown_control_code_is_unusable_input():
    cluster = ReferenceCluster()
    event = ClusterResourceControl("SQL", 7)

    with pytest.raises(UnusableInput, match="7 is not a checkpoint control code"):
        cluster.perform(event)
    with pytest.raises(UnusableInput, match="7 is not a checkpoint control code"):
        step(cluster.snapshot, event)


def test_the_colliding_example_loses_a_setting():
    cluster = ReferenceCluster(colliding_design())
    cluster.online("Payroll")
    cluster.online("Billing")
    cluster.set_value("N1", KEY, "Port", 1)

    cluster.crash("N2")

    assert cluster.read_key("N1", KEY) == {}
