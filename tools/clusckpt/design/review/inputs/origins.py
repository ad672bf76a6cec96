"""Locate each checkpoint in the input: its file and, for a text file, its line.

Lines are looked up only on request, because most reviews do not need them. They are exact for
`clusckpt-cluster/1` files. For other exports, a heuristic looks for the key on or near a line that
names the resource.
"""

import re
from bisect import bisect_left
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from clusckpt.design.review.inputs.review_input import WITHOUT_FILE, ReviewInput
from clusckpt.files.documents import is_json
from clusckpt.files.errors import UnusableInput
from clusckpt.files.keys.written_keys import read_key
from clusckpt.files.syntax.json_text import json_tokens
from clusckpt.files.syntax.locations import scalars
from clusckpt.files.syntax.source_text import contains_text, decoded_text, read_source
from clusckpt.files.syntax.yaml_text import yaml_tokens
from clusckpt.importers.facts import Facts
from clusckpt_model.names import SEPARATOR, Folded, fold
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT

CheckpointId = tuple[Folded, Folded]
"""The case-folded resource name, and the case-folded key or container as written."""

MAX_LINE_DISTANCE = 20
"""The maximum distance in lines between a resource and its key in one record of an export."""

MAX_WORDS = 100
"""Limit on the words in a value. No name has more, and log lines can be arbitrarily long."""

_VALUE_SEPARATOR = re.compile(r'["\t,;|<>=]|\s{2,}|\s:\s')
"""Matches the separators between values in tables, lists, CSV, JSON and XML."""


@dataclass(frozen=True, slots=True)
class Origin:
    """The location of a checkpoint; `line` is None if unknown."""

    file: str
    line: int | None = None


def find_origins(given: ReviewInput) -> Mapping[CheckpointId, Origin]:
    """Map each checkpoint to its location in the first file that lists it.

    Raises:
        UnusableInput: a file is no longer readable.
    """
    origins: dict[CheckpointId, Origin] = {}
    for path, facts in zip(given.files, given.facts, strict=False):
        terms = _search_terms(facts)
        lines = _lines(path, terms) if terms and path != WITHOUT_FILE else {}
        for name in terms:
            origins.setdefault(name, Origin(path, lines.get(name)))
    return origins


def _search_terms(facts: Facts) -> Mapping[CheckpointId, Folded]:
    """Map each checkpoint in a file to the text that identifies it there."""
    terms: dict[CheckpointId, Folded] = {}
    for resource in facts.resources:
        keys = [fold(entry.key) for entry in resource.registry_checkpoints]
        containers = [fold(given) for given in resource.crypto_checkpoints]
        terms |= {(fold(resource.name), key): key for key in keys}
        # Exports list the parts of a container name separately; the last part identifies it.
        terms |= {
            (fold(resource.name), given): Folded(given.rpartition(SEPARATOR)[2])
            for given in containers
        }
    return terms


def _lines(path: str, terms: Mapping[CheckpointId, Folded]) -> Mapping[CheckpointId, int]:
    """Return the line of each checkpoint that can be found. A binary file has no lines."""
    raw = read_source(path)
    try:
        text = decoded_text(raw, path)
    except UnusableInput:
        return {}
    if contains_text(raw, CLUSTER_FORMAT):
        return _lines_of_design(text, path)
    return dict(_lines_of_export(text, terms))


def _lines_of_design(text: str, path: str) -> Mapping[CheckpointId, int]:
    """Return the line of each checkpoint in a cluster file."""
    names: dict[int, str] = {}
    checkpoints: list[tuple[int, str, int]] = []
    for location, step in scalars((json_tokens if is_json(text) else yaml_tokens)(text, path)):
        match location:
            case "resources", int(place), "name":
                names[place] = str(step.value)
            case ("resources", int(place), "registry_checkpoints", int(), "key") | (
                "resources",
                int(place),
                "registry_checkpoints" | "crypto_checkpoints",
                int(),
            ):
                checkpoints.append((place, read_key(str(step.value)).key, step.line))
    return {(fold(names[place]), fold(given)): line for place, given, line in checkpoints}


def _lines_of_export(
    text: str, terms: Mapping[CheckpointId, Folded]
) -> Iterator[tuple[CheckpointId, int]]:
    """Yield the line of each search term that appears near the name of its resource."""
    lines_of: dict[str, list[int]] = {
        term: [] for (resource, _), value in terms.items() for term in (resource, value)
    }
    for number, line in enumerate(text.split("\n"), 1):
        for value in lines_of.keys() & _candidate_values(fold(line)):
            lines_of[value].append(number)
    for name, value in terms.items():
        nearest = _nearest(lines_of[value], lines_of[name[0]])
        if nearest is not None:
            yield name, nearest


def _candidate_values(line: str) -> Iterator[str]:
    """Yield the possible values on a line. A narrow table separates columns by single spaces."""
    for part in _VALUE_SEPARATOR.split(line.replace("\\\\", "\\")):
        words = part.split()
        for index in range(len(words) if len(words) <= MAX_WORDS else 0):
            yield " ".join(words[index:])
            yield " ".join(words[: index + 1])


def _nearest(lines: Sequence[int], mentions: Iterable[int]) -> int | None:
    """Return the line nearest to any mention, if it is within `MAX_LINE_DISTANCE`."""
    around = (
        (abs(line - mention), line)
        for mention in mentions
        for index in (bisect_left(lines, mention),)
        for line in lines[max(index - 1, 0) : index + 1]
    )
    distance, line = min(around, default=(MAX_LINE_DISTANCE + 1, 0))
    return line if distance <= MAX_LINE_DISTANCE else None
