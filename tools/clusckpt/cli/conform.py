"""`clusckpt conform`: options and help.

The implementation is in `conform_runner`, which is imported lazily to keep start-up fast.
"""

from enum import StrEnum
from pathlib import Path
from typing import Annotated

import typer

from clusckpt.cli.options import OutputOption, ReportFormat
from clusckpt_spec.readings import READINGS


class Suite(StrEnum):
    """The kinds of test programs: generated, or a fixed set for slow systems."""

    RANDOM = "random"
    QUICK = "quick"


class Disruption(StrEnum):
    """Calls that affect the whole cluster."""

    CRASHES = "crashes"
    QUORUM_LOSS = "quorum-loss"
    DATABASE_RESTORE = "database-restore"


_IMPLEMENTATION = "Implementation (instead of COMMAND)"
_RULES = "Rules"
_PROGRAMS = "Test programs"
_SAFETY = "Real clusters"
_RESULTS = "Results"

Command = Annotated[
    list[str] | None,
    typer.Argument(
        metavar="COMMAND...", help="The adapter and its arguments, after --.", show_default=False
    ),
]
ModelOption = Annotated[
    str | None,
    typer.Option(
        "--model",
        metavar="READING",
        help="Test the reference model under this reading.",
        rich_help_panel=_IMPLEMENTATION,
    ),
]
ConsoleOption = Annotated[
    Path | None,
    typer.Option(
        "--console",
        metavar="FILE",
        help="Test a cluster manually: you run each command and enter the result (about 65 "
        "questions). FILE saves your answers so that you can resume.",
        rich_help_panel=_IMPLEMENTATION,
    ),
]
ReadingsOption = Annotated[
    list[str] | None,
    typer.Option(
        "--reading",
        metavar="NAME",
        help=f"Interpretation of the documents to test against: {', '.join(READINGS)}, or a TOML "
        "file. Repeatable; the implementation passes if one reading allows all its behaviour.",
        show_default="mscs-page, kb174070, windows-observed",
        rich_help_panel=_RULES,
    ),
]
RulesOption = Annotated[
    list[str] | None,
    typer.Option(
        "--rules", metavar="RULE", help="Test only this rule. Repeatable.", rich_help_panel=_RULES
    ),
]
RequireOption = Annotated[
    list[str] | None,
    typer.Option(
        "--require",
        metavar="RULE",
        help="Exit with status 3 if this rule was not tested. Repeatable.",
        rich_help_panel=_RULES,
    ),
]
KeepGoingOption = Annotated[
    bool,
    typer.Option(
        "--keep-going",
        help="After a violation, continue testing the other rules.",
        rich_help_panel=_RULES,
    ),
]
SuiteOption = Annotated[
    Suite,
    typer.Option(
        "--suite",
        metavar="NAME",
        help="random: generated programs. quick: fixed test cases for slow systems; --dry-run "
        "prints their resets and moves. The quick suite saves its traces and progress in "
        "--artifacts (default: clusckpt-quick) and resumes after an interruption.",
        rich_help_panel=_PROGRAMS,
    ),
]
BudgetOption = Annotated[
    list[str] | None,
    typer.Option(
        "--budget",
        metavar="LIMIT",
        help="Limit in programs (200) or seconds (60s). Repeat to set both.",
        show_default="200 programs; at most 12 with --console",
        rich_help_panel=_PROGRAMS,
    ),
]
SeedOption = Annotated[
    int,
    typer.Option(
        "--seed",
        min=0,
        metavar="N",
        help="Random seed for generating programs.",
        rich_help_panel=_PROGRAMS,
    ),
]
DatabaseOption = Annotated[
    Path | None,
    typer.Option(
        "--database",
        metavar="FOLDER",
        help="Save failing programs here and replay them first on the next run.",
        rich_help_panel=_PROGRAMS,
    ),
]
ShrinkOption = Annotated[
    bool | None,
    typer.Option(
        "--shrink/--no-shrink",
        help="Shrink failures, which takes many resets. By default, only the random suite does.",
        show_default=False,
        rich_help_panel=_PROGRAMS,
    ),
]
MaxShrinksOption = Annotated[
    int | None,
    typer.Option(
        "--max-shrinks",
        min=0,
        metavar="N",
        help="Use at most this many resets to shrink a failure.",
        show_default="100",
        rich_help_panel=_PROGRAMS,
    ),
]
CaseOption = Annotated[
    list[str] | None,
    typer.Option(
        "--case",
        metavar="NAME",
        help="Run only this case of the quick suite; --dry-run lists the cases. Repeatable.",
        rich_help_panel=_PROGRAMS,
    ),
]
SkipOption = Annotated[
    list[str] | None,
    typer.Option(
        "--skip",
        metavar="NAME",
        help="Leave out this case of the quick suite, which then cannot pass. Repeatable.",
        rich_help_panel=_PROGRAMS,
    ),
]
ExcludeOption = Annotated[
    list[str] | None,
    typer.Option(
        "--exclude",
        metavar="KIND",
        help="Leave out a kind of input to get past a known defect, such as non-ascii-names, nuls "
        "or large-trees. Repeatable.",
        rich_help_panel=_PROGRAMS,
    ),
]
TimeoutOption = Annotated[
    float,
    typer.Option(
        "--timeout",
        min=0.1,
        max=3600,
        metavar="SECONDS",
        help="Time to wait for each adapter response.",
        rich_help_panel=_SAFETY,
    ),
]
AllowOption = Annotated[
    list[Disruption] | None,
    typer.Option(
        "--allow",
        metavar="NAME",
        help=f"Add a disruptive case to the quick suite: {', '.join(Disruption)}. Repeatable.",
        rich_help_panel=_SAFETY,
    ),
]
KeyPrefixOption = Annotated[
    str | None,
    typer.Option(
        "--key-prefix",
        metavar="KEY",
        help="Put all test keys under this subkey of Software.",
        rich_help_panel=_SAFETY,
    ),
]
DryRunOption = Annotated[
    bool,
    typer.Option(
        "--dry-run",
        help="List what a run may change, without starting the adapter.",
        rich_help_panel=_SAFETY,
    ),
]
ArtifactsOption = Annotated[
    Path | None,
    typer.Option(
        "--artifacts",
        metavar="FOLDER",
        help="Write each violation here as a trace, replay script, minimized trace and vector.",
        rich_help_panel=_RESULTS,
    ),
]
CoverageOption = Annotated[
    bool,
    typer.Option(
        "--coverage",
        help="List the rules, data and calls that were and were not tested in the text report.",
        rich_help_panel=_RESULTS,
    ),
]
DiffOption = Annotated[
    tuple[Path, Path] | None,
    typer.Option(
        "--diff",
        metavar="OLD NEW",
        help="Compare two JSON reports rule by rule.",
        rich_help_panel=_RESULTS,
    ),
]
FormatOption = Annotated[ReportFormat, typer.Option("--format", help="Report format.")]


def conform(  # noqa: PLR0913, PLR0917 - each is an option, and typer passes them by name
    command: Command = None,
    model: ModelOption = None,
    console: ConsoleOption = None,
    reading: ReadingsOption = None,
    rules: RulesOption = None,
    budgets: BudgetOption = None,
    seed: SeedOption = 0,
    timeout: TimeoutOption = 60.0,
    database: DatabaseOption = None,
    artifacts: ArtifactsOption = None,
    diff: DiffOption = None,
    form: FormatOption = ReportFormat.TEXT,
    output: OutputOption = None,
    *,
    keep_going: KeepGoingOption = False,
    suite: SuiteOption = Suite.RANDOM,
    allow: AllowOption = None,
    shrink: ShrinkOption = None,
    max_shrinks: MaxShrinksOption = None,
    case: CaseOption = None,
    skip: SkipOption = None,
    exclude: ExcludeOption = None,
    key_prefix: KeyPrefixOption = None,
    dry_run: DryRunOption = False,
    require: RequireOption = None,
    coverage: CoverageOption = False,
) -> None:
    """Test an implementation against the checkpoint rules.

    Example: clusckpt conform -- python my_adapter.py

    COMMAND starts an adapter that speaks clusckpt-adapter/1 on standard input and output.
    Hypothesis generates test programs (sequences of calls), and clusckpt checks each result. The
    first program that violates a rule is shrunk and printed step by step, with the observed result
    (got), the allowed results and the rule (because).

    Exit status: 0 no violation within the budget, 1 violation, 2 invalid option or the adapter did
    not start, 3 undecided or adapter fault.

    Test against one reading for a minute and save the failures:
    clusckpt conform --reading mscs-page --budget 60s --artifacts found -- ./adapter --verbose

    Test the reference model: clusckpt conform --model windows-observed --reading mscs-page

    Compare two reports: clusckpt conform --diff old.json new.json
    """
    from clusckpt.cli.conform_runner import RunOptions, diff_reports, run_conformance

    if diff is not None:
        raise typer.Exit(diff_reports(*diff, output))
    options = RunOptions(
        command=tuple(command or ()),
        model=model,
        console=console,
        readings=tuple(reading or ()),
        rules=tuple(rules or ()),
        budgets=tuple(budgets or ()),
        seed=seed,
        timeout=timeout,
        database=database,
        artifacts=artifacts,
        form=form,
        output=output,
        keep_going=keep_going,
        quick=suite is Suite.QUICK,
        allow=frozenset(allow or ()),
        shrink=shrink,
        key_prefix=key_prefix,
        dry_run=dry_run,
        required=tuple(require or ()),
        coverage=coverage,
        max_shrinks=max_shrinks,
        cases=frozenset(case or ()),
        skip=frozenset(skip or ()),
        exclude=tuple(exclude or ()),
    )
    raise typer.Exit(run_conformance(options))
