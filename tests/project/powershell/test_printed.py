"""Check all shipped, printed and documented PowerShell against the cmdlet reference."""

import re
from importlib.resources import files
from pathlib import Path

import pytest
from typer.testing import CliRunner

from clusckpt.cli.app import app
from clusckpt.files.designs.cluster_file import dump_cluster
from clusckpt.testkit.conformance.generators.scenarios import SCENARIOS
from clusckpt.testkit.conformance.generators.scenarios.builder import ScenarioParams
from clusckpt.testkit.systems.command_lines import MANUAL_CALLS, command_line
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
    View,
)
from tests.support.powershell.check import faults
from tests.support.samples import matching

REPOSITORY = Path(__file__).parents[3]
DATA = Path(str(files("clusckpt").joinpath("data")))
SCRIPTS = matching(DATA, "**/*.ps1")
TYPED = re.compile(r"(?:\$\w+ = |\breg (?:add|delete) |[A-Z][a-z]+-Cluster\w+).*", re.DOTALL)
"""Where the command begins in what a person is told to do."""

MENTIONED = re.compile(
    # Add-ClusterGeneric is a prefix in the importers' patterns, not a cmdlet.
    r"\b(?:Add|Get|Move|Remove|Set|Start|Stop|Test)-Cluster(?!Generic\b)\w*"
    r"""(?: +-\w+(?:[ :]+(?:'[^'\n]*'|"[^"\n]*"|[\w$.{}\\]+))?)*"""
)
"""A cmdlet with the parameters that follow it, in any text."""

NAMES = ("SQL (A)", "[1] 'SQL' ?", "SQL*")


def shared(names: tuple[str, str], key: str = "", view: View = "native", box: str = "") -> Cluster:
    """A cluster in which two resources, in groups of their own, checkpoint the same thing."""
    nodes = ("N1", "N2", "N3")
    resources = tuple(
        Resource(
            name,
            f"G {name}",
            possible_owners=nodes,
            registry_checkpoints=(RegistryCheckpoint(key, view),) if key else (),
            crypto_checkpoints=(box,) if box else (),
        )
        for name in names
    )
    groups = tuple(Group(one.group, "N1") for one in resources)
    return Cluster(CLUSTER_FORMAT, nodes, groups, resources)


REPAIRED = {
    "a key": shared(("A", "B"), r"Software\X"),
    "a key of the 32-bit view": shared(("A", "B"), r"Software\X", "32"),
    "a key that stays where it is": shared(("A", "B"), r"System\CurrentControlSet\Services\X"),
    "a key container": shared(("A", "B"), box=r"1\Provider\Box"),
    "names like wildcards": shared(("[A]", "B*"), r"Software\[X]"),
}


@pytest.mark.parametrize("script", SCRIPTS, ids=lambda script: script.name)
def test_shipped_scripts_are_ascii_and_valid(script: Path) -> None:
    """Every PowerShell version decodes ASCII in the same way."""
    source = script.read_text(encoding="ascii")

    assert faults(source) == []


@pytest.mark.parametrize("name", NAMES)
def test_printed_commands_are_valid(name: str) -> None:
    """Commands printed for the user to type pass the static check with any names."""
    params = ScenarioParams(
        resource=name,
        other=f"{name} 2",
        group=f"G {name}",
        node="N1",
        second="N2",
        key=rf"Software\{name}\Sub",
        root=rf"Software\{name}",
        container=rf"1\Provider\{name}",
        name=name,
        value=name,
        spare=f"{name} 9",
        roots=tuple(rf"Software\{name}{end}" for end in ("", r"\Sub", " 1", " 2", " later")),
    )
    events = [event for scenario in SCENARIOS for event in scenario.pattern(params)]
    lines = [command_line(event) for event in events if type(event).__name__ in MANUAL_CALLS]
    commands = {found[0] for line in lines if (found := TYPED.search(line))}

    assert len(commands) > 20
    assert [(command, fault) for command in commands for fault in faults(command)] == []


@pytest.mark.long(keep=["a key of the 32-bit view", "names like wildcards"])
@pytest.mark.parametrize("design", REPAIRED)
def test_repair_scripts_are_valid(tmp_path: Path, design: str) -> None:
    path = tmp_path / "cluster.json"
    path.write_text(dump_cluster(REPAIRED[design]), encoding="utf-8")
    printed = CliRunner().invoke(app, ["review", str(path), "--format", "powershell"]).stdout

    assert "-Cluster" in printed
    assert faults(printed) == []


def test_mentioned_cmdlets_and_parameters_exist() -> None:
    folders = ("model", "tools", "proofs", "spec")
    paths = [path for folder in folders for path in matching(REPOSITORY / folder, "**/*")]
    paths += matching(REPOSITORY, "*.md")
    told = {
        found[0]
        for path in paths
        if path.suffix in {".j2", ".js", ".json", ".md", ".py"}
        for found in MENTIONED.finditer(path.read_text(encoding="utf-8"))
    }
    wrong = [fault for one in told for fault in faults(one) if re.search("no such|no param", fault)]

    assert len(told) > 20
    assert wrong == []
