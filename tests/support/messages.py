"""Check the facts in a message without depending on the wording between them."""

import re


def assert_facts(message: str, *facts: str) -> None:
    """Assert that the facts appear in order, as whole words: `line 3` is not in `line 30`."""
    __tracebackhide__ = True
    position = 0
    for fact in facts:
        start = r"\b" if re.match(r"\w", fact[0]) else ""
        end = r"\b" if re.match(r"\w", fact[-1]) else ""
        found = re.compile(start + re.escape(fact) + end).search(message, position)
        assert found, f"{fact!r} is missing or out of order in {message!r}"
        position = found.end()
