"""Compute each reading's verdict on each bundled trace, and the evidence for ambiguity choices.

To weigh a choice, a trace is checked against a reading with only that choice changed. The trace
supports the choices under which it conforms, and refutes the others. An outcome that was inferred
rather than reported is not evidence, and is marked as such.
"""

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from importlib import resources
from importlib.resources.abc import Traversable
from typing import Any, Final

from clusckpt.files.traces.trace_file import load_trace
from clusckpt.oracle import Report, VerdictKind, evidence, judge
from clusckpt.oracle.coverage import rules_tested
from clusckpt_model.rules import rulebook
from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.formats.trace import Trace
from clusckpt_spec.readings import MSCS_PAGE, READINGS, WINDOWS_OBSERVED, Reading
from clusckpt_spec.register import RuleID

PREDICTIONS_FILE: Final = "predictions.json"

SUFFIX: Final = ".jsonl"


def data_file(name: str) -> Traversable:
    """Return a file or folder in the package's data directory."""
    return resources.files("clusckpt").joinpath("data", name)


def bundled_names() -> list[str]:
    """Return the sorted names of the bundled traces."""
    files = data_file("incidents").iterdir()
    return sorted(file.name.removesuffix(SUFFIX) for file in files if file.name.endswith(SUFFIX))


@cache
def bundled_trace(name: str) -> Trace:
    """Load a bundled trace by name.

    >>> bundled_trace("rc03-optimizer-edits-lost").header.incident
    'RC03'
    """
    with resources.as_file(data_file("incidents").joinpath(name + SUFFIX)) as path:
        return load_trace(path)


@dataclass(frozen=True, slots=True)
class Prediction:
    """The verdict of one reading on one bundled trace.

    `tests` are the rules that a different result would have violated. If the trace violates the
    reading, `line` and `violated` give the line number and the rule.
    """

    trace: str
    incident: str | None
    reading: str
    verdict: VerdictKind
    tests: frozenset[RuleID]
    line: int | None = None
    violated: RuleID | None = None


def compute_predictions() -> dict[str, Any]:
    """Compute the contents of predictions.json by checking every trace."""
    return {name: _row(bundled_trace(name)) for name in bundled_names()}


@cache
def predictions() -> tuple[Prediction, ...]:
    """Load the committed predictions."""
    document = json.loads(data_file(PREDICTIONS_FILE).read_text(encoding="utf-8"))
    return tuple(_read(document))


def _row(trace: Trace) -> dict[str, Any]:
    header = trace.header
    reports = judge(header, trace.lines, tuple(READINGS.values())).reports
    incident = {"incident": header.incident} if header.incident is not None else {}
    return incident | {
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
        cell |= {"line": report.violation.line, "rule": report.violation.as_found.rule.value}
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

BASE_READINGS: Final = (WINDOWS_OBSERVED, MSCS_PAGE)
"""The base readings in which single choices are varied."""

ChoiceEvidence = dict[str, dict[str, list[dict[str, Any]]]]
"""For each choice, the traces that support it and those that refute it."""


def compute_evidence() -> dict[str, Any]:
    """Compute the contents of evidence.json by trying every choice on every trace."""
    return table({name: bundled_trace(name) for name in bundled_names()}, BASE_READINGS)


def table(traces: Mapping[str, Trace], next_to: Sequence[Reading]) -> dict[str, Any]:
    """Return the evidence for each ambiguity, and list the ambiguities that have none."""
    by_ambiguity: dict[AmbiguityID, ChoiceEvidence] = {}
    for name, trace in traces.items():
        for reading in next_to:
            for found in evidence(trace, reading):
                choices = by_ambiguity.setdefault(found.ambiguity, _empty_evidence(found.ambiguity))
                for choice in found.supported:
                    _note(choices[choice]["supported"], name, trace, reading)
                for choice in found.refuted:
                    _note(choices[choice]["refuted"], name, trace, reading)
    return {
        "ambiguities": {
            ambiguity: {"question": record.question, "choices": by_ambiguity[ambiguity]}
            for ambiguity, record in AMBIGUITIES.items()
            if ambiguity in by_ambiguity
        },
        "silent": [ambiguity for ambiguity in AMBIGUITIES if ambiguity not in by_ambiguity],
    }


def _empty_evidence(ambiguity: AmbiguityID) -> ChoiceEvidence:
    choices = AMBIGUITIES[ambiguity].choices
    return {choice.name: {"supported": [], "refuted": []} for choice in choices}


def _note(entries: list[dict[str, Any]], name: str, trace: Trace, reading: Reading) -> None:
    """Record a trace once, with every base reading under which it gives the same result."""
    if entries and entries[-1]["trace"] == name:
        entries[-1]["next_to"].append(reading.name)
        return
    outcome = trace.header.outcome
    entries.append({"trace": name, "outcome": outcome, "next_to": [reading.name]})
