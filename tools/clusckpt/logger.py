"""Log what a clustered application writes to the registry, for `clusckpt check`.

This file needs only the standard library, so an application can carry a copy. To get one, run
`clusckpt export --to logger --output cluster_log.py`.

It does not use `logging`, so the application's own configuration cannot filter or redirect a line.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import threading
import time
import uuid
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Mapping

    Tree = Mapping[str, Mapping[str, Any]]

__all__ = ["Logger", "powershell", "typed"]

_REG_SZ = 1
_REG_EXPAND_SZ = 2
_REG_BINARY = 3
_REG_DWORD = 4
_REG_MULTI_SZ = 7
_REG_QWORD = 11

_HIVE = re.compile(r"^(?:HKLM:?|HKEY_LOCAL_MACHINE)\\", re.IGNORECASE)
_CALLS_ON_A_NODE = ("Reg", "Crypt", "Started", "Stopped")

_PRINT_STATUS = """catch {
    for ($e = $_.Exception; $e; $e = $e.InnerException) {
        if ($e -is [ComponentModel.Win32Exception]) { 'status ' + $e.NativeErrorCode }
        elseif ($e.HResult -shr 16 -eq -32761 -and $e -isnot [ArgumentException]) {
            'status ' + ($e.HResult -band 0xFFFF) } }
    throw }"""
"""Prints the Win32 status of an error, which an HRESULT of the form 0x8007xxxx holds too."""


class Logger:
    r"""Appends the lines of one process to a file, and flushes each. Threads can share it.

    Args:
        node: the name of this node.
        path: the log. Each process that runs at the same time needs its own.
        groups: the checkpointed keys of each resource, as `{group: {resource: [key, ...]}}`.
        read_tree: replaces `winreg`. Given a key, it returns that key and all below it, as
            `{full path: {name: value}}`, or None if the key does not exist.

    Arguments of the methods:
        resource, group: a name in `groups`.
        call: the name of an event, such as "RegSetValueEx".
        parameters, fields: the other fields of its line.

    >>> from clusckpt.logger import Logger
    >>> key = "Software\\Litware"
    >>> log = Logger("N1", "N1.jsonl", {"FAX": {"Fax": [key]}})
    >>> with log.running("Fax"):  # doctest: +SKIP
    ...     with log.call("RegSetValueEx", key=key, name="Lines", value=2):
    ...         winreg.SetValueEx(handle, "Lines", 0, winreg.REG_DWORD, 2)
    """

    def __init__(
        self,
        node: str,
        path: str | os.PathLike[str],
        groups: Mapping[str, Mapping[str, str | Iterable[str]]],
        read_tree: Callable[[str], Tree | None] | None = None,
    ) -> None:
        """Write nothing yet."""
        self._node = node
        self._path = Path(path).absolute()
        self._read_tree = read_tree or _read_registry
        self._lock = threading.Lock()
        self._group_of: dict[str, str] = {}
        self._keys_of: dict[str, list[str]] = {}
        for group, resources in groups.items():
            if not hasattr(resources, "items"):
                message = "the groups must have the form {group: {resource: [key, ...]}}"
                raise TypeError(message)
            for resource, keys in resources.items():
                self._group_of[resource] = group
                listed = [keys] if isinstance(keys, str) else keys
                self._keys_of[resource] = [_HIVE.sub("", key) for key in listed]

    def write_header(
        self,
        path: str | os.PathLike[str],
        nodes: Iterable[str],
        *,
        capture_delay: float,
        skew: float,
    ) -> None:
        """Describe the cluster and the present contents of its keys, in a new file.

        Call this once, before the first start, on the node that owns the groups.

        Args:
            path: the header's file.
            nodes: the names of all nodes.
            capture_delay: the seconds within which an online change must be captured.
            skew: the seconds by which the clocks of two nodes can differ.

        Raises:
            FileExistsError: if the file exists. The logs so far need the header that they have.
            ValueError: if `nodes` lacks this node.
        """
        nodes = [*nodes]
        if self._node.upper() not in map(str.upper, nodes):
            message = f"the nodes {nodes} do not include this node, {self._node!r}"
            raise ValueError(message)
        groups = dict.fromkeys(self._group_of.values())
        cluster = {
            "format": "clusckpt-cluster/1",
            "nodes": nodes,
            "groups": [{"name": group, "owner": self._node} for group in groups],
            "resources": [*map(self._resource_entry, self._keys_of)],
        }
        keys = self._read_keys(self._keys_of)
        existing = {key: values for key, values in keys.items() if values is not None}
        header = {
            "format": "clusckpt-trace/1",
            "capture_delay": capture_delay,
            "skew": skew,
            "cluster": cluster,
            "registry": {self._node: existing},
        }
        _write(Path(path), "x", header)

    def _resource_entry(self, resource: str) -> dict[str, object]:
        roots = [{"key": key} for key in self._keys_of[resource]]
        return {"name": resource, "group": self._group_of[resource], "registry_checkpoints": roots}

    @contextmanager
    def running(self, resource: str) -> Iterator[None]:
        """Log `Started` with the keys of a resource, and `Stopped` if the block ends in order.

        It does so by reaching its end, by `return` or by `sys.exit(0)`. After any other exception
        or exit status, the application counts as having died. Only one process of a resource may
        use this block.
        """
        self._log_read("Started", resource, {"resource": resource})
        process = os.getpid()
        is_orderly = False
        try:
            yield
            is_orderly = True
        except SystemExit as request:
            is_orderly = request.code in (None, 0)
            raise
        finally:
            if is_orderly and os.getpid() == process:  # A forked child leaves the block too.
                self.line("Stopped", resource=resource)

    @contextmanager
    def call(self, call: str, /, **parameters: object) -> Iterator[None]:
        """Log one line before a write or a request, and one with its status after it.

        An error without a `winerror` has the status "unknown". If a request fails, its group is
        polled, because the request may have had a part of its effect.
        """
        call_id = uuid.uuid4().hex
        returned: int | str = "unknown"
        self._append({"begin": call_id}, call, parameters)
        try:
            yield
            returned = 0
        except Exception as error:
            returned = getattr(error, "winerror", None) or "unknown"
            raise
        finally:
            self._append({"end": call_id}, call, {**parameters, "returned": returned})
            group = parameters.get("group") or self._group_of.get(str(parameters.get("resource")))
            if returned != 0 and group:
                with suppress(Exception):  # The caller must get the request's own error.
                    self.poll(str(group))

    def read(self, resource: str) -> None:
        """Log the contents of a resource's keys. Nothing may write to them meanwhile."""
        self._log_read("Observe", resource, {})

    def poll(self, group: str) -> None:
        """Log the state of each resource of a group, and its owner. This runs PowerShell."""
        for resource in [name for name, own in self._group_of.items() if own == group]:
            began = time.time()
            quoted = re.sub("['\u2018-\u201b]", r"\g<0>\g<0>", resource)
            command = f"$r = Get-ClusterResource '{quoted}'; $r.State, $r.OwnerNode -join ' '"
            state, owner = powershell(command).split()
            seen = {"states": {resource: state}, "owners": {group: owner}}
            self.line("Observe", at=began, observed=seen, done=time.time())

    def line(self, call: str, /, **fields: object) -> None:
        """Log any other line, such as `Died` or `NodeCrash`. By default, `at` is now."""
        self._append({}, call, fields)

    def _log_read(self, call: str, resource: str, fields: Mapping[str, object]) -> None:
        if resource not in self._keys_of:
            message = f"unknown resource {resource!r}; the groups have {[*self._keys_of]}"
            raise ValueError(message)
        began = time.time()
        keys = self._read_keys([resource])
        seen = {"registry": {self._node: keys}, "whole_tree": True} if keys else {}
        self.line(call, **fields, at=began, observed=seen, done=time.time())

    def _read_keys(self, resources: Iterable[str]) -> dict[str, dict[str, object] | None]:
        keys: dict[str, dict[str, object] | None] = {}
        for root in [key for resource in resources for key in self._keys_of[resource]]:
            tree = self._read_tree(root)
            if not tree:
                keys[root] = None
                continue
            for key, values in tree.items():
                keys[key] = {name: _written(value) for name, value in values.items()}
        return keys

    def _append(self, first: Mapping[str, str], call: str, fields: Mapping[str, object]) -> None:
        own = "node" if call.startswith(_CALLS_ON_A_NODE) else "clock"
        if "value" in fields:
            fields = {**fields, "value": _written(fields["value"])}
        with self._lock:
            line = {**first, "at": time.time(), "call": call, own: self._node, **fields}
            _write(self._path, "a", line)


def _write(path: Path, mode: str, line: Mapping[str, object]) -> None:
    text = json.dumps(line) + "\n"
    with path.open(mode, encoding="utf-8") as file:
        file.write(text)
        file.flush()
        os.fsync(file.fileno())


def _written(value: object) -> object:
    if isinstance(value, bool):
        return int(value)
    return typed(value, _REG_BINARY) if isinstance(value, (bytes, bytearray)) else value


def typed(data: Any, kind: int) -> object:  # noqa: ANN401 - whatever winreg takes for that type
    """Return a value as a log has it, given its data and its type as `winreg` has them.

    Args:
        data: the data of the value.
        kind: its type, such as `winreg.REG_QWORD`.

    >>> from clusckpt.logger import typed
    >>> typed(7, 11)
    {'type': '11', 'hex': '0700000000000000'}
    """
    if kind in (_REG_SZ, _REG_DWORD, _REG_MULTI_SZ):
        return data
    if kind == _REG_EXPAND_SZ:
        data = (data + "\0").encode("utf-16-le")
    if kind == _REG_QWORD:
        data = data.to_bytes(8, "little")
    return {"type": str(kind), "hex": (data or b"").hex()}


def _read_registry(path: str) -> Tree | None:
    try:
        import winreg  # noqa: PLC0415 - only Windows has it
    except ImportError as error:
        message = f"{sys.platform} has no registry; give the Logger a read_tree function"
        raise RuntimeError(message) from error
    registry: Any = winreg  # On another system, a type checker finds no names in it.
    try:
        key = registry.OpenKey(registry.HKEY_LOCAL_MACHINE, path)
    except FileNotFoundError:
        return None
    with key:  # An open key can block a restore.
        subkey_count, value_count, _ = registry.QueryInfoKey(key)
        values = [registry.EnumValue(key, index) for index in range(value_count)]
        tree: dict[str, Mapping[str, Any]] = {
            path: {name: typed(data, kind) for name, data, kind in values}
        }
        for index in range(subkey_count):
            tree.update(_read_registry(path + "\\" + registry.EnumKey(key, index)) or {})
    return tree


def powershell(command: str) -> str:
    """Run a PowerShell command, such as a request to the cluster, and return its output.

    Args:
        command: the text of the command.

    Raises:
        subprocess.CalledProcessError: if it fails. Its `winerror` is the Win32 status, if any.

    >>> from clusckpt.logger import powershell
    >>> powershell("Move-ClusterGroup FAX -Node N2")  # doctest: +SKIP
    """
    script = f"$ErrorActionPreference = 'Stop'; try {{ {command} }} {_PRINT_STATUS}"
    arguments = ["powershell", "-NoProfile", "-Command", script]
    try:
        return subprocess.check_output(arguments, text=True)  # noqa: S603 - the caller's own command
    except subprocess.CalledProcessError as error:
        statuses = re.findall(r"(?m)^status (\d+)$", error.output)
        error.winerror = int(statuses[-1]) if statuses else None  # type: ignore[attr-defined]
        raise
