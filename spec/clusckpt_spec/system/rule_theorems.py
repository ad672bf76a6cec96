"""Which readings satisfy each of the seven rules, as theorems for the proof engine."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Final

from z3 import Not, Or

from clusckpt_spec.readings import Reading
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system import seven_rules
from clusckpt_spec.system.actions import ACTIONS
from clusckpt_spec.system.actions.database import backup
from clusckpt_spec.system.capture import captures_immediately, keeps_copies_current
from clusckpt_spec.system.clause import Action, Claim, StepTheorem, always, invariant
from clusckpt_spec.system.state import State
from clusckpt_spec.system.step_property import StepProperty
from clusckpt_spec.system.symbols import Symbols
from clusckpt_spec.system.terms import Term


@dataclass(frozen=True)
class PublishedRule:
    """A rule of the page, its formula, and the readings under which it holds as published.

    `weaker` names the claims that are proved in its place under the other readings.
    """

    id: RuleID
    formula: StepProperty
    holds_under: Callable[[Reading], bool] = always
    weaker: tuple[str, ...] = ()
    except_for: tuple[Action, ...] = ()

    def theorem(self) -> StepTheorem:
        """Return the formula as a claim about every action."""

        def clause(s: Symbols, t: Symbols, *variables: Term) -> Claim:
            return Claim({}, self.formula.function(s, t, *variables))

        clause.__doc__ = self.formula.purpose
        variables = tuple(self.formula.variables.items())
        name = self.formula.name
        return StepTheorem(name, (self.id,), variables, clause, self.except_for, self.holds_under)


PUBLISHED: Final = (
    PublishedRule(
        RuleID.CAPTURE_ONLINE,
        seven_rules.online_change_is_stored,
        captures_immediately,
        ("captured_while_online",),
    ),
    PublishedRule(
        RuleID.OFFLINE_OVERWRITTEN,
        seven_rules.offline_change_is_overwritten,
        keeps_copies_current,
        ("copies_rest_with_their_resource", "restore_brings_the_copy"),
    ),
    PublishedRule(
        RuleID.RESTORE_BEFORE_ONLINE,
        seven_rules.tree_is_restored_before_online,
        keeps_copies_current,
        ("restored_is_the_copy", "copies_rest_with_their_resource"),
    ),
    PublishedRule(RuleID.DELETED_WITH_RESOURCE, seven_rules.checkpoint_is_deleted_with_resource),
    PublishedRule(
        RuleID.IN_BACKUP,
        seven_rules.backup_includes_checkpoints,
        except_for=tuple(action for action in ACTIONS if action is not backup),
    ),
    PublishedRule(
        RuleID.INSTANCES,
        seven_rules.instances_overwrite_each_other,
        keeps_copies_current,
        ("restore_brings_the_copy", "tree_is_nobody_elses"),
    ),
    PublishedRule(RuleID.NOT_PASSED_TO_DLL, seven_rules.checkpoint_code_is_not_passed),
)
"""The seven rules, in the order of the page. The last is about the `calls` system."""

*CHECKPOINT_RULES, CALL_RULE = (rule.theorem() for rule in PUBLISHED)


@invariant(RuleID.RESTORE_BEFORE_ONLINE, when=keeps_copies_current, r="resource")
def only_nested_roots_disagree(s: State, r: Term) -> Claim:
    """The copies of a resource whose design has no nested roots never disagree."""
    disagreed = Or(s.inconsistent(r), s.backup_inconsistent(r))
    return Claim({}, Or(seven_rules.has_nested_roots(s, r), Not(disagreed)))
