"""The part of a cluster that an incident concerns, with placeholders for what is unknown."""

from dataclasses import dataclass, replace
from typing import Final

from clusckpt.design.collisions.links import as_listed
from clusckpt.design.plans import Placeholder, key_path, physical_key
from clusckpt.explain.facts import Names
from clusckpt_model.names import fold, lies_under
from clusckpt_spec.formats.cluster import Cluster, Platform, RegistryCheckpoint, Resource

Holder = tuple[str, RegistryCheckpoint]
"""A resource, and its checkpoint that covers the setting."""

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

    def top_resources(self) -> list[str]:
        """Return what to start so that the service, the holders and their dependents all run."""
        affected = {fold(self.service), *(fold(name) for name, _ in self.holders)}
        needs = {fold(member.name): set(map(fold, member.dependencies)) for member in self.members}
        while more := {name for name in needs if needs[name] & affected} - affected:
            affected |= more
        top = affected.difference(*(needs[name] for name in affected))
        return [member.name for member in self.members if fold(member.name) in top]


def locate(names: Names, cluster: Cluster | None = None) -> Topology:
    """Find the service, its group and the checkpoints that cover the setting.

    A design does not show which key holds a setting. Without `names.key`, the key and the
    checkpoint are therefore placeholders, even if the design has only one checkpoint.
    """
    if cluster is None:
        return _without_design(names)
    key = names.key and as_listed(names.key, cluster)
    platform = cluster.platform
    unknown = replace(_without_design(replace(names, key=key)), platform=platform, design=cluster)
    found = [
        (resource, entry)
        for resource in cluster.resources
        for entry in resource.registry_checkpoints
        if key and _covers(entry, key, platform)
    ]
    service = next((r for r in cluster.resources if fold(r.name) == fold(names.service)), None)
    groups = {fold(resource.group): resource.group for resource, _ in found}
    group = service.group if service else groups.get(fold(names.service), "")
    if not group and len(groups) == 1 and not names.service:
        (group,) = groups.values()
    guests = tuple(name for folded, name in groups.items() if folded != fold(group))
    members = [r for r in cluster.resources if not group or fold(r.group) == fold(group)]
    own = [(resource, entry) for resource, entry in found if resource in members]
    is_covered = own or any(_may_cover(member, key, platform) for member in members)
    is_described = group or (key and not names.service)
    if is_described and not is_covered and "resources" not in cluster.not_known:
        unknown = replace(unknown, listed=False)
    if not group:
        return replace(unknown, guests=guests) if len(guests) > 1 else unknown
    base = replace(
        unknown,
        service=(service or own[0][0]).name,
        group=group,
        members=tuple(Resource(r.name, group, dependencies=r.dependencies) for r in members),
        guests=guests or unknown.guests,
    )
    if own:
        return _with_holders(base, own, key)
    ((holder, entry),) = base.holders
    if member := next((r for r in members if fold(r.name) == fold(holder)), None):
        return replace(base, holders=((member.name, entry),))
    return replace(base, members=(*base.members, Resource(holder, group)))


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


def _with_holders(
    base: Topology, own: list[tuple[Resource, RegistryCheckpoint]], key: str
) -> Topology:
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
