"""`clusckpt conform`: the command and its help. The options are in `conform_options`.

The implementation is in `conform_runner`, which is imported lazily to keep start-up fast.
"""

from typing import Any

import typer

from clusckpt.cli.conform_options import ConformOptions
from clusckpt_spec.signatures import signature
lazy from clusckpt.cli.conform_runner import diff_reports, run_conformance


def conform(*args: Any, **kwargs: Any) -> None:  # noqa: ANN401 - the fields of ConformOptions
    """Test an implementation against the checkpoint rules.

    Example: clusckpt conform -- python my_adapter.py

    COMMAND starts an adapter that speaks clusckpt-adapter/1 on standard input and output.
    clusckpt generates test programs (sequences of calls), and checks each result. The first
    program that violates a rule is shrunk and printed step by step, with the observed result
    (got), the allowed results and the rule (because).

    Exit status: 0 conforms, 1 violation, 2 invalid option or the adapter did not start, 3 undecided
    or adapter fault.

    Test against one reading for a minute and save the failures:
    clusckpt conform --reading mscs-page --budget 60s --artifacts found -- ./adapter --verbose

    Test a Python class: clusckpt conform impl.py:MyCluster

    Test the reference model: clusckpt conform --model windows-observed --reading mscs-page

    Compare two reports: clusckpt conform --diff old.json new.json
    """
    options = ConformOptions(*args, **kwargs)
    if options.diff is not None:
        raise typer.Exit(diff_reports(*options.diff, options.output))
    raise typer.Exit(run_conformance(options))


# Typer reads the options from the signature, so each is declared only once, as a field.
conform.__signature__ = signature(ConformOptions)  # type: ignore[attr-defined]
