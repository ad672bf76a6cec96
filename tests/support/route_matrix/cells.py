"""Run a case on every route, and compare the results with docs/reference/verdicts.md."""

from contextlib import closing
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from hypothesis import HealthCheck, Phase, seed, settings
from hypothesis.stateful import run_state_machine_as_test

import clusckpt
from clusckpt.files.traces.trace_file import dump_trace
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken, Unspecified
from clusckpt.stateful import CheckpointMachine
from clusckpt.stateful.coverage import take_reports
from clusckpt.testkit.conformance import Plan
from clusckpt.testkit.conformance.suites.result import session_for
from clusckpt.testkit.conformance.suites.saved_traces import session_header
from clusckpt.testkit.systems.methods import OPERATIONS, method_of
from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt_spec.formats.trace import Trace
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.route_matrix.adapter import Adapter
from tests.support.route_matrix.cases import BUGS, CHOICES
from tests.support.route_matrix.cluster import cluster_class

_SAVING = ("machine", "conform", "watch")


class Cell(NamedTuple):
    """The result of one system on one route."""

    system: str
    route: str
    found: str
    expected: str


def directed_cells(case, subsets=1, *, full=False):
    """Yield the cells for a case's own program.

    Saved traces take most of the time, so only two are checked, with the fewest features.
    `full` checks them all, and also puts an adapter around every class.
    """
    for form, label, features in case.systems(subsets, both_forms=full):
        saved = ("conform", "watch" if form == "class" else "machine") if label == "fewest" else ()
        for route, found in verdicts(case, form, features, _SAVING if full else saved).items():
            yield Cell(f"{form}, {label}", route, found, _expected(case, route))


def generated_cells(case, budget):
    """Yield the cells for generated programs."""
    for form, label, features in case.systems(0):
        system = _system(case, form, features)
        report = clusckpt.conform(system, budget=budget, shrink=False, **_readings(case))
        yield Cell(f"{form}, {label}", "conform", report.verdict, _expected(case, "conform"))
        if form == "class":  # The machine generates only the calls of a class.
            how = settings(
                max_examples=budget,
                phases=[Phase.generate],
                database=None,
                deadline=None,
                suppress_health_check=list(HealthCheck),
            )
            machine = seed(0)(_machine_class(case, system, None))
            found = _raised(run_state_machine_as_test, machine, settings=how)
            take_reports()  # They would be printed at exit.
            yield Cell(f"{form}, {label}", "machine", found, _expected(case, "machine"))


def _expected(case, route):
    if case not in CHOICES:
        return "violates" if case in BUGS else "conforms"
    if route.startswith("conform"):  # Its saved traces record the choice.
        return "conforms"
    return "violates" if "strict" in route or "replay" in route else "unspecified"


def verdicts(case, form, features, saved=()):
    """Return the verdict of each live route, and those on the traces of the routes in `saved`."""
    system = _system(case, form, features)
    with TemporaryDirectory() as name:
        folder = Path(name)
        found = {"machine": _by_machine(case, system, folder)}
        failure = next(folder.rglob("*.jsonl"), None)
        paths = {"machine": failure} if failure else {}
        traces = {}
        found["conform"], traces["conform"] = _by_conform(case, system)
        if form == "class":
            found["watch"], traces["watch"] = _by_watch(case, system, strict=False)
            found["strict watch"], _ = _by_watch(case, system, strict=True)
        for source, trace in traces.items():
            paths[source] = folder / f"{source}.jsonl"
            paths[source].write_text(dump_trace(trace), encoding="utf-8")
        by_content = {}
        for source in sorted(paths.keys() & saved):
            if (content := paths[source].read_bytes()) not in by_content:
                by_content[content] = [*_of_file(case, paths[source])]
            found |= {f"{source} > {route}": verdict for route, verdict in by_content[content]}
    return found


def _system(case, form, features):
    return (cluster_class if form == "class" else Adapter)(case.quirks, features)


def _readings(case):
    return {"readings": (case.reading,)} if case.reading else {}


def _raised(action, *arguments, **keywords):
    try:
        action(*arguments, **keywords)
    except RuleBroken as error:
        return "unspecified" if isinstance(error, Unspecified) else "violates"
    return "conforms"


def _qualified(verdict, assumptions):
    return f"{verdict} under an assumption" if assumptions else str(verdict)


def _of_oracle(oracle, action):
    verdict = _raised(lambda: (action(), oracle.check()))
    if verdict != "conforms":
        return verdict
    kind = oracle.judgement.kind.value
    return _qualified(kind, oracle.assumptions) if kind == verdict else f"{kind}, but not raised"


def _machine_class(case, system, folder):
    def reset(self, *arguments):
        self._adapter = system
        CheckpointMachine.reset(self, *arguments)

    members = {"cluster": case.program.start.cluster, "artifacts": folder, "max_shrinks": 0}
    members |= {"create_system": system} if callable(system) else {"reset": reset}
    members |= {"reading": case.reading} if case.reading else {}
    return type("Machine", (CheckpointMachine,), members)


def _by_machine(case, system, folder):
    machine, start = _machine_class(case, system, folder)(), case.program.start
    machine.reset(start.cluster, start.registry)
    return _raised(lambda: ([machine.perform(call) for call in case.calls], machine.teardown()))


def _by_conform(case, system):
    adapter = ObjectSystem(system) if callable(system) else system
    session = session_for(adapter, adapter.initialize(), Plan(**_readings(case)))
    execution = session.run_program(case.program)
    judgement, trace = execution.judgement, execution.trace
    verdict = "conforms" if judgement.consistent else judgement.kind.value  # One reading suffices.
    if verdict == "conforms" and len(trace.lines) < len(case.calls):
        verdict = "skipped a call"
    return verdict, Trace(session_header(case.program.header, session), trace.lines)


def _by_watch(case, system, *, strict):
    def make_calls():
        target = oracle.watch(system, case.program.header)
        for call in case.calls:
            method = method_of(call)
            getattr(target, method)(*(getattr(call, name) for name in OPERATIONS[method][1]))

    with closing(CheckpointOracle(strict=strict, **_readings(case))) as oracle:
        return _of_oracle(oracle, make_calls), oracle.trace


def _of_file(case, path):
    for route, strict in (("check", False), ("strict check", True)):
        (report,) = clusckpt.check(
            path, reading=case.reading, strict=strict, other_readings=False
        ).traces
        yield route, _qualified(report.verdict, report.assumptions)
    trace, rules = clusckpt.load_trace(path), clusckpt.rulebook(case.reading or WINDOWS_OBSERVED)
    yield "replay", clusckpt.replay(trace.header, trace.lines, rules).kind.value

    def record():
        oracle.begin(trace.header)
        for line in trace.lines:
            oracle.saw(line.event, returned=line.returned, observed=line.observed)

    oracle = CheckpointOracle(**_readings(case))
    yield "saw", _of_oracle(oracle, record)
