"""The row for a pass that may rest on two different values with one digest.

There are only 4,096 digests. Suppose that a hidden counter has 1,000 values just before a death.
The rules then allow any of them, and a lost write looks like one in a fifth of all such logs. So a
read counts only if it shows one of the latest writes.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from clusckpt.files.traces.digests import HOW_TO_SHOW, MANY_DIGESTS, is_hidden
from clusckpt.messages.text import quoted
from clusckpt.oracle.common.calls import call_failed
from clusckpt.oracle.common.reasons import Reason, ReasonCode, Remedy
from clusckpt.oracle.conclusion.case import TraceCase
from clusckpt_model.names import Folded, FoldedPath, fold
from clusckpt_model.registry import key_path
from clusckpt_spec.formats.events import RegSetValueEx
from clusckpt_spec.formats.trace import Header, Observation, TraceLine


class _Write(NamedTuple):
    begin: float
    digest: object


def busy_digest(case: TraceCase) -> Reason | None:
    """Apply if a read shows a hidden value with many writes, but none of the latest."""
    if not isinstance(case.lines, Sequence):  # A file that has a digest is never streamed.
        return None
    header = case.decision.deciding.trace.header
    lines = case.lines
    has_times = all(line.at is not None for line in lines)
    busy = _busy_values(header, lines, has_times=has_times)
    for line in lines if busy else ():
        begin = _begin_of(line, has_times=has_times)
        end = (line.done or begin) + (header.skew or 0) if has_times else begin
        for key, name, digest in _hidden_values(line.observed or Observation()):
            writes = busy.get((key_path(key), fold(name)), [])
            earlier = bisect_left(writes, begin, key=lambda write: write.begin)
            # The read may also show a write that overlaps it.
            latest = bisect_right(writes, end, key=lambda write: write.begin)
            recent = (write.digest for write in writes[earlier - MANY_DIGESTS : latest])
            if earlier > MANY_DIGESTS and digest not in recent:
                problem = (
                    f"line {line.number} shows {quoted(name)} in {quoted(key)} as a digest that "
                    f"none of the last {MANY_DIGESTS} of its {earlier} writes has, and older data "
                    "may have the digest of an allowed write by chance"
                )
                remedy = Remedy.everywhere(f"to decide, make the value readable: {HOW_TO_SHOW}")
                return Reason(ReasonCode.BUSY_DIGEST, problem, remedy)
    return None


def _begin_of(line: TraceLine, *, has_times: bool) -> float:
    """Unless every line has a time, the lines are taken in the order of their numbers."""
    return (line.at or 0) if has_times else line.number


def _busy_values(
    header: Header, lines: Sequence[TraceLine], *, has_times: bool
) -> dict[tuple[FoldedPath, Folded], list[_Write]]:
    """Return the writes, in order, of each hidden value that has many, by its key and name."""
    writes = defaultdict[tuple[FoldedPath, Folded], list[_Write]](list)
    for line in lines:
        event = line.event
        if isinstance(event, RegSetValueEx) and is_hidden(event.value) and not call_failed(line):
            path = key_path(event.key, event.view, header.cluster.platform)
            begin = _begin_of(line, has_times=has_times)
            writes[path, fold(event.name)].append(_Write(begin, event.value))
    return {
        place: sorted(own, key=lambda write: write.begin)
        for place, own in writes.items()
        if len(own) > MANY_DIGESTS
    }


def _hidden_values(seen: Observation) -> Iterator[tuple[str, str, object]]:
    copies = (tree for roots in seen.stored.values() for tree in roots.values() if tree)
    for tree in (*seen.registry.values(), *copies):
        for key, values in tree.items():
            yield from ((key, *item) for item in (values or {}).items() if is_hidden(item[1]))
