"""`--since` names every removed checkpoint, also if the earlier review is a saved report."""

import json

import pytest

from tests.support.commands import run

DESIGN = """
format: clusckpt-cluster/1
nodes: [N1, N2]
groups: [{{name: G, owner: N1}}]
resources: [{{name: Payroll, group: G, registry_checkpoints: [{}]}}]
"""


@pytest.fixture
def removed(tmp_path):
    """Return a function that compares two lists of checkpoints through a saved report."""
    design, saved = tmp_path / "cluster.yaml", tmp_path / "before.json"

    def compare(before, after):
        design.write_text(DESIGN.format(before), "utf-8")
        run("review", design, "--format", "json", "--output", saved)
        design.write_text(DESIGN.format(after), "utf-8")
        since = json.loads(run("review", design, "--since", saved, "--format", "json").stdout)[
            "since"
        ]
        return [root["given"] for root in since.get("removed", ())]

    return compare


def test_a_removed_checkpoint_is_named_although_it_had_no_finding(removed):
    both = r"Software\Acme, Software\Other"

    assert removed(both, both) == []
    assert removed(both, r"Software\Acme") == [r"Software\Other"]


def test_another_spelling_of_the_32_bit_view_is_no_removal(removed):
    assert removed(r"Software\Wow6432Node\Acme", r"{key: Software\Acme, view: 32}") == []
    assert removed(r"Software\Wow6432Node\Acme", r"{key: Software\Other, view: 32}") == [
        r"Software\Wow6432Node\Acme"
    ]
