"""`ModelSystem` conforms to its reading and is deterministic, both in process and as an adapter."""

import sys
from itertools import chain

import pytest

from clusckpt.oracle import VerdictKind, replay
from clusckpt.testkit.planted import GALLERY, VALID_VARIANTS
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.process import ProcessSystem
from clusckpt.testkit.systems.system import FaultKind, SystemFault, SystemUnderTest
from clusckpt_model.rules import rulebook
from clusckpt_spec.formats.adapter import Answer, ObserveParams, ResetParams
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import (
    AnyEvent,
    BackupClusterDatabase,
    CaptureDelayPasses,
    ClusterResourceControl,
    CreateClusterResource,
    CryptGenKey,
    DeleteClusterResource,
    DllOnline,
    FailClusterResource,
    MoveClusterGroup,
    NodeCrash,
    NodeJoin,
    OfflineClusterResource,
    OnlineClusterResource,
    RegDeleteTree,
    RegOpenKeyEx,
    RegSetValueEx,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation, TraceLine
from clusckpt_spec.formats.values import RawValue
from clusckpt_spec.readings import MSCS_PAGE, READINGS, Reading
from tests.support.model.drive import ADD, ADD_CRYPTO, GET

KEY, INNER, CONTAINER = "Software\\Acme", "Software\\Acme\\Inner", "1\\\\Box"
CLUSTER = Cluster(
    CLUSTER_FORMAT,
    ("N1", "N2"),
    (Group("G", "N1", ("N1",)), Group("H", "N2")),
    (
        Resource("R", "G", registry_checkpoints=(RegistryCheckpoint(KEY),)),
        Resource("S", "G", dependencies=("R",), registry_checkpoints=(RegistryCheckpoint(INNER),)),
        Resource("T", "H"),
    ),
)
START = ResetParams(
    CLUSTER,
    registry={"N1": {KEY: {"Mode": 1, "": "x"}, INNER: {"Deep": 2}}},
    containers={"N1": {CONTAINER: "old"}},
)
PROGRAM: tuple[AnyEvent, ...] = (
    OnlineClusterResource("S"),
    RegSetValueEx("N1", KEY, "Mode", 2),
    CaptureDelayPasses(),
    ClusterResourceControl("R", GET, output_size=1024),
    ClusterResourceControl("R", GET, output_size=1),
    ClusterResourceControl("R", GET, output_null=True, output_size=0),
    ClusterResourceControl("R", ADD_CRYPTO, CONTAINER),
    CryptGenKey("N1", CONTAINER, "new"),
    ClusterResourceControl("R", "CLUSCTL_RESOURCE_GET_CRYPTO_CHECKPOINTS", output_size=1024),
    MoveClusterGroup("G", "N2"),
    RegSetValueEx("N2", INNER, "Raw", RawValue("REG_QWORD", "0102030405060708")),
    NodeCrash("N2"),
    NodeJoin("N2"),
    RegOpenKeyEx("N1", KEY),
    FailClusterResource("R"),
    RegDeleteTree("N1", KEY),
    OfflineClusterResource("R"),
    OnlineClusterResource("R"),
    CreateClusterResource("U", "G"),
    ClusterResourceControl("U", ADD, INNER),
    BackupClusterDatabase("D:\\Backup"),
    OfflineClusterResource("R"),
    DeleteClusterResource("S"),
    MoveClusterGroup("G"),
)
TREES = {KEY: ("Mode", "", "Gone"), INNER: ("Deep", "Raw")}
WANTED = ObserveParams(
    states=("R", "S", "T"),
    owners=("G", "H"),
    groups=("G", "H"),
    checkpoints=("R", "S"),
    registry={"N1": TREES, "N2": TREES},
    containers={"N1": (CONTAINER,), "N2": (CONTAINER,)},
    stored={"R": {KEY: TREES, "Software\\Other": {}}, "S": {INNER: {INNER: ("Deep", "Raw")}}},
    backup_files=("D:\\Backup", "D:\\None"),
    logged=True,
)

Told = tuple[Answer, Observation]


def run_program(system: SystemUnderTest) -> list[Told]:
    """Return an implementation's results for the program, and the observation after each event."""
    system.initialize()
    system.reset(START)
    answers = [(system.call(event), system.observe(WANTED)) for event in PROGRAM]
    system.close()
    return answers


def lines(answers: list[Told]) -> list[TraceLine]:
    """Return the results as trace lines."""
    return [
        TraceLine(number, event, answer.returned, with_buffer(answer, observation))
        for number, (event, (answer, observation)) in enumerate(
            zip(PROGRAM, answers, strict=True), start=2
        )
    ]


def with_buffer(answer: Answer, seen: Observation) -> Observation:
    """An observation with what a control code left in its buffer."""
    fields = {name: getattr(seen, name) for name in seen.__struct_fields__}
    return Observation(
        **fields | {"output": answer.output, "bytes_returned": answer.bytes_returned}
    )


@pytest.mark.long(keep=["mscs-page-1", "live-pair-0", "mscs-page-2"])
@pytest.mark.parametrize(
    ("reading", "seed"),
    [*((one, 0) for one in READINGS.values()), (MSCS_PAGE, 1), (MSCS_PAGE, 2)],
    ids=lambda one: getattr(one, "name", one),
)
def test_model_conforms_to_its_reading(reading: Reading, seed: int) -> None:
    """For any seed, the oracle accepts the results and observations."""
    header = Header(TRACE_FORMAT, CLUSTER, registry=START.registry, containers=START.containers)
    answers = run_program(ModelSystem(reading, seed=seed))

    assert replay(header, lines(answers), rulebook(reading)).kind is VerdictKind.CONFORMS


def test_kb174070_model_violates_mscs_page() -> None:
    """The oracle distinguishes the two readings on the same program."""
    header = Header(TRACE_FORMAT, CLUSTER, registry=START.registry, containers=START.containers)
    answers = run_program(ModelSystem(READINGS["kb174070"]))

    assert replay(header, lines(answers), rulebook(MSCS_PAGE)).kind is VerdictKind.VIOLATES


def test_seed_gives_the_same_choices_after_every_reset() -> None:
    """Equal seeds give equal results, and another seed gives different ones."""
    system = ModelSystem(MSCS_PAGE, seed=1)
    first = run_program(system)

    assert run_program(system) == first == run_program(ModelSystem(MSCS_PAGE, seed=1))
    assert any(run_program(ModelSystem(MSCS_PAGE, seed=seed)) != first for seed in range(2, 6))


def test_no_resource_is_pending_after_a_call() -> None:
    states = chain.from_iterable(
        seen.states.values() for _, seen in run_program(ModelSystem(MSCS_PAGE))
    )

    assert set(states) <= {"Online", "Offline", "Failed"}


def test_model_adapter_matches_the_in_process_model() -> None:
    command = [
        sys.executable,
        "-m",
        "clusckpt.testkit.systems",
        "--reading",
        "mscs-page",
        "--seed",
        "3",
    ]
    served = ProcessSystem(command)

    assert run_program(served) == run_program(ModelSystem(MSCS_PAGE, seed=3))
    assert served.noise == []


@pytest.mark.parametrize(
    ("event", "detail", "advice"),
    [
        (
            DllOnline("R"),
            "the rules allow no outcome for this call in the current state",
            "make the call only when its preconditions hold",
        ),
        (
            NodeCrash("N3"),
            'unknown node "N3" at node; expected a node of the cluster: "N1", "N2"',
            "correct the name, or add the node to the cluster",
        ),
    ],
)
def test_impossible_event_is_rejected(event: AnyEvent, detail: str, advice: str) -> None:
    """The cluster is left unchanged."""
    system = ModelSystem(MSCS_PAGE)
    system.reset(START)
    before = system.observe(WANTED)
    with pytest.raises(SystemFault) as caught:
        system.call(event)

    assert caught.value.fault.kind is FaultKind.REFUSES
    assert caught.value.fault.detail.startswith(detail)
    assert caught.value.fault.advice == advice
    assert system.observe(WANTED) == before


def test_other_control_codes_are_not_supported() -> None:
    system = ModelSystem(MSCS_PAGE)
    system.reset(START)
    with pytest.raises(SystemFault, match="is not a checkpoint control code") as caught:
        system.call(ClusterResourceControl("R", "CLUSCTL_RESOURCE_GET_NAME"))

    assert caught.value.fault.kind is FaultKind.UNSUPPORTED


def test_requests_before_a_valid_reset_are_rejected() -> None:
    """Calls and observations fail, as does a reset with a dangling reference."""
    system = ModelSystem(MSCS_PAGE)
    with pytest.raises(SystemFault, match="no cluster has been set up"):
        system.call(NodeCrash("N1"))
    with pytest.raises(SystemFault, match="no cluster has been set up"):
        system.observe(WANTED)
    with pytest.raises(SystemFault, match='unknown node "N9"'):
        system.reset(ResetParams(Cluster(CLUSTER_FORMAT, ("N1",), (Group("G", "N9"),), ())))


def test_observations_omit_nodes_that_are_down() -> None:
    """If all nodes are down, the observation is empty."""
    system = ModelSystem(MSCS_PAGE)
    system.reset(START)
    system.call(NodeCrash("N1"))
    one_left = system.observe(WANTED)
    system.call(NodeCrash("N2"))
    none_left = system.observe(WANTED)

    assert set(one_left.registry) == set(one_left.containers) == {"N2"}
    assert one_left.owners == {"G": "N2", "H": "N2"}
    assert (none_left.states, none_left.owners, none_left.registry) == ({}, {}, {})


@pytest.mark.parametrize(
    "name",
    [
        "skip capture",
        "restore to the old node",
        "keep the checkpoint of a deleted resource",
        "lose checkpoints in a backup",
    ],
)
def test_planted_bugs_are_detected(name: str) -> None:
    """The oracle reports the rule that the bug violates."""
    (bug,) = [one for one in GALLERY if one.name == name]
    header = Header(TRACE_FORMAT, CLUSTER, registry=START.registry, containers=START.containers)
    answers = run_program(ModelSystem(bug.rulebook, behaviour=bug.behaviour))
    violation = replay(header, lines(answers), rulebook(bug.judged_by)).violation

    assert violation is not None
    assert violation.rule is bug.rule


@pytest.mark.long(keep=["saves at offline, as KB174070 says"])
@pytest.mark.parametrize(
    "name", ["saves at offline, as KB174070 says", "captures at once, though it may wait"]
)
def test_valid_variants_conform(name: str) -> None:
    (odd,) = [one for one in VALID_VARIANTS if one.name == name]
    header = Header(TRACE_FORMAT, CLUSTER, registry=START.registry, containers=START.containers)
    answers = run_program(ModelSystem(odd.rulebook, behaviour=odd.behaviour))

    assert replay(header, lines(answers), rulebook(odd.judged_by)).kind is VerdictKind.CONFORMS
