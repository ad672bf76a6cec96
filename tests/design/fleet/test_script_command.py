"""The command on a fleet's HTML report plans the same repairs as the review of the fleet."""

import shlex
from pathlib import Path

import pytest

from tests.support.commands import run
from tests.support.design.fleet.cases import written
from tests.support.pages.browsing import HtmlReader

DESIGN = rb"""
format: clusckpt-cluster/1
nodes: [N1, N2, N3, N4]
groups: [{name: G, owner: N1}, {name: H, owner: N4}]
resources:
  - {name: A, group: G, possible_owners: [N1, N2, N3], registry_checkpoints: [Software\Acme]}
  - {name: B, group: H, possible_owners: [N2, N3, N4], registry_checkpoints: [Software\Acme]}
"""


@pytest.fixture(autouse=True)
def _in_folder_with_fleet(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    written(tmp_path / "all", PROD=DESIGN)


def page(*options):
    return run("review", "--fleet", "all", "--jobs", "1", "--format", "html", *options).stdout


def command_in(text):
    (command,) = (part for part in HtmlReader(text).text if "repair.ps1" in part)
    return shlex.split(command)[1:]


@pytest.mark.long(keep=["owners"])
@pytest.mark.parametrize("options", [(), ("--repair", "owners")], ids=["names", "owners"])
def test_the_script_makes_the_kind_of_change_that_the_page_lists(options):
    text = page(*options)
    run(*command_in(text))
    plans = Path("repair.ps1").read_text("utf-8-sig").partition("\n$Plans = ")[2]

    assert ("restrict " in text, "its own key" in text) == (bool(options), not options)
    assert ("Remove-Checkpoint" in plans) == (not options)


def test_the_printed_and_the_saved_page_repeat_the_baseline():
    Path("our baseline.yaml").write_text("format: clusckpt-baseline/1\naccepted: []\n", "utf-8")

    printed = command_in(page("--baseline", "our baseline.yaml", "--output", "results"))

    assert "--baseline=our baseline.yaml" in printed
    assert command_in(Path("results", "summary.html").read_text("utf-8")) == printed
    assert run(*printed).returncode == 1
