"""Convert the command outputs in one file to `Facts`.

Readable properties are kept and unreadable ones are reported with a reason, so a resource whose
group is truncated still counts as a resource. Objects from unrelated cmdlets are skipped. This
module decides the kind of each object, applies edit commands and tracks which lists are complete;
`inventory` extracts the properties.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from functools import lru_cache
from typing import Final

from clusckpt.importers.backstop import Backstop, mentions_checkpoint
from clusckpt.importers.checkpoint_list import (
    Checkpoint,
    columns_of,
    containers_of,
    could_show,
    is_certain_selection,
)
from clusckpt.importers.dependency_edits import EDITS_DEPENDENCIES, dependency_edits_in
from clusckpt.importers.effects import NOT_KNOWN, Effect
from clusckpt.importers.facts import (
    ALL_KINDS,
    Facts,
    ResourceFacts,
    TableEnd,
    Unread,
)
from clusckpt.importers.powershell.checkpoints import WMI_LIST_PROPERTIES, is_checkpoint
from clusckpt.importers.powershell.cluster_identity import ClusterIdentity
from clusckpt.importers.powershell.columns import LIST_CHECKPOINTS, PRINT_IN_FULL
from clusckpt.importers.powershell.commands import ParsedCommand, unapplied_commands
from clusckpt.importers.powershell.damaged_cells import (
    FRAGMENTS,
    damaged_row,
    shown_text,
    visible_type,
)
from clusckpt.importers.powershell.edits import CheckpointEdit
from clusckpt.importers.powershell.inventory import Inventory
from clusckpt.importers.powershell.objects import (
    CMDLETS,
    SETTING,
    CmdletObject,
    LostValue,
    ObjectKind,
    kind_of,
    missing_column,
    text_of,
)
from clusckpt.importers.powershell.outputs import (
    CommandOutput,
    ShownObjects,
    complete_lists,
    describe_assumptions,
    names_a_key,
    owned_kind,
    possible_kinds,
)
from clusckpt.importers.reader import NoUsableData, UnclearInput, reject_if
from clusckpt.messages.text import listed, quoted
from clusckpt_model.names import fold
from clusckpt_spec.formats.cluster import Platform

_NAMED_BY: Final[dict[ObjectKind, str]] = {
    "owners": "ClusterObject",
    "dependencies": "Resource",
    "checkpoint": "Resource",
    "resource": "Name",
    "group": "Name",
    "node": "Name",
}
"""The property that names the subject of each kind of object."""

_COMMON = {"cluster", "id", "name", "ownernode", "state"}
_FROM_CMDLETS = {"clusterobject", "dependencyexpression", "resource", "resourcetype"}
"""Properties that imply x64: only the cmdlets have them, and those start with 64-bit 2008 R2."""

_LISTS_OTHERS = re.compile(
    r"get-cluster(?:access|availabledisk|faultdomain|log|network(?:interface)?|quorum"
    r"|resourcetype|sharedvolume(?:state)?)?(?![\w-])",
    re.IGNORECASE,
)
_NAMES_PROPERTIES = re.compile(r"\| *+(?:select|format-|f[lt]\b)[\w-]*+ ++(?:-p\w*+ ++)?\w")
_CREATES = re.compile(r"add-cluster(?:resource|\w+role)\b", re.IGNORECASE)
_CHANGES_OWNERS = re.compile("set-clusterownernode|cluster .*/(?:add|remove)owner")


def build_facts(
    path: str, outputs: Iterable[CommandOutput], unread: Iterable[Unread] = ()
) -> Facts:
    """Return the facts in the command outputs of one file.

    Args:
        path: The file, for messages.
        outputs: The output of each command, in order.
        unread: The parts of the file that could not be parsed into objects.

    Raises:
        UnusableInput: Nothing in the file can be used.
    """
    builder = _FactsBuilder(path, unread)
    outputs = [*outputs]
    for output in outputs:
        builder.add_output(output)
    facts = builder.facts()
    if facts.resources or not builder.is_empty():
        return facts
    first = builder.first_unread()
    problem = f"no usable data: {first.reason}"
    advice = f"save the cmdlet output with ConvertTo-Json, or print it with: {LIST_CHECKPOINTS}"
    refusal = NoUsableData(path, first.line, problem, f"the output of {CMDLETS}", advice)
    refusal.unread = facts.unread
    shown = [output for output in outputs if output.objects or output.command.strip()]
    refusal.is_harmless = bool(shown) and not facts.unread and all(map(_is_about_others, shown))
    raise refusal


def _is_about_others(output: CommandOutput) -> bool:
    """Return whether a command lists only things that have no checkpoints, such as networks."""
    has_kind = any(command.kind or command.changes for command in output.commands or ())
    is_known = _LISTS_OTHERS.match(output.command.strip()) is not None
    return is_known and not (has_kind or output.failed or mentions_checkpoint(output.command))


class _FactsBuilder:
    """Accumulates command outputs in file order.

    Attributes:
        _path: the file, for messages.
        _inventory: the facts extracted from the objects so far, and the unreadable parts.
        _skipped: the objects of unknown kind that do not look like checkpoints. They are kept only
            to explain why a file has no usable data.
        _cluster: tracks which cluster the file describes.
        _platform: "x64" once an object has a property in `_FROM_CMDLETS` or a command has added a
            checkpoint, and None until then.
        _complete: the kinds of object for which some output is a complete list. Complete lists of
            checkpoints are recorded in `_inventory` instead.
        _assumed: a message for each output whose lists are only assumed to be complete.
        _created: the names of the resources that commands in the file have created.
        _owner_table: how the latest undamaged table of all resources' owners ends, if there is one.
        _queried_groups: the names of the groups for which a command has listed something.
        _output, _commands: the output that is being added, and its parsed commands.
        _changed: whether any command may have changed the cluster, so that earlier rows may be
            outdated.
        _uncertain_edits: the report for each checkpoint edit whose effect is unknown. The key is
            the folded resource and checkpoint or, if the checkpoint is unknown, the command's line
            number and text. Adding that checkpoint removes the entry, and a complete list of all
            checkpoints removes every entry.
        _unapplied: maps the report for each change that was not applied to the kinds of list that
            it may have outdated. A later complete list removes its kind, and the entry is dropped
            when no kind is left.
        _backstop: collects the mentions of checkpoints in skipped objects and unknown properties.
    """

    def __init__(self, path: str, unread: Iterable[Unread]) -> None:
        self._path = path
        self._inventory = Inventory(list(unread))
        self._skipped: list[Unread] = []
        self._cluster = ClusterIdentity(path)
        self._platform: Platform | None = None
        self._complete: set[ObjectKind] = set()
        self._assumed: list[str] = []
        self._created: list[str] = []
        self._owner_table: TableEnd | None = None
        self._queried_groups: list[str] = []
        self._output = CommandOutput()
        self._commands: tuple[ParsedCommand, ...] = ()
        self._changed = False
        self._uncertain_edits: dict[tuple[str, str], Unread] = {}
        self._unapplied: dict[Unread, set[ObjectKind | None]] = {}
        self._backstop = Backstop()

    def add_output(self, output: CommandOutput) -> None:
        """Add the objects in a command's output, and apply the command's changes.

        A complete list also shows what does not exist. For example, the table of
        `Get-ClusterResource | Get-ClusterOwnerNode` names every resource, so it sets `owner_table`.
        It does not if a row is damaged, because that row may hide a resource.
        """
        self._output = output
        self._commands = output.commands or ()
        self._cluster.begin(self._commands)
        self._inventory.checkpoints.begin(adding=any(command.changes for command in self._commands))
        reported = len(self._inventory.unread)
        unclear_owners = len(self._inventory.owner_lists)
        shown = self._add_objects(output)
        if self._commands and all(command.changes for command in self._commands):
            self._note_echo(shown, reported)
        # A command for another cluster completes no list. Without properties, only the command
        # itself is compared.
        output.failed |= self._cluster.mismatch(CmdletObject({})) != ""
        if not output.refused:
            self._apply_changes(shown="checkpoint" in shown)
        lists = [*complete_lists(output, shown)]
        self._assumed += describe_assumptions(self._path, output, lists)
        self._add_complete(lists)
        damaged = self._inventory.unread[reported:] or self._inventory.owner_lists[unclear_owners:]
        has_all_owners = any(
            command.kind == "owners" and command.owned == "resource" and rows.names
            for command, rows in lists
        )
        if has_all_owners and not damaged:
            self._owner_table = "may be cut" if output.may_be_cut else "ended"
        for command in self._commands:
            if command.of == "group" and command.whole and command.kind in shown:
                self._queried_groups += command.names

    def _add_objects(self, output: CommandOutput) -> dict[ObjectKind, ShownObjects]:
        """Add the objects in an output, and return them by kind."""
        shown: dict[ObjectKind, ShownObjects] = {}
        for obj in map(self._with_resource_from_command, output.objects):
            kind = kind_of(obj.properties) or self._kind_from_command(obj)
            if kind is None:
                self._skip_unrecognized(obj)
                output.ended = False  # it may be a requested object with unknown properties
            else:
                row = self._with_dropped_group(obj) if kind == "resource" else obj
                self._add_object(kind, row, shown.setdefault(kind, ShownObjects(obj.line)))
                self._check_other_properties(obj)
        return shown

    def _add_complete(self, lists: list[tuple[ParsedCommand, ShownObjects]]) -> None:
        """Record the lists that an output shows completely."""
        self._renew({command.kind for command, _ in lists if not command.names})
        for command, objects in lists:
            if command.kind == "checkpoint":
                self._inventory.checkpoints.mark_complete(command, objects)
                if not command.names and command.checkpoints == ALL_KINDS:
                    self._uncertain_edits.clear()
            elif command.kind is not None:
                self._complete.add(command.kind)
            if command.kind == "node":
                self._cluster.check_node_list(objects)

    def _note_echo(self, shown: Mapping[ObjectKind, ShownObjects], reported: int) -> None:
        """A command prints what it has changed. Its own words say what matters about that."""
        parts = self._inventory.unread[reported:]
        self._inventory.unread[reported:] = (part for part in parts if part.decides)
        if _CREATES.search(self._output.command):
            edited = (command.edit.resource for command in self._commands if command.edit)
            self._created += (*edited, *shown.get("resource", ShownObjects(None)).names)

    def _renew(self, kinds: set[ObjectKind | None]) -> None:
        """Note that complete lists of some kinds follow the changes that were not applied."""
        if kinds:
            outdated = ((part, lists - kinds) for part, lists in self._unapplied.items())
            self._unapplied = {part: lists for part, lists in outdated if lists}

    def _apply_changes(self, *, shown: bool) -> None:
        """Apply the commands' edits. If `shown`, the output lists checkpoints."""
        self._note_unapplied_commands()
        adds = [command.edit for command in self._commands if command.edit and command.edit.adds]
        printed = [c for c in self._commands if c.kind == "checkpoint" and c.changes and c.prints]
        # Add-ClusterCheckpoint prints what it adds, unless its output goes elsewhere.
        confirms_additions = shown and len(printed) >= len(adds)
        for command in self._commands:
            self._changed |= command.changes
            if command.edit is not None:
                self._apply_edit(
                    command.edit, is_confirmed=command.edit.adds and confirms_additions
                )

    def _note_unapplied_commands(self) -> None:
        """Report any other change, until the lists that it can affect are shown again."""
        text = self._output.command.strip()
        names = self._unapplied_commands(text)
        if not names:
            return
        self._changed = True
        effect = max(names.values())
        outdated = set[ObjectKind | None]().union(*map(_lists_outdated_by, names))
        lists = "resources, their owners and their checkpoints"
        if outdated == {"dependencies"}:
            lists = "dependencies of all resources"
        step = f"list the {lists} again after the command"
        unread = Unread(self._output.line, text, NOT_KNOWN[effect], effect=effect, next_step=step)
        edits = dependency_edits_in(text) if effect is Effect.DEPENDENCIES else ()
        self._unapplied[replace(unread, dependency_edits=edits)] = outdated

    def _apply_edit(self, edit: CheckpointEdit, *, is_confirmed: bool) -> None:
        """Add or remove a checkpoint. An addition `is_confirmed` if the output lists its result."""
        # The output never replaces a command that names its checkpoint: it may be cut.
        if is_confirmed and edit.checkpoint is None:
            return
        checkpoints = self._edited(edit)
        may_have_failed = self._output.failed and not is_confirmed
        may_be_skipped = not edit.adds and (edit.skippable or self._output.in_script)
        if not checkpoints:
            self._report_uncertain_edit(edit, "but the file does not show which one")
        elif may_have_failed or may_be_skipped:
            self._report_uncertain_edit(edit, "but its output does not show that it succeeded")
        elif edit.adds:
            self._platform = "x64"
            self._inventory.checkpoints.add(edit.resource, *checkpoints)
            self._uncertain_edits.pop(_subject(edit), None)
        elif not all(self._inventory.checkpoints.remove(edit.resource, c) for c in checkpoints):
            self._report_uncertain_edit(edit, "but the file does not list that checkpoint earlier")

    def _unapplied_commands(self, text: str) -> dict[str, Effect]:
        names = unapplied_commands(text, is_command=self._output.prompted)
        call = EDITS_DEPENDENCIES.search(text) if self._output.prompted else None
        # The effects of cluster.exe do not include this one.
        if call and dependency_edits_in(text):
            names.setdefault(call[0].lower(), Effect.DEPENDENCIES)
        if self._output.objects:  # a cmdlet of another module may list them
            names = {name: names[name] for name in names if not name.startswith("get-")}
        return names

    def _edited(self, edit: CheckpointEdit) -> Sequence[Checkpoint]:
        """Return the checkpoints of a command, or none if they are not certain."""
        if edit.provider is not None:
            listed = self._inventory.checkpoints.containers(edit.resource)
            if selected := containers_of(edit.provider, listed):
                takes_all = bool(edit.kinds)
                is_certain = is_certain_selection(edit.provider, selected, takes_all=takes_all)
                return selected if is_certain else ()
        return (edit.checkpoint,) if edit.checkpoint else ()

    def _report_uncertain_edit(self, edit: CheckpointEdit, why: str) -> None:
        """Report an edit whose effect is unknown. A later complete list cancels the report."""
        if edit.adds:
            self._inventory.checkpoints.mark_lost("", ALL_KINDS)
        reason = f"a command {'adds' if edit.adds else 'removes'} a checkpoint, {why}"
        unread = Unread(self._output.line, self._output.command.strip(), reason)
        subject = _subject(edit) if edit.checkpoint else (str(unread.line), unread.text)
        self._uncertain_edits[subject] = unread

    def facts(self) -> Facts:
        """Return the combined facts of all outputs."""
        if self._changed:
            self._inventory.keep_latest()
        whole = self._inventory.checkpoints.complete_kinds(self._inventory.resources)
        facts = Facts(
            cluster=self._cluster.name,
            platform=self._platform,
            nodes=tuple(self._inventory.nodes.values()) if "node" in self._complete else None,
            groups=tuple(dict.fromkeys(self._inventory.groups)),
            resources=(*self._inventory.resources, *self._inventory.checkpoints.facts()),
            unread=tuple(sorted(self.unread(), key=lambda item: item.line or 0)),
            owner_lists=tuple(self._inventory.owner_lists),
            every_group="group" in self._complete,
            every_resource="resource" in self._complete,
            whole=whole,
            assumed=tuple(self._assumed),
            is_unfiltered=True,
            created=tuple(self._created),
            owner_table=self._owner_table,
            queried_groups=tuple(self._queried_groups),
        )
        return self._backstop.add_reports(facts)

    def unread(self) -> tuple[Unread, ...]:
        """Return the unreadable parts, other than those held by the backstop."""
        unapplied = (
            part
            if "checkpoint" in lists or part.effect is Effect.DEPENDENCIES
            else replace(part, effect=Effect.PLACEMENT)
            for part, lists in self._unapplied.items()
        )
        return (*self._inventory.unread, *self._uncertain_edits.values(), *unapplied)

    def is_empty(self) -> bool:
        """Return whether no information about the cluster was found."""
        contents = (
            self._inventory.nodes,
            self._inventory.groups,
            self._inventory.resources,
            self._inventory.owner_lists,
            self._uncertain_edits,
            self._unapplied,
        )
        return not any(contents) and not self._inventory.checkpoints.facts()

    def first_unread(self) -> Unread:
        """Return the first unreadable part, or else the first skipped object."""
        every = (*self._inventory.unread, *self._skipped)
        return next(iter(every), Unread(None, "", "no objects found"))

    def _add_object(self, kind: ObjectKind, obj: CmdletObject, shown: ShownObjects) -> None:
        name = ""
        if another := self._cluster.mismatch(obj):
            shown.mark_lost(name)
            self._inventory.report(
                obj, f"the object belongs to another cluster: {another}", decides=True
            )
            return
        try:
            reject_if(obj.unclear, obj.unclear)
            from_cmdlets = all(command.cmdlet for command in self._commands)
            if from_cmdlets and not _FROM_CMDLETS.isdisjoint(obj.properties):
                self._platform = "x64"
            name = _required_text(obj, _NAMED_BY[kind])
            shown.names[fold(name)] = name
            self._inventory.add(kind, name, obj, self._output)
        except UnclearInput as unclear:
            self._add_damaged(kind, obj, name, str(unclear), shown)

    def _add_damaged(
        self, kind: ObjectKind, obj: CmdletObject, name: str, reason: str, shown: ShownObjects
    ) -> None:
        """Report an object that could not be read. `name` is its subject, if that could."""
        row = damaged_row(obj, kind)
        kinds = possible_kinds(obj)
        if kind == "checkpoint" and self._repeats_addition(row.cells):
            return
        shown.mark_lost(name, kinds)
        shown.damaged[row.cells] += 1
        if obj.unclear != FRAGMENTS:  # Equal fragments can be parts of one row.
            row = row._replace(occurrence=shown.damaged[row.cells])
        if kind == "checkpoint":
            self._inventory.checkpoints.mark_lost(name, kinds)
            text = obj.display_text()
            self._inventory.unread.append(
                Unread(obj.line, text, reason, resource=name, kinds=kinds, row=row)
            )
        elif name and kind == "dependencies":
            self._inventory.resources.append(ResourceFacts(name))
            self._inventory.report(obj, reason)
        else:
            is_resource = (
                kind not in {"group", "node"} and owned_kind(obj, self._commands) != "group"
            )
            row = row._replace(may_be_new_resource=is_resource and not name)
            self._inventory.report(obj, reason, name, row=row)
        if kind == "dependencies" and (obj.unclear or shown_text(obj, "dependencyexpression")):
            text = obj.text if obj.unclear else shown_text(obj, "dependencyexpression")
            self._inventory.extend_report(lost_expression=(name, text))
        elif kind == "resource":
            may_wrap = self._output.formats_with("wrap")
            self._inventory.extend_report(type_start=visible_type(obj, may_wrap=may_wrap))

    def _repeats_addition(self, cells: tuple[str, ...]) -> bool:
        """Return whether a damaged row is the echo of a command that names its checkpoint."""
        edits = (command.edit for command in self._commands if command.edit and command.edit.adds)
        return all(command.changes for command in self._commands) and any(
            edit.checkpoint and could_show(cells, (edit.resource, *columns_of(edit.checkpoint)))
            for edit in edits
        )

    def _kind_from_command(self, obj: CmdletObject) -> ObjectKind | None:
        """Infer an object's kind from its command, if all its properties are generic."""
        kinds = {command.kind for command in self._commands if not command.edit}
        common = "name" in obj.properties and obj.properties.keys() <= _COMMON
        return kinds.pop() if common and len(kinds) == 1 else None

    def _skip_unrecognized(self, obj: CmdletObject) -> None:
        """Skip an object of unknown kind, but report it if it could be a checkpoint."""
        reason = f"unrecognized object with the properties {listed(obj.properties)}"
        if column := missing_column(obj.properties):
            reason = f"the column {column} is missing; found {listed(obj.properties)}"
        unread = Unread(obj.line, obj.display_text(), reason)
        doubtful = SETTING not in obj.properties and any(
            names_a_key(str(value)) for value in (obj.display_text(), *obj.properties.values())
        )
        if doubtful or (column and "key" in obj.properties):
            self._inventory.unread.append(unread)
            self._output.failed |= bool(column)
        else:
            self._skipped.append(unread)
            self._backstop.check(obj.line, _format_properties(obj.properties) or obj.text)

    def _check_other_properties(self, obj: CmdletObject) -> None:
        """Report the unknown properties whose name or value suggests a list of checkpoints."""
        for name in _other_properties(tuple(obj.properties)):
            value = obj.properties[name]
            items = value if isinstance(value, list) else [value]
            if any(isinstance(item, str) and _starts_with_key(item) for item in items):
                reason = f"the unknown property {quoted(name)} holds a registry key"
                self._inventory.report(obj, reason, decides=True)
        for name in _unknown_lists(tuple(obj.properties)):
            self._backstop.check(obj.line, _format_properties({name: obj.properties[name]}))

    def _with_dropped_group(self, obj: CmdletObject) -> CmdletObject:
        """Mark the group of a resource as lost if the command prints it and the table lacks it."""
        command = self._output.command.lower()
        named = _NAMES_PROPERTIES.search(command)
        is_asked = not named or "group" in command[named.start() :]
        is_shown = not {"group", "ownergroup"}.isdisjoint(obj.properties)
        if is_shown or not (self._commands and is_asked and self._output.table_of(obj)):
            return obj
        lost = LostValue(f"does not fit in the table; print it with {PRINT_IN_FULL}", "...")
        return replace(obj, properties={**obj.properties, "ownergroup": lost})

    def _with_resource_from_command(self, obj: CmdletObject) -> CmdletObject:
        """Add a missing Resource property to a checkpoint if its command names one resource."""
        if "name" in obj.properties and obj.properties.keys() <= {"name", "type", "key"}:
            match self._commands:
                case (
                    ParsedCommand(kind="checkpoint", of="resource", names=[resource], whole=True),
                ):
                    return replace(obj, properties={"resource": resource, **obj.properties})
        return obj


def _subject(edit: CheckpointEdit) -> tuple[str, str]:
    return fold(edit.resource), fold(str(edit.checkpoint))


@lru_cache(maxsize=100)
def _unknown_lists(names: tuple[str, ...]) -> tuple[str, ...]:
    known = set(map(str.lower, WMI_LIST_PROPERTIES.values()))
    return tuple(name for name in names if mentions_checkpoint(name) and name not in known)


@lru_cache(maxsize=100)
def _other_properties(names: tuple[str, ...]) -> tuple[str, ...]:
    known = {"name", "key", "resource"}
    return tuple(name for name in names if name not in known and not mentions_checkpoint(name))


def _starts_with_key(value: str) -> bool:
    return is_checkpoint(value.lstrip("{")) and names_a_key(value)


def _format_properties(properties: Mapping[str, object]) -> str:
    """Format the non-empty properties on one line."""
    shown = ((name, value) for name, value in properties.items() if value and value != "{}")
    return ", ".join(f"{name}: {value}" for name, value in shown)


def _required_text(obj: CmdletObject, name: str) -> str:
    """Return a property as text, or raise `UnclearInput` if it is missing or empty."""
    written = text_of(obj, name)
    reject_if(not written, f"the object has no {name}")
    return written


def _lists_outdated_by(command: str) -> set[ObjectKind]:
    if EDITS_DEPENDENCIES.match(command):
        return {"dependencies"}
    return {"owners"} if _CHANGES_OWNERS.match(command) else {"owners", "resource", "checkpoint"}
