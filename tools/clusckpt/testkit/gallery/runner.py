"""Run the conformance kit on gallery cases, optionally in parallel."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import Final

from clusckpt.testkit import MAX_SHRINKS_OF_A_CLASS
from clusckpt.testkit.conformance import Budget, Plan, Result, run
from clusckpt.testkit.gallery.case import GalleryCase
from clusckpt.testkit.gallery.cluster_cases import CLUSTER_BUGS, CLUSTER_VARIANTS
from clusckpt.testkit.gallery.generated import GENERATED_BUGS
from clusckpt.testkit.gallery.model_cases import (
    CHOICE_BUGS,
    CHOICE_VARIANTS,
    MODEL_BUGS,
    MODEL_VARIANTS,
)
from clusckpt.testkit.systems.system import SystemFault
from clusckpt_spec.formats.gallery import Showing
from clusckpt_spec.system.workers import in_parallel


def run_case(case: GalleryCase, budget: Budget, seed: int = 0) -> Showing:
    """Run the kit on one case and return the result. The system is always closed afterwards.

    >>> from clusckpt.testkit.gallery import GALLERY_CASES
    >>> result = run_case(GALLERY_CASES["skip capture"], Budget(programs=4))
    >>> result.found, result.is_as_it_should_be
    ('CKPT-CAPTURE-ONLINE', True)
    """
    system = case.system()
    try:
        capabilities = system.initialize()
        plan = Plan((case.judged_by,), budget, seed, max_shrinks=MAX_SHRINKS_OF_A_CLASS)
        result = run(system, capabilities, plan)
    except SystemFault as error:
        return _faulted_result(case, str(error))
    finally:
        # A fault during shutdown does not affect the result.
        with suppress(SystemFault):
            system.close()
    if result.interrupted:
        raise KeyboardInterrupt
    return _case_result(case, result)


def _case_result(case: GalleryCase, result: Result) -> Showing:
    first = next(iter(result.findings), None)
    return Showing(
        name=case.name,
        kind=case.kind,
        over=case.over,
        reading=case.judged_by.name,
        right_rules=tuple(sorted(rule.value for rule in case.right_rules)),
        found="" if first is None else first.rule.value,
        programs=result.programs,
        executions=result.executions,
        seconds=round(result.seconds, 1),
        calls=0 if first is None else len(first.execution.trace.lines),
        steady=first is None or first.steady,
        faults=tuple(
            f"{recorded.fault.kind}: {recorded.fault.detail}" for recorded in result.faults
        ),
        undecided=result.undecided,
    )


def _faulted_result(case: GalleryCase, fault: str) -> Showing:
    return Showing(
        name=case.name,
        kind=case.kind,
        over=case.over,
        reading=case.judged_by.name,
        right_rules=tuple(sorted(rule.value for rule in case.right_rules)),
        found="",
        programs=0,
        executions=0,
        seconds=0.0,
        faults=(fault,),
    )


GALLERY_CASES: Final[Mapping[str, GalleryCase]] = frozendict(
    {
        case.name: case
        for case in (
            *(*MODEL_BUGS, *CHOICE_BUGS, *CLUSTER_BUGS, *GENERATED_BUGS),
            *(*MODEL_VARIANTS, *CHOICE_VARIANTS, *CLUSTER_VARIANTS),
        )
    }
)
"""All cases by name: the bugs, then the valid variants."""


def run_cases(names: Sequence[str], budget: Budget, seed: int, jobs: int) -> Iterator[Showing]:
    """Run the kit on the named cases, and yield each result as it completes.

    Args:
        names: the names of the cases.
        budget: the budget for each case.
        seed: the seed of every run.
        jobs: the number of worker processes; 1 runs the cases in this process.

    Raises:
        WorkerCrashed: if a worker process exited early.
    """
    work = partial(_run_named_case, budget=budget, seed=seed)
    yield from (showing for _, showing in in_parallel(work, names, jobs))


def _run_named_case(name: str, budget: Budget, seed: int) -> Showing:
    return run_case(GALLERY_CASES[name], budget, seed)
