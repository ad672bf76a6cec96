"""Count the failure reports that name the planted cause.

python -m tests.support.causes simulator FIRST_SEED COUNT
python -m tests.support.causes journal_replicator SEED

What counts as the cause of each fault is model-labelled. A report names it in its *rules* if it has
the ID of the rule that the fault breaks, and in its *sentence* if that has the words for the fault.
"""
# ruff: noqa: T201

import re
import sys
from collections import Counter
from functools import partial
from importlib import import_module

import clusckpt
from clusckpt.checking.decision import decision_for
from clusckpt.checking.options import CheckOptions
from clusckpt.files.trace_file import parse_trace
from clusckpt.oracle.decision import BudgetedLines
from tests.support.simulation.__main__ import views_of
from tests.support.simulation.runs import faulty_run

_RESTORE, _OFFLINE = "RESTORE-BEFORE-ONLINE|CRYPTO", "OFFLINE-OVERWRITTEN"
_CAPTURE, _SAVE = "CAPTURE-|CRYPTO", "SAVE-AT-OFFLINE|CRYPTO"
_NOT_RESTORED = "no restore|restore was skipped|late restore|not restore"
_NOT_CAPTURED = "no capture|not captured|copy lacks the change"
_NOT_SAVED = "did not save"

SIMULATED = {
    "no restore": (f"{_RESTORE}|{_OFFLINE}", _NOT_RESTORED),
    "late restore": (f"{_RESTORE}|{_OFFLINE}", _NOT_RESTORED),
    "merging restore": (f"{_RESTORE}|{_OFFLINE}", "merged"),
    "stale copy": (_RESTORE, "not restore the latest"),
    "no save": (_SAVE, _NOT_SAVED),
    "no capture": (_CAPTURE, _NOT_CAPTURED),
    "slow capture": (_CAPTURE, _NOT_CAPTURED),
    "torn capture": (f"{_CAPTURE}|{_SAVE}", f"{_NOT_CAPTURED}|{_NOT_SAVED}"),
    "offline change kept": (_OFFLINE, "was offline"),
    "two nodes": ("MOVE-GROUP", "two nodes"),
}
"""For each fault of the simulator: a pattern for its rule, and one for its sentence."""

_IN_STORE = f"{_NOT_CAPTURED}|{_NOT_SAVED}|capture stored|copy was missing|old copy|has replaced"
_IN_RESTORE = "restore"
PARTS = {
    "store": (f"{_CAPTURE}|{_SAVE}", _IN_STORE),
    "restore": (f"{_RESTORE}|{_OFFLINE}", _IN_RESTORE),
    "format": (f"{_RESTORE}|{_CAPTURE}|{_SAVE}", f"{_IN_STORE}|{_IN_RESTORE}"),
    "save": (_SAVE, _NOT_SAVED),
    "stray capture": (f"{_OFFLINE}|{_CAPTURE}", "was offline|not online|has replaced"),
    "outside": ("LOCAL-REGISTRY", "outside every checkpoint"),
    "state": ("FAILOVER|-STATES", "state of"),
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


def simulated_report(seed):
    """Return the fault of a faulty run, and the rules and the sentence of its report."""
    run, (view,) = faulty_run(seed), views_of(seed, 0)
    trace, options = (
        parse_trace(run.text(view), "log"),
        CheckOptions(other_readings=False, strict=True),
    )
    done = decision_for(
        trace.header, BudgetedLines(trace.lines), options
    )  # `check` without a slice
    found = done.judgement.deciding_report.violation
    rules = found and f"{found.rule} {found.or_else.rule if found.or_else else ''}"
    cause = getattr(found, "cause", None)  # Earlier releases have none.
    sentence = cause.sentence(lambda x: str(getattr(x, "number", x))) if cause else ""
    return run.settings.fault, rules, sentence


def replicator_report(module, bug, seed):
    """Return the same for a bug of a replicator."""
    report = clusckpt.conform(partial(module.Replicator, bug=bug), seed=seed)
    found = next(iter(report.findings), None)
    part = next((part for part, bugs in _BUGS_BY_PART.items() if bug in bugs.split()), "store")
    return part, found and f"{found.rule} {found.or_else}", getattr(found, "cause", "")


def names_cause(fault, rules, sentence):
    """Return whether the rules name the cause, and whether the sentence does."""
    rule, words = (SIMULATED | PARTS)[fault]
    return bool(re.search(rule, f"{rules} {sentence}")), bool(re.search(words, sentence))


def main(source, first, count="1"):
    """Print each report and the totals."""
    seeds, totals = range(int(first), int(first) + int(count)), Counter()
    if source == "simulator":
        reports = ((seed, *simulated_report(seed)) for seed in seeds)
    else:
        module = import_module(f"tests.support.stateful.{source}")
        reports = ((b, *replicator_report(module, b, n)) for n in seeds for b in module.BUGS)
    for name, fault, rules, sentence in reports:
        in_rules, in_sentence = names_cause(fault, rules or "", sentence)
        totals.update(reports=bool(rules), rules=in_rules, sentence=in_sentence)
        print(name, fault, in_rules, in_sentence, rules, sentence, sep=" | ", flush=True)
    print(dict(totals))


if __name__ == "__main__":
    main(*sys.argv[1:])
