"""Convert the steps of a repair plan to the data from which the repair script is rendered."""

from collections.abc import Sequence
from typing import Final, Literal, NamedTuple, Self, cast

from clusckpt.design.plans import CopyKey, ExportKey, PlanStep, SetOwners
from clusckpt.design.plans.plan import ADD_CRYPTO, ADD_REGISTRY, DELETE_CRYPTO, DELETE_REGISTRY
from clusckpt_spec.formats import events
from clusckpt_spec.register import RuleID

ScriptAction = Literal[
    "backup", "export", "move", "manual", "stop", "start", "copy", "owners",
    "add", "remove", "add-container", "remove-container",
]  # fmt: skip

_CHECKPOINT_ACTIONS: Final[dict[str, ScriptAction]] = {
    ADD_REGISTRY: "add",
    DELETE_REGISTRY: "remove",
    ADD_CRYPTO: "add-container",
    DELETE_CRYPTO: "remove-container",
}


class ScriptStep(NamedTuple):
    """An action of the script, with the resource or group that it acts on, if any."""

    action: ScriptAction
    subject: str = ""
    arguments: tuple[str, ...] = ()

    def written(self) -> tuple[str, ...]:
        """Return the step as `Command.step` stores it in a review."""
        return self.action, self.subject, *self.arguments

    @classmethod
    def read(cls, written: Sequence[str]) -> Self:
        """Return the step that a review stores."""
        action, subject, *arguments = written
        return cls(cast("ScriptAction", action), subject, tuple(arguments))


def script_step(step: PlanStep) -> ScriptStep | None:  # noqa: C901, PLR0911 - a table of actions
    """Return the script's step for a step of a plan, or None if the script needs none."""
    match step.action:
        case events.BackupClusterDatabase():
            return ScriptStep("backup", arguments=(step.reason,))
        case ExportKey(key):
            return ScriptStep("export", arguments=(key,))
        case events.MoveClusterGroup(group, str(node)):
            return ScriptStep("move", group, (node,))
        case _ if step.rule is RuleID.MOVE_GROUP:
            return None
        case _ if step.manual:
            return ScriptStep("manual", arguments=(step.manual,))
        case events.OfflineClusterResource(resource):
            return ScriptStep("stop", resource)
        case events.OnlineClusterResource(resource):
            return ScriptStep("start", resource)
        case CopyKey(owner_of, key, target):
            return ScriptStep("copy", str(owner_of), (key, target))
        case events.ClusterResourceControl(resource, code, str(name)):
            return ScriptStep(_CHECKPOINT_ACTIONS[str(code)], resource, (name,))
        case SetOwners(resource, nodes):
            return ScriptStep("owners", resource, tuple(nodes))
    message = f"the repair script has no step for {step.action!r}"
    raise ValueError(message)
