"""The work of `clusckpt explain`: read options and files, ask questions, write the answer."""

import sys
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

import msgspec
import typer

from clusckpt.cli.answers import opened, write_json
from clusckpt.cli.options import Format
from clusckpt.design.review.inputs import ReviewInput, read_design
from clusckpt.explain.answer import Verdict, explain
from clusckpt.explain.diagnosis import Incident, next_question
from clusckpt.explain.evidence import comparisons, log_messages, read_evidence, stored_copy_as_reg
from clusckpt.explain.facts import Facts, Names, Question, Then, from_nodes
from clusckpt.explain.output import format_answer
from clusckpt.explain.topology import locate
from clusckpt.explain.traces import incident_in_trace
from clusckpt.files.atomic_write import write_file
from clusckpt.files.hive_prefixes import without_hive
from clusckpt.files.key_checks import key_fault
from clusckpt.files.messages import quoted
from clusckpt.files.source_text import encoding_of
from clusckpt.files.source_text import opened as opened_source
from clusckpt.files.trace_file import trace_file
from clusckpt.importers.reader import told as describe_fault
from clusckpt.oracle.resource_failures import WithOwnFailures
from clusckpt_spec.formats.trace import TRACE_FORMAT

_HEAD_BYTES: Final = 65_536


def checked_key(given: str) -> str:
    """Return a key as the cluster lists it, below HKEY_LOCAL_MACHINE.

    Raises:
        typer.BadParameter: it is not a key of the computer.
    """
    key = without_hive(given.strip("\\"))
    if key and (fault := key_fault(key)):
        raise typer.BadParameter(describe_fault(fault), param_hint="--key")
    return key


def read_incident(
    facts: Facts, names: Names, now: Sequence[str], files: Sequence[Path]
) -> tuple[Incident, ReviewInput | None]:
    """Combine the options with the files; options take precedence.

    Raises:
        UnusableInput: a file cannot be used.
        typer.BadParameter: a value of --now is malformed.
    """
    values = dict(map(_node_value, now))
    traces = [path for path in files if path.is_file() and _is_trace(path)]
    others = [path for path in files if path not in traces]
    given = read_design(others) if others else None
    right = [node for node, value in values.items() if value == names.should_be]
    moved = facts.then in {Then.FAILOVER, Then.FAILBACK}
    if moved and len(right) == 1 and not (names.changed_on or names.running_on):
        names = replace(names, changed_on=right[0])
    evidence, topology = read_evidence(names, given) if given else (Facts(), locate(names))
    owners = {group.name: group.owner for group in given.cluster.groups} if given else {}
    facts = facts.over(from_nodes(facts, names, values, owners.get(topology.group) or ""))
    for trace in map(trace_file, traces):
        if found := incident_in_trace(trace.header, WithOwnFailures(trace.lines)):
            # Options that contradict the trace describe another run than the one it ends in.
            observed = found.observed if facts.agrees_with(found.facts) else None
            return replace(found, facts=facts.over(found.facts), observed=observed), given
    return Incident(facts.over(evidence), names, topology), given


def _node_value(written: str) -> tuple[str, str]:
    node, equals, value = written.partition("=")
    if not node or not equals:
        message = f"expected NODE=VALUE, such as N1=1433, but got {quoted(written)}"
        raise typer.BadParameter(message, param_hint="--now")
    return node, value


def _is_trace(path: Path) -> bool:
    with opened_source(path) as stream:
        head = stream.read(_HEAD_BYTES)
    return TRACE_FORMAT in head.decode(encoding_of(head), "replace")


def interview(incident: Incident, text: str | None) -> Incident:
    """Add the free text and, at a terminal, the answers to the closed questions.

    Raises:
        typer.BadParameter: there is nothing to explain, and nobody to ask.
    """
    at_terminal = sys.stdin.isatty() and sys.stdout.isatty()
    if text is None and not incident.facts.lost and not at_terminal:
        text = "" if sys.stdin.isatty() else sys.stdin.read()
        if not text.strip():
            message = (
                "no lost setting is described; pass a description in quotes, --then with other "
                "options, or --file with a trace that loses a setting"
            )
            raise typer.BadParameter(message, param_hint="QUESTION")
    incident = replace(incident, text=text or "")
    asked: list[Question] = []
    while at_terminal and not incident.observed and (question := next_question(incident, asked)):
        incident = replace(incident, facts=_ask(question, incident.facts))
        asked.append(question)
    return incident


def _ask(question: Question, facts: Facts) -> Facts:
    """Ask until the answer is an allowed one, or empty. Prompts stay out of the answer's stream."""
    while True:
        allowed = ", ".join(question.answers)
        typer.echo(f"\n{question.text}\n  {allowed}, or Enter if you do not know", err=True)
        typer.echo("> ", nl=False, err=True)
        answer = sys.stdin.readline().strip().lower()
        if answer in {"", "unknown"}:
            return facts
        matching = [known for known in question.answers if known.startswith(answer)]
        if len(matching) == 1:
            return question.answered(facts, matching[0])
        typer.echo(f"{quoted(answer)} is not a valid answer", err=True)


def write_stored_copy(path: Path, incident: Incident, given: ReviewInput | None) -> None:
    """Write the stored copy as a file for `reg import`.

    Raises:
        UnusableInput: the files have no stored copy, or the file cannot be written.
    """
    if given is None:
        message = "requires a stored copy; pass --file with a file such as 00000001.CPT"
        raise typer.BadParameter(message, param_hint="--reg")
    write_file(path, stored_copy_as_reg(given, incident.topology), "--reg")


def write_answer(
    incident: Incident, given: ReviewInput | None, form: Format, output: Path | None
) -> int:
    """Write the answer, and return the exit status: 3 if the cause is open."""
    answer = explain(incident)
    files = given.facts if given else ()
    compared, logs = comparisons(files), log_messages(files)
    with opened(output) as console:
        if form is Format.JSON:
            more = {"compared": msgspec.to_builtins(compared), "logs": list(logs)}
            write_json(console, msgspec.to_builtins(answer) | more)
        else:
            console.out(format_answer(answer, logs, compared), end="")
    return 3 if answer.verdict is Verdict.OPEN else 0
