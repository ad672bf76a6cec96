"""Annotations may name what is imported only under `TYPE_CHECKING`."""

import re
from pathlib import Path

import pytest

import clusckpt
from clusckpt.files.errors import UnusableInput
from tests.support.commands import run
from tests.support.samples import matching
from tests.support.stateful.machine_runs import machine_summary

REPOSITORY = Path(__file__).resolve().parents[2]
CLASSES = """
from typing import TYPE_CHECKING
from clusckpt import ReferenceCluster
if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from names import Name

class Typed(ReferenceCluster):
    def list_subkeys(self, node: Name, key: str) -> Sequence[str]:
        return super().list_subkeys(node, key)

    def read_key(self, node: Name, key: str) -> Mapping | None:
        return super().read_key(node, key)

    def move(self, group: Name, node: Name) -> None:
        super().move(group, node)

    def back_up(self, path: Name = "Backup") -> None:
        super().back_up(path)

class WrongConstructor:
    def __init__(self, cluster: Name) -> None: ...
"""
QUERY = """
from typing import TYPE_CHECKING
from z3 import Implies
from clusckpt_proofs.queries import step_property
if TYPE_CHECKING:
    from z3 import BoolRef

@step_property()
def backups_are_kept(before, after) -> BoolRef:
    return Implies(before.backed_up(), after.backed_up())
"""


def defined(name):
    names = {"__name__": "typed"}
    exec(CLASSES, names)  # noqa: S102 - the source is a constant
    return names[name]


@pytest.mark.checkpoint_cluster(resources={"R": ["App"]}, groups={"R": "G"})
def test_a_typed_class_can_be_watched(checkpoint_oracle):
    system = checkpoint_oracle.watch(defined("Typed"))
    system.online("R")
    system.set_value("N1", "App", "Port", 2)
    system.move("G", node="N2")
    system.back_up()

    assert system.read_key("N2", key="App") == {"Port": 2}


def test_a_typed_class_passes_the_generated_tests():
    assert "2 examples" in machine_summary(create_system=defined("Typed"), examples=2)
    assert clusckpt.conform(defined("Typed"), budget=1).passed


def test_a_mistake_in_a_typed_constructor_is_explained():
    with pytest.raises(UnusableInput, match=r"parameters \(cluster\)"):
        machine_summary(create_system=defined("WrongConstructor"))


def test_a_typed_query_is_proved(tmp_path):
    path = tmp_path / "typed_query.py"
    path.write_text(QUERY, "utf-8")
    done = run("prove", "--invariant", path, "--reading", "mscs-page")

    assert done.returncode == 0, done.stderr


def test_only_one_module_reads_signatures():
    direct = re.compile(r"inspect\.signature|from inspect import .*\bsignature|getfullargspec")
    folders = ("spec", "model", "tools", "proofs")
    sources = (path for folder in folders for path in matching(REPOSITORY / folder, "**/*.py"))

    assert [path.name for path in sources if direct.search(path.read_text("utf-8"))] == [
        "signatures.py"
    ]
