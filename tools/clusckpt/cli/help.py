"""Help output that looks the same under every supported version of Typer."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager, redirect_stdout
from io import StringIO
from typing import Any, Final

from clusckpt.pages.console import without_padding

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
        if hasattr(param, "display_type_rich"):
            param.metavar = (param.metavar or param.name.upper()).strip("[].")
            param.display_type_rich = lambda **_: None
    elif param.metavar is None:
        param.metavar = "" if param.is_flag else _default_metavar(param, ctx)
    return param


def _default_metavar(param: Any, ctx: Any) -> str:  # noqa: ANN401 - typer's own types
    if hasattr(param, "display_type"):
        name: str = param.display_type(ctx).strip("<>").removeprefix("list[").removesuffix("]")
    else:  # Older versions of Typer use Click's types.
        name = "|".join(getattr(param.type, "choices", ())) or param.type.name
    return name if "|" in name else METAVARS.get(name.lower().removesuffix(" range"), "NAME")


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
