"""Hypothesis strategies for programs that mix scenarios with single calls."""

from collections.abc import Iterable
from typing import Final, get_args

from hypothesis import strategies as st

from clusckpt.testkit.conformance.generators.clusters import starts
from clusckpt.testkit.conformance.generators.scenarios import SCENARIOS
from clusckpt.testkit.conformance.generators.scenarios.builder import (
    Scenario,
    ScenarioParams,
    scenario_params,
)
from clusckpt.testkit.conformance.programs.contents import VALUE_NAMES, VALUES
from clusckpt.testkit.conformance.programs.program import Program, ProgramNames
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Platform
from clusckpt_spec.formats.events import AnyEvent, InternalEvent
from clusckpt_spec.register import RuleID

MAX_CALLS: Final = 18
"""The maximum number of calls before the closing ones. Longer programs find few more bugs."""

MAX_PIECES: Final = 4
"""The maximum number of scenarios and single calls after the focus scenario."""

INTERNAL_CALLS: Final = frozenset(kind.__name__ for kind in get_args(InternalEvent))
"""Internal steps of the Cluster service. They cannot be called, so programs omit them."""


def callable_events(calls: Iterable[str]) -> frozenset[type[AnyEvent]]:
    """Return the event types that programs may use on a system that supports these calls.

    >>> [kind.__name__ for kind in callable_events(["NodeCrash", "DllOnline", "Unheard"])]
    ['NodeCrash']
    """
    named = frozenset(calls) - INTERNAL_CALLS
    return frozenset(kind for kind in get_args(AnyEvent) if kind.__name__ in named)


def scenarios_for(
    kinds: frozenset[type[AnyEvent]], rules: frozenset[RuleID] = frozenset()
) -> tuple[Scenario, ...]:
    """Return the scenarios that these event types allow, limited to `rules` if any matches."""
    playable = [scenario for scenario in SCENARIOS if scenario.needs <= kinds]
    about = [scenario for scenario in playable if not rules or scenario.rules & rules]
    return tuple(about or playable)


@st.composite
def programs(
    draw: st.DrawFn,
    calls: Iterable[str],
    focus: Scenario | None = None,
    *,
    plain: bool = False,
    nodes: int | None = None,
    platform: Platform | None = None,
) -> Program:
    """Draw a program that uses only supported calls.

    Args:
        draw: supplied by Hypothesis.
        calls: the names of the calls that the implementation has a method for.
        focus: a scenario to include, alongside other scenarios and single calls.
        plain: whether to keep the initial registries minimal.
        nodes: the number of nodes that the implementation declares, if any.
        platform: the platform that it declares, if any.
    """
    kinds = callable_events(calls)
    start, names = draw(
        starts(platform or ("x64" if focus is None else focus.platform), plain=plain, nodes=nodes)
    )
    piece = _pieces(names, kinds, scenarios_for(kinds))
    before = draw(st.lists(piece, max_size=1))
    played = [] if focus is None else [draw(_scenario_calls(focus, names, kinds))]
    after = draw(st.lists(piece, min_size=not played, max_size=MAX_PIECES))
    flat = [*calls for calls in (*before, *played, *after)][:MAX_CALLS]
    closing = [] if plain else [event for event in _closing_calls(names) if type(event) in kinds]
    return Program(start, (*flat, *closing))


def _closing_calls(names: ProgramNames) -> list[AnyEvent]:
    """Return final calls that test whether changes are still captured, and restore every copy."""
    return [
        *(events.RegSetValueEx(node, names.roots[0], "v", "at the end") for node in names.nodes),
        events.CaptureDelayPasses(),
        *(
            events.MoveClusterGroup(group, node)
            for group in names.groups
            for node in names.nodes[1::-1]
        ),
    ]


@st.composite
def _pieces(
    draw: st.DrawFn,
    names: ProgramNames,
    kinds: frozenset[type[AnyEvent]],
    playable: tuple[Scenario, ...],
) -> list[AnyEvent]:
    """Draw a scenario or, half as often, a single call."""
    if bool(playable) and draw(st.sampled_from([False, True, True])):
        return draw(_scenario_calls(draw(st.sampled_from(playable)), names, kinds))
    possible = [
        event for event in single_calls(draw(scenario_params(names))) if type(event) in kinds
    ]
    return [draw(st.sampled_from(possible))] if possible else []


@st.composite
def _scenario_calls(
    draw: st.DrawFn, scenario: Scenario, names: ProgramNames, kinds: frozenset[type[AnyEvent]]
) -> list[AnyEvent]:
    """Draw the calls of a scenario, omitting unsupported ones."""
    return [
        event for event in scenario.pattern(draw(scenario_params(names))) if type(event) in kinds
    ]


def single_calls(params: ScenarioParams) -> list[AnyEvent]:
    """Return the calls that programs make outside scenarios."""
    return [
        events.RegSetValueEx(params.node, params.key, params.name, params.value),
        events.OnlineClusterResource(params.resource),
        events.OfflineClusterResource(params.resource),
        events.RegSetValueEx(params.second, params.key, VALUE_NAMES[0], VALUES[0]),
        events.RegSetValueEx(params.node, params.key, params.name, params.value, "32"),
        events.RegCreateKeyEx(params.node, params.key),
        events.RegDeleteValue(params.node, params.key, params.name),
        events.RegDeleteTree(params.node, params.key),
        events.MoveClusterGroup(params.group, params.second),
        events.MoveClusterGroup(params.group),
        events.FailClusterResource(params.resource),
        events.NodeCrash(params.node),
        events.NodeJoin(params.node),
        events.CaptureDelayPasses(),
        events.RegSetKeySecurity(params.node, params.key, writable=False),
        events.RegSetKeySecurity(params.node, params.key, writable=True),
        events.CryptSetProvParam(params.node, params.container, writable=False),
    ]
