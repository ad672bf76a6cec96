"""A story: what an implementation did in a program, step by step, and where it left the rules."""

from collections.abc import Iterator

from clusckpt.core.registry import describe_value
from clusckpt.files.trace_line import status_number
from clusckpt.oracle import Violation
from clusckpt.oracle.verdict import status_name
from clusckpt.pages.descriptions import reasons, told
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.trace import Trace, TraceLine


def story(trace: Trace, violation: Violation) -> tuple[str, ...]:
    """The lines of a story: the start, numbered steps, then got, allowed and because.

    Args:
        trace: what happened, up to the violation.
        violation: where it leaves the rules.
    """
    return (*_lines(trace), *reasons(violation))


def _lines(trace: Trace) -> Iterator[str]:
    header = trace.header
    start = ResetParams(header.cluster, header.registry, header.containers)
    yield from (f"   {line}" for line in set_up(start))
    for at, line in enumerate(trace.lines, start=1):
        view = _in_view(getattr(line.event, "view", "native"))
        yield f"{at:2}. {told(line.event)}{view}{_returned(line)}"


def set_up(start: ResetParams) -> tuple[str, ...]:
    """The start of a program: nodes, groups with resources and roots, what is in registries."""
    cluster = start.cluster
    lines = [f"Nodes {', '.join(cluster.nodes)}; every resource is offline."]
    for resource in cluster.resources:
        group = next(one for one in cluster.groups if one.name == resource.group)
        roots = (
            ", ".join(root.key + _in_view(root.view) for root in resource.registry_checkpoints)
            or "no registry checkpoints"
        )
        owner = group.owner or cluster.nodes[0]
        above = f", depends on {', '.join(resource.dependencies)}" if resource.dependencies else ""
        if resource.possible_owners is not None:
            above += f", possible owners {', '.join(resource.possible_owners)}"
        lines.append(f"{resource.name} in group {group.name} on {owner}{above}: {roots}.")
    for node, tree in start.registry.items():
        values = ", ".join(
            f"{key}\\{name or '(Default)'} = {describe_value(value)}"
            for key, held in tree.items()
            for name, value in held.items()
        )
        lines.append(f"On {node}: {values or ', '.join(tree)}.")
    for node, held in start.containers.items():
        lines.append(f"Key containers on {node}: {', '.join(held)}.")
    return tuple(lines)


def _in_view(view: str) -> str:
    return "" if view == "native" else f" [{view}-bit view]"


def _returned(line: TraceLine) -> str:
    if line.returned is None:
        return ""
    return f" → {status_name(status_number(line.returned))}"
