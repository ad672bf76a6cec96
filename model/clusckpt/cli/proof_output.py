"""What `clusckpt prove` writes beside the verdicts: runs as tables, and as traces."""

from collections.abc import Sequence
from pathlib import Path
from typing import Protocol

import typer
from rich.console import Console
from rich.markup import escape
from rich.table import Table

from clusckpt.files.atomic_write import make_folder, write_file
from clusckpt.files.trace_file import dump_trace
from clusckpt_spec.readings import Reading


class Row(Protocol):
    """A step of a run, as `clusckpt_proofs.explanation` has it."""

    @property
    def what(self) -> str: ...  # noqa: D102 - as there
    @property
    def facts(self) -> Sequence[str]: ...  # noqa: D102 - as there


class Explanation(Protocol):
    """An obligation explained, as `clusckpt_proofs.explanation` has it, which is imported late."""

    @property
    def name(self) -> str: ...  # noqa: D102 - as there
    @property
    def result(self) -> str: ...  # noqa: D102 - as there
    @property
    def rules(self) -> Sequence[str]: ...  # noqa: D102 - as there
    @property
    def says(self) -> Sequence[str]: ...  # noqa: D102 - as there
    @property
    def rows(self) -> Sequence[Row]: ...  # noqa: D102 - as there
    @property
    def ending(self) -> str: ...  # noqa: D102 - as there


def show_explanation(console: Console, explanation: Explanation) -> None:
    """Write what an obligation says, and its run as a table of steps."""
    console.print(f"{explanation.result}  {explanation.name}", markup=False)
    for line in (*explanation.rules, "", *explanation.says):
        console.print(line, markup=False)
    if not explanation.rows:
        return
    table = Table("step", "state or changes")
    for row in explanation.rows:
        table.add_row(escape(row.what), escape("\n".join(row.facts)), end_section=True)
    console.print(table)
    console.print(explanation.ending, markup=False)


def write_counterexamples(console: Console, readings: Sequence[Reading], folder: Path) -> None:
    """Write one trace for each rule of the page that a reading does not promise, and list them.

    Raises:
        UnusableInput: if the folder cannot be written.
        typer.BadParameter: if a file of that name is there.
    """
    from clusckpt_proofs.counterexamples import told_as_traces

    make_folder(folder, "--counterexamples")
    table = Table("reading", "violated invariant", "cause", "trace")
    for column in table.columns:
        column.overflow = "fold"  # never truncate a file name
    for reading in readings:
        for found, trace in told_as_traces(reading):
            path = folder / f"{reading.name}-{found.invariant.name}.jsonl"
            _write(path, dump_trace(trace))
            table.add_row(reading.name, found.invariant.name, found.cause, path.name)
    console.print(table)
    console.print(f"Output folder: {escape(str(folder))}")
    console.print("Each trace conforms to its own reading. To confirm this, run:")
    console.print("  clusckpt check --reading READING TRACE", highlight=False)
    console.print("Omit --reading to see which readings allow a trace.")


def _write(path: Path, text: str) -> None:
    if path.exists():
        message = f"{path}: file already exists; choose another folder"
        raise typer.BadParameter(message, param_hint="--counterexamples")
    write_file(path, text.encode(), "--counterexamples")
