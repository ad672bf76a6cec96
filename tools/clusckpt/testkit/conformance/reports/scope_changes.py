"""The ways in which a newer run tests less than an older one, so that its pass shows no fix."""

from collections.abc import Iterator

from clusckpt.testkit.conformance.suites.quick_cases import LACKS_EVIDENCE
from clusckpt_spec.formats.conformance import ConformanceReport


def scope_changes(old: ConformanceReport, new: ConformanceReport) -> Iterator[str]:
    """Yield each difference that can hide a bug, as a phrase that follows "the new run has"."""
    old_readings = sorted(entry.reading for entry in old.readings)
    new_readings = sorted(entry.reading for entry in new.readings)
    if new_readings != old_readings:
        yield f"other readings: {', '.join(new_readings)} in place of {', '.join(old_readings)}"
    exclusions = [kind for kind in new.excluded_inputs if kind not in old.excluded_inputs]
    if exclusions:
        yield f"more exclusions: {', '.join(exclusions)}"
    untested = [
        case for case, why in new.error_paths.items() if why and old.error_paths.get(case) == ""
    ]
    if untested:
        yield f"error paths that are no longer tested: {'; '.join(untested)}"
    if bool(old.suite) != bool(new.suite):
        yield f"another suite: {new.suite or 'random'} in place of {old.suite or 'random'}"
    elif cases := _lost_cases(old, new):
        yield f"fewer cases: it lacks {', '.join(cases)}"
    elif not new.suite and new.programs < old.programs:
        yield f"fewer programs: {new.programs} in place of {old.programs}"


def _lost_cases(old: ConformanceReport, new: ConformanceReport) -> list[str]:
    """Return the cases that passed or failed in the old run, and that the new one left out."""
    repeated = {case.name for case in new.cases if case.verdict != "skipped"}
    if old.calls.keys() <= new.calls.keys():
        # A case that an adapter cannot pass still runs. Once it no longer fails, it is skipped.
        failed = {case.name for case in old.cases if case.verdict == "violates"}
        inconclusive = {case.name for case in new.cases if case.detail.startswith(LACKS_EVIDENCE)}
        repeated |= failed & inconclusive
    decided = (case.name for case in old.cases if case.verdict in {"conforms", "violates"})
    return [name for name in decided if name not in repeated]
