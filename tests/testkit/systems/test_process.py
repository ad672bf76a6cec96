"""A faulty adapter gets the right diagnosis, is terminated with its children, and can restart."""

import os
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from clusckpt.testkit.systems.process import ProcessSystem
from clusckpt.testkit.systems.system import Fault, FaultKind, SystemFault
from clusckpt_spec.formats.adapter import Answer, Implementation, ObserveParams, ResetParams
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster
from clusckpt_spec.formats.events import NodeCrash
from tests.support.messages import assert_facts
from tests.support.suite.time_outs import with_longer_time_outs

HOSTILE = Path(__file__).parents[2] / "support/testkit/systems/hostile/adapter.py"
CLUSTER = Cluster(CLUSTER_FORMAT, ("N1",), (), ())
PATIENCE_S = 30.0
IMPATIENCE_S = 1.0
VARIABLE = "CLUSCKPT_TEST"


def marked(token: str) -> set[int]:
    """The processes that have the token in their environment, this one not counted."""
    found = set()
    for entry in Path("/proc").iterdir():
        try:
            if token.encode() in (entry / "environ").read_bytes():
                found.add(int(entry.name))
        except OSError, ValueError:
            continue
    return found - {os.getpid()}


@pytest.fixture
def system(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> Iterator[Callable[..., ProcessSystem]]:
    """Create an adapter that misbehaves once, and check that it leaves no process behind."""
    monkeypatch.setenv(VARIABLE, str(tmp_path))

    def make(misbehaviour: str, timeout_s: float = PATIENCE_S) -> ProcessSystem:
        (tmp_path / "marker").unlink(missing_ok=True)
        command = [sys.executable, "-S", str(HOSTILE), misbehaviour, str(tmp_path / "marker")]
        return ProcessSystem(command, timeout_s=timeout_s, grace_s=0.1)

    yield make
    assert marked(str(tmp_path)) == set()


def driven(system: ProcessSystem) -> None:
    """Every kind of request once."""
    system.initialize()
    system.reset(ResetParams(CLUSTER))
    assert system.call(NodeCrash("N1")) == Answer()
    system.observe(ObserveParams())
    system.close()


def fault_of(system: ProcessSystem) -> Fault:
    """Return an adapter's fault, and check that it was terminated and works after a restart."""
    with pytest.raises(SystemFault) as caught:
        driven(system)
    assert marked(os.environ[VARIABLE]) == set()
    assert system.restart().implementation.name == "hostile"
    driven(system)
    return caught.value.fault


PROTOCOL_ONLY = "write only protocol messages to standard output, and log to standard error"


@pytest.mark.long(
    keep=[
        "sees what is not there-*",
        "closes its output-hangs-NodeCrash-facts13",
        "refuses to end-refuses-shutdown-facts2",
        "exits early-crashed-NodeCrash-facts3",
    ]
)
@pytest.mark.parametrize(
    ("misbehaviour", "kind", "method", "facts"),
    [
        (
            "crashes",
            FaultKind.CRASHED,
            "NodeCrash",
            ["status 3", "standard error", "the cluster is gone"],
        ),
        (
            "logs and crashes",
            FaultKind.CRASHED,
            "NodeCrash",
            ["status 3", "standard output", "connecting", "standard error", "the cluster is gone"],
        ),
        ("refuses to end", FaultKind.REFUSES, "shutdown", ["error 1", "no"]),
        ("exits early", FaultKind.CRASHED, "NodeCrash", ["status 0"]),
        (
            "floods",
            FaultKind.FLOODS,
            "NodeCrash",
            ["1616 bytes", "101 lines", "JSON-RPC", '"still connecting"'],
        ),
        ("writes a long line", FaultKind.FLOODS, "NodeCrash", ["line", "16777216 bytes"]),
        ("answers another request", FaultKind.OUT_OF_ORDER, "NodeCrash", ["id 4", "expected 3"]),
        ("answers twice", FaultKind.OUT_OF_ORDER, "NodeCrash", ["id 2", "expected 3"]),
        ("writes garbage", FaultKind.GARBAGE, "NodeCrash", ["JSON-RPC", r'"\u0000ÿ{]"']),
        (
            "answers in version 1",
            FaultKind.GARBAGE,
            "NodeCrash",
            ['{"id": 3, "result": {}}', "JSON-RPC", '"jsonrpc"'],
        ),
        ("answers with a list", FaultKind.WRONG_ANSWER, "NodeCrash", ["list", "object"]),
        (
            "answers with no status",
            FaultKind.WRONG_ANSWER,
            "NodeCrash",
            ["status", '"ERROR_SUCESS"', '"ERROR_SUCCESS"'],
        ),
        (
            "sees what is not there",
            FaultKind.WRONG_ANSWER,
            "observe",
            ["resource", '"Nobody"', "states.Nobody"],
        ),
        ("closes its output", FaultKind.HANGS, "NodeCrash", ["closed", "standard output"]),
    ],
)
def test_misbehaving_adapter_gets_the_right_fault(
    system: Callable[..., ProcessSystem],
    misbehaviour: str,
    kind: FaultKind,
    method: str,
    facts: list[str],
) -> None:
    fault = fault_of(system(misbehaviour))

    assert (fault.kind, fault.method) == (kind, method)
    assert_facts(fault.detail, *facts)


@pytest.mark.parametrize(
    ("misbehaviour", "method"),
    [("hangs at initialize", "initialize"), ("hangs at a call", "NodeCrash")],
)
def test_hanging_adapter_times_out_and_is_killed(
    system: Callable[..., ProcessSystem], misbehaviour: str, method: str
) -> None:
    """The process is killed even though it ignores SIGTERM."""

    def check(seconds):
        fault = fault_of(system(misbehaviour, seconds))

        assert (fault.kind, fault.method) == (FaultKind.HANGS, method)
        assert fault.detail == f"no response within {seconds:g} s"

    with_longer_time_outs(check, IMPATIENCE_S)


@pytest.mark.parametrize("misbehaviour", ["hangs at shutdown", "goes on after shutdown"])
def test_adapter_that_ignores_shutdown_is_terminated(
    system: Callable[..., ProcessSystem], misbehaviour: str
) -> None:
    """The failure to shut down is reported."""

    def check(seconds):
        fault = fault_of(system(misbehaviour, seconds))

        assert (fault.kind, fault.method) == (FaultKind.HANGS, "shutdown")

    with_longer_time_outs(check, IMPATIENCE_S)


@pytest.mark.parametrize("misbehaviour", ["leaves a child", "leaves a child in another session"])
def test_leftover_child_processes_are_reported_and_killed(
    system: Callable[..., ProcessSystem], misbehaviour: str
) -> None:
    """This applies to any child that outlives the adapter."""
    fault = fault_of(system(misbehaviour))

    assert (fault.kind, fault.method) == (FaultKind.LEFT_BEHIND, "shutdown")
    assert fault.detail.startswith("1 processes were still running after the adapter exited: ")


def test_deeply_nested_response_is_a_flood_fault(system: Callable[..., ProcessSystem]) -> None:
    """A million nested lists are not parsed as JSON, so they count as noise."""
    fault = fault_of(system("answers deeply"))

    assert fault.kind is FaultKind.FLOODS


def test_log_without_a_first_response_is_quoted(system: Callable[..., ProcessSystem]) -> None:

    def check(seconds):
        fault = fault_of(system("logs and waits", seconds))

        assert "--timeout" in fault.advice
        assert (fault.kind, fault.method) == (FaultKind.GARBAGE, "initialize")
        assert fault.detail == (
            'no response; received a line that is not JSON-RPC: "listening on port 80\\u001b[2J"'
        )

    with_longer_time_outs(check, IMPATIENCE_S)


def test_a_slow_call_may_log(system: Callable[..., ProcessSystem], monkeypatch) -> None:
    """An adapter gets the full timeout even if it logs, and not just the wait for silence."""
    monkeypatch.setattr("clusckpt.testkit.systems.process._SILENCE", 0.001)
    one = system("logs and is slow")
    driven(one)

    assert [fault.detail for fault in one.noise] == ["connecting", "connected"]


@pytest.mark.parametrize("misbehaviour", ["answers behind a log", "shows its answer in a log"])
def test_response_after_log_text_is_parsed(
    system: Callable[..., ProcessSystem], misbehaviour: str
) -> None:
    """Log text without a newline does not hide the response."""
    one = system(misbehaviour)
    driven(one)

    assert one.noise == [Fault(FaultKind.GARBAGE, "NodeCrash", "INFO ready", PROTOCOL_ONLY)]


def test_control_characters_from_an_adapter_are_escaped(
    system: Callable[..., ProcessSystem],
) -> None:
    """This applies to the adapter's name, version and error details."""
    one = system("has a name that rings")
    able = one.initialize()
    one.close()

    assert able.implementation == Implementation("\\u0007Ring", "\\u001b[2J")
    assert Fault(FaultKind.REFUSES, "NodeCrash", "\a", "").detail == "\\u0007"


@pytest.mark.parametrize(
    ("code", "kind"),
    [(-32000, FaultKind.UNSUPPORTED), (-32602, FaultKind.UNSUPPORTED), (-32603, FaultKind.REFUSES)],
)
def test_error_code_determines_the_fault_kind(
    system: Callable[..., ProcessSystem], code: int, kind: FaultKind
) -> None:
    """An impossible call is distinguished from an internal error of the adapter."""
    one = system(f"refuses with {code}")
    one.initialize()
    with pytest.raises(SystemFault) as caught:
        one.call(NodeCrash("N1"))
    one.close()

    assert caught.value.fault.kind is kind


def test_log_lines_are_skipped_and_reported(system: Callable[..., ProcessSystem]) -> None:
    """A few log lines before a response are skipped, and each is reported."""
    one = system("writes a log")
    driven(one)

    assert one.noise == [
        Fault(FaultKind.GARBAGE, "NodeCrash", "connecting", PROTOCOL_ONLY),
        Fault(FaultKind.GARBAGE, "NodeCrash", "connected", PROTOCOL_ONLY),
    ]


@pytest.mark.parametrize(
    ("misbehaviour", "detail"),
    [("refuses", "error 1: no"), ("refuses to read", "error -32700: no")],
)
def test_adapter_keeps_running_after_an_error_response(
    system: Callable[..., ProcessSystem], misbehaviour: str, detail: str
) -> None:
    one = system(misbehaviour)
    one.initialize()
    one.reset(ResetParams(CLUSTER))
    with pytest.raises(SystemFault) as caught:
        one.call(NodeCrash("N1"))
    one.observe(ObserveParams())
    one.close()

    assert caught.value.fault.kind is FaultKind.REFUSES
    assert caught.value.fault.detail == detail


def test_leak_check_detects_a_running_adapter(
    system: Callable[..., ProcessSystem], tmp_path: Path
) -> None:
    """Every test ends with this check for leftover processes."""
    one = system("behaves")
    one.initialize()
    running = marked(str(tmp_path))
    one.close()

    assert len(running) == 1


def test_correct_adapter_runs_and_closes_cleanly(system: Callable[..., ProcessSystem]) -> None:
    """There is no fault, noise or leftover process, and a second close has no effect."""
    one = system("behaves")
    driven(one)
    one.close()

    assert one.noise == []


def test_call_before_start_is_a_fault() -> None:
    """Closing before the start is allowed."""
    one = ProcessSystem(["true"])
    with pytest.raises(SystemFault) as caught:
        one.call(NodeCrash("N1"))
    one.close()

    assert caught.value.fault.advice == "call initialize first"
