"""Decide a query, for any cluster size or for one design."""

import time
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace
from functools import cache
from pathlib import Path
from typing import Final

from clusckpt.files.errors import UnusableInput
from clusckpt.files.messages import did_you_mean, quoted
from clusckpt_model.names import fold
from clusckpt_proofs.queries.attempt import Attempt
from clusckpt_proofs.queries.bounded import Bounds
from clusckpt_proofs.queries.design import Design, load_design
from clusckpt_proofs.queries.design_system import with_design
from clusckpt_proofs.queries.formulas import (
    normalized,
)
from clusckpt_proofs.queries.large_designs import MAX_NAMED, is_large, parts_to_search, summary
from clusckpt_proofs.queries.names import Name, names_in
from clusckpt_proofs.queries.printing import formula_text
from clusckpt_proofs.queries.query import Property, Query, as_query
from clusckpt_proofs.queries.results import QueryResult, QueryVerdict
from clusckpt_proofs.queries.search import default_scopes, for_formula
from clusckpt_proofs.queries.suspicions import formula_warnings
from clusckpt_proofs.queries.without import excluded_actions, specification_without
from clusckpt_spec.readings import READINGS, WINDOWS_OBSERVED, Reading
from clusckpt_spec.system.actions.restore import replicates
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.state import State
from clusckpt_spec.system.step_property import StepProperty
from clusckpt_spec.system.symbols import declare, unbounded
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term

DEFAULT_TIMEOUT: Final = 60.0

_SUMMARY_SECONDS: Final = 3
"""Time for one step of a proof from a summary. One that takes longer is nearly always false."""


def check_invariant(  # noqa: PLR0913 - the options of the command
    query: Query | StepProperty | Property,
    reading: str | Reading = WINDOWS_OBSERVED,
    *,
    lemmas: Iterable[Query | StepProperty | Property] = (),
    bounds: Bounds | None = None,
    timeout: float = DEFAULT_TIMEOUT,
    steps: int | None = None,
    without: str | Iterable[str] = (),
    design: str | Path | None = None,
    resources: str | Iterable[str] = (),
) -> QueryResult:
    """Check a property, with the shipped invariants as lemmas.

    Args:
        query: a function with `@invariant`, `@reachable` or `@step_property`, or a plain function
            of the state.
        reading: a shipped reading, or its name.
        lemmas: more invariants. One is used only if it is proved too.
        bounds: the only scope in which to search for a counterexample. By default, several
            scopes are searched, up to one element for each variable of the query.
        timeout: seconds for the solver.
        steps: the maximum length of a counterexample, in every scope.
        without: actions that are assumed never to happen. `faults` selects all faults.
        design: a `clusckpt-cluster/1` file. The verdict is then about that cluster only.
        resources: the resources of the design to consider. Default: all.

    Raises:
        UnusableInput: if a function has a mistake, the reading is not a shipped one, an action
            is unknown, or the design cannot be searched.
    """
    chosen = READINGS.get(reading) if isinstance(reading, str) else reading
    if chosen is None or chosen not in READINGS.values():
        source, problem = (
            "reading",
            f"unsupported reading {getattr(reading, 'name', reading)!r}",
        )
        raise UnusableInput(source, None, problem, ", ".join(READINGS), "use a built-in reading")
    first, *others = map(as_query, (query, *lemmas))
    if first.undecorated_at:
        text = (
            f"Not checked: the function at {first.undecorated_at} is neither decorated nor used. "
            "Add @invariant, @reachable or @step_property, or remove it."
        )
        return QueryResult(first.name, chosen.name, QueryVerdict.UNKNOWN, text)
    others = [lemma for lemma in others if not lemma.undecorated_at]
    if design is None and resources:
        _reject_option("--resource", "needs --design")
    if design is not None and bounds:
        _reject_option("--scope", "cannot be combined with --design, which sets the cluster size")
    if steps is not None and steps < 0:
        _reject_option("--steps", "must be at least 0")
    excluded = excluded_actions(without)
    cluster = None if design is None else load_design(design, resources)
    formula, evaluation = first.evaluate(declare(State, unbounded(), chosen))
    names = _checked_names((first, *others), cluster, chosen)
    task = _Task(first, others, formula, chosen, excluded, steps, time.monotonic() + timeout)
    cluster = cluster and cluster.with_names(names)
    if cluster and is_large(cluster):
        result = task.on_large_design(cluster, names)
    else:
        cluster = cluster and for_formula(cluster, formula, has_parameters=bool(first.variables))
        scopes = [bounds if steps is None else replace(bounds, steps=steps)] if bounds else None
        result = task.attempt(cluster, scopes).result()
    assumptions = (
        *(
            [f"Assuming that these actions never happen: {', '.join(excluded)}."]
            if excluded
            else ()
        ),
        *(cluster.assumptions if cluster else ()),
    )
    return replace(
        result,
        assumptions=assumptions,
        warnings=(
            *formula_warnings(formula, evaluation, asks_reachable=first.asks_reachable),
            *result.warnings,
        ),
        formula=formula_text(formula, asks_reachable=first.asks_reachable),
    )


def _checked_names(queries: Iterable[Query], design: Design | None, reading: Reading) -> set[Name]:
    """Return the names in some queries, or reject one that the design does not have."""
    state, found = declare(State, unbounded(), reading), set[Name]()
    for query in queries:
        for name in sorted(names_in(query.formula(state))):
            known, text = design.spellings(name.sort) if design else {}, quoted(name.text)
            if design is None:
                query.reject(f"{text} is used as a {name.sort}", "use a variable, or add --design")
            if fold(name.text) not in known:
                advice = did_you_mean(name.text, [*known.values()], "check the spelling")
                query.reject(f"the design has no fully known {name.sort} {text}", advice)
            found.add(name)
    return found


@dataclass(frozen=True)
class _Task:
    """A query with its options, and one deadline for all attempts."""

    query: Query
    lemmas: Sequence[Query]
    formula: Term
    reading: Reading
    excluded: tuple[str, ...]
    steps: int | None
    deadline: float

    def attempt(
        self, design: Design | None, scopes: Sequence[Bounds] | None = None, share: float = 1
    ) -> Attempt:
        """Prepare an attempt that may use a share of the remaining time."""
        # Only a search needs the roots of the other resources.
        proved = design and replace(design, names_other_roots=False)
        system = _system(self.reading, self.excluded, proved)
        if scopes is None:
            scopes = default_scopes(normalized(self.formula), design, self.steps)
        seconds = share * (self.deadline - time.monotonic())
        return Attempt(self.query, self.lemmas, system, scopes, seconds, design, self.formula)

    def on_large_design(self, design: Design, names: Collection[Name]) -> QueryResult:
        """Try a proof that is independent of the size, then small parts, then the whole design."""
        spreads, has_parameters = replicates(self.reading), bool(self.query.variables)
        parts = [
            *parts_to_search(
                design, self.formula, names, has_parameters=has_parameters, replicates=spreads
            )
        ]
        proof = self.attempt(summary(design, names, replicates=spreads), ())
        if not proof.is_inductive(_SUMMARY_SECONDS):
            can_name = max(len(design.members), len(design.roots)) <= MAX_NAMED
            for number, part in enumerate(parts):
                share = 1 / (len(parts) - number + 2 * can_name)
                found = self.attempt(part, share=share).violation() if self.has_time else None
                if found is not None and found.trace:
                    return found
            whole = self.attempt(design, ()) if can_name and self.has_time else None
            if not (whole and whole.is_inductive()):
                searched = "; ".join(", ".join(m.name for m in part.members) for part in parts)
                text = (
                    "Neither proved nor refuted. "
                    f"Runs were searched only for: {searched or 'none'}. "
                    "Add a lemma, raise --timeout, or select a few resources with --resource."
                )
                return QueryResult(self.query.name, self.reading.name, QueryVerdict.UNKNOWN, text)
        return proof.proved(self.attempt(part, share=0.25) for part in parts if self.has_time)

    @property
    def has_time(self) -> bool:
        return time.monotonic() < self.deadline


def _reject_option(option: str, problem: str) -> None:
    raise UnusableInput(option, None, problem, "valid options", "", problem)


@cache
def _system(reading: Reading, excluded: tuple[str, ...], design: Design | None) -> TransitionSystem:
    specification = specification_without(excluded) if excluded or design else CHECKPOINTS
    if design:
        specification = with_design(specification, design)
    return TransitionSystem(specification, reading, unbounded())
