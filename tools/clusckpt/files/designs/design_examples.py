"""Add a correct line to each error in a design, for authors who write one by hand."""

import re
from dataclasses import dataclass
from typing import Final

lazy from yaml import MarkedYAMLError

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.conversion import SEE_FORMAT_DOCS
from clusckpt.files.syntax.locations import Fault, Location, Source
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT

_KEY: Final = r"key: Software\Acme"
EXAMPLES: Final = {
    "format": f"format: {CLUSTER_FORMAT}",
    "name": "name: Finance",
    "nodes": "nodes: [N1, N2]",
    "platform": "platform: x64",
    "not_known": "not_known: [resources]",
    "groups": "groups: [{name: G1, owner: N1}]",
    "groups.name": "name: G1",
    "groups.owner": "owner: N1",
    "groups.preferred_owners": "preferred_owners: [N1, N2]",
    "resources": "resources: [{name: Payroll, group: G1, possible_owners: [N1, N2]}]",
    "resources.name": "name: Payroll",
    "resources.group": "group: G1",
    "resources.id": "id: 3f0d9f0e-6b0e-4f0e-9b3c-0a6a3f1d2c11",
    "resources.type": "type: Generic Service",
    "resources.possible_owners": "possible_owners: [N1, N2]",
    "resources.dependencies": "dependencies: [Disk]",
    "resources.dependency_sets": "dependency_sets: [[Disk], [IP 1, IP 2]]",
    "resources.crypto_checkpoints": r"crypto_checkpoints: [1\Acme Provider\Payroll]",
    "resources.not_known": "not_known: [registry_checkpoints]",
    **{
        f"resources.{keys}{field}": line
        for keys in ("registry_checkpoints", "required_keys")
        for field, line in (("", f"{keys}: [{{{_KEY}}}]"), (".key", _KEY), (".view", "view: 32"))
    },
}
"""A correct YAML line for each field, by its path without list indexes."""

COMPLETE_DESIGN: Final = r"""A complete design in YAML:
  format: clusckpt-cluster/1
  nodes: [N1, N2]
  groups: [{name: G1, owner: N1}, {name: G2, owner: N2}]
  resources:
    - {name: Web, group: G1, possible_owners: [N1, N2], registry_checkpoints: [Software\Web]}
    - {name: Db, group: G2, possible_owners: [N1, N2], registry_checkpoints: [Software\Db]}"""
"""Ends an error about the fields of a design, as a note, because `str(error)` is one line."""

_SYNONYMS: Final = {
    "registry_checkpoints": "checkpoints? | (registry_?)?keys? | registry",
    "possible_owners": "(owner_?)?nodes? | owners? | hosts",
    "dependencies": "depends(_?on)? | requires",
    "dependency_sets": "alternatives | (any|one)_?of | (dependency_?)?expression",
    "group": "role | owner_?group",
    "groups": "roles",
    "owner": "(owner_?)?node | current_?owner",
    "nodes": "servers | hosts",
    "key": "path | root | name",
    "name": "resource | cluster",
}
"""Names that authors use for a field, and that are not similar enough for a spelling suggestion."""

_FIELD: Final = re.compile(r'(missing|unknown) field "(.*)"')
_SUGGESTION: Final = re.compile(r'did you mean "(.*)"\?')
_WRITTEN_FIELD: Final = re.compile(r"(\w+)\"?\s*[:=]")


@dataclass(frozen=True, slots=True)
class WithExamples:
    """A source whose errors end with a correct line for the field."""

    source: Source

    def refusal(self, location: Location, fault: Fault) -> UnusableInput:
        """Return the exception for a fault at a location."""
        path = [step for step in location if isinstance(step, str)]
        advice = fault.advice.removesuffix(f"; {SEE_FORMAT_DOCS}")
        if field := _FIELD.match(fault.came):
            if field[1] == "missing":
                path.append(field[2])
            else:
                path, advice = _intended_field(path[:-1], field[2], advice)
        line = EXAMPLES.get(".".join(path), EXAMPLES["format"])
        if (
            isinstance(location[-1] if location else None, int)
            and line.endswith("}]")
            and not field
        ):
            item = line.partition("[")[2].removesuffix("]")
            line = f"- {_KEY if _KEY in item else item}"
        return self.source.refusal(location, fault._replace(advice=_with_example(advice, line)))


def _intended_field(parent: list[str], name: str, advice: str) -> tuple[list[str], str]:
    """Return the path of the field that an unknown field probably stands for, and the advice."""
    for meant, synonyms in _SYNONYMS.items():
        is_synonym = re.fullmatch(synonyms, name, re.IGNORECASE | re.VERBOSE)
        if is_synonym and ".".join((*parent, meant)) in EXAMPLES:
            return [*parent, meant], f'did you mean "{meant}"?'
    if home := _path_of(name, parent):
        place = f"in an item of {home[-2]}" if len(home) > 1 else "at the top level"
        return home, f"this field belongs {place}; check the indentation"
    if suggestion := _SUGGESTION.fullmatch(advice):
        return [*parent, suggestion[1]], advice
    if ":" in name or "=" in name:
        return parent, "put a colon and a space between a field and its value"
    return parent, f"{advice}, or quote text that contains a comma" if parent else advice


def _path_of(name: str, near: list[str]) -> list[str]:
    """Return the path of the field with this name, preferably in the same list as `near`."""
    paths = [path.split(".") for path in EXAMPLES if path.rpartition(".")[2] == name]
    return min(paths, key=lambda path: path[:1] != near[:1], default=[])


def syntax_error_with_example(error: UnusableInput, text: str) -> UnusableInput:
    """Name the last field before a syntax error, and show a correct line."""
    if error.line is None:
        return error
    lines = text.split("\n", error.line)[: error.line]
    if isinstance(cause := error.__cause__, MarkedYAMLError) and (mark := cause.problem_mark):
        lines[-1] = lines[-1][: mark.column]
        # The parser notices an unclosed bracket or quote only on a later line.
        if cause.context_mark and "block" not in (cause.context or ""):
            lines = lines[: cause.context_mark.line + 1]
    for line in reversed(lines[-20:]):
        for name in reversed(_WRITTEN_FIELD.findall(line[-1000:])):
            if path := _path_of(name, ["resources"]):
                came = f'{error.came} near the field "{name}"'
                advice = _with_example(error.advice, EXAMPLES[".".join(path)])
                return UnusableInput(error.path, error.line, came, error.allowed, advice)
    return error


def _with_example(advice: str, line: str) -> str:
    return f"{advice} Example: {line}" if advice.endswith("?") else f"{advice}; example: {line}"
