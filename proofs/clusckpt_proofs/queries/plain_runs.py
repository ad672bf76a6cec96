"""Try the runs that an operator would: move the groups, and start their members in order.

The solver finds only short runs of a few resources. A question such as "can all forty be online?"
needs a long one, but no search. So does "does each keep its data?" in Microsoft's own example: with
different data on each node, bring two resources with a shared key to one node.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from itertools import cycle, groupby
from math import prod
from operator import attrgetter
from typing import Final

from clusckpt_model.names import fold, overlap
from clusckpt_proofs.agreement.scope import VALUE_NAME
from clusckpt_proofs.queries.attempt import Task
from clusckpt_proofs.queries.building import SYMBOLS
from clusckpt_proofs.queries.design import Design, Member, folded_path
from clusckpt_proofs.queries.design_runs import (
    GroupSteps,
    accepted_trace,
    completed_cluster,
    violating_elements,
    with_written_roots,
)
from clusckpt_proofs.queries.formulas import (
    is_finite,
    normalized,
    opened,
    quantified_sorts,
    state_symbols,
)
from clusckpt_proofs.queries.names import names_in
from clusckpt_proofs.queries.replay import variable_lines
from clusckpt_proofs.queries.whole_design import ABSENT, EMPTY, Element, WholeDesign
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.trace import (
    TRACE_FORMAT,
    Header,
    Observation,
    ObservedKey,
    Trace,
    TraceLine,
)
from clusckpt_spec.formats.values import WrittenTree

MAX_PLAIN_MEMBERS: Final = 100
MAX_PLAIN_INSTANCES: Final = 10_000
"""The most resources of a design, and values of a query's parameters, for which runs are tried."""

_MAX_ROOTS: Final = 500
"""The most roots that are compared with all others."""

_WITH_VALUES: Final = 2, 3, 4
_OF_DATA: Final = frozenset(name for name, symbol in SYMBOLS.items() if symbol.range == "data")


class PlainRun:
    """A run on the whole design that only moves groups and starts resources."""

    def __init__(self, design: Design, task: Task, excluded: Collection[str]) -> None:
        """Start a run without steps."""
        self._design = design
        self._task = task
        self._cluster = completed_cluster(design, {}, {})
        self._shared = _shared_roots(design, task)
        self._data = _different_data(design, self._cluster, self._shared)
        data = {(fold(node), folded_path(root)): own for (node, root), own in self._data.items()}
        self._whole = WholeDesign(self._cluster, task.system.reading, excluded, data)
        self._steps = GroupSteps(self._whole)
        self._calls: list[tuple[events.AnyEvent, Observation]] = []
        self._names: list[str] | None = None  # the values of the query's variables

    def refutes(self, targets: Mapping[str, str], members: Sequence[Member]) -> bool:
        """Move some groups and start some members, until the formula is false."""
        for group, node in targets.items():
            mates = [member for member in self._design.members if member.group == group]
            if [self._steps.take("move", member, node) for member in mates][-1]:
                seen = Observation(owners={group: node})
                self._calls.append((events.MoveClusterGroup(group, node), seen))
                if self._is_violated():
                    return True
        ordered = sorted(members, key=lambda member: (member.group, len(member.needs)))
        for _, in_group in groupby(ordered, attrgetter("group")):
            if not all(map(self._start, in_group)):
                return False
            if self._is_violated():
                return True
        return False

    def _start(self, member: Member) -> bool:
        """Start a member if it can run on its owner. Return False if it is left pending."""
        if not self._steps.take("begin_online", member):
            return True
        for root in member.roots:
            self._steps.take("restore", member, root)
        seen = Observation(states={member.name: "Online"}, registry=self._reads_after(member))
        self._calls.append((events.OnlineClusterResource(member.name), seen))
        return self._steps.take("complete_online", member)

    def _reads_after(self, started: Member) -> dict[str, dict[str, ObservedKey]]:
        """Return the shared keys on each node, so that the model has to confirm their data."""
        if self._shared.keys().isdisjoint(started.roots):
            return {}
        return {
            node: {root: _values(self._whole.data(node, root)) for root in self._shared}
            for node in self._design.nodes
        }

    def _is_violated(self) -> bool:
        query = self._task.query
        formula = self._task.formula
        keys = [*self._shared]
        elements = _elements(self._design, keys)
        self._names = violating_elements(self._design, self._whole, query, formula, elements, keys)
        return self._names is not None

    @property
    def actions(self) -> tuple[str, ...]:
        """The names of all steps."""
        return tuple(action for action, _ in self._whole.steps)

    def describe(self) -> tuple[str, ...]:
        """Return one line for each move or start of a group, and one for the variables."""
        start = (
            ["at the start, the nodes have different data in the shared keys"] if self._data else []
        )
        return *start, *self._steps.lines(0), *variable_lines(self._task.query, self._names or ())

    def trace(self, title: str) -> Trace | None:
        """Return the run as a trace, if the reference model accepts it."""
        design = self._design
        roots: WrittenTree = {root: {} for member in design.members for root in member.roots}
        registry = {node: {**roots} for node in design.nodes}
        for (node, root), data in self._data.items():
            registry[node][root] = {VALUE_NAME: data - EMPTY}
        cluster = with_written_roots(design, self._cluster)
        lines = (TraceLine(n, call, 0, seen) for n, (call, seen) in enumerate(self._calls, 2))
        header = Header(TRACE_FORMAT, cluster, title, registry=registry)
        return accepted_trace(header, tuple(lines), self._task.system.reading)


def _shared_roots(design: Design, task: Task) -> dict[str, list[Member]]:
    """Return each root that overlaps another resource's, with all those resources.

    Only a formula about keys needs them. Plain runs write nothing, so no other key can change.
    """
    if "Key" not in quantified_sorts(task.formula) and not state_symbols(task.formula) & _OF_DATA:
        return {}
    roots = [
        (root, folded_path(root), member) for member in design.members for root in member.roots
    ]
    shared = {}
    for root, path, _ in roots[:_MAX_ROOTS]:
        holders = {member.name: member for _, other, member in roots if overlap(path, other)}
        if len(holders) > 1:
            shared[root] = [*holders.values()]
    return shared


def _different_data(
    design: Design, cluster: Cluster, shared: Mapping[str, Sequence[Member]]
) -> dict[tuple[str, str], int]:
    """Return the first data, by node and root. There are only three, so the owners come first."""
    owners = {group.name: fold(group.owner or "") for group in cluster.groups}
    data = dict[tuple[str, str], int]()
    for root, members in shared.items():
        first = {owners[member.group] for member in members}
        nodes = sorted(design.nodes, key=lambda node: fold(node) not in first)
        data |= zip(((node, root) for node in nodes), cycle(_WITH_VALUES))
    return data


def _values(data: int) -> ObservedKey:
    return None if data == ABSENT else {VALUE_NAME: data - EMPTY or None}


def _elements(design: Design, keys: Iterable[str]) -> dict[str, Sequence[Element]]:
    return {
        "key": [*map(folded_path, keys)],
        "node": [*map(fold, design.nodes)],
        "resource": [*design.by_name],
        "data": range(5),
        "status": range(6),
    }


def has_plain_runs(design: Design, task: Task) -> bool:
    """Return whether plain runs are worth trying. For a formula about keys, some must be shared."""
    if len(design.members) > MAX_PLAIN_MEMBERS or not is_finite(normalized(task.formula)):
        return False
    elements = _elements(design, _shared_roots(design, task))
    if "Key" in quantified_sorts(task.formula) and not elements["key"]:
        return False
    parameters = opened(task.formula)[0] if task.query.variables else []
    return prod(len(elements[p.sort().name().lower()]) for p in parameters) <= MAX_PLAIN_INSTANCES


def plain_run(design: Design, task: Task, excluded: Collection[str]) -> PlainRun | None:
    """Return a plain run that violates the formula of a task."""
    named = [
        design.by_name[fold(name)] for name in design.named(names_in(task.formula), "resource")
    ]
    sharing = [*members for members in _shared_roots(design, task).values()]
    groups = {member.group for member in sharing}
    named += sharing
    needed = [m for m in design.members if any(m is n or fold(m.name) in n.needs for n in named)]
    for targets in _placements(design):
        few = {group: targets[group] for group in targets if group in groups or not groups}
        for moves, members in (few, needed), (targets, design.members):
            if members and (run := PlainRun(design, task, excluded)).refutes(moves, members):
                return run if task.steps is None or len(run.actions) <= task.steps else None
    return None


def _placements(design: Design) -> Iterator[dict[str, str]]:
    """Yield the moves that leave every group, gather them on a node, or take them off a node."""
    owners = {group.name: group.owner for group in completed_cluster(design, {}, {}).groups}
    choices = {
        member.group: [node for node in design.nodes if member.targets.may_include(fold(node))]
        for member in design.members
    }
    wanted = [[], *([node] for node in design.nodes)]
    wanted += ([other for other in design.nodes if other != node] for node in design.nodes)
    placements = []
    for nodes in wanted:
        moves = {
            group: target
            for group, targets in choices.items()
            if fold(owners[group] or "") not in map(fold, nodes)
            if (target := next((node for node in targets if node in nodes), None))
        }
        if moves not in placements:
            placements.append(moves)
            yield moves
