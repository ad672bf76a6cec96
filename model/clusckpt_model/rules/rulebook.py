"""The rulebook: the clauses that the model uses under one reading.

The model calls these clauses only through its rulebook. Replacing one clause therefore gives a
model with exactly one bug, which is how the gallery plants bugs.
"""

from dataclasses import dataclass, fields, replace
from functools import cache, cached_property

from clusckpt_model.key_filters import merge_excluded, replicated_part
from clusckpt_model.names import Folded, FoldedPath
from clusckpt_model.registry import EMPTY_KEY, RegistryKey
from clusckpt_model.rules.capture import ChangeHandler
from clusckpt_model.rules.choices import (
    select_backup,
    select_capture,
    select_comparison,
    select_deletion,
    select_pending_change,
    select_recapture,
    select_required_restores,
)
from clusckpt_model.rules.clause import Transition
from clusckpt_model.rules.removal import BackUp, Comparison, Deletion
from clusckpt_model.rules.restore import (
    Replacement,
    RequiredRestores,
    Restoration,
    RestoreClauses,
    Target,
    apply_restore,
    owner_node,
    replace_tree,
)
from clusckpt_model.state import Checkpoint, ClusterState, Copy
from clusckpt_spec.readings import KB174070, MS_CMRP, MSCS_PAGE, WINDOWS_OBSERVED, Reading


@dataclass(frozen=True)
class Rulebook:
    """The replaceable clauses of the model. Use `rulebook` to create one for a reading.

    Attributes:
        reading: the choice for each ambiguity.
        capture: handles a change made while a resource is online.
        between: handles a change made while a resource is coming online or going offline.
        restores: lists the checkpoints that are restored when a resource comes online.
        waits: lists the checkpoints that must be restored before the resource is online.
        deletion: deletes a resource.
        backup: creates a backup.
        comparison: normalizes checkpoint names for comparison.
        recapture: handles a change made by another resource's restore; None means `capture`.
        restoration: restores one checkpoint.
        replacement: computes a restored tree from the local tree and the stored copy.
        target: selects the node on which a restore happens.
        of_product: also allows behaviour that no document forbids, for checking real
            implementations. For example, they may capture at any time while a resource is online,
            or leave an unmonitored key container unsaved.
        captures_any_time: allows the first of those freedoms alone.
        harmless_captures: allows two captures for an online resource, which lose nothing: that of
            a registry root without a copy, and a logged one of a tree that equals its copy.
        may_skip_early_restores: makes each restore at a move (A30) and each eager replication
            (A31) optional, as an open choice is. A shared tree is still always replicated. See
            also `spares_running_instances`.

    >>> from dataclasses import replace
    >>> MSCS_PAGE_RULES, replace(MSCS_PAGE_RULES, of_product=True)
    (<Rulebook mscs-page>, <Rulebook mscs-page, of_product=True>)
    """

    reading: Reading
    capture: ChangeHandler
    between: ChangeHandler
    restores: RequiredRestores
    waits: RequiredRestores
    deletion: Deletion
    backup: BackUp
    comparison: Comparison
    recapture: ChangeHandler | None = None
    restoration: Restoration = apply_restore
    replacement: Replacement = replace_tree
    target: Target = owner_node
    of_product: bool = False
    captures_any_time: bool = False
    may_skip_early_restores: bool = False
    harmless_captures: bool = False

    def __repr__(self) -> str:
        """Return the reading, and the clauses that differ from those of `rulebook`."""
        standard = rulebook(self.reading)
        parts = [repr(self.reading).removeprefix("<Reading ").removesuffix(">")]
        for field in fields(Rulebook):
            clause = getattr(self, field.name)
            if clause != getattr(standard, field.name):
                parts.append(f"{field.name}={_name_of(clause)}")
        return f"<Rulebook {', '.join(parts)}>"

    def names(self, text: str, checkpoint: Checkpoint) -> bool:
        """Return whether a string names a checkpoint, using the reading's comparison (A9)."""
        return self.comparison(text) == self.comparison(checkpoint.given)

    @property
    def delays_captures(self) -> bool:
        """Whether a capture is separate from the change that causes it (A1)."""
        return not self.reading.captures_immediately

    @property
    def saves_at_offline(self) -> bool:
        """Whether an orderly offline saves every checkpoint (A2)."""
        return self.reading.saves_at_offline

    @property
    def saves_in_between(self) -> bool:
        """Whether checkpoints are saved one at a time while the resource goes offline (A2, A3)."""
        return self.saves_at_offline and self.reading.may_capture_pending_changes

    @property
    def severs_deleted_roots(self) -> bool:
        """Whether a root that is deleted and recreated while online may go unmonitored (A45)."""
        return not self.reading.monitors_recreated_root

    @property
    def first_copy_at_online(self) -> bool:
        """Whether a checkpoint not captured when added is captured on coming online (A4, A5)."""
        if self.reading.captures_at_add:
            return self.reading.offline_add_captures_nothing
        return self.reading.captures_at_first_online

    @property
    def survives_failures(self) -> bool:
        """Whether a resource comes online although a restore failed (A25)."""
        return self.reading.failed_restore_is_survived

    @property
    def spreads_copies(self) -> bool:
        """Whether a captured tree is also written to the other nodes (A31, live replication)."""
        live = self.reading.product.restore_when == "continuous"
        return live or self.reading.replicates_eagerly

    @property
    def spares_running_instances(self) -> bool:
        """Whether no copy is sent to a node where a resource with an overlapping root is online.

        No source forbids a standby copy (A31). But one that overwrites a running instance loses
        data, so only a reading that chooses A31 itself allows that.
        """
        return self.may_skip_early_restores and self.reading.product.restore_when != "continuous"

    @property
    def restores_at_move(self) -> bool:
        """Whether a move restores on the new owner even if the resource stays offline (A30)."""
        return self.reading.restores_at_move

    @property
    def keeps_removed_copies(self) -> bool:
        """Whether a removed checkpoint's stored copy remains until the resource stops (A33)."""
        return self.reading.keeps_copy_until_offline

    @property
    def remembers_node(self) -> bool:
        """Whether the restore is skipped on the node where the resource last went offline."""
        return not self.reading.product.restore_same_node

    @property
    def leaves_keys_out(self) -> bool:
        """Whether the product replicates only a part of a tree (ExcludeKeys, IgnoreSubKeys)."""
        product = self.reading.product
        return bool(product.exclude_keys or product.ignore_subkeys)

    @cached_property
    def has_side_effects(self) -> bool:
        """Whether `steps.side_effects` has anything to do under this reading."""
        elsewhere = self.spreads_copies or self.restores_at_move
        return elsewhere or self.remembers_node or self.leaves_keys_out

    @cached_property
    def restoring(self) -> RestoreClauses:
        """The clauses that a restore uses."""
        recapture = self.capture if self.recapture is None else self.recapture
        return RestoreClauses(self.replacement, self.target, self.between, recapture)

    def restore(self, so_far: Transition, resource: Folded, checkpoint: Checkpoint) -> Transition:
        """Continue a transition with the restore of one checkpoint."""
        by = self.restoring
        if self.leaves_keys_out:
            by = replace(by, replacement=self.replacing(so_far.state, resource, checkpoint))
        return self.restoration(so_far, resource, checkpoint, by)

    def replicated(self, state: ClusterState, resource: Folded, checkpoint: Checkpoint) -> Copy:
        """Return the stored copy of a checkpoint without the keys that the product excludes."""
        copy = state.copies[resource, checkpoint.name]
        if not isinstance(copy, RegistryKey):
            return copy
        roots = _roots(state, resource)
        return replicated_part(copy, checkpoint.folded_root, roots, self.reading.product)

    def replacing(
        self, state: ClusterState, resource: Folded, checkpoint: Checkpoint
    ) -> Replacement:
        """Return the `replacement` clause for a checkpoint, adapted to keep excluded keys."""
        if not self.leaves_keys_out:
            return self.replacement
        roots = _roots(state, resource)
        product = self.reading.product

        def replacement(local: RegistryKey | None, copy: RegistryKey) -> RegistryKey:
            tree = self.replacement(local, copy)
            return merge_excluded(tree, local or EMPTY_KEY, checkpoint.folded_root, roots, product)

        return replacement


def _roots(state: ClusterState, resource: Folded) -> list[FoldedPath]:
    entries = state.resources[resource].checkpoints.values()
    return [entry.folded_root for entry in entries if entry.root]


def _name_of(clause: object) -> str:
    function = getattr(clause, "func", clause)  # of a partial
    return getattr(function, "__name__", None) or repr(function)


@cache
def rulebook(reading: Reading) -> Rulebook:
    """Return the rulebook for a reading.

    >>> from clusckpt_spec.readings import MSCS_PAGE, KB174070
    >>> rulebook(MSCS_PAGE).saves_at_offline, rulebook(KB174070).saves_at_offline
    (False, True)
    """
    recaptured = reading.restore_triggers_capture
    return Rulebook(
        reading,
        capture=select_capture(reading),
        between=select_pending_change(reading),
        restores=select_required_restores(reading),
        waits=select_required_restores(reading),
        deletion=select_deletion(reading),
        backup=select_backup(reading),
        comparison=select_comparison(reading),
        recapture=None if recaptured else select_recapture(reading),
    )


MSCS_PAGE_RULES = rulebook(MSCS_PAGE)
KB174070_RULES = rulebook(KB174070)
MS_CMRP_RULES = rulebook(MS_CMRP)
WINDOWS_OBSERVED_RULES = rulebook(WINDOWS_OBSERVED)
