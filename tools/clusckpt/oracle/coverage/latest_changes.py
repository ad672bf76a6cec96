"""Which rule last changed a place in one run, and when."""

from functools import cached_property
from operator import itemgetter
from typing import Final

from clusckpt.oracle.common.candidates import Provenance, can_affect
from clusckpt_model.names import Folded
from clusckpt_model.rules import Part
from clusckpt_model.rules.clause import Where
from clusckpt_spec.register import RuleID

_BY_VALUE: Final = {
    RuleID.CAPTURE_ONLINE,
    RuleID.KB_SAVE_AT_OFFLINE,
    RuleID.RESTORE_BEFORE_ONLINE,
    RuleID.DELETED_WITH_RESOURCE,
}
"""The rules that are not tested merely because they were the last to change a stored copy."""


class LatestChanges:
    """The changes of one run, sorted once for all the keys of an observation."""

    def __init__(self, provenance: Provenance) -> None:
        """Sort nothing until a place is asked for."""
        self._provenance = provenance
        self._newest_first: dict[tuple[Part, Folded], list[tuple[int, Where, RuleID]]] = {}

    @cached_property
    def copies(self) -> list[tuple[Folded, Where]]:
        """The resource and the checkpoint of each stored copy that has changed."""
        return [at[1:] for at in self._provenance.latest if at[0] is Part.COPY and at[2]]

    def last(self, part: Part, subject: Folded, where: Where) -> tuple[int, RuleID | None]:
        """Return when a place last changed, and by which rule, if it did."""
        if (part, subject) not in self._newest_first:
            changes = self._provenance.rules(part, subject)
            self._newest_first[part, subject] = sorted(changes, key=itemgetter(0, 2), reverse=True)
        for moment, changed, rule in self._newest_first[part, subject]:
            if can_affect(changed, where):
                return moment, rule
        return 0, None

    def stored_by(self, resource: Folded, checkpoint: Where) -> list[RuleID]:
        """Return the rule that a stored copy tests whatever its values are, if there is one."""
        _, rule = self.last(Part.COPY, resource, checkpoint)
        if rule is None or rule in _BY_VALUE:
            return []
        return [rule]
