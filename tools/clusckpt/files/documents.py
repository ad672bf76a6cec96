"""Load a JSON or YAML document, and find the line of any value in it.

The content determines the syntax, not the file name: text that starts with `{` or `[` is JSON.
"""

from dataclasses import dataclass
from pathlib import Path

from clusckpt.files.designs.design_examples import syntax_error_with_example
from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.json_text import json_tokens, parse_json
from clusckpt.files.syntax.locations import Fault, Location, error_at, line_at
from clusckpt.files.syntax.source_text import (
    blaming_encoding,
    decoded_text,
    has_bad_bytes,
    read_source,
    reject_lost_characters,
)
from clusckpt.files.syntax.yaml_text import parse_yaml, yaml_tokens
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT


@dataclass(frozen=True, slots=True)
class Document:
    """A parsed JSON or YAML file, with its text for finding line numbers."""

    path: str
    text: str
    content: object

    def line_of(self, location: Location) -> int | None:
        r"""Return the line of a location, or of its nearest existing ancestor.

        >>> parse_document("nodes:\n- N1\n- N2\n", "a.yaml").line_of(("nodes", 1))
        3
        """
        tokenize = json_tokens if is_json(self.text) else yaml_tokens
        return line_at(tokenize(self.text, self.path), location)

    def refusal(self, location: Location, fault: Fault) -> UnusableInput:
        """Return the exception for a fault at a location."""
        return error_at(self.path, self.line_of(location), location, fault)


def is_json(text: str) -> bool:
    """Return whether text is parsed as JSON, based on its first non-blank character."""
    return text.lstrip()[:1] in {"{", "["}


def load_document(path: str | Path) -> Document:
    """Read a file that contains one JSON or YAML document.

    Raises:
        UnusableInput: The file is unreadable or invalid.
    """
    return document_in(read_source(path), str(path))


def document_in(raw: bytes, path: str) -> Document:
    """Like `load_document`, for a file that has been read."""
    with blaming_encoding(raw):
        document = parse_document(decoded_text(raw, path), path)
    if has_bad_bytes(raw):
        reject_lost_characters(document.content, document.text, path)
    return document


def parse_document(text: str, path: str) -> Document:
    """Parse one JSON or YAML document; `path` is for error messages.

    Raises:
        UnusableInput: The text is invalid.
    """
    try:
        content = parse_json(text, path) if is_json(text) else parse_yaml(text, path)
    except UnusableInput as error:
        if CLUSTER_FORMAT not in text or is_json(text):
            raise
        raise syntax_error_with_example(error, text) from error
    return Document(path, text, content)
