"""The Typer application: load commands on demand, and turn exceptions and Ctrl-C into statuses."""

import atexit
import gc
import re
import sys
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from importlib import import_module
from pathlib import Path
from typing import Annotated, Any, Final
lazy from importlib import metadata

import typer
from typer.core import TyperCommand, TyperGroup
from typer.main import get_command

from clusckpt.cli.arguments import expand_wildcards, reject_path_conflicts, reject_unwritable_files
from clusckpt.cli.errors import (
    BROKEN_PIPE,
    INTERRUPTED,
    UNDECIDED,
    UNUSABLE,
    is_out_of_memory,
    print_error,
)
from clusckpt.cli.help import print_panels, unpadded_stdout, with_metavar
from clusckpt.cli.repeated_options import warn_of_replaced_values
from clusckpt.cli.streams import OutputClosed, standard_streams
from clusckpt.cli.unused_options import warn_of_unused_options
from clusckpt.files.errors import UnusableInput
from clusckpt.messages.interrupts import interruptible
from clusckpt.messages.problems import hiding_names
from clusckpt.messages.secondary_output import (
    describe_internal_error,
    failed_outputs,
    missing_outputs,
)
from clusckpt.messages.text import printable
from clusckpt_spec.register import UnknownRule

TASKS: Final = {
    "Get started": {
        "demo": "Find a collision, shrink a bug and prove the seven rules.",
    },
    "Review and troubleshoot a cluster": {
        "review": "Find checkpoint key collisions in a cluster design or export.",
        "explain": "Diagnose a lost or reverted registry setting and show how to recover it.",
        "export": "Convert exports and logs to a cluster design or a trace.",
    },
    "Test an implementation": {
        "check": "Check traces against the reference model and report rule violations.",
        "conform": "Run conformance tests on an implementation through an adapter.",
        "vectors": "List the test vectors or write them to a folder.",
        "gallery": "Run the conformance tests on known bugs and valid variants.",
    },
    "Explore the specification": {
        "rules": "List the rules, or show one with its source and tests.",
        "prove": "Prove the invariants for any cluster size, or check your own.",
    },
}
"""The commands by task. Each is a function in the module of the same name in this package."""

SUMMARIES: Final = {name: text for task in TASKS.values() for name, text in task.items()}

WITH_JOBS: Final = {"review", "gallery", "prove"}
"""The commands that have the option `--jobs`."""

USAGE_ERROR: Any = typer.BadParameter.__base__
"""Typer's `UsageError`, which it does not export. It also covers unknown options."""


@contextmanager
def _clean_exits() -> Iterator[None]:
    """Escape control characters in usage errors, and exit with `INTERRUPTED` on Ctrl-C.

    Typer would print the user's arguments unescaped, and would report Ctrl-C as a failure.
    """
    try:
        yield
    except KeyboardInterrupt:
        raise typer.Exit(INTERRUPTED) from None
    except USAGE_ERROR as error:
        error.message = printable(_usage_message(error))
        raise


_WRONG_CHOICE: Final = re.compile(r"(?P<value>.*) is not one of (?P<choices>'.*')\.", re.DOTALL)
_HTML_OF_COUNTEREXAMPLE: Final = (
    "For an HTML report of a counterexample, save its trace with --artifacts FOLDER, then run:\n"
    "clusckpt check --format html --output report.html TRACE"
)


def _usage_message(error: Any) -> str:  # noqa: ANN401 - typer's own type
    """Return the message of a usage error without the wording of Typer's validator."""
    message: str = error.message.removeprefix("Value error, ")
    wrong = _WRONG_CHOICE.fullmatch(message)
    if wrong is None:
        return message
    choices = wrong["choices"].replace("'", "")
    message = f"unknown value {wrong['value']}; expected one of: {choices}"
    command = getattr(error.ctx, "info_name", None)
    if command == "conform" and wrong["value"] == "'html'" and "--format" in error.format_message():
        return f"{message}\n{_HTML_OF_COUNTEREXAMPLE}"
    return message


class _HelpMixin:
    """Mixin that removes Python type names from the help."""

    def get_params(self, ctx: Any) -> list[Any]:  # noqa: ANN401 - typer's own types
        """Return the parameters, including `--help`, each with a metavar."""
        return [with_metavar(param, ctx) for param in super().get_params(ctx)]  # type: ignore[misc]


class LazyGroup(_HelpMixin, TyperGroup):
    """A command group that imports a command only when it is needed, to keep start-up fast."""

    def list_commands(self, _: object) -> list[str]:
        """Return the command names."""
        return list(SUMMARIES)

    def get_command(self, _: object, cmd_name: str) -> Any:  # noqa: ANN401 - typer's own type
        """Return a command. For an unknown name, load all so that Typer can suggest one."""
        for name in (cmd_name,) if cmd_name in SUMMARIES else SUMMARIES:
            if name not in self.commands:
                self.add_command(_load_command(name))
        return self.commands.get(cmd_name)

    def make_context(self, *args: Any, **options: Any) -> Any:  # noqa: ANN401 - typer's own types
        """Parse the options that precede the command name."""
        with _clean_exits():
            return super().make_context(*args, **options)

    def invoke(self, ctx: Any) -> Any:  # noqa: ANN401 - typer's own types
        """Run the selected command."""
        with _clean_exits():
            return super().invoke(ctx)

    def format_help(self, ctx: Any, formatter: Any) -> None:  # noqa: ANN401 - typer's own types
        """Print the list of commands without importing any of them."""
        self.commands = {
            name: TyperCommand(name, help=text, rich_help_panel=task)
            for task, commands in TASKS.items()
            for name, text in commands.items()
        }
        with unpadded_stdout():
            super().format_help(ctx, formatter)


class Command(_HelpMixin, TyperCommand):
    """A command that first checks its output paths, and names the options that it will not use."""

    def format_help(self, ctx: Any, formatter: Any) -> None:  # noqa: ANN401 - typer's own types
        """Let Typer print the usage and the description, and add our own panels."""
        usage = " ".join(self.collect_usage_pieces(ctx))
        introduction = TyperCommand(
            self.name,
            help=self.help,
            options_metavar=usage,
            add_help_option=False,
            rich_markup_mode="rich",
        )
        with unpadded_stdout():
            introduction.format_help(ctx, formatter)
            print_panels([param for param in self.get_params(ctx) if not param.hidden])

    def parse_args(self, ctx: Any, args: list[str]) -> list[str]:  # noqa: ANN401 - typer's own type
        """Parse the command line, and warn about its parts that have no effect."""
        rest = super().parse_args(ctx, [*args])  # The parser empties its list.
        warn_of_replaced_values(ctx, args)
        warn_of_unused_options(ctx)
        return rest

    def invoke(self, ctx: Any) -> Any:  # noqa: ANN401 - typer's own types
        """Run the command. If a requested output is missing, only a violation keeps its status."""
        reject_path_conflicts(ctx.params)
        reject_unwritable_files(self.name, ctx.params)
        if not ctx.params.get("stand_ins"):
            return self._run(ctx)
        with hiding_names(_typed_paths(ctx.params.values())):
            try:
                return self._run(ctx)
            except typer.Exit, USAGE_ERROR, OutputClosed:
                raise
            except Exception as error:  # noqa: BLE001 - it must be printed within this block
                raise typer.Exit(_print_failure(error)) from None

    def _run(self, ctx: Any) -> Any:  # noqa: ANN401 - typer's own types
        with failed_outputs(), missing_outputs() as missing:
            try:
                return super().invoke(ctx)
            except typer.Exit as ending:
                if missing and ending.exit_code in {0, UNDECIDED}:
                    raise typer.Exit(UNUSABLE) from None
                raise


def _typed_paths(values: Iterable[object]) -> Iterator[str | Path]:
    for value in values:
        for item in value if isinstance(value, list | tuple) else (value,):
            if isinstance(item, str | Path):
                yield item


def _load_command(name: str) -> Any:  # noqa: ANN401 - typer's own type
    """Import a command's module and build the command from its function."""
    single = typer.Typer(add_completion=False, rich_markup_mode="rich")
    single.command(name, cls=Command)(getattr(import_module(f"clusckpt.cli.{name}"), name))
    command = get_command(single)
    # Join the lines: Typer keeps a docstring's line breaks and then wraps the text again.
    command.help = re.sub(r"(?<=\S)\n(?!\n|Example)", " ", command.help or "")
    return command


app = typer.Typer(
    name="clusckpt",
    cls=LazyGroup,
    no_args_is_help=True,
    context_settings={"help_option_names": ["-h", "--help"]},
    add_completion=False,
    pretty_exceptions_enable=False,
    rich_markup_mode="rich",
    help=(
        "A formal specification and reference model of Windows failover cluster checkpointing.\n\n"
        "Start with [bold]clusckpt demo[/bold]. Run [bold]clusckpt COMMAND --help[/bold] for a "
        "command's options.\n\n"
        "Exit status: 0 passed, 1 finding or violation, 2 invalid input or usage, 3 undecided."
    ),
)


def _print_version(value: bool) -> None:  # noqa: FBT001 - as typer calls it
    if value:
        typer.echo(f"clusckpt {metadata.version('clusckpt')}")
        raise typer.Exit


@app.callback()
def options(
    *,
    version: Annotated[
        bool,
        typer.Option(
            "--version", callback=_print_version, is_eager=True, help="Print the version."
        ),
    ] = False,
) -> None:
    """Declare the options that precede the command name."""


def main() -> None:
    """Run the command line. Every error becomes a message and an exit status, never a traceback."""
    # States and lines are small objects without cycles, so frequent collections only cost time.
    gc.set_threshold(200_000, 50)
    with standard_streams(), interruptible():
        status = _run_app()
        atexit.register(gc.freeze)  # The last collection would take as long as a short check.
        sys.exit(status)


def _dispatch(arguments: Sequence[str]) -> None:
    """Run a command. A plain `check` skips Typer's parser, which is slower than most checks."""
    files = [argument for argument in arguments[1:] if argument != "--strict"]
    if arguments[:1] != ["check"] or not files or any(file[:1] in {"", "-"} for file in files):
        app(arguments)
    check = import_module("clusckpt.cli.check").check
    try:
        with failed_outputs(), missing_outputs():
            check([*map(Path, files)], strict="--strict" in arguments)
    except typer.Exit as ending:
        sys.exit(ending.exit_code)


def _run_app() -> str | int | None:
    """Run the application, print any error and return the exit status."""
    try:
        try:
            _dispatch(expand_wildcards(sys.argv[1:]))
        finally:
            sys.stdout.flush()
    except SystemExit as exit_request:
        return exit_request.code
    except KeyboardInterrupt:
        return INTERRUPTED
    except OutputClosed:
        return BROKEN_PIPE
    except Exception as error:  # noqa: BLE001 - the last resort
        return _print_failure(error)
    return UNUSABLE


def _print_failure(error: Exception) -> int:
    """Print the error that has ended a command, and return the exit status."""
    if isinstance(error, UnknownRule):
        print_error(str(error))
    elif isinstance(error, UnusableInput):
        print_error(*error.printed)
    elif is_out_of_memory(error):
        # Checked first: describing an internal error imports modules, which needs memory too.
        jobs = " or use a smaller --jobs" if WITH_JOBS.intersection(sys.argv[1:2]) else ""
        log = " or check a shorter log" if sys.argv[1:2] == ["check"] else ""
        print_error(f"out of memory; free some memory{jobs}{log}")
        return UNDECIDED
    else:
        print_error(describe_internal_error(error))
    return UNUSABLE
