"""A wait-for graph of control code calls, which shows that checkpoint codes cannot deadlock.

MsCS "Checkpointing": "the Cluster service does not pass any of the control codes involved with
checkpointing to resource DLLs, which means that resource DLLs can use the checkpointing control
codes freely without risking deadlocks" (CKPT-NOT-PASSED-TO-DLL). Start with `wait_for_graph`.
`clusckpt_spec.system.calls` models the same behaviour as a transition system, and
`tests.support.proofs.agreement.wait_comparison` compares the two.

A cycle in the graph is a deadlock. An entry point that has issued no control code always returns,
so it is omitted. Startup is also omitted, because it runs once for the whole DLL, before any
resource exists.

The Cluster service has one vertex for each call, because it handles calls concurrently. A single
vertex would create false cycles, for example when a DLL adds a checkpoint while the service is
forwarding another DLL's control code to it.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from enum import StrEnum
from itertools import pairwise

import networkx as nx

from clusckpt_model.names import fold
from clusckpt_spec.api.control_codes import ControlCode
from clusckpt_spec.register.record import RuleID

__all__ = [
    "Caller",
    "ClusterService",
    "Code",
    "ControlCall",
    "DllEntryPoint",
    "EntryPoint",
    "OrdinaryCode",
    "ResourceMonitor",
    "WaitForGraph",
    "Waiter",
    "closed_cycle",
    "explain_cycle",
    "wait_for_graph",
]


class EntryPoint(StrEnum):
    """A resource DLL entry point, by its documented name (MsCS, entry-point functions)."""

    OPEN = "Open"
    """The DLL gets to know a resource; it may add checkpoints here (MsCS/implementing-open)."""
    CLOSE = "Close"
    """The DLL has to forget a resource."""
    ONLINE = "Online"
    """A resource is to come online."""
    OFFLINE = "Offline"
    """A resource is to go offline in order."""
    TERMINATE = "Terminate"
    """A resource is to go offline at once, in order or not."""
    LOOKS_ALIVE = "LooksAlive"
    """A quick look at whether a resource is working."""
    IS_ALIVE = "IsAlive"
    """A thorough look at whether a resource is working."""
    ARBITRATE = "Arbitrate"
    """A node tries to get hold of a quorum-capable resource."""
    RELEASE = "Release"
    """A node lets go of a quorum-capable resource."""
    RESOURCE_CONTROL = "ResourceControl"
    """A control code for a resource has been passed on to its DLL."""
    RESOURCE_TYPE_CONTROL = "ResourceTypeControl"
    """A control code for a resource type has been passed on to its DLL."""


class OrdinaryCode(StrEnum):
    """Examples of control codes unrelated to checkpoints, which the resource DLL handles.

    Source: MsCS, pages of these codes and of the ResourceControl entry point.
    """

    GET_PRIVATE_PROPERTIES = "CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTIES"
    """Ask a resource for the properties that only its DLL knows."""
    VALIDATE_PRIVATE_PROPERTIES = "CLUSCTL_RESOURCE_VALIDATE_PRIVATE_PROPERTIES"
    """Ask a resource whether it would take such properties."""
    SET_PRIVATE_PROPERTIES = "CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES"
    """Give a resource such properties."""


Code = ControlCode | OrdinaryCode


@dataclass(frozen=True, slots=True)
class ControlCall:
    """A control code call that has not returned yet.

    `resource` and `inside` are the resource and entry point that issued it; both are None for an
    external program. `target` is the resource that receives it. `on_its_way` is false for an
    ordinary code that the Cluster service has not forwarded yet.
    """

    resource: str | None
    inside: EntryPoint | None
    code: Code
    target: str
    on_its_way: bool = True

    @property
    def passed_to_dll(self) -> bool:
        """Whether the DLL of the target has to handle the code: never for a checkpoint code.

        Rule: CKPT-NOT-PASSED-TO-DLL.

        >>> ControlCall(None, None, ControlCode.GET_CRYPTO_CHECKPOINTS, "SQL").passed_to_dll
        False
        >>> ControlCall(None, None, OrdinaryCode.GET_PRIVATE_PROPERTIES, "SQL").passed_to_dll
        True
        """
        return self.on_its_way and not isinstance(self.code, ControlCode)

    @property
    def published_name(self) -> str:
        """The name of the code in the documents."""
        return self.code.published_name if isinstance(self.code, ControlCode) else self.code.value


@dataclass(frozen=True, slots=True)
class Caller:
    """The external program, such as an administration tool, that issued the call `call`."""

    call: int

    def __str__(self) -> str:
        """Return a name for use in a sentence."""
        return f"the caller of call {self.call}"


@dataclass(frozen=True, slots=True)
class ClusterService:
    """The part of the Cluster service that handles the call `call`."""

    call: int

    def __str__(self) -> str:
        """Return a name for use in a sentence."""
        return f"the cluster service, busy with call {self.call}"


@dataclass(frozen=True, slots=True)
class ResourceMonitor:
    """The resource monitor of a resource, which calls the entry points of its DLL."""

    resource: str

    def __str__(self) -> str:
        """Return a name for use in a sentence."""
        return f"the resource monitor of {self.resource}"


@dataclass(frozen=True, slots=True)
class DllEntryPoint:
    """An entry point of a resource's DLL that is running or waiting to run."""

    resource: str
    entry_point: EntryPoint

    def __str__(self) -> str:
        """Return a name for use in a sentence."""
        return f"{self.entry_point} of {self.resource}"


Waiter = Caller | ClusterService | ResourceMonitor | DllEntryPoint


type WaitForGraph = nx.DiGraph[Waiter]
Wait = tuple[Waiter, Waiter, str]
"""Who waits, for whom, and why."""

ONE_AT_A_TIME = "a resource DLL handles only one call at a time for each resource"


def wait_for_graph(calls: Iterable[ControlCall]) -> WaitForGraph:
    """Return the wait-for graph. The `because` attribute of an edge is the reason for waiting.

    Names of resources are case-insensitive, and keep their first spelling. Calls are
    numbered from 1.

    Rule: CKPT-NOT-PASSED-TO-DLL.

    >>> from clusckpt_spec.api.control_codes import ControlCode
    >>> add = ControlCall("SQL", EntryPoint.ONLINE, ControlCode.ADD_REGISTRY_CHECKPOINT, "SQL")
    >>> [(str(one), str(other)) for one, other in wait_for_graph([add]).edges]
    [('Online of SQL', 'the cluster service, busy with call 1')]
    """
    numbered = list(enumerate(_spelled_alike(calls), start=1))
    graph: WaitForGraph = nx.DiGraph()
    for waiting, awaited, because in _waits(numbered):
        graph.add_edge(waiting, awaited, because=because)
    return graph


def closed_cycle(graph: WaitForGraph) -> list[Waiter] | None:
    """Return a cycle of parties in which each waits for the next, or None if there is none.

    >>> from tests.support.model.waits.wait_graph import OrdinaryCode
    >>> ask = ControlCall("SQL", EntryPoint.ONLINE, OrdinaryCode.GET_PRIVATE_PROPERTIES, "SQL")
    >>> [str(waiter) for waiter in closed_cycle(wait_for_graph([ask]))][-1]
    'ResourceControl of SQL'
    """
    try:
        return [edge[0] for edge in nx.find_cycle(graph)]
    except nx.NetworkXNoCycle:
        return None


def _waits(numbered: Sequence[tuple[int, ControlCall]]) -> Iterator[Wait]:
    for number, call in numbered:
        yield _issuer(number, call), ClusterService(number), _issued(call)
        if call.passed_to_dll:
            yield from _passed_on(number, call)
    answering = {call.target for _, call in numbered if call.passed_to_dll}
    for _, call in numbered:
        if call.resource in answering and call.inside not in {None, EntryPoint.RESOURCE_CONTROL}:
            due = DllEntryPoint(call.resource, EntryPoint.RESOURCE_CONTROL)
            yield due, DllEntryPoint(call.resource, call.inside), ONE_AT_A_TIME


def _issuer(number: int, call: ControlCall) -> Waiter:
    if call.resource is None or call.inside is None:
        return Caller(number)
    return DllEntryPoint(call.resource, call.inside)


def _issued(call: ControlCall) -> str:
    return f"it has issued {call.published_name} for {call.target}"


def _passed_on(number: int, call: ControlCall) -> Iterator[Wait]:
    monitor = ResourceMonitor(call.target)
    yield ClusterService(number), monitor, "it forwarded the control code and needs the reply"
    due = DllEntryPoint(call.target, EntryPoint.RESOURCE_CONTROL)
    yield monitor, due, "this DLL entry point handles the control code"


def _spelled_alike(calls: Iterable[ControlCall]) -> Iterator[ControlCall]:
    """Return the calls with each resource name in a single case."""
    spelled: dict[str, str] = {}
    for call in calls:
        resource = call.resource and spelled.setdefault(fold(call.resource), call.resource)
        target = spelled.setdefault(fold(call.target), call.target)
        yield ControlCall(resource, call.inside, call.code, target, call.on_its_way)


NO_CYCLE = (
    "no deadlock: the wait-for graph has no cycle. The cluster service handles "
    f"checkpoint codes itself and passes none to a resource DLL ({RuleID.NOT_PASSED_TO_DLL})."
)


def explain_cycle(calls: Iterable[ControlCall]) -> str:
    """Describe which parties wait for each other and why, or report that there is no deadlock.

    Rule: CKPT-NOT-PASSED-TO-DLL.

    >>> from tests.support.model.waits.wait_graph import EntryPoint, OrdinaryCode
    >>> from clusckpt_spec.api.control_codes import ControlCode
    >>> def describe(code):
    ...     print(explain_cycle([ControlCall("SQL", EntryPoint.ONLINE, code, "SQL")]))
    >>> describe(OrdinaryCode.GET_PRIVATE_PROPERTIES)  # doctest: +NORMALIZE_WHITESPACE
    deadlock: 4 parties wait for each other in a cycle:
      Online of SQL
        waits for the cluster service, busy with call 1:
        it has issued CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTIES for SQL
      the cluster service, busy with call 1
        waits for the resource monitor of SQL:
        it forwarded the control code and needs the reply
      the resource monitor of SQL
        waits for ResourceControl of SQL:
        this DLL entry point handles the control code
      ResourceControl of SQL
        waits for Online of SQL:
        a resource DLL handles only one call at a time for each resource
    >>> describe(ControlCode.ADD_REGISTRY_CHECKPOINT)  # doctest: +NORMALIZE_WHITESPACE
    no deadlock: the wait-for graph has no cycle. The cluster service handles checkpoint
    codes itself and passes none to a resource DLL (CKPT-NOT-PASSED-TO-DLL).
    """
    graph = wait_for_graph(calls)
    cycle = closed_cycle(graph)
    if cycle is None:
        return NO_CYCLE
    heading = f"deadlock: {len(cycle)} parties wait for each other in a cycle:"
    waits = (_wait(graph, one, other) for one, other in pairwise([*cycle, cycle[0]]))
    return "\n".join((heading, *waits))


def _wait(graph: WaitForGraph, waiting: Waiter, awaited: Waiter) -> str:
    because: str = graph.edges[waiting, awaited]["because"]
    return f"  {waiting}\n    waits for {awaited}:\n    {because}"
