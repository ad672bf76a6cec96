"""Combine the options and the files into one incident, and find where they disagree."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import PurePath

from clusckpt.design.plans import key_path
from clusckpt.design.review.inputs.review_input import ReviewInput, design_of
from clusckpt.design.review.inputs.sources import is_output
from clusckpt.explain.diagnosis import Incident
from clusckpt.explain.exports import (
    compare,
    for_comparison,
    keys_with,
    live_keys,
    other_differences,
    stored_copies,
    value_in,
)
from clusckpt.explain.facts import QUESTIONS, Facts, Names, Then
from clusckpt.explain.logs import is_below, read_logs
from clusckpt.explain.nodes import (
    Nodes,
    comparable,
    current_owner,
    from_nodes,
    known_as,
    owner_conflicts,
    right_value,
    with_implied_nodes,
)
from clusckpt.explain.topology import Topology, locate
from clusckpt.importers.facts import Facts as FileFacts
from clusckpt.importers.facts import Sighting, SightingKind
from clusckpt.importers.node_registries import node_of_file
from clusckpt.messages.text import listed, quoted
from clusckpt_model.names import fold, join_path, lies_under, overlap


def read_evidence(
    facts: Facts, names: Names, now: Sequence[tuple[str, str]], files: ReviewInput | None
) -> Incident:
    """Return the incident that options and files describe. `now` has pairs of node and value."""
    evidence = _Evidence(facts, names, files)
    evidence.read_options(now)
    if files:
        evidence.read_owner(files)
        evidence.read_states(files)
        evidence.read_exports(files)
    evidence.infer_from_nodes()
    if files:
        evidence.read_checkpoints(files)
        evidence.read_stored_copies(files)
    return evidence.incident()


def contradictions(given: Facts, shown: Facts, source: str) -> Iterator[str]:
    """Yield a message for each option that another source contradicts."""
    stated = given.known()
    for field, value in shown.known().items():
        if field in QUESTIONS and stated.get(field, value) != value:
            yield (
                f"{QUESTIONS[field].option} contradicts {source}. Check the options, and that the "
                "files are current."
            )


class _Evidence:
    """Collects the parts of an `Incident`, which describes them."""

    def __init__(self, facts: Facts, names: Names, files: ReviewInput | None) -> None:
        self._facts = facts
        self._names = names
        self._topology = _locate(facts, names, files) if files else locate(names)
        # The key that the files are about helps to find the cause, but never appears in a repair.
        self._likely = self._topology
        self._key = names.key and self._topology.key
        if files and not names.key:
            self._key = _exported_key(files, names.setting)
            self._likely = _locate(facts, replace(names, key=self._key), files)
        self._known = list(files.cluster.nodes) if files else []
        is_complete = files is not None and "nodes" not in files.cluster.not_known
        self._nodes = Nodes(tuple(self._known) if is_complete else ())
        self._differing: list[str] = []
        self._doubts: list[str] = []
        self._notes: list[str] = []
        if files:
            for part in files.unreadable:
                place = f"{part.path}:{part.line}" if part.line else part.path
                self._notes.append(f"{place} could not be read: {part.reason}.")

    def incident(self) -> Incident:
        return Incident(
            self._facts,
            self._names,
            self._topology,
            nodes=self._nodes,
            differing=tuple(self._differing),
            notes=tuple(dict.fromkeys(self._notes)),
            doubts=tuple(dict.fromkeys(self._doubts)),
        )

    def read_options(self, now: Sequence[tuple[str, str]]) -> None:
        running_on = self._node(self._names.running_on)
        changed_on = self._node(self._names.changed_on)
        self._names = replace(self._names, changed_on=changed_on, running_on=running_on)
        for node, value in now:
            self._add_value(self._node(node), comparable(value))

    def _node(self, typed: str) -> str:
        node = known_as(typed, self._known)
        if node and node not in self._known:
            self._known.append(node)
            if every := self._nodes.every:
                self._doubts.append(
                    f"Check the name {quoted(node)}: the nodes are {listed(every)}."
                )
        return node

    def _add_value(self, node: str, value: str) -> None:
        if self._nodes.values.get(node, value) != value:
            self._doubts.append(f"The input has two values for {node}. Check which it has now.")
        self._nodes = replace(self._nodes, values={**self._nodes.values, node: value})

    def read_owner(self, files: ReviewInput) -> None:
        owners = {fold(group.name): group.owner for group in files.cluster.groups}
        owner = known_as(owners.get(fold(self._topology.group)) or "", self._known)
        conflicts = list(owner_conflicts(self._facts, self._names, owner))
        if any(group.owner for file in filter(is_output, files.facts) for group in file.groups):
            self._doubts += conflicts
        elif self._facts.then is not Then.NOTHING or self._names.changed_on not in {"", owner}:
            return  # A design shows where the group normally runs, and not where it is now.
        if not conflicts:
            self._nodes = replace(self._nodes, owner=owner)

    def read_states(self, files: ReviewInput) -> None:
        needed = {self._likely.service, *(name for name, _ in self._likely.holders)}
        for file in files.facts:
            # A file in which nothing is online may just not show states.
            online = {resource.name for resource in file.resources if resource.online}
            others = {resource.name for resource in file.resources if resource.group} - online
            if online and (stopped := sorted(needed & others)):
                self._facts = replace(self._facts, stopped=True)
                self._notes.append(f"The files do not show {listed(stopped)} as online.")

    def read_exports(self, files: ReviewInput) -> None:
        setting = self._names.setting
        exports = live_keys(files)
        unused = dict.fromkeys(export.file for export in exports)
        for export in exports:
            node = node_of_file(export.file, self._known)
            if node is None and not self._nodes.every:
                node = PurePath(export.file).stem
            value = value_in(export, self._key, setting)
            if node and value is not None:
                self._add_value(node, value)
                shown = quoted(value) if value else "missing"
                self._notes.append(f"On {node}, {setting} is {shown}, according to {export.file}.")
                unused.pop(export.file, None)
        self._notes += (
            f"No node's value was read from {file}. That needs --setting, an export of its key "
            "that is named after a node, and a value that is a string or a number."
            for file in unused
        )
        if self._names.key:
            path = key_path(self._key)
            places = (key for export in exports for key in keys_with(export, setting) if key)
            below = {key_path(key): key for key in places if lies_under(path, key_path(key))}
            if below and path not in below:
                keys = listed(below.values())
                what = setting or "values"
                self._doubts.append(f"The exports have {what} only in {keys}. Check --key.")

    def infer_from_nodes(self) -> None:
        facts = self._facts
        names = with_implied_nodes(facts, self._names, self._nodes)
        good = self._nodes.having(names.should_be)
        inferred = names
        if facts.then is Then.FAILOVER and len(good) == 1 and not names.changed_on:
            earlier = names.running_on
            if not earlier or (good == [earlier]) is (facts.on_owner is not False):
                inferred = replace(names, changed_on=good[0])
        shown = from_nodes(facts, inferred, self._nodes)
        self._doubts += contradictions(facts, shown, "the names or the values of the nodes")
        self._facts = facts.over(shown)
        # The name of a file alone does not put a node into a command.
        self._names = inferred if inferred.changed_on in self._known else names

    def read_checkpoints(self, files: ReviewInput) -> None:
        entries = [entry for file in files.facts for entry in file.sightings if self._fits(entry)]
        logged, notes = read_logs(entries, self._facts, self._likely)
        self._notes += notes
        if self._topology.listed is None and not self._topology.below:
            below = {entry.about for entry in entries if is_below(entry, self._topology)}
            self._topology = replace(self._topology, below=tuple(sorted(below)))
        values = (value_in(export, self._key, self._names.setting) for export in live_keys(files))
        located = self._likely if any(values) else self._topology
        shown = Facts(listed=located.listed, shared=self._likely.shared).over(logged)
        self._doubts += contradictions(self._facts, shown, "the checkpoints in the files")
        self._facts = self._facts.over(shown).over(Facts(listed=self._likely.listed or None))

    def _fits(self, entry: Sighting) -> bool:
        """Return False for a failed restore on a node to which the service did not fail over."""
        is_restore = entry.kind is SightingKind.NOT_RESTORED
        if not (is_restore and entry.node and self._facts.then is Then.FAILOVER):
            return True
        node = known_as(entry.node, self._known)
        owner = current_owner(self._facts, self._names, self._nodes)
        return node == owner if owner else node != self._names.running_on

    def read_stored_copies(self, files: ReviewInput) -> None:
        setting = self._names.setting
        exports = live_keys(files)
        stored = stored_copies(files, self._topology, setting)
        right = right_value(self._facts, self._names, self._nodes)
        owner = current_owner(self._facts, self._names, self._nodes)
        if right is None and self._facts.owner_right:
            right = self._nodes.values.get(owner)
        for copy, paired in zip(stored, for_comparison(stored, exports), strict=True):
            if not any(compare(export, paired) for export in exports):
                reason = "no export has its key" if copy.key else "its key is unknown"
                self._notes.append(f"{copy.file} was not compared, because {reason}.")
            elif copy.key is None:
                self._notes.append(f"{copy.file} is compared as if it were of the exported key.")
        values = {value_in(copy, self._key, setting) for copy in stored} - {None}
        if right is not None and len(values) == 1:
            self._facts = replace(self._facts, stored_right=right in values)
        for restore in files.restores:
            # It is normal that a passive node differs from the stored copy.
            is_passive = owner and files.node_of_file.get(restore.live, owner) != owner
            is_identified = self._key and restore.resource and restore.key
            concerns = is_identified and overlap(key_path(restore.key), key_path(self._key))
            if concerns and restore.changes and not is_passive:
                self._facts = replace(self._facts, copy_differs=True)
        self._differing = other_differences([*exports, *stored], self._likely, setting)


def _exported_key(files: ReviewInput, setting: str) -> str:
    """Return the one key that the exports are about, or an empty string."""
    exports = live_keys(files)
    with_setting = [key for export in exports for key in keys_with(export, setting) if setting]
    restored = [restore.key for restore in files.restores if restore.resource]
    exported = [join_path(export.key or ()) for export in exports]
    for keys in (with_setting, restored, exported):
        if len(set(map(fold, keys))) == 1:
            return keys[0]
    return ""


def _locate(facts: Facts, names: Names, files: ReviewInput) -> Topology:
    """An event names a checkpoint that may be long gone, so a checkpoint list outranks it."""
    if any(file.sightings for file in files.facts):
        contents = map(_without_logged_checkpoints, files.facts)
        cluster = design_of(dict(zip(files.files, contents, strict=True))).cluster
        topology = locate(names, replace(files, cluster=cluster).with_open_lists())
        if topology.listed is not None or facts.restore_failed is False:
            return topology
    return locate(names, files.with_open_lists())


def _without_logged_checkpoints(file: FileFacts) -> FileFacts:
    if file.whole or not file.sightings:
        return file
    resources = (resource for resource in file.resources if not resource.registry_checkpoints)
    return replace(file, resources=tuple(resources))
