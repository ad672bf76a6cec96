"""Discharge obligations in batches that share solvers and proofs.

The obligations of one action differ only in their last term, so one incremental solver asserts the
common terms and checks each last term in turn. Obligations with identical terms under several
readings share one proof. Both shortcuts can only produce `holds`: an obligation that the shared
solver does not prove is checked again on its own, so no result depends on the order.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from time import perf_counter

import z3

from clusckpt_proofs.proving import unbounded
from clusckpt_proofs.proving.obligation import (
    CLAUSE_ERRORS,
    Answer,
    Kind,
    Obligation,
    Result,
    Verdict,
    failure,
)
from clusckpt_spec.system.solver import check_interruptibly
from clusckpt_spec.system.terms import Term

SHARED_TIMEOUT_MILLISECONDS = 500
"""The timeout of a shared solver, after which the obligation is checked on its own."""

SHARED_KINDS = (Kind.INITIAL, Kind.STEP, Kind.THEOREM, Kind.PROGRESS)
"""The kinds that share solvers. A collision schedule has few proofs, and each is faster alone."""

Terms = list[Term]


class Batch:
    """Cached proofs and incremental solvers, for obligations that are discharged in sequence."""

    def __init__(self) -> None:
        """Start with empty caches."""
        # A Z3 term ID is unique only while the term is alive, so the caches keep the terms.
        self._proved: dict[frozenset[int], tuple[str, Terms]] = {}
        self._solvers: dict[tuple[int, ...], tuple[z3.Solver, Terms]] = {}

    def verdict(self, obligation: Obligation) -> Verdict:
        """Discharge an obligation and return its timed verdict."""
        return self.discharge(obligation)[0]

    def discharge(self, obligation: Obligation) -> tuple[Verdict, Answer]:
        """Discharge an obligation and return both the verdict and the underlying answer."""
        start = perf_counter()
        try:
            answer = self._answer(obligation)
        except CLAUSE_ERRORS as error:
            answer = failure(error)
        return obligation.to_verdict(answer, perf_counter() - start), answer

    def _answer(self, obligation: Obligation) -> Answer:
        if obligation.refutation is None:
            return obligation.discharge()
        terms = obligation.refutation()
        key = frozenset(term.get_id() for term in terms)
        if key in self._proved:
            return Answer(Result.HOLDS, (f"same formula and proof as {self._proved[key][0]}",))
        shared = obligation.kind in SHARED_KINDS and self._is_unsat(terms)
        answer = Answer(Result.HOLDS) if shared else obligation.discharge()
        if answer.result is Result.HOLDS:
            self._proved[key] = obligation.name, terms
        return answer

    def _is_unsat(self, terms: Terms) -> bool:
        """Return whether the solver shared for all terms but the last finds them unsatisfiable."""
        *common, last = terms
        key = tuple(term.get_id() for term in common)
        if key in self._solvers:
            solver, _ = self._solvers.pop(key)
        else:
            solver = z3.Solver()
            solver.add(*common)
        milliseconds = min(SHARED_TIMEOUT_MILLISECONDS, unbounded.TIMEOUT_MILLISECONDS)
        solver.push()
        solver.add(last)
        answer = check_interruptibly(solver, milliseconds)
        # A solver that gave up must not be used again: see `check_interruptibly`.
        if answer != z3.unknown:
            solver.pop()
            self._solvers[key] = solver, common
        return bool(answer == z3.unsat)


def plan_batches(obligations: Sequence[Obligation]) -> list[list[int]]:
    """Group the indices of the obligations into batches, with the slowest batches first.

    Proofs about one action form a batch across all readings. Executions and finite searches are
    grouped by reading, because the finite system of a reading is built only once.
    """
    executed: defaultdict[str, list[int]] = defaultdict(list)
    proved: defaultdict[str, list[int]] = defaultdict(list)
    for position, obligation in enumerate(obligations):
        parts = obligation.name.split("/")
        if obligation.refutation is None:
            executed["/".join(parts[:3])].append(position)
        else:
            proved["/".join((*parts[1:3], parts[-1]))].append(position)
    return [
        *sorted(executed.values(), key=len, reverse=True),
        *sorted(proved.values(), key=len, reverse=True),
    ]


def discharge_all(obligations: Iterable[Obligation]) -> Iterator[Verdict]:
    """Yield the verdicts of some obligations, discharged in order as one batch."""
    batch = Batch()
    for obligation in obligations:
        yield batch.verdict(obligation)
