"""Scenarios: short call sequences that target likely bugs, each tagged with the rules it tests.

A scenario takes its names as parameters. They are drawn from a small pool, so that the scenarios in
one program interact on the same keys.
"""

from collections.abc import Callable
from collections.abc import Set as AbstractSet
from dataclasses import dataclass, field
from functools import cache
from typing import Final, Literal, Self

from hypothesis import strategies as st

from clusckpt.testkit.conformance.programs.contents import value_names, values
from clusckpt.testkit.conformance.programs.program import ProgramNames
from clusckpt.testkit.systems.methods import LARGE_BUFFER
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Platform, View
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.values import WrittenValue
from clusckpt_spec.register import RuleID

CAPTURE_RULES: Final = frozenset({RuleID.CAPTURE_ONLINE, RuleID.KB_CAPTURE_ONLINE})
RESTORE_RULES: Final = frozenset(
    {RuleID.RESTORE_BEFORE_ONLINE, RuleID.TREE_REPLACED, RuleID.KB_RESTORE_AT_ONLINE}
)


@dataclass(frozen=True)
class ScenarioParams:
    """The parameters of a scenario: names and a value, drawn once and used throughout it.

    `roots` are all the roots of the program, in the order that `clusters` documents.
    """

    resource: str
    other: str
    group: str
    node: str
    second: str
    key: str
    root: str
    container: str
    name: str
    value: WrittenValue
    spare: str
    roots: tuple[str, ...]


@dataclass(frozen=True)
class ScenarioBuilder(ScenarioParams):
    """Collects the calls of a scenario. Each method appends calls and returns the builder.

    An omitted argument is the parameter of the same name, so `online().write()` starts `resource`
    and sets `name` to `value` in `key` on `node`.
    """

    calls: list[AnyEvent] = field(default_factory=list)

    def then(self, *calls: AnyEvent) -> Self:
        """Append any calls. Only the frequent ones have a method of their own."""
        self.calls.extend(calls)
        return self

    def online(self, resource: str = "") -> Self:
        """Bring a resource online."""
        return self.then(events.OnlineClusterResource(resource or self.resource))

    def offline(self, resource: str = "") -> Self:
        """Take a resource offline."""
        return self.then(events.OfflineClusterResource(resource or self.resource))

    def restart(self) -> Self:
        """Take the resource offline and bring it online again."""
        return self.offline().online()

    def fail(self) -> Self:
        """Fail the resource."""
        return self.then(events.FailClusterResource(self.resource))

    def move(self, target: str) -> Self:
        """Move the group to a node."""
        return self.then(events.MoveClusterGroup(self.group, target))

    def wait(self) -> Self:
        """Let the capture delay pass."""
        return self.then(events.CaptureDelayPasses())

    def write(
        self, value: str = "", *, key: str = "", node: str = "", view: View = "native"
    ) -> Self:
        """Set the value `name` in a key."""
        return self.then(
            events.RegSetValueEx(
                node or self.node, key or self.key, self.name, value or self.value, view
            )
        )

    def delete_key(self, key: str, *, node: str = "") -> Self:
        """Delete a key with its subkeys."""
        return self.then(events.RegDeleteTree(node or self.node, key))

    def generate_keys(self, keys: str, container: str = "", *, exportable: bool = True) -> Self:
        """Put new keys into a key container."""
        return self.then(
            events.CryptGenKey(self.node, container or self.container, keys, exportable)
        )

    def control(
        self,
        code: str,
        text: str | None = None,
        *,
        resource: str = "",
        access: Literal["All", "Read"] = "All",
    ) -> Self:
        """Send a control code, named without `CLUSCTL_RESOURCE_`, with `text` as its input.

        A code without input gets an output buffer that is large enough for any list in a program.
        """
        return self.then(
            events.ClusterResourceControl(
                resource or self.resource,
                f"CLUSCTL_RESOURCE_{code}",
                text,
                output_size=LARGE_BUFFER if text is None else None,
                access=access,
            )
        )

    def add_checkpoint(self, root: str = "", *, resource: str = "") -> Self:
        """Add a registry checkpoint."""
        return self.control("ADD_REGISTRY_CHECKPOINT", root or self.root, resource=resource)

    def delete_checkpoint(self, root: str = "") -> Self:
        """Delete a registry checkpoint."""
        return self.control("DELETE_REGISTRY_CHECKPOINT", root or self.root)

    def list_checkpoints(self) -> Self:
        """List the registry checkpoints."""
        return self.control("GET_REGISTRY_CHECKPOINTS")

    def add_container(self, container: str = "") -> Self:
        """Add a crypto checkpoint."""
        return self.control("ADD_CRYPTO_CHECKPOINT", container or self.container)

    def list_containers(self) -> Self:
        """List the crypto checkpoints."""
        return self.control("GET_CRYPTO_CHECKPOINTS")


@dataclass(frozen=True, slots=True, eq=False)  # compared by identity, because sets have no hash
class Scenario:
    """A call sequence, the calls that it requires and the rules that it tests.

    Its other calls are left out if the system lacks them. `platform` is the cluster's architecture
    when this scenario is the focus of a program.
    """

    name: str
    needs: AbstractSet[type[AnyEvent]]
    rules: AbstractSet[RuleID]
    build: Callable[[ScenarioBuilder], ScenarioBuilder]
    platform: Platform = "x64"

    def pattern(self, params: ScenarioParams) -> list[AnyEvent]:
        """Return the calls of the scenario with these parameters."""
        return self.build(ScenarioBuilder(**vars(params))).calls


@st.composite
def scenario_params(draw: st.DrawFn, names: ProgramNames) -> ScenarioParams:
    """Draw the parameters of a scenario, preferring the first names so that scenarios interact."""
    resource = draw(_mostly_first(names.resources))
    return ScenarioParams(
        resource=resource,
        other=draw(_mostly_first(names.resources[::-1])),
        group=draw(_mostly_first(names.groups)),
        node=draw(_mostly_first(names.nodes)),
        second=draw(_mostly_first(names.nodes[1:] or names.nodes)),
        key=draw(_mostly_first(names.keys)),
        root=draw(_mostly_first(names.roots)),
        container=draw(_mostly_first(names.containers)),
        name=draw(value_names),
        value=draw(values),
        spare=names.spare,
        roots=names.roots,
    )


@cache  # Hypothesis validates each new strategy, which is slower than drawing from it
def _mostly_first(items: tuple[str, ...]) -> st.SearchStrategy[str]:
    return st.sampled_from((*items[:1], *items[:1], *items))
