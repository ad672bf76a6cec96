"""The types that define advice, and a builder for the small designs used as its examples."""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field

from clusckpt.design.collisions.roots import Entry
from clusckpt_spec.formats.cluster import Cluster, Group, Platform, RegistryCheckpoint, Resource
from clusckpt_spec.formats.review import AdviceLevel


@dataclass(frozen=True, slots=True)
class Place:
    """A checkpoint of a resource to which some advice applies.

    `root` is the canonical root in upper case: a key path, or a backslash and a container name.
    `detail` says what is wrong here. If the advice is about a node, `entry` is its name.
    """

    resource: Resource
    entry: Entry
    root: str
    detail: str = ""

    @property
    def checkpoint(self) -> str:
        """The key or container as written in the design."""
        return self.entry if isinstance(self.entry, str) else self.entry.key

    def __str__(self) -> str:
        view = "native" if isinstance(self.entry, str) else self.entry.view
        named = "" if view == "native" else f" ({view}-bit view)"
        return f"{self.resource.name}: {self.checkpoint}{named} {self.detail}".removesuffix(" ")


def _keep_all(_cluster: Cluster, places: Sequence[Place]) -> Iterable[Place]:
    return places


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
    r"""A practice that a published report or document advises against.

    `id` is permanent. `reason` says what goes wrong, `advice` what to do instead, and `source`
    where that is published, as citations of `clusckpt_spec.sources`. `example` is a design that
    triggers the advice.

    `roots` is a regular expression that must match a whole canonical root in upper case, such as
    `SYSTEM\\CURRENTCONTROLSET\\SERVICES\\[^\\]++`. It runs on up to a million checkpoints, so it
    must be fast. `among` filters the matches when the rest of the design matters. Advice about
    coverage has no `roots`, nor has advice that searches the design itself with `find`.

    A `warning` marks a weakness. A `note` marks a risk in a design that may be correct. Advice with
    `on_absence` is about a missing checkpoint, and applies only if the whole design was read.
    """

    example: Cluster
    roots: str = "(?!)"
    among: Callable[[Cluster, Sequence[Place]], Iterable[Place]] = _keep_all
    on_absence: bool = False
    find: Callable[[Cluster], Iterable[Place]] | None = None


def example_design(
    *keys: str | RegistryCheckpoint,
    type: str = "Generic Service",  # noqa: A002 - the word of the format
    crypto: tuple[str, ...] = (),
    instances: tuple[str, ...] = ("Service",),
    platform: Platform = "x64",
) -> Cluster:
    """Return a cluster with two nodes, each of which can host every instance.

    Each instance is a resource in its own group and checkpoints all the keys and containers.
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
    groups = tuple(Group(resource.group, "N1") for resource in resources)
    return Cluster("clusckpt-cluster/1", ("N1", "N2"), groups, resources, platform=platform)
