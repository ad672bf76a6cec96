"""Format a conformance report as text."""

import re
import textwrap
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import groupby, islice

from msgspec.structs import replace

from clusckpt.messages.text import counted, escaped
from clusckpt.oracle import PRODUCT_READINGS
from clusckpt.reporting.causes import CauseText
from clusckpt.reporting.console import PLAIN_WIDTH, wrapped
from clusckpt.reporting.counterexample import fitted
from clusckpt.testkit.conformance.execution.subkeys import NOT_CHECKED
from clusckpt.testkit.conformance.execution.whole_trees import VALUES_NOT_CHECKED
from clusckpt.testkit.conformance.generators.histories import histories_text
from clusckpt.testkit.conformance.reports.scope_changes import scope_changes
from clusckpt.testkit.damaged_values import ORDINARY_FAILS, damage_lines
from clusckpt.testkit.excluded_values import missing_types_warning
from clusckpt.testkit.next_steps import MAX_SHOWN_TEST, NOT_REPRODUCIBLE, PASTE_TITLE
from clusckpt.testkit.tested_rules import tested_lines
from clusckpt_spec.formats.conformance import (
    NOT_SELECTED,
    ConformanceReport,
    DecidedRecord,
    FindingRecord,
)
from clusckpt_spec.register import RuleID

_RARELY_TRIED = 5
"""Coverage items with fewer programs than this are listed as rarely tried."""

_ESSENTIAL_RULES = {"capture": RuleID.CAPTURE_ONLINE, "restore": RuleID.RESTORE_BEFORE_ONLINE}
"""A pass that did not test one of these means little, so it gets a warning."""


def as_text(document: ConformanceReport) -> str:
    """Return the report as `str` shows it."""
    return "\n".join(python_text(document))


_IN_PYTHON = {
    "--coverage lists": "lines(coverage=True) lists",
    "--artifacts FOLDER saves the full trace; .*": "the report has it, in findings[...].trace",
    "raise --max-shrinks, or use --database .*": "raise max_shrinks.",
    r"--case (\S+) --shrink with a higher --max-shrinks": r'cases=["\1"] with a higher max_shrinks',
    "alone with --case NAME": "alone with cases=[NAME]",
    "; use --keep-going to continue| or select it with --rules": "",
    "increase --(budget|timeout)": r"increase \1",
    r"needs --allow (\S+)": r'needs allow=["\1"]',
    "left out by --skip": "left out by skip",
    "see --format json": "see pairs_not_covered",
}
"""The advice that names an option of the command, and what a caller of `conform` can do instead."""


def python_text(document: ConformanceReport, *, coverage: bool = False) -> tuple[str, ...]:
    """Return the lines of the report, with advice for `clusckpt.conform`."""
    lines = text(document, coverage=coverage)
    for advice, instead in _IN_PYTHON.items():
        lines = tuple(re.sub(advice, instead, line) for line in lines)
    return lines


def text(
    document: ConformanceReport, *, coverage: bool = False, width: int = PLAIN_WIDTH
) -> tuple[str, ...]:
    """Return the lines of the report. `coverage` adds what was tested."""
    if document.verdict == "conforms" and not (coverage or document.suite):
        return tuple(map(escaped, _short_pass(document)))
    lines = (
        _headline(document),
        *(f"  {line}" for line in _qualifications(document)),
        *(_seven_rules(document) if document.verdict == "conforms" else ()),
        *_findings(document, width),
        *_faults(document),
        *_damage(document),
        "",
        *_details(document),
        *_extent(document),
        *_cases(document),
        *(
            _other_readings(document)
            if coverage or document.suite or not _has_default_readings(document)
            else ()
        ),
        *((*_coverage(document), *_pairs(document), *_rules(document)) if coverage else ()),
        "",
        *_not_tested_lines(document),
        f'"clusckpt rules" lists {_all_rules(document)}'
        + ("" if coverage else "; --coverage lists what was tested"),
        *_warning_lines(document),
        *([_case_counts(document)] if document.cases else ()),
        _summary(document),
    )
    return tuple(map(escaped, lines))  # Names and messages come from the implementation.


def _has_default_readings(document: ConformanceReport) -> bool:
    return [entry.reading for entry in document.readings] == [r.name for r in PRODUCT_READINGS]


def _short_pass(document: ConformanceReport) -> Iterator[str]:
    yield _headline(document)
    yield from (f"  {line}" for line in _qualifications(document))
    yield from _seven_rules(document)
    yield from _details(replace(document, without_status=()))
    yield from islice(_extent(document), 1 if document.undecided else 0)
    yield from () if _has_default_readings(document) else _other_readings(document)
    if document.excluded_inputs:
        yield from _wrapped_list("  excluded input", document.excluded_inputs)
    yield from _values_not_tried(document, "  ")
    if document.without_subkeys:
        yield f"  {NOT_CHECKED}"
    if document.without_extra_values:
        yield f"  {VALUES_NOT_CHECKED}"
    yield from _shapes(document, "  ")
    yield from (f"  {line}" for line in _error_paths(document))
    if "a Python class" not in document.refusals.get("reset", ""):  # The kit's own refusals.
        yield from (f"  {line}" for line in _refused_clusters(document))
    if additions := document.additions[: 2 - document.without_subkeys]:
        yield f"  to test more, add {' and '.join(additions)}"
    yield f"  seed {document.seed}; --coverage lists what was tested of {_all_rules(document)}"
    yield from _warning_lines(document)
    yield _summary(document)


def _all_rules(document: ConformanceReport) -> str:
    return f"all {len(document.rules)} rules: Microsoft's seven, and details such as statuses"


def _seven_rules(document: ConformanceReport) -> list[str]:
    tested = {rule.rule for rule in document.rules if rule.verdict != "not exercised"}
    reasons = {rule.rule: rule.reason for rule in document.rules}
    return [f"  {line}" for line in tested_lines(tested, reasons)]


def caveats(document: ConformanceReport) -> tuple[str, ...]:
    """Return the lines that qualify the verdict: what was not tested, and any errors."""
    resumed = [_resumed(document)] if document.resumed else []
    return (
        *_qualifications(document),
        *resumed,
        *map(escaped, filter(None, _damage(document))),
        *_not_tested_lines(document),
        *_warning_lines(document),
    )


def _qualifications(document: ConformanceReport) -> Iterator[str]:
    """Yield what a reader must see right below the verdict."""
    if selected := ", ".join(document.selected_rules):
        yield f"this verdict covers only the selected rules: {selected}"
    for finding in document.unselected_violations:
        seen = textwrap.shorten(finding.got, 200)
        yield f"violated, but not selected: {finding.rule} (after {_calls(finding)}, got {seen})"
    if document.unselected_violations:
        yield "for the shortest program that shows it, add the violated rule to --rules"
    yield from document.undecided_because


def compared_verdicts(old: ConformanceReport, new: ConformanceReport) -> tuple[str, ...]:
    """Return the lines of `--diff` about the two runs as a whole. Two plain passes need none."""
    faults = (f"fault: {fault.kind} at {fault.method}: {fault.detail}" for fault in new.faults)
    changes = scope_changes(old, new) if old.verdict == "violates" else ()
    doubts = (f"no rule counts as fixed, because the new run has {change}" for change in changes)
    notes = [escaped(f"  {note}") for note in (*_qualifications(new), *faults, *doubts)]
    if not notes and old.verdict == new.verdict == "conforms":
        return ()
    return (f"old report: {old.verdict}", f"new report: {new.verdict}", *notes)


def _resumed(document: ConformanceReport) -> str:
    times = [case.earlier for case in document.cases if case.earlier]
    if not times:
        return "resumed: some results come from an earlier, unfinished run"
    count = f"{len(times)} of {counted(document.programs, 'result')}"
    return f"resumed: an earlier, unfinished run gave {count}, the first at {min(times)}"


def _headline(document: ConformanceReport) -> str:
    version = document.implementation.version
    name = document.implementation.name + (version and f", version {version}")
    return f"{document.verdict}: {name}" + ("" if document.findings else f" ({_scope(document)})")


_MAX_NOT_TESTED = 5
_MAIN_FEATURES = ("a key shared by two resources", "nested roots", "dependencies")


def _not_tested_lines(document: ConformanceReport) -> Iterator[str]:
    """Yield the exclusions and, unless there is a violation, what else was not tested."""
    if document.excluded_inputs:
        yield from _wrapped_list("excluded input", document.excluded_inputs)
    yield from _values_not_tried(document)
    if document.findings:
        return
    if document.without_subkeys:
        yield NOT_CHECKED
    if document.without_extra_values:
        yield VALUES_NOT_CHECKED
    yield from _shapes(document)
    yield from _error_paths(document)
    rules = [rule.rule for rule in document.rules if rule.verdict == "not exercised"]
    untried = [item for item in document.tried if not item.programs]
    untried.sort(key=lambda item: (item.kind not in _MAIN_FEATURES, item.group != "life cycles"))
    for title, names in (("rules", rules), ("features", [item.kind for item in untried])):
        if names:
            yield from _wrapped_list(f"{title} not tested", _first(names, _MAX_NOT_TESTED))
    yield from _refused_clusters(document)


def _refused_clusters(document: ConformanceReport) -> Iterator[str]:
    if message := document.refusals.get("reset"):
        yield f"some clusters were refused: {message}"


def _values_not_tried(document: ConformanceReport, indent: str = "") -> Iterator[str]:
    if document.values_not_tried:
        excluded = document.values_excluded
        part = f", of which predicates excluded {excluded}" if excluded else ""
        yield f"{indent}not tried: {counted(document.values_not_tried, 'awkward value')}{part}"


def _damage(document: ConformanceReport) -> Iterator[str]:
    if document.ordinary_value_fails:
        yield from ("", ORDINARY_FAILS)
    elif document.damaged_values:
        yield from ("", *damage_lines(document.damaged_values))
        yield "the JSON report lists all these values in damaged_values"


def _shapes(document: ConformanceReport, indent: str = "") -> Iterator[str]:
    if document.is_smoke_test:
        yield f"{indent}each rule got only its simplest test; a budget of 10 programs adds more"
    elif document.shapes_not_tested:
        yield from _wrapped_list(f"{indent}shapes not tested", document.shapes_not_tested)


def _error_paths(document: ConformanceReport) -> Iterator[str]:
    """Yield the cases that were not tested. Those with the same reason share a line."""
    by_reason: dict[str, list[str]] = {}
    for case, reason in document.error_paths.items():
        by_reason.setdefault(reason, []).append(case)
    tested = len(by_reason.pop("", ()))
    if document.error_paths:
        yield f"error paths tested: {tested} of {len(document.error_paths)}"
    for reason, cases in by_reason.items():
        yield f"  not tested: {'; '.join(cases)} ({textwrap.shorten(reason, 200)})"


def _first(names: Sequence[str], limit: int, hint: str = "") -> list[str]:
    more = len(names) - limit
    return [*names[:limit], f"and {more} more{hint}"] if more > 1 else [*names]


def _warning_lines(document: ConformanceReport) -> Iterator[str]:
    """Yield a warning for each selected or essential rule that was not tested, and the errors."""
    untested = {
        rule.rule: rule.reason for rule in document.rules if rule.verdict == "not exercised"
    }
    for name, rule in _ESSENTIAL_RULES.items():
        if rule in untested and not (document.findings or document.selected_rules):
            yield f"warning: {name} was never tested ({rule}): {untested[rule]}"
    for name in document.selected_rules:
        if name in untested and not document.findings:
            yield f"warning: {name} is selected, but was never tested: {untested[name]}"
    if document.types_not_written:
        yield f"warning: {missing_types_warning(document.types_not_written)}"
    if document.shutdown_fault:
        yield f"warning: the adapter may not have cleaned up: {document.shutdown_fault}"
    yield from (f"error: {error}" for error in document.errors)


def _case_counts(document: ConformanceReport) -> str:
    """Count all cases. The verdict line counts those that ran, of which some may be skipped."""
    verdicts = Counter(case.verdict for case in document.cases)
    line = (
        f"{counted(len(document.cases), 'case')} in all: {verdicts['conforms']} passed, "
        f"{verdicts['violates']} failed, {verdicts['skipped']} skipped"
    )
    return f"{line}, {verdicts['undecided']} undecided" if verdicts["undecided"] else line


def _summary(document: ConformanceReport) -> str:
    broken = ", ".join(dict.fromkeys(finding.rule for finding in document.findings))
    size = counted(document.programs, "case" if document.suite else "program")
    if skipped := sum(case.verdict == "skipped" for case in document.cases):
        size += f" ({skipped} skipped)"
    return (
        f"{document.verdict} {broken}".rstrip()
        + (" (resumed)" if document.resumed else "")
        + f": {size} in {document.seconds:.1f} s, {_rules_tested(document)}"
    )


def _rules_tested(document: ConformanceReport) -> str:
    tested = sum(rule.verdict != "not exercised" for rule in document.rules)
    return f"{tested} of {len(document.rules)} rules tested"


def _details(document: ConformanceReport) -> Iterator[str]:
    if document.resumed:
        yield f"  {_resumed(document)}"
    are_unselected = document.selected_rules and not document.possible_histories
    if document.verdict == "conforms" and not (document.suite or are_unselected):
        yield f"  passed {histories_text(document.small_histories, document.possible_histories)}"
    if document.required_not_tested:
        yield f"  required, but not tested: {', '.join(document.required_not_tested)}"
    if document.without_status and not document.findings:
        yield f"  the adapter returned no status for {', '.join(document.without_status)}"
    if document.consistent:
        verb = "is" if len(document.consistent) == 1 else "are each"
        yield f"  {', '.join(document.consistent)} {verb} consistent with all observations"
        for choice in document.own_choices:
            yield f"  implementation choice (left open by the documents): {choice}"
    else:
        asked = ", ".join(entry.reading for entry in document.readings)
        yield f"  no reading is consistent with all observations; checked: {asked}"


def _extent(document: ConformanceReport) -> Iterator[str]:
    if document.undecided:
        in_part = f"{document.undecided} of {document.executions} executions"
        yield f"  {in_part} were only partly checked: too many possible states or choices"
    if document.interrupted:
        yield "  interrupted before the budget was used up; results are partial"
    yield (
        f"  {counted(document.programs, 'program')}, {counted(document.executions, 'execution')} "
        f"in {document.seconds:.1f} s; budget {document.budget}, seed {document.seed}"
    )
    if document.programs_not_run:
        yield f"  refused or interrupted: {counted(document.programs_not_run, 'more program')}"
    if document.kit:
        yield f"  tested by clusckpt {document.kit} on {document.date}"
    if document.check:
        yield f"  check the saved traces: {document.check}"


def _scope(document: ConformanceReport) -> str:
    parts = [_rules_tested(document)]
    if document.excluded_inputs:
        parts.append(f"{counted(len(document.excluded_inputs), 'kind')} of input excluded")
    if document.without_status:
        parts.append(f"no status checked for {counted(len(document.without_status), 'call')}")
    # A class refuses nothing: the kit withholds the calls that it has no method for.
    own = (
        n for n in document.always_refused if "a Python class" not in document.refusals.get(n, "")
    )
    if refused := [name.split()[-1] for name in own]:
        parts.append(
            f"always refused: {counted(len(refused), 'call') if refused[1:] else refused[0]}"
        )
    return "; ".join(parts)


def _cases(document: ConformanceReport) -> Iterator[str]:
    if not document.suite:
        return
    yield from ("", f"suite {document.suite}")
    for case in document.cases:
        if case.detail != NOT_SELECTED:
            reason = case.detail.partition("\n")[0]
            earlier = case.earlier and f" (ran at {case.earlier})"
            yield f"  {case.verdict:10} {case.name}{earlier}" + (reason and f": {reason}")
    if count := sum(case.detail == NOT_SELECTED for case in document.cases):
        yield f"  {'skipped':10} {counted(count, 'case')}: {NOT_SELECTED}"
    yield ""
    for entry in document.decided:
        if entry.refuted:
            yield f"decided {entry.ambiguity}: {entry.question}"
            choices = (
                f"possible: {', '.join(entry.possible)}; ruled out: {', '.join(entry.refuted)}"
            )
            yield f"  {choices}{_difference_from_windows(entry)}"
    if still_open := [entry.ambiguity for entry in document.decided if not entry.refuted]:
        yield from _wrapped_list("ambiguities of the documents that are not decided", still_open)


def _difference_from_windows(entry: DecidedRecord) -> str:
    if entry.tolerated:
        return "; no document decides this, so it is allowed"
    return "; this contradicts windows-observed" if entry.specified in entry.refuted else ""


_MAX_PAIRS = 12


def _pairs(document: ConformanceReport) -> Iterator[str]:
    missing = [" + ".join(pair) for pair in document.pairs_not_covered]
    if total := document.pairs_covered + len(missing):
        yield from ("", f"covered {document.pairs_covered} of {total} pairs of features")
    if missing and not document.findings:
        yield from _wrapped_list(
            "pairs not covered", _first(missing, _MAX_PAIRS, " (see --format json)")
        )
    if document.features_not_supported:
        yield from _wrapped_list(
            "features that the adapter does not support", document.features_not_supported
        )


def _findings(document: ConformanceReport, width: int) -> Iterator[str]:
    findings = document.findings
    # One bug usually fails many cases of a suite, and the list of cases names them all.
    shown = (
        sorted(findings, key=lambda finding: len(finding.trace))[:1] if document.suite else findings
    )
    for finding in shown:
        whole = len(document.readings) > len(finding.readings)
        what = "the closest reading does not allow" if whole else "no reading allows"
        yield ""
        yield from wrapped(filter(None, [CauseText.of(finding.cause).seen]), width)
        program = f"the case {finding.case}" if finding.case else "this program"
        yield f"violates {finding.rule}: {what} the result of {program} ({_calls(finding)})"
        yield from fitted(finding.story, width)
        if finding.instead_of:
            rules = ", ".join(finding.instead_of)
            yield (
                f"   With what the adapter can observe, this is how a violation of {rules} appears."
            )
        if not finding.steady:
            yield f"   {NOT_REPRODUCIBLE}"
        if finding.partly_shrunk:
            yield f"   Shrinking was stopped early. To go on, {_how_to_shrink(finding)}."
        if finding.check:
            yield f"   check    {finding.check}"
        else:
            yield "   trace    --artifacts FOLDER saves the full trace; the JSON report has it too"
        if 0 < sum(map(len, finding.regression_test)) <= MAX_SHOWN_TEST:
            yield from ("", PASTE_TITLE, *finding.regression_test)
        elif finding.regression_test:
            yield "   test     too long to show; see findings[...].regression_test in the report"
    if more := len(findings) - len(shown):
        yield ""
        yield f"{counted(more, 'more case')} failed; to see one, run it alone with --case NAME"


def _how_to_shrink(finding: FindingRecord) -> str:
    if finding.case:
        return f"use --case {finding.case} --shrink with a higher --max-shrinks"
    return "raise --max-shrinks, or use --database FOLDER: each run continues from the last one"


def _calls(finding: FindingRecord) -> str:
    return counted(len(finding.trace) - 1, "call")


def _faults(document: ConformanceReport) -> Iterator[str]:
    for fault in document.faults:
        yield ""
        detail = fault.detail.partition("; standard error: ")[0] if fault.story else fault.detail
        yield f"fault: {fault.kind} at {fault.method} (count: {fault.times}): {detail}"
        yield from fault.story
        yield f"  hint: {fault.advice}"


def _coverage(document: ConformanceReport) -> Iterator[str]:
    """Yield the coverage of data, keys and life cycles, with the reason for each gap."""
    if not document.tried:
        return
    yield ""
    for group, kinds in groupby(document.tried, key=lambda item: item.group):
        yield from _wrapped_list(f"tried {group}", [item.kind for item in kinds if item.programs])
    reasons: dict[str, list[str]] = {}
    for item in document.tried:
        if not item.programs:
            reasons.setdefault(item.reason, []).append(item.kind)
    for reason, names in reasons.items():
        yield from _wrapped_list(f"not tried ({reason})", names)
    seldom = [item.kind for item in document.tried if 0 < item.programs < _RARELY_TRIED]
    if seldom and not document.suite and document.verdict == "conforms":
        yield from _wrapped_list("rarely tried (increase --budget for more coverage)", seldom)


def _rules(document: ConformanceReport) -> Iterator[str]:
    tested = [rule for rule in document.rules if rule.verdict != "not exercised"]
    yield ""
    yield f"exercised {len(tested)} of {len(document.rules)} rules"
    for rule in tested:
        noun = "execution" if rule.executions == 1 else "executions"
        yield f"  {rule.rule:28} {rule.executions:5} {noun}"
    reasons: dict[str, list[str]] = {}
    for rule in document.rules:
        if rule.verdict == "not exercised":
            reasons.setdefault(rule.reason, []).append(rule.rule)
    for reason, rules in reasons.items():
        yield f"  not exercised: {reason}"
        yield from _wrapped_list("", rules)
    yield from _wrapped_list("calls", _call_counts(document.calls))
    if document.unsupported:
        yield from _wrapped_list(
            "skipped as unsupported or refused", _call_counts(document.unsupported)
        )
    yield from (f"    {name}: {message}" for name, message in document.refusals.items())


def _other_readings(document: ConformanceReport) -> Iterator[str]:
    """Yield the results that ruled out a reading without deciding the verdict."""
    if not document.refutations:
        return
    yield ""
    if document.verdict == "violates":
        yield "Other results of the run ruled out these readings:"
    else:
        yield "Note: the implementation differs from these other readings. This is not a violation."
    for finding in document.refutations:
        yield f"  {finding.readings[0]}, after {_calls(finding)} ({finding.rule}):"
        yield f"    got      {textwrap.shorten(finding.got, 200)}"
        yield f"    allowed  {textwrap.shorten(' or '.join(finding.allowed), 200)}"
        if finding.check:
            yield f"    check    {finding.check}"


def _call_counts(calls: Mapping[str, int]) -> list[str]:
    return [f"{name} {count}" for name, count in calls.items()]


def _wrapped_list(title: str, items: Iterable[str]) -> Iterator[str]:
    """Yield a title and its comma-separated items, wrapped to the line width."""
    listed = ", ".join(items) or "none"
    yield from textwrap.wrap(
        f"{title}: {listed}" if title else listed,
        width=100,
        initial_indent="" if title else "    ",
        subsequent_indent="    ",
        break_long_words=False,
        break_on_hyphens=False,
    )
