"""Warn about the values that a later use of the same option replaces."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from copy import copy
from typing import Any, Final

import typer
from typer.core import TyperCommand, TyperOption

from clusckpt.cli.unused_options import written_name
from clusckpt.messages.unused_warning import warn_of_unused

_KIND_OF_VALUE: Final[Mapping[str, Callable[[str], object]]] = {
    "--budget": lambda limit: limit.endswith("s"),
    "--now": lambda entry: entry.partition("=")[0].upper(),
}
"""The repeatable options that keep one value of each kind: one for each unit, or each node."""


def warn_of_replaced_values(context: typer.Context, arguments: Sequence[str]) -> None:
    """Name the values that a valid command line drops."""
    # The parser keeps only the last value, so parse again as if every option were repeatable.
    params = context.command.params
    repeatable = [copy(param) for param in params]
    for param in repeatable:
        param.multiple = isinstance(param, TyperOption)
    parser = TyperCommand(None, params=repeatable).make_parser(context)
    values, _, _ = parser.parse_args([*arguments])
    replaced = [
        _written(param, value)
        for param in params
        if isinstance(param, TyperOption)
        for value in _replaced(param, values.get(str(param.name), ()))
    ]
    warn_of_unused({"because the option is repeated": replaced}, replaced)


def _replaced(option: TyperOption, values: Sequence[Any]) -> Iterator[object]:
    if not option.multiple:
        yield from (value for value in values if value != values[-1])
    elif kind := _KIND_OF_VALUE.get(option.opts[0]):
        last = {kind(value): value for value in values}
        yield from (value for value in values if value != last[kind(value)])


def _written(option: TyperOption, value: object) -> str:
    name = written_name(option, value)
    if isinstance(value, bool):
        return name
    return " ".join((name, *value)) if isinstance(value, tuple) else f"{name} {value}"
