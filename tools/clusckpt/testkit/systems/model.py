"""The reference model as a system under test, choosing pseudorandomly among allowed outcomes.

After each call, internal steps run until nothing is pending. Timer captures wait for
`CaptureDelayPasses`. A resource DLL always finishes in time, so Terminate runs only if no other
step is possible. Failover, failback and automatic restarts follow only failures and recoveries,
never an offline or move request.

Outcomes are sorted by `canonical_text`, because the iteration order of sets and maps depends on
string hashing, which varies between processes.
"""

from collections.abc import Callable, Mapping
from collections.abc import Set as AbstractSet
from functools import lru_cache
from importlib.metadata import version
from random import Random
from typing import Any, get_args

from clusckpt.files.locations import LocatedFault, format_location
from clusckpt.files.trace_checks import ClusterNames, event_faults, header_faults
from clusckpt.files.trace_line import CALLS
from clusckpt.testkit.systems.model_view import StateView, observation_of
from clusckpt.testkit.systems.system import Fault, FaultKind, SystemFault
from clusckpt_model.buffers import Listing
from clusckpt_model.initial import initial_state
from clusckpt_model.names import fold
from clusckpt_model.registry import RegistryKey, Value
from clusckpt_model.rules import LogEntry, Rulebook, rulebook
from clusckpt_model.state import ClusterState
from clusckpt_model.steps import Outcome, internal_events, step
from clusckpt_model.steps.internal import CaptureStep
from clusckpt_model.steps.restore import TooManyOrders, restorable
from clusckpt_spec.api.control_codes import UnknownControlCode
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats.adapter import (
    ADAPTER_PROTOCOL,
    Answer,
    Capabilities,
    Implementation,
    Observable,
    ObserveParams,
    ResetParams,
)
from clusckpt_spec.formats.events import (
    AnyEvent,
    BringOnline,
    DllTerminate,
    FailbackClusterGroup,
    FailoverClusterGroup,
    InternalEvent,
    RestoreCheckpoint,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation
from clusckpt_spec.readings import Reading


def canonical_text(value: object) -> str:
    """Serialize a model value deterministically, with its sets and maps sorted.

    >>> canonical_text(frozenset({"b", "a"}))
    "{'a' 'b'}"
    """
    if isinstance(value, str | int | Value):
        return repr(value)
    # Recent versions of msgspec define the attribute only on the class.
    if hasattr(type(value), "__match_args__"):
        return _text_of_tree(value) if isinstance(value, RegistryKey) else _text_of_record(value)
    if isinstance(value, Mapping):
        entries = [f"{canonical_text(key)}:{canonical_text(item)}" for key, item in value.items()]
        return "{" + " ".join(sorted(entries)) + "}"
    if isinstance(value, AbstractSet):
        return "{" + " ".join(sorted(canonical_text(item) for item in value)) + "}"
    if isinstance(value, tuple | list):
        return "(" + " ".join(canonical_text(item) for item in value) + ")"
    return repr(value)


@lru_cache(maxsize=4096)
def _text_of_record(record: Any) -> str:  # noqa: ANN401 - of any class with fields
    """Serialize a record. The result is cached because successive states share most records."""
    kind = type(record)
    inner = [f"{name}={canonical_text(getattr(record, name))}" for name in kind.__match_args__]
    return f"{kind.__name__}({' '.join(inner)})"


@lru_cache(maxsize=256)
def _text_of_tree(tree: RegistryKey) -> str:
    """Serialize a tree breadth first, because it can be deep, and without its cached hashes."""
    keys, parts = [tree], []
    for key in keys:
        below = [key.subkeys[name] for name in sorted(key.subkeys)]
        parts.append(f"{canonical_text(key.values)}{[name for name, _ in below]}")
        keys += (subkey for _, subkey in below)
    return f"RegistryKey({' '.join(parts)})"


Behaviour = Callable[[ClusterState, AnyEvent, Rulebook], frozenset[Outcome]]
"""Returns the possible outcomes of an event: `step`, or a faulty variant of it."""

Choose = Callable[[ClusterState, AnyEvent], Outcome | None]
"""Selects one outcome of an event in a state, or returns None if the event is impossible."""

_OWNER_CHANGES = (FailoverClusterGroup, FailbackClusterGroup)
_RECOVERY_STEPS = (*_OWNER_CHANGES, BringOnline)


def settle(
    outcome: Outcome, event: AnyEvent, rules: Rulebook, choose: Choose
) -> tuple[ClusterState, frozenset[LogEntry]]:
    """Run internal steps until none is pending, and return the final state and the log entries.

    Each step runs at most once between changes of owner, so a failing step is not retried forever.

    Args:
        outcome: the outcome of the event.
        event: the event that was just applied.
        rules: the rulebook, which carries the reading.
        choose: selects the outcome of each internal step.

    >>> from clusckpt.examples import two_nodes
    >>> from clusckpt_model.rules import MSCS_PAGE_RULES
    >>> from clusckpt_model.steps import step
    >>> def first(state, event):
    ...     return min(step(state, event), key=str)
    >>> from clusckpt_spec.formats.events import NodeCrash
    >>> crash = NodeCrash("N1")
    >>> crashed = first(two_nodes(), crash)
    >>> settle(crashed, crash, MSCS_PAGE_RULES, first)[0].owner_of("A")
    'N2'
    """
    state, logged = outcome.state, outcome.logged
    done: set[InternalEvent] = set()
    # A request for one resource or group does its own starts. Other events leave them to recovery.
    traits = event.traits
    is_direct = traits.origin == "service" or (
        traits.origin == "request" and traits.reach != "cluster"
    )
    unasked = traits.starts != "none" and not is_direct
    while (internal := _next_internal_step(state, rules, done, unasked=unasked)) is not None:
        if isinstance(internal, _OWNER_CHANGES):
            done = {step_taken for step_taken in done if isinstance(step_taken, _OWNER_CHANGES)}
        done.add(internal)
        if (further := choose(state, internal)) is not None:
            if (
                0
                < _restores_left(further.state, internal, rules)
                < _restores_left(state, internal, rules)
            ):
                done.remove(internal)
            state, logged = further.state, logged | further.logged
    return state, logged


def _restores_left(state: ClusterState, event: InternalEvent, rules: Rulebook) -> int:
    """Count the restores that an event can still stand for. Roots in two views can share a name."""
    if not isinstance(event, RestoreCheckpoint):
        return 0
    due = restorable(rules, state, fold(event.resource))
    return sum(rules.names(event.checkpoint, entry) for entry in due)


def _next_internal_step(
    state: ClusterState, rules: Rulebook, done: set[InternalEvent], *, unasked: bool
) -> InternalEvent | None:
    """Return the next internal step, if any. Failover and failback take priority."""
    possible = [
        event
        for event in internal_events(state, rules)
        if event not in done
        and not _is_timer_capture(state, event)
        and (unasked or not isinstance(event, _RECOVERY_STEPS))
    ]
    return min(possible, key=_rank, default=None)


def _rank(event: InternalEvent) -> int:
    if isinstance(event, _OWNER_CHANGES):
        return 0
    return 2 if isinstance(event, DllTerminate) else 1


def _is_timer_capture(state: ClusterState, event: InternalEvent) -> bool:
    """Return whether an event is a timer capture, as opposed to a save while going offline."""
    if not isinstance(event, CaptureStep):
        return False
    return state.resources[fold(event.resource)].state is not ResourceState.OFFLINE_PENDING


class ModelSystem:
    """The reference model under one reading. A seed selects among the allowed outcomes.

    Args:
        rules: a reading, or a rulebook of one, such as that of a planted bug.
        seed: the same seed makes the same choices after every `reset`, in every process.
        behaviour: the step function, which a planted bug may replace.

    >>> from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
    >>> from clusckpt_spec.formats.events import OnlineClusterResource
    >>> from clusckpt_spec.readings import MSCS_PAGE
    >>> cluster = Cluster(CLUSTER_FORMAT, ("N1",), (Group("G"),), (Resource("R", "G"),))
    >>> system = ModelSystem(MSCS_PAGE)
    >>> system.reset(ResetParams(cluster))
    >>> _ = system.call(OnlineClusterResource("R"))
    >>> system.observe(ObserveParams(states=("R",))).states
    {'R': 'Online'}
    """

    def __init__(
        self, rules: Reading | Rulebook, *, seed: int = 0, behaviour: Behaviour = step
    ) -> None:
        """Store the settings. There is no cluster until `reset` is called."""
        self._rules = rulebook(rules) if isinstance(rules, Reading) else rules
        self._behaviour = behaviour
        self._seed = seed
        self._random = Random(seed)  # noqa: S311 - not used for security
        self._view: StateView | None = None
        self._names: ClusterNames | None = None

    def initialize(self) -> Capabilities:
        """Declare every call and every observation."""
        name = f"clusckpt reference model, {self._rules.reading.name}"
        implementation = Implementation(name, version("clusckpt"))
        return Capabilities(ADAPTER_PROTOCOL, implementation, tuple(CALLS), get_args(Observable))

    def reset(self, start: ResetParams) -> None:
        """Set up the cluster and reseed the random choices."""
        header = Header(
            TRACE_FORMAT, start.cluster, registry=start.registry, containers=start.containers
        )
        _refuse("reset", next(header_faults(header), None))
        self._random = Random(self._seed)  # noqa: S311 - not used for security
        self._names = ClusterNames.of(start.cluster)
        self._view = StateView(initial_state(header))

    def call(self, event: AnyEvent) -> Answer:
        """Apply one allowed outcome of an event, then the internal steps that follow it."""
        view, names = self._ready(type(event).__name__)
        _refuse(type(event).__name__, next(event_faults(event, names), None))
        outcome = self._chosen(view.state, event)
        if outcome is None:
            detail = "the rules allow no outcome for this call in the current state"
            raise _refusal(
                type(event).__name__, detail, "make the call only when its preconditions hold"
            )
        state, logged = settle(outcome, event, self._rules, self._chosen)
        self._view = StateView(state, event, outcome.listing, logged)
        names.learn(event)
        return _answer(outcome)

    def observe(self, wanted: ObserveParams) -> Observation:
        """Return the requested parts of the current state."""
        view, _ = self._ready("observe")
        return observation_of(view, wanted, self._rules.reading)

    def close(self) -> None:
        """Discard the cluster."""
        self._view = None

    def _ready(self, method: str) -> tuple[StateView, ClusterNames]:
        if self._view is None or self._names is None:
            raise _refusal(method, "no cluster has been set up", "call reset first")
        return self._view, self._names

    def _chosen(self, state: ClusterState, event: AnyEvent) -> Outcome | None:
        """Return one of the allowed outcomes, or None if there is none."""
        try:
            possible = self._behaviour(state, event, self._rules)
        except UnknownControlCode as error:
            detail, advice = str(error), "remove the control code from the program"
            fault = Fault(FaultKind.UNSUPPORTED, type(event).__name__, detail, advice)
            raise SystemFault(fault) from error
        except (KeyError, ValueError, TooManyOrders) as error:
            advice = "use only names that exist in this cluster"
            raise _refusal(type(event).__name__, str(error), advice) from error
        # The adapter protocol requires a move to have ended when the call returns.
        possible = frozenset(outcome for outcome in possible if not outcome.begins_move)
        if len(possible) <= 1:
            return next(iter(possible), None)
        return self._random.choice(sorted(possible, key=_text_of_effect))


def _text_of_effect(outcome: Outcome) -> str:
    """Serialize an outcome without its steps, of which the model reports any one possible order."""
    return canonical_text((outcome.status, outcome.state, outcome.listing, outcome.logged))


def _answer(outcome: Outcome) -> Answer:
    """Return the status name of an outcome and, for a list code, the output buffer."""
    listing = outcome.listing
    if listing is None:
        return Answer(outcome.status.name)
    output = listing.example.hex() if listing.is_written else None
    return Answer(outcome.status.name, output, _bytes_returned(listing))


def _bytes_returned(listing: Listing) -> int:
    """Return the number of bytes written or, if none were, the size that the list needs."""
    return len(listing.example) if listing.is_written else max(listing.sizes)


def _refuse(method: str, found: LocatedFault | None) -> None:
    if found is not None:
        location, fault = found
        detail = f"{fault.came} at {format_location(location)}; expected {fault.allowed}"
        raise _refusal(method, detail, fault.advice)


def _refusal(method: str, detail: str, advice: str) -> SystemFault:
    return SystemFault(Fault(FaultKind.REFUSES, method, detail, advice))
