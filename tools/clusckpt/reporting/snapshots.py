"""Reduce a set of possible model states to a snapshot of the diagram cells that are certain."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from string import ascii_uppercase
from typing import Final, Literal

from clusckpt_model.names import Folded, fold
from clusckpt_model.registry import RegistryKey, describe_key
from clusckpt_model.rules.capture import local_copy
from clusckpt_model.state import (
    CheckpointKind,
    CheckpointName,
    ClusterState,
    Container,
    Copy,
    NoTree,
)
from clusckpt_spec.api.states import state_label
from clusckpt_spec.formats.trace import Header, TraceLine

MAX_NODES: Final = 8
MAX_RESOURCES: Final = 8
"""The limits for a diagram. Nodes and resources that the trace lines mention have priority."""


@dataclass(frozen=True, slots=True)
class Scope:
    """The nodes and resources to draw, in header order, and how many are omitted."""

    nodes: tuple[Folded, ...]
    resources: tuple[Folded, ...]
    nodes_left_out: int = 0
    resources_left_out: int = 0


def scope_of(header: Header, lines: Sequence[TraceLine]) -> Scope:
    """Select the nodes and resources to draw for a trace.

    >>> from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group
    >>> from clusckpt_spec.formats.trace import TRACE_FORMAT
    >>> many = tuple(f"N{number}" for number in range(1, 12))
    >>> scope = scope_of(Header(TRACE_FORMAT, Cluster(CLUSTER_FORMAT, many, (Group("G"),), ())), [])
    >>> scope.nodes[-1], scope.nodes_left_out
    ('N8', 3)
    """
    nodes = [fold(node) for node in header.cluster.nodes]
    resources = [fold(resource.name) for resource in header.cluster.resources]
    named = [fold(name) for line in lines for name in _mentioned_resources(line)]
    every = list(dict.fromkeys((*resources, *named)))
    drawn_nodes = _select(
        nodes, [fold(name) for line in lines for name in _mentioned_nodes(line)], MAX_NODES
    )
    drawn = _select(every, named, MAX_RESOURCES)
    return Scope(drawn_nodes, drawn, len(nodes) - len(drawn_nodes), len(every) - len(drawn))


def _mentioned_nodes(line: TraceLine) -> Iterator[str]:
    name = getattr(line.event, "node", None)
    if name is not None:
        yield name
    if line.observed is not None:
        yield from line.observed.registry
        yield from line.observed.owners.values()


def _mentioned_resources(line: TraceLine) -> Iterator[str]:
    name = getattr(line.event, "resource", None)
    if name is not None:
        yield name
    if line.observed is not None:
        yield from line.observed.states
        yield from line.observed.stored


def _select(names: Sequence[Folded], named: Iterable[Folded], limit: int) -> tuple[Folded, ...]:
    """Select up to `limit` names, preferring those in `named` and keeping the original order."""
    known = set(names)
    chosen = dict.fromkeys((*(name for name in named if name in known), *names))
    kept = set(list(chosen)[:limit])
    return tuple(name for name in names if name in kept)


MAX_STATES: Final = 64
"""The maximum number of possible states from which a snapshot is computed."""

UNCERTAIN: Final = "?"
ABSENT: Final = "∅"

NOWHERE: Final = Folded("")

CellKind = Literal["node", "quorum", "state", "owner", "tree", "copy"]
"""What a cell shows. `tree` is the contents of a root on a node, and `copy` its stored copy."""


@dataclass(frozen=True, slots=True)
class Root:
    """A registry or crypto checkpoint of a resource, whose contents are drawn."""

    resource: Folded
    name: CheckpointName

    @property
    def noun(self) -> str:
        """What the headings and the legend call it."""
        return "container" if self.name.kind is CheckpointKind.CRYPTO else "key"


@dataclass(frozen=True, slots=True)
class Place:
    """The address of a cell. `subject` is a node or resource, or empty for the quorum."""

    kind: CellKind
    subject: Folded = NOWHERE
    root: Root | None = None


@dataclass(frozen=True, slots=True)
class Blank:
    """A cell whose contents are absent or uncertain."""

    text: str


Cell = str | Copy | Blank
"""The value of a cell: a word, the contents of a tree or stored copy, or a blank."""

Snapshot = Mapping[Place, Cell]
"""The value of each cell at one moment. Places that exist in no state are omitted."""

NOTHING: Final = Blank(ABSENT)
UNKNOWN: Final = Blank(UNCERTAIN)


def first_of_name(roots: Iterable[Root]) -> dict[CheckpointName, Root]:
    """Return the first root of each name. Roots of the same name share one tree on a node."""
    first: dict[CheckpointName, Root] = {}
    for root in roots:
        first.setdefault(root.name, root)
    return first


def take_snapshot(states: Sequence[ClusterState], scope: Scope) -> Snapshot:
    """Return the cells on which all states agree, and mark the others as uncertain.

    Args:
        states: the possible states. If there are none or too many, the snapshot is empty.
        scope: the nodes and resources that are drawn.

    >>> from clusckpt.examples import two_nodes
    >>> from clusckpt_model.names import fold
    >>> scope = Scope((fold("N1"),), (fold("A"),))
    >>> take_snapshot([two_nodes()], scope)[Place("state", fold("A"))]
    'Offline'
    """
    considered = states if len(states) <= MAX_STATES else ()
    per_state = [dict(_cells(state, scope)) for state in considered]
    places = {place: None for cells in per_state for place in cells}
    return {place: common_value([cells.get(place) for cells in per_state]) for place in places}


def common_value(cells: Sequence[Cell | None]) -> Cell:
    """Return the value that all cells share, or `UNKNOWN` if they differ.

    >>> common_value(["up", "up"]), common_value(["up", None]).text
    ('up', '?')
    """
    first = cells[0]
    return UNKNOWN if first is None or any(cell != first for cell in cells) else first


def _cells(state: ClusterState, scope: Scope) -> Iterator[tuple[Place, Cell]]:
    for node in scope.nodes:
        yield Place("node", node), "up" if state.nodes[node].up else "down"
    yield Place("quorum"), state.quorum.value
    for name in scope.resources:
        if name in state.resources:
            yield from _resource_cells(state, scope, name)
    for (name, checkpoint), copy in state.copies.items():
        if name in scope.resources:
            yield Place("copy", NOWHERE, Root(name, checkpoint)), copy


def _resource_cells(
    state: ClusterState, scope: Scope, name: Folded
) -> Iterator[tuple[Place, Cell]]:
    resource = state.resources[name]
    yield Place("state", name), state_label(resource.state)
    yield Place("owner", name), state.owner_of(name)
    for checkpoint in resource.checkpoints.values():
        root = Root(name, checkpoint.name)
        for node in scope.nodes:
            local = local_copy(state, node, checkpoint)
            yield Place("tree", node, root), NOTHING if local is None else local
        yield Place("copy", NOWHERE, root), NOTHING


MAX_LEGEND_KEYS: Final = 12
"""The maximum number of keys of one tree that the legend lists."""

MAX_LEGEND_CHARACTERS: Final = 400
"""The maximum length of the description of one key in the legend."""


@dataclass(frozen=True, slots=True)
class LegendEntry:
    """The label and description of some contents, wherever they appear in the diagram.

    `number` starts at 0 and selects the colour and pattern.
    """

    number: int
    label: str
    description: tuple[str, ...]


class Legend:
    """Assigns labels to the contents in a diagram, in order of first appearance."""

    def __init__(self) -> None:
        """Create an empty legend."""
        self._values: dict[Copy, LegendEntry] = {}

    @property
    def values(self) -> tuple[LegendEntry, ...]:
        """The entries of the legend."""
        return tuple(self._values.values())

    def label(self, content: Copy) -> str:
        """Return the label for some contents. Equal contents get the same label."""
        if content not in self._values:
            number = len(self._values)
            self._values[content] = LegendEntry(
                number, letters(number), tuple(describe_contents(content))
            )
        return self._values[content].label


def letters(number: int) -> str:
    """Convert a number to a label: A to Z, then AA, AB and so on.

    >>> [letters(number) for number in (0, 25, 26, 27)]
    ['A', 'Z', 'AA', 'AB']
    """
    rest, last = divmod(number, len(ascii_uppercase))
    return (letters(rest - 1) if rest else "") + ascii_uppercase[last]


def describe_contents(content: Copy) -> Iterator[str]:
    """Yield a description of a tree or container, one line for each key.

    >>> from clusckpt_model.registry import tree_from_written
    >>> list(describe_contents(tree_from_written({"Acme": {"Port": 80}})))
    ['Acme: Port = 80']
    """
    if isinstance(content, NoTree):
        yield "the key does not exist"
    elif isinstance(content, Container):
        note = "" if content.exportable else " (cannot be exported)"
        yield f'container with "{content.keys}"{note}'
    else:
        lines = list(_describe_keys(content, "", MAX_LEGEND_KEYS + 1))
        yield from (lines[:MAX_LEGEND_KEYS] or ["the key, without values"])
        if len(lines) > MAX_LEGEND_KEYS:
            yield "and more keys"


def _describe_keys(key: RegistryKey, path: str, limit: int) -> list[str]:
    """Describe up to `limit` keys, skipping those that have subkeys but no values."""
    lines = []
    if key.values or (path and not key.subkeys):
        names = dict.fromkeys(sorted(value.name for value in key.values.values()))
        text = describe_key(key, names)[:MAX_LEGEND_CHARACTERS]
        lines.append(f"{path}: {text}" if path else text)
    for name, below in sorted(key.subkeys.values(), key=lambda subkey: subkey[0]):
        if len(lines) < limit:
            lines += _describe_keys(below, f"{path}\\{name}" if path else name, limit - len(lines))
    return lines
