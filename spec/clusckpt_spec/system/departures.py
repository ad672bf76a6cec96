"""Why a reading does not satisfy one of the seven rules as it is published."""

from collections.abc import Mapping
from typing import Final

from clusckpt_spec.readings import Reading
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.actions.restore import restores
from clusckpt_spec.system.rule_theorems import PublishedRule

COUNTEREXAMPLES: Final[Mapping[str, str]] = {
    "delayed capture": "A key of an online resource is written, and the copy is still the old one.",
    "failed restore": (
        "A key is edited offline and held open. Its restore fails, and the resource comes online "
        "with the edit."
    ),
    "change while pending": (
        "A key is written after its restore, and the resource then comes online with that change."
    ),
    "no restore at online": "A key is edited offline, and the resource comes online with the edit.",
    "restore not captured": (
        "A second instance comes online on the node, and the first one's copy still has its own "
        "data."
    ),
}
"""For each cause, the run that `clusckpt prove` executes, in words."""


def departure(rule: PublishedRule, reading: Reading) -> str:
    """Return the cause for which a reading does not satisfy a rule."""
    if rule.id is RuleID.CAPTURE_ONLINE:
        return "delayed capture"
    if rule.id is RuleID.INSTANCES:
        return "restore not captured"
    if not restores(reading):
        return "no restore at online"
    return "change while pending" if reading.failed_restore_is_fatal else "failed restore"
