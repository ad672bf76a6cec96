"""Accept PowerShell cmdlet names in the `call` field of a trace line.

A cmdlet that corresponds to exactly one event is an alias for it. For other cmdlets, and for words
such as "reboot", the error message suggests which events to write.
"""

import re
from collections.abc import Mapping
from typing import Final

from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent

_CMDLETS: Final[Mapping[str, type[AnyEvent]]] = frozendict(
    {
        "startclusterresource": events.OnlineClusterResource,
        "stopclusterresource": events.OfflineClusterResource,
        "testclusterresourcefailure": events.FailClusterResource,
        "addclusterresource": events.CreateClusterResource,
        "removeclusterresource": events.DeleteClusterResource,
        "moveclustergroup": events.MoveClusterGroup,
        "startclusternode": events.NodeJoin,
        "setitemproperty": events.RegSetValueEx,
        "newitemproperty": events.RegSetValueEx,
        "removeitemproperty": events.RegDeleteValue,
        "removeitem": events.RegDeleteTree,
    }
)

_CHECKPOINT_ADVICE: Final = (
    'use ClusterResourceControl with the "resource", the "code" '
    'CLUSCTL_RESOURCE_{}_REGISTRY_CHECKPOINT and the key as "input"'
)

_ALTERNATIVES: Final[Mapping[str, str]] = frozendict(
    {
        "startclustergroup": "use one OnlineClusterResource event for each resource in the group",
        "stopclustergroup": "use one OfflineClusterResource event for each resource in the group",
        "addclustercheckpoint": _CHECKPOINT_ADVICE.format("ADD"),
        "removeclustercheckpoint": _CHECKPOINT_ADVICE.format("DELETE"),
        "newitem": (
            "use RegCreateKeyEx; New-Item -Force deletes an existing key, so in that case put "
            "RegDeleteTree first"
        ),
    }
)

_NODE_STOP: Final = re.compile(
    r"reboot|shut.?down|(?:stop|restart|suspend|drain).*(?:node|computer|server)"
    r"|(?:node|computer|server).*(?:stop|restart|down|drain)",
    re.IGNORECASE,
)
"""Matches descriptions of a node that is shut down or restarted."""

_NODE_STOP_ADVICE: Final = (
    "for a clean shutdown, use MoveClusterGroup for each group that moved, or "
    "OfflineClusterResource for each resource that went offline, then NodeCrash, and NodeJoin if "
    "the node restarted; for an abrupt stop, use NodeCrash alone"
)


def event_of_cmdlet(call: str) -> type[AnyEvent] | None:
    """Return the event type for a cmdlet, ignoring case and hyphens; None if there is none.

    >>> event_of_cmdlet("Stop-ClusterResource").__name__
    'OfflineClusterResource'
    """
    return _CMDLETS.get(_normalize(call))


def suggest_events(call: str) -> str | None:
    """Return advice for a call that is not a single event; None if the call is not recognized.

    >>> suggest_events("Stop-ClusterGroup")
    'use one OfflineClusterResource event for each resource in the group'
    """
    return _ALTERNATIVES.get(_normalize(call)) or (
        _NODE_STOP_ADVICE if _NODE_STOP.search(call) else None
    )


def _normalize(call: str) -> str:
    return call.replace("-", "").lower()
