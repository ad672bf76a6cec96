"""`clusckpt export`: convert exports and logs to a design or a trace."""

from collections.abc import Sequence
from enum import StrEnum
from functools import partial
from importlib import resources
from pathlib import Path
from typing import Annotated

import typer
from msgspec.structs import replace
from rich.console import Console

from clusckpt.cli.options import OutputOption, PseudonymsOption, open_pseudonyms, save_pseudonyms
from clusckpt.cli.output import open_output, stderr_console, write_json_text, write_verbatim
from clusckpt.design.review import ReviewInput, read_design
from clusckpt.design.review.exports import doubt_lost_in_export, with_unknown_lists
from clusckpt.files.designs.cluster_file import dump_cluster
from clusckpt.files.errors import UnusableInput
from clusckpt.files.pseudonyms import Pseudonyms
from clusckpt.files.syntax.locations import FileLine
from clusckpt.files.traces.trace_checks import header_faults
from clusckpt.files.traces.trace_file import dump_trace
from clusckpt.importers.logs.trace import DEFAULT_SKEW, trace_from_logs
from clusckpt.messages.problems import print_problem
from clusckpt.messages.text import escaped
from clusckpt_spec.formats.trace import Trace


class Target(StrEnum):
    """The output types of `--to`."""

    TRACE = "trace"
    CLUSTER = "cluster"
    SCRIPT = "script"
    LOGGER = "logger"


SCRIPT = resources.files("clusckpt").joinpath("data", "powershell", "Export-ClusterDesign.ps1")
"""The read-only PowerShell script that collects a cluster design on Windows."""

LOGGERS = {
    ".py": resources.files("clusckpt").joinpath("logger.py"),
    ".ps1": resources.files("clusckpt").joinpath("data", "powershell", "ClusterLog.ps1"),
}
"""The files with which an application logs its writes, by extension."""

Inputs = Annotated[
    list[Path] | None,
    typer.Argument(
        metavar="FILE",
        help="Files that describe one cluster, in any format that review reads. For a trace, add "
        "cluster logs or event log exports (XML, CSV or text).",
        show_default=False,
    ),
]
TargetOption = Annotated[
    Target,
    typer.Option(
        "--to",
        help="Output type: trace (clusckpt-trace/1), cluster (clusckpt-cluster/1), script (a "
        "read-only PowerShell script that collects a cluster design), or logger (a .py or .ps1 "
        "file with which an application logs its writes). The last two take no FILE.",
    ),
]
SkewOption = Annotated[
    float,
    typer.Option(
        "--skew",
        min=0,
        metavar="SECONDS",
        help="Maximum clock difference between nodes, for --to trace.",
    ),
]


def export(
    to: TargetOption,
    inputs: Inputs = None,
    output: OutputOption = None,
    skew: SkewOption = DEFAULT_SKEW,
    stand_ins: PseudonymsOption = None,
) -> None:
    """Convert cluster exports and logs to a design or a trace, or write one of our scripts.

    A trace contains the cluster design and the checkpoint saves and failed restores found in the
    logs. Pass it to clusckpt check. Unreadable lines and log entries that match no checkpoint are
    listed on standard error.

    Example: clusckpt export cluster.yaml cluster.log System.xml --to trace --output trace.jsonl

    To get the collector script: clusckpt export --to script --output Export-ClusterDesign.ps1

    To get the logger for an application: clusckpt export --to logger --output cluster_log.py
    """
    if to is Target.SCRIPT:
        written = SCRIPT.read_text(encoding="utf-8-sig")
    elif to is Target.LOGGER:
        written = _logger(output)
    elif inputs:
        pseudonyms = open_pseudonyms(stand_ins)
        written = _convert(_read(inputs, stand_ins), to, skew, pseudonyms)
        save_pseudonyms(pseudonyms, stand_ins)
    else:
        message = f"--to {to} needs at least one file that describes the cluster"
        raise typer.BadParameter(message, param_hint="FILE")
    with open_output(output) as console:
        write = write_verbatim if to in {Target.SCRIPT, Target.LOGGER} else write_json_text
        write(console, written)


def _logger(output: Path | None) -> str:
    source = LOGGERS.get(output.suffix.lower()) if output else None
    if source is None:
        message = "--to logger needs a file that ends in .py for Python, or in .ps1 for PowerShell"
        raise typer.BadParameter(message, param_hint="--output")
    return source.read_text(encoding="utf-8")


def _read(inputs: Sequence[Path], mapping: Path | None) -> ReviewInput:
    """Read the files, and print notes on input that was not read."""
    with stderr_console().status("reading"):  # Shown on a terminal only. A log can be gigabytes.
        given = read_design(inputs, mapping)
    for entry in given.unreadable:
        details = f"{_location(entry.path, entry.line)}: not read: {entry.reason}"
        print_problem(details, "not read", entry.path, entry.line)
    for path, facts in zip(given.files, given.facts, strict=True):
        for assumed in facts.assumed:
            print_problem(f"assumed: {assumed}", "something was assumed", path)
        for doubt in facts.doubts:
            if doubt.is_likely:
                kind = "warning: YAML has probably split or joined a key"
                print_problem(f"warning: {doubt.sentence}", kind, path)
    return given


def _convert(given: ReviewInput, to: Target, skew: float, pseudonyms: Pseudonyms | None) -> str:
    """Return the design or trace as text."""
    if to is Target.CLUSTER:
        cluster = given.as_design()
        if pseudonyms:
            cluster = pseudonyms.consistently(partial(pseudonyms.cluster, cluster))
        if reason := doubt_lost_in_export(given, cluster):
            kind = "warning: the lists are marked as not known, because the files do not pass"
            print_problem(f"{kind}: {reason}", kind)
            cluster = with_unknown_lists(cluster)
        return dump_cluster(cluster)
    trace = _trace_from_logs(given, skew, stderr_console())
    if pseudonyms:
        trace = pseudonyms.consistently(partial(pseudonyms.whole_trace, trace, given.files[0]))
    return dump_trace(trace)


def _trace_from_logs(given: ReviewInput, skew: float, console: Console) -> Trace:
    """Build a trace from the logs, and print a note for each skipped entry.

    Raises:
        UnusableInput: No log entry concerns a checkpoint of the cluster.
    """
    logs = {
        path: facts.sightings
        for path, facts in zip(given.files, given.facts, strict=True)
        if facts.sightings
    }
    cluster = given.cluster
    if not cluster.nodes:
        named = {seen.node: None for log in logs.values() for seen in log if seen.node}
        cluster = replace(cluster, nodes=tuple(named))
    trace, left_out = trace_from_logs(cluster, logs, skew)
    for entry in left_out:
        location = _location(entry.log, entry.sighting.line)
        kind = f'skipped "{entry.sighting.kind}" entry'
        print_problem(f"{location}: {kind}: {entry.reason}", kind, entry.log, entry.sighting.line)
    if not trace.lines:
        problem = "no log entries about this cluster's checkpoints"
        allowed = "a cluster design, and a log with a save or restore of one of its checkpoints"
        advice = "check that the design and the logs come from the same cluster and period"
        raise UnusableInput(given.files[0], None, problem, allowed, advice)
    if fault := next(header_faults(trace.header), None):
        raise FileLine(given.files[0]).refusal(*fault)
    console.print(
        "these logs omit writes, starts and moves; check is undecided if a line needs one of those "
        'events, until you add them and remove "missing" from the header'
    )
    return trace


def _location(path: str, line: int | None) -> str:
    return escaped(path) if line is None else f"{escaped(path)}:{line}"
