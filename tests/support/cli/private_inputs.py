"""Draw small designs, traces and readings whose names are related in many ways."""

import json
import re
from random import Random
from typing import Any, Final

PRIVATE: Final = re.compile("priv8", re.IGNORECASE)
"""Matches the start of every private name."""

NODES: Final = ("Priv8north", "Priv8south.priv8corp.test")
SQL: Final = r"SOFTWARE\Microsoft\Microsoft SQL Server"

_PRIVATE_INSTANCES: Final = ("PRIV8FIN", "Priv8hr")
_OTHER_INSTANCES: Final = ("MSSQLSERVER", "INSTANCE1", "MSMQ", "Microsoft", "Cluster", "Software")
"""Instance names that are also those of a Windows key or of a pseudonym."""

_FAMILIES: Final = (
    (rf"{SQL}\@", rf"{SQL}\@\Setup", rf"{SQL}\INSTANCE1", rf"{SQL}\MSSQL15.@", SQL),
    (rf"{SQL}\@", rf"{SQL}\@\MSSQLServer", rf"{SQL}\MSSQL.1\MSSQLServer"),
    tuple(rf"{SQL}\MSSQL15.@\{name}" for name in ("MSSQLServer", "Cluster", "SQLServerAgent")),
    (r"Software\Microsoft\MSMQ\@", r"Software\Wow6432Node\Microsoft\MSMQ", r"Software\Microsoft\@"),
    (r"Software\Priv8acme", r"Software\Priv8acme\Priv8cache", r"Software\Wow6432Node\Priv8acme\@"),
    (r"Software\Priv8acme\*", "Software/Priv8acme", r"Software\Key1", "A", r"HARDWARE\Priv8acme"),
    (r"System\ControlSet001\Services\MSSQL$@", r"System\CurrentControlSet\Services\MSSQL$@\Priv8x"),
    (
        r"Software\Classes\AppId\Priv8x",
        r"Software\Wow6432Node\Classes\AppId",
        r"Software\Classes\Priv8x",
    ),
)
"""Keys that are often equal or nested. `@` stands for the name of an instance."""


class PrivateInput:
    """The names of one case, from which its files are drawn."""

    def __init__(self, seed: int) -> None:
        """Choose the instances and the keys."""
        self.random = Random(seed)  # noqa: S311 - not used for security
        choice = self.random.choice
        self.instances = choice(_PRIVATE_INSTANCES), choice(_PRIVATE_INSTANCES + _OTHER_INSTANCES)
        self.keys = choice(_FAMILIES) + choice(_FAMILIES)

    def key(self) -> str:
        """Return one of the keys, sometimes in upper case."""
        key = self.random.choice(self.keys).replace("@", self.random.choice(self.instances))
        return self.random.choice((key, key, key.upper()))

    def design(self) -> dict[str, Any]:
        """Return a design in which a resource or a key, at any place, reveals each instance."""
        resources = [self._resource("Priv8pay", self.key())]
        for instance in dict.fromkeys(self.instances):
            if self.random.random() < 0.5:
                resources.append(self._resource(f"SQL Server ({instance})", self.key()))
            else:
                key = rf"{SQL}\MSSQL15.{instance}\MSSQLServer"
                resources.append(self._resource(f"Priv8db {instance}", key))
        if self.random.random() < 0.3:
            resources.append(
                {"name": "SQL Server Agent", "group": "Priv8a", "possible_owners": NODES}
            )
        self.random.shuffle(resources)
        groups = [{"name": "Priv8a", "owner": NODES[0]}, {"name": "Priv8b", "owner": NODES[0]}]
        cluster = {"format": "clusckpt-cluster/1", "name": "Priv8prod", "nodes": NODES}
        return cluster | {"groups": groups, "resources": resources}

    def _resource(self, name: str, last_key: str) -> dict[str, Any]:
        choice = self.random.choice
        keys = {key.upper(): key for key in choice(([last_key], [self.key(), last_key]))}
        views = ("native", "native", "native", "32")
        return {
            "name": name,
            "group": choice(("Priv8a", "Priv8b")),
            "type": choice(("", "SQL Server", "Priv8type")),
            "possible_owners": NODES,
            "registry_checkpoints": [{"key": key, "view": choice(views)} for key in keys.values()],
        }

    def trace(self) -> tuple[str, str]:
        """Return a trace that writes a key, moves and reads it, and a reading that filters keys."""
        choice = self.random.choice
        design = self.design()
        resource = choice([entry for entry in design["resources"] if "type" in entry])
        root = resource["registry_checkpoints"][0]
        key = choice((root["key"], rf"{root['key']}\{self.instances[0]}"))
        write = {"call": "RegSetValueEx", "node": NODES[0], "view": root["view"], "key": key}
        seen = {"registry": {NODES[1]: {key: {"Priv8port": choice(("Priv8old", "Priv8new"))}}}}
        registry = {node: {key: {"Priv8port": "Priv8old"}} for node in NODES}
        events = [
            {"format": "clusckpt-trace/1", "cluster": design, "registry": registry},
            {"call": "OnlineClusterResource", "resource": resource["name"], "returned": 0},
            write
            | {
                "name": "Priv8port",
                "value": choice(("Priv8new", "Priv8new", "Priv8odd")),
                "returned": 0,
            },
            {"call": "CaptureDelayPasses"},
            {"call": "MoveClusterGroup", "group": resource["group"], "node": NODES[1]},
            {"call": "Observe", "observed": seen | {"states": {resource["name"]: "Online"}}},
        ]
        lines = [json.dumps(event) + "\n" for event in events]
        if self.random.random() < 0.3:  # A crash cut the write short.
            lines[2] = lines[2][: -self.random.randint(2, 60)]
        return "".join(lines), self.reading(choice((key, root["key"])))

    def reading(self, key: str) -> str:
        """Return a reading file that does not replicate a key, or its subkeys."""
        field = self.random.choice(("exclude-keys", "exclude-keys", "ignore-subkeys"))
        return f"""
            format = "clusckpt-reading/1"
            name = "ours"
            summary = "As on Priv8prod."
            base = "vcs-regrep"
            reasons.{field} = "Priv8prod has it."
            product.{field} = ['{key}']
        """
