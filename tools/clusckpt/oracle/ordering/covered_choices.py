"""Which choices of a reading the guards cover, and when another choice can matter to a log.

The guards *cover* a choice if they allow every run that it allows. A log without a run is then a
violation. For example, they let any call fail, so they cover every choice that only refuses more.
They do not cover A32 `registry-removed`, but that matters only to a log that deletes a resource.

`decision.situations` answers another question: which choice could excuse a given violation.

A log to which such a choice matters is undecided. So is, under A42 `two-steps`, a trace whose next
line still shows the copies of a deleted resource. Under A3 `captured`, a log can be undecided if it
loses a write made between `Stopped` and a poll of `OfflinePending` or `Pending`.
"""

from collections.abc import Callable, Collection, Iterator, Mapping
from itertools import pairwise
from typing import Final, NamedTuple

from clusckpt.files.keys.hive_prefixes import HIVE
from clusckpt.oracle.common.calls import call_failed, checkpoint_events
from clusckpt_model.key_filters import effective_excludes, fold_paths
from clusckpt_model.logs.cluster import FAILED, PARTLY_ONLINE, Log
from clusckpt_model.logs.definition import shows_copy
from clusckpt_model.names import SEPARATOR, FoldedPath, fold, lies_under
from clusckpt_model.registry import key_path
from clusckpt_spec.ambiguities import AMBIGUITIES
from clusckpt_spec.ambiguities import AmbiguityID as A
from clusckpt_spec.api.control_codes import control_code
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import TraceLine


class Row(NamedTuple):
    """What the guards know about an ambiguity or a field of a product.

    Attributes:
        covered: the choices that the guards cover.
        matters: whether another choice can matter to a log.
        loose: the covered choices that they allow but do not require. The model can then reject
            the run that they find.
    """

    covered: Collection[object]
    matters: Callable[[Log], bool] = lambda _: True
    loose: Collection[object] = ()


def _has(log: Log, *kinds: type[events.Event]) -> bool:
    return any(isinstance(moment.line.event, kinds) for moment in log.other_lines)


def _codes(log: Log, *words: str) -> Iterator[tuple[TraceLine, str]]:
    """Yield each control code whose name has all of some words, with its input."""
    for moment in log.other_lines:
        event = moment.line.event
        if isinstance(event, events.ClusterResourceControl):
            name = control_code(event.code).name
            if all(word in name for word in words):
                yield moment.line, event.input or ""


def _changed_roots(log: Log) -> list[str]:
    return [text for verb in ("ADD", "DELETE") for _, text in _codes(log, verb, "REGISTRY")]


def _adds(log: Log) -> bool:
    return any(_codes(log, "ADD"))


def _may_fail_to_add(log: Log) -> bool:
    return any(line.returned not in {0, "ERROR_SUCCESS"} for line, _ in _codes(log, "ADD"))


def _has_leading_backslash(log: Log) -> bool:
    return any(text.startswith(SEPARATOR) for text in _changed_roots(log))


def _has_malformed_root(log: Log) -> bool:
    return any("" in text.split(SEPARATOR) or HIVE.match(text) for text in _changed_roots(log))


def _has_two_spellings(log: Log) -> bool:
    spellings = {checkpoint.given for checkpoint in log.checkpoints}
    spellings.update(text for _, text in _codes(log))
    spellings.update(getattr(m.line.event, "checkpoint", "") for m in log.other_lines)
    return len({*map(fold, spellings)}) < len(spellings)


def _has_other_view(log: Log) -> bool:
    roots = (*r.registry_checkpoints for r in log.header.cluster.resources)
    return any(_codes(log, "ADD", "BIT")) or any(root.view != "native" for root in roots)


def _changes_containers(log: Log) -> bool:
    return any(_codes(log, "ADD", "CRYPTO")) or any(_codes(log, "DELETE", "CRYPTO"))


def _states(line: TraceLine) -> set[str]:
    seen = line.observed
    return {*seen.states.values(), *seen.groups.values()} if seen else set()


def _may_have_failed(log: Log) -> bool:
    """Return whether a line states or shows a failure, or can lead to one."""
    if _has(log, events.FailClusterResource, events.Died, events.LoseStoredCopy):
        return True
    runs = []
    for moment in log.other_lines:
        line = moment.line
        is_refused = call_failed(line) and line.event.traits.starts != "none"
        if is_refused or _states(line) & {FAILED, PARTLY_ONLINE}:
            return True
        if isinstance(line.event, events.RunEvent):
            runs.append((fold(line.event.resource), isinstance(line.event, events.Started)))
    runs.sort(key=lambda run: run[0])
    has_death = any(first == second and second[1] for first, second in pairwise(runs))
    return has_death or any(isinstance(m.line.event, events.Hindrance) for m in log.other_lines)


def _has_log_entries(log: Log) -> bool:
    return any(checkpoint_events(moment.line.observed) for moment in log.moments)


def _deletes_resource(log: Log) -> bool:
    return _has(log, events.DeleteClusterResource)


def _removes(log: Log) -> bool:
    return any(_codes(log, "DELETE"))


def _restores_containers(log: Log) -> bool:
    has_containers = any(checkpoint.is_container for checkpoint in log.checkpoints)
    return has_containers and _has(log, events.RestoreClusterDatabase)


def _shows_copy_after_deletion(log: Log) -> bool:
    return _deletes_resource(log) and any(shows_copy(m.line) for m in log.other_lines)


def _keys(log: Log) -> set[FoldedPath]:
    """Return the keys that have data at the start, or that a line writes to."""
    keys = {key_path(key) for tree in log.header.registry.values() for key in tree}
    for moment in log.moments:
        if isinstance(event := moment.line.event, events.RegistryWrite):
            keys.add(key_path(event.key, event.view, log.start.platform))
    return keys


def _is_excluded(log: Log, key: FoldedPath) -> bool:
    given = fold_paths(log.reading.product.exclude_keys)
    excluded = {*given}
    for resource in log.resources.values() if given else ():  # It can take its parent with it.
        excluded |= effective_excludes([own.path for own in resource.checkpoints], given)
    return any(lies_under(top, key) for top in excluded)


def _is_ignored(log: Log, key: FoldedPath) -> bool:
    roots = fold_paths(log.reading.product.ignore_subkeys)
    return any(lies_under(root, key[:-1]) for root in roots)


def is_left_out(log: Log, key: FoldedPath) -> bool:
    """Return whether `exclude-keys` or `ignore-subkeys` may keep a key out of the stored copies."""
    return _is_excluded(log, key) or _is_ignored(log, key)


def _has_excluded_key(log: Log) -> bool:
    return any(_is_excluded(log, key) for key in _keys(log))


def _has_ignored_subkey(log: Log) -> bool:
    return any(_is_ignored(log, key) for key in _keys(log))


def _every_choice(*names: A) -> dict[A, Row]:
    return {name: Row([choice.name for choice in AMBIGUITIES[name].choices]) for name in names}


AMBIGUITY_ROWS: Final[Mapping[A, Row]] = {
    # The guards read these choices.
    A.A1: Row(("immediate", "eventual", "optional")),
    A.A2: Row(("not-saved", "saved")),
    A.A3: Row(("overwritten", "either", "captured"), loose=["captured"]),
    A.A24: Row(("not-recaptured", "either", "recaptured")),
    A.A25: Row(("fatal", "logged-and-survived"), loose=["fatal"]),
    A.A26: Row(("independent",), _has_log_entries),  # An entry excuses only its own root.
    A.A27: Row(("online-without-overwrite", "fatal"), loose=["fatal"]),
    A.A28: Row(("captured-over", "good-copy-kept")),
    A.A30: Row(("not-until-online", "at-move"), loose=["at-move"]),
    A.A31: Row(("at-online", "eager")),
    A.A39: Row(("not-monitored", "monitored")),
    A.A45: Row(("followed", "not-followed", "either")),
    A.A46: Row(("either", "resource-failed")),
    # These only refuse more calls, or accept one that the guards never refuse.
    A.A11: Row(("all-three-kinds", "plain-kind-only")),
    A.A14: Row(("same-as-plain", "refused")),
    A.A22: Row(("allowed-any-order", "refused")),
    A.A23: Row(("allowed", "refused")),
    A.A37: Row(("all-to-modify", "all-may-be-waived")),
    A.A38: Row(("may-refuse", "must-refuse")),
    A.A43: Row(("all-codes", "before-2008", "since-2008")),
    # The guards check no encoding, no error status and no file, and no run shows the last three.
    **_every_choice(A.A15, A.A16, A.A17, A.A18, A.A19, A.A35, A.A34, A.A40, A.A44),
    # The guards make one choice, whatever the reading says.
    A.A4: Row(("at-add",), _adds),
    A.A5: Row(("local-tree-captured",), _adds),
    A.A6: Row(("fails",), _adds),
    A.A7: Row(("fails",), _has_leading_backslash),
    A.A8: Row(("refused",), _has_malformed_root),
    A.A9: Row(("case-insensitive",), _has_two_spellings),
    A.A10: Row(("common-namespace",), _has_other_view),
    A.A12: Row(("union-of-kinds",), _has_other_view),
    A.A13: Row(("server-default-view",), _adds),
    A.A20: Row(("distinct",), _changes_containers),
    A.A21: Row(("refused",), _changes_containers),
    A.A29: Row(("like-offline",), _may_have_failed),
    A.A32: Row(("registry-untouched",), _deletes_resource),
    A.A33: Row(("dropped",), _removes),
    A.A36: Row(("both-kinds",), _restores_containers),
    A.A41: Row(("list-unchanged",), _may_fail_to_add),
    A.A42: Row(("one-step",), _shows_copy_after_deletion),
}

PRODUCT_ROWS: Final[Mapping[str, Row]] = {
    "restore_when": Row(("before-online", "continuous")),
    "restore_same_node": Row((True, False), loose=[False]),
    "restore_force": Row((True, False)),
    "exclude_keys": Row([()], _has_excluded_key),
    "ignore_subkeys": Row([()], _has_ignored_subkey),
    "most_checkpoints": Row([None], lambda _: False),  # A limit only refuses more calls.
}


def _rows(log: Log) -> Iterator[tuple[str, object, Row]]:
    reading = log.reading
    for name, row in AMBIGUITY_ROWS.items():
        yield f"{name} {reading[name]}", reading[name], row
    for field, row in PRODUCT_ROWS.items():
        yield field.replace("_", "-"), getattr(reading.product, field), row


def uncovered_choices(log: Log) -> list[str]:
    """Return the choices that the guards do not cover and that can matter, as a file names them."""
    rows = _rows(log)
    return [name for name, choice, row in rows if choice not in row.covered and row.matters(log)]


def loose_choices(log: Log) -> list[str]:
    """Return the choices that the guards allow but do not require, as a file names them."""
    return [name for name, choice, row in _rows(log) if choice in row.loose]
