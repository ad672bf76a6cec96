"""Check trace lines whose order is unknown because of clock skew.

Logs of several nodes are merged by clocks that disagree. Lines from one clock are in order. The
order of two lines from different clocks is known only if they are further apart than the skew. A
line without a timestamp keeps its position in the file.

A window is a run of lines whose order is not fully known. Only the resulting states matter, so the
search enumerates the subsets of a window's lines that may have happened, not their permutations.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from clusckpt.oracle.candidates import MAX_CANDIDATES, NoLikelyState, TooManyCandidates
from clusckpt.oracle.state_set import States
from clusckpt_spec.formats.trace import TraceLine

MAX_WINDOW_LINES: Final = 12
"""The most lines in one window. With more, the verdict is undecided."""

Window = tuple[TraceLine, ...]


def skew_windows(lines: Iterable[TraceLine], skew: float | None) -> Iterator[Window]:
    """Split lines into windows, so that the order between windows is known.

    Args:
        lines: the lines, in file order.
        skew: how far two clocks may disagree, in seconds; None if the file is in order.

    >>> from clusckpt_spec.formats.events import NodeCrash
    >>> moments = [(0.0, "N1"), (9.0, "N1"), (10.0, "N2"), (20.0, "N2")]
    >>> lines = [TraceLine(n, NodeCrash("N1"), None, None, *m) for n, m in enumerate(moments, 2)]
    >>> [[line.number for line in window] for window in skew_windows(lines, 2.0)]
    [[2], [3, 4], [5]]
    """
    if skew is None:
        yield from zip(lines, strict=True)
        return
    window: list[TraceLine] = []
    for line in lines:
        if window and all(precedes(other, line, skew) for other in window):
            yield tuple(window)
            window = []
        window.append(line)
    if window:
        yield tuple(window)


def precedes(line: TraceLine, other: TraceLine, skew: float | None) -> bool:
    """Return whether a line is known to come before another."""
    has_times = line.at is not None and other.at is not None and line.clock is not None
    if skew is None or not has_times or other.clock is None or line.clock == other.clock:
        return line.number < other.number
    return line.at is not None and other.at is not None and line.at + skew < other.at


def next_indexes(window: Window, done: frozenset[int], skew: float | None) -> Iterator[int]:
    """Yield the index of each remaining line that no other remaining line must precede."""
    waiting = [index for index in range(len(window)) if index not in done]
    for index in waiting:
        if not any(
            precedes(window[other], window[index], skew) for other in waiting if other != index
        ):
            yield index


def possible_order(window: Window, skew: float | None) -> Sequence[TraceLine]:
    """Return the lines in one possible order, as close to file order as the timestamps allow."""
    done: frozenset[int] = frozenset()
    ordered: list[TraceLine] = []
    while len(ordered) < len(window):
        index = next(next_indexes(window, done, skew), None)
        if index is None:
            return window
        ordered.append(window[index])
        done |= {index}
    return ordered


def apply_in_every_order(states: States, window: Window, skew: float | None) -> States | None:
    """Return the states after a window's lines in every order that matches, or None if none does.

    Raises:
        TooManyCandidates: if the number of possible states exceeds the limit.
        TooManyOrders: if bringing a resource online has too many possible outcomes.
        NoLikelyState: if no order matches, but some were tried on only a sample of the states.
    """
    layer = {frozenset[int](): states}
    inconclusive = None
    for _ in window:
        earlier, layer = layer, {}
        for done, before in earlier.items():
            for index in next_indexes(window, done, skew):
                try:
                    after, violation = before.after(window[index])
                except NoLikelyState as reason:
                    inconclusive = reason
                    continue
                if violation is None:
                    known = layer.get(done | {index})
                    layer[done | {index}] = after if known is None else known.union(after)
        if sum(reached.breadth for reached in layer.values()) > MAX_CANDIDATES:
            raise TooManyCandidates
    if inconclusive is not None and not layer:
        raise inconclusive
    return layer.get(frozenset(range(len(window))))
