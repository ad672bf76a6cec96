"""Generate batches of programs with Hypothesis, and parse the budget that limits a run."""

import re
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from random import Random
from typing import Final

from hypothesis import HealthCheck, Phase, find, settings
from hypothesis.errors import NoSuchExample

from clusckpt.testkit.conformance.generators.scenarios.builder import Scenario
from clusckpt.testkit.conformance.generators.strategies import programs
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.hypothesis_internals import outside_example, without_local_constants
from clusckpt_spec.formats.cluster import Platform
from clusckpt_spec.register import RuleID

BATCH_SIZE: Final = 4
"""The number of consecutive programs with the same focus scenario, after the first round."""


class StopSearch(BaseException):
    """Ends a search. It is not an `Exception`, which Hypothesis would treat as a test failure."""


ProgramCheck = Callable[[Program], RuleID | None]
"""Runs a program and returns the rule that it violates, if any. May raise `StopSearch`."""


@dataclass(frozen=True, slots=True)
class Batch:
    """The settings of a batch: supported calls, focus scenario, seed and number of programs.

    The first program of a batch is always the simplest one.
    """

    calls: tuple[str, ...]
    focus: Scenario | None
    seed: int
    programs: int = 1
    nodes: int | None = None
    platform: Platform | None = None


def search(batch: Batch, broken: ProgramCheck) -> None:
    """Generate and run the programs of a batch until one violates a rule.

    Hypothesis's shrinker is disabled. The one in `programs.reduction` knows the structure of
    programs, and gets the same result with fewer executions.

    Args:
        batch: the settings of the batch.
        broken: runs a program and returns the rule that it violates, if any.
    """
    errors: list[Exception] = []

    def is_found(program: Program) -> bool:
        try:
            if broken(program) is None:
                return False
        except Exception as error:  # noqa: BLE001 - raised below
            # Hypothesis would run the program again, and call an error that is not repeated flaky.
            errors.append(error)
        raise StopSearch

    # `find` raises if it finds nothing, which is not an error here.
    with outside_example(), without_local_constants(), suppress(StopSearch, NoSuchExample):
        find(
            programs(batch.calls, batch.focus, nodes=batch.nodes, platform=batch.platform),
            is_found,
            settings=_settings(batch.programs),
            random=Random(batch.seed),  # noqa: S311 - not used for security
        )
    if errors:
        raise errors[0]


@outside_example()
def simplest_program(batch: Batch) -> Program:
    """Return the simplest program for the focus scenario, with minimal registries."""
    return find(
        programs(batch.calls, batch.focus, plain=True),
        lambda _: True,
        settings=_settings(batch.programs),
        random=Random(batch.seed),  # noqa: S311 - as above
    )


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


MAX_PROGRAMS: Final = 1_000_000
MAX_SECONDS: Final = 7 * 24 * 3600

_BUDGET_PATTERN: Final = re.compile(r"(?P<number>[0-9]{1,9})(?P<unit>s?)")


class BadBudget(ValueError):
    """A budget could not be parsed. The message describes the valid forms."""


@dataclass(frozen=True, slots=True)
class Budget:
    """The limits of a run. None means no limit of that kind; at least one limit must be set."""

    programs: int | None = None
    seconds: int | None = None

    def __str__(self) -> str:
        limits = {"programs": self.programs, "seconds": self.seconds}
        return " and ".join(f"{n} {unit}" for unit, n in limits.items() if n is not None)


DEFAULT_BUDGET: Final = Budget(programs=200)


def budget(*texts: str) -> Budget:
    """Parse limits such as `200` (programs) and `60s` (seconds) into one budget.

    Raises:
        BadBudget: if a limit is malformed or out of range.

    >>> budget("200", "60s")
    Budget(programs=200, seconds=60)
    """
    if not texts:
        return DEFAULT_BUDGET
    programs = None
    seconds = None
    for text in texts:
        match = _BUDGET_PATTERN.fullmatch(text)
        number = int(match["number"]) if match else 0
        maximum = MAX_SECONDS if match and match["unit"] else MAX_PROGRAMS
        if match is None or not 0 < number <= maximum:
            message = (
                f"invalid budget {text[:40]!r}; expected a number of programs from 1 to "
                f"{MAX_PROGRAMS}, such as 200, or of seconds from 1 to {MAX_SECONDS}, such "
                "as 60s"
            )
            raise BadBudget(message)
        if match["unit"]:
            seconds = number
        else:
            programs = number
    return Budget(programs, seconds)
