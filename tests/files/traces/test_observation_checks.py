"""An observation may use only the cluster's names and the API's state names."""

from clusckpt.files.syntax.locations import Fault
from clusckpt.files.traces.trace_checks import ClusterNames, observation_faults
from clusckpt_spec.formats.cluster import Cluster, Group, Resource
from clusckpt_spec.formats.trace import LoggedEvent, Observation

CLUSTER = Cluster("clusckpt-cluster/1", ("N1", "N2"), (Group("G", "N1"),), (Resource("R", "G"),))
NAMES = ClusterNames.of(CLUSTER)


def test_valid_observation_is_accepted() -> None:
    observation = Observation(
        states={"r": "OnlinePending"},
        owners={"g": "n2"},
        registry={"N2": {"Software": None}},
        containers={"N1": {r"1\\K": None}},
        stored={"R": {"Software": None}},
        checkpoints={"R": ("whatever was returned",)},
        output="00fF",
        bytes_returned=2,
        groups={"g": "PartialOnline"},
        logged=(LoggedEvent(1024, "r", "anything"), LoggedEvent(0)),
        backup_files={r"\\share\backup": ("quolog.log", "1.CPT")},
    )

    assert list(observation_faults(observation, NAMES)) == []


def test_unknown_names_in_observation_are_reported() -> None:
    observation = Observation(
        states={"Q": "Online", "R": "ONLINE"},
        owners={"H": "N1", "G": "N3"},
        registry={"N4": {"": None}},
        containers={"N5": {"K": None}},
        stored={"S": {r"A\\B": None}},
        checkpoints={"T": ()},
        output="0",
        groups={"H": "Online", "G": "online"},
        logged=(LoggedEvent(1024, "Q"), LoggedEvent(-1)),
        backup_files={"P": ("a", "A"), "p": ("",)},
    )
    found = {location: fault.came for location, fault in observation_faults(observation, NAMES)}

    assert found == {
        ("states", "Q"): 'unknown resource "Q"',
        ("states", "R"): 'unknown state "ONLINE"',
        ("owners", "H"): 'unknown group "H"',
        ("owners", "G"): 'unknown node "N3"',
        ("registry", "N4"): 'unknown node "N4"',
        ("registry", "N4", ""): "empty key",
        ("containers", "N5"): 'unknown node "N5"',
        ("containers", "N5", "K"): 'invalid key container "K"',
        ("stored", "S"): 'unknown resource "S"',
        ("stored", "S", r"A\\B"): r'empty component in key "A\\B"',
        ("checkpoints", "T"): 'unknown resource "T"',
        ("output",): 'invalid hexadecimal data "0"',
        ("groups", "H"): 'unknown group "H"',
        ("groups", "G"): 'unknown state "online"',
        ("logged", 0, "resource"): 'unknown resource "Q"',
        ("logged", 1, "id"): "invalid event ID -1",
        ("backup_files", "p"): 'duplicate backup "p" (first defined as "P")',
        ("backup_files", "P", 1): 'duplicate file "A" (first defined as "a")',
        ("backup_files", "p", 0): 'invalid file name ""',
    }


def test_resource_state_must_be_an_api_state_name() -> None:
    ((_, fault),) = observation_faults(Observation(states={"R": "Pendin"}), NAMES)

    assert fault == Fault(
        'unknown state "Pendin"',
        '"Initializing", "Online", "Offline", "Failed", "Pending", "OnlinePending", '
        '"OfflinePending"',
        'did you mean "Pending"?',
    )


def test_group_state_must_be_an_api_state_name() -> None:
    ((_, fault),) = observation_faults(Observation(groups={"G": "Partial Online"}), NAMES)

    assert fault == Fault(
        'unknown state "Partial Online"',
        '"Unknown", "Online", "Offline", "Failed", "PartialOnline", "Pending"',
        'did you mean "PartialOnline"?',
    )
