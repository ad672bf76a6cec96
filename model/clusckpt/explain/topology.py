"""The part of a cluster that an incident concerns, with placeholders for what is unknown."""

from dataclasses import dataclass, replace
from typing import Final

from clusckpt.core.names import fold, lies_under
from clusckpt.design.collisions.links import as_listed
from clusckpt.design.plans import Placeholder, key_path, physical_key
from clusckpt.explain.facts import Names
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


def locate(names: Names, cluster: Cluster | None = None, hint: str = "") -> Topology:
    """Find the service, its group and the checkpoints that cover the setting.

    Args:
        names: what the user named.
        cluster: the design, if files give one.
        hint: a key that files are about; the setting is taken to be in or below it.
    """
    if cluster is not None and names.key:
        names = replace(names, key=as_listed(names.key, cluster))
    key = names.key or hint
    unknown = _without_design(names, hint)
    if cluster is None:
        return unknown
    found = [
        (resource, covering)
        for resource in cluster.resources
        for entry in resource.registry_checkpoints
        if (covering := _covering(resource, entry, key, cluster.platform))
    ]
    service = next((r for r in cluster.resources if fold(r.name) == fold(names.service)), None)
    groups = {fold(resource.group): resource.group for resource, _ in found}
    group = service.group if service else groups.get(fold(names.service), "")
    if not group and len(groups) == 1 and not names.service:
        (group,) = groups.values()
    guests = tuple(name for folded, name in groups.items() if key and folded != fold(group))
    if not group:
        return replace(unknown, guests=guests if len(guests) > 1 else ())
    members = [resource for resource in cluster.resources if fold(resource.group) == fold(group)]
    own = [(resource, entry) for resource, entry in found if resource in members]
    base = replace(
        unknown,
        service=(service or own[0][0]).name,
        group=group,
        members=tuple(Resource(r.name, group, dependencies=r.dependencies) for r in members),
        guests=guests,
        platform=cluster.platform,
    )
    if own and (key or len(own) == 1):
        return _with_holders(base, own, names.key, is_listed=bool(key))
    complete = "resources" not in cluster.not_known and not any(
        "registry_checkpoints" in member.not_known for member in members
    )
    listed = False if names.key and complete else None
    return replace(base, members=(*base.members, _any_holder(group)), listed=listed)


def _any_holder(group: str) -> Resource:
    return Resource(Placeholder("RESOURCE THAT LISTS THE KEY"), group)


def _without_design(names: Names, hint: str) -> Topology:
    """The checkpoint may belong to another resource of the group, such as the network name."""
    key = names.key or (Placeholder(_ANY_KEY.label, hint) if hint else _ANY_KEY)
    service, group = names.service or Placeholder("RESOURCE"), Placeholder("GROUP")
    holder = _any_holder(group)
    members = (holder, Resource(service, group, dependencies=(holder.name,)))
    entry = RegistryCheckpoint(Placeholder("KEY AS IT IS LISTED", key))
    return Topology(key, service, group, members, ((holder.name, entry),))


def _covering(
    resource: Resource, entry: RegistryCheckpoint, key: str, platform: Platform
) -> RegistryCheckpoint | None:
    """Return the checkpoint if it covers the key, as the program or as regedit names it."""
    if not key:
        return entry
    unknown = "view" in resource.not_known
    for view in (entry.view, "32") if unknown else (entry.view,):
        root = key_path(physical_key(entry.key, view, platform))
        if lies_under(root, key_path(physical_key(key, view, platform))):
            return RegistryCheckpoint(entry.key, view)
    return None


def _with_holders(
    base: Topology, own: list[tuple[Resource, RegistryCheckpoint]], key: str, *, is_listed: bool
) -> Topology:
    # If both views are listed, the path as typed is the native one.
    resource, first = min(own, key=lambda holder: holder[1].view == "32")
    path = physical_key(key or first.key, first.view, base.platform)
    twin = physical_key(path, "32", base.platform) if "view" in resource.not_known else path
    return replace(
        base,
        key=path if key else Placeholder(_ANY_KEY.label, path),
        holders=tuple(
            (holder.name, entry)
            for holder, entry in own
            if lies_under(
                key_path(physical_key(entry.key, entry.view, base.platform)), key_path(path)
            )
        ),
        listed=is_listed or None,
        twin="" if twin == path else twin,
    )
