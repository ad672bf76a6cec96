"""Remove the hive from the key in a call, so that a class gets its keys as it gets its roots."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any, Final

from clusckpt.files.hive_prefixes import HIVE, without_hive
from clusckpt.pytest_plugin.interception import Method
from clusckpt_spec.signatures import signature

KEY_READERS: Final = ("read_key", "list_subkeys")


def relative_key(argument: object) -> object:
    """Return a key without its hive. An invalid one stays as it is, for the error message."""
    if isinstance(argument, str) and not HIVE.match(key := without_hive(argument)):
        return key
    return argument


def with_relative_key(
    reader: Method, arguments: Sequence[Any], keywords: Mapping[str, Any]
) -> tuple[Sequence[Any], Mapping[str, Any]]:
    """Return the arguments for a reader, whose second parameter is a key, under any name."""
    if len(arguments) > 1:
        return [arguments[0], relative_key(arguments[1]), *arguments[2:]], keywords
    names = ["key"]
    with suppress(TypeError, ValueError):
        names += [*signature(reader).parameters][1:2]
    keys = {name: relative_key(keywords[name]) for name in names if name in keywords}
    return arguments, {**keywords, **keys}
