"""The gallery report, with detection and false-violation rates, as JSON and as text."""

from collections.abc import Iterable, Iterator, Mapping
from statistics import median

import msgspec

from clusckpt.messages.text import counted
from clusckpt.testkit.conformance import Budget
from clusckpt_spec.formats.gallery import GALLERY_FORMAT, GalleryReport, Kind, Rate, Showing


def gallery_report(
    showings: Iterable[Showing],
    budget: Budget,
    seed: int,
    unseen: Mapping[str, str] | None = None,
) -> GalleryReport:
    """Build a `clusckpt-gallery/1` report, sorted by kind, base implementation and name.

    Args:
        showings: the result of each test case.
        budget: the budget for each test case.
        seed: the seed of every run.
        unseen: the behaviours that were not tested, with the reasons.

    >>> report = gallery_report([], Budget(programs=1), 0)
    >>> str(report.caught), report.median_calls, report.is_as_it_should_be
    ('0 of 0', None, True)
    """
    ordered = tuple(
        sorted(showings, key=lambda showing: (showing.kind, showing.over, showing.name))
    )
    bugs = [showing for showing in ordered if showing.kind == Kind.BUG]
    odd = [showing for showing in ordered if showing.kind == Kind.ODD]
    caught = [showing for showing in bugs if showing.is_as_it_should_be]
    return GalleryReport(
        format=GALLERY_FORMAT,
        seed=seed,
        budget=str(budget),
        caught=Rate(len(caught), len(bugs)),
        accused=Rate(sum(bool(showing.found) for showing in odd), len(odd)),
        median_seconds=_median([showing.seconds for showing in caught]),
        median_calls=_median([showing.calls for showing in caught]),
        showings=ordered,
        unseen=dict(unseen or {}),
    )


def _median(numbers: list[float] | list[int]) -> float | None:
    return round(float(median(numbers)), 1) if numbers else None


def dump_gallery(document: GalleryReport) -> str:
    """Serialize a report as indented JSON with a stable field order."""
    return msgspec.json.format(msgspec.json.encode(document), indent=2).decode() + "\n"


def text(document: GalleryReport) -> tuple[str, ...]:
    """Return the lines of the plain-text report."""
    return (*_case_lines(document), *_unobservable(document), *_totals(document))


def _case_lines(document: GalleryReport) -> Iterator[str]:
    for showing in document.showings:
        mark = "as expected" if showing.is_as_it_should_be else "UNEXPECTED"
        kind = "bug" if showing.kind == Kind.BUG else "valid variant"
        yield f"{kind} ({showing.over}): {showing.name}: {_describe_result(showing)}; {mark}"
        yield from _expectation(showing)


def _describe_result(showing: Showing) -> str:
    effort = f"{counted(showing.programs, 'program')}, {showing.seconds:.1f} s"
    if not showing.found:
        return f"no violation in {effort}"
    again = "" if showing.steady else ", not reproducible"
    calls = counted(showing.calls, "call")
    return f"violates {showing.found} after {effort}, shrunk to {calls}{again}"


def _expectation(showing: Showing) -> Iterator[str]:
    """Yield the expected result and a hint if a test case had an unexpected result."""
    if showing.is_as_it_should_be:
        return
    if showing.kind == Kind.BUG:
        yield f"  expected: a violation of {' or '.join(showing.right_rules)}"
    else:
        yield "  expected: no violation"
    yield from (f"  fault: {fault}" for fault in showing.faults)
    yield f'  hint: run clusckpt gallery --only "{showing.name}" with a larger --budget'


def _unobservable(document: GalleryReport) -> Iterator[str]:
    if document.unseen:
        yield ""
        yield "not tested, because the behaviour cannot be observed through an adapter:"
    yield from (f"  {name}: {reason}" for name, reason in document.unseen.items())


def _totals(document: GalleryReport) -> Iterator[str]:
    yield ""
    yield f"budget per test case: {document.budget}, seed {document.seed}"
    yield f"bugs caught for the right rule: {document.caught}"
    yield f"false violations on valid variants: {document.accused}"
    if document.median_seconds is not None:
        yield (
            f"median time to the first violation: {document.median_seconds:.1f} s; median "
            f"program length: {document.median_calls:g} calls"
        )
