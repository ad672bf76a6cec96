"""Print the share of the gallery's bugs that the quick suite finds, and those that it misses."""

from contextlib import closing
from unittest.mock import patch

from clusckpt.testkit.conformance import Budget, Plan
from clusckpt.testkit.conformance.suites import quick
from clusckpt.testkit.conformance.suites.quick import QuickOptions, run_quick
from clusckpt.testkit.conformance.suites.quick_cases import CASES
from clusckpt.testkit.gallery import GALLERY_CASES
from clusckpt_spec.system.workers import in_parallel


def failed_cases(name):
    """Return the cases that a gallery implementation fails, with all disruptions allowed."""
    exhibit, options = (
        GALLERY_CASES[name],
        QuickOptions(frozenset(case.disruption for case in CASES)),
    )
    # Deciding ambiguities takes time and changes no verdict.
    with closing(exhibit.system()) as system, patch.object(quick, "AMBIGUITIES", {}):
        result = run_quick(
            system, system.initialize(), Plan((exhibit.judged_by,), Budget(programs=1)), options
        )
    return {case.name for case in result.cases if case.verdict == "violates"}


def main():
    """Run the quick suite on every gallery implementation."""
    failed, names = {}, list(GALLERY_CASES)
    for index, cases in in_parallel(failed_cases, names, 2):
        name = names[index]
        failed[name] = cases
        print(GALLERY_CASES[name].kind, name, sorted(cases), flush=True)  # noqa: T201
    default = {case.name for case in CASES if not case.disruption}
    for kind in ("bug", "odd"):
        results = [cases for name, cases in failed.items() if GALLERY_CASES[name].kind == kind]
        print(  # noqa: T201
            f"{kind}: {sum(bool(cases & default) for cases in results)} of {len(results)} fail, "
            f"{sum(map(bool, results))} with disruptions"
        )


if __name__ == "__main__":
    main()
