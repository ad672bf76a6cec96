"""An object that a cmdlet gave: its properties as far as they are shown, and which cmdlet that was.

Tables cut long cells off, ConvertTo-Json and Export-Csv write the name of a type where they do not
go deeper, Format-List breaks long lines. What is not shown completely is never used: asking for it
raises `UnclearInput`, with the reason.

The names are those that the module FailoverClusters prints, and common properties that the
documents of the cluster database name, such as AutoFailbackType of groups and NodeHighestVersion
of nodes. The group of a resource stands under "OwnerGroup", and in older outputs under "Group".

Alternatives count as dependencies like the others, as they do where Windows lists dependencies:
a resource that waits for all of them never comes online too early. Source: the FailoverClusters
module reference, Set-ClusterResourceDependency.
"""

import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from itertools import accumulate
from typing import Literal

from clusckpt.files.key_checks import CONTROL_CHARACTER
from clusckpt.files.messages import quoted
from clusckpt.importers.reader import UnclearInput, reject_if

_TYPE_NAME_PREFIXES = ("@{", "System.", "Microsoft.")
_TYPE_NAME = re.compile(r"@\{.*|\w+(?:\.\w+)+(?:`\d+)?(?:\[.*\])?", re.DOTALL)
_ONE_NAME = re.compile(r"[^\s,;|{}]+")
_BETWEEN_NAMES = re.compile(r"\s*[,;|]\s*|\s+")
"""What stands between the names of nodes where a list was made one text; no name has it."""


@dataclass(frozen=True, slots=True)
class LostValue:
    """A property that an output shows, but not completely: `reason` continues "the Name …"."""

    reason: str


@dataclass(frozen=True, slots=True)
class CmdletObject:
    """One object of an output.

    `properties` have their names in small letters, since people type them as they like. Their
    values are text, numbers, lists, further objects as mappings, `LostValue`, or None. `text` is the
    line of a printed object, and `unclear` why its values cannot be told apart; then it has none.
    """

    properties: Mapping[str, object]
    line: int | None = None
    text: str = ""
    unclear: str = ""

    def display_text(self) -> str:
        """Tell the object to people: as it was printed, or by its properties that are text.

        >>> CmdletObject({"resource": "R", "name": "P", "type": None}).display_text()
        'R  P'
        """
        written = (value for value in self.properties.values() if isinstance(value, str) and value)
        return self.text or "  ".join(written)


def make_object(written: Mapping[str, object], line: int | None = None) -> CmdletObject:
    """Make an object of properties whose names have capitals."""
    return CmdletObject({name.lower(): value for name, value in written.items()}, line)


def text_of(obj: CmdletObject, name: str) -> str:
    r"""Give a property as text; empty if it is missing or empty.

    Raises:
        Unclear: The output does not show it completely.

    >>> text_of(make_object({"OwnerGroup": {"Name": "G", "Id": "7"}}), "OwnerGroup")
    'G'
    """
    value = obj.properties.get(name.lower())
    if value is None:
        return ""
    if isinstance(value, dict):
        value = make_object(value).properties.get("name", value)
    if isinstance(value, list) and len(value) == 1:
        value = value[0]
    return _checked_text(value, name)


def texts_of(obj: CmdletObject, name: str) -> tuple[str, ...] | None:
    """Give a property that lists texts; None if it is missing or null.

    Raises:
        Unclear: The output does not show all of it.

    >>> texts_of(make_object({"OwnerNodes": "{N1, N2}"}), "OwnerNodes")
    ('N1', 'N2')
    """
    value = obj.properties.get(name.lower())
    if isinstance(value, dict) and isinstance(value.get("value"), list):
        value = value["value"]
    if isinstance(value, list):
        return tuple(text_of(CmdletObject({name.lower(): entry}), name) for entry in value)
    written = _checked_text(value, name)
    if written[:1] == "{" and written[-1:] == "}":
        inner = written[1:-1].strip(" ")
        return tuple(inner.split(", ")) if inner else ()
    reject_if(written.startswith("{"), f"the {name} is incomplete: {quoted(written)}")
    return (written,) if written else None


def node_names_of(obj: CmdletObject, name: str) -> tuple[str, ...] | None:
    """Give a property that lists nodes; None if it is missing or null.

    Raises:
        Unclear: The output does not show all of it; a list that was cut is a text with blanks.
    """
    names = texts_of(obj, name)
    if names and len(names) == 1 and not obj.text:  # a printed list that was cut has blanks too
        names = tuple(_BETWEEN_NAMES.split(names[0]))
    wrong = next((node for node in names or () if not _ONE_NAME.fullmatch(node)), None)
    reject_if(wrong is not None, f"{quoted(wrong or '')} in the {name} is not a single node name")
    return names


def _checked_text(value: object, name: str) -> str:
    if isinstance(value, LostValue):
        reason = f"the {name} {value.reason}"
        raise UnclearInput(reason)
    if isinstance(value, dict | list):
        reason = f"the {name} is an object without a Name"
        raise UnclearInput(reason)
    written = "" if value is None else str(value).strip(" ")
    if written.startswith(_TYPE_NAME_PREFIXES) and _TYPE_NAME.fullmatch(written):
        reason = f"the {name} is a type name instead of a value: {quoted(written)}"
        raise UnclearInput(reason)
    if not written.isprintable() and CONTROL_CHARACTER.search(written):
        reason = f"the {name} contains a control character: {quoted(written)}"
        raise UnclearInput(reason)
    return written


ObjectKind = Literal["owners", "dependencies", "checkpoint", "resource", "group", "node"]

CMDLETS = (
    "Get-ClusterNode, Get-ClusterGroup, Get-ClusterResource, Get-ClusterOwnerNode, "
    "Get-ClusterResourceDependency or Get-ClusterCheckpoint"
)
"""The cmdlets whose output is read, for messages."""

_SIGNATURES: tuple[tuple[ObjectKind, frozenset[str]], ...] = (
    ("owners", frozenset({"clusterobject", "ownernodes"})),
    ("dependencies", frozenset({"resource", "dependencyexpression"})),
    ("checkpoint", frozenset({"resource", "name"})),
    ("resource", frozenset({"name", "resourcetype"})),
    ("resource", frozenset({"name", "ownergroup"})),
    ("resource", frozenset({"name", "registrycheckpoints"})),
    ("resource", frozenset({"name", "cryptocheckpoints"})),
    ("group", frozenset({"name", "autofailbacktype"})),
    ("group", frozenset({"name", "grouptype"})),
    ("group", frozenset({"name", "preferredowners"})),
    ("node", frozenset({"name", "nodehighestversion"})),
    ("node", frozenset({"name", "nodeweight"})),
)
_NODE_STATES = frozenset({"up", "down", "paused", "joining"})
"""The states of nodes, in small letters; no state of a group or resource is called like them."""
_NODE = ({"name", "state"}, {"name", "id", "state"}, {"name", "state", "type"})
"""What Get-ClusterNode prints by itself."""
_GROUP = ["name", "ownernode", "state"]
"""What Get-ClusterGroup prints by itself, in this order; in another it may be a resource."""
SETTING = "value"
"""What settings of a resource have, as Get-ClusterParameter and `cluster res /priv` list them."""
_ORIGIN_PROPERTIES = {"cluster", "pscomputername", "psshowcomputername", "runspaceid"}
"""What may stand beside them: the cluster, and what a remote session adds to every object."""


_COLUMNS = {"group", "id", "key", "ownernode", "state", "type"}.union(
    _ORIGIN_PROPERTIES, *(signs for _, signs in _SIGNATURES)
)
_NEEDS = {
    "ownernodes": "ClusterObject",
    "dependencyexpression": "Resource",
    "resource": "Name",
    "key": "Resource",
    "ownergroup": "Name",
    "resourcetype": "Name",
}
"""The column that must be there beside another one."""


def missing_column(names: Collection[str]) -> str:
    """Name the column that a table of a cmdlet lacks; empty if it is complete, or of no cmdlet.

    >>> missing_column(["resource", "type", "key"]), missing_column(["resource", "size"])
    ('Name', '')
    """
    if not _COLUMNS.issuperset(names) or kind_of(dict.fromkeys(names)):
        return ""
    needed = (column for name, column in _NEEDS.items() if name in names)
    return next((column for column in needed if column.lower() not in names), "")


def is_header(names: Collection[str]) -> bool:
    """Return whether some words, in small letters, are the columns of a table of a cmdlet.

    >>> is_header(["resource", "name"]), is_header(["resource", "name", "unknown"])
    (True, False)
    """
    return _COLUMNS.issuperset(names) and kind_of(dict.fromkeys(names)) is not None


def kind_of(properties: Mapping[str, object]) -> ObjectKind | None:
    """Tell what has these properties, with their names in small letters; None if unclear.

    >>> kind_of({"name": "IP", "state": "Online", "ownergroup": "G", "resourcetype": "IP Address"})
    'resource'
    >>> kind_of({"name": "N1", "state": "Up"}), kind_of({"name": "IP", "state": "Online"})
    ('node', None)
    """
    if SETTING in properties:
        return None
    for kind, signs in _SIGNATURES:
        if signs <= properties.keys():
            return kind
    printed = [name for name in properties if name not in _ORIGIN_PROPERTIES]
    if printed == _GROUP:
        return "group"
    state = properties.get("state")
    is_node = {*printed} in _NODE and (state is None or str(state).lower() in _NODE_STATES)
    return "node" if is_node else None


_EXPRESSION = re.compile(r"[(\s]*+\[(.*)\][)\s]*+")
_OPERATOR = re.compile(r"\][)\s]*+(?:and|or)[(\s]*+\[", re.IGNORECASE)
"""What separates two names; a name may have brackets of its own."""


def _has_paired_brackets(name: str) -> bool:
    depths = [*accumulate((letter == "[") - (letter == "]") for letter in name)]
    return min(depths) >= 0 == depths[-1]


def parse_dependencies(expression: str) -> tuple[str, ...]:
    """Give the names in an expression, each once; none for an empty one.

    Raises:
        Unclear: It is not such an expression, or a name in it has a bracket without its pair.

    >>> parse_dependencies("([Cluster Disk 1]) and ([IP] or [IPv6])")
    ('Cluster Disk 1', 'IP', 'IPv6')
    """
    if not expression:
        return ()
    inner = _EXPRESSION.fullmatch(expression)
    names = _OPERATOR.split(inner[1]) if inner else [""]
    opened = [text.count("(") - text.count(")") for text in (expression, "".join(names))]
    if opened[0] != opened[1] or not all(name and _has_paired_brackets(name) for name in names):
        reason = f"the DependencyExpression cannot be parsed: {quoted(expression)}"
        raise UnclearInput(reason)
    return tuple(dict.fromkeys(names))
