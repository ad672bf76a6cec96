"""Help output with plain metavars and two columns."""

import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, redirect_stdout
from io import StringIO
from textwrap import wrap
from typing import Any, Final

from rich.console import Console
from rich.text import Text
lazy from rich.panel import Panel
lazy from typer import rich_utils

from clusckpt.reporting.console import without_padding

MAX_USAGE_WIDTH: Final = 26
"""The widest first column of a panel. At 80 columns, that leaves 48 for the descriptions."""

_MIN_WRAP_WIDTH: Final = 20

METAVARS: Final = {
    "path": "FILE",
    "file": "FILE",
    "dir": "FOLDER",
    "directory": "FOLDER",
    "int": "N",
    "integer": "N",
    "float": "N",
}
"""The default metavar for each type name; any other type is a NAME."""


def with_metavar(param: Any, ctx: Any) -> Any:  # noqa: ANN401 - typer's own types
    """Make the help show a metavar such as FILE for a parameter, never its Python type."""
    if param.default is None and param.show_default is True:
        param.show_default = False
    if param.param_type_name == "argument":
        param.metavar = (param.metavar or param.name.upper()).strip("[].")
    elif param.metavar is None:
        param.metavar = "" if param.is_flag else _default_metavar(param, ctx)
    return param


def _default_metavar(param: Any, ctx: Any) -> str:  # noqa: ANN401 - typer's own types
    name: str = param.display_type(ctx).strip("<>").removeprefix("list[").removesuffix("]")
    return name if "|" in name else METAVARS.get(name.lower().removesuffix(" range"), "NAME")


def print_panels(params: Sequence[Any]) -> None:
    """Print the arguments and options of a command, in panels with two columns.

    Typer gives names, short names and values a column each, as wide as its longest entry. That can
    leave a third of the line for the descriptions.
    """
    panels: dict[str, list[Any]] = {"Arguments": [], "Options": []}
    for param in params:
        default_title = "Arguments" if param.param_type_name == "argument" else "Options"
        panels.setdefault(getattr(param, "rich_help_panel", None) or default_title, []).append(
            param
        )
    console = Console(width=rich_utils.MAX_WIDTH, force_terminal=rich_utils.FORCE_TERMINAL)
    for title, members in panels.items():
        if rows := [(_usage(param), _description(param)) for param in members]:
            text = Text("\n").join(_two_columns(rows, console.width - len("│  │")))
            console.print(Panel(text, title=title, title_align="left", border_style="dim"))


def _usage(param: Any) -> str:  # noqa: ANN401 - typer's own type
    """Return how a parameter is written, such as `--output FILE`."""
    if param.param_type_name == "argument":
        return str(param.metavar or param.name.upper()).strip("[].")
    names = sorted(param.opts, key=lambda name: not name.startswith("--"))
    return " ".join((*names, *param.secondary_opts, param.metavar)).rstrip()


def _description(param: Any) -> str:  # noqa: ANN401 - typer's own type
    """Return the help of a parameter, with its range, and its default unless that is empty."""
    parts = [param.help]
    for word, attribute in (("minimum", "min"), ("maximum", "max")):
        if limit := getattr(param, attribute, None):
            parts.append(f"[{word}: {limit}]")
    default = param.show_default if isinstance(param.show_default, str) else param.default
    is_plain = isinstance(default, str | int | float) and not isinstance(default, bool)
    if param.required:
        parts.append("[required]")
    elif param.show_default and is_plain and default != "":
        parts.append(f"[default: {default}]")
    return " ".join(parts)


def _two_columns(rows: Sequence[tuple[str, str]], width: int) -> Iterator[Text]:
    """Yield the lines of a panel. A usage that is too wide for its column gets its own line."""
    fitting = [len(usage) for usage, _ in rows if len(usage) <= MAX_USAGE_WIDTH]
    column = max(fitting, default=0)
    indent = column + len("  ")
    for usage, description in rows:
        lines = wrap(description, max(width - indent, _MIN_WRAP_WIDTH), break_on_hyphens=False)
        if len(usage) > column:
            lines.insert(0, "")
        yield Text.assemble((usage.ljust(indent), "bold cyan"), lines[0])
        yield from (Text(" " * indent + line) for line in lines[1:])


class _Buffer(StringIO):
    """A text buffer that reports UTF-8, because Rich chooses box characters by the encoding."""

    encoding = "utf-8"


@contextmanager
def unpadded_stdout() -> Iterator[None]:
    """Remove trailing spaces from what is printed, unless standard output is a terminal."""
    if sys.stdout.isatty():
        yield
        return
    buffer = _Buffer()
    with redirect_stdout(buffer):
        yield
    sys.stdout.write(without_padding(buffer.getvalue()))
