"""Which of the slips that could be made in the small cluster does the kit find?

    python -m tests.slips                     # 300 of them, with the default budget
    python -m tests.slips --again missed      # once more those that it did not find
    python -m tests.slips -- --budget 500     # options after -- are those of `clusckpt conform`

A slip that nothing could show is harmless if `harmless.toml` names it, with the reason. A campaign
that was stopped goes on with `--again none`.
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
from tests.slips.source import Possible, Slip, drawn, possible_slips, written
from tests.slips.trial import Outcome, Trial, tried

SMALL_CLUSTER: Final = Path(clusckpt.__file__).parent / "data" / "examples" / "small_cluster"
NEVER_RUN: Final = ("bugs.py", "oddities.py", "planted.py", "planting.py")
"""What is there to be planted, and is not unless somebody asks for it."""

HARMLESS: Final = Path(__file__).with_name("harmless.toml")

Results = dict[Slip, Trial]


def harmless_slips() -> dict[Slip, str]:
    """The slips that nothing could show, each with the reason."""
    groups = tomllib.loads(HARMLESS.read_text(encoding="utf-8"))["harmless"]
    return {written(text): group["reason"] for group in groups for text in group["slips"]}


def read(path: Path) -> Results:
    """The results of an earlier campaign, one a line; none if there is no file."""
    lines = path.read_bytes().splitlines() if path.exists() else ()
    return dict(msgspec.json.decode(line, type=tuple[Slip, Trial]) for line in lines)


FIRST_PROGRAMS: Final = 30
"""A larger budget begins with the same programs, so what they show need not run on to its end."""


def found_soon_or_late(changed: dict[str, str], options: Sequence[str], *, harmless: bool) -> Trial:
    """What the kit says of some files of the cluster that are other ones.

    A harmless slip does not count, so it meets the first programs only, unless a budget is named.
    """
    if any(one.startswith("--budget") for one in options):
        return tried(SMALL_CLUSTER, changed, options)
    soon = tried(SMALL_CLUSTER, changed, [*options, "--budget", str(FIRST_PROGRAMS)])
    if harmless or soon.outcome is not Outcome.SURVIVED:
        return soon
    return tried(SMALL_CLUSTER, changed, options)


def campaign(
    slips: Mapping[Slip, Possible], harmless: Collection[Slip], options: Sequence[str], jobs: int
) -> Iterator[tuple[Slip, Trial]]:
    """Try slips, some at a time; each comes with its result when it is done."""
    pool = ThreadPoolExecutor(jobs)
    try:
        futures = {
            pool.submit(
                found_soon_or_late, {slip.file: one.source()}, options, harmless=slip in harmless
            ): slip
            for slip, one in slips.items()
        }
        for future in as_completed(futures):
            yield futures[future], future.result()
    finally:
        pool.shutdown(cancel_futures=True)


def told(results: Results, harmless: Collection[Slip], usual: str) -> Iterator[str]:
    """The slips that were missed, entries that are not needed, and the figures.

    What a run said of a slip is left out if it is `usual`: what it says of the cluster without one.
    """
    survived = {slip for slip, one in results.items() if one.outcome is Outcome.SURVIVED}
    missed = survived - set(harmless)
    for slip in sorted(missed, key=lambda one: (one.file, one.line)):
        about = results[slip].about
        yield f"{slip}\n" + (f"  {about}\n" if about != usual else "")
    for slip in harmless:
        if slip not in survived:
            yield f"{HARMLESS.name} has a slip that did not survive, or was not drawn:\n{slip}\n"
    count = Counter(one.outcome for one in results.values())
    yield (
        f"{len(results)} slips: {count[Outcome.VIOLATION]} found by a violation, "
        f"{count[Outcome.FAULT]} by a fault, {len(survived) - len(missed)} harmless, "
        f"{len(missed)} missed"
    )
    found = len(results) - len(survived)
    if telling := found + len(missed):
        yield f"found: {found / telling:.1%} of the {telling} that are not harmless"


def main(arguments: Sequence[str] | None = None) -> int:
    """Try the slips that are drawn and print what came of them."""
    chosen = _parsed(arguments)
    console = Console(highlight=False, markup=False, soft_wrap=True)
    unchanged = tried(SMALL_CLUSTER, {}, chosen.options)
    if unchanged.outcome is not Outcome.SURVIVED:
        console.print(f"The cluster has to conform without a slip, but: {unchanged.about}")
        return 2
    possible = possible_slips(SMALL_CLUSTER, NEVER_RUN)
    slips = {one.slip(): one for one in drawn(SMALL_CLUSTER, possible, chosen.number, chosen.seed)}
    harmless = harmless_slips()
    earlier = {} if chosen.again == "all" else read(chosen.results)
    results = {
        slip: earlier[slip]
        for slip in slips
        if slip in earlier
        and (
            chosen.again == "none"
            or earlier[slip].outcome is not Outcome.SURVIVED
            or slip in harmless
        )
    }
    left = {slip: one for slip, one in slips.items() if slip not in results}
    with chosen.results.open("wb") as file:
        for result in results.items():
            file.write(msgspec.json.encode(result) + b"\n")
        trials = campaign(left, harmless, chosen.options, chosen.jobs)
        progress = Console(stderr=True)
        for slip, one in track(trials, "slips", len(left), console=progress, transient=True):
            results[slip] = one
            file.write(msgspec.json.encode((slip, one)) + b"\n")
            file.flush()
    for line in told(results, harmless, unchanged.about):
        console.print(line)
    return 0


def _parsed(arguments: Sequence[str] | None) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        "python -m tests.slips",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("--number", type=int, default=300, help="of the slips that are drawn")
    parser.add_argument("--seed", type=int, default=0, help="of the draw")
    parser.add_argument("--jobs", type=int, default=os.cpu_count() or 1, help="at a time")
    parser.add_argument(
        "--results",
        type=Path,
        default=Path(".venv", "slips.jsonl"),
        help="the file that they are written to",
    )
    parser.add_argument(
        "--again",
        choices=("all", "missed", "none"),
        default="all",
        help="which of those in that file are tried again",
    )
    parser.add_argument("options", nargs="*", help="of `clusckpt conform`, after --")
    return parser.parse_args(arguments)


if __name__ == "__main__":
    sys.exit(main())
