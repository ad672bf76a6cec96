"""Collect the steps of the verified repair plans by group, as the data of the repair script.

Each group goes offline once, so the steps of its findings are merged phase by phase. Findings have
no key in common, so the steps of each keep the order in which they were verified.
"""

import hashlib
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from itertools import accumulate, groupby
from typing import Final

from clusckpt.design.collisions.hosts import hosts_of_groups
from clusckpt.design.plans import physical_key
from clusckpt.design.repairs import NarrowedOwners, RenamedRoot
from clusckpt.design.repairs.changes import changed_cluster
from clusckpt.design.repairs.planning import DesignIndex, renaming_plan
from clusckpt.design.repairs.script_steps import ScriptAction, ScriptStep, script_step
from clusckpt_model.hosts import possible_owners
from clusckpt_model.names import SEPARATOR, Folded, fold, join_path, parse_path
from clusckpt_model.registry import in_32bit_view
from clusckpt_model.state import CheckpointKind
from clusckpt_spec.formats.cluster import Cluster, Group, Resource
from clusckpt_spec.formats.review import Finding


@dataclass(frozen=True, slots=True)
class Calls:
    """A script block. Each call is a function of the script, and its arguments."""

    calls: Sequence[tuple[str, Sequence[Data]]]


Data = str | Calls | Sequence["Data"] | Mapping[str, "Data"]
"""A PowerShell string, script block, array or hashtable."""

NodeNames = Mapping[Folded, str]
"""The cluster's name for each node that the review knows by another."""

_PHASES: Final[dict[ScriptAction, int]] = {
    "backup": 0,
    "export": 1,
    "stop": 2,
    "start": 4,
    "move": 5,
    "owners": 6,
}
_WHILE_OFFLINE: Final = 3
_UNDO_BACKUP: Final = "The undo restores a key collision, which can overwrite a stored copy."


@dataclass(slots=True)
class _Work:
    """What the repairs of all findings do to one group."""

    findings: list[str] = field(default_factory=list)
    renamed: list[RenamedRoot] = field(default_factory=list)
    narrowed: list[NarrowedOwners] = field(default_factory=list)
    steps: list[ScriptStep] = field(default_factory=list)
    checks: list[str] = field(default_factory=list)


class ScriptPlans:
    """The plans of a review's repairs, and those that undo them."""

    def __init__(
        self, findings: Iterable[Finding], cluster: Cluster, node_names: NodeNames
    ) -> None:
        """Assign each change and each step to its group."""
        self._node_names = node_names
        self._cluster = cluster
        self._index = DesignIndex(cluster)
        self._groups = {fold(group.name): group for group in cluster.groups}
        self._work: dict[Folded, _Work] = {}
        for finding in findings:
            self._add(finding)
        renamed = [*work.renamed for work in self._work.values()]
        narrowed = [*work.narrowed for work in self._work.values()]
        repaired = changed_cluster(cluster, renamed, narrowed)
        self._repaired = DesignIndex(repaired)
        self._hosts = hosts_of_groups(repaired)

    def _work_of(self, resource: str) -> _Work:
        group = fold(self._index.resources[fold(resource)].group)
        return self._work.setdefault(group, _Work())

    def _add(self, finding: Finding) -> None:
        if (repair := finding.repair) is None:
            return
        steps = [ScriptStep.read(command.step) for command in repair.commands if command.step]
        checks: list[str] = []
        while steps and steps[-1].action == "manual":
            checks[:0] = steps.pop().arguments
        first = [step for step in steps if step.action in {"backup", "export"}]
        work = _Work()
        for step in steps[len(first) :]:
            # A manual step belongs to the group of the step before it.
            if step.action == "move":
                work = self._work.setdefault(fold(step.subject), _Work())
            elif step.subject:
                work = self._work_of(step.subject)
            if finding.fingerprint not in work.findings:
                work.findings.append(finding.fingerprint)
                work.steps += first
                work.checks += checks
            work.steps.append(step)
        for name in repair.names:
            kind = CheckpointKind(name.kind)
            renamed = RenamedRoot(name.resource, name.before, name.after, name.view, kind)
            self._work_of(name.resource).renamed.append(renamed)
        for owners in repair.owners:
            narrowed = NarrowedOwners(owners.resource, owners.group, owners.before, owners.after)
            self._work_of(owners.resource).narrowed.append(narrowed)

    def plans(self, *, undo: bool = False) -> Iterator[Mapping[str, Data]]:
        """Yield the data for each group, in the order in which the plans first change them."""
        for name, work in self._work.items():
            yield self._plan(self._groups[name], work, undo=undo)

    def findings_of(self, group: str) -> Sequence[str]:
        """Return the fingerprints of the findings whose repairs change a group."""
        return self._work[fold(group)].findings

    def aliases(self) -> Iterator[Mapping[str, Data]]:
        """Yield each checkpoint whose listed name is not its physical key."""
        if self._work:
            for resource in self._cluster.resources:
                for entry in resource.registry_checkpoints:
                    key = physical_key(entry.key, entry.view, self._cluster.platform)
                    if fold(key) != fold(entry.key):
                        yield {"Resource": resource.name, "Listed": entry.key, "Key": key}

    def _plan(self, group: Group, work: _Work, *, undo: bool) -> Mapping[str, Data]:
        keep = {
            change.resource: change.before if undo else change.after for change in work.narrowed
        }
        hosts = self._hosts[fold(group.name)].at_least if keep and not undo else frozenset()
        limiting = self._limiting_members(group, keep) if hosts else ()
        names = dict.fromkeys([*(change.resource for change in work.renamed), *keep, *limiting])
        nodes = _planned_first(work.steps, [n for n in self._cluster.nodes if fold(n) in hosts])
        steps = self._undo_steps(work, keep) if undo else _with_move(work.steps, nodes)
        identity = repr((group.name, work.renamed, work.narrowed)).encode()
        return {
            "Group": group.name,
            "Node": self._node_names.get(fold(group.owner or ""), group.owner or ""),
            "Findings": ", ".join(work.findings),
            "Id": hashlib.sha256(identity).hexdigest()[:12],
            "Resources": [
                _resource(self._index.resources[fold(name)], keep.get(name, ()), self._node_names)
                for name in names
            ],
            "Renames": [self._rename(change, undo=undo) for change in work.renamed],
            "Nodes": as_on_cluster(nodes, self._node_names),
            "Steps": Calls([*_calls(map(self._with_node_names, steps))]),
            "Checks": [] if undo else work.checks,
        }

    def _with_node_names(self, step: ScriptStep) -> ScriptStep:
        if step.action not in {"move", "owners"}:
            return step
        return step._replace(arguments=as_on_cluster(step.arguments, self._node_names))

    def _limiting_members(self, group: Group, keep: Mapping[str, Sequence[str]]) -> list[str]:
        """Return the members that exclude a node in a new list. The repair relies on them."""
        listed = {fold(node) for nodes in keep.values() for node in nodes}
        return [
            member.name
            for member in self._cluster.resources
            if fold(member.group) == fold(group.name)
            and not all(map(possible_owners(member).may_include, listed))
        ]

    def _keys(self, change: RenamedRoot) -> tuple[str, str]:
        if change.kind is CheckpointKind.CRYPTO:
            return change.before, change.after
        view = change.view
        platform = self._cluster.platform
        return physical_key(change.before, view, platform), physical_key(
            change.after, view, platform
        )

    def _undo_steps(self, work: _Work, owners: Mapping[str, Sequence[str]]) -> list[ScriptStep]:
        """Return the plan for the opposite changes. It restores the collision by design."""
        opposite = []
        for change in work.renamed:
            before, after = self._keys(change)
            opposite.append(RenamedRoot(change.resource, after, before, kind=change.kind))
        renames = (script_step(step) for _, step in renaming_plan(self._repaired, opposite, ()))
        backup = [ScriptStep("backup", arguments=(_UNDO_BACKUP,))] if opposite else []
        widened = (ScriptStep("owners", name, tuple(nodes)) for name, nodes in owners.items())
        return [*backup, *filter(None, renames), *widened]

    def _rename(self, change: RenamedRoot, *, undo: bool) -> Data:
        """Return the names in the checkpoint list (`Old`, `New`) and the keys (`From`, `To`).

        If the view is unknown, `Twin` is where the key would be in the 32-bit view (A12).
        """
        before, after = self._keys(change)
        listed = change.before
        twin = ""
        if change.kind is CheckpointKind.CRYPTO:
            listed, before, after = map(_without_type, (listed, before, after))
        elif "view" in self._index.resources[fold(change.resource)].not_known:
            twin = join_path(in_32bit_view(parse_path(before)))
        old, new = ([after], [*dict.fromkeys((before, listed))]) if undo else ([listed], [after])
        return {
            "Resource": change.resource,
            "Old": old,
            "New": new,
            "From": after if undo else before,
            "To": new[0],
            "Twin": "" if twin == before else twin,
            "Above": [] if undo else self._checkpoints_above(after),
        }

    def _checkpoints_above(self, key: str) -> list[Data]:
        """Return the reviewed checkpoints that contain a new key.

        They are no reason to stop: each is renamed too, or was not found to collide with the key.
        """
        parents = accumulate(key.split(SEPARATOR)[:-1], lambda *parts: join_path(parts))
        return [
            {"Resource": resource, "Key": parent}
            for parent in parents
            for resource in self._resources_by_key.get(fold(parent), ())
        ]

    @cached_property
    def _resources_by_key(self) -> Mapping[Folded, Sequence[str]]:
        resources: dict[Folded, list[str]] = {}
        for resource in self._cluster.resources:
            for entry in resource.registry_checkpoints:
                key = physical_key(entry.key, entry.view, self._cluster.platform)
                resources.setdefault(fold(key), []).append(resource.name)
        return resources


def _planned_first(steps: Sequence[ScriptStep], nodes: Sequence[str]) -> tuple[str, ...]:
    """Return the nodes that a group keeps, beginning with the target of its planned move."""
    planned = (*step.arguments for step in steps if step.action == "move")
    return tuple(node for node in dict.fromkeys([*planned, *nodes]) if node in nodes)


def _with_move(steps: Sequence[ScriptStep], nodes: tuple[str, ...]) -> list[ScriptStep]:
    """Let the group move from anywhere to any node that it keeps."""
    moves = [ScriptStep("move", arguments=nodes)] if nodes else []
    return [*(step for step in steps if step.action != "move"), *moves]


def as_on_cluster(nodes: Iterable[str], node_names: NodeNames) -> tuple[str, ...]:
    """Return nodes by the names that the cluster has for them."""
    return tuple(node_names.get(fold(node), node) for node in nodes)


def _resource(resource: Resource, keep: Sequence[str], node_names: NodeNames) -> Data:
    known = "possible_owners" not in resource.not_known
    return {
        "Name": resource.name,
        "Owners": as_on_cluster((known and resource.possible_owners) or (), node_names),
        "Keep": as_on_cluster(keep, node_names),
        "Checkpoints": listed_checkpoints(resource),
    }


def listed_checkpoints(resource: Resource) -> list[str]:
    """Return the checkpoints of a resource as the script's `Get-Checkpoint` lists them."""
    keys = (entry.key for entry in resource.registry_checkpoints)
    return [*keys, *map(_without_type, resource.crypto_checkpoints)]


def _without_type(container: str) -> str:
    return SEPARATOR + container.partition(SEPARATOR)[2]


def _calls(steps: Iterable[ScriptStep]) -> Iterator[tuple[str, Sequence[Data]]]:
    """Yield the calls for the steps of one group. The script finds dependents on the cluster."""
    ordered = sorted(
        dict.fromkeys(steps), key=lambda step: _PHASES.get(step.action, _WHILE_OFFLINE)
    )
    stopped = [step.subject for step in ordered if step.action == "stop"]
    for action, same in groupby(ordered, lambda step: step.action):
        match action:
            case "backup":
                yield "Confirm-Backup", next(same).arguments
            case "manual":
                yield "Confirm-Manual", [*step.arguments for step in same]
            case "start":
                yield "Start-Member", [stopped]
            case _:
                yield from map(_call, same)


def _call(step: ScriptStep) -> tuple[str, Sequence[Data]]:
    action, subject, arguments = step
    kind = "".join(arguments).partition(SEPARATOR)[0]
    untyped = _without_type("".join(arguments))
    calls: dict[ScriptAction, tuple[str, Sequence[Data]]] = {
        "export": ("Export-Everywhere", arguments),
        "stop": ("Stop-Member", [subject]),
        "copy": ("Copy-Key", arguments),
        "add": ("Add-Checkpoint", [subject, *arguments]),
        "remove": ("Remove-Checkpoint", [subject, *arguments]),
        "add-container": ("Add-Checkpoint", [subject, untyped, kind]),
        "remove-container": ("Remove-Checkpoint", [subject, untyped]),
        "move": ("Move-Group", [arguments]),
        "owners": ("Set-Owner", [subject, arguments]),
    }
    return calls[action]
