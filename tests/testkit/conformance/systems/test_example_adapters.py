"""Run the kit on adapters in other languages and on the multi-process example cluster."""

import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from importlib import import_module
from importlib.resources import files
from pathlib import Path

import pytest

from clusckpt.oracle import VerdictKind
from clusckpt.testkit.conformance import Budget, Plan, Program, Result, execute, report, run
from clusckpt.testkit.conformance.reports.text import text
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.process import ProcessSystem
from clusckpt.testkit.systems.system import Fault, FaultKind, SystemFault
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_spec.formats.adapter import Answer, ResetParams
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
from clusckpt_spec.formats.events import (
    AnyEvent,
    CreateClusterResource,
    NodeCrash,
    OfflineClusterResource,
    OnlineClusterResource,
)
from clusckpt_spec.readings import MSCS_PAGE, WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID
from tests.support.suite.programs import c_compiler, perl, program

FOLDER = Path(str(files("clusckpt") / "data" / "examples"))
CAPTURES = {
    "node": ("adapter.js", "    return changed(keys, fold(key));", "    return 0;"),
    "perl": ("adapter.pl", "        return changed($keys, $key);", "        return 0;"),
    "c": ("adapter.c", "            replace(stays", "            if (!stays) replace(stays"),
}
"""Where each example captures a written value, and what stands there if it forgets to."""

PAGE_RULES = {"CKPT-CAPTURE-ONLINE", "CKPT-RESTORE-BEFORE-ONLINE", "CKPT-MOVE-GROUP"}
START = ResetParams(
    Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G", "N1"),), (Resource("R", "G"),)),
    containers={"N1": {"1\\\\Box": "keys"}},
)

Start = Callable[..., ProcessSystem]


@pytest.fixture
def start() -> Iterator[Start]:
    """Starts adapters, and closes them after the test."""
    systems: list[ProcessSystem] = []

    def started(*command: str | Path) -> ProcessSystem:
        systems.append(ProcessSystem([str(one) for one in command]))
        return systems[-1]

    yield started
    for system in systems:
        system.close()


class NarrowParty(ModelSystem):
    """The mscs-page model, which supports only some calls, and optionally no containers."""

    def __init__(self, *refused: str, kind: FaultKind = FaultKind.UNSUPPORTED) -> None:
        """Store the names of the methods to reject, and the kind of fault."""
        super().__init__(MSCS_PAGE_RULES)
        self._refused, self._kind = refused, kind

    def reset(self, start: ResetParams) -> None:
        """Reject an initial cluster with containers, if `reset` is among the rejected methods."""
        if start.containers:
            self._refuse("reset")
        super().reset(start)

    def call(self, event: AnyEvent) -> Answer:
        """Refuse the call, or do what the model does."""
        self._refuse(type(event).__name__)
        return super().call(event)

    def _refuse(self, name: str) -> None:
        if name in self._refused:
            raise SystemFault(Fault(self._kind, name, "error -32602: no", "leave it out"))


def result_of(system: ModelSystem | ProcessSystem, plan: Plan) -> Result:
    """The result of a run on an implementation."""
    return run(system, system.initialize(), plan)


def compiled(examples: Path, folder: Path) -> Path:
    """The adapter in C."""
    source, adapter = examples / "c" / "adapter.c", folder / "adapter"
    options = ("-Wall", "-Wextra", "-Werror", "-O2", "-o", str(adapter))
    subprocess.run([c_compiler(), *options, source, "-lcjson"], check=True)  # noqa: S603 - ours

    return adapter


def command(language: str, folder: Path, examples: Path = FOLDER) -> tuple[str | Path, ...]:
    """Return the command that starts the adapter in a language, compiling it if necessary."""
    match language:
        case "node":
            return program("node"), examples / "node" / "adapter.js"
        case "perl":
            return perl(), examples / "perl" / "adapter.pl"
        case _:
            return (compiled(examples, folder),)


@pytest.mark.long
@pytest.mark.parametrize("language", ["node", "perl", "c"])
@pytest.mark.usefixtures("awkward_data")
def test_adapters_in_other_languages_conform(language: str, start: Start, tmp_path: Path) -> None:
    """Each conforms to `mscs-page`; unsupported calls are skipped and reported."""
    result = result_of(start(*command(language, tmp_path)), Plan((MSCS_PAGE,), Budget(12)))
    document = report(result)
    exercised = {one.rule for one in document.rules if one.verdict == "conforms"}
    left_out = [
        line
        for line in text(document, coverage=True)
        if line.startswith("skipped as unsupported or refused")
    ]

    assert (result.faults, result.findings) == ((), ())
    assert result.verdict is VerdictKind.CONFORMS
    assert result.programs == 12
    assert exercised >= PAGE_RULES
    assert any(name.endswith("GET_REGISTRY_CHECKPOINTS") for name in document.unsupported)
    assert len(left_out) == 1


@pytest.mark.long(keep=["perl"])
@pytest.mark.parametrize("language", ["node", "perl", "c"])
def test_adapters_without_capture_violate_mscs_page(
    language: str, start: Start, tmp_path: Path
) -> None:
    """The same run finds an example whose writes are not captured."""
    file, captures, forgets = CAPTURES[language]
    shutil.copytree(FOLDER / language, tmp_path / language)
    source = (tmp_path / language / file).read_text(encoding="utf-8")
    (tmp_path / language / file).write_text(source.replace(captures, forgets), encoding="utf-8")
    system = start(*command(language, tmp_path, tmp_path))
    result = result_of(system, Plan((MSCS_PAGE,), Budget(12)))

    assert source.count(captures) == 1
    assert result.faults == ()
    assert result.verdict is VerdictKind.VIOLATES


def test_the_small_cluster_conforms(start: Start) -> None:
    """Real processes, files and timers match the observed Windows behaviour, including crashes."""
    system = start(sys.executable, FOLDER / "small_cluster" / "adapter.py", "--delay", "0.05")
    rules = frozenset({RuleID.FAILOVER, RuleID.CAPTURE_ONLINE})
    result = result_of(system, Plan((WINDOWS_OBSERVED,), Budget(8), rules=rules))

    assert (result.faults, result.findings) == ((), ())
    assert result.verdict is VerdictKind.CONFORMS
    assert result.calls["NodeCrash"] > 0
    assert result.calls["CaptureDelayPasses"] > 0
    assert result.tested[RuleID.FAILOVER] > 0


def test_small_cluster_violates_mscs_page(start: Start) -> None:
    """Its timer captures too late, which a program of two calls shows."""
    system = start(sys.executable, FOLDER / "small_cluster" / "adapter.py", "--delay", "3")
    result = result_of(
        system, Plan((MSCS_PAGE,), Budget(8), rules=frozenset({RuleID.CAPTURE_ONLINE}))
    )
    (finding,) = report(result).findings

    assert finding.rule == "CKPT-CAPTURE-ONLINE"
    assert len(finding.trace) == 3
    assert finding.got.startswith("stored copy of ")
    assert "   sources  clusckpt rules CKPT-CAPTURE-ONLINE" in finding.story


def test_unsupported_calls_are_skipped() -> None:
    """The program continues without the call, containers, or what the call creates."""
    system = NarrowParty("OfflineClusterResource", "CreateClusterResource", "reset")
    events = (
        OnlineClusterResource("R"),
        OfflineClusterResource("R"),
        CreateClusterResource("New", "G"),
        OnlineClusterResource("New"),
        NodeCrash("N1"),
    )
    made = execute(system, system.initialize(), Program(START, events), [MSCS_PAGE_RULES])

    assert made.fault is None
    assert [line.event for line in made.trace.lines] == [events[0], events[4]]
    assert made.trace.header.containers == {}
    assert +made.unsupported == {
        "OfflineClusterResource": 1,
        "CreateClusterResource": 1,
        "reset": 1,
    }
    assert made.skipped == 1


def test_unsupported_initial_cluster_is_not_a_fault() -> None:
    """The implementation receives no calls for that cluster."""

    class Unable(NarrowParty):
        def reset(self, start: ResetParams) -> None:
            self._refuse("reset")
            super().reset(start)

    system = Unable("reset")
    events = (OnlineClusterResource("R"),)
    made = execute(system, system.initialize(), Program(START, events), [MSCS_PAGE_RULES])

    assert (made.fault, made.trace.lines) == (None, ())
    assert made.unsupported == {"reset": 2}


def test_other_refusals_are_faults() -> None:
    """Any other JSON-RPC error ends the program."""
    system = NarrowParty("OnlineClusterResource", kind=FaultKind.REFUSES)
    events = (OnlineClusterResource("R"),)
    made = execute(system, system.initialize(), Program(START, events), [MSCS_PAGE_RULES])

    assert made.fault is not None
    assert made.fault.kind is FaultKind.REFUSES
    assert +made.unsupported == {}


def test_adapter_that_supports_nothing_is_undecided(monkeypatch) -> None:
    """No call succeeded, so there is no evidence of conformance."""
    monkeypatch.setattr(
        import_module("clusckpt.testkit.conformance.suites.search_loop"),
        "MAX_CONSECUTIVE_NOT_RUN",
        10,
    )
    system = NarrowParty(*party_calls())
    result = result_of(system, Plan((MSCS_PAGE,), Budget(4)))

    assert result.calls == {}
    assert result.verdict is VerdictKind.UNDECIDED
    assert report(result).readings[0].verdict == "undecided"


def party_calls() -> tuple[str, ...]:
    """Every call that the model has."""
    return ModelSystem(MSCS_PAGE_RULES).initialize().calls
