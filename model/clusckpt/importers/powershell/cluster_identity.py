"""Identity."""

from contextlib import suppress

from clusckpt.core.names import Folded, fold
from clusckpt.files.errors import UnusableInput
from clusckpt.files.messages import listed, quoted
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

_LOCAL = "."
"""What the cmdlets call the cluster that a console is on."""


class ClusterIdentity:
    def __init__(self, path: str) -> None:
        self._path = path
        self._cluster = ""
        self._commands: tuple[ParsedCommand, ...] = ()
        self._target = ""
        self._local = _LOCAL
        self._first_nodes: set[Folded] = set()

    @property
    def name(self) -> str:
        return "" if self._cluster == _LOCAL else self._cluster

    def begin(self, commands: tuple[ParsedCommand, ...]) -> None:
        self._commands = commands
        self._target = next((command.cluster for command in commands if command.cluster), "")

    def mismatch(self, obj: CmdletObject) -> str:
        """Tell an object of a second cluster: names are unique inside one cluster only.

        A command that names no cluster is about that of its console, which its objects may name.
        """
        name = ""
        with suppress(UnclearInput):  # then this object does not say which cluster it is of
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
        """Refuse a second list of all nodes that has nothing in common with the first."""
        first = self._first_nodes = self._first_nodes or {*shown.names}
        if first.isdisjoint(shown.names):
            problem = f"a second cluster, with the nodes {listed(shown.names.values())}"
            allowed = "the output of a single cluster"
            advice = "save each cluster's output in a separate file"
            raise UnusableInput(self._path, shown.line, problem, allowed, advice)


def _cluster_of(obj: CmdletObject) -> str:
    """The cluster of an object, which may stand with the resource or group that it is about."""
    about = (obj.properties.get(name) for name in ("resource", "clusterobject"))
    every = [obj, *(make_object(candidate) for candidate in about if isinstance(candidate, dict))]
    return next((name for candidate in every if (name := text_of(candidate, "Cluster"))), "")
