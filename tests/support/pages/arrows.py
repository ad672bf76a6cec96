"""Compare the timeline of a report with the record of a simulated run."""

import re
from typing import NamedTuple

from clusckpt.checking import CheckOptions
from clusckpt.checking.html import draw_trace
from clusckpt.checking.trace_check import check_trace
from clusckpt.files.traces.trace_file import TraceFile, parse_trace
from clusckpt.reporting.svg import chart
from tests.support.pages.recorded_runs import Transfer


def timeline(text):
    """Return the judgement of a trace, and the diagram of its HTML report."""
    trace = parse_trace(text, "log")
    file = TraceFile("log", trace.header, trace.lines)
    checked = check_trace(file, CheckOptions(other_readings=False))
    return checked.judgement.deciding_report, draw_trace(checked).diagram


def arrows_of(diagram):
    """Return the captures and restores that are drawn."""
    trees = {
        entry.label: {n: int(v) for n, v in re.findall(r"(\w+) = (\d+)", entry.description[0])}
        for entry in diagram.values
    }
    return [
        Transfer(step.line, move.kind.value, move.root.resource, move.node, trees[move.label])
        for step in diagram.steps
        for move in step.moves
    ]


def unmatched(later, earlier):
    """Return the transfers of `later` that have none of their own in `earlier` by their line."""
    left, missing = [*earlier], []
    for transfer in later:
        same = [one for one in left if one[1:] == transfer[1:] and one.line <= transfer.line]
        if same:
            left.remove(same[0])
        else:
            missing.append(transfer)
    return missing


class Comparison(NamedTuple):
    """What is wrong in a timeline, and how much of it was compared."""

    faults: list
    arrows: int
    due: int
    marks: int


def compare(run):
    """Return the arrows that the run has not made, those that are missing, and missing marks."""
    report, diagram = timeline(run.text())
    if diagram is None:  # Too many states are possible, so the page has a table.
        return Comparison([], 0, 0, 0)
    violation, last = report.violation, len(run.lines)
    faults = []
    if violation and not (run.wrong and violation.line == last):
        faults.append(("rejects a correct line", violation.line))
    # If the faulty line is allowed, the correct run is not among those that are drawn there.
    end = last - 1 if run.wrong and not violation else last
    arrows = [arrow for arrow in arrows_of(diagram) if arrow.line <= end]
    faults += [("not made", arrow) for arrow in unmatched(arrows, run.transfers)]
    faults += [("not drawn", transfer) for transfer in unmatched(run.due, arrows)]
    marks = 0
    if violation and violation.mismatch and violation.mismatch.part.name in {"REGISTRY", "COPY"}:
        marked = _marked(run, diagram)
        _, subject, root = violation.mismatch.place
        marks = 1
        faults += [("no mark", subject, root)] * ((subject, root) not in marked)
        faults += [("marked", *place) for place in marked - {*run.wrong}]
    return Comparison(faults, len(arrows), len(run.due), marks)


def _marked(run, diagram):
    """Return the keys and copies with a mark. The picture must show each of them."""
    (row,) = [row for row in chart(diagram).rows if row.step and row.step.violation]
    places = [place for place in row.step.wrong if place.root]
    assert len(places) == sum(bool(block.allowed) for block in row.blocks)
    return {(p.subject or p.root.resource, run.roots[p.root.resource]) for p in places}
