"""Negative controls for the group monitors: one violating step for each monitor and rule."""

from clusckpt_model.names import fold
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import (
    DeleteClusterResource,
    FailClusterResource,
    FailoverClusterGroup,
    MoveClusterGroup,
    NodeCrash,
    OfflineClusterResource,
    OnlineClusterResource,
)
from clusckpt_spec.register import RuleID
from tests.support.monitors import groups
from tests.support.monitors.scenes import (
    ONLINE,
    Control,
    answer,
    in_state,
    on_resource,
    owned_by,
)

OFFLINE = OfflineClusterResource("A")
FAIL = FailClusterResource("A")
DELETE = DeleteClusterResource("A")
MOVE = MoveClusterGroup("GA", "N2")
PENDING = (ONLINE, Status.ERROR_IO_PENDING)
NEEDS_C = on_resource("A", dependencies=frozenset({fold("C")}))

GROUP_CONTROLS = (
    Control(
        "an online request is forgotten",
        groups.online_answers,
        RuleID.ONLINE_STATES,
        (),
        ONLINE,
        on_resource("A", persistent_online=False),
    ),
    Control(
        "an online request is refused",
        groups.online_answers,
        RuleID.ONLINE_STATES,
        (),
        ONLINE,
        answer(Status.ERROR_INVALID_STATE),
    ),
    Control(
        "an online request on a node that is down succeeds",
        groups.online_answers,
        RuleID.ONLINE_STATES,
        (NodeCrash("N1"),),
        ONLINE,
        answer(Status.ERROR_SUCCESS),
        Status.UNSPECIFIED_FAILURE,
    ),
    Control(
        "a second online request is accepted",
        groups.online_answers,
        RuleID.ONLINE_STATES,
        (PENDING,),
        ONLINE,
        answer(Status.ERROR_IO_PENDING),
        Status.ERROR_INVALID_STATE,
    ),
    Control(
        "an offline request leaves the resource online",
        groups.offline_answers,
        RuleID.OFFLINE_STATES,
        (ONLINE,),
        OFFLINE,
        in_state(ResourceState.ONLINE),
    ),
    Control(
        "an offline request is forgotten",
        groups.offline_answers,
        RuleID.OFFLINE_STATES,
        (),
        OFFLINE,
        on_resource("A", persistent_online=True),
    ),
    Control(
        "a failed resource is taken offline",
        groups.offline_answers,
        RuleID.OFFLINE_STATES,
        (ONLINE, FAIL),
        OFFLINE,
        answer(Status.ERROR_SUCCESS),
        Status.ERROR_RESOURCE_FAILED,
    ),
    Control(
        "a pending resource is taken offline",
        groups.offline_answers,
        RuleID.OFFLINE_STATES,
        (PENDING,),
        OFFLINE,
        answer(Status.ERROR_SUCCESS),
        Status.ERROR_INVALID_STATE,
    ),
    Control(
        "a failure leaves the resource offline",
        groups.offline_answers,
        RuleID.OFFLINE_STATES,
        (ONLINE,),
        FAIL,
        in_state(ResourceState.OFFLINE),
    ),
    Control(
        "a resource that does not exist fails",
        groups.offline_answers,
        RuleID.OFFLINE_STATES,
        (),
        FailClusterResource("X"),
        answer(Status.ERROR_SUCCESS),
        Status.ERROR_RESOURCE_NOT_FOUND,
    ),
    Control(
        "an online resource is deleted",
        groups.deletes_what_nothing_needs,
        RuleID.DELETE_STATES,
        (ONLINE,),
        DELETE,
        answer(Status.ERROR_SUCCESS),
        Status.ERROR_RESOURCE_ONLINE,
    ),
    Control(
        "a resource at rest is not deleted",
        groups.deletes_what_nothing_needs,
        RuleID.DELETE_STATES,
        (),
        DELETE,
        answer(Status.UNSPECIFIED_FAILURE),
    ),
    Control(
        "a move leaves a resource offline",
        groups.move_answers,
        RuleID.MOVE_GROUP,
        (ONLINE,),
        MOVE,
        in_state(ResourceState.OFFLINE),
    ),
    Control(
        "a move brings up what was offline",
        groups.move_answers,
        RuleID.MOVE_GROUP,
        (),
        MOVE,
        in_state(ResourceState.ONLINE),
    ),
    Control(
        "a move moves nothing",
        groups.move_answers,
        RuleID.MOVE_GROUP,
        (),
        MOVE,
        owned_by("GA", "N1"),
    ),
    Control(
        "a move that is done fails",
        groups.move_answers,
        RuleID.MOVE_GROUP,
        (),
        MOVE,
        answer(Status.UNSPECIFIED_FAILURE),
    ),
    Control(
        "a move to the owner fails",
        groups.move_answers,
        RuleID.MOVE_GROUP,
        (),
        MoveClusterGroup("GA", "N1"),
        answer(Status.UNSPECIFIED_FAILURE),
    ),
    Control(
        "a move to a node that is down succeeds",
        groups.move_answers,
        RuleID.MOVE_GROUP,
        (NodeCrash("N2"),),
        MOVE,
        answer(Status.ERROR_SUCCESS),
        Status.UNSPECIFIED_FAILURE,
    ),
    Control(
        "a move of no group succeeds",
        groups.move_answers,
        RuleID.MOVE_GROUP,
        (),
        MoveClusterGroup("GX"),
        answer(Status.ERROR_SUCCESS),
        Status.ERROR_GROUP_NOT_FOUND,
    ),
    Control(
        "a failover goes nowhere",
        groups.failover_has_a_reason,
        RuleID.FAILOVER,
        (NodeCrash("N1"),),
        FailoverClusterGroup("GA", "N2"),
        owned_by("GA", "N1"),
    ),
    Control(
        "a resource is online before what it needs",
        groups.online_after_dependencies,
        RuleID.ONLINE_STATES,
        (),
        ONLINE,
        NEEDS_C,
    ),
    Control(
        "a resource is offline before what needs it",
        groups.offline_after_dependents,
        RuleID.OFFLINE_STATES,
        (OnlineClusterResource("C"), ONLINE),
        OfflineClusterResource("C"),
        NEEDS_C,
    ),
)
"""Controls for requests, dependencies, and the owners of groups."""
