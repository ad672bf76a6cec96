"""Which rules last changed the data of a cell, so that a violation can name one."""

from collections import defaultdict
from typing import Final

from msgspec import Struct

from clusckpt.core.names import fold
from clusckpt.core.rules import Change, Part
from clusckpt.core.state import ClusterState
from clusckpt.oracle.candidates import NO_PROVENANCE, Candidate
from clusckpt_spec.register.record import RuleID

DATA: Final = (Part.REGISTRY, Part.CONTAINER, Part.COPY)
"""The parts of a state that belong to cells."""

MAX_REGISTRY_CHANGES: Final = 256
"""Older changes are forgotten. That can affect which rule is named, never the verdict."""

_PER_PLACE: Final = 2


class History(Struct, frozen=True, cache_hash=True):
    """Changes in order. It has no clock, unlike `Provenance`, so equal histories recur."""

    changes: tuple[Change, ...] = ()


NO_HISTORY: Final = History()
LINE_START: Final = History((Change(Part.LOG, fold(""), RuleID.CAPTURE_ONLINE),))
"""A marker that separates the changes of the current line from older ones."""


def extended(history: History, more: History) -> History:
    """Append changes, and keep the last two for each place."""
    counts: dict[object, int] = defaultdict(int)
    kept: list[Change] = []
    for change in reversed(history.changes + more.changes):
        place = change.part, change.subject, change.where
        counts[place] += 1
        is_old = change.part is Part.REGISTRY and len(kept) >= MAX_REGISTRY_CHANGES
        if counts[place] <= _PER_PLACE and not is_old:
            kept.append(change)
    return History(tuple(reversed(kept)))


def with_history(control: Candidate, state: ClusterState, history: History) -> Candidate:
    """Return the candidate that is compared with an observation of one cell."""
    provenance = NO_PROVENANCE.after(history.changes)
    began = max((moment for moment, _, _ in provenance.rules(Part.LOG, fold(""))), default=0)
    return Candidate(state, provenance, control.outcome, began=began)
