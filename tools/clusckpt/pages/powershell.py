"""Quote text for generated PowerShell scripts and suggested commands."""

import re
from typing import Final

_QUOTES: Final = re.compile(
    "['\N{LEFT SINGLE QUOTATION MARK}-\N{SINGLE HIGH-REVERSED-9 QUOTATION MARK}]"
)
"""The characters that end a single-quoted PowerShell string unless they are doubled."""


def quoted_for_powershell(text: str) -> str:
    """Return a single-quoted PowerShell literal, in which nothing is expanded.

    >>> print(quoted_for_powershell("Bob's"))
    'Bob''s'
    """
    return f"'{_QUOTES.sub(lambda quote: quote.group() * 2, text)}'"
