"""Apply the changes of scripts and batch files to the design that the other files describe.

The result has every checkpoint and possible owner that a run can leave behind. A change that adds
is therefore always applied, and one that removes only if it is certain.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import PureWindowsPath

from clusckpt.core.names import Folded, fold
from clusckpt.design.review.partial_objects import PartialResource
from clusckpt.files.messages import quoted
from clusckpt.importers.checkpoint_list import resources_after
from clusckpt.importers.facts import Action, Change, ResourceFacts
from clusckpt.importers.reader import UnclearInput, reject_if

_OWNERS = "possible owners"


@dataclass(slots=True)
class ChangeApplier:
    """Changes `resources` in place. `group_of` has their groups before any change."""

    resources: dict[Folded, PartialResource]
    group_of: Mapping[Folded, str]
    nodes: Sequence[str]
    cluster: str
    _installed: dict[Folded, list[PartialResource]] = field(default_factory=dict)

    def apply(self, files: Mapping[str, Sequence[Change]]) -> Iterator[tuple[str, Change, str]]:
        """Apply all changes. Yield the file and the reason for each one with an unknown effect."""
        for name, group in self.group_of.items():
            self._installed.setdefault(fold(group), []).append(self.resources[name])
        providers = {fold(PureWindowsPath(path).name): path for path in files}
        changed_by: dict[object, set[str]] = defaultdict(set)
        for path, changes in files.items():
            for change in changes:
                if change.action is Action.DEFINE:
                    providers[fold(change.resource)] = path
                for subject in (_subject(change), (fold(change.resource), ""), None):
                    changed_by[subject].add(path)
        calls = [c for changes in files.values() for c in changes if c.action is Action.CALL]
        called = {providers.get(fold(call.resource)) for call in calls}
        for path, changes in files.items():
            for change in changes:
                # The order of the files is not known, nor whether one of them calls another.
                is_alone = path not in called and changed_by[_subject(change)] == {path}
                is_here = fold(change.cluster) in {"", fold(self.cluster)}
                try:
                    if change.action is Action.CALL:
                        reject_if(
                            providers.get(fold(change.resource), path) == path,
                            f"the line runs {quoted(change.resource)}, which was not read and may "
                            "change the cluster",
                        )
                    self._apply(replace(change, certain=change.certain and is_alone and is_here))
                except UnclearInput as unclear:
                    yield path, change, str(unclear)

    def _apply(self, change: Change) -> None:
        resource = self.resources.get(fold(change.resource))
        installed = self._installed.get(fold(change.group), [])
        match change.action:
            case Action.ADD_CHECKPOINT if installed:
                reject_if(
                    not any(member.has(change.checkpoint) for member in installed),
                    f"the role {quoted(change.group)} already exists without this checkpoint",
                )
            case Action.ADD_CHECKPOINT:
                self._add(*resources_after([change]))
            case Action.REMOVE_CHECKPOINT if resource and change.certain:
                resource.remove(change.checkpoint)
            case Action.ADD_ROLE if installed:
                pass
            case Action.ADD_ROLE | Action.ADD_RESOURCE:
                self._create(resource, change)
            case Action.SET_OWNERS | Action.ADD_OWNERS | Action.REMOVE_OWNERS:
                self._change_owners(resource, change)
            case Action.REMOVE_RESOURCE if resource:
                self._remove([resource], certain=change.certain)
            case Action.REMOVE_GROUP:
                members = [
                    member
                    for name, member in self.resources.items()
                    if fold(member.get_text("group") or self.group_of.get(name, ""))
                    == fold(change.group)
                ]
                self._remove(members, certain=change.certain)

    def _create(self, resource: PartialResource | None, change: Change) -> None:
        """Add a resource that can run on every node, unless the design already has it."""
        if resource is not None:
            group = resource.get_text("group") or change.group
            reason = f"{quoted(resource.name)} already exists in the group {quoted(group)}"
            reject_if(fold(group) != fold(change.group), reason)
            if any(resource is old for old in self._installed.get(fold(group), ())):
                return
        self._add(ResourceFacts(change.resource, group=change.group))
        if self.nodes:
            self.resources[fold(change.resource)].overwrite(_OWNERS, self.nodes)

    def _add(self, facts: ResourceFacts) -> None:
        self.resources.setdefault(fold(facts.name), PartialResource(facts.name)).add(facts)

    def _change_owners(self, resource: PartialResource | None, change: Change) -> None:
        nodes = {fold(node.partition(".")[0]): node for node in self.nodes}
        given = [nodes.get(fold(node.partition(".")[0]), "") for node in change.nodes]
        reject_if(not (given and all(given)), "an owner is not in the list of nodes")
        if resource is None:
            reason = f"no file lists the resource {quoted(change.resource)}"
            raise UnclearInput(reason)
        owners = resource.get_list(_OWNERS) or ()
        if change.action is Action.SET_OWNERS and change.certain:
            resource.overwrite(_OWNERS, given)
            return
        reject_if(not owners, f"the possible owners of {quoted(resource.name)} are not known")
        kept = {fold(node): node for node in (*owners, *given)}
        if change.action is not Action.REMOVE_OWNERS:
            resource.overwrite(_OWNERS, [*kept.values()])
        elif change.certain:
            rest = [node for name, node in kept.items() if name not in map(fold, given)]
            reject_if(not rest, "the command removes the last possible owner")
            resource.overwrite(_OWNERS, rest)

    def _remove(self, resources: Sequence[PartialResource], *, certain: bool) -> None:
        """Remove resources. One that may stay must not be what keeps its group off a node."""
        for resource in resources:
            name = fold(resource.name)
            if certain:
                del self.resources[name]
                members = self._installed.get(fold(self.group_of.get(name, "")), [])
                members[:] = [member for member in members if member is not resource]
                continue
            owners = {*map(fold, resource.get_list(_OWNERS) or ())}
            reject_if(
                not owners >= {*map(fold, self.nodes)},
                f"the command may remove {quoted(resource.name)}, which restricts its group",
            )


def _subject(change: Change) -> object:
    """Return what a change affects, or None if that can be any resource."""
    if change.action is Action.REMOVE_GROUP:
        return None
    return fold(change.resource), fold(str(change.checkpoint or ""))
