"""The events that traces and the reference model share: API calls and cluster events.

An API call is named after its Windows function. The `view` of a registry call is the registry view
of its path (KEY_WOW64_32KEY, KEY_WOW64_64KEY or neither). The last events are internal steps of the
Cluster service. Real logs seldom show them, and a trace may omit them.

Each class declares its `Traits`. Code that treats several events alike tests those, so that it also
applies to a new event.
"""

from collections.abc import Set as AbstractSet
from dataclasses import dataclass
from typing import Annotated, ClassVar, Literal

import msgspec

from clusckpt_spec.formats.cluster import View
from clusckpt_spec.formats.values import ByteCount, HexBytes, WrittenValue

Missing = Literal["registry", "lifecycle", "ownership", "hindrances"]
"""The kinds of events that a trace may omit."""

Effect = Literal[
    "registry",  # the keys and values of a node
    "containers",  # the key containers of a node
    "access",  # handles and permissions, unless they go with their key or node
    "resources",  # which resources exist, and how they are configured
    "lists",  # a checkpoint list, and the stored copy of each entry that comes or goes
    "copies",  # the stored copy of a checkpoint that stays listed
    "states",  # the current or persistent state of a resource, or whether its group is moving
    "owners",  # the owner of a group, to another possible owner
    "nodes",  # which nodes are up
    "quorum",
    "backups",
]


@dataclass(frozen=True, slots=True)
class Traits:
    """The most that events of one type can do, under any reading.

    Attributes:
        origin: a Windows call of an `application`; a `request` to the Cluster service; a `tool`
            that shows no status; the `environment`, which cannot be refused; or the `service`.
        reach: what the event acts on. Except for `cluster` and `nothing`, the field of this name
            identifies it.
        changes: what it can change other than by a capture, a restore or the removal of a stored
            copy that no list refers to.
        starts: the resources that can leave Offline during it or because of it: `none`, those that
            their `persistent` state calls for, or `any` in its reach with their dependencies.
        missing: the kind under which a header declares that a log omits it.
        risk: how it disrupts a real cluster in a conformance run.
    """

    origin: Literal["application", "request", "tool", "environment", "service"]
    reach: Literal["key", "container", "checkpoint", "resource", "group", "cluster", "nothing"]
    changes: AbstractSet[Effect]
    starts: Literal["none", "persistent", "any"]
    missing: Missing | None
    risk: str | None

    @property
    def is_write(self) -> bool:
        """Whether an application changes a registry or a key container."""
        return self.origin == "application" and self.can_change("registry", "containers")

    def can_change(self, *effects: Effect) -> bool:
        """Return whether the event can have at least one of these effects."""
        return not self.changes.isdisjoint(effects)


class Event(
    msgspec.Struct,
    frozen=True,
    forbid_unknown_fields=True,
    omit_defaults=True,
    repr_omit_defaults=True,
    tag_field="call",
    tag=lambda name: name,
):
    """Something that happens to the cluster; `call` in a trace names the class."""

    traits: ClassVar[Traits]

    def __init_subclass__(cls) -> None:
        """Reject a class without traits of its own, which would be taken to have no effect."""
        if not isinstance(vars(cls).get("traits"), Traits):
            message = f"{cls.__name__} has no traits; add `traits = Traits(...)` to the class"
            raise TypeError(message)


_WRITE = Traits("application", "key", {"registry"}, starts="none", missing="registry", risk=None)
_BLOCK = Traits("application", "key", {"access"}, starts="none", missing="hindrances", risk=None)
_CAPTURE = Traits("service", "checkpoint", set(), starts="none", missing=None, risk=None)
_DLL_CALL = Traits("service", "resource", {"states"}, starts="none", missing=None, risk=None)
_TRANSFER = Traits(
    "service", "group", {"states", "owners"}, starts="persistent", missing=None, risk=None
)


class RegCreateKeyEx(Event, frozen=True):
    """Create a key on a node, including any missing parent keys."""

    traits = _WRITE
    node: str
    key: str
    view: View = "native"


class RegSetValueEx(Event, frozen=True):
    """Set a value on a node. The key and its parents are created if they are missing."""

    traits = _WRITE
    node: str
    key: str
    name: str
    value: WrittenValue
    view: View = "native"


class RegDeleteValue(Event, frozen=True):
    """Delete a registry value."""

    traits = _WRITE
    node: str
    key: str
    name: str
    view: View = "native"


class RegDeleteTree(Event, frozen=True):
    """Delete a key with all its subkeys and values."""

    traits = _WRITE
    node: str
    key: str
    view: View = "native"


class CryptGenKey(Event, frozen=True):
    r"""Generate new keys in the machine key container `Type\Name\Key` on a node."""

    traits = Traits(
        "application", "container", {"containers"}, starts="none", missing=None, risk=None
    )
    node: str
    container: str
    keys: str
    exportable: bool = True


class RegOpenKeyEx(Event, frozen=True):
    """Open a key on a node and keep the handle. Open handles can block a restore."""

    traits = _BLOCK
    node: str
    key: str
    view: View = "native"


class RegCloseKey(Event, frozen=True):
    """Close every handle to a key on a node."""

    traits = _BLOCK
    node: str
    key: str
    view: View = "native"


class RegSetKeySecurity(Event, frozen=True):
    """Grant or deny the Cluster service write access to a key on a node."""

    traits = _BLOCK
    node: str
    key: str
    writable: bool
    view: View = "native"


class CryptSetProvParam(Event, frozen=True):
    """Grant or deny the Cluster service write access to a key container on a node."""

    traits = Traits(
        "application", "container", {"access"}, starts="none", missing="hindrances", risk=None
    )
    node: str
    container: str
    writable: bool


class ClusterResourceControl(Event, frozen=True):
    """Send a control code, given by name or number, to the Cluster service.

    `input` is the input buffer as a string, and `input_bytes` the same buffer in hexadecimal. If
    both are omitted, the buffer is NULL. `output_size` is cbOutBufferSize in bytes, if known.
    `output_null` is true if lpOutBuffer is NULL. `host_node` is hHostNode (NULL if omitted).
    `access` is the access level of the handle, `caller` the registry view of the calling program,
    if known, and `server` the protocol server state of the node that receives the call.
    """

    traits = Traits("request", "resource", {"lists"}, starts="none", missing=None, risk=None)
    resource: str
    code: str | int
    input: str | None = None
    input_bytes: HexBytes | None = None
    output_size: ByteCount | None = None
    output_null: bool = False
    host_node: str | None = None
    access: Literal["All", "Read"] = "All"
    caller: Literal["32", "64"] | None = None
    server: Literal["read/write", "read-only"] = "read/write"


class CreateClusterResource(Event, frozen=True):
    """Create a resource in a group: offline, with no checkpoints, and allowed on every node."""

    traits = Traits("request", "resource", {"resources"}, starts="none", missing=None, risk=None)
    resource: str
    group: str


class OnlineClusterResource(Event, frozen=True):
    """A request to bring a resource online."""

    traits = Traits("request", "resource", {"states"}, starts="any", missing="lifecycle", risk=None)
    resource: str


class OfflineClusterResource(Event, frozen=True):
    """A request to take a resource offline."""

    traits = Traits(
        "request", "resource", {"states"}, starts="none", missing="lifecycle", risk=None
    )
    resource: str


class FailClusterResource(Event, frozen=True):
    """A resource fails, spontaneously or on request."""

    traits = Traits(
        "tool",
        "resource",
        {"states"},
        starts="persistent",
        missing="lifecycle",
        risk="fails a test resource",
    )
    resource: str


class DeleteClusterResource(Event, frozen=True):
    """A request to delete a resource."""

    traits = Traits(
        "request", "resource", {"resources", "registry"}, starts="none", missing=None, risk=None
    )
    resource: str


class MoveClusterGroup(Event, frozen=True):
    """A request to move a group to `node`, or to the best possible node if `node` is omitted."""

    traits = Traits(
        "request",
        "group",
        {"states", "owners"},
        starts="persistent",
        missing="ownership",
        risk=None,
    )
    group: str
    node: str | None = None


class BackupClusterDatabase(Event, frozen=True):
    """Back up the cluster database, including its checkpoints, to a path."""

    traits = Traits("request", "cluster", {"backups"}, starts="none", missing=None, risk=None)
    path: str


class RestoreClusterDatabase(Event, frozen=True):
    """Restore the cluster database from a path on a node, which then forms the cluster.

    `force` is the bForce parameter. If it is true, other nodes may be active, and they leave the
    cluster.
    """

    traits = Traits(
        "request",
        "cluster",
        {"resources", "lists", "copies", "states", "nodes"},
        starts="any",
        missing=None,
        risk="replaces the cluster database and stops the other nodes",
    )
    path: str
    node: str
    force: bool = False


class NodeCrash(Event, frozen=True):
    """A node stops without taking its resources offline."""

    traits = Traits(
        "environment",
        "cluster",
        {"states", "nodes"},
        starts="persistent",
        missing="ownership",
        risk="stops a node, with all groups on it",
    )
    node: str


class NodeJoin(Event, frozen=True):
    """A node that was down rejoins the cluster."""

    traits = Traits(
        "environment",
        "cluster",
        {"nodes"},
        starts="persistent",
        missing="ownership",
        risk=None,
    )
    node: str


class QuorumChange(Event, frozen=True):
    """The quorum resource comes online, becomes full (it can still be read) or is lost."""

    traits = Traits(
        "environment",
        "cluster",
        {"quorum", "states", "nodes"},
        starts="persistent",
        missing=None,
        risk="fills the quorum, or disconnects it, which stops every node",
    )
    quorum: Literal["online", "full", "lost"]


class LoseStoredCopy(Event, frozen=True):
    """The file of one stored copy is lost from the quorum. The checkpoint remains listed."""

    traits = Traits(
        "environment",
        "checkpoint",
        {"copies"},
        starts="none",
        missing=None,
        risk="deletes a test checkpoint's file from the quorum",
    )
    resource: str
    checkpoint: str


class RecreateCheckpoints(Event, frozen=True):
    """The recovery utility recreates all stored copies of a resource from its current owner."""

    traits = Traits("tool", "resource", {"copies"}, starts="none", missing=None, risk=None)
    resource: str


class CaptureDelayPasses(Event, frozen=True):
    """Enough time passes without changes for all timer-driven captures to complete."""

    traits = Traits("environment", "cluster", set(), starts="none", missing=None, risk=None)


class Observe(Event, frozen=True):
    """Nothing happens. The line only carries an observation."""

    traits = Traits("application", "nothing", set(), starts="none", missing=None, risk=None)


class Alive(Observe, frozen=True):
    """The application of a resource is still running on a node. Nothing changes.

    `next` is the number of seconds until the next such line is due.
    """

    traits = Traits("application", "resource", set(), starts="none", missing=None, risk=None)
    resource: str
    node: str
    next: Annotated[float, msgspec.Meta(ge=0)] | None = None


class Died(Event, frozen=True):
    """The application of a resource ends without a save, and stays offline until it is started."""

    traits = Traits("tool", "resource", {"states"}, starts="none", missing=None, risk=None)
    resource: str


class FailoverClusterGroup(Event, frozen=True):
    """The Cluster service transfers a group to another node, after a failure or in a move."""

    traits = _TRANSFER
    group: str
    node: str


class BringOnline(Event, frozen=True):
    """The Cluster service starts to bring a resource to its persistent state, Online."""

    traits = Traits("service", "resource", {"states"}, starts="persistent", missing=None, risk=None)
    resource: str


class TakeOffline(Event, frozen=True):
    """The Cluster service starts to take a resource offline, because its group is moving."""

    traits = Traits("service", "resource", {"states"}, starts="none", missing=None, risk=None)
    resource: str


class RestoreCheckpoint(Event, frozen=True):
    """The Cluster service restores one checkpoint (a key or a container) on the owner."""

    traits = Traits("service", "checkpoint", {"states"}, starts="none", missing=None, risk=None)
    resource: str
    checkpoint: str


class DllOnline(Event, frozen=True):
    """The Online entry point of the resource DLL has run, and the resource is online."""

    traits = _DLL_CALL
    resource: str


class DllOffline(Event, frozen=True):
    """The Offline entry point of the resource DLL has run, and the resource is offline."""

    traits = _DLL_CALL
    resource: str


class DllTerminate(Event, frozen=True):
    """The Terminate entry point of the resource DLL has run instead of Offline."""

    traits = _DLL_CALL
    resource: str


class CaptureCheckpoint(Event, frozen=True):
    """The Cluster service attempts to capture one checkpoint that has changed."""

    traits = _CAPTURE
    resource: str
    checkpoint: str


class TakeSnapshot(Event, frozen=True):
    """The Cluster service takes a snapshot of a changed checkpoint, to store it later."""

    traits = _CAPTURE
    resource: str
    checkpoint: str


class StoreSnapshot(Event, frozen=True):
    """The Cluster service attempts to store the snapshot that it took earlier."""

    traits = _CAPTURE
    resource: str
    checkpoint: str


class FailbackClusterGroup(Event, frozen=True):
    """The Cluster service moves a group back to its most preferred active owner."""

    traits = _TRANSFER
    group: str


class DropStoredCopies(Event, frozen=True):
    """The Cluster service deletes the orphaned stored copies of a deleted resource."""

    traits = Traits("service", "resource", set(), starts="none", missing=None, risk=None)
    resource: str


class Started(OnlineClusterResource, frozen=True):
    """The application of a resource began to run on a node, with its checkpoints restored.

    It implies the move and the online request that are needed. Without a `Stopped` since the last
    start, it also implies that the previous run died.
    """

    traits = Traits(
        "application", "resource", {"states", "owners"}, starts="any", missing=None, risk=None
    )
    node: str


class Stopped(OfflineClusterResource, frozen=True):
    """The application of a resource ended in order on a node. It implies an offline request.

    `asked` is false if the cluster may not have asked for that, as after Ctrl-C. The line is then
    usually a stop, and possibly a death.
    """

    traits = Traits("application", "resource", {"states"}, starts="none", missing=None, risk=None)
    node: str
    asked: bool = True


RunEvent = Started | Stopped
"""Notations of a trace, which the oracle replaces by events of the model."""

# Type checkers need these unions spelled out. A test compares each with the traits.
RegistryWrite = RegCreateKeyEx | RegSetValueEx | RegDeleteValue | RegDeleteTree
Hindrance = RegOpenKeyEx | RegCloseKey | RegSetKeySecurity | CryptSetProvParam
KeyEvent = RegistryWrite | RegOpenKeyEx | RegCloseKey | RegSetKeySecurity
ContainerEvent = CryptGenKey | CryptSetProvParam
QuorumEvent = QuorumChange | LoseStoredCopy | RecreateCheckpoints
InternalEvent = (
    FailoverClusterGroup
    | FailbackClusterGroup
    | BringOnline
    | RestoreCheckpoint
    | DllOnline
    | DllOffline
    | DllTerminate
    | CaptureCheckpoint
    | DropStoredCopies
    | TakeSnapshot
    | StoreSnapshot
    | TakeOffline
)
TraceOnly = Observe | Alive | Died
"""The events of the model that an adapter is never sent."""
AnyEvent = (
    RegistryWrite
    | CryptGenKey
    | Hindrance
    | ClusterResourceControl
    | CreateClusterResource
    | OnlineClusterResource
    | OfflineClusterResource
    | FailClusterResource
    | DeleteClusterResource
    | MoveClusterGroup
    | BackupClusterDatabase
    | RestoreClusterDatabase
    | NodeCrash
    | NodeJoin
    | QuorumEvent
    | CaptureDelayPasses
    | TraceOnly
    | InternalEvent
)
