"""Check trace lines whose order is unknown because of clock skew.

Logs of several nodes are merged by clocks that disagree. Lines from one clock are in order. The
order of two lines from different clocks is known only if they are further apart than the skew. A
line without a timestamp keeps its position in the file.

A window is a run of lines whose order is not fully known. Only the resulting states matter, so the
search enumerates the subsets of a window's lines that may have happened, not their permutations.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from clusckpt.oracle.candidates import LARGEST_SET, TooManyCandidates
from clusckpt.oracle.search_mode import Unlikely
from clusckpt.oracle.state_set import States
from clusckpt_spec.formats.trace import TraceLine

LONGEST_WINDOW: Final = 12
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


def precedes(one: TraceLine, other: TraceLine, skew: float | None) -> bool:
    """Return whether a line is known to come before another."""
    told = one.at is not None and other.at is not None and one.clock is not None
    if skew is None or not told or other.clock is None or one.clock == other.clock:
        return one.number < other.number
    return one.at is not None and other.at is not None and one.at + skew < other.at


def may_come_next(window: Window, done: frozenset[int], skew: float | None) -> Iterator[int]:
    """Yield the index of each remaining line that no other remaining line must precede."""
    waiting = [at for at in range(len(window)) if at not in done]
    for at in waiting:
        if not any(precedes(window[other], window[at], skew) for other in waiting if other != at):
            yield at


def in_some_order(window: Window, skew: float | None) -> Sequence[TraceLine]:
    """Return the lines in one possible order, as close to file order as the timestamps allow."""
    done: frozenset[int] = frozenset()
    found: list[TraceLine] = []
    while len(found) < len(window):
        at = next(may_come_next(window, done, skew), None)
        if at is None:
            return window
        found.append(window[at])
        done |= {at}
    return found


def in_every_order(states: States, window: Window, skew: float | None) -> States | None:
    """Return the states after a window's lines in every order that matches, or None if none does.

    Raises:
        TooManyCandidates: if the number of possible states exceeds the limit.
        TooManyOrders: if bringing a resource online has too many possible outcomes.
        Unlikely: if no order matches, but some were tried on only a sample of the states.
    """
    layer = {frozenset[int](): states}
    doubt = None
    for _ in window:
        earlier, layer = layer, {}
        for done, before in earlier.items():
            for at in may_come_next(window, done, skew):
                try:
                    after, violation = before.after(window[at])
                except Unlikely as reason:
                    doubt = reason
                    continue
                if violation is None:
                    known = layer.get(done | {at})
                    layer[done | {at}] = after if known is None else known.union(after)
        if sum(found.breadth for found in layer.values()) > LARGEST_SET:
            raise TooManyCandidates
    if doubt is not None and not layer:
        raise doubt
    return layer.get(frozenset(range(len(window))))
