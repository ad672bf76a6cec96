"""Describe a counterexample on one screen: the setup, the steps and the violation."""

from collections.abc import Iterator, Sequence
from itertools import islice
from typing import Final, NamedTuple

from msgspec.structs import asdict, astuple, replace

from clusckpt.messages.secondary_output import secondary_output
from clusckpt.messages.text import counted, escaped
from clusckpt.oracle import Violation
from clusckpt.oracle.minimization import MAX_WRONG_VALUES, Focus
from clusckpt.reporting.abbreviation import (
    around_difference,
    counted_runs,
    first_items,
    without_middle,
    wrapped_items,
)
from clusckpt.reporting.causes import CanRecord, CauseText, describe_cause
from clusckpt.reporting.console import PLAIN_WIDTH, wrapped
from clusckpt.reporting.descriptions import (
    describe_event,
    describe_results,
    describe_status,
    with_time,
)
from clusckpt_model.names import fold
from clusckpt_model.registry import describe_value
from clusckpt_model.registry.serialization import describe_name
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import Cluster, Resource
from clusckpt_spec.formats.events import Observe
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Trace, TraceLine
from clusckpt_spec.formats.values import WrittenTree
from clusckpt_spec.register import rule

MAX_LINES: Final = 38
MAX_WIDTH: Final = 200
"""The size of a counterexample, in lines and characters."""

_MAX_SETUP_LINES: Final = 8
_MAX_ALLOWED: Final = 4
_INDENT: Final = "   "
_SETUP_WIDTH: Final = MAX_WIDTH - len(_INDENT)
_RESULT_WIDTH: Final = MAX_WIDTH - len("   allowed  ")
_NAME_FIELDS: Final = frozenset(
    ("node", "key", "name", "resource", "group", "container", "keys", "checkpoint", "path")
)


def counterexample_lines(
    trace: Trace, violation: Violation, can_record: CanRecord = CanRecord.NOTHING
) -> tuple[str, ...]:
    """Return the lines that describe the initial state, the numbered steps and the violation.

    If they do not all fit, only those that bear on the violation are kept, with their numbers.
    The caller should therefore point to the full trace. `trace` reaches at least to the violation.
    """
    reasons = tuple(_reason_lines(trace, violation, can_record))
    with secondary_output("describe the steps of the counterexample", requested=False) as attempt:
        lines = _complete(trace, violation, reasons) or _condensed(trace, violation, reasons)
    if attempt.failed:
        return (f"error: {attempt.error}", *_result_lines(violation, condensed=True), *reasons)
    return lines


def cause_in_steps(
    trace: Trace, violation: Violation, can_record: CanRecord = CanRecord.NOTHING
) -> str:
    """Return what was seen and its possible causes, with the numbers of a counterexample."""
    steps = {line.number: step for step, line in enumerate(trace.lines, 1)}

    def name_line(line: TraceLine) -> str:
        step = steps.get(line.number)
        # Unless the user records the trace, an observation is no step that the test has made.
        is_own_read = (
            isinstance(line.event, events.Observe) and can_record is not CanRecord.ANYTHING
        )
        if is_own_read and step and step > 1:
            return f"the read after step {step - 1}"
        return with_time(f"step {step or '?'}", line)

    return describe_cause(violation, name_line, can_record) or escaped(violation.comparison)


def first_sentence(trace: Trace, violation: Violation, can_record: CanRecord) -> str:
    """Return the sentence that says what was seen."""
    return CauseText.of(cause_in_steps(trace, violation, can_record)).seen


def failure_message(
    trace: Trace, violation: Violation, can_record: CanRecord, condition: str = ""
) -> str:
    """Return the message of a failed test: what is wrong, the rule, and the counterexample."""
    lines = (
        first_sentence(trace, violation, can_record),
        f"{violation.rule} is violated{condition}:",
        *counterexample_lines(trace, violation, can_record),
    )
    return "\n".join(fitted(lines, PLAIN_WIDTH - len("E   ")))  # pytest adds that prefix


def fitted(lines: Sequence[str], width: int) -> Sequence[str]:
    """Wrap a counterexample, unless that makes it too long: one line per step is then clearer."""
    narrow = [*wrapped(lines, width)]
    return narrow if len(narrow) <= MAX_LINES else [*map(escaped, lines)]


def program_lines(start: ResetParams, calls: Sequence[events.AnyEvent]) -> list[str]:
    """Describe an initial state and numbered calls. Of many calls, only the last are shown."""
    setup = [_INDENT + line for line in describe_setup(start)]
    lines = tuple(TraceLine(number, call) for number, call in enumerate(calls, 2))
    shown = range(len(calls))[_MAX_SETUP_LINES - MAX_LINES :]
    more = [f"{_INDENT}(not shown: the rest of the setup)"] if len(setup) > _MAX_SETUP_LINES else []
    trace = Trace(Header(TRACE_FORMAT, start.cluster), lines)
    return [*setup[:_MAX_SETUP_LINES], *more, *_step_lines(trace, shown)]


def _complete(trace: Trace, violation: Violation, reasons: Sequence[str]) -> tuple[str, ...]:
    """Return every line, or none if there are too many."""
    shown = [
        index for index in range(len(trace.lines)) if not _is_read_between_writes(trace, index)
    ]
    calls = (trace.lines[index] for index in shown)
    rows = [(type(line.event), line.returned, *astuple(line.event)) for line in calls]
    if len(runs := [*islice(counted_runs(rows), MAX_LINES + 1)]) > MAX_LINES:
        return ()
    lines = (
        *(_INDENT + line for line in describe_setup(_start(trace))),
        *(_run_line(trace, shown[run.start : run.stop]) for run in runs),
        *_result_lines(violation, condensed=False),
        *reasons,
    )
    return lines if len(lines) <= MAX_LINES else ()


def _is_read_between_writes(trace: Trace, index: int) -> bool:
    """`watch` makes such reads, which would split a run of writes."""
    if not (0 < index < len(trace.lines) - 1 and isinstance(trace.lines[index].event, Observe)):
        return False
    return all(trace.lines[other].event.traits.is_write for other in (index - 1, index + 1))


def _run_line(trace: Trace, run: Sequence[int]) -> str:
    """Describe a call, or a run of calls by its first one and the words that change in its last."""
    first, last = _step_lines(trace, (run[0], run[-1]))
    if len(run) == 1:
        return first
    (_, *old) = first.split()
    (_, *new) = last.split()
    changed = [index for index, word in enumerate(new) if old[index : index + 1] != [word]] or [0]
    text = first.partition(". ")[2]
    end = " ".join(new[changed[0] : changed[-1] + 1])
    return without_middle(f"{run[0] + 1:2}-{run[-1] + 1}. {text}, and so on up to {end}", MAX_WIDTH)


def _condensed(trace: Trace, violation: Violation, reasons: Sequence[str]) -> tuple[str, ...]:
    focus = Focus(trace, violation)
    ending = (*_result_lines(violation, condensed=True), *reasons)
    sentences = list(_setup(_start(trace), focus))
    ranked = sorted(range(len(sentences)), key=lambda index: -sentences[index].rank)
    kept = sorted(index for index in ranked[:_MAX_SETUP_LINES] if sentences[index].rank)
    setup = [_INDENT + sentences[index].on_one_line() for index in kept]
    calls = len(trace.lines)
    room = MAX_LINES - len(setup) - len(ending) - 1
    steps = range(calls) if calls <= room else focus.steps(room)
    left_out = [
        *([f"{calls - len(steps)} of {calls} calls"] if len(steps) < calls else []),
        *(
            [counted(rest, "line") + " of the setup"]
            if (rest := len(sentences) - len(kept))
            else []
        ),
    ]
    note = [f"{_INDENT}(not shown: {' and '.join(left_out)})"] if left_out else []
    return (*setup, *_step_lines(trace, steps), *note, *ending)


def _start(trace: Trace) -> ResetParams:
    return ResetParams(trace.header.cluster, trace.header.registry, trace.header.containers)


class _Sentence(NamedTuple):
    """A sentence of the setup that ends in a list. A higher rank is more relevant, and 0 is not."""

    lead: str
    items: Sequence[str]
    rank: int = 0
    relevant: Sequence[str] = ()

    @property
    def start(self) -> str:
        return without_middle(self.lead, _SETUP_WIDTH * 3 // 4)

    def on_one_line(self) -> str:
        room = _SETUP_WIDTH - len(self.start) - 1
        return f"{self.start}{first_items(self.relevant or self.items, len(self.items), room)}."


def describe_setup(start: ResetParams) -> tuple[str, ...]:
    """Describe the initial nodes, groups, resources, checkpoints, registries and containers."""
    return tuple(
        line
        for sentence in _setup(start, None)
        for line in wrapped_items(sentence.start, sentence.items, _SETUP_WIDTH)
    )


_RELATED, _SUBJECT, _ORIGIN, _ALWAYS = 1, 2, 3, 4
"""The ranks of sentences. `_ORIGIN` is for the initial values that are observed or expected."""


def _setup(start: ResetParams, focus: Focus | None) -> Iterator[_Sentence]:
    cluster = start.cluster
    related = focus.related if focus else frozenset()
    *nodes, last = cluster.nodes
    yield _Sentence("Nodes ", (*nodes, f"{last}; every resource is offline"), _ALWAYS)
    owners = {fold(group.name): group.owner or cluster.nodes[0] for group in cluster.groups}
    for resource in cluster.resources:
        yield _resource_sentence(resource, owners[fold(resource.group)], focus)
    for group in cluster.groups:
        if group.preferred_owners:
            rank = _RELATED if ("group", fold(group.name)) in related else 0
            yield _Sentence(f"Group {group.name} prefers ", group.preferred_owners, rank)
    for node, tree in start.registry.items():
        if tree:
            yield _registry_sentence(node, tree, focus)
    has_containers = focus is not None and any(kind == "container" for kind, _ in focus.subjects)
    for node, contents in start.containers.items():
        if contents:
            yield _Sentence(
                f"Key containers on {node}: ", [*contents], _RELATED if has_containers else 0
            )


def _registry_sentence(node: str, tree: WrittenTree, focus: Focus | None) -> _Sentence:
    """List a node's values and then its empty keys, ranked by how much the violation needs each."""
    entries = [(key, name, value) for key in tree for name, value in tree[key].items()]
    items = [
        f"{key}\\{describe_name(name)} = {describe_value(value)}" for key, name, value in entries
    ]
    ranks = [focus.initial_rank(*entry) if focus else 0 for entry in entries]
    for key in (key for key in tree if not tree[key]):
        items.append(key)
        ranks.append(focus.initial_rank(key, "", None) if focus else 0)
    by_rank = sorted(zip(ranks, items, strict=True), key=lambda pair: -pair[0])
    needed = [item for rank, item in by_rank if rank]
    return _Sentence(f"On {node}: ", items, (0, _RELATED, _ORIGIN)[max(ranks)], needed)


def _resource_sentence(resource: Resource, owner: str, focus: Focus | None) -> _Sentence:
    details = f", depends on {', '.join(resource.dependencies)}" if resource.dependencies else ""
    if resource.possible_owners is not None:
        details += f", possible owners {', '.join(resource.possible_owners)}"
    roots = {root.key + _view_suffix(root.view): root for root in resource.registry_checkpoints}
    items = [*roots] or ["no registry checkpoints"]
    if resource.crypto_checkpoints:
        first, *others = resource.crypto_checkpoints
        items[-1:] = (f"{items[-1]}; crypto checkpoints {first}", *others)
    lead = f"{resource.name} in group {resource.group} on {owner}{details}: "
    if focus is None:
        return _Sentence(lead, items)
    covering = [text for text, root in roots.items() if focus.overlaps(root.key, root.view)]
    entity = "resource", fold(resource.name)
    is_related = entity in focus.related or not focus.subjects
    rank = _SUBJECT if covering or entity in focus.subjects else (_RELATED if is_related else 0)
    return _Sentence(lead, items, rank, covering)


def _step_lines(trace: Trace, indexes: Sequence[int]) -> Iterator[str]:
    digits = max(2, len(str(len(trace.lines))))
    for index in indexes:
        text = _step_text(trace.header.cluster, trace.lines[index], MAX_WIDTH - digits - len(". "))
        yield f"{index + 1:{digits}}. {text}"


def _step_text(cluster: Cluster, line: TraceLine, width: int) -> str:
    """Describe a call. Its names are shortened first, so that its data and status stay visible."""
    event = line.event
    view = _view_suffix(getattr(event, "view", "native"))
    suffix = view + _status_suffix(line) + _dependency_suffix(cluster, event)
    names = {field: text for field, text in asdict(event).items() if field in _NAME_FIELDS and text}
    for limit in (width, 80, 48, 24):
        shorter = {field: without_middle(text, limit) for field, text in names.items()}
        if len(text := escaped(describe_event(replace(event, **shorter)) + suffix)) <= width:
            break
    return without_middle(text, width)


def _result_lines(violation: Violation, *, condensed: bool) -> tuple[str, ...]:
    """List the observed and the allowed results. Of a long one, keep the part that differs."""
    mismatch = violation.mismatch
    what = f"{mismatch.what}: " if mismatch else ""
    got, *allowed = (text.removeprefix(what) for text in (violation.got, *violation.allowed))
    longest = max(len(escaped(text)) for text in (got, *allowed))
    if mismatch and (condensed or len(escaped(what)) + longest > _RESULT_WIDTH):
        got, *allowed = _first_values([got, *allowed], [*(mismatch.seen or ())])
        longest = max(len(escaped(text)) for text in (got, *allowed))
    what = without_middle(what, max(_RESULT_WIDTH - longest, _RESULT_WIDTH * 2 // 5))
    width = _RESULT_WIDTH - len(what)
    shown = [*dict.fromkeys(what + around_difference(text, got, width) for text in allowed)]
    if condensed and len(shown) > _MAX_ALLOWED + 1:
        shown[_MAX_ALLOWED:] = ["other results"]
    got = what + around_difference(got, allowed[0] if allowed else "", width)
    return tuple(describe_results(got, shown))


def _reason_lines(trace: Trace, violation: Violation, can_record: CanRecord) -> Iterator[str]:
    """Name the possible causes, or else the rule. Quote that of a faulty call, if it fits."""
    cause = CauseText.of(cause_in_steps(trace, violation, can_record))
    if cause.causes:
        yield from (without_middle(line, MAX_WIDTH) for line in cause.lines(_INDENT))
        if quoted := cause.leading_rule:
            because = f"   because  {quoted.title}"
            with_text = f"{because}: {quoted.citation}"
            yield with_text if len(with_text) <= MAX_WIDTH else because
        yield f"   sources  clusckpt rules {quoted.id if quoted else violation.rule}"
        return
    broken = rule(violation.rule)
    yield f"   because  {broken.id} {broken.title}"
    if other := violation.or_else:
        yield f"   or rule  {other.rule} {rule(other.rule).title}"
    yield f"   sources  clusckpt rules {broken.id}"


def _first_values(results: list[str], names: Sequence[str]) -> list[str]:
    """Cut what was observed and what is allowed in a key to the values that are traced to writes.

    The results stay whole if that would hide their difference.
    """
    if len(names) <= MAX_WRONG_VALUES:
        return results
    separator = f", {describe_name(names[MAX_WRONG_VALUES])} = "
    more = f" and {len(names) - MAX_WRONG_VALUES} more"
    parts = [text.partition(separator) for text in results]
    got, *allowed = (start + (more if found else "") for start, found, _ in parts)
    return results if got in allowed else [got, *allowed]


def _view_suffix(view: str) -> str:
    return "" if view == "native" else f" [{view}-bit view]"


def _dependency_suffix(cluster: Cluster, event: events.AnyEvent) -> str:
    """Name the dependencies through which a call starts or stops another resource."""
    starts = isinstance(event, events.OnlineClusterResource)
    stops = isinstance(event, events.OfflineClusterResource | events.FailClusterResource)
    return "".join(
        f"; {resource.name} depends on {provider}"
        for resource in cluster.resources
        for provider in resource.dependencies
        if (starts or stops)
        and getattr(event, "resource", None) == (resource.name if starts else provider)
    )


def _status_suffix(line: TraceLine) -> str:
    return "" if line.returned is None else f" → {describe_status(line)}"
