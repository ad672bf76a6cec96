"""Observe whole trees, so that a subkey which no test has named is seen too."""

from collections.abc import Collection, Iterator
from typing import Final, cast

from msgspec.structs import replace

from clusckpt.files.messages import quoted
from clusckpt.testkit.conformance.observations import named_roots
from clusckpt.testkit.conformance.program import Program
from clusckpt.testkit.systems.system import (
    Fault,
    FaultKind,
    ListsSubkeys,
    SystemFault,
    SystemUnderTest,
)
from clusckpt_model.names import SEPARATOR, FoldedPath, fold, lies_under
from clusckpt_model.registry import key_path
from clusckpt_spec.formats.adapter import LIST_SUBKEYS, Capabilities, ObserveParams
from clusckpt_spec.formats.trace import Observation, ObservedTree

NOT_CHECKED: Final = "extra subkeys were not checked: add list_subkeys(node, key)"


def observe_trees(
    system: SystemUnderTest, capabilities: Capabilities, program: Program, asked: ObserveParams
) -> Observation:
    """Observe a system. If it lists subkeys, add every other key that it has below a root."""
    seen = system.observe(asked)
    if LIST_SUBKEYS not in capabilities.calls:
        return seen
    platform, registry = program.start.cluster.platform, dict(seen.registry)
    roots = {key_path(key, view, platform) for _, key, view in named_roots(program)}
    for node, tree in seen.registry.items():
        if others := [*_other_keys(cast("ListsSubkeys", system), node, tree, roots)]:
            wanted = ObserveParams(registry={node: dict.fromkeys(others, ())})
            values = system.observe(wanted).registry.get(node, {})
            registry[node] = tree | {key: values.get(key) or {} for key in others}
    return replace(seen, registry=registry)


def _other_keys(
    system: ListsSubkeys, node: str, tree: ObservedTree, roots: Collection[FoldedPath]
) -> Iterator[str]:
    """Yield the keys below the roots that an observation lacks: parents of its keys, and strays.

    A stray key is a violation by itself, so its own subkeys are not listed.
    """
    known = {key_path(key): key for key, values in tree.items() if values is not None}
    expected = {path[:length] for path in known for length in range(1, len(path) + 1)}
    waiting = [
        (path, key) for path, key in known.items() if any(lies_under(root, path) for root in roots)
    ]
    for path, key in waiting:
        for name in sorted(system.list_subkeys(node, key)):
            if not name or SEPARATOR in name:
                detail = f"got {quoted(name)} for {quoted(key)}; expected the name of a subkey"
                advice = "return only the last component of each path"
                raise SystemFault(Fault(FaultKind.WRONG_ANSWER, LIST_SUBKEYS, detail, advice))
            if (below := (*path, fold(name))) not in known:
                known[below] = f"{key}{SEPARATOR}{name}"
                yield known[below]
                if below in expected:
                    waiting.append((below, known[below]))
