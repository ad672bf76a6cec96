"""Replay a run on a whole design, and evaluate a query on it. No run is shown without this check.

The search works on a small part of a design, so its runs are only suggestions. This module uses
none of that code, and no solver. It reads the cluster file, the actions of the specification and
the formula as the user wrote it. Nodes and resources are folded names, and keys are folded paths.

A state of a large design has millions of entries, so each is computed only when it is read.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from contextlib import suppress
from functools import cache
from itertools import chain, product
from typing import Any, Final

from clusckpt_model.initial import registry_checkpoint
from clusckpt_model.names import (
    Folded,
    FoldedPath,
    fold,
    fold_path,
    lies_under,
    overlap,
    parse_path,
)
from clusckpt_model.placement import place_groups
from clusckpt_proofs.finite.evaluation import Node, Reader
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.readings import Reading
from clusckpt_spec.system.actions.restore import replicates
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.compiler import element_number
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import (
    DELETED,
    OFFLINE,
    OFFLINE_PENDING,
    ONLINE,
    ONLINE_PENDING,
    Role,
    declarations,
    declare,
    unbounded,
    variables,
)
from clusckpt_spec.system.terms import Term

ABSENT, EMPTY = 0, 1
"""The data of a key. The numbers 2 to 4 are different sets of values."""

_UNUSED: Final = Folded("\0")
"""The name of a key that no run touches. A claim about all keys has to hold for it too."""

_MAX_INSTANCES: Final = 500_000
_SYMBOLS: Final = {symbol.name: symbol for symbol in declarations(State)}
_ONLINE = element_number(ONLINE)
_DELETED = element_number(DELETED)
_RUNNING: Final = {*map(element_number, (ONLINE_PENDING, ONLINE, OFFLINE_PENDING))}
_MOVES: Final = "move", "failover"
_READER: Final = Reader()

Element = Any
Step = tuple[str, tuple[Element, ...]]


class WholeDesign:
    """A run that grows step by step, from a start in which every resource is offline.

    Attributes:
        _reading: the reading that selects the actions and their definitions.
        _data: the initial data of some keys, by node and path.
        _actions: the names of the reading's actions, without the excluded ones.
        _group: the group of each resource.
        _first_owner: for each resource, the node that owns its group at the start.
        _providers: for each resource, those on which it depends directly.
        _placed: for each resource, where its group and the members can run.
        _roots: the registry checkpoint roots that the design lists for each resource.
        _elements: what quantifiers range over, by sort name. The keys are the roots, those in
            `_data`, an unused subkey of each of these, and an unused top-level key.
        _likely: the elements that quantifiers try first, by sort name. It is empty until `violates`
            evaluates a formula.
        steps: the action name and the arguments of each step so far.
        _entries: maps a state symbol and its arguments to its values after 0, 1, 2 and more steps.
            Each list is computed only as far as it was read.
        _rigid: a cached function that returns the value of a symbol that no step changes.
        _mates: a cached function that returns the members of a resource's group, including itself.
    """

    def __init__(
        self,
        cluster: Cluster,
        reading: Reading,
        excluded: Collection[str],
        data: Mapping[tuple[Folded, FoldedPath], int],
    ) -> None:
        """Start a run without steps.

        Every group of `cluster` must have an owner. `data` has the initial data of some keys, by
        node and path. The other keys start empty.
        """
        self._reading = reading
        self._data = data
        self._actions = {a.name for a in CHECKPOINTS.actions_under(reading)} - {*excluded}
        resources = {fold(resource.name): resource for resource in cluster.resources}
        first_owners = {fold(group.name): fold(group.owner or "") for group in cluster.groups}
        self._group = {name: fold(resource.group) for name, resource in resources.items()}
        self._first_owner = {name: first_owners[group] for name, group in self._group.items()}
        self._providers = {n: {*map(fold, r.dependencies)} for n, r in resources.items()}
        placed = place_groups(cluster)
        self._placed = {name: placed[group] for name, group in self._group.items()}
        self._roots = {
            name: {
                registry_checkpoint(e, cluster.platform).folded_root for e in r.registry_checkpoints
            }
            for name, r in resources.items()
        }
        roots = sorted({*listed for listed in self._roots.values()})
        keys = dict.fromkeys((*(key for _, key in data), *roots))
        keys |= dict.fromkeys([(*key, _UNUSED) for key in (*keys, ())])
        self._elements: dict[str, Sequence[Element]] = {
            "Node": [*map(fold, cluster.nodes)],
            "Resource": [*resources],
            "Key": [*keys],
            "Data": range(5),
            "Status": range(6),
        }
        self._likely: dict[str, Sequence[Element]] = {}
        self._instances = 0  # how many instances of the query's quantifiers were evaluated
        self.steps: list[Step] = []
        self._times = [0]  # the step counts at which no group is halfway through a move
        self._entries: dict[tuple[str, tuple[Element, ...]], list[Element]] = {}
        self._rigid = cache(self._rigid_entry)
        self._mates = cache(self._members_of_group)

    def take(self, action: str, *arguments: Element) -> bool:
        """Append a step if the design allows it, and return whether it does."""
        time = len(self.steps)
        step = (action, arguments)
        is_split = self._times[-1] < time
        if action not in self._actions or not self._respects_groups(step, is_split=is_split):
            return False
        parameters, guard = _guard(self._reading, action)
        if not self._value(guard, dict(zip(parameters, arguments, strict=True)), (), (time, time)):
            return False
        self.steps.append(step)
        if action not in _MOVES or len({*self._now("owner", self._mates(arguments[0]))}) == 1:
            self._times.append(time + 1)
        return True

    def data(self, node: str, key: str) -> int:
        """Return the data of a key after the steps so far."""
        return int(
            self._entry("registry", (fold(node), fold_path(parse_path(key))), len(self.steps))
        )

    def violating_values(
        self,
        formula: Term,
        names: Mapping[str, Element],
        parameters: Mapping[str, Sequence[Element]],
        likely: Mapping[str, Sequence[Element]],
        *,
        is_step: bool,
    ) -> dict[str, Element] | None:
        """Return parameters for which a formula is false at the end of the run, if there are any.

        Args:
            formula: it has no free constants but `names` and `parameters`.
            names: the element that each name in the formula denotes.
            parameters: the values to try for each parameter of the query.
            likely: by sort, the elements that inner quantifiers try first. This is only for speed.
            is_step: whether the formula is about two states. A group moves in one step.
        """
        is_rooted = all(
            self._entry("registry", (self._first_owner[name], root), 0) != ABSENT
            for name, roots in self._roots.items()
            for root in roots
        )
        if not is_rooted or self._times[-1] < len(self.steps) or len(self._times) <= is_step:
            return None
        self._likely = self._elements | {**likely}
        node = _READER.read(formula)
        times = (self._times[-1 - is_step], self._times[-1])
        choices = (dict(zip(parameters, c, strict=True)) for c in product(*parameters.values()))
        with suppress(TimeoutError):
            for chosen in choices:
                if not self._value(node, {**names, **chosen}, (), times, is_query=True):
                    return chosen
        return None

    def _respects_groups(self, step: Step, *, is_split: bool) -> bool:
        """Return whether groups and dependencies allow a step. The actions ignore both.

        `is_split` means that a group is halfway through a move, which must then be continued.
        """
        action = step[0]
        (name, *rest) = step[1] or (None,)
        if is_split:
            last, (mover, target) = self.steps[-1]
            return action == last and rest == [target] and name in self._mates(mover)
        if action in _MOVES:
            is_idle = _RUNNING.isdisjoint(self._now("status", self._mates(name)))
            return is_idle and rest[0] in self._placed[name].targets.at_least
        if action == "begin_online":
            (owner,) = self._now("owner", [name])
            can_run = owner in self._placed[name].hosts(name).at_least
            return can_run and self._has_providers(name, _RUNNING)
        if action == "complete_online":
            return self._has_providers(name, {_ONLINE})
        if action in {"begin_offline", "delete"}:
            dependents = [mate for mate in self._mates(name) if name in self._providers[mate]]
            states = {*self._now("status", dependents)}
            return states <= {_DELETED} if action == "delete" else _ONLINE not in states
        return True

    def _now(self, symbol: str, resources: Iterable[Folded]) -> Iterator[Element]:
        return (self._entry(symbol, (name,), len(self.steps)) for name in resources)

    def _members_of_group(self, name: Folded) -> list[Folded]:
        return [other for other, group in self._group.items() if group == self._group[name]]

    def _rigid_entry(self, symbol: str, arguments: tuple[Element, ...]) -> Element:  # noqa: PLR0911
        term: tuple[Element, ...] = (symbol, *arguments)
        match term:
            case "under", above, below:
                return lies_under(above, below)
            case "claims", name, root:
                return root in self._roots[name]
            case "covers", name, key:
                return any(lies_under(root, key) for root in self._roots[name])
            case "possible", name, node if replicates(self._reading):
                return node in self._placed[name].limit(name).at_least  # Its copies reach them all.
            case "possible", name, node:  # An idle alternative moves with its group.
                return node in self._placed[name].targets.at_least or self._rigid(
                    "hosts", arguments
                )
            case "hosts", name, node:
                return node in self._placed[name].hosts(name).at_least
            case "alone", name:
                return not any(self._collide(name, other) for other in self._roots if other != name)
        return {"absent": ABSENT, "empty": EMPTY}[symbol]

    def _has_providers(self, name: Folded, states: AbstractSet[Element]) -> bool:
        """Return whether each dependency set of a resource has a member in one of some states."""
        sets = self._placed[name].dependency_sets(name)
        return not any(states.isdisjoint(self._now("status", names)) for names in sets)

    def _collide(self, name: Folded, other: Folded) -> bool:
        if not any(overlap(a, b) for a in self._roots[name] for b in self._roots[other]):
            return False
        for runner, writer in ((name, other), (other, name)):
            group = self._placed[writer]
            written = group.owners[writer] if replicates(self._reading) else group.hosts(writer)
            if self._placed[runner].hosts(runner).at_least & written.at_least:
                return True
        return False

    def _first_entry(self, symbol: str, arguments: tuple[Element, ...]) -> Element:
        term: tuple[Element, ...] = (symbol, *arguments)
        match term:
            case "owner", name:
                return self._first_owner[name]
            case "checkpoint" | "stored", name, root:
                return root in self._roots[name]
            case "copy" | "seen" | "mine", name, root, key:
                entry = self._entry("registry", (self._first_owner[name], key), 0)
                is_copied = root in self._roots[name] and lies_under(root, key)
                return entry if is_copied else ABSENT
            case "registry", node, key:
                path = (self._data.get((node, key[: n + 1]), EMPTY) for n in range(len(key)))
                exists = key[-1] != _UNUSED and ABSENT not in path
                return self._data.get((node, key), EMPTY) if exists else ABSENT
        first = {"status": element_number(OFFLINE), "data": ABSENT, "bool": symbol == "up"}
        return first[_SYMBOLS[symbol].range]

    def _entry(self, symbol: str, arguments: tuple[Element, ...], time: int) -> Element:
        """Return the value of a state symbol after so many steps."""
        values = self._entries.get((symbol, arguments))
        if values is None:
            values = self._entries[symbol, arguments] = [self._first_entry(symbol, arguments)]
        while (before := len(values) - 1) < time:
            action, given = self.steps[before]
            names, update = _update(self._reading, action, symbol)
            local = dict(zip(names, (*given, *arguments), strict=True))
            values.append(self._value(update, local, (), (before, before)))
        return values[time]

    def _value(  # noqa: C901, PLR0911 - one case for each operator
        self,
        node: Node,
        local: Mapping[str, Element],
        bound: tuple[Element, ...],
        times: tuple[int, int],
        *,
        is_query: bool = False,
    ) -> Element:
        def value(part: Node, more: tuple[Element, ...] = ()) -> Element:
            return self._value(part, local, bound + more, times, is_query=is_query)

        parts = node.parts
        name = node.name.removesuffix("_next")
        match node.kind:
            case "apply" if node.name in local and not parts:
                return local[node.name]
            case "apply" if _SYMBOLS[name].role is Role.RIGID:
                # In a query, `possible` always means that the node can host the resource.
                name = "hosts" if is_query and name == "possible" else name
                return self._rigid(name, (*map(value, parts),))
            case "apply":
                return self._entry(name, (*map(value, parts),), times[name != node.name])
            case "variable":
                return bound[-1 - node.number]
            case "and" | "or":
                return (all if node.kind == "and" else any)(map(value, parts))
            case "all" | "any":
                instances = (value(parts[0], chosen) for chosen in self._choices(node.sorts))
                return (all if node.kind == "all" else any)(instances)
            case "not":
                return not value(parts[0])
            case "implies":
                return not value(parts[0]) or value(parts[1])
            case "if":
                return value(parts[1] if value(parts[0]) else parts[2])
            case "equal" | "distinct":
                return len({*map(value, parts)}) == (1 if node.kind == "equal" else len(parts))
        return {"true": True, "false": False, "element": node.number}[node.kind]

    def _choices(self, sorts: Sequence[str]) -> Iterator[tuple[Element, ...]]:
        orders = [self._likely, self._elements] if self._likely else [self._elements]
        for chosen in chain(*(product(*(order[sort] for sort in sorts)) for order in orders)):
            self._instances += bool(self._likely)
            if self._instances > _MAX_INSTANCES:
                raise TimeoutError
            yield chosen


@cache
def _transition(reading: Reading, name: str) -> tuple[tuple[str, ...], Any]:
    action = next(action for action in CHECKPOINTS.actions if action.name == name)
    state = declare(State, unbounded(), reading)
    parameters = tuple(parameter for parameter, _ in action.parameters)
    return parameters, action.clause(state, *action.arguments(state.sorts))


@cache
def _guard(reading: Reading, action: str) -> tuple[tuple[str, ...], Node]:
    parameters, transition = _transition(reading, action)
    return parameters, _READER.read(transition.guard)


@cache
def _update(reading: Reading, action: str, symbol: str) -> tuple[tuple[str, ...], Node]:
    """Return the new value of a symbol, in the action's parameters and the symbol's arguments."""
    parameters, transition = _transition(reading, action)
    arguments = variables(unbounded(), _SYMBOLS[symbol])
    names = *parameters, *(argument.decl().name() for argument in arguments)
    return names, _READER.read(getattr(transition.after, symbol)(*arguments))
