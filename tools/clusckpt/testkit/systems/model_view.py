"""Compute the observation that an adapter would report for a state of the reference model."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from clusckpt.oracle.following import copy_of
from clusckpt_model.backups import backup_id, manifest
from clusckpt_model.buffers import Listing
from clusckpt_model.containers import container_id
from clusckpt_model.names import Folded, fold, parse_path
from clusckpt_model.registry import RegistryKey, canonical, find
from clusckpt_model.registry.serialization import written_value
from clusckpt_model.rules import LogEntry
from clusckpt_model.state import ClusterState, group_state
from clusckpt_spec.api.states import group_label, state_label
from clusckpt_spec.formats.adapter import NamedValues, ObserveParams
from clusckpt_spec.formats.events import AnyEvent, ClusterResourceControl
from clusckpt_spec.formats.trace import LoggedEvent, Observation, ObservedKey, ObservedTree
from clusckpt_spec.readings import Reading


def written_key(key: RegistryKey | None, names: Iterable[str]) -> ObservedKey:
    """Return the named values of a key, with None for a missing value or a missing key.

    >>> from clusckpt_model.registry.serialization import key_from_written
    >>> written_key(key_from_written({"Port": 80}), ("port", "Name"))
    {'port': 80, 'Name': None}
    """
    if key is None:
        return None
    found = ((name, key.values.get(fold(name))) for name in names)
    return {name: None if value is None else written_value(value) for name, value in found}


@dataclass(frozen=True, slots=True)
class StateView:
    """A state, with the last event, its list output and the log entries that it produced."""

    state: ClusterState
    event: AnyEvent | None = None
    listing: Listing | None = None
    logged: frozenset[LogEntry] = frozenset()


def observation_of(view: StateView, wanted: ObserveParams, reading: Reading) -> Observation:
    """Return the requested parts of a state, omitting those that cannot be observed.

    Resources and groups cannot be observed without an active node, and a node's data cannot be
    observed while it is down.

    >>> from clusckpt.examples import two_nodes
    >>> from clusckpt_spec.readings import MSCS_PAGE
    >>> observation_of(StateView(two_nodes()), ObserveParams(owners=("GA",)), MSCS_PAGE).owners
    {'GA': 'N1'}
    """
    state = view.state
    asked = wanted if state.is_served else ObserveParams(backup_files=wanted.backup_files)
    resources = state.resources
    groups = state.groups
    return Observation(
        states={
            name: state_label(resources[fold(name)].state)
            for name in asked.states
            if fold(name) in resources
        },
        owners={
            name: state.nodes[groups[fold(name)].owner].name
            for name in asked.owners
            if fold(name) in groups
        },
        registry={
            node: _tree(state, node, keys) for node, keys in _on_active_nodes(state, asked.registry)
        },
        containers={
            node: {text: _container_keys(state, node, text) for text in texts}
            for node, texts in _on_active_nodes(state, asked.containers)
        },
        stored={
            resource: {
                root: _stored_copy(state, resource, root, keys) for root, keys in roots.items()
            }
            for resource, roots in asked.stored.items()
        },
        checkpoints={
            name: _checkpoint_list(view, fold(name))
            for name in asked.checkpoints
            if fold(name) in resources
        },
        groups={
            name: group_label(group_state(state, fold(name)))
            for name in asked.groups
            if fold(name) in groups
        },
        logged=_logged(view) if wanted.logged else None,
        backup_files={path: _backup_files(state, path, reading) for path in asked.backup_files},
    )


def _on_active_nodes[T](state: ClusterState, asked: Mapping[str, T]) -> list[tuple[str, T]]:
    return [
        (name, request)
        for name, request in asked.items()
        if (node := state.nodes.get(fold(name))) is not None and node.up
    ]


def _tree(state: ClusterState, node: str, keys: NamedValues) -> ObservedTree:
    registry = state.nodes[fold(node)].registry
    return {
        text: written_key(find(registry, canonical(parse_path(text))), values)
        for text, values in keys.items()
    }


def _container_keys(state: ClusterState, node: str, text: str) -> str | None:
    there = state.nodes[fold(node)].containers.get(container_id(text))
    return None if there is None else there.keys


def _stored_copy(
    state: ClusterState, resource: str, root: str, keys: NamedValues
) -> ObservedTree | None:
    copy = copy_of(state, fold(resource), root)
    if copy is None:
        return None
    if not isinstance(copy, RegistryKey):
        return dict.fromkeys(keys)
    above = len(parse_path(root))
    return {
        text: written_key(find(copy, parse_path(text)[above:]), values)
        for text, values in keys.items()
    }


def _checkpoint_list(view: StateView, resource: Folded) -> tuple[str, ...]:
    """Return the output of the list code that was just sent, or else the resource's roots."""
    event = view.event
    asked = isinstance(event, ClusterResourceControl) and fold(event.resource) == resource
    if asked and view.listing is not None:
        return view.listing.strings
    entries = view.state.resources[resource].checkpoints.values()
    return tuple(sorted(entry.given for entry in entries if entry.root))


def _logged(view: StateView) -> tuple[LoggedEvent, ...]:
    entries = sorted(view.logged, key=lambda entry: (entry.id, entry.resource, entry.about))
    return tuple(LoggedEvent(entry.id, entry.resource, entry.about) for entry in entries)


def _backup_files(state: ClusterState, path: str, reading: Reading) -> tuple[str, ...]:
    """Return the file names in a backup, with 0 for each character that is unspecified."""
    backup = state.backups.get(backup_id(path))
    patterns = manifest(backup, reading) if backup is not None else frozenset()
    return tuple(sorted(pattern.replace("?", "0") for pattern in patterns))
