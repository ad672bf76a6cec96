"""Turn a run of a part into a run of its design: for the check, as text, and as a trace."""

import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import accumulate, groupby, product
from operator import attrgetter
from typing import Final

from msgspec import structs
from msgspec.structs import replace

from clusckpt.design.review.report.descriptions import abbreviated_list
from clusckpt.oracle.common import Policy
from clusckpt.oracle.decision import BudgetedLines, decide
from clusckpt.oracle.preparation import Alternatives
from clusckpt_model.names import Folded, fold, join_path, overlap, parse_path
from clusckpt_model.placement import place_groups
from clusckpt_model.rules import rulebook
from clusckpt_proofs.agreement.scope import VALUE_NAME
from clusckpt_proofs.finite.instance import CONSTANTS
from clusckpt_proofs.proving.decode import element_name
from clusckpt_proofs.queries.bounded import FiniteRun
from clusckpt_proofs.queries.design import Design, DesignPart, Member, folded_path
from clusckpt_proofs.queries.design_system import HOSTS
from clusckpt_proofs.queries.formulas import normalized, opened, quantified_sorts
from clusckpt_proofs.queries.names import names_in
from clusckpt_proofs.queries.query import Query
from clusckpt_proofs.queries.replay import StartedCluster, violating_trace
from clusckpt_proofs.queries.whole_design import Element, WholeDesign
from clusckpt_spec.formats.cluster import Cluster, RegistryCheckpoint, Resource
from clusckpt_spec.formats.trace import Header, Observation, ObservedKey, Trace, TraceLine
from clusckpt_spec.formats.values import WrittenTree
from clusckpt_spec.readings import Reading
from clusckpt_spec.system.actions.restore import replicates
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.terms import Term

_SORTS = {action.name: [sort for _, sort in action.parameters] for action in CHECKPOINTS.actions}


_WORK: Final = {
    **dict.fromkeys(("begin_online", "restore", "complete_online"), "start"),
    **dict.fromkeys(("begin_offline", "save", "complete_offline"), "stop"),
}
"""What each action is a part of. Any other is named by itself."""

_ROOT_ACTIONS: Final = ("restore", "save")


class GroupSteps:
    """Steps on the whole design that a report does not list one by one."""

    def __init__(self, whole: WholeDesign) -> None:
        """Start without steps."""
        self._whole = whole
        self.taken: list[tuple[str, Member, tuple[str, ...]]] = []

    def take(self, action: str, member: Member, *rest: str) -> bool:
        """Take a step if the design allows it, and return whether it does."""
        convert = folded_path if "key" in _SORTS[action] else fold
        if is_taken := self._whole.take(action, fold(member.name), *map(convert, rest)):
            self.taken.append((self._work_of(action, member), member, rest))
        return is_taken

    def _work_of(self, action: str, member: Member) -> str:
        """Name a step. A restore or save counts as a start or stop only if that began here."""
        work = _WORK.get(action, action)
        has_begun = bool(self.taken) and self.taken[-1][:2] == (work, member)
        return action if action in _ROOT_ACTIONS and not has_begun else work

    def lines(self, before: int) -> Iterator[str]:
        """Yield a line for each start, stop or move in a group, such as `3-6. start Disk, IP`."""
        for (work, group), same in groupby(self.taken, lambda step: (step[0], step[1].group)):
            steps = [*same]
            members = abbreviated_list([*dict.fromkeys(m.name for _, m, _ in steps)])
            text = f"{work} {members}"
            if work in _ROOT_ACTIONS:
                roots = abbreviated_list([root for _, _, (root,) in steps])
                text = f"{work} {roots} of {members}"
            elif work in {"move", "failover"}:
                text = f"{text} to {steps[0][2][0]}, with the group {group}"
            last = f"-{before + len(steps)}" if steps[1:] else ""
            yield f"{before + 1}{last}. {text}"
            before += len(steps)


def completed_cluster(
    design: Design, owners: Mapping[str, str], chosen: Mapping[str, Sequence[str]]
) -> Cluster:
    """Fill in what a design omits, from the `owners` and the possible owners of some groups."""
    groups = place_groups(design.cluster)
    first = dict(owners)
    for member in design.members:
        targets = (node for node in design.nodes if member.targets.may_include(fold(node)))
        first.setdefault(member.group, next(targets, design.nodes[0]))

    def completed(resource: Resource) -> Resource:
        member = design.by_name[fold(resource.name)]
        listed = groups[fold(member.group)].owners[fold(member.name)]
        more = () if listed.known else chosen.get(member.group, design.nodes)
        nodes = [n for n in design.nodes if n in more or fold(n) in listed.at_least]
        return replace(resource, possible_owners=tuple(nodes), not_known=())

    return replace(
        design.cluster,
        groups=tuple(replace(g, owner=g.owner or first.get(g.name)) for g in design.cluster.groups),
        resources=tuple(map(completed, design.cluster.resources)),
        not_known=(),
    )


def with_written_roots(design: Design, cluster: Cluster) -> Cluster:
    """Return a cluster for a trace, whose lines give each root as its path in the registry."""
    resources = tuple(
        replace(
            resource,
            # A file cannot say that a resource runs nowhere. The run never starts it.
            possible_owners=resource.possible_owners or None,
            registry_checkpoints=tuple(
                map(RegistryCheckpoint, design.by_name[fold(resource.name)].roots)
            ),
        )
        for resource in cluster.resources
    )
    return replace(cluster, resources=resources)


def accepted_trace(header: Header, lines: tuple[TraceLine, ...], reading: Reading) -> Trace | None:
    """Return a trace if the reference model accepts it."""
    policy = Policy((rulebook(reading),), budget=1)
    alternatives = Alternatives(header)
    decision = decide(alternatives.header, BudgetedLines(alternatives.lines(lines)), policy)
    # A counterexample need not test a rule, and `check` should accept it all the same.
    saved = structs.replace(header, allow_untested=True)
    return Trace(saved, lines) if decision.has_passed else None


def violating_elements(
    design: Design,
    whole: WholeDesign,
    query: Query,
    written: Term,
    elements: Mapping[str, Sequence[Element]],
    keys: Sequence[str] = (),
) -> list[str] | None:
    """Name a value for each parameter such that a run ends in a violation, or else return None.

    `elements` has the values to try, by sort. `keys` has the spellings of those that are keys.
    """
    names = {
        name.term.decl().name(): (folded_path if name.sort == "key" else fold)(
            design.meanings(name)[0]
        )
        for name in names_in(written)
    }
    selected = {fold(member.name) for member in design.members[: design.selected]}
    choices = {**elements, "resource": [r for r in elements["resource"] if r in selected]}
    constants, body = opened(written) if query.variables else ([], written)
    parameters = {c.decl().name(): choices[c.sort().name().lower()] for c in constants}
    likely = {sort.capitalize(): chosen for sort, chosen in elements.items()}
    found = whole.violating_values(
        normalized(body), names, parameters, likely, is_step=query.is_step
    )
    if found is None:
        return None
    return [
        _spelling(design, keys, constant.sort().name().lower(), found[constant.decl().name()])
        for constant in constants
    ]


def _spelling(design: Design, keys: Sequence[str], sort: str, element: Element) -> str:
    if sort == "node":
        return next(node for node in design.nodes if fold(node) == element)
    if sort == "resource":
        return design.by_name[element].name
    if sort == "key":
        spellings = {folded_path(key): key for key in keys}
        return spellings.get(element, join_path(element))
    return element_name(sort, element, CONSTANTS)


class DesignRun:
    """A run of a part. In the design, it needs further steps, such as the start of a dependency."""

    def __init__(
        self, design: Design, part: DesignPart, run: FiniteRun, excluded: Collection[str]
    ) -> None:
        """Prepare the start of the run on the whole design."""
        self._design = design
        self._part = part
        self._run = run
        self._tables = run.tables(run.start)
        self._keys = _key_paths(run, part.roots)
        self._elements: dict[str, Sequence[Element]] = {
            "node": [*map(fold, part.nodes)],
            "resource": [fold(member.name) for member in part.members],
            "key": [*map(folded_path, self._keys)],
            "data": range(run.program.scope.data),
            "status": range(run.program.size("status")),
        }
        data = {
            (node, key): number
            for node, tree in zip(self._elements["node"], self._tables["registry"], strict=True)
            for key, number in zip(self._elements["key"], tree, strict=True)
        }
        self._whole = WholeDesign(self._cluster, run.program.reading, excluded, data)
        self._further: list[GroupSteps] = []
        self.violating_names: list[str] | None = None  # of the query's variables; see `refutes`

    @cached_property
    def _cluster(self) -> Cluster:
        """The design, with the owners and possible owners that it omits taken from the run."""
        part = self._part
        tables = self._tables
        rows = zip(part.members, tables["owner"], tables["possible"], strict=True)
        owners = {}
        chosen = dict[str, list[str]]()
        for member, owner, possible in rows:
            owners[member.group] = part.nodes[owner]
            chosen.setdefault(member.group, []).extend(
                node for node, is_possible in zip(part.nodes, possible, strict=True) if is_possible
            )
        return completed_cluster(self._design, owners, chosen)

    def refutes(self, query: Query, written: Term) -> bool:
        """Replay the run on the whole design, and return whether it violates the formula."""
        for action, numbers in self._run.steps:
            arguments = [self._elements[s][n] for s, n in zip(_SORTS[action], numbers, strict=True)]
            self._further.append(GroupSteps(self._whole))
            if _SORTS[action][:1] == ["resource"]:
                self._prepare(action, *arguments)
            if not self._whole.take(action, *arguments):
                return False
        self._further.append(GroupSteps(self._whole))
        if self._violates(query, written):
            return True
        self._vacate(self._design.named(names_in(written), "node"))
        return bool(self._further[-1].taken) and self._violates(query, written)

    def _vacate(self, nodes: Collection[str]) -> None:
        """Move all other groups off some nodes, for a question such as "can all leave N4?"."""
        owners = {group.name: fold(group.owner or "") for group in self._cluster.groups}
        inside = {member.group for member in self._part.members}
        left = {*map(fold, nodes)}
        targets = [node for node in self._design.nodes if node not in nodes]
        for member in sorted(self._design.members, key=attrgetter("group")):
            if member.group not in inside and owners[member.group] in left:
                any(self._try(move, member, n) for n in targets for move in ("move", "failover"))

    def _violates(self, query: Query, written: Term) -> bool:
        self.violating_names = violating_elements(
            self._design, self._whole, query, written, self._elements, self._keys
        )
        return self.violating_names is not None

    def _prepare(self, action: str, name: Folded, *rest: Element) -> None:
        """Take the steps outside the part that must come before an action.

        For example, before a resource starts, its dependencies start. Before it moves, the other
        members of its group stop and move.
        """
        design = self._design
        inside = self._elements["resource"]
        member = design.by_name[name]
        mates = [
            m for m in design.members if m.group == member.group and fold(m.name) not in inside
        ]
        mates.sort(key=lambda mate: len(mate.needs))
        dependents = [mate for mate in reversed(mates) if name in mate.needs]
        if action in {"begin_online", "complete_online"}:
            for provider in (mate for mate in mates if fold(mate.name) in member.needs):
                self._try("begin_online", provider)
                self._try_for_roots("restore", provider)
                self._try("complete_online", provider)
        if action in {"move", "failover", "begin_offline", "delete"}:
            for mate in reversed(mates) if rest else dependents:
                self._try("begin_offline", mate)
                self._try_for_roots("save", mate)
                self._try("complete_offline", mate)
        affected = {"move": mates, "failover": mates, "delete": dependents}
        for mate in affected.get(action, []):
            self._try(action, mate, *(n for n in design.nodes if fold(n) in rest))
        if action in {"complete_online", "complete_offline"}:
            self._try_for_roots("restore" if action == "complete_online" else "save", member)

    def _try_for_roots(self, action: str, member: Member) -> None:
        is_inside = fold(member.name) in self._elements["resource"]
        for root in member.roots:
            if not (is_inside and root in self._part.roots):
                self._try(action, member, root)

    def _try(self, action: str, member: Member, *rest: str) -> bool:
        return self._further[-1].take(action, member, *rest)

    def with_names(self, lines: Iterable[str]) -> Iterator[str]:
        """Replace the names `N1`, `R1` and `K1` in a description, and add the further steps."""
        resources = [member.name for member in self._part.members]
        names = {
            f"{prefix}{number}": name
            for prefix, known in (("N", self._part.nodes), ("R", resources), ("K", self._keys))
            for number, name in enumerate(known, 1)
        }
        # As in the formula, `possible` means that the node can host the resource.
        only_written = {
            f"possible(R{resource}, N{node})"
            for resource, row in enumerate(self._run.predicates[HOSTS], 1)
            for node, can_host in enumerate(row, 1)
            if not can_host and replicates(self._run.program.reading)
        }
        further = iter(self._further)
        taken = 0
        none = GroupSteps(self._whole)
        for line in (line for line in lines if line.strip() not in only_written):
            text = re.sub(r"\b[NRK]\d+\b", lambda match: names[match[0]], line)
            if line[0].isdigit():
                yield from (steps := next(further, none)).lines(taken)
                taken += len(steps.taken) + 1
                text = f"{taken}.{text.partition('.')[2]}"
            yield text
        yield from next(further, none).lines(taken)

    @property
    def actions(self) -> tuple[str, ...]:
        """The names of all steps on the whole design."""
        return tuple(action for action, _ in self._whole.steps)

    def trace(self, formula: Term, title: str, *, is_step: bool) -> Trace | None:
        """Return the run as a trace of the whole design, if the reference model accepts it."""
        run = self._run
        tables = self._tables
        scope = self._run.program.scope
        pairs = product(range(scope.resource), range(scope.node))
        small = _PartCluster(
            title,
            scope.node,
            scope.resource,
            self._keys,
            scope.data - 1,
            run.program.reading,
            frozenset((r, n) for r, n in pairs if not tables["possible"][r][n]),
            owners=tables["owner"],
            registry=tables["registry"],
            part=self._part,
        )
        if not (trace := violating_trace(small, run, formula, title, is_step=is_step)):
            return None
        unused = self._unused_keys(formula)
        lines = tuple(self._with_design_keys(line, unused) for line in trace.lines)
        return accepted_trace(self._whole_header(trace.header, unused), lines, run.program.reading)

    def _unused_keys(self, formula: Term) -> set[str]:
        """Return the spare keys that matter neither to the formula, nor to a step or another key.

        A sort cannot be empty, so a part without roots has such a key.
        """
        if "Key" in quantified_sorts(formula):
            return set()
        used = {
            self._keys[number]
            for action, numbers in self._run.steps
            for sort, number in zip(_SORTS[action], numbers, strict=True)
            if sort == "key"
        }
        spare = {*self._keys} - {*self._part.roots} - used
        return {key for key in spare if self._overlapping_keys(key) == [key]}

    def _overlapping_keys(self, path: str) -> list[str]:
        return [key for key in self._keys if overlap(folded_path(key), folded_path(path))]

    def _with_design_keys(self, line: TraceLine, unused: Collection[str]) -> TraceLine:
        """Observe the members' roots that the part leaves out, instead of the `unused` keys."""
        seen = line.observed or Observation()
        # These roots are empty in the header, and no step of the part can change them.
        others: dict[str, ObservedKey] = {
            root: {VALUE_NAME: None}
            for member in self._part.members
            for root in self._design.by_name[fold(member.name)].roots
            if not self._overlapping_keys(root)
        }
        registry = {node: _without(tree, unused) | others for node, tree in seen.registry.items()}
        stored = {
            name: kept for name, copies in seen.stored.items() if (kept := _without(copies, unused))
        }
        return replace(line, observed=replace(seen, registry=registry, stored=stored))

    def _whole_header(self, small: Header, unused: Collection[str]) -> Header:
        """Return the header of a part's trace, extended to the whole design."""
        members = self._design.by_name
        paths = self._elements["key"]
        roots = dict.fromkeys(root for member in members.values() for root in member.roots)
        registry: dict[str, WrittenTree] = {}
        for node in self._design.nodes:
            tree = small.registry.get(node)
            absent = [
                p for key, p in zip(self._keys, paths, strict=True) if tree and key not in tree
            ]
            present = (r for r in roots if not any(folded_path(r)[: len(p)] == p for p in absent))
            registry[node] = {root: {} for root in present} | _without(tree or {}, unused)
        return replace(
            small, cluster=with_written_roots(self._design, self._cluster), registry=registry
        )


def _without[Data](by_key: Mapping[str, Data], keys: Collection[str]) -> dict[str, Data]:
    return {key: data for key, data in by_key.items() if key not in keys}


def _key_paths(run: FiniteRun, roots: Sequence[str]) -> tuple[str, ...]:
    """Return the roots, then a path for each other key that fits its place in the forest."""
    under = run.program.rigid["under"]
    paths = dict(enumerate(roots))
    taken = {fold(part) for root in roots for part in parse_path(root)}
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
class _PartCluster(StartedCluster):
    """A small cluster with the names, groups and checkpoints of a part."""

    part: DesignPart

    @property
    def node_names(self) -> list[str]:
        return [*self.part.nodes]

    @property
    def resource_names(self) -> list[str]:
        return [member.name for member in self.part.members]

    @cached_property
    def groups(self) -> list[str]:
        return [member.group for member in self.part.members]

    @cached_property
    def header(self) -> Header:
        header = super().header
        resources = tuple(
            replace(
                resource,
                possible_owners=resource.possible_owners or None,
                registry_checkpoints=tuple(map(RegistryCheckpoint, member.roots)),
            )
            for resource, member in zip(header.cluster.resources, self.part.members, strict=True)
        )
        cluster = replace(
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
        return replace(header, cluster=cluster, registry=registry)
