"""The part of a cluster that an incident concerns, with placeholders for what is unknown."""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Final

from clusckpt.design.collisions.links import as_listed
from clusckpt.design.plans import Placeholder, key_path, physical_key
from clusckpt.explain.facts import Names
from clusckpt_model.hosts import all_hosts, common_hosts
from clusckpt_model.names import Folded, FoldedPath, fold, lies_under, overlap
from clusckpt_model.placement import is_address, place_groups
from clusckpt_spec.formats.cluster import (
    UNKNOWN_GROUP,
    Cluster,
    Platform,
    RegistryCheckpoint,
    Resource,
)

Holder = tuple[str, RegistryCheckpoint]
"""A resource, and its checkpoint that covers the setting."""

_Checkpoints = list[tuple[Resource, RegistryCheckpoint]]

_ANY_KEY: Final = Placeholder("KEY OF THE SETTING", "Software\\Setting")
_ANY_GUEST: Final = Placeholder("GROUP OF THE OTHER SERVICE")


@dataclass(frozen=True, slots=True)
class Topology:
    """Where a setting lives.

    Attributes:
        key: the key of the setting, in the 64-bit view.
        members: the resources of the service's group, with their dependencies only.
        holders: the checkpoints in that group that cover the key, or would if it is listed.
        listed: whether files show such a checkpoint; None if they do not tell.
        guests: the other groups that checkpoint the key.
        twin: the 32-bit path of the key, if no file shows the view of its checkpoint.
        design: the cluster, if files describe one.
        below: the roots of checkpoints that lie below the key.
        shared: whether another group checkpoints the key; None if the files do not show it.
    """

    key: str
    service: str
    group: str
    members: tuple[Resource, ...]
    holders: tuple[Holder, ...]
    listed: bool | None = None
    guests: tuple[str, ...] = ()
    twin: str = ""
    platform: Platform = "x64"
    design: Cluster | None = None
    below: tuple[str, ...] = ()
    shared: bool | None = None

    @property
    def guest(self) -> str:
        """The group of the other service that uses the key."""
        return self.guests[0] if len(self.guests) == 1 else _ANY_GUEST

    @property
    def root(self) -> str:
        """The key to export: the highest one that a restore overwrites."""
        entries = [entry for _, entry in self.holders if not isinstance(entry.key, Placeholder)]
        roots = (physical_key(entry.key, entry.view, self.platform) for entry in entries)
        return min(roots, key=len, default=self.key)

    def listed_natively(self) -> str:
        """Return a root that would cover the key if it were in the 32-bit view, or else ""."""
        for resource in self.design.resources if self.design else ():
            for entry in resource.registry_checkpoints:
                other = key_path(physical_key(entry.key, "32", self.platform))
                is_native = entry.view != "32" and other != key_path(entry.key)
                if is_native and lies_under(other, key_path(self.key)):
                    return entry.key
        return ""

    def shows_no_overlap(self) -> bool:
        """Return whether the files list every checkpoint, and none at, above or below the key."""
        design = self.design
        if design is None or isinstance(self.key, Placeholder) or "resources" in design.not_known:
            return False
        if any("registry_checkpoints" in resource.not_known for resource in design.resources):
            return False
        roots = [root for r in design.resources for _, root in _possible_roots(r, self.platform)]
        # A design without any checkpoint may be about something else, such as `required_keys`.
        return bool(roots) and not any(overlap(root, key_path(self.key)) for root in roots)

    def roots_of_group(self) -> set[FoldedPath]:
        """Return the roots that the files list for the members."""
        members = {fold(member.name) for member in self.members}
        return {
            key_path(physical_key(entry.key, entry.view, self.platform))
            for resource in (self.design.resources if self.design else ())
            if fold(resource.name) in members
            for entry in resource.registry_checkpoints
        }

    def top_resources(self) -> list[str]:
        """Return what to start so that the service, the holders and their dependents all run."""
        affected = {fold(self.service), *(fold(name) for name, _ in self.holders)}
        needs = {fold(member.name): set(map(fold, member.dependencies)) for member in self.members}
        while more := {name for name in needs if needs[name] & affected} - affected:
            affected |= more
        top = affected.difference(*(needs[name] for name in affected))
        # An address may be that of another site. The cluster starts the one that is needed.
        resources = self.design.resources if self.design else ()
        top -= {fold(r.name) for r in resources if is_address(r) and r.name != self.service}
        return [member.name for member in self.members if fold(member.name) in top]


def locate(names: Names, cluster: Cluster | None = None) -> Topology:
    """Find the service, its group and the checkpoints that cover the setting.

    A design does not show which key holds a setting. Without `names.key`, the key and the
    checkpoint are therefore placeholders, even if the design has only one checkpoint.
    """
    if cluster is None:
        return _without_design(names)
    key = names.key and as_listed(names.key, cluster)
    names = replace(names, key=key)
    found = [
        (resource, entry)
        for resource in cluster.resources
        for entry in resource.registry_checkpoints
        if key and _covers(entry, key, cluster.platform)
    ]
    service = _find_service(names, cluster, found)
    group = service.group if service and _has_group(service) else ""
    own = _own_checkpoints(service, found)
    holders = {resource.name for resource, _ in own}
    if own:
        names = replace(names, holder=own[0][0].name)
    names = replace(names, service=service.name if service else names.service)
    topology = _without_design(replace(names, group=group or names.group))
    others = [resource for resource, _ in found if resource.name not in holders]
    guests = tuple(dict.fromkeys(resource.group for resource in others if _has_group(resource)))
    if not group and len(guests) == 1:
        guests = ()  # It may be the service's own group.
    topology = replace(
        topology,
        listed=_is_listed(names, group, cluster, found),
        guests=guests or topology.guests,
        platform=cluster.platform,
        design=cluster,
        below=tuple(dict.fromkeys(_roots_below(key, cluster))),
        shared=_is_shared(key, group, guests, cluster),
    )
    if group:
        topology = _with_members(topology, cluster)
    return _with_holders(topology, own, key) if own else topology


def _has_group(resource: Resource) -> bool:
    """The output of Get-ClusterCheckpoint alone does not show groups."""
    return not resource.group.startswith(UNKNOWN_GROUP)


def _find_service(names: Names, cluster: Cluster, found: _Checkpoints) -> Resource | None:
    """Return the named resource, or else the holder in the named group or in the only group."""
    name = fold(names.service)
    candidates = [resource for resource in cluster.resources if fold(resource.name) == name]
    candidates += (resource for resource, _ in found if fold(resource.group) == name)
    if not name and len({fold(resource.group) for resource, _ in found}) == 1:
        candidates.append(found[0][0])
    return next(iter(candidates), None)


def _own_checkpoints(service: Resource | None, found: _Checkpoints) -> _Checkpoints:
    """Return those of the service's group. The only holder counts if its group is unknown."""
    own = [(r, entry) for r, entry in found if service and fold(r.group) == fold(service.group)]
    if own or len({resource.name for resource, _ in found}) != 1:
        return own
    return [] if _has_group(found[0][0]) else found


def _is_listed(names: Names, group: str, cluster: Cluster, found: _Checkpoints) -> bool | None:
    """Return whether a resource that may be in the service's group checkpoints the key."""
    lacks_groups = not all(map(_has_group, cluster.resources))
    if not group and names.service and not lacks_groups:
        return None  # The files do not describe this service.
    members = {
        resource.name: resource
        for resource in cluster.resources
        if not group or not _has_group(resource) or fold(resource.group) == fold(group)
    }
    if any(resource.name in members for resource, _ in found):
        return True
    if "resources" in cluster.not_known or not (group or names.key):
        return None
    may_cover = any(_may_cover(r, names.key, cluster.platform) for r in members.values())
    return None if may_cover else False


def _possible_roots(resource: Resource, platform: Platform) -> Iterator[tuple[str, FoldedPath]]:
    """Yield each root as it is listed, with its path in each view that it can be meant in."""
    for entry in resource.registry_checkpoints:
        yield entry.key, key_path(entry.key)
        if entry.view == "32" or "view" in resource.not_known:
            yield entry.key, key_path(physical_key(entry.key, "32", platform))


def _roots_below(key: str, cluster: Cluster) -> Iterator[str]:
    if not key:
        return
    path = key_path(key)
    for resource in cluster.resources:
        for name, root in _possible_roots(resource, cluster.platform):
            if root != path and lies_under(path, root):
                yield name


def _is_shared(key: str, group: str, guests: tuple[str, ...], cluster: Cluster) -> bool | None:
    """Return whether a group that can meet the service's group checkpoints the key too."""
    apart = _kept_apart(group, cluster) if guests and group else set()
    if not apart.issuperset(map(fold, guests)):
        return True
    lacks_lists = any("registry_checkpoints" in r.not_known for r in cluster.resources)
    if lacks_lists or "resources" in cluster.not_known:
        return None
    groups: dict[FoldedPath, set[Folded]] = {}
    for resource in cluster.resources:
        for _, root in _possible_roots(resource, cluster.platform):
            if not key or overlap(root, key_path(key)):
                groups.setdefault(root, set()).add(fold(resource.group))
    for root in groups:
        covering = {*groups.get(root[: end + 1], ()) for end in range(len(root))}
        if len(covering - apart) > 1 and (not group or fold(group) in covering):
            return None
    return False


def _kept_apart(group: str, cluster: Cluster) -> set[Folded]:
    """Return the groups that certainly never run on the same node as a group."""
    hosts = {
        name: all_hosts(map(placement.hosts, placement.members))
        for name, placement in place_groups(cluster).items()
    }
    own = hosts[fold(group)]
    # Lists that allow no node at all are wrong, and show nothing.
    placed = () if own.nowhere else (name for name in hosts if not hosts[name].nowhere)
    return {name for name in placed if common_hosts(own, hosts[name]).nowhere}


def _with_members(topology: Topology, cluster: Cluster) -> Topology:
    """Use the group's real members. A holder that is not one of them starts with the service."""
    group = topology.group
    members = {
        fold(resource.name): Resource(resource.name, group, dependencies=resource.dependencies)
        for resource in cluster.resources
        if fold(resource.group) == fold(group)
    }
    ((holder, entry),) = topology.holders
    if fold(holder) not in members:
        service = members[fold(topology.service)]
        dependencies = (*service.dependencies, holder)
        members[fold(service.name)] = Resource(service.name, group, dependencies=dependencies)
        members[fold(holder)] = Resource(holder, group)
    holders = ((members[fold(holder)].name, entry),)
    return replace(topology, members=tuple(members.values()), holders=holders)


def listed_as(root: str, key: str) -> RegistryCheckpoint | None:
    """Return the checkpoint with this root, in the first view in which it covers the key."""
    entries = RegistryCheckpoint(root), RegistryCheckpoint(root, "32")
    return next((entry for entry in entries if _covers(entry, key, "x64")), None)


def _without_design(names: Names) -> Topology:
    """The checkpoint may belong to another resource of the group, such as the network name."""
    key = names.key or _ANY_KEY
    group = names.group or Placeholder("GROUP")
    service = names.service or Placeholder("RESOURCE")
    holder = names.holder or Placeholder("RESOURCE THAT LISTS THE KEY")
    members: tuple[Resource, ...] = (
        Resource(holder, group),
        Resource(service, group, dependencies=(holder,)),
    )
    if fold(holder) == fold(service):
        holder = service
        members = (Resource(service, group),)
    entry = listed_as(names.root, key) if names.root else None
    entry = entry or RegistryCheckpoint(Placeholder("KEY AS IT IS LISTED", key))
    guests = (names.guest,) if names.guest and fold(names.guest) != fold(group) else ()
    return Topology(key, service, group, members, ((holder, entry),), guests=guests)


def _covers(entry: RegistryCheckpoint, key: str, platform: Platform) -> bool:
    """Return whether the checkpoint covers the key, as the program or as regedit names it."""
    root = key_path(physical_key(entry.key, entry.view, platform))
    return lies_under(root, key_path(physical_key(key, entry.view, platform)))


def _may_cover(resource: Resource, key: str, platform: Platform) -> bool:
    """Return whether a checkpoint or a view that the files omit could cover the key."""
    if not key and resource.registry_checkpoints:
        return True
    in_32_bit_view = (RegistryCheckpoint(e.key, "32") for e in resource.registry_checkpoints)
    return "registry_checkpoints" in resource.not_known or (
        "view" in resource.not_known and any(_covers(e, key, platform) for e in in_32_bit_view)
    )


def _with_holders(base: Topology, own: _Checkpoints, key: str) -> Topology:
    # If both views are listed, the path as typed is the native one.
    resource, first = min(own, key=lambda holder: holder[1].view == "32")
    path = physical_key(key, first.view, base.platform)
    twin = physical_key(path, "32", base.platform) if "view" in resource.not_known else path
    return replace(
        base,
        key=path,
        holders=tuple(
            (holder.name, entry)
            for holder, entry in own
            if lies_under(
                key_path(physical_key(entry.key, entry.view, base.platform)), key_path(path)
            )
        ),
        listed=True,
        twin="" if twin == path else twin,
    )
