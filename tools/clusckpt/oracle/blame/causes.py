"""Add to each violation one sentence that says what happened, and make its rule fit that."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from msgspec import structs

from clusckpt.files.errors import UnusableInput
from clusckpt.files.secondary_output import secondary_output
from clusckpt.oracle.blame.capture_or_restore import CAPTURE_RULES
from clusckpt.oracle.blame.seen_trees import SeenTrees
from clusckpt.oracle.blame.wrong_trees import WrongTree
from clusckpt.oracle.common.calls import resource_of
from clusckpt.oracle.common.steps import Step, source_of
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace
from clusckpt.oracle.verdict import Cause, Report, Violation
from clusckpt_model.initial import initial_state
from clusckpt_model.names import Folded, fold, lies_under
from clusckpt_model.registry import key_path
from clusckpt_model.rules import Part
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import TraceLine
from clusckpt_spec.register import RuleID

_DATA_PARTS: Final = (Part.REGISTRY, Part.CONTAINER, Part.COPY)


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
    trees, waiting = SeenTrees(initial_state(trace.header), states), [*report.violations]
    for position, line in enumerate(report.run or trace.lines):
        is_due = line.number == waiting[0].line and position >= report.accepted
        if is_due and isinstance(line, Step) and line.observed and line.source:
            # The step may have only the wrong values of its line.
            whole = trace.history.step(line.moment, 0) if trace.history else line.source
            seen = whole.observed or line.observed
            data = {"registry": seen.registry, "containers": seen.containers, "stored": seen.stored}
            line = structs.replace(line, observed=structs.replace(line.observed, **data))  # noqa: PLW2901
        trees.apply(line)
        if is_due and _shows(line, waiting[0]):
            yield _with_cause(trace, trees, line, waiting.pop(0))
        if not waiting:
            return
        trees.accept(line)
    yield from waiting


def _shows(line: TraceLine, violation: Violation) -> bool:
    """Return whether this is the rejected one among the steps or implied events of its line."""
    wrong = violation.mismatch
    return not (wrong and wrong.place) or bool(getattr(line.observed, wrong.place[0], None))


def _with_cause(
    trace: PreparedTrace, trees: SeenTrees, line: TraceLine, violation: Violation
) -> Violation:
    wrong, nearest = violation.mismatch, violation.nearest
    if not (wrong and nearest and wrong.part in _DATA_PARTS) or trace.header.missing:
        cause = _two_nodes(trace, source_of(line), violation) or _ruled_out(trace, line, violation)
        return replace(violation, cause=cause)
    online = [r.name for r in nearest.resources.values() if r.state is ResourceState.ONLINE]
    owners = {group.name: group.owner for group in nearest.groups.values()}
    trees.correct(line, dict.fromkeys(online, "Online"), owners)
    tree = WrongTree(trace, trees, line, violation, wrong, nearest)
    cause = tree.cause() or _ruled_out(trace, line, violation)
    if not cause.rules or not set(violation.suspects) <= _CORRECTABLE:
        return replace(violation, cause=cause)
    # Programs read the rule of a verdict, so it stays if it fits, unless the restore fits better.
    is_outranked = (
        violation.rule in CAPTURE_RULES and cause.rules[0] is RuleID.RESTORE_BEFORE_ONLINE
    )
    rule = violation.rule if violation.rule in cause.rules and not is_outranked else cause.rules[0]
    others = [tree.other_rule(other) for other in cause.rules if other is not rule]
    return replace(violation, cause=cause, rule=rule, or_else=others[0] if others else None)


_CORRECTABLE: Final = {
    *CAPTURE_RULES,
    RuleID.RESTORE_BEFORE_ONLINE,
    RuleID.OFFLINE_OVERWRITTEN,
    RuleID.LOCAL_REGISTRY,
}
"""The rules that the trees can decide between. Any other one follows from the rejected event."""


def _ruled_out(trace: PreparedTrace, line: TraceLine, violation: Violation) -> Cause:
    """Describe a violation whose cause the trees do not show."""
    fields: dict[str, str | TraceLine] = {"line": line, "call": violation.event}
    if violation.is_about_status:
        return Cause("At {line}, {call} returned a status that the earlier lines rule out.", fields)
    if (wrong := violation.mismatch) is None:
        is_guard = isinstance(line, Step) and line.broken is not None
        shown = "the earlier lines rule out this {call}"
        shown = "the log shows what no correct cluster does: {got}" if is_guard else shown
        return Cause(f"At {{line}}, {shown}.", fields | {"got": violation.got})
    template = "At {line}, the earlier lines rule out the observed {what}"
    fields["what"] = f"data of {wrong.what}" if wrong.part is Part.REGISTRY else wrong.what
    if last := _last_change(trace, source_of(line), wrong.subject, wrong.part):
        template += "; the last change before was {event} at {last}"
        fields |= {"event": type(last.event).__name__, "last": last}
    return Cause(f"{template}.", fields)


def _last_change(
    trace: PreparedTrace, rejected: TraceLine, subject: Folded, part: Part
) -> TraceLine | None:
    """Return the last line before a wrong state or owner that names its resource or group."""
    last, groups = None, {fold(r.name): fold(r.group) for r in trace.header.cluster.resources}
    for line in trace.lines if part in {Part.STATE, Part.OWNER} else ():
        name, group = resource_of(line.event), fold(getattr(line.event, "group", ""))
        is_about = subject in {name, group, groups.get(name)} or group == groups.get(subject)
        if line.number == rejected.number:
            return None if is_about else last
        last = line if is_about and line.event.traits.can_change("states", "owners") else last
    return None


def _two_nodes(trace: PreparedTrace, rejected: TraceLine, violation: Violation) -> Cause | None:
    """Find a start on one node, around a rejected line, that a sign of life on another follows."""
    if not (trace.history and trace.history.has_lifetimes):
        return None
    lines, skew = [*trace.lines], trace.header.skew or 0
    order, state = {line.number: n for n, line in enumerate(lines)}, initial_state(trace.header)
    subject = violation.mismatch.subject if violation.mismatch else resource_of(rejected.event)
    for name, resource in sorted(state.resources.items()):
        if subject and subject not in {resource.group, *state.members(resource.group)}:
            continue
        roots = [entry.folded_root for entry in resource.checkpoints.values()]
        for old, new, sign in _overlaps(lines, name, roots):
            is_around = order[old.number] < order[rejected.number] <= order[sign.number]
            if is_around and (sign.at is None or new.at is None or sign.at - new.at > skew):
                old_node, new_node = (str(getattr(x.event, "node", "")) for x in (old, new))
                names = {"resource": resource.name, "old": old_node, "new": new_node}
                template = (
                    "{resource} ran on two nodes at once: it started on {new} at {start}, and was "
                    "still active on {old} at {sign}."
                )
                return Cause(template, {**names, "start": new, "sign": sign})
    return None


def _overlaps(
    lines: Sequence[TraceLine], name: Folded, roots: Sequence[tuple[Folded, ...]]
) -> Iterator[tuple[TraceLine, TraceLine, TraceLine]]:
    """Yield a resource's start on a node, its start on another, and the next line of the first."""
    running: dict[Folded, TraceLine] = {}
    for line in lines:
        event, node = line.event, fold(getattr(line.event, "node", None) or "")
        is_own = resource_of(event) == name
        is_write = isinstance(event, events.CryptGenKey) and () in roots  # a container has no root
        if isinstance(event, events.RegistryWrite):
            path = key_path(event.key, event.view)
            is_write = any(root and lies_under(root, path) for root in roots)
        is_stop = is_own and isinstance(event, events.Stopped)
        if (is_write or is_stop) and node in [*running][:-1]:
            yield running.pop(node), [*running.values()][-1], line
        if is_own and isinstance(event, events.Died | events.FailClusterResource):
            running.clear()
        elif (is_own and isinstance(event, events.RunEvent)) or isinstance(event, events.NodeCrash):
            running.pop(node, None)
        if is_own and isinstance(event, events.Started):
            running[node] = line
