"""Suggest what to write for an unknown symbol.

The most similar name is often the opposite one: `online` for `offline`, or `inconsistent` for
`consistent`. So the opposites are candidates too, each with its own advice.
"""

import re
from collections.abc import Collection
from typing import Final

from clusckpt.messages.text import closest, quoted

_STATUSES: Final = {
    "offline": "OFFLINE",
    "stopped": "OFFLINE",
    "offline_pending": "OFFLINE_PENDING",
    "online_pending": "ONLINE_PENDING",
    "starting": "ONLINE_PENDING",
    "failed": "FAILED",
    "deleted": "DELETED",
}
_NEGATIONS: Final = ("not_", "no_", "non", "un", "in", "im", "dis")


def hint_for(name: str, known: Collection[str], prefix: str = "") -> str:
    """Return advice for an unknown name, or "". A known name is suggested with `prefix`.

    >>> hint_for("offline", ["online"]), hint_for("consistent", ["inconsistent"])
    ('write s.status(r) == OFFLINE', 'write Not(s.inconsistent(...))')
    >>> hint_for("in_use", ["in_use"], "s.")
    'did you mean "s.in_use"?'
    """
    hints: dict[str, str] = {}
    for symbol in known:
        opposites = [negation + symbol for negation in _NEGATIONS]
        opposites += [re.sub("^(?:in(?=consistent)|un(?=changed))", "", symbol)]
        opposites += ["down"] if symbol == "up" else []
        hints |= dict.fromkeys(opposites, f"write Not(s.{symbol}(...))")
        hints[symbol.replace("online", "offline")] = ""
    for word, status in _STATUSES.items():
        hints[word] = f"write s.status(r) == {status}"
        opposites = ["not_" + word, "un" + word]
        hints |= dict.fromkeys(opposites, f"write s.status(r) != {status}")
    hints |= {symbol: f"did you mean {quoted(prefix + symbol)}?" for symbol in known}
    word = name if name in known else re.sub("^(?:is_?|in_)", "", name)
    return hints.get(closest(word, hints) or "", "")
