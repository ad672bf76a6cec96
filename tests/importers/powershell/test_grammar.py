"""Every node type that the readers name exists in the installed PowerShell grammar."""

import ast
import re
from pathlib import Path

import tree_sitter_powershell
from tree_sitter import Language

from clusckpt import importers

GRAMMAR = Language(tree_sitter_powershell.language())
KNOWN = {
    "ERROR",
    *map(GRAMMAR.node_kind_for_id, range(GRAMMAR.node_kind_count)),
    *map(GRAMMAR.field_name_for_id, range(1, GRAMMAR.field_count + 1)),
}


def strings(node):
    constants = (part.value for part in ast.walk(node) if isinstance(part, ast.Constant))
    return {value for value in constants if isinstance(value, str)}


def type_names(source):
    """Return the strings that are compared with a `type`, and those that are spelled like one."""
    tree = ast.parse(source)
    names = {text for text in strings(tree) if re.fullmatch(r"[a-z]+(_[a-z]+)+", text)}
    for node in ast.walk(tree):
        if isinstance(node, ast.Compare) and getattr(node.left, "attr", "") == "type":
            names |= strings(node.comparators[0])
    return names


def test_every_named_node_type_exists():
    sources = (path.read_text("utf-8") for path in Path(importers.__file__).parent.rglob("*.py"))
    named = {name for source in sources if "tree_sitter" in source for name in type_names(source)}

    assert "invokation_expression" in named  # the grammar's spelling
    assert named - KNOWN == set()


def test_a_misspelt_type_is_found():
    source = 'CALLS = {"invocation_expression", "command_name"}\nfound = node.type == "comand"'

    assert type_names(source) - KNOWN == {"invocation_expression", "comand"}
