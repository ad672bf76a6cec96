"""Scenarios: short call sequences that target likely bugs, each tagged with the rules it tests.

A scenario takes its names as parameters. They are drawn from a small pool, so that the scenarios in
one program interact on the same keys.
"""

from collections.abc import Callable
from collections.abc import Set as AbstractSet
from dataclasses import dataclass
from functools import cache
from typing import Final, Literal

from hypothesis import strategies as st

from clusckpt.testkit.conformance.contents import value_names, values
from clusckpt.testkit.conformance.program import ProgramNames
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Platform
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.values import WrittenValue
from clusckpt_spec.register import RuleID

LARGE_BUFFER: Final = 4096
"""In bytes."""

CAPTURE_RULES: Final = frozenset({RuleID.CAPTURE_ONLINE, RuleID.KB_CAPTURE_ONLINE})
RESTORE_RULES: Final = frozenset(
    {RuleID.RESTORE_BEFORE_ONLINE, RuleID.TREE_REPLACED, RuleID.KB_RESTORE_AT_ONLINE}
)


@dataclass(frozen=True, slots=True)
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


Pattern = Callable[[ScenarioParams], list[AnyEvent]]


@dataclass(frozen=True, slots=True)
class Scenario:
    """A call sequence, the rules that it tests and the calls that it requires.

    `platform` is the cluster's architecture when this scenario is the focus of a program.
    """

    name: str
    rules: frozenset[RuleID]
    needs: frozenset[type[AnyEvent]]
    pattern: Pattern
    platform: Platform = "x64"


def scenario(
    needs: AbstractSet[type[AnyEvent]], rules: AbstractSet[RuleID], platform: Platform = "x64"
) -> Callable[[Pattern], Scenario]:
    """Decorate a function to make it a scenario, named after the function.

    >>> @scenario({events.NodeCrash}, {RuleID.FAILOVER})
    ... def _owner_crashes(params):
    ...     return [events.NodeCrash(params.node)]
    >>> _owner_crashes.name
    'owner crashes'
    """

    def made(pattern: Pattern) -> Scenario:
        name = pattern.__name__.strip("_").replace("_", " ")
        return Scenario(name, frozenset(rules), frozenset(needs), pattern, platform)

    return made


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


def write(
    params: ScenarioParams, node: str | None = None, value: WrittenValue | None = None
) -> AnyEvent:
    """Return a call that sets the scenario's value, by default on its main node."""
    chosen = params.value if value is None else value
    return events.RegSetValueEx(node or params.node, params.key, params.name, chosen)


def control(
    params: ScenarioParams, code: str, given: str | None, access: Literal["All", "Read"] = "All"
) -> AnyEvent:
    """Return a control code call for the scenario's resource.

    `code` is the name without `CLUSCTL_RESOURCE_`. A list code gets a buffer that is large enough
    for any list in a program.
    """
    size = None if given is not None else LARGE_BUFFER
    name = f"CLUSCTL_RESOURCE_{code}"
    return events.ClusterResourceControl(
        params.resource, name, given, output_size=size, access=access
    )


def restart(params: ScenarioParams) -> list[AnyEvent]:
    """Return the calls that take the resource offline and bring it online again."""
    name = params.resource
    return [events.OfflineClusterResource(name), events.OnlineClusterResource(name)]
