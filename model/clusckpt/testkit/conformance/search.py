"""The search: Hypothesis makes programs within a budget, until one of them breaks a rule."""

import re
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from random import Random
from typing import Final

from hypothesis import HealthCheck, Phase, find, settings
from hypothesis.errors import HypothesisException

from clusckpt.testkit.conformance.program import Program
from clusckpt.testkit.conformance.programs import programs
from clusckpt.testkit.conformance.scenarios import Scenario
from clusckpt_spec.formats.cluster import Platform
from clusckpt_spec.register import RuleID

PORTION: Final = 4
"""So many programs in a row have the same scenario in focus, once each had its simplest one."""


class Enough(BaseException):
    """The search is over; no `Exception`, which Hypothesis would take for a failure."""


Broken = Callable[[Program], RuleID | None]
"""Executes a program and says which rule it breaks, if any; ends the search with `Enough`."""


@dataclass(frozen=True, slots=True)
class Aim:
    """What to search with: the calls there are, the scenario in focus, the seed, how often.

    The first program is always the simplest one.
    """

    calls: tuple[str, ...]
    focus: Scenario | None
    seed: int
    programs: int = 1
    nodes: int | None = None
    platform: Platform | None = None


def search(aim: Aim, broken: Broken) -> None:
    """Make the programs of a portion, up to the first one that breaks a rule.

    It is not shrunk by Hypothesis: `shortening` knows what a program can spare, and gets as far
    with fewer executions.

    Args:
        aim: what to search with.
        broken: what a program comes to.
    """

    def is_found(program: Program) -> bool:
        if broken(program) is not None:
            raise Enough
        return False

    # No exception is meant for the caller: that nothing was found is no error.
    with suppress(Enough, HypothesisException):
        find(
            programs(aim.calls, aim.focus, nodes=aim.nodes, platform=aim.platform),
            is_found,
            settings=_settings(aim.programs),
            random=Random(aim.seed),  # noqa: S311 - a search is no secret
        )


def simplest(aim: Aim) -> Program:
    """The simplest program that plays the scenario in focus, on registries that hold little."""
    program: Program = find(
        programs(aim.calls, aim.focus, plain=True),
        lambda _: True,
        settings=_settings(aim.programs),
        random=Random(aim.seed),  # noqa: S311 - as above
    )
    return program


def _settings(examples: int) -> settings:
    return settings(
        max_examples=examples,
        database=None,
        deadline=None,
        derandomize=False,
        print_blob=False,
        report_multiple_bugs=False,
        phases=(Phase.generate,),
        suppress_health_check=list(HealthCheck),
    )


MOST_PROGRAMS: Final = 1_000_000
MOST_SECONDS: Final = 7 * 24 * 3600

_WRITTEN: Final = re.compile(r"(?P<number>[0-9]{1,9})(?P<unit>s?)")


class BadBudget(ValueError):
    """A text that is no budget; the message says what is one."""


@dataclass(frozen=True, slots=True)
class Budget:
    """What a run may use; None: no limit of that kind, and at least one of them is set."""

    programs: int | None = None
    seconds: int | None = None

    def __str__(self) -> str:
        parts = [
            f"{self.programs} programs" if self.programs is not None else "",
            f"{self.seconds} seconds" if self.seconds is not None else "",
        ]
        return " and ".join(part for part in parts if part)


DEFAULT_BUDGET: Final = Budget(programs=200)


def budget(*texts: str) -> Budget:
    """The budget that texts such as `200` (programs) and `60s` (seconds) state together.

    Raises:
        BadBudget: if one of them is neither, or out of bounds.

    >>> budget("200", "60s")
    Budget(programs=200, seconds=60)
    """
    if not texts:
        return DEFAULT_BUDGET
    programs, seconds = None, None
    for text in texts:
        found = _WRITTEN.fullmatch(text)
        number = int(found["number"]) if found else 0
        most = MOST_SECONDS if found and found["unit"] else MOST_PROGRAMS
        if found is None or not 0 < number <= most:
            message = (
                f"invalid budget {text[:40]!r}; expected a number of programs from 1 to "
                f"{MOST_PROGRAMS}, such as 200, or of seconds from 1 to {MOST_SECONDS}, such "
                "as 60s"
            )
            raise BadBudget(message)
        if found["unit"]:
            seconds = number
        else:
            programs = number
    return Budget(programs, seconds)
