"""Put the cause of a violation into words, the same for every format.

The text has several lines: what was seen, each possible cause with its rules, and what to record.
It is the `cause` of a JSON report, from which the other formats are rendered.
"""

from collections.abc import Callable, Collection, Iterator
from enum import Enum, auto
from typing import Final, NamedTuple

from clusckpt.messages.text import escaped
from clusckpt.oracle import Violation
from clusckpt.oracle.common import source_of
from clusckpt.oracle.verdict import Decisive
from clusckpt.reporting.abbreviation import without_middle
from clusckpt_spec.formats.trace import TraceLine
from clusckpt_spec.register import Rule, RuleID, rule

_NAME_WIDTH: Final = 100
"""The most characters of a name in a sentence."""

_LEADING_RULES: Final = (
    RuleID.IN_BACKUP,
    RuleID.DELETED_WITH_RESOURCE,
    RuleID.DELETE_REGISTRY,
    RuleID.DELETE_CRYPTO,
    RuleID.INSTANCES,
    RuleID.LOCAL_REGISTRY,
)


class CanRecord(Enum):
    """What a user can add to a trace. A Python class has no method that shows more."""

    NOTHING = auto()
    STORED_COPIES = auto()
    ANYTHING = auto()

    @classmethod
    def of(cls, observes: Collection[str], *, is_adapter: bool) -> CanRecord:
        """Return what a generated test could observe in addition to some parts of the state."""
        return cls.STORED_COPIES if is_adapter and "stored" not in observes else cls.NOTHING

    def includes(self, decisive: Decisive) -> bool:
        """Return whether the user can follow a piece of advice."""
        return self is CanRecord.ANYTHING or (self is CanRecord.STORED_COPIES and decisive.is_copy)


def describe_cause(
    violation: Violation,
    name_line: Callable[[TraceLine], str],
    can_record: CanRecord = CanRecord.ANYTHING,
) -> str:
    """Return the text, or "" if no cause was sought. `name_line` refers to a line of the trace."""
    cause = violation.cause
    if cause is None:
        return ""
    words = {}
    for name, field in {**cause.further_fields, **cause.fields}.items():
        if isinstance(field, str):
            words[name] = without_middle(field, _NAME_WIDTH)
        else:
            words[name] = name_line(source_of(field))
    templates = [cause.template]
    for possible in cause.possible:
        rules = ", ".join(possible.rules) or "our convention, not a rule"
        templates.append(f"{possible.template} ({rules})")
    if len(cause.possible) > 1 and cause.decisive and can_record.includes(cause.decisive):
        templates.append(f"to tell them apart, record {cause.decisive.template}")
    # A line break in a name must not look like another cause.
    return "\n".join(escaped(template.format_map(words)) for template in templates)


class CauseText(NamedTuple):
    """The first sentence of a report, and the lines about its possible causes."""

    seen: str
    causes: tuple[str, ...]

    @classmethod
    def of(cls, text: str) -> CauseText:
        r"""Split the text that `describe_cause` returns.

        >>> CauseText.of("At line 2, N1 has no key.\nit was lost (CKPT-LOCAL-REGISTRY)").label
        'cause'
        """
        seen, *causes = text.split("\n")
        return cls(seen, tuple(causes))

    @property
    def label(self) -> str:
        """The heading of the causes."""
        return "cause" if len(self.causes) == 1 else "causes"

    def lines(self, indent: str) -> Iterator[str]:
        """Yield the causes, with their heading before the first."""
        for number, cause in enumerate(self.causes):
            label = self.label if number == 0 else ""
            yield f"{indent}{label:<9}{cause}"

    @property
    def leading_rule(self) -> Rule | None:
        """The rule of the first cause, if that is a backup, a deletion, an instance or a registry.

        Such a fault shows as a wrong capture or restore, so the verdict rarely names its rule.
        """
        listed = self.causes[0].rpartition(" (")[2] if self.causes else ""
        first = listed.removesuffix(")").partition(",")[0]
        return rule(first) if first in _LEADING_RULES else None

    def quoted_rules(self, rule_id: str) -> list[Rule]:
        """Return the rules to quote, given that of the verdict.

        That one is left out if no cause breaks it, because the search can end at such a rule.
        """
        quoted = [self.leading_rule] if self.leading_rule else []
        fits = not self.causes or any(rule_id in cause for cause in self.causes)
        if fits and rule(rule_id) not in quoted:
            quoted.append(rule(rule_id))
        return quoted
