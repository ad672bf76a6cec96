"""Following in parts: the verdicts of `Follower`, in far less time where parts are apart.

Of a log that shows little many states remain possible, and those of several parts would multiply.
So every line is followed in its own part, and what is missing is assumed there. The first line that
may concern several parts puts the cluster together, and it stays so.
"""

from collections import defaultdict
from typing import Final

from msgspec.structs import replace

from clusckpt.core.names import fold
from clusckpt.core.rules import Rulebook
from clusckpt.core.start import initial_state
from clusckpt.oracle.candidates import NO_PROVENANCE, Candidate, TooManyCandidates
from clusckpt.oracle.clock_skew import Window
from clusckpt.oracle.decomposition.decomposition import Decomposition, decomposed
from clusckpt.oracle.decomposition.factors import multiplied
from clusckpt.oracle.decomposition.layout import Layout, layout_of, routed
from clusckpt.oracle.decomposition.substates import substate
from clusckpt.oracle.replay import LOST, Follower, too_many
from clusckpt.oracle.search_mode import SearchMode
from clusckpt.oracle.verdict import Report, VerdictKind, Violation
from clusckpt_spec.formats.cluster import Platform
from clusckpt_spec.formats.trace import Header, TraceLine

MOST_DECOMPOSED: Final = 256
"""Of more candidates of the whole cluster it is not asked whether they can be told apart."""


class PartwiseFollower(Follower):
    """A trace followed line by line under one reading, in parts where that is exact.

    Where `Follower` is undecided because the states of parts multiply, this one may decide. A
    trace that lacks lines, or whose lines are in no known order, is followed as a whole.

    If a few likely states are asked for, every one is followed for as long as they are few. So a
    rule that is broken until then is known to be, and the trace need not be followed again.

    >>> from clusckpt.core.rules import MSCS_PAGE_RULES
    >>> from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
    >>> from clusckpt_spec.formats.events import OnlineClusterResource
    >>> from clusckpt_spec.formats.trace import TRACE_FORMAT
    >>> cluster = Cluster(CLUSTER_FORMAT, ("N1",), (Group("G"),), (Resource("A", group="G"),))
    >>> follower = PartwiseFollower(Header(TRACE_FORMAT, cluster), MSCS_PAGE_RULES)
    >>> follower.follow(TraceLine(2, OnlineClusterResource("A"), "ERROR_SUCCESS"))
    >>> follower.report().kind.value
    'conforms'
    """

    def __init__(
        self,
        header: Header,
        rules: Rulebook,
        *,
        goes_on: bool = False,
        mode: SearchMode = SearchMode.EVERY,
    ) -> None:
        """Begin with the cluster of the header."""
        super().__init__(header, rules, goes_on=goes_on, mode=mode)
        self._is_decomposable = header.skew is None and not header.missing
        if mode is SearchMode.LIKELY and self._is_decomposable:
            self._mode = SearchMode.FEW
        self._earlier: Decomposition | None = None
        self._decomposition: Decomposition | None = None
        self._decompose()

    @property
    def is_decomposed(self) -> bool:
        """Whether parts are followed apart at the moment."""
        return self._decomposition is not None

    @property
    def breadth(self) -> int:
        """How many states are followed; in parts, of the one that has most."""
        return super().breadth if self._decomposition is None else self._decomposition.breadth

    def objection(self, line: TraceLine) -> Violation | None:
        """What a line would violate if it came next; it is not followed."""
        if self._decomposition is None:
            return super().objection(line)
        return self._decomposition.objection(line, self._looked_at)

    def follow(self, line: TraceLine) -> None:
        """Follow one more line, unless the report is fixed already."""
        if self._decomposition is None:
            super().follow(line)
            self._decompose_again()
        elif not self.has_ended:
            self._follow_in_parts(self._decomposition, line)

    def follow_window(self, window: Window) -> None:
        """Follow some more lines whose order is not known, in every order that is possible."""
        if len(window) == 1:
            self.follow(window[0])
        else:
            super().follow_window(window)

    def _follow_in_parts(self, decomposition: Decomposition, line: TraceLine) -> None:
        try:
            candidates, violation = decomposition.follow(line, self._looked_at)
        except LOST as reason:
            self._lose(reason, line)
            return
        self._looked_at = line.observed
        if violation is not None:
            self._violations.append(violation)
        if not decomposition.is_exact:
            self._decisive = too_many(line)
        self._explained += not self._violations
        if candidates is not None:
            self.candidates, self._decomposition = candidates, None
        if candidates is not None or violation is not None:
            self._decompose_again()

    def _lose(self, reason: Exception, line: TraceLine) -> None:
        """Where states are no longer few, likely ones are followed from there on."""
        if self._mode is not SearchMode.FEW:
            super()._lose(reason, line)
            return
        self._search(SearchMode.LIKELY)
        self.follow(line)

    def _search(self, mode: SearchMode) -> None:
        self._mode, self._earlier = mode, None
        if self._decomposition is not None:
            self._decomposition.search(mode)

    def _decompose_again(self) -> None:
        """Follow parts apart if they are not; after a violation, every state is needed."""
        if self._mode is SearchMode.FEW and self.has_violations:
            self._search(SearchMode.EVERY)
        if self._decomposition is None:
            self._decompose()

    def _decompose(self) -> None:
        """Follow parts apart from now on, if the candidates allow it."""
        self._decomposition = None
        few = len(self.candidates) <= MOST_DECOMPOSED
        if few and self._is_decomposable and not self.has_ended:
            self._decomposition = decomposed(
                self.candidates, self._rules, self._earlier, self._mode
            )
            self._earlier = self._decomposition or self._earlier


class SeparateFollower:
    """A trace that lacks lines, followed under one reading, each line in the part it concerns.

    >>> from clusckpt.core.rules import MSCS_PAGE_RULES
    >>> from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
    >>> from clusckpt_spec.formats.events import OnlineClusterResource
    >>> from clusckpt_spec.formats.trace import TRACE_FORMAT
    >>> cluster = Cluster(CLUSTER_FORMAT, ("N1",), (Group("G"),), (Resource("A", group="G"),))
    >>> header = Header(TRACE_FORMAT, cluster, missing=("registry",))
    >>> follower = SeparateFollower(header, MSCS_PAGE_RULES)
    >>> follower.follow_window((TraceLine(2, OnlineClusterResource("A"), "ERROR_SUCCESS"),))
    >>> follower.report().kind.value
    'conforms'
    """

    def __init__(self, header: Header, rules: Rulebook, *, goes_on: bool = False) -> None:
        """Begin with the cluster of the header."""
        nothing = replace(header.cluster, groups=(), resources=())
        self._empty = replace(header, cluster=nothing, registry={}, containers={})
        self._rules, self._goes_on = rules, goes_on
        self._state = initial_state(header)
        self._layout = layout_of(self._state)
        self._parts: dict[int, Follower] = {}
        self._whole: list[Follower] = []
        if self._layout is None:
            self._whole = [self._beginning([Candidate(self._state, NO_PROVENANCE)])]
        self._explained = 0
        self._decisive = ""

    @property
    def has_ended(self) -> bool:
        """Whether further lines make no difference: enough rules are broken, or undecided."""
        return bool(self._decisive) or any(one.has_ended for one in self._followers())

    def follow_window(self, window: Window) -> None:
        """Follow some more lines, whose order may not be known, each in its part."""
        if self.has_ended:
            return
        decomposed = None if self._layout is None else self._decomposed(window, self._layout)
        if decomposed is not None:
            for part, lines in decomposed.items():
                self._parts[part].follow_window(tuple(lines))
        elif self._layout is not None:
            self._join(window[0], self._layout)
        for whole in self._whole:
            whole.follow_window(window)
        broken = any(one.has_violations for one in self._followers())
        self._explained += 0 if broken or self._decisive else len(window)

    def report(self) -> Report:
        """The verdict on the lines so far."""
        reports = [one.report() for one in self._followers()]
        violations = [violation for report in reports for violation in report.violations]
        assumed = [assumption for report in reports for assumption in report.assumed]
        decisive = next((one.decisive for one in reports if one.decisive), self._decisive)
        kind = VerdictKind.UNDECIDED if decisive else VerdictKind.CONFORMS
        return Report(
            self._rules.reading.name,
            VerdictKind.VIOLATES if violations else kind,
            self._explained,
            tuple(sorted(violations, key=lambda one: one.line)),
            "" if violations else decisive,
            tuple(sorted(assumed, key=lambda one: one.line)),
        )

    def _followers(self) -> list[Follower]:
        return [*self._parts.values(), *self._whole]

    def _beginning(self, candidates: list[Candidate]) -> Follower:
        follower = Follower(self._empty, self._rules, goes_on=self._goes_on)
        follower.candidates = candidates
        return follower

    def _first(self, part: int, layout: Layout) -> list[Candidate]:
        return [Candidate(substate(self._state, layout, part), NO_PROVENANCE)]

    def _decomposed(self, window: Window, layout: Layout) -> dict[int, list[TraceLine]] | None:
        """The lines by their parts; None if one of them may concern several parts."""
        found: dict[int, list[TraceLine]] = defaultdict(list)
        for line in window:
            part = part_of(line, layout, self._state.platform)
            if part is None:
                return None
            found[part].append(line)
        for part in found:
            if part not in self._parts:
                self._parts[part] = self._beginning(self._first(part, layout))
        return found

    def _join(self, line: TraceLine, layout: Layout) -> None:
        """Put the parts together: a line may concern several of them."""
        sets = [
            self._parts[part].candidates if part in self._parts else self._first(part, layout)
            for part in range(layout.count)
        ]
        self._layout = None
        try:
            self._whole = [self._beginning(multiplied(sets, ()))]
        except TooManyCandidates:
            self._decisive = too_many(line)


def part_of(line: TraceLine, layout: Layout, platform: Platform) -> int | None:
    """The only part of the cluster that a line concerns; None if there may be others.

    >>> from clusckpt.examples import two_nodes
    >>> from clusckpt_spec.formats.events import NodeCrash, OnlineClusterResource
    >>> layout = layout_of(two_nodes())
    >>> [part_of(TraceLine(2, event), layout, "x64") for event in (
    ...     OnlineClusterResource("B"), NodeCrash("N1"))]
    [2, None]
    """
    seen = line.observed
    logged = () if seen is None else seen.logged or ()
    unlogged = line if seen is None else replace(line, observed=replace(seen, logged=None))
    route = routed(unlogged, layout, platform)
    if route is None or len(route) != 1 or not route[0].has_event:
        return None
    part = route[0].part
    others = [entry for entry in logged if layout.resources.get(fold(entry.resource or "")) != part]
    return None if others else part
