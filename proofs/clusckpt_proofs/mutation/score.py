"""Test the mutants of many actions and readings, optionally in parallel, and compute the score."""

from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial

from clusckpt_proofs.mutation.classification import Fate
from clusckpt_proofs.mutation.findings import Finding, run_task
from clusckpt_proofs.mutation.tasks import Task, fingerprint
from clusckpt_spec.system.workers import in_parallel


@dataclass(frozen=True)
class Score:
    """The findings for all mutants."""

    findings: tuple[Finding, ...]

    def fates(self, *fates: Fate) -> list[Finding]:
        """Return the findings with any of these outcomes."""
        return [finding for finding in self.findings if finding.fate in fates]

    def part(self, *, of_history: bool) -> Score:
        """Return the score of the mutants of history variables, or of all other mutants."""
        return Score(tuple(entry for entry in self.findings if entry.of_history == of_history))

    @property
    def ratio(self) -> float:
        """The fraction of non-equivalent mutants that are killed."""
        killed = sum(finding.killed for finding in self.findings)
        scored = len(self.findings) - len(self.fates(Fate.EQUIVALENT))
        return killed / scored if scored else 1.0

    @property
    def exit_status(self) -> int:
        """1 if a mutant survived, else 3 if one is unknown or there is none, else 0."""
        if self.fates(Fate.SURVIVED):
            return 1
        return 3 if self.fates(Fate.UNKNOWN) or not self.findings else 0

    @property
    def kills(self) -> Counter[str]:
        """A lower bound on the mutants that each claim kills, or each scope if no claim does."""
        names = (finding.killers or (finding.scope,) for finding in self.findings)
        return Counter(name for group in names for name in group if name is not None)


ProgressCallback = Callable[[str, int, int], None]
"""Called with the current phase, the amount completed and the total."""


def run_mutation_tests(
    tasks: Sequence[Task], *, jobs: int = 1, progress: ProgressCallback = lambda *_: None
) -> Score:
    """Test the mutants of some tasks. Tasks with equal fingerprints are tested only once.

    Raises:
        WorkerCrashed: if a worker process exits unexpectedly.
    """
    fingerprints = _map_in_order(fingerprint, tasks, jobs, partial(progress, "preparing mutants"))
    merged: dict[str, Task] = {}
    for value, task in zip(fingerprints, tasks, strict=True):
        first = merged.setdefault(value, replace(task, readings=()))
        merged[value] = replace(task, readings=(*first.readings, *task.readings))
    results = _map_in_order(
        run_task, list(merged.values()), jobs, partial(progress, "testing mutants")
    )
    return Score(tuple(finding for findings in results for finding in findings))


def _map_in_order[Item, Outcome](
    work: Callable[[Item], Outcome],
    items: Sequence[Item],
    jobs: int,
    progress: Callable[[int, int], None],
) -> list[Outcome]:
    """Apply `work` to each item in parallel, and return the results in order."""
    results: dict[int, Outcome] = {}
    progress(0, len(items))
    for number, outcome in in_parallel(work, items, jobs):
        results[number] = outcome
        progress(len(results), len(items))
    return [results[number] for number in range(len(items))]
