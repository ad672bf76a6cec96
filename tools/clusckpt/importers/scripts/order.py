"""Put the changes of a script in an order that covers each order in which they can run."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

lazy from tree_sitter import Node

from clusckpt.importers.facts import ADDITIONS, Action, Change
from clusckpt.importers.powershell.syntax import DEFERRED, LOOPS, Script, is_inside


def in_running_order(
    script: Script, changes: Sequence[tuple[Node | None, Change]]
) -> Iterator[Change]:
    """Yield the changes of commands in source order, then those of functions and blocks again.

    A call without a name runs the script's own functions or blocks, and with them their starts.
    A change keeps `guards` only if it precedes an addition, and no addition can run without it.
    """
    deferred = [(node, change) for node, change in changes if node and is_inside(node, DEFERRED)]
    has_starts = any(change.action is Action.START for _, change in deferred)
    again = [(node, replace(c, guards=False)) for node, c in deferred if c.action in ADDITIONS]
    every = [*changes, *again]
    # The offsets of the first and the last addition that follow each place, in one backward pass.
    spans = []
    first = len(script.source)
    last = -1
    for node, change in reversed(every):
        spans.append((first, last))
        if change.action in ADDITIONS:
            offset = node.start_byte if node else 0
            first = min(first, offset)
            last = max(last, offset)
    for (node, change), (first, last) in zip(every, reversed(spans), strict=True):
        if change.action is Action.CALL and not change.resource:
            yield from [replace(change, action=Action.START)] if has_starts else []
            continue
        scope = script.scope_of(node) if node and change.guards else None
        guards = bool(
            node
            and scope
            and node.start_byte < first <= last < scope.end_byte
            and not is_inside(node, LOOPS)
        )
        yield replace(change, guards=guards)
