"""`clusckpt prove`: discharge the proof obligations, or check the user's own invariants.

`clusckpt_proofs` is imported lazily only, so that other commands do not depend on it.
"""

import difflib
import os
import re
from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass
from itertools import count, product
from pathlib import Path
from time import perf_counter
from typing import Annotated

import typer
from rich.console import Console

from clusckpt.cli.errors import UNDECIDED
from clusckpt.cli.options import Format, FormatOption, OutputOption, resolve_reading
from clusckpt.cli.output import errors_field, open_report, stderr_console, write_json
from clusckpt.cli.progress import transient_bar
from clusckpt.cli.prove_report import (
    Verdict,
    print_explanation,
    print_rule_verdicts,
    print_totals,
    print_verdict,
    verdict_json,
    write_counterexamples,
)
from clusckpt.files.atomic_write import make_folder, write_file
from clusckpt.files.reading_file import require_distinct_names
from clusckpt.files.traces.trace_file import dump_trace
from clusckpt.messages.secondary_output import errors_so_far, failed_outputs, secondary_output
from clusckpt.messages.text import escaped, quoted, shell_command
from clusckpt_spec.readings import READINGS, WINDOWS_OBSERVED, Reading
from clusckpt_spec.register import RuleID, rule
lazy from clusckpt_proofs import PROVED_READINGS, obligations
lazy from clusckpt_proofs import prove as prove_obligations
lazy from clusckpt_proofs.certificates import certify
lazy from clusckpt_proofs.engine import check_rule_formulas
lazy from clusckpt_proofs.explanation import explain_obligation
lazy from clusckpt_proofs.queries import Bounds, check_invariant, load_queries
lazy from clusckpt_spec.system.workers import WorkerCrashed

_MAX_COMPARED_LENGTH = 200
"""How many characters of an unknown obligation name are used to suggest similar names."""

_RESULTS = "Explanations and evidence"
_QUERIES = "Your own invariants"

Only = Annotated[
    str | None,
    typer.Option(
        "--only",
        metavar="RULE",
        help="Prove only the obligations of this rule. `clusckpt rules` lists the rule IDs.",
    ),
]
Readings = Annotated[
    list[str] | None,
    typer.Option(
        "--reading",
        metavar="NAME",
        help="The built-in reading (interpretation of the sources) to prove under. Repeatable.",
        show_default="all, or windows-observed with --invariant",
    ),
]
Summary = Annotated[
    bool,
    typer.Option(
        "--summary",
        help="Print only the verdict on each rule and the totals, not one line per obligation. "
        "In a terminal this is the default, unless --only is given, and failures are listed too.",
    ),
]

Jobs = Annotated[
    int | None,
    typer.Option("--jobs", min=1, help="Number of worker processes. Default: one per CPU core."),
]
Certificates = Annotated[
    Path | None,
    typer.Option(
        "--certificates",
        metavar="FOLDER",
        help="Write proof certificates (SMT-LIB 2 files, runs and a manifest) to a new or empty "
        "folder. Verify them with `python -m clusckpt_proofs.recheck FOLDER`.",
        rich_help_panel=_RESULTS,
    ),
]
Explain = Annotated[
    str | None,
    typer.Option(
        "--explain",
        metavar="OBLIGATION",
        help="Show the result of one obligation. If it has a witness or counterexample, show "
        "each step and what it changed.",
        rich_help_panel=_RESULTS,
    ),
]
Counterexamples = Annotated[
    Path | None,
    typer.Option(
        "--counterexamples",
        metavar="FOLDER",
        help="Instead of proving, write a trace for each mscs-page invariant that a reading does "
        "not guarantee. With --invariant, write the traces of your queries here (default: "
        "counterexamples).",
        rich_help_panel=_RESULTS,
    ),
]
InvariantFile = Annotated[
    Path | None,
    typer.Option(
        "--invariant",
        metavar="FILE.py",
        help="Check the invariants and reachability queries in a z3py file. "
        "The file is executed as Python code.",
        rich_help_panel=_QUERIES,
    ),
]
SearchScope = Annotated[
    tuple[int, int, int] | None,
    typer.Option(
        "--scope",
        metavar="NODES RESOURCES KEYS",
        help="Search for a counterexample in this cluster size only. Default: several sizes, "
        "up to one element for each variable of the query.",
        rich_help_panel=_QUERIES,
    ),
]
Steps = Annotated[
    int | None,
    typer.Option(
        "--steps",
        min=0,
        help="Maximum length of a counterexample. Default: 14 in small scopes, otherwise 10.",
        rich_help_panel=_QUERIES,
    ),
]
Without = Annotated[
    list[str] | None,
    typer.Option(
        "--without",
        metavar="ACTION",
        help="Assume that this action, such as lose_copy, never happens; `faults` selects all "
        "faults. Repeatable.",
        rich_help_panel=_QUERIES,
    ),
]
DesignFile = Annotated[
    Path | None,
    typer.Option(
        "--design",
        metavar="FILE",
        help="Ask about the nodes, possible owners and checkpoints of this design only. "
        "The collector's JSON works too.",
        rich_help_panel=_QUERIES,
    ),
]
Resources = Annotated[
    list[str] | None,
    typer.Option(
        "--resource",
        metavar="NAME",
        help="Restrict the parameters of each query, but not its inner quantifiers, to this "
        "resource of the design. Repeatable.",
        show_default="all",
        rich_help_panel=_QUERIES,
    ),
]
Timeout = Annotated[
    float | None,
    typer.Option(
        "--timeout",
        metavar="SECONDS",
        min=0,
        help="Time limit for each query. Default: a fixed amount of solver work, which gives the "
        "same verdict on a busy machine.",
        rich_help_panel=_QUERIES,
    ),
]


def prove(  # noqa: PLR0913, PLR0917 - each parameter is an option
    only: Only = None,
    reading: Readings = None,
    summary: Summary = False,  # noqa: FBT002 - a command-line switch
    jobs: Jobs = None,
    certificates: Certificates = None,
    explain: Explain = None,
    counterexamples: Counterexamples = None,
    form: FormatOption = Format.TEXT,
    output: OutputOption = None,
    invariant: InvariantFile = None,
    scope: SearchScope = None,
    steps: Steps = None,
    timeout: Timeout = None,
    without: Without = None,
    design: DesignFile = None,
    resource: Resources = None,
) -> None:
    """Prove the invariants with Z3 for any cluster size, or check your own.

    Example: clusckpt prove --only CKPT-CAPTURE-ONLINE

    The report ends with a verdict on each rule and on the theorem setting_survives: proved, or
    false under that reading, with the weaker claim that is proved.

    Each proof obligation has a kind. The invariants are inductive (initial, step), actions satisfy
    their theorems (theorem), pending changes are eventually captured (progress), and every key
    collision can lose data (collision). Executed runs show that the properties are not vacuous
    (witness), that induction fails without each premise (needed), and where a reading
    guarantees less than Microsoft's "Checkpointing" page (counterexample).

    Exit status: 0 all obligations hold (even if a rule is false under a reading), 1 an obligation
    fails, 2 invalid input, 3 undecided.
    """
    if invariant is not None:
        if only or certificates or explain:
            message = "cannot be combined with --only, --certificates or --explain"
            raise typer.BadParameter(message, param_hint="--invariant")
        readings = [resolve_reading(name) for name in reading or [WINDOWS_OBSERVED.name]]
        require_distinct_names("--reading", readings)
        folder = counterexamples or Path("counterexamples")
        options = QueryOptions(scope, steps, timeout, without or (), design, resource or ())
        with open_report(output) as console:
            status = check_queries(console, invariant, readings, options, folder, form)
        raise typer.Exit(status)
    for option, value in (("--without", without), ("--design", design), ("--resource", resource)):
        if value:
            message = "needs --invariant FILE.py"
            raise typer.BadParameter(message, param_hint=option)
    chosen = None if only is None else rule(only).id
    readings = [resolve_reading(name) for name in reading or _default_readings()]
    with open_report(output) as console:
        if explain is not None:
            status = _explain(console, readings, explain, form)
        elif counterexamples is not None:
            write_counterexamples(console, readings, counterexamples)
            status = 0
        else:
            status = _prove(console, readings, chosen, jobs, certificates, form, summary=summary)
    raise typer.Exit(status)


def _prove(
    console: Console,
    readings: Sequence[Reading],
    only: RuleID | None,
    jobs: int | None,
    certificates: Path | None,
    form: Format,
    *,
    summary: bool,
) -> int:
    """Print each result as it arrives, the totals and the rules' verdicts; return the status."""
    began = perf_counter()
    verdicts = []
    listed = []
    is_terminal = console.file.isatty()
    shortened = is_terminal and only is None and not summary
    summary = summary or shortened
    for verdict in run_proofs(readings, only, jobs, certificates):
        verdicts.append(verdict)
        # These runs have no certificate, and the report must list what the manifest lists.
        if certificates and "/rules/" in verdict.name and verdict.result == "holds":
            continue
        listed.append(verdict)
        if form is Format.TEXT and (not summary or (is_terminal and verdict.result != "holds")):
            print_verdict(console, verdict)
    if form is Format.JSON:
        records = [verdict_json(verdict) for verdict in listed]
        # The report is a list, so its last entry has the errors of the run.
        write_json(console, [*records[:-1], *(last | errors_field() for last in records[-1:])])
        return exit_status(verdicts)
    if summary:
        print_rule_verdicts(console, readings, only, verdicts)
        print_totals(console, listed, perf_counter() - began)
    else:
        print_totals(console, listed, perf_counter() - began)
        print_rule_verdicts(console, readings, only, verdicts)
    if shortened:
        console.print("To list every obligation, pipe the output or use --output FILE.")
    for error in errors_so_far():
        console.out(f"error: {error}", highlight=False)
    return exit_status(verdicts)


def exit_status(verdicts: Sequence[Verdict]) -> int:
    """Return 1 if an obligation fails, else 3 if one is unknown or there are none, else 0."""
    results = {str(verdict.result) for verdict in verdicts}
    if "fails" in results:
        return 1
    return 3 if "unknown" in results or not results else 0


def run_proofs(
    readings: Sequence[Reading],
    only: RuleID | None,
    jobs: int | None = None,
    certificates: Path | None = None,
) -> Iterator[Verdict]:
    """Discharge the obligations in `jobs` processes (default: all cores) and yield the verdicts.

    Raises:
        typer.BadParameter: A reading has no proofs, or certificates are requested for a single rule
            or in a folder that is not empty.
        ProofsUnfinished: A worker process crashed.
    """
    _require_covered(readings)
    processes = jobs or os.cpu_count() or 1
    try:
        with transient_bar("proving") as done:
            if certificates is None:
                yield from prove_obligations(readings, only, jobs=processes, done=done)
            else:
                _reject_only_option(only)
                reported: set[str] = set()
                action = "write the certificates, so the proofs continue without them"
                # `certify` raises OSError only for an unusable folder, before the first proof.
                # No verdict depends on this block: `prove` below discharges whatever it left.
                with secondary_output(action, reraise=(OSError, WorkerCrashed)) as certifying:
                    for verdict in certify(certificates, readings, jobs=processes, done=done):
                        reported.add(verdict.name)
                        yield verdict
                if certifying.failed:
                    verdicts = prove_obligations(readings, None, jobs=processes, done=done)
                    yield from (verdict for verdict in verdicts if verdict.name not in reported)
            yield from check_rule_formulas(readings, only)
    except WorkerCrashed as error:
        raise ProofsUnfinished(str(error)) from error
    except OSError as error:
        message = f"{certificates}: {error.strerror or error}"
        raise typer.BadParameter(message, param_hint="--certificates") from error


class ProofsUnfinished(typer.Exit):
    """Exit with status 3 because the proofs did not finish, which never counts as a pass."""

    def __init__(self, message: str) -> None:
        """Print the reason to standard error."""
        stderr_console().print(f"clusckpt: {message}")
        super().__init__(UNDECIDED)


def _require_covered(readings: Sequence[Reading]) -> None:
    for reading in readings:
        if reading not in PROVED_READINGS:
            names = ", ".join(entry.name for entry in PROVED_READINGS)
            message = f"no proofs exist for the reading {quoted(reading.name)}; use one of: {names}"
            raise typer.BadParameter(message, param_hint="--reading")


def _reject_only_option(only: RuleID | None) -> None:
    if only is not None:
        message = "cannot be combined with --certificates, which must cover all rules"
        raise typer.BadParameter(message, param_hint="--only")


def _explain(console: Console, readings: Sequence[Reading], name: str, form: Format) -> int:
    """Print one obligation in detail and return the exit status for its result.

    Raises:
        typer.BadParameter: The name is unknown. The message lists similar names.
    """
    _require_covered(readings)
    by_name = {obligation.name: obligation for obligation in obligations(readings)}
    if name not in by_name:
        near = difflib.get_close_matches(name[:_MAX_COMPARED_LENGTH], by_name, cutoff=0.4)
        hint = f"similar names: {', '.join(near)}" if near else "`clusckpt prove | more` lists them"
        message = f"unknown obligation {quoted(name)}; {hint}"
        raise typer.BadParameter(message, param_hint="--explain")
    explanation = explain_obligation(by_name[name])
    if form is Format.JSON:
        write_json(console, asdict(explanation))
    else:
        print_explanation(console, explanation)
    return {"holds": 0, "fails": 1}.get(str(explanation.result), UNDECIDED)


def _default_readings() -> list[str]:
    return [entry.name for entry in PROVED_READINGS if entry.name in READINGS]


@dataclass(frozen=True)
class QueryOptions:
    """The options that apply to every query of a file."""

    scope: tuple[int, int, int] | None
    steps: int | None
    timeout: float | None
    without: Sequence[str]
    design: Path | None
    resources: Sequence[str]


def check_queries(
    console: Console,
    path: Path,
    readings: Sequence[Reading],
    options: QueryOptions,
    folder: Path,
    form: Format,
) -> int:
    """Print the result of each query under each reading, and return the exit status."""
    try:
        bounds = Bounds(*options.scope) if options.scope else None
    except ValueError as error:
        raise typer.BadParameter(str(error), param_hint="--scope") from error
    queries = load_queries(path)
    records = []
    statuses = set()
    for query, reading in product(queries, readings):
        lemmas = [other for other in queries if other is not query and not other.asks_reachable]
        result = check_invariant(
            query,
            reading,
            lemmas=lemmas,
            bounds=bounds,
            timeout=options.timeout,
            steps=options.steps,
            without=options.without,
            design=options.design,
            resources=options.resources,
        )
        trace = None
        with failed_outputs() as errors, secondary_output(f"save the trace of {query.name}"):
            if result.trace:
                content = dump_trace(result.trace).encode()
                trace = _save_trace(folder, f"{reading.name}-{query.name}", content)
        statuses.add(result.status)
        records.append({**vars(result), "trace": trace} | ({"errors": errors} if errors else {}))
        if form is Format.TEXT:
            lines = [*str(result).splitlines(), *(f"  error: {error}" for error in errors)]
            if trace:
                command = shell_command(["clusckpt", "check", "--reading", reading.name, trace])
                lines.append(f"  trace: {command}")
            console.out("\n".join(map(escaped, [*lines, ""])), highlight=False)
    if form is Format.JSON:
        write_json(console, records)
    return 1 if 1 in statuses else max(statuses)


def _save_trace(folder: Path, name: str, content: bytes) -> str:
    """Write a trace without replacing a different file, and return its path."""
    make_folder(folder, "--counterexamples")
    stem = re.sub(r"[^\w-]", "_", name)[:100]
    stems = (stem if number == 1 else f"{stem}-{number}" for number in count(1))
    paths = (folder / f"{numbered}.jsonl" for numbered in stems)
    path = next(
        path
        for path in paths
        if not path.exists() or (path.is_file() and path.read_bytes() == content)
    )
    write_file(path, content, "--counterexamples")
    return str(path)
