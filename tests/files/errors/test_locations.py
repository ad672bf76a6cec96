"""Formatting of locations, and conversion of faults to error messages."""

import pytest

from clusckpt.files.syntax.locations import Fault, FileLine, Location, format_location, value_at

CONTENT = {"resources": [{"name": "R"}]}


@pytest.mark.parametrize(
    ("location", "expected"),
    [
        ((), ""),
        (("nodes",), "nodes"),
        (("resources", 2, "dependencies", 0), "resources[2].dependencies[0]"),
        (("registry", "N\n1"), r"registry.N\u000a1"),
    ],
)
def test_location_is_formatted_with_dots_and_brackets(location: Location, expected: str) -> None:
    assert format_location(location) == expected


@pytest.mark.parametrize(
    ("location", "expected"),
    [
        ((), CONTENT),
        (("resources", 0, "name"), "R"),
        (("resources", 1), None),
        (("groups",), None),
        (("resources", "name"), None),
    ],
)
def test_value_at(location: Location, expected: object) -> None:
    assert value_at(CONTENT, location) == expected


def test_embedded_document_error_has_full_location() -> None:
    source = FileLine("a.jsonl", 1, ("cluster",))

    assert str(source.refusal(("nodes",), Fault("null", "a list", "correct it"))) == (
        "a.jsonl:1: got null at cluster.nodes; allowed: a list; next: correct it"
    )


def test_document_level_error_has_no_location() -> None:
    assert str(FileLine("a.json").refusal((), Fault("null", "an object", "correct it"))) == (
        "a.json: got null; allowed: an object; next: correct it"
    )
