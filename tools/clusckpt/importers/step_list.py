"""Collect the steps of a script in any language; see `ScriptStep`."""

import re
from collections.abc import Iterable, Iterator, Sequence
from itertools import count
from typing import Final

from clusckpt.files.keys.written_keys import read_key
from clusckpt.importers.cluster_call import parse_call
from clusckpt.importers.facts import Action, Change, ScriptStep, StepKind
from clusckpt_spec.formats.cluster import RegistryCheckpoint

UNKNOWN: Final = "\ue000"
"""In an evaluated argument, it stands for a part that the script does not determine."""

END: Final = 0
"""The label of the end of the script."""

_MACHINE = re.compile(
    r"(?:(?:[\w.]++\\)?registry::|\\\\[^\\]++\\)?(?:HKLM:\\?|(?:HKLM|HKEY_LOCAL_MACHINE)(?:\\|\Z))",
    re.IGNORECASE,
)
_OPEN_REST = re.compile(rf"\\?[^\\]*?[{UNKNOWN}*?].*", re.DOTALL)
_CA_SETTING = re.compile(r"[-/](?:set|del)reg\s++['\"]?+(?!chain|enroll|template)", re.IGNORECASE)
"""Matches the edits of `certutil` that go to the key of the certification authority."""
_CA_KEY = r"HKLM\System\CurrentControlSet\Services\CertSvc\Configuration"
_KINDS: Final = {
    Action.ADD_CHECKPOINT: StepKind.ADD_CHECKPOINT,
    Action.REMOVE_CHECKPOINT: StepKind.REMOVE_CHECKPOINT,
    Action.ADD_RESOURCE: StepKind.ADD_RESOURCE,
    Action.REMOVE_RESOURCE: StepKind.REMOVE,
    Action.REMOVE_GROUP: StepKind.REMOVE,
}
_SWITCHES: Final = {
    **dict.fromkeys(("off", "offline"), StepKind.STOP),
    **dict.fromkeys(("on", "online"), StepKind.START),
}


def is_registry_path(path: str) -> bool:
    """Return whether a path is certainly in HKEY_LOCAL_MACHINE."""
    return _MACHINE.match(path) is not None


class StepList:
    """The steps so far. `line` and `text` are those of the command that is being read."""

    def __init__(self) -> None:
        """Start with no command."""
        self._steps = [ScriptStep(StepKind.BEGIN)]
        self._labels = count(END + 1)
        self._unclear_stops: set[tuple[str, bool]] = set()
        self.line = 0
        self.text = ""
        self.branch_depth = 0

    def finished(self) -> tuple[ScriptStep, ...]:
        """Return the steps, or none if the script writes no key."""
        has_edit = any(step.kind in {StepKind.EDIT, StepKind.RECREATE} for step in self._steps)
        return (*self._steps, ScriptStep(StepKind.LABEL, label=END)) if has_edit else ()

    def new_label(self) -> int:
        """Return a label that no step has yet."""
        return next(self._labels)

    def control(self, kind: StepKind, label: int) -> None:
        """Add a jump or a label."""
        self._steps.append(ScriptStep(kind, label=label))

    def start_or_stop(
        self,
        kind: StepKind,
        resource: str = "",
        group: str = "",
        is_part: bool = False,  # noqa: FBT001, FBT002 - the fields of a `Target`
        written: str = "",
    ) -> None:
        """Add a start or a stop, for the target that is `written` so.

        With `is_part`, it is for some unknown members of the group.
        """
        name = resource or group
        if not name or re.search(f"[{UNKNOWN}*?]", name):
            step = ScriptStep(kind, is_unclear=True)
        else:
            step = ScriptStep(kind, resource, group, is_unclear=is_part)
        if step.is_unclear and kind is StepKind.STOP:
            self._unclear_stops.add((written, is_part))
        elif step.is_unclear:
            # `Start-ClusterGroup $Role` undoes `Stop-ClusterGroup $Role`. A start of `$Disk`, or
            # of only some members of `$Role`, does not.
            undone = {(written, is_part), (written, True)}
            step = step._replace(undoes_stop=not self._unclear_stops.isdisjoint(undone))
        self._steps.append(step)

    def edit(self, path: str, *, recreates: bool = False, may_be_file: bool = False) -> None:
        """Add the edit of a path, if that may be a key of HKEY_LOCAL_MACHINE."""
        hive = _MACHINE.match(path)
        if hive is None and (may_be_file or not path.startswith(UNKNOWN)):
            return
        whole = path[hive.end() :].rstrip("\\") if hive else UNKNOWN
        known = _OPEN_REST.sub("", whole, count=1)
        key, fault = read_key(known) if known else ("", None)
        is_unclear = known != whole
        if fault is None and (key or is_unclear):
            kind = StepKind.RECREATE if recreates and not is_unclear else StepKind.EDIT
            step = ScriptStep(kind, key=key, is_unclear=is_unclear, line=self.line, text=self.text)
            self._steps.append(step._replace(is_in_branch=self.branch_depth > 0))

    def changes(self, changes: Iterable[Change]) -> None:
        """Add the changes of checkpoints and resources that a command makes."""
        for change in changes:
            kind = _KINDS.get(change.action)
            entry = change.checkpoint
            key = entry.key if isinstance(entry, RegistryCheckpoint) else ""
            if change.action is Action.REMOVE_GROUP:
                self._steps.append(ScriptStep(StepKind.REMOVE, group=change.group))
            elif kind and (key or not entry):  # A key container has no edits.
                self._steps.append(ScriptStep(kind, change.resource, key=key))

    def program(self, name: str, arguments: Sequence[str]) -> None:
        """Add what `cluster.exe`, `reg.exe` or `certutil.exe` does with its evaluated arguments."""
        words = [word.lower() for word in arguments]
        if name == "cluster":
            call = parse_call(" ".join(_quoted(arguments)))
            target = {call.kind: "".join(call.names[:1])}
            kinds = (_SWITCHES.get(switch.name) for switch in call.switches)
            for kind in filter(None, kinds if call.kind in {"resource", "group"} else ()):
                names = target.get("resource", ""), target.get("group", "")
                self.start_or_stop(kind, *names, written=self.text.lower().partition("/")[0])
        elif name == "reg" and words[1:] and words[0] in {"add", "delete"}:
            has_value = any(word.startswith("/v") for word in words)
            self.edit(arguments[1], recreates=words[0] == "delete" and not has_value)
        elif name == "reg" and words[2:] and words[0] == "copy":
            self.edit(arguments[2])
        elif name == "certutil" and _CA_SETTING.search(" ".join(arguments)):
            self.edit(_CA_KEY)


def _quoted(arguments: Iterable[str]) -> Iterator[str]:
    return (word if word.startswith("/") else f'"{word}"' for word in arguments)
