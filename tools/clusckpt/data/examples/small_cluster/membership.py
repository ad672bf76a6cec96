"""Cluster membership: the nodes that are up, their processes and the cluster's directories."""

import shutil
import time
from pathlib import Path
from typing import Any

from . import requests, start
from .members import NodeProcess, Pool
from .names import fold
from .quorum import Quorum
from .registry import Registry
from .rules import Host
from .timer import Timer


class Membership:
    """The nodes of one cluster, by folded name. A node's registry persists while it is down."""

    def __init__(
        self, directory: Path, parameters: dict[str, Any], pool: Pool, delay: float
    ) -> None:
        """Set a cluster up in a new directory, from the parameters of `reset`; all nodes are up.

        Raises:
            KeyError, TypeError, ValueError: the parameters are not what the protocol says.
        """
        database = start.database_of(parameters["cluster"])
        self.directory = directory
        self._delay = delay
        self._pool = pool
        self.nodes: dict[str, str] = {fold(node): node for node in parameters["cluster"]["nodes"]}
        self.quorum = start.prepared(directory / "quorum", database)
        self.up: dict[str, NodeProcess] = {}
        trees = start.written_registries(parameters.get("registry", {}), database["nodes"])
        for node in self.nodes:
            self._begin(node, trees[node])
        files = {node: self._registry_file(node) for node in self.nodes}
        start.first_copies(database, self.quorum, files)

    def join(self, node: str) -> None:
        """Restart a node that was down, with its existing registry."""
        self._begin(node, None)

    def kill(self, node: str) -> None:
        """Kill the process of a node."""
        self.up.pop(node).kill()

    def leave(self) -> None:
        """Return the processes to the pool and delete the cluster's directory."""
        while self.up:
            self._pool.give_back(self.up.popitem()[1])
        shutil.rmtree(self.directory)

    def change_registry(self, node: str, request: dict[str, Any]) -> int:
        """Make a registry call on a node. If its service is down, the change is not captured."""
        if node in self.up:
            return int(self.up[node].ask("write", **request))
        return requests.change_registry(self._unattended(node), request)

    def look(self, node: str, keys: dict[str, list[str]]) -> dict[str, Any]:
        """Read keys and values from a node's registry, even if its service is down."""
        if node in self.up:
            seen: dict[str, Any] = self.up[node].ask("look", keys=keys)
            return seen
        return requests.look(self._unattended(node), {"keys": keys})

    def subkeys(self, node: str, key: str) -> list[str]:
        """List a key's subkeys on a node, even if its service is down."""
        if node in self.up:
            return list(self.up[node].ask("subkeys", key=key))
        return requests.subkeys(self._unattended(node), {"key": key})

    def wait_for_timers(self) -> None:
        """Wait until every running timer has expired once and has stored what it read."""
        for process in self.up.values():
            before = now = process.ask("timer")
            while now["seconds"] is not None and (
                now["runs"] == before["runs"] or now["in_flight"]
            ):
                time.sleep(now["seconds"])
                now = process.ask("timer")

    def _begin(self, node: str, registry: dict[str, Any] | None) -> None:
        process = self._pool.take()
        self.up[node] = process
        process.ask(
            "start",
            name=node,
            registry=registry,
            registry_file=str(self._registry_file(node)),
            quorum=str(self.directory / "quorum"),
            delay=self._delay,
        )

    def _registry_file(self, node: str) -> Path:
        return self.directory / f"node{list(self.nodes).index(node)}.json"

    def _unattended(self, node: str) -> Host:
        file = self._registry_file(node)
        timer = Timer(self._delay, time.monotonic)
        return Host(node, Registry(file), Quorum(self.directory), timer, file.with_suffix(".log"))
