"""Errors in a user's query, with their file and line."""

import traceback
from collections.abc import Iterator
from contextlib import contextmanager
from typing import NoReturn

import z3

from clusckpt.files.errors import UnusableInput
from clusckpt.files.messages import did_you_mean, escaped
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import declarations


class QueryError(UnusableInput):
    """A mistake in a query, with its file and line."""

    def __str__(self) -> str:
        return escaped(f"{self.place}: {self.came}" + (self.advice and f"; {self.advice}"))


class _Mistake(Exception):
    """A problem and a suggestion, before the place is known."""


def reject(problem: str, advice: str) -> NoReturn:
    """Raise an error to which `located` adds the place."""
    raise _Mistake(problem, advice)


def error_at(path: str, line: int | None, problem: str, advice: str) -> QueryError:
    """Return the error for a mistake whose place is known."""
    return QueryError(path, line, problem, "a valid query", advice)


@contextmanager
def located(path: str, line: int | None) -> Iterator[None]:
    """Report any exception at the innermost line of the user's file."""
    try:
        yield
    except QueryError:
        raise
    except (Exception, SystemExit) as error:
        lines = [
            frame.lineno
            for frame in traceback.extract_tb(error.__traceback__)
            if frame.filename == path
        ]
        line = lines[-1] if lines else getattr(error, "lineno", line)
        problem, advice = f"{type(error).__name__}: {error}", ""
        if isinstance(error, _Mistake):
            problem, advice = error.args
        elif isinstance(error, z3.Z3Exception):
            advice = (
                "compare terms of one sort, as in s.status(r) == ONLINE or s.registry(n, k) "
                "== s.absent()"
            )
        elif isinstance(error, NameError) and error.name:
            symbols = [f"s.{symbol.name}" for symbol in declarations(State)]
            advice = did_you_mean(f"s.{error.name}", symbols, "import or declare it")
        raise error_at(path, line, problem, advice) from error
