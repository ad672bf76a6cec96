"""Decide which rows that PowerShell has cut or wrapped, or a paste has damaged, prevent a pass.

There is one rule. A damaged row prevents a pass, unless other output of the cluster shows that row
in full and agrees with what is left of it, or no value of the lost part could change the result.
A design cannot make up for such a row: the lost part may be exactly what contradicts it.

Beside a cut row, a repair or an export may take a colliding group's possible owners as unknown.
"""

from collections import defaultdict
from collections.abc import Collection, Iterator
from dataclasses import replace

from clusckpt.design.review.inputs.row_index import FullRow, RowIndex
from clusckpt.importers.checkpoint_list import Checkpoint, columns_of
from clusckpt.importers.effects import Effect
from clusckpt.importers.facts import ALL_KINDS, NO_KINDS, DamagedRow, Facts, Kinds, Shown, Unread
from clusckpt_model.names import Folded, fold


class ClusterOutput:
    """What the cluster itself has reported in the files of a review.

    `relies_on_design` is true if only a design gives the group or the owners of some resource.
    `of_any_resource` holds the kinds of checkpoint that are listed for all resources there may be.
    """

    def __init__(self, files: Collection[Facts]) -> None:
        """Collect the facts of the files that are neither designs nor scripts."""
        outputs = [facts for facts in files if not (facts.is_design or facts.changes)]
        self.of_any_resource = NO_KINDS.union(*(f.whole for f in outputs if f.is_unfiltered))
        self._whole = NO_KINDS.union(*(facts.whole for facts in outputs))
        self._whole_of: dict[Folded, Kinds] = defaultdict(frozenset)
        self._rows: dict[Shown, dict[Folded, set[FullRow]]] = defaultdict(lambda: defaultdict(set))
        self._indexes: dict[tuple[Shown, bool], RowIndex] = {}
        self._matches: dict[tuple[Shown, str, tuple[str, ...]], int] = {}
        # Most reviews have no damaged row.
        if any(f.unread or f.owner_lists for f in files):
            for facts in outputs:
                for resource in facts.resources:
                    self._whole_of[fold(resource.name)] |= resource.whole
                for shown, row in _full_rows(facts):
                    self._rows[shown][fold(row[0])].add(tuple(map(fold, row)))
        designed = {fold(r.name) for facts in files if facts.is_design for r in facts.resources}
        confirmed = self._rows["owners"].keys() & self._rows["group"].keys()
        self.relies_on_design = not designed <= confirmed

    def open_parts(self, facts: Facts) -> Iterator[Unread]:
        """Yield the unreadable parts of a file, except for rows that other output has in full."""
        for part in facts.unread:
            if (row := part.row) is None:
                yield part
            elif row.shows == "checkpoint":
                whole = self._whole | self._whole_of[fold(part.resource)]
                if not (part.kinds and part.kinds <= whole and self.has_in_full(row)):
                    yield part
            elif not self.has_in_full(row):
                yield self._placement(part, row)

    def _placement(self, part: Unread, row: DamagedRow) -> Unread:
        """Return a row about a resource, a group or a node, with what its lost part can change."""
        if part.decides or (row.may_be_new_resource and self.of_any_resource != ALL_KINDS):
            return replace(part, decides=True, effect=Effect.CHECKPOINTS)
        # What no other file shows is already treated as unknown.
        is_disputed = bool(self._rows[row.shows])
        if row.name:
            is_disputed = bool(self._index(row.shows, of_names=True).fitting([row.name]))
        matters = self.relies_on_design or (is_disputed and row.shows != "name")
        return replace(part, decides=matters, effect=Effect.PLACEMENT if matters else part.effect)

    def has_in_full(self, row: DamagedRow) -> bool:
        """Return whether enough full rows agree with a damaged one."""
        if not row.cells:
            return True
        # Many rows can be cut to the same cells.
        left = row.shows, row.name, row.cells
        if left not in self._matches:
            self._matches[left] = self._count_matches(row)
        return self._matches[left] >= row.occurrence

    def _count_matches(self, row: DamagedRow) -> int:
        fitting = self._index(row.shows).fitting(row.cells)
        if named := self._rows[row.shows].get(fold(row.name)):
            fitting &= named
        # Files can give one resource or group with different columns.
        return len({full if row.shows == "checkpoint" else full[0] for full in fitting})

    def _index(self, shows: Shown, *, of_names: bool = False) -> RowIndex:
        """Return the index of the full rows of one kind, or of only their names."""
        if (shows, of_names) not in self._indexes:
            by_name = self._rows[shows]
            names = [(name,) for name in by_name]
            rows = [*named for named in by_name.values()]
            self._indexes[shows, of_names] = RowIndex(names if of_names else rows)
        return self._indexes[shows, of_names]


def _full_rows(facts: Facts) -> Iterator[tuple[Shown, FullRow]]:
    """Yield what the facts of a file would print, by column."""
    owners = [(row.name, row.nodes) for row in facts.owner_lists if row.nodes]
    for resource in facts.resources:
        listed: list[Checkpoint] = [*resource.registry_checkpoints, *resource.crypto_checkpoints]
        for checkpoint in listed:
            yield "checkpoint", (resource.name, *columns_of(checkpoint))
        if resource.group:
            yield "group", (resource.name, resource.group, resource.type or "")
        owners += [(resource.name, resource.possible_owners)] if resource.possible_owners else []
    yield from (("owners", (name, f"{{{', '.join(nodes)}}}")) for name, nodes in owners)
    yield from (("owner", (group.name, group.owner)) for group in facts.groups if group.owner)
    names = *(facts.nodes or ()), *(resource.name for resource in facts.resources)
    yield from (("name", (name,)) for name in names)
