"""What `explain` advises for a key that no checkpoint covers."""

import json

from tests.support.commands import run

FACTS = "--online", "yes", "--on-owner", "yes", "--then", "failover", "--on-list", "no"
PORT = (
    *("--setting", "Port", "--key", r"HKLM\SOFTWARE\Acme", "--service", "Payroll"),
    *("--changed-on", "N1", "--should-be", "2", "--now", "N1=2", "--now", "N2=1"),
)
DESIGN = r"""
format: clusckpt-cluster/1
nodes: [N1, N2]
groups: [{name: G1, owner: N2}]
resources: [{name: Payroll, group: G1, registry_checkpoints: [Software\Other]}]
"""


def explained(*options):
    return json.loads(run("explain", *FACTS, *options, "--format", "json").stdout)


def commands(answer):
    return [command.split()[0] for step in answer["now"] for command in step["commands"]]


def test_the_checkpoints_are_listed_before_a_new_one_is_added():
    answer = explained(*PORT)

    assert commands(answer)[0] == "Get-ClusterCheckpoint"
    assert "Stop here if one lies at, above or below the key" in answer["now"][0]["text"]
    assert "Add-ClusterCheckpoint" in commands(answer)


def test_a_file_without_an_overlap_replaces_that_step(tmp_path):
    design = tmp_path / "cluster.yaml"
    design.write_text(DESIGN, "utf-8")
    steps = commands(explained(*PORT, "--file", design))

    assert "Get-ClusterCheckpoint" not in steps
    assert "Add-ClusterCheckpoint" in steps


def test_no_restore_is_described_for_a_key_of_the_cluster_database():
    answer = explained("--setting", "Separator", "--key", r"HKLM\Cluster\Resources\X\Parameters")

    assert "restore" not in " ".join(answer["happened"])


def test_an_answered_question_is_not_asked_again():
    answer = explained(
        *("--setting", "AutoLaunch", "--key", r"HKLM\SOFTWARE\Northwind", "--should-be", "1"),
        *("--now", "N1=0", "--now", "N2=0", "--starts", "yes", "--alternates", "no"),
    )

    assert "Get-ClusterCheckpoint" not in commands(answer)
