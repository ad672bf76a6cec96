"""Classify every event by what the linearizability search knows of it.

An event that the search does not model makes an interval *doubtful* for the roots that it touches.
The search then reports no violation that depends on that interval.
"""

from collections.abc import Iterator, Mapping, Sequence
from enum import Enum, auto
from math import inf
from typing import Final

from clusckpt.files.trace_line import has_succeeded
from clusckpt.oracle.common.calls import resource_of
from clusckpt.oracle.common.steps import Step, precedes
from clusckpt.oracle.ordering.accesses import RootAccesses, listed_root
from clusckpt.oracle.ordering.stays import Interval, Semantics, Stay, Stays
from clusckpt.oracle.ordering.timeline import Timeline
from clusckpt.oracle.preparation.history import History
from clusckpt.oracle.preparation.polls import group_of
from clusckpt_model.names import Folded, fold, lies_under, overlap
from clusckpt_model.registry import key_path
from clusckpt_spec.api.control_codes import control_code
from clusckpt_spec.formats import events


class Treatment(Enum):
    """How the search accounts for an event."""

    MODELLED = auto()
    """It becomes operations, or bounds the times of a restore or a capture."""
    HARMLESS = auto()
    """It allows no registry contents that would be impossible without it."""
    BLOCKS = auto()
    """A restore on its node may fail."""
    QUORUM = auto()
    """Captures may fail."""
    LIST = auto()
    """It changes a checkpoint list. It is modelled if its root and its result are known."""
    LIFECYCLE = auto()
    """It starts, stops or moves resources in a way that is not followed."""


TREATMENTS: Final[Mapping[type[events.Event], Treatment]] = {
    getattr(events, name): treatment
    for treatment, names in {
        Treatment.MODELLED: """
            RegCreateKeyEx RegSetValueEx RegDeleteValue RegDeleteTree Observe Started Stopped Died
            OnlineClusterResource OfflineClusterResource FailClusterResource MoveClusterGroup
            NodeCrash CaptureDelayPasses BackupClusterDatabase RestoreClusterDatabase
            LoseStoredCopy RecreateCheckpoints""",
        Treatment.HARMLESS: """
            CryptGenKey RegCloseKey NodeJoin CreateClusterResource DropStoredCopies""",
        Treatment.BLOCKS: "RegOpenKeyEx RegSetKeySecurity CryptSetProvParam",
        Treatment.QUORUM: "QuorumChange",
        Treatment.LIST: "ClusterResourceControl DeleteClusterResource",
        Treatment.LIFECYCLE: """
            BringOnline TakeOffline DllOnline DllOffline DllTerminate RestoreCheckpoint
            CaptureCheckpoint TakeSnapshot StoreSnapshot FailoverClusterGroup
            FailbackClusterGroup""",
    }.items()
    for name in names.split()
}


def doubtful_intervals(
    history: History, timeline: Timeline, hosting: Mapping[Folded, Stays], semantics: Semantics
) -> Iterator[Interval]:
    """Yield the intervals in which events may affect a root in ways that the search ignores."""
    steps, root = history.other_steps, timeline.root
    stays = [stay for own in hosting.values() for stay in own.stays]
    groups = {history.groups[name] for name in hosting}
    # In the ordinary run, a restore fails only if a line says so.
    can_fail = not semantics.is_prompt or any(s.observed and s.observed.logged for s in steps)
    for position, step in enumerate(steps):
        match TREATMENTS[type(step.event)] if has_succeeded(step) and not step.node else None:
            case Treatment.BLOCKS if can_fail:
                yield from _blocked(steps[position:], root, stays, semantics)
            case Treatment.QUORUM if step.event != events.QuorumChange("online"):
                end = _time_of(events.QuorumChange("online"), steps[position:])
                is_logged = all(own.is_logged for own in hosting.values())
                is_full = step.event == events.QuorumChange("full")
                end = end if is_full or is_logged else inf
                yield step.begin, max([end, *_next_changes(end, timeline, hosting)])
            case Treatment.LIST if _is_unclear(step, root, history, semantics):
                yield step.begin, inf
            case Treatment.LIFECYCLE if group_of(step.event, history.groups) in groups:
                is_step = hasattr(step.event, "resource")
                earlier = (s.first.begin for s in stays if s.first.begin <= step.begin)
                begin = max(earlier, default=step.begin)
                yield _to_end_of_stays(begin, step.end if is_step else inf, stays)


def _time_of(event: events.Event, steps: Sequence[Step]) -> float:
    """Return the time by which an event has certainly followed the first of some steps."""
    found = (s for s in steps if s.event == event and precedes(steps[0], s) and not s.is_unknown)
    return next((step.late for step in found), inf)


def _to_end_of_stays(begin: float, end: float, stays: Sequence[Stay]) -> Interval:
    return begin, max([end, *(stay.interval[1] for stay in stays if stay.first.begin <= end)])


def _next_changes(
    time: float, timeline: Timeline, hosting: Mapping[Folded, Stays]
) -> Iterator[float]:
    """Yield when each checkpoint next needs a capture, or else the end of its stay.

    A capture copies the whole tree, so it makes up for those that failed before `time`.
    """
    root = timeline.root
    for checkpoint in root.checkpoints:
        for stay in hosting[checkpoint.resource].stays:
            begin, end = stay.interval
            if not begin <= time < end:
                continue
            changes = (
                access.step.late
                for access in timeline.overlapping(stay.node, (time,), (end,))
                if lies_under(checkpoint.path, access.writes or ())
                if access.step.begin - access.step.margin > time
                if root.is_change(access) and not access.action.is_optional
                if stay.restored and precedes(stay.restored, access.step)
                if not stay.stop or precedes(access.step, stay.stop)
            )
            yield next(changes, end)


def _blocked(
    steps: Sequence[Step], root: RootAccesses, stays: Sequence[Stay], semantics: Semantics
) -> Iterator[Interval]:
    """Yield the stays that begin while the first of some steps blocks a key."""
    step, rules = steps[0], semantics.rules
    if getattr(step.event, "writable", False):
        return
    if not rules.survives_failures or rules.reading.restores_all_or_nothing:
        yield step.begin, inf  # One failure affects the other roots too.
    if not isinstance(event := step.event, events.RegOpenKeyEx | events.RegSetKeySecurity):
        return
    if overlap(root.root, key_path(event.key, event.view, root.platform)):
        release: events.Event = events.RegCloseKey(event.node, event.key, event.view)
        if isinstance(event, events.RegSetKeySecurity):
            release = events.RegSetKeySecurity(
                event.node, event.key, writable=True, view=event.view
            )
        end = _time_of(release, steps)
        for stay in stays:
            is_restored = stay.restored and precedes(stay.restored, step)
            if stay.node == fold(event.node) and not is_restored and stay.first.begin <= end:
                yield stay.interval


def _is_unclear(step: Step, root: RootAccesses, history: History, semantics: Semantics) -> bool:
    """Return whether a change to a checkpoint list may affect a root, and is not modelled."""
    event, name = step.event, resource_of(step.event)
    if not isinstance(event, events.ClusterResourceControl):
        return name in root.resources
    code = control_code(event.code)
    if not code.needs_all_access or "CRYPTO" in code.name:
        return not semantics.rules.survives_failures and code.needs_all_access
    path = listed_root(event, root.platform)
    return path is None or (overlap(root.root, path) and name not in history.start.resources)
