"""Observe whole trees, so that a subkey which no test has named is seen too."""

from collections.abc import Collection, Iterator
from typing import Final, cast

from msgspec.structs import replace

from clusckpt.files.messages import quoted
from clusckpt.testkit.conformance.execution.subkey_cache import SubkeyCache
from clusckpt.testkit.conformance.execution.whole_trees import observe
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.programs.roots import root_paths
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
    system: SystemUnderTest,
    capabilities: Capabilities,
    program: Program,
    asked: ObserveParams,
    cache: SubkeyCache | None = None,
) -> tuple[Observation, SystemFault | None]:
    """Observe a system. If it lists subkeys, add every other key that it has below a root.

    The fault is about a key that can be read and is not listed. Raise it only if the oracle accepts
    the observation, because a key that should not exist is a violation, which says more.
    """
    seen = observe(system, capabilities, asked)
    unlisted = list[SystemFault]()
    registry = dict(seen.registry)
    if capabilities.whole_trees or LIST_SUBKEYS not in capabilities.calls or not registry:
        return seen, None
    roots = root_paths(program)
    lister = cache or cast("ListsSubkeys", system)
    for node, tree in seen.registry.items():
        if cache:
            cache.note_keys(node, {key for key in tree if tree[key] is not None})
        if others := [*_other_keys(lister, node, tree, roots, unlisted)]:
            wanted = ObserveParams(registry={node: dict.fromkeys(others, ())})
            values = system.observe(wanted).registry.get(node, {})
            if cache and cache.was_reused(node) and None in map(values.get, others):
                cache.clear()  # An old list names a key that is gone.
                return observe_trees(system, capabilities, program, asked, cache)
            registry[node] = tree | {key: values.get(key) or {} for key in others}
    # A pending restore can remove a key between the two requests.
    is_wrong = unlisted and system.observe(asked) == seen
    return replace(seen, registry=registry), unlisted[0] if is_wrong else None


def not_listed(node: str, parent: str, key: str) -> SystemFault:
    """Return the fault of a list of subkeys that omits an existing key."""
    detail = f"the subkeys of {quoted(parent)} on {node} do not lead to {quoted(key)}, which exists"
    advice = f"return the name of every direct subkey, or remove {LIST_SUBKEYS}"
    return SystemFault(Fault(FaultKind.WRONG_ANSWER, LIST_SUBKEYS, detail, advice))


def _other_keys(
    system: ListsSubkeys,
    node: str,
    tree: ObservedTree,
    roots: Collection[FoldedPath],
    unlisted: list[SystemFault],
) -> Iterator[str]:
    """Yield the keys below the roots that an observation lacks: parents of its keys, and strays.

    A stray key is a violation by itself, so its own subkeys are not listed.
    """
    known = {key_path(key): key for key, values in tree.items() if values is not None}
    expected = {path[: end + 1]: key for path, key in known.items() for end in range(len(path))}
    waiting = [
        (path, key) for path, key in known.items() if any(lies_under(root, path) for root in roots)
    ]
    for path, key in waiting:
        for name in sorted(system.list_subkeys(node, key)):
            if not name or SEPARATOR in name:
                detail = f"got {quoted(name)} for {quoted(key)}; expected the name of a subkey"
                advice = "return only the last component of each path"
                raise SystemFault(Fault(FaultKind.WRONG_ANSWER, LIST_SUBKEYS, detail, advice))
            is_expected = expected.pop(below := (*path, fold(name)), None)
            if below not in known:
                known[below] = f"{key}{SEPARATOR}{name}"
                yield known[below]
                if is_expected:
                    waiting.append((below, known[below]))
    listed = dict(waiting)
    unlisted += (
        not_listed(node, listed[p[:-1]], expected[p]) for p in expected if p[:-1] in listed
    )
