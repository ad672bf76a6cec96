"""Systems under test for tests: the model with a planted bug, and one that crashes at a call."""

from clusckpt.testkit.planted import GALLERY, PlantedBug
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.system import Fault, FaultKind, SystemFault
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_spec.formats.adapter import Answer, Capabilities
from clusckpt_spec.formats.events import AnyEvent


class CrashingParty(ModelSystem):
    """The mscs-page model, which crashes at every call of one name and can be restarted."""

    def __init__(self, crashes_at: str, *, starts_again: bool = True) -> None:
        """Store the name of the call that crashes."""
        super().__init__(MSCS_PAGE_RULES)
        self._crashes_at, self._starts_again = crashes_at, starts_again
        self.restarts = 0

    def call(self, event: AnyEvent) -> Answer:
        """Crash, or do what the model does."""
        name = type(event).__name__
        if name == self._crashes_at:
            raise SystemFault(Fault(FaultKind.CRASHED, name, "exit status 1", "mend the adapter"))
        return super().call(event)

    def restart(self) -> Capabilities:
        """Restart, if restarting is enabled."""
        self.restarts += 1
        if not self._starts_again:
            fault = Fault(FaultKind.NOT_STARTED, "initialize", "no such file", "name a program")
            raise SystemFault(fault)
        return self.initialize()


class DeafParty(ModelSystem):
    """The mscs-page model, restricted to some calls."""

    def __init__(self, *calls: str) -> None:
        """Store the names of the supported calls."""
        super().__init__(MSCS_PAGE_RULES)
        self._calls = calls

    def initialize(self) -> Capabilities:
        """Report the supported calls and the model's observations."""
        whole = super().initialize()
        made = whole.implementation
        return Capabilities(whole.protocol, made, self._calls, whole.observes)


class ShyParty(ModelSystem):
    """The model with a planted bug, which does not show its stored copies."""

    def initialize(self) -> Capabilities:
        """Report all of the model's observations except stored copies."""
        whole = super().initialize()
        observes = tuple(one for one in whole.observes if one not in {"stored", "backup_files"})
        return Capabilities(whole.protocol, whole.implementation, whole.calls, observes)


def planted_bug(name: str) -> PlantedBug:
    """The planted bug of that name."""
    (bug,) = [one for one in GALLERY if one.name == name]
    return bug


def with_bug(name: str) -> ModelSystem:
    """The model with the planted bug of that name."""
    bug = planted_bug(name)
    return ModelSystem(bug.rulebook, behaviour=bug.behaviour)
