"""Groups and resources whose properties are collected from several files.

Later files fill in what earlier ones omit. If two files disagree, the first value is kept and the
disagreement is recorded for the report.
"""

from collections.abc import Iterable
from dataclasses import dataclass, field, replace

from clusckpt.files.messages import listed, quoted
from clusckpt.importers.checkpoint_list import Checkpoint, is_same
from clusckpt.importers.facts import NO_KINDS, GroupFacts, Kinds, ResourceFacts
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats.cluster import RegistryCheckpoint


@dataclass(slots=True)
class PartialObject:
    """The properties known so far of one object, keyed by the names that messages use for them."""

    name: str
    disputes: list[str] = field(default_factory=list)
    disputed: set[str] = field(default_factory=set)
    _properties: dict[str, tuple[str, ...]] = field(default_factory=dict)

    def learn(self, attribute: str, value: str | Iterable[str] | None) -> None:
        """Record a property. If it already has a different value, record a dispute instead."""
        if value is None or value == "":
            return
        new = (value,) if isinstance(value, str) else tuple(value)
        known = self._properties.setdefault(attribute, new)
        if known is not new and set(map(fold, known)) != set(map(fold, new)):
            difference = (
                f"{listed(new)} here but {listed(known)} in another file, which takes precedence"
            )
            self.disputed.add(attribute)
            self.disputes.append(f"the {attribute} of {quoted(self.name)}: {difference}")

    def overwrite(self, attribute: str, values: Iterable[str]) -> None:
        """Replace a property, as a command of a script does."""
        self._properties[attribute] = tuple(values)

    def get_list(self, attribute: str) -> tuple[str, ...] | None:
        """Return all values of a property, or None if no file gives it."""
        return self._properties.get(attribute)

    def get_text(self, attribute: str) -> str:
        """Return the single value of a property, or an empty string if no file gives it."""
        return next(iter(self._properties.get(attribute, ())), "")


@dataclass(slots=True)
class PartialGroup(PartialObject):
    """The properties of a group that are known so far."""

    def add(self, facts: GroupFacts) -> None:
        """Merge the facts from one file."""
        self.learn("owner", facts.owner)
        self.learn("preferred owners", facts.preferred_owners)


@dataclass(slots=True)
class PartialResource(PartialObject):
    """The properties and checkpoints of a resource that are known so far.

    `whole` holds the checkpoint kinds whose lists are complete. `online` is true if a file shows
    the resource online. `hosts` are known possible owners, and there may be more. `unseen` holds
    the keys whose view no file shows (A12).
    """

    listings: list[ResourceFacts] = field(default_factory=list)
    whole: Kinds = NO_KINDS
    online: bool = False
    hosts: dict[Folded, str] = field(default_factory=dict)
    unseen: set[Folded] = field(default_factory=set)
    required_keys: dict[RegistryCheckpoint, None] = field(default_factory=dict)

    def add(self, facts: ResourceFacts) -> None:
        """Merge the facts from one file."""
        self.learn("id", facts.id)
        self.learn("type", facts.type)
        self.learn("group", facts.group)
        if facts.owners_known:
            self.learn("possible owners", facts.possible_owners)
        for node in facts.possible_owners or ():
            self.hosts.setdefault(fold(node), node)
        self.learn("dependencies", facts.dependencies)
        self.whole |= facts.whole
        self.online |= facts.online
        self.required_keys |= dict.fromkeys(facts.required_keys)
        if facts.registry_checkpoints or facts.crypto_checkpoints:
            self.listings.append(facts)

    def has(self, checkpoint: Checkpoint) -> bool:
        """Return whether a file lists a checkpoint."""
        listed_entries: list[Checkpoint] = [*self.containers()]
        listed_entries += (entry for facts in self.listings for entry in facts.registry_checkpoints)
        return any(is_same(entry, checkpoint) for entry in listed_entries)

    def remove_all(self, kinds: Kinds) -> None:
        """Remove every checkpoint of some kinds."""
        cleared = {f"{kind}_checkpoints": () for kind in kinds}
        self.listings[:] = (replace(facts, **cleared) for facts in self.listings)  # type: ignore[arg-type]

    def remove(self, checkpoint: Checkpoint) -> None:
        """Remove a checkpoint, unless its name is ambiguous because it is listed in two views."""
        for index, facts in enumerate(self.listings):
            keys = tuple(e for e in facts.registry_checkpoints if not is_same(e, checkpoint))
            containers = tuple(e for e in facts.crypto_checkpoints if not is_same(e, checkpoint))
            if len(facts.registry_checkpoints) - len(keys) <= 1:
                self.listings[index] = replace(
                    facts, registry_checkpoints=keys, crypto_checkpoints=containers
                )

    def containers(self) -> tuple[str, ...]:
        """Return the distinct container names."""
        distinct: dict[Folded, str] = {}
        for facts in self.listings:
            for given in facts.crypto_checkpoints:
                distinct.setdefault(fold(given), given)
        return tuple(distinct.values())

    def keys(self) -> tuple[RegistryCheckpoint, ...]:
        """Return the distinct keys, each in its known view if any, and fill in `unseen`."""
        if len(self.listings) == 1 and self.listings[0].views_known:
            return self.listings[0].registry_checkpoints
        distinct: dict[Folded, RegistryCheckpoint] = {}
        for facts in self.listings:
            for entry in facts.registry_checkpoints:
                key = fold(entry.key)
                if key not in distinct or (facts.views_known and key in self.unseen):
                    distinct[key] = entry
                    (self.unseen.discard if facts.views_known else self.unseen.add)(key)
        return tuple(distinct.values())
