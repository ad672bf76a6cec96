"""Compare the factored follower with the reference follower on random traces, for a fixed time.

Trace N has the seed N, which also selects the reading. The exit status is 1 if any trace differs.
"""

import argparse
import secrets
import sys
import traceback
from collections import Counter
from collections.abc import Sequence
from itertools import count
from random import Random
from time import monotonic
from typing import get_args
from unittest.mock import patch

from rich.console import Console

from clusckpt import VerdictKind
from clusckpt.oracle.common import candidates
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.readings import READINGS
from tests.support.oracle.factored.comparison import compare, random_rules
from tests.support.oracle.factored.traces import random_trace

_REFERENCE_STATES = 300
"""The reference takes seconds to reach its usual limit."""


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the campaign and print its result."""
    parser = argparse.ArgumentParser(
        "python -m tests.support.oracle.factored.campaign", description=__doc__
    )
    parser.add_argument("--seconds", type=float, default=600, help="default: %(default)s")
    parser.add_argument("--seed", type=int, help="the seed of the first trace; default: random")
    options = parser.parse_args(arguments)
    first = secrets.randbits(32) if options.seed is None else options.seed
    end, names = monotonic() + options.seconds, list(READINGS)
    console = Console(highlight=False)
    results: Counter[str] = Counter()
    compared: set[type] = set()
    for seed in count(first):
        random, name = Random(seed), names[seed % len(names)]  # noqa: S311 - repeatable
        rules = random_rules(random, name)
        header, lines = random_trace(random, rules)
        try:
            with patch.object(candidates, "MAX_CANDIDATES", _REFERENCE_STATES):
                reference, _ = compare(header, lines, rules)
        except Exception:  # noqa: BLE001 - a crash is a difference too
            results["differ"] += 1
            console.out(f"seed {seed} ({name}) differs:\n{traceback.format_exc(-1)}")
        else:
            is_decided = reference.kind is not VerdictKind.UNDECIDED
            results["agree" if is_decided else "too large"] += 1
            compared |= {type(line.event) for line in lines[: reference.explained] if is_decided}
        if monotonic() >= end:
            break
    console.out(
        f"{results.total()} traces from seed {first}: {results['agree']} agree, "
        f"{results['differ']} differ, {results['too large']} are too large for the reference; "
        f"{len(compared)} of {len(get_args(AnyEvent))} event types compared"
    )
    return int(results["differ"] > 0)


if __name__ == "__main__":
    sys.exit(main())
