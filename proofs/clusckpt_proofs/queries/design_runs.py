"""A run in the names of a design: as text, and as a trace of the reference model."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import cached_property
from itertools import accumulate, product

import msgspec

from clusckpt.oracle.common import Policy
from clusckpt.oracle.decision import BudgetedLines, decide
from clusckpt_model.initial import registry_checkpoint
from clusckpt_model.names import fold, join_path, parse_path
from clusckpt_model.rules import rulebook
from clusckpt_proofs.queries.bounded import FiniteRun
from clusckpt_proofs.queries.design import Design, overlapping
from clusckpt_proofs.queries.design_system import HOSTS
from clusckpt_proofs.queries.replay import StartedCluster, violating_trace
from clusckpt_spec.formats.cluster import Cluster, RegistryCheckpoint
from clusckpt_spec.formats.trace import Header, Trace
from clusckpt_spec.formats.values import WrittenTree
from clusckpt_spec.system.actions.restore import replicates
from clusckpt_spec.system.terms import Term


def with_names(lines: Iterable[str], run: FiniteRun, design: Design) -> Iterator[str]:
    """Replace the generic names `N1`, `R1` and `K1` in the description of a run."""
    design = design.parts[run.program.scope.resource]
    resources = [member.name for member in design.members]
    names = {
        f"{prefix}{number}": name
        for prefix, own in (("N", design.nodes), ("R", resources), ("K", _key_paths(run, design)))
        for number, name in enumerate(own, 1)
    }
    # As in the formula, `possible` means that the node can host the resource.
    only_written = {
        f"possible(R{resource}, N{node})"
        for resource, row in enumerate(run.predicates[HOSTS], 1)
        for node, can_host in enumerate(row, 1)
        if not can_host and replicates(run.program.reading)
    }
    return (
        re.sub(r"\b[NRK]\d+\b", lambda match: names[match[0]], line)
        for line in lines
        if line.strip() not in only_written
    )


def design_trace(
    run: FiniteRun, design: Design, formula: Term, title: str, *, is_step: bool
) -> Trace | None:
    """Return the run as a trace of the design, if that violates the formula too."""
    tables, scope = run.tables(run.start), run.program.scope
    design = design.parts[scope.resource]
    pairs = product(range(scope.resource), range(scope.node))
    cluster = _DesignCluster(
        title,
        scope.node,
        scope.resource,
        _key_paths(run, design),
        scope.data - 1,
        run.program.reading,
        frozenset((r, n) for r, n in pairs if not tables["possible"][r][n]),
        owners=tables["owner"],
        registry=tables["registry"],
        design=design,
    )
    trace = violating_trace(cluster, run, formula, title, is_step=is_step)
    if trace and design.is_fixed and design.cluster:
        return _on_whole_design(trace, design.cluster, design, run)
    return trace


def _on_whole_design(trace: Trace, whole: Cluster, part: Design, run: FiniteRun) -> Trace | None:
    """Return the trace of a part with the header of the whole design, if the model accepts that."""
    owners = {fold(group.name): group.owner for group in trace.header.cluster.groups}
    groups = tuple(
        msgspec.structs.replace(group, owner=owners.get(fold(group.name), group.owner))
        for group in whole.groups
    )
    entries = (entry for resource in whole.resources for entry in resource.registry_checkpoints)
    roots = (join_path(registry_checkpoint(entry, whole.platform).root) for entry in entries)
    others = {fold(root): root for root in roots if not overlapping([root], part.keys)}
    empty: WrittenTree = {root: {} for root in others.values()}
    registry = {node: empty | trace.header.registry.get(node, {}) for node in whole.nodes}
    cluster = msgspec.structs.replace(whole, groups=groups)
    header = msgspec.structs.replace(trace.header, cluster=cluster, registry=registry)
    policy = Policy((rulebook(run.program.reading),), budget=1)
    has_passed = decide(header, BudgetedLines(trace.lines), policy).has_passed
    return Trace(header, trace.lines) if has_passed else None


def _key_paths(run: FiniteRun, design: Design) -> tuple[str, ...]:
    """Return the roots, then a path for each other key that fits its place in the forest."""
    under, paths = run.program.rigid["under"], dict(enumerate(design.keys))
    taken = {fold(part) for root in design.keys for part in parse_path(root)}
    outermost_first = sorted(range(len(under)), key=lambda key: -sum(under[key]))
    for key in outermost_first:
        if key not in paths:
            name = f"K{key + 1}"
            while name in taken:
                name += "_"
            parents = [
                paths[above] for above in outermost_first if above != key and under[above][key]
            ]
            paths[key] = join_path((*parents[-1:], name))
    return tuple(paths[key] for key in range(len(under)))


@dataclass(frozen=True, kw_only=True)
class _DesignCluster(StartedCluster):
    """A small cluster with the names, groups and checkpoints of a design."""

    design: Design

    @property
    def node_names(self) -> list[str]:
        return [*self.design.nodes]

    @property
    def resource_names(self) -> list[str]:
        return [member.name for member in self.design.members]

    @cached_property
    def groups(self) -> list[str]:
        return [member.group for member in self.design.members]

    @cached_property
    def header(self) -> Header:
        header = super().header
        resources = tuple(
            msgspec.structs.replace(
                resource,
                # A file cannot say that a resource runs nowhere. The run never starts it.
                possible_owners=resource.possible_owners or None,
                registry_checkpoints=tuple(map(RegistryCheckpoint, member.roots)),
            )
            for resource, member in zip(header.cluster.resources, self.design.members, strict=True)
        )
        cluster = msgspec.structs.replace(
            header.cluster, groups=tuple(dict.fromkeys(header.cluster.groups)), resources=resources
        )
        # Keys such as `Software` are outside the scope, so no step may have to create them.
        outer: WrittenTree = {
            ancestor: {}
            for key in self.keys
            for ancestor in accumulate(parse_path(key), lambda *parts: join_path(parts))
            if not any(fold(f"{ancestor}\\").startswith(fold(f"{own}\\")) for own in self.keys)
        }
        registry = {node: {**outer, **tree} for node, tree in header.registry.items()}
        return msgspec.structs.replace(header, cluster=cluster, registry=registry)
