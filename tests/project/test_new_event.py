"""No code ignores a new type of event: it follows the event's traits, or it refuses the event."""

from dataclasses import MISSING, fields, replace
from typing import get_args

import pytest
from msgspec import structs

from clusckpt import MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES, initial_state
from clusckpt.files.traces.trace_line import LINE_CALLS
from clusckpt.oracle.blame.rules import rule_of_impossible_event
from clusckpt.oracle.common.calls import is_online_trigger
from clusckpt.oracle.coverage.refutable import has_service_status
from clusckpt.oracle.evidence import with_choice
from clusckpt.oracle.following.factored import cell
from clusckpt.oracle.following.factored.layout import initial_layout
from clusckpt.oracle.following.factored.outline import Outline
from clusckpt.oracle.following.factored.reach import affected_cells
from clusckpt.oracle.following.factored.routing import Router
from clusckpt.oracle.following.impossible import TraceFacts
from clusckpt.reporting.descriptions import describe_event
from clusckpt.testkit.conformance.execution.tolerances import is_unspecified
from clusckpt.testkit.systems.command_lines import command_line
from clusckpt_model.rules import Move, rulebook
from clusckpt_model.rules.capture import SAVE_FAILED
from clusckpt_model.steps import Outcome, step
from clusckpt_model.steps.internal import CaptureStep
from clusckpt_model.steps.restore import REGISTRY_RESTORE_FAILED
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events, trace
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, LoggedEvent, Observation, TraceLine
from clusckpt_spec.register import RuleID

RULES, KEY, BOX = WINDOWS_OBSERVED_RULES, "Software\\Acme", "1\\\\K"
TYPES = get_args(events.AnyEvent)
HEADER = Header(
    TRACE_FORMAT,
    Cluster(
        CLUSTER_FORMAT,
        ("N1", "N2"),
        (Group("G", "N1"), Group("H", "N1")),
        (
            Resource(
                "R",
                "G",
                possible_owners=("N1",),
                registry_checkpoints=(RegistryCheckpoint(KEY),),
                crypto_checkpoints=(BOX,),
            ),
            Resource("S", "H", registry_checkpoints=(RegistryCheckpoint("Software\\S"),)),
        ),
    ),
    registry={node: {KEY: {"v": 0}, "Software\\S": {}} for node in ("N1", "N2")},
    containers={node: {BOX: "one"} for node in ("N1", "N2")},
)
ONLINE = TraceLine(2, events.OnlineClusterResource("R"))
NOTHING = events.Traits("request", "resource", set(), starts="none", missing=None, risk=None)


def new_event(**declared):
    """Define an event type that no other code knows, and return an event of it."""

    class Novel(events.Event, frozen=True):
        traits = replace(NOTHING, **declared)
        node: str = "N1"
        key: str = KEY
        view: str = "native"
        container: str = BOX
        group: str = "H"
        resource: str = "S"
        checkpoint: str = "Software\\S"

    return Novel()


def facts(*happened, rules=RULES):
    """Return the facts of a trace in which R is started and these events follow."""
    return TraceFacts(HEADER, [ONLINE, *(TraceLine(3, event) for event in happened)], rules)


@pytest.mark.parametrize("base", [events.Event, events.NodeJoin])
def test_event_without_its_own_traits_cannot_be_defined(base):
    """Traits have no default, and are not inherited."""
    with pytest.raises(TypeError) as raised:

        class Novel(base, frozen=True):
            pass

    assert str(raised.value) == "Novel has no traits; add `traits = Traits(...)` to the class"


def test_every_trait_is_required():
    assert [field.default for field in fields(events.Traits)] == [MISSING] * 6


@pytest.mark.parametrize(
    "consumer",
    [
        lambda event: step(initial_state(HEADER), event, RULES),
        describe_event,
        command_line,
        rule_of_impossible_event,
    ],
)
def test_code_with_a_case_for_each_event_refuses_a_new_one(consumer):
    """There is no default handler, description, command or rule."""
    event = new_event(origin="environment")

    with pytest.raises(KeyError) as raised:
        consumer(event)

    assert raised.value.args == (type(event),)


@pytest.mark.parametrize("kind", TYPES)
def test_code_with_a_case_for_each_event_knows_the_existing_ones(kind):
    """Each event has the fields of its reach, a description, and a rule to blame."""
    event = kind(**{field.name: "x" for field in structs.fields(kind) if field.required})

    assert kind.traits.reach in {"cluster", "nothing", *kind.__struct_fields__}
    assert kind.__name__ in describe_event(event)
    assert rule_of_impossible_event(event) in RuleID


UNIONS = [
    (events.AnyEvent, lambda _: True),
    (events.RegistryWrite, lambda traits: traits.is_write and traits.reach == "key"),
    (events.Hindrance, lambda traits: traits.can_change("access")),
    (events.KeyEvent, lambda traits: traits.reach == "key"),
    (cell.KeyEvent, lambda traits: traits.reach == "key"),
    (events.ContainerEvent, lambda traits: traits.reach == "container"),
    (events.InternalEvent, lambda traits: traits.origin == "service"),
    (
        events.QuorumEvent,
        lambda traits: traits.can_change("quorum", "copies") and not traits.can_change("lists"),
    ),
    (CaptureStep, lambda traits: traits.reach == "checkpoint" and not traits.changes),
]
"""The unions that are spelled out for type checkers, each with the traits that it stands for."""


def unlisted(kinds):
    """Return the unions that do not have exactly those of these types that their traits select."""
    return [
        union
        for union, selects in UNIONS
        if set(get_args(union)) != {kind for kind in kinds if selects(kind.traits)}
    ]


def test_unions_agree_with_the_traits():
    """Every event class of the format is in each union that its traits call for."""
    kinds = (*events.Event.__subclasses__(), *events.Observe.__subclasses__())
    defined = [kind for kind in kinds if kind.__module__ == events.__name__]

    assert unlisted(defined) == []
    assert set(LINE_CALLS.values()) == {*defined, events.Started, events.Stopped}


def test_unions_without_a_new_event_are_detected():
    """A new event that is left out of a union fails the comparison."""
    kind = type(new_event(origin="application", reach="key", changes={"access"}))

    assert unlisted([*TYPES, kind]) == [
        events.AnyEvent,
        events.Hindrance,
        events.KeyEvent,
        cell.KeyEvent,
    ]


def test_each_kind_of_missing_events_has_a_type():
    assert get_args(trace.Missing) == get_args(events.Missing)
    assert {kind.traits.missing for kind in TYPES} - {None} == {*get_args(trace.Missing)}


def logged(number, about):
    """Return the observation of one event log entry about R."""
    return Observation(logged=(LoggedEvent(number, "R", about),))


@pytest.mark.parametrize(
    ("declared", "seen"),
    [
        ({"changes": {"registry"}}, Observation(registry={"N1": {KEY: {"v": 7}}})),
        ({"changes": {"registry"}}, logged(SAVE_FAILED, KEY)),
        ({"changes": {"containers"}}, logged(SAVE_FAILED, BOX)),
        ({"changes": {"access"}}, logged(REGISTRY_RESTORE_FAILED, KEY)),
        ({"changes": {"lists"}}, logged(SAVE_FAILED, "Software\\Other")),
        ({"changes": {"copies"}}, logged(REGISTRY_RESTORE_FAILED, KEY)),
        ({"changes": {"quorum"}}, logged(SAVE_FAILED, KEY)),
        ({"changes": {"resources"}}, Observation(owners={"G": "N2"})),
        ({"starts": "any"}, Observation(states={"S": "Online"})),
        ({"starts": "any", "reach": "group"}, Observation(states={"S": "Online"})),
    ],
)
def test_observation_is_not_impossible_if_the_traits_allow_it(declared, seen):
    """An observation that nothing else explains is impossible only without the trait."""
    line = TraceLine(4, events.CaptureDelayPasses(), observed=seen)

    assert facts(new_event()).impossible_part(line) == seen
    assert facts(new_event(**declared)).impossible_part(line) is None


def test_deleted_resource_can_explain_a_failed_capture_if_it_deletes_keys():
    """Under that choice of A32, the deletion of a resource can remove a root."""
    seen, deletion = logged(SAVE_FAILED, KEY), events.DeleteClusterResource("S")
    line = TraceLine(4, events.CaptureDelayPasses(), observed=seen)
    removing = rulebook(with_choice(RULES.reading, AmbiguityID.A32, "registry-removed"))

    assert facts(deletion).impossible_part(line) == seen
    assert facts(deletion, rules=removing).impossible_part(line) is None


@pytest.mark.parametrize(
    ("reach", "like"),
    [
        ("key", events.RegDeleteTree("N1", KEY)),
        ("container", events.CryptGenKey("N1", BOX, "two")),
        ("checkpoint", events.LoseStoredCopy("S", "Software\\S")),
        ("resource", events.FailClusterResource("S")),
        ("group", events.MoveClusterGroup("H")),
        ("cluster", events.NodeCrash("N1")),
    ],
)
def test_new_event_is_routed_by_its_reach(reach, like):
    """It goes to the same components and cell as an existing event of that reach."""
    router = Router(initial_layout(initial_state(HEADER)), RULES, "x64")
    route = router.route(TraceLine(2, new_event(reach=reach)), [0, 1])

    assert route == router.route(TraceLine(2, like), [0, 1])


@pytest.mark.parametrize("reach", ["resource", "checkpoint", "group"])
def test_cells_follow_a_new_event_that_changes_states(reach):
    """The cells of the resource that the step names take part in it, and no others."""
    state = initial_state(HEADER)
    cells = dict.fromkeys(initial_layout(state).cells)
    outcome = Outcome(Status.ERROR_SUCCESS, state, RuleID.FAILOVER, moves=(Move("fail", ("S",)),))
    found = affected_cells(state, cells, new_event(reach=reach, changes={"states"}), outcome)

    assert [{*entry.resources} for entry in found] == [{"S"}]


def test_outline_forgets_what_a_new_event_may_have_changed():
    """The upper bound does not rely on a resource whose state the event can change."""
    outlines = [Outline(HEADER.cluster, MSCS_PAGE_RULES) for _ in range(2)]
    outlines[0].add_event(TraceLine(2, new_event()))
    outlines[1].add_event(TraceLine(2, new_event(changes={"states", "access"})))

    assert [
        (outline.persistent["S"], outline.failed, outline.restores_can_fail) for outline in outlines
    ] == [(False, set(), False), (None, {"S"}, True)]


def _is_held_back(event):
    (full,) = step(initial_state(HEADER), events.QuorumChange("full"), RULES)
    return is_unspecified(full.state, event)


@pytest.mark.parametrize(
    ("consumer", "yes", "no"),
    [
        (is_online_trigger, {"starts": "persistent"}, {}),
        (lambda event: has_service_status(TraceLine(2, event, 0)), {}, {"origin": "application"}),
        (_is_held_back, {}, {"origin": "environment"}),
    ],
)
def test_classification_follows_the_traits(consumer, yes, no):
    assert consumer(new_event(**yes))
    assert not consumer(new_event(**no))


def test_online_triggers_are_the_events_that_reports_rely_on():
    """A change to this set changes which rule is blamed and which failures are assumed."""
    assert set(filter(is_online_trigger, get_args(events.AnyEvent))) == {
        events.OnlineClusterResource,
        events.MoveClusterGroup,
        events.FailClusterResource,
        events.NodeCrash,
        events.NodeJoin,
    }
