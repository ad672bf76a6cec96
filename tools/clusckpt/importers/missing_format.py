"""Recognize a hand-written design that lacks its `format` line, after no reader could use it.

Only the messages change. The file may be another tool's, so it stays as unreadable as any other.
"""

import re
from contextlib import suppress
from dataclasses import replace
from typing import Final

from clusckpt.files.designs.design_examples import COMPLETE_DESIGN, EXAMPLES
from clusckpt.files.documents import parse_document
from clusckpt.files.errors import UnusableInput
from clusckpt.importers.facts import Facts
from clusckpt.importers.reader import FileContents, NoUsableData
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT

ADD_FORMAT: Final = f"add {EXAMPLES['format']} as the first field"

_PROBLEM: Final = 'missing field "format" in a file that looks like a design'
_MAX_BYTES: Final = 1 << 20
_SUFFIXES: Final = (".yaml", ".yml", ".json")
_FIELD: Final = re.compile(
    r"""(?: ^ | [{,] ) [ \t-]*+ ["']?
        (?: (?P<nodes> nodes | servers )
          | (?P<groups> groups? | roles )
          | (?P<resources> resources )
          | (?P<owners> (?:possible[ _-]?)? owners )
          | (?P<checkpoints> (?:registry[ _-]?)? checkpoints? | registry[ _-]?keys? ) )
        ["']? [ \t]*+ :""",
    re.IGNORECASE | re.MULTILINE | re.VERBOSE,
)
"""The fields of a design, as people remember them."""

_OF_CMDLET: Final = re.compile(r'"(?:OwnerGroup|OwnerNode|ClusterObject)"\s*+:')


def explained_refusal(refusal: NoUsableData, contents: FileContents) -> NoUsableData:
    """Return the error to raise for a file without usable data."""
    if not _looks_like_a_design(contents):
        return refusal
    error = NoUsableData(contents.path, 1, _PROBLEM, f'"{CLUSTER_FORMAT}"', ADD_FORMAT)
    error.add_note(COMPLETE_DESIGN)
    error.unread = refusal.unread
    error.is_harmless = refusal.is_harmless
    return error


def explained_facts(facts: Facts, contents: FileContents) -> Facts:
    """Return the facts of a file, with the real cause if it is a design and nothing was read."""
    if facts.resources or not facts.unread or not _looks_like_a_design(contents):
        return facts
    parts = (replace(part, reason=_PROBLEM, next_step=ADD_FORMAT) for part in facts.unread)
    return replace(facts, unread=tuple(parts))


def _looks_like_a_design(contents: FileContents) -> bool:
    if len(contents.raw) > _MAX_BYTES:
        return False
    with suppress(UnusableInput):
        if _OF_CMDLET.search(contents.text):  # The collector also writes "Nodes" and "Resources".
            return False
        fields = {field.lastgroup for field in _FIELD.finditer(contents.text)}
        if len(fields) > 1 and fields & {"nodes", "resources", "checkpoints"}:
            # The extension is enough, because a first design often has a syntax error too.
            is_named = contents.path.lower().endswith(_SUFFIXES)
            return is_named or isinstance(parse_document(contents.text, "").content, dict)
    return False
