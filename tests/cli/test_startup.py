"""A command imports only what it needs, which keeps start-up fast."""

import subprocess
import sys
from importlib.resources import files

import pytest

DATA = files("clusckpt") / "data"
VIOLATING_TRACE = str(DATA / "incidents" / "rc11-login-mode-flips.jsonl")
DESIGN = str(DATA / "clusters" / "page-example.yaml")
LOST_BY_THE_RULES = str(DATA / "incidents" / "rc03-optimizer-edits-lost.jsonl")
DIAGNOSIS = ("clusckpt.explain", "clusckpt.design")
HEAVY = ("clusckpt.testkit", "clusckpt_proofs", "hypothesis")

LIST_MODULES = (
    "import atexit, sys; atexit.register(lambda: print(*sys.modules, file=sys.stderr)); "
    "from clusckpt.cli import main; main()"
)


@pytest.mark.long(keep=["arguments0-0-unwanted0"])
@pytest.mark.parametrize(
    ("arguments", "status", "unwanted"),
    [
        (["--help"], 0, ("clusckpt_model", "clusckpt.design", "clusckpt.oracle")),
        (["check", VIOLATING_TRACE], 1, ("clusckpt.checking.html", *DIAGNOSIS)),
        (["check", LOST_BY_THE_RULES], 0, DIAGNOSIS),
        (["review", DESIGN], 1, ("clusckpt.cli.review_fleet",)),
        (["conform", "--help"], 0, ("clusckpt.cli.conform_runner",)),
        (["check", "--strict", "missing.jsonl"], 2, ("pydantic",)),
    ],
)
def test_unneeded_modules_are_not_imported(arguments, status, unwanted):
    """None of these commands loads the test kit, the proofs or Hypothesis."""
    done = subprocess.run(  # noqa: S603 - our own command
        [sys.executable, "-c", LIST_MODULES, *arguments], capture_output=True, check=False
    )
    modules = done.stderr.decode().split()

    assert done.returncode == status
    assert "clusckpt.cli.app" in modules
    assert [name for name in modules if name.startswith(HEAVY + unwanted)] == []
