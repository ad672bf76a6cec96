"""Format the results of `clusckpt prove`: verdicts, explanations and counterexample traces.

The protocols describe classes of `clusckpt_proofs`, which may only be imported lazily.
"""

from collections import Counter
from collections.abc import Sequence
from itertools import product
from pathlib import Path
from textwrap import fill
from typing import Any, Protocol

import typer
from rich.console import Console
from rich.markup import escape
from rich.table import Table

from clusckpt.files.atomic_write import make_folder, write_file
from clusckpt.files.traces.trace_file import dump_trace
from clusckpt_spec.readings import Reading
from clusckpt_spec.register import RuleID
lazy from clusckpt_proofs.examples.counterexamples import counterexample_traces
lazy from clusckpt_proofs.rule_verdicts import RuleVerdict, container_verdicts, rule_verdicts

_COLOURS = {"holds": "green", "fails": "red", "unknown": "yellow"}
_CLAIMS = {
    "initial": "an invariant is true in every initial state",
    "step": "an action preserves an invariant",
    "theorem": "an action satisfies a theorem",
    "progress": "a start or a capture makes progress",
    "collision": "a key collision can lose data",
    "witness": "an action or a claim is not vacuous",
    "needed": "a premise of an invariant is necessary",
    "counterexample": "a weaker reading or a mutant violates a rule",
}
"""What each kind of obligation claims, in the order of the totals."""


class Verdict(Protocol):
    """The result of one proof obligation; see `clusckpt_proofs.Verdict`."""

    @property
    def name(self) -> str: ...  # noqa: D102 - see the class
    @property
    def kind(self) -> str: ...  # noqa: D102 - see the class
    @property
    def rules(self) -> tuple[RuleID, ...]: ...  # noqa: D102 - see the class
    @property
    def result(self) -> str: ...  # noqa: D102 - see the class
    @property
    def seconds(self) -> float: ...  # noqa: D102 - see the class
    @property
    def story(self) -> tuple[str, ...]: ...  # noqa: D102 - see the class


class Row(Protocol):
    """One step of a witness or counterexample; see `clusckpt_proofs.explanation`."""

    @property
    def what(self) -> str: ...  # noqa: D102 - see the class
    @property
    def facts(self) -> Sequence[str]: ...  # noqa: D102 - see the class


class Explanation(Protocol):
    """The detailed description of an obligation; see `clusckpt_proofs.explanation`."""

    @property
    def name(self) -> str: ...  # noqa: D102 - see the class
    @property
    def result(self) -> str: ...  # noqa: D102 - see the class
    @property
    def rules(self) -> Sequence[str]: ...  # noqa: D102 - see the class
    @property
    def says(self) -> Sequence[str]: ...  # noqa: D102 - see the class
    @property
    def rows(self) -> Sequence[Row]: ...  # noqa: D102 - see the class
    @property
    def ending(self) -> str: ...  # noqa: D102 - see the class


def print_verdict(console: Console, verdict: Verdict) -> None:
    """Print a verdict on one line, followed by the details if the obligation does not hold."""
    colour = _COLOURS[str(verdict.result)]
    first = verdict.rules[0].value if verdict.rules else ""
    console.print(
        f"[{colour}]{verdict.result!s:7}[/{colour}] {verdict.seconds:7.3f} s  "
        f"{first:29} {verdict.name}"
    )
    if str(verdict.result) != "holds":
        for line in verdict.story:
            console.print(f"        {line}", markup=False)


def print_totals(
    console: Console, verdicts: Sequence[Verdict], elapsed: float | None = None
) -> None:
    """Print how many obligations of each kind hold, fail or are unknown, and what they claim.

    The time shown is `elapsed`, or else the sum of the obligations' times.
    """
    counted = Counter((str(verdict.kind), str(verdict.result)) for verdict in verdicts)
    for (kind, claim), (result, colour) in product(_CLAIMS.items(), _COLOURS.items()):
        if number := counted[kind, result]:
            console.print(f"[{colour}]{result:7}[/{colour}] {number:5}  {claim} ({kind})")
    seconds = sum(verdict.seconds for verdict in verdicts) if elapsed is None else elapsed
    console.print(f"{len(verdicts):13} obligations in {seconds:.1f} s")


def print_rule_verdicts(
    console: Console,
    readings: Sequence[Reading],
    only: RuleID | None,
    verdicts: Sequence[Verdict],
) -> None:
    """Print the verdict on each rule. Readings with the same verdicts share one list."""
    holding = {verdict.name for verdict in verdicts if verdict.result == "holds"}
    lists: dict[tuple[RuleVerdict, ...], list[str]] = {}
    for reading in readings:
        found = (
            *rule_verdicts(reading, only, holding),
            *container_verdicts(reading, only, holding),
        )
        if found:
            lists.setdefault(found, []).append(reading.name)
    for found, names in lists.items():
        console.print(f"Under {' and '.join(names)}, for any cluster size:")
        for rule in found:
            colour = {"proved": "green", "false": "yellow"}.get(rule.truth, "red")
            console.print(f"  [{colour}]{rule.words:19}[/{colour}]  {rule.title}", highlight=False)
            for line in rule.details:
                text = fill(" " * 6 + line, min(console.width, 100), subsequent_indent=" " * 8)
                console.print(text, markup=False, highlight=False)
    if lists and only is not None:
        console.print("These proofs assume the other rules' invariants. Omit --only to prove them.")


def verdict_json(verdict: Verdict) -> dict[str, Any]:
    """Return a verdict as a JSON object."""
    return {
        "name": verdict.name,
        "kind": str(verdict.kind),
        "rules": [entry.value for entry in verdict.rules],
        "result": str(verdict.result),
        "seconds": round(verdict.seconds, 4),
        "story": list(verdict.story),
    }


def print_explanation(console: Console, explanation: Explanation) -> None:
    """Print an obligation's statement, and its run as a table of steps."""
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
    """Write and list a trace for each mscs-page invariant that a reading does not guarantee.

    Raises:
        UnusableInput: The folder is not writable.
        typer.BadParameter: An output file already exists.
    """
    make_folder(folder, "--counterexamples")
    table = Table("reading", "violated invariant", "cause", "trace")
    for column in table.columns:
        column.overflow = "fold"  # never truncate a file name
    for reading in readings:
        for counterexample, trace in counterexample_traces(reading):
            path = folder / f"{reading.name}-{counterexample.invariant.name}.jsonl"
            _write_new(path, dump_trace(trace))
            table.add_row(
                reading.name, counterexample.invariant.name, counterexample.cause, path.name
            )
    console.print(table)
    console.print(f"Output folder: {escape(str(folder))}")
    console.print("Each trace conforms to its own reading. To confirm this, run:")
    console.print("  clusckpt check --reading READING TRACE", highlight=False)
    console.print("Omit --reading to see which readings allow a trace.")


def _write_new(path: Path, text: str) -> None:
    if path.exists():
        message = f"{path}: file already exists; choose another folder"
        raise typer.BadParameter(message, param_hint="--counterexamples")
    write_file(path, text.encode(), "--counterexamples")
