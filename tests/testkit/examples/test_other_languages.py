"""Test the example adapters in other languages, which implement the `mscs-page` reading."""

import subprocess
from collections.abc import Iterator
from importlib.resources import files
from pathlib import Path

import pytest

from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import (
    AnyEvent,
    CaptureDelayPasses,
    ClusterResourceControl,
    MoveClusterGroup,
    OfflineClusterResource,
    OnlineClusterResource,
    RegDeleteTree,
    RegSetValueEx,
)
from clusckpt_spec.readings import MSCS_PAGE, WINDOWS_OBSERVED
from tests.support.samples import matching
from tests.support.suite.programs import c_compiler, perl, program
from tests.support.testkit.examples.clusters import (
    ADD,
    DELETE,
    LOOK,
    ROOT,
    START,
    control,
    readings_of,
    write,
)
from tests.support.testkit.examples.session import RpcError, Session, alive

FOLDER = Path(str(files("clusckpt") / "data" / "examples"))
LINES = 160
CALLS = {
    "list_subkeys",
    "RegSetValueEx",
    "ClusterResourceControl",
    "OnlineClusterResource",
    "OfflineClusterResource",
    "MoveClusterGroup",
}


def compiled(folder: Path) -> Path:
    """The adapter in C, compiled without a warning."""
    adapter = folder / "adapter"
    options = ("-Wall", "-Wextra", "-Werror", "-O2", "-o", adapter)
    source = FOLDER / "c" / "adapter.c"
    subprocess.run([c_compiler(), *options, source, "-lcjson"], check=True)  # noqa: S603 - ours

    return adapter


@pytest.fixture(scope="module", params=["node", "perl", "c"])
def session(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Session]:
    """An adapter that runs."""
    match request.param:
        case "node":
            command: list[str | Path] = [program("node"), FOLDER / "node" / "adapter.js"]
        case "perl":
            command = [perl(), FOLDER / "perl" / "adapter.pl"]
        case _:
            command = [compiled(tmp_path_factory.mktemp("c"))]
    with Session(command) as running:
        yield running

        assert running.shut_down() == 0
        assert alive(running.pid) == []


def do(session: Session, *events: AnyEvent) -> list[int | str | None]:
    """Return the statuses of the events on a newly reset cluster."""
    session.reset(START, LOOK)
    return [session.do(event) for event in events]


@pytest.mark.parametrize("language", ["node", "perl", "c"])
def test_each_example_has_fewer_than_160_lines(language: str) -> None:
    sources = list(matching(FOLDER / language, "*"))
    lines = [line for one in sources for line in one.read_text(encoding="utf-8").splitlines()]

    assert sources
    assert len(lines) < LINES


def test_capabilities_list_supported_calls_and_observations(session: Session) -> None:
    capabilities = session.initialize()

    assert set(capabilities.calls) == CALLS
    assert capabilities.observes == ("states", "owners", "registry")


def test_a_change_moves_with_the_group(session: Session) -> None:
    """The change is captured immediately and restored on the other node."""
    online = OnlineClusterResource("SQL")
    moved = MoveClusterGroup("group", "NODE2")
    answers = do(session, write(6), online, write(2), moved, write(3, "node2"))
    seen = session.observe(LOOK)

    assert answers == [0, 0, 0, 0, 0]
    assert seen.owners == {"Group": "Node2"}
    assert seen.registry["Node1"][ROOT] == {"Mode": 2, "Path": None}
    assert seen.registry["Node2"][ROOT] == {"Mode": 3, "Path": None}
    assert MSCS_PAGE.name in readings_of(session.trace)


def test_offline_write_is_overwritten_by_the_stored_copy(session: Session) -> None:
    """The restore brings back the data that was captured while online."""
    quoted = 'a "quoted" \\ word'
    answers = do(
        session,
        OnlineClusterResource("SQL"),
        RegSetValueEx("Node1", f"{ROOT}\\Sub", "v", quoted),
        OfflineClusterResource("SQL"),
        RegSetValueEx("Node1", ROOT.upper(), "PATH", "offline"),
        RegSetValueEx("Node1", f"{ROOT}\\Sub", "v", "offline"),
        write(2),
        OnlineClusterResource("SQL"),
    )
    seen = session.observe(LOOK).registry["Node1"]
    while_offline = session.trace.lines[5].observed

    assert answers == [0] * 7
    assert while_offline is not None
    assert while_offline.registry["Node1"][ROOT] == {"Mode": 2, "Path": "offline"}
    assert seen == {ROOT: {"Mode": 1, "Path": None}, f"{ROOT}\\Sub": {"v": quoted}}
    assert MSCS_PAGE.name in readings_of(session.trace)


def test_control_codes_return_the_documented_statuses(session: Session) -> None:
    """This covers adding and deleting. A deleted checkpoint restores nothing."""
    answers = do(
        session,
        control(ADD, ROOT.upper()),
        control(ADD, "Software\\Missing"),
        control(ADD, "\\Software"),
        control(ADD, "Software"),
        control(DELETE, ROOT),
        control(DELETE, ROOT),
        control(DELETE, "Software"),
        write(2),
        OnlineClusterResource("SQL"),
        OnlineClusterResource("Nobody"),
        MoveClusterGroup("Nobody"),
    )

    assert answers == [183, 2, 87, 0, 0, 2, 0, 0, 0, 5007, 5013]
    assert session.observe(LOOK).registry["Node1"][ROOT] == {"Mode": 2, "Path": None}
    assert readings_of(session.trace) == {MSCS_PAGE.name, WINDOWS_OBSERVED.name}


def test_notification_is_executed_without_a_response(session: Session) -> None:
    """The next line of output is the response to the next request."""
    session.reset(START, LOOK)
    session.notify(OnlineClusterResource("SQL"))
    seen = session.observe(LOOK)

    assert seen.states == {"SQL": "Online"}


@pytest.mark.parametrize("event", [CaptureDelayPasses(), RegDeleteTree("Node1", ROOT)])
def test_unsupported_calls_are_rejected(session: Session, event: AnyEvent) -> None:
    """The adapter returns an error and keeps running."""
    session.reset(START, LOOK)

    with pytest.raises(RpcError):
        session.do(event)
    assert session.do(OnlineClusterResource("SQL")) == 0


@pytest.mark.parametrize(
    "event",
    [
        RegSetValueEx("Node1", ROOT, "v", 1, view="32"),
        ClusterResourceControl("SQL", ADD, input_bytes="41000000"),
        ClusterResourceControl("SQL", ADD, ROOT, host_node="Node1"),
    ],
)
def test_unsupported_requests_return_an_error(session: Session, event: AnyEvent) -> None:
    """The adapter does not return a wrong result instead."""
    session.reset(START, LOOK)

    with pytest.raises(RpcError, match="not supported"):
        session.do(event)


@pytest.mark.parametrize(
    "resource",
    [
        Resource("SQL", "G", dependencies=("Disk",)),
        Resource("SQL", "G", registry_checkpoints=(RegistryCheckpoint(ROOT, view="32"),)),
    ],
)
def test_unsupported_clusters_are_rejected(session: Session, resource: Resource) -> None:
    resources = (Resource("Disk", "G"), resource)
    cluster = Cluster(CLUSTER_FORMAT, ("N1",), (Group("G"),), resources)

    with pytest.raises(RpcError, match="not supported"):
        session.reset(ResetParams(cluster), LOOK)
