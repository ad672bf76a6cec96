"""The possible states of one cell, and what events, internal steps and observations do to them.

A trace does not show when the Cluster service captures or restores. So a cell keeps a set of
*rows*, one for each state of its data that is still possible, as in the simulation of a
nondeterministic automaton. `step` applies an event to every row, `closed` adds the rows that
restores and captures can reach, and `matching` drops those that an observation contradicts.

For example, with rows written as (tree on the owner, stored copy), and without snapshots:

| Operation | Rows afterwards |
|---|---|
| at the start | (1,1) |
| `step`: write 2 | (2,1) |
| `closed` | (2,1) (2,2) |
| `step`: write 3 | (3,1) (3,2) |
| `closed` | (3,1) (3,2) (3,3) |
| `matching`: the copy is 2 | (3,2) |

A row is stored as a shape with a tuple of trees (see `shapes`). A tree can be a *variable* that
stands for several versions (see `versions`).
"""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import lru_cache
from itertools import islice
from typing import Final

from clusckpt.oracle.common.budget import spend
from clusckpt.oracle.common.candidates import TooManyCandidates
from clusckpt.oracle.following.explicit.observation import container_mismatches, copy_of
from clusckpt.oracle.following.factored.layout import Cell
from clusckpt.oracle.following.factored.projection import cell_data, in_context
from clusckpt.oracle.following.factored.provenance import LINE_START, NO_HISTORY, ChangeLog
from clusckpt.oracle.following.factored.shapes import Place, Shape, parents
from clusckpt.oracle.following.factored.transitions import (
    Context,
    Label,
    Precision,
    Row,
    Transitions,
)
from clusckpt.oracle.following.factored.versions import Tree, Version
from clusckpt_model.names import FoldedPath, fold, fold_path, parse_path
from clusckpt_model.registry import (
    EMPTY_KEY,
    RegistryKey,
    Value,
    canonical,
    content_fits_everywhere,
    find,
    key_fits,
    key_path,
    observed_matches,
    value_name_fits,
    value_of,
)
from clusckpt_model.state import ClusterState, NoTree
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Platform
from clusckpt_spec.formats.events import AnyEvent, KeyEvent
from clusckpt_spec.formats.trace import Observation, ObservedKey

MAX_ROWS: Final = 4096
MAX_SHAPES: Final = 1024
"""Limits for one cell. Shapes have a lower one, because each costs steps of the model."""

SAMPLE_ROWS: Final = 128

_SMALL_CELL: Final = 4


def _cost(rows: Rows) -> int:
    """Estimate the cost of exploring one shape: more checkpoints, more and slower steps."""
    size = next((len(shape.cell.checkpoints) for shape, _ in rows), 0)
    return max(1, size * size // (_SMALL_CELL * _SMALL_CELL))


Rows = dict[Row, ChangeLog]


def place_of(event: KeyEvent, platform: Platform) -> Place:
    """Return the key that an event names."""
    return Place(fold(event.node), None, key_path(event.key, event.view, platform))


@dataclass(eq=False, slots=True)
class CellStates:
    """The possible states (rows) of one cell. It is immutable, and caches its results.

    If the cell `is_planned`, it takes only the restores and captures of a run that was found
    beforehand; see `ordering.run_steps`.
    """

    rows: Rows
    model: Transitions
    precision: Precision = Precision.EXACT
    is_planned: bool = False
    _closures: dict[Context, CellStates | None] = field(default_factory=dict, init=False)
    _steps: dict[object, dict[Label, CellStates]] = field(default_factory=dict, init=False)

    def with_rows(self, rows: Rows) -> CellStates:
        """Return a copy of this cell with the given rows in place of its own.

        Raises:
            TooManyCandidates: if there are too many to keep.
        """
        spend(2 * len(rows))
        if self.precision is Precision.SAMPLED:
            rows = dict(both_ends(list(rows.items()), max(1, SAMPLE_ROWS // _cost(rows) ** 2)))
        elif len(rows) > MAX_ROWS:
            raise TooManyCandidates
        return CellStates(rows, self.model, self.precision, self.is_planned)

    @property
    def weight(self) -> int:
        """The number of shapes, weighted by their cost."""
        return len({shape for shape, _ in self.rows}) * _cost(self.rows)

    def covers(self, other: CellStates) -> bool:
        """Whether these states allow every future that the others allow."""
        rows = self.rows
        relaxed = self.model.relaxed
        count = 0
        for count, row in enumerate(() if self is other else other.rows):
            if row not in rows and (relaxed(row[0]), row[1]) not in rows:
                spend(2 + count)
                return False
        spend(count)
        return True

    def closed(self, context: Context) -> CellStates:
        """Add every state that restores and captures can reach."""
        if self.is_planned:
            return self
        if context not in self._closures:
            is_sample = self.precision is Precision.SAMPLED
            rows = self._with_final_rows(context) if is_sample else self._closure(context)
            closure = self.with_rows(rows) if len(rows) > len(self.rows) else self
            self._closures[context] = closure
            closure._closures[context] = None  # noqa: SLF001 - same class
        return self._closures[context] or self

    def _with_final_rows(self, context: Context) -> Rows:
        """For each row of a sample, add only the state after all its restores and captures.

        The states on the way are omitted. If a write is under n overlapping roots, that adds one
        row, in which all n are captured, instead of one for each subset of them.
        """
        rows = dict(self.rows)
        for start, history in self.rows.items():
            row = start
            changes = history
            visited = set[Row]()
            while row not in visited:
                visited.add(row)
                spend(3)
                for edge in self.model.internal_edges(row[0], context, self.precision):
                    row = edge.shape, edge.select(row[1])
                    changes = self.model.extended(changes, edge.changes)
            rows.setdefault(row, changes)
        return rows

    def _closure(self, context: Context) -> Rows:
        edges = self.model.internal_edges
        extended = self.model.extended
        max_shapes = MAX_SHAPES // _cost(self.rows)
        rows = dict(self.rows)
        waiting = list(self.rows)
        shapes = {shape for shape, _ in self.rows}
        while waiting:
            shape, trees = row = waiting.pop()
            steps = edges(shape, context, self.precision)
            spend(2 + 2 * len(steps))
            for edge in steps:
                after = edge.shape, edge.select(trees)
                if after not in rows:
                    rows[after] = extended(rows[row], edge.changes)
                    waiting.append(after)
                    shapes.add(edge.shape)
            if len(shapes) > max_shapes or len(rows) > MAX_ROWS:
                raise TooManyCandidates
        return rows

    def step(self, context: Context, event: AnyEvent) -> dict[Label, CellStates]:
        """Return the states after an event, grouped by what they mean for the control state."""
        if (known := self._steps.get((context, event))) is not None:
            return known
        spend(10 + 5 * len(self.rows))
        groups: dict[Label, Rows] = defaultdict(dict)
        for row, history in self.rows.items():
            for after, changes, label in self._outcomes(row, context, event):
                if after not in groups[label]:
                    groups[label][after] = self.model.extended(history, changes)
        result = {
            label: self if rows == self.rows else self.with_rows(rows)
            for label, rows in groups.items()
        }
        self._steps[context, event] = result
        return result

    def _outcomes(
        self, row: Row, context: Context, event: AnyEvent
    ) -> Iterable[tuple[Row, ChangeLog, Label]]:
        shape, trees = row
        if isinstance(event, KeyEvent):
            return [
                (case, changes, label)
                for after, changes, label in self._key_outcomes(row, context, event)
                for case in self._all_apart(after)
            ]
        if (
            isinstance(event, events.ClusterResourceControl)
            and self.model.rules.keeps_removed_copies
        ):
            # A removal changes how the remaining copy is numbered.
            return [*self._uncached(case, context, event) for case in self.expanded(row)]
        return [
            ((edge.shape, edge.select(trees)), edge.changes, edge.label)
            for edge in self.model.edges(shape, context, event)
        ]

    def _all_apart(self, row: Row) -> Iterable[Row]:
        """Split a row until no variable that the rules compare can equal one of its other trees."""
        rows = {row: NO_HISTORY}
        if self._compared(row):
            for tree in row[1]:
                if isinstance(tree, RegistryKey):
                    rows = self._apart(rows, tree)
        return rows

    def _key_outcomes(
        self, row: Row, context: Context, event: KeyEvent
    ) -> Iterator[tuple[Row, ChangeLog, Label]]:
        place = place_of(event, context.state.platform)
        for case in self.expanded(row, [place]):
            target = self.write_target(case, place)
            if target and isinstance(event, events.RegSetValueEx) and (value := valid_value(event)):
                top, tree = target
                path = canonical(parse_path(event.key), event.view, platform=context.state.platform)
                yield self._write(
                    case,
                    context,
                    top,
                    self.model.with_value(tree, path[len(top.path) :], value),
                    (place.path,),
                )
            else:
                yield from self._uncached(case, context, event)

    def write_target(self, row: Row, place: Place) -> tuple[Place, RegistryKey] | None:
        """Return the numbered tree that a write changes, or None if it changes the structure."""
        shape, trees = row
        number, depth = self.model.locate(shape, place) or (None, 0)
        if number is None or not isinstance(tree := trees[number], RegistryKey):
            return None
        if depth == len(place.path):
            return place, tree
        top = place.path[:depth]
        return None if top in parents(shape.cell) else (Place(place.owner, None, top), tree)

    def _write(
        self, row: Row, context: Context, top: Place, tree: Tree, keys: tuple[FoldedPath, ...]
    ) -> tuple[Row, ChangeLog, Label]:
        shape, trees = row
        number = trees.index(tree) if tree in set(trees) else len(trees)
        edge = self.model.write_edges(shape, context, top, number, keys)
        return (edge.shape, edge.select((*trees, tree))), edge.changes, edge.label

    def written(
        self, context: Context, top: Place, tree: Tree, keys: tuple[FoldedPath, ...]
    ) -> CellStates:
        """Return the states after writes to `keys` that leave `tree` at `top`."""
        spend(10 * len(self.rows))
        rows: Rows = {}
        for row, history in self.rows.items():
            after, changes, _ = self._write(row, context, top, tree, keys)
            rows[after] = self.model.extended(history, changes)
        if isinstance(tree, Version):
            return self.with_rows(rows)
        if any(len(shape.cell.checkpoints) > 1 for shape, _ in islice(rows, 1)):
            # The restore of another checkpoint can bring back any tree of the row.
            return self.with_rows(
                {case: history for row, history in rows.items() for case in self._all_apart(row)}
            )
        return self.with_rows(self._apart(rows, tree))

    def _apart(self, rows: Rows, tree: RegistryKey) -> Rows:
        """Split each row in which a compared variable may or may not equal `tree`.

        A shape treats trees with different numbers as different, so the equal case needs a separate
        row.
        """
        splits = {
            variable: cases
            for variable in {*self._compared(row) for row in rows}
            if (cases := variable.split(tree))
        }
        if not splits:
            return rows
        result: Rows = {}
        for row, history in rows.items():
            cases = next((splits[key] for key in self._compared(row) if key in splits), [{}])
            for case in cases:
                result.setdefault(self.model.substituted(row, case), history)
        return self._apart(result, tree)

    def _compared(self, row: Row) -> list[Version]:
        """Return the symbolic trees of a row that the rules compare with the owner's tree.

        Storing a snapshot that equals it ends the capture. Only a changed copy is replicated.
        """
        shape, trees = row
        numbers = range(len(trees)) if self.model.rules.spreads_copies else shape.snapshots
        return [tree for number in numbers if isinstance(tree := trees[number], Version)]

    def _uncached(
        self, row: Row, context: Context, event: AnyEvent
    ) -> Iterator[tuple[Row, ChangeLog, Label]]:
        """Run the model on a row with its real trees, for an event that looks inside them."""
        data, variables = opaque_state(row)
        for shape, trees, changes, label in self.model.outcomes(
            in_context(context.state, data), row[0].cell, context, event
        ):
            yield self.model.substituted((shape, trees), variables), changes, label

    def expanded(
        self, row: Row, places: Sequence[Place] | None = None, limit: int | None = None
    ) -> Iterator[Row]:
        """Yield a row for each value of the variables at some places, or of all variables.

        With `limit`, a variable takes only that many of its latest values.
        """
        spend(10)
        shape, trees = row
        read: Iterable[Tree] = trees
        if places is not None:
            spots = (self.model.locate(shape, place) for place in places)
            read = (trees[spot[0]] for spot in spots if spot and spot[0] is not None)
        variable = next((tree for tree in read if isinstance(tree, Version)), None)
        if variable is None:
            yield row
            return
        for substitution in variable.cases()[-(limit or 0) :]:
            yield from self.expanded(self.model.substituted(row, substitution), places, limit)

    def states(self, limit: int | None = None) -> list[tuple[ClusterState, ChangeLog]]:
        """Return the states explicitly; `limit` is as for `expanded`."""
        limit = 1 if self.precision is Precision.SAMPLED else limit
        cases = (
            (case, history)
            for row, history in self.rows.items()
            for case in self.expanded(row, limit=limit)
        )
        rows = list(islice(cases, MAX_ROWS + 1))
        if len(rows) > MAX_ROWS:
            raise TooManyCandidates
        return [(opaque_state(row)[0], history) for row, history in dict(rows).items()]

    def changed(self, change: Callable[[ClusterState], ClusterState]) -> CellStates:
        """Apply a function to each state. It must not look inside a variable."""
        model = self.model
        rows = {}
        for row, history in self.rows.items():
            state, variables = opaque_state(row)
            cell = row[0].cell
            rows[model.substituted(model.row(cell_data(change(state), cell), cell), variables)] = (
                history
            )
        return self.with_rows(rows)

    def matching(self, seen: Observation) -> CellStates:
        """Keep the states that agree with an observation of this cell."""
        rows = self.rows
        for place, key in observed_keys(seen):
            rows = self._matching_key(rows, place, key)
        if seen.stored or seen.containers:
            rows = {row: history for row, history in rows.items() if self._has_rest(row[0], seen)}
        return self if rows == self.rows else self.with_rows(rows)

    def _has_rest(self, shape: Shape, seen: Observation) -> bool:
        """Return whether a shape agrees with the observed containers, and on which copies exist."""
        for resource, roots in seen.stored.items():
            for root, tree in roots.items():
                copy = copy_of(shape.state, fold(resource), root)
                if not (tree or isinstance(copy, NoTree)) and (tree is None) != (copy is None):
                    return False
        return not seen.containers or not any(container_mismatches(shape.state, seen))

    def _matching_key(self, rows: Rows, place: Place, key: ObservedKey) -> Rows:
        spend(10 + len(rows))
        # Most keys agree with every row, so rows are hashed only if one of them changes.
        results: list[Mapping[Tree, Tree] | None] = []
        known: dict[tuple[Tree, int], Mapping[Tree, Tree] | None] = {}
        for shape, trees in rows:
            spot = self.model.locate(shape, place)
            if spot is None:
                # The copy of an absent tree (A6) has no key.
                has_copy = copy_of(shape.state, place.owner, place.root or "") is not None
                results.append({} if has_copy and key is None else None)
                continue
            number, depth = spot
            tree = EMPTY_KEY if number is None else trees[number]
            if (result := known.get((tree, depth), ...)) is ...:
                result = known[tree, depth] = _match(tree, place.path[depth:], key)
            results.append(result)
        if results.count({}) == len(rows):
            return rows
        return {
            self.model.substituted(row, substitution) if substitution else row: history
            for (row, history), substitution in zip(rows.items(), results, strict=True)
            if substitution is not None
        }


def _match(tree: Tree, path: FoldedPath, key: ObservedKey) -> Mapping[Tree, Tree] | None:
    """Return the substitution that makes a tree agree with an observed key, or None."""
    spend(len(key or ()) * (2 if isinstance(tree, RegistryKey) else len(tree.later)))
    if isinstance(tree, RegistryKey):
        return {} if observed_matches(find(tree, path), key) else None
    indexes = []
    previous = None
    agrees = key is None
    for index, option in tree.options():
        # A write changes one key, so most versions share this one with their predecessor.
        if (found := find(option, path)) is not previous:
            previous = found
            agrees = observed_matches(found, key)
        if agrees:
            indexes.append(index)
    return tree.narrowed(tuple(indexes)) if indexes else None


def valid_value(event: events.RegSetValueEx) -> Value | None:
    """Return the value of a write that cannot be refused; None for any other write."""
    value = value_of(event.name, event.value)
    return value if _names_fit(event.key, event.name) and content_fits_everywhere(value) else None


@lru_cache(maxsize=4096)
def _names_fit(key: str, name: str) -> bool:
    return key_fits(canonical(parse_path(key), "32")) and value_name_fits(name)


def observed_keys(seen: Observation) -> Iterator[tuple[Place, ObservedKey]]:
    """Yield every key that an observation shows, in a registry or in a stored copy."""
    for node, tree in seen.registry.items():
        for text, key in tree.items():
            yield Place(fold(node), None, key_path(text)), key
    for resource, roots in seen.stored.items():
        for root, copy in roots.items():
            for text, key in (copy or {}).items():
                path = fold_path(parse_path(text))[len(key_path(root)) :]
                yield Place(fold(resource), root, path), key


def opaque_state(row: Row) -> tuple[ClusterState, dict[Tree, Tree]]:
    """Return a row's state with a marker tree for each variable, and the substitution back."""
    shape, trees = row
    spend(50 + 20 * len(trees))
    # No real value has a negative type.
    filled = [
        tree if isinstance(tree, RegistryKey) else EMPTY_KEY.with_value(Value("", -1 - number, b""))
        for number, tree in enumerate(trees)
    ]
    return shape.filled(filled), dict(zip(filled, trees, strict=True))


def both_ends[T](items: list[T], count: int) -> list[T]:
    """Return the first and last items: the states with the least and the most progress."""
    return items if len(items) <= count else items[: count // 2] + items[-count // 2 :]


def mark_line_start(cells: Collection[Cell], states: CellStates) -> CellStates:
    """Note in the history of each state that a line begins, if it is a state of these cells."""
    if next(iter(states.rows))[0].cell not in cells:
        return states
    return states.with_rows(
        {row: states.model.extended(history, LINE_START) for row, history in states.rows.items()}
    )
