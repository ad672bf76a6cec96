"""Pictures: what is certain of the nodes and resources that are drawn, cell by cell."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from string import ascii_uppercase
from typing import Final, Literal

from clusckpt.core.names import Folded, fold
from clusckpt.core.registry import RegistryKey, described_key
from clusckpt.core.rules.capture import local_copy
from clusckpt.core.state import CheckpointName, ClusterState, Container, Copy, NoTree
from clusckpt_spec.api.states import state_label
from clusckpt_spec.formats.trace import Header, TraceLine

MAX_NODES: Final = 8
MAX_RESOURCES: Final = 8
"""No more than these are drawn; those that the lines name come before all others."""


@dataclass(frozen=True, slots=True)
class Scope:
    """The nodes and resources that are drawn, in the order of the header; how many are not."""

    nodes: tuple[Folded, ...]
    resources: tuple[Folded, ...]
    nodes_left_out: int = 0
    resources_left_out: int = 0


def scope_of(header: Header, lines: Sequence[TraceLine]) -> Scope:
    """What is drawn of a trace.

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
    known = set(names)
    chosen = dict.fromkeys((*(name for name in named if name in known), *names))
    kept = set(list(chosen)[:limit])
    return tuple(name for name in names if name in kept)


MAX_STATES: Final = 64
"""Where more states remain possible than this, nothing of them is drawn as certain."""

UNCERTAIN: Final = "?"
ABSENT: Final = "∅"

NOWHERE: Final = Folded("")

CellKind = Literal["node", "quorum", "state", "owner", "tree", "copy"]
"""What a cell shows: is a node up, what the quorum can do, a resource's state, its owner, the
contents of a root on a node, the stored copy of a root."""


@dataclass(frozen=True, slots=True)
class Root:
    """A checkpoint of a resource, whose contents are drawn: a key or a container."""

    resource: Folded
    name: CheckpointName


@dataclass(frozen=True, slots=True)
class Place:
    """A cell of a picture; `subject` is a node or a resource, empty for what the quorum has."""

    kind: CellKind
    subject: Folded = NOWHERE
    root: Root | None = None


@dataclass(frozen=True, slots=True)
class Blank:
    """There is nothing at a place: no tree, no copy, or more than can be told apart."""

    text: str


Cell = str | Copy | Blank
"""What a place has: a word, the contents of a tree or a copy, or nothing."""

Snapshot = Mapping[Place, Cell]
"""What is certain; a place that is not there in any state is left out."""

NOTHING: Final = Blank(ABSENT)
UNKNOWN: Final = Blank(UNCERTAIN)


def first_of_name(roots: Iterable[Root]) -> dict[CheckpointName, Root]:
    """The first root of each name: roots of one name are one tree on a node, whosever they are."""
    first: dict[CheckpointName, Root] = {}
    for root in roots:
        first.setdefault(root.name, root)
    return first


def take_snapshot(states: Sequence[ClusterState], scope: Scope) -> Snapshot:
    """What is the same in every one of some states; all else is open.

    Args:
        states: the possible states. If there are none or too many, the snapshot is empty.
        scope: the nodes and resources that are drawn.

    >>> from clusckpt.examples import two_nodes
    >>> from clusckpt.core.names import fold
    >>> scope = Scope((fold("N1"),), (fold("A"),))
    >>> take_snapshot([two_nodes()], scope)[Place("state", fold("A"))]
    'Offline'
    """
    considered = states if len(states) <= MAX_STATES else ()
    per_state = [dict(_cells(state, scope)) for state in considered]
    places = {place: None for cells in per_state for place in cells}
    return {place: common_value([cells.get(place) for cells in per_state]) for place in places}


def common_value(cells: Sequence[Cell | None]) -> Cell:
    """What all cells have in common: the one thing in all of them, or that it is open.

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
"""No more keys of a tree than this are told."""

MAX_LEGEND_CHARACTERS: Final = 400
"""No more characters of one key are told."""


@dataclass(frozen=True, slots=True)
class LegendEntry:
    """The contents of a root or of several, as `label` everywhere; `told` says what they are.

    `number` counts from 0 and chooses colour and pattern.
    """

    number: int
    label: str
    description: tuple[str, ...]


class Legend:
    """The labels of all contents in a diagram, in the order in which they come up."""

    def __init__(self) -> None:
        """Begin without any."""
        self._values: dict[Copy, LegendEntry] = {}

    @property
    def values(self) -> tuple[LegendEntry, ...]:
        """Every value that has a label."""
        return tuple(self._values.values())

    def label(self, content: Copy) -> str:
        """The label of some contents: the same for the same, wherever they are."""
        if content not in self._values:
            number = len(self._values)
            self._values[content] = LegendEntry(
                number, letters(number), tuple(describe_contents(content))
            )
        return self._values[content].label


def letters(number: int) -> str:
    """The label of a number: A to Z, then AA.

    >>> [letters(number) for number in (0, 25, 26, 27)]
    ['A', 'Z', 'AA', 'AB']
    """
    rest, last = divmod(number, len(ascii_uppercase))
    return (letters(rest - 1) if rest else "") + ascii_uppercase[last]


def describe_contents(content: Copy) -> Iterator[str]:
    r"""What contents are, key by key.

    >>> from clusckpt.core.registry import tree_from_written
    >>> list(describe_contents(tree_from_written({"Acme": {"Port": 80}})))
    ['Acme: Port = 80']
    """
    if isinstance(content, NoTree):
        yield "the key does not exist"
    elif isinstance(content, Container):
        yield f"keys {content.keys}" + ("" if content.exportable else " (cannot be exported)")
    else:
        lines = list(_describe_keys(content, "", MAX_LEGEND_KEYS + 1))
        yield from (lines[:MAX_LEGEND_KEYS] or ["the key, without values"])
        if len(lines) > MAX_LEGEND_KEYS:
            yield "and more keys"


def _describe_keys(key: RegistryKey, path: str, limit: int) -> list[str]:
    """The keys that hold values or nothing at all, at most so many."""
    lines = []
    if key.values or (path and not key.subkeys):
        names = dict.fromkeys(sorted(value.name for value in key.values.values()))
        text = described_key(key, names)[:MAX_LEGEND_CHARACTERS]
        lines.append(f"{path}: {text}" if path else text)
    for name, below in sorted(key.subkeys.values(), key=lambda subkey: subkey[0]):
        if len(lines) < limit:
            lines += _describe_keys(below, f"{path}\\{name}" if path else name, limit - len(lines))
    return lines
