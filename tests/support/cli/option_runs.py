"""Run the command lines of the option table quickly, and record all their effects.

Reviews, checks and diagnoses are real. Proofs, test runs and worker processes are mocked: a mock
records its arguments, and returns a small result that is computed once.
"""

import json
import re
import shlex
import shutil
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from functools import cache
from io import StringIO
from pathlib import Path
from tempfile import mkdtemp
from types import SimpleNamespace
from typing import Any, Final

import pytest

import clusckpt
from clusckpt.checking import check_trace
from clusckpt.cli import review_fleet
from clusckpt.design.advice.definitions import example_design
from clusckpt.design.fleet.worker import review_cluster
from clusckpt.explain.answer import explain
from clusckpt.files.designs.cluster_file import dump_cluster
from clusckpt.importers.logs.trace import trace_from_logs
from clusckpt.testkit import conformance
from clusckpt.testkit.conformance.reports.report import dump_report, report
from clusckpt.testkit.gallery.runner import run_cases
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.vectors.bundled import committed
from clusckpt_proofs import obligations
from clusckpt_proofs.queries import ONLINE, check_invariant, invariant, reachable
from clusckpt_spec.readings import MSCS_PAGE, READINGS
from tests.support.commands import run
from tests.support.project.documents import DOCS

_DESIGN: Final = r"""
format: clusckpt-cluster/1
nodes: [N1, N2, N3, N4]
groups: [{name: G1, owner: N1}, {name: G2, owner: N3}, {name: G3, owner: N4}]
resources:
  - name: Payroll
    group: G1
    possible_owners: [N1, N2, N3]
    registry_checkpoints: [{key: Software\Acme}, {key: Software\Mail}]
  - name: Billing
    group: G2
    possible_owners: [N3, N4]
    registry_checkpoints: [{key: Software\Acme}]
  - {name: Mail, group: G3, possible_owners: [N4], registry_checkpoints: [{key: Software\Mail}]}
"""
"""Both kinds of repair exist for Billing. Mail collides only under a reading that replicates."""

_VARYING: Final = re.compile(r'"seconds": ?[0-9.e-]+|[0-9.]+ s\b')


@dataclass(frozen=True)
class Effects:
    """What a command did. `output` has standard output and each new file, without durations."""

    status: int
    output: dict[str, str]
    calls: list[str]
    stderr: str = field(compare=False)


def write_inputs(folder: Path) -> Path:
    """Write the input files that the table names, and return their folder."""
    examples = DOCS / "examples"
    (folder / "fleet").mkdir()
    shutil.copy(examples / "cluster.log", folder)
    for place in (folder, folder / "fleet"):
        shutil.copy(examples / "cluster-repaired.yaml", place)
        (place / "cluster.yaml").write_text(_DESIGN, encoding="utf-8")
    lost = (examples / "lost-change.jsonl").read_text("utf-8")
    header = lost.splitlines(keepends=True)[0]
    finding = clusckpt.review(folder / "cluster.yaml").findings[0]
    accepted = {"fingerprint": finding.fingerprint, "reason": "known", "until": "2999-01-01"}
    texts = {
        "lost.jsonl": lost,
        "kept.jsonl": header.replace("{", '{"allow_untested": true, ', 1) + _start(port=1),
        "wrong.jsonl": header + _start(port=2),
        "baseline.json": json.dumps({"format": "clusckpt-baseline/1", "accepted": [accepted]}),
        "one-resource.json": dump_cluster(example_design(r"Software\Acme")),
        "wildcard.json": dump_cluster(example_design(r"Software\Acme\*")),
        "passed.json": dump_report(report(_test_run(passes=True))),
        "failed.json": dump_report(report(_test_run(passes=False))),
    }
    for name, text in texts.items():
        (folder / name).write_text(text, encoding="utf-8")
    return folder


def _start(port: int) -> str:
    seen = {"states": {"Payroll": "Online"}, "registry": {"N1": {r"Software\Acme": {"Port": port}}}}
    return json.dumps({"call": "OnlineClusterResource", "resource": "Payroll", "observed": seen})


class Runner:
    """Runs each command line in a new folder."""

    def __init__(self, inputs: Path, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        """Install the mocks."""
        self._inputs = inputs
        self._folder = folder
        self._monkeypatch = monkeypatch
        self._calls: list[str] = []
        self._passes = True
        monkeypatch.setenv("SOURCE_DATE_EPOCH", "0")
        monkeypatch.setattr("sys.stdin", StringIO())
        self._mock_commands()
        self._mock_fleet()
        self._mock_proofs()

    def run(self, line: str, *, passes: bool = True) -> Effects:
        """Run a command line. `passes` selects the result of the mocked work."""
        self._calls = []
        self._passes = passes
        self._monkeypatch.chdir(mkdtemp(dir=self._folder))
        words = shlex.split(line.format_map(_identifiers()))
        done = run(*(self._inputs / word[3:] if word.startswith("in/") else word for word in words))
        assert "internal error" not in done.stderr, (line, done.stderr)
        files = (path for path in Path().rglob("*") if path.suffix != ".sqlite")
        texts = {str(path): path.read_text("latin-1") if path.is_file() else "" for path in files}
        texts["standard output"] = done.stdout
        output = {name: _VARYING.sub("", text) for name, text in texts.items()}
        return Effects(done.returncode, output, self._calls, done.stderr)

    def _recorded(self, work: Callable[..., object]) -> Callable[..., object]:
        def record(*arguments: object, **keywords: object) -> object:
            self._calls.append(re.sub(" at 0x[0-9a-fA-F]+", "", repr((arguments, keywords))))
            return work(*arguments, **keywords)

        return record

    def _mock(self, name: str, result: Callable[[], object]) -> None:
        self._monkeypatch.setattr(name, self._recorded(lambda *_, **__: result()))

    def _mock_commands(self) -> None:
        real = {
            "check.check_trace": check_trace,
            "explain.explain_incident": explain,
            "export.trace_from_logs": trace_from_logs,
        }
        for name, work in real.items():
            self._monkeypatch.setattr(f"clusckpt.cli.{name}", self._recorded(work))
        for step in ("_review", "_test", "_prove"):
            self._mock(f"clusckpt.cli.demo.{step}", lambda: self._passes)
        for system in ("ProcessSystem", "ModelSystem", "ConsoleSystem"):
            self._mock(f"clusckpt.cli.conform_runner.{system}", lambda: None)
        self._mock("clusckpt.cli.conform_runner._run_suite", lambda: _test_run(passes=self._passes))
        self._mock("clusckpt.cli.gallery.run_cases", lambda: iter(_gallery(passes=self._passes)))
        self._mock("clusckpt.cli.vectors.shipped", lambda: {"vectors.json": b"shipped"})
        self._mock("clusckpt.cli.vectors._regenerate", lambda: {"vectors.json": b"generated"})
        self._mock("clusckpt.cli.vectors._print_differences", lambda: int(not self._passes))

    def _mock_fleet(self) -> None:
        def review(clusters: Iterator[Any], task: Any, **_: object) -> Iterator[object]:
            return (review_cluster(cluster, task) for cluster in clusters)

        executor = self._recorded(review)
        optional = {
            "review_on_scheduler": executor,
            "write_parquet": self._recorded(lambda *_: None),
        }
        self._monkeypatch.setattr("clusckpt.cli.review_fleet.review_in_processes", executor)
        self._monkeypatch.setattr("clusckpt.cli.review_fleet.require_package", lambda *_: None)
        for name, mock in optional.items():
            # `setattr` would read the old value, and so import Dask and PyArrow.
            self._monkeypatch.setitem(vars(review_fleet), name, mock)

    def _mock_proofs(self) -> None:
        def verdicts() -> list[object]:
            result = "holds" if self._passes else "fails"
            fields = {"name": "a/b", "kind": "step", "rules": (), "seconds": 0.0, "story": ()}
            return [SimpleNamespace(result=result, **fields)]

        self._mock("clusckpt.cli.prove.run_proofs", verdicts)
        self._mock("clusckpt.cli.prove.print_rule_verdicts", lambda: None)
        self._mock("clusckpt.cli.prove.write_counterexamples", lambda: None)
        self._mock("clusckpt.cli.prove.obligations", lambda: [_obligation()])
        self._mock("clusckpt.cli.prove.load_queries", lambda: [SimpleNamespace(name="query")])
        self._mock("clusckpt.cli.prove.check_invariant", lambda: _answer(passes=self._passes))


@cache
def _test_run(*, passes: bool) -> Any:
    system = ModelSystem(MSCS_PAGE if passes else READINGS["vcs-regrep"])
    plan = conformance.Plan((MSCS_PAGE,), conformance.Budget(5), shrink=False)
    return conformance.run(system, system.initialize(), plan)


@cache
def _gallery(*, passes: bool) -> list[object]:
    """One program finds only the first of these bugs."""
    name = "skip capture" if passes else "lose checkpoints in a backup"
    return [*run_cases([name], conformance.Budget(1), seed=0, jobs=1)]


@cache
def _obligation() -> Any:
    return next(iter(obligations([MSCS_PAGE])))


@cache
def _answer(*, passes: bool) -> object:
    """Return the result of a query that has a trace: it is reachable, or no invariant."""

    def is_online(s: Any, r: Any) -> Any:
        return s.status(r) == ONLINE

    declare = reachable if passes else invariant
    return check_invariant(declare(r="resource")(is_online), MSCS_PAGE)


@cache
def _identifiers() -> dict[str, str]:
    vectors = next(iter(committed().values()))
    return {"vector": vectors.cases[0].id, "obligation": _obligation().name}
