"""The `Outcome` of an event, and helpers that create outcomes."""

from dataclasses import dataclass

from clusckpt_model.buffers import Listing
from clusckpt_model.names import Folded
from clusckpt_model.rules import Change, LogEntry, Move, Transition
from clusckpt_model.state import ClusterState
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.register.record import RuleID


@dataclass(frozen=True, slots=True)
class Outcome:
    """One allowed result of an event.

    Attributes:
        status: the status code that the call returns.
        state: the cluster after the event.
        rule: the rule that determines the status.
        output: the strings that a GET control code returns, or None.
        moves: the elementary steps that led to the state.
        changes: the parts of the state that changed, each with the responsible rule.
        listing: the allowed contents of the output buffer and lpcbBytesReturned.
        logged: the entries that the Cluster service may have written to the event log.
    """

    status: Status
    state: ClusterState
    rule: RuleID
    output: frozenset[str] | None = None
    moves: tuple[Move, ...] = ()
    changes: tuple[Change, ...] = ()
    listing: Listing | None = None
    logged: frozenset[LogEntry] = frozenset()

    @property
    def is_completed(self) -> bool:
        """Whether the call succeeded and no resource is still coming online, as after a move."""
        return self.status is Status.ERROR_SUCCESS and all(
            resource.state is not ResourceState.ONLINE_PENDING
            for resource in self.state.resources.values()
        )

    @property
    def begins_move(self) -> bool:
        """Whether MoveClusterGroup has only accepted the move, and internal steps carry it out."""
        is_pending = self.status is Status.ERROR_IO_PENDING
        return is_pending and self.rule is RuleID.MOVE_GROUP and not self.moves


def outcome(
    status: Status,
    transition: Transition,
    rule: RuleID,
    output: frozenset[str] | None = None,
    listing: Listing | None = None,
) -> Outcome:
    """Return the outcome that ends a transition with the given status."""
    details = transition.moves, transition.changes, listing, transition.logged
    return Outcome(status, transition.state, rule, output, *details)


def unchanged(status: Status, state: ClusterState, rule: RuleID) -> frozenset[Outcome]:
    """Return a single outcome with the given status and an unchanged state."""
    return frozenset({Outcome(status, state, rule)})


def refusals(state: ClusterState, rule: RuleID, *errors: tuple[bool, Status]) -> frozenset[Outcome]:
    """Return an outcome for each error whose condition holds. No source ranks the errors."""
    return frozenset(Outcome(status, state, rule) for applies, status in errors if applies)


def precondition_failure(state: ClusterState, resource: Folded, rule: RuleID) -> frozenset[Outcome]:
    """Return the failure if no node is up or the resource does not exist, else the empty set."""
    if not state.is_served:
        return unchanged(Status.UNSPECIFIED_FAILURE, state, rule)
    if resource not in state.resources:
        return unchanged(Status.ERROR_RESOURCE_NOT_FOUND, state, rule)
    return frozenset()
