"""Withhold a verdict that may rest on the restore of an alternative where it is idle.

The model starts an alternative on every node of its group, and so restores its checkpoints there.
A real cluster does not. That can only matter if somebody else uses the key on such a node.

An alternative may be idle on any node, unless its `Started` line, or a poll that also has the
owner, shows it online there.
"""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from functools import cached_property
from typing import Final

from clusckpt.messages.text import quoted
from clusckpt.oracle.common.calls import input_text
from clusckpt.oracle.common.reasons import Reason, ReasonCode, Remedy
from clusckpt.oracle.verdict import Report, VerdictKind, Violation
from clusckpt_model.containers import container_id
from clusckpt_model.initial import initial_state
from clusckpt_model.logs.cluster import ONLINE
from clusckpt_model.names import Folded, FoldedPath, InvalidPath, fold, overlap
from clusckpt_model.placement import place_groups, sets_of_alternatives
from clusckpt_model.registry import find, key_path
from clusckpt_model.rules import Part
from clusckpt_model.state import CheckpointName, ClusterState
from clusckpt_spec.api.control_codes import control_code
from clusckpt_spec.formats.cluster import View
from clusckpt_spec.formats.events import ClusterResourceControl, RecreateCheckpoints, Started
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
        groups = place_groups(cluster) if any(map(sets_of_alternatives, cluster.resources)) else {}
        self._groups = {name: own for own, group in groups.items() for name in group.optional}
        self._idle_nodes = {name: {*map(fold, cluster.nodes)} for name in self._groups}
        self._names = {fold(resource.name): resource.name for resource in cluster.resources}
        self._listed: dict[_Checkpoint, str] = {}  # each as it is written
        self._used: set[tuple[Folded, FoldedPath]] = set()  # by node
        self._copied: set[_Checkpoint] = set()  # those stored again, from any owner's data
        if not self._groups:
            return
        for resource in cluster.resources:
            for entry in resource.registry_checkpoints:
                self._listed[fold(resource.name), self._path(entry.key, entry.view)] = entry.key
            for given in resource.crypto_checkpoints:
                self._listed[fold(resource.name), _container(given)] = given

    def _path(self, key: str, view: View = "native") -> FoldedPath:
        return key_path(key, view, self._platform)

    def note(self, line: TraceLine) -> None:
        """Record the keys that a line uses, a checkpoint that it may add, and what is online."""
        if not self._groups:
            return
        for name, node in self._shown_online(line):
            self._idle_nodes[name].discard(node)
        with suppress(InvalidPath):  # A control code may have any input.
            self._used.update(self._uses(line))
            event = line.event
            if isinstance(event, RecreateCheckpoints):
                self._copied.update(self._listed)
            elif isinstance(event, ClusterResourceControl):
                self._note_addition(event)

    def _shown_online(self, line: TraceLine) -> Iterator[tuple[Folded, Folded]]:
        event = line.event
        if isinstance(event, Started) and fold(event.resource) in self._groups:
            yield fold(event.resource), fold(event.node)
        if seen := line.observed:
            owners = {fold(group): fold(node) for group, node in seen.owners.items()}
            for name, state in seen.states.items():
                if state == ONLINE and self._groups.get(fold(name)) in owners:
                    yield fold(name), owners[self._groups[fold(name)]]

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
        for name, root in self._listed:
            nodes = self._idle_nodes.get(name)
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

    def _has_idle_first_copy(self, name: Folded, root: FoldedPath, idle: set[Folded]) -> bool:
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

    def without_doubtful_violations(self, report: Report) -> Report:
        """Keep only the violations that no idle alternative explains, if there are any."""
        certain = self._certain_violations(report) if report.violations else ()
        return replace(report, violations=certain) if certain else report

    def _certain_violations(self, report: Report) -> tuple[Violation, ...]:
        roots = [*affected for _, affected in self._doubtful(is_rejected=True)]
        return tuple(
            found for found in report.violations if not (roots and _is_about(found, roots))
        )

    def doubt(self, report: Report) -> Reason | None:
        """Return why a verdict is undecided, if it may rest on an idle alternative."""
        first = next(self._doubtful(is_rejected=bool(report.violations)), None)
        if not first or report.kind is VerdictKind.UNDECIDED or self._certain_violations(report):
            return None
        checkpoint = first[0]
        name = quoted(self._names[checkpoint[0]])
        problem = (
            f"the model restores {quoted(self._listed[checkpoint])} of the alternative {name} even "
            "where that may stay offline, and the key is in use there or shared"
        )
        advice = (
            f"to decide, poll {name} together with the owner on each node, or, if it does stay "
            "offline on some, check the log of each site with a header for that site alone"
        )
        return Reason(ReasonCode.IDLE_ALTERNATIVE, problem, Remedy.everywhere(advice))


def _container(given: str) -> FoldedPath:
    return Folded(""), container_id(given)


def _is_about(violation: Violation, roots: list[FoldedPath]) -> bool:
    """Return whether a violation may be about the data under some roots."""
    mismatch = violation.mismatch
    if violation.is_about_status:  # That of a write or an addition shows whether a key exists.
        return violation.event.startswith(("Reg", ClusterResourceControl.__name__))
    if mismatch is None:
        return violation.as_found.rule not in _ABOUT_STATES
    match mismatch.part, mismatch.where:
        case Part.CONTAINER, str(given):
            return _container(given) in roots
        case Part.COPY, CheckpointName(folded=given):
            paths = key_path(given), key_path(given, "32")
            return any(overlap(path, root) for path in paths for root in roots)
        case Part.REGISTRY, tuple(path):
            return any(overlap(path, root) for root in roots)
    return False
