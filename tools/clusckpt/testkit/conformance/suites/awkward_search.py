"""Run the awkward data, collect its damaged values, and find those that raise an exception."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field

from msgspec.structs import replace

from clusckpt.testkit.conformance.execution.checked_run import Execution
from clusckpt.testkit.conformance.generators.awkward_data import (
    catalogue_programs,
    unwritable_kinds,
)
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.suites.session import Session
from clusckpt.testkit.damaged_values import damaged_values, has_ordinary, raising_value, root_of
from clusckpt.testkit.exclusions import excluding
from clusckpt.testkit.systems.system import FaultKind, SystemFault
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.conformance import DamagedValue
from clusckpt_spec.formats.events import MoveClusterGroup, OnlineClusterResource, RegSetValueEx

_Run = Callable[[Program], Execution | None]
"""Runs a program, or returns None if no more may be run."""

_Writes = Sequence[RegSetValueEx]


def prepare_catalogue(session: Session, start: ResetParams) -> list[Program]:
    """Return the programs for a confined start, and exclude what the system cannot even write."""
    own = session.capabilities
    excluded = (*own.excluded_inputs, *session.predicates)
    programs = catalogue_programs(start, excluded)
    session.excluded_values.add_catalogue(start, excluded)
    try:
        unwritable = [*unwritable_kinds(session.system, own, programs)]
        session.capabilities = excluding(own, unwritable)
    except SystemFault as error:
        session.recover(error.fault, start)
    return programs


@dataclass
class AwkwardResult:
    """What the awkward data has shown.

    Attributes:
        is_due: whether the run was to write it.
        damaged: the values that were damaged or raised an exception, perhaps with repeats.
        ordinary_fails: whether an ordinary value failed too. The list then means nothing.
        tried: the writes that failed, or whose value was read after a restore.
    """

    is_due: bool = False
    damaged: list[DamagedValue] = field(default_factory=list)
    ordinary_fails: bool = False
    tried: set[tuple[str, str]] = field(default_factory=set)

    def add(self, execution: Execution) -> None:
        """Record an execution of a program with awkward data."""
        trace = execution.trace
        report = execution.violation
        if report and report.violation:
            found = damaged_values(trace, report.violation)
            self.damaged += found
            sent = {(write.key, write.name) for write in _writes(execution.sent)}
            self.tried |= sent.intersection((value.key, value.name) for value in found)
            self.ordinary_fails |= not sent or has_ordinary(found, root_of(trace))
        last = trace.lines[-1].event if trace.lines else None
        is_restored = isinstance(last, MoveClusterGroup | OnlineClusterResource)
        if is_restored and not execution.fault:
            self.tried.update((write.key, write.name) for write in _writes(execution.sent))


@dataclass
class AwkwardSearch:
    """Runs programs of awkward data so that, with `keep_going`, one defect hides no other.

    Attributes:
        result: receives what is found.
        run: runs a program as the search does, which turns a violation into a finding.
        probe: only runs a program, within the limit on resets. An adapter has none.
    """

    result: AwkwardResult
    run: _Run
    probe: _Run | None
    keep_going: bool

    def check(self, program: Program) -> None:
        """Run one confined program, and then the values that its failure has left untried."""
        execution = self._added(self.run(program))
        if execution is None or not self.keep_going or self.result.ordinary_fails:
            return
        writes = _writes(execution.program.events)
        if _raises(execution) and self.probe:
            self._split(program, writes, self.probe)
        elif execution.violation:  # It may have come before any restore.
            rest = [write for write in writes if (write.key, write.name) not in self.result.tried]
            if 0 < len(rest) < len(writes):
                self.check(_with_writes(program, rest))

    def _added(self, execution: Execution | None) -> Execution | None:
        if execution:
            self.result.add(execution)
        return execution

    def _split(self, program: Program, writes: _Writes, probe: _Run) -> None:
        """Halve the parts that raise an exception, down to single values, and run the others."""
        root = program.start.cluster.resources[0].registry_checkpoints[0].key
        ordinary = [write for write in writes if write.key == root]
        awkward = [write for write in writes if write.key != root]
        execution = self._added(probe(_with_writes(program, ordinary)))
        if execution is None or execution.fault or execution.violation:
            self.result.ordinary_fails |= execution is not None
            return
        rest = [*ordinary]
        violating = []
        pending = [*_halves(awkward)]
        while pending:
            part = pending.pop()
            if (execution := self._added(probe(_with_writes(program, part)))) is None:
                break
            if execution.fault is None:
                rest += part
                violating += [execution.program] if execution.violation else []
            elif len(part) > 1:
                pending += _halves(part)
            else:
                self.result.damaged.append(raising_value(root, part[0], execution.fault.detail))
                self.result.tried.add((part[0].key, part[0].name))
        # Together again, because two names that a store confuses may be in different parts.
        execution = self._added(self.run(_with_writes(program, rest)))
        if violating and not (execution and execution.violation):
            self.run(violating[0])


def _raises(execution: Execution) -> bool:
    return execution.fault is not None and execution.fault.kind is FaultKind.RAISES


def _writes(calls: Sequence[object]) -> list[RegSetValueEx]:
    return [call for call in calls if isinstance(call, RegSetValueEx)]


def _halves(writes: _Writes) -> Iterator[_Writes]:
    """Yield the halves that are not empty, the last one first."""
    middle = len(writes) // 2
    return filter(None, (writes[middle:], writes[:middle]))


def _with_writes(program: Program, writes: _Writes) -> Program:
    """Replace the writes of a program, which all follow its first call."""
    first, *others = (call for call in program.events if not isinstance(call, RegSetValueEx))
    return replace(program, events=(first, *writes, *others))
