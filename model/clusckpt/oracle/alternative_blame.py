"""Decide whether to blame the capture or the restore for a wrong registry tree.

Only the stored copy distinguishes the two, so both rules are reported if it was not observed. The
capture is reported first if the restore evidently worked: every value arrived with the right type,
and the node did not have those values before.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final

from clusckpt.core.names import fold, fold_path, lies_under, parse_path
from clusckpt.core.registry import RegistryKey, canonical, find, observed_matches, value_of
from clusckpt.core.rules import Part
from clusckpt.oracle.blame import Mismatch, rule_of_removal
from clusckpt.oracle.candidates import Candidate
from clusckpt_spec.formats.trace import Observation, ObservedKey
from clusckpt_spec.register import RuleID

_CAPTURE_RULES: Final = (RuleID.CAPTURE_ONLINE, RuleID.KB_SAVE_AT_OFFLINE, RuleID.KB_CAPTURE_AT_ADD)
_START_RULES: Final = (RuleID.ONLINE_STATES, RuleID.MOVE_GROUP, RuleID.FAILOVER)


@dataclass(frozen=True, slots=True)
class OtherRule:
    """A second rule that could be the violated one, and the observation that would decide."""

    rule: RuleID
    decisive: str

    def __str__(self) -> str:
        return f"{self.rule}; to distinguish the two, record {self.decisive}"


def capture_or_restore(
    before: Iterable[Candidate], after: Candidate, mismatch: Mismatch, seen: Observation
) -> tuple[RuleID, OtherRule | None]:
    """Return the rule to blame for a key that is wrong after a restore, and any alternative.

    Args:
        before: the states that were possible before the line.
        after: the state after the line that best matches the observation.
        mismatch: the mismatching key in a node's registry.
        seen: the line's whole observation.
    """
    is_start = after.outcome is not None and after.outcome.rule in _START_RULES
    if is_start and (removal := rule_of_removal(after.provenance, mismatch)):
        return removal, None
    _, node, key = mismatch.place
    path, values = canonical(parse_path(key)), seen.registry[node][key]
    shown = {(fold(name), fold(root)) for name, roots in seen.stored.items() for root in roots}
    unseen = [
        (f'the stored copy of {entry.given} of {resource.name} ("stored")', moment, rule)
        for name, resource in after.state.hosted_on(fold(node))
        for checkpoint, entry in resource.checkpoints.items()
        if entry.root and lies_under(entry.folded_root, fold_path(path))
        if (name, fold(entry.given)) not in shown
        for moment, where, rule in after.provenance.rules(Part.COPY, name)
        if where == checkpoint and rule in _CAPTURE_RULES
    ]
    if not unseen:
        return RuleID.RESTORE_BEFORE_ONLINE, None
    copy, _, last = max(unseen)
    # A save at offline only completes a missed capture, but an add makes its own copy.
    capture = last if last is RuleID.KB_CAPTURE_AT_ADD else RuleID.CAPTURE_ONLINE

    def key_in(candidate: Candidate) -> RegistryKey | None:
        return find(candidate.state.nodes[fold(node)].registry, path)

    if (
        after.touches(Part.REGISTRY, fold(node))
        and _has_same_value_types(key_in(after), values)
        and not any(observed_matches(key_in(candidate), values) for candidate in before)
    ):
        return capture, OtherRule(RuleID.RESTORE_BEFORE_ONLINE, copy)
    return RuleID.RESTORE_BEFORE_ONLINE, OtherRule(capture, copy)


def _has_same_value_types(key: RegistryKey | None, seen: ObservedKey) -> bool:
    """Return whether a key differs from the observation only in the data of its values."""
    if key is None or seen is None:
        return False
    types = {name: value.type for name, value in key.values.items()}
    return all(
        types.get(fold(name)) == (None if value is None else value_of(name, value).type)
        for name, value in seen.items()
    )
