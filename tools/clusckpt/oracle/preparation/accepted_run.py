"""Rewrite a merged or incomplete log as the run that the oracle accepted."""

from collections import defaultdict
from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from clusckpt.oracle.verdict import Assumption, Report
from clusckpt_spec.formats.trace import Header, TraceLine


def exact_header(header: Header) -> Header:
    """Return the header for the lines of `accepted_lines`."""
    return replace(header, skew=None, missing=())


def accepted_lines(lines: Iterable[TraceLine], report: Report) -> Iterator[TraceLine]:
    """Yield the lines in the accepted order, with a line for each assumed event.

    An assumed event has the number of the line next to it.
    """
    assumed: dict[int, list[Assumption]] = defaultdict(list)
    for assumption in report.assumed:
        assumed[assumption.line].append(assumption)
    for line in report.run or lines:
        at_line = assumed.pop(line.number, [])
        before = [event for item in at_line if item.before for event in item.events]
        after = [event for item in at_line if not item.before for event in item.events]
        yield from (TraceLine(line.number, event) for event in before)
        if not after:
            yield line
            continue
        yield replace(line, observed=None)
        yield from (TraceLine(line.number, event) for event in after[:-1])
        yield TraceLine(line.number, after[-1], observed=line.observed)
