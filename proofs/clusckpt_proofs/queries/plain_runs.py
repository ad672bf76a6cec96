"""Try the runs that an operator would: move the groups, and start their members in order.

The solver finds only short runs of a few resources. A question such as "can all forty be online?"
needs a long one, but no search.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import groupby
from math import prod
from operator import attrgetter
from typing import Final

from clusckpt_model.names import fold
from clusckpt_proofs.queries.attempt import Task
from clusckpt_proofs.queries.design import Design, Member
from clusckpt_proofs.queries.design_runs import (
    GroupSteps,
    accepted_trace,
    completed_cluster,
    violating_elements,
    with_written_roots,
)
from clusckpt_proofs.queries.formulas import is_finite, normalized, opened, quantified_sorts
from clusckpt_proofs.queries.names import names_in
from clusckpt_proofs.queries.replay import variable_lines
from clusckpt_proofs.queries.whole_design import Element, WholeDesign
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation, Trace, TraceLine
from clusckpt_spec.formats.values import WrittenTree

MAX_PLAIN_MEMBERS: Final = 100
MAX_PLAIN_INSTANCES: Final = 10_000
"""The most resources of a design, and values of a query's parameters, for which runs are tried."""


class PlainRun:
    """A run on the whole design that only moves groups and starts resources."""

    def __init__(self, design: Design, task: Task, excluded: Collection[str]) -> None:
        """Start a run without steps."""
        self._design = design
        self._task = task
        self._cluster = completed_cluster(design, {}, {})
        self._whole = WholeDesign(self._cluster, task.system.reading, excluded, {})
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
        seen = Observation(states={member.name: "Online"})
        self._calls.append((events.OnlineClusterResource(member.name), seen))
        return self._steps.take("complete_online", member)

    def _is_violated(self) -> bool:
        query = self._task.query
        formula = self._task.formula
        elements = _elements(self._design)
        self._names = violating_elements(self._design, self._whole, query, formula, elements)
        return self._names is not None

    @property
    def actions(self) -> tuple[str, ...]:
        """The names of all steps."""
        return tuple(action for action, _ in self._whole.steps)

    def describe(self) -> tuple[str, ...]:
        """Return one line for each move or start of a group, and one for the variables."""
        return *self._steps.lines(0), *variable_lines(self._task.query, self._names or ())

    def trace(self, title: str) -> Trace | None:
        """Return the run as a trace, if the reference model accepts it."""
        design = self._design
        roots: WrittenTree = {root: {} for member in design.members for root in member.roots}
        registry = dict.fromkeys(design.nodes, roots)
        cluster = with_written_roots(design, self._cluster)
        lines = (TraceLine(n, call, 0, seen) for n, (call, seen) in enumerate(self._calls, 2))
        header = Header(TRACE_FORMAT, cluster, title, registry=registry)
        return accepted_trace(header, tuple(lines), self._task.system.reading)


def _elements(design: Design) -> dict[str, Sequence[Element]]:
    return {
        "node": [*map(fold, design.nodes)],
        "resource": [*design.by_name],
        "data": range(5),
        "status": range(6),
    }


def has_plain_runs(design: Design, task: Task) -> bool:
    """Return whether plain runs are worth trying. They write nothing, so no key can matter."""
    formula = normalized(task.formula)
    if "Key" in quantified_sorts(task.formula) or not is_finite(formula):
        return False
    parameters = opened(task.formula)[0] if task.query.variables else []
    instances = prod(len(_elements(design)[p.sort().name().lower()]) for p in parameters)
    return len(design.members) <= MAX_PLAIN_MEMBERS and instances <= MAX_PLAIN_INSTANCES


def plain_run(design: Design, task: Task, excluded: Collection[str]) -> PlainRun | None:
    """Return a plain run that violates the formula of a task."""
    named = [
        design.by_name[fold(name)] for name in design.named(names_in(task.formula), "resource")
    ]
    needed = [m for m in design.members if any(m is n or fold(m.name) in n.needs for n in named)]
    for targets in _placements(design):
        for members in filter(None, (needed, design.members)):
            if (run := PlainRun(design, task, excluded)).refutes(targets, members):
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
