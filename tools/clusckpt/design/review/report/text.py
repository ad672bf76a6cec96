"""Render a review as terminal text, using rich.

Text from input files is escaped and wrapped in `rich.text.Text`, so it is never read as markup.
Table cells wrap and are never truncated, because a review could not read a truncated name back.
"""

from collections.abc import Iterator, Sequence
from math import comb

from rich.console import Console, Group, RenderableType

from clusckpt.design.review.evidence import alerts
from clusckpt.design.review.report.comparison import comparison_sections
from clusckpt.design.review.report.descriptions import (
    ACCEPT_AFTER_A_MOVE,
    MAX_NAMES,
    MAY_READ,
    NEXT_FAILOVER,
    NO_COLLISION,
    NOT_CAPTURED,
    TO_ACCEPT,
    abbreviated_list,
    baseline_entries,
    change_sentence,
    checkpoint_lines,
    collection_commands,
    edit_text,
    failover_text,
    failovers_by_urgency,
    free_resources,
    is_about_container,
    join_names,
    missing_text,
    natural_key,
    next_steps,
    not_known_names,
    one_of,
    outcome_text,
    possible_readers,
    unread_sections,
)
from clusckpt.design.review.report.difference_text import (
    DIFFERENCES,
    finding_preface,
    other_differences,
    risk_text,
    standing,
)
from clusckpt.design.review.report.placements import Placements
from clusckpt.design.review.report.reading_notes import NO_WITNESS
from clusckpt.design.review.report.text_layout import (
    KEY_PART,
    MAX_LINES,
    MAX_SMALL_REVIEW,
    KeyTable,
    command_line,
    detailed_findings,
    indented,
    is_long,
    is_small,
    omitted_note,
    overflow_note,
    plain,
    review_command,
    section,
    table,
    visible_items,
)
from clusckpt.files.designs.design_examples import COMPLETE_DESIGN
from clusckpt.importers.missing_format import ADD_FORMAT
from clusckpt.messages.text import counted, shortened
from clusckpt.reporting.console import printed
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.review import (
    Advice,
    Change,
    Failure,
    Finding,
    PairOfRoots,
    Repair,
    ReviewDocument,
    Root,
    Severity,
    Witness,
)
from clusckpt_spec.readings import READINGS

MAX_CALL_WIDTH = 40

_PARTS = {
    "state": "{}",
    "owner": "owner of {}",
    "registry": "key on {}",
    "container": "container on {}",
    "copy": "stored copy of {}",
    "list": "checkpoint list of {}",
}


def witness_text(witness: Witness) -> RenderableType:
    """Render a witness as a table, and highlight the last step as the data loss."""
    grid = table("step", "call", "status", "what changed")
    # A fixed width keeps the table from breaking a call in the middle of a word.
    lengths = [len(word) for step in witness.steps for word in KEY_PART.findall(step.call)]
    width = min(max(lengths, default=0), MAX_CALL_WIDTH)
    # A longer word must break, but not just before its closing quote and parenthesis.
    while any(length > width and length % width in {1, 2} for length in lengths):
        width += 1
    grid.columns[1].width = width or None
    for number, step in enumerate(witness.steps, 1):
        changed = plain("\n".join(map(change_text, step.changed)), lines=True)
        style = "bold red" if number == len(witness.steps) else ""
        grid.add_row(*map(plain, (str(number), step.call, step.status)), changed, style=style)
    title = (
        f"Witness: {witness.replacing} overwrites the data of {witness.replaced} in {witness.key}"
    )
    return Group(
        plain(title, "bold"), grid, plain(f"{witness.story[:1].upper()}{witness.story[1:]}.")
    )


def change_text(change: Change) -> str:
    """Describe one change made by a witness step.

    >>> change_text(Change("registry", "N1", None, "A"))
    'key on N1: (not set) -> A'
    """
    what = _PARTS[change.part].format(change.of)
    return f"{what}: {change.before or '(not set)'} -> {change.after or '(not set)'}"


MAX_SENTENCE_NAMES = 4
"""Limit on the names in a sentence of a long review; a longer list is shown as a count."""

STYLES: dict[Severity, str] = {
    "now": "bold red",
    "one-failure": "bold red",
    "two-failures": "bold yellow",
    "owner-change": "bold cyan",
}


def as_text(review: ReviewDocument) -> str:
    """Return the review as `str` shows it."""
    return printed(lambda console: show_review(console, review))


def show_review(console: Console, review: ReviewDocument, cluster: Cluster | None = None) -> None:
    """Print a review."""
    console.print(review_text(review, cluster), soft_wrap=False, crop=False)


def review_text(review: ReviewDocument, cluster: Cluster | None = None) -> RenderableType:
    """Render the whole review. With `cluster`, add what depends on the members of each group."""
    new = [finding for finding in review.findings if finding.accepted is None]
    detailed = detailed_findings(new)
    separated = any(not finding.conflicts for finding in detailed)
    placements = Placements(cluster) if cluster and separated else None
    parts: list[RenderableType] = [plain(_headline(review), "bold")]
    parts += map(plain, review.cautions)
    parts += section("Errors", review.errors)
    for title, lines in comparison_sections(review):
        parts += section(title, lines)
    for number, finding in enumerate(detailed, 1):
        parts += ["", *_finding(finding, number, review)]
        if placements and not finding.conflicts:
            parts += section("Kept apart", placements.sentences(finding.resources), indent=2)
    others = new[len(detailed) :]
    parts += section("More findings", map(_finding_line, others[:MAX_LINES]))
    parts += map(indented, omitted_note(len(others) - MAX_LINES))
    parts += section(DIFFERENCES, other_differences(review, detailed))
    parts += _advice(review)
    parts += _failovers(review)
    parts += _failures(review)
    parts += _evidence(review)
    parts += _not_known(review)
    parts += _closing_sections(review)
    parts += section(NO_COLLISION, [name + remark for name, remark in free_resources(review)])
    parts += section(MAY_READ, possible_readers(review, cluster))
    rules = {finding.rule: f'{finding.rule}: "{finding.sentence}"' for finding in new}
    parts += section("Rules", rules.values())
    if is_long(review):
        parts += [
            "",
            plain(f"For the complete lists, run: {review_command(review, '--format json')}"),
        ]
    return Group(*parts)


def _headline(review: ReviewDocument) -> str:
    losses = sum(advice.is_loss for advice in review.advice)
    warnings = sum(advice.level == "warning" for advice in review.advice) - losses
    unused = sum(part.unused for part in review.unreadable)
    commands = sum(part.is_read for part in review.unreadable)
    counts = (
        (sum(finding.accepted is None for finding in review.findings), "finding", "findings"),
        (sum(finding.accepted is not None for finding in review.findings), "accepted", "accepted"),
        (losses, "loss", "losses"),
        (warnings, "warning", "warnings"),
        (len(review.advice) - losses - warnings, "note", "notes"),
        (len(review.undecided), "pair undecided", "pairs undecided"),
        (len(not_known_names(review)), "resource not proved", "resources not proved"),
        (sum(bool(move.unknown) for move in review.failovers), "move unknown", "moves unknown"),
        (len(review.unreadable) - unused - commands, "part unreadable", "parts unreadable"),
        (commands, "command undecided", "commands undecided"),
        (unused, "file not used", "files not used"),
        (len(review.free), "resource without key collision", "resources without key collision"),
        (len(review.errors), "error", "errors"),
    )
    nothing = "nothing is proved" if review.not_known else "nothing to review"
    phrases = [
        f"{number} {singular if number == 1 else plural}"
        for number, singular, plural in counts
        if number
    ]
    parts = outcome_text(review), *alerts(review), ", ".join(phrases) or nothing
    return f"Review of {review.cluster}: {'; '.join(parts)}"


def _names_or_count(
    names: Sequence[str], what: str, word: str = "and", limit: int = MAX_SENTENCE_NAMES
) -> str:
    """Join names for a sentence, or return their count if there are too many."""
    return (
        join_names([*map(shortened, names)], word)
        if len(names) <= limit
        else counted(len(names), what)
    )


def _finding_line(finding: Finding) -> str:
    subject = _names_or_count(finding.resources, "resource")
    key = min(finding.roots, key=len)
    return f"{finding.fingerprint}  {risk_text(finding)}: {subject} share {key}"


def _finding(finding: Finding, number: int, review: ReviewDocument) -> Iterator[RenderableType]:
    subject = _names_or_count(finding.resources, "resource", limit=MAX_NAMES)
    shared = "key container" if is_about_container(finding) else "key"
    yield plain(f"Finding {number}: {subject} share a {shared}", STYLES[finding.severity])
    yield from (indented(plain(sentence)) for sentence in finding_preface(finding))
    yield indented(plain(f"{risk_text(finding)} (fingerprint {finding.fingerprint})"))
    yield from (_small_finding if len(finding.resources) <= MAX_NAMES else _large_finding)(finding)
    if finding.repair is not None:
        yield from map(indented, _repair(finding.repair))
    if finding.witness is not None:
        yield indented(witness_text(finding.witness))
    elif finding.conflicts:
        yield indented(plain(_witness_advice(review)))


def _witness_advice(review: ReviewDocument) -> str:
    reading = READINGS.get(review.reading)
    if reading and reading.product.restore_when == "continuous":
        return f"No run is shown: under {reading.name}, coming online does not restore a key."
    if NO_WITNESS in review.cautions:
        return "No witness was found under this reading."
    return f"To see a run that loses data: {review_command(review, '--witness')}"


def _small_finding(finding: Finding) -> Iterator[RenderableType]:
    """Render a finding with few resources: the shared keys, and when data is lost."""
    kind = "container" if is_about_container(finding) else "key"
    rows = tuple(_by_key(finding))
    yield indented(KeyTable((kind, "checkpointed by", "common nodes"), visible_items(rows)))
    yield from map(indented, overflow_note(rows))
    real = [] if standing(finding).label else [p for p in finding.conflicts if not p.proposed]
    proposed = [pair for pair in finding.conflicts if pair not in real]
    yield from section("Data is lost", _loss_conditions(real), indent=2)
    yield from section("Data would be lost", _loss_conditions(proposed), indent=2)


def _large_finding(finding: Finding) -> Iterator[RenderableType]:
    """Render a finding with many resources: the keys, and the resources on each node."""
    yield from map(
        indented, (*map(plain, visible_items(finding.roots)), *overflow_note(finding.roots))
    )
    nodes = table("node", "current resources")
    for host in visible_items(finding.hosted, MAX_NAMES):
        nodes.add_row(plain(host.node or "unknown"), plain(abbreviated_list(host.resources)))
    yield indented(nodes)
    yield from map(indented, overflow_note(finding.hosted, MAX_NAMES))


def _loss_conditions(conflicts: Sequence[PairOfRoots]) -> Iterator[str]:
    """Yield when data is lost, in one sentence for resources that all collide on the same nodes."""
    by_nodes: dict[tuple[str, ...], list[PairOfRoots]] = {}
    for conflict in conflicts:
        by_nodes.setdefault(conflict.nodes, []).append(conflict)
    for nodes, pairs in by_nodes.items():
        met = {frozenset(root.resource for root in pair.roots) for pair in pairs}
        names = sorted(frozenset().union(*met), key=natural_key)
        # Beside a design, a pair can have more common nodes than those on which it loses data.
        is_everywhere = all(f" {one_of(nodes)} while " in pair.live for pair in pairs)
        if is_everywhere and len(met) > 1 and len(met) == comb(len(names), 2):
            subject = join_names(names)
            where = one_of(nodes)
            yield f"when {subject} comes online on {where} while another of them is online there"
        else:
            yield from dict.fromkeys(pair.live for pair in pairs if pair.live)


def _by_key(finding: Finding) -> Iterator[tuple[list[str], ...]]:
    """Yield each contested key with the checkpoints that cover it and their common nodes."""
    keys: dict[str, tuple[dict[str, None], dict[str, None]]] = {}
    for pair in finding.conflicts or finding.apart:
        holders, nodes = keys.setdefault(pair.key, ({}, {}))
        holders |= dict.fromkeys(_holder(root, key=pair.key) for root in pair.roots)
        nodes |= dict.fromkeys(pair.nodes)
    for key, (holders, nodes) in keys.items():
        met = [node for node in finding.nodes if node in nodes]
        yield [key], sorted(holders, key=natural_key), [abbreviated_list(met) or "none"]


def _holder(root: Root, key: str) -> str:
    """Return the resource name, with its checkpoint if that is written differently from the key."""
    if root.given == key:
        return root.resource
    return f"{root.resource} (as {root.given}{_in_view(root.view)})"


def _in_view(view: str) -> str:
    return "" if view == "native" else f" ({view}-bit view)"


def _repair(repair: Repair) -> Iterator[RenderableType]:
    if repair.refusal:
        yield plain(f"No repair: {repair.refusal}")
        yield from section("Alternatives", repair.choices, indent=2)
        return
    fewest = "fewest changes" if repair.fewest else "not proved minimal"
    title = "Repair" if repair.commands else "Repair of the design"
    yield plain(f"{title} ({fewest}, checked by reviewing the changed design):")
    rows = []
    for change in visible_items(repair.names, MAX_NAMES):
        view = _in_view(change.view)
        rows.append([[change.resource], [f'"{change.before}"{view}'], [f'"{change.after}"{view}']])
    for owners in visible_items(repair.owners, MAX_NAMES):
        lists = ([f"possible owners {', '.join(names)}"] for names in (owners.before, owners.after))
        rows.append([[owners.resource], *lists])
    yield KeyTable(("resource", "before", "after"), rows)
    yield from overflow_note(repair.names or repair.owners, MAX_NAMES)
    yield from section("Impact", repair.costs, indent=2)
    yield from section("Alternatives", repair.choices, indent=2)


def _advice(review: ReviewDocument) -> Iterator[RenderableType]:
    for advice in review.advice:
        if advice.accepted is None:
            yield ""
            level = "LOSS" if advice.is_loss else advice.level.upper()
            yield plain(f"{level}  {advice.fingerprint}  {advice.title}", "bold blue")
            yield from section("Applies to", advice.places, indent=2)
            yield from section("Edits", map(edit_text, advice.edits), indent=2)
            yield from map(indented, map(plain, advice.scope))
            yield indented(plain(f"{advice.reason} {advice.advice} ({advice.source})"))


def _failovers(review: ReviewDocument) -> Iterator[RenderableType]:
    """List what each simulated move changes."""
    moves = failovers_by_urgency(review)
    if moves:
        yield from ("", plain(NEXT_FAILOVER, "bold"))
    for move in moves[:MAX_LINES]:
        lines = [*map(change_sentence, move.changes), *move.unknown]
        yield indented(plain(failover_text(move)))
        yield from (
            indented(line, 4) for line in (*map(plain, visible_items(lines)), *overflow_note(lines))
        )
    yield from map(indented, omitted_note(len(moves) - MAX_LINES))


def _failures(review: ReviewDocument) -> Iterator[RenderableType]:
    """Render the simulated node failures, if there are any."""
    if not review.failures:
        return
    yield ""
    yield plain("If nodes fail", "bold")
    grid = table("failed nodes", "group moves", "collisions")
    limit = MAX_SMALL_REVIEW if is_small(review.findings) else MAX_SENTENCE_NAMES
    for failure in visible_items(review.failures):
        grid.add_row(
            *map(plain, failure_row(failure, limit if review.failures[1:] else MAX_ROW_NAMES))
        )
    yield indented(grid)
    yield from map(indented, overflow_note(review.failures))
    if any(failure.avoided for failure in review.failures):
        yield indented(plain(PREFERENCE_NOTE))


MAX_ROW_NAMES = 50
PREFERENCE_NOTE = (
    "A finding ignores preferred owners, because anti-affinity or a manual move can override them. "
    "The table has the most preferred node, and the next one in the group's list (KB299631)."
)


def failure_row(failure: Failure, limit: int = MAX_ROW_NAMES) -> tuple[str, str, str]:
    """Return the failed nodes, the moves and the collisions, as every format words them."""
    live = [*_collisions(failure, limit)] or ["none known" if failure.is_partial else "none"]
    if apart := [*dict.fromkeys(name for pair in failure.avoided for name in pair.resources)]:
        pairs = [
            *dict.fromkeys(" and ".join(map(shortened, pair.resources)) for pair in failure.avoided)
        ]
        names = pairs[0] if len(pairs) == 1 else f"{len(pairs)} pairs of {len(apart)} resources"
        live.append(f"only preferred owners keep {names} apart")
    return (
        ", ".join(map(shortened, failure.failed)),
        "; ".join(_moves(failure, limit)) or "none",
        "; ".join(live),
    )


def _moves(failure: Failure, limit: int) -> Iterator[str]:
    """Describe the moves after a failure, combining groups that have the same targets."""
    groups: dict[tuple[str, ...], list[str]] = {}
    for move in failure.moves:
        groups.setdefault(move.nodes, []).append(move.group)
    for nodes, names in groups.items():
        where = f"to {_names_or_count(nodes, 'node', 'or', limit)}" if nodes else "cannot fail over"
        yield f"{_names_or_count(names, 'group', limit=limit)} {where}"


def _collisions(failure: Failure, limit: int) -> Iterator[str]:
    """Describe which resources of each finding share a node after a failure, or may do so."""
    by_finding: dict[tuple[str, tuple[str, ...], bool], dict[str, None]] = {}
    for live in sorted(failure.live, key=lambda live: natural_key(live.resources[0])):
        names = by_finding.setdefault((live.fingerprint, live.nodes, live.certain), {})
        names |= dict.fromkeys(live.resources)
    if len(by_finding) > limit:
        resources = {*names for names in by_finding.values()}
        nodes = dict.fromkeys(node for live in failure.live for node in live.nodes)
        yield f"some of {len(resources)} resources on {_names_or_count([*nodes], 'node', 'or')}"
        return
    for (_, met_on, certain), names in by_finding.items():
        subject = _names_or_count(sorted(names, key=natural_key), "resource", limit=limit)
        where = _names_or_count(met_on, "node", "or", limit)
        yield f"{subject} on {where}{'' if certain else ' (possible)'}"


def _evidence(review: ReviewDocument) -> Iterator[RenderableType]:
    """Render the problems in logs and the pending restores."""
    seen = (
        f"{problem.file}{'' if problem.line is None else f':{problem.line}'}: "
        f"{problem.when}: {problem.sentence} {problem.advice} ({problem.source})"
        for problem in review.seen
    )
    yield from section("Problems in logs", seen)
    for restore in review.restores:
        yield ""
        of = f" of {restore.resource}" if restore.resource else ""
        yield plain(f"What the next restore{of} would overwrite in {restore.live}", "bold")
        if restore.assumed:
            yield indented(
                plain("The only export and the only stored copy are assumed to be the same key.")
            )
        if not restore.whole:
            yield indented(plain("Part of the registry export could not be read."))
        changes = visible_items(restore.changes)
        grid = KeyTable(
            ("key", "value", "current value", "after the restore"),
            [([change.key], [change.value], [change.now], [change.then]) for change in changes],
        )
        yield indented(
            grid if restore.changes else plain("nothing: the export matches the stored copy")
        )
        yield from map(indented, overflow_note(restore.changes))
    if any(restore.changes for restore in review.restores):
        yield indented(plain(NOT_CAPTURED))


def _not_known(review: ReviewDocument) -> Iterator[RenderableType]:
    """Render what is not proved, with the commands that collect the missing information."""
    yield from section("Not proved: missing information", map(missing_text, review.not_known))
    undecided = (
        f"{' and '.join(root.resource for root in pair.roots)} at {pair.key}: {pair.reason}"
        for pair in review.undecided
    )
    yield from section("Undecided", undecided)
    if lines := collection_commands(review):
        yield ""
        yield from (command_line(line, indent=2) for line in lines)


def _closing_sections(review: ReviewDocument) -> Iterator[RenderableType]:
    findings: tuple[Finding | Advice, ...] = (*review.findings, *review.advice)
    accepted = (
        f"{item.fingerprint} until {item.accepted.until}: {item.accepted.reason}"
        + (f" (it {risk_text(item)})" if isinstance(item, Finding) else "")
        for item in findings
        if item.accepted is not None
    )
    yield from section("Accepted", accepted)
    for title, parts in unread_sections(review).items():
        lines = (
            f"{part.file}{'' if part.line is None else f':{part.line}'}: {part.reason}"
            f"{part.text and ': '}{' '.join(part.text.split())}"
            for part in parts
        )
        yield from section(title, lines, next_steps(parts), kept=checkpoint_lines(parts))
    if any(part.next_step == ADD_FORMAT for part in review.unreadable):
        yield ""
        yield from (command_line(line, indent=0) for line in COMPLETE_DESIGN.split("\n"))
    yield from section("Assumptions", review.assumptions)
    yield from section("Baseline", review.notes)
    may_rise = any(f.conflicts and f.severity != "now" and not f.accepted for f in review.findings)
    entries = baseline_entries(review)
    if entries:
        yield from ("", plain(f"{TO_ACCEPT}:", "bold"))
        yield from map(command_line, entries[:MAX_LINES])
        yield from [indented(plain(ACCEPT_AFTER_A_MOVE))] if may_rise else []
