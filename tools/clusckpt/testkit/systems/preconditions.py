"""Which calls must succeed on a Python object, which has no status to refuse one with."""

from typing import Any, Final

from clusckpt.files.keys.key_checks import container_fault
from clusckpt.messages.text import quoted
from clusckpt.testkit.systems.methods import BACKUP, event_of, method_of
from clusckpt.testkit.systems.placement import ConfiguredResource, Placement
from clusckpt_model.backups import backup_id
from clusckpt_model.containers import container_id, parse_container
from clusckpt_model.names import SEPARATOR, Folded, fold
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent

_NOT_PLAIN: Final = "the event has a field that the method does not take"


class Preconditions:
    """Checks a call in each state that an object may be in. It decides no verdict."""

    def __init__(self, placement: Placement, target: Any) -> None:  # noqa: ANN401 - the user's class
        """Use the placement wherever the object has no `state` or `owner` to ask."""
        self._placement = placement
        self._target = target

    def why_invalid(self, event: AnyEvent) -> str:
        """Return why a call is invalid in every possible state, or else an empty string."""
        problems = self._problems(event)
        return ", or ".join(problems) if all(problems) else ""

    def can_be_generated(self, event: AnyEvent) -> bool:
        """Return whether every class must accept a call, in every possible state.

        A test of the user's own may do more, because its author knows the class.
        """
        if self.is_doubtful(event):
            return False
        match event:
            case events.DeleteClusterResource():  # The sources differ on a failed resource.
                return self._states(fold(event.resource)) == ("Offline",)
            case events.BackupClusterDatabase() | events.RestoreClusterDatabase():
                return event.path == BACKUP  # A class keeps one backup.
            case events.ClusterResourceControl(input=str(name)) if "crypto" in method_of(event):
                return SEPARATOR not in parse_container(name).key  # The readings differ (A21).
            case _:
                return True

    def is_doubtful(self, event: AnyEvent) -> bool:
        """Return whether a call is invalid in some possible state."""
        return any(self._problems(event))

    def _problems(self, event: AnyEvent) -> list[str]:
        """Return a call's problem in each state that matters, or "" where it has none."""
        if not hasattr(event, "resource"):
            return [self._node_problem(event) or self._cluster_problem(event)]
        resource = self._placement.resources.get(fold(event.resource))
        if isinstance(event, events.CreateClusterResource):
            if resource:
                return [f"{quoted(event.resource)} exists already"]
            return [*map(self._owner_problem, self._owners(event.group))]
        if resource is None:
            return [f"the cluster no longer has {quoted(event.resource)}"]
        if isinstance(event, events.ClusterResourceControl):
            return self._checkpoint_problems(event, resource)
        return self._state_problems(event, resource.name)

    def _node_problem(self, event: AnyEvent) -> str:
        node = getattr(event, "node", "")
        if node is None or getattr(event, "view", "native") != "native":
            return _NOT_PLAIN
        is_up = not node or fold(node) in self._placement.up
        if isinstance(event, events.NodeJoin):
            return f"{node} is up already" if is_up else ""
        return "" if is_up else f"{node} is down; call join() first"

    def _cluster_problem(self, event: AnyEvent) -> str:
        match event:
            case events.NodeCrash() if len(self._placement.up) == 1:
                return f"{event.node} is the last node that is up"
            case events.RestoreClusterDatabase(force=False) | events.CryptGenKey(exportable=False):
                return _NOT_PLAIN
            case events.RestoreClusterDatabase() if (
                backup_id(event.path) not in self._placement.backups
            ):
                return "there is no such backup; call back_up() first"
            case events.RegOpenKeyEx() | events.RegSetKeySecurity():
                if self._target.read_key(event.node, event.key) is None:
                    return f"{quoted(event.key)} does not exist on {event.node}"
        return ""

    def _state_problems(self, event: AnyEvent, resource: str) -> list[str]:
        if isinstance(event, events.OfflineClusterResource):
            invalid = "Failed"
            problem = f"{quoted(resource)} has failed; call online() or move() first"
        elif isinstance(event, events.DeleteClusterResource):
            if self._placement.dependents(fold(resource)):
                return [f"another resource depends on {quoted(resource)}"]
            invalid = "Online"
            problem = f"{quoted(resource)} is online; call offline() first"
        else:
            return [""]
        return [problem if state == invalid else "" for state in self._states(fold(resource))]

    def _checkpoint_problems(
        self, event: events.ClusterResourceControl, resource: ConfiguredResource
    ) -> list[str]:
        method = method_of(event)
        name = event.input
        if method == "checkpoints":
            return ["" if event == event_of(method, event.resource) else _NOT_PLAIN]
        if name is None or event != type(event)(event.resource, event.code, name):
            return [_NOT_PLAIN]
        if problem := _list_problem(method, resource, name):
            return [problem]
        return [
            self._owner_problem(node) or self._source_problem(method, node, name)
            for node in self._owners(resource.group)
        ]

    def _owner_problem(self, node: str) -> str:
        return "" if fold(node) in self._placement.up else f"the owner {node} is down"

    def _source_problem(self, method: str, owner: str, name: str) -> str:
        if not method.startswith("add"):
            return ""
        read = self._target.read_container if "crypto" in method else self._target.read_key
        is_missing = read(owner, name) is None
        return f"{quoted(name)} does not exist on the owner {owner}" if is_missing else ""

    def _states(self, name: Folded) -> tuple[str, ...]:
        if callable(getattr(self._target, "state", None)):
            return (self._target.state(self._placement.resources[name].name),)
        return self._placement.states(name)

    def _owners(self, group: str) -> list[str]:
        if callable(getattr(self._target, "owner", None)):
            return [self._target.owner(group)]
        return self._placement.owners(group)


def _list_problem(method: str, resource: ConfiguredResource, name: str) -> str:
    """Return why a name cannot be added to the checkpoints of a resource, or removed from them."""
    checkpoint = f"a checkpoint of {quoted(resource.name)}"
    is_listed = fold(name) in (resource.containers if "crypto" in method else resource.roots)
    if method.startswith("remove"):
        return "" if is_listed else f"{quoted(name)} is not {checkpoint}"
    if "crypto" in method:
        if fault := container_fault(name):
            return fault.came
        is_listed = container_id(name) in map(container_id, resource.containers)
    elif "" in name.split(SEPARATOR):
        return f"empty component in key {quoted(name)}"
    return f"{quoted(name)} is already {checkpoint}" if is_listed else ""
