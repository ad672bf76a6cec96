"""What a piece of advice is, and small designs as examples of what is advised against."""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field

from clusckpt.design.collisions.roots import Entry
from clusckpt_spec.formats.cluster import Cluster, Group, Platform, RegistryCheckpoint, Resource
from clusckpt_spec.formats.review import AdviceLevel


@dataclass(frozen=True, slots=True)
class Place:
    """Where a design has what is advised against: a checkpoint of a resource.

    `root` is its canonical root in capitals: the key, or a backslash and the container.
    """

    resource: Resource
    entry: Entry
    root: str

    @property
    def checkpoint(self) -> str:
        """The key or the container as the design has it."""
        return self.entry if isinstance(self.entry, str) else self.entry.key

    def __str__(self) -> str:
        view = "native" if isinstance(self.entry, str) else self.entry.view
        named = "" if view == "native" else f" ({view}-bit view)"
        return f"{self.resource.name}: {self.checkpoint}{named}"


def _all_of_them(_cluster: Cluster, found: Sequence[Place]) -> Iterable[Place]:
    return found


@dataclass(frozen=True, slots=True)
class AdviceText:
    """The wording and level of a piece of advice; `Advice` describes the fields."""

    id: str
    title: str
    reason: str
    advice: str
    source: str
    level: AdviceLevel = field(default="warning", kw_only=True)


@dataclass(frozen=True, slots=True)
class Advice(AdviceText):
    r"""Something that a published report or document advises against.

    `id` stays for ever. `reason` says what goes wrong and `advice` what to do instead, each in a
    sentence or two; `source` is where that is published. `example` is a design that has it.

    `roots` is a regular expression for whole canonical roots in capitals, such as
    `SYSTEM\\CURRENTCONTROLSET\\SERVICES\\[^\\]++`. It is held against every checkpoint of a design,
    of which there may be a million, so it must be quick. `among` then chooses from all that it
    found, if the rest of the design matters too. Advice about coverage has no `roots`.

    A `warning` says that the design could be better. A `note` is about a design that may be right
    as it is, and says when it goes wrong all the same. Advice `on_absence` is about a checkpoint
    that is not there, and is given only if the whole design could be read.
    """

    example: Cluster
    roots: str = "(?!)"
    among: Callable[[Cluster, Sequence[Place]], Iterable[Place]] = _all_of_them
    on_absence: bool = False


def design(
    *keys: str | RegistryCheckpoint,
    type: str = "Generic Service",  # noqa: A002 - the word of the format
    crypto: tuple[str, ...] = (),
    instances: tuple[str, ...] = ("Service",),
    platform: Platform = "x64",
) -> Cluster:
    """A cluster of two nodes that can both host each instance of an application.

    Every instance is a resource in a group of its own, and checkpoints all the keys and containers.
    """
    resources = tuple(
        Resource(
            name,
            f"{name} group",
            type=type,
            possible_owners=("N1", "N2"),
            registry_checkpoints=tuple(
                RegistryCheckpoint(key) if isinstance(key, str) else key for key in keys
            ),
            crypto_checkpoints=crypto,
        )
        for name in instances
    )
    groups = tuple(Group(one.group, "N1") for one in resources)
    return Cluster("clusckpt-cluster/1", ("N1", "N2"), groups, resources, platform=platform)
