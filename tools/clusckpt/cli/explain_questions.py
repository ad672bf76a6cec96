"""The questions that `clusckpt explain` asks in a terminal. Prompts go to standard error."""

import sys
from dataclasses import replace
from typing import Final

import typer

from clusckpt.explain.answer import explain
from clusckpt.explain.diagnosis import Incident, next_question
from clusckpt.explain.facts import Facts, Names, Question
from clusckpt.explain.topology import listed_as, locate
from clusckpt.files.keys.doubtful_keys import doubt_about
from clusckpt.files.keys.written_keys import WrittenKey, read_key
from clusckpt.importers.reader import describe_fault
from clusckpt.messages.text import escaped, quoted
from clusckpt_model.names import fold

_CHANGED_ON: Final = ("changed_on", "On which node was the setting changed?")
_PLACEHOLDERS: Final = {
    "<RIGHT VALUE>": ("should_be", "What is the correct value?"),
    "<RESOURCE THAT LISTS THE KEY>": (
        "holder",
        "Which resource has the checkpoint, according to Get-ClusterCheckpoint?",
    ),
    "<KEY AS IT IS LISTED>": ("root", "Which key does Get-ClusterCheckpoint list for it?"),
    "<GROUP>": ("group", "Which group (role) is the service in?"),
    "<GROUP OF THE OTHER SERVICE>": ("guest", "Which group (role) is the other service in?"),
    "<ORIGINAL OWNER NODE>": _CHANGED_ON,
    "<OTHER NODE>": _CHANGED_ON,
}
"""For each placeholder of a repair, the field of `Names` that fills it, and the question."""


def at_terminal() -> bool:
    """Return whether a person can answer questions."""
    return sys.stdin.isatty() and sys.stdout.isatty()


def read_typed_key(text: str) -> WrittenKey:
    """Read a key, ignoring outer backslashes, and warn if it is doubtful. It may be empty."""
    if not text.strip("\\"):
        return WrittenKey("")
    read = read_key(text.rstrip("\\"))
    if read.fault:
        read = read_key(text.strip("\\"))
    if not read.fault and (doubt := doubt_about(read.key)):
        typer.echo(f"warning: --key {quoted(read.key)} {doubt.description}", err=True)
    return read


def ask_names(incident: Incident) -> Names:
    """Ask for the setting, the key and the resource, unless options gave them."""
    names = incident.names
    design = incident.topology.design
    setting = names.setting or _ask_name("What is the name of the setting (the registry value)?")
    key = names.key or _ask_key(r"Which registry key holds it, such as HKLM\SOFTWARE\Acme?")
    service = names.service
    known = {fold(name) for r in design.resources for name in (r.name, r.group)} if design else ()
    is_complete = design is not None and "resources" not in design.not_known
    while not service and (service := _ask_name("Which cluster resource runs the service?")):
        if is_complete and fold(service) not in known:
            typer.echo(f"the files have no resource {quoted(service)}", err=True)
            service = ""
    return replace(names, setting=setting, key=key, service=service)


def ask_facts(incident: Incident) -> Incident:
    """Ask the closed questions that bear on a cause that is still possible."""
    asked: list[Question] = []
    while question := next_question(incident, asked):
        incident = replace(incident, facts=_ask_fact(question, incident.facts))
        asked.append(question)
    return incident


def ask_placeholders(incident: Incident) -> Incident:
    """Ask for the names that the repair still lacks."""
    commands = " ".join(line for step in explain(incident).now for line in step.commands)
    names = incident.names
    for field, text in dict(q for label, q in _PLACEHOLDERS.items() if label in commands).items():
        if answer := _ask_root(text, names.key) if field == "root" else _ask_name(text):
            names = replace(names, **{field: answer})
    typer.echo(err=True)  # separates the last answer from the report
    return replace(incident, names=names, topology=locate(names, incident.topology.design))


def _prompt(text: str, hint: str = "Press Enter") -> str:
    typer.echo(f"\n{text}\n  {hint} if you do not know\n> ", nl=False, err=True)
    answer = sys.stdin.readline().strip()
    return "" if answer.lower() == "unknown" else answer


def _ask_name(text: str) -> str:
    """Remove the quotes that a shell would have removed from an option."""
    answer = _prompt(text)
    is_quoted = len(answer) > 1 and answer[0] == answer[-1] and answer[0] in "'\""
    return answer[1:-1] if is_quoted else answer


def _ask_key(text: str) -> str:
    while (read := read_typed_key(_ask_name(text))).fault:
        typer.echo(escaped(describe_fault(read.fault)), err=True)
    return read.key


def _ask_root(text: str, key: str) -> str:
    """Without the setting's key, nothing shows that the checkpoint covers it."""
    while key and (root := _ask_key(text)):
        if listed_as(root, key):
            return root
        typer.echo(f"{quoted(root)} is neither {quoted(key)} nor a key above it", err=True)
    return ""


def _ask_fact(question: Question, facts: Facts) -> Facts:
    while answer := _prompt(question.text, f"{', '.join(question.answers)}, or Enter").lower():
        matching = [known for known in question.answers if known.startswith(answer)]
        if len(matching) == 1:
            return question.answered(facts, matching[0])
        typer.echo(f"{quoted(answer)} is not a valid answer", err=True)
    return facts
