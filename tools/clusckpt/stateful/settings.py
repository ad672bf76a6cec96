"""The class attributes that configure a machine, and what follows from them alone."""

from collections.abc import Callable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from hypothesis import strategies as st

from clusckpt.oracle.api import named_reading
from clusckpt.stateful.failures import Artifacts
from clusckpt.stateful.starts import DEFAULT_CLUSTER, simplest
from clusckpt.stateful.strategies import registry_values
from clusckpt.testkit.conformance.execution.tolerances import tolerant_rulebook
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.programs.sandbox import Sandbox
from clusckpt.testkit.exclusions import (
    Exclusion,
)
from clusckpt.testkit.systems.objects import CheckpointSystem
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.values import WrittenTree, WrittenValue
from clusckpt_spec.readings import READINGS, WINDOWS_OBSERVED, Reading


class Settings:
    """The defaults. `CheckpointMachine` documents each attribute."""

    cluster: Any = DEFAULT_CLUSTER  # a subclass may set a strategy, but an instance has a `Cluster`
    reading: str | Reading = WINDOWS_OBSERVED
    values: st.SearchStrategy[WrittenValue] = registry_values()
    large_trees: bool = True
    excluded_inputs: Sequence[Exclusion] = ()
    command: Sequence[str] = ()
    key_prefix: str | None = None
    timeout: float = 60.0
    max_shrinks: int | None = None
    artifacts: str | Path | None = ".hypothesis/clusckpt"
    left_out: tuple[str, ...] = ()

    if TYPE_CHECKING:  # A subclass may define a method, or assign a class.
        create_system: Callable[..., CheckpointSystem]
    else:

        def create_system(
            self, cluster: Cluster, registry: dict[str, WrittenTree]
        ) -> CheckpointSystem:
            """Return a new object to test: all resources offline, and each node with its registry.

            Each root's stored copy starts as the tree on the owner of its group.
            """
            message = f"{type(self).__name__} needs a create_system method or a command"
            raise NotImplementedError(message)

    def _names_a_reading(self) -> bool:
        owners = (self, *type(self).__mro__)
        return next(owner for owner in owners if "reading" in vars(owner)) is not Settings

    def _artifacts(self) -> Artifacts:
        reading = tolerant_rulebook(named_reading("reading", self.reading)).reading
        name = reading.name if READINGS.get(reading.name) == reading else "READING-FILE"
        return Artifacts(self.artifacts, ("--reading", name) if self._names_a_reading() else ())

    def _own_value(self) -> WrittenValue | None:
        return None if self.values is registry_values() else simplest(self.values)

    def _confined(self, program: Program) -> Program:
        if self.command or self.key_prefix:
            return Sandbox.under(self.key_prefix).confine(program, type(self).__name__)
        return program
