"""Divide the lines of a trace among the sets of groups that share no key."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import cache
from itertools import combinations

from msgspec import structs

from clusckpt.oracle.common.calls import input_text, resource_of
from clusckpt_model.components import connected_components
from clusckpt_model.logs.cluster import container_path
from clusckpt_model.names import Folded, FoldedPath, InvalidPath, fold, overlap
from clusckpt_model.registry import key_path
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Header, Observation, TraceLine


class IndependentParts:
    """The parts of a cluster that have a checkpoint. No line about one says anything of another."""

    def __init__(self, header: Header, lines: Sequence[TraceLine]) -> None:
        """Join the groups whose roots overlap, or of which one key of a line shows both."""
        self._platform = header.cluster.platform
        self._lines = lines
        self._group_of = {fold(own.name): fold(own.group) for own in header.cluster.resources}
        self._roots: set[tuple[Folded, FoldedPath]] = set()
        for resource in header.cluster.resources:
            paths = [key_path(r.key, r.view, self._platform) for r in resource.registry_checkpoints]
            paths += map(container_path, resource.crypto_checkpoints)
            self._roots |= {(fold(resource.group), path) for path in paths}
        for line in lines:
            self._note_addition(line.event)
        self._groups_at = cache(self._groups_overlapping)
        named = {*self._paths_of(line) for line in lines} | {path for _, path in self._roots}
        edges = [*combinations(self._groups_at(path), 2) for path in named]
        self.parts = connected_components((*edges, *((own, own) for own, _ in sorted(self._roots))))

    def _note_addition(self, event: events.AnyEvent) -> None:
        if isinstance(event, events.CreateClusterResource):
            self._group_of[fold(event.resource)] = fold(event.group)
        elif isinstance(event, events.ClusterResourceControl) and (text := input_text(event)):
            group = self._group_of.get(fold(event.resource), Folded(""))
            self._roots.add((group, container_path(text)))
            with suppress(InvalidPath):  # Some readings accept a leading backslash.
                for view in ("32", "64"):
                    self._roots.add((group, key_path(text.strip("\\"), view, self._platform)))

    def _groups_overlapping(self, path: FoldedPath) -> frozenset[Folded]:
        return frozenset(group for group, root in self._roots if overlap(root, path))

    def _path_of(self, event: events.AnyEvent) -> FoldedPath | None:
        if isinstance(event, events.KeyEvent):
            return key_path(event.key, event.view, self._platform)
        container = getattr(event, "container", None)
        return container_path(container) if container else None

    def _paths_of(self, line: TraceLine) -> Iterator[FoldedPath]:
        yield from filter(None, [self._path_of(line.event)])
        for tree in line.observed.registry.values() if line.observed else ():
            yield from map(key_path, tree)

    def lines_of(self, part: set[Folded]) -> list[TraceLine]:
        """Return the lines without what they say of other groups."""
        if part >= {*self._group_of.values()}:
            return [*self._lines]
        kept = []
        for line in self._lines:
            seen = line.observed and self._seen_of(line.observed, part)
            if self._is_of(line.event, part):
                kept.append(line if seen == line.observed else structs.replace(line, observed=seen))
            elif seen:  # Another group's call can show this one too.
                kept.append(
                    structs.replace(line, event=events.Observe(), returned=None, observed=seen)
                )
        return [
            line for line in kept if line.observed or not isinstance(line.event, events.Observe)
        ]

    def _is_of(self, event: events.AnyEvent, part: set[Folded]) -> bool:
        if (path := self._path_of(event)) is not None:
            return self._groups_at(path) <= part
        group = fold(getattr(event, "group", "")) or self._group_of.get(resource_of(event))
        return group is None or group in part

    def _seen_of(self, seen: Observation, part: set[Folded]) -> Observation | None:
        def of_resources[T](items: Mapping[str, T]) -> dict[str, T]:
            return {k: v for k, v in items.items() if self._group_of.get(fold(k)) in part}

        def of_groups[T](items: Mapping[str, T]) -> dict[str, T]:
            return {k: v for k, v in items.items() if fold(k) in part}

        def of_nodes[T](
            nodes: Mapping[str, Mapping[str, T]], paths: Iterable[tuple[str, FoldedPath]]
        ) -> dict[str, dict[str, T]]:
            own = {name for name, path in paths if self._groups_at(path) <= part}
            trees = {node: {k: v for k, v in nodes[node].items() if k in own} for node in nodes}
            return {node: tree for node, tree in trees.items() if tree or not nodes[node]}

        keys = ((key, key_path(key)) for tree in seen.registry.values() for key in tree)
        names = ((name, container_path(name)) for own in seen.containers.values() for name in own)
        own = structs.replace(
            seen,
            states=of_resources(seen.states),
            stored=of_resources(seen.stored),
            checkpoints=of_resources(seen.checkpoints),
            owners=of_groups(seen.owners),
            groups=of_groups(seen.groups),
            registry=of_nodes(seen.registry, keys),
            containers=of_nodes(seen.containers, names),
        )
        is_empty = structs.replace(own, exact=None, whole_tree=None) == Observation()
        return None if is_empty else own
