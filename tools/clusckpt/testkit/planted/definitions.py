"""The types that describe a planted bug and a valid variant of the reference model."""

from dataclasses import dataclass

from clusckpt.testkit.systems.model import Behaviour
from clusckpt_model.rules import MSCS_PAGE_RULES, Rulebook
from clusckpt_model.steps import step
from clusckpt_spec.readings import MSCS_PAGE, Reading
from clusckpt_spec.register.record import RuleID


@dataclass(frozen=True)
class PlantedBug:
    """A variant of the model that violates one rule of the reading `judged_by`.

    Most bugs replace one clause of the rulebook. Behavior that the rulebook does not control, such
    as the status of a control code, is changed through `behaviour`, a faulty replacement for
    `step`.
    """

    name: str
    rule: RuleID
    description: str
    rulebook: Rulebook = MSCS_PAGE_RULES
    judged_by: Reading = MSCS_PAGE
    behaviour: Behaviour = step


@dataclass(frozen=True)
class ValidVariant:
    """An unusual variant of the model that violates no rule of the reading `judged_by`."""

    name: str
    description: str
    rulebook: Rulebook
    judged_by: Reading = MSCS_PAGE
    behaviour: Behaviour = step
