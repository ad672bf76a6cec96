"""Run `clusckpt conform` on one mutant of the example cluster, and classify the result."""

import os
import shutil
import subprocess
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path
from tempfile import TemporaryDirectory

from clusckpt.testkit.conformance.reports.report import load_report
from clusckpt_spec.formats.conformance import ConformanceReport

_CONFORM = (
    "from signal import *; signal(SIGTERM, default_int_handler);"
    "from clusckpt.cli import main; main()"
)
"""The command line, with a SIGTERM handler so that terminating it also stops the adapter."""


class Outcome(StrEnum):
    """How a mutant was detected, or that it survived."""

    VIOLATION = "violation"
    FAULT = "fault"
    SURVIVED = "survived"


@dataclass(frozen=True, slots=True)
class Trial:
    """The outcome of a run, with a detail: the violated rules, the faults or the skipped calls."""

    outcome: Outcome
    about: str


def run_conform(
    folder: Path, changed: dict[str, str], options: Sequence[str] = (), limit_s: float = 3600
) -> Trial:
    """Run `clusckpt conform` on a modified copy of the example cluster.

    Args:
        folder: the source of the example cluster.
        changed: the new text of each modified file.
        options: options for `clusckpt conform`.
        limit_s: the overall timeout in seconds. `conform` has its own timeout per call.
    """
    with TemporaryDirectory(prefix="mutant-", ignore_cleanup_errors=True) as directory:
        copy = Path(shutil.copytree(folder, Path(directory, folder.name)))
        for name, text in changed.items():
            (copy / name).write_text(text, encoding="utf-8")
        report = Path(directory, "report.json")
        command = [sys.executable, "-c", _CONFORM, "conform", "--timeout", "5", *options]
        command += ["--format", "json", "--output", str(report), "--"]
        command += [sys.executable, str(copy / "adapter.py"), "--delay", "0.05"]
        with subprocess.Popen(  # noqa: S603 - the command is our own
            command,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            text=True,
            env=os.environ | {"TMPDIR": directory},
        ) as process:
            try:
                _, errors = process.communicate(timeout=limit_s)
            except subprocess.TimeoutExpired:
                process.terminate()
                process.communicate()
                return Trial(Outcome.SURVIVED, f"nothing was found in {limit_s:g} s")
        if report.exists():
            return classify_report(load_report(report))
        return Trial(Outcome.FAULT, " ".join(errors.split()))


def classify_report(report: ConformanceReport) -> Trial:
    """Classify a report. An adapter that answered no calls counts as a fault."""
    if report.verdict == "violates":
        broken = (item.rule for item in (*report.findings, *report.refutations))
        return Trial(Outcome.VIOLATION, ", ".join(dict.fromkeys(broken)))
    if report.faults or not report.calls:
        faults = (f"{item.kind} at {item.method}: {item.detail}" for item in report.faults)
        return Trial(Outcome.FAULT, "; ".join(faults) or "no call was answered")
    left_out = (f"{name} {times}" for name, times in report.unsupported.items())
    return Trial(Outcome.SURVIVED, f"left out: {', '.join(left_out) or 'nothing'}")
