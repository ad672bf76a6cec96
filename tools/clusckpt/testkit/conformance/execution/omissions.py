"""Notice an answer that leaves out a value which must be there.

The protocol lets an adapter omit what it cannot check, so that is never a violation. But an adapter
that omits what it does not find would hide every lost value, so the run cannot pass either.
"""

from collections import defaultdict
from collections.abc import Callable, Iterator
from typing import NamedTuple

from clusckpt.messages.text import quoted
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.programs.roots import root_paths
from clusckpt_model.names import Folded, FoldedPath, fold, lies_under
from clusckpt_model.registry import key_path, value_of
from clusckpt_spec.formats.events import Observe, RegSetValueEx
from clusckpt_spec.formats.trace import Observation, ObservedKey, ObservedTree, TraceLine
from clusckpt_spec.formats.values import WrittenValue

IsPossible = Callable[[Observation], bool]
"""Returns whether the rules allow a further observation of the present state."""


class Omission(NamedTuple):
    """The description of an omitted value, and a line that shows it as absent at that point."""

    message: str
    as_absent: TraceLine


class _Gap(NamedTuple):
    """A value that was shown earlier and is now left out, perhaps together with its key."""

    node: str
    key: str
    name: str
    has_key: bool


class OmissionCheck:
    """Follows the answers of one program. `found` describes the first value that must be there."""

    def __init__(self) -> None:
        """Start with nothing shown."""
        self.found: Omission | None = None
        self._names: dict[FoldedPath, dict[Folded, tuple[str, str]]] = defaultdict(dict)
        self._shown: set[WrittenValue] = set()

    def follow(self, line: TraceLine, program: Program, is_possible: IsPossible) -> None:
        """Check the observation of a line that the rules allow."""
        seen = line.observed
        if self.found or seen is None:
            return
        for copies in seen.stored.values():
            for copy in filter(None, copies.values()):
                self._learn(copy)
        for tree in seen.registry.values():
            self._learn(tree)
        gaps = [*self._gaps(*item, program) for item in seen.registry.items()]
        if gap := self._first_required(gaps, program, is_possible):
            message = (
                f"after {type(line.event).__name__}, the adapter left out the value "
                f"{quoted(gap.name)} of {quoted(gap.key)} on {gap.node}, which must be there and "
                "which it had shown before; send null for what is missing, or return whole trees"
            )
            as_absent = TraceLine(line.number + 1, Observe(), None, _as_absent([gap]))
            self.found = Omission(message, as_absent)

    def _learn(self, tree: ObservedTree) -> None:
        for key, values in tree.items():
            for name, value in (values or {}).items():
                if value is not None:
                    self._names[key_path(key)][fold(name)] = key, name
                    self._shown.add(value)

    def _gaps(self, node: str, tree: ObservedTree, program: Program) -> Iterator[_Gap]:
        answered = {key_path(key): values for key, values in tree.items()}
        roots = None
        for path, names in self._names.items():
            values = answered.get(path, {})
            if values is None:
                continue
            omitted = names.keys() - map(fold, values)
            if not omitted:
                continue
            if roots is None:
                roots = [root for root in root_paths(program) if answered.get(root) is not None]
            if any(lies_under(root, path) for root in roots):
                yield from (_Gap(node, *names[name], path in answered) for name in sorted(omitted))

    def _first_required(
        self, gaps: list[_Gap], program: Program, is_possible: IsPossible
    ) -> _Gap | None:
        """Search by bisection, because usually all the values can be absent together."""
        if not gaps or is_possible(_as_absent(gaps)):
            return None
        if half := len(gaps) // 2:
            first = self._first_required(gaps[:half], program, is_possible)
            return first or self._first_required(gaps[half:], program, is_possible)
        (gap,) = gaps
        for values in self._other_explanations(gap, program):
            if is_possible(Observation(registry={gap.node: {gap.key: values}})):
                return None
        return gap

    def _other_explanations(self, gap: _Gap, program: Program) -> Iterator[ObservedKey]:
        """The value may be absent from an omitted key, or have data that was never shown."""
        if not gap.has_key:
            yield {gap.name: None}
        shown = {value_of("", value) for value in self._shown}
        for path, name, value in dict.fromkeys(_written_values(program)):
            is_here = path == key_path(gap.key) and fold(name) == fold(gap.name)
            if is_here and value_of("", value) not in shown:
                yield {gap.name: value}


def _as_absent(gaps: list[_Gap]) -> Observation:
    registry: dict[str, ObservedTree] = {}
    for node, key, name, has_key in gaps:
        tree = registry.setdefault(node, {})
        values = tree.setdefault(key, {} if has_key else None)
        if values is not None:
            values[name] = None
    return Observation(registry=registry)


def _written_values(program: Program) -> Iterator[tuple[FoldedPath, str, WrittenValue]]:
    for tree in program.start.registry.values():
        for key, values in tree.items():
            yield from ((key_path(key), name, value) for name, value in values.items())
    platform = program.start.cluster.platform
    for event in program.events:
        if isinstance(event, RegSetValueEx):
            yield key_path(event.key, event.view, platform), event.name, event.value
