"""Find every fault that would give a wrong tree, whatever its kind.

A tree has one `TreeKind`, the first that fits, and that decides the rule of the verdict. But a
setting often returns to an earlier value. After `a = 2, offline, a = 1, online`, a = 1 can be the
offline change, or an old copy that the stop did not replace. So each fault is tested on its own.
"""

from collections.abc import Iterator, Sequence

from clusckpt.oracle.blame import wording
from clusckpt.oracle.blame.database_changes import Suspect
from clusckpt.oracle.blame.mixed_versions import mixed_versions
from clusckpt.oracle.blame.observed_start import ObservedStart
from clusckpt.oracle.blame.outdated_copies import OutdatedCopies
from clusckpt.oracle.blame.seen_trees import SeenTrees, TreeVersion, versions_after
from clusckpt.oracle.blame.slots import Slots, data_at, matches
from clusckpt_model.names import FoldedPath, fold
from clusckpt_spec.formats.trace import TraceLine


def faults_of_copy(
    copies: OutdatedCopies,
    root: FoldedPath,
    versions: Sequence[TreeVersion],
    seen: Slots,
    wrong: Slots,
) -> Iterator[Suspect]:
    """Yield the faults of a capture or a save that would store `seen`, with its `wrong` part."""
    later = versions_after(versions, seen)
    if later:
        fault, fields = copies.why_not_stored(versions, later, wrong)
        yield Suspect(fault, fields | {"first": later[0].line or "the header"})
    if mix := mixed_versions(root, versions, seen):
        if not later:
            yield Suspect(wording.CHANGE_MISSED, {"missed": mix["missed"]})
        yield Suspect(wording.MIXED_VERSIONS, mix)


def overwritten_copies(trees: SeenTrees, start: ObservedStart) -> Iterator[Suspect]:
    """Yield the faults that would store the tree of a node on which the resource did not run."""
    # That the node's own tree has replaced the copy is already a cause of such a tree.
    others = [join for join in trees.joins if fold(join.node) != start.history.restored_on]
    if joins := [join for join in others if matches(join.tree, start.seen)]:
        join = joins[-1]
        yield Suspect(wording.OVERWRITTEN_AT_JOIN, {"joined": join.node, "join": join.line})
    # Since an earlier write, a capture or a save would have replaced the copy again.
    changes = [version.line for version in start.past if version.kind in {"start", "write"}]
    last_change = changes[-1] if changes else None
    for (node, slot), write in reversed(trees.unwatched.items()):
        if slot not in start.unexpected or (last_change and _is_before(write.line, last_change)):
            continue
        tree = start.own if node == start.history.restored_on else trees.nodes[node]
        if start.unexpected[slot] == write.data and matches(tree, start.unexpected):
            fault = (
                wording.OFFLINE_WRITE_STORED if write.is_offline else wording.PASSIVE_WRITE_STORED
            )
            yield Suspect(fault, {"unwatched": write.line})
            return


def faults_of_restore(start: ObservedStart, allowed: Sequence[TreeVersion]) -> Iterator[Suspect]:
    """Yield the faults that would turn one of the `allowed` copies into the observed tree."""
    is_own = matches(start.own, start.seen)
    if is_own:
        yield Suspect(wording.SKIPPED, {})
    if versions_after(start.as_restored(), start.seen):
        yield Suspect(wording.NOT_LATEST, {})
    if any(_is_merge(start, copy) for copy in allowed):
        yield Suspect(wording.MERGED, {})
    if any(_is_part(start, copy) for copy in allowed):
        yield Suspect(wording.PART_SKIPPED, {})


def _is_merge(start: ObservedStart, copy: TreeVersion) -> bool:
    """Return whether the node has a copy, and its own data wherever that has none."""
    return all(
        data == (data_at(copy.tree, slot) or data_at(start.own, slot))
        for slot, data in start.seen.items()
    )


def _is_part(start: ObservedStart, copy: TreeVersion) -> bool:
    """Return whether the node has some values of a copy, and nothing else."""
    present: Slots = {slot: data for slot, data in start.seen.items() if data}
    return any(name is not None for _, name in present) and matches(copy.tree, present)


def _is_before(line: TraceLine, other: TraceLine) -> bool:
    return (line.at or 0, line.number) < (other.at or 0, other.number)
