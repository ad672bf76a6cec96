"""Decide which rows that PowerShell has cut, or a paste has damaged, prevent a pass.

Only other output of the cluster can make up for such a row. A design cannot: the lost part may be
exactly what contradicts it.
"""

from collections import defaultdict
from collections.abc import Collection, Iterator
from dataclasses import replace

from clusckpt.importers.checkpoint_list import Checkpoint, could_show
from clusckpt.importers.effects import Effect
from clusckpt.importers.facts import NO_KINDS, Facts, Kinds, ResourceFacts, Unread
from clusckpt_model.names import Folded, fold


class ClusterOutput:
    """What the cluster itself has reported in the files of a review.

    `relies_on_design` is true if only a design gives the group or the owners of some resource.
    """

    def __init__(self, files: Collection[Facts]) -> None:
        """Collect the facts of the files that are neither designs nor scripts."""
        outputs = [facts for facts in files if not (facts.is_design or facts.changes)]
        resources = [resource for facts in outputs for resource in facts.resources]
        self._whole = NO_KINDS.union(*(facts.whole for facts in outputs))
        self._by_name: dict[Folded, list[ResourceFacts]] = defaultdict(list)
        for resource in resources:
            self._by_name[fold(resource.name)].append(resource)
        has_owners = {fold(r.name) for r in resources if r.possible_owners}
        has_owners |= {fold(row.name) for f in outputs for row in f.owner_lists if row.nodes}
        confirmed = has_owners & {fold(r.name) for r in resources if r.group}
        designed = {fold(r.name) for facts in files if facts.is_design for r in facts.resources}
        self.relies_on_design = not designed <= confirmed

    def open_parts(self, facts: Facts) -> Iterator[Unread]:
        """Yield the unreadable parts of a file, except for rows that other output has in full."""
        for part in facts.unread:
            if part.effect is Effect.PLACEMENT and not part.decides:
                # Without a design, what the row would have shown is already treated as unknown.
                effect = part.effect if self.relies_on_design else Effect.CHECKPOINTS
                yield replace(part, decides=self.relies_on_design, effect=effect)
            elif not (part.kinds and self._has_in_full(part)):
                yield part

    def _has_in_full(self, row: Unread) -> bool:
        """Return whether a complete list has a checkpoint of which this could be the row."""
        own = self._by_name.get(fold(row.resource), []) if row.resource else []
        whole: Kinds = self._whole.union(*(resource.whole for resource in own))
        candidates = own if row.resource else [r for rs in self._by_name.values() for r in rs]
        # Several files may list the same checkpoint, in any letter case.
        fitting = {
            (fold(resource.name), fold(str(checkpoint)))
            for resource in candidates
            for checkpoint in _checkpoints(resource)
            if could_show(row.cells, resource.name, checkpoint)
        }
        return row.kinds <= whole and (not row.cells or len(fitting) >= row.occurrence)


def _checkpoints(resource: ResourceFacts) -> tuple[Checkpoint, ...]:
    return (*resource.registry_checkpoints, *resource.crypto_checkpoints)
