"""The adapter protocol's JSON Schema, documentation and Python types agree."""

import json
import re
from io import BytesIO
from typing import Any

import msgspec
import pytest
from jsonschema import Draft202012Validator

from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.rpc import ErrorCode, serve
from clusckpt.testkit.systems.system import FaultKind
from clusckpt_spec.formats.adapter import Answer, Capabilities, ObserveParams, ResetParams
from clusckpt_spec.formats.schemas import (
    EVENTS,
    adapter_schema,
    committed_schema,
)
from clusckpt_spec.readings import MSCS_PAGE
from tests.support.project import documents

FILE = "adapter-1.schema.json"
VALIDATOR = Draft202012Validator(committed_schema(FILE))
PAGE = documents.page("reference/adapter-protocol.md")
SESSION = [
    json.loads(line) for line in PAGE.partition("```text\n")[2].partition("```")[0].splitlines()
]
REQUEST: dict[str, Any] = {
    "jsonrpc": "2.0",
    "id": 1,
    "method": "NodeCrash",
    "params": {"node": "N1"},
}
RESPONSE: dict[str, Any] = {"jsonrpc": "2.0", "id": 1, "result": {"returned": 0}}


def test_the_committed_schema_is_generated() -> None:
    """The file matches the structures, and is a valid schema for its draft."""
    Draft202012Validator.check_schema(committed_schema(FILE))

    assert committed_schema(FILE) == adapter_schema()
    assert committed_schema(FILE)["title"] == "clusckpt-adapter/1"


def test_definitions_are_described() -> None:
    definitions = committed_schema(FILE)["$defs"]

    assert [name for name, given in definitions.items() if given["title"] != name] == []
    assert [name for name, given in definitions.items() if len(given["description"]) < 15] == []


def test_documented_session_matches_the_schema() -> None:
    """Every line of the session in the description is valid; each request has its response."""
    requests, responses = SESSION[::2], SESSION[1::2]

    assert [line for line in SESSION if not VALIDATOR.is_valid(line)] == []
    assert [line["id"] for line in requests] == [line["id"] for line in responses]
    assert list(range(1, len(requests) + 1)) == [line["id"] for line in requests]


def test_model_reproduces_the_documented_session() -> None:
    """The responses match, except for the implementation's name."""
    lines = b"".join(json.dumps(line).encode() + b"\n" for line in SESSION[::2])
    out = BytesIO()
    serve(ModelSystem(MSCS_PAGE), BytesIO(lines), out)
    answers = [json.loads(line) for line in out.getvalue().splitlines()]
    written = SESSION[1::2]

    assert [line for line in answers if not VALIDATOR.is_valid(line)] == []
    assert set(written[0]["result"]) == set(answers[0]["result"])
    assert answers[1:] == written[1:]


@pytest.mark.parametrize("event", EVENTS)
def test_every_call_is_a_method(event: type[msgspec.Struct]) -> None:
    """The parameters of a call are exactly its fields, without its name."""
    definition = committed_schema(FILE)["$defs"][event.__name__]

    assert tuple(definition["properties"]) == event.__struct_fields__
    assert definition["additionalProperties"] is False


@pytest.mark.parametrize(
    "line",
    [
        [],
        {},
        {**REQUEST, "jsonrpc": "1.0"},
        {**REQUEST, "id": 0},
        {**REQUEST, "method": "NodeBurns"},
        {**REQUEST, "params": {}},
        {**REQUEST, "params": {"node": "N1", "call": "NodeCrash"}},
        {**REQUEST, "method": "initialize", "params": {"protocol": "clusckpt-adapter/2"}},
        {**RESPONSE, "result": [1]},
        {**RESPONSE, "result": {"returned": 2**32}},
        {**RESPONSE, "result": {"returned": "ERROR_FOO", "protocol": 1}},
        {**RESPONSE, "error": {"code": 1, "message": ""}},
        {"jsonrpc": "2.0", "id": 1},
        {"jsonrpc": "2.0", "id": 1, "error": {"code": 1}},
    ],
)
def test_schema_rejects_invalid_messages(line: object) -> None:
    assert VALIDATOR.is_valid(REQUEST)
    assert VALIDATOR.is_valid(RESPONSE)
    assert not VALIDATOR.is_valid(line)


def test_documentation_names_every_field_error_and_fault() -> None:
    fields = {
        name
        for structure in (Capabilities, ResetParams, ObserveParams, Answer)
        for name in structure.__struct_fields__
    }

    assert {name for name in fields if f"`{name}`" not in PAGE} == set()
    assert [code for code in ErrorCode if f"| {code.value} |" not in PAGE] == []
    assert [kind for kind in FaultKind if not re.search(rf"\| {kind} \|", PAGE)] == []
