"""Scenarios: short patterns of calls at which implementations go wrong, each with its rules.

A scenario draws its names, so that several of them in one program meet on the same keys.
"""

from collections.abc import Callable
from collections.abc import Set as AbstractSet
from dataclasses import dataclass
from functools import cache
from typing import Final, Literal

from hypothesis import strategies as st

from clusckpt.testkit.conformance.contents import value_names, values
from clusckpt.testkit.conformance.program import Names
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

Pattern = Callable[["Cast"], list[AnyEvent]]


@dataclass(frozen=True, slots=True)
class Cast:
    """Who plays in a scenario: names that are drawn once and used throughout it.

    `roots` are those of the program: one, one nested in it, the same in another case, one apart.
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


@dataclass(frozen=True, slots=True)
class Scenario:
    """A pattern, the rules that it puts to the test, and the calls that it cannot do without.

    `platform` is the Windows of the cluster if the scenario is in the focus of a program.
    """

    name: str
    rules: frozenset[RuleID]
    needs: frozenset[type[AnyEvent]]
    pattern: Pattern
    platform: Platform = "x64"


def scenario(
    needs: AbstractSet[type[AnyEvent]], rules: AbstractSet[RuleID], platform: Platform = "x64"
) -> Callable[[Pattern], Scenario]:
    """Make a scenario of a pattern; it is called like its function.

    >>> @scenario({events.NodeCrash}, {RuleID.FAILOVER})
    ... def _owner_crashes(cast):
    ...     return [events.NodeCrash(cast.node)]
    >>> _owner_crashes.name
    'owner crashes'
    """

    def made(pattern: Pattern) -> Scenario:
        name = pattern.__name__.strip("_").replace("_", " ")
        return Scenario(name, frozenset(rules), frozenset(needs), pattern, platform)

    return made


@st.composite
def casts(draw: st.DrawFn, names: Names) -> Cast:
    """Names for a scenario; the first of each kind is the likeliest, so that things meet."""
    resource = draw(_mostly_first(names.resources))
    return Cast(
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


@cache  # Hypothesis validates each new strategy, which takes longer than to draw from it
def _mostly_first(items: tuple[str, ...]) -> st.SearchStrategy[str]:
    return st.sampled_from((*items[:1], *items[:1], *items))


def write(cast: Cast, node: str | None = None, value: WrittenValue | None = None) -> AnyEvent:
    """Somebody sets a value, on the first node of the cast unless another is named."""
    chosen = cast.value if value is None else value
    return events.RegSetValueEx(node or cast.node, cast.key, cast.name, chosen)


def control(
    cast: Cast, code: str, given: str | None, access: Literal["All", "Read"] = "All"
) -> AnyEvent:
    """A control code about the resource of the cast; `code` is the end of its name.

    A code that lists gets a buffer that every list of a program fits into.
    """
    size = None if given is not None else LARGE_BUFFER
    name = f"CLUSCTL_RESOURCE_{code}"
    return events.ClusterResourceControl(
        cast.resource, name, given, output_size=size, access=access
    )


def restart(cast: Cast) -> list[AnyEvent]:
    """The resource is taken offline and brought online again."""
    name = cast.resource
    return [events.OfflineClusterResource(name), events.OnlineClusterResource(name)]
