"""Format an answer as text for a terminal."""

import re
import textwrap
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from clusckpt.explain.answer import Answer
from clusckpt.explain.facts import QUESTIONS, STATEMENTS
from clusckpt.messages.text import escaped
from clusckpt_spec.register import Grade, rule
lazy from clusckpt.explain.exports import Comparison

WIDTH: Final = 88
MAX_ROWS: Final = 20

_BETWEEN_QUESTIONS: Final = re.compile(r"(?<=[?)]) (?=[A-Z][^.?]*\?)")


def format_answer(
    answer: Answer,
    logs: Sequence[str] = (),
    compared: Sequence[Comparison] = (),
    errors: Sequence[str] = (),
) -> str:
    """Return the whole answer. Commands are never wrapped."""
    happened = [
        *_paragraphs(answer.happened[:1]),
        *_paragraphs(answer.happened[1:], "- "),
        *(*_wrap(step, f"{at}. ") for at, step in enumerate(answer.steps, 1)),
    ]
    sections = [
        ("Errors", _paragraphs(errors, "- ")),
        ("What I understood", _paragraphs(map(_statement, answer.understood), "- ")),
        ("What happened", happened),
        ("Why", _paragraphs(_why(answer))),
        ("Where the good value is", _wrap(answer.good)),
        ("What to do now", list(_instructions(answer))),
        ("How to avoid it", _wrap(answer.avoid)),
        ("What I assumed", _paragraphs(map(_statement, answer.assumed), "- ")),
        ("Open questions", _paragraphs(_BETWEEN_QUESTIONS.split(answer.question), "- ")),
        ("What the logs show", _paragraphs(logs, "- ")),
        *((f"What differs {' and '.join(c.titles)}", list(_differences(c))) for c in compared),
    ]
    blocks = ("\n".join((escaped(title), *lines)) for title, lines in sections if lines)
    return "\n\n".join(blocks) + "\n"


def _statement(fact: str) -> str:
    """Reword a question with its answer, which is how the JSON output gives a fact.

    >>> _statement("Does the service start now? no (not in the trace)")
    'The service does not start now (not in the trace).'
    """
    for field, question in QUESTIONS.items():
        if fact.startswith(question.text):
            answer, space, source = fact.removeprefix(f"{question.text} ").partition(" ")
            return f"{STATEMENTS[field][answer]}{space}{source}."
    return fact


def _why(answer: Answer) -> Iterator[str]:
    yield answer.why
    if answer.rule is not None:
        found = rule(answer.rule)
        if found.grade in {Grade.OBSERVED, Grade.INFERRED}:
            yield f"The rule, from field reports: {found.meaning} (clusckpt rules {found.id})"
        else:
            yield f"The published rule: {found.citation} (clusckpt rules {found.id})"


def _instructions(answer: Answer) -> Iterator[str]:
    for number, instruction in enumerate(answer.now, 1):
        yield from _wrap(instruction.text, f"{number}. ")
        yield from (f"       {escaped(command)}" for command in instruction.commands)
    if any("<" in command for instruction in answer.now for command in instruction.commands):
        yield from _wrap("Replace each <...> placeholder before you run the commands.")


def _differences(comparison: Comparison) -> Iterator[str]:
    first, second = map(escaped, comparison.titles)
    for key, value, here, there in comparison.rows[:MAX_ROWS]:
        yield f"  {escaped(key)}  {escaped(value)}".rstrip()
        yield from (f"    {first}: {here}", f"    {second}: {there}")
    if len(comparison.rows) > MAX_ROWS:
        yield f"  and {len(comparison.rows) - MAX_ROWS} more; use --format json to list all"
    if not comparison.rows:
        yield "  Nothing."


def _paragraphs(texts: Iterable[str], mark: str = "") -> list[str]:
    return [*_wrap(text, mark) for text in texts]


def _wrap(text: str, mark: str = "") -> list[str]:
    return textwrap.wrap(
        escaped(text),
        WIDTH,
        initial_indent=f"  {mark}",
        subsequent_indent=" " * (2 + len(mark)),
        break_long_words=False,
        break_on_hyphens=False,
    )
