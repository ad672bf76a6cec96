"""The shortest slice of each trace that breaks a rule: shown, and written with `--slice`."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from os.path import normcase
from pathlib import Path
from typing import Annotated, Final

import typer

from clusckpt.cli.answers import notes
from clusckpt.core.rules import rulebook
from clusckpt.files.errors import UnusableInput
from clusckpt.oracle import JudgementKind
from clusckpt.pages.results import Judged
from clusckpt_spec.readings import READINGS, Reading

BROKEN: Final = (JudgementKind.VIOLATES, JudgementKind.UNSPECIFIED)
"""The judgements on traces that no shipped reading explains."""

SliceFolder = Annotated[
    Path | None,
    typer.Option(
        "--slice",
        metavar="FOLDER",
        help="For each trace that violates a rule, write a minimized trace (slice) and a test "
        "vector to FOLDER.",
        show_default=False,
    ),
]


QUICK: Final = 3_000
"""So much is tried, in lines times states, if the slice is not to be written."""


def with_slice(judged: Judged, chosen: Reading | None, *, is_written: bool) -> Judged:
    """The judged trace with the slice that explains its first violation, if it has one.

    Args:
        judged: the trace with its judgement.
        chosen: the one reading that judged, if it was chosen.
        is_written: whether the slice is to be written, and may take longer to be the shortest.
    """
    violation = judged.judgement.deciding_report.violation
    if judged.judgement.kind not in BROKEN or violation is None:
        return judged
    from clusckpt.oracle.minimization import NotViolated, sliced  # noqa: PLC0415 - only where a rule is broken
    from clusckpt.oracle.minimization.trials import MOST_WORK  # noqa: PLC0415 - as above

    rules = rulebook(chosen or READINGS[judged.judgement.deciding_report.reading])
    with notes().status("minimizing") as status:
        try:
            found = sliced(
                judged.header,
                judged.lines,
                rules,
                violation,
                most_work=MOST_WORK if is_written else QUICK,
                progress=lambda trial, left: status.update(
                    f"minimizing: {left} lines, run {trial}"
                ),
            )
        except NotViolated:
            # It depends on what is assumed, or on lines in no known order.
            return judged
    return replace(judged, slice=found)


def write_slices(judged: Sequence[Judged], folder: Path, chosen: Reading | None) -> None:
    """Write the slices, and on standard error where they are and how to see the violation again.

    Args:
        judged: the traces with their slices.
        folder: where to write.
        chosen: the one reading that judged, if it was chosen.

    Raises:
        UnusableInput: if the folder cannot be written to.
    """
    from clusckpt.testkit.regression_files import write_slice  # noqa: PLC0415 - slow to import

    console = notes()
    for one, name in zip(judged, _names([one.path for one in judged]), strict=True):
        if one.judgement.kind not in BROKEN:
            continue
        if one.slice is None:
            console.print(
                f"{one.path}: no slice: the violation depends on unlogged events or timing"
            )
            continue
        rules = rulebook(chosen or READINGS[one.judgement.deciding_report.reading])
        written = write_slice(folder, name, one.slice, rules)
        console.print(f"{one.path}:{one.slice.lines[-1]} minimized to {len(one.slice.lines)} lines")
        console.print(f"   slice    {written.trace}")
        console.print(f"   vector   {written.vector or written.why_no_vector}")
        reading = one.reading or one.judgement.deciding_report.reading
        again = replace(one, path=str(written.trace), reading=reading).again
        console.print(f"   rerun    {again}")


def require_no_trace(traces: Sequence[Path], folder: Path) -> None:
    """Make sure that no slice takes the place of one of the traces.

    Raises:
        UnusableInput: one would.
    """
    from clusckpt.testkit.regression_files import names_of_files  # noqa: PLC0415 - slow to import

    written = [folder / file for name in _names(traces) for file in names_of_files(name)]
    for path in (one for one in written if one.exists()):
        if any(one.exists() and one.samefile(path) for one in traces):
            came, allowed = "an input trace that a slice would overwrite", "a separate folder"
            raise UnusableInput(str(path), None, came, allowed, "choose another folder for --slice")


def _names(traces: Sequence[str | Path]) -> Iterator[str]:
    """The name of each file without its ending, with a number if another one has it too."""
    taken: set[str] = set()
    for one in traces:
        stem, number = Path(one).stem, 1
        name = stem
        while normcase(name) in taken:
            number += 1
            name = f"{stem}-{number}"
        taken.add(normcase(name))
        yield name
