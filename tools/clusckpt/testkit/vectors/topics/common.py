r"""Shared building blocks for vector scripts: small clusters, events and combinators.

Resource A is in group GA on N1, with the root `Software\A`. Resource B is in GB on N2.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from hashlib import sha256
from itertools import product

import msgspec

from clusckpt.testkit.vectors.script import PlannedEvent, Script, program
from clusckpt_spec.api.control_codes import ControlCode
from clusckpt_spec.formats.adapter import ObserveParams
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    Platform,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import (
    AnyEvent,
    CaptureDelayPasses,
    ClusterResourceControl,
    FailClusterResource,
    MoveClusterGroup,
    NodeCrash,
    NodeJoin,
    OfflineClusterResource,
    OnlineClusterResource,
    RegDeleteTree,
    RegSetValueEx,
)
from clusckpt_spec.formats.values import WrittenKey
from clusckpt_spec.formats.vectors import Start

Part = Sequence[AnyEvent | PlannedEvent]

ROOT = "Software\\A"
BELOW = "Software\\A\\B"
BOX = "1\\\\Box"
ONLINE = OnlineClusterResource("A")
OFFLINE = OfflineClusterResource("A")
FAIL = FailClusterResource("A")
ARRIVING = PlannedEvent(ONLINE, "OnlinePending")
LEAVING = PlannedEvent(OFFLINE, "OfflinePending")
FAILED = PlannedEvent(FAIL, "Failed")
"""A fails, and is not restarted yet."""

SETTLED: dict[str, Part] = {"offline": (), "online": (ONLINE,), "failed": (ONLINE, FAILED)}
"""The stable states of A, each with the events that lead to it."""

STATES: dict[str, Part] = {
    "offline": (),
    "online": (ONLINE,),
    "coming online": (ARRIVING,),
    "going offline": (ONLINE, LEAVING),
    "failed": (ONLINE, FAILED),
}
"""Every state of A."""

DELAY = CaptureDelayPasses()
AWAY = MoveClusterGroup("GA", "N2")
BACK = MoveClusterGroup("GA", "N1")
CRASH = NodeCrash("N1")
JOIN = NodeJoin("N1")
DROP = RegDeleteTree("N1", ROOT)

SMALL = {ROOT: ("v", "w"), BELOW: ("v",)}
"""The keys and value names that are observed by default."""


def write(value: int | str = 2, key: str = ROOT, node: str = "N1") -> RegSetValueEx:
    """Return an event that sets the value `v` of a key."""
    return RegSetValueEx(node, key, "v", value)


def code(name: str, given: str | None = ROOT, resource: str = "A") -> ClusterResourceControl:
    """Return a control code event, given the code's short name and its input string."""
    return ClusterResourceControl(resource, ControlCode[name].published_name, given)


def given(strings: Mapping[str, str | None], *codes: str) -> dict[str, Part]:
    """Return a titled script part for each combination of a control code and an input string."""
    return {
        f"{name.lower()} with {title}": (code(name, text),)
        for name in codes
        for title, text in strings.items()
    }


def resource(
    name: str, group: str, *roots: str, boxes: Sequence[str] = (), needs: Sequence[str] = ()
) -> Resource:
    """Return a resource with the given roots, key containers and dependencies."""
    return Resource(
        name,
        group,
        dependencies=tuple(needs),
        registry_checkpoints=tuple(map(RegistryCheckpoint, roots)),
        crypto_checkpoints=tuple(boxes),
    )


def start(
    *resources: Resource,
    keys: Mapping[str, tuple[str, ...]] = SMALL,
    nodes: Sequence[str] = ("N1", "N2"),
    platform: Platform = "x64",
    preferred: Sequence[str] = (),
    boxes: Sequence[str] = (),
    backups: Sequence[str] = (),
    logged: bool = False,
) -> Start:
    """Return an initial state in which N1 has the containers, and each key with a distinct `v`."""
    owners = {"GA": "N1", "GB": nodes[-1]}
    named = [group for group in owners if group in {entry.group for entry in resources}]
    groups = tuple(Group(group, owners[group], tuple(preferred)) for group in named)
    cluster = Cluster(CLUSTER_FORMAT, tuple(nodes), groups, resources, platform=platform)
    names = tuple(resource.name for resource in resources)
    watch = ObserveParams(
        states=names,
        owners=tuple(named),
        checkpoints=names,
        registry={node: dict(keys) for node in nodes},
        containers={node: tuple(boxes) for node in nodes} if boxes else {},
        stored={resource.name: _watched(resource, keys) for resource in resources},
        backup_files=tuple(backups),
        logged=logged,
    )
    there: dict[str, WrittenKey] = {key: {"v": 100 + index} for index, key in enumerate(keys)}
    kept = {"N1": dict.fromkeys(boxes, "first")} if boxes else {}
    return Start(cluster, watch, {"N1": there}, kept)


def combined(begin: str, *choices: Mapping[str, Part]) -> Iterator[Script]:
    """Yield a script for each way to take one part from each of the choices, in order."""
    for taken in product(*(parts.items() for parts in choices)):
        title = ", ".join(name for name, _ in taken if name)
        yield Script(title, begin, program(*(part for _, part in taken)))


def some(scripts: Iterable[Script], one_in: int) -> Iterator[Script]:
    """Yield a deterministic sample of about one in `one_in` scripts, chosen by a hash."""
    for script in scripts:
        encoded = msgspec.json.encode([script.start, script.title])
        if int.from_bytes(sha256(encoded).digest()[:4], "big") % one_in == 0:
            yield script


def _watched(
    watched: Resource, keys: Mapping[str, tuple[str, ...]]
) -> dict[str, dict[str, tuple[str, ...]]]:
    """Return the keys to observe in each root's stored copy. The first key is the default root."""
    roots = [entry.key for entry in watched.registry_checkpoints] or list(keys)[:1]
    return {
        root: {key: names for key, names in keys.items() if key.startswith(root)} for root in roots
    }
