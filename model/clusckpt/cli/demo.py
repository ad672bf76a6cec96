"""`clusckpt demo`: run review, check and prove on bundled examples."""

from importlib import resources
from pathlib import Path
from time import perf_counter
from typing import Annotated

import typer
from rich.console import Console

from clusckpt.checking.api import check
from clusckpt.checking.text import show_verdict
from clusckpt.cli import prove
from clusckpt.cli.options import OutputOption
from clusckpt.cli.output import open_output
from clusckpt.cli.prove_report import print_totals
from clusckpt.design.review import document_of, read_design, review_design, show_review
from clusckpt_spec.readings import WINDOWS_OBSERVED

DESIGN = "page-example.yaml"
VIOLATING_TRACE = "rc11-login-mode-flips.jsonl"
"""The only bundled incident in which the cluster violated a rule."""

Quick = Annotated[bool, typer.Option("--quick", help="Skip the proofs.")]


def demo(
    quick: Quick = False,  # noqa: FBT002 - a command-line switch
    output: OutputOption = None,
) -> None:
    """Run review, check and prove on bundled examples.

    The exit status is 0 if each gives its expected result: the review finds the key collision,
    exactly one incident violates a rule, and every proof obligation holds.

    Example: clusckpt demo --quick
    """
    with (
        resources.as_file(resources.files("clusckpt").joinpath("data")) as data,
        open_output(output) as console,
    ):
        as_expected = [_review(console, data), _check(console, data)]
        if not quick:
            as_expected.append(_prove(console))
    raise typer.Exit(0 if all(as_expected) else 1)


def _review(console: Console, data: Path) -> bool:
    console.rule("1. clusckpt review: find key collisions in a cluster design")
    review = review_design(read_design([data / "clusters" / DESIGN]))
    show_review(console, document_of(review))
    return review.status == 1


def _check(console: Console, data: Path) -> bool:
    console.rule("2. clusckpt check: check traces of published incidents against the rules")
    report = check(sorted((data / "incidents").glob("*.jsonl")), other_readings=False)
    failed = [trace for trace in report.traces if trace.verdict != "conforms"]
    console.print(f"{len(report.traces) - len(failed)} of {len(report.traces)} traces conform.")
    for trace in failed:
        show_verdict(console, trace)
    return report.status == 1 and [Path(trace.trace).name for trace in failed] == [VIOLATING_TRACE]


def _prove(console: Console) -> bool:
    console.rule("3. clusckpt prove: prove the invariants with Z3 for any cluster size")
    started = perf_counter()
    verdicts = list(prove.run_proofs([WINDOWS_OBSERVED], None))
    print_totals(console, verdicts, perf_counter() - started)
    return prove.exit_status(verdicts) == 0
