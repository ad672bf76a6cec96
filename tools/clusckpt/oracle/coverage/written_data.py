"""What a write stores, and whether some node has ever had the data that a violation shows."""

from clusckpt.oracle.blame.seen_trees import SeenTrees
from clusckpt.oracle.blame.slots import (
    EXISTS,
    Data,
    Slot,
    Slots,
    container_slots,
    data_at,
    node_slots,
    slots_of,
)
from clusckpt.oracle.verdict import Violation
from clusckpt_model.logs.cluster import Log, Write
from clusckpt_model.logs.statuses import ACCEPTED, status_of
from clusckpt_model.names import fold, lies_under
from clusckpt_model.registry import key_path
from clusckpt_model.rules import Part
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Header, Observation, TraceLine


def written_slot(header: Header, event: Write) -> tuple[Slot, Data]:
    """Return the key or value that a write changes, and its new data."""
    if isinstance(event, events.CryptGenKey):
        return container_slots(event.container, event.keys).popitem()
    path = key_path(event.key, event.view, header.cluster.platform)
    if isinstance(event, events.RegSetValueEx | events.RegDeleteValue):
        return slots_of(path, {event.name: getattr(event, "value", None)}).popitem()
    return slots_of(path, None if isinstance(event, events.RegDeleteTree) else {}).popitem()


def _wrong_data(line: TraceLine, violation: Violation) -> Slots:
    """Return what a line has read where it violates, or everywhere if no place is named."""
    seen = line.observed or Observation()
    wrong = violation.mismatch
    slots: Slots = {}
    if wrong is None:
        for node in (*seen.registry, *seen.containers):
            slots |= node_slots(seen, fold(node))
    elif wrong.part in {Part.REGISTRY, Part.CONTAINER}:
        slots = node_slots(seen, fold(wrong.place[1]))
        if wrong.seen:  # It also has the values that a whole key lacks.
            slots |= slots_of(key_path(wrong.place[-1]), wrong.seen)
    elif wrong.part is Part.COPY:
        _, resource, root = wrong.place
        for key, values in (seen.stored.get(resource, {}).get(root) or {root: None}).items():
            slots |= slots_of(key_path(key), values)
    return slots


def has_existed(log: Log, line: TraceLine, violation: Violation) -> bool:
    """Return whether some node has had each key or value read, or has lacked each missing one."""
    slots = _wrong_data(line, violation)
    trees = SeenTrees(log.start).nodes.values()
    unexplained = {
        (slot, data)
        for slot, data in slots.items()
        if all(data_at(tree, slot) != data for tree in trees)
    }
    for moment in log.moments:
        event = moment.line.event
        if unexplained and isinstance(event, Write) and status_of(moment.line) in ACCEPTED:
            (path, name), data = written_slot(log.header, event)
            unexplained.discard(((path, name), data))
            if data is not None:
                unexplained -= {((path[:end], None), EXISTS) for end in range(len(path) + 1)}
            elif name is None:
                unexplained -= {(slot, None) for slot in slots if lies_under(path, slot[0])}
    return not unexplained
