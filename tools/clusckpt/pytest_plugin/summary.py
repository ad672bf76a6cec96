"""The plugin's terminal summary, built from verdicts stored as user properties of test reports."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

lazy import pytest

from clusckpt.messages.text import counted

PROPERTY_NAME: Final = "clusckpt"
"""The name of the user property that holds the verdict on a test's trace."""

MACHINE_PROPERTY: Final = "clusckpt_machine"
"""The name of the user property that holds what a run of a `CheckpointMachine` covered."""


NOTE_PROPERTY: Final = "clusckpt_note"
"""The name of the user property that holds one note on what a pass does not cover."""

SURVIVAL_PROPERTY: Final = "clusckpt_no_write_had_to_survive"
"""The name of the user property that holds why no write had to survive, and the test's ID."""

Properties = Sequence[tuple[str, object]]
"""The user properties of one test."""

_NO_SURVIVOR: Final = "no write had to survive"
_KINDS: Final = {
    "extra subkeys were not checked": "extra subkeys were not checked",
    "counts as a helper": "an undeclared method was not checked",
    "key containers do not apply": "key containers were not checked",
    "only with checkpoint_untested": "passed only with checkpoint_untested",
    "does not apply": "a setting does not apply",
    "marker ignores": "a setting does not apply",
}
"""The short form of each kind of note, by a phrase in its text. Any other note is its own kind."""

_VERBOSE_ADVICE: Final = "use -v for every test with its reason and remedy, and for the rule IDs"


def verdict_property(verdict: str, rules: Iterable[str]) -> tuple[str, str]:
    """Return the user property for one trace: its verdict and the rules that it exercised.

    >>> verdict_property("conforms", ["CKPT-CAPTURE-ONLINE"])
    ('clusckpt', 'conforms: CKPT-CAPTURE-ONLINE')
    """
    return PROPERTY_NAME, f"{verdict}: {', '.join(rules)}"


def add_note(item: pytest.Item, text: str) -> None:
    """Put a note on one test into the summary. Unlike a warning, it cannot fail the test."""
    add_general_note(item, f"{item.nodeid}: {text}")


def add_general_note(item: pytest.Item, text: str) -> None:
    """Record a note on a class or an option that a test uses. Its property names no test."""
    if (NOTE_PROPERTY, text) not in item.user_properties:
        item.user_properties.append((NOTE_PROPERTY, text))


def add_survival_note(item: pytest.Item, reason: str) -> None:
    """Record the reason, if any, why no write of a test had to survive. It has no colon."""
    if reason:
        item.user_properties.append((SURVIVAL_PROPERTY, f"{reason}: {item.nodeid}"))


def summary_lines(tests: Sequence[tuple[str, Properties]], *, verbose: bool = False) -> list[str]:
    """Return the lines of the summary, or none if no test recorded a trace or ran a machine.

    Args:
        tests: the ID and the user properties of each test.
        verbose: whether to list every note and the rule IDs.

    >>> first = "test_a", [verdict_property("conforms", ["CKPT-B", "CKPT-A"])]
    >>> second = "test_b", [verdict_property("violates", [])]
    >>> for line in summary_lines([first, second], verbose=True):
    ...     print(line)
    2 traces checked: 1 conforms, 1 violates
    2 rules exercised: CKPT-A, CKPT-B
    """
    properties = [*entries for _, entries in tests]
    return [
        *_verdict_lines(properties, verbose=verbose),
        *_note_lines(tests, verbose=verbose),
        *_values(properties, MACHINE_PROPERTY),
    ]


def _values(properties: Properties, wanted: str) -> list[str]:
    return [value for name, value in properties if name == wanted and isinstance(value, str)]


def _verdict_lines(properties: Properties, *, verbose: bool) -> Iterator[str]:
    traces = [text.partition(": ") for text in _values(properties, PROPERTY_NAME)]
    if not traces:
        return
    verdicts = Counter(verdict for verdict, _, _ in traces)
    counts = ", ".join(f"{number} {verdict}" for verdict, number in sorted(verdicts.items()))
    yield f"{counted(len(traces), 'trace')} checked: {counts}"
    rules = {rule for _, _, listed in traces for rule in listed.split(", ") if rule}
    names = f": {', '.join(sorted(rules))}" if rules and verbose else ""
    yield f"{counted(len(rules), 'rule')} exercised{names}"


def _note_lines(tests: Sequence[tuple[str, Properties]], *, verbose: bool) -> Iterator[str]:
    """Yield the notes by kind. A kind that several tests have takes one line, unless `verbose`."""
    by_kind: dict[str, dict[str, list[str]]] = {}
    for test, properties in tests:
        for kind, text in dict.fromkeys(_notes(test, properties)):
            by_kind.setdefault(kind, {}).setdefault(test, []).append(text)
    is_shortened = False
    for kind, by_test in by_kind.items():
        if len(by_test) > 1 and not verbose:
            is_shortened = True
            yield f"{len(by_test)} tests: {kind} (first: {next(iter(by_test))})"
            continue
        for test, texts in by_test.items():
            yield from (f"{test}: {text}" for text in texts)
    if is_shortened:
        yield _VERBOSE_ADVICE


def _notes(test: str, properties: Properties) -> Iterator[tuple[str, str]]:
    """Yield the kind and the full text of each note on a test, without the test's ID."""
    for note in _values(properties, NOTE_PROPERTY):
        text = note.removeprefix(f"{test}: ")
        yield next((kind for phrase, kind in _KINDS.items() if phrase in text), text), text
    for note in _values(properties, SURVIVAL_PROPERTY):
        yield _NO_SURVIVOR, f"{_NO_SURVIVOR} a start: {note.partition(': ')[0]}"
