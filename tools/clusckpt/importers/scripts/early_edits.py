"""Find the registry edits that a script makes before a start, and the keys that it recreates.

A start restores the stored copy of each checkpointed key, which undoes such an edit. The review
decides whether the key is checkpointed, because the checkpoint may be in another file.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING

from clusckpt.files.keys.written_keys import read_key
from clusckpt.importers.facts import Action, Change, EarlyEdit, StartOrStop
from clusckpt.importers.powershell.syntax import (
    Script,
    ancestors,
    arguments_of,
    is_inside,
    name_of,
    piped_into,
    source_of,
    words_of,
)
from clusckpt.importers.powershell.values import Evaluator, Signature
from clusckpt.importers.powershell.variables import Variables
from clusckpt.importers.reader import UnclearInput
from clusckpt_model.names import fold, is_under
from clusckpt_spec.formats.cluster import RegistryCheckpoint

if TYPE_CHECKING:
    from tree_sitter import Node

_WRITES = re.compile(r"(?:set|new|remove|clear|rename)-item(?:property)?|reg|certutil")
_CA_SETTING = re.compile(r"[-/](?:set|del)reg\s++['\"]?+(?!chain|enroll|template)", re.IGNORECASE)
"""Matches the edits of `certutil` that go to the key of the certification authority."""
_CA_KEY = r"System\CurrentControlSet\Services\CertSvc\Configuration"
_RECREATES = re.compile(
    r"new-item\s.*-fo|remove-item\s|reg\s+delete\s(?!.*\s/v)",
    re.IGNORECASE | re.DOTALL,
)
_BRANCHES = frozenset({"if_statement", "elseif_clause"})
_OTHERWISE = frozenset({"else_clause", "catch_clause"})
_NEGATED_CONDITION = re.compile(r"[^{]*?(?:-not\b|!|-ne\b|\$false|\$null)", re.IGNORECASE)
_WHAT_IF = re.compile(r"\s-whatif(?!\S)", re.IGNORECASE)
_STARTS_OR_STOPS = re.compile(r"(start|stop)-cluster(resource|group)")
_SIGNATURE = Signature("name wait", "ignorelocked choosebestnode")


def early_edits(
    script: Script, variables: Variables, edits: Mapping[Node, Sequence[Change]]
) -> Iterator[EarlyEdit]:
    """Yield each key that is edited before a start, unless the edit reaches the stored copy.

    It does if the checkpoint is added afterwards. The review decides whether a stop saves it.
    Then yield each key that is deleted or recreated, unless its checkpoint is added afterwards.
    """
    written: list[tuple[int, str]] = []
    recreated: list[str] = []
    tested: set[str] = set()
    places: dict[StartOrStop, int] = {}  # of the latest of each, in that order
    for command in script.commands:
        name = name_of(command)
        evaluator = Evaluator(variables)
        if name in {"test-path", "get-item"}:
            tested.update(map(fold, _written_keys(command, evaluator)))
        if _WRITES.fullmatch(name):
            keys = [*_written_keys(command, evaluator)]
            written += ((command.start_byte, key) for key in keys)
            recreated += (key for key in keys if _recreates(command, is_tested=fold(key) in tested))
        for edit in edits.get(command, ()):
            if edit.action is Action.ADD_CHECKPOINT and isinstance(
                edit.checkpoint, RegistryCheckpoint
            ):
                written = [item for item in written if not is_under(edit.checkpoint.key, item[1])]
                recreated = [key for key in recreated if not is_under(key, edit.checkpoint.key)]
        if step := _start_or_stop(command, evaluator):
            since = places.get(step, -1)
            if step.is_start:
                for place, key in written:
                    if place > since:
                        before = tuple(other for other, at in places.items() if at < place)
                        after = tuple(other for other, at in places.items() if at > place)
                        yield EarlyEdit(key, step.resource, step.group, before=before, after=after)
            places.pop(step, None)
            places[step] = command.start_byte
    yield from (EarlyEdit(key, recreated=True) for key in recreated)


def _start_or_stop(command: Node, evaluator: Evaluator) -> StartOrStop | None:
    if not (action := _STARTS_OR_STOPS.fullmatch(name_of(command))):
        return None
    is_start = action[1] == "start"
    # After `Get-ClusterGroup G1 | Get-ClusterResource`, the command is about the whole group.
    source: Node | None = command
    while source is not None and name_of(source) != "get-clustergroup":
        source = piped_into(source)
    kind = "group" if source else action[2]
    with suppress(UnclearInput, RecursionError):
        named = source or command
        target = evaluator.resource(named, evaluator.bind(named, _SIGNATURE), "name")
        return StartOrStop(is_start, **{kind: target})
    return StartOrStop(is_start)


def _recreates(command: Node, *, is_tested: bool) -> bool:
    """`is_tested` says that the script has asked whether the key exists, to create it if not."""
    text = f"{name_of(command)} {arguments_of(command)}"
    is_guarded = is_tested and name_of(command) == "new-item" and _needs_a_failed_test(command)
    return bool(_RECREATES.match(text)) and not (is_guarded or _WHAT_IF.search(text))


def _needs_a_failed_test(command: Node) -> bool:
    """Return whether a command is in an `else`, a `catch`, or an `if` with a negated condition."""
    branches = (node for node in ancestors(command) if node.type in _BRANCHES)
    is_negated = any(_NEGATED_CONDITION.match(source_of(node)) for node in branches)
    return is_negated or is_inside(command, _OTHERWISE)


def _written_keys(command: Node, evaluator: Evaluator) -> Iterator[str]:
    """Yield the first argument of a command that is a key of HKEY_LOCAL_MACHINE."""
    if name_of(command) == "certutil":
        yield from [_CA_KEY] if _CA_SETTING.search(arguments_of(command)) else []
        return
    arguments = []
    for word in words_of(command):
        with suppress(UnclearInput, RecursionError):
            arguments.append(evaluator.text(word))
    with suppress(UnclearInput, RecursionError):
        arguments += evaluator.splatted(command, "path")
    if name_of(command) == "reg" and "".join(arguments[:1]).lower() not in {"add", "delete"}:
        return
    for text in arguments:
        key, fault = read_key(text.rstrip("\\"))
        if fault is None and key != text.rstrip("\\"):
            yield key
            return
