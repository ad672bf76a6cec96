"""Name the key and the values of a read that the guards refute, without a replay on the model."""

from collections.abc import Iterator, Sequence
from typing import cast

from clusckpt.oracle.ordering.linearizability import Stuck
from clusckpt_model.logs.actions import Guard, NoneOf, Test, Var, all_hold
from clusckpt_model.logs.cluster import Item, Log, container_path
from clusckpt_model.names import Folded, FoldedPath, fold, join_path
from clusckpt_model.registry import Value, key_path
from clusckpt_model.registry.serialization import describe_value
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Observation, TraceLine


def wrong_data(log: Log, stuck: Stuck, line: TraceLine) -> tuple[str, str] | None:
    """Return what a line has found in one key, and what the nearest run has there."""
    # The proof of the violation uses some of the tests, which fail in every run.
    test = min(_failed_tests(stuck), key=lambda own: own.var not in stuck.observed, default=None)
    if test is None:
        return None
    (wanted, *_) = cast("Sequence[object]", test.values)
    found = wanted if test.expected else not wanted
    present = test.var.value(stuck.taken.before)
    if copy := next((own for own in log.checkpoints if own.has_copy == test.var), None):
        place = f"stored copy of {_spelled(log, line, copy.path, None)[0]} of {copy.resource.name}"
        got, allowed = ("a copy" if own else "no copy" for own in (found, present))
    elif isinstance(test.var.name, tuple):
        path, name = cast("Item", test.var.name)
        key, spelled = _spelled(log, line, path, name)
        nodes = (
            own for node, own in log.start.nodes.items() if log.item(node, path, name) == test.var
        )
        place = next((f"{key} on {own.name}" for own in nodes), f"{key} in a stored copy")
        got, allowed = (_data_text(spelled, own) for own in (found, present))
    else:
        return None
    return f"{place}: {got}", f"{place}: {allowed}, in the run that comes nearest"


def _failed_tests(stuck: Stuck) -> Iterator[Test]:
    condition = stuck.condition
    state = stuck.taken.before
    if isinstance(condition, NoneOf):  # The read leaves something out.
        extra = filter(condition.is_forbidden, state.get(condition.table, {}))
        yield from (Var(condition.table, item).is_(None) for item in sorted(extra, key=str))
    elif isinstance(condition, Guard):
        tests = (*option for option in condition.options)
        yield from (test for test in tests if not all_hold([test], state))


def _spelled(
    log: Log, line: TraceLine, path: FoldedPath, name: Folded | None
) -> tuple[str, str | None]:
    """Return a key and the name of a value, as this line or else another one spells them."""
    if path == container_path(path[-1]):
        return f"container {path[-1]}", "its key pair"
    lines = line, *(moment.line for moment in log.moments)
    known = [entry for own in lines for entry in _names_in(own) if key_path(entry[0]) == path]
    names = (own for _, own in known if own is not None and fold(own) == name)
    return known[0][0] if known else join_path(path), next(names, name)


def _names_in(line: TraceLine) -> Iterator[tuple[str, str | None]]:
    """Yield each key of a line, alone and with the name of each value."""
    seen = line.observed or Observation()
    copies = (*own.values() for own in seen.stored.values())
    for tree in *seen.registry.values(), *filter(None, copies):
        for key, values in tree.items():
            yield from ((key, name) for name in (None, *(values or ())))
    if isinstance(line.event, events.RegistryWrite):
        yield line.event.key, getattr(line.event, "name", None)


def _data_text(name: str | None, data: object) -> str:
    """Describe a variable of the guards. That of a key is True or None."""
    if name is None:
        return "the key exists" if data else "no such key"
    name = name or "(default)"
    if isinstance(data, bool | None):
        return f"{name} {'exists' if data else 'is missing'}"
    return f"{name} = {describe_value(Value('', *data)) if isinstance(data, tuple) else data}"
