"""The calls of a random walk that back up, restore, delete resources and use key containers.

Only a Python class gets them. A call whose preconditions do not hold is never passed to a class, so
these are chosen without checking each one.
"""

from collections.abc import Collection, Iterator
from random import Random

from clusckpt.testkit.conformance.execution.walk_state import KnownCluster
from clusckpt.testkit.conformance.programs.sandbox import PLAIN_CONTAINERS
from clusckpt.testkit.systems.methods import event_of
from clusckpt_spec.formats.events import AnyEvent

_Calls = Iterator[AnyEvent]


class Reconfigurer:
    """Chooses the next change of the configuration. The walk's resource exists after each."""

    def __init__(self, cluster: KnownCluster, operations: Collection[str]) -> None:
        """Use the changes that the class has the operations for."""
        self._cluster = cluster
        self._random = Random(0)  # noqa: S311 - not used for security
        self._resource = ""
        self._root = ""
        self._labels = 0
        self._has_backup = False
        changes = (
            ("back_up", self._back_up),
            ("restore_backup", self._restore),
            ("delete_resource", self._recreate),
            ("create_resource", self._use_neighbour),
            ("add_crypto_checkpoint", self._add_container),
            ("generate_keys", self._change_container),
        )
        self._changes = [change for needed, change in changes if needed in operations]

    def calls(self, seed: str, resource: str, root: str) -> _Calls:
        """Yield up to two changes. The caller makes each call before it asks for the next."""
        if not self._changes:
            return
        self._random.seed(seed)
        self._resource = resource
        self._root = root
        for _ in range(self._random.randrange(3)):
            yield from self._random.choice(self._changes)()
            if self._labels:
                yield event_of("checkpoints", resource)

    @property
    def _group(self) -> str:
        return self._cluster.groups[self._resource]

    def _back_up(self) -> _Calls:
        self._has_backup = True
        yield event_of("back_up")

    def _restore(self) -> _Calls:
        if not self._has_backup:
            yield from self._back_up()
        elif self._cluster.up:
            yield event_of("restore_backup", self._random.choice(self._cluster.up))

    def _recreate(self) -> _Calls:
        yield event_of("offline", self._resource)
        yield event_of("delete_resource", self._resource)
        if self._has_backup and self._random.getrandbits(1):
            yield from self._restore()
        yield event_of("create_resource", self._resource, self._group)

    def _use_neighbour(self) -> _Calls:
        """Run or delete a resource with the same root, whose name begins with this one's."""
        name = f"{self._resource}0"
        if name in self._cluster.groups:
            return
        yield event_of("create_resource", name, self._group)
        yield event_of("add_checkpoint", name, self._root)
        if self._random.getrandbits(1):
            yield event_of("delete_resource", name)
        else:
            yield event_of("online", name)
            yield event_of("offline", name)

    def _generate_keys(self, node: str, container: str) -> AnyEvent:
        self._labels += 1
        return event_of("generate_keys", node, container, f"k{self._labels}")

    def _add_container(self) -> _Calls:
        container = self._random.choice(PLAIN_CONTAINERS[:2])
        owner = self._cluster.owners[self._group]
        for node in self._random.choice(([owner], self._cluster.up)):
            yield self._generate_keys(node, container)
        yield event_of("add_crypto_checkpoint", self._resource, container)

    def _change_container(self) -> _Calls:
        container = self._random.choice(PLAIN_CONTAINERS[:2])
        if self._random.getrandbits(1):
            yield event_of("remove_crypto_checkpoint", self._resource, container)
        yield self._generate_keys(self._random.choice(self._cluster.nodes), container)
