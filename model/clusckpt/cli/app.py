"""The application: its commands by name, and what happens to input that cannot be used."""

import re
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from importlib import import_module
from typing import Annotated, Any, Final

import typer
from typer.core import TyperCommand, TyperGroup
from typer.main import get_command

from clusckpt.cli.arguments import expanded, require_apart
from clusckpt.cli.errors import (
    INTERRUPTED,
    READER_GONE,
    UNDECIDED,
    UNUSABLE,
    is_out_of_memory,
    tell,
    unforeseen,
)
from clusckpt.cli.help import unpadded_stdout, with_metavar
from clusckpt.cli.interrupts import interruptible
from clusckpt.cli.streams import ReaderGone, standard_streams
from clusckpt.files.errors import UnusableInput
from clusckpt.files.messages import printable
from clusckpt_spec.register import UnknownRule

TASKS: Final = {
    "Get started": {
        "demo": "Run review, check and prove on the bundled examples.",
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


WRONG_USAGE: Any = typer.BadParameter.__base__
"""What typer raises for options and arguments that it does not know, too."""


@contextmanager
def _plainly() -> Iterator[None]:
    """Mend what typer makes of two things: it shows wrong usage as it came, and fails at Ctrl-C."""
    try:
        yield
    except KeyboardInterrupt:
        raise typer.Exit(INTERRUPTED) from None
    except WRONG_USAGE as wrong:
        wrong.message = printable(wrong.message)
        raise


class _Help:
    """Help without Python types or trailing spaces, for the application and its commands."""

    def get_params(self, ctx: Any) -> list[Any]:  # noqa: ANN401 - typer's own types
        """Return the parameters, including `--help`, each with a metavar."""
        return [with_metavar(param, ctx) for param in super().get_params(ctx)]  # type: ignore[misc]

    def format_help(self, ctx: Any, formatter: Any) -> None:  # noqa: ANN401 - typer's own types
        """Print the help."""
        with unpadded_stdout():
            super().format_help(ctx, formatter)  # type: ignore[misc]


class Commands(_Help, TyperGroup):
    """The commands of the application; `check` need not wait for what `conform` imports."""

    def list_commands(self, _: object) -> list[str]:
        """The names."""
        return list(SUMMARIES)

    def get_command(self, _: object, cmd_name: str) -> Any:  # noqa: ANN401 - typer's own type
        """The command of that name; if there is none, all are known, so that one is suggested."""
        for name in (cmd_name,) if cmd_name in SUMMARIES else SUMMARIES:
            if name not in self.commands:
                self.add_command(_loaded(name))
        return self.commands.get(cmd_name)

    def make_context(self, *given: Any, **options: Any) -> Any:  # noqa: ANN401 - typer's own types
        """Take the options that stand before a command."""
        with _plainly():
            return super().make_context(*given, **options)

    def invoke(self, ctx: Any) -> Any:  # noqa: ANN401 - typer's own types
        """Run a command."""
        with _plainly():
            return super().invoke(ctx)

    def format_help(self, ctx: Any, formatter: Any) -> None:  # noqa: ANN401 - typer's own types
        """Write the help, for which no command is imported."""
        self.commands = {
            name: TyperCommand(name, help=text, rich_help_panel=task)
            for task, commands in TASKS.items()
            for name, text in commands.items()
        }
        super().format_help(ctx, formatter)


class Command(_Help, TyperCommand):
    """A command; whichever it is, it writes to no file that it reads."""

    def invoke(self, ctx: Any) -> Any:  # noqa: ANN401 - typer's own types
        """Run it."""
        require_apart(ctx.params)
        return super().invoke(ctx)


def _loaded(name: str) -> Any:  # noqa: ANN401 - as above
    alone = typer.Typer(add_completion=False, rich_markup_mode="rich")
    alone.command(name, cls=Command)(getattr(import_module(f"clusckpt.cli.{name}"), name))
    command = get_command(alone)
    # Typer keeps the line ends of a docstring, and wraps the lines once more.
    command.help = re.sub(r"(?<=\S)\n(?!\n|Example)", " ", command.help or "")
    return command


app = typer.Typer(
    name="clusckpt",
    cls=Commands,
    no_args_is_help=True,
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


def _version(value: bool) -> None:  # noqa: FBT001 - as typer calls it
    if value:
        from importlib import metadata  # noqa: PLC0415 - slow to import, and nothing else needs it

        typer.echo(f"clusckpt {metadata.version('clusckpt')}")
        raise typer.Exit


@app.callback()
def options(
    *,
    version: Annotated[
        bool, typer.Option("--version", callback=_version, is_eager=True, help="Print the version.")
    ] = False,
) -> None:
    """Take the options that stand before a command."""


def main() -> None:
    """Run the command line; whatever goes wrong is a message and a status, never a traceback."""
    with standard_streams(), interruptible():
        sys.exit(_status())


def _status() -> str | int | None:
    try:
        try:
            app(expanded(sys.argv[1:]))
        finally:
            sys.stdout.flush()
    except SystemExit as ended:
        return ended.code
    except KeyboardInterrupt:
        return INTERRUPTED
    except ReaderGone:
        return READER_GONE
    except UnusableInput as error:
        tell(*error.lines)
    except UnknownRule as error:
        tell(str(error))
    except Exception as error:  # noqa: BLE001 - whatever it is
        # Checked first: describing an internal error imports modules, which needs memory too.
        if is_out_of_memory(error):
            tell("out of memory; free some memory or use a smaller --jobs")
            return UNDECIDED
        tell(unforeseen(error))
    return UNUSABLE
