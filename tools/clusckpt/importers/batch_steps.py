"""Find the steps of a batch file. Its `goto` may skip lines, and its `call` runs a subroutine."""

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Final

from clusckpt.importers.backstop import excerpt
from clusckpt.importers.facts import Change, ScriptStep, StepKind
from clusckpt.importers.step_list import END, UNKNOWN, StepList

Commands = Callable[[str], Iterable[tuple[str, str]]]
"""Returns the name and the arguments of each command in a line."""

_MAX_LINES: Final = 20_000
"""The most lines that are followed. Each call of a subroutine counts its lines again."""
_MAX_CALL_DEPTH: Final = 8
_MAX_VALUE: Final = 8_191

_LABEL = re.compile(r"[\s@]*+:(\w[\w.-]*+)")
_CALL = re.compile(r"\bcall\s++:(\w[\w.-]*+)(.*)", re.IGNORECASE)
_SET = re.compile(r'\s*+(?:/\w\s++)?"?(\w++)=(.*?)"?\s*+')
_VARIABLE = re.compile(r"([%!])(\w++)\1|%~?([1-9])|%[%~]*+[\w*]++")
_WORD = re.compile(r'(?:"[^"]*+"|[^\s"])++')
_BRANCH = re.compile(r"[\s@(]*+(?:if|for)\b", re.IGNORECASE)
_ELSE = re.compile(r"\)\s*+else\b", re.IGNORECASE)
_CONDITIONAL = re.compile(r"&[\s@(]*+(?:if|for)\b|\|\||&&", re.IGNORECASE)
_NOT_SYNTAX = re.compile(r'"[^"]*+"|\^.|^@?(?:rem\b|::).*', re.IGNORECASE)


def batch_steps(text: str, commands: Commands, changes: Iterable[Change]) -> tuple[ScriptStep, ...]:
    """Return the steps of a batch file, given its changes of checkpoints and resources."""
    reader = _BatchReader(_joined(text.split("\n")), commands, changes)
    reader.run(0, END, ())
    return reader.steps.finished()


def _joined(lines: Iterable[str]) -> list[str]:
    """Move what follows a caret to the line of its command. The numbers of the lines stay."""
    joined: list[str] = []
    parts: list[str] = []
    for line in lines:
        parts.append(line.rstrip().removesuffix("^"))
        if not line.rstrip().replace("^^", "").endswith("^"):
            joined += [" ".join(parts), *[""] * (len(parts) - 1)]
            parts = []
    return [*joined, " ".join(parts)]


class _BatchReader:
    def __init__(self, lines: Sequence[str], commands: Commands, changes: Iterable[Change]) -> None:
        self.steps = StepList()
        self._lines = lines
        self._commands = commands
        self._changes: dict[int, list[Change]] = {}
        for change in changes:
            self._changes.setdefault(change.line, []).append(change)
        labels = ((_LABEL.match(line), index) for index, line in enumerate(lines))
        self._places = {label[1].lower(): index for label, index in labels if label}
        self._values: dict[str, str] = {}
        self._calls = 0
        self._followed = 0

    def run(self, first: int, end: int, arguments: Sequence[str]) -> None:
        """Follow the lines from one on. `exit /b` and `goto :eof` jump to the label `end`."""
        labels: dict[str, int] = {"eof": end}
        blocks: list[tuple[int, int]] = []
        depth = 0
        for index in range(first, len(self._lines)):
            self._followed += 1
            if self._followed > _MAX_LINES:
                self.steps.start_or_stop(StepKind.STOP)
                self.steps.edit(UNKNOWN)
                return
            line = self._lines[index].strip()
            if label := _LABEL.match(line):
                self.steps.control(StepKind.LABEL, self._label(label[1], labels))
                continue
            self.steps.line = index + 1
            self.steps.text = excerpt(line)
            for position, part in enumerate(_ELSE.split(line)):
                if position and blocks:
                    self._close(blocks, has_else=True)
                if _BRANCH.match(part) and position and blocks:
                    self.steps.control(StepKind.MAY_JUMP, blocks[-1][0])
                elif _BRANCH.match(part):
                    self._open(blocks)
                self._part(part, labels, arguments)
            self.steps.changes(self._changes.get(index + 1, ()))
            # A branch ends with its line, unless a parenthesis stays open.
            code = _NOT_SYNTAX.sub("", line)
            depth = max(0, depth + code.count("(") - code.count(")"))
            self._fit(blocks, depth)
        self._fit(blocks, 0)

    def _fit(self, blocks: list[tuple[int, int]], depth: int) -> None:
        while len(blocks) > depth:
            self._close(blocks, has_else=False)
        while len(blocks) < depth:
            self._open(blocks)

    def _open(self, blocks: list[tuple[int, int]]) -> None:
        """Begin a block. It has a label for skipping it, and one for the end of its `else`."""
        blocks.append((self.steps.new_label(), self.steps.new_label()))
        self.steps.control(StepKind.MAY_JUMP, blocks[-1][0])
        self.steps.branch_depth += 1

    def _close(self, blocks: list[tuple[int, int]], *, has_else: bool) -> None:
        skipped, end = blocks.pop()
        self.steps.control(StepKind.JUMP, end)
        self.steps.control(StepKind.LABEL, skipped)
        if has_else:
            blocks.append((self.steps.new_label(), end))
        else:
            self.steps.control(StepKind.LABEL, end)
            self.steps.branch_depth -= 1

    def _label(self, name: str, labels: dict[str, int]) -> int:
        return labels.setdefault(name.lower(), self.steps.new_label())

    def _part(self, line: str, labels: dict[str, int], arguments: Sequence[str]) -> None:
        """Follow a line, or the part of it on one side of `else`."""
        steps = self.steps
        is_optional = _CONDITIONAL.search(line) is not None
        for name, text in self._commands(line):
            words = _words(self._expanded(text, arguments))
            if name == "set" and (assigned := _SET.fullmatch(text)):
                is_known = not (is_optional or steps.branch_depth or text.lstrip().startswith("/"))
                value = self._expanded(assigned[2], arguments) if is_known else UNKNOWN
                self._values[assigned[1].lower()] = value[:_MAX_VALUE]
            elif name in {"goto", "exit"}:
                target = "".join(words[:1]).lstrip(":").lower() if name == "goto" else "eof"
                is_forward = target == "eof" or self._places.get(target, 0) >= steps.line
                kind = StepKind.JUMP if is_forward and not is_optional else StepKind.MAY_JUMP
                steps.control(kind, self._label(target, labels))
            else:
                steps.program(name, words)
        if (call := _CALL.search(line)) and not line.lower().startswith(("rem", "::")):
            self._call(call[1].lower(), _words(self._expanded(call[2], arguments)))

    def _call(self, name: str, arguments: Sequence[str]) -> None:
        if name in self._places and self._calls < _MAX_CALL_DEPTH:
            end = self.steps.new_label()
            self._calls += 1
            self.run(self._places[name], end, arguments)
            self._calls -= 1
            self.steps.control(StepKind.LABEL, end)

    def _expanded(self, text: str, arguments: Sequence[str]) -> str:
        values: Mapping[str, str] = self._values | {str(n): a for n, a in enumerate(arguments, 1)}
        return _VARIABLE.sub(lambda m: values.get((m[2] or m[3] or "").lower(), UNKNOWN), text)


def _words(text: str) -> list[str]:
    return [word.replace('"', "") for word in _WORD.findall(text)]
