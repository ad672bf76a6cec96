"""The finite scope and the abstraction function of the `calls` system.

A resource of the model is pending while its DLL is inside Online or Offline. A checkpoint code
returns in the step that sends it, whatever the state of its target, and any DLL that is inside an
entry point may be the sender. The model has no other control codes, so `issue_other_code` and
`pass_on` have no counterpart, and neither have the steps taken while a code has not returned.
"""

from collections.abc import Iterator

from clusckpt_model.names import fold
from clusckpt_model.state import PENDING, ClusterState
from clusckpt_model.steps import Outcome
from clusckpt_proofs.agreement.abstraction import Abstraction
from clusckpt_proofs.agreement.scope import FiniteScope
from clusckpt_spec.api.control_codes import ControlCode
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.system.calls import CALLS
from clusckpt_spec.system.compiler import Concrete, Instance, Table

_ACTIONS = {
    "begin_online": "call_entry_point",
    "begin_offline": "call_entry_point",
    "complete_online": "return_from_entry_point",
    "complete_offline": "return_from_entry_point",
}
"""The action of `calls` for each move of the model that enters or leaves an entry point."""


class CallScope(FiniteScope):
    """A scope whose resources go online and offline, and receive checkpoint codes."""

    specification = CALLS

    @property
    def missing_actions(self) -> frozenset[str]:
        """The actions that have no counterpart in the model."""
        return frozenset({"issue_other_code", "pass_on"})

    def _rigid(self) -> dict[str, Table]:
        return {}

    def _events(self) -> Iterator[AnyEvent]:
        for resource in self.resource_names:
            yield events.OnlineClusterResource(resource)
            yield events.OfflineClusterResource(resource)
            yield events.DllOnline(resource)
            yield events.DllOffline(resource)
            for code in ControlCode:
                yield events.ClusterResourceControl(resource, code.value, self.keys[0])


class CallAbstraction(Abstraction):
    """The abstraction function of `calls`."""

    def canonical(self, concrete: Concrete) -> Concrete:
        """Return the state without the kinds of the codes that have returned."""
        tables = self._named(concrete)
        kinds = zip(tables["checkpoint_code"], tables["request"], strict=True)
        tables["checkpoint_code"] = tuple(kind and any(waits) for kind, waits in kinds)
        return tuple(tables.values())

    def steps(self, before: ClusterState, event: AnyEvent | None, end: Outcome) -> list[Instance]:
        """Return the actions of an outcome. A code is sent by each possible sender in turn."""
        if not isinstance(event, events.ClusterResourceControl):
            moves = super().steps(before, event, end)
            return [(_ACTIONS[name], arguments) for name, arguments in moves]
        target = self._resources.index(fold(event.resource))
        return [
            (action, (sender, target))
            for sender, runs in enumerate(self._runs(before))
            if runs
            for action in ("issue_checkpoint_code", "answer")
        ]

    def _runs(self, state: ClusterState) -> Table:
        return tuple(state.resources[name].state in PENDING for name in self._resources)

    def _tables(self, state: ClusterState) -> Concrete:
        program = self.scope.program
        idle = {entry.name: program.uniform(entry.name, element=False) for entry in program.symbols}
        return program.concrete(**{**idle, "runs": self._runs(state)})


CALL_SCOPES: tuple[FiniteScope, ...] = (CallScope("calls", 1, 2, ("A",), 1),)
"""The scopes in which `calls` is compared in every test run."""
