"""Anonymize a review input: replace names with pseudonyms and hide registry value contents."""

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Final

from msgspec import structs

from clusckpt.design.collisions.corrections import PossibleCollision
from clusckpt.design.coverage.sql_server import PRODUCT_KEY, SETTINGS, instance_key
from clusckpt.design.review.changes import Uncounted
from clusckpt.design.review.inputs import WITHOUT_FILE, ReviewInput, design_of
from clusckpt.design.review.merging import Unreadable
from clusckpt.design.review.real_cluster import DesignFact
from clusckpt.design.review.versions import Versions
from clusckpt.files.pseudonyms import Pseudonyms
from clusckpt.importers.facts import Action, Change, EarlyEdit, NodeRegistry, Sighting
from clusckpt.importers.hives.tree_builder import KeyBuilder, build_tree
from clusckpt.importers.native_formats import facts_of_cluster
from clusckpt_model.names import SEPARATOR, Path, fold, fold_path, join_path, parse_path
from clusckpt_model.registry import ALTERNATE, RegistryKey, Value, canonical
from clusckpt_model.registry.views import CURRENT_CONTROL_SET
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.review import Difference, DifferenceKind, Overwritten, Restore

_NO_CONTENT: Final = frozenset({"no such key", "no such value", "there", "created", "deleted"})


def with_pseudonyms(given: ReviewInput, stand_ins: Pseudonyms) -> ReviewInput:
    """Return the same design and evidence with pseudonyms. File names and texts are left out."""
    hidden = stand_ins.cluster(given.exported())
    facts = facts_of_cluster(hidden)
    hide = _Pseudonyms(stand_ins, given.cluster)
    sightings = tuple(hide.sighting(seen) for each in given.facts for seen in each.sightings)
    edits = tuple(hide.early_edit(edit) for each in given.facts for edit in each.early_edits)
    return replace(
        design_of({WITHOUT_FILE: replace(facts, sightings=sightings, early_edits=edits)}),
        unreadable=tuple(dict.fromkeys(hide.unreadable(p) for p in given.unreadable if p.decides)),
        registries=tuple(map(hide.registry, given.registries)),
        restores=tuple(map(hide.restore, given.restores)),
        if_corrected=tuple(map(hide.doubt, given.if_corrected)),
        hand_written=given.hand_written,
        differences=tuple(map(hide.difference, given.differences)),
        versions=hide.versions(given.versions) if given.versions else None,
        with_reported_owners=frozenset(
            fold(renamed.name)
            for group, renamed in zip(given.cluster.groups, hidden.groups, strict=True)
            if fold(group.name) in given.with_reported_owners
        ),
        omitted_roles=tuple(stand_ins.of("groups", role) for role in given.omitted_roles),
        uncounted=tuple(map(hide.uncounted, given.uncounted)),
        temporary=tuple(
            tuple(stand_ins.of("groups", group) for group in pair) for pair in given.temporary
        ),
        node_of_file={
            hide.file(restore.live): stand_ins.node(given.node_of_file[restore.live])
            for restore in given.restores
            if restore.live in given.node_of_file
        },
    )


class _Pseudonyms:
    """Replaces names with pseudonyms, and contents with numbers that preserve equality."""

    def __init__(self, stand_ins: Pseudonyms, cluster: Cluster) -> None:
        self.stand_ins = stand_ins
        self.design_levels = {
            *fold_path((*PRODUCT_KEY, SETTINGS, ALTERNATE, CURRENT_CONTROL_SET))
        } | {
            fold(level)
            for resource in cluster.resources
            for entry in (*resource.registry_checkpoints, *resource.required_keys)
            for level in parse_path(entry.key)
        }
        self.files: dict[str, str] = {}
        self.numbers: dict[bytes, int] = {}

    def file(self, path: str) -> str:
        return self.files.setdefault(path, f"export {len(self.files) + 1}")

    def unreadable(self, part: Unreadable) -> Unreadable:
        resource = part.resource and self.stand_ins.of("resources", part.resource)
        reason = f"part of the input{resource and f' about {resource}'} could not be read"
        return Unreadable(WITHOUT_FILE, None, "", reason, resource=resource)

    def versions(self, versions: Versions) -> Versions:
        disagreements = (
            structs.replace(self.difference(d), design_file="one listing", output_file="another")
            for d in versions.disagreements
        )
        return replace(
            versions.converted(self.stand_ins.cluster),
            from_design=tuple(map(self._fact, versions.from_design)),
            disagreements=tuple(disagreements),
        )

    def _fact(self, fact: DesignFact) -> DesignFact:
        hide = partial(self.stand_ins.of, "groups" if fact.kind == "owner" else "resources")
        return DesignFact(fact.kind, fact.subject and hide(fact.subject))

    def difference(self, difference: Difference) -> Difference:
        resource = partial(self.stand_ins.of, "resources")
        group = partial(self.stand_ins.of, "groups")
        subjects: dict[str, Callable[[str], str]] = {"preferred owners": group, "nodes": str}
        values: dict[DifferenceKind, Callable[[str], str]] = {
            "registry checkpoint": self.stand_ins.key,
            "crypto checkpoint": self.stand_ins.checkpoint,
            "resource": resource,
            "possible owners": self.stand_ins.node,
            "group": group,
            "type": lambda _: "a hidden type",
            "dependencies": resource,
            "preferred owners": self.stand_ins.node,
            "nodes": self.stand_ins.node,
        }
        hide = values[difference.kind]
        return structs.replace(
            difference,
            subject=subjects.get(difference.kind, resource)(difference.subject),
            design_file="a script" if difference.rests_on_design else WITHOUT_FILE,
            output_file=WITHOUT_FILE if difference.rests_on_design else "the output",
            in_design=tuple(map(hide, difference.in_design)),
            in_output=tuple(map(hide, difference.in_output)),
        )

    def uncounted(self, removal: Uncounted) -> Uncounted:
        resource = removal.change.resource and "a resource"
        change = Change(Action.REMOVE_RESOURCE, resource, line=removal.change.line)
        group = removal.group and fold(self.stand_ins.of("groups", removal.group))
        return Uncounted("a script", change, group, removal.reason)

    def doubt(self, doubt: PossibleCollision) -> PossibleCollision:
        resources, others = (
            tuple(self.stand_ins.of("resources", name) for name in names)
            for names in (doubt.resources, doubt.others)
        )
        key, correction = map(self.stand_ins.key, (doubt.key, doubt.correction))
        return replace(doubt, resources=resources, key=key, correction=correction, others=others)

    def sighting(self, seen: Sighting) -> Sighting:
        return replace(
            seen,
            line=None,
            node=self.stand_ins.node(seen.node),
            resource=self.stand_ins.of("resources", seen.resource),
            about=self.stand_ins.checkpoint(seen.about),
        )

    def early_edit(self, edit: EarlyEdit) -> EarlyEdit:
        return EarlyEdit(
            self.stand_ins.key(edit.key),
            self.stand_ins.of("resources", edit.resource),
            self.stand_ins.of("groups", edit.group),
            edit.recreated,
        )

    def restore(self, restore: Restore) -> Restore:
        changes = tuple(
            Overwritten(
                join_path(self._path(tuple(change.key.split(SEPARATOR)))),
                self.stand_ins.of("values", change.value),
                *(t if t in _NO_CONTENT else "hidden value" for t in (change.now, change.then)),
            )
            for change in restore.changes
        )
        return structs.replace(
            restore,
            resource=self.stand_ins.of("resources", restore.resource),
            key=self.stand_ins.key(restore.key),
            live=self.file(restore.live),
            changes=changes,
        )

    def registry(self, registry: NodeRegistry) -> NodeRegistry:
        return NodeRegistry(
            self.stand_ins.node(registry.node),
            tuple((self._path(key), tree and self._tree(key, tree)) for key, tree in registry.keys),
            tuple(map(self._path, registry.unreadable)),
            hash_run=f"hidden {registry.hash_run}",
            error=registry.error and "the collector reported an error",
        )

    def _path(self, path: Path) -> Path:
        """Hide a key. Subkeys of Microsoft's keys can be named after servers or databases."""
        path = canonical(path)
        instance = instance_key(path)
        levels = self.stand_ins.key(join_path(path)).split(SEPARATOR)
        return tuple(
            level
            if level != name
            or fold(name) in self.design_levels
            or (instance and depth <= len(instance.path))
            else self.stand_ins.of("keys", name)
            for depth, (name, level) in enumerate(zip(path, levels, strict=False), 1)
        )

    def _tree(self, path: Path, tree: RegistryKey) -> RegistryKey:
        top = KeyBuilder("")
        pending = [(path, tree, top)]
        for where, key, copy in pending:
            for _, value in sorted(key.values.items()):
                name = self.stand_ins.of("values", value.name)
                number = self.numbers.setdefault(value.content, len(self.numbers) + 1)
                copy.values[fold(name)] = Value(name, value.type, number.to_bytes(4, "big"))
            for folded in sorted(key.subkeys):
                name, subkey = key.subkeys[folded]
                hidden = KeyBuilder(self._path((*where, name))[-1])
                copy.subkeys[fold(hidden.name)] = hidden
                pending.append(((*where, name), subkey, hidden))
        return build_tree(top)
