"""Check the oracle with simulated traces.

python -m tests.support.oracle.simulated_campaign --traces 1000     # run a campaign
python -m tests.support.oracle.simulated_campaign --show 17         # print the trace of one seed
"""

import argparse
import re
import sys
import tempfile
from collections import Counter
from pathlib import Path

from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.oracle.simulator import FAILED, OFFLINE, ONLINE, STYLES, Run, simulate
from tests.support.simulation.__main__ import verdict as default_verdict

PENDING_TEXT = r"\b(R\d+) was still pending"
SLOW_TEXT = r"\b(R\d+) (?:was still pending|had not started)"
VERDICTS = ("conforms", "violates", "undecided", "unspecified")


def check(run, folder, **options):
    """Return the oracle's report on whether the rules allow a run."""
    path = Path(folder) / f"{run.seed}.jsonl"
    path.write_text(run.text(), encoding="utf-8")
    return check_by_the_rules(path, other_readings=False, **options).traces[0]


def classify(report):
    """Return "unconditional" or "conditional" for a pass, "violates" or "undecided"."""
    if report.verdict == "conforms":
        return "conditional" if report.assumptions else "unconditional"
    if report.reason == "missing-events":
        return "conditional"
    return "violates" if report.verdict == "violates" else "undecided"


def with_others_prompt(run, slow):
    """Return the run with states on every line, except for resources that `slow` can delay.

    A starting resource delays its dependents, and a stopping one delays its dependencies.
    """
    resources = run.header["cluster"]["resources"]
    dependents, providers = set(slow), set(slow)
    for resource in resources:
        if dependents & set(resource["dependencies"]):
            dependents.add(resource["name"])
    for resource in reversed(resources):
        if resource["name"] in providers:
            providers.update(resource["dependencies"])
    lines = []
    for line, states in zip(run.lines, run.states, strict=True):
        observed = line.get("observed", {})
        shown = {name: states[name] for name in states if name not in dependents | providers}
        shown |= observed.get("states", {})
        lines.append(line | {"observed": observed | {"states": shown}})
    return Run(run.seed, run.style, run.bug, run.visible, run.header, lines, run.states)


def is_shown_finished(run, assumption):
    """Return whether an assumption calls a resource pending on a line that shows otherwise."""
    shown = run.lines[assumption.line - 2].get("observed", {}).get("states", {})
    names = re.findall(PENDING_TEXT, assumption.text)
    return any(shown.get(name) in (ONLINE, OFFLINE, FAILED) for name in names)


def evaluate(run, folder):
    """Return the verdict of the rules on a run, and the claims about the oracle that it refutes."""
    report = check(run, folder)
    verdict, strict = classify(report), classify(check(run, folder, strict=True))
    slow = {name for entry in report.assumptions for name in re.findall(SLOW_TEXT, entry.text)}
    failures = {
        "a visible bug passes unconditionally": run.visible and verdict == "unconditional",
        "a legal run needs more than the ordinary run": not run.bug
        and (verdict, strict) != ("unconditional", "unconditional"),
        "strict mode disagrees with the default verdict": strict == "conditional"
        or (strict == "unconditional") != (verdict == "unconditional"),
        "a legal run violates": not run.bug and verdict == "violates",
        "the resource named as pending is shown as finished": any(
            is_shown_finished(run, entry) for entry in report.assumptions
        ),
        "the resource named as pending cannot explain the trace": bool(slow)
        and check(with_others_prompt(run, slow), folder).verdict == "violates",
    }
    return verdict, [claim for claim, failed in failures.items() if failed]


def campaign(seeds, folder):
    """Return the counts by kind, style and default verdict, and a message for each failure."""
    counts, failures = Counter(), []
    for run in map(simulate, seeds):
        _, refuted = evaluate(run, folder)
        kind = "legal" if not run.bug else "visible bug" if run.visible else "other bug"
        counts[kind, run.style, default_verdict(run.text())] += 1
        failures += [f"{run.header['title']}: {claim}" for claim in refuted]
    return counts, failures


def format_table(counts):
    """Return the counts of a campaign as a Markdown table."""
    kinds = ("legal", "visible bug", "other bug")
    rows = [("style", *kinds), ("---",) * (len(kinds) + 1)]
    for style in STYLES:
        cells = (" / ".join(str(counts[kind, style, v]) for v in VERDICTS) for kind in kinds)
        rows.append((style, *cells))
    table = "".join(f"| {' | '.join(row)} |\n" for row in rows)
    return f"Each cell counts {' / '.join(VERDICTS)}.\n\n{table}"


def main(arguments=None):
    """Run a campaign or print one trace, and return the exit status."""
    parser = argparse.ArgumentParser(description="Check the oracle with simulated traces.")
    parser.add_argument("--traces", type=int, default=480, help="number of traces")
    parser.add_argument("--first", type=int, default=0, help="first seed")
    parser.add_argument("--show", type=int, metavar="SEED", help="print one trace and exit")
    options = parser.parse_args(arguments)
    if options.show is not None:
        sys.stdout.write(simulate(options.show).text())
        return 0
    with tempfile.TemporaryDirectory() as folder:
        counts, failures = campaign(range(options.first, options.first + options.traces), folder)
    sys.stdout.write(format_table(counts) + "".join(f"FAILED {line}\n" for line in failures))
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
