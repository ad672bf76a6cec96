"""The events that traces and the reference model share: API calls and cluster events.

An API call is named after its Windows function. The `view` of a registry call is the registry view
of its path (KEY_WOW64_32KEY, KEY_WOW64_64KEY or neither). The last events are internal steps of the
Cluster service. Real logs seldom show them, and a trace may omit them.
"""

from typing import Literal

import msgspec

from clusckpt_spec.formats.cluster import View
from clusckpt_spec.formats.values import ByteCount, HexBytes, WrittenValue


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


class RegCreateKeyEx(Event, frozen=True):
    """Create a key on a node, including any missing parent keys."""

    node: str
    key: str
    view: View = "native"


class RegSetValueEx(Event, frozen=True):
    """Set a value on a node. The key and its parents are created if they are missing."""

    node: str
    key: str
    name: str
    value: WrittenValue
    view: View = "native"


class RegDeleteValue(Event, frozen=True):
    """Delete a registry value."""

    node: str
    key: str
    name: str
    view: View = "native"


class RegDeleteTree(Event, frozen=True):
    """Delete a key with all its subkeys and values."""

    node: str
    key: str
    view: View = "native"


class CryptGenKey(Event, frozen=True):
    r"""Generate new keys in the machine key container `Type\Name\Key` on a node."""

    node: str
    container: str
    keys: str
    exportable: bool = True


class RegOpenKeyEx(Event, frozen=True):
    """Open a key on a node and keep the handle. Open handles can block a restore."""

    node: str
    key: str
    view: View = "native"


class RegCloseKey(Event, frozen=True):
    """Close every handle to a key on a node."""

    node: str
    key: str
    view: View = "native"


class RegSetKeySecurity(Event, frozen=True):
    """Grant or deny the Cluster service write access to a key on a node."""

    node: str
    key: str
    writable: bool
    view: View = "native"


class CryptSetProvParam(Event, frozen=True):
    """Grant or deny the Cluster service write access to a key container on a node."""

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

    resource: str
    group: str


class OnlineClusterResource(Event, frozen=True):
    """A request to bring a resource online."""

    resource: str


class OfflineClusterResource(Event, frozen=True):
    """A request to take a resource offline."""

    resource: str


class FailClusterResource(Event, frozen=True):
    """A resource fails, spontaneously or on request."""

    resource: str


class DeleteClusterResource(Event, frozen=True):
    """A request to delete a resource."""

    resource: str


class MoveClusterGroup(Event, frozen=True):
    """A request to move a group to `node`, or to the best possible node if `node` is omitted."""

    group: str
    node: str | None = None


class BackupClusterDatabase(Event, frozen=True):
    """Back up the cluster database, including its checkpoints, to a path."""

    path: str


class RestoreClusterDatabase(Event, frozen=True):
    """Restore the cluster database from a path on a node, which then forms the cluster.

    `force` is the bForce parameter. If it is true, other nodes may be active, and they leave the
    cluster.
    """

    path: str
    node: str
    force: bool = False


class NodeCrash(Event, frozen=True):
    """A node stops without taking its resources offline."""

    node: str


class NodeJoin(Event, frozen=True):
    """A node that was down rejoins the cluster."""

    node: str


class QuorumChange(Event, frozen=True):
    """The quorum resource comes online, becomes full (it can still be read) or is lost."""

    quorum: Literal["online", "full", "lost"]


class LoseStoredCopy(Event, frozen=True):
    """The file of one stored copy is lost from the quorum. The checkpoint remains listed."""

    resource: str
    checkpoint: str


class RecreateCheckpoints(Event, frozen=True):
    """The recovery utility recreates all stored copies of a resource from its current owner."""

    resource: str


class CaptureDelayPasses(Event, frozen=True):
    """Enough time passes without changes for all timer-driven captures to complete."""


class FailoverClusterGroup(Event, frozen=True):
    """The Cluster service transfers a group whose owner is down to another node."""

    group: str
    node: str


class BringOnline(Event, frozen=True):
    """The Cluster service starts to bring a resource to its persistent state, Online."""

    resource: str


class RestoreCheckpoint(Event, frozen=True):
    """The Cluster service restores one checkpoint (a key or a container) on the owner."""

    resource: str
    checkpoint: str


class DllOnline(Event, frozen=True):
    """The Online entry point of the resource DLL has run, and the resource is online."""

    resource: str


class DllOffline(Event, frozen=True):
    """The Offline entry point of the resource DLL has run, and the resource is offline."""

    resource: str


class DllTerminate(Event, frozen=True):
    """The Terminate entry point of the resource DLL has run instead of Offline."""

    resource: str


class CaptureCheckpoint(Event, frozen=True):
    """The Cluster service attempts to capture one checkpoint that has changed."""

    resource: str
    checkpoint: str


class TakeSnapshot(Event, frozen=True):
    """The Cluster service takes a snapshot of a changed checkpoint, to store it later."""

    resource: str
    checkpoint: str


class StoreSnapshot(Event, frozen=True):
    """The Cluster service attempts to store the snapshot that it took earlier."""

    resource: str
    checkpoint: str


class FailbackClusterGroup(Event, frozen=True):
    """The Cluster service moves a group back to its most preferred active owner."""

    group: str


class DropStoredCopies(Event, frozen=True):
    """The Cluster service deletes the orphaned stored copies of a deleted resource."""

    resource: str


RegistryWrite = RegCreateKeyEx | RegSetValueEx | RegDeleteValue | RegDeleteTree
Hindrance = RegOpenKeyEx | RegCloseKey | RegSetKeySecurity | CryptSetProvParam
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
)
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
    | InternalEvent
)
