"""Prove a formula by induction, with the shipped invariants and the user's lemmas."""

import math
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Final, NamedTuple

import z3

from clusckpt_proofs.proving.unbounded import after_action
from clusckpt_proofs.queries.bounded import FiniteRun
from clusckpt_proofs.queries.effort import Effort
from clusckpt_proofs.queries.formulas import in_next_state, is_finite
from clusckpt_spec.system.clause import Action
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term

FIRST_TRY: Final = 0.5
"""Seconds for an unbounded query before a finite scope is tried. Z3 is slow to find models."""

_AT_ONCE: Final = 5
"""Seconds for the attempt to prove a formula about a design from the invariants alone."""


class Failure(NamedTuple):
    """A failed induction. No action means the initial states; `refuted` is false on a timeout."""

    action: Action | None
    refuted: bool
    example: FiniteRun | None = None


@dataclass
class Induction:
    """The settings of an induction proof.

    Attributes:
        facts: further axioms, which describe a design.
        between_moves: facts that hold only while no group is halfway through a move. A query is
            about such states, but the induction step of an invariant may not assume these facts.
        group_moves: by action, the relation in which a whole group moves. A step property is about
            such steps, while an invariant must also survive the steps of each member.
        example: searches a small scope for a step of an action that satisfies some terms.
        time_limit: the seconds allowed for the initial states, and for each action.
        unproved: the names of the lemmas that could not be proved, and so were not used.
    """

    system: TransitionSystem
    effort: Effort
    facts: Sequence[Term] = ()
    between_moves: Sequence[Term] = ()
    group_moves: Mapping[str, Term] = field(default_factory=dict)
    example: Callable[[Sequence[Term], Action], FiniteRun | None] = lambda *_: None
    time_limit: float = math.inf
    unproved: list[str] = field(default_factory=list)

    def failure(
        self, formula: Term, lemmas: Sequence[tuple[str, Term]], *, is_step: bool
    ) -> Failure | None:
        """Drop lemmas until the rest are inductive together with the formula (Houdini)."""
        if not (failure := self.assuming(formula, [], is_step=is_step)) or not lemmas:
            return failure
        # An invariant may be assumed before a step. Assuming a step property would be circular.
        kept = [*lemmas]
        hypothesis = [] if is_step else [formula]
        while True:
            assumed = [*hypothesis, *(lemma for _, lemma in kept)]
            if failure := self.assuming(formula, assumed, is_step=is_step):
                return failure
            # A lemma is assumed in every state of the system, so `between_moves` must not prove it.
            failing = (n for n, (_, lemma) in enumerate(kept) if self._steps(lemma, assumed))
            if (failed := next(failing, None)) is None:
                return None
            self.unproved.append(kept.pop(failed)[0])

    def assuming(self, formula: Term, assumed: Sequence[Term], *, is_step: bool) -> Failure | None:
        """Try to prove a formula, assuming others before each step. Return None on success."""
        between_moves = () if assumed and not is_step else self.between_moves
        return self._steps(formula, assumed, between_moves, is_step=is_step)

    def _steps(
        self,
        formula: Term,
        assumed: Sequence[Term],
        between_moves: Sequence[Term] = (),
        *,
        is_step: bool = False,
    ) -> Failure | None:
        system = self.system
        negation = z3.Not(formula)
        axioms = [*system.axioms.values()]
        # If the shipped invariants already imply the formula, no induction is needed.
        at_once = [*axioms, system.invariant, *between_moves, negation]
        seconds = min(self.time_limit, _AT_ONCE) if self.facts else FIRST_TRY
        if self._solve(at_once, seconds) is False:
            return None
        initially = [*axioms, system.initial, negation]
        if not is_step and (satisfiable := self._solve(initially, self.time_limit)) is not False:
            return Failure(None, bool(satisfiable))
        claim, hypothesis = (
            (formula, []) if is_step else (in_next_state(system, formula), [formula])
        )
        for action in system.specification.actions_under(system.reading):
            terms = [*after_action(system, action, claim), *hypothesis, *assumed]
            is_small = all(map(is_finite, (formula, *assumed)))
            if is_step and action.name in self.group_moves:
                relation = self.group_moves[action.name]
                is_small = False
                terms = [*axioms, system.invariant, relation, negation, *assumed]
            # A finite scope has none of the tables of a design, so its example does without them.
            known = [*terms, *between_moves] if is_step else terms
            if (satisfiable := self._solve(known, FIRST_TRY)) is False:
                continue
            example = self.example(terms, action) if is_small else None
            if not (satisfiable or example) and self.time_limit > FIRST_TRY:
                satisfiable = self._solve(known, self.time_limit)
            if example or satisfiable is not False:
                return Failure(action, bool(satisfiable or example), example)
        return None

    def _solve(self, terms: Sequence[Term], seconds: float) -> bool | None:
        """Return whether terms are satisfiable, or None on a timeout.

        One call uses at most half of the remaining effort, so that some is left for the search.
        """
        solver = z3.Solver()
        effort = self.effort
        solver.add(*self.facts, *terms)
        with suppress(TimeoutError):
            return effort.is_satisfiable(solver, min(effort.now() + seconds, effort.after(0.5)))
        return None
