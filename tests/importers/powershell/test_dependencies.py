"""Test the parsing of valid and malformed dependency expressions."""

import pytest

from clusckpt.importers.powershell.objects import parse_dependencies
from clusckpt.importers.reader import UnclearInput


@pytest.mark.parametrize(
    ("expression", "names"),
    [
        ("", ()),
        ("([Cluster IP Address])", ("Cluster IP Address",)),
        ("[A] and [B (1)]", ("A", "B (1)")),
        ("(([A]) or ([B])) AND ([A])", ("A", "B")),
        ("([Billing service [2]])", ("Billing service [2]",)),
        ("([[x] and y]) or ([Disk (1]) and [A [b [c]]]", ("[x] and y", "Disk (1", "A [b [c]]")),
    ],
)
def test_names_are_returned_once_in_order(expression: str, names: tuple[str, ...]) -> None:
    assert parse_dependencies(expression) == names


@pytest.mark.parametrize(
    "expression",
    ["A", "[A", "[A] [B]", "[A] and", "([A]", "[A[1]", "[]", "[A] xor [B]", "([A] and " * 10_000],
)
def test_malformed_expression_is_rejected(expression: str) -> None:
    """The cases are an unmatched bracket, a truncated expression and unrelated text."""
    with pytest.raises(UnclearInput, match="the DependencyExpression cannot be parsed: "):
        parse_dependencies(expression)
