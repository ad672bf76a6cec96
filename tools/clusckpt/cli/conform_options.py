"""The options of `clusckpt conform`, with their help."""

import re
import shutil
from collections.abc import Sequence
from dataclasses import KW_ONLY, dataclass
from enum import StrEnum
from functools import partial
from pathlib import Path
from typing import Annotated, Final

import typer

from clusckpt.cli.options import OutputOption, ReportFormat
from clusckpt_spec.readings import READINGS

_DOTTED: Final = r"[^\W\d]\w*(?:\.\w+)*"
_CLASS_NAME: Final = re.compile(rf"(?:.+\.py|{_DOTTED}):{_DOTTED}")


def names_a_class(command: Sequence[str] | None) -> bool:
    """Return whether a command names a class, and no existing program."""
    if not command:
        return False
    return bool(_CLASS_NAME.fullmatch(command[0])) and not shutil.which(command[0])


class Suite(StrEnum):
    """The kinds of test programs: generated, or a fixed set for slow systems."""

    RANDOM = "random"
    QUICK = "quick"


class Disruption(StrEnum):
    """Calls that affect the whole cluster."""

    CRASHES = "crashes"
    QUORUM_LOSS = "quorum-loss"
    DATABASE_RESTORE = "database-restore"


# One for each panel of the help.
_implementation_option = partial(
    typer.Option, rich_help_panel="Implementation (instead of COMMAND)"
)
_program_option = partial(typer.Option, rich_help_panel="Test programs")
_safety_option = partial(typer.Option, rich_help_panel="Real clusters")
_result_option = partial(typer.Option, rich_help_panel="Results")


@dataclass(frozen=True, slots=True)
class ConformOptions:
    """The parsed command line. The help lists the options in this order.

    One of `command`, `model` and `console` names the implementation.
    """

    command: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="COMMAND...",
            help="The adapter and its arguments, after --; or a Python class, as FILE.py:CLASS or "
            "MODULE:CLASS.",
            show_default=False,
        ),
    ] = None
    _: KW_ONLY
    budgets: Annotated[
        list[str] | None,
        typer.Option(
            "--budget",
            metavar="LIMIT",
            help="Limit in programs (200) or seconds (60s). Repeat to set both.",
            show_default="200 programs; at most 12 with --console",
        ),
    ] = None
    rules: Annotated[
        list[str] | None,
        typer.Option(
            "--rules",
            metavar="RULE",
            help="Choose the programs for this rule, and require it. Violations of other rules are "
            "still reported. Repeatable.",
        ),
    ] = None
    require: Annotated[
        list[str] | None,
        typer.Option(
            "--require",
            metavar="RULE",
            help="Exit with status 3 if this rule was not tested. Repeatable.",
        ),
    ] = None
    reading: Annotated[
        list[str] | None,
        typer.Option(
            "--reading",
            metavar="NAME",
            help=f"Interpretation of the documents to test against: {', '.join(READINGS)}, or a "
            "TOML file. Repeatable; the implementation passes if one reading allows all its "
            "behaviour.",
            show_default="mscs-page, kb174070, windows-observed",
        ),
    ] = None
    artifacts: Annotated[
        Path | None,
        typer.Option(
            "--artifacts",
            metavar="FOLDER",
            help="Write each violation here as a trace, replay script, minimized trace and vector.",
        ),
    ] = None
    keep_going: Annotated[
        bool,
        typer.Option("--keep-going", help="After a violation, continue testing the other rules."),
    ] = False
    form: Annotated[ReportFormat, typer.Option("--format", help="Report format.")] = (
        ReportFormat.TEXT
    )
    output: OutputOption = None
    dry_run: Annotated[
        bool,
        _safety_option(
            "--dry-run", help="List what a run may change, without starting the adapter."
        ),
    ] = False
    suite: Annotated[
        Suite,
        _safety_option(
            "--suite",
            metavar="NAME",
            help="Run generated programs (random), or fixed test cases for slow systems (quick). "
            "The quick suite saves its progress in --artifacts, or else in clusckpt-quick, and "
            "resumes from there.",
        ),
    ] = Suite.RANDOM
    key_prefix: Annotated[
        str | None,
        _safety_option(
            "--key-prefix", metavar="KEY", help="Put all test keys under this subkey of Software."
        ),
    ] = None
    timeout: Annotated[
        float,
        _safety_option(
            "--timeout",
            min=0.1,
            max=3600,
            metavar="SECONDS",
            help="Time to wait for each adapter response.",
        ),
    ] = 60.0
    allow: Annotated[
        list[Disruption] | None,
        _safety_option(
            "--allow",
            metavar="NAME",
            help=f"Add a disruptive case to the quick suite: {', '.join(Disruption)}. Repeatable.",
        ),
    ] = None
    case: Annotated[
        list[str] | None,
        _safety_option(
            "--case",
            metavar="NAME",
            help="Run only this case of the quick suite; --dry-run lists the cases. Repeatable.",
        ),
    ] = None
    skip: Annotated[
        list[str] | None,
        _safety_option(
            "--skip",
            metavar="NAME",
            help="Leave out this case of the quick suite, which then cannot pass. Repeatable.",
        ),
    ] = None
    seed: Annotated[
        int,
        _program_option("--seed", min=0, metavar="N", help="Random seed for generating programs."),
    ] = 0
    exclude: Annotated[
        list[str] | None,
        _program_option(
            "--exclude",
            metavar="KIND",
            help="Leave out a kind of input to get past a known defect, such as non-ascii-names, "
            "nuls or large-trees. Repeatable.",
        ),
    ] = None
    shrink: Annotated[
        bool | None,
        _program_option(
            "--shrink/--no-shrink",
            help="Shrink failures, which takes many resets. By default, only the random suite "
            "does. With --no-shrink, a program is still shrunk if it is too long to try every "
            "open choice.",
            show_default=False,
        ),
    ] = None
    max_shrinks: Annotated[
        int | None,
        _program_option(
            "--max-shrinks",
            min=0,
            metavar="N",
            help="Use at most this many resets to shrink a failure.",
            show_default="100; 1000 for a class",
        ),
    ] = None
    database: Annotated[
        Path | None,
        _program_option(
            "--database",
            metavar="FOLDER",
            help="Save failing programs here and replay them first on the next run.",
        ),
    ] = None
    coverage: Annotated[
        bool,
        _result_option(
            "--coverage",
            help="List the rules, data and calls that were and were not tested in the text report.",
        ),
    ] = False
    diff: Annotated[
        tuple[Path, Path] | None,
        _result_option("--diff", metavar="OLD NEW", help="Compare two JSON reports rule by rule."),
    ] = None
    model: Annotated[
        str | None,
        _implementation_option(
            "--model", metavar="READING", help="Test the reference model under this reading."
        ),
    ] = None
    console: Annotated[
        Path | None,
        _implementation_option(
            "--console",
            metavar="FILE",
            help="Test a cluster manually: you run each command and enter the result (about 65 "
            "questions). FILE saves your answers so that you can resume.",
        ),
    ] = None
