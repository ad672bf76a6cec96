"""What a verdict about a design leaves out: its assumptions, and what only `review` can see."""

from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import replace
from functools import lru_cache

from clusckpt.design.advice import ALL_ADVICE, places_of_advice
from clusckpt.design.collisions.conflicts import (
    TooManyOverlaps,
    find_conflicts,
    pairs_without_a_host,
)
from clusckpt.design.collisions.pairs import Pair
from clusckpt.design.review.report.descriptions import abbreviated_list
from clusckpt_model.state import CheckpointKind
from clusckpt_proofs.queries.building import SYMBOLS
from clusckpt_proofs.queries.design import Design
from clusckpt_proofs.queries.formulas import state_symbols
from clusckpt_proofs.queries.results import QueryResult, QueryVerdict
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.readings import Reading
from clusckpt_spec.system.actions.restore import replicates
from clusckpt_spec.system.terms import Term


def with_limits(
    result: QueryResult, formula: Term, design: Design, reading: Reading
) -> QueryResult:
    """Return a result with the assumptions that were made about the design.

    A proved, unreachable or reachable result also lists the findings of `clusckpt review` that a
    query cannot see, such as a shared key container.
    """
    assumptions = [*result.assumptions, *design.assumptions]
    warnings = [*result.warnings]
    if result.verdict in {"proved", "unreachable", "reachable"}:
        assumed, warned = _review_limits(design.written, replicates=replicates(reading))
        assumptions = assumptions + assumed
        warnings = warnings + warned
    is_about_keys = any(
        name == "alone" or "key" in SYMBOLS[name].domain for name in state_symbols(formula)
    )
    if result.verdict == "proved" and is_about_keys and (doubt := _doubt(design, reading)):
        result = replace(result, verdict=QueryVerdict.UNKNOWN, summary=doubt)
    return replace(result, assumptions=tuple(assumptions), warnings=tuple(warnings))


def _doubt(design: Design, reading: Reading) -> str:
    """Return why a proof is no pass: a key is doubtful, or a resource can run nowhere."""
    if design.doubts:
        return f"It holds as written, but the design leaves open {design.doubts[0]}."
    selected = {member.name for member in design.members[: design.selected]}
    with suppress(TooManyOverlaps):  # `_review_limits` warns of that.
        for pair in pairs_without_a_host(design.cluster, replicates=replicates(reading)):
            if pair.first.root.kind is CheckpointKind.REGISTRY and selected & {*pair.resources}:
                return f"It holds as written, but {_named(pair)} share a key, and {pair.reason}."
    return ""


@lru_cache(maxsize=2)
def _review_limits(cluster: Cluster, *, replicates: bool) -> tuple[list[str], list[str]]:
    """Return the assumptions and warnings from `review`, which all queries of a design share."""
    try:
        analysis = find_conflicts(cluster, replicates=replicates)
    except TooManyOverlaps as error:
        warning = f"key containers are not covered, and review cannot list them: {error}"
        return [*_advice(cluster)], [warning]
    conflicts = (*cause.conflicts for cause in analysis.causes)
    warnings = [
        *_of_containers("share", conflicts),
        *_of_containers("may share", analysis.undecided),
    ]
    apart = (*cause.apart for cause in (*analysis.causes, *analysis.latent))
    names = abbreviated_list([*dict.fromkeys(map(_named, apart))])
    assumptions = [f"Only their possible owners keep these apart: {names}."] if names else []
    return [*assumptions, *_advice(cluster)], warnings


def _named(pair: Pair) -> str:
    return f"{pair.first.resource} and {pair.second.resource} ({pair.first.text})"


def _of_containers(verb: str, pairs: Iterable[Pair]) -> Iterator[str]:
    shared = [_named(pair) for pair in pairs if pair.first.root.kind is not CheckpointKind.REGISTRY]
    if shared:
        yield (
            f"a query does not see key containers, and these resources {verb} one: "
            f"{abbreviated_list(shared)}; run clusckpt review"
        )


def _advice(cluster: Cluster) -> Iterator[str]:
    places = places_of_advice(cluster, whole="resources" not in cluster.not_known)
    warned = (advice.id for advice in ALL_ADVICE if advice.id in places and advice.level != "note")
    found = [
        f"{name} ({abbreviated_list([*dict.fromkeys(p.resource.name for p in places[name])])})"
        for name in warned
    ]
    if found:
        yield f"This does not cover the warnings of clusckpt review: {'; '.join(found)}."
