"""Random edits of the dependencies in a cluster with sites. Nothing here imports the product."""

from copy import deepcopy
from dataclasses import dataclass, replace
from itertools import combinations

from tests.support.design.sites import AVAILABILITY_GROUP, Member, draw_expression, draw_sites


@dataclass(frozen=True)
class Edit:
    """`member` is the resource after the edit. `hidden` is what the command does not show."""

    verb: str
    member: Member
    provider: str = ""
    hidden: str = ""

    def applied_to(self, cluster):
        """Return the cluster after the edit."""
        cluster = deepcopy(cluster)
        cluster.members[self.member.name] = self.member
        return cluster

    def may_matter(self, cluster):
        """Return whether the rule of docs/reference/limits.md allows a doubt."""
        adds_or = self.verb == "Set" and (self.hidden == "expression" or _has_or(self.member))
        groups = cluster.owners if self.hidden == "resource" else [self.member.group]
        widened = {group for group in groups if adds_or or _is_open(cluster, group)}
        sharing = [cluster.members[name] for name in cluster.sharing()]
        return any(
            widened & {one.group, other.group} and {*one.owners} & {*other.owners}
            for one, other in combinations(sharing, 2)
        )

    def as_cmdlet(self, random):
        """Return one line of PowerShell."""
        resource = "$env:RESOURCE" if self.hidden == "resource" else f"'{self.member.name}'"
        option, value = "-Provider", f"'{self.provider}'"
        if self.verb == "Set":
            option, value = "-Dependency", f"'{self.member.expression}'"
            value = "$env:EXPRESSION" if self.hidden == "expression" else value
        cmdlet = f"{self.verb}-ClusterResourceDependency"
        spellings = [
            f"{cmdlet} -Resource {resource} {option} {value}",
            f"{cmdlet} {resource} {value} | Out-Null",
            f"{cmdlet} {resource} {value} # for 'Pay' or 'Bill'",
            f"Get-ClusterResource {resource} | {cmdlet} {option} {value}",
            f"$name = {resource}; {cmdlet} {option} {value} -Resource $name",
        ]
        return random.choice(spellings)

    def as_script(self, random):
        """Return a script, perhaps with a message that is no code."""
        message = random.choice(["", "Write-Host 'Editing [Pay] or [Bill]'\n"])
        return f"{message}{self.as_cmdlet(random)}\n"

    def as_call(self):
        """Return a call of cluster.exe, which cannot set an expression."""
        resource = "%RESOURCE%" if self.hidden == "resource" else self.member.name
        return f'cluster res "{resource}" /{self.verb.lower()}dep:"{self.provider}"'


def _has_or(member):
    return any(len(names) > 1 for names in member.needs)


def _is_open(cluster, group):
    members = [member for member in cluster.members.values() if member.group == group]
    lists = {frozenset(member.owners) for member in members if member.type.endswith("Address")}
    return len(lists) > 1 or any(map(_has_or, members))


def _needs(cluster, name, other):
    providers = (provider for names in cluster.members[name].needs for provider in names)
    return name == other or any(_needs(cluster, provider, other) for provider in providers)


def _draw_edit(random, cluster):
    member = random.choice([member for member in cluster.members.values() if member.needs])
    group = [name for name, other in cluster.members.items() if other.group == member.group]
    allowed = [name for name in group if not _needs(cluster, name, member.name)]
    present = [name for names in member.needs for name in names]
    hidden = random.choice(["", "", "", "resource", "expression"])
    verb = random.choice(["Set", "Set", "Add", "Remove"])
    if verb == "Set":
        needs = draw_expression(random, random.sample(allowed, random.randint(1, len(allowed))))
        return Edit(verb, replace(member, needs=needs), hidden=hidden)
    if verb == "Add" and (new := [name for name in allowed if name not in present]):
        provider = random.choice(new)
        return Edit(verb, replace(member, needs=[*member.needs, [provider]]), provider, hidden)
    provider = random.choice(present)
    needs = [[name for name in names if name != provider] for names in member.needs]
    return Edit("Remove", replace(member, needs=[*filter(None, needs)]), provider, hidden)


def _is_kept_apart(cluster):
    sharing = cluster.sharing()
    return (
        len(sharing) > 1
        and not cluster.collisions()
        and all(map(cluster.hosts, sharing))
        and all(node in cluster.targets(group) for group, node in cluster.owners.items())
        and all(member.type != AVAILABILITY_GROUP for member in cluster.members.values())
    )


def draw_kept_apart(random):
    """Return a cluster in which some resources share the key, and no two of them can meet."""
    return next(filter(_is_kept_apart, iter(lambda: draw_sites(random), None)))


def draw_kept_apart_by_and(random):
    """Return such a cluster in which a pair could meet if each name needed only one address."""
    while True:
        cluster = draw_kept_apart(random)
        either = deepcopy(cluster)
        for group in cluster.owners:
            name = either.members[f"{group} Name"]
            name.needs = [[address for names in name.needs for address in names]]
        if either.collisions():
            return cluster


def draw_edited(random):
    """Return a cluster that keeps each pair apart, and an edit that often ends that."""
    cluster = draw_kept_apart(random)
    if random.random() < 0.25:
        for name in cluster.sharing():
            cluster.members[name].owners = sorted(cluster.hosts(name))
    edits = [_draw_edit(random, cluster) for _ in range(random.choice([1, 20]))]
    return cluster, max(edits, key=lambda edit: bool(edit.applied_to(cluster).collisions()))
