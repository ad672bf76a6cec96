"""Decide what is at fault for a wrong key: the registry itself, the capture or the restore.

The registry is at fault if no restore can have produced the key. Only the stored copy distinguishes
the capture from the restore, so both rules are reported if it was not observed. The capture is
reported first if the restore evidently took place: the node has data that it did not have before.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from clusckpt.oracle.common.calls import is_online_trigger, resource_of
from clusckpt.oracle.common.candidates import Candidate, can_affect, changes_at
from clusckpt.oracle.verdict import Mismatch, OtherRule
from clusckpt_model.names import Folded, FoldedPath, fold, lies_under, overlap
from clusckpt_model.registry import RegistryKey, find, key_path, observed_matches
from clusckpt_model.rules import Part
from clusckpt_model.state import Checkpoint
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Observation, ObservedKey, TraceLine
from clusckpt_spec.register import RuleID

CAPTURE_RULES: Final = (RuleID.CAPTURE_ONLINE, RuleID.KB_SAVE_AT_OFFLINE, RuleID.KB_CAPTURE_AT_ADD)
_RESTORE: Final = RuleID.RESTORE_BEFORE_ONLINE


Blame = tuple[RuleID, OtherRule | None]
"""The rule to report, and another one that could be violated instead."""


def blame_for_key_status(candidates: Iterable[Candidate], event: events.KeyEvent) -> Blame:
    """Return the rules for a registry call's wrong status, which can show a wrong restore."""
    if isinstance(event, events.RegSetValueEx | events.RegCreateKeyEx | events.RegCloseKey) or not (
        any(_has_started(entry, name) for entry in candidates for name in entry.state.resources)
    ):
        return RuleID.LOCAL_REGISTRY, None
    decisive = f'{event.key} on {event.node} and its stored copy ("stored") after each start'
    return _RESTORE, OtherRule(RuleID.CAPTURE_ONLINE, decisive)


def restore_behind_copy(
    before: Iterable[Candidate], after: Candidate, wrong: Sequence[Mismatch], line: TraceLine
) -> OtherRule | None:
    """Return the restore as a second cause of a wrong copy on the line of a move or failover.

    A wrong restore on the new owner that is captured at once looks the same as a wrong capture on
    the old one. Only a correct tree on the new owner rules it out.
    """
    name = next(mismatch.subject for mismatch in wrong if mismatch.part is Part.COPY)
    resource = after.state.resources.get(name)
    if resource is None or resource.state is not ResourceState.ONLINE:
        return None
    owner = after.state.owner_of(name)
    seen = line.observed or Observation()
    has_moved = any(
        name in old.state.resources and old.state.owner_of(name) != owner for old in before
    )
    is_tree_right = owner in map(fold, seen.registry) and not any(
        (mismatch.part, mismatch.subject) == (Part.REGISTRY, owner) for mismatch in wrong
    )
    decisive = f"the stored copy after {resource.name} has stopped and before it starts again"
    return OtherRule(_RESTORE, decisive) if has_moved and not is_tree_right else None


def _has_started(candidate: Candidate, name: Folded) -> bool:
    return candidate.state.resources[name].state is not ResourceState.OFFLINE or any(
        rule is not RuleID.DELETED_WITH_RESOURCE  # the rule of its creation
        for rule in changes_at(candidate.provenance, Part.STATE, name, None)
    )


class WrongKey:
    """The evidence about one key of a node's registry that differs from the nearest candidate."""

    def __init__(
        self, before: Iterable[Candidate], after: Candidate, mismatch: Mismatch, line: TraceLine
    ) -> None:
        """`before` has the states that were possible before the line."""
        self._before = list(before)
        self._after = after
        self._event = line.event
        self._seen = line.observed or Observation()
        self._what = mismatch.what
        self._node = mismatch.subject
        self._path = key_path(mismatch.place[-1])
        self._wrong = mismatch.seen
        self._expected = mismatch.expected
        self._changes = changes_at(after.provenance, Part.REGISTRY, self._node, self._path)
        self._checkpoints = [
            (name, entry)
            for name, resource in after.state.resources.items()
            for entry in resource.checkpoints.values()
            if entry.root and overlap(entry.folded_root, self._path)
        ]

    def blame(self, *, was_right: bool) -> Blame:
        """Return the rules to report. `was_right` is whether the previous line showed the key.

        The last thing that should have set the key is the first suspect. If N1 writes 5 and reads 1
        at once, that is the registry. If the resource moves first and N2 reads its own old value,
        it is the restore. A key that was right on the line before cannot hide an earlier restore.
        """
        has_started = _RESTORE in self._changes or any(
            _has_started(self._after, name) for name, _ in self._checkpoints
        )
        may_hide_restore = has_started and not was_right
        if self._is_written_by_event():
            # A late restore would bring the previous value back.
            return self._registry(or_restore=may_hide_restore and self._was_there())
        if self._changes[-1:] == [_RESTORE] and (self._is_restored_now() or not was_right):
            return self._after_restore()
        if is_online_trigger(self._event) and (was_right or not self._changes):
            return _RESTORE, None
        if was_right or not self._changes:
            # No restore is due here, but data that exists elsewhere shows one.
            is_restored = (has_started and self._is_stored()) or any(self._nodes_with_wrong_data())
            return (_RESTORE, None) if is_restored else self._registry(or_restore=may_hide_restore)
        if has_started and (self._may_come_from_restore() or self._completes_a_start()):
            rule, other = self._after_restore()
            return rule, other or OtherRule(RuleID.LOCAL_REGISTRY, self._after_each_change())
        return self._registry(or_restore=has_started)

    def _completes_a_start(self) -> bool:
        """Return whether the line ends a start in which the key was restored, and then written."""
        name = resource_of(self._event)
        states = (old.state.resources.get(name) for old in self._before)
        was_pending = any(
            resource and resource.state is ResourceState.ONLINE_PENDING for resource in states
        )
        return was_pending and is_online_trigger(self._event) and _RESTORE in self._changes

    def _registry(self, *, or_restore: bool) -> Blame:
        other = OtherRule(_RESTORE, self._after_each_change()) if or_restore else None
        return RuleID.LOCAL_REGISTRY, other

    def _after_each_change(self) -> str:
        return f"{self._what} right after each start, and again before and after each write"

    def _is_written_by_event(self) -> bool:
        """Return whether the line's own write determines some of the wrong data."""
        event = self._event
        if not isinstance(event, events.RegistryWrite) or fold(event.node) != self._node:
            return False
        written = key_path(event.key, event.view, self._after.state.platform)
        if isinstance(event, events.RegDeleteTree):
            return lies_under(written, self._path)
        if self._wrong is None:
            return not isinstance(event, events.RegDeleteValue) and lies_under(self._path, written)
        is_named = isinstance(event, events.RegSetValueEx | events.RegDeleteValue) and (
            fold(event.name) in map(fold, self._wrong)
        )
        return is_named and written == self._path

    def _key(self, candidate: Candidate, node: Folded, path: FoldedPath) -> RegistryKey | None:
        return find(candidate.state.nodes[node].registry, path)

    def _had(self, path: FoldedPath, values: ObservedKey) -> bool:
        """Return whether the node may have had some data before the line."""
        return any(
            observed_matches(self._key(candidate, self._node, path), values)
            for candidate in self._before
        )

    def _was_there(self) -> bool:
        return self._had(self._path, self._wrong)

    def _is_restored_now(self) -> bool:
        return any(
            moment > self._after.began and rule is _RESTORE and can_affect(where, self._path)
            for moment, where, rule in self._after.provenance.rules(Part.REGISTRY, self._node)
        )

    def _other_keys(self) -> Iterator[tuple[Folded, RegistryKey | None]]:
        for node in self._after.state.nodes:
            if node != self._node:
                yield node, self._key(self._after, node, self._path)

    def _nodes_with_wrong_data(self) -> Iterator[Folded]:
        """Yield the other nodes from which the wrong data can have been copied."""
        for node, key in self._other_keys():
            if key is not None and observed_matches(key, self._wrong):
                yield node

    def _is_stored(self) -> bool:
        """Return whether a stored copy has the wrong data."""
        return any(
            isinstance(copy := self._after.state.copies.get((name, entry.name)), RegistryKey)
            and lies_under(entry.folded_root, self._path)
            and observed_matches(find(copy, self._path[len(entry.root) :]), self._wrong)
            for name, entry in self._checkpoints
        )

    def _may_come_from_restore(self) -> bool:
        """Return whether the expected data may be older than the writes since the last restore."""
        return _RESTORE in self._changes[1:] or any(
            not self._differences(key) for _, key in self._other_keys()
        )

    def _differences(self, key: RegistryKey | None) -> bool:
        """Return whether a key differs from the expected one where the observation does."""
        if key is None or self._expected is None:
            return (key is None) != (self._expected is None)
        names = map(fold, self._wrong or ())
        return any(key.values.get(name) != self._expected.values.get(name) for name in names)

    def _after_restore(self) -> Blame:
        """Return the rules for a key whose data should come from a restore, on this line or before.

        If the line shows the stored copy, only the restore is left. Otherwise whatever last stored
        that copy is a suspect too. It comes first if the node visibly got new data on this line.

        For example, N1 writes 5 over 1, and the resource moves to N2, which had 2. A 2 there blames
        the restore first. A 1 blames the capture first, because it can only have come from the
        stored copy.
        """
        if self._keeps_offline_change():
            return RuleID.OFFLINE_OVERWRITTEN, None
        shown = {
            (fold(name), fold(root)) for name, roots in self._seen.stored.items() for root in roots
        }
        unseen = [
            (moment, rule, name, entry)
            for name, entry in self._checkpoints
            if self._after.state.owner_of(name) == self._node
            if lies_under(entry.folded_root, self._path) and (name, fold(entry.given)) not in shown
            for moment, where, rule in self._after.provenance.rules(Part.COPY, name)
            if where == entry.name and rule in CAPTURE_RULES
        ]
        if not unseen:
            return _RESTORE, None
        # Of several instances that share the key, the one that starts here has restored it last.
        starts = resource_of(self._event)
        _, capture, name, entry = max(unseen, key=lambda found: (found[2] == starts, found[0]))
        # If the key changed while online, the save only had to make up for a missed capture.
        if capture is RuleID.KB_SAVE_AT_OFFLINE and self._has_changed_online(entry):
            capture = RuleID.CAPTURE_ONLINE
        resource = self._after.state.resources[name].name
        copy = f'the stored copy of {entry.given} of {resource} ("stored")'
        if self._is_restored_now() and self._has_restore_worked(entry):
            return capture, OtherRule(_RESTORE, copy)
        return _RESTORE, OtherRule(capture, copy)

    def _keeps_offline_change(self) -> bool:
        """Return whether the wrong data is what a node had after a change while offline."""
        if self._changes[-2:] == [RuleID.OFFLINE_OVERWRITTEN, _RESTORE] and (
            self._was_there() or not self._is_restored_now()
        ):
            return True
        return any(
            self._changes_on(node, self._path)[-1:] == [RuleID.OFFLINE_OVERWRITTEN]
            for node in self._nodes_with_wrong_data()
        )

    def _changes_on(self, node: Folded, path: FoldedPath) -> Sequence[RuleID]:
        return changes_at(self._after.provenance, Part.REGISTRY, node, path)

    def _has_changed_online(self, entry: Checkpoint) -> bool:
        return any(
            RuleID.CAPTURE_ONLINE in self._changes_on(node, entry.folded_root)
            for node in self._after.state.nodes
        )

    def _has_restore_worked(self, entry: Checkpoint) -> bool:
        """Return whether the node shows some data that it did not have before the line."""
        return any(
            not self._had(path, values)
            for node, tree in self._seen.registry.items()
            if fold(node) == self._node
            for key, values in tree.items()
            if lies_under(entry.folded_root, path := key_path(key))
        )
