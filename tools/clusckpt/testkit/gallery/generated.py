"""Gallery cases generated from families of bugs, with one case for each parameter value.

The bug parameters are independent of the test generators. If the generators omit a kind of data,
the gallery shows it as undetected bugs.
"""

from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial
from typing import Final

from rpds import HashTrieMap

from clusckpt.testkit.gallery.case import GalleryCase
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.system import SystemUnderTest
from clusckpt_model.names import Folded
from clusckpt_model.registry import RegistryKey, Value
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES, Rulebook
from clusckpt_model.rules.capture import ignore_change
from clusckpt_model.state import Checkpoint, ClusterState
from clusckpt_model.steps import Outcome, step
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import Answer, ResetParams
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.gallery import Kind
from clusckpt_spec.formats.values import RegistryType
from clusckpt_spec.readings import WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID

OVER: Final = "model"

_R = RuleID
_RESTORES: Final = (_R.RESTORE_BEFORE_ONLINE, _R.TREE_REPLACED, _R.OFFLINE_OVERWRITTEN)
_CAPTURES: Final = (_R.CAPTURE_ONLINE, _R.KB_SAVE_AT_OFFLINE, _R.ROOT_DELETED)
_SHARED: Final = (
    *(_R.INSTANCES, _R.KB_CAPTURE_AT_ADD, _R.CAPTURE_ONLINE, _R.OFFLINE_OVERWRITTEN),
    *(_R.KB_SAVE_AT_OFFLINE, _R.DELETED_WITH_RESOURCE, _R.DELETE_REGISTRY),
)

Lossy = Callable[[Value], Value | None]
"""Maps a value to what a faulty restore writes, or to None if the value is lost."""


def _bug(
    name: str, description: str, rules: tuple[RuleID, ...], made: Callable[[], SystemUnderTest]
) -> GalleryCase:
    return GalleryCase(
        name, Kind.BUG, OVER, description, WINDOWS_OBSERVED, made, rules[0], also_broken=rules[1:]
    )


def _lossy_restore(name: str, what: Callable[[RegistryKey], RegistryKey]) -> GalleryCase:
    """Return a case whose restores apply a lossy function to the stored copy."""
    rules = replace(WINDOWS_OBSERVED_RULES, replacement=lambda _, copy: what(copy))
    return _bug(
        f"restore {name}", f"Restores each tree {name}.", _RESTORES, partial(ModelSystem, rules)
    )


def _each_value(lossy: Lossy) -> Callable[[RegistryKey], RegistryKey]:
    def made(key: RegistryKey) -> RegistryKey:
        kept = [(name, lossy(value)) for name, value in key.values.items()]
        values = HashTrieMap({name: value for name, value in kept if value is not None})
        below = {name: (given, made(subkey)) for name, (given, subkey) in key.subkeys.items()}
        return RegistryKey(values, HashTrieMap(below))

    return made


def _data_bugs() -> Iterator[GalleryCase]:
    """Yield bugs that drop one value type, or truncate data at a common size limit."""
    for kind in RegistryType:
        if kind not in (RegistryType.REG_FULL_RESOURCE_DESCRIPTOR, RegistryType.REG_LINK):
            lossy = partial(_without_type, kind)
            yield _lossy_restore(f"without {kind.name}", _each_value(lossy))
    for length in (0, 4, 255, 1024, 65_536):
        yield _lossy_restore(
            f"with at most {length} bytes of data", _each_value(partial(_cut, length))
        )


def _without_type(kind: RegistryType, value: Value) -> Value | None:
    return None if value.type == kind else value


def _cut(length: int, value: Value) -> Value:
    return Value(value.name, value.type, value.content[:length])


def _name_bugs() -> Iterator[GalleryCase]:
    """Yield bugs that drop the values or keys whose names contain a certain character."""
    for character in " .=\\;é日":
        yield _lossy_restore(
            f"without values that have {character!r} in their names",
            _each_value(partial(_without_character, character)),
        )
    for character in " .é日":
        yield _lossy_restore(
            f"without keys that have {character!r} in their names",
            partial(_without_keys, partial(_has, character)),
        )
    yield _lossy_restore(
        "without unnamed values", _each_value(lambda value: value if value.name else None)
    )


def _without_character(character: str, value: Value) -> Value | None:
    return None if character.casefold() in value.name.casefold() else value


def _has(character: str, name: str, _: RegistryKey) -> bool:
    return character in name


def _without_keys(is_lost: Callable[[str, RegistryKey], bool], key: RegistryKey) -> RegistryKey:
    kept = {
        name: (given, _without_keys(is_lost, below))
        for name, (given, below) in key.subkeys.items()
        if not is_lost(given, below)
    }
    return RegistryKey(key.values, HashTrieMap(kept))


def _shape_bugs() -> Iterator[GalleryCase]:
    """Yield bugs that limit the depth of a tree or the number of values, or drop empty keys."""
    for levels in (0, 1, 3, 8):
        yield _lossy_restore(f"at most {levels} levels down", partial(_cut_below, levels))
    for limit in (1, 8, 64, 255):
        yield _lossy_restore(
            f"with at most {limit} values in a key", partial(_with_few_values, limit)
        )
    yield _lossy_restore(
        "without empty keys",
        partial(_without_keys, lambda _, below: not below.values and not below.subkeys),
    )


def _cut_below(levels: int, key: RegistryKey) -> RegistryKey:
    if not levels:
        return RegistryKey(key.values, HashTrieMap())
    below = {
        name: (given, _cut_below(levels - 1, subkey))
        for name, (given, subkey) in key.subkeys.items()
    }
    return RegistryKey(key.values, HashTrieMap(below))


def _with_few_values(limit: int, key: RegistryKey) -> RegistryKey:
    values = HashTrieMap({name: key.values[name] for name in sorted(key.values)[:limit]})
    below = {
        name: (given, _with_few_values(limit, subkey))
        for name, (given, subkey) in key.subkeys.items()
    }
    return RegistryKey(values, HashTrieMap(below))


class _StopsCapturingAfter(ModelSystem):
    """A model that stops capturing changes after the first event of a given type."""

    def __init__(self, event: type[AnyEvent]) -> None:
        super().__init__(WINDOWS_OBSERVED_RULES)
        self._event = event

    def reset(self, start: ResetParams) -> None:
        self._rules = WINDOWS_OBSERVED_RULES
        super().reset(start)

    def call(self, event: AnyEvent) -> Answer:
        answer = super().call(event)
        if isinstance(event, self._event):
            self._rules = replace(WINDOWS_OBSERVED_RULES, capture=ignore_change)
        return answer


def _event_order_bugs() -> Iterator[GalleryCase]:
    """Yield bugs that stop capturing changes after a certain type of event."""
    for event in (
        events.OfflineClusterResource,
        events.MoveClusterGroup,
        events.FailClusterResource,
        events.NodeJoin,
        events.NodeCrash,
        events.RegDeleteValue,
        events.RegDeleteTree,
        events.ClusterResourceControl,
        events.BackupClusterDatabase,
    ):
        name = event.__name__
        yield _bug(
            f"notice no change after {name}",
            f"Changes are no longer captured after {name}.",
            _CAPTURES,
            partial(_StopsCapturingAfter, event),
        )


Identity = Callable[[Folded, Checkpoint], object]
"""Maps a resource and a checkpoint to the name under which a faulty product stores the copy."""


def _step_with_shared_copies(
    identity: Identity, state: ClusterState, event: AnyEvent, rules: Rulebook
) -> frozenset[Outcome]:
    """Apply an event so that all copies with the same storage name get the last stored contents."""
    return frozenset(
        replace(outcome, state=_with_one_copy(identity, state, outcome.state))
        for outcome in step(state, event, rules)
    )


def _with_one_copy(identity: Identity, before: ClusterState, after: ClusterState) -> ClusterState:
    listed = {
        (name, entry.name): identity(name, entry)
        for name, resource in after.resources.items()
        for entry in resource.checkpoints.values()
    }
    copies = after.copies
    for key, copy in after.copies.items():
        if key in listed and (key not in before.copies or before.copies[key] != copy):
            for other, known in listed.items():
                if known == listed[key] and other in copies:
                    copies = copies.insert(other, copy)
    return replace(after, copies=copies)


def _shared_copy_bugs() -> Iterator[GalleryCase]:
    """Yield bugs in which different checkpoints share one stored copy file."""
    identities: dict[str, Identity] = {
        "the key": lambda _, entry: entry.folded_root,
        "the last part of the key": lambda _, entry: entry.folded_root[-1:],
        "the first part of the key": lambda _, entry: entry.folded_root[:2],
        "the resource": lambda name, _: name,
    }
    for what, identity in identities.items():
        yield _bug(
            f"name copies after {what}",
            f"Two checkpoints share one stored copy if {what} is the same.",
            _SHARED,
            partial(
                ModelSystem,
                WINDOWS_OBSERVED_RULES,
                behaviour=partial(_step_with_shared_copies, identity),
            ),
        )


GENERATED_BUGS: Final = (
    *_data_bugs(),
    *_name_bugs(),
    *_shape_bugs(),
    *_event_order_bugs(),
    *_shared_copy_bugs(),
)
"""All generated cases."""
