"""Add to each violation what was seen and what may have caused it, and make its rule fit that."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from msgspec import structs

from clusckpt.files.errors import UnusableInput
from clusckpt.messages.secondary_output import secondary_output
from clusckpt.oracle.blame.capture_or_restore import CAPTURE_RULES
from clusckpt.oracle.blame.classified_trees import ClassifiedTree
from clusckpt.oracle.blame.database_changes import DatabaseChanges, Suspect
from clusckpt.oracle.blame.failed_calls import FailedCalls
from clusckpt.oracle.blame.former_owner import right_restore_elsewhere
from clusckpt.oracle.blame.outdated_copies import Fields
from clusckpt.oracle.blame.seen_trees import SeenTrees
from clusckpt.oracle.blame.shown_copies import with_later_loss
from clusckpt.oracle.blame.two_nodes import two_nodes
from clusckpt.oracle.blame.wording import (
    ALL_STORED_COPIES,
    COPIES_AROUND_BACKUP,
    DAMAGED_BY_WRITE,
    DAMAGED_BY_WRITES,
    EARLIER_RESTORE,
    GENERAL_CAUSES,
    INCLUDED_IN,
    NOT_KEPT_BY_FORMER_OWNER,
    NOT_STORED,
    ON_FORMER_OWNER,
    OTHER_CALL,
    PART_SKIPPED,
    READS_AROUND_WRITES,
    ROWS,
    Detail,
)
from clusckpt.oracle.blame.wrong_trees import WrongTree
from clusckpt.oracle.common.calls import resource_of
from clusckpt.oracle.common.steps import BrokenGuard, Step, source_of
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace
from clusckpt.oracle.verdict import (
    Cause,
    Decisive,
    Mismatch,
    OtherRule,
    PossibleCause,
    Report,
    Violation,
)
from clusckpt_model.initial import initial_state
from clusckpt_model.names import fold
from clusckpt_model.rules import Part
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.trace import TraceLine
from clusckpt_spec.register import RuleID

MAX_CAUSES: Final = 3
"""The most causes from the row of a tree. Its other explanations follow them."""

_OPENING: Final = "At {line},"
_TRANSFER_RULES: Final = (*GENERAL_CAUSES, RuleID.CRYPTO_CONTAINERS)
"""The rules about how data follows a resource. Any other is about the effect of one call."""


def with_causes(trace: PreparedTrace, report: Report) -> Report:
    """Return a report whose violations have a cause. Lines that were read once give none."""
    if not report.violations or isinstance(trace.lines, Iterator):
        return report
    violations = report.violations
    with secondary_output(
        "find the cause of a violation", requested=False, reraise=(UnusableInput,)
    ):
        violations = tuple(_with_causes(trace, report))
    return replace(report, violations=violations)


def _with_causes(trace: PreparedTrace, report: Report) -> Iterator[Violation]:
    states = [violation.nearest for violation in report.violations if violation.nearest]
    start = initial_state(trace.header)
    database = DatabaseChanges(SeenTrees(start, states), sorted(start.resources))
    failures = FailedCalls(database.trees)
    waiting = list(report.violations)
    reached: list[Violation] = []
    for position, step in enumerate(report.run or trace.lines):
        is_due = step.number == waiting[0].line and position >= report.accepted
        line = _with_all_data(trace, step) if is_due else step
        database.apply(line)
        failures.apply(line)
        if is_due and _shows(line, waiting[0]):
            reached.append(waiting.pop(0))
            yield _with_cause(trace, database, failures, line, reached).named_after_cause()
        if not waiting:
            return
        database.accept(line)
        failures.accept(line)
    yield from waiting


def _with_all_data(trace: PreparedTrace, step: TraceLine) -> TraceLine:
    """Give a step all data that its line observes. The search may have kept only the wrong part."""
    if not (isinstance(step, Step) and step.observed and step.source):
        return step
    whole = trace.history.step(step.moment, 0) if trace.history else step.source
    seen = whole.observed or step.observed
    data = {"registry": seen.registry, "containers": seen.containers, "stored": seen.stored}
    return structs.replace(step, observed=structs.replace(step.observed, **data))


def _shows(line: TraceLine, violation: Violation) -> bool:
    """Return whether this is the rejected one among the steps or implied events of its line."""
    wrong = violation.mismatch
    return not (wrong and wrong.place) or bool(getattr(line.observed, wrong.place[0], None))


def _with_cause(
    trace: PreparedTrace,
    database: DatabaseChanges,
    failures: FailedCalls,
    line: TraceLine,
    reached: Sequence[Violation],
) -> Violation:
    """Return the last of the `reached` violations, with what was seen and its possible causes.

    `WrongTree` classifies wrong data, and its row in `ROWS` has the words and the causes. Anything
    else gets a general sentence. So does a trace with `missing`, because its earlier trees are not
    known.
    """
    violation = reached[-1].as_found
    wrong = violation.mismatch
    nearest = violation.nearest
    if not (wrong and nearest and violation.is_about_data) or trace.header.missing:
        cause = two_nodes(trace, source_of(line), violation) or _ruled_out(trace, line, violation)
        suspects = _behind_entry(database, line, violation)
        violation = _with_suspects(replace(violation, cause=cause), line, suspects)
        return _with_failures(violation, line, failures.behind_result(line, violation))
    online = [r.name for r in nearest.resources.values() if r.state is ResourceState.ONLINE]
    owners = {group.name: group.owner for group in nearest.groups.values()}
    database.trees.correct(line, dict.fromkeys(online, "Online"), owners)
    data = WrongTree(trace, database, line, violation, wrong, nearest)
    tree = data.classify()
    if tree is None:
        violation = replace(violation, cause=_ruled_out(trace, line, violation))
    else:
        violation = _with_row(violation, tree)
    suspects = [*data.database_suspects(tree), *data.missing_overwrite()]
    violation = _with_suspects(violation, line, suspects)
    failed = failures.behind_data(
        wrong, data.covering, is_copy_right=bool(tree and tree.is_copy_right)
    )
    if violation.rule not in _TRANSFER_RULES:
        return _with_failures(violation, line, failed)
    has_restores = trace.rules.reading.product.restore_when == "before-online"
    if has_restores and line.observed and wrong.part is not Part.COPY:
        names = right_restore_elsewhere(database.trees, data.covering, line.observed, reached)
        if names:
            return _on_former_owner(violation, data, names, suspects)
    violation = _with_explanations(violation, data, tree)
    if violation.cause and (lost := data.lost_change()):
        violation = replace(violation, cause=with_later_loss(violation.cause, lost))
    return _with_failures(violation, line, failed)


def _with_failures(violation: Violation, line: TraceLine, failed: Sequence[Suspect]) -> Violation:
    """Add refused calls and a full quorum to the causes, under the rule of the verdict."""
    cause = violation.cause
    if not (cause and failed):
        return violation
    added = [suspect.cause._replace(rules=(violation.rule,)) for suspect in failed]
    fields = {"line": line, **cause.further_fields}
    for suspect in failed:
        fields |= suspect.fields
    others = cause.possible or (PossibleCause(OTHER_CALL, (violation.rule,)),)
    # A test may expect the rules of the first cause, so they stay.
    may_lead = others[0].rules == (violation.rule,) and not others[0].occasion
    possible = (*added, *others) if may_lead else (*others, *added)
    return replace(violation, cause=replace(cause, possible=possible, further_fields=fields))


def _on_former_owner(
    violation: Violation, data: WrongTree, names: Fields, calls: Sequence[Suspect]
) -> Violation:
    """Name the node that was left, and list our inference first."""
    old = violation.cause or Cause("", {})
    writes = [cause for cause in old.possible if cause in {DAMAGED_BY_WRITE, DAMAGED_BY_WRITES}]
    possible = [NOT_KEPT_BY_FORMER_OWNER, *writes, *(call.cause for call in calls)]
    if data.may_be_from_unread_restore():
        possible.append(EARLIER_RESTORE)
    fields = {**old.fields, **data.fields, **names}
    cause = Cause(f"{_OPENING} {ON_FORMER_OWNER}.", fields, tuple(possible), READS_AROUND_WRITES)
    # A test may expect the rule of the cause that is no longer the first.
    suspects = *violation.suspects, *violation.first_cause_rules
    return replace(violation, cause=cause, suspects=suspects)


def _with_explanations(
    violation: Violation, data: WrongTree, tree: ClassifiedTree | None
) -> Violation:
    """Append the faults that explain the data and are not listed yet."""
    cause = violation.cause
    explanations = data.explanations()
    if cause is None or all(_is_listed(fault, cause.possible) for fault, _ in explanations):
        return violation
    # A test may expect the rule of the first cause, so a new one never takes that place.
    possible = [*cause.possible] or [_general_cause(violation.rule)]
    fields = data.fields
    is_container = violation.rule is RuleID.CRYPTO_CONTAINERS  # That rule covers each step.
    for fault, names in explanations:
        if _is_listed(fault, possible):
            continue
        fields |= names
        possible.append(fault._replace(rules=(violation.rule,)) if is_container else fault)
    seen = cause.template
    if tree and (row := ROWS[tree.kind]).if_ambiguous:
        seen = seen.replace(row.seen, row.if_ambiguous)
    possible = _with_partial_restore_as_example(possible)
    cause = replace(cause, template=seen, possible=tuple(possible), further_fields=fields)
    return replace(violation, cause=cause)


def _with_partial_restore_as_example(causes: list[PossibleCause]) -> list[PossibleCause]:
    """Join a partial restore to the cause "any wrong restore", to which it is no alternative."""
    general = GENERAL_CAUSES[RuleID.RESTORE_BEFORE_ONLINE]
    if general not in causes or PART_SKIPPED not in causes:
        return causes
    joined = general._replace(template=f"{general.template}; for example, {PART_SKIPPED.template}")
    return [joined if cause == general else cause for cause in causes if cause != PART_SKIPPED]


def _is_listed(cause: PossibleCause, listed: Sequence[PossibleCause]) -> bool:
    wordings = {other.template for other in (cause, *INCLUDED_IN.get(cause, ()))}
    return any(other.template in wordings for other in listed)


def _general_cause(rule: RuleID) -> PossibleCause:
    return GENERAL_CAUSES.get(rule, PossibleCause(OTHER_CALL, (rule,)))


def _behind_entry(
    database: DatabaseChanges, line: TraceLine, violation: Violation
) -> list[Suspect]:
    """Return the restore or deletion that can explain a wrong list, or a status that shows one."""
    wrong = violation.mismatch
    resources = violation.nearest.resources if violation.nearest else ()
    is_gone = wrong and wrong.part is Part.STATE and wrong.subject not in resources
    if wrong and (is_gone or wrong.part is Part.LIST):
        return database.behind_list(wrong.subject, line)
    is_about_existence = Status.ERROR_RESOURCE_NOT_FOUND.name in violation.comparison
    shows_entry = is_about_existence or line.event.traits.can_change("lists", "resources")
    if violation.is_about_status and shows_entry:
        suspects = database.behind_entry(resource_of(line.event))
        return [suspect for suspect in suspects if line not in suspect.fields.values()]
    return []


def _with_suspects(violation: Violation, line: TraceLine, suspects: Sequence[Suspect]) -> Violation:
    """Put some calls before the other causes."""
    cause = violation.cause
    if not (cause and suspects):
        return violation
    fields = {"line": line, **cause.fields}
    for suspect in suspects:
        fields |= suspect.fields
    possible = [*(suspect.cause for suspect in suspects), *cause.possible]
    if not any(violation.rule in entry.rules for entry in possible):
        possible.append(_general_cause(violation.rule))
    decisive = cause.decisive if cause.possible else None
    if decisive and "backup" in fields and decisive is not READS_AROUND_WRITES:
        decisive = COPIES_AROUND_BACKUP
    seen = cause.template
    if occasion := possible[0].occasion:
        seen = seen.replace(_OPENING, f"{_OPENING} {occasion},", 1)
    return replace(violation, cause=Cause(seen, fields, tuple(possible), decisive))


def _with_row(violation: Violation, tree: ClassifiedTree) -> Violation:
    """Return a violation with the sentence and the causes for its kind of tree."""
    row = ROWS[tree.kind]
    suspects = [_as_suspected(cause, violation) for cause in _looked_up(row.suspects, tree)]
    if tree.has_lost_type:
        suspects.sort(key=lambda cause: cause.needs_wrong_copy)
    if not any(rule in CAPTURE_RULES for rule in (violation.rule, *violation.suspects)):
        # The copy is that of the set-up, so no change can have been captured wrongly.
        suspects.sort(key=lambda cause: cause.rules[0] in CAPTURE_RULES)
    causes = [*suspects, *_looked_up(row.further, tree)]
    if not set(violation.suspects) <= GENERAL_CAUSES.keys():
        # Such a rule follows from the rejected event, and covers each step of a transfer.
        causes = [cause._replace(rules=(violation.rule,)) for cause in causes]
    elif suspects:
        violation = _with_rule_of(suspects, violation, tree)
    seen = f"{_OPENING} {tree.seen or row.seen}."
    return replace(
        violation, cause=Cause(seen, tree.fields, _listed(causes, violation), tree.decisive)
    )


def _looked_up(
    entries: Sequence[PossibleCause | Detail], tree: ClassifiedTree
) -> Iterator[PossibleCause]:
    """Yield those causes of a row that are possible for a tree."""
    for entry in entries:
        cause = tree.details.get(entry) if isinstance(entry, Detail) else entry
        if cause and not (cause.needs_wrong_copy and (tree.is_copy_right or tree.was_captured)):
            yield cause


def _as_suspected(cause: PossibleCause, violation: Violation) -> PossibleCause:
    """Put a fault of the capture under the rule by which the model last stored the copy."""
    suspected = [rule for rule in violation.suspects if rule in CAPTURE_RULES]
    if not suspected or cause.rules[0] is not RuleID.CAPTURE_ONLINE:
        return cause
    rules = dict.fromkeys((suspected[0], *cause.rules[1:]))
    return cause._replace(rules=tuple(rules))


def _with_rule_of(
    suspects: Sequence[PossibleCause], violation: Violation, tree: ClassifiedTree
) -> Violation:
    """Choose the rule by which a failure is shrunk. It stays if it fits.

    There is one exception. If the restore is the likeliest cause, it replaces a capture rule.
    """
    rules = [cause.rules[0] for cause in suspects]
    is_outranked = violation.rule in CAPTURE_RULES and rules[0] is RuleID.RESTORE_BEFORE_ONLINE
    rule = violation.rule if violation.rule in rules and not is_outranked else rules[0]
    others = [other for other in rules if other is not rule]
    if not others:
        return replace(violation, rule=rule, or_else=None)
    copy = f"the stored copy of {tree.fields['root']} of {tree.fields['resource']}"
    return replace(violation, rule=rule, or_else=OtherRule(others[0], f'{copy} ("stored")'))


def _listed(causes: Sequence[PossibleCause], violation: Violation) -> tuple[PossibleCause, ...]:
    """Return each cause once. If there are any, one of them has the rule of the verdict."""
    by_words: dict[str, PossibleCause] = {}
    for cause in causes:
        by_words.setdefault(cause.template, cause)
    listed = list(by_words.values())
    if listed and not any(violation.rule in cause.rules for cause in listed):
        listed.insert(0, GENERAL_CAUSES[violation.rule])
    return tuple(listed[:MAX_CAUSES])


def _ruled_out(trace: PreparedTrace, line: TraceLine, violation: Violation) -> Cause:
    """Describe a violation whose cause the trees do not show."""
    fields: dict[str, str | TraceLine] = {"line": line, "call": violation.event}
    wrong = violation.mismatch
    broken = line.broken if isinstance(line, Step) and wrong is None else None
    if violation.is_about_status:
        seen = "{call} returned a status that the earlier lines rule out"
    elif broken:
        is_open = broken.is_about_data  # The replay that would find the cause has not ended.
        seen = f"the log shows this{', and the cause is undetermined' if is_open else ''}: {{got}}"
        fields["got"] = violation.got
    elif wrong is None:
        seen = "the earlier lines rule out this {call}"
    else:
        seen = "the earlier lines rule out the observed {what}"
        fields["what"] = f"data of {wrong.what}" if wrong.part is Part.REGISTRY else wrong.what
        if last := _last_change(trace, source_of(line), wrong):
            seen += "; the last change before was {event} at {last}"
            fields["event"] = type(last.event).__name__
            fields["last"] = last
    return _with_general_causes(Cause(f"{_OPENING} {seen}.", fields), violation, broken)


def _with_general_causes(cause: Cause, violation: Violation, broken: BrokenGuard | None) -> Cause:
    """List the suspected rules as causes, if there is more than one way to the wrong data."""
    other = violation.or_else
    if other and {violation.rule, other.rule} <= GENERAL_CAUSES.keys():
        possible = GENERAL_CAUSES[violation.rule], GENERAL_CAUSES[other.rule]
        is_copy = any(entry.needs_wrong_copy for entry in possible)
        words = other.decisive.replace("{", "{{").replace("}", "}}")  # It has the user's names.
        return replace(cause, possible=possible, decisive=Decisive(words, is_copy))
    if broken and broken.is_about_data:
        possible = GENERAL_CAUSES[RuleID.RESTORE_BEFORE_ONLINE], NOT_STORED
        return replace(cause, possible=possible, decisive=ALL_STORED_COPIES)
    return cause


def _last_change(trace: PreparedTrace, rejected: TraceLine, wrong: Mismatch) -> TraceLine | None:
    """Return the last line before a wrong state or owner that can have changed its group.

    A request to one member can start or stop the others, and a crash concerns every group.
    """
    if wrong.part not in {Part.STATE, Part.OWNER}:
        return None
    groups = {fold(r.name): fold(r.group) for r in trace.header.cluster.resources}
    group = wrong.subject if wrong.part is Part.OWNER else groups.get(wrong.subject)
    changes = []
    for line in trace.lines:
        if rejected.at is None and line.number > rejected.number:
            break
        named = fold(getattr(line.event, "group", "")) or groups.get(resource_of(line.event))
        is_later = line.at is not None and rejected.at is not None and line.at > rejected.at
        can_change = line.event.traits.can_change("states", "owners")
        if can_change and not is_later and (None in {named, group} or named == group):
            changes.append(line)
    last = max(reversed(changes), key=lambda line: line.at or 0, default=None)
    return None if last is None or last.number == rejected.number else last
