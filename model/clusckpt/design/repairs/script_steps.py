"""Convert the steps of a repair plan to the data from which the repair script is rendered."""

from typing import Final

from clusckpt.design.plans import CopyKey, ExportKey, PlanStep, SetOwners
from clusckpt.design.plans.plan import ADD_CRYPTO, ADD_REGISTRY, DELETE_CRYPTO, DELETE_REGISTRY
from clusckpt_spec.formats import events
from clusckpt_spec.register import RuleID

_CHECKPOINT_ACTIONS: Final = {
    ADD_REGISTRY: "add",
    DELETE_REGISTRY: "remove",
    ADD_CRYPTO: "add-container",
    DELETE_CRYPTO: "remove-container",
}


def script_step(step: PlanStep) -> tuple[str, ...]:  # noqa: C901, PLR0911 - a table of actions
    """Return the action, its subject and its arguments, as `Command.step` documents them."""
    match step.action:
        case events.BackupClusterDatabase():
            return "backup", "", step.reason
        case ExportKey(key):
            return "export", "", key
        case events.MoveClusterGroup(group, str(node)):
            return "move", group, node
        case _ if step.rule is RuleID.MOVE_GROUP:
            return ()
        case _ if step.manual:
            return "manual", "", step.manual
        case events.OfflineClusterResource(resource):
            return "stop", resource
        case events.OnlineClusterResource(resource):
            return "start", resource
        case CopyKey(owner_of, key, target):
            return "copy", str(owner_of), key, target
        case events.ClusterResourceControl(resource, code, str(name)):
            return _CHECKPOINT_ACTIONS[str(code)], resource, name
        case SetOwners(resource, nodes):
            return "owners", resource, *nodes
    message = f"the repair script has no step for {step.action!r}"
    raise ValueError(message)
