"""An answer as text for a terminal."""

import textwrap
from collections.abc import Iterable, Iterator, Sequence

from clusckpt.design.explain.answers import Answer
from clusckpt.design.explain.evidence import Comparison
from clusckpt.files.wording import escaped
from clusckpt_spec.register import Grade, rule

WIDTH = 88
MOST_ROWS = 20


def told_as_text(answer: Answer, logs: Sequence[str] = ()) -> str:
    """The whole answer; commands stand on a line of their own, however long they are.

    Args:
        answer: what to tell.
        logs: what logs say beside it, as sentences.

    >>> from clusckpt.design.explain.answers import explain
    >>> from clusckpt.design.explain.told import Told
    >>> told_as_text(explain(Told("The disk is full."))).splitlines()[0]
    'What I understood'
    """
    lines = [*_lines(answer), *_section("What the logs say", logs, mark="- ")]
    return "\n".join(lines) + "\n"


def compared_as_text(compared: Sequence[Comparison]) -> str:
    """What differs between a saved copy and a node, or between two nodes, value by value."""
    lines: list[str] = []
    for one in compared:
        first, second = one.titles
        lines += ["", f"What differs {escaped(first)} and {escaped(second)}"]
        for key, value, here, there in one.rows[:MOST_ROWS]:
            lines.append(f"  {escaped(key)}  {escaped(value)}".rstrip())
            lines += [f"    {escaped(first)}: {here}", f"    {escaped(second)}: {there}"]
        if len(one.rows) > MOST_ROWS:
            lines.append(f"  and {len(one.rows) - MOST_ROWS} more; --format json has them all")
        if not one.rows:
            lines.append("  Nothing.")
    return "".join(f"{line}\n" for line in lines)


def _lines(answer: Answer) -> Iterator[str]:
    yield from _section("What I understood", answer.understood, mark="- ")
    yield from _section("What happened", answer.happened[:1])
    yield from (line for one in answer.happened[1:] for line in _wrapped(one, "- "))
    for number, step in enumerate(answer.steps, 1):
        yield from _wrapped(step, f"{number}. ")
    why = [answer.why] if answer.why else []
    if answer.rule is not None:
        found = rule(answer.rule)
        is_published = found.grade not in {Grade.OBSERVED, Grade.INFERRED}
        told = (
            f"published rule: “{found.sentence}”"
            if is_published
            else f"rule, from what others saw on their clusters: {found.meaning}"
        )
        why.append(f"The {told} (clusckpt rules {found.id})")
    yield from _section("Why", why)
    yield from _section("Where the good value is", [answer.good])
    yield from _section("What to do now", ())
    for number, one in enumerate(answer.now, 1):
        yield from _wrapped(one.text, f"{number}. ")
        yield from (f"       {escaped(command)}" for command in one.commands)
    if any("<" in command for one in answer.now for command in one.commands):
        yield from _wrapped(
            "Fill in what stands in <...>; the commands do not run before that.", ""
        )
    yield from _section("How to avoid it", [answer.avoid])
    yield from _section("What I assumed", answer.assumed, mark="- ")
    yield from _section("To be surer, find out", [answer.question] if answer.question else ())


def _section(title: str, sentences: Iterable[str], mark: str = "") -> Iterator[str]:
    told = list(sentences)
    if told or title == "What to do now":
        if title != "What I understood":
            yield ""
        yield title
    for one in told:
        yield from _wrapped(one, mark)


def _wrapped(text: str, mark: str) -> list[str]:
    first = f"  {mark}"
    return textwrap.wrap(
        escaped(text),
        WIDTH,
        initial_indent=first,
        subsequent_indent=" " * len(first),
        break_long_words=False,
        break_on_hyphens=False,
    )
