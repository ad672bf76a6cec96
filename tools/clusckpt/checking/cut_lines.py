"""Decide a trace in which a crash cut some lines short.

A cut write whose parameters are whole has an unknown outcome. Any other cut line is left out at
first. If the trace then violates a rule, the line is completed to each write that could produce
what the violating line shows. The violation stands only if none of these explains it.
"""

import json
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import accumulate, groupby, product
from typing import Any, Final

import msgspec

from clusckpt.checking.log_defects import is_before, node_of
from clusckpt.checking.options import CheckOptions, decision_for
from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.locations import FileLine
from clusckpt.files.traces.call_aliases import event_of_cmdlet
from clusckpt.files.traces.line_notations import seconds_of
from clusckpt.files.traces.trace_checks import ClusterNames
from clusckpt.files.traces.trace_file import CutLine, TraceFile
from clusckpt.files.traces.trace_line import LINE_CALLS, line_of
from clusckpt.oracle import JudgementKind, Violation
from clusckpt.oracle.common import Reason, ReasonCode
from clusckpt.oracle.decision import BudgetedLines, Decision
from clusckpt.oracle.preparation import without_refused_writes
from clusckpt_model.names import fold, is_under
from clusckpt_spec.formats import events
from clusckpt_spec.formats.check import LogWarning
from clusckpt_spec.formats.trace import UNKNOWN, Observation, TraceLine

MAX_TRIALS: Final = 200
"""The number of completed traces that are checked before a violation is left undecided."""

_Write = events.RegistryWrite | events.CryptGenKey
_Fields = dict[str, Any]

_PARAMETERS: Final = {"node", "key", "name", "value", "view", "container", "keys", "resource"}
_ONE_SPELLING: Final = re.compile(r'(?!"H|"SYSTEM|-)"?(?:[A-Z0-9_ .-]|\\\\)*\\?')
"""Matches the start of a value without an escape, a sign, a hive prefix or a ControlSet alias."""


class _MayExplain(Exception):
    """The cut line with this number explains the violations, or is not known not to."""


def decide_with_cuts(
    trace: TraceFile, options: CheckOptions
) -> tuple[TraceFile, Decision, Reason | None]:
    """Return the completed trace, the rules' verdict, and a cut line that may explain that."""
    search = _Completions(trace, options)
    added = list[TraceLine]()
    unknown = []
    warnings = {}
    for cut in trace.cuts:
        if line := search.whole_line(cut):
            added.append(line)
            read = "a write with an unknown outcome" if line.returned else "far as it goes"
            warnings[cut.number] = f"it was read as {read}"
        else:
            unknown.append(cut)
            warnings[cut.number] = "it was not checked"
    done = search.decision(added, options)
    reason = None
    if done.judgement.kind is JudgementKind.VIOLATES:
        try:
            best = search.furthest(added, unknown, done)[1]
        except _MayExplain as found:
            problem = f"line {found.args[0]} is cut short and may explain the violation"
            reason = Reason(ReasonCode.CUT_LINE, problem)
        else:
            for line in best[len(added) :]:
                warnings[line.number] = "it was read as a write that explains an earlier violation"
            added, done = best, done if best is added else search.decision(best, options)
    notes = (
        LogWarning("cut line", number, f"the line is cut short; {text}")
        for number, text in warnings.items()
    )
    trace = replace(trace, lines=search.merged(added), warnings=(*notes, *trace.warnings))
    return trace, _with_complete_events(done, trace), reason


def _with_complete_events(done: Decision, trace: TraceFile) -> Decision:
    """A cut line has the number of the event that is glued to it. A violation names that event."""
    calls = {line.number: type(line.event).__name__ for line in trace.lines}
    reports = dict(done.judgement.reports)
    for name, report in reports.items():
        named = (replace(found, event=calls[found.line]) for found in report.violations)
        reports[name] = replace(report, violations=tuple(named))
    return replace(done, judgement=replace(done.judgement, reports=reports))


class _Completions:
    """Completes the cut lines of one trace."""

    def __init__(self, trace: TraceFile, options: CheckOptions) -> None:
        self._trace = trace
        self._lines = tuple(trace.lines)
        self._names = ClusterNames.of(trace.header.cluster)
        self._trials = 0
        reading = None if options.by_all else options.deciding[0]
        self._quick = replace(options, reading=reading, other_readings=False, evidence=False)
        resources = trace.header.cluster.resources
        self._views = {getattr(line.event, "view", "native") for line in self._lines} | {"native"}
        self._views |= {root.view for entry in resources for root in entry.registry_checkpoints}
        self._logged = {type(line.event) for line in self._lines}
        self._is_timed = any(line.at is not None for line in self._lines)
        self._longest = max(
            (line.done - (line.at or 0) for line in self._lines if line.done), default=0
        )

    def merged(self, added: Sequence[TraceLine]) -> tuple[TraceLine, ...]:
        return tuple(sorted((*added, *self._lines), key=lambda line: line.number))

    def decision(self, added: Sequence[TraceLine], options: CheckOptions) -> Decision:
        lines = without_refused_writes(self._trace.header, self.merged(added))
        return decision_for(self._trace.header, BudgetedLines(lines, options.budget), options)

    def whole_line(self, cut: CutLine) -> TraceLine | None:
        """Return the line if it is certain. A crash during `Stopped` is not an orderly stop."""
        whole, field, _ = cut.left
        if field in _PARAMETERS or (self._is_timed and "at" not in whole):
            return None
        if whole.get("call") in ("Started", "Observe"):
            return self._completed(cut, {"observed": whole.get("observed")})
        line = self._completed(cut, {"returned": UNKNOWN})
        has_view = "view" in whole or len(self._views) == 1
        return line if line and has_view and isinstance(line.event, events.RegistryWrite) else None

    def _completed(self, cut: CutLine, guess: _Fields) -> TraceLine | None:
        kept = {*_PARAMETERS, "call", "at", "clock"}
        fields = guess | {name: value for name, value in cut.left.whole.items() if name in kept}
        earlier = (self._lines[index] for index in reversed(range(cut.index)))
        clocks = (line.clock for line in earlier if node_of(line) == fold(str(fields.get("node"))))
        fields.setdefault("clock", next(clocks, None))
        with suppress(UnusableInput):
            return line_of(fields, "", cut.number, self._names)
        return None

    def furthest(
        self, added: list[TraceLine], cuts: Sequence[CutLine], done: Decision
    ) -> tuple[int, list[TraceLine]]:
        """Return how many lines the best completions explain, and those completions."""
        report = done.judgement.deciding_report
        violation = report.violations[0]
        best = (report.explained - len(added), added)
        wrong = [line for line in self.merged(added) if line.number == violation.line][-1]
        for cut in cuts:
            for line in self._candidates(cut, wrong, violation):
                self._trials += 1
                trial = self.decision([*added, line], self._quick)
                is_spent = self._trials > MAX_TRIALS * self._quick.budget
                if is_spent or trial.judgement.kind is not JudgementKind.VIOLATES:
                    raise _MayExplain(cut.number)
                other = trial.judgement.deciding_report.violations[0]
                if (other.line, other.got) != (violation.line, violation.got):
                    rest = [later for later in cuts if later is not cut]
                    found = self.furthest([*added, line], rest, trial)
                    best = found if found[0] > best[0] else best
        return best

    def _candidates(
        self, cut: CutLine, wrong: TraceLine, violation: Violation
    ) -> Iterator[TraceLine]:
        """Yield the writes that a cut line can be and that a violating line could have seen."""
        nodes, at = self._origin(cut)
        if is_before(self._trace.header, wrong, TraceLine(cut.number, events.Observe(), at=at)):
            return
        call = str(cut.left.whole.get("call"))
        named = LINE_CALLS.get(call) or event_of_cmdlet(call)
        fitting = [kind for kind in self._logged if self._fits(cut, kind.__name__)]
        kinds = [named] if named else fitting
        if not all(issubclass(kind, _Write | events.RunEvent | events.Observe) for kind in kinds):
            raise _MayExplain(cut.number)
        writes = [*self._writes(wrong)]
        writes.sort(key=lambda write: "name" not in write or write["name"] not in violation.got)
        tried = set()
        for write, node, view in product(writes, nodes, sorted(self._views)):
            guess = write | {"node": node, "at": at, "returned": UNKNOWN}
            guess |= {"view": view} if "key" in write else {}
            field = cut.left.field
            if field in {*_PARAMETERS, "call"} and not self._fits(cut, guess.get(field), field):
                continue
            if (line := self._completed(cut, guess)) and line.event not in tried:
                tried.add(line.event)
                yield line

    def _fits(self, cut: CutLine, value: object, field: str = "call") -> bool:
        """Return whether a field can have a value, judging by its start if it is the cut one."""
        start = cut.left.start.upper()
        value = cut.real_value(value)
        if field != cut.left.field or isinstance(value, dict) or not _ONE_SPELLING.fullmatch(start):
            return True
        if field == "call" and not any(f'"{name.upper()}'.startswith(start) for name in LINE_CALLS):
            return True  # a cmdlet
        is_redirected = field == "key" and len(self._views) > 1
        return is_redirected or json.dumps(value).upper().startswith(start)

    def _origin(self, cut: CutLine) -> tuple[Sequence[str], float | None]:
        """Return the nodes that can have logged a line, and when its call began at the earliest."""
        starts = [file.first_line for file in self._trace.files if file.first_line <= cut.number]
        first = max(starts, default=0)
        earlier = [line for line in self._lines[: cut.index] if line.number >= first]
        turns = [node for node, _ in groupby(filter(None, map(node_of, earlier)))]
        is_by_node = events.Started in self._logged and 0 < len(turns) == len({*turns})
        nodes = turns[-1:] if is_by_node else self._trace.header.cluster.nodes
        if isinstance(at := cut.left.whole.get("at"), int | float | str):
            return nodes, seconds_of(at, FileLine(self._trace.path, cut.number))
        if not earlier or (at := earlier[-1].at) is None:
            return nodes, 0 if self._is_timed and not earlier else None
        # A line is logged when its call returns, so it can have begun before the previous one.
        runs = [line.at or 0 for line in earlier if isinstance(line.event, events.RunEvent)]
        return nodes, min(at, max(0, at - self._longest, *runs[-1:]))

    def _writes(self, wrong: TraceLine) -> Iterator[_Fields]:
        """Yield each write that could cause a part of a line's observation, or its status."""
        seen = wrong.observed or Observation()
        event = wrong.event
        copies = [
            copy or {root: None} for own in seen.stored.values() for root, copy in own.items()
        ]
        shown = [*tree.items() for tree in (*seen.registry.values(), *copies)]
        present = {
            (key, name) for key, own in shown for name in own or () if own and own[name] is not None
        }
        if isinstance(event, events.KeyEvent):
            # The call's status may depend on whether its key or value exists. Any data will do.
            shown.append((event.key, {getattr(event, "name", ""): 0}))
        for key, values in shown:
            yield {"call": "RegCreateKeyEx", "key": key}
            for name, value in msgspec.to_builtins(values or {}).items():
                yield {"call": "RegSetValueEx", "key": key, "name": name, "value": value}
        may_be_redirected = len(self._views) > 1  # Then paths cannot be compared.
        for key, name in self._written_places():
            if may_be_redirected or any(is_under(root, key) for root, _ in shown):
                is_missing = (key, name) not in present
                yield from _deletions(key, name if is_missing else None)
        for containers in seen.containers.values():
            for name, keys in containers.items():
                yield {"call": "CryptGenKey", "container": name, "keys": keys}

    def _written_places(self) -> list[tuple[str, str | None]]:
        """Return each key and value name of the header and the writes. None stands for the key."""
        known = [*tree.items() for tree in self._trace.header.registry.values()]
        places = {(key, name) for key, values in known for name in (*values, None)}
        calls = (line.event for line in self._lines)
        writes = (event for event in calls if isinstance(event, events.RegistryWrite))
        places |= {(write.key, getattr(write, "name", None)) for write in writes}
        return sorted(places, key=str)


def _deletions(key: str, name: str | None) -> Iterator[_Fields]:
    """Yield the deletion of a value, if one is named, and those of its key and each key above."""
    if name is not None:
        yield {"call": "RegDeleteValue", "key": key, "name": name}
    for parent in accumulate(key.split("\\"), "{}\\{}".format):
        yield {"call": "RegDeleteTree", "key": parent}
