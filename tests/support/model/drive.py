"""A test driver that applies events to the reference model and checks their statuses."""

from collections.abc import Mapping
from dataclasses import replace

from clusckpt_model.initial import crypto_checkpoint, initial_state
from clusckpt_model.names import fold, parse_path
from clusckpt_model.registry import RegistryKey, find
from clusckpt_model.rules import MSCS_PAGE_RULES, Rulebook, rulebook
from clusckpt_model.state import CheckpointKind, CheckpointName, ClusterState, Container, Copy
from clusckpt_model.steps import Outcome, internal_events, step
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
from clusckpt_spec.formats.events import (
    AnyEvent,
    ClusterResourceControl,
    InternalEvent,
    MoveClusterGroup,
    RegSetValueEx,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header
from clusckpt_spec.readings import MSCS, MSCS_PAGE, Product, Reading

ADD = "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT"
DELETE = "CLUSCTL_RESOURCE_DELETE_REGISTRY_CHECKPOINT"
GET = "CLUSCTL_RESOURCE_GET_REGISTRY_CHECKPOINTS"
ADD_CRYPTO = "CLUSCTL_RESOURCE_ADD_CRYPTO_CHECKPOINT"
DELETE_CRYPTO = "CLUSCTL_RESOURCE_DELETE_CRYPTO_CHECKPOINT"


def rules_with(
    choices: Mapping[AmbiguityID, str], base: Reading = MSCS_PAGE, product: Product = MSCS
) -> Rulebook:
    """Return the rulebook of a built-in reading, with the given choices and product applied."""
    changed = {**base.choices, **choices}
    return rulebook(replace(base, name="made-up", choices=changed, product=product))


def _text(key: RegistryKey | None) -> str | None:
    value = None if key is None else key.values.get(fold("v"))
    return None if value is None else value.content.decode("utf-16-le").rstrip("\0")


class Driver:
    """A model cluster and its current state. By default, resource A is on N1 and B is on N2."""

    def __init__(self, rules: Rulebook = MSCS_PAGE_RULES, *resources: Resource) -> None:
        """Start with resources A and B, or with the given ones in groups GA and GB."""
        chosen = resources or (Resource("A", group="GA"), Resource("B", group="GB"))
        groups = (Group("GA", owner="N1"), Group("GB", owner="N2"))
        cluster = Cluster(CLUSTER_FORMAT, ("N1", "N2"), groups, chosen)
        self.rules = rules
        self.state: ClusterState = initial_state(Header(TRACE_FORMAT, cluster))

    def statuses(self, event: AnyEvent) -> set[Status]:
        """Return every status that an event may have."""
        return {outcome.status for outcome in self.outcomes(event)}

    def outcomes(self, event: AnyEvent) -> frozenset[Outcome]:
        """Return every possible outcome of an event."""
        return step(self.state, event, self.rules)

    def do(self, event: AnyEvent, status: Status = Status.ERROR_SUCCESS) -> Outcome:
        """Apply an event, which must have exactly one plainest outcome with the given status.

        In it every restore that can fail does, and the call does no optional work. A move changes
        the owner; see `begin_move` for its other outcome.
        """
        ranks = {
            one: self._rank(one)
            for one in self.outcomes(event)
            if one.status is status and not one.begins_move
        }
        (outcome,) = (one for one in ranks if ranks[one] == min(ranks.values()))
        self.state = outcome.state
        return outcome

    def _rank(self, outcome: Outcome) -> tuple[int, ...]:
        """Rank an outcome. One that returns 997 does as little as possible, and others finish."""
        before, after = self.state.resources, outcome.state.resources
        changed = sum(
            name in before and entry.persistent_online != before[name].persistent_online
            for name, entry in after.items()
        )
        if outcome.status is Status.ERROR_IO_PENDING:
            return changed, len(outcome.moves), -len(outcome.logged)
        pending = sum(entry.state is ResourceState.ONLINE_PENDING for entry in after.values())
        return changed, -len(outcome.logged), pending, len(outcome.moves)

    def begin_move(self, group: str, node: str) -> None:
        """Request a move, and leave all of its steps to the Cluster service."""
        outcomes = self.outcomes(MoveClusterGroup(group, node))
        (self.state,) = (outcome.state for outcome in outcomes if outcome.begins_move)

    def write(self, node: str, key: str, text: str) -> Outcome:
        """Set the value `v` under a key of a node."""
        return self.do(RegSetValueEx(node, key, "v", text))

    def control(
        self, resource: str, code: str, text: str | None, status: Status = Status.ERROR_SUCCESS
    ) -> Outcome:
        """Issue a control code."""
        return self.do(ClusterResourceControl(resource, code, text), status)

    def value(self, node: str, key: str) -> str | None:
        """Return the text of the value `v` under a key of a node, or None."""
        return _text(find(self.state.nodes[fold(node)].registry, parse_path(key)))

    def copy(self, resource: str, key: str) -> Copy | None:
        """Return the stored copy of a root, or None."""
        name = CheckpointName(CheckpointKind.REGISTRY, fold(key))
        return self.state.copies.get((fold(resource), name))

    def resource_state(self, resource: str) -> ResourceState:
        """Return the state of a resource."""
        return self.state.resources[fold(resource)].state

    def copied(self, resource: str, key: str) -> str | None:
        """Return the text of the value `v` at the root of a stored copy, or None."""
        copy = self.copy(resource, key)
        return _text(copy) if isinstance(copy, RegistryKey) else None

    def copied_keys(self, resource: str, container: str) -> str | None:
        """Return the keys in the stored copy of a container, or None."""
        copy = self.state.copies.get((fold(resource), crypto_checkpoint(container).name))
        return copy.keys if isinstance(copy, Container) else None

    def can(self, event: AnyEvent) -> bool:
        """Return whether an event is enabled."""
        return bool(self.outcomes(event))

    def by_itself(self) -> list[InternalEvent]:
        """Return the internal events that the Cluster service may perform now."""
        return list(internal_events(self.state, self.rules))


def with_root(rules: Rulebook = MSCS_PAGE_RULES) -> Driver:
    r"""Return a cluster where A is offline on N1 and has the root Software\Acme, with v=first."""
    driver = Driver(rules)
    driver.write("N1", "Software\\Acme", "first")
    driver.control("A", ADD, "Software\\Acme")
    return driver
