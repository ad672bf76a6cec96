"""Generate the JSON Schema (draft 2020-12) of manifests and runs from their structures.

`python -m clusckpt_proofs.recheck.schema` rewrites the committed file. A test checks that the file
is current.
"""

import json
from inspect import cleandoc
from pathlib import Path
from typing import Any

import msgspec

from clusckpt_proofs.recheck.records import CERTIFICATES_FORMAT, Manifest, Run

SCHEMA_FILE = Path(__file__).resolve().parent / "certificates-1.schema.json"
"""The committed schema, for tools that do not run Python."""


def schema() -> dict[str, Any]:
    """Return a schema that accepts a manifest or a run.

    >>> schema()["title"]
    'clusckpt-certificates/1'
    """
    references, definitions = msgspec.json.schema_components(
        (Manifest, Run), ref_template="#/$defs/{name}"
    )
    for definition in definitions.values():
        definition["description"] = cleandoc(definition["description"])
    return {
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "$id": "https://clusckpt.invalid/schemas/certificates-1.json",
        "title": CERTIFICATES_FORMAT,
        "description": "The manifest of a certificate folder, or one of its run files.",
        "anyOf": list(references),
        "$defs": definitions,
    }


def schema_text() -> str:
    """Return the contents of the schema file."""
    return json.dumps(schema(), indent=2) + "\n"


if __name__ == "__main__":
    SCHEMA_FILE.write_text(schema_text(), encoding="utf-8")
