"""The reference model as a system under test, choosing pseudorandomly among allowed outcomes."""

from collections.abc import Callable
from importlib.metadata import version
from random import Random
from typing import get_args

from clusckpt.files.syntax.locations import LocatedFault, format_location
from clusckpt.files.traces.trace_checks import ClusterNames, event_faults, header_faults
from clusckpt.files.traces.trace_line import CALLS
from clusckpt.testkit.systems.model_view import StateView, observation_of
from clusckpt.testkit.systems.system import Fault, FaultKind, SystemFault
from clusckpt_model.buffers import Listing
from clusckpt_model.initial import initial_state
from clusckpt_model.rules import Rulebook, rulebook
from clusckpt_model.settling import settle, text_of_effect
from clusckpt_model.state import ClusterState
from clusckpt_model.steps import Outcome, step
from clusckpt_model.steps.restore import TooManyOrders
from clusckpt_spec.api.control_codes import UnknownControlCode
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
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation
from clusckpt_spec.readings import Reading

Behaviour = Callable[[ClusterState, AnyEvent, Rulebook], frozenset[Outcome]]
"""Returns the possible outcomes of an event: `step`, or a faulty variant of it."""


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
            detail = str(error)
            advice = "remove the control code from the program"
            fault = Fault(FaultKind.UNSUPPORTED, type(event).__name__, detail, advice)
            raise SystemFault(fault) from error
        except (KeyError, ValueError, TooManyOrders) as error:
            advice = "use only names that exist in this cluster"
            raise _refusal(type(event).__name__, str(error), advice) from error
        # The adapter protocol requires a move to have ended when the call returns.
        possible = frozenset(outcome for outcome in possible if not outcome.begins_move)
        if len(possible) <= 1:
            return next(iter(possible), None)
        return self._random.choice(sorted(possible, key=text_of_effect))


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
