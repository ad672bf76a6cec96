"""What a user can do about the lines of a script whose effect is not known.

A line can be accepted with a comment, unless it visibly changes a checkpoint or an owner. A
playbook, a recipe or a DSC configuration is not a sequence of commands, so it gets a single report.
"""

import re
from dataclasses import replace
from typing import Final

from clusckpt.importers.backstop import excerpt
from clusckpt.importers.effects import Effect, names_database
from clusckpt.importers.facts import EXPORT_IN_A_LAB, Action, Facts, ScriptNotes, Unread
from clusckpt.importers.indirect_effects import lines_with_autostart_key
from clusckpt.importers.powershell.edits import CHANGES_CHECKPOINT
from clusckpt.importers.reader import FileContents
from clusckpt.importers.script_detection import language_by_name
from clusckpt.importers.scripts.source import source_in

_ACCEPTS = re.compile(
    r"""(?:"[^"]*+"|'[^']*+'|[^"'\#])*?  # the code, whose strings are no comments
    (?:\#|&\s*+(?:rem\s|::))\s*+clusckpt:\s*+harmless\b""",
    re.IGNORECASE | re.VERBOSE,
)
_CHANGES_OWNERS = re.compile(
    r"""set-clusterownernode | move-clusterresource | add-clusternode     # cmdlets
    | /(?:add|remove)owner | \bcluster\b.*\sres(?:ource)?\s.*/move       # cluster.exe
    | (?:add|remove)possibleowner | movetonewgroup                       # WMI
    | (?:add|remove)(?:cluster)?resourcenode | change(?:cluster)?resourcegroup
    | possibleownernodes\.(?:add|remove)                                 # COM and the C API""",
    re.IGNORECASE | re.VERBOSE,
)
_DTC_SETTINGS = re.compile(r"""(?i)cluster\\resources\\[^\\\s'"]++\\msdtcprivate(?![^\\\s'"])""")
"""The settings of a clustered DTC. A write elsewhere in the database can add a checkpoint."""
_NAMES_AUTOSTART: Final = (
    "the line names a place from which Windows starts programs, which may change checkpoints"
)
_CONTINUES: Final = ("`", "^", "|", ",")
_OTHER_TOOLS: Final = {
    "an Ansible playbook": r"^[ -]*+(?:(?:ansible|community)\.\w++\.\w++|win_\w++):(?:\s|$)",
    "a Chef recipe": r"^ *+(?:powershell_script|batch|execute|dsc_\w++) ++['\"].* do\s*?$",
    "a Puppet manifest": r"^ *+(?:exec|dsc\w*+) *+\{\s*+['\"].*['\"] *+:",
}
"""A line that is typical of each kind of file."""
_CONFIGURATION = re.compile(r"^[ \t]*+configuration\s++[\w-]++\s*+\{", re.IGNORECASE | re.MULTILINE)


def other_tool(text: str) -> str:
    """Return the kind of a file for a configuration management tool, or "" for any other text."""
    return next((kind for kind, line in _OTHER_TOOLS.items() if re.search(f"(?m){line}", text)), "")


def with_notes(facts: Facts, contents: FileContents, *, is_batch: bool) -> Facts:
    """Return the facts of a script with its `ScriptNotes`, and a report for each autostart key."""
    comment = "& rem" if is_batch or language_by_name(contents) == "batch" else "#"
    accepted = set[int]()
    visible = set[int]()
    statement = dict[int, str]()
    all_code = "\n".join(source_in(contents).code).lower()
    autostart = {*lines_with_autostart_key(all_code, is_batch=is_batch)}
    reported = {part.line for part in facts.unread if part.effect is Effect.LATER_CODE}
    unread = [*facts.unread]
    for number, line in enumerate([*contents.text.split("\n"), ""], 1):
        statement[number] = line
        if line.rstrip().endswith(_CONTINUES):
            continue
        code = " ".join(statement.values())
        may_add = names_database(code if ".." in code else _DTC_SETTINGS.sub("", code))
        if CHANGES_CHECKPOINT.search(code) or _CHANGES_OWNERS.search(code) or may_add:
            visible.update(statement)
        elif "clusckpt" in line.lower() and _ACCEPTS.match(line):
            accepted.update(statement)
        if reported.isdisjoint(statement):
            unread += (
                Unread(at, excerpt(text.strip()), _NAMES_AUTOSTART, effect=Effect.LATER_CODE)
                for at, text in statement.items()
                if at in autostart
            )
        statement = {}
    facts = replace(facts, unread=tuple(sorted(unread, key=lambda part: part.line or 0)))
    if block := _CONFIGURATION.search(contents.text):
        # Several configurations get one report too, which covers the lines between them.
        *_, last_block = _CONFIGURATION.finditer(contents.text)
        first = contents.text.count("\n", 0, block.start()) + 1
        last = contents.text.count("\n", 0, _end_of_block(contents.text, last_block.end())) + 1
        facts = with_one_report(facts, contents, "a DSC configuration", first, last)
        if not visible.isdisjoint(range(first, last + 1)):
            visible.add(first)
    notes = ScriptNotes(comment, frozenset(accepted - visible), frozenset(visible))
    return replace(facts, script=notes)


def _end_of_block(text: str, start: int) -> int:
    depth = 1
    for brace in re.compile("[{}]").finditer(text, start):
        depth += 1 if brace[0] == "{" else -1
        if not depth:
            return brace.end()
    return len(text)


def with_one_report(
    facts: Facts, contents: FileContents, kind: str, first: int, last: int
) -> Facts:
    """Replace the reports about some lines with a single one. Their additions still count."""
    lines = range(first, last + 1)
    contents.understood.update(lines)
    changes = (
        replace(change, certain=False, guards=False) if change.line in lines else change
        for change in facts.changes
        if change.line not in lines or change.action is not Action.CALL
    )
    report = Unread(
        first, "", f"{kind} is not read, and may change checkpoints", next_step=EXPORT_IN_A_LAB
    )
    unread = (part for part in facts.unread if part.line not in lines)
    return replace(facts, changes=tuple(changes), unread=(*unread, report))
