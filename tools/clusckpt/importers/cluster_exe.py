r"""Read cluster.exe commands that add and remove checkpoints, in scripts and console output.

    cluster [[/cluster:]NAME] res[ource] RESOURCE /addcheck[points]:KEY[,KEY ...]

The options `/removecheck[points]`, `/addcryptocheck[points]:Type\Name\Key` and
`/removecryptocheck[points]` work the same way. Source: the "Cluster resource" help of Windows
Server 2003.

The result is the state after the last command, plus any tables in the same file. In a batch file
with branches, a removal may be skipped and does not count. The output of `/check[points]` is
undocumented, so in a console session that command is reported unless the file has a table of
resources and checkpoints. In a batch file, the switches for owners and resources become changes
too, and every other command is classified by `effects`.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace

from clusckpt.files.keys.key_checks import CONTROL_CHARACTER
from clusckpt.importers.aliases import ALIASES
from clusckpt.importers.backstop import excerpt
from clusckpt.importers.batch_steps import batch_steps, joined_lines
from clusckpt.importers.checkpoint_list import parse_checkpoint, resources_after
from clusckpt.importers.cluster_call import ClusterCall, Switch, parse_call, unquoted
from clusckpt.importers.dependency_edits import EDITS_DEPENDENCIES, edit_of_call
from clusckpt.importers.effects import (
    NOT_KNOWN,
    SWITCHES,
    Effect,
    command_name,
    effect_of,
    is_sentence,
    named_effects,
    names_database,
)
from clusckpt.importers.facts import (
    UNKNOWN_REMOVAL,
    Action,
    Change,
    DependencyEdit,
    Facts,
    ScriptStep,
    Unread,
)
from clusckpt.importers.indirect_effects import runs_code_later
from clusckpt.importers.pasted_text import PROMPT, normalize_command
from clusckpt.importers.powershell.commands import unapplied_commands
from clusckpt.importers.powershell.console_text import PRINTED
from clusckpt.importers.powershell.values import PLACEHOLDER
from clusckpt.importers.reader import FileContents, NoUsableData, Reader, UnclearInput, reject_if
from clusckpt.messages.text import quoted
from clusckpt_model.names import fold
from clusckpt_model.state import CheckpointKind

_CHECKPOINT_SWITCH = re.compile("(?P<change>add|remove)?(?P<crypto>crypto)?check(?:points?)?")
_CHECKPOINT_OPTION = re.compile("/(?:add|remove)?(?:crypto)?check", re.IGNORECASE)
"""The common prefix of these switches, used to rule out most files quickly."""
_ONE_ARGUMENT = '(?:"[^",]++"|[^",]++)'
_ARGUMENT_LIST = re.compile(f"{_ONE_ARGUMENT}(?:,{_ONE_ARGUMENT})*+")
_ACTIONS = {
    "addowner": Action.ADD_OWNERS,
    "removeowner": Action.REMOVE_OWNERS,
    "create": Action.ADD_RESOURCE,
    "delete": Action.REMOVE_RESOURCE,
}
_BRANCHES = re.compile(
    r"(?:^|&)[ \t@(]*+(?:(?:if|for|goto|call|exit|return|function)\b|:\w|#)|[({]\s*?$|<#|\|\||&&",
    re.MULTILINE | re.IGNORECASE,
)
_PROMPT = re.compile(r"PS\b[^>]*+>|[A-Za-z]:\\[^>]*+>")
_NAME = re.compile(r'(?:"[^"]*+"|[^\s"/<>])*+')
_STATEMENT = re.compile(r'(?:"[^"]*+"|>&|[^&|])++')
_ELSE = re.compile(r"\)\s*+else\b", re.IGNORECASE)
_CONTROL = re.compile(
    r"(?:[\s@()]|call\b|if\s++(?:/i\s++)?(?:not\s++)?(?:(?:exist|defined|errorlevel)\s++|{0}\s*+"
    r"(?:==|equ|neq|lss|leq|gtr|geq)\s*+){0}|for\s[^(]*+\((?:[^)']*+\)\s*+do\b|'))*+".format(
        r'(?:"[^"]*+"|[^\s"=])++'
    ),
    re.IGNORECASE,
)
"""What can precede a command in a batch file."""
_COMMENT = re.compile(r"[\s@]*+(?:rem\b|:|#)", re.IGNORECASE)
_REMARK = re.compile(r"[\s@]*+(?:rem\s|::)", re.IGNORECASE)
_ASSIGNMENT = re.compile(r'\bset ++"?(\w++)=([^\n&]*+)')
_VARIABLE = re.compile(r"([%!])(\w++)\1")
_MAX_EXPANSION = 8_191
"""The longest command line of cmd.exe."""
_EXPORT_ADVICE = (
    "export the cluster database instead, and keep the file private, because it has encrypted "
    r"passwords: reg.exe export HKLM\Cluster cluster.reg"
)


def _lines(text: str) -> Iterator[tuple[range, str]]:
    """Yield each line that is not a comment with its numbers, joined where `^` continues it."""
    for numbers, line in joined_lines(normalize_command(text)):
        if not _COMMENT.match(line):
            yield numbers, line


def _commands(line: str) -> Iterator[tuple[str, str]]:
    """Yield the name and the arguments of each command in a line."""
    prompt = _PROMPT.match(line)
    code = _ELSE.sub(") & ", line[prompt.end() if prompt else 0 :])
    for statement in _STATEMENT.findall(code):
        command = _CONTROL.sub("", statement, count=1)
        if _COMMENT.match(statement):
            return
        written = "".join(_NAME.findall(command)[:1])
        arguments = command[len(written) :]
        if arguments.count(")") > arguments.count("("):  # the end of a block
            arguments = arguments.rpartition(")")[0].rstrip("'")
        if name := re.sub(r"(?<=^echo)\W.*|^:.*", "", command_name(written)):
            yield name, arguments


def _checkpoint_switches(name: str, arguments: str) -> list[re.Match[str]]:
    switches = parse_call(arguments).switches if name == "cluster" else []
    return [*filter(None, (_CHECKPOINT_SWITCH.fullmatch(switch.name) for switch in switches))]


def _switches_in(text: str) -> Iterator[re.Match[str]]:
    for _, line in _lines(text):
        if _CHECKPOINT_OPTION.search(line):
            for command in _commands(line):
                yield from _checkpoint_switches(*command)


def _recognises(contents: FileContents) -> bool:
    """Accept checkpoint commands, except read-only ones that appear among PowerShell cmdlets."""
    text = contents.text
    if not _CHECKPOINT_OPTION.search(text):
        return False
    no_cmdlets = "Get-Cluster" not in text
    return any(no_cmdlets or switch["change"] for switch in _switches_in(text))


class _LineReader:
    """Collects the changes and the unknown commands of a batch file or a console session."""

    def __init__(self, contents: FileContents, printed: Facts | None) -> None:
        lines = (line.strip() for line in contents.text.split("\n"))
        self._contents = contents
        self._printed = printed
        self.is_batch = printed is None and not contents.has_prompt
        has_prose = contents.may_have_prose and any(map(is_sentence, lines))
        self._has_branches = has_prose or _BRANCHES.search(contents.text) is not None
        self._near_database = names_database(contents.text)
        self._has_checkpoints = printed is not None and any(
            entry.registry_checkpoints or entry.crypto_checkpoints for entry in printed.resources
        )
        self._values: dict[str, list[str]] = {}
        for name, value in _ASSIGNMENT.findall(contents.text.lower()):
            self._values.setdefault(name, []).append(value.strip().removesuffix('"'))
        self.cluster = ""
        self.changes: list[Change] = []
        self.unread: list[Unread] = []

    def read(self, numbers: range, line: str) -> None:
        """Read one line. With tables in the file, their reader reports the other commands."""
        number = numbers[0]
        prompt = PROMPT.match(line)
        is_code = self.is_batch and not (self._contents.may_have_prose and is_sentence(line))
        certain = bool(prompt) or not self._has_branches
        if not self._contents.may_have_prose:
            self._contents.understood.update(numbers)
        for name, arguments in _commands(line):
            switches = _checkpoint_switches(name, arguments)
            if name == "cluster" and EDITS_DEPENDENCIES.match(f"{name} {arguments}"):
                self._report_edit(number, line, edit_of_call(arguments))
            if not switches and not is_code:
                continue
            effect = self._effect(name, arguments)
            try:
                if switches:
                    self._check_checkpoint_call(numbers, line, parse_call(arguments), switches)
                self.changes += (
                    replace(change, certain=certain, line=number, text=excerpt(line))
                    for change in _changes(name, arguments, effect)
                )
            except UnclearInput as unclear:
                effect = Effect.CHECKPOINTS if switches else effect
                self.unread.append(Unread(number, excerpt(line), str(unclear), effect=effect))
                if any(switch["change"] == "remove" for switch in switches):
                    self.changes.append(replace(UNKNOWN_REMOVAL, line=number))
        if self._printed is None and not is_code and not _CHECKPOINT_OPTION.search(line):
            others = unapplied_commands(prompt["command"]) if prompt else named_effects(line)
            if effect_or_none := max(others.values(), default=None):
                reason = NOT_KNOWN[effect_or_none]
                self.unread.append(Unread(number, excerpt(line), reason, effect=effect_or_none))

    def _report_edit(self, number: int, line: str, edit: DependencyEdit) -> None:
        effect = Effect.DEPENDENCIES
        part = Unread(number, excerpt(line), NOT_KNOWN[effect], effect=effect)
        self.unread.append(replace(part, dependency_edits=(edit,)))

    def _effect(self, name: str, arguments: str) -> Effect:
        """Classify a command, also with every value that the file gives to its variables."""
        text = arguments.lower().strip()
        for _ in range(3):
            text = _VARIABLE.sub(
                lambda found: " ".join(self._values.get(found[2], [found[0]])[:10])[
                    :_MAX_EXPANSION
                ],
                text[:_MAX_EXPANSION],
            )
        if runs_code_later(ALIASES.get(name, name), text):
            return Effect.LATER_CODE
        return effect_of(name, arguments, near_database=self._near_database)

    def _check_checkpoint_call(
        self, numbers: range, line: str, call: ClusterCall, switches: list[re.Match[str]]
    ) -> None:
        if len(_CHECKPOINT_OPTION.findall(line)) == len(switches):
            self._contents.understood.update(numbers)
        if not any(switch["change"] for switch in switches):
            is_pasted = self._contents.may_have_prose or not self.is_batch
            reject_if(
                is_pasted and not self._has_checkpoints,
                "the output format of this command is undocumented",
            )
            return
        self.cluster = self.cluster or call.cluster
        another = call.cluster and fold(call.cluster) != fold(self.cluster)
        reject_if(another, f"the command targets a cluster other than {quoted(self.cluster)}")


def _read(contents: FileContents) -> Facts:
    has_output = (contents.may_have_prose or contents.has_prompt) and PRINTED.recognises(contents)
    try:
        tables = PRINTED.read(contents) if has_output else None
    except NoUsableData as refusal:  # no table in the file describes the cluster
        tables = Facts(unread=refusal.unread)
    reader = _LineReader(contents, tables)
    printed = tables or Facts()
    for numbers, line in _lines(contents.text):
        reader.read(numbers, line)
    if reader.is_batch and not contents.may_have_prose:
        lines = enumerate(contents.text.split("\n"), 1)
        contents.understood.update(number for number, line in lines if _REMARK.match(line))
    changes = reader.changes
    unread = reader.unread
    steps = steps_of_batch(contents.text, changes) if reader.is_batch else ()
    edits = changes or steps or any(switch["change"] for switch in _switches_in(contents.text))
    if not edits and not printed.resources:
        first = unread[0] if unread else Unread(None, "", "no checkpoint command found")
        problem = f"no usable data: {first.reason}"
        allowed = "cluster.exe commands that add checkpoints"
        error = NoUsableData(contents.path, first.line, problem, allowed, _EXPORT_ADVICE)
        error.unread = (*printed.unread, *unread)
        raise error
    return replace(
        printed,
        cluster=reader.cluster or printed.cluster,
        resources=(*printed.resources, *resources_after(changes)),
        changes=tuple(changes) if reader.is_batch else (),
        steps=steps,
        unread=(*printed.unread, *unread),
    )


def steps_of_batch(text: str, changes: Iterable[Change]) -> tuple[ScriptStep, ...]:
    """Return the stops, starts and edits of a batch file."""
    return batch_steps(text, _commands, changes)


def _changes(name: str, arguments: str, effect: Effect) -> list[Change]:
    if effect is Effect.HARMLESS:
        return []
    reject_if(effect is Effect.LATER_CODE, NOT_KNOWN[Effect.LATER_CODE])
    if name == "cluster":
        return cluster_exe_changes(arguments)
    return [Change(Action.START, "") if effect is Effect.STARTS else Change(Action.CALL, name)]


def cluster_exe_changes(arguments: str) -> list[Change]:
    """Return the changes of a call, or raise `UnclearInput` if its text does not determine them."""
    call = parse_call(arguments)
    effect = effect_of("cluster", arguments)
    name = call.names[0] if len(call.names) == 1 else ""
    resource = name if call.kind == "resource" else ""
    group = name if call.kind == "group" else ""
    start = Change(Action.START, resource, group=group)
    if effect not in NOT_KNOWN:
        return [start] if effect is Effect.STARTS else []
    reject_if(call.kind != "resource" or not call.switches, NOT_KNOWN[effect])
    reject_if(re.search("%|!\\w++!", str(call)), "the command contains a variable")
    reject_if(arguments.count('"') % 2, "the command has an unclosed quote")
    reject_if(not name or CONTROL_CHARACTER.search(name), "the command names no resource")
    reject_if(PLACEHOLDER.search(name), "the command has a placeholder")
    group = next((unquoted(s.value) for s in call.switches if s.name == "group"), "")
    change = Change(Action.START, name, cluster=call.cluster, certain=True)
    changes: list[Change] = []
    for switch in call.switches:
        if (edit := _CHECKPOINT_SWITCH.fullmatch(switch.name)) and edit["change"]:
            action = Action.ADD_CHECKPOINT if edit["change"] == "add" else Action.REMOVE_CHECKPOINT
            kind = CheckpointKind.CRYPTO if edit["crypto"] else CheckpointKind.REGISTRY
            keys = (parse_checkpoint(key, kind) for key in _values(switch, "checkpoint"))
            changes += (replace(change, action=action, checkpoint=key) for key in keys)
        elif switch.name in _ACTIONS:
            reject_if(switch.name == "create" and not group, "the command names no group")
            nodes = _values(switch, "node") if "owner" in switch.name else ()
            changes.append(replace(change, action=_ACTIONS[switch.name], group=group, nodes=nodes))
        else:
            other = SWITCHES.get((call.kind, switch.name), effect)
            reject_if(other in NOT_KNOWN or switch.operands, NOT_KNOWN[effect])
            changes += [change] if other is Effect.STARTS else []
    return changes


def _values(switch: Switch, noun: str) -> tuple[str, ...]:
    """Return the items of the comma-separated list after a switch."""
    words = [word for word in (switch.value, *switch.operands) if word]
    reject_if(not words, f"the command names no {noun}")
    reject_if(PLACEHOLDER.search(words[0]), "the command has a placeholder")
    reject_if(words[1:], "the argument has spaces outside quotes")
    is_list = _ARGUMENT_LIST.fullmatch(words[0])
    reject_if(not is_list, "the argument has commas or other text outside quotes")
    return tuple(map(unquoted, words[0].split(",")))


CLUSTER_EXE = Reader("cluster.exe commands", _recognises, _read, by_line=True)
