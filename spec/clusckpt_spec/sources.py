"""The table of published sources, and the resolution of citations to its entries.

The table is `sources.toml`, which is read on first use. Ambiguities and readings list the IDs of
their sources. Every other record has a `source` text, because reports print it:

    KB174070; [MS-CMRP] 3.1.4.1.52, 3.1.4.1.53 (a remark)

Semicolons separate citations. A citation consists of names or aliases from the table, separated by
commas, and may end with one remark in parentheses. `cited` rejects everything else.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from enum import StrEnum
from functools import cache
from pathlib import Path
from typing import Any, Final

import msgspec

_TABLE: Final = Path(__file__).with_suffix(".toml")
_CITATION: Final = re.compile(r"\0(?:, \0)*(?: \([^()]+\))?")
"""A citation in which each name has been replaced with a null character."""


class AddressStatus(StrEnum):
    """How an address is known. No address has been tested on the live web."""

    SEEN = "seen"
    """A stored copy of the source was found at this address."""
    PATTERN = "pattern"
    """The address was built from the pattern of similar addresses, and was not seen."""
    NEAREST = "nearest"
    """The source's own address is not known. The entry's note says what this one leads to."""


class Address(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """An address of a source. Only secondary addresses have a `label`."""

    url: str
    status: AddressStatus
    label: str = ""


class Source(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A published document, script or report.

    Citations use `name` or one of the `aliases`. `title` is the published title. If that is not
    known or not specific, `description` says what the source is. `author` may be the publisher.
    """

    id: str
    name: str
    author: str
    addresses: tuple[Address, ...]
    aliases: tuple[str, ...] = ()
    title: str = ""
    description: str = ""
    year: int | None = None
    note: str = ""


class UnknownSource(LookupError):
    """Raised for an ID or a citation that has no entry in the table."""

    def __str__(self) -> str:
        """Return a message with the citation and the fix."""
        return f"unknown source {self.args[0]!r}; cite an entry of {_TABLE.name}, or add one"


@cache
def sources() -> Mapping[str, Source]:
    """Return every source by its ID, in the order of the table."""
    table = msgspec.toml.decode(_TABLE.read_bytes(), type=dict[str, dict[str, Any]])
    return frozendict(
        {key: msgspec.convert({"id": key, **entry}, Source) for key, entry in table.items()}
    )


def sources_with_ids(identifiers: Iterable[str]) -> tuple[Source, ...]:
    """Return the sources with these IDs.

    Raises:
        UnknownSource: an ID is not in the table.
    """
    try:
        return tuple(sources()[identifier] for identifier in identifiers)
    except KeyError as error:
        raise UnknownSource(*error.args) from None


def cited(text: str) -> tuple[Source, ...]:
    """Return the sources that a `source` text cites, each once.

    Raises:
        UnknownSource: any part of the text is not a citation of an entry.

    Example:
        >>> [source.id for source in cited("KB174070 (capture); [MS-CMRP] 3.1.4.1.52, 3.1.4.1.53")]
        ['kb174070', 'ms-cmrp-3-1-4-1-52', 'ms-cmrp-3-1-4-1-53']
    """
    for citation in text.split("; "):
        if not _CITATION.fullmatch(_name_pattern().sub("\0", citation)):
            raise UnknownSource(citation)
    return tuple(dict.fromkeys(source for _, source in split_at_names(text) if source))


def split_at_names(text: str) -> Iterator[tuple[str, Source | None]]:
    """Split any text into the names of sources, each with its source, and the text between them."""
    for part in _name_pattern().split(text):
        yield part, _by_name().get(part)


@cache
def _by_name() -> Mapping[str, Source]:
    return {name: entry for entry in sources().values() for name in (entry.name, *entry.aliases)}


@cache
def _name_pattern() -> re.Pattern[str]:
    """Match the longest whole name, so that section 3.1.4.1.5 is not found in 3.1.4.1.52."""
    names = "|".join(map(re.escape, sorted(_by_name(), key=len, reverse=True)))
    return re.compile(rf"(?<![\w.])({names})(?![\w-]|\.\d)")
