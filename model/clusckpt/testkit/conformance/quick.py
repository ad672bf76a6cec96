"""Run the quick suite: fixed cases for slow systems, with few resets, saved after each case."""

import dataclasses
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from itertools import groupby
from operator import attrgetter
from pathlib import Path
from typing import Final

import msgspec
from msgspec.structs import replace

from clusckpt.core.rules import rulebook
from clusckpt.files.atomic_write import make_folder, write_file
from clusckpt.files.errors import UnusableInput
from clusckpt.files.secondary_output import secondary_output
from clusckpt.files.trace_file import dump_trace, parse_trace
from clusckpt.oracle.evidence import with_choice
from clusckpt.pages.counterexample import counterexample_lines
from clusckpt.pages.descriptions import or_other_rule
from clusckpt.testkit.conformance.checked_run import Execution
from clusckpt.testkit.conformance.clusters import node_names
from clusckpt.testkit.conformance.program import Program, shrink_program
from clusckpt.testkit.conformance.quick_cases import CASES, EARLIER_SUITES, SUITE, Case
from clusckpt.testkit.conformance.result import Finding, Plan, Result, result_of, session_for
from clusckpt.testkit.conformance.saved_traces import session_header
from clusckpt.testkit.conformance.session import Session, SystemLost, broken_rule, shrink_progress
from clusckpt.testkit.systems.system import SystemUnderTest
from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.formats.adapter import Capabilities, ResetParams
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster
from clusckpt_spec.formats.conformance import CaseRecord, DecidedRecord
from clusckpt_spec.formats.trace import Trace, TraceLine
from clusckpt_spec.formats.values import WrittenTree
from clusckpt_spec.readings import WINDOWS_OBSERVED

PROGRESS_FILE: Final = "progress.json"
_NOT_RUN: Final = "not run"


@dataclass(frozen=True, slots=True)
class QuickOptions:
    """The allowed disruptions, the folder for traces and progress, and whether to shrink."""

    allow: frozenset[str] = frozenset()
    folder: Path | None = None
    shrink: bool = False


class _Progress(msgspec.Struct):
    """The saved state of an interrupted run: each finished case's trace and refused calls."""

    run: str
    traces: dict[str, str] = {}
    refused: dict[str, dict[str, int]] = {}
    refusals: dict[str, dict[str, str]] = {}


def start_of(cases: Sequence[Case], capabilities: Capabilities) -> ResetParams:
    """Return one initial state for all these cases. Only the nodes N1 and N2 host resources."""
    nodes = node_names(capabilities.nodes or 2)
    owners = nodes[:2] if nodes[2:] else None
    registry: dict[str, WrittenTree] = {}
    for case in cases:
        for node, tree in case.registry.items():
            if tree:
                registry.setdefault(node, {}).update(tree)
    groups = tuple(group for case in cases for group in case.groups)
    resources = tuple(
        replace(resource, possible_owners=owners) for case in cases for resource in case.resources
    )
    return ResetParams(
        Cluster(CLUSTER_FORMAT, nodes, groups, resources, platform=capabilities.platform or "x64"),
        registry,
    )


def run_quick(
    system: SystemUnderTest,
    capabilities: Capabilities,
    plan: Plan,
    options: QuickOptions,
    log: Callable[[str], None] = lambda _: None,
) -> Result:
    """Run every case that the adapter supports. A fault or Ctrl-C ends the run early.

    The progress file stays until the caller calls `discard_progress`.

    Raises:
        UnusableInput: if the folder cannot be written, or has the progress of another run.
    """
    return _QuickRun(session_for(system, capabilities, plan), plan, options, log).result()


def discard_progress(result: Result, folder: Path) -> None:
    """Delete the progress of a run that finished every case. Deliver its report first."""
    if all(case.detail != _NOT_RUN for case in result.cases):
        with secondary_output("delete the progress file, so the next run will resume from it"):
            (folder / PROGRESS_FILE).unlink(missing_ok=True)


def _is_optional(case: Case) -> bool:
    """Return whether a case's cluster has a feature that the other cases do not need."""
    roots = [root.key for resource in case.resources for root in resource.registry_checkpoints]
    return case.optional or len(set(roots)) < len(roots)


class _QuickRun:
    def __init__(
        self, session: Session, plan: Plan, options: QuickOptions, log: Callable[[str], None]
    ) -> None:
        self._session, self._plan, self._options, self._log = session, plan, options, log
        self._skipped = {case.name: reason for case in CASES if (reason := self._why_skipped(case))}
        self._done: dict[str, Execution] = {}
        self._progress = self._load()
        self._resumed = bool(self._progress.traces)
        self._traces: set[Path] = set()
        self._refused_resets: dict[tuple[str, ...], str] = {}

    def _why_skipped(self, case: Case) -> str:
        needs = {"RegSetValueEx", "OnlineClusterResource", *case.needs}
        if missing := sorted(needs.difference(self._session.capabilities.calls)):
            return f"the adapter does not support {', '.join(missing)}"
        if self._plan.by_hand and not case.by_hand:
            return "its data is too large to enter by hand"
        if case.disruption and case.disruption not in self._options.allow:
            return f"needs --allow {case.disruption}"
        observes = self._session.capabilities.observes
        needed = {"backup-files": "backup_files", "key-container": "containers"}.get(
            case.name, "registry"
        )
        return "" if needed in observes else f"the adapter does not observe {needed}"

    def _load(self) -> _Progress:
        tested, folder = self._session.capabilities.implementation, self._options.folder
        fresh = _Progress(
            f"{SUITE} on {tested.name} {tested.version} under {self._plan.sandbox.prefix}"
        )
        if folder is None:
            return fresh
        make_folder(folder, "--artifacts")
        path, advice = (
            folder / PROGRESS_FILE,
            "delete it to start again, or use another --artifacts",
        )
        # A console session resumes by replaying its own answers.
        if not path.exists() or self._plan.by_hand:
            return fresh
        try:
            saved = msgspec.json.decode(path.read_bytes(), type=_Progress)
        except (OSError, ValueError, RecursionError, msgspec.DecodeError) as error:
            raise UnusableInput(
                str(path), None, f"an unreadable file ({error})", "saved progress", advice
            ) from error
        if saved.run not in {
            fresh.run.replace(SUITE, name, 1) for name in (SUITE, *EARLIER_SUITES)
        }:
            raise UnusableInput(
                str(path),
                None,
                f"saved progress of a different run: {saved.run}",
                fresh.run,
                advice,
            )
        self._log(f"resuming after {len(saved.traces)} cases; delete {path} to start again")
        return saved

    def result(self) -> Result:
        began, interrupted, session = time.monotonic(), False, self._session
        for name, text in self._progress.traces.items():
            self._done[name] = session.recheck(
                parse_trace(text, PROGRESS_FILE),
                self._progress.refused.get(name, {}),
                self._progress.refusals.get(name, {}),
            )
        try:
            for _, cases in groupby(CASES, attrgetter("stage")):
                self._run_stage(
                    [case for case in cases if case.name not in {*self._skipped, *self._done}]
                )
        except KeyboardInterrupt:
            interrupted = True
        except SystemLost:
            self._log("the adapter failed; run the same command again to resume")
        is_complete = all(case.name in {*self._done, *self._skipped} for case in CASES)
        # One reading has to explain every case, so failures are those of the nearest reading.
        failures = {reading.name: self._failures(reading.name) for reading in self._plan.readings}
        nearest = min(reversed(failures), key=lambda name: len(failures[name]))
        failed = failures.pop(nearest)
        if self._options.shrink and is_complete:
            failed = {name: self._shrunk(finding) for name, finding in failed.items()}
        refuted = {name: next(iter(found.values())) for name, found in failures.items() if found}
        result = result_of(
            session,
            self._plan,
            len(self._done),
            time.monotonic() - began,
            tuple(failed.values()),
            refuted,
        )
        records = tuple(self._record(case, failed.get(case.name), nearest) for case in CASES)
        return dataclasses.replace(
            result,
            interrupted=interrupted,
            suite=self._progress.run.split()[0],  # a resumed run claims the suite that it began
            cases=records,
            decided=tuple(self._decided()),
            resumed=self._resumed,
            traces=tuple(sorted(self._traces)),
        )

    def _run_stage(self, cases: list[Case]) -> None:
        """Run cases with one reset, and skip only those that the adapter cannot set up.

        A refused reset changes nothing, so leaving out one case at a time is cheap. Only an adapter
        that refuses several features needs more than one successful reset.
        """
        if not (refusal := self._try_cases(cases)):
            return
        optional = [case for case in reversed(cases) if _is_optional(case)]  # dependencies first
        for left_out in optional:
            self._skipped[left_out.name] = refusal  # before the run, which can be interrupted
            if not self._try_cases([case for case in cases if case is not left_out]):
                return
            del self._skipped[left_out.name]
        if refusal := self._try_cases([case for case in cases if not _is_optional(case)]):
            self._skipped |= {case.name: refusal for case in cases}
            return
        for case in reversed(optional):
            if refusal := self._try_cases([case]):
                self._skipped[case.name] = refusal

    def _try_cases(self, cases: list[Case]) -> str:
        """Set cases up and run them. Return the reason if the adapter refuses the reset."""
        names = tuple(case.name for case in cases)
        if cases and names not in self._refused_resets:
            self._log("setting up the cluster")
            if fault := self._session.reset(start_of(cases, self._session.capabilities)):
                self._refused_resets[names] = f"the adapter cannot set up this case: {fault.detail}"
            else:
                self._run_cases(cases)
        return self._refused_resets.get(names, "")

    def _run_cases(self, cases: list[Case]) -> None:
        session, capabilities = self._session, self._session.capabilities
        whole, lines = start_of(cases, capabilities), list[TraceLine]()
        for case in cases:
            self._log(f"[{CASES.index(case) + 1}/{len(CASES)}] {case.name}")
            start = (
                whole if "BackupClusterDatabase" in case.needs else start_of([case], capabilities)
            )
            calls = tuple(
                event for event in case.events if type(event).__name__ in capabilities.calls
            )
            execution = session.run_program(Program(start, calls), reset=False)
            if execution.fault:
                raise SystemLost
            self._done[case.name] = execution
            lines += execution.trace.lines
            if folder := self._options.folder:
                self._save_progress(folder, case, execution)
                name = f"trace-{CASES.index(cases[0]) + 1:02d}.jsonl"
                self._save_trace(folder / name, whole, lines)

    def _save_progress(self, folder: Path, case: Case, execution: Execution) -> None:
        with secondary_output(f"save the progress after {case.name}"):
            self._progress.traces[case.name] = dump_trace(execution.trace)
            self._progress.refused[case.name] = dict(+execution.unsupported)
            self._progress.refusals[case.name] = dict(execution.refusals)
            write_file(folder / PROGRESS_FILE, msgspec.json.encode(self._progress), "--artifacts")

    def _save_trace(self, path: Path, start: ResetParams, lines: Sequence[TraceLine]) -> None:
        with secondary_output(f"write the trace {path.name}"):
            header = replace(self._plan.sandbox.confine(Program(start, ())).header, title=SUITE)
            trace = Trace(session_header(header, self._session), tuple(lines))
            write_file(path, dump_trace(trace).encode(), "--artifacts")
            self._traces.add(path)

    def _failures(self, reading: str) -> dict[str, Finding]:
        return {
            name: Finding(rule, (reading,), execution, steady=True)
            for name, execution in self._done.items()
            if (rule := broken_rule(execution.judgement.reports[reading]))
        }

    def _shrunk(self, finding: Finding) -> Finding:
        self._log(f"shrinking a violation of {finding.rule}")
        smallest, show = [finding.execution], shrink_progress(finding.rule)

        def still_fails(program: Program) -> bool:
            show(smallest[0])
            execution = self._session.run_under_reading(program, finding.readings[0])
            if fails := broken_rule(execution.violation) is finding.rule:
                smallest[0] = execution
            return fails

        with (
            secondary_output("shrink a violation", requested=False),
            suppress(SystemLost, KeyboardInterrupt),
        ):
            shrink_program(finding.execution.program, still_fails)
        return dataclasses.replace(finding, execution=smallest[0])

    def _record(self, case: Case, failure: Finding | None, reading: str) -> CaseRecord:
        if failure is not None:
            trace, violation = failure.counterexample
            lines = (
                failure.rule + or_other_rule(violation),
                *counterexample_lines(trace, violation),
            )
            return CaseRecord(case.name, "violates", "\n".join(lines))
        if (execution := self._done.get(case.name)) is None:
            reason = self._skipped.get(case.name)
            return CaseRecord(case.name, "skipped" if reason else "undecided", reason or _NOT_RUN)
        if decisive := execution.judgement.reports[reading].decisive:
            return CaseRecord(case.name, "undecided", decisive)
        refused = ", ".join(
            f"{name} ({message})" if (message := execution.refusals.get(name)) else name
            for name in sorted(+execution.unsupported)
        )
        calls = {type(event).__name__ for event in case.events}
        left_out = ", ".join(sorted(calls.difference(self._session.capabilities.calls)))
        missing = case.missing_evidence(execution.trace.lines)
        notes = (
            f"a pass needs {missing}" if missing else left_out and f"ran without {left_out}",
            refused and f"the adapter refused {refused}",
        )
        verdict: Final = "skipped" if missing else "conforms"
        return CaseRecord(case.name, verdict, "; ".join(filter(None, notes)))

    def _decided(self) -> Iterator[DecidedRecord]:
        """For each ambiguity that a case probes, yield the choices that its trace rules out."""
        for ambiguity, record in AMBIGUITIES.items():
            if cases := [case for case in CASES if ambiguity in case.ambiguities]:
                choices, refuted = [choice.name for choice in record.choices], set[str]()
                for execution in filter(None, (self._done.get(case.name) for case in cases)):
                    failing = {
                        choice for choice in choices if self._refutes(execution, ambiguity, choice)
                    }
                    # A trace that no choice explains is wrong for another reason.
                    refuted |= failing if len(failing) < len(choices) else set()
                possible = tuple(choice for choice in choices if choice not in refuted)
                yield DecidedRecord(
                    ambiguity,
                    record.question,
                    possible,
                    tuple(sorted(refuted)),
                    WINDOWS_OBSERVED[ambiguity],
                )

    def _refutes(self, execution: Execution, ambiguity: AmbiguityID, choice: str) -> bool:
        session = self._session
        if ambiguity is not AmbiguityID.A39 and any(
            reading.name in execution.judgement.consistent
            and session.rulebooks[reading.name].reading[ambiguity] == choice
            and not session.own_choices(reading)
            for reading in session.readings
        ):
            return False  # the case has passed with that choice
        variants = (
            dataclasses.replace(
                rulebook(with_choice(rules.reading, ambiguity, choice)),
                of_product=ambiguity is not AmbiguityID.A39,  # which allows both choices
            )
            for rules in session.rulebooks.values()
        )
        return all(session.replay(execution.trace, rules).violation for rules in variants)
