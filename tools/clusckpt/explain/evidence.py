"""Extract evidence about an incident from registry exports, logs and stored copies."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from itertools import combinations
from typing import Final

from clusckpt.design.plans import Placeholder, key_path
from clusckpt.design.review.inputs import ReviewInput
from clusckpt.explain.facts import Facts, Names
from clusckpt.explain.topology import Topology, locate
from clusckpt.files.errors import UnusableInput
from clusckpt.importers.facts import ExportedKey, Sighting, SightingKind
from clusckpt.importers.facts import Facts as FileFacts
from clusckpt.importers.hives.pending_restores import (
    Restore,
    change_rows,
    compare_trees,
    predict_restores,
)
from clusckpt.importers.hives.reg_writer import format_reg_file
from clusckpt.importers.logs.events import ROOT_DELETED
from clusckpt.importers.logs.findings import log_findings
from clusckpt_model.names import fold, fold_path, join_path, overlap, parse_path

MACHINE: Final = "HKEY_LOCAL_MACHINE"


@dataclass(frozen=True, slots=True)
class Comparison:
    """Every value that differs between two files; `titles` name the files."""

    titles: tuple[str, str]
    rows: tuple[tuple[str, str, str, str], ...]


def read_evidence(names: Names, given: ReviewInput) -> tuple[Facts, Topology]:
    """Return the facts that files confirm, and where the setting lives."""
    exported = {join_path(key.key) for key in _live_keys(given.facts) if key.key}
    compared = [
        found for found in predict_restores(given.facts).compared if found.resource and found.key
    ]
    hint = exported.pop() if len(exported) == 1 else ""
    # The key that the files are about helps to find the cause, but never appears in a repair.
    likely = names.key or (compared[0].key if len(compared) == 1 else hint)
    topology = locate(replace(names, key=likely), given.cluster)
    confirmed = locate(names, given.cluster)
    events = [
        sighting
        for file in given.facts
        for sighting in file.sightings
        if _concerns(sighting, names, topology)
    ]
    failed = any(event.kind is SightingKind.NOT_RESTORED for event in events)
    deleted = not failed and any(event.status == ROOT_DELETED for event in events)
    differs = any(
        overlap(key_path(found.key), key_path(topology.key)) and any(change_rows(found))
        for found in compared
    )
    facts = Facts(
        listed=True if failed or deleted or topology.listed else confirmed.listed,
        restore_failed=failed or None,
        recreated=deleted or None,
        lost=failed or deleted or None,
        shared=bool(topology.guests) or None,
        copy_differs=differs or None,
    )
    return facts, confirmed


def _concerns(event: Sighting, names: Names, topology: Topology) -> bool:
    """Return False for an event about another key, or about a resource of another group."""
    if event.about and names.key:
        keys = (topology.key, names.key, *(entry.key for _, entry in topology.holders))
        about = fold_path(tuple(event.about.split("\\")))
        if not any(overlap(about, key_path(key)) for key in keys):
            return False
    members = {fold(member.name) for member in topology.members}
    unnamed = not event.resource or isinstance(topology.service, Placeholder)
    return unnamed or fold(event.resource) in members


def log_messages(files: Iterable[FileFacts]) -> tuple[str, ...]:
    """Return what logs and events report about checkpoints, each once, with advice."""
    found = (finding.meaning for file in files for finding in log_findings(file.sightings))
    return tuple(dict.fromkeys(f"{meaning.sentence} {meaning.advice}" for meaning in found))


def _live_keys(files: Iterable[FileFacts]) -> Iterator[ExportedKey]:
    return (key for file in files for key in file.keys if key.key is not None)


def comparisons(files: Iterable[FileFacts]) -> tuple[Comparison, ...]:
    """Compare stored copies with what nodes have, and exports of one key with each other."""
    known = [_with_stored_copies(file) for file in files]
    found = [
        Comparison((f"in {restore.live}", "in the stored copy"), tuple(change_rows(restore)))
        for restore in predict_restores(known).compared
    ]
    for left, right in combinations(_live_keys(known), 2):
        if left.key and right.key and fold_path(left.key) == fold_path(right.key):
            apart = Restore("", join_path(left.key), "", compare_trees(left.tree, right.tree))
            found.append(
                Comparison((f"in {left.file}", f"in {right.file}"), tuple(change_rows(apart)))
            )
    return tuple(found)


def _with_stored_copies(file: FileFacts) -> FileFacts:
    """Treat a hive that is no cluster database as a stored copy, whatever its file is called."""
    keys = (replace(key, number=key.number or "0") if key.key is None else key for key in file.keys)
    return replace(file, keys=tuple(keys))


def stored_copy_as_reg(given: ReviewInput, topology: Topology) -> bytes:
    """Return the stored copy as a file for `reg import`.

    Raises:
        UnusableInput: the files have no stored copy, or several, or its key is unknown.
    """
    saved = [key for file in given.facts for key in file.keys if key.key is None]
    allowed = "one stored copy (a file such as 00000001.CPT)"
    if len(saved) != 1:
        came = f"{len(saved) or 'no'} stored copies"
        raise UnusableInput(given.files[0], None, came, allowed, "pass exactly one with --file")
    root = next(
        (found.key for found in predict_restores(given.facts).compared if found.key), topology.root
    )
    if isinstance(root, Placeholder):
        advice = "pass the key with --key, as Get-ClusterCheckpoint lists it"
        came = "a stored copy that does not name its key"
        raise UnusableInput(saved[0].file, None, came, allowed, advice)
    return format_reg_file(saved[0].tree, (MACHINE, *parse_path(root)))
