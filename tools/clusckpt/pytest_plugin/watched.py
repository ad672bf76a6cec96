"""A system whose calls are reported to the oracle, as `CheckpointOracle.watch` returns it."""

from collections.abc import Callable
from functools import partial
from typing import Any

from clusckpt.testkit.conformance.observations import observation_request
from clusckpt.testkit.conformance.program import Program
from clusckpt.testkit.systems.objects import OPERATIONS, Factory, ObjectSystem, event_of
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.trace import Header


class WatchedSystem:
    """Has the methods of the object under test. After each call, it reads every key used so far."""

    def __init__(self, factory: Factory, header: Header, saw: Callable[..., None]) -> None:
        """Create the object. `saw` receives each event and the observation after it."""
        self._adapter, self._saw = ObjectSystem(factory), saw
        self._program = Program(ResetParams(header.cluster, header.registry), ())
        self._adapter.reset(self._program.start)
        self._capabilities = self._adapter.initialize()

    def __getattr__(self, name: str) -> Any:  # noqa: ANN401 - any attribute of the object
        """Return an attribute of the object. An operation is checked when it is called."""
        found = getattr(self._adapter.target, name)
        return partial(self._call, name) if name in OPERATIONS else found

    def _call(self, method: str, /, *arguments: object, **keywords: object) -> None:
        __tracebackhide__ = True
        event = event_of(method, *arguments, **keywords)
        self._adapter.call(event)
        self._program = Program(self._program.start, (*self._program.events, event))
        wanted = observation_request(self._program, self._capabilities.observes)
        self._saw(event, observed=self._adapter.observe(wanted))

    def close(self) -> None:
        """Close the object, if it has a `close` method and is still open."""
        self._adapter.close()
