"""Turn log sightings into findings, each with an explanation, advice and a source.

An explanation gives a cause only if the published documents do. A successful save produces no
finding.
"""

from collections.abc import Iterable
from dataclasses import dataclass, replace
from datetime import datetime

from clusckpt.importers.facts import Sighting, SightingKind
from clusckpt.importers.logs.events import ROOT_DELETED
from clusckpt.messages.text import KEEP_KEY_ADVICE, cut, quoted
from clusckpt_model.steps.restore import CRYPTO_RESTORE_FAILED
from clusckpt_spec.register import RuleID

EVENTS_REFERENCE = "Microsoft's system-events reference"

"""Advice that stops scripts from recreating a checkpointed key."""


@dataclass(frozen=True, slots=True)
class Meaning:
    """The explanation of a sighting: what happened, what to do, and the published source.

    `rule` is the relevant rule of the specification, if there is one.
    """

    sentence: str
    advice: str
    source: str
    rule: RuleID | None = None


def meaning_of(sighting: Sighting) -> Meaning | None:
    r"""Return the explanation of a sighting, or None for a successful save.

    >>> kind = SightingKind.NOT_RESTORED
    >>> sighting = Sighting(kind, node="N1", resource="SQL", about="Software\\A")
    >>> print(meaning_of(sighting).sentence)
    The key "Software\A" of "SQL" could not be restored on N1; "SQL" may run with old settings.
    """
    match sighting.kind:
        case SightingKind.NOT_RESTORED if sighting.event == CRYPTO_RESTORE_FAILED:
            return _container_not_restored(sighting)
        case SightingKind.NOT_RESTORED:
            return _key_not_restored(sighting)
        case SightingKind.NOT_SAVED if sighting.status == ROOT_DELETED:
            return _root_deleted(sighting)
        case SightingKind.NOT_SAVED | SightingKind.NOT_WRITTEN:
            return _not_written(sighting)
        case SightingKind.NOT_FOUND:
            return _not_found(sighting)
        case SightingKind.SAVED:
            return None


def _key_not_restored(sighting: Sighting) -> Meaning:
    resource = quoted(sighting.resource) if sighting.resource else "the resource"
    key = f"The key {quoted(sighting.about)}" if sighting.about else "A registry checkpoint"
    return Meaning(
        f"{key} of {resource} could not be restored{_on_node(sighting)}; {resource} may run "
        "with old settings.",
        "On that node, find the process that holds a key in this tree open, and check that the "
        "Cluster service has write access to the tree. Then correct the settings while the "
        "resource is online: if it goes offline first, the old settings overwrite the good stored "
        "copy.",
        f"event 1024, {EVENTS_REFERENCE}; KB310327; KB316772; KB192493; KB174070",
        RuleID.RESTORE_BEFORE_ONLINE,
    )


def _container_not_restored(sighting: Sighting) -> Meaning:
    resource = quoted(sighting.resource) if sighting.resource else "the resource"
    container = (
        f"The key container {quoted(sighting.about)}" if sighting.about else "A key container"
    )
    return Meaning(
        f"{container} of {resource} could not be restored{_on_node(sighting)}; {resource} "
        "may be unable to decrypt its settings.",
        "On that node, check that the Cluster service has write access to the container. Check "
        "that its cryptographic provider uses the same key length on every node.",
        f"event 1121, {EVENTS_REFERENCE}; KB311799",
        RuleID.CRYPTO_CONTAINERS,
    )


def _root_deleted(sighting: Sighting) -> Meaning:
    key = f"The key {quoted(sighting.about)}" if sighting.about else "The root key of a checkpoint"
    return Meaning(
        f"{key} was deleted{_on_node(sighting)} while its resource was online, so it cannot be "
        "captured. According to the rules, the last good stored copy is kept and is restored when "
        "the resource next comes online.",
        "A recreated key is not captured. If the key was recreated, note its values. Then take "
        "the resource offline, bring it online, and set the values again. If the checkpoint is "
        f"not needed, remove it instead. {KEEP_KEY_ADVICE}",
        "KB897666; KB914148; knandu/control-plane-experiment, docs/day-05.6.md",
        RuleID.ROOT_DELETED,
    )


def _not_written(sighting: Sighting) -> Meaning:
    status = f" (status {sighting.status})" if sighting.status is not None else ""
    if sighting.about:
        sentence = (
            f"The key {quoted(sighting.about)} could not be saved{_on_node(sighting)}{status}"
        )
    else:
        sentence = (
            f"The Cluster service could not write one of its files{_on_node(sighting)}{status}"
        )
    return Meaning(
        f"{sentence}; unsaved settings are lost when their group moves.",
        "Check the free space and health of the quorum disk, and of the disk that holds the "
        "temporary files of the Cluster service.",
        f"event 1080, {EVENTS_REFERENCE}; KB251284",
    )


def _not_found(sighting: Sighting) -> Meaning:
    return Meaning(
        f"A SQL Server resource could not find its key {quoted(sighting.about)}. This can happen "
        "after a checkpoint with incorrect contents is restored.",
        "Take the resource offline, remove the checkpoint, correct the key, add the checkpoint "
        "again, and bring the resource online.",
        "mssqltips 3440; KB912397",
        RuleID.OFFLINE_OVERWRITTEN,
    )


def _on_node(sighting: Sighting) -> str:
    return f" on {cut(sighting.node)}" if sighting.node else ""


@dataclass(frozen=True, slots=True)
class LogFinding:
    """A problem in a log, with its number of occurrences and the `line` of the first one."""

    meaning: Meaning
    line: int | None
    times: int
    first: datetime | None
    last: datetime | None

    @property
    def when(self) -> str:
        """The number of occurrences and their time range, as text."""
        often = "once" if self.times == 1 else f"{self.times} times"
        if self.first is None or self.last is None:
            return often
        first, last = (
            f"{moment:%Y-%m-%d %H:%M:%S %Z}".strip() for moment in (self.first, self.last)
        )
        return f"{often}, at {first}" if first == last else f"{often}, from {first} to {last}"


def log_findings(sightings: Iterable[Sighting]) -> tuple[LogFinding, ...]:
    r"""Return one finding for each distinct explanation of the sightings.

    Args:
        sightings: the sightings of one log, in order.

    >>> from clusckpt.importers.facts import SightingKind
    >>> sighting = Sighting(SightingKind.NOT_SAVED, 9, times=20, about="Software\\A", status=1018)
    >>> (finding,) = log_findings([sighting])
    >>> print(finding.meaning.rule, "-", finding.when, "-", finding.meaning.source[:18])
    CKPT-ROOT-DELETED - 20 times - KB897666; KB914148
    """
    findings: dict[Meaning, LogFinding] = {}
    for sighting in sightings:
        meaning = meaning_of(sighting)
        if meaning is not None:
            fresh = LogFinding(meaning, sighting.line, sighting.times, sighting.at, sighting.last)
            known = findings.get(meaning)
            findings[meaning] = fresh if known is None else _merge(known, fresh)
    return tuple(findings.values())


def _merge(known: LogFinding, more: LogFinding) -> LogFinding:
    """Merge two equal findings. Drop the time range if any time is unknown or not comparable."""
    moments = known.first, known.last, more.first, more.last
    timestamps = [moment for moment in moments if moment is not None]
    times = known.times + more.times
    if len(timestamps) < len(moments) or len({moment.tzinfo is None for moment in timestamps}) > 1:
        return replace(known, times=times, first=None, last=None)
    return replace(known, times=times, first=min(timestamps), last=max(timestamps))
