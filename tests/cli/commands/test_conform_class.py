"""`clusckpt conform FILE.py:CLASS` and `MODULE:CLASS`."""

import json
import subprocess
import sys

import pytest

from tests.support.commands import run, unwrapped
from tests.support.project.documents import page

CLASSES = """
import atexit, os, sys

class Noisy(Replicator):
    def online(self, resource):
        print("starting")
        os.write(1, b"from another program")
        atexit.register(print, "at exit")
        super().online(resource)

class Idle(Replicator):
    def online(self, resource):
        pass

class Exits(Replicator):
    def online(self, resource):
        sys.exit(0)

class NoArguments:
    pass
"""


@pytest.fixture(autouse=True)
def _module(tmp_path, monkeypatch):
    (tmp_path / "vendor").mkdir()
    source = page("examples/replicator.py") + CLASSES
    (tmp_path / "vendor/impl.py").write_text(source, encoding="utf-8")
    monkeypatch.chdir(tmp_path)


@pytest.mark.long
def test_what_a_class_prints_stays_out_of_the_report():
    command = "conform", "vendor.impl:Noisy", "--budget=1", "--format=json"
    ended = subprocess.run(  # noqa: S603 - ours
        [sys.executable, "-m", "clusckpt", *command], capture_output=True, check=True
    )

    assert json.loads(ended.stdout)["verdict"] == "conforms"
    assert b"starting" in ended.stderr


@pytest.mark.parametrize(
    ("arguments", "status", "fact"),
    [
        ("vendor/impl.py:Replicator", 0, "conforms: Replicator"),
        ("vendor/impl.py:Idle", 1, "violates: Idle"),
        ("vendor/impl.py:Idel", 2, 'did you mean "Idle"'),
        ("vendor/impl.py:Exits", 3, "SystemExit"),
        ("vendor/impl.py:NoArguments", 2, "NoArguments"),
        ("vendor/impl.py:Idle extra", 2, '"extra"'),
        ("vendor/impl.py:Idle --output vendor/impl.py", 2, "--output"),
        ("missing.py:Idle", 2, "No such file"),
        ("missing.module:Idle", 2, "No module named"),
    ],
)
def test_a_class_gets_its_verdict_or_an_error(arguments, status, fact):
    result = run("conform", "--budget=1", "--no-shrink", *arguments.split())

    assert result.returncode == status
    assert fact in unwrapped(result.stdout + result.stderr)


@pytest.mark.skipif(sys.platform == "win32", reason="a file name cannot have a colon")
def test_a_program_of_that_name_wins(tmp_path):
    program = tmp_path / "vendor/impl.py:Replicator"
    program.write_text("#!/bin/sh\nexit 7\n", encoding="utf-8")
    program.chmod(0o755)

    assert "status 7" in unwrapped(run("conform", program).stderr)
