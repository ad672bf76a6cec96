"""The row for a pass that may rest on two different values with one digest.

There are only 4,096 digests. Suppose that a hidden counter has 1,000 values just before a death.
The rules then allow any of them, and a lost write looks like one in a fifth of all such logs. So a
read counts only if it shows one of the latest writes.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from math import inf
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

type _Place = tuple[float, float]
"""A time, and the number of a line for equal times."""


class _Write(NamedTuple):
    begin: _Place
    digest: object


def busy_digest(case: TraceCase) -> Reason | None:
    """Apply if a read shows a hidden value with many writes, but none of the latest."""
    if not isinstance(case.lines, Sequence):  # A file that has a digest is never streamed.
        return None
    header = case.decision.deciding.trace.header
    busy = _busy_values(header, case.lines)
    for begin, line in _placed(case.lines if busy else ()):
        # The read may also show a write that begins while it runs, or has another clock's time.
        end = max(begin, ((line.done or begin[0]) + (header.skew or 0), 0))
        for key, name, digest in _hidden_values(line.observed or Observation()):
            writes = busy.get((key_path(key), fold(name)), [])
            earlier = bisect_left(writes, begin, key=lambda write: write.begin)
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


def _placed(lines: Iterable[TraceLine]) -> Iterator[tuple[_Place, TraceLine]]:
    """Yield each line with its beginning. One without `at` has the time of the line before it."""
    time = -inf
    for line in lines:
        time = time if line.at is None else line.at
        yield (time, line.number), line


def _busy_values(
    header: Header, lines: Iterable[TraceLine]
) -> dict[tuple[FoldedPath, Folded], list[_Write]]:
    """Return the writes, in order, of each hidden value that has many, by its key and name."""
    writes = defaultdict[tuple[FoldedPath, Folded], list[_Write]](list)
    for begin, line in _placed(lines):
        event = line.event
        if isinstance(event, RegSetValueEx) and is_hidden(event.value) and not call_failed(line):
            path = key_path(event.key, event.view, header.cluster.platform)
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
