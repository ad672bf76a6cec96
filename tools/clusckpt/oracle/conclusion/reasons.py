"""The reasons for which a verdict of the oracle becomes undecided, with what to log instead."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import Final, NamedTuple

from msgspec import structs

from clusckpt.messages import counted, listed, quoted
from clusckpt.oracle.common.budget import OutOfWork
from clusckpt.oracle.common.policy import Policy, is_from_system
from clusckpt.oracle.common.steps import Step
from clusckpt.oracle.conclusion.polls import poll_doubt
from clusckpt.oracle.conclusion.writes import Loss, Omission, TrackedLines, Writes
from clusckpt.oracle.coverage import REFUTABLE_BY, STATUS, verdict_basis
from clusckpt.oracle.decision import BudgetedLines, Decision, causes, decide
from clusckpt.oracle.decision.advice import NOTHING
from clusckpt.oracle.decision.judgement import Judgement, JudgementKind
from clusckpt.oracle.preparation import without_refused_writes
from clusckpt.oracle.preparation.idle_checkpoints import IdleCheckpoints
from clusckpt_model.logs.cluster import DETECTION_SECONDS, PENDING_SECONDS, capture_seconds
from clusckpt_model.names import SEPARATOR, fold, parse_path
from clusckpt_model.registry import canonical, key_path
from clusckpt_spec.formats import events
from clusckpt_spec.formats.check import AssumptionRecord
from clusckpt_spec.formats.trace import Header, TraceLine
from clusckpt_spec.register import RuleID

_DATA: Final = frozenset({"registry", "containers", "stored"})
_ABOUT_CHECKPOINTS: Final = frozenset(
    {rule for rule, results in REFUTABLE_BY.items() if _DATA.intersection(results)}
    | {RuleID.NOT_PASSED_TO_DLL}
)
_ABOUT_DATA: Final = frozenset(
    rule for rule in _ABOUT_CHECKPOINTS if {STATUS, "states"}.isdisjoint(REFUTABLE_BY[rule])
)
"""The rules that only a read can test. A status says nothing about a write."""

CHECKPOINT_THE_KEY: Final = "give the resource a checkpoint for your key"
WRITE_THAT_SURVIVES: Final = (
    "write while the resource is known to be online, record CaptureDelayPasses or an orderly stop, "
    "and read the key after the next start"
)
_READ: Final = 'a read of the key with "whole_tree": true'


class Doubt(NamedTuple):
    """Why a verdict is undecided, or an empty `reason`.

    If the trace only `shows_nothing`, another trace of the same test can make up for it. `writes`
    is set for a trace that the rules allow.
    """

    reason: str = ""
    shows_nothing: bool = False
    writes: Writes | None = None


def doubt_about(
    done: Decision,
    lines: Iterable[TraceLine],
    policy: Policy,
    idle: IdleCheckpoints,
    *,
    is_watched: bool = False,
) -> Doubt:
    """Return what keeps a decision from being the verdict.

    Args:
        done: the decision on the lines.
        lines: the lines of the trace, as they were logged.
        policy: that of the decision.
        idle: has noted every line.
        is_watched: whether `watch` is recording them. A trace that a test has saved has no doubt.
    """
    found = done.passing
    report = done.judgement.reports[found.trace.rules.reading.name]
    if is_from_system(found.trace.header) and not is_watched:
        return Doubt()
    if reason := idle.doubt(report):
        return Doubt(reason)
    if done.judgement.kind is JudgementKind.VIOLATES and not policy.strict:
        return Doubt(poll_doubt(found.trace, report.violations))
    if not done.has_passed:
        return Doubt()
    writes = _writes_of(done, lines)
    reason = ""
    if not is_watched:
        reason = _unusual_run(done, writes) or _ambiguous_read(done, lines, policy, writes)
    if reason:
        return Doubt(reason, writes=writes)
    reason = _nothing_shown(done, writes, BudgetedLines(lines, policy.budget))
    return Doubt(reason, bool(reason), writes)


def with_certain_violations(judgement: Judgement, idle: IdleCheckpoints) -> Judgement:
    """Leave out the violations that an idle alternative may explain, if others remain."""
    reports = judgement.reports.items()
    certain = {name: idle.without_doubtful_violations(report) for name, report in reports}
    return replace(judgement, reports=certain)


def assumptions_of(done: Decision) -> list[AssumptionRecord]:
    """Return what a pass needs if the ordinary run does not explain it under any reading."""
    found = done.passing
    if not done.has_passed or found.ordinary.passed:
        return []
    return causes.assumptions(found.trace, found.ordinary)


def _writes_of(done: Decision, lines: Iterable[TraceLine]) -> Writes:
    """Follow the lines in the order that the oracle has accepted."""
    trace = done.passing.trace
    if not trace.history:
        known = lines.writes if isinstance(lines, TrackedLines) else None
        return known or Writes(trace.header).follow_all(lines)
    run = [*(done.passing.report.run or trace.lines)]
    places = {step.number: place for place, step in enumerate(run)}
    # A line can have several steps. Its place is that of its call, and not that of its end.
    for place, step in reversed([*enumerate(run)]):
        if isinstance(step, Step) and step.source and step.event is step.source.event:
            places[step.number] = place
    by_number = {line.number: line for line in lines}
    by_place = {places[number]: line for number, line in by_number.items() if number in places}
    writes = Writes(trace.header, is_timed=trace.history.is_timed)
    for place, step in enumerate(run):
        source = by_number.get(step.number)
        if place in by_place:
            writes.follow(by_place[place])
        elif source and source.event.traits.origin != "request":
            # A read can show a failover before the poll or the `Started` line that implies it.
            writes.infer(step.event, source)
    return writes.follow_all(line for line in by_number.values() if line.number not in places)


def _unusual_run(done: Decision, writes: Writes) -> str:
    """Describe a pass that needs a slow cluster, an unseen event or an improbable failure."""
    found = done.passing
    if found.ordinary.passed:
        return next(_improbable_losses(done, writes), "")
    wrong = found.ordinary.violation
    if wrong is None:
        return found.ordinary.decisive
    advice = causes.unnamed(found.trace, found.ordinary).decisive
    advice = f"to decide, record {advice}"
    if advice.endswith(NOTHING):
        advice = "if the log is complete, use --strict"
    return (
        f"line {wrong.line} shows {wrong.got}, which violates {wrong.rule} unless the cluster was "
        f"slow or did something that no line shows; {advice}"
    )


def _improbable_losses(done: Decision, writes: Writes) -> Iterator[str]:
    """Describe each lost write that is allowed only if a failure went unnoticed for too long.

    For example, a write at second 3 is lost, and a poll at second 3,600 shows a failover. The
    resource would have had to fail within the capture delay, and stay unnoticed for an hour.
    """
    trace = done.passing.trace
    header = trace.header
    reading = trace.rules.reading
    has_unseen_failures = done.inferred or (trace.history and trace.history.has_lifetimes)
    may_leave_out = reading.product.exclude_keys or reading.product.ignore_subkeys
    if writes.has_faults or reading.may_skip_capture or may_leave_out or not has_unseen_failures:
        return
    pending = header.pending_timeout or PENDING_SECONDS
    detection = min(pending, DETECTION_SECONDS)  # A long timeout is usually that of a slow start.
    limit = capture_seconds(header) + detection + pending + (header.skew or 0)
    for change, read in writes.losses:
        write = change.line
        end = min(change.run.last or read, read, key=lambda line: line.at or 0)
        is_early = change.may_be_early and _seconds_between(change.run.first, write) <= pending
        is_captured = isinstance(write.event, events.RegistryWrite)  # Only a stop saves keys.
        if is_captured and not is_early and (age := _seconds_between(write, end)) > limit:
            yield (
                f"line {read.number} shows that the write of line {write.number} was lost, "
                f"although it was {causes.duration(age)} old at line {end.number}, the "
                "first sign of a failure; to decide, log when the resource failed "
                "(FailClusterResource), or poll its state and owner, or read its key, once the "
                "capture delay after a write is over"
            )


def _seconds_between(first: TraceLine, second: TraceLine) -> float:
    return (second.at or 0) - (first.done or first.at or 0)


def _ambiguous_read(
    done: Decision, lines: Iterable[TraceLine], policy: Policy, writes: Writes
) -> str:
    """Describe a read that leaves out a value which had to survive.

    The oracle decides whether it had to: the trace is checked again as if each omitted value had
    been read as it was before its writes, or else without its key. If that passes too, the
    omissions hide nothing.
    """
    if not writes.omissions:
        return ""
    header = done.deciding.trace.header
    omissions = [*writes.omissions.values()]
    for has_keys in (False, True):
        lost = _with_losses(header, lines, omissions, has_keys=has_keys)
        checked = BudgetedLines(without_refused_writes(header, lost), policy.budget)
        other = decide(header, checked, replace(policy, reported=(), tries_open_choices=False))
        if other.has_passed and not _unusual_run(other, _writes_of(other, lost)):
            return ""
    wrong = other.deciding.ordinary.violation
    first = next(
        (own for own in omissions if wrong and own.read.number == wrong.line), omissions[0]
    )
    name = getattr(first.write.event, "name", "")
    key = getattr(first.write.event, "key", "")
    more = f", and {counted(len(omissions) - 1, 'other value')}" if omissions[1:] else ""
    advice = (
        'add "whole_tree": true to the read if it lists all values and subkeys, and otherwise '
        '"exact": false'
    )
    if first.read.observed and first.read.observed.whole_tree:
        advice = "list the checkpointed key in the read, as null if it does not exist"
    return (
        f"line {first.read.number} leaves out {quoted(name)} in {key}, which line "
        f"{first.write.number} wrote before a start{more}; to decide, {advice}"
    )


def _with_losses(
    header: Header, lines: Iterable[TraceLine], omissions: Sequence[Omission], *, has_keys: bool
) -> list[TraceLine]:
    by_read = defaultdict[int, list[Omission]](list)
    for omission in omissions:
        by_read[omission.read.number].append(omission)
    read_as_lost = partial(_read_as_lost, header, has_keys=has_keys)
    return [read_as_lost(line, by_read.get(line.number, ())) for line in lines]


def _read_as_lost(
    header: Header, line: TraceLine, omissions: Sequence[Omission], *, has_keys: bool
) -> TraceLine:
    seen = line.observed
    if not (seen and omissions):
        return line
    registry = {node: dict(tree) for node, tree in seen.registry.items()}
    for write, _, node, old in omissions:
        event = write.event
        tree = next((tree for name, tree in registry.items() if fold(name) == node), None)
        if tree is None or not isinstance(event, events.RegSetValueEx):
            continue
        names = canonical(parse_path(event.key), event.view, platform=header.cluster.platform)
        key = SEPARATOR.join(names)
        spelling = next((own for own in tree if key_path(own) == key_path(key)), None)
        if not has_keys and tree.get(spelling or key) is None:
            tree[spelling or key] = None
        else:
            tree[spelling or key] = {**(tree.get(spelling or key) or {}), event.name: old}
    return structs.replace(line, observed=structs.replace(seen, registry=registry))


def _nothing_shown(done: Decision, writes: Writes, lines: BudgetedLines) -> str:
    """Say why a trace would have passed on a cluster that keeps no data."""
    header = done.deciding.trace.header
    write = writes.first_write
    if keys := writes.keys_if_all_outside:
        roots = [root.key for r in header.cluster.resources for root in r.registry_checkpoints]
        return (
            f"every write is outside the checkpoints: the written keys are {listed(keys)}, and the "
            f"initial checkpoints are {listed(dict.fromkeys(roots))}; to decide, "
            f"{CHECKPOINT_THE_KEY}"
        )
    if not writes.has_survivor and (loss := writes.first_loss or _loss_by_the_times(header, lines)):
        return _only_losses(loss)
    wanted = _ABOUT_DATA if write else _ABOUT_CHECKPOINTS
    if writes.has_read or _has_tested(done, wanted, lines):
        return ""
    if write:
        return (
            f"no line reads any data after the write of line {write.number}; to decide, record "
            f"{_READ} after the next start"
        )
    return f"no line writes or reads any data; to decide, record a write, a move, and then {_READ}"


def _loss_by_the_times(header: Header, lines: BudgetedLines) -> Loss | None:
    """Return a loss that the accepted run hides, because `skew` let a write follow the stop."""
    if not header.skew:
        return None
    return Writes(header).follow_all(sorted(lines, key=lambda line: line.at or 0)).first_loss


def _only_losses(loss: Loss) -> str:
    return (
        f"line {loss.read.number} shows that the write of line {loss.change.line.number} was lost, "
        "which the rules allow there, and no read shows a write that survived a start; to decide, "
        f"{WRITE_THAT_SURVIVES}"
    )


def _has_tested(done: Decision, rules: frozenset[RuleID], lines: BudgetedLines) -> bool:
    found = done.passing
    trace = found.trace
    with suppress(OutOfWork), lines.budget():
        basis = verdict_basis(trace.header, found.lines, trace.rules, found.follower)
        return bool(basis and rules.intersection(basis.rules))
    return False
