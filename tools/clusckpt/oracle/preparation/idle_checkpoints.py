"""Withhold a verdict that may rest on the restore of an alternative where it is idle.

The model starts an alternative on every node of its group, and so restores its checkpoints there.
A real cluster does not. That can only matter if somebody else uses the key on such a node.
"""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from functools import cached_property
from typing import Final

from clusckpt.files.messages import quoted
from clusckpt.oracle.common.calls import input_text
from clusckpt.oracle.preparation.seen_idle import SeenIdle
from clusckpt.oracle.verdict import Report, VerdictKind, Violation
from clusckpt_model.containers import container_id
from clusckpt_model.hosts import NO_NODES
from clusckpt_model.initial import initial_state
from clusckpt_model.names import Folded, FoldedPath, InvalidPath, fold, overlap
from clusckpt_model.placement import idle_members, sets_of_alternatives
from clusckpt_model.registry import find, key_path
from clusckpt_model.rules import Part
from clusckpt_model.state import CheckpointName, ClusterState
from clusckpt_spec.api.control_codes import control_code
from clusckpt_spec.formats.cluster import View
from clusckpt_spec.formats.events import ClusterResourceControl, RecreateCheckpoints
from clusckpt_spec.formats.trace import Header, TraceLine
from clusckpt_spec.register import RuleID

_ABOUT_STATES: Final = (
    RuleID.ONLINE_STATES,
    RuleID.OFFLINE_STATES,
    RuleID.MOVE_GROUP,
    RuleID.FAILOVER,
)

_Checkpoint = tuple[Folded, FoldedPath]
"""A resource and a root. The path of a container is its ID below an empty component."""


class IdleCheckpoints:
    """Collects the doubtful checkpoints of one trace, line by line."""

    def __init__(self, header: Header) -> None:
        """Start with the checkpoints of a header that still has its dependency sets."""
        cluster = header.cluster
        self._header = header
        self._platform = cluster.platform
        idle = idle_members(cluster)
        self._idle_nodes = {fold(resource.name): nodes for resource, nodes in idle.items()}
        self._names = {fold(resource.name): resource.name for resource in cluster.resources}
        has_alternatives = any(map(sets_of_alternatives, cluster.resources))
        self._seen_idle = SeenIdle(header) if has_alternatives else None
        self._listed: dict[_Checkpoint, str] = {}  # each as it is written
        self._used: set[tuple[Folded, FoldedPath]] = set()  # by node
        self._copied: set[_Checkpoint] = set()  # those stored again, from any owner's data
        if not has_alternatives:
            return
        for resource in cluster.resources:
            for entry in resource.registry_checkpoints:
                self._listed[fold(resource.name), self._path(entry.key, entry.view)] = entry.key
            for given in resource.crypto_checkpoints:
                self._listed[fold(resource.name), _container(given)] = given

    def _path(self, key: str, view: View = "native") -> FoldedPath:
        return key_path(key, view, self._platform)

    def note(self, line: TraceLine) -> None:
        """Record the keys that a line uses, a checkpoint that it may add, and what is idle."""
        if not self._seen_idle:
            return
        self._seen_idle.read(line)
        with suppress(InvalidPath):  # A control code may have any input.
            self._used.update(self._uses(line))
            event = line.event
            if isinstance(event, RecreateCheckpoints):
                self._copied.update(self._listed)
            elif isinstance(event, ClusterResourceControl):
                self._note_addition(event)

    def _note_addition(self, event: ClusterResourceControl) -> None:
        code = control_code(event.code).name
        if code.startswith("ADD") and (given := input_text(event)):
            view: View = "32" if code.endswith("32BIT") else "native"
            path = _container(given) if "CRYPTO" in code else self._path(given, view)
            self._copied.update(entry for entry in self._listed if overlap(entry[1], path))
            self._listed[fold(event.resource), path] = given

    def _uses(self, line: TraceLine) -> Iterator[tuple[Folded, FoldedPath]]:
        event = line.event
        node = fold(getattr(event, "node", None) or "")
        if key := getattr(event, "key", None):
            yield node, self._path(key, getattr(event, "view", "native"))
        if container := getattr(event, "container", None):
            yield node, _container(container)
        if seen := line.observed:
            yield from ((fold(n), key_path(key)) for n in seen.registry for key in seen.registry[n])
            for name, containers in seen.containers.items():
                yield from ((fold(name), _container(given)) for given in containers)

    def _doubtful(self, *, is_rejected: bool) -> Iterator[tuple[_Checkpoint, list[FoldedPath]]]:
        """Yield each doubtful checkpoint, with the roots whose data it may affect."""
        idle = dict(self._idle_nodes)
        for name, owners in self._seen_idle.sightings() if self._seen_idle and self._listed else ():
            known = idle.get(name, NO_NODES)
            if known.isdisjoint(owners):  # Otherwise the group may be where it is known to be idle.
                idle[name] = known | owners
        for name, root in self._listed:
            nodes = idle.get(name)
            if not nodes:
                continue
            overlapping = [(other, path) for other, path in self._listed if overlap(root, path)]
            is_shared = any(other != name for other, _ in overlapping)
            is_used = any(node in nodes and overlap(root, key) for node, key in self._used)
            # The first copy may well be the owner's, so that gives no reason to doubt a pass.
            may_differ = is_rejected and self._has_idle_first_copy(name, root, nodes)
            if is_shared or is_used or may_differ or (name, root) in self._copied:
                yield (name, root), [path for _, path in overlapping]

    @cached_property
    def _start(self) -> ClusterState:
        return initial_state(self._header)

    def _has_idle_first_copy(self, name: Folded, root: FoldedPath, idle: frozenset[Folded]) -> bool:
        """Return whether the model takes the first copy from an idle node that has its own data."""
        start = self._start
        if name not in start.resources or start.owner_of(name) not in idle:
            return False
        data = {
            node: find(host.registry, root) if root[0] else host.containers.get(root[1])
            for node, host in start.nodes.items()
        }
        first = data[start.owner_of(name)]
        return first is not None and any(data[node] != first for node in data.keys() - idle)

    def judged(self, report: Report) -> Report:
        """Return the report, or an undecided one if a doubtful checkpoint can explain it."""
        doubtful = dict(self._doubtful(is_rejected=bool(report.violations)))
        if not doubtful or report.kind is VerdictKind.UNDECIDED:
            return report
        roots = [root for affected in doubtful.values() for root in affected]
        if others := [found for found in report.violations if not _is_about(found, roots)]:
            return replace(report, violations=tuple(others))
        checkpoint = next(iter(doubtful))
        reason = (
            f"the model restores {quoted(self._listed[checkpoint])} of the alternative "
            f"{quoted(self._names[checkpoint[0]])} even where that stays offline, and the key is "
            "in use there or shared; check the log of each site with a header for that site alone"
        )
        return Report(report.reading, VerdictKind.UNDECIDED, report.explained, (), reason)


def _container(given: str) -> FoldedPath:
    return Folded(""), container_id(given)


def _is_about(violation: Violation, roots: list[FoldedPath]) -> bool:
    """Return whether a violation may be about the data under some roots."""
    mismatch = violation.mismatch
    if violation.is_about_status:  # That of a write or an addition shows whether a key exists.
        return violation.event.startswith(("Reg", ClusterResourceControl.__name__))
    if mismatch is None:
        return violation.rule not in _ABOUT_STATES
    match mismatch.part, mismatch.where:
        case Part.CONTAINER, str(given):
            return _container(given) in roots
        case Part.COPY, CheckpointName(folded=given):
            paths = key_path(given), key_path(given, "32")
            return any(overlap(path, root) for path in paths for root in roots)
        case Part.REGISTRY, tuple(path):
            return any(overlap(path, root) for root in roots)
    return False
