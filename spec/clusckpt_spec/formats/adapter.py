"""`clusckpt-adapter/1`: the protocol between the conformance kit and an implementation.

The protocol is JSON-RPC 2.0, with one object per line on the adapter's standard input and output.
The kit sends `initialize` once, then any number of `reset`, event and `observe` requests, and
finally `shutdown`. Each trace event is a method of the same name, with its fields as parameters and
an `Answer` as its result. Error -32601, -32602 or -32000 means that the event did not happen, and
the kit omits it. `docs/reference/adapter-protocol.md` describes every method.
"""

from typing import Annotated, Final, Literal

import msgspec

from clusckpt_spec.formats.cluster import Cluster, Platform
from clusckpt_spec.formats.trace import Observation
from clusckpt_spec.formats.values import ByteCount, HexBytes, WrittenTree, WrittenValue

ADAPTER_PROTOCOL: Final = "clusckpt-adapter/1"

LIST_SUBKEYS: Final = "list_subkeys"
"""An optional method that is not an event. An adapter that has it lists it in `calls`."""

EXCLUDES: Final = "excludes"
"""Another such method."""

Observable = Literal[
    "states",
    "owners",
    "registry",
    "containers",
    "stored",
    "checkpoints",
    "groups",
    "logged",
    "backup_files",
]
"""The parts of an observation that an adapter can support."""

NamedValues = dict[str, tuple[str, ...]]
"""The names of the requested values, by key path."""


class Implementation(msgspec.Struct, frozen=True, omit_defaults=True):
    """The name and version of the implementation under test."""

    name: str
    version: str = ""


class InitializeParams(msgspec.Struct, frozen=True):
    """The parameters of `initialize`: the protocol name and the clusckpt version."""

    protocol: Literal["clusckpt-adapter/1"]
    kit: str


InputKind = Literal[
    "non-ascii-names",
    "punctuation-in-names",
    "control-characters-in-names",
    "long-names",
    "unnamed-values",
    "non-ascii-text",
    "punctuation-in-text",
    "control-characters-in-text",
    "nuls",
    "empty-values",
    "large-values",
    "rare-types",
    "empty-keys",
    "large-trees",
    "malformed-data",
    "unknown-types",
]
"""A kind of test input that can be left out."""


class Capabilities(msgspec.Struct, frozen=True, omit_defaults=True):
    """The result of `initialize`.

    `calls` lists the calls that the adapter implements, and `observes` the observation fields that
    it can fill. The conformance kit requests no others. If `nodes` or `platform` is set, every test
    cluster has that number of nodes or that platform. `excluded_inputs` are never sent.
    With `whole_trees`, `observe` returns every key and value below the requested keys. With
    `extra_values`, it returns at least every value of those keys.
    """

    protocol: Literal["clusckpt-adapter/1"]
    implementation: Implementation
    calls: tuple[str, ...]
    observes: tuple[Observable, ...] = ()
    nodes: Annotated[int, msgspec.Meta(ge=2, le=64)] | None = None
    platform: Platform | None = None
    excluded_inputs: tuple[InputKind, ...] = ()
    whole_trees: bool = False
    extra_values: bool = False


class ResetParams(msgspec.Struct, frozen=True, omit_defaults=True):
    """The parameters of `reset`: the cluster to set up, in the form of a trace header.

    After a reset, every node is up and every resource is offline on its group's owner. The stored
    copy of each checkpoint equals the owner's tree; if that tree does not exist, there is no stored
    copy. The result is null.
    """

    cluster: Cluster
    registry: dict[str, WrittenTree] = {}
    containers: dict[str, dict[str, str]] = {}


class Answer(msgspec.Struct, frozen=True, omit_defaults=True):
    """The result of a call: its status as a number or name (null if it has none), and its output.

    A call returns after everything that it started has finished, except timer-driven captures. For
    example, `OnlineClusterResource` returns once the resource is online or has failed.
    """

    returned: int | str | None = None
    output: HexBytes | None = None
    bytes_returned: ByteCount | None = None


class ObserveParams(msgspec.Struct, frozen=True, omit_defaults=True):
    """The parameters of `observe`: the state to read. The result is an `Observation`.

    `states` and `checkpoints` list resources. `owners` and `groups` list groups. `registry` maps
    nodes to keys and values, `containers` maps nodes to key containers, and `backup_files` lists
    backup paths. `stored` maps resources to roots, keys (full paths that start with the root) and
    values.

    Return null for a requested key, value, container or stored copy that does not exist, and no
    files for a backup that does not exist. Omit a resource that does not exist and anything that is
    unavailable, for example because a node is down.

    An adapter that declares `whole_trees` ignores the value names, and returns each requested key
    with all its subkeys and values. What it leaves out of a node or a copy is absent.
    """

    states: tuple[str, ...] = ()
    owners: tuple[str, ...] = ()
    groups: tuple[str, ...] = ()
    checkpoints: tuple[str, ...] = ()
    registry: dict[str, NamedValues] = {}
    containers: dict[str, tuple[str, ...]] = {}
    stored: dict[str, dict[str, NamedValues]] = {}
    backup_files: tuple[str, ...] = ()
    logged: bool = False


class ExcludesParams(msgspec.Struct, frozen=True):
    """The parameters of `excludes`. The result is true if tests must not write this value."""

    key: str
    name: str
    value: WrittenValue


class ListSubkeysParams(msgspec.Struct, frozen=True):
    """The parameters of `list_subkeys`: a `key` that exists on a `node`.

    The result is a list with the names of its direct subkeys.
    """

    node: str
    key: str


Observed = Observation
"""The result of `observe`."""
