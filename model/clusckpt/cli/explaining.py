"""The work of `clusckpt explain`: listening, asking, and writing the answer."""

import sys
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path

import msgspec
import typer

from clusckpt.cli.answers import opened, write_json
from clusckpt.cli.options import Format
from clusckpt.core.names import fold
from clusckpt.design.explain.answers import Verdict, explain
from clusckpt.design.explain.evidence import comparisons, saved_as_reg, seen_in_logs, with_files
from clusckpt.design.explain.parsing import told_by
from clusckpt.design.explain.questions import Question, next_question
from clusckpt.design.explain.text import compared_as_text, told_as_text
from clusckpt.design.explain.timelines import Cause, Seen
from clusckpt.design.explain.told import Names, Then, Told, completed
from clusckpt.design.explain.traces import told_by_trace
from clusckpt.design.review.inputs import ReviewInput, read_design
from clusckpt.files.hive_names import without_hive
from clusckpt.files.key_checks import key_fault
from clusckpt.files.source_text import opened as opened_source
from clusckpt.files.trace_file import trace_file
from clusckpt.files.wording import quoted
from clusckpt.files.writing import write_file
from clusckpt.importers.reader import told as described
from clusckpt.oracle.own_failures import WithOwnFailures
from clusckpt_spec.formats.trace import TRACE_FORMAT

MOST_QUESTIONS = 3
"""More than that nobody wants to be asked at night."""

_HEAD = 4096
_ALLOWED = (
    "what happened, in quotes; or --then and other options; or --file with a trace; see "
    "clusckpt explain --help"
)


def told_by_options(
    names: Names,
    *,
    running: bool | None,
    running_on: str = "",
    then: Then | None,
    listed: bool | None,
    right: str | None,
    now: Sequence[str],
) -> Told:
    """What is told by options; whoever says what happened then has lost the setting.

    Raises:
        typer.BadParameter: if something is no value of a node, or no key of the computer.
    """
    told = Told(names=_with_key(names), running=running, then=then, listed=listed)
    values = dict(map(_value_of_node, now))
    if running_on and names.changed_on and fold(running_on) != fold(names.changed_on):
        lost = _seen_now(told, values, right).lost if values else Seen.WRONG
        apart = replace(told.names, other=running_on)
        elsewhere = frozenset({Cause.CHANGED_ELSEWHERE})
        return replace(told, names=apart, lost=lost, points_to=elsewhere)
    if values:
        return _seen_now(told, values, right)
    return replace(told, lost=Seen.WRONG) if then else told


def _with_key(names: Names) -> Names:
    r"""The names with a key as the cluster lists it: below HKEY_LOCAL_MACHINE."""
    key = without_hive(names.key.strip("\\"))
    if key and (fault := key_fault(key)):
        raise typer.BadParameter(described(fault), param_hint="--key")
    return replace(names, key=key, value=names.setting if key else "")


def _value_of_node(written: str) -> tuple[str, str]:
    node, equals, value = written.partition("=")
    if not node or not equals:
        message = f"{quoted(written)} is no value of a node; allowed: NODE=VALUE, such as N1=1433"
        raise typer.BadParameter(message, param_hint="--now")
    return node, value


def _seen_now(told: Told, now: Mapping[str, str], right: str | None) -> Told:
    """What follows from the values that nodes have; unless told, the changed one is right.

    If all have the same, and somebody asks all the same, it is wrong everywhere.
    """
    first = told.names.changed_on or next(iter(now))
    by_node = {fold(node): value for node, value in now.items()}
    if right is None and len(set(now.values())) > 1:
        right = by_node.get(fold(first), "")
    wrong = [node for node, value in now.items() if value != right]
    if not wrong:
        return told
    lost = Seen.MISSING if all(not now[node] for node in wrong) else Seen.WRONG
    other = next((node for node in wrong if fold(node) != fold(first)), "")
    told = replace(told, lost=lost, names=replace(told.names, changed_on=first, other=other))
    if fold(first) not in by_node:
        return told
    left = Seen.RIGHT if by_node[fold(first)] == right else lost
    if told.then is Then.FAILOVER:
        return replace(told, left_behind=left)
    return replace(told, apart=left is Seen.RIGHT and told.then in {None, Then.START})


class Explaining:
    """One call for help: what was told, and the files that came with it."""

    def __init__(self, told: Told, files: Sequence[Path]) -> None:
        """Take what options say, and read the files.

        Raises:
            UnusableInput: if a file cannot be used.
        """
        self.told = told
        traces = [path for path in files if path.is_file() and _is_trace(path)]
        others = [path for path in files if path not in traces]
        self.given: ReviewInput | None = read_design(others) if others else None
        for path in traces:
            trace = trace_file(path)
            found = told_by_trace(trace.header, WithOwnFailures(trace.lines))
            self.told = completed(self.told, found) if found else self.told

    def listen(self, question: str | None) -> None:
        """Take what the user says; at a terminal, ask for what would tell causes apart.

        Raises:
            typer.BadParameter: if nothing is told of a setting.
        """
        is_person = sys.stdin.isatty() and sys.stdout.isatty()
        if self.given is not None:
            self.told = with_files(self.told, self.given)
        if question is None and self.told.lost is None:
            question = _prompt("What happened?") if is_person else _piped()
            if not question.strip():
                message = f"nothing is told of a setting that was lost; allowed: {_ALLOWED}"
                raise typer.BadParameter(message, param_hint="QUESTION")
        if question is not None:
            self.told = completed(self.told, told_by(question))
        if self.given is not None:
            self.told = with_files(self.told, self.given)  # which are named in the question
        asked: list[Question] = []
        while is_person and len(asked) < MOST_QUESTIONS:
            further = next_question(self.told, asked)
            if further is None:
                break
            self.told = _answered(further, self.told)
            asked.append(further)

    def write_saved(self, path: Path) -> None:
        """Write the saved copy as a file for `reg import`.

        Raises:
            UnusableInput: if there is none among the files, or the file cannot be written.
        """
        if self.given is None:
            message = "needs a saved copy; allowed: --file with a file such as 00000001.CPT"
            raise typer.BadParameter(message, param_hint="--reg")
        write_file(path, saved_as_reg(self.given, self.told.names), "--reg")

    def answer(self, form: Format, output: Path | None) -> int:
        """Write the answer, and give the exit status: 3 if several causes are possible."""
        found = explain(self.told)
        files = self.given.facts if self.given else ()
        compared, seen = comparisons(files), seen_in_logs(files)
        with opened(output) as console:
            if form is Format.JSON:
                more = {"compared": msgspec.to_builtins(compared), "logs": list(seen)}
                write_json(console, msgspec.to_builtins(found) | more)
            else:
                console.out(told_as_text(found, seen) + compared_as_text(compared), end="")
        return 3 if found.verdict is Verdict.OPEN else 0


def _is_trace(path: Path) -> bool:
    with opened_source(path) as stream:
        return TRACE_FORMAT.encode() in stream.read(_HEAD)


def _answered(asked: Question, told: Told) -> Told:
    """Ask at the terminal until the answer is one that can be given, or none.

    Whoever was there knows the node as well, and may name it behind the answer.
    """
    allowed = ", ".join(asked.answers)
    while True:
        given = _prompt(f"\n{asked.text}\n  {allowed}, or Enter if you do not know")
        answer, _, node = given.strip().partition(" ")
        if not answer:
            return told
        if answer.lower() in asked.answers:
            names = replace(told.names, changed_on=told.names.changed_on or node.strip())
            return asked.answered(replace(told, names=names), answer.lower())
        typer.echo(f"{quoted(given)} is no answer")


def _piped() -> str:
    """What comes through a pipe; nobody is waited for who was not asked."""
    return "" if sys.stdin.isatty() else sys.stdin.read()


def _prompt(question: str) -> str:
    """Ask at the terminal; who ends the input has no answer."""
    typer.echo(question)
    try:
        return input("> ")
    except EOFError:
        return ""
