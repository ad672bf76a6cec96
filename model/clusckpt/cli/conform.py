"""`clusckpt conform`: does an implementation follow the rules?

What it does is in `conforming`, which is imported only when it is asked for.
"""

from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path
from typing import Annotated

import typer

from clusckpt.cli.options import OutputOption
from clusckpt_spec.readings import READINGS


class ReportFormat(StrEnum):
    """How the report is written."""

    TEXT = "text"
    JSON = "json"
    JUNIT = "junit"


class Suite(StrEnum):
    """Which programs to run."""

    RANDOM = "random"
    QUICK = "quick"


class Disruption(StrEnum):
    """Calls that affect the whole cluster."""

    CRASHES = "crashes"
    QUORUM_LOSS = "quorum-loss"
    DATABASE_RESTORE = "database-restore"


SuiteOption = Annotated[
    Suite,
    typer.Option(
        "--suite",
        help="quick: fixed test cases for slow systems, with at most 3 resets and 40 moves. It "
        "saves its trace and progress in --artifacts (default: clusckpt-quick), and resumes.",
    ),
]
AllowOption = Annotated[
    list[Disruption] | None,
    typer.Option("--allow", help="Add a disruptive case to the quick suite. Repeatable."),
]
ShrinkOption = Annotated[
    bool,
    typer.Option("--shrink", help="Shrink the quick suite's failures. This takes many resets."),
]
KeyPrefixOption = Annotated[
    str | None,
    typer.Option(
        "--key-prefix", metavar="KEY", help="Put all test keys under this subkey of Software."
    ),
]
DryRunOption = Annotated[
    bool, typer.Option("--dry-run", help="List what a run may change. The adapter is not started.")
]
RequireOption = Annotated[
    list[str] | None,
    typer.Option(
        "--require", metavar="RULE", help="Exit with 3 if this rule was not tested. Repeatable."
    ),
]
Command = Annotated[
    list[str] | None,
    typer.Argument(help="The adapter and its arguments, after --.", show_default=False),
]
ModelOption = Annotated[
    str | None,
    typer.Option("--model", help="Test the reference model itself under this reading."),
]
ConsoleOption = Annotated[
    Path | None,
    typer.Option(
        "--console",
        help="Ask a person, who makes the calls by hand: some 65 questions. This file keeps the "
        "answers, and with it a session goes on where it stopped.",
    ),
]
ReadingsOption = Annotated[
    list[str] | None,
    typer.Option(
        "--reading",
        help=(
            "Judge by this reading; give it again for more, and only what none of them explains "
            f"is a violation: {', '.join(READINGS)}, or the path of a TOML file."
        ),
        show_default="mscs-page, kb174070, windows-observed",
    ),
]
RulesOption = Annotated[
    list[str] | None,
    typer.Option("--rules", help="Look for violations of this rule only; give it again for more."),
]
BudgetOption = Annotated[
    list[str] | None,
    typer.Option(
        "--budget",
        help="So many programs (200) or seconds (60s); both may be given.",
        show_default="200 programs; for a person 12 short ones at most",
    ),
]
SeedOption = Annotated[int, typer.Option("--seed", min=0, help="The same seed, the same programs.")]
DatabaseOption = Annotated[
    Path | None,
    typer.Option("--database", help="Keep failing programs here; the next run begins with them."),
]
ArtifactsOption = Annotated[
    Path | None,
    typer.Option(
        "--artifacts", help="Write each failing program here: trace, script, slice and test vector."
    ),
]
TimeoutOption = Annotated[
    float,
    typer.Option("--timeout", min=0.1, max=3600, help="Seconds that each answer may take."),
]
KeepGoingOption = Annotated[
    bool, typer.Option("--keep-going", help="Go on to look for violations of other rules.")
]
DiffOption = Annotated[
    tuple[Path, Path] | None,
    typer.Option("--diff", help="Compare two JSON reports, OLD and NEW, rule by rule."),
]
FormatOption = Annotated[ReportFormat, typer.Option("--format", help="How the report is written.")]


@dataclass(frozen=True, slots=True)
class Asked:
    """What a run was asked for: the implementation (one of the first three), and how to test it."""

    command: tuple[str, ...]
    model: str | None
    console: Path | None
    readings: tuple[str, ...]
    rules: tuple[str, ...]
    budgets: tuple[str, ...]
    seed: int
    timeout: float
    database: Path | None
    artifacts: Path | None
    form: ReportFormat
    output: Path | None
    keep_going: bool
    suite: Suite
    allow: frozenset[Disruption]
    shrink: bool
    key_prefix: str | None
    dry_run: bool
    required: tuple[str, ...]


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
    shrink: ShrinkOption = False,
    key_prefix: KeyPrefixOption = None,
    dry_run: DryRunOption = False,
    require: RequireOption = None,
) -> None:
    """Run generated programs on an implementation and report the first rule that it breaks.

    COMMAND is an adapter that speaks clusckpt-adapter/1 on its standard input and output. The
    program that breaks a rule is shrunk to the shortest one and told step by step, with what came
    (got), what was allowed, and the sentence that says so (because). The status is 0 if it
    conforms within the budget, 1 if it violates a rule, 2 if the adapter does not start or an
    option is wrong, 3 if it was undecided or the adapter faulted.

    To begin with: clusckpt conform -- python my_adapter.py

    For a minute, by one reading, with what was found as files:
    clusckpt conform --reading mscs-page --budget 60s --artifacts found -- ./adapter --verbose

    The model itself: clusckpt conform --model windows-observed --reading mscs-page

    Two reports: clusckpt conform --diff old.json new.json
    """
    from clusckpt.cli.conforming import compared, conformance

    if diff is not None:
        raise typer.Exit(compared(*diff, output))
    asked = Asked(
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
        suite=suite,
        allow=frozenset(allow or ()),
        shrink=shrink,
        key_prefix=key_prefix,
        dry_run=dry_run,
        required=tuple(require or ()),
    )
    raise typer.Exit(conformance(asked))
