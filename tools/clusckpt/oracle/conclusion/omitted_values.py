"""The row for a read that says nothing of a value which had to survive."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import replace
from functools import partial

from msgspec import structs

from clusckpt.messages.text import counted, quoted
from clusckpt.oracle.common.reasons import Reason, ReasonCode, Remedy, Spelling
from clusckpt.oracle.conclusion.case import TraceCase
from clusckpt.oracle.conclusion.values import Omission
from clusckpt.oracle.decision import BudgetedLines, decide
from clusckpt.oracle.preparation import without_refused_writes
from clusckpt_model.names import SEPARATOR, fold, parse_path
from clusckpt_model.registry import canonical, key_path
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Header, TraceLine


def omitted_value(case: TraceCase) -> Reason | None:
    """Apply if every read leaves out a value which had to survive.

    The oracle decides whether it had to: the trace is checked again as if each omitted value had
    been read as it was before its writes, or else without its key. If that passes too, the
    omissions hide nothing.
    """
    if not (case.writes and case.writes.omissions):
        return None
    header = case.decision.deciding.trace.header
    policy = replace(case.policy, reported=(), tries_open_choices=False)
    omissions = [*case.writes.omissions.values()]
    for has_keys in (False, True):
        lost = _with_losses(header, case.lines, omissions, has_keys=has_keys)
        checked = BudgetedLines(without_refused_writes(header, lost), policy.budget)
        other = decide(header, checked, replace(policy, is_probe=True))
        if other.assumptions or other.errors:  # Without the full search, it may assume too much.
            other = decide(header, checked, policy)
        if other.passing.ordinary.passed and not other.passing.unusual:
            return None
    found = other.deciding
    wrong = (found.unusual.report if found.unusual else found.ordinary).violation
    decisive = (left for left in omissions if wrong and left.read.number == wrong.line)
    first = next(decisive, omissions[0])
    name = getattr(first.write.event, "name", "")
    key = getattr(first.write.event, "key", "")
    is_key = isinstance(first.write.event, events.RegCreateKeyEx)
    what = f"the key {quoted(key)}" if is_key else f"{quoted(name)} in {quoted(key)}"
    more = f", and {counted(len(omissions) - 1, 'other value')}" if omissions[1:] else ""
    problem = (
        f"line {first.read.number} leaves out {what}, which line "
        f"{first.write.number} wrote before a start{more}"
    )
    return Reason(ReasonCode.OMITTED_VALUE, problem, Remedy.spelled(partial(_remedy, first.read)))


def _remedy(read: TraceLine, spelling: Spelling) -> str:
    if read.observed and read.observed.whole_tree:
        return "to decide, list the checkpointed key in the read, as null if it does not exist"
    return (
        f"to decide, add {spelling.whole_tree} to the read if it lists all values and subkeys, and "
        f"otherwise {spelling.partial_read}"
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
    spellings = {
        node: {key_path(key): key for key in reversed(tree)} for node, tree in registry.items()
    }
    for write, _, node, old in omissions:
        event = write.event
        listed = next((name for name in registry if fold(name) == node), None)
        if listed is None or not isinstance(event, events.RegSetValueEx | events.RegCreateKeyEx):
            continue
        tree = registry[listed]
        names = canonical(parse_path(event.key), event.view, platform=header.cluster.platform)
        key = SEPARATOR.join(names)
        key = spellings[listed].setdefault(key_path(key), key)
        if isinstance(event, events.RegCreateKeyEx):
            tree.setdefault(key, None)
        elif not has_keys and tree.get(key) is None:
            tree[key] = None
        else:
            tree[key] = {**(tree.get(key) or {}), event.name: old}
    return structs.replace(line, observed=structs.replace(seen, registry=registry))
