"""The plugin's terminal summary, built from verdicts stored as user properties of test reports."""

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Final

from clusckpt.files.messages import counted

if TYPE_CHECKING:
    import pytest

PROPERTY_NAME: Final = "clusckpt"
"""The name of the user property that holds the verdict on a test's trace."""

MACHINE_PROPERTY: Final = "clusckpt_machine"
"""The name of the user property that holds what a run of a `CheckpointMachine` covered."""

ASSUMPTION_PROPERTY: Final = "clusckpt_assumption"
"""The name of the user property that holds one assumption under which a trace conforms."""

NOTE_PROPERTY: Final = "clusckpt_note"
"""The name of the user property that holds one note on what a pass does not cover."""

SURVIVAL_PROPERTY: Final = "clusckpt_no_write_had_to_survive"
"""The name of the user property that holds why no write had to survive, and the test's ID."""

_MAX_NAMED_TESTS: Final = 3
_STRICT_ADVICE: Final = "to fail a test that needs an assumption, use --clusckpt-strict"


def verdict_property(verdict: str, rules: Iterable[str]) -> tuple[str, str]:
    """Return the user property for one trace: its verdict and the rules that it exercised.

    >>> verdict_property("conforms", ["CKPT-CAPTURE-ONLINE"])
    ('clusckpt', 'conforms: CKPT-CAPTURE-ONLINE')
    """
    return PROPERTY_NAME, f"{verdict}: {', '.join(rules)}"


def add_note(item: "pytest.Item", text: str) -> None:
    """Put a note on one test into the summary. Unlike a warning, it cannot fail the test."""
    item.user_properties.append((NOTE_PROPERTY, f"{item.nodeid}: {text}"))


def add_survival_note(item: "pytest.Item", reason: str) -> None:
    """Record the reason, if any, why no write of a test had to survive. It has no colon."""
    if reason:
        item.user_properties.append((SURVIVAL_PROPERTY, f"{reason}: {item.nodeid}"))


def _survival_lines(properties: Iterable[tuple[str, object]]) -> Iterator[str]:
    """Yield one line for each reason, however many tests have it."""
    by_reason: dict[str, list[str]] = {}
    for note in sorted({str(value) for name, value in properties if name == SURVIVAL_PROPERTY}):
        reason, _, test = note.partition(": ")
        by_reason.setdefault(reason, []).append(test)
    for reason, tests in by_reason.items():
        names = ", ".join(tests[:_MAX_NAMED_TESTS])
        if len(tests) > _MAX_NAMED_TESTS:
            names += f" and {len(tests) - _MAX_NAMED_TESTS} more"
        yield f"{names}: no write had to survive a start: {reason}"


def summary_lines(properties: Iterable[tuple[str, object]]) -> list[str]:
    """Return the lines of the summary, or none if no test recorded a trace or ran a machine.

    Args:
        properties: the user properties of all tests.

    >>> first = verdict_property("conforms", ["CKPT-B", "CKPT-A"])
    >>> for line in summary_lines([first, verdict_property("violates", [])]):
    ...     print(line)
    2 traces checked: 1 conforms, 1 violates
    2 rules exercised: CKPT-A, CKPT-B
    """
    properties = list(properties)
    machines = [str(value) for name, value in properties if name == MACHINE_PROPERTY]
    texts = [
        value for name, value in properties if name == PROPERTY_NAME and isinstance(value, str)
    ]
    notes = dict.fromkeys(str(value) for name, value in properties if name == NOTE_PROPERTY)
    if not texts:
        return [*notes, *machines]
    split = [text.partition(": ") for text in texts]
    verdicts = Counter(verdict for verdict, _, _ in split)
    rules = {rule for _, _, listed in split for rule in listed.split(", ") if rule}
    names = f": {', '.join(sorted(rules))}" if rules else ""
    assumed = [str(value) for name, value in properties if name == ASSUMPTION_PROPERTY]
    but = {"conforms": f" (only under {counted(len(assumed), 'assumption')})"} if assumed else {}
    counts = ", ".join(
        f"{number} {verdict}{but.get(verdict, '')}" for verdict, number in sorted(verdicts.items())
    )
    return [
        f"{counted(len(texts), 'trace')} checked: {counts}",
        f"{counted(len(rules), 'rule')} exercised{names}",
        *notes,
        *_survival_lines(properties),
        *assumed,
        *([_STRICT_ADVICE] if assumed else []),
        *machines,
    ]
