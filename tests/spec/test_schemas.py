"""The committed schemas match the structures, the file readers and the documentation."""

import json
import re
import tomllib
from copy import deepcopy
from pathlib import Path
from typing import Any

import msgspec
import pytest
from jsonschema import Draft202012Validator

from clusckpt.files.designs.baseline_file import load_baseline
from clusckpt.files.designs.cluster_file import load_cluster
from clusckpt.files.errors import UnusableInput
from clusckpt.files.pseudonyms import load_pseudonyms
from clusckpt.files.reading_file import load_reading
from clusckpt.files.syntax.yaml_text import parse_yaml
from clusckpt.files.traces.trace_file import load_trace
from clusckpt.files.traces.trace_line import LINE_CALLS
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.formats import schemas
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.reading import ProductTable, ReadingFile
from clusckpt_spec.formats.schemas import (
    SCHEMA_FOLDER,
    committed_schema,
    generated_schemas,
    write_schemas,
)
from clusckpt_spec.formats.trace import Header, Observation
from tests.support.project import documents
from tests.support.samples import matching

EVENTS = tuple(LINE_CALLS.values())
README = documents.page("reference/formats.md")
EXAMPLES = re.findall(r"```(yaml|jsonl|json|toml)\n(.*?)```", README, re.DOTALL)
EVENTS_PAGE = documents.page("reference/events.md") + documents.page("reference/logs.md")
JSON_REPORTS = re.findall(r"```json\n(.*?)```", documents.page("reference/reports.md"), re.DOTALL)
SELF_EXPLANATORY = {
    *("format", "version", "name", "kind", "line", "trace", "node", "root", "key", "folder"),
    *("rule", "rules", "reading", "readings", "ambiguity", "ambiguities", "choice", "question"),
    *("verdict", "violations", "errors", "reason", "seed", "budget", "implementation"),
    *("cluster", "clusters", "severity", "findings"),
}
"""Fields of reports that need no description."""
FILES = [
    "adapter-1.schema.json",
    "baseline-1.schema.json",
    "check-1.schema.json",
    "cluster-1.schema.json",
    "conformance-1.schema.json",
    "fleet-1.schema.json",
    "gallery-1.schema.json",
    "reading-1.schema.json",
    "review-1.schema.json",
    "stand-ins-1.schema.json",
    "trace-1.schema.json",
    "vectors-1.schema.json",
]
CLUSTER_VALIDATOR = Draft202012Validator(committed_schema("cluster-1.schema.json"))
LINE_VALIDATOR = Draft202012Validator(committed_schema("trace-1.schema.json"))
READING_VALIDATOR = Draft202012Validator(committed_schema("reading-1.schema.json"))

CLUSTER: dict[str, Any] = {
    "format": "clusckpt-cluster/1",
    "nodes": ["N1", "N2"],
    "groups": [{"name": "G", "owner": "N1"}],
    "resources": [
        {
            "name": "R",
            "group": "G",
            "possible_owners": ["N1"],
            "registry_checkpoints": [{"key": "Software\\Example"}],
            "crypto_checkpoints": ["1\\\\MyKey"],
        }
    ],
}
HEADER: dict[str, Any] = {"format": "clusckpt-trace/1", "cluster": CLUSTER}
SET_VALUE: dict[str, Any] = {
    "call": "RegSetValueEx",
    "node": "N1",
    "key": "Software",
    "name": "Mode",
    "value": 1,
}
CONTROL: dict[str, Any] = {"call": "ClusterResourceControl", "resource": "R", "code": 1}


def changed(document: dict[str, Any], place: str, value: object) -> dict[str, Any]:
    """Copy a document with the value at a place, such as `groups.0.name`, set or added."""
    copy = deepcopy(document)
    *above, last = place.split(".")
    inner: Any = copy
    for step in above:
        inner = inner[int(step) if isinstance(inner, list) else step]
    inner[int(last) if isinstance(inner, list) else last] = value
    return copy


def without(document: dict[str, Any], field: str) -> dict[str, Any]:
    """Copy a document without one of its fields."""
    return {name: value for name, value in document.items() if name != field}


def reads(path: Path, *documents: object) -> bool:
    """Return whether the reader accepts a cluster, or a trace of several lines."""
    text = "\n".join(json.dumps(document) for document in documents)
    path.write_text(text, encoding="utf-8")
    try:
        _ = load_cluster(path) if "clusckpt-trace" not in text else load_trace(path)
    except UnusableInput:
        return False
    return True


@pytest.mark.parametrize("file_name", FILES)
def test_committed_schemas_are_generated(file_name: str) -> None:
    """If a committed file differs from the structures, run the module that generates it."""
    assert committed_schema(file_name) == generated_schemas()[file_name]


def test_every_schema_is_committed() -> None:
    assert {path.name for path in matching(SCHEMA_FOLDER, "*")} == set(generated_schemas())


def test_writing_gives_the_committed_files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(schemas, "SCHEMA_FOLDER", tmp_path)
    write_schemas()

    assert {path.name: path.read_bytes() for path in tmp_path.iterdir()} == {
        name: (SCHEMA_FOLDER / name).read_bytes() for name in generated_schemas()
    }


@pytest.mark.long(
    keep=[
        "stand-ins-1.schema.json",
        "cluster-1.schema.json",
        "baseline-1.schema.json",
        "gallery-1.schema.json",
    ]
)
@pytest.mark.parametrize("file_name", FILES)
def test_schemas_are_valid_for_their_draft(file_name: str) -> None:
    """Each schema also names its format and version."""
    schema = committed_schema(file_name)
    Draft202012Validator.check_schema(schema)
    name, version = file_name.split(".", maxsplit=1)[0].rsplit("-", 1)

    assert schema["$schema"] == "https://json-schema.org/draft/2020-12/schema"
    assert schema["$id"] == f"https://clusckpt.invalid/schemas/{name}-{version}.json"
    assert schema["title"] == f"clusckpt-{name}/{version}"


@pytest.mark.parametrize("file_name", FILES)
def test_definitions_are_described(file_name: str) -> None:
    definitions = committed_schema(file_name)["$defs"]

    assert [name for name, given in definitions.items() if given["title"] != name] == []
    assert [name for name, given in definitions.items() if len(given["description"]) < 15] == []


@pytest.mark.parametrize(("notation", "text"), EXAMPLES)
def test_documented_examples_validate_and_load(tmp_path: Path, notation: str, text: str) -> None:
    path = tmp_path / "example"
    path.write_text(text, encoding="utf-8")
    if notation == "jsonl":
        for line in text.splitlines():
            LINE_VALIDATOR.validate(json.loads(line))
        lines = load_trace(path).lines
        read = len(lines)
    elif notation == "toml":
        READING_VALIDATOR.validate(tomllib.loads(text))
        read = len(load_reading(path).choices)
    else:
        plain: Any = parse_yaml(text, "example") if notation == "yaml" else json.loads(text)
        if plain["format"] == "clusckpt-baseline/1":
            Draft202012Validator(committed_schema("baseline-1.schema.json")).validate(plain)
            assert load_baseline(path).accepted
            return
        if plain["format"] == "clusckpt-stand-ins/1":
            Draft202012Validator(committed_schema("stand-ins-1.schema.json")).validate(plain)
            assert load_pseudonyms(path).node("SQL1") == "Node1"
            return
        CLUSTER_VALIDATOR.validate(plain)
        read = len(load_cluster(path).resources)

    assert read > 0


def test_docs_have_an_example_in_each_notation() -> None:
    notations = [notation for notation, _ in EXAMPLES]

    assert notations == ["yaml", "jsonl", "toml", "yaml", "json"]


def test_docs_describe_every_field() -> None:
    """The documentation also describes every call with its fields, and every state."""
    fields = {
        name
        for structure in (Cluster, Header, Observation, ReadingFile)
        for name in structure.__struct_fields__
    } | {f"product.{field.encode_name}" for field in msgspec.structs.fields(ProductTable)}
    rows = re.findall(r"^\| (`[A-Z][a-z].*?) \| (.*?) \|", EVENTS_PAGE, re.MULTILINE)
    described = {
        call: tuple(re.findall(r"`(\w+)`", parameters))
        for calls, parameters in rows
        for call in re.findall(r"`(\w+)`", calls)
    }

    assert {name for name in fields if f"`{name}`" not in README + EVENTS_PAGE} == set()
    assert described == {event.__name__: event.__struct_fields__ for event in EVENTS}
    assert [s for s in map(state_label, ResourceState) if f"`{s}`" not in EVENTS_PAGE] == []


@pytest.mark.parametrize("name", ["check", "conformance"])
def test_documented_reports_are_valid(name: str) -> None:
    (example,) = (text for text in JSON_REPORTS if f"clusckpt-{name}/1" in text)

    assert Draft202012Validator(committed_schema(f"{name}-1.schema.json")).is_valid(
        json.loads(example)
    )


@pytest.mark.parametrize("name", ["check", "conformance", "gallery", "fleet"])
def test_report_schemas_describe_every_field(name: str) -> None:
    """The manual leaves the fields to the schema, so the description of a structure names each."""
    missing = [
        f"{structure}.{field}"
        for structure, definition in committed_schema(f"{name}-1.schema.json")["$defs"].items()
        for field in definition.get("properties", ())
        if field not in SELF_EXPLANATORY and f"`{field}`" not in definition["description"]
    ]

    assert missing == []


@pytest.mark.parametrize(
    "document",
    [
        CLUSTER,
        changed(CLUSTER, "name", "Payroll"),
        changed(CLUSTER, "groups.0.owner", None),
        changed(CLUSTER, "groups", [{"name": "G"}]),
        changed(CLUSTER, "groups.0", "G"),
        changed(CLUSTER, "resources.0.registry_checkpoints.0", "Software"),
        changed(CLUSTER, "resources", []),
        changed(CLUSTER, "resources.0.possible_owners", None),
        changed(CLUSTER, "resources.0.registry_checkpoints.0.view", "32"),
    ],
)
def test_schema_and_reader_accept_valid_cluster(tmp_path: Path, document: dict[str, Any]) -> None:
    assert CLUSTER_VALIDATOR.is_valid(document)
    assert reads(tmp_path / "a", document)


@pytest.mark.parametrize(
    "document",
    [
        [],
        None,
        *(without(CLUSTER, field) for field in CLUSTER),
        changed(CLUSTER, "format", "clusckpt-cluster/2"),
        changed(CLUSTER, "unknown", 1),
        changed(CLUSTER, "nodes", "N1"),
        changed(CLUSTER, "nodes", None),
        changed(CLUSTER, "nodes.0", 1),
        changed(CLUSTER, "name", None),
        changed(CLUSTER, "groups.0", ["G"]),
        changed(CLUSTER, "groups.0.name", None),
        changed(CLUSTER, "groups.0.unknown", 1),
        changed(CLUSTER, "resources.0.group", None),
        changed(CLUSTER, "resources.0.dependencies", None),
        changed(CLUSTER, "resources.0.possible_owners", "N1"),
        changed(CLUSTER, "resources.0.registry_checkpoints.0", ["Software"]),
        changed(CLUSTER, "resources.0.registry_checkpoints.0.view", "16"),
        changed(CLUSTER, "resources.0.registry_checkpoints.0.view", 16),
        changed(CLUSTER, "resources.0.crypto_checkpoints.0", {}),
    ],
)
def test_schema_and_reader_reject_malformed_cluster(tmp_path: Path, document: object) -> None:
    assert not CLUSTER_VALIDATOR.is_valid(document)
    assert not reads(tmp_path / "a", document)


@pytest.mark.parametrize(
    "document",
    [
        changed(CLUSTER, "nodes.1", "n1"),
        changed(CLUSTER, "groups.0.owner", "N3"),
        changed(CLUSTER, "resources.0.group", "H"),
        changed(CLUSTER, "resources.0.possible_owners", []),
        changed(CLUSTER, "resources.0.registry_checkpoints.0.key", "\\Software"),
        changed(CLUSTER, "resources.0.crypto_checkpoints.0", "MyKey"),
    ],
)
def test_only_reader_rejects_semantic_cluster_errors(
    tmp_path: Path, document: dict[str, Any]
) -> None:
    assert CLUSTER_VALIDATOR.is_valid(document)
    assert not reads(tmp_path / "a", document)


def example_of(event: type[msgspec.Struct]) -> dict[str, Any]:
    """Write an event with every field."""
    known: dict[str, Any] = {
        "node": "N1",
        "group": "G",
        "resource": "R",
        "container": "1\\\\K",
        "exportable": True,
        "force": True,
        "writable": True,
        "asked": False,
        "next": 5,
        "quorum": "full",
        "input": None,
        "input_bytes": "4100",
        "output_size": 0,
        "output_null": True,
        "host_node": "N2",
        "access": "Read",
        "caller": "32",
        "server": "read-only",
        "view": "32",
    }
    written = {name: known.get(name, "Software") for name in event.__struct_fields__}
    return {"call": event.__name__} | written


@pytest.mark.parametrize("event", EVENTS)
def test_every_event_is_accepted_unless_a_field_is_unknown(
    tmp_path: Path, event: type[msgspec.Struct]
) -> None:
    line = example_of(event)

    assert LINE_VALIDATOR.is_valid(line)
    assert reads(tmp_path / "a", HEADER, line)
    assert not LINE_VALIDATOR.is_valid(line | {"unknown": 1})
    assert not reads(tmp_path / "a", HEADER, line | {"unknown": 1})


@pytest.mark.parametrize(
    "beside",
    [
        {"value": ""},
        {"value": 2**32 - 1},
        {"value": {"type": "REG_QWORD", "hex": "00fF"}},
        {"returned": 0},
        {"returned": -(2**31)},
        {"returned": 2**32 - 1},
        {"returned": "NTE_BAD_KEY"},
        {"returned": None, "observed": None},
        {"observed": {}},
        {"observed": {"states": {"R": "Online"}, "owners": {"G": "N2"}}},
        {"observed": {"registry": {"N1": {"A": {"x": 1, "y": None}, "B": None}}}},
        {"observed": {"stored": {"R": {"A": None, "B": {"B": {}}}}, "checkpoints": {"R": []}}},
        {"observed": {"containers": {"N1": {"1\\\\K": None, "1\\\\L": "k"}}}},
        {"observed": {"output": "", "bytes_returned": 2**32 - 1}},
        {"observed": {"output": None, "bytes_returned": None}},
    ],
)
def test_schema_and_reader_accept_valid_trace_line(tmp_path: Path, beside: dict[str, Any]) -> None:
    assert LINE_VALIDATOR.is_valid(SET_VALUE | beside)
    assert reads(tmp_path / "a", HEADER, SET_VALUE | beside)


@pytest.mark.parametrize(
    "line",
    [
        [],
        {},
        *(without(SET_VALUE, field) for field in SET_VALUE),
        SET_VALUE | {"call": "RegSetValue"},
        SET_VALUE | {"call": 7},
        SET_VALUE | {"key": None},
        SET_VALUE | {"value": -(2**31) - 1},
        SET_VALUE | {"value": 2**32},
        SET_VALUE | {"value": 1.5},
        SET_VALUE | {"value": True},
        SET_VALUE | {"value": None},
        SET_VALUE | {"value": {"type": "REG_FOO", "hex": ""}},
        SET_VALUE | {"value": {"type": "REG_SZ"}},
        SET_VALUE | {"value": {"type": "REG_SZ", "hex": "xy"}},
        SET_VALUE | {"returned": 2**32},
        SET_VALUE | {"returned": "ERROR_FOO"},
        SET_VALUE | {"returned": True},
        SET_VALUE | {"observed": []},
        SET_VALUE | {"observed": {"unknown": {}}},
        SET_VALUE | {"observed": {"states": {"R": 2}}},
        SET_VALUE | {"observed": {"registry": {"N1": {"A": {"x": -(2**31) - 1}}}}},
        SET_VALUE | {"observed": {"checkpoints": {"R": "A"}}},
        SET_VALUE | {"observed": {"output": "xy"}},
        SET_VALUE | {"observed": {"bytes_returned": -1}},
        SET_VALUE | {"output_size": 0},
        CONTROL | {"input": 0},
        CONTROL | {"input_bytes": "xy"},
        CONTROL | {"output_size": -1},
        CONTROL | {"output_size": 2**32},
        CONTROL | {"output_null": 1},
        CONTROL | {"host_node": 1},
        CONTROL | {"access": "Write"},
        CONTROL | {"caller": 32},
        CONTROL | {"server": "down"},
    ],
)
def test_schema_and_reader_reject_malformed_trace_line(tmp_path: Path, line: object) -> None:
    assert not LINE_VALIDATOR.is_valid(line)
    assert not reads(tmp_path / "a", HEADER, line)


@pytest.mark.parametrize(
    "line",
    [
        SET_VALUE | {"node": "N3"},
        SET_VALUE | {"key": "Software\\"},
        SET_VALUE | {"value": {"type": "REG_SZ", "hex": "0"}},
        SET_VALUE | {"observed": {"states": {"R": "Running"}}},
        SET_VALUE | {"observed": {"output": "0"}},
        CONTROL | {"input": "Software", "input_bytes": "4100"},
        CONTROL | {"input_bytes": "410"},
        CONTROL | {"host_node": "N3"},
        SET_VALUE | {"observed": {"registry": {"N1": {"A": {"x": 1, "X": 1}}}}},
        HEADER,
    ],
)
def test_only_reader_rejects_semantic_trace_errors(tmp_path: Path, line: dict[str, Any]) -> None:
    assert LINE_VALIDATOR.is_valid(line)
    assert not reads(tmp_path / "a", HEADER, line)


@pytest.mark.parametrize(
    ("header", "good"),
    [
        (HEADER, True),
        (HEADER | {"title": "T", "source": "S", "incident": "RC01"}, True),
        (HEADER | {"outcome": "inferred"}, True),
        (HEADER | {"outcome": "guessed"}, False),
        (HEADER | {"registry": {"N1": {"A": {"": "x", "y": 1}}}}, True),
        (HEADER | {"containers": {"N1": {"1\\\\K": "k"}}}, True),
        (without(HEADER, "cluster"), False),
        (HEADER | {"format": "clusckpt-trace/2"}, False),
        (HEADER | {"unknown": 1}, False),
        (HEADER | {"cluster": without(CLUSTER, "nodes")}, False),
        (HEADER | {"registry": {"N1": {"A": {"y": None}}}}, False),
        (HEADER | {"registry": {"N1": {"A": None}}}, False),
        (HEADER | {"containers": {"N1": {"1\\\\K": None}}}, False),
    ],
)
def test_schema_and_reader_agree_on_headers(
    tmp_path: Path,
    header: dict[str, Any],
    good: bool,  # noqa: FBT001
) -> None:
    assert LINE_VALIDATOR.is_valid(header) is good
    assert reads(tmp_path / "a", header) is good
