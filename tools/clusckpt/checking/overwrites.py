"""Report where one instance's restore has overwritten another's data, which the rules allow."""

from collections.abc import Iterable, Iterator
from typing import Final

from msgspec.structs import replace

from clusckpt.files.messages import counted, escaped, format_value
from clusckpt.oracle.following import FollowerFactory, Position, ProductFollower, follow_watched
from clusckpt_model.initial import initial_state
from clusckpt_model.names import Folded, fold
from clusckpt_model.registry import RegistryKey
from clusckpt_model.registry.serialization import describe_name, written_tree
from clusckpt_model.rules import Rulebook
from clusckpt_model.rules.capture import local_copy
from clusckpt_model.rules.restore import touches
from clusckpt_model.state import Checkpoint, ClusterState, Copy
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats.events import ClusterResourceControl
from clusckpt_spec.formats.trace import Header, TraceLine

MAX_OVERWRITES: Final = 3

_REVIEW: Final = (
    "CKPT-INSTANCES allows such an overwrite; give each instance its own key. clusckpt review "
    "finds the collision in a design"
)


def overwrite_advice(
    header: Header, lines: Iterable[TraceLine], rules: Rulebook, create: FollowerFactory
) -> list[str]:
    """Describe the first overwrites in a run that explains a trace."""
    state = initial_state(header)
    follower = create(replace(header, missing=()), rules)
    if len(state.resources) <= 1 or not (
        follower.has_shared_data or any(isinstance(x.event, ClusterResourceControl) for x in lines)
    ):
        return []
    watcher = _OverwriteWatcher()
    follow_watched(follower, lines, [watcher])
    return [*watcher.found.values(), _REVIEW] if watcher.found else []


class _OverwriteWatcher:
    """Compares the data of each online resource before and after a line that is not a write."""

    def __init__(self) -> None:
        self.is_done = False
        self.found: dict[tuple[Folded, int], str] = {}
        self._before: ClusterState | None = None

    def before(self, position: Position) -> None:
        is_needed = position.follower.has_shared_data and not position.line.event.traits.is_write
        self._before = position.sample() if is_needed and position.may_restore else None

    def after(self, position: Position) -> None:
        if self._before is not None:
            self.found |= _overwrites(self._before, position.sample(), position.line.number)
        self.is_done = len(self.found) >= MAX_OVERWRITES

    def finish(self, _follower: ProductFollower, /) -> None:
        pass


def _overwrites(
    before: ClusterState, after: ClusterState, line: int
) -> Iterator[tuple[tuple[Folded, int], str]]:
    """Yield each loss by resource and line, because a line can have several steps."""
    for name in sorted({*before.resources} & {*after.resources}):
        resource, node = after.resources[name], after.owner_of(name)
        if before.owner_of(name) != node or not _is_online(name, before, after):
            continue
        for _, entry in sorted(resource.checkpoints.items()):
            starting = [
                other.name
                for key, other in after.hosted_on(node)
                if other.state in {ResourceState.ONLINE, ResourceState.ONLINE_PENDING}
                if not (_is_online(key, before) and before.owner_of(key) == node)
                if any(touches(theirs, entry) for theirs in other.checkpoints.values())
            ]
            old, new = (local_copy(state, node, entry) for state in (before, after))
            if starting and (lost := [*_lost(entry, old, new)]):
                more = f" and {counted(len(lost) - 1, 'other value')}" if lost[1:] else ""
                yield (
                    (name, line),
                    escaped(
                        f"{resource.name} lost {lost[0]}{more} on {after.nodes[node].name} at line "
                        f"{line}, when {starting[0]} started there and restored the same key"
                    ),
                )


def _is_online(name: Folded, *states: ClusterState) -> bool:
    resources = (state.resources.get(name) for state in states)
    return all(found and found.state is ResourceState.ONLINE for found in resources)


def _lost(entry: Checkpoint, old: Copy | None, new: Copy | None) -> Iterator[str]:
    if not isinstance(old, RegistryKey):
        yield from [f"the keys of {entry.given}"] if old not in {None, new} else ()
        return
    tree = written_tree(new, entry.root) if isinstance(new, RegistryKey) else {}
    kept = {(fold(key), fold(name), value) for key in tree for name, value in tree[key].items()}
    for key, values in sorted(written_tree(old, entry.root).items()):
        for name in sorted(values):
            if (fold(key), fold(name), values[name]) not in kept:
                yield f"{describe_name(name)} = {format_value(values[name])} in {key}"
