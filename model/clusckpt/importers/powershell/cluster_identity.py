"""Identity."""

from contextlib import suppress

from clusckpt.core.names import Folded, fold
from clusckpt.files.errors import UnusableInput
from clusckpt.files.messages import listed, quoted
from clusckpt.importers.powershell.commands import Asked
from clusckpt.importers.powershell.objects import (
    Given,
    given_of,
    text_of,
)
from clusckpt.importers.powershell.outputs import (
    Shown,
)
from clusckpt.importers.reader import Unclear

_HERE = "."
"""What the cmdlets call the cluster that a console is on."""


class ClusterIdentity:
    def __init__(self, path: str) -> None:
        self._path = path
        self._cluster = ""
        self._commands: tuple[Asked, ...] = ()
        self._asked_cluster = ""
        self._here = _HERE
        self._every_node: set[Folded] = set()

    @property
    def name(self) -> str:
        return "" if self._cluster == _HERE else self._cluster

    def begin(self, commands: tuple[Asked, ...]) -> None:
        self._commands = commands
        self._asked_cluster = next((command.cluster for command in commands if command.cluster), "")

    def mismatch(self, given: Given) -> str:
        """Tell an object of a second cluster: names are unique inside one cluster only.

        A command that names no cluster is about that of its console, which its objects may name.
        """
        name = ""
        with suppress(Unclear):  # then this object does not say which cluster it is of
            name = _cluster_of(given)
        if self._commands and not self._asked_cluster:
            name = self._here = name or self._here
            if self._cluster == _HERE:
                self._cluster = name
        name = name or self._asked_cluster
        self._cluster = self._cluster or name
        if not name or fold(name) == fold(self._cluster):
            return ""
        return " instead of ".join(
            "the default cluster (no -Cluster parameter)" if one == _HERE else quoted(one)
            for one in (name, self._cluster)
        )

    def check_node_list(self, shown: Shown) -> None:
        """Refuse a second list of all nodes that has nothing in common with the first."""
        first = self._every_node = self._every_node or {*shown.names}
        if first.isdisjoint(shown.names):
            came = f"a second cluster, with the nodes {listed(shown.names.values())}"
            allowed = "the output of a single cluster"
            advice = "save each cluster's output in a separate file"
            raise UnusableInput(self._path, shown.line, came, allowed, advice)


def _cluster_of(given: Given) -> str:
    """The cluster of an object, which may stand with the resource or group that it is about."""
    about = (given.properties.get(name) for name in ("resource", "clusterobject"))
    every = [given, *(given_of(one) for one in about if isinstance(one, dict))]
    return next((name for one in every if (name := text_of(one, "Cluster"))), "")
