"""Lines, lists and tables of a review: folded, never cut, and plain whatever is in them."""

from collections.abc import Iterable, Iterator, Sequence
from typing import TypeVar

from rich.console import RenderableType
from rich.padding import Padding
from rich.table import Table
from rich.text import Text

from clusckpt.design.review.descriptions import MOST_NAMES
from clusckpt.files.messages import escaped, typed
from clusckpt_spec.formats.review import Finding, ReviewDocument

MOST_LINES = 20
"""The most lines of a list that is told whole."""

FIRST_LINES = 3
"""So many lines of a longer list show what it is of; the rest is counted, and JSON has it."""

MOST_TOGETHER = 20
"""The findings of so many resources are all told whole."""

MOST_WHOLE = 3
"""So many findings are told whole if there are more; a line tells each other."""

_T = TypeVar("_T")


def is_small(findings: Sequence[Finding]) -> bool:
    """Whether findings are about so few resources that people can read all of them."""
    return sum(len(one.resources) for one in findings) <= MOST_TOGETHER


def told_whole(findings: Sequence[Finding]) -> Sequence[Finding]:
    """The findings that are told with all that belongs to them."""
    return findings if is_small(findings) else findings[:MOST_WHOLE]


def is_long(review: ReviewDocument) -> bool:
    """Whether some list is longer than what people are told of it."""
    resources = [name for one in review.findings for name in one.resources]
    lists = (resources, review.failures, review.free, review.undecided, review.unreadable)
    places = (one.places for one in review.advice)
    changes = [one.changes for one in review.restores] + [m.changes for m in review.failovers]
    return any(
        len(one) > MOST_LINES for one in (*lists, review.seen, review.failovers, *places, *changes)
    ) or any(max(len(one.resources), len(one.nodes)) > MOST_NAMES for one in review.findings)


def command(review: ReviewDocument, options: str) -> str:
    """The command that reviews the same files with other options, for the user's own shell."""
    return f"clusckpt review {options} {typed(review.files)}"


def first(every: Sequence[_T], most: int = MOST_LINES) -> Sequence[_T]:
    """All of a list if it can be read, else its beginning.

    >>> len(first(range(20))), len(first(range(21)))
    (20, 3)
    """
    return every if len(every) <= most else every[:FIRST_LINES]


def rest(every: Sequence[object], most: int = MOST_LINES) -> Iterator[Text]:
    """How many entries of a list `first` leaves out, if any."""
    yield from left_out(len(every) - len(first(every, most)))


def left_out(number: int) -> Iterator[Text]:
    """A line that counts what is not told, if there is any."""
    if number > 0:
        yield plain(f"and {number} more; use --format json to list all")


def section(
    title: str, lines: Iterable[str], advice: Iterable[str] = (), indent: int = 0
) -> Iterator[RenderableType]:
    """A list under a title, with advice after it; nothing if the list is empty."""
    told = list(lines)
    if not told:
        return
    if not indent:
        yield ""
    yield indented(plain(title, "bold"), indent)
    yield from (indented(plain(line), indent + 2) for line in first(told))
    yield from (indented(line, indent + 2) for line in rest(told))
    yield from (indented(plain(line, "dim"), indent + 2) for line in advice)


def table(*columns: str) -> Table:
    """A table whose cells fold."""
    drawn = Table(box=None, pad_edge=False, header_style="dim")
    for column in columns:
        drawn.add_column(column, overflow="fold")
    return drawn


def indented(part: RenderableType, by: int = 2) -> Padding:
    """Something with a margin on its left."""
    return Padding(part, (0, 0, 0, by), expand=False)


def command_line(text: str, indent: int = 0) -> Text:
    """A command that people copy: one line, however long it is."""
    return Text(" " * indent + escaped(text), no_wrap=True, overflow="ignore")


def plain(text: str, style: str = "", *, lines: bool = False) -> Text:
    r"""Text in which nothing is markup and nothing is hidden; line breaks only if asked for.

    >>> str(plain("[red]\x1b[0m"))
    '[red]\\u001b[0m'
    """
    shown = "\n".join(map(escaped, text.split("\n"))) if lines else escaped(text)
    return Text(shown, style=style, overflow="fold")
