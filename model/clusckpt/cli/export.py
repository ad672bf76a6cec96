"""`clusckpt export`: what was read, in the formats of this program."""

from collections.abc import Sequence
from enum import StrEnum
from importlib import resources
from pathlib import Path
from typing import Annotated

import typer
from msgspec.structs import replace
from rich.console import Console

from clusckpt.cli.options import OutputOption, StandInsOption, chosen_stand_ins, keep
from clusckpt.cli.output import notes, opened, write_exactly, write_json_text
from clusckpt.design.review import ReviewInput, read_design
from clusckpt.files.cluster_file import dump_cluster
from clusckpt.files.errors import UnusableInput
from clusckpt.files.locations import FileLine
from clusckpt.files.messages import escaped
from clusckpt.files.pseudonyms import StandIns
from clusckpt.files.trace_checks import header_faults
from clusckpt.files.trace_file import dump_trace
from clusckpt.importers.logs.trace import SKEW, trace_of
from clusckpt_spec.formats.trace import Trace


class Target(StrEnum):
    """What is written."""

    TRACE = "trace"
    CLUSTER = "cluster"
    SCRIPT = "script"


SCRIPT = resources.files("clusckpt").joinpath("data", "powershell", "Export-ClusterDesign.ps1")
"""What collects the design of a cluster on Windows; it only reads."""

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
        help="Output type: trace (clusckpt-trace/1), cluster (clusckpt-cluster/1), or script "
        "(a read-only PowerShell script that collects a cluster design; takes no FILE).",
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
    skew: SkewOption = SKEW,
    stand_ins: StandInsOption = None,
) -> None:
    """Convert cluster exports and logs to a design or a trace, or write the collector script.

    A trace contains the cluster design and the checkpoint saves and failed restores found in the
    logs. Pass it to clusckpt check. Unreadable lines and log entries that match no checkpoint are
    listed on standard error.

    Example: clusckpt export cluster.yaml cluster.log System.xml --to trace --output trace.jsonl

    To get the collector script: clusckpt export --to script --output Export-ClusterDesign.ps1
    """
    if to is Target.SCRIPT:
        written = SCRIPT.read_text(encoding="utf-8-sig")
    elif inputs:
        replacing = chosen_stand_ins(stand_ins)
        written = _exported(inputs, to, skew, replacing)
        keep(replacing, stand_ins)
    else:
        message = f"--to {to} needs at least one file that describes the cluster"
        raise typer.BadParameter(message, param_hint="FILE")
    with opened(output) as console:
        write = write_exactly if to is Target.SCRIPT else write_json_text
        write(console, written)


def _exported(inputs: Sequence[Path], to: Target, skew: float, replacing: StandIns | None) -> str:
    """The text of a cluster or a trace, with notes on what was not read."""
    console = notes()
    with console.status("reading"):  # which shows on a terminal only; a log may have gigabytes
        given = read_design(inputs)
    for one in given.unreadable:
        console.print(f"{_place(one.path, one.line)}: not read: {escaped(one.reason)}")
    for assumed in (one for facts in given.facts for one in facts.assumed):
        console.print(f"assumed: {assumed}")
    if to is Target.CLUSTER:
        cluster = given.exported()
        return dump_cluster(replacing.cluster(cluster) if replacing else cluster)
    trace = _retold(given, skew, console)
    return dump_trace(replacing.whole_trace(trace, given.files[0]) if replacing else trace)


def _retold(given: ReviewInput, skew: float, console: Console) -> Trace:
    """The trace, with a note on whatever is not in it.

    Raises:
        UnusableInput: nothing in the logs is about a checkpoint of the cluster.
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
    trace, left_out = trace_of(cluster, logs, skew)
    for one in left_out:
        place = _place(one.log, one.sighting.line)
        console.print(f'{place}: skipped "{one.sighting.kind}" entry: {one.reason}')
    if not trace.lines:
        came = "no log entries about this cluster's checkpoints"
        allowed = "a cluster design, and a log with a save or restore of one of its checkpoints"
        advice = "check that the design and the logs come from the same cluster and period"
        raise UnusableInput(given.files[0], None, came, allowed, advice)
    if found := next(header_faults(trace.header), None):
        raise FileLine(given.files[0]).refusal(*found)
    return trace


def _place(path: str, line: int | None) -> str:
    return escaped(path) if line is None else f"{escaped(path)}:{line}"
