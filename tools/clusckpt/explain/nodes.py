"""What follows from the names of the nodes, and from the values that they have now."""

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Final

from clusckpt.explain.facts import Facts, Names, Then
from clusckpt_model.names import fold

_ENDS_ON_SAME_NODE: Final = (Then.START, Then.FAILBACK, Then.NOTHING, Then.OTHER_SERVICE)
_HEXADECIMAL: Final = re.compile(r"(?:0x|dword:)([0-9a-f]{1,16})(?: \([0-9]+\))?", re.IGNORECASE)


def comparable(value: str) -> str:
    """Return a value with a number in decimal, however a registry tool printed it.

    >>> comparable("0x2328"), comparable("0x00002328 (9000)"), comparable("09000")
    ('9000', '9000', '09000')
    """
    number = _HEXADECIMAL.fullmatch(value)
    return str(int(number[1], 16)) if number else value


def known_as(name: str, known: Iterable[str]) -> str:
    """Return the known spelling of a node's name, or else the name.

    >>> known_as("n1.corp.example", ["N1", "N2"]), known_as("N1.east", ["N1.west"])
    ('N1', 'N1.east')
    """
    spellings = {fold(node): node for node in known}
    folded = fold(name)
    similar = [
        node
        for other, node in spellings.items()
        if other.startswith(f"{folded}.") or folded.startswith(f"{other}.")
    ]
    return spellings.get(folded, similar[0] if len(similar) == 1 else name)


@dataclass(frozen=True, slots=True)
class Nodes:
    """The nodes as they are now. Each has one spelling, here and in `Names`.

    Attributes:
        every: all nodes of the cluster; empty if no file lists them.
        owner: the node that owns the service, if a file shows it.
        values: the `comparable` value of the setting by node; empty text if it is missing.
    """

    every: tuple[str, ...] = ()
    owner: str = ""
    values: Mapping[str, str] = field(default_factory=dict)

    def other_than(self, node: str) -> str:
        """Return the other node of a cluster of two, or else an empty string."""
        others = [other for other in self.every if other != node]
        return others[0] if node in self.every and len(others) == 1 else ""

    def having(self, value: str | None) -> list[str]:
        """Return the nodes that are known to have a value."""
        if value is None:
            return []
        return [node for node, found in self.values.items() if found == comparable(value)]

    def has_all_values(self, names: Names) -> bool:
        """Return whether there are several values, and no known node lacks one."""
        known = {*self.every, self.owner, names.changed_on, names.running_on} - {""}
        return len(self.values) > 1 and known <= self.values.keys()


def owner_conflicts(given: Facts, names: Names, owner: str) -> Iterator[str]:
    """Yield a message if the service is not where the incident has left it."""
    earlier = names.running_on or (names.changed_on if given.on_owner else "")
    if given.then is Then.FAILOVER:
        # Without --on-owner, a later move back would look like a change on a passive node.
        conflicts = owner == (earlier or (names.changed_on if given.on_owner is None else ""))
    else:
        conflicts = given.then in _ENDS_ON_SAME_NODE and earlier not in {"", owner}
    if owner and conflicts:
        yield (
            f"The files show the service on {owner}, which does not fit --then {given.then}. Check "
            "--on-owner and the names of the nodes, and that the files are current. If the service "
            "has moved away and back, pass --then failback."
        )


def with_implied_nodes(given: Facts, names: Names, nodes: Nodes) -> Names:
    """Fill in the node of the change and the owner at that time, where only one node fits."""
    changed = names.changed_on
    earlier = names.running_on or (changed if given.on_owner else "")
    if given.then in _ENDS_ON_SAME_NODE:
        earlier = earlier or nodes.owner
    elif given.then is Then.FAILOVER:
        earlier = earlier or nodes.other_than(nodes.owner)
    if given.on_owner is not None:
        changed = changed or (earlier if given.on_owner else nodes.other_than(earlier))
    return replace(names, changed_on=changed, running_on=earlier)


def current_owner(given: Facts, names: Names, nodes: Nodes) -> str:
    """Return the node that owns the service now, or an empty string if that is unknown."""
    if nodes.owner:
        return nodes.owner
    if given.then is Then.FAILOVER:
        return nodes.other_than(names.running_on)
    return names.running_on if given.then in _ENDS_ON_SAME_NODE else ""


def right_value(given: Facts, names: Names, nodes: Nodes) -> str | None:
    """Return `should_be`, or else the changed node's value if no start has overwritten it."""
    if names.should_be is not None:
        return comparable(names.should_be)
    changed = names.changed_on or ("" if given.on_owner is False else names.running_on)
    if given.on_owner is False:
        is_untouched = given.then in {None, Then.NOTHING, Then.START}
    elif given.then is Then.NOTHING:
        is_untouched = given.owner_right is not False
    else:
        is_untouched = given.then is Then.FAILOVER
    nodes_differ = len(set(nodes.values.values())) > 1
    return nodes.values.get(changed) if is_untouched and nodes_differ else None


def from_nodes(given: Facts, names: Names, nodes: Nodes) -> Facts:
    """Return the facts that the nodes show. Each is True, False, or None if they leave it open.

    Without `should_be`, a value that all nodes have is the wrong one.
    """
    owner = current_owner(given, names, nodes)
    on_owner = _is_same_node(names.changed_on, names.running_on)
    given = given.over(Facts(on_owner=on_owner))
    right = right_value(given, names, nodes)
    facts = Facts()
    if _values_are_evidence(given, names, nodes, owner, right):
        facts = _who_has_right_value(given, names, nodes, owner, right)
    has_wrong_value = len(nodes.having(right)) < len(nodes.values)
    is_reported = given.then or given.alternates or given.owner_right or on_owner is False
    if is_reported or has_wrong_value:  # Right values alone do not show that nothing was lost.
        facts = replace(facts, lost=True)
    return replace(facts, on_owner=on_owner, on_changed_node=_is_same_node(owner, names.changed_on))


def _is_same_node(first: str, second: str) -> bool | None:
    """Return None if either node is unknown."""
    if first and second:
        return first == second
    return None


def _values_are_evidence(
    given: Facts, names: Names, nodes: Nodes, owner: str, right: str | None
) -> bool:
    some_value_may_be_right = given.owner_right or len(set(nodes.values.values())) > 1
    if right is None and some_value_may_be_right:
        return False  # Nothing says which one.
    knows_a_node = names.changed_on or owner or nodes.every
    may_all_be_passive = given.then is Then.NOTHING and not knows_a_node
    return not may_all_be_passive


def _who_has_right_value(
    given: Facts, names: Names, nodes: Nodes, owner: str, right: str | None
) -> Facts:
    """Return whether the changed node, the owner and all nodes have the right value."""
    good = nodes.having(right)
    is_right = {node: node in good for node in nodes.values}
    all_are_alike = len(set(is_right.values())) == 1
    if all_are_alike and nodes.has_all_values(names):  # It does not matter which node is which.
        all_right = bool(good)
        return Facts(kept=all_right, owner_right=all_right, all_right=all_right)
    if right is None:
        return Facts()
    # A change while the service was running is assumed to have been made on its node.
    runs_on_changed_node = given.then is Then.NOTHING and given.online and given.on_owner is None
    if runs_on_changed_node and not owner:
        owner = names.changed_on
    return Facts(kept=is_right.get(names.changed_on), owner_right=is_right.get(owner))
