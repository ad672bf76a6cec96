"""Mutation testing: run `clusckpt conform` on mutants of the example cluster.

    python -m tests.support.mutants                     # 300 mutants, with the default budget
    python -m tests.support.mutants --again missed      # rerun only the undetected mutants
    python -m tests.support.mutants -- --budget 500     # pass options to `clusckpt conform`

`harmless.toml` lists the mutants that no test could detect, each with a reason. To resume an
interrupted run, use `--again none`.
"""

import argparse
import os
import sys
import tomllib
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path
from typing import Final

import msgspec
from rich.console import Console
from rich.progress import track

import clusckpt
from tests.support.mutants.source import (
    Mutant,
    Mutation,
    parse_mutant,
    possible_mutations,
    sample_mutations,
)
from tests.support.mutants.trial import Outcome, Trial, run_conform

SMALL_CLUSTER: Final = Path(clusckpt.__file__).parent / "data" / "examples" / "small_cluster"
NEVER_RUN: Final = ("bugs.py", "oddities.py", "planted.py", "planting.py")
"""The files with planted bugs and variants. They do not run by default and are not mutated."""

HARMLESS: Final = Path(__file__).with_name("harmless.toml")

Results = dict[Mutant, Trial]


def harmless_mutants() -> dict[Mutant, str]:
    """Return the undetectable mutants, each with its reason."""
    groups = tomllib.loads(HARMLESS.read_text(encoding="utf-8"))["harmless"]
    return {parse_mutant(text): group["reason"] for group in groups for text in group["mutants"]}


def read(path: Path) -> Results:
    """Return the results in a JSON Lines file from an earlier run, if it exists."""
    lines = path.read_bytes().splitlines() if path.exists() else ()
    return dict(msgspec.json.decode(line, type=tuple[Mutant, Trial]) for line in lines)


FIRST_PROGRAMS: Final = 30
"""The budget of a short first run. Larger budgets start with the same programs."""


def run_mutant(changed: dict[str, str], options: Sequence[str], *, harmless: bool) -> Trial:
    """Run a mutant with a small budget and, if it survives, with the default budget.

    A harmless mutant gets only the small budget. An explicit --budget replaces both runs.
    """
    if any(option.startswith("--budget") for option in options):
        return run_conform(SMALL_CLUSTER, changed, options)
    soon = run_conform(SMALL_CLUSTER, changed, [*options, "--budget", str(FIRST_PROGRAMS)])
    if harmless or soon.outcome is not Outcome.SURVIVED:
        return soon
    return run_conform(SMALL_CLUSTER, changed, options)


def campaign(
    mutants: Mapping[Mutant, Mutation],
    harmless: Collection[Mutant],
    options: Sequence[str],
    jobs: int,
) -> Iterator[tuple[Mutant, Trial]]:
    """Run mutants in parallel, and yield each with its result as it finishes."""
    pool = ThreadPoolExecutor(jobs)
    try:
        futures = {
            pool.submit(
                run_mutant, {mutant.file: mutation.source()}, options, harmless=mutant in harmless
            ): mutant
            for mutant, mutation in mutants.items()
        }
        for future in as_completed(futures):
            yield futures[future], future.result()
    finally:
        pool.shutdown(cancel_futures=True)


def report_lines(results: Results, harmless: Collection[Mutant], usual: str) -> Iterator[str]:
    """Yield the report: missed mutants, stale entries in `harmless.toml`, and totals.

    A mutant's detail is omitted if it equals `usual`, the detail for the unmodified cluster.
    """
    survived = {mutant for mutant, trial in results.items() if trial.outcome is Outcome.SURVIVED}
    missed = survived - set(harmless)
    for mutant in sorted(missed, key=lambda mutant: (mutant.file, mutant.line)):
        about = results[mutant].about
        yield f"{mutant}\n" + (f"  {about}\n" if about != usual else "")
    for mutant in harmless:
        if mutant not in survived:
            yield f"{HARMLESS.name} has a mutant that did not survive or was not drawn:\n{mutant}\n"
    count = Counter(trial.outcome for trial in results.values())
    yield (
        f"{len(results)} mutants: {count[Outcome.VIOLATION]} found by a violation, "
        f"{count[Outcome.FAULT]} by a fault, {len(survived) - len(missed)} harmless, "
        f"{len(missed)} missed"
    )
    found = len(results) - len(survived)
    if telling := found + len(missed):
        yield f"found: {found / telling:.1%} of the {telling} that are not harmless"


def main(arguments: Sequence[str] | None = None) -> int:
    """Sample mutants, run them and print the report."""
    chosen = _parse_arguments(arguments)
    console = Console(highlight=False, markup=False, soft_wrap=True)
    unchanged = run_conform(SMALL_CLUSTER, {}, chosen.options)
    if unchanged.outcome is not Outcome.SURVIVED:
        console.print(f"The unmodified cluster does not conform: {unchanged.about}")
        return 2
    possible = possible_mutations(SMALL_CLUSTER, NEVER_RUN)
    mutants = {
        mutation.mutant(): mutation
        for mutation in sample_mutations(SMALL_CLUSTER, possible, chosen.number, chosen.seed)
    }
    harmless = harmless_mutants()
    earlier = {} if chosen.again == "all" else read(chosen.results)
    results = {
        mutant: earlier[mutant]
        for mutant in mutants
        if mutant in earlier
        and (
            chosen.again == "none"
            or earlier[mutant].outcome is not Outcome.SURVIVED
            or mutant in harmless
        )
    }
    left = {mutant: mutation for mutant, mutation in mutants.items() if mutant not in results}
    with chosen.results.open("wb") as file:
        for result in results.items():
            file.write(msgspec.json.encode(result) + b"\n")
        trials = campaign(left, harmless, chosen.options, chosen.jobs)
        progress = Console(stderr=True)
        for mutant, trial in track(trials, "mutants", len(left), console=progress, transient=True):
            results[mutant] = trial
            file.write(msgspec.json.encode((mutant, trial)) + b"\n")
            file.flush()
    for line in report_lines(results, harmless, unchanged.about):
        console.print(line)
    return 0


def _parse_arguments(arguments: Sequence[str] | None) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        "python -m tests.support.mutants",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("--number", type=int, default=300, help="number of mutants to sample")
    parser.add_argument("--seed", type=int, default=0, help="seed for sampling")
    parser.add_argument("--jobs", type=int, default=os.cpu_count() or 1, help="parallel runs")
    parser.add_argument(
        "--results",
        type=Path,
        default=Path(".venv", "mutants.jsonl"),
        help="file in which results are saved",
    )
    parser.add_argument(
        "--again",
        choices=("all", "missed", "none"),
        default="all",
        help="which saved results to rerun",
    )
    parser.add_argument("options", nargs="*", help="options for `clusckpt conform`, after --")
    return parser.parse_args(arguments)


if __name__ == "__main__":
    sys.exit(main())
