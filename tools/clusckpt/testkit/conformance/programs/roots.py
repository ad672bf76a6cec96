"""The checkpoint roots that a program names."""

from collections.abc import Iterator

from clusckpt.testkit.conformance.programs.program import Program
from clusckpt_model.names import FoldedPath, InvalidPath, parse_path
from clusckpt_model.registry import key_path
from clusckpt_spec.api.control_codes import ControlCode, control_code
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import View

ROOT_ADDS: dict[ControlCode, View] = {
    ControlCode.ADD_REGISTRY_CHECKPOINT: "native",
    ControlCode.ADD_REGISTRY_CHECKPOINT_64BIT: "64",
    ControlCode.ADD_REGISTRY_CHECKPOINT_32BIT: "32",
}
"""The codes that add a root, each with the view in which it names the root."""


def named_roots(program: Program) -> Iterator[tuple[str, str, View]]:
    """Yield (resource, key, view) for each initial or added root of the initial resources."""
    for resource in program.start.cluster.resources:
        yield from ((resource.name, root.key, root.view) for root in resource.registry_checkpoints)
    at_start = {resource.name for resource in program.start.cluster.resources}
    added = (root for root in added_roots(program) if root[0] in at_start)
    yield from (root for root in added if _is_path(root[1]))


def root_paths(program: Program) -> set[FoldedPath]:
    """Return the keys of `named_roots` in the native view."""
    platform = program.start.cluster.platform
    return {key_path(key, view, platform) for _, key, view in named_roots(program)}


def added_roots(program: Program) -> Iterator[tuple[str, str, View]]:
    """Yield the resource, input string and view of each control code that adds a root."""
    for event in program.events:
        if isinstance(event, events.ClusterResourceControl) and event.input is not None:
            code = control_code(event.code)
            if code in ROOT_ADDS:
                yield event.resource, event.input, ROOT_ADDS[code]


def _is_path(text: str) -> bool:
    try:
        parse_path(text)
    except InvalidPath:
        return False
    return True
