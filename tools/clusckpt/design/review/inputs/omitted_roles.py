"""Find the roles in the cluster's output that a design omits, or has without a resource.

If the design has only the name of a role, the review can pass, and its assumptions name the role.
An undamaged table of owners lists every resource if its prompt shows `Get-ClusterResource |
Get-ClusterOwnerNode` without a name or a filter.
"""

from collections.abc import Callable, Collection, Iterator

from clusckpt.design.review.inputs.sources import is_output
from clusckpt.importers.checkpoint_list import could_show
from clusckpt.importers.core_groups import CORE_GROUP_NAMES, is_core_group_name
from clusckpt.importers.facts import ALL_KINDS, NO_KINDS, Facts
from clusckpt.importers.pasted_text import ELLIPSES
from clusckpt_model.names import fold
from clusckpt_spec.formats.cluster import UNKNOWN_GROUP


def omitted_roles(files: Collection[Facts], name_of: Callable[[str], str]) -> tuple[str, ...]:
    """Return the roles that the output shows and the design lacks, if they can hide a collision.

    If `Get-ClusterGroup` shows Mail, Fax and Cluster Group, and the design has only Mail, the
    result is Fax. With the output of `Get-ClusterCheckpoint` too, it is empty.

    Args:
        files: the facts of all files.
        name_of: returns the name of a group, given its name or its GUID.
    """
    designs = [facts for facts in files if facts.is_design]
    outputs = [facts for facts in files if is_output(facts)]
    claims_all = any(facts.every_resource for facts in designs)
    if not (claims_all and outputs) or shows_all_checkpoints(outputs):
        return ()
    known = {fold(name) for facts in designs for name in _groups(facts)}
    known |= {fold(group.name) for facts in outputs for group in facts.groups if group.is_core}
    shown = {fold(name): name for facts in outputs for name in map(name_of, _groups(facts))}
    return tuple(name for name in shown.values() if not _is_accounted_for(name, known))


def empty_roles(files: Collection[Facts]) -> list[str]:
    """Return the roles of the output that the design names, but gives no resource."""
    designs = [facts for facts in files if facts.is_design]
    outputs = [facts for facts in files if is_output(facts)]
    empty = {fold(group.name): group.name for facts in designs for group in facts.groups}
    for resource in (*facts.resources for facts in designs):
        empty.pop(fold(resource.group or ""), None)
    core = {fold(group.name) for facts in outputs for group in facts.groups if group.is_core}
    shown = {fold(name) for facts in outputs for name in _groups(facts)}
    cut = [name for name in shown if name.endswith(ELLIPSES)]
    roles = (name for name in empty.values() if not _is_accounted_for(name, core))
    return [
        role
        for role in roles
        if fold(role) in shown or any(could_show([name], [role]) for name in cut)
    ]


def shows_all_checkpoints(outputs: Collection[Facts]) -> bool:
    """Return whether a resource that the output does not name can have no checkpoint."""
    of_all = (facts.whole for facts in outputs if facts.is_unfiltered or facts.every_resource)
    return NO_KINDS.union(*of_all) == ALL_KINDS


def _groups(facts: Facts) -> Iterator[str]:
    """Yield each group that a file names: in a row, in a command, or in a damaged row."""
    yield from (group.name or group.id for group in facts.groups)
    yield from (resource.group for resource in facts.resources if resource.group)
    yield from facts.queried_groups
    rows = (part.row for part in facts.unread if part.row)
    yield from (row.name for row in rows if row.shows == "owner" and row.name)


def _is_accounted_for(name: str, known: Collection[str]) -> bool:
    if name.endswith(tuple(ELLIPSES)):
        return any(could_show([name], [full]) for full in (*known, *CORE_GROUP_NAMES))
    return fold(name) in known or is_core_group_name(name) or name.startswith(UNKNOWN_GROUP)
