"""The plugin's terminal summary, built from verdicts stored as user properties of test reports."""

from collections import Counter
from collections.abc import Iterable
from typing import Final

KEY: Final = "clusckpt"
"""The name of the user property that holds the verdict on a test's trace."""


def written(verdict: str, rules: Iterable[str]) -> tuple[str, str]:
    """Return the user property for one trace: its verdict and the rules that it exercised.

    >>> written("conforms", ["CKPT-CAPTURE-ONLINE"])
    ('clusckpt', 'conforms: CKPT-CAPTURE-ONLINE')
    """
    return KEY, f"{verdict}: {', '.join(rules)}"


def told(properties: Iterable[tuple[str, object]]) -> list[str]:
    """Return the lines of the summary, or none if no test recorded a trace.

    Args:
        properties: the user properties of all tests.

    >>> for line in told([written("conforms", ["CKPT-B", "CKPT-A"]), written("violates", [])]):
    ...     print(line)
    2 traces checked: 1 conforms, 1 violates
    2 rules exercised: CKPT-A, CKPT-B
    """
    texts = [value for name, value in properties if name == KEY and isinstance(value, str)]
    if not texts:
        return []
    parted = [text.partition(": ") for text in texts]
    verdicts = Counter(verdict for verdict, _, _ in parted)
    rules = {one for _, _, listed in parted for one in listed.split(", ") if one}
    counts = ", ".join(f"{number} {verdict}" for verdict, number in sorted(verdicts.items()))
    names = f": {', '.join(sorted(rules))}" if rules else ""
    return [
        f"{_count(len(texts), 'trace')} checked: {counts}",
        f"{_count(len(rules), 'rule')} exercised{names}",
    ]


def _count(number: int, what: str) -> str:
    return f"{number} {what}" if number == 1 else f"{number} {what}s"
