"""Each cluster request, and the situations in which `refusals` asks the model about it.

The cluster has the resource R1 in the group G1 on the node N1, with one root.
"""

from collections.abc import Iterator
from typing import Final, NamedTuple

from msgspec.structs import replace

from clusckpt.testkit.conformance.generators.walk import DEFAULT_ROOT
from clusckpt.testkit.conformance.programs.program import SPARE_RESOURCE
from clusckpt.testkit.conformance.programs.sandbox import PLAIN_CONTAINERS, SIBLING_BACKUPS
from clusckpt.testkit.systems.methods import BACKUP, LARGE_BUFFER
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Cluster, Resource
from clusckpt_spec.formats.events import AnyEvent, ClusterResourceControl

Calls = tuple[AnyEvent, ...]


class Request(NamedTuple):
    """A call that a cluster may refuse.

    Attributes:
        before: the calls that give it something to work on.
        after: a change to that data, which a start undoes exactly if it has a checkpoint.
        backup: the path of the good backup, if the program has one.
        is_variant: whether another request meets the same checks of nodes and names.
    """

    name: str
    call: AnyEvent
    before: Calls = ()
    after: Calls = ()
    backup: str = BACKUP
    is_variant: bool = False


class Situation(NamedTuple):
    """The calls that lead to a state of the cluster. `extends` names a simpler situation."""

    name: str
    cluster: Cluster
    calls: Calls = ()
    extends: str = ""


FULL_QUORUM: Final = "on a full quorum"


def situations(cluster: Cluster) -> Iterator[Situation]:
    """Yield the ordinary situation, which has no name, and then the others."""
    (resource,) = cluster.resources
    crashes = tuple(map(events.NodeCrash, reversed(cluster.nodes)))
    pinned = replace(cluster, resources=(replace(resource, possible_owners=("N1",)),))
    dependent = Resource("R2", "G1", dependencies=("R1",))
    yield Situation("", cluster)
    yield Situation(FULL_QUORUM, cluster, (events.QuorumChange("full"),))
    yield Situation("with the other nodes down", cluster, crashes[:-1])
    yield Situation("with its only possible owner down", pinned, crashes[-1:])
    yield Situation("with every node down", cluster, crashes)
    yield Situation(
        "without a quorum", cluster, (events.QuorumChange("lost"),), "with every node down"
    )
    yield Situation("with a dependent", replace(cluster, resources=(resource, dependent)))
    yield Situation("after its deletion", cluster, (events.DeleteClusterResource("R1"),))


def requests() -> Iterator[Request]:
    """Yield each request, with names and paths that exist and with ones that do not."""
    first, second = SIBLING_BACKUPS
    restore = events.RestoreClusterDatabase(BACKUP, "N1", force=True)
    yield Request("create a new name", events.CreateClusterResource(SPARE_RESOURCE, "G1"))
    yield Request("create an existing name", events.CreateClusterResource("R1", "G1"))
    yield Request("start", events.OnlineClusterResource("R1"))
    yield Request("stop", events.OfflineClusterResource("R1"))
    yield Request("fail", events.FailClusterResource("R1"))
    yield Request("delete", events.DeleteClusterResource("R1"))
    yield Request("move", events.MoveClusterGroup("G1", "N2"))
    yield Request("move to any node", events.MoveClusterGroup("G1"))
    yield Request("recreate the copies", events.RecreateCheckpoints("R1"))
    yield Request("back up over a backup", events.BackupClusterDatabase(BACKUP))
    yield Request(
        "back up to a new path", events.BackupClusterDatabase(second), backup=first, is_variant=True
    )
    yield Request("restore", restore)
    yield Request("restore on another node", replace(restore, node="N2"))
    yield Request("restore without force", replace(restore, force=False))
    yield Request("restore before any backup", restore, backup="")
    yield Request("restore from a missing path", replace(restore, path=second), backup=first)
    yield from _root_requests()
    yield from _container_requests()


def _control(code: str, text: str | None = None) -> ClusterResourceControl:
    return ClusterResourceControl("R1", f"CLUSCTL_RESOURCE_{code}", text)


def _root_requests() -> Iterator[Request]:
    key = f"{DEFAULT_ROOT}2"
    write = events.RegSetValueEx("N1", key, "v", 1)
    change = replace(write, value=2)
    add = _control("ADD_REGISTRY_CHECKPOINT", key)
    remove = _control("DELETE_REGISTRY_CHECKPOINT", DEFAULT_ROOT)
    listing = replace(_control("GET_REGISTRY_CHECKPOINTS"), output_size=LARGE_BUFFER)
    yield Request("add a root", add, (write,), (change,))
    for view in ("32", "64"):
        call = _control(f"ADD_REGISTRY_CHECKPOINT_{view}BIT", key)
        before = (replace(write, view=view),)
        after = (replace(change, view=view),)
        yield Request(f"add a {view}-bit root", call, before, after, is_variant=True)
    yield Request("add a root twice", replace(add, input=DEFAULT_ROOT))
    yield Request("add a missing key", add, after=(change,))
    yield Request("add a root without a name", replace(add, input=None))
    yield Request("remove a root", remove)
    yield Request("remove an unknown root", replace(remove, input=key))
    yield Request("remove a root without a name", replace(remove, input=None))
    yield Request("remove a root with read access", replace(remove, access="Read"))
    yield Request("list the roots into a small buffer", replace(listing, output_size=2))


def _container_requests() -> Iterator[Request]:
    name, other, _ = PLAIN_CONTAINERS
    keys = events.CryptGenKey("N1", name, "k1")
    change = (replace(keys, keys="k2"),)
    add = _control("ADD_CRYPTO_CHECKPOINT", name)
    remove = _control("DELETE_CRYPTO_CHECKPOINT", name)
    added = (keys, add, replace(keys, keys="k3"))
    yield Request("add a container", add, (keys,), change, is_variant=True)
    yield Request("add a container twice", add, added)
    yield Request("add a missing container", replace(add, input=other), added)
    yield Request(
        "add keys that cannot be exported", add, (replace(keys, exportable=False),), change
    )
    yield Request("add a container without a name", replace(add, input=None), added)
    yield Request("remove a container", remove, added, is_variant=True)
    yield Request("remove an unknown container", replace(remove, input=other), added)
    yield Request("remove a container without a name", replace(remove, input=None), added)
