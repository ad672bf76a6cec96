"""Groups and resources whose properties are collected from several files.

Later files fill in what earlier ones omit. If two designs or two outputs disagree, the first value
is kept and the dispute is recorded for the report. A design may differ from the cluster's output.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field, replace
from typing import Final, NamedTuple, get_args

from clusckpt.importers.checkpoint_list import Checkpoint, is_same
from clusckpt.importers.facts import NO_KINDS, GroupFacts, Kinds, ResourceFacts
from clusckpt.messages.text import listed, quoted
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats.cluster import DependencySets, RegistryCheckpoint
from clusckpt_spec.formats.review import DifferenceKind

_MAY_DIFFER: Final = {*get_args(DifferenceKind), "owner"}
"""The properties in which a design may differ from the output. Groups move, so owners do."""

_UNITED: Final = {"nodes", "possible owners"}
"""If these differ, both lists count. For the others, the output takes precedence."""


class Source(NamedTuple):
    """A file, and whether it is a design."""

    path: str
    is_design: bool


class Statement(NamedTuple):
    """The value that a file gives a property."""

    values: tuple[str, ...]
    path: str

    def agrees_with(self, other: Statement) -> bool:
        """Return whether two values are equal, apart from their order and case."""
        return {*map(fold, self.values)} == {*map(fold, other.values)}


class Expression(NamedTuple):
    """The dependencies that a file gives a resource, if it states sets."""

    names: Statement
    sets: DependencySets

    @property
    def statement(self) -> Statement:
        """Each part that the resource needs, such as "Disk" and "IP 1 or IP 2"."""
        stated = {fold(name) for names in self.sets for name in names}
        parts = [" or ".join(sorted(names, key=fold)) for names in self.sets]
        parts += (name for name in self.names.values if fold(name) not in stated)
        return Statement(tuple(parts), self.names.path)

    def differs_in_operators(self, other: Expression) -> bool:
        """Return whether two expressions combine the same names in different ways."""
        has_same_names = self.names.agrees_with(other.names)
        return has_same_names and not self.statement.agrees_with(other.statement)


@dataclass(slots=True)
class PartialObject:
    """The properties known so far of one object, keyed by the names that messages use for them."""

    name: str
    disputes: list[str] = field(default_factory=list)
    disputed: set[str] = field(default_factory=set)
    _properties: dict[str, tuple[str, ...]] = field(default_factory=dict)
    _designed: dict[str, Statement] = field(default_factory=dict)
    _reported: dict[str, Statement] = field(default_factory=dict)

    def learn(self, attribute: str, value: str | Iterable[str] | None, source: Source) -> None:
        """Record a property, or a dispute if a file of the same kind gave it another value."""
        if value is None or value == "":
            return
        new = Statement((value,) if isinstance(value, str) else tuple(value), source.path)
        is_proposal = source.is_design and attribute in _MAY_DIFFER
        known = (self._designed if is_proposal else self._reported).setdefault(attribute, new)
        if not known.agrees_with(new):
            self._dispute(attribute, new, known)
            return
        self._properties.setdefault(attribute, new.values)
        designed = self._designed.get(attribute)
        reported = self._reported.get(attribute)
        if designed is None or reported is None or designed.agrees_with(reported):
            return
        if attribute not in _UNITED:
            self._properties[attribute] = reported.values
        elif reported.values:
            both = {fold(node): node for node in (*designed.values, *reported.values)}
            self._properties[attribute] = tuple(both.values())
        else:  # Nothing published says whether an empty list allows no node or every node.
            del self._reported[attribute]
            self._properties[attribute] = designed.values
            self._dispute(attribute, reported, designed)

    def _dispute(self, attribute: str, new: Statement, known: Statement) -> None:
        self.disputed.add(attribute)
        self.disputes.append(
            f"the {attribute} of {quoted(self.name)}: {listed(new.values)} here but "
            f"{listed(known.values)} in another file, which takes precedence"
        )

    def is_reported(self, attribute: str) -> bool:
        """Return whether the cluster's own output gives a property."""
        return attribute in self._reported

    def reported(self, attribute: str) -> tuple[str, ...]:
        """Return the values that the cluster's own output gives a property, if any."""
        return self._reported[attribute].values if self.is_reported(attribute) else ()

    def designed(self, attribute: str) -> tuple[str, ...]:
        """Return the values that a design gives a property, if any."""
        return self._designed[attribute].values if attribute in self._designed else ()

    def differences(self) -> Iterator[tuple[DifferenceKind, Statement, Statement]]:
        """Yield each property that differs, with the design's value and the output's."""
        for kind in get_args(DifferenceKind):
            designed = self._designed.get(kind)
            reported = self._reported.get(kind)
            if designed and reported and not designed.agrees_with(reported):
                yield kind, designed, reported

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

    def add(self, facts: GroupFacts, source: Source) -> None:
        """Merge the facts from one file."""
        self.learn("owner", facts.owner, source)
        self.learn("preferred owners", facts.preferred_owners, source)


@dataclass(slots=True)
class PartialResource(PartialObject):
    """The properties and checkpoints of a resource that are known so far.

    `whole` holds the checkpoint kinds whose lists are complete. `online` is true if a file shows
    the resource online. `hosts` are known possible owners, and there may be more. `unseen` holds
    the keys whose view no file shows (A12). `_expressions` is keyed by `Source.is_design`.
    """

    listings: list[ResourceFacts] = field(default_factory=list)
    whole: Kinds = NO_KINDS
    online: bool = False
    hosts: dict[Folded, str] = field(default_factory=dict)
    unseen: set[Folded] = field(default_factory=set)
    required_keys: dict[RegistryCheckpoint, None] = field(default_factory=dict)
    _expressions: dict[bool, Expression] = field(default_factory=dict)

    def add(self, facts: ResourceFacts, source: Source) -> None:
        """Merge the facts from one file."""
        self.learn("id", facts.id, source)
        self.learn("type", facts.type, source)
        self.learn("group", facts.group, source)
        if facts.owners_known:
            self.learn("possible owners", facts.possible_owners, source)
        for node in facts.possible_owners or ():
            self.hosts.setdefault(fold(node), node)
        self.learn("dependencies", facts.dependencies, source)
        if facts.dependency_sets is not None:
            names = Statement(facts.dependencies or (), source.path)
            self._learn_expression(Expression(names, facts.dependency_sets), source)
        self.whole |= facts.whole
        self.online |= facts.online
        self.required_keys |= dict.fromkeys(facts.required_keys)
        if facts.registry_checkpoints or facts.crypto_checkpoints:
            self.listings.append(facts)

    def _learn_expression(self, new: Expression, source: Source) -> None:
        known = self._expressions.setdefault(source.is_design, new)
        if known.differs_in_operators(new):
            self._dispute("dependencies", new.statement, known.statement)

    def dependency_sets(self, names: tuple[str, ...], *, of_design: bool) -> DependencySets | None:
        """Return the sets for a list of dependencies. If one side states none, the other may."""
        for is_design in (of_design, not of_design):
            expression = self._expressions.get(is_design)
            if expression and expression.names.agrees_with(Statement(names, "")):
                return expression.sets
        return None

    def differences(self) -> Iterator[tuple[DifferenceKind, Statement, Statement]]:
        """Also yield the dependencies if one side has "and" where the other has "or"."""
        yield from PartialObject.differences(self)
        designed = self._expressions.get(True)
        reported = self._expressions.get(False)
        if designed and reported and designed.differs_in_operators(reported):
            yield "dependencies", designed.statement, reported.statement

    def has(self, checkpoint: Checkpoint) -> bool:
        """Return whether a file lists a checkpoint."""
        listed_entries: list[Checkpoint] = [*self.containers()]
        listed_entries += (*facts.registry_checkpoints for facts in self.listings)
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
        distinct: dict[Folded, dict[bool, RegistryCheckpoint]] = {}  # by key and 32-bit view
        for facts in self.listings:
            for entry in facts.registry_checkpoints:
                key = fold(entry.key)
                is_32bit = entry.view == "32"
                if key not in distinct or (facts.views_known and key in self.unseen):
                    distinct[key] = {is_32bit: entry}
                    (self.unseen.discard if facts.views_known else self.unseen.add)(key)
                elif facts.views_known:
                    distinct[key].setdefault(is_32bit, entry)
        return tuple(entry for views in distinct.values() for entry in views.values())
