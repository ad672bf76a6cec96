"""`runner.mjs` passes no adapter that leaves out a value which must exist."""

import subprocess
from importlib.resources import files
from pathlib import Path

import pytest

from clusckpt.testkit.vectors.bundled import folder
from tests.support.suite import programs

DATA = Path(str(files("clusckpt") / "data"))
RESTORE = "copy.forEach(([key, values]) => keys.set(key, new Map(values)));"
ANSWER = "JSON.stringify("


def dropping(condition):
    """Return the start of a call that writes an answer without the matching parts."""
    return (
        f"((answer) => JSON.stringify(answer, (name, part) => ({condition} ? undefined : part)))("
    )


@pytest.mark.long(keep=["lost values", "the registry"])
@pytest.mark.parametrize(
    ("restore", "condition", "status"),
    [
        (RESTORE, "part === null", 0),
        ("copy.forEach(([key]) => keys.set(key, new Map()));", "part === null", 3),
        (RESTORE, 'name === "N2"', 3),
        (RESTORE, 'name === "registry"', 3),
    ],
    ids=["absent values", "lost values", "a node", "the registry"],
)
def test_what_an_adapter_leaves_out(restore, condition, status, tmp_path):
    source = (DATA / "examples/node/adapter.js").read_text("utf-8")
    adapter = tmp_path / "adapter.js"
    adapter.write_text(
        source.replace(RESTORE, restore).replace(ANSWER, dropping(condition)), "utf-8"
    )
    node = programs.program("node")
    runner = [node, DATA / "runners/runner.mjs", Path(str(folder())) / "restore.json", "mscs-page"]

    ended = subprocess.run([*runner, node, adapter], capture_output=True, check=False)  # noqa: S603 - our runner

    assert ended.returncode == status
