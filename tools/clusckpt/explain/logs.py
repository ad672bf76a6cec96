"""Find the log entries that are evidence about one setting. Most are about something else."""

from collections.abc import Iterable, Iterator, Sequence

from clusckpt.design.plans import Placeholder, key_path
from clusckpt.explain.facts import Facts
from clusckpt.explain.topology import Topology, listed_as
from clusckpt.files.keys.key_checks import spelling_fault
from clusckpt.importers.facts import Facts as FileFacts
from clusckpt.importers.facts import Sighting, SightingKind
from clusckpt.importers.logs.collector import AmbiguouslyDated
from clusckpt.importers.logs.events import ROOT_DELETED
from clusckpt.importers.logs.findings import log_findings
from clusckpt_model.names import fold, lies_under
from clusckpt_model.steps.restore import CRYPTO_RESTORE_FAILED


def log_messages(files: Iterable[FileFacts]) -> tuple[str, ...]:
    """Return what logs and events report about checkpoints, each once, with advice."""
    found = (finding.meaning for file in files for finding in log_findings(file.sightings))
    return tuple(dict.fromkeys(f"{meaning.sentence} {meaning.advice}" for meaning in found))


def read_logs(
    entries: Sequence[Sighting], given: Facts, topology: Topology
) -> tuple[Facts, list[str]]:
    """Return the facts that logs confirm, and a sentence with the dates for each.

    Nothing gives the time of the incident, so the user can dismiss an old entry with an option.
    """
    failed = []
    deleted = []
    unsaved = []
    for entry in _unresolved(entries):
        concerns = _concerns(entry, topology)
        if entry.kind is SightingKind.NOT_RESTORED:
            if concerns:
                failed.append(entry)
        elif entry.status == ROOT_DELETED and concerns:
            deleted.append(entry)
        elif concerns is not False:
            unsaved.append(entry)
    notes = [f"A log shows a failed save ({_dates(unsaved)})."] if unsaved else []
    for found, stated, what, option in (
        (failed, given.restore_failed, "a failed restore of the key", "--restore-failed no"),
        (deleted, given.recreated, "that the key was deleted", "--recreated no"),
    ):
        if found:
            advice = f"If that was not during this incident, pass {option}."
            if stated is False:
                advice = f"Because of {option}, it counts as part of another incident."
            notes.append(f"A log shows {what} ({_dates(found)}). {advice}")
    restore_failed = bool(failed) and given.restore_failed is not False
    recreated = bool(deleted) and given.recreated is not False
    reports_loss = any(
        entry.kind is SightingKind.NOT_RESTORED or entry.status == ROOT_DELETED for entry in entries
    )
    facts = Facts(
        listed=restore_failed or recreated or None,
        restore_failed=restore_failed or None,
        recreated=recreated or None,
        save_failed=bool(unsaved) or None,
        lost=reports_loss or None,
    )
    return facts, notes


def is_below(entry: Sighting, topology: Topology) -> bool:
    """Return whether an entry shows a checkpoint below the setting's key."""
    names_root = entry.about and entry.kind is not SightingKind.NOT_FOUND
    if not names_root or spelling_fault(entry.about) or isinstance(topology.key, Placeholder):
        return False
    return lies_under(key_path(topology.key), key_path(entry.about)[:-1])


def _unresolved(entries: Sequence[Sighting]) -> Iterator[Sighting]:
    """Yield the failures, except a failed save that the same node has since made up for."""
    saved = {
        (entry.node, fold(entry.about)): entry.last.timestamp()
        for entry in entries
        if entry.kind is SightingKind.SAVED and entry.last and entry.last.tzinfo
    }
    for entry in entries:
        if entry.kind is SightingKind.NOT_SAVED and entry.status != ROOT_DELETED and entry.last:
            success = saved.get((entry.node, fold(entry.about)))
            if success and success > entry.last.timestamp():
                continue
        if entry.kind not in {SightingKind.SAVED, SightingKind.NOT_FOUND}:
            yield entry


def _concerns(entry: Sighting, topology: Topology) -> bool | None:
    """Return whether an entry is about the setting's checkpoint; None if nothing shows that."""
    if entry.event == CRYPTO_RESTORE_FAILED or (entry.about and spelling_fault(entry.about)):
        return False
    members = {fold(member.name) for member in topology.members}
    is_member = fold(entry.resource) in members
    if entry.about and not isinstance(topology.key, Placeholder):
        if is_below(entry, topology):
            return None  # The setting may be in a subkey of the given key.
        covers = listed_as(entry.about, topology.key) is not None
        return covers and (is_member or not entry.resource)
    roots = topology.roots_of_group()
    is_of_group = is_member or (entry.about and key_path(entry.about) in roots)
    # Of several checkpoints, any may be the one with the setting.
    is_only_checkpoint = len(roots) <= 1 and topology.listed is not False
    return True if is_only_checkpoint and is_of_group else None


def _dates(entries: Iterable[Sighting]) -> str:
    dates = []
    for entry in entries:
        times = [f"{time:%Y-%m-%d %H:%M:%S %Z}".strip() for time in (entry.at, entry.last) if time]
        dates += times or [entry.date if isinstance(entry, AmbiguouslyDated) else "without a date"]
    first, *others = dict.fromkeys(dates)
    between = [f"{len(others) - 1} more"] if len(others) > 1 else []
    return ", ".join((first, *between, *others[-1:]))
