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

MOST_NODES: Final = 8
MOST_RESOURCES: Final = 8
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
    resources = [fold(one.name) for one in header.cluster.resources]
    named = [fold(name) for line in lines for name in _resources(line)]
    every = list(dict.fromkeys((*resources, *named)))
    drawn_nodes = _first(nodes, [fold(name) for line in lines for name in _nodes(line)], MOST_NODES)
    drawn = _first(every, named, MOST_RESOURCES)
    return Scope(drawn_nodes, drawn, len(nodes) - len(drawn_nodes), len(every) - len(drawn))


def _nodes(line: TraceLine) -> Iterator[str]:
    name = getattr(line.event, "node", None)
    if name is not None:
        yield name
    if line.observed is not None:
        yield from line.observed.registry
        yield from line.observed.owners.values()


def _resources(line: TraceLine) -> Iterator[str]:
    name = getattr(line.event, "resource", None)
    if name is not None:
        yield name
    if line.observed is not None:
        yield from line.observed.states
        yield from line.observed.stored


def _first(names: Sequence[Folded], named: Iterable[Folded], most: int) -> tuple[Folded, ...]:
    known = set(names)
    chosen = dict.fromkeys((*(name for name in named if name in known), *names))
    kept = set(list(chosen)[:most])
    return tuple(name for name in names if name in kept)


MOST_STATES: Final = 64
"""Where more states remain possible than this, nothing of them is drawn as certain."""

UNCERTAIN: Final = "?"
ABSENT: Final = "∅"

NOWHERE: Final = Folded("")

Kind = Literal["node", "quorum", "state", "owner", "tree", "copy"]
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

    kind: Kind
    subject: Folded = NOWHERE
    root: Root | None = None


@dataclass(frozen=True, slots=True)
class Blank:
    """There is nothing at a place: no tree, no copy, or more than can be told apart."""

    text: str


Cell = str | Copy | Blank
"""What a place has: a word, the contents of a tree or a copy, or nothing."""

Picture = Mapping[Place, Cell]
"""What is certain; a place that is not there in any state is left out."""

NOTHING: Final = Blank(ABSENT)
OPEN: Final = Blank(UNCERTAIN)


def first_of_name(roots: Iterable[Root]) -> dict[CheckpointName, Root]:
    """The first root of each name: roots of one name are one tree on a node, whosever they are."""
    found: dict[CheckpointName, Root] = {}
    for root in roots:
        found.setdefault(root.name, root)
    return found


def picture(states: Sequence[ClusterState], scope: Scope) -> Picture:
    """What is the same in every one of some states; all else is open.

    Args:
        states: those that remain possible; if there are none, nothing is certain.
        scope: the nodes and resources that are drawn.

    >>> from clusckpt.examples import two_nodes
    >>> from clusckpt.core.names import fold
    >>> scope = Scope((fold("N1"),), (fold("A"),))
    >>> picture([two_nodes()], scope)[Place("state", fold("A"))]
    'Offline'
    """
    told = states if len(states) <= MOST_STATES else ()
    pictures = [dict(_cells(state, scope)) for state in told]
    places = {place: None for one in pictures for place in one}
    return {place: certain([one.get(place) for one in pictures]) for place in places}


def certain(cells: Sequence[Cell | None]) -> Cell:
    """What all cells have in common: the one thing in all of them, or that it is open.

    >>> certain(["up", "up"]), certain(["up", None]).text
    ('up', '?')
    """
    first = cells[0]
    return OPEN if first is None or any(one != first for one in cells) else first


def _cells(state: ClusterState, scope: Scope) -> Iterator[tuple[Place, Cell]]:
    for node in scope.nodes:
        yield Place("node", node), "up" if state.nodes[node].up else "down"
    yield Place("quorum"), state.quorum.value
    for name in scope.resources:
        if name in state.resources:
            yield from _cells_of(state, scope, name)
    for (name, checkpoint), copy in state.copies.items():
        if name in scope.resources:
            yield Place("copy", NOWHERE, Root(name, checkpoint)), copy


def _cells_of(state: ClusterState, scope: Scope, name: Folded) -> Iterator[tuple[Place, Cell]]:
    resource = state.resources[name]
    yield Place("state", name), state_label(resource.state)
    yield Place("owner", name), state.owner_of(name)
    for checkpoint in resource.checkpoints.values():
        root = Root(name, checkpoint.name)
        for node in scope.nodes:
            there = local_copy(state, node, checkpoint)
            yield Place("tree", node, root), NOTHING if there is None else there
        yield Place("copy", NOWHERE, root), NOTHING


MOST_TOLD: Final = 12
"""No more keys of a tree than this are told."""

MOST_CHARACTERS: Final = 400
"""No more characters of one key are told."""


@dataclass(frozen=True, slots=True)
class Value:
    """The contents of a root or of several, as `label` everywhere; `told` says what they are.

    `number` counts from 0 and chooses colour and pattern.
    """

    number: int
    label: str
    told: tuple[str, ...]


class Naming:
    """The labels of all contents in a diagram, in the order in which they come up."""

    def __init__(self) -> None:
        """Begin without any."""
        self._values: dict[Copy, Value] = {}

    @property
    def values(self) -> tuple[Value, ...]:
        """Every value that has a label."""
        return tuple(self._values.values())

    def label(self, content: Copy) -> str:
        """The label of some contents: the same for the same, wherever they are."""
        if content not in self._values:
            number = len(self._values)
            self._values[content] = Value(number, letters(number), tuple(described(content)))
        return self._values[content].label


def letters(number: int) -> str:
    """The label of a number: A to Z, then AA.

    >>> [letters(number) for number in (0, 25, 26, 27)]
    ['A', 'Z', 'AA', 'AB']
    """
    rest, last = divmod(number, len(ascii_uppercase))
    return (letters(rest - 1) if rest else "") + ascii_uppercase[last]


def described(content: Copy) -> Iterator[str]:
    r"""What contents are, key by key.

    >>> from clusckpt.core.registry import tree_from_written
    >>> list(described(tree_from_written({"Acme": {"Port": 80}})))
    ['Acme: Port = 80']
    """
    if isinstance(content, NoTree):
        yield "the key does not exist"
    elif isinstance(content, Container):
        yield f"keys {content.keys}" + ("" if content.exportable else " (cannot be exported)")
    else:
        told = list(_keys(content, "", MOST_TOLD + 1))
        yield from (told[:MOST_TOLD] or ["the key, without values"])
        if len(told) > MOST_TOLD:
            yield "and more keys"


def _keys(key: RegistryKey, path: str, most: int) -> list[str]:
    """The keys that hold values or nothing at all, at most so many."""
    found = []
    if key.values or (path and not key.subkeys):
        names = dict.fromkeys(sorted(value.name for value in key.values.values()))
        text = described_key(key, names)[:MOST_CHARACTERS]
        found.append(f"{path}: {text}" if path else text)
    for name, below in sorted(key.subkeys.values(), key=lambda one: one[0]):
        if len(found) < most:
            found += _keys(below, f"{path}\\{name}" if path else name, most - len(found))
    return found
