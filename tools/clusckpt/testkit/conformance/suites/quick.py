"""Run the quick suite: fixed cases for slow systems, with few resets, saved after each case."""

import dataclasses
import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from itertools import groupby
from operator import attrgetter
from pathlib import Path
from typing import Final

from msgspec import json
from msgspec.structs import replace

from clusckpt.files.atomic_write import make_folder, write_file
from clusckpt.files.errors import UnusableInput
from clusckpt.files.traces.trace_file import dump_trace, parse_trace
from clusckpt.messages.secondary_output import secondary_output
from clusckpt.messages.text import did_you_mean, quoted
from clusckpt.oracle.common import with_choice
from clusckpt.reporting.causes import CanRecord
from clusckpt.reporting.counterexample import counterexample_lines, first_sentence
from clusckpt.testkit.conformance.execution.checked_run import Execution
from clusckpt.testkit.conformance.generators.clusters import node_names
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.suites.endings import Stop
from clusckpt.testkit.conformance.suites.faults import SystemLost
from clusckpt.testkit.conformance.suites.outages import Repeat
from clusckpt.testkit.conformance.suites.quick_cases import (
    BASIC_CALLS,
    CASES,
    LACKS_EVIDENCE,
    SUITE,
    Case,
)
from clusckpt.testkit.conformance.suites.result import (
    Finding,
    Plan,
    Result,
    result_of,
    session_for,
    shortest_by_rule,
)
from clusckpt.testkit.conformance.suites.saved_progress import (
    PROGRESS_FILE,
    Progress,
    file_stamps,
    load_progress,
    ran_in,
)
from clusckpt.testkit.conformance.suites.saved_traces import session_header
from clusckpt.testkit.conformance.suites.session import Session, broken_rule
from clusckpt.testkit.conformance.suites.shrinking import Shrinker
from clusckpt.testkit.exclusions import (
    Predicate,
    start_without,
)
from clusckpt.testkit.systems.system import Fault, SystemUnderTest
from clusckpt_model.rules import rulebook
from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.formats.adapter import Capabilities, ResetParams
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster
from clusckpt_spec.formats.conformance import NOT_SELECTED, CaseRecord, DecidedRecord
from clusckpt_spec.formats.trace import Trace, TraceLine
from clusckpt_spec.formats.values import WrittenTree
from clusckpt_spec.readings import WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID


@dataclass(frozen=True, slots=True)
class QuickOptions:
    """The allowed disruptions, the folder for traces and progress, and whether to shrink.

    `cases` names the cases to run, or is empty for all, and `skip` those to leave out. `command`
    starts the implementation; only a run with the same one is resumed.
    """

    allow: frozenset[str] = frozenset()
    folder: Path | None = None
    shrink: bool = False
    cases: frozenset[str] = frozenset()
    skip: frozenset[str] = frozenset()
    command: tuple[str, ...] = ()

    def __post_init__(self) -> None:
        """Reject an unknown name: a misspelled one would run or skip nothing."""
        known = [case.name for case in CASES]
        for option, names in (("--case", self.cases), ("--skip", self.skip)):
            for name in sorted(names.difference(known)):
                advice = did_you_mean(name, known, "--dry-run lists the cases")
                came = f"unknown case {quoted(name)}"
                raise UnusableInput(option, None, came, f"a case of {SUITE}", advice)

    def why_left_out(self, case: Case) -> str:
        """Return which option excludes a case, or an empty string."""
        if self.cases and case.name not in self.cases:
            return NOT_SELECTED
        if case.name in self.skip:
            return "left out by --skip, so the suite cannot pass"
        if case.disruption and case.disruption not in self.allow:
            return f"needs --allow {case.disruption}"
        return ""


def start_of(
    cases: Sequence[Case], capabilities: Capabilities, predicates: Sequence[Predicate] = ()
) -> ResetParams:
    """Return one initial state for all these cases. Only the nodes N1 and N2 host resources."""
    nodes = node_names(capabilities.nodes or 2)
    owners = nodes[:2] if nodes[2:] else None
    registry: dict[str, WrittenTree] = {}
    # Each case is filtered alone, so that the limits on size do not depend on the other cases.
    starts = [
        start_without(
            (*capabilities.excluded_inputs, *predicates),
            ResetParams(Cluster(CLUSTER_FORMAT, (), (), case.resources), {**case.registry}),
        )
        for case in cases
    ]
    for node, tree in (item for start in starts for item in start.registry.items() if item[1]):
        registry.setdefault(node, {}).update(tree)
    groups = tuple(group for case in cases for group in case.groups)
    resources = tuple(
        replace(resource, possible_owners=owners)
        for start in starts
        for resource in start.cluster.resources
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
    """Run every selected case that the adapter supports. Ctrl-C ends the run early.

    A run that does not finish every case leaves a progress file in the folder.

    Raises:
        UnusableInput: if the folder cannot be written, or its progress file cannot be read.
    """
    return _QuickRun(session_for(system, capabilities, plan), plan, options, log).result()


def _is_optional(case: Case) -> bool:
    """Return whether a case's cluster has a feature that the other cases do not need."""
    roots = [root.key for resource in case.resources for root in resource.registry_checkpoints]
    return case.optional or len(set(roots)) < len(roots)


class _CaseFailed(Exception):
    """The adapter had a fault in a case, and has been restarted."""


class _QuickRun:
    def __init__(
        self, session: Session, plan: Plan, options: QuickOptions, log: Callable[[str], None]
    ) -> None:
        self._session = session
        self._plan = plan
        self._options = options
        self._log = log
        self._skipped = {case.name: reason for case in CASES if (reason := self._why_skipped(case))}
        self._done: dict[str, Execution] = {}
        self._progress = self._load()
        self._earlier = dict(self._progress.times)
        self._faults: dict[str, Fault] = {}
        self._traces: set[Path] = set()
        self._refused_resets: dict[tuple[str, ...], str] = {}

    def _why_skipped(self, case: Case) -> str:
        if reason := self._options.why_left_out(case):
            return reason
        needs = {*BASIC_CALLS, *case.needs}
        if missing := sorted(needs.difference(self._session.capabilities.calls)):
            return f"the adapter does not support {', '.join(missing)}"
        if self._plan.by_hand and not case.by_hand:
            return "its data is too large to enter by hand"
        observes = self._session.capabilities.observes
        needed = {"backup-files": "backup_files", "key-container": "containers"}.get(
            case.name, "registry"
        )
        return "" if needed in observes else f"the adapter does not observe {needed}"

    def _load(self) -> Progress:
        """Return the saved progress if this run continues it, and otherwise none."""
        capabilities = self._session.capabilities
        options = self._options
        tested = capabilities.implementation
        fresh = Progress(
            f"{SUITE} on {tested.name} {tested.version} under {self._plan.sandbox.prefix}",
            capabilities=capabilities,
            command=(
                *options.command,
                f"--seed={self._plan.seed}",
                *(f"--reading={reading.name}" for reading in self._plan.readings),
                *(f"--case={case.name}" for case in CASES if not options.why_left_out(case)),
            ),
            files=file_stamps(options.command),
        )
        if options.folder is None:
            return fresh
        make_folder(options.folder, "--artifacts")
        path = options.folder / PROGRESS_FILE
        # A console session resumes by replaying its own answers.
        if not path.exists() or self._plan.by_hand:
            return fresh
        saved = load_progress(path)
        selects = bool(options.cases or options.skip)
        if reason := saved.difference(fresh, selects=selects) or self._why_finished(saved):
            self._log(f"starting again: {reason}")
            self._discard_progress()
            return fresh
        self._log(f"resuming after {len(saved.traces)} cases; delete {path} to start again")
        # From now on, the progress of an earlier release identifies its run as well.
        return replace(
            saved,
            capabilities=capabilities,
            command=fresh.command,
            files=saved.files if saved.capabilities else fresh.files,
        )

    def _why_finished(self, saved: Progress) -> str:
        """Detect a finished run. Releases up to 0.5.0 kept its progress until they exited."""
        rest = [case for case in CASES if case.name not in {*saved.traces, *self._skipped}]
        if saved.capabilities is None:
            last = max(
                (CASES.index(case) for case in CASES if case.name in saved.traces), default=-1
            )
            calls = self._session.capabilities.calls
            rest = [
                case
                for case in rest
                if CASES.index(case) > last and ran_in(saved.suite, case, calls)
            ]
        return "" if rest else "the saved run was finished"

    def _discard_progress(self) -> None:
        if folder := self._options.folder:
            with secondary_output("delete the progress file"):
                (folder / PROGRESS_FILE).unlink(missing_ok=True)

    def result(self) -> Result:
        began = time.monotonic()
        session = self._session
        shrinker = Shrinker(self._plan.max_shrinks)
        decided: tuple[DecidedRecord, ...] = ()
        try:
            stop = self._run_all()
            decided = tuple(self._decided())
        except KeyboardInterrupt as interrupt:
            stop = Stop.INTERRUPTED
            shrinker.interrupt = interrupt
        except SystemLost:
            stop = Stop.SYSTEM_LOST
            shrinker.lost = True
            decided = tuple(self._decided())
        if self._faults or shrinker.lost:
            self._log("the adapter failed; run the same command again to resume")
        # One reading has to explain every case, so failures are those of the nearest reading.
        failures = {reading.name: self._failures(reading.name) for reading in self._plan.readings}
        nearest = min(reversed(failures), key=lambda name: len(failures[name]))
        failed = failures.pop(nearest)
        if self._options.shrink and self._is_complete:
            run = partial(session.run_under_reading, name=nearest)
            for finding in shortest_by_rule(failed.values()):
                self._log(f"shrinking the violation of {finding.rule} in {finding.case}")
                failed[finding.case] = shrinker.shrunk(finding, run)
        refuted = {name: next(iter(found.values())) for name, found in failures.items() if found}
        result = result_of(
            session,
            self._plan,
            len(self._done),
            time.monotonic() - began,
            tuple(failed.values()),
            refuted,
        )
        records = tuple(
            replace(
                self._record(case, failed.get(case.name), nearest),
                earlier=self._earlier.get(case.name, "") if case.name in self._done else "",
            )
            for case in CASES
        )
        wanted = self._options.cases or self._options.skip
        return dataclasses.replace(
            result,
            stop=stop,
            tested=self._tested(records),
            interrupted=shrinker.interrupted,
            interrupt=shrinker.interrupt,
            suite=self._progress.suite,
            cases=records,
            decided=decided,
            resumed=bool(self._earlier),
            traces=tuple(sorted(self._traces)),
            names_cases=bool(self._options.cases),
            omits_cases=any(case.verdict == "skipped" and case.name in wanted for case in records),
        )

    def _tested(self, records: Sequence[CaseRecord]) -> Counter[RuleID]:
        """Count the cases that tested each rule. A skipped case tests none, even if it ran."""
        tested = Counter[RuleID]()
        for case in records:
            if case.verdict != "skipped" and case.name in self._done:
                execution = self._done[case.name]
                tested.update(() if execution.omission else execution.tested)
        return tested

    @property
    def _is_complete(self) -> bool:
        return all(case.name in self._done or case.name in self._skipped for case in CASES)

    def _run_all(self) -> Stop:
        progress = self._progress
        for name, text in progress.traces.items():
            self._done[name] = self._session.recheck(
                parse_trace(text, PROGRESS_FILE),
                progress.refused.get(name, {}),
                progress.refusals.get(name, {}),
            )
        for _, group in groupby(CASES, attrgetter("stage")):
            stage = list(group)
            # After a fault the state is unknown, so the other cases of the stage need a new reset.
            while cases := [
                case
                for case in stage
                if case.name not in {*self._skipped, *self._done, *self._faults}
            ]:
                with suppress(_CaseFailed):
                    self._run_stage(cases)
        if self._is_complete:
            self._discard_progress()
        if self._plan.by_hand:  # A person is never asked to repeat a program.
            return Stop.NO_PROGRAM_LEFT
        return self._session.outages.outage(self._repeat) or Stop.NO_PROGRAM_LEFT

    def _repeat(self, repeat: Repeat) -> None:
        self._log("repeating earlier calls, to check that the cluster still works")
        refusal = self._session.reset(repeat.shared_start or repeat.program.start)
        if not refusal:
            self._session.run_program(repeat.program, reset=False)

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
            if fault := self._session.reset(
                start_of(cases, self._session.capabilities, self._session.predicates)
            ):
                self._refused_resets[names] = f"the adapter cannot set up this case: {fault.detail}"
            else:
                self._run_cases(cases)
        return self._refused_resets.get(names, "")

    def _run_cases(self, cases: list[Case]) -> None:
        session = self._session
        capabilities = self._session.capabilities
        whole = start_of(cases, capabilities, session.predicates)
        lines = list[TraceLine]()
        for case in cases:
            self._log(f"[{CASES.index(case) + 1}/{len(CASES)}] {case.name}")
            start = (
                whole
                if "BackupClusterDatabase" in case.needs
                else start_of([case], capabilities, session.predicates)
            )
            calls = tuple(
                event for event in case.events if type(event).__name__ in capabilities.calls
            )
            execution = session.run_program(Program(start, calls), reset=False)
            if execution.fault:
                self._faults[case.name] = execution.fault
                raise _CaseFailed
            self._done[case.name] = execution
            lines += execution.trace.lines
            if folder := self._options.folder:
                self._save_progress(folder, case, execution)
                name = f"trace-{CASES.index(cases[0]) + 1:02d}.jsonl"
                self._save_trace(folder / name, whole, lines)

    def _save_progress(self, folder: Path, case: Case, execution: Execution) -> None:
        with secondary_output(f"save the progress after {case.name}"):
            self._progress.add(case.name, execution)
            write_file(folder / PROGRESS_FILE, json.encode(self._progress), "--artifacts")

    def _save_trace(self, path: Path, start: ResetParams, lines: Sequence[TraceLine]) -> None:
        with secondary_output(f"write the trace {path.name}"):
            header = replace(self._plan.sandbox.confine(Program(start, ())).header, title=SUITE)
            trace = Trace(session_header(header, self._session), tuple(lines))
            write_file(path, dump_trace(trace).encode(), "--artifacts")
            self._traces.add(path)

    def _failures(self, reading: str) -> dict[str, Finding]:
        return {
            name: Finding(rule, (reading,), execution, steady=True, case=name)
            for name, execution in self._done.items()
            if (rule := broken_rule(execution.judgement.reports[reading]))
        }

    def _record(self, case: Case, failure: Finding | None, reading: str) -> CaseRecord:
        if failure is not None:
            trace, violation = failure.counterexample
            lines = (
                f"{failure.rule}  {first_sentence(trace, violation, CanRecord.NOTHING)}",
                *counterexample_lines(trace, violation),
            )
            return CaseRecord(case.name, "violates", "\n".join(lines))
        if fault := self._faults.get(case.name):
            return CaseRecord(
                case.name, "undecided", f"adapter fault: {fault.kind} at {fault.method}"
            )
        if (execution := self._done.get(case.name)) is None:
            reason = self._skipped.get(case.name)
            return CaseRecord(case.name, "skipped" if reason else "undecided", reason or "not run")
        if decisive := execution.judgement.reports[reading].decisive:
            return CaseRecord(case.name, "undecided", decisive)
        if execution.omission:
            return CaseRecord(case.name, "undecided", execution.omission.message)
        refused = ", ".join(
            f"{name} ({message})" if (message := execution.refusals.get(name)) else name
            for name in sorted(+execution.unsupported)
        )
        calls = {type(event).__name__ for event in case.events}
        left_out = ", ".join(sorted(calls.difference(self._session.capabilities.calls)))
        missing = case.missing_evidence(execution.trace.lines, +execution.unsupported)
        notes = (
            f"{LACKS_EVIDENCE} {missing}" if missing else left_out and f"ran without {left_out}",
            refused and f"the adapter refused {refused}",
        )
        verdict: Final = "skipped" if missing else "conforms"
        return CaseRecord(case.name, verdict, "; ".join(filter(None, notes)))

    def _decided(self) -> Iterator[DecidedRecord]:
        """For each ambiguity that a case probes, yield the choices that its trace rules out."""
        for ambiguity, record in AMBIGUITIES.items():
            if cases := [case for case in CASES if ambiguity in case.ambiguities]:
                choices = [choice.name for choice in record.choices]
                refuted = set[str]()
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
