"""Generate the JSON Schemas (draft 2020-12) of the formats from their structures.

The schemas are committed in `clusckpt_spec/schemas` for tools that do not run Python. `python -m
clusckpt_spec.formats.schemas` rewrites them, and a test checks that they are current.

The trace schema describes one line, either the header or an event. The adapter schema describes one
request or response. The file readers check what a schema cannot express, such as whether names are
defined and unique.
"""

import json
from inspect import cleandoc
from pathlib import Path
from typing import Any, get_args

import msgspec

from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.api.status import OUTSIDE_ERRORS, Status
from clusckpt_spec.formats.adapter import (
    ADAPTER_PROTOCOL,
    Answer,
    Capabilities,
    ExcludesParams,
    InitializeParams,
    ListSubkeysParams,
    ObserveParams,
    ResetParams,
)
from clusckpt_spec.formats.baseline import BASELINE_FORMAT, Baseline
from clusckpt_spec.formats.check import CHECK_FORMAT, CheckReport
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster
from clusckpt_spec.formats.conformance import CONFORMANCE_FORMAT, ConformanceReport
from clusckpt_spec.formats.events import AnyEvent, RunEvent, TraceOnly
from clusckpt_spec.formats.fleet import FLEET_FORMAT, ClusterRow, FindingRow, FleetSummary
from clusckpt_spec.formats.gallery import GALLERY_FORMAT, GalleryReport
from clusckpt_spec.formats.reading import LONGEST_SUMMARY, READING_FORMAT, ProductTable, ReadingFile
from clusckpt_spec.formats.review import REVIEW_FORMAT, ReviewDocument
from clusckpt_spec.formats.stand_ins import STAND_INS_FORMAT, StandInFile
from clusckpt_spec.formats.trace import (
    LEAST_STATUS,
    MOST_STATUS,
    TRACE_FORMAT,
    UNKNOWN,
    Header,
    LostLines,
    Moment,
    Observation,
    Pairing,
)
from clusckpt_spec.formats.values import MIN_SIGNED_DWORD
from clusckpt_spec.formats.vectors import VECTORS_FORMAT, VectorFile, VectorManifest
from clusckpt_spec.readings import READINGS

Schema = dict[str, Any]

SCHEMA_FOLDER = Path(__file__).resolve().parent.parent / "schemas"
DRAFT = "https://json-schema.org/draft/2020-12/schema"
EVENTS: tuple[type[msgspec.Struct], ...] = tuple(
    event for event in get_args(AnyEvent) if not issubclass(event, TraceOnly)
)
"""The events that an adapter can be sent."""


def cluster_schema() -> Schema:
    """Generate the schema of a document in `clusckpt-cluster/1`.

    >>> cluster_schema()["$id"]
    'https://clusckpt.invalid/schemas/cluster-1.json'
    """
    description = "A cluster with the checkpoints of its resources, as JSON or YAML."
    schema = _document(Cluster, "cluster-1", CLUSTER_FORMAT, description)
    _allow_short_forms(schema["$defs"])
    return schema


def _allow_short_forms(definitions: Schema) -> None:
    """Allow a string for a group or a key, as only a design file and a trace's header do."""
    for structure, field in (
        ("Cluster", "groups"),
        ("Resource", "registry_checkpoints"),
        ("Resource", "required_keys"),
    ):
        entries = definitions[structure]["properties"][field]
        entries["items"] = {"anyOf": [entries["items"], {"type": "string"}]}


def trace_schema() -> Schema:
    """Generate the schema of one line of a file in `clusckpt-trace/1`.

    >>> trace_schema()["anyOf"]
    [{'$ref': '#/$defs/Header'}, {'$ref': '#/$defs/Line'}]
    """
    lines: tuple[type[msgspec.Struct], ...] = get_args(AnyEvent | RunEvent)
    _, definitions = _components((Header, LostLines, Observation, Moment, Pairing, *lines))
    beside = _beside_event() | definitions.pop("Moment")["properties"]
    pairing = definitions.pop("Pairing")["properties"]
    _allow_value_notations(definitions)
    _allow_short_forms(definitions)
    for event in lines:
        is_call = not issubclass(event, TraceOnly | RunEvent)
        has_own_node = "node" in event.__struct_fields__
        node = {} if has_own_node else {"node": {"type": ["string", "null"]}}
        definitions[event.__name__]["properties"] |= beside | (pairing if is_call else node)
    every: list[type[msgspec.Struct]] = [*lines, LostLines]
    definitions["Returned"] = _returned()
    definitions["Line"] = {
        "title": "Line",
        "description": "A line after the header: an event, its return status and an observation.",
        "anyOf": [{"$ref": f"#/$defs/{event.__name__}"} for event in every],
    }
    description = (
        "One line of a trace. The first line is the header, and each later line is an event."
    )
    one_of_two = {"anyOf": [{"$ref": "#/$defs/Header"}, {"$ref": "#/$defs/Line"}]}
    return _headed("trace-1", TRACE_FORMAT, description) | one_of_two | {"$defs": definitions}


def reading_schema() -> Schema:
    """Generate the schema of a document in `clusckpt-reading/1`, listing every valid choice.

    >>> reading_schema()["$defs"]["ReadingFile"]["properties"]["choices"]["properties"]["A1"]
    {'enum': ['immediate', 'eventual', 'optional']}
    """
    (reference,), definitions = _components((ReadingFile,))
    definitions["ReadingFile"]["properties"] |= {
        "summary": {"type": "string", "minLength": 1, "maxLength": LONGEST_SUMMARY},
        "base": {"enum": list(READINGS)},
        "choices": _named_only({name: {"enum": _choices(name)} for name in AMBIGUITIES}),
        "reasons": _named_only(
            {name: {"type": "string", "minLength": 1} for name in _reason_keys()}
        ),
    }
    description = "A custom reading in TOML: a built-in reading and the differences from it."
    return _headed("reading-1", READING_FORMAT, description) | reference | {"$defs": definitions}


def adapter_schema() -> Schema:
    """Generate the schema of one line of `clusckpt-adapter/1`: a request or a response.

    >>> adapter_schema()["$defs"]["NodeCrash"]["required"]
    ['node']
    """
    results = (Capabilities, Answer, Observation)
    _, definitions = _components(
        (
            InitializeParams,
            ResetParams,
            ObserveParams,
            ListSubkeysParams,
            ExcludesParams,
            *results,
            *EVENTS,
        )
    )
    for event in EVENTS:
        parameters = definitions[event.__name__]
        del parameters["properties"]["call"]
        parameters["required"] = [entry for entry in parameters["required"] if entry != "call"]
    definitions["Answer"]["properties"]["returned"] = {"$ref": "#/$defs/Returned"}
    definitions["Returned"] = _returned()
    definitions["Request"] = _request()
    definitions["Response"] = _response([kind.__name__ for kind in results])
    description = "One message of the adapter protocol: a request or a response."
    one_of_two = {"anyOf": [{"$ref": "#/$defs/Request"}, {"$ref": "#/$defs/Response"}]}
    return _headed("adapter-1", ADAPTER_PROTOCOL, description) | one_of_two | {"$defs": definitions}


def vectors_schema() -> Schema:
    """Generate the schema of a file in `clusckpt-vectors/1`, or of the manifest of a folder.

    >>> vectors_schema()["anyOf"]
    [{'$ref': '#/$defs/VectorFile'}, {'$ref': '#/$defs/VectorManifest'}]
    """
    references, definitions = _components((VectorFile, VectorManifest))
    description = "A file of test vectors, or the manifest of a folder of them."
    one_of_two = {"anyOf": references}
    return _headed("vectors-1", VECTORS_FORMAT, description) | one_of_two | {"$defs": definitions}


def conformance_schema() -> Schema:
    """Generate the schema of a report in `clusckpt-conformance/1`.

    >>> conformance_schema()["$ref"]
    '#/$defs/ConformanceReport'
    """
    description = "The report of a conformance run (clusckpt conform)."
    return _document(ConformanceReport, "conformance-1", CONFORMANCE_FORMAT, description)


def check_schema() -> Schema:
    """Generate the schema of a report in `clusckpt-check/1`.

    >>> check_schema()["$ref"]
    '#/$defs/CheckReport'
    """
    description = "The verdicts on one or more traces (clusckpt check)."
    return _document(CheckReport, "check-1", CHECK_FORMAT, description)


def gallery_schema() -> Schema:
    """Generate the schema of a report in `clusckpt-gallery/1`.

    >>> gallery_schema()["$defs"]["Kind"]["enum"]
    ['bug', 'odd']
    """
    description = "The results for planted bugs and valid variants (clusckpt gallery)."
    return _document(GalleryReport, "gallery-1", GALLERY_FORMAT, description)


def review_schema() -> Schema:
    """Generate the schema of a document in `clusckpt-review/1`.

    >>> review_schema()["$ref"]
    '#/$defs/ReviewDocument'
    """
    description = "The report of a cluster design review (clusckpt review)."
    return _document(ReviewDocument, "review-1", REVIEW_FORMAT, description)


def stand_ins_schema() -> Schema:
    """Generate the schema of a document in `clusckpt-stand-ins/1`.

    >>> stand_ins_schema()["$ref"]
    '#/$defs/StandInFile'
    """
    description = "The mapping from real names to the pseudonyms in an anonymized export."
    return _document(StandInFile, "stand-ins-1", STAND_INS_FORMAT, description)


def baseline_schema() -> Schema:
    """Generate the schema of a document in `clusckpt-baseline/1`.

    >>> baseline_schema()["$ref"]
    '#/$defs/Baseline'
    """
    description = "A list of accepted review findings, as JSON or YAML."
    return _document(Baseline, "baseline-1", BASELINE_FORMAT, description)


def fleet_schema() -> Schema:
    """Generate the schema of `clusckpt-fleet/1`: a summary, or a row of one of its tables.

    >>> fleet_schema()["anyOf"][1]
    {'$ref': '#/$defs/ClusterRow'}
    """
    references, definitions = _components((FleetSummary, ClusterRow, FindingRow))
    description = "The summary of a fleet, or one line of clusters.jsonl or findings.jsonl."
    one_of_three = {"anyOf": references}
    return _headed("fleet-1", FLEET_FORMAT, description) | one_of_three | {"$defs": definitions}


def generated_schemas() -> dict[str, Schema]:
    """Generate every schema, by the name of its file."""
    return {
        "adapter-1.schema.json": adapter_schema(),
        "baseline-1.schema.json": baseline_schema(),
        "check-1.schema.json": check_schema(),
        "cluster-1.schema.json": cluster_schema(),
        "conformance-1.schema.json": conformance_schema(),
        "fleet-1.schema.json": fleet_schema(),
        "gallery-1.schema.json": gallery_schema(),
        "reading-1.schema.json": reading_schema(),
        "review-1.schema.json": review_schema(),
        "stand-ins-1.schema.json": stand_ins_schema(),
        "trace-1.schema.json": trace_schema(),
        "vectors-1.schema.json": vectors_schema(),
    }


def committed_schema(file_name: str) -> Schema:
    """Read a committed schema."""
    content: Schema = json.loads((SCHEMA_FOLDER / file_name).read_text(encoding="utf-8"))
    return content


def write_schemas() -> None:
    """Rewrite the committed files."""
    for file_name, schema in generated_schemas().items():
        text = json.dumps(schema, indent=2, ensure_ascii=False) + "\n"
        (SCHEMA_FOLDER / file_name).write_text(text, encoding="utf-8")


def _document(kind: type, name: str, title: str, description: str) -> Schema:
    """Generate the schema of a format whose documents are a single structure."""
    (reference,), definitions = _components((kind,))
    return _headed(name, title, description) | reference | {"$defs": definitions}


def _components(kinds: tuple[type, ...]) -> tuple[list[Schema], dict[str, Schema]]:
    """Generate the JSON definitions of structures, with their docstrings dedented."""
    generated = msgspec.json.schema_components(kinds, ref_template="#/$defs/{name}")
    references, definitions = json.loads(json.dumps(generated))
    for definition in definitions.values():
        definition["description"] = cleandoc(definition["description"])
    return references, definitions


def _headed(name: str, title: str, description: str) -> Schema:
    identity = f"https://clusckpt.invalid/schemas/{name}.json"
    return {"$schema": DRAFT, "$id": identity, "title": title, "description": description}


def _choices(name: AmbiguityID) -> list[str]:
    return [choice.name for choice in AMBIGUITIES[name].choices]


def _reason_keys() -> list[str]:
    """Return the ambiguities and product fields that a reading file can give a reason for."""
    return [*AMBIGUITIES, *(field.encode_name for field in msgspec.structs.fields(ProductTable))]


def _named_only(properties: Schema) -> Schema:
    return {"type": "object", "properties": properties, "additionalProperties": False}


def _allow_value_notations(schema: object) -> None:
    """Allow a signed DWORD, and a list of strings for a REG_MULTI_SZ, wherever a value can be."""
    if isinstance(schema, list) and {"$ref": "#/$defs/RawValue"} in schema:
        schema += (
            {"type": "integer", "minimum": MIN_SIGNED_DWORD, "maximum": -1},
            {"type": "array", "items": {"type": "string"}},
        )
    elif isinstance(schema, list | dict):
        for part in schema.values() if isinstance(schema, dict) else schema:
            _allow_value_notations(part)


def _beside_event() -> Schema:
    return {
        "returned": {"$ref": "#/$defs/Returned"},
        "observed": {"anyOf": [{"$ref": "#/$defs/Observation"}, {"type": "null"}]},
    }


def _returned() -> Schema:
    return {
        "title": "Returned",
        "description": (
            "The status that a call returned: a 32-bit number, a known status name, or unknown if "
            "the call may or may not have taken effect."
        ),
        "anyOf": [
            {"type": "integer", "minimum": LEAST_STATUS, "maximum": MOST_STATUS},
            {"enum": [*Status.__members__, *OUTSIDE_ERRORS, UNKNOWN]},
            {"type": "null"},
        ],
    }


def _request() -> Schema:
    """Return the schema of a request: a protocol method, or an event with its fields."""
    parameters = {
        "initialize": "InitializeParams",
        "reset": "ResetParams",
        "observe": "ObserveParams",
        "list_subkeys": "ListSubkeysParams",
        "excludes": "ExcludesParams",
    } | {event.__name__: event.__name__ for event in EVENTS}
    methods = [
        {"properties": {"method": {"const": method}, "params": {"$ref": f"#/$defs/{kind}"}}}
        for method, kind in parameters.items()
    ]
    shutdown = {"properties": {"method": {"const": "shutdown"}, "params": {"type": "object"}}}
    return {
        "title": "Request",
        "description": "A request from the conformance kit. The method determines the parameters.",
        "type": "object",
        "properties": {"jsonrpc": {"const": "2.0"}, "id": {"type": "integer", "minimum": 1}},
        "required": ["jsonrpc", "id", "method", "params"],
        "anyOf": [*methods, shutdown],
    }


def _response(results: list[str]) -> Schema:
    """Return the schema of a response: a result or an error."""
    fault = {
        "type": "object",
        "properties": {"code": {"type": "integer"}, "message": {"type": "string"}},
        "required": ["code", "message"],
    }
    kinds = [*({"$ref": f"#/$defs/{name}"} for name in results), {"type": "null"}]
    return {
        "title": "Response",
        "description": "A response from the adapter: a result or an error.",
        "type": "object",
        "properties": {
            "jsonrpc": {"const": "2.0"},
            "id": {"type": ["integer", "null"]},
            "result": {"anyOf": [*kinds, {"type": "array", "items": {"type": "string"}}]},
            "error": fault,
        },
        "required": ["jsonrpc", "id"],
        "oneOf": [{"required": ["result"]}, {"required": ["error"]}],
    }


if __name__ == "__main__":
    write_schemas()
