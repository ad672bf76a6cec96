"""Every name of a random cluster has a marker, and no output with `--stand-ins` contains it."""

import json
from pathlib import Path
from random import Random

import pytest

from clusckpt.cli.options import ReviewFormat
from tests.support.commands import run

MARKER = "zq9x"
SQL = r"SOFTWARE\Microsoft\Microsoft SQL Server"
SERVICES = r"SYSTEM\CurrentControlSet\Services"
KEYS = (
    r"SOFTWARE\@\@",
    r"SOFTWARE\Microsoft\@\@",
    r"SOFTWARE\Wow6432Node\Microsoft\@",
    r"SOFTWARE\Microsoft\Exchange\@",
    r"SOFTWARE\Microsoft\MSMQ\Clustered QMs\MSMQ$@\Parameters",
    r"SOFTWARE\Microsoft\Windows\CurrentVersion\Uninstall\@",
    r"SOFTWARE\Microsoft\Windows NT\CurrentVersion\Perflib\@$@",
    r"SOFTWARE\ODBC\ODBC.INI\@",
    r"SOFTWARE\Classes\CLSID\@",
    r"SOFTWARE\Policies\@",
    rf"{SQL}\@\Setup",
    rf"{SQL}\MSSQL15.@\MSSQLServer\@",
    rf"{SQL}\MSSQL15.@\Providers\@",
    rf"{SERVICES}\@\Parameters\@",
    rf"{SERVICES}\MSSQL$@",
    rf"{SERVICES}\MSExchange@\Parameters",
    rf"{SERVICES}\MSExchangeIS\Parameters@",
    rf"{SERVICES}\CertSvc\Configuration\@",
)
"""Each `@` stands for a new name."""

COMMANDS = (
    *(f"review --witness --format {form}" for form in ReviewFormat if form != "diff"),
    "export --to cluster",
    "export --to trace",
    *(f"check --format {form}" for form in ("text", "json", "junit", "html")),
    "check --slice slices",
)


class MarkedCluster:
    """A cluster with collisions, and the other files that describe it."""

    def __init__(self, seed):
        """Draw the names. Every form of key occurs, and the first two resources share one."""
        self.random = Random(seed)  # noqa: S311 - not used for security
        domain = self.marked("@.@.test")
        self.nodes = [self.marked(f"@.{domain}"), self.marked("@")]
        self.groups = [self.marked("@ @") for _ in range(3)]
        keys = [*map(self.marked, self.random.sample(KEYS, len(KEYS)))]
        self.key, self.value, self.data = keys[0], self.marked("@"), self.marked("@")
        self.container = self.marked(self.random.choice((r"1\@\@", r"1\Microsoft @ Provider\@")))
        self.resources = [self._resource(n, keys[n::3]) for n in range(3)]
        self.resources[1]["registry_checkpoints"].append(self.key)
        self.resources[1]["crypto_checkpoints"] = [self.container]
        self.resources[2]["crypto_checkpoints"] = [self.container]
        self.resources[2]["required_keys"] = [self.marked(self.random.choice(KEYS))]

    def marked(self, template):
        """Replace each `@` with a new name that has the marker at any place, in any case."""
        while "@" in template:
            parts = [
                self.random.choice((MARKER, MARKER.upper())),
                f"n{self.random.randrange(9999)}",
            ]
            template = template.replace("@", "".join(self.random.sample(parts, 2)), 1)
        return template

    def _resource(self, number, keys):
        return {
            "name": self.marked(self.random.choice(("@", "SQL Server (@)", "IP Address @"))),
            "group": self.groups[number],
            "type": self.marked(self.random.choice(("@", "Generic @", "SQL Server @"))),
            "possible_owners": self.nodes,
            "registry_checkpoints": keys,
        }

    def design(self):
        """Return the design, with all groups on the first node."""
        groups = [{"name": name, "owner": self.nodes[0]} for name in self.groups]
        cluster = {"format": "clusckpt-cluster/1", "name": self.marked("@"), "nodes": self.nodes}
        return cluster | {"groups": groups, "resources": self.resources}

    def trace(self):
        """Return a trace in which a move loses a change."""
        name, (first, second) = self.resources[0]["name"], self.nodes
        old = {self.key: {self.value: self.data}}
        write = {"node": first, "key": self.key, "name": self.value, "value": self.marked("@")}
        seen = {"states": {name: "Online"}, "registry": {second: old}}
        lines = (
            {"format": "clusckpt-trace/1", "cluster": self.design(), "registry": {first: old}},
            {"call": "OnlineClusterResource", "resource": name, "returned": 0},
            {"call": "RegSetValueEx", **write, "returned": 0},
            {"call": "CaptureDelayPasses"},
            {"call": "MoveClusterGroup", "group": self.groups[0], "node": second, "returned": 0},
            {"call": "Observe", "observed": seen},
        )
        return "".join(f"{json.dumps(line)}\n" for line in lines)

    def files(self):
        """Return the text of the design, a script, a log, and the registry of each node."""
        name, needed = self.resources[0]["name"], self.resources[2]["required_keys"][0]
        script = (
            f"Stop-ClusterResource '{name}'\n"
            f"Set-ItemProperty 'HKLM:\\{self.key}' -Name {self.value} -Value {self.data}\n"
            f"Start-ClusterResource '{name}'\n"
        )
        log = (
            "00000844.00001278::2017/10/23-21:01:11.623 ERR   The registry checkpoint for cluster "
            f"resource '{name}' could not be restored to registry key "
            f"HKEY_LOCAL_MACHINE\\{self.key}. The resource may not function correctly.\n"
        )
        files = {
            self.marked("@.json"): json.dumps(self.design()),
            f"{self.nodes[0]}_cluster.log": log,
            self.marked("@.ps1"): script,
        }
        for node in self.nodes:
            value = self.marked(f'"{self.value}"="@"')
            keys = (f"[HKEY_LOCAL_MACHINE\\{key}]\n{value}\n\n" for key in (self.key, needed))
            files[f"{node}.reg"] = f"Windows Registry Editor Version 5.00\n\n{''.join(keys)}"
        return files


@pytest.mark.long(
    keep=[
        "0-export -*",
        "0-check --slice slices",
        "0-review --witness --format markdown",
        "0-review --witness --format powershell",
    ]
)
@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize("seed", range(3))
def test_no_output_has_the_marker(seed, command, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    cluster = MarkedCluster(f"{seed} {command}")
    is_check = command.startswith("check")
    files = {cluster.marked("@.jsonl"): cluster.trace()} if is_check else cluster.files()
    for name, text in files.items():
        Path(name).write_text(text, "utf-8")

    done = run(*command.split(), *files, "--stand-ins", "names.json")
    slices = [path.name + path.read_text("utf-8") for path in Path().glob("slices/*")]
    lines = "\n".join((done.stdout, done.stderr, *slices)).splitlines()

    assert done.returncode == int(not command.startswith("export")), done.stderr
    assert done.stdout
    assert bool(slices) == ("--slice" in command)
    assert MARKER in Path("names.json").read_text("utf-8").lower()
    assert [line for line in lines if MARKER in line.lower()] == []
