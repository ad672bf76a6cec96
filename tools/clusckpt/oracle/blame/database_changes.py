"""Find the backups, database restores and deletions that can explain a violation.

Such a call changes only the cluster database, so its fault often shows much later. After `backup,
a = 2, restore the backup, online`, a node that still has a = 2 may have skipped the restore of its
tree. But the backup may also have left the stored copy out. The call stays a possible cause until a
line shows that the stored copy has survived it.
"""

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import NamedTuple

from clusckpt.oracle.blame import wording
from clusckpt.oracle.blame.outdated_copies import Fields
from clusckpt.oracle.blame.seen_trees import CheckpointHistory, SeenTrees, stored_slots, under_root
from clusckpt.oracle.blame.shown_copies import ShownCopies
from clusckpt.oracle.blame.slots import Slots, container_root, data_at, matches, node_slots
from clusckpt.oracle.common.calls import call_failed, input_text, resource_of
from clusckpt.oracle.verdict import PossibleCause
from clusckpt_model.backups import backup_id
from clusckpt_model.names import Folded, FoldedPath, fold, fold_path, lies_under
from clusckpt_model.registry import RegistryKey, canonical
from clusckpt_spec.api.control_codes import ControlCode, control_code
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Observation, TraceLine

_Lists = dict[Folded, frozenset[FoldedPath]]
"""The roots and containers of each resource that exists."""


class Suspect(NamedTuple):
    """A possible cause, with the lines that its words name."""

    cause: PossibleCause
    fields: Fields


class _Change(NamedTuple):
    """A call that changed the database: the causes for its kind, and the lines that they name."""

    words: wording.DatabaseFaults
    fields: Fields


class _Backup(NamedTuple):
    line: TraceLine
    lists: _Lists
    stored: dict[CheckpointHistory, Slots]
    doubts: dict[CheckpointHistory, dict[object, _SuspectChange]]


@dataclass
class _SuspectChange:
    """A change that may have harmed a stored copy, that copy, and what was seen of it since."""

    change: _Change
    copy: RegistryKey
    shown: Slots = field(default_factory=dict)

    def is_cleared(self, history: CheckpointHistory, wrong: Slots) -> bool:
        """Return whether the copy was there, and each wrong place was right or has changed."""
        latest = history.versions[-1].tree
        return bool(self.shown) and all(
            slot in self.shown or data_at(self.copy, slot) != data_at(latest, slot)
            for slot in wrong
        )


class DatabaseChanges:
    """The changes so far, beside the `trees`. Call `apply` and then `accept` for each line."""

    def __init__(self, trees: SeenTrees, resources: list[Folded]) -> None:
        """Start with the checkpoints and the resources of a header."""
        self.trees = trees
        self.shown = ShownCopies()
        self._lists: _Lists = dict.fromkeys(resources, frozenset())
        for history in trees.histories:
            if history.is_listed:
                self._lists[history.resource] |= {history.root}
        self._backups: dict[Folded, _Backup] = {}
        self._removed: dict[FoldedPath, dict[object, _Change]] = defaultdict(dict)
        self._latest: _Change | None = None
        self._by_resource: dict[Folded, _Change] = {}
        # For each checkpoint, the removals on other resources since a list last showed it.
        self._since_listed: dict[CheckpointHistory, dict[object, _Change]] = defaultdict(dict)
        self._doubts: dict[CheckpointHistory, dict[object, _SuspectChange]] = defaultdict(dict)
        self._stored: dict[CheckpointHistory, Slots] = {}
        self._backed_up: dict[CheckpointHistory, Slots] = {}

    def apply(self, line: TraceLine) -> None:
        """Apply the event of a line."""
        self.trees.apply(line)
        event = line.event
        if event.traits.is_write or call_failed(line):
            return
        name = resource_of(event)
        if isinstance(event, events.BackupClusterDatabase):
            doubts = {history: dict(own) for history, own in self._doubts.items()}
            backup = _Backup(line, dict(self._lists), dict(self._stored), doubts)
            self._backups[backup_id(event.path)] = backup
        elif isinstance(event, events.RestoreClusterDatabase):
            if restored := self._backups.get(backup_id(event.path)):
                self._restore(line, restored)
        elif isinstance(event, events.CreateClusterResource):
            self._lists.setdefault(name, frozenset())
        elif isinstance(event, events.DeleteClusterResource):
            change = _Change(wording.OF_DELETION, {"deleted": event.resource, "deletion": line})
            self._by_resource[name] = change
            self._change(change, {r: roots for r, roots in self._lists.items() if r != name})
            self._doubt_other_lists(change, name)
            self._doubt(change, self.trees.histories)
        elif isinstance(event, events.ClusterResourceControl) and name in self._lists:
            self._control(line, event, name)

    def _restore(self, line: TraceLine, backup: _Backup) -> None:
        """Doubts about a copy come back with it. A deletion may also have reached the backup."""
        change = _Change(wording.OF_BACKUP, {"backup": backup.line, "restore": line})
        for history in self.trees.histories:
            self._doubts[history] = dict(backup.doubts.get(history, {}))
            if history.resource not in self._lists and history.resource in self._by_resource:
                self._doubt(self._by_resource[history.resource], [history])
        self._by_resource |= dict.fromkeys((*self._lists, *backup.lists), change)
        self._backed_up = backup.stored
        self._change(change, dict(backup.lists))
        self._doubt(change, self.trees.histories)

    def _control(self, line: TraceLine, event: events.ClusterResourceControl, name: Folded) -> None:
        code = control_code(event.code).name
        given = input_text(event) or ""
        if "REGISTRY" in code:
            change = _Change(wording.OF_ROOT_REMOVAL, {"root removal": line})
            path = tuple(given.split("\\"))  # Some readings accept a malformed one.
            root = fold_path(canonical(path))
            alternate = fold_path(canonical(path, "32"))
        else:
            change = _Change(wording.OF_CONTAINER_REMOVAL, {"container removal": line})
            root = alternate = container_root(given)
        if code.startswith("ADD"):
            self._lists[name] |= {alternate if code.endswith("32BIT") else root}
        elif code.startswith("DELETE"):
            self._change(change, self._lists | {name: self._lists[name] - {root, alternate}})
            self._doubt_other_lists(change, name)
            related = (h for h in self.trees.histories if h.resource == name or h.root == root)
            self._doubt(change, related)

    def _change(self, change: _Change, lists: _Lists) -> None:
        for name, roots in self._lists.items():
            for root in sorted(roots.difference(lists.get(name, ()))):
                self._removed[root][change.words] = change
        self._lists = lists
        self._latest = change

    def _doubt(self, change: _Change, histories: Iterable[CheckpointHistory]) -> None:
        for history in histories:
            if history.is_listed:
                self._doubts[history][change.words] = _SuspectChange(
                    change, history.versions[-1].tree
                )
            else:
                self._doubts.pop(history, None)

    def _doubt_other_lists(self, change: _Change, resource: Folded) -> None:
        for history in self.trees.histories:
            if not history.is_listed:
                self._since_listed.pop(history, None)
            elif history.resource != resource:
                self._since_listed[history][change.words] = change

    def accept(self, line: TraceLine) -> None:
        """Take what a correct line observes as evidence that earlier changes did no harm."""
        self.trees.accept(line)
        if seen := line.observed:
            self._accept_lists(line, seen)
            self._accept_copies(line, seen)

    def _accept_lists(self, line: TraceLine, seen: Observation) -> None:
        """Forget the removals that a checkpoint has survived.

        After `delete B, list the checkpoints of A`, that deletion cannot be why a later list of A
        is too short.
        """
        if not seen.checkpoints:
            return
        for history in [*self._since_listed]:
            if _observed_list(line, history) is not None:
                del self._since_listed[history]

    def _accept_copies(self, line: TraceLine, seen: Observation) -> None:
        """Record the data that a line shows to be in a stored copy, for `is_cleared`.

        After `a = 1, backup, restore the backup`, the copy is in doubt. A line adds a = 1 to what
        is `shown` if it reads the copy, or if a start has just replaced another value with it.
        """
        if seen.stored:
            for history in self.trees.histories:
                if stored := stored_slots(seen, history):
                    self._stored[history] = stored  # for `was_right_at_backup`
                    self.shown.accept(line, history, stored)
        for history, doubts in self._doubts.items():
            for doubt in doubts.values():
                doubt.shown |= stored_slots(seen, history) or restored_slots(history, line, seen)

    def behind_copy(
        self, history: CheckpointHistory, wrong: Slots, *, may_be_missing: bool
    ) -> list[Suspect]:
        """Return the changes that can have made the stored copy of a checkpoint wrong.

        A backup can give it any data. Deleting something else can only have removed it.
        """
        suspects = [
            Suspect(doubt.change.words.harmed, doubt.change.fields)
            for doubt in self._doubts[history].values()
            if may_be_missing or doubt.change.words is wording.OF_BACKUP
            if not doubt.is_cleared(history, wrong)
        ]
        # A checkpoint that was added again can have the copy from before its removal.
        versions = [*history.versions]
        added = max((n for n, version in enumerate(versions) if version.kind == "add"), default=0)
        if any(matches(version.tree, wrong) for version in versions[:added]):
            suspects = _joined(suspects, self.removals_of(wrong))
        return sorted(suspects, key=lambda suspect: suspect.cause != wording.OF_BACKUP.harmed)

    def was_right_at_backup(self, history: CheckpointHistory, wrong: Slots) -> bool:
        """Return whether the copy was seen before its backup, and no capture was due since."""
        stored = self._backed_up.get(history, {})
        changes = (v for v in reversed(history.versions) if v.kind not in {"start", "wait"})
        last = next(changes, None)
        is_shown = bool(wrong) and wrong.keys() <= stored.keys()
        return bool(last and last.kind == "backup" and is_shown and matches(last.tree, stored))

    def removals_of(self, wrong: Slots) -> list[Suspect]:
        """Return the last change of each kind that removed a checkpoint of some data."""
        changes: dict[object, _Change] = {}
        for root, removals in self._removed.items():
            if any(lies_under(root, path) for path, _ in wrong):
                changes |= removals
        return [Suspect(change.words.kept, change.fields) for change in changes.values()]

    def side_effect(self, line: TraceLine) -> list[Suspect]:
        """Return the line's own call, if it is a deletion, as a cause of a node's wrong data."""
        change = self._latest
        if change and change.words.touched and line in change.fields.values():
            return [Suspect(change.words.touched, change.fields)]
        return []

    def behind_entry(self, resource: Folded) -> list[Suspect]:
        """Return the last restore or deletion that decided a resource's entry in the database."""
        change = self._by_resource.get(resource)
        return [Suspect(change.words.entry, change.fields)] if change else []

    def behind_list(self, resource: Folded, line: TraceLine) -> list[Suspect]:
        """Like `behind_entry`. If the line's list is too short, other removals come first."""
        changes: dict[object, _Change] = {}
        for history, since in self._since_listed.items():
            listed = _observed_list(line, history) if history.resource == resource else None
            if listed is not None and fold(history.entry.given) not in listed:
                changes |= since
        removals = [
            Suspect(change.words.other_entry, change.fields)
            for change in changes.values()
            if change.words.other_entry
        ]
        return _joined(removals, self.behind_entry(resource))


def _joined(first: list[Suspect], more: list[Suspect]) -> list[Suspect]:
    """Join two lists. A report can name only one call of each kind, so it keeps the first."""
    named = {*suspect.fields for suspect in first}
    return [*first, *(suspect for suspect in more if named.isdisjoint(suspect.fields))]


def _observed_list(line: TraceLine, history: CheckpointHistory) -> set[Folded] | None:
    """Return the list that should have a checkpoint, if a line shows it.

    A line shows the registry checkpoints, unless it is the request for a resource's containers.
    """
    event = line.event
    has_containers = (
        isinstance(event, events.ClusterResourceControl)
        and control_code(event.code) is ControlCode.GET_CRYPTO_CHECKPOINTS
        and resource_of(event) == history.resource
    )
    is_container = not history.entry.root
    if line.observed is None or has_containers != is_container:
        return None
    for resource, listed in line.observed.checkpoints.items():
        if fold(resource) == history.resource:
            return {fold(name) for name in listed}
    return None


def restored_slots(history: CheckpointHistory, line: TraceLine, seen: Observation) -> Slots:
    """Return the data that a line shows right after a start, unless the node had it anyway."""
    if history.restored_on is None:
        return {}
    last = history.versions[-1]
    if last.kind != "observation" or last.line is not line:
        return {}
    slots = under_root(history, node_slots(seen, history.restored_on))
    return {} if matches(history.replaced, slots) else slots
