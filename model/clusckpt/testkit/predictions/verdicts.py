"""What the shipped readings say of every bundled trace, and the traces of open choices.

A trace is held against one reading at a time, with one choice changed: it supports the choices
that still explain it and refutes the others. What was inferred and not reported is no evidence,
and is marked as such.
"""

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from typing import Any, Final

from clusckpt.core.rules import rulebook
from clusckpt.oracle.evidence import evidence
from clusckpt.oracle.judgement import judge
from clusckpt.oracle.rule_coverage import rules_tested
from clusckpt.oracle.verdict import Report, VerdictKind
from clusckpt.testkit.predictions.bundled import bundled_names, bundled_trace, data_file
from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.formats.trace import Trace
from clusckpt_spec.readings import MSCS_PAGE, READINGS, WINDOWS_OBSERVED, Reading
from clusckpt_spec.register import RuleID

PREDICTIONS_FILE: Final = "predictions.json"


@dataclass(frozen=True, slots=True)
class Prediction:
    """What one reading says of one bundled trace.

    `tests` are the rules that would be blamed, had something come out otherwise; `line` and
    `violated` say where and against which rule, if the reading does not explain the trace.
    """

    trace: str
    incident: str | None
    reading: str
    verdict: VerdictKind
    tests: frozenset[RuleID]
    line: int | None = None
    violated: RuleID | None = None


def predicted() -> dict[str, Any]:
    """The table as the committed file has it, made anew by following every trace."""
    return {name: _row(bundled_trace(name)) for name in bundled_names()}


@cache
def predictions() -> tuple[Prediction, ...]:
    """The committed table."""
    document = json.loads(data_file(PREDICTIONS_FILE).read_text(encoding="utf-8"))
    return tuple(_read(document))


def _row(trace: Trace) -> dict[str, Any]:
    header = trace.header
    reports = judge(header, trace.lines, tuple(READINGS.values())).reports
    told = {"incident": header.incident} if header.incident is not None else {}
    return told | {
        "title": header.title,
        "source": header.source,
        "outcome": header.outcome,
        "readings": {
            name: _cell(report, rules_tested(trace, rulebook(READINGS[name])))
            for name, report in reports.items()
        },
    }


def _cell(report: Report, tests: frozenset[RuleID]) -> dict[str, Any]:
    cell: dict[str, Any] = {"verdict": report.kind.value}
    if report.violation is not None:
        cell |= {"line": report.violation.line, "rule": report.violation.rule.value}
    return cell | {"tests": sorted(rule.value for rule in tests)}


def _read(document: Mapping[str, Any]) -> Iterator[Prediction]:
    for trace, row in document.items():
        for reading, cell in row["readings"].items():
            yield Prediction(
                trace=trace,
                incident=row.get("incident"),
                reading=reading,
                verdict=VerdictKind(cell["verdict"]),
                tests=frozenset(map(RuleID, cell["tests"])),
                line=cell.get("line"),
                violated=RuleID(cell["rule"]) if "rule" in cell else None,
            )


EVIDENCE_FILE: Final = "evidence.json"

NEXT_TO: Final = (WINDOWS_OBSERVED, MSCS_PAGE)
"""The readings next to which choices are tried."""

Spoken = dict[str, dict[str, list[dict[str, Any]]]]
"""By choice, what supports and what refutes it."""


def weighed() -> dict[str, Any]:
    """The table as the committed file has it, made anew by trying every choice on every trace."""
    return table({name: bundled_trace(name) for name in bundled_names()}, NEXT_TO)


def table(traces: Mapping[str, Trace], next_to: Sequence[Reading]) -> dict[str, Any]:
    """What traces say about each ambiguity, and the ambiguities about which they say nothing."""
    spoken: dict[AmbiguityID, Spoken] = {}
    for name, trace in traces.items():
        for reading in next_to:
            for found in evidence(trace, reading):
                choices = spoken.setdefault(found.ambiguity, _unweighed(found.ambiguity))
                for choice in found.supported:
                    _note(choices[choice]["supported"], name, trace, reading)
                for choice in found.refuted:
                    _note(choices[choice]["refuted"], name, trace, reading)
    return {
        "ambiguities": {
            ambiguity: {"question": record.question, "choices": spoken[ambiguity]}
            for ambiguity, record in AMBIGUITIES.items()
            if ambiguity in spoken
        },
        "silent": [ambiguity for ambiguity in AMBIGUITIES if ambiguity not in spoken],
    }


def _unweighed(ambiguity: AmbiguityID) -> Spoken:
    choices = AMBIGUITIES[ambiguity].choices
    return {choice.name: {"supported": [], "refuted": []} for choice in choices}


def _note(entries: list[dict[str, Any]], name: str, trace: Trace, reading: Reading) -> None:
    """Note a trace once, with every reading next to which it says the same."""
    if entries and entries[-1]["trace"] == name:
        entries[-1]["next_to"].append(reading.name)
        return
    outcome = trace.header.outcome
    entries.append({"trace": name, "outcome": outcome, "next_to": [reading.name]})
