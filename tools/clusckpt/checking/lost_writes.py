"""Report the writes that a failure has lost, which the rules allow within the capture delay."""

from collections.abc import Iterable

from clusckpt.checking.line_names import locate
from clusckpt.files.messages import counted, escaped
from clusckpt.files.trace_file import TraceFile
from clusckpt.oracle.blame import SeenTrees, data_at, node_slots, versions_after
from clusckpt_model.initial import initial_state
from clusckpt_model.names import fold, lies_under
from clusckpt_spec.formats.trace import Header, Observation, TraceLine


def loss_advice(trace: TraceFile, lines: Iterable[TraceLine]) -> list[str]:
    """Describe the first such loss in `lines`, a run that explains a trace."""
    if (loss := _first_loss(trace.header, lines)) is None:
        return []
    root, writes, line = loss
    first, seen = (locate(trace.path, trace.files, x.number) for x in (writes[0], line))
    text = (
        f"{root} lost {counted(len(writes), 'write')}, from {first} on, as {seen} shows; that is "
        "allowed, because its resource ended without an orderly stop before their capture was due"
    )
    return [escaped(text)]


def _first_loss(
    header: Header, lines: Iterable[TraceLine]
) -> tuple[str, list[TraceLine], TraceLine] | None:
    """Return the first root that lost writes, those writes, and the line that shows it."""
    trees = SeenTrees(initial_state(header))
    for line in lines:
        trees.apply(line)
        if line.observed:
            for node in map(fold, line.observed.registry):
                slots = node_slots(line.observed or Observation(), node)
                tree = trees.nodes[node]
                changed = next((s for s, data in slots.items() if data_at(tree, s) != data), None)
                if changed:
                    for history in trees.covering(changed[0]):
                        seen = {
                            s: data for s, data in slots.items() if lies_under(history.root, s[0])
                        }
                        later = versions_after(history.split()[0], seen)
                        writes = [v.line for v in later if v.kind == "write" and v.line]
                        ends = [v.kind for v in later if v.kind in {"stop", "start", "failure"}]
                        if writes and ends == ["failure"] and history.restored_on == node:
                            return history.entry.given, writes, line
        trees.accept(line)
    return None
