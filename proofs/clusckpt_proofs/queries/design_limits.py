"""What a verdict about a design leaves out: its assumptions, and what only `review` can see."""

from collections.abc import Iterator
from dataclasses import replace

from clusckpt.design.advice import ALL_ADVICE, places_of_advice
from clusckpt.design.collisions.conflicts import TooManyOverlaps, find_conflicts
from clusckpt.design.collisions.pairs import Pair
from clusckpt.design.review.descriptions import abbreviated_list
from clusckpt_model.state import CheckpointKind
from clusckpt_proofs.queries.design import Design
from clusckpt_proofs.queries.results import QueryResult
from clusckpt_spec.readings import Reading
from clusckpt_spec.system.actions.restore import replicates


def with_limits(
    result: QueryResult, design: Design, reading: Reading, *, is_step: bool
) -> QueryResult:
    """Add the assumptions to a result. A positive answer or a proof also names what it misses."""
    assumptions, warnings = [*result.assumptions, *design.assumptions], [*result.warnings]
    if is_step and len({member.group for member in design.members}) < len(design.members):
        assumptions.append("In a proof, the members of a group move in separate steps.")
    if result.verdict in {"proved", "unreachable", "reachable"}:
        try:
            analysis = find_conflicts(design.written, replicates=replicates(reading))
        except TooManyOverlaps as error:
            warnings.append(f"key containers are not covered, and review cannot list them: {error}")
        else:
            conflicts = (pair for cause in analysis.causes for pair in cause.conflicts)
            warnings += _of_containers("share", [*conflicts])
            warnings += _of_containers("may share", [*analysis.undecided])
            apart = (pair for c in (*analysis.causes, *analysis.latent) for pair in c.apart)
            if names := abbreviated_list([*dict.fromkeys(map(_named, apart))]):
                assumptions.append(f"Only their possible owners keep these apart: {names}.")
        assumptions += _advice(design)
    return replace(result, assumptions=tuple(assumptions), warnings=tuple(warnings))


def _named(pair: Pair) -> str:
    return f"{pair.first.resource} and {pair.second.resource} ({pair.first.text})"


def _of_containers(verb: str, pairs: list[Pair]) -> Iterator[str]:
    shared = [_named(pair) for pair in pairs if pair.first.root.kind is not CheckpointKind.REGISTRY]
    if shared:
        yield (
            f"a query does not see key containers, and these resources {verb} one: "
            f"{abbreviated_list(shared)}; run clusckpt review"
        )


def _advice(design: Design) -> Iterator[str]:
    places = places_of_advice(design.written, whole=not design.has_unlisted_resources)
    warned = (advice.id for advice in ALL_ADVICE if advice.id in places and advice.level != "note")
    found = [
        f"{name} ({abbreviated_list([*dict.fromkeys(p.resource.name for p in places[name])])})"
        for name in warned
    ]
    if found:
        yield f"This does not cover the warnings of clusckpt review: {'; '.join(found)}."
