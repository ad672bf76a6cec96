"""Read a console transcript or pasted text, which may mix the output of several programs.

Events, log lines and `reg query` output are read first and replaced by blank lines, which preserves
line numbers. The rest is read as PowerShell output and commands.
"""

from dataclasses import replace

from clusckpt.importers.cluster_exe import CLUSTER_EXE
from clusckpt.importers.facts import Facts
from clusckpt.importers.hives import registry_facts
from clusckpt.importers.hives.reg_query import has_reg_query, read_reg_query
from clusckpt.importers.logs.cluster_log import has_log_lines, read_log_lines
from clusckpt.importers.pasted_text import strip_colours
from clusckpt.importers.powershell import CSV, PRINTED
from clusckpt.importers.reader import FileContents, NoUsableData, Reader
from clusckpt.messages.text import escaped, listed
from clusckpt_model.names import join_path

_LIST_FIELDS = ("groups", "resources", "keys", "unread", "sightings", "owner_lists", "assumed")


def _recognises(contents: FileContents) -> bool:
    text = strip_colours(contents.text)
    return has_log_lines(text) or has_reg_query(text)


def _read(contents: FileContents) -> Facts:
    lines = strip_colours(contents.text).replace("\r\n", "\n").split("\n")
    logged, used = read_log_lines(lines)
    queried = read_reg_query(_blank_lines(lines, used))
    parts = [logged, registry_facts(queried.export, contents.path, queried.complete)]
    if queried.assumed:
        keys = listed(map(join_path, queried.assumed))
        message = f"no command is shown, so these keys are assumed to be complete: {keys}"
        parts.append(Facts(assumed=(f"{escaped(contents.path)}: {message}",)))
    used |= queried.output
    contents.understood.update(used, queried.commands)
    text = "\n".join(_blank_lines(lines, used))
    rest = FileContents(contents.path, text.encode("utf-8", "replace"), contents.understood)
    readers = (CLUSTER_EXE, CSV, PRINTED) if text.strip() else ()
    if reader := next((reader for reader in readers if reader.recognises(rest)), None):
        parts.insert(0, _read_rest(reader, rest))
    return _merge(parts)


def _read_rest(reader: Reader, rest: FileContents) -> Facts:
    try:
        return reader.read(rest)
    except NoUsableData as refusal:  # such as the labels of events
        return Facts(unread=refusal.unread)


def _blank_lines(lines: list[str], used: set[int]) -> list[str]:
    return ["" if number in used else line for number, line in enumerate(lines, 1)]


def _merge(parts: list[Facts]) -> Facts:
    facts, *others = parts
    for other in others:
        facts = replace(
            facts,
            cluster=facts.cluster or other.cluster,
            nodes=facts.nodes or other.nodes,
            every_group=facts.every_group or other.every_group,
            every_resource=facts.every_resource or other.every_resource,
            whole=facts.whole | other.whole,
            **{name: getattr(facts, name) + getattr(other, name) for name in _LIST_FIELDS},
        )
    return facts


CONSOLE = Reader("the output of Get-WinEvent or reg query", _recognises, _read, by_line=True)
