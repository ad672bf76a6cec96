"""The rule register: every rule, its published sentence and its evidence.

The wording of a rule appears only here. Clauses, vectors, proofs and reports cite rules by ID and
look up the text. Start reading at `record`. Other packages may use the names in `__all__`.
"""

import difflib
from collections.abc import Mapping
from typing import Final

from clusckpt_spec.register.checkpointing_page import PAGE_RULES
from clusckpt_spec.register.context import CONTEXT_RULES
from clusckpt_spec.register.control_codes import CONTROL_CODE_RULES
from clusckpt_spec.register.kb174070 import KB174070_RULES
from clusckpt_spec.register.record import Grade, Origin, Rule, RuleID, WorkedExample

__all__ = [
    "RULES",
    "Grade",
    "Origin",
    "Rule",
    "RuleID",
    "UnknownRule",
    "WorkedExample",
    "rule",
]

RULES: Final[Mapping[RuleID, Rule]] = frozendict(
    {
        record.id: record
        for record in (*PAGE_RULES, *KB174070_RULES, *CONTROL_CODE_RULES, *CONTEXT_RULES)
    }
)
"""Every rule by its ID, in register order: page, KB174070, control codes, context."""

_PREFIX: Final = "CKPT-"
"""The prefix of every ID, which is ignored when looking for similar IDs."""

_MAX_QUOTED_LENGTH: Final = 60
"""The number of characters of an unknown ID to quote and compare, since it may be untrusted."""


class UnknownRule(LookupError):
    """Raised for an unknown rule ID.

    `identifier` is the requested ID in full, and `nearest` holds up to three similar IDs.
    """

    def __init__(self, identifier: str) -> None:
        """Store the requested ID and find similar ones."""
        super().__init__(identifier)
        self.identifier = identifier
        by_ending = {member.removeprefix(_PREFIX): member for member in RuleID}
        ending = identifier[:_MAX_QUOTED_LENGTH].upper().removeprefix(_PREFIX)
        self.nearest: tuple[RuleID, ...] = tuple(
            by_ending[name] for name in difflib.get_close_matches(ending, by_ending)
        )

    def __str__(self) -> str:
        """Return a message with the requested ID and suggestions."""
        shown = repr(self.identifier[:_MAX_QUOTED_LENGTH])
        if len(self.identifier) > _MAX_QUOTED_LENGTH:
            shown += "..."
        if self.nearest:
            return f"unknown rule ID {shown}; did you mean {' or '.join(self.nearest)}?"
        return f"unknown rule ID {shown}; expected an ID such as {RuleID.CAPTURE_ONLINE}"


def rule(identifier: RuleID | str) -> Rule:
    """Look up a rule by its ID, spelled exactly.

    Raises:
        UnknownRule: when no rule has that ID.

    Example:
        >>> rule("CKPT-IN-BACKUP").title
        'Checkpoints are in backups'

    """
    try:
        return RULES[RuleID(identifier)]
    except ValueError:
        raise UnknownRule(identifier) from None
