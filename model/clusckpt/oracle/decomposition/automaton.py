"""The automaton: what lines do to the states of one part, worked out once and remembered.

On a typical trace the same sets of states come back again and again, and so do the lines, if not
what registry trees hold. So a set has numbers for trees, and beside it stands what each number may
be at the moment. A number that may be several trees stands for as many states: for every copy that
may be stored, say, of all that a key has held since somebody looked.

Where many trees stand in many states, the same set hardly comes back. There the trees stay.
"""

from collections.abc import Collection, Container, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import islice, product
from typing import Final

from msgspec import Struct

from clusckpt.core.names import FoldedPath, fold_path
from clusckpt.core.registry import EMPTY_KEY, RegistryKey
from clusckpt.core.rules import Rulebook
from clusckpt.core.rules.restore import replaced
from clusckpt.files.line_contents import Content, as_written, numbered_line, with_contents
from clusckpt.oracle.candidates import (
    LARGEST_SET,
    NO_PROVENANCE,
    Candidate,
    Provenance,
    TooManyCandidates,
)
from clusckpt.oracle.decomposition.access import Access, Look, Place
from clusckpt.oracle.decomposition.factors import later
from clusckpt.oracle.decomposition.held import Held, Truncated, complete, united, with_tree
from clusckpt.oracle.decomposition.layout import Stop
from clusckpt.oracle.decomposition.numbering import Numbering, as_tree, number_in
from clusckpt.oracle.line import followed
from clusckpt.oracle.observation import Sight
from clusckpt.oracle.search_mode import MOST_LIKELY, SearchMode, reached
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import TraceLine

MOST_REMEMBERED: Final = 20_000
"""So many candidates and lines are remembered; then all is forgotten, and learnt again."""

MOST_NUMBERED: Final = 100
"""In parts with more trees, times states, these have no numbers."""


class Spot(Struct, frozen=True, cache_hash=True):
    """Where a path ends in a state: at the number of a tree, or without one, at some depth."""

    number: int | None
    depth: int


class CreatesAbove(Exception):
    """A line may create keys over checkpoint roots, which belong to no part."""


@dataclass(eq=False, slots=True)
class PartSet:
    """The candidates of one part, with numbers for trees, and the sets to which lines lead.

    `after` knows a line by all of it that does not depend on trees, and by what it does to them or
    which of them fit it. `apart` has the set in which some trees of a number have another one.
    `written` and `seen` are the spots of places before an event, and after it.
    """

    candidates: tuple[Candidate, ...]
    after: "dict[object, Edge]" = field(default_factory=dict)
    apart: "dict[int, Edge]" = field(default_factory=dict)
    written: dict[Place, tuple[Spot, ...]] = field(default_factory=dict)
    seen: dict[Place, tuple[Spot, ...]] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class Edge:
    """A set that follows on another one; for each of its numbers those whose trees it may be.

    Trees that are new have numbers after those of the set before.
    """

    after: PartSet
    numbers: tuple[tuple[int, ...], ...]


class Known(Struct, frozen=True):
    """What is known of one part: its set, and what each number may be; None without numbers."""

    set: PartSet
    held: tuple[Held, ...] | None

    @property
    def is_truncated(self) -> bool:
        """Whether some of the states that are possible are forgotten."""
        return any(isinstance(trees, Truncated) for trees in self.held or ())

    def sample(self, most: int = LARGEST_SET) -> "Known":
        """Some of the states: where trees are forgotten, so many of the latest count as all."""
        held = self.held and tuple(
            dict.fromkeys(list(trees)[-most:]) if isinstance(trees, Truncated) else trees
            for trees in self.held
        )
        return Known(self.set, held)


class Automaton:
    """The sets that are known; the same candidates are always the same set."""

    def __init__(
        self,
        rules: Rulebook,
        mode: SearchMode = SearchMode.EVERY,
        parents: Container[FoldedPath | None] = (),
    ) -> None:
        """Know nothing yet; `remembered` counts the candidates and lines that are known.

        `parents` are the keys over checkpoint roots.
        """
        self._rules, self._mode = rules, mode
        self._numbering = Numbering(parents)
        # Where a restore mixes what it finds with the copy, it matters what trees hold.
        self._copies_whole = rules.replacement is replaced and not rules.leaves_keys_out
        self._known: dict[frozenset[object], PartSet] = {}
        self.remembered = 0

    @property
    def is_full(self) -> bool:
        """Whether it is time to forget."""
        return self.remembered > MOST_REMEMBERED

    def forget(self) -> None:
        """Know nothing any more; sets that were handed out must be asked for again."""
        self._known.clear()
        self.remembered = 0

    def known(self, candidates: Iterable[Candidate]) -> Known:
        """What these candidates of a part are."""
        there = tuple(candidates)
        trees: dict[RegistryKey, int] = {}
        found = self._numbering.numbered(there, trees)
        if len(trees) * len(there) > MOST_NUMBERED or not self._copies_whole:
            return Known(self.set_of(there), None)
        return Known(self.set_of(found), tuple({one: None} for one in trees))

    def set_of(self, candidates: tuple[Candidate, ...]) -> PartSet:
        """The set of these candidates of a part."""
        key = frozenset((one.state, one.provenance) for one in candidates)
        known = self._known.get(key)
        if known is None:
            known = self._known[key] = PartSet(candidates)
            self.remembered += len(candidates)
        return known

    def candidates(self, known: Known) -> list[Candidate]:
        """The candidates with their trees, or a few of them.

        Raises:
            TooManyCandidates: if every one is wanted, and there are more than are followed.
        """
        if known.held is None:
            return list(known.set.candidates)
        most = MOST_LIKELY if self._mode is SearchMode.LIKELY else LARGEST_SET + 1
        found = list(islice(self._with_trees(known.set, known.held), most))
        if len(found) > LARGEST_SET:
            raise TooManyCandidates
        return found

    def _with_trees(self, known: PartSet, every: Sequence[Held]) -> Iterator[Candidate]:
        for one in known.candidates:
            numbers = sorted(self._numbering.numbers_in(one))
            for trees in product(*(reversed(complete(every[number])) for number in numbers)):
                yield from self._numbering.holding([one], dict(zip(numbers, trees, strict=True)))

    def after(self, before: Known, access: Access, line: TraceLine) -> Known | None:
        """What is known of a part after a line; None if the line fits none of its candidates.

        Args:
            before: what is known of the part before the line.
            access: what the part has to do with the line.
            line: the line.

        Raises:
            CreatesAbove: if the line may create keys that belong to no part.
            TooManyCandidates: if more states remain possible than are followed.
            TooManyOrders: if more ends of an online are possible than are followed.
        """
        spots = self._written(before.set, access)
        if before.held is None:
            return self._after_as_written(before.set, access.stop, line)
        held = before.held
        key: tuple[object, ...] = (access.key,)
        for spot in spots:
            made = _made(held, spot, access, line.event)
            if made is None:
                return self.after(self.known(self.candidates(before)), access, line)
            tree, missing = made
            held, at = with_tree(tree, held)
            if tree is not None and len(held[at]) > 1:
                return self.after(self._told_apart(before, at, [tree]), access, line)
            key += spot, at, missing
        there = before.set.after.get(key)
        if there is None:
            found = self._learnt(before, held, access, line)
            if not isinstance(found, Edge):
                return found
            there = before.set.after[key] = found
            self.remembered += 1
        after: Known | None = Known(there.after, self._held_after(held, there))
        contents = numbered_line(line).contents
        for look in access.looks:
            after = after and self._after_look(after, look, contents)
        return after

    def _written(self, before: PartSet, access: Access) -> Sequence[Spot]:
        """Where the key that a line may change is when its event happens.

        Raises:
            CreatesAbove: if keys may be created that belong to no part.
        """
        place = access.written
        if place is None:
            return ()
        if place not in before.written:
            every = reached(before.candidates, self._rules, self._mode)
            spots = _spots(every, place)
            if any(spot.depth < access.shared for spot in spots):
                raise CreatesAbove
            before.written[place] = spots
        return before.written[place]

    def _after_look(self, before: Known, look: Look, contents: Sequence[Content]) -> Known | None:
        """The same without the candidates that do not have what was seen at a place."""
        there, held, place = before.set, before.held or (), look.place
        if place not in there.seen:
            there.seen[place] = _spots(there.candidates, place)
        unfitting: tuple[Spot, ...] = ()
        for spot in there.seen[place]:
            trees = _trees(held, spot)
            fit = look.fitting(trees, spot.depth, contents)
            if not fit:
                unfitting += (spot,)
            elif spot.number is not None and len(fit) < len(trees):
                apart = self._told_apart(before, spot.number, fit)
                return self._after_look(apart, look, contents)
        if not unfitting:
            return before
        key = place, unfitting
        if key not in there.after:
            left = [one for one in there.candidates if _spot(one, place) not in unfitting]
            if not left:
                return None
            there.after[key] = self._edge(left)
            self.remembered += 1
        found = there.after[key]
        return Known(found.after, self._held_after(held, found))

    def _after_as_written(self, before: PartSet, stop: Stop, line: TraceLine) -> Known | None:
        """The same for a part without numbers; it gets some again when fewer states remain."""
        told = numbered_line(line)
        key = told.key, told.contents
        there = before.after.get(key)
        if there is None:
            own = with_contents(
                stop.line,
                lambda one: as_written(told.contents[one]) if isinstance(one, int) else one,
            )
            found = self._followed(before.candidates, own, has_event=stop.has_event)
            if found is None:
                return None
            there = before.after[key] = Edge(self.set_of(tuple(found)), ())
            self.remembered += 1
        if len(there.after.candidates) < len(before.candidates):
            return self.known(there.after.candidates)
        return Known(there.after, None)

    def _told_apart(self, before: Known, at: int, trees: Iterable[RegistryKey]) -> Known:
        """The same, with a number of its own for some of the trees that a number may be."""
        assert before.held is not None  # noqa: S101
        there, every = before.set, before.held
        if at not in there.apart:
            numbering = self._numbering
            having = [one for one in there.candidates if at in numbering.numbers_in(one)]
            others = numbering.holding(having, {at: as_tree(len(every))})
            there.apart[at] = self._edge([*there.candidates, *others], merge=False)
        own = dict.fromkeys(trees)
        rest = {one: None for one in complete(every[at]) if one not in own}
        held = (*every[:at], rest, *every[at + 1 :], own)
        found = there.apart[at]
        return Known(found.after, self._held_after(held, found))

    def _held_after(self, held: Sequence[Held], there: Edge) -> tuple[Held, ...]:
        """What the numbers of a set may be, given what those of the set before it were."""
        return tuple(
            [
                held[one[0]] if len(one) == 1 else united(held, one, self._mode)
                for one in there.numbers
            ]
        )

    def _learnt(
        self, before: Known, held: Sequence[Held], access: Access, line: TraceLine
    ) -> Edge | Known | None:
        """Where a line leads, whatever it shows of trees, with the latest tree for each number.

        If a tree comes about that is none of these, the answer holds for this line alone.
        """
        latest = {number: next(reversed(trees)) for number, trees in enumerate(held)}
        own = TraceLine(line.number, line.event, line.returned, access.observed)
        there = self._numbering.holding(before.set.candidates, latest)
        found = self._followed(there, own, has_event=access.stop.has_event)
        if found is None:
            return None
        numbers = {tree: number for number, tree in latest.items()}
        after = self._numbering.numbered(found, numbers)
        if len(numbers) == len(held):
            return self._edge(after)
        whole = self.set_of(tuple(self.candidates(before)))
        anew = self._after_as_written(whole, access.stop, line)
        return None if anew is None else self.known(anew.set.candidates)

    def _edge(self, candidates: Sequence[Candidate], *, merge: bool = True) -> Edge:
        """The set of some candidates; if asked for, with one number for all that are alike."""
        numbering = self._numbering
        alike = numbering.interchangeable(candidates) if merge else ()
        first = {numbers[0]: tuple(numbers) for numbers in alike}
        others = {number for numbers in first.values() for number in numbers[1:]}
        left = (one for one in candidates if others.isdisjoint(numbering.numbers_in(one)))
        trees: dict[RegistryKey, int] = {}
        after = numbering.numbered(left, trees)
        numbers = (number_in(one) for one in trees)
        return Edge(
            self.set_of(after), tuple(first.get(one, (one,)) for one in numbers if one is not None)
        )

    def _followed(
        self, before: Iterable[Candidate], line: TraceLine, *, has_event: bool
    ) -> list[Candidate] | None:
        """The candidates after a line, with their history; None if the line fits none."""
        candidates = list(before)
        if has_event:
            found, violation = followed(candidates, line, self._rules, self._mode)
            if violation is not None:
                return None
        else:
            sight = Sight(line, self._rules.reading)
            every = reached(candidates, self._rules, self._mode)
            found = [one for one in every if not any(sight.mismatches(one))]
        return [Candidate(one.state, self._history(one.provenance)) for one in found] or None

    def _history(self, provenance: Provenance) -> Provenance:
        """Which rules put a state there: told of a violation, which likely states never show."""
        return NO_PROVENANCE if self._mode is SearchMode.LIKELY else later(provenance)


def _spot(candidate: Candidate, place: Place) -> Spot | None:
    """Where the path of a place ends in a candidate; None if it has no such copy."""
    tree = place.tree(candidate.state)
    if tree is None:
        return None
    depth = 0
    for name in fold_path(place.path):
        if name not in tree.subkeys:
            break
        tree, depth = tree.subkeys[name][1], depth + 1
    return Spot(number_in(tree), depth)


def _spots(candidates: Iterable[Candidate], place: Place) -> tuple[Spot, ...]:
    return tuple({spot: None for one in candidates if (spot := _spot(one, place))})


def _trees(held: Sequence[Held], spot: Spot) -> Collection[RegistryKey]:
    """What may be at a spot; a key without a number holds nothing."""
    return (EMPTY_KEY,) if spot.number is None else complete(held[spot.number])


def _made(
    held: Sequence[Held], spot: Spot, access: Access, event: AnyEvent
) -> tuple[RegistryKey | None, int] | None:
    """What an event makes of the tree at a spot, and how many keys; None if that is not certain."""
    if spot.depth < access.depth:
        return access.made(None, event)
    made: tuple[RegistryKey | None, int] | None = None
    for tree in _trees(held, spot):
        other, made = made, access.made(tree, event)
        if other is not None and other != made:
            return None
    return made
