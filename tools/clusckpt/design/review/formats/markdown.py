"""Render a review as Markdown, for a pull request or a ticket.

Text from input files always goes in a code span or code block, where only the closing backticks are
markup.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Final

from clusckpt.design.review.formats.record import Record
from clusckpt.design.review.formats.summary import SYMBOLS, open_findings, summary_of
from clusckpt.design.review.report.comparison import comparison_sections
from clusckpt.design.review.report.descriptions import (
    MAX_NAMES,
    MAY_READ,
    NEXT_FAILOVER,
    NO_COLLISION,
    READING_MEANS,
    TO_ACCEPT,
    advice_sections,
    baseline_entries,
    change_sentence,
    checkpoint_lines,
    collection_commands,
    edit_text,
    failover_text,
    failovers_by_urgency,
    free_resources,
    missing_text,
    possible_readers,
    unread_sections,
)
from clusckpt.design.review.report.difference_text import (
    DIFFERENCES,
    finding_preface,
    other_differences,
    risk_text,
)
from clusckpt.design.review.report.placements import Placement, Placements
from clusckpt.design.review.report.text import PREFERENCE_NOTE, failure_row
from clusckpt.design.review.report.text_layout import (
    detailed_findings,
    is_long,
    overflow_note,
    review_command,
    visible_items,
)
from clusckpt.messages.text import escaped, shortened
from clusckpt_model.rules import Rulebook
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.review import Advice, Failover, Finding, Repair, ReviewDocument, Unread
from clusckpt_spec.readings import READINGS

MAX_CHARACTERS: Final = 60_000
MAX_CHANGES: Final = 5
MAX_FINDINGS: Final = 25
MAX_LISTED: Final = 20
"""Limit on the items in a list, because a GitHub comment holds at most 65,536 characters."""


def markdown(
    review: ReviewDocument,
    cluster: Cluster | None = None,
    hashes: Mapping[str, str] | None = None,
    rules: Rulebook | None = None,
) -> str:
    """Render a review as Markdown. With `cluster`, end with the record of what was reviewed.

    >>> print(markdown(ReviewDocument("clusckpt-review/1", "C", ("c.yaml",), "mscs-page", 0)))
    # Checkpoint review of `C`
    <BLANKLINE>
    **✔ No key collision**
    <BLANKLINE>
    The review passes.
    <BLANKLINE>
    """
    lines = [*_lines(review, cluster)]
    if cluster is not None:
        lines += [""] if lines[-1] else []
        room = MAX_CHARACTERS - len("\n".join(lines))
        for line in _record(review, cluster, hashes or {}, rules):
            if (room := room - len(line) - 1) < 0:
                lines.append("- The rest does not fit in a comment; use `--format html`.")
                break
            lines.append(line)
    return "\n".join(lines).rstrip("\n") + "\n"


def _record(
    review: ReviewDocument, cluster: Cluster, hashes: Mapping[str, str], rules: Rulebook | None
) -> Iterator[str]:
    placements = Placements(cluster, replicates=bool(rules and rules.spreads_copies))
    yield from ("## What was reviewed", "")
    yield from (f"- Input {code(file)}, SHA-256 `{digest}`" for file, digest in hashes.items())
    if reading := rules.reading if rules else READINGS.get(review.reading):
        yield f"- Reading {code(reading.name)}: {code(reading.summary)} {READING_MEANS}"
    for row in Record(review).rows(cluster, placements):
        yield (
            f"- {SYMBOLS[row.results[0].verdict]} {code(row.resource)} in {code(row.group)}: "
            f"{code(row.checkpoint)}, can run on {_placement(row.placement)}: "
            f"{'; '.join(text for _, text in row.results)}"
        )
    for group, owner, placement in placements.of_groups():
        yield f"- Group {code(group)}: owner {code(owner)}, can run on {_placement(placement)}"


def _placement(placement: Placement) -> str:
    nodes, limits, copies = placement
    quoted = Placement(code(nodes), tuple(map(code, limits)), copies and code(copies))
    return quoted.nodes + quoted.reasons


def code(text: str) -> str:
    """Wrap text in a code span that the text itself cannot close.

    >>> print(code("a`b"))
    ``a`b``
    """
    shown = shortened(text) or " "
    fence = "`" * (_longest_run(shown) + 1)
    # Markdown strips one space from each end, unless the span contains only spaces.
    space = " " if shown.strip() and {shown[0], shown[-1]} & {"`", " "} else ""
    return f"{fence}{space}{shown}{space}{fence}"


def block(language: str, lines: Iterable[str]) -> Iterator[str]:
    """Yield a code block, indented so that it belongs to the preceding list item."""
    items = list(map(escaped, lines))
    fence = "`" * max(3, _longest_run("\n".join(items)) + 1)
    yield from (f"  {line}" for line in (f"{fence}{language}", *items, fence))


def _longest_run(text: str) -> int:
    return max(map(len, re.findall("`+", text)), default=0)


def _lines(review: ReviewDocument, cluster: Cluster | None) -> Iterator[str]:
    summary = summary_of(review)
    yield from (f"# Checkpoint review of {code(review.cluster)}", "")
    yield from (f"**{summary.symbol} {summary.headline}**", "", summary.outcome, "")
    for caution in review.cautions:
        yield from (code(caution), "")
    yield from _section("Errors", map(code, review.errors))
    yield from _section("Baseline", map(code, review.notes))
    findings = open_findings(review)
    detailed = detailed_findings(findings)
    for finding in detailed:
        yield from _finding(finding)
    yield from map(_finding_item, findings[len(detailed) : MAX_FINDINGS])
    yield from _omitted_note(len(findings) - MAX_FINDINGS)
    yield from _section(DIFFERENCES, map(code, other_differences(review, findings[:MAX_FINDINGS])))
    for title, items in comparison_sections(review):
        yield from _section(code(title), map(code, items))
    for title, advice in advice_sections(review).values():
        yield from _section(title, (_advice(own) for own in advice if own.accepted is None))
    yield from _section(NEXT_FAILOVER, map(_failover, failovers_by_urgency(review)))
    rows = (map(code, failure_row(failure, MAX_LISTED)) for failure in review.failures)
    yield from _section(
        "If nodes fail", ("{}: moves {}; collisions {}".format(*row) for row in rows)
    )
    yield from (PREFERENCE_NOTE, "") if any(failure.avoided for failure in review.failures) else ()
    yield from _section("Problems in logs", (code(seen.sentence) for seen in review.seen))
    overwrites = (
        f"{code(change.key)} {code(change.value)}: {code(change.now)} becomes {code(change.then)}"
        for restore in review.restores
        for change in restore.changes
    )
    yield from _section("What the next restore overwrites", overwrites)
    missing = (code(missing_text(entry)) for entry in review.not_known)
    yield from _section("Not proved: missing information", missing)
    yield from _section(
        "Undecided",
        (
            f"{_names(r.resource for r in pair.roots)} at {code(pair.key)}: {code(pair.reason)}"
            for pair in review.undecided
        ),
    )
    if lines := collection_commands(review):
        yield from (*block("powershell", lines), "")
    yield from _section("Assumptions", map(code, review.assumptions))
    for title, parts in unread_sections(review).items():
        yield from _section(title, map(_unread, parts), checkpoint_lines(parts))
    record = Record(review)
    free = []
    for name, remark in free_resources(review):
        titles = "; ".join(record.labelled_warnings(name))
        warning = f" ({titles})" if titles else ""
        free.append(code(name) + remark + warning)
    yield from _section(NO_COLLISION, free)
    yield from _section(MAY_READ, map(code, possible_readers(review, cluster)))
    yield from _section(TO_ACCEPT, map(code, baseline_entries(review)[:MAX_NAMES]))
    if is_long(review):
        yield from (
            "For the complete lists, run:",
            "",
            *block("", [review_command(review, "--format json")]),
        )


def _finding(finding: Finding) -> Iterator[str]:
    yield _finding_item(finding)
    if len(finding.resources) > MAX_NAMES:
        yield from (
            f"  - {code(host.node or 'unknown node')}: {_names(host.resources)}"
            for host in finding.hosted[:MAX_LISTED]
        )
    if finding.witness is not None:
        yield f"  Witness: {code(finding.witness.story)}"
    if finding.repair is not None:
        yield from _repair(finding.repair)
    yield ""


def _finding_item(finding: Finding) -> str:
    """Return the list item that summarizes a finding."""
    number = len(finding.resources)
    subject = f"{number} resources" if number > MAX_NAMES else _names(finding.resources)
    preface = "".join(f"{code(sentence)}\n  " for sentence in finding_preface(finding))
    return (
        f"- {preface}{SYMBOLS[finding.severity]} {subject} share {_names(finding.roots)}: "
        f"{risk_text(finding)}.\n"
        f"  Rule {finding.rule}, fingerprint `{finding.fingerprint}`."
    )


def _repair(repair: Repair) -> Iterator[str]:
    if repair.refusal:
        yield f"  No repair: {code(repair.refusal)}"
        yield from (f"  - {code(choice)}" for choice in repair.choices)
        return
    changed = [
        line
        for item in visible_items(repair.names, MAX_NAMES)
        for line in (f"  {item.resource}", f"- {item.before}", f"+ {item.after}")
    ]
    changed += [
        line
        for item in visible_items(repair.owners, MAX_NAMES)
        for line in (
            f"  possible owners of {item.resource}",
            f"- {', '.join(item.before)}",
            f"+ {', '.join(item.after)}",
        )
    ]
    yield from ("", *block("diff", changed))
    yield from (f"\n  {line}" for line in overflow_note(repair.names or repair.owners, MAX_NAMES))
    yield from (
        f"  - {code(cost)}" for cost in (*repair.costs, *repair.choices[: bool(repair.names)])
    )


def _unread(part: Unread) -> str:
    return (
        f"{code(part.file)}{'' if part.line is None else f' line {part.line}'}: "
        f"{code(part.reason)}{part.next_step and f' Next: {code(part.next_step)}'}"
    )


def _advice(advice: Advice) -> str:
    places = _names(advice.places)
    places += f", at {_names(map(edit_text, advice.edits))}" if advice.edits else ""
    sentences = " ".join((*map(code, advice.scope), advice.reason, advice.advice))
    return f"**{advice.title}**: {places}. {sentences} ({advice.source})"


def _failover(move: Failover) -> str:
    """Return a list entry with a few nested entries, so that many moves fit in one comment."""
    lines = [*map(change_sentence, move.changes), *move.unknown]
    nested = [f"- {code(line)}" for line in lines[:MAX_CHANGES]]
    return "\n  ".join(
        (code(failover_text(move)), *nested, *_omitted_note(len(lines) - MAX_CHANGES))
    )


def _names(names: Iterable[str]) -> str:
    items = list(names)
    suffix = f" and {len(items) - MAX_LISTED} more" if len(items) > MAX_LISTED else ""
    return ", ".join(map(code, items[:MAX_LISTED])) + suffix


def _section(title: str, entries: Iterable[str], kept: int = 0) -> Iterator[str]:
    items = list(entries)
    if items:
        yield from (f"## {title}", "")
        yield from (f"- {item}" for item in items[: kept + MAX_LISTED])
        yield from _omitted_note(len(items) - kept - MAX_LISTED)
        yield ""


def _omitted_note(number: int) -> Iterator[str]:
    if number > 0:
        yield f"- and {number} more; use `--format json` to list all"
