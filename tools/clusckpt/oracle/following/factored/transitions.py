"""Cached steps of the reference model on control states and on the shapes of cells.

The factored follower implements no rule itself. To step a cell, it joins the cell's shape with a
*context*, the part of the control state that the cell depends on, and runs the model on that small
cluster. Each outcome is cached as an `Edge`, which applies to every row with that shape.

For example, write a shape as (tree on N1, tree on N2, stored copy). A restore on N2 turns (0, 1, 0)
into (0, 0, 0), so its edge has the new shape, and selects tree 0 alone. The row with the trees (X,
Y) becomes the row with (X,), without another run of the model.

The edge's `Label` has the status and the control state that the small cluster ended with. When the
whole control state takes a step, each cell keeps only the edges whose labels agree with it.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from enum import IntEnum
from functools import lru_cache
from itertools import islice
from operator import itemgetter
from typing import Any, Final
from weakref import WeakKeyDictionary, WeakValueDictionary

from msgspec import Struct, structs

from clusckpt.oracle.common.budget import Budget, outermost_budget, spend
from clusckpt.oracle.common.candidates import MAX_CANDIDATES, size_of, sorted_outcomes
from clusckpt.oracle.following.explicit.logged_failures import failed_restores
from clusckpt.oracle.following.factored.layout import Cell, LayoutTooFine, checkpoint_id
from clusckpt.oracle.following.factored.projection import (
    contracted,
    control_state,
    data_after_step,
    has_data,
    in_context,
    with_related,
)
from clusckpt.oracle.following.factored.provenance import ChangeLog, extended
from clusckpt.oracle.following.factored.shapes import Place, Shape, as_tree, number_in, numbered
from clusckpt.oracle.following.factored.symmetry import (
    ControlNaming,
    Naming,
    control_naming,
    named_change,
    naming_of,
    placeholders,
    renamed_data,
)
from clusckpt.oracle.following.factored.versions import Tree, with_value
from clusckpt.oracle.verdict import DATA_PARTS
from clusckpt_model.names import Folded, FoldedPath, join_path
from clusckpt_model.registry import RegistryKey, Value
from clusckpt_model.rules import Change, Move, Part, Rulebook
from clusckpt_model.state import CheckpointName, ClusterState, Resource
from clusckpt_model.steps import Outcome, internal_events
from clusckpt_model.steps.internal import CaptureStep
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent, InternalEvent
from clusckpt_spec.register.record import RuleID

_RENAMING_UNITS: Final = 20
"""The work to rename a state, for each unit of its `size_of`."""

CACHE_SIZE: Final = 1 << 16
"""Entries per cache, which bounds memory on long traces."""

Row = tuple[Shape, tuple[Tree, ...]]
"""A state of a cell: its shape, and the tree for each number."""


class Precision(IntEnum):
    """How much of a component's state set is kept. It drops one level at each overflow."""

    EXACT = 0
    NO_SNAPSHOTS = 1
    """Captures take one step. This is still exact if no line depends on when a copy was stored."""
    FEW_CONTROLS = 2
    """A few control states. They can show that a trace conforms, but not a violation."""
    SAMPLED = 3
    """A few control states, with a few states of each cell."""


@dataclass(eq=False)
class Context:
    """The control state that a cell runs in. Contexts are interned.

    A step of the cell must leave `resources` in the states that the whole control state has.
    """

    state: ClusterState
    resources: frozenset[Folded]


class Label(Struct, frozen=True, cache_hash=True):
    """What an outcome in a cell means for the control state."""

    status: Status
    control: Context
    rule: RuleID
    list_changes: tuple[Change, ...]


class Edge(Struct, frozen=True):
    """An outcome on a shape. `select` picks the new shape's trees from the old one's."""

    shape: Shape
    select: Callable[[tuple[Tree, ...]], tuple[Tree, ...]]
    changes: ChangeLog
    label: Label


class Transitions:
    """The caches for one rulebook.

    Attributes:
        rules: the rulebook that the model runs with.
        _restores_succeed: whether the outcomes of a cell in which a restore fails are left out.
        _shapes: the interned shapes, by cell and state, or by source shape and naming.
        _contexts: the interned contexts, by state and resource names. As in `_shapes`, an entry
            lasts while its value is in use. All the fields below are functions with LRU caches.
        _intern, _intern_tree: return one shared object for equal values, and for equal trees.
        extended: returns a change log extended by another, interned.
        control_outcomes: returns the model's outcomes of an event in a control state.
        control_events: returns the internal events that are possible in a control state.
        control, context, is_at_rest, edges, write_edges, internal_edges, with_value, relaxed: each
            calls the method that has the same name with a leading underscore.
        _has_coupled_data: returns whether a control state or one of its backups has a checkpoint.
        locate: calls `Shape.locate`.
        _renumbered: returns a shape after some of its trees have become equal, and a function that
            selects the remaining trees.
        _named_shape, _named_history, _named_label: replace the placeholders in a shape, a change
            log or a label with real names.
        _anonymous, _anonymous_event: replace the names in a context or an event with placeholders;
            see `_anonymize` and `ControlNaming.anonymous_event`.
        _alone: calls `_context_alone`.
        _joined: returns the small cluster that a context and a shape form together.
        _row_after: returns the row of a cell, given the state of that cluster after a step.
    """

    def __init__(self, rules: Rulebook, *, restores_succeed: bool = False) -> None:
        """Start with empty caches. `restores_succeed`: no restore fails in an uncoupled cell."""
        self.rules = rules
        self._restores_succeed = restores_succeed
        self._shapes: WeakValueDictionary[object, Shape] = WeakValueDictionary()
        self._contexts: WeakValueDictionary[object, Context] = WeakValueDictionary()
        cached = lru_cache(CACHE_SIZE)
        # Equal values become one object, so that cache lookups need no deep comparison.
        self._intern: Callable[[Any], Any] = cached(lambda value: value)
        self.extended: Callable[[ChangeLog, ChangeLog], ChangeLog] = cached(
            lambda history, more: self._intern(extended(history, more))
        )
        self.control_outcomes = lru_cache(MAX_CANDIDATES)(self._control_outcomes)
        self.control_events = lru_cache(MAX_CANDIDATES)(self._control_events)
        self.control = lru_cache(MAX_CANDIDATES)(self._control)
        self.context = lru_cache(MAX_CANDIDATES)(self._context)
        self.is_at_rest = lru_cache(MAX_CANDIDATES)(self._is_at_rest)
        self._has_coupled_data = lru_cache(MAX_CANDIDATES)(_has_coupled_data)
        self.edges = lru_cache(CACHE_SIZE)(self._edges)
        self.write_edges = lru_cache(CACHE_SIZE)(self._write_edges)
        self.internal_edges = lru_cache(CACHE_SIZE)(self._internal_edges)
        self.with_value = lru_cache(MAX_CANDIDATES)(self._with_value)
        self.relaxed = lru_cache(CACHE_SIZE)(self._relaxed)
        self.locate = lru_cache(CACHE_SIZE)(Shape.locate)
        self._renumbered = lru_cache(CACHE_SIZE)(self._renumber)
        self._named_shape = lru_cache(CACHE_SIZE)(self._name_shape)
        self._named_history = lru_cache(CACHE_SIZE)(self._name_history)
        self._named_label = lru_cache(CACHE_SIZE)(self._name_label)
        self._anonymous = lru_cache(MAX_CANDIDATES)(self._anonymize)
        self._anonymous_event = lru_cache(MAX_CANDIDATES)(ControlNaming.anonymous_event)
        self._alone = lru_cache(MAX_CANDIDATES)(self._context_alone)
        self._intern_tree: Callable[[Any], RegistryKey] = lru_cache(MAX_CANDIDATES)(
            lambda tree: tree
        )
        self._joined = lru_cache(MAX_CANDIDATES)(
            lambda context, shape: in_context(context.state, shape.state)
        )
        self._row_after = lru_cache(MAX_CANDIDATES)(
            lambda state, cell: self.row(data_after_step(state, cell), cell)
        )

    def row(self, data: ClusterState, cell: Cell) -> tuple[Shape, tuple[RegistryKey, ...]]:
        """Convert the data of a cell to a row."""
        state, trees = numbered(data, cell)
        # The placeholders of a root would defeat the filters of a product.
        naming = None if self.rules.leaves_keys_out else naming_of(state, cell)
        if naming is None or naming == (anonymous := placeholders(naming)):
            return self._interned_shape(cell, state), trees
        source = self._interned_shape(anonymous.cell, renamed_data(state, naming, anonymous))
        return self._named_shape(source, self._intern(naming)), trees

    def _with_value(self, tree: RegistryKey, path: tuple[str, ...], value: Value) -> RegistryKey:
        """Write to a tree. Rows share the result, because comparing two equal copies is slow."""
        spend(10 + 2 * len(path))
        return self._intern_tree(with_value(tree, path, value))

    def _interned_shape(self, cell: Cell, state: ClusterState) -> Shape:
        return self._shapes.setdefault((cell, state), Shape(cell, state))

    def _name_shape(self, source: Shape, naming: Naming) -> Shape:
        return self._shapes.setdefault((source, naming), Shape(naming.cell, source, naming))

    def _name_history(self, history: ChangeLog, naming: Naming) -> ChangeLog:
        named: ChangeLog = self._intern(
            ChangeLog(tuple(named_change(change, naming) for change in history.changes))
        )
        return named

    def _name_label(self, label: Label, names: ControlNaming, context: Context) -> Label:
        control = self.control(names.named(label.control.state), context.resources)
        named: Label = self._intern(structs.replace(label, control=control))
        return named

    def _anonymize(
        self, context: Context, resource: Folded
    ) -> tuple[Context, ControlNaming] | None:
        """Replace the names in a context, so that similar resources share their cached steps.

        For example, `resource` becomes M whatever its name is; see `symmetry`. That module renames
        only the control state. So the result is None if the context also has backups, or the keys
        and containers of a coupled cell (see `layout`): they would keep the real names.
        """
        state = context.state
        if state.backups or resource not in state.resources or has_data(state):
            return None
        spend(_RENAMING_UNITS * size_of(state))
        names = control_naming(state, resource)
        compared = frozenset(names.resources[name] for name in context.resources)
        return self._interned_context(names.anonymous(), compared), names

    def _context_alone(self, context: Context, resource: Folded) -> Context | None:
        """Reduce a context to what a write, restore or capture of one resource depends on.

        The result has placeholders for names. It is None if the context cannot have them.
        """
        if self._anonymous(context, resource) is None:
            return None
        # They depend on no other resource, and only replication asks which nodes are up.
        names = frozenset({resource})
        state = context.state.with_target(context.state.resources[resource].group, None)
        if not self.rules.spreads_copies:
            for name, node in state.nodes.items():
                state = state.with_node(name, replace(node, up=True))
        alone = self._control(state, names)
        shared = self._anonymous(alone, resource)
        return shared[0] if shared else None

    def substituted(self, row: Row, substitution: Mapping[Tree, Tree]) -> Row:
        """Replace trees in a row. Trees that become equal get one number."""
        shape, old = row
        trees = tuple([substitution.get(tree, tree) for tree in old])
        if len(set(trees)) == len(trees):
            return shape, trees
        shape, select = self._renumbered(shape, tuple(map(trees.index, trees)))
        return shape, select(trees)

    def _renumber(self, shape: Shape, numbers: tuple[int, ...]) -> tuple[Shape, Callable[..., Any]]:
        spend(60 + 30 * len(shape.cell.checkpoints))
        merged, trees = self.row(shape.filled([*map(as_tree, numbers)]), shape.cell)
        return merged, _selector(trees)

    def _control_outcomes(
        self, state: ClusterState, event: AnyEvent, *, slow_move: bool = False
    ) -> list[Outcome]:
        return [
            replace(outcome, state=self._intern(outcome.state))
            for outcome in sorted_outcomes(state, event, self.rules, slow_move=slow_move)
        ]

    def _control_events(self, state: ClusterState) -> list[InternalEvent]:
        spend(10 * size_of(state))
        return list(internal_events(state, self.rules))

    def _is_at_rest(self, states: tuple[ClusterState, ...]) -> bool:
        """Return whether control states have no step, and differ only in persistent states."""
        names = frozenset(states[0].resources)
        return not any(map(self.control_events, states)) and (
            len({(len(state.resources), self.control(state, names)) for state in states}) == 1
        )

    def _control(self, state: ClusterState, names: frozenset[Folded]) -> Context:
        """Return what a step of a cell and that of the control state must agree on."""
        control = control_state(state, names, _as_compared)
        spend(10 * size_of(control))
        return self._interned_context(control, names)

    def _interned_context(self, state: ClusterState, names: frozenset[Folded]) -> Context:
        return self._contexts.setdefault((state, names), Context(state, names))

    def _context(
        self,
        state: ClusterState,
        names: frozenset[Folded] | None,
        cause: Folded | None = None,
        *,
        starts: bool = False,
    ) -> Context:
        """Return the part of a control state that some resources depend on; all of it for None.

        `cause` is the resource that makes them change their state, if it is another one.
        `starts` is as for `contracted`.
        """
        # A coupled checkpoint can fail an online part-way through the restores of other cells.
        if names is None or (names and self._has_coupled_data(state)):
            versions = [state.resources, *(backup.resources for backup in state.backups.values())]
            spend(5 * size_of(state))
            return self._interned_context(state, frozenset().union(*versions))
        kept = names | {cause} if cause else names
        if len(names) == 1:
            spend(20)
            return self._interned_context(contracted(state, kept, starts=starts), names)
        # The dependencies decide the order in which these resources save and restore.
        spend(15 * size_of(state))
        kept = with_related(state, kept)
        return self._interned_context(control_state(state, kept), kept)

    def outcomes(
        self, state: ClusterState, cell: Cell, context: Context, event: AnyEvent
    ) -> Iterator[tuple[Shape, tuple[RegistryKey, ...], ChangeLog, Label]]:
        """Run an event on a cell that is joined with its context.

        Raises:
            LayoutTooFine: if a restore in the cell fails its resource.
        """
        for outcome in sorted_outcomes(state, event, self.rules):
            if self._restores_succeed and failed_restores(outcome.logged):
                continue
            if any(self._is_fatal(move, cell) for move in outcome.moves):
                raise LayoutTooFine(couple=[cell])
            spend(30 + 20 * len(cell.checkpoints))
            lists = tuple(change for change in outcome.changes if change.part is Part.LIST)
            data = tuple(change for change in outcome.changes if change.part in DATA_PARTS)
            control = (
                context
                if isinstance(event, _DATA_ONLY)
                else self._control(outcome.state, context.resources)
            )
            label = Label(outcome.status, control, outcome.rule, lists)
            yield (
                *self._row_after(outcome.state, cell),
                self._intern(ChangeLog(data)),
                self._intern(label),
            )

    def _is_fatal(self, move: Move, cell: Cell) -> bool:
        match move:
            case Move("miss_copy" | "fail_restore", (str(resource), CheckpointName() as name, *_)):
                is_survived = move.action == "fail_restore" and self.rules.survives_failures
                return not is_survived and checkpoint_id(resource, name.folded) in cell.checkpoints
            case _:
                return False

    def _edges(self, shape: Shape, context: Context, event: AnyEvent) -> list[Edge]:
        """Return the outcomes of an event that does not look inside trees."""
        source = shape.source
        naming = shape.naming
        if (
            naming
            and isinstance(source, Shape)
            and (shared := self._anonymous(context, naming.resource))
            and (anonymous_event := self._anonymous_event(shared[1], event))
        ):
            try:
                edges = self.edges(source, shared[0], anonymous_event)
            except LayoutTooFine:
                raise LayoutTooFine(couple=[shape.cell]) from None
            return [
                self._named_edge(edge, naming, self._named_label(edge.label, shared[1], context))
                for edge in edges
            ]
        results = self.outcomes(self._joined(context, shape), shape.cell, context, event)
        return [
            Edge(after, _selector(trees), changes, label)
            for after, trees, changes, label in results
        ]

    def _named_edge(self, edge: Edge, naming: Naming, label: Label) -> Edge:
        spend(35)
        shape = self._named_shape(edge.shape, naming)
        return Edge(shape, edge.select, self._named_history(edge.changes, naming), label)

    def _write_edges(
        self, shape: Shape, context: Context, top: Place, number: int, keys: tuple[FoldedPath, ...]
    ) -> Edge:
        """Return the outcome of writes to `keys` that give the tree at `top` another number."""
        source = shape.source
        naming = shape.naming
        if (
            naming
            and isinstance(source, Shape)
            and (alone := self._alone(context, naming.resource))
        ):
            root = placeholders(naming).checkpoint.given
            (edge,) = self.edges(source, alone, events.RegSetValueEx(top.owner, root, "", number))
            edge = self._named_edge(edge, naming, structs.replace(edge.label, control=context))
        else:
            event = events.RegSetValueEx(top.owner, join_path(top.path), "", number)
            (edge,) = self.edges(shape, context, event)
        changes = edge.changes.changes
        written = [structs.replace(change, where=key) for change in changes[:1] for key in keys]
        return structs.replace(edge, changes=self._intern(ChangeLog((*written, *changes[1:]))))

    def _internal_edges(self, shape: Shape, context: Context, precision: Precision) -> list[Edge]:
        """Return the restores and captures that the cluster service can do next in a cell.

        Their labels have no meaning, because the control state takes no part.
        """
        source = shape.source
        naming = shape.naming
        if (
            naming
            and isinstance(source, Shape)
            and (alone := self._alone(context, naming.resource))
        ):
            try:
                shared = self.internal_edges(source, alone, precision)
            except LayoutTooFine:
                raise LayoutTooFine(couple=[shape.cell]) from None
            return [self._named_edge(edge, naming, edge.label) for edge in shared]
        spend(20 * (size_of(context.state) + len(shape.cell.checkpoints)))
        edges = (
            *self._edges(shape, context, event)
            for event in internal_events(self._joined(context, shape), self.rules)
            if isinstance(event, CaptureStep | events.RestoreCheckpoint)
            if checkpoint_id(event.resource, event.checkpoint) in shape.cell.checkpoints
            if precision is Precision.EXACT or not isinstance(event, events.TakeSnapshot)
        )
        if precision is Precision.SAMPLED:
            return list(islice((edge for edge in edges if edge.shape is not shape), 1))
        return list(edges)

    def _relaxed(self, shape: Shape) -> Shape:
        """Return the shape with required captures made optional; it can do all that `shape` can."""
        if shape.naming and isinstance(shape.source, Shape):
            return self._named_shape(self.relaxed(shape.source), shape.naming)
        spend(60 + 30 * len(shape.cell.checkpoints))
        state = shape.state
        for name, resource in shape.state.resources.items():
            optional = resource.dirty | resource.doubtful
            state = state.with_resource(
                name, replace(resource, dirty=frozenset(), doubtful=optional)
            )
        return self.row(state, shape.cell)[0]


_MAX_RULEBOOKS: Final = 32

_BY_BUDGET: Final = WeakKeyDictionary[Budget, Callable[..., Transitions]]()
"""No later check can use the caches of a budget, so they are dropped with it."""


def transitions_for(rules: Rulebook, *, restores_succeed: bool = False) -> Transitions:
    """Return shared caches: minimization and conformance runs follow many similar traces.

    A cached step is free, so a work budget starts with empty caches to be reproducible.
    """
    budget = outermost_budget()
    if budget is None:
        return shared_transitions(rules, restores_succeed=restores_succeed)
    if budget not in _BY_BUDGET:
        _BY_BUDGET[budget] = lru_cache(_MAX_RULEBOOKS)(Transitions)
    return _BY_BUDGET[budget](rules, restores_succeed=restores_succeed)


@lru_cache(_MAX_RULEBOOKS)
def shared_transitions(rules: Rulebook, *, restores_succeed: bool) -> Transitions:
    """Return the caches for a rulebook outside any budget."""
    return Transitions(rules, restores_succeed=restores_succeed)


@lru_cache(maxsize=MAX_CANDIDATES)
def _as_compared(resource: Resource) -> Resource:
    """Return a resource without the fields that `projection.contracted` changes."""
    return replace(resource, dependencies=frozenset(), persistent_online=False)


def _has_coupled_data(state: ClusterState) -> bool:
    spend(size_of(state))
    versions = [state.resources, *(backup.resources for backup in state.backups.values())]
    return any(resource.checkpoints for version in versions for resource in version.values())


_DATA_ONLY = CaptureStep | events.RegistryWrite


def _selector(trees: Sequence[RegistryKey]) -> Callable[..., Any]:
    numbers = [number_in(tree) or 0 for tree in trees]
    if len(numbers) > 1:
        return itemgetter(*numbers)
    return itemgetter(slice(numbers[0], numbers[0] + 1) if numbers else slice(0))
