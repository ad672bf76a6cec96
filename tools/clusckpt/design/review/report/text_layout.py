"""Lines, lists and tables for terminal reports. Text wraps, and is never read as markup."""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from rich.cells import cell_len
from rich.console import Console, ConsoleOptions, RenderableType
from rich.padding import Padding
from rich.segment import Segment
from rich.table import Table
from rich.text import Text

from clusckpt.design.review.inputs.review_input import WITHOUT_FILE
from clusckpt.design.review.report.descriptions import MAX_NAMES
from clusckpt.messages.text import escaped, shell_command
from clusckpt_spec.formats.review import Finding, ReviewDocument

MAX_LINES = 20
"""The maximum length of a list that is printed in full."""

FIRST_LINES = 3
"""The number of lines printed from a longer list. The rest are counted, and appear in the JSON."""

MAX_SMALL_REVIEW = 20
"""All findings are printed in detail if they involve at most this many resources in total."""

MAX_DETAILED = 3
"""The number of findings printed in detail in a larger review. The others get one line each."""


def is_small(findings: Sequence[Finding]) -> bool:
    """Return whether the findings involve few enough resources to print all in detail."""
    return sum(len(finding.resources) for finding in findings) <= MAX_SMALL_REVIEW


def detailed_findings(findings: Sequence[Finding]) -> Sequence[Finding]:
    """Return the findings to print in detail."""
    return findings if is_small(findings) else findings[:MAX_DETAILED]


def is_long(review: ReviewDocument) -> bool:
    """Return whether the report may abbreviate any list of this review."""
    resources = [*finding.resources for finding in review.findings]
    lists = (resources, review.failures, review.free, review.undecided, review.unreadable)
    places = (advice.places for advice in review.advice)
    changes = [restore.changes for restore in review.restores] + [
        m.changes for m in review.failovers
    ]
    return any(
        len(item) > MAX_LINES for item in (*lists, review.seen, review.failovers, *places, *changes)
    ) or any(
        max(len(finding.resources), len(finding.nodes)) > MAX_NAMES for finding in review.findings
    )


def review_command(review: ReviewDocument, options: str) -> str:
    """Return the shell command that reviews the same files with other options."""
    if review.files == (WITHOUT_FILE,):
        return f"the same command with {options}"
    return f"clusckpt review {options} {shell_command(review.files)}"


def visible_items[T](items: Sequence[T], limit: int = MAX_LINES) -> Sequence[T]:
    """Return a short list in full, or the beginning of a long one.

    >>> len(visible_items(range(20))), len(visible_items(range(21)))
    (20, 3)
    """
    return items if len(items) <= limit else items[:FIRST_LINES]


def overflow_note(items: Sequence[object], limit: int = MAX_LINES) -> Iterator[Text]:
    """Yield a line that counts the items that `visible_items` omits, if any."""
    yield from omitted_note(len(items) - len(visible_items(items, limit)))


def omitted_note(number: int) -> Iterator[Text]:
    """Yield a line with the number of omitted items, if it is positive."""
    if number > 0:
        yield plain(f"and {number} more; use --format json to list all")


def section(
    title: str, lines: Iterable[str], advice: Iterable[str] = (), indent: int = 0, kept: int = 0
) -> Iterator[RenderableType]:
    """Yield a titled list followed by advice, or nothing if the list is empty.

    The first `kept` lines are shown however long the list is.
    """
    items = list(lines)
    if not items:
        return
    if not indent:
        yield ""
    yield indented(plain(title, "bold"), indent)
    yield from (
        indented(plain(line), indent + 2) for line in (*items[:kept], *visible_items(items[kept:]))
    )
    yield from (indented(line, indent + 2) for line in overflow_note(items[kept:]))
    yield from (indented(plain(line, "dim"), indent + 2) for line in advice)


def table(*columns: str) -> Table:
    """Return a table whose cells wrap."""
    grid = Table(box=None, pad_edge=False, header_style="dim")
    for column in columns:
        grid.add_column(column, overflow="fold")
    return grid


@dataclass(frozen=True, slots=True)
class KeyTable:
    """A table of keys. If it is too wide, each cell gets its own line, so that keys stay whole.

    A cell is a sequence of items, which then get a line each too.
    """

    columns: Sequence[str]
    rows: Sequence[Sequence[Sequence[str]]]

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> Iterator[Table]:
        """Yield the layout that fits the width."""
        grid = table(*self.columns)
        for row in self.rows:
            grid.add_row(*(plain("; ".join(cell)) for cell in row))
        roomy = options.update_width(options.max_width + 1)
        if console.measure(grid, options=roomy).maximum > options.max_width:
            grid = table("", "")
            grid.show_header = False
            grid.columns[0].no_wrap = True
            for row in self.rows:
                for column, cell in zip(self.columns, row, strict=True):
                    for index, item in enumerate(cell):
                        grid.add_row(plain("" if index else column, "dim"), plain(item))
        yield grid


def indented(part: RenderableType, by: int = 2) -> Padding:
    """Add a left margin."""
    return Padding(part, (0, 0, 0, by), expand=False)


def command_line(text: str, indent: int = 0) -> Text:
    """Return a command as a single unwrapped line, so that it can be copied."""
    return Text(" " * indent + escaped(text), no_wrap=True, overflow="ignore")


KEY_PART = re.compile(r"[^\s\\]+\\*|\\+")
"""A word, or a part of a key up to its backslash: the text that a line break should not split."""


class _KeyText(Text):
    """Text in which a key that is longer than a line breaks after a backslash."""

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> Iterable[Segment]:
        def broken(word: re.Match[str]) -> str:
            lines = [""]
            for part in KEY_PART.findall(word[0]):
                if lines[-1] and cell_len(lines[-1] + part) > options.max_width:
                    lines.append("")
                lines[-1] += part
            return "\n".join(lines)

        text = self.copy()
        text.plain = re.sub(r"\S+", broken, self.plain)
        return text.__rich_console__(console, options)


def plain(text: str, style: str = "", *, lines: bool = False) -> Text:
    r"""Return text without markup, with control characters escaped. `lines` keeps line breaks.

    >>> str(plain("[red]\x1b[0m"))
    '[red]\\u001b[0m'
    """
    shown = "\n".join(map(escaped, text.split("\n"))) if lines else escaped(text)
    return _KeyText(shown, style=style, overflow="fold")
