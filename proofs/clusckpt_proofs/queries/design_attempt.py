"""Check one query about one design: a quick proof, a search for runs, then a slow proof.

1. The quick proof uses tables of the hosts, roots and collisions of every resource. A resource or
   key needs a constant only if the query names it.
2. Z3 finds a state that violates the formula, and the resources, keys and nodes of that state are a
   part to search. For "nothing runs on N4", that is one resource which N4 can host. Up to three
   such parts are searched, then two of them with one more resource, then a small design as a whole.
   A run of a part is completed with the moves of group members and the starts of dependencies.
3. If that finds no short run at once, `plain_runs` tries those that need no search. For a
   formula about data, they come first.
4. The slow proof names every resource and root, if there are at most 64 of each. A claim that some
   resource exists needs this.

Under `live-pair` a run can replicate a copy at any time, while the reference model does so only
after a capture. Such a run has no trace.
"""

import math
from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Final, cast

import z3

from clusckpt_proofs.queries.attempt import (
    DEEP,
    SHALLOW,
    UNLIMITED,
    Attempt,
    Place,
    Task,
    Violation,
)
from clusckpt_proofs.queries.bounded import MAX_SIZE, FiniteRun
from clusckpt_proofs.queries.building import SYMBOLS
from clusckpt_proofs.queries.design import Design, DesignPart
from clusckpt_proofs.queries.design_parts import MAX_KEYS, MAX_NAMED, PartChooser, named_part
from clusckpt_proofs.queries.design_runs import DesignRun
from clusckpt_proofs.queries.design_system import ProofFacts, SearchFacts
from clusckpt_proofs.queries.formulas import normalized, quantified_sorts, state_symbols
from clusckpt_proofs.queries.induction import FIRST_TRY
from clusckpt_proofs.queries.names import Name
from clusckpt_proofs.queries.plain_runs import has_plain_runs, plain_run
from clusckpt_proofs.queries.query import Query
from clusckpt_proofs.queries.replay import describe, variable_lines
from clusckpt_proofs.queries.results import QueryResult, QueryVerdict
from clusckpt_proofs.queries.search import bounds_of
from clusckpt_spec.formats.trace import Trace
from clusckpt_spec.system.clause import Action
from clusckpt_spec.system.state import State
from clusckpt_spec.system.terms import Term

_MAX_REJECTIONS: Final = 3
"""The search in a part ends when this many of its runs have failed on the whole design."""

_SHARE_FOR_SEARCH: Final = 0.7
"""The share of the remaining effort that the search may use. The rest is for the slow proof."""

_SHARE_FOR_SHORT_RUN: Final = 0.1
"""The same before the plain runs. The solver's run is shorter, and usually found at once."""

_STEPS_PER_MEMBER: Final = 3
"""About how many steps each further member of a group adds to a run, to start, stop or move it."""

_MAX_EXAMPLE_MEMBERS: Final = MAX_SIZE
"""The most resources of a design for which a failed induction step is shown as an example."""


class _PartPlace(Place):
    """A part of a design. Its runs count only if they violate the formula on the whole design."""

    def __init__(
        self, attempt: DesignAttempt, part: DesignPart, written: Term, *, is_first: bool
    ) -> None:
        """Prepare two searches for a violation of the formula `written`, as the user wrote it.

        One follows the rules of groups and dependencies. The other ignores them, as a proof does.
        The first part of a design gets a deeper search than the later ones.
        """
        task = attempt.task
        self.part = part
        self._attempt = attempt
        self.design = attempt.design
        self.written = written
        facts = SearchFacts(cast("State", task.system.before), attempt.design, part)
        formula = facts.translated(written, has_parameters=bool(task.query.variables))
        rules = facts.constraints(cast("State", task.system.after))
        super().__init__(task, bounds_of(part, task.steps, is_first=is_first), formula, rules)
        self._had_runs = self._breaks_a_group = False
        ungrouped = replace(rules, always=(), at_end=(), each_step=())
        scope = self.bounds.scope
        goal = z3.Not(self.formula)
        self._without_groups = task.search(scope, goal, ungrouped) if rules.at_end else None

    @property
    def needs_groups(self) -> bool:
        """Whether the part has violating runs only if groups and dependencies are ignored."""
        return self._breaks_a_group and not self._had_runs

    def makes_redundant(self, other: DesignPart) -> bool:
        """Return whether another part is not worth searching. This is a heuristic.

        If all runs of this part break the rules of groups, a part that includes its resources
        probably has only such runs too, unless the formula is about keys.
        """
        names = {member.name for member in self.part.members}
        reads_keys = any("key" in SYMBOLS[name].domain for name in state_symbols(self.written))
        return self.needs_groups and not reads_keys and names <= {m.name for m in other.members}

    def violations(self, depth: int, deadline: float) -> Iterator[Violation]:
        # First search without the rules of groups. If that finds a run, no proof can succeed, and
        # a run that follows the rules is unlikely to be much longer, so the depth is reduced.
        if search := self._without_groups:
            self._breaks_a_group = bool(search.shortest(min(depth, self.bounds.steps), deadline))
            self.search.searched = max(self.search.searched, search.searched)
            if self._breaks_a_group:
                most = search.searched + 1 + _STEPS_PER_MEMBER * (len(self.part.members) - 1)
                self.bounds = replace(self.bounds, steps=min(self.bounds.steps, most))
                self._without_groups = None
        rejections = 0
        if not self._had_runs:
            for found in super().violations(depth, deadline):
                self._had_runs = True
                whole = self._attempt.on_design(self.part, found.run)
                if whole.refutes(self.task.query, self.written):
                    yield _DesignViolation(self, found.run, whole)
                elif (rejections := rejections + 1) == _MAX_REJECTIONS:
                    return


@dataclass(frozen=True)
class _DesignViolation(Violation):
    """A run of a part, with its replay on the whole design, which violates the formula too."""

    place: _PartPlace
    whole: DesignRun

    @property
    def heading(self) -> str:
        names = ", ".join(member.name for member in self.place.part.members)
        return f"A run of this design, with the fewest steps for {names}:"

    @property
    def actions(self) -> tuple[str, ...]:
        return self.whole.actions

    def trace(self, title: str) -> Trace | None:
        return self.whole.trace(self.place.formula, title, is_step=self.place.task.query.is_step)

    def describe(self) -> tuple[str, ...]:
        # The paths show which key is under which, and the steps show each change.
        read = state_symbols(self.place.written)
        has_data = any(SYMBOLS[name].range == "data" for name in read)
        shown = (read | {"owner", *(["registry"] if has_data else [])}) - {"under"}
        if self.place.design.has_alternatives:  # The system's own tables include idle nodes.
            shown -= {"possible", "alone"}
        _, *lines = describe(self.run, shown)
        heading = (
            "state of the resources that matter (false, absent and unrelated entries are omitted):"
        )
        variables = variable_lines(self.place.task.query, self.whole.violating_names or ())
        return heading, *self.whole.with_names(lines), *variables


class DesignAttempt(Attempt):
    """The checking of one query for one design."""

    subject = "No run of this design"
    extent = "It holds in every run of this design, with any registry contents."
    advice = ""
    _places: list[_PartPlace]

    def __init__(
        self, task: Task, design: Design, names: Collection[Name], excluded: Collection[str]
    ) -> None:
        """Prepare a quick proof.

        `names` are the nodes, resources and keys that the query and its lemmas name. `excluded` are
        the actions that are assumed never to happen.
        """
        super().__init__(task)
        self.design = design
        self._excluded = excluded
        self._prepare_proof(named_part(design, names), FIRST_TRY)

    def _prepare_proof(self, named: DesignPart, time_limit: float) -> None:
        """Give the next proof a constant for each resource and root of a part, and a time limit."""
        self._facts = ProofFacts(cast("State", self._system.before), self.design, named)
        self._induction = replace(
            self._induction,
            facts=self._facts.axioms,
            between_moves=[self._facts.groups_are_together],
            group_moves=self._facts.group_moves(self._system) if self._query.is_step else {},
            time_limit=time_limit,
        )

    def on_design(self, part: DesignPart, run: FiniteRun) -> DesignRun:
        """Return a run of a part, ready to be replayed on the whole design."""
        return DesignRun(self.design, part, run, self._excluded)

    def result(self) -> QueryResult:
        """Return a proof, a run, or else why there is neither."""
        if self._failure() is None:
            return self._proved()
        if (violation := self._run()) is not None:
            return violation
        whole = self.design.whole
        places = self._places
        can_name = max(len(whole.members), len(whole.roots)) <= MAX_NAMED
        needs_groups = any(place.needs_groups for place in places)
        self._prepare_proof(
            whole if can_name else self._facts.part, FIRST_TRY if needs_groups else math.inf
        )
        if (failure := self._failure()) is None:
            return self._proved()
        if failure.example and not self.design.is_large:
            return self._undecided(failure)
        reason = (
            "The question depends on groups or dependencies, which a proof ignores: the only runs "
            "that were found split a group or disregard a dependency."
            if needs_groups
            else "Neither proved nor refuted. Add a lemma, allow more time with --timeout, or "
            "select a few resources with --resource."
        )
        parts = dict.fromkeys(", ".join(m.name for m in place.part.members) for place in places)
        is_refuted = failure.refuted and not self.design.is_large
        return self._result(
            QueryVerdict.NOT_INDUCTIVE if is_refuted else QueryVerdict.UNKNOWN,
            f"{reason} Runs were searched only for: {'; '.join(parts) or 'none'}.",
            warnings=(*self._warnings(),),
        )

    def _run(self) -> QueryResult | None:
        """Search for a short run, then try the plain runs, and then search with more effort."""
        if not has_plain_runs(self.design, self.task):
            return self._violation(_SHARE_FOR_SEARCH)
        if "Key" in quantified_sorts(self.task.formula):
            return self._run_about_keys()
        if (short := self._violation(_SHARE_FOR_SHORT_RUN)) is not None:
            return short
        if (plain := self._plain_run()) is not None or not self._has_timed_out:
            return plain
        self._has_timed_out = False
        return self._violation(_SHARE_FOR_SEARCH)

    def _run_about_keys(self) -> QueryResult | None:
        """Search once, because this search resumes badly. For data it is slow, and comes last."""
        attempts = [lambda: self._violation(_SHARE_FOR_SEARCH), self._plain_run]
        if any(SYMBOLS[name].range == "data" for name in state_symbols(self.task.formula)):
            attempts.reverse()
        return next((found for attempt in attempts if (found := attempt()) is not None), None)

    def _plain_run(self) -> QueryResult | None:
        run = plain_run(self.design, self.task, self._excluded)
        if run is None:
            return None
        heading = "A run of this design that only moves groups and starts resources:"
        return self._found(heading, run.actions, run.describe(), run.trace(self._title))

    def _for_proof(self, formula: Term, query: Query, /) -> Term:
        return normalized(self._facts.translated(formula, has_parameters=bool(query.variables)))

    def _schedule(self, formula: Term) -> Iterator[tuple[Place, int]]:
        """Yield the parts to search, each with a depth.

        The first part nearly always has the run, so it is searched deeply before the solver chooses
        another. The others get a shallow search first, and then all are searched deeper.
        """
        chooser = PartChooser(
            self._system, self._facts, formula, self._for_proof(formula, self._query)
        )
        parts: set[DesignPart] = set()
        for part in chooser.parts(self.task.effort):
            if part not in parts and not any(place.makes_redundant(part) for place in self._places):
                self._places.append(_PartPlace(self, part, formula, is_first=not parts))
                yield self._places[-1], SHALLOW if parts else DEEP
                parts.add(part)
        yield from ((place, depth) for depth in (DEEP, UNLIMITED) for place in self._places)

    def _example(self, terms: Sequence[Term], action: Action) -> FiniteRun | None:
        """Return a step on which the induction fails, for the slow proof of a small design.

        `terms` use the constants of the proof. The search can use them only if the proof has a
        constant for every resource of the design.
        """
        part = replace(self._facts.part, spare_keys=1)
        is_small = len(part.members) <= _MAX_EXAMPLE_MEMBERS and len(part.roots) <= MAX_KEYS
        if (
            self._induction.time_limit > FIRST_TRY
            and is_small
            and part.members == self.design.members
        ):
            facts = SearchFacts(cast("State", self._system.before), self.design, part)
            given = facts.constraints(cast("State", self._system.after))
            search = self.task.search(
                bounds_of(part, 1, is_first=False).scope, z3.And(terms), given
            )
            with suppress(TimeoutError):
                return search.single_step(action, self.task.effort.deadline)
        return None

    def _describe_example(self, example: FiniteRun, symbols: frozenset[str]) -> tuple[str, ...]:
        lines = super()._describe_example(example, symbols)
        return tuple(self.on_design(self._facts.part, example).with_names(lines))

    def _vacuity(self) -> Iterable[str]:
        self._induction.time_limit = FIRST_TRY
        return super()._vacuity()
