"""Compare `check` with the definition of a log's meaning, on small random logs.

`python -m tests.support.oracle.histories.agreement FIRST_SEED COUNT` prints each disagreement.
"""
# ruff: noqa: T201

import sys
from collections import Counter

from clusckpt.checking.options import CheckOptions, decision_for
from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.oracle.decision.whole_trace import BudgetedLines
from clusckpt_model.logs.definition import Definition, find_run
from tests.support.oracle.histories.small_logs import small_log


def verdict(text, *, strict=False):
    """Return the verdict word of `check`, with a question mark if it needs an assumption."""
    trace = parse_trace(text, "generated")
    options = CheckOptions(other_readings=False, strict=strict)
    done = decision_for(trace.header, BudgetedLines(trace.lines), options)
    return done.judgement.kind.value + "?" * bool(done.assumptions)


def verdicts(seed):
    """Return the verdicts of the definition, of `check --strict` and of `check`."""
    text = small_log(seed)
    run = find_run(Definition.of(parse_trace(text, "generated")))
    return "violates" if run is None else "conforms", verdict(text, strict=True), verdict(text)


def agree(defined, strict, lenient):
    """Without `--strict`, exactly the logs that the definition accepts pass outright."""
    return strict == defined and (lenient == "conforms") == (defined == "conforms")


def main(first, count):
    """Print how often each triple of verdicts occurs, and return whether any disagrees."""
    counts = Counter()
    for seed in range(first, first + count):
        counts[found := verdicts(seed)] += 1
        if not agree(*found):
            print("seed", seed, *found, flush=True)
    for found, number in counts.most_common():
        print(number, *found)
    return not all(agree(*found) for found in counts)


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
