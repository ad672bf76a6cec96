"""Factors: the possible states of a cluster, and their history, as those of each of its parts.

Only the order of changes counts for blame, and only within one object. So moments are ranks here,
and two ways to the same state by the same rules are the same. Changes above checkpoint roots
concern several parts: they are kept beside, and cut the time into epochs.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from itertools import product
from math import prod
from operator import itemgetter
from typing import Final

from rpds import HashTrieMap

from clusckpt.core.names import Folded
from clusckpt.core.rules import Part
from clusckpt.core.rules.clause import Where
from clusckpt.oracle.candidates import LARGEST_SET, Candidate, Provenance, TooManyCandidates
from clusckpt.oracle.decomposition.layout import Layout
from clusckpt.oracle.decomposition.substates import joined_states, substate
from clusckpt.oracle.search_mode import SearchMode
from clusckpt_spec.register import RuleID

EPOCH: Final = 1 << 32
"""So many moments lie between two changes above checkpoint roots."""

_Key = tuple[Part, Folded, Where]
_Entries = tuple[tuple[int, RuleID], ...]
Shared = tuple[tuple[_Key, RuleID], ...]
"""The changes above checkpoint roots that still count, the earliest first."""


@dataclass(frozen=True, slots=True)
class History:
    """A provenance in parts: of each part that was asked for, and what they share."""

    parts: tuple[Provenance, ...]
    shared: Shared


def cut(provenance: Provenance, layout: Layout, parts: Sequence[int]) -> History:
    """The provenance of each of some parts, and what they share."""
    entries: dict[int | None, dict[_Key, _Entries]] = defaultdict(dict)
    for key, latest in provenance.latest.items():
        entries[layout.part_of_change(*key)][key] = latest
    above = (
        (moment, key, rule) for key, latest in entries[None].items() for moment, rule in latest
    )
    moments = sorted(above, key=itemgetter(0))
    clocks = [moment for moment, _, _ in moments]

    def epoch(moment: int) -> int:
        return bisect_right(clocks, moment)

    found = tuple(ranked(entries[part], epoch, len(clocks)) for part in parts)
    return History(found, tuple((key, rule) for _, key, rule in moments))


def later(provenance: Provenance) -> Provenance:
    """The provenance of a part with its moments as ranks again, ready for further changes.

    Which rule came before the last one counts only for what was restored (`rule_of_mismatch`).
    """
    latest = {
        key: rules if rules[-1][1] is RuleID.RESTORE_BEFORE_ONLINE else rules[-1:]
        for key, rules in provenance.latest.items()
    }
    return ranked(latest, lambda at: at // EPOCH, provenance.clock // EPOCH)


def ranked(latest: Mapping[_Key, _Entries], epoch: Callable[[int], int], last: int) -> Provenance:
    """A provenance in which the moments within each epoch of each object count from 1.

    Args:
        latest: the changes that count.
        epoch: the epoch in which a moment lies.
        last: the epoch in which further changes will lie.

    >>> name = Folded("A")
    >>> entries = ((7, RuleID.CAPTURE_ONLINE), (90, RuleID.IN_BACKUP))
    >>> found = ranked({(Part.COPY, name, None): entries}, lambda _: 0, 0)
    >>> [moment for moment, _, _ in found.rules(Part.COPY, name)]
    [1, 2]
    """
    moments: dict[_Key, set[int]] = defaultdict(set)
    for key, entries in latest.items():
        moments[_object(key, latest)].update(moment for moment, _ in entries)
    ranks = {which: _ranks(every, epoch) for which, every in moments.items()}
    renamed = {
        key: tuple((ranks[_object(key, latest)][moment], rule) for moment, rule in entries)
        for key, entries in latest.items()
    }
    return Provenance(HashTrieMap(renamed), last * EPOCH + EPOCH // 2)


def _object(key: _Key, latest: Mapping[_Key, _Entries]) -> _Key:
    """What changed, of which one change may hide another: each copy of a resource is apart."""
    part, subject, _ = key
    every = (part, subject, None)
    return key if part is Part.COPY and every not in latest else every


def _ranks(moments: set[int], epoch: Callable[[int], int]) -> dict[int, int]:
    found: dict[int, int] = {}
    counted: dict[int, int] = defaultdict(int)
    for moment in sorted(moments):
        at = epoch(moment)
        counted[at] += 1
        found[moment] = at * EPOCH + counted[at]
    return found


def joined_histories(parts: Sequence[Provenance], shared: Shared) -> Provenance:
    """The provenance of several parts as that of one cluster."""
    latest: dict[_Key, _Entries] = {}
    for number, (key, rule) in enumerate(shared, 1):
        latest[key] = (*latest.get(key, ()), (number * EPOCH, rule))
    for part in parts:
        latest.update(part.latest.items())
    return Provenance(HashTrieMap(latest), (len(shared) + 1) * EPOCH)


@dataclass(frozen=True, slots=True)
class Factors:
    """The candidates of each of some parts: any of one part can go with any of the others."""

    sets: tuple[tuple[Candidate, ...], ...]
    shared: Shared


def factored(
    candidates: Sequence[Candidate], layout: Layout, parts: Sequence[int]
) -> Factors | None:
    """The factors of some candidates; None if the parts depend on each other in them.

    Args:
        candidates: of the cluster, or of these parts of it.
        layout: the parts of the cluster.
        parts: the numbers of those to tell apart.
    """
    rows, shared = [], set()
    for one in candidates:
        history = cut(one.provenance, layout, parts)
        shared.add(history.shared)
        states = (substate(one.state, layout, part) for part in parts)
        rows.append(tuple(zip(states, history.parts, strict=True)))
    if len(shared) != 1:
        return None
    columns = [dict.fromkeys(column) for column in zip(*rows, strict=True)]
    if len(rows) > 1 and prod(map(len, columns)) != len(set(rows)):
        return None
    sets = tuple(tuple(Candidate(*element) for element in column) for column in columns)
    return Factors(sets, shared.pop())


def multiplied(
    sets: Sequence[Iterable[Candidate]], shared: Shared, mode: SearchMode = SearchMode.EVERY
) -> list[Candidate]:
    """Every combination of candidates of several parts, as candidates of one cluster.

    Where a few likely ones are enough, the first of each part go together, the second, and so on.

    Raises:
        TooManyCandidates: if there are more than are followed.
    """
    lists = [tuple(one) for one in sets]
    if mode is SearchMode.LIKELY:
        most = max(map(len, lists))
        return [
            _together([one[min(at, len(one) - 1)] for one in lists], shared) for at in range(most)
        ]
    if prod(map(len, lists)) > LARGEST_SET:
        raise TooManyCandidates
    return [_together(chosen, shared) for chosen in product(*lists)]


def _together(chosen: Sequence[Candidate], shared: Shared) -> Candidate:
    return Candidate(
        joined_states([one.state for one in chosen]),
        joined_histories([one.provenance for one in chosen], shared),
    )
