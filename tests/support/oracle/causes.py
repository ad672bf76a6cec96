"""Count the failure reports that list the planted cause.

python -m tests.support.oracle.causes planted FIRST_SEED COUNT
python -m tests.support.oracle.causes simulator FIRST_SEED COUNT
python -m tests.support.oracle.causes journal_replicator SEED

What counts as the cause of each fault is model-labelled. Only `planted` has a record with
which the first sentence of a report is compared. `report_with_copies` also compares the causes.
"""
# ruff: noqa: T201

import re
import sys
from collections import Counter
from functools import partial
from importlib import import_module
from typing import NamedTuple

import clusckpt
from clusckpt.checking.options import CheckOptions, decision_for
from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.oracle.decision import BudgetedLines
from clusckpt.reporting.causes import CanRecord, CauseText, describe_cause
from tests.support.oracle.planted_causes import CAUSES, PlantedRun
from tests.support.oracle.shown_copies import FAULTS, RunWithCopies
from tests.support.simulation.__main__ import views_of
from tests.support.simulation.runs import faulty_run

_NOT_RESTORED = "restore was skipped|restore came after|restore was missing|not overwrite"
_NOT_CAPTURED = "no capture|neither captured|not captured|capture missed"
_NOT_SAVED = "did not save|nor saved"

SIMULATED = {
    "no restore": f"{_NOT_RESTORED}|not restore the latest",
    "late restore": f"{_NOT_RESTORED}|not restore the latest",
    "merging restore": "merged",
    "stale copy": "not restore the latest|overwritten",
    "no save": _NOT_SAVED,
    "no capture": _NOT_CAPTURED,
    "slow capture": _NOT_CAPTURED,
    "torn capture": f"{_NOT_CAPTURED}|{_NOT_SAVED}|damaged|mixes two versions",
    "offline change kept": "OFFLINE-OVERWRITTEN",
    "two nodes": "two nodes",
}
"""For each fault of the timed simulator, a pattern for the possible causes that describe it."""

_IN_STORE = f"{_NOT_CAPTURED}|{_NOT_SAVED}|stored copy was|old copy|has replaced"
_IN_RESTORE = "restore"
PARTS = {
    "store": _IN_STORE,
    "restore": _IN_RESTORE,
    "format": f"{_IN_STORE}|{_IN_RESTORE}",
    "save": _NOT_SAVED,
    "stray capture": "captured although|has replaced|overwritten",
    "outside": "LOCAL-REGISTRY",
    "state": "state of",
}
"""The same, for the faulty part of a replicator. Both directions share the `format`."""

_BUGS_BY_PART = {
    "restore": """slash_in_key xor_digest delete_as_pattern rename_unseen
        restore_keeps_extra_subkeys restore_skipped_if_current failover_reads_snapshot_only
        prune_skips_empty_sections same_revision_not_restored restart_from_download_cache
        higher_version_wins""",
    "format": """normalized_names numeric_text replay_deletes_by_prefix unescape_in_passes
        unicode_line_breaks one_continuation_line split_at_first_equals tombstones_expire""",
    "save": "offline_drops_pending",
    "stray capture": "rejoin_keeps_watches fail_keeps_watching move_saves_failed",
    "outside": "prune_by_prefix",
    "state": "failover_skips_resources",
}
"""Every other bug is in the capture or the store."""


class Outcome(NamedTuple):
    """The report on one fault. `is_true` is None if there is no record to compare it with."""

    fault: str
    text: str
    pattern: str
    is_true: bool | None = None

    @property
    def causes(self):
        """The possible causes."""
        return CauseText.of(self.text).causes

    @property
    def lists_cause(self):
        """Whether a possible cause describes the fault, or else the only sentence does."""
        return bool(re.search(self.pattern, "\n".join(self.causes) or self.text))


def _first_violation(text, *, strict=True):
    """Return the violation that `check` finds, without the work for a slice."""
    trace = parse_trace(text, "log")
    options = CheckOptions(other_readings=False, strict=strict)
    done = decision_for(trace.header, BudgetedLines(trace.lines), options)
    return done.judgement.deciding_report.violation


def _text_of(violation):
    return describe_cause(violation, lambda line: f"line {line.number}", CanRecord.NOTHING)


def simulated_report(seed, *, strict=True):
    """Return the outcome of a faulty run of the timed simulator, or None without a violation."""
    run = faulty_run(seed)
    (view,) = views_of(seed, 0)
    found = _first_violation(run.text(view), strict=strict)
    return found and Outcome(run.settings.fault, _text_of(found), SIMULATED[run.settings.fault])


def planted_report(seed, *, strict=True):
    """Return the same for a run with a planted fault, which the seed also chooses."""
    fault = [*CAUSES][seed % len(CAUSES)]
    run = PlantedRun(seed, fault)
    found = _first_violation(run.text(), strict=strict)
    if found is None:
        return None
    text = _text_of(found)
    _, node, root = found.mismatch.place
    is_true = run.confirms(CauseText.of(text).seen, found.line, node, root)
    return Outcome(fault, text, CAUSES[fault], is_true)


def report_with_copies(seed):
    """Return the report on a run that shows parts of its copies, and what its lines refute."""
    run = RunWithCopies(seed, FAULTS[seed % len(FAULTS)])
    # With a shared root, a copy also changes without a write.
    found = len({*run.roots.values()}) > 1 and _first_violation(run.text())
    if not found:
        return None
    text = _text_of(found)
    _, subject, key = found.mismatch.place
    return text, run.contradictions(text, found.line, subject, key.removesuffix("\\Sub"))


def replicator_report(module, bug, seed):
    """Return the same for a bug of a replicator."""
    report = clusckpt.conform(partial(module.Replicator, bug=bug), seed=seed)
    part = next((part for part, bugs in _BUGS_BY_PART.items() if bug in bugs.split()), "store")
    return Outcome(bug, report.findings[0].cause, PARTS[part]) if report.findings else None


def main(source, first, count="1"):
    """Print each report that misses the cause or says something false, and the totals."""
    seeds = range(int(first), int(first) + int(count))
    if source in {"simulator", "planted"}:
        report_on = simulated_report if source == "simulator" else planted_report
        outcomes = ((seed, report_on(seed, strict=False)) for seed in seeds)
    else:
        module = import_module(f"tests.support.stateful.{source}")
        outcomes = ((n, replicator_report(module, bug, n)) for n in seeds for bug in module.BUGS)
    totals, longest = Counter(), 0
    for seed, outcome in outcomes:
        if outcome is None:
            totals["without a violation"] += 1
            continue
        totals["reports"] += 1
        totals["list the cause"] += outcome.lists_cause
        totals["contradict the record"] += outcome.is_true is False
        totals["causes"] += len(outcome.causes)
        longest = max(longest, len(CauseText.of(outcome.text).seen.split()))
        if not outcome.lists_cause or outcome.is_true is False:
            print(seed, outcome.fault, outcome.is_true, outcome.text, flush=True)
    mean = totals.pop("causes") / totals["reports"]
    print(dict(totals), f"{mean:.2f} causes on average; the longest sentence has {longest} words")


if __name__ == "__main__":
    main(*sys.argv[1:])
