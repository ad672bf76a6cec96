"""Test the mutants of many actions and readings, optionally in parallel, and compute the score."""

from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import TypeVar

from clusckpt_proofs.mutation.classification import Fate
from clusckpt_proofs.mutation.findings import Finding, judged
from clusckpt_proofs.mutation.tasks import Task, fingerprint
from clusckpt_spec.system.workers import in_parallel

Portion = TypeVar("Portion")
Outcome = TypeVar("Outcome")


@dataclass(frozen=True)
class Score:
    """The findings for all mutants."""

    findings: tuple[Finding, ...]

    def fates(self, *fates: Fate) -> list[Finding]:
        """Return the findings with any of these outcomes."""
        return [one for one in self.findings if one.fate in fates]

    @property
    def ratio(self) -> float:
        """The fraction of non-equivalent mutants that are killed."""
        killed = sum(one.killed for one in self.findings)
        wanted = len(self.findings) - len(self.fates(Fate.EQUIVALENT))
        return killed / wanted if wanted else 1.0

    @property
    def exit_status(self) -> int:
        """1 if a mutant survived, else 3 if one is unknown or there is none, else 0."""
        if self.fates(Fate.SURVIVED):
            return 1
        return 3 if self.fates(Fate.UNKNOWN) or not self.findings else 0

    @property
    def kills(self) -> Counter[str]:
        """A lower bound on the mutants that each claim kills, or each scope if no claim does."""
        names = (one.killers or (one.carrier,) for one in self.findings)
        return Counter(name for some in names for name in some if name is not None)


Told = Callable[[str, int, int], None]
"""Called with the current phase, the amount completed and the total."""


def scored(chosen: Sequence[Task], *, jobs: int = 1, told: Told = lambda *_: None) -> Score:
    """Test the mutants of some tasks. Tasks with equal fingerprints are tested only once.

    Raises:
        WorkerCrashed: if a worker process exits unexpectedly.
    """
    prints = _each(fingerprint, chosen, jobs, partial(told, "preparing mutants"))
    alike: dict[str, Task] = {}
    for value, task in zip(prints, chosen, strict=True):
        first = alike.setdefault(value, replace(task, readings=()))
        alike[value] = replace(task, readings=(*first.readings, *task.readings))
    judgements = _each(judged, list(alike.values()), jobs, partial(told, "testing mutants"))
    return Score(tuple(finding for found in judgements for finding in found))


def _each(
    work: Callable[[Portion], Outcome],
    portions: Sequence[Portion],
    jobs: int,
    told: Callable[[int, int], None],
) -> list[Outcome]:
    """Apply `work` to each item in parallel, and return the results in order."""
    found: dict[int, Outcome] = {}
    told(0, len(portions))
    for number, outcome in in_parallel(work, portions, jobs):
        found[number] = outcome
        told(len(found), len(portions))
    return [found[number] for number in range(len(portions))]
