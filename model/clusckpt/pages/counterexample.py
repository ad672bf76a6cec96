"""Describe a counterexample from a conformance run: the setup, the steps and the violation."""

from collections.abc import Iterator

from clusckpt.core.registry import describe_value
from clusckpt.files.secondary_output import secondary_output
from clusckpt.oracle import Violation
from clusckpt.pages.descriptions import describe_event, describe_status, describe_violation
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.trace import Trace, TraceLine


def counterexample_lines(trace: Trace, violation: Violation) -> tuple[str, ...]:
    """Return the lines that describe the initial state, the numbered steps and the violation.

    Args:
        trace: the trace up to the violation.
        violation: the violation at its end.
    """
    with secondary_output("describe the steps of the counterexample", requested=False) as attempt:
        steps = tuple(_trace_lines(trace))
    return (
        *((f"error: {attempt.error}",) if attempt.failed else steps),
        *describe_violation(violation),
    )


def _trace_lines(trace: Trace) -> Iterator[str]:
    header = trace.header
    start = ResetParams(header.cluster, header.registry, header.containers)
    yield from (f"   {line}" for line in describe_setup(start))
    for number, line in enumerate(trace.lines, start=1):
        view = _view_suffix(getattr(line.event, "view", "native"))
        suffix = _status_suffix(line) + _dependency_suffix(header.cluster, line.event)
        yield f"{number:2}. {describe_event(line.event)}{view}{suffix}"


def describe_setup(start: ResetParams) -> tuple[str, ...]:
    """Describe the initial nodes, groups, resources, checkpoints, registries and containers."""
    cluster = start.cluster
    lines = [f"Nodes {', '.join(cluster.nodes)}; every resource is offline."]
    for resource in cluster.resources:
        group = next(candidate for candidate in cluster.groups if candidate.name == resource.group)
        roots = (
            ", ".join(root.key + _view_suffix(root.view) for root in resource.registry_checkpoints)
            or "no registry checkpoints"
        )
        owner = group.owner or cluster.nodes[0]
        details = (
            f", depends on {', '.join(resource.dependencies)}" if resource.dependencies else ""
        )
        if resource.possible_owners is not None:
            details += f", possible owners {', '.join(resource.possible_owners)}"
        if resource.crypto_checkpoints:
            roots += f"; crypto checkpoints {', '.join(resource.crypto_checkpoints)}"
        lines.append(f"{resource.name} in group {group.name} on {owner}{details}: {roots}.")
    lines += [
        f"Group {group.name} prefers {', '.join(group.preferred_owners)}."
        for group in cluster.groups
        if group.preferred_owners
    ]
    for node, tree in start.registry.items():
        values = [
            f"{key}\\{name or '(Default)'} = {describe_value(value)}"
            for key, contents in tree.items()
            for name, value in contents.items()
        ]
        empty = [key for key, contents in tree.items() if not contents]
        lines.append(f"On {node}: {', '.join((*values, *empty))}.")
    for node, contents in start.containers.items():
        lines.append(f"Key containers on {node}: {', '.join(contents)}.")
    return tuple(lines)


def _view_suffix(view: str) -> str:
    return "" if view == "native" else f" [{view}-bit view]"


def _dependency_suffix(cluster: Cluster, event: events.AnyEvent) -> str:
    """Name the dependencies through which a call starts or stops another resource."""
    starts = isinstance(event, events.OnlineClusterResource)
    stops = isinstance(event, events.OfflineClusterResource | events.FailClusterResource)
    return "".join(
        f"; {resource.name} depends on {provider}"
        for resource in cluster.resources
        for provider in resource.dependencies
        if (starts or stops)
        and getattr(event, "resource", None) == (resource.name if starts else provider)
    )


def _status_suffix(line: TraceLine) -> str:
    return "" if line.returned is None else f" → {describe_status(line)}"
