"""Registry contents per node: exports named after their node, and the collector's keyed hashes."""

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

import msgspec

from clusckpt.files.errors import UnusableInput
from clusckpt.importers.facts import ExportedKey, NodeRegistry
from clusckpt.importers.hives.tree_builder import KeyBuilder, build_tree
from clusckpt_model.names import InvalidPath, fold, parse_path
from clusckpt_model.registry import Value, find
from clusckpt_spec.formats.values import RegistryType

HASHES_PROPERTY: Final = "RegistryHashes"
"""The property that `Export-ClusterDesign.ps1 -CompareRegistry` adds to its output."""

_TYPES: Final = {
    "String": RegistryType.REG_SZ,
    "ExpandString": RegistryType.REG_EXPAND_SZ,
    "Binary": RegistryType.REG_BINARY,
    "DWord": RegistryType.REG_DWORD,
    "MultiString": RegistryType.REG_MULTI_SZ,
    "QWord": RegistryType.REG_QWORD,
}
"""The members of Microsoft.Win32.RegistryValueKind. The hash includes the kind."""


class _HashedValue(msgspec.Struct, rename="pascal"):
    key: str
    name: str
    kind: str
    hash: str


class _HashedNode(msgspec.Struct, rename="pascal"):
    node: str
    error: str
    roots: list[str]
    keys: list[str]
    values: list[_HashedValue]
    unreadable: list[str]


def hashed_registries(documents: Iterable[object], path: str) -> tuple[NodeRegistry, ...]:
    """Read the hashes in the collector's output.

    Raises:
        UnusableInput: the property does not have the layout that the collector writes.
    """
    try:
        return tuple(
            _node_registry(node, f"{path}#{number}")
            for number, document in enumerate(documents)
            if isinstance(document, dict) and HASHES_PROPERTY in document
            for node in msgspec.convert(document[HASHES_PROPERTY], list[_HashedNode])
        )
    except (ValueError, InvalidPath, msgspec.ValidationError) as error:
        problem = f"damaged {HASHES_PROPERTY} ({error})"
        allowed = "the unmodified output of Export-ClusterDesign.ps1"
        advice = "run Export-ClusterDesign.ps1 -CompareRegistry again"
        raise UnusableInput(path, None, problem, allowed, advice) from error


def _node_registry(node: _HashedNode, run: str) -> NodeRegistry:
    top = KeyBuilder("")
    for name in node.keys:
        top.opened(parse_path(name))
    for value in node.values:
        kind = _TYPES.get(value.kind, RegistryType.REG_NONE)
        hashed = Value(value.name, kind, bytes.fromhex(value.hash))
        top.opened(parse_path(value.key)).values[fold(value.name)] = hashed
    tree = build_tree(top)
    roots = () if node.error else map(parse_path, node.roots)
    return NodeRegistry(
        node.node,
        tuple((root, find(tree, root)) for root in roots),
        tuple(map(parse_path, node.unreadable)),
        hash_run=run,
        error=node.error,
    )


def exported_registries(
    keys: Iterable[ExportedKey], nodes: Sequence[str]
) -> Iterator[tuple[str, NodeRegistry]]:
    """Yield the path and the contents of each registry export that is named after a node."""
    files: dict[str, list[ExportedKey]] = {}
    for key in keys:
        files.setdefault(key.file, []).append(key)
    for path, exports in files.items():
        named = [(export.key, export) for export in exports if export.key is not None]
        if named and (node := node_of_file(path, nodes)):
            trees = tuple((key, export.tree) for key, export in named)
            partial = tuple(key for key, export in named if not export.whole)
            yield path, NodeRegistry(node, trees, partial)


def node_of_file(path: str, nodes: Sequence[str]) -> str | None:
    r"""Return the node named in a file name, or else in the nearest folder name that has one.

    >>> nodes = ["Node1", "Node10"]
    >>> node_of_file("sql_NODE10 (2).reg", nodes), node_of_file(r"node-1\sql.reg", nodes)
    ('Node10', 'Node1')
    >>> node_of_file("node1-vs-node10.reg", nodes) is None
    True
    """
    names = {node: _words(node.partition(".")[0]) for node in nodes}
    for part in reversed(re.split(r"[\\/]", re.sub(r"\.[A-Za-z]+\Z", "", path))):
        words = _words(part)
        spans = [
            (start, start + len(name), node)
            for node, name in names.items()
            for start in range(len(words))
            if name and words[start : start + len(name)] == name
        ]
        # "SQL-N1" contains "N1", so keep only the longest matches.
        longest = {
            node
            for start, end, node in spans
            if not any(a <= start and end <= b and b - a > end - start for a, b, _ in spans)
        }
        if longest:
            return longest.pop() if len(longest) == 1 else None
    return None


def _words(name: str) -> list[str]:
    """Split a name into runs of letters and runs of digits."""
    return re.findall(r"[^\W\d_]+|\d+", fold(name))
