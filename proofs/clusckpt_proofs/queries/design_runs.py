"""A run in the names of a design: as text, and as a trace of the reference model."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import cached_property
from itertools import accumulate, product

import msgspec

from clusckpt_model.names import fold, join_path, parse_path
from clusckpt_proofs.queries.bounded import FiniteRun
from clusckpt_proofs.queries.design import Design
from clusckpt_proofs.queries.design_system import HOSTS
from clusckpt_proofs.queries.replay import StartedCluster, violating_trace
from clusckpt_spec.formats.cluster import RegistryCheckpoint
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
    return violating_trace(cluster, run, formula, title, is_step=is_step)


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
