"""Write the slice of each violation as a trace and as a test vector."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from os.path import normcase
from pathlib import Path

from clusckpt.checking.additions import SLICEABLE
from clusckpt.checking.line_names import locate
from clusckpt.checking.options import CheckOptions
from clusckpt.checking.results import CheckedTrace
from clusckpt.files.errors import UnusableInput
from clusckpt.messages.secondary_output import secondary_output
from clusckpt.oracle import JudgementKind
from clusckpt.oracle.following import follower_for
from clusckpt.oracle.verdict import Slice
from clusckpt.testkit.regression_files import slice_file_names, write_slice


def write_slices(checked: Sequence[CheckedTrace], folder: Path) -> Iterator[str]:
    """Write the slices, and yield lines with their paths and rerun commands."""
    names = _unique_stems([result.path for result in checked])
    for result, name in zip(checked, names, strict=True):
        if result.judgement.by_the_rules.kind not in SLICEABLE:
            continue
        if result.slice is None:
            yield (
                f"{result.path}: no slice: the violation depends on unlogged events or timing, "
                "or minimization failed"
            )
            continue
        with secondary_output(f"write the slice of {result.path}") as writing:
            written = write_slice(
                folder, name, result.slice, result.rules, _why_no_vector(result, result.slice)
            )
        if writing.failed:
            continue
        reading = result.judgement.deciding_report.reading
        where = locate(result.path, result.files, result.slice.lines[-1])
        yield f"{where} minimized to {len(result.slice.lines)} lines"
        yield f"   slice    {written.trace}"
        yield f"   vector   {written.vector or written.why_no_vector}"
        options = _options_to_rerun(result, result.slice)
        yield f"   rerun    {options.command([str(written.trace)], reading)}"


def _options_to_rerun(result: CheckedTrace, found: Slice) -> CheckOptions:
    """A slice is complete. If it has times, only strict mode rules out that its calls overlap."""
    has_times = any(line.at is not None for line in found.trace.lines)
    is_certain = has_times and result.judgement.kind is JudgementKind.VIOLATES
    return replace(result.options, strict=result.options.strict or is_certain)


def _why_no_vector(result: CheckedTrace, found: Slice) -> str:
    """A vector binds every implementation, so a violation of the ordinary run is not enough."""
    trace = found.trace
    if (
        result.is_strict
        and not follower_for(trace.header, result.rules).follow_all(trace.lines).rejection
    ):
        return "no vector: the rules allow these lines outside the ordinary run"
    return ""


def reject_overwriting_traces(traces: Sequence[Path], folder: Path) -> None:
    """Reject a slice folder in which a slice would overwrite an input trace.

    Raises:
        UnusableInput: A slice would overwrite a trace.
    """
    written = [folder / file for name in _unique_stems(traces) for file in slice_file_names(name)]
    for path in filter(Path.exists, written):
        if any(trace.exists() and trace.samefile(path) for trace in traces):
            problem = "an input trace that a slice would overwrite"
            allowed = "a separate folder"
            raise UnusableInput(
                str(path), None, problem, allowed, "choose another folder for --slice"
            )


def _unique_stems(traces: Sequence[str | Path]) -> Iterator[str]:
    """Yield the stem of each file name, with a number appended to duplicates."""
    taken: set[str] = set()
    for path in traces:
        stem = "stdin" if str(path) == "-" else Path(path).stem
        number = 1
        name = stem
        while normcase(name) in taken:
            number += 1
            name = f"{stem}-{number}"
        taken.add(normcase(name))
        yield name
