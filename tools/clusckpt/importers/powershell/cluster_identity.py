"""Detect output from a second cluster in one file. Names are unique only within a cluster."""

from contextlib import suppress

from clusckpt.files.errors import UnusableInput
from clusckpt.importers.powershell.commands import ParsedCommand
from clusckpt.importers.powershell.objects import (
    CmdletObject,
    make_object,
    text_of,
)
from clusckpt.importers.powershell.outputs import (
    ShownObjects,
)
from clusckpt.importers.reader import UnclearInput
from clusckpt.messages.text import listed, quoted
from clusckpt_model.names import Folded, fold

_LOCAL = "."
"""The cmdlets' name for the cluster on which the console runs."""


class ClusterIdentity:
    """Tracks which cluster a file describes: the first one that a command or object refers to."""

    def __init__(self, path: str) -> None:
        """Start with no known cluster. `path` is used in messages."""
        self._path = path
        self._cluster = ""
        self._commands: tuple[ParsedCommand, ...] = ()
        self._target = ""
        self._local = _LOCAL
        self._first_nodes: set[Folded] = set()

    @property
    def name(self) -> str:
        """The name of the cluster, or "" if the file has not shown it."""
        return "" if self._cluster == _LOCAL else self._cluster

    def begin(self, commands: tuple[ParsedCommand, ...]) -> None:
        """Start the output of the given commands, which may name a cluster."""
        self._commands = commands
        self._target = next((command.cluster for command in commands if command.cluster), "")

    def mismatch(self, obj: CmdletObject) -> str:
        """Describe the mismatch if an object belongs to another cluster, or else return "".

        A command without -Cluster refers to the local cluster, whose name its objects may reveal.
        """
        name = ""
        with suppress(UnclearInput):  # the object does not identify its cluster
            name = _cluster_of(obj)
        if self._commands and not self._target:
            name = self._local = name or self._local
            if self._cluster == _LOCAL:
                self._cluster = name
        name = name or self._target
        self._cluster = self._cluster or name
        if not name or fold(name) == fold(self._cluster):
            return ""
        return " instead of ".join(
            "the default cluster (no -Cluster parameter)" if cluster == _LOCAL else quoted(cluster)
            for cluster in (name, self._cluster)
        )

    def check_node_list(self, shown: ShownObjects) -> None:
        """Raise UnusableInput if a complete node list shares no node with the first such list."""
        first = self._first_nodes = self._first_nodes or {*shown.names}
        if first.isdisjoint(shown.names):
            problem = f"a second cluster, with the nodes {listed(shown.names.values())}"
            allowed = "the output of a single cluster"
            advice = "save each cluster's output in a separate file"
            raise UnusableInput(self._path, shown.line, problem, allowed, advice)


def _cluster_of(obj: CmdletObject) -> str:
    """Return the Cluster property of an object, or of the resource or group nested in it."""
    about = (obj.properties.get(name) for name in ("resource", "clusterobject"))
    every = [obj, *(make_object(candidate) for candidate in about if isinstance(candidate, dict))]
    return next((name for candidate in every if (name := text_of(candidate, "Cluster"))), "")
