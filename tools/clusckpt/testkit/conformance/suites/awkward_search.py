"""Run the awkward data, collect its damaged values, and find those that raise an exception."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Final

from msgspec.structs import replace

from clusckpt.testkit.conformance.execution.checked_run import Execution
from clusckpt.testkit.conformance.generators.awkward_data import (
    catalogue_programs,
    unwritable_kinds,
)
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.suites.session import Session
from clusckpt.testkit.damaged_values import (
    damaged_values,
    has_ordinary,
    is_ordinary,
    raising_value,
    root_of,
)
from clusckpt.testkit.exclusions import excluding, start_without
from clusckpt.testkit.systems.system import FaultKind, SystemFault
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.conformance import DamagedValue
from clusckpt_spec.formats.events import MoveClusterGroup, OnlineClusterResource, RegSetValueEx

MAX_RERUNS: Final = 20
"""How often one program is run again without the values that it has shown to be damaged."""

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
        unwritable = [*unwritable_kinds(session.system, own, programs, excluded)]
        session.capabilities = excluding(own, unwritable)
    except SystemFault as error:
        session.recover(error.fault, start_without(excluded, start))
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

    def add(self, execution: Execution, damaged: Sequence[DamagedValue]) -> None:
        """Record an execution of a program with awkward data, and what it has damaged."""
        self.damaged += damaged
        sent = {(write.key, write.name) for write in _writes(execution.sent)}
        self.tried |= sent if _is_restored(execution) else sent & _places(damaged)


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
        """Run one confined program, and then the values whose test its failure has cut short."""
        earlier_calls = None  # how many calls other than writes the run before has made
        for _ in range(1 + MAX_RERUNS):
            if (execution := self.run(program)) is None:
                return
            writes = _writes(execution.program.events)
            damaged = _damaged(execution)
            loses_ordinary = _loses_ordinary(execution, damaged)
            may_go_on = self.keep_going and not self.result.ordinary_fails
            if may_go_on and self.probe and (loses_ordinary or _raises(execution)):
                self._split(program, writes, self.probe)
                return
            calls = len(execution.sent) - len(_writes(execution.sent))
            if calls == earlier_calls and _is_restored(execution):
                return  # The damage depends on a position, which other values have now taken.
            self.result.add(execution, damaged)
            self.result.ordinary_fails |= loses_ordinary
            is_cut_short = len(execution.sent) < len(program.events)
            if loses_ordinary or not (may_go_on and is_cut_short):
                return
            places = _places(damaged)
            rest = [write for write in writes if (write.key, write.name) not in places]
            if not 0 < len(rest) < len(writes):
                return
            program = _with_writes(program, rest)
            earlier_calls = calls

    def _split(self, program: Program, writes: _Writes, probe: _Run) -> None:
        """Halve the parts that raise an exception or lose ordinary values, and run the others."""
        root = root_of(program.header)
        ordinary = [write for write in writes if is_ordinary(write.key, root)]
        execution = probe(_with_writes(program, ordinary))
        if execution is None or execution.fault or execution.violation is not None:
            self.result.ordinary_fails |= execution is not None
            return
        self.result.add(execution, ())
        rest = [*ordinary]
        violating = []
        pending = [*_halves([write for write in writes if not is_ordinary(write.key, root)])]
        while pending:
            part = pending.pop()
            if (execution := probe(_with_writes(program, (*ordinary, *part)))) is None:
                break
            damaged = _damaged(execution)
            spoils_all = execution.fault or _loses_ordinary(execution, damaged)
            if spoils_all and len(part) > 1:
                pending += _halves(part)
                continue
            if execution.fault:
                damaged = [raising_value(root, part[0], execution.fault.detail)]
            self.result.add(execution, [v for v in damaged if not is_ordinary(v.key, root)])
            rest += () if spoils_all else part
            violating += [execution.program] if execution.violation is not None else []
        # Together again, because two names that a store confuses may be in different parts.
        execution = self.run(_with_writes(program, rest))
        if execution and not _loses_ordinary(execution, damaged := _damaged(execution)):
            self.result.add(execution, damaged)
        if violating and (execution is None or execution.violation is None):
            self.run(violating[0])


def _is_restored(execution: Execution) -> bool:
    lines = execution.trace.lines
    last = lines[-1].event if lines and not execution.fault else None
    return isinstance(last, MoveClusterGroup | OnlineClusterResource)


def _damaged(execution: Execution) -> list[DamagedValue]:
    report = execution.violating_report
    return (
        damaged_values(execution.trace, report.violation)
        if report is not None and report.violation
        else []
    )


def _loses_ordinary(execution: Execution, damaged: Sequence[DamagedValue]) -> bool:
    """A violation before the first write is one of the initial data, which is ordinary too."""
    is_early = execution.violation is not None and not _writes(execution.sent)
    return is_early or (bool(damaged) and has_ordinary(damaged, root_of(execution.trace.header)))


def _places(values: Sequence[DamagedValue]) -> set[tuple[str, str]]:
    return {(value.key, value.name) for value in values}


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
