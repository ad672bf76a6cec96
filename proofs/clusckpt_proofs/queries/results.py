"""The answer to a query."""

from dataclasses import dataclass
from enum import StrEnum

from clusckpt_proofs.queries.printing import printable
from clusckpt_spec.formats.trace import Trace


class QueryVerdict(StrEnum):
    """The answer to a query."""

    PROVED = "proved"
    VIOLATED = "violated"
    REACHABLE = "reachable"
    UNREACHABLE = "unreachable"
    NOT_INDUCTIVE = "not inductive"
    UNKNOWN = "unknown"


@dataclass(frozen=True)
class QueryResult:
    """A verdict with its evidence.

    `steps` are the actions of the shortest run or of the counterexample to induction, and
    `counterexample` prints them with their states. `trace` is the run on the reference model.
    The verdict is valid only under its `assumptions`. `formula` is what was checked, as text.
    """

    name: str
    reading: str
    verdict: QueryVerdict
    summary: str
    steps: tuple[str, ...] = ()
    counterexample: tuple[str, ...] = ()
    trace: Trace | None = None
    warnings: tuple[str, ...] = ()
    assumptions: tuple[str, ...] = ()
    formula: str = ""

    @property
    def status(self) -> int:
        """The exit status: 0 if the query's claim is true, 1 if it is false, 3 if undecided."""
        return {"proved": 0, "reachable": 0, "violated": 1, "unreachable": 1}.get(self.verdict, 3)

    @property
    def passed(self) -> bool:
        """Whether the status is 0. This is also the truth value of the result."""
        return self.status == 0

    def __bool__(self) -> bool:
        return self.passed

    def __str__(self) -> str:
        warnings = (f"warning: {warning}" for warning in self.warnings)
        return "\n  ".join(
            (
                f"{self.verdict}: {self.name} ({self.reading})",
                *(f"  {line}" for line in printable(self.formula).splitlines()),
                *self.assumptions,
                self.summary,
                *self.counterexample,
                *warnings,
            )
        )
