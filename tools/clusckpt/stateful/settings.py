"""The class attributes that configure a machine, and what follows from them alone."""

from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, cast

import msgspec
from hypothesis import strategies as st

from clusckpt.oracle.api import named_reading, require_iterable
from clusckpt.stateful.failures import Artifacts
from clusckpt.stateful.starts import DEFAULT_CLUSTER, NO_CLUSTERS, simplest, with_declared_names
from clusckpt.stateful.strategies import registry_values
from clusckpt.testkit.conformance.execution.tolerances import tolerant_rulebook
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.programs.sandbox import Sandbox
from clusckpt.testkit.exclusions import Exclusion, input_kinds, predicates_in
from clusckpt.testkit.hypothesis_internals import has_one_rule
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
    left_out: Sequence[str] = ()

    if TYPE_CHECKING:  # A subclass may define a method, or assign a class.
        create_system: Callable[..., CheckpointSystem]
    else:

        def create_system(
            self, cluster: Cluster, registry: dict[str, WrittenTree]
        ) -> CheckpointSystem:
            """Return a new object to test: all resources offline, and each node with its registry.

            Each root's stored copy starts as the tree on the owner of its group.

            Args:
                cluster: its nodes, groups and resources.
                registry: the tree of each node.
            """
            message = f"{type(self).__name__} needs a create_system method or a command"
            raise NotImplementedError(message)

    def _read_settings(self) -> None:
        """Validate the class attributes, and derive the exclusions and the clusters from them."""
        kinds = input_kinds(self.excluded_inputs, "excluded_inputs")
        self._excluded: tuple[Exclusion, ...] = (*kinds, *predicates_in(self.excluded_inputs))
        _require_number_of_resets(self.max_shrinks)
        self._clusters: st.SearchStrategy[Cluster | None] = NO_CLUSTERS
        if isinstance(self.cluster, st.SearchStrategy):
            self._clusters = self.cluster
            self.cluster = simplest(self.cluster)
        if isinstance(self.cluster, Mapping):
            self.cluster = msgspec.convert(self.cluster, Cluster)
        if isinstance(self.cluster, Cluster):
            self.cluster = with_declared_names(self.cluster)
        # Hypothesis draws only after `__init__`, so a new machine has this cluster.
        self._simplest: Cluster = self.cluster
        require_iterable(
            "command", self.command, "a list of arguments", 'use ["python", "adapter.py"]'
        )

    def _has_rules_of_subclass(self) -> bool:
        """The machine itself has only one `@rule`, which takes a step of the walk."""
        return not has_one_rule(type(self))

    def _has_own_values(self) -> bool:
        return self.values is not registry_values()

    def _exclusions(self) -> tuple[Exclusion, ...]:
        if self.large_trees:
            return self._excluded
        return (*self._excluded, "large-trees")

    def _names_a_reading(self) -> bool:
        """A named reading turns the open choices off, even if it is the default one."""
        owners = (self, *type(self).__mro__)
        return next(owner for owner in owners if "reading" in vars(owner)) is not Settings

    def _artifacts(self) -> Artifacts:
        reading = tolerant_rulebook(named_reading("reading", self.reading)).reading
        if not self._names_a_reading():
            return Artifacts(self.artifacts)
        is_built_in = READINGS.get(reading.name) == reading
        name = reading.name if is_built_in else "READING-FILE"
        return Artifacts(self.artifacts, ("--reading", name))

    def _own_value(self) -> WrittenValue | None:
        """Return the value that replaces our own test data, if the subclass has set `values`."""
        if self._has_own_values():
            return cast("WrittenValue", simplest(self.values))
        return None

    def _confined(self, program: Program) -> Program:
        """Move a program below the test keys. An adapter may reach a real registry."""
        if self.command or self.key_prefix:
            return Sandbox.under(self.key_prefix).confine(program, type(self).__name__)
        return program


def _require_number_of_resets(max_shrinks: object) -> None:
    if max_shrinks is None:
        return
    is_natural_number = type(max_shrinks) is int and max_shrinks >= 0  # True is an `int` too.
    if not is_natural_number:
        message = f"max_shrinks is {max_shrinks!r}; expected a number of resets, such as 100"
        raise ValueError(message)
