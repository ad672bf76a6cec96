"""The committed certificate schema matches the structures."""

import json

import msgspec
import pytest
from jsonschema import Draft202012Validator, ValidationError

from clusckpt_proofs.certificates import encode_manifest
from clusckpt_proofs.examples.witnesses import witness_obligations
from clusckpt_proofs.recheck.records import File, Manifest, Solver
from clusckpt_proofs.recheck.schema import SCHEMA_FILE, schema, schema_text
from clusckpt_spec.readings import MSCS_PAGE
from clusckpt_spec.system.calls import CALLS

MANIFEST = Manifest(
    format="clusckpt-certificates/1",
    generator="a test",
    solver=Solver(name="z3", version="0"),
    readings=("mscs-page",),
    files=(File(path="unsat/0123456789abcdef.smt2", sha256="0" * 64, expected="unsat"),),
    obligations=(),
)


def test_the_schema_is_up_to_date() -> None:
    """The committed schema is what `python -m clusckpt_proofs.recheck.schema` writes."""
    assert SCHEMA_FILE.read_text(encoding="utf-8") == schema_text()


def test_manifests_and_runs_are_valid() -> None:
    Draft202012Validator.check_schema(schema())
    validator = Draft202012Validator(schema())
    run = next(iter(witness_obligations(CALLS, MSCS_PAGE))).discharge().run

    validator.validate(json.loads(encode_manifest(MANIFEST)))
    validator.validate(json.loads(msgspec.json.encode(run)))


def test_a_path_outside_is_not_valid() -> None:
    document = json.loads(encode_manifest(MANIFEST))
    document["files"][0]["path"] = "../outside.smt2"

    with pytest.raises(ValidationError):
        Draft202012Validator(schema()).validate(document)
