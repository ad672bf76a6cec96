"""Render the repairs of a review as a PowerShell script, to be read before it is run.

By default the script changes nothing. Its logic is in `templates/repair.ps1`, and this module only
appends data. Text from input files goes in single quotes or, escaped, in a comment.

Repairs are combined per group, so that each group goes offline only once.
"""

import hashlib
import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from importlib import resources
from textwrap import wrap
from typing import Final

from clusckpt.core.names import fold, join_path, parse_path
from clusckpt.core.registry import in_32bit_view
from clusckpt.design.collisions.hosts import hosts_of_groups
from clusckpt.design.plans import physical_key
from clusckpt.design.repairs import NarrowedOwners
from clusckpt.design.repairs.changes import changed_cluster
from clusckpt.design.review.formats.summary import open_findings
from clusckpt.files.messages import escaped
from clusckpt.pages.powershell import quoted_for_powershell
from clusckpt_spec.formats.cluster import Cluster, Group, Platform
from clusckpt_spec.formats.review import Finding, NewName, Repair, ReviewDocument

Data = str | Sequence["Data"] | Mapping[str, "Data"]
"""A PowerShell string, array or hashtable."""


def plans(findings: Iterable[Finding], cluster: Cluster) -> Iterator[Mapping[str, Data]]:
    """Yield the script data for each group that a repair changes, in design order."""
    repairs = {
        finding.fingerprint: finding.repair for finding in findings if finding.repair is not None
    }
    members = {fold(resource.name): fold(resource.group) for resource in cluster.resources}
    affected: dict[str, dict[str, Repair]] = {}
    for fingerprint, repair in repairs.items():
        changed = {item.resource for item in repair.names} | {
            item.resource for item in repair.owners
        }
        for name in changed:
            affected.setdefault(members[fold(name)], {})[fingerprint] = repair
    owners = (
        NarrowedOwners(item.resource, item.group, item.before, item.after)
        for repair in repairs.values()
        for item in repair.owners
    )
    repaired = changed_cluster(cluster, narrowed=owners)
    for group in cluster.groups:
        if own := affected.get(fold(group.name)):
            yield _plan_of_group(group, own, cluster, repaired)


def _plan_of_group(
    group: Group, repairs: Mapping[str, Repair], before: Cluster, after: Cluster
) -> Mapping[str, Data]:
    members = [
        resource for resource in before.resources if fold(resource.group) == fold(group.name)
    ]
    names = {fold(resource.name) for resource in members}
    changes = [
        change
        for repair in repairs.values()
        for change in repair.names
        if fold(change.resource) in names
    ]
    owners = [change for repair in repairs.values() for change in repair.owners]
    keep = {fold(change.resource): change.after for change in owners}
    affected = {fold(change.resource) for change in changes} | keep.keys()
    nodes = hosts_of_groups(after)[fold(group.name)].at_least
    moves = names & keep.keys() and fold(group.owner or "") not in nodes
    unseen = {fold(resource.name) for resource in members if "view" in resource.not_known}
    data: dict[str, Data] = {
        "Group": group.name,
        "Node": group.owner or "",
        "Findings": ", ".join(repairs),
        "Resources": [
            {
                "Name": resource.name,
                "Owners": ()
                if "possible_owners" in resource.not_known
                else resource.possible_owners or (),
                "Keep": keep.get(fold(resource.name), ()),
                "Checkpoints": [
                    *(entry.key for entry in resource.registry_checkpoints),
                    *resource.crypto_checkpoints,
                ],
            }
            for resource in members
            if fold(resource.name) in affected
        ],
        "Changes": [
            _change(change, before.platform, unseen=fold(change.resource) in unseen)
            for change in changes
        ],
        "Nodes": [node for node in before.nodes if moves and fold(node) in nodes],
        "Apart": sorted({change.group for change in owners if moves} - {group.name}),
    }
    return data | {"Id": hashlib.sha256(json.dumps(data).encode()).hexdigest()[:12]}


def _change(change: NewName, platform: Platform, *, unseen: bool) -> Data:
    """Return the script data for one renamed checkpoint.

    `Listed` is the name in the cluster's checkpoint list. `From` and `To` are the old and new
    locations of the data. If the view is unknown, `Twin` is the location in the 32-bit view (A12).
    """
    registry = change.kind == "registry"
    now, then = (
        physical_key(given, change.view, platform) if registry else given
        for given in (change.before, change.after)
    )
    twin = ""
    if registry and unseen and change.view == "native":
        twin = join_path(in_32bit_view(parse_path(change.before)))
    return {
        "Resource": change.resource,
        "Kind": change.kind,
        "Listed": change.before,
        "From": now,
        "To": then,
        "Twin": "" if twin == change.before else twin,
    }


BYTE_ORDER_MARK: Final = "\ufeff"
"""Without it, Windows PowerShell uses the system code page, where a letter can become a quote."""

WIDTH: Final = 100
INDENT: Final = " " * 4

_TEMPLATE: Final = "repair.ps1"


def powershell(review: ReviewDocument, cluster: Cluster) -> str:
    """Return a script that carries out the repairs of all unaccepted findings.

    Args:
        review: the review.
        cluster: its design.
    """
    head = resources.files("clusckpt.design.review.formats").joinpath("templates", _TEMPLATE)
    lines = "\n".join(_lines(review, cluster))
    return f"{BYTE_ORDER_MARK}{head.read_text(encoding='utf-8')}\n{lines}\n"


def _lines(review: ReviewDocument, cluster: Cluster) -> Iterator[str]:
    yield f"# Design: {escaped(review.cluster)}"
    findings = open_findings(review)
    for finding in findings:
        yield from _finding(finding)
    planned = list(plans(findings, cluster))
    if not findings:
        yield "# There is nothing to repair."
    if planned:
        yield from ("", "$Plans = @(")
        for plan in planned:
            yield from (f"{INDENT}{line}" for line in _plan(plan))
        yield from (")", "", "Invoke-Repair $Plans")


def _finding(finding: Finding) -> Iterator[str]:
    """Yield comments that describe a finding and its impact, or the alternatives to a repair."""
    names = ", ".join(map(escaped, finding.resources))
    yield from ("#", f"# {finding.fingerprint}: {names} share {escaped(finding.roots[0])}")
    repair = finding.repair
    if repair is None:
        yield from _comment(
            "No repair is needed: their possible owners keep them on different nodes."
        )
    elif repair.refusal:
        yield from _comment(f"This script does not repair it: {repair.refusal}.", *repair.choices)
    else:
        yield from _comment(*repair.costs)


def _plan(data: Mapping[str, Data]) -> Iterator[str]:
    """Yield the data for a group, or a request for manual repair if a name is unsafe."""
    if all(map(_is_safe, _texts(data))):
        yield from _literal(data).split("\n")
    else:
        group = escaped(str(data["Group"]))
        yield (
            f"# Repair {group} manually: a name contains an unprintable character or a double "
            "quote."
        )


def _comment(*sentences: str) -> Iterator[str]:
    for sentence in sentences:
        lines = wrap(escaped(sentence), WIDTH - 4, break_long_words=False, break_on_hyphens=False)
        yield from (f"{'#   ' if index else '# - '}{line}" for index, line in enumerate(lines))


def _texts(data: Data) -> Iterator[str]:
    if isinstance(data, str):
        yield data
    else:
        for item in data.values() if isinstance(data, Mapping) else data:
            yield from _texts(item)


def _is_safe(text: str) -> bool:
    """Return whether text is printable and can be passed to reg.exe, which drops double quotes."""
    return text.isprintable() and '"' not in text


def _literal(data: Data) -> str:
    """Format data as a PowerShell literal, on one line if it fits, or else one item per line."""
    if isinstance(data, str):
        return quoted_for_powershell(data)
    if isinstance(data, Mapping):
        opening, separator, parts = "@{", "; ", [f"{k} = {_literal(v)}" for k, v in data.items()]
    else:
        opening, separator, parts = "@(", ", ", [_literal(item) for item in data]
    closing = "}" if isinstance(data, Mapping) else ")"
    line = separator.join(parts)
    if len(line) <= WIDTH and "\n" not in line:
        return f"{opening}{line}{closing}"
    inner = "\n".join(parts).replace("\n", f"\n{INDENT}")
    return f"{opening}\n{INDENT}{inner}\n{closing}"
