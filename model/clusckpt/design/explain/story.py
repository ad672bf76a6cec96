"""The run of the reference model that explains what was told, step by step in plain words."""

from collections.abc import Iterator, Mapping
from itertools import groupby
from typing import Final

from clusckpt.design.explain.told import Names
from clusckpt.design.explain.worlds import GUESTS, HERE, RIGHT, THERE, WRONG, Ending, Moment
from clusckpt_spec.formats import events

_BESIDE: Final[Mapping[type, str]] = {
    events.RegDeleteTree: "The key is deleted, to be made anew.",
    events.NodeCrash: "The node fails.",
    events.DeleteClusterResource: "The resource is deleted, and its list of keys with it.",
    events.CreateClusterResource: "It is created again, with an empty list.",
    events.BackupClusterDatabase: "The cluster is backed up, with the saved copy.",
    events.RestoreClusterDatabase: "The backup is restored, and with it the saved copy of then.",
    events.LoseStoredCopy: "The file with the saved copy is lost.",
}
"""What leaves the setting on the nodes as it is, or is followed by a write."""


def story(ending: Ending, names: Names) -> tuple[str, ...]:
    """What happened in a run, and what the node and the saved copy held after each step."""
    first, second = names.changed_on, names.other
    if ending.world.elsewhere:
        first, second = second, first
    nodes = {HERE: first or "the first node", THERE: second or "the other node"}
    return tuple(one for one, _ in groupby(_sentences(ending.moments, nodes)))


def _sentences(moments: tuple[Moment, ...], nodes: Mapping[str, str]) -> Iterator[str]:
    values: dict[str | None, str] = {
        None: "no such value",
        RIGHT: "the good value",
        WRONG: "the unwanted value",
    }
    for node, name in nodes.items():
        values[f"{RIGHT} on {node}"] = f"the value for {name}"
    for one in moments:
        owner, has = nodes[one.owner], values[one.value]
        match one.event:
            case events.RegSetValueEx(node=node, value=value):
                where = "there" if node == one.owner else f"on {owner}"
                state = f"runs {where}" if one.running else "is stopped"
                kept = "saves it" if one.saved == value else "has not saved it"
                yield (
                    f"On {nodes[node]} the setting gets {values[str(value)]}, while the service "
                    f"{state}. The cluster {kept}."
                )
            case events.MoveClusterGroup(group=group) if group == GUESTS:
                yield f"The other service comes to {owner}, which now has {has}."
            case events.OnlineClusterResource() | events.MoveClusterGroup() if one.running:
                yield f"The cluster starts the service on {owner}, which now has {has}."
            case event if type(event) in _BESIDE:
                yield _BESIDE[type(event)]
