"""Find the registry edits that a script makes before it starts a resource or group.

A start restores the stored copy of each checkpointed key, which undoes such an edit. The review
decides whether the key is checkpointed, because the checkpoint may be in another file.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING

from clusckpt.core.names import fold, fold_path, lies_under, parse_path
from clusckpt.files.written_keys import read_key
from clusckpt.importers.facts import EarlyEdit
from clusckpt.importers.powershell.edits import CheckpointEdit
from clusckpt.importers.powershell.syntax import Script, name_of, words_of
from clusckpt.importers.powershell.values import Evaluator, Signature
from clusckpt.importers.powershell.variables import Variables
from clusckpt.importers.reader import UnclearInput
from clusckpt_spec.formats.cluster import RegistryCheckpoint

if TYPE_CHECKING:
    from tree_sitter import Node

_WRITES = re.compile(r"(?:set|new|remove|clear|rename)-item(?:property)?|sp|ni|rp|reg")
_STARTS_OR_STOPS = re.compile(r"(start|stop)-cluster(resource|group)")
_SIGNATURE = Signature("name wait", "ignorelocked choosebestnode")


def early_edits(
    script: Script, variables: Variables, edits: Mapping[Node, Sequence[CheckpointEdit]]
) -> Iterator[EarlyEdit]:
    """Yield each key that is edited before a start, unless the edit reaches the stored copy.

    It does if the checkpoint is added afterwards, or if the resource is still to be stopped.
    """
    written: list[tuple[int, str]] = []
    since: dict[tuple[str, str], int] = {}
    for command in script.commands:
        name, evaluator = name_of(command), Evaluator(variables)
        if _WRITES.fullmatch(name):
            written += ((command.start_byte, key) for key in _written_keys(command, evaluator))
        for edit in edits.get(command, ()):
            if edit.adds and isinstance(edit.checkpoint, RegistryCheckpoint):
                written = [item for item in written if not is_under(item[1], edit.checkpoint.key)]
        if not (action := _STARTS_OR_STOPS.fullmatch(name)):
            continue
        with suppress(UnclearInput, RecursionError):
            target = evaluator.resource(command, evaluator.bind(command, _SIGNATURE), "name")
            subject = action[2], fold(target)
            resource, group = (target, "") if action[2] == "resource" else ("", target)
            for place, key in written if action[1] == "start" else ():
                if place > max(since.get(subject, -1), since.get((action[2], ""), -1)):
                    yield EarlyEdit(key, resource, group)
            since[subject] = command.start_byte
            if action[1] == "stop":  # the script does not show which resource is in which group
                since["group" if resource else "resource", ""] = command.start_byte


def is_under(key: str, root: str) -> bool:
    """Return whether a key is a root or lies below it."""
    return lies_under(fold_path(parse_path(root)), fold_path(parse_path(key)))


def _written_keys(command: Node, evaluator: Evaluator) -> Iterator[str]:
    """Yield the first argument of a command that is a key of HKEY_LOCAL_MACHINE."""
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
