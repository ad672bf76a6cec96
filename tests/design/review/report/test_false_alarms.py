"""Ordinary scripts, named instances and required checkpoints get no warning."""

import pytest

import clusckpt
from clusckpt.design.advice.definitions import example_design
from clusckpt.files.keys.doubtful_keys import doubt_about
from tests.support.samples import TEST_DATA, matching

DATA = TEST_DATA / "designs/node-failures"


@pytest.mark.parametrize(
    "path", [*matching(DATA, "*.ps1"), *matching(DATA, "*.cmd")], ids=lambda p: p.name
)
def test_script_gets_its_status(path):
    assert clusckpt.review(DATA / "design.yaml", path).status == 3 * ("run-once" in path.name)


def test_named_instances_are_literal_and_variables_are_not():
    services = "SYSTEM\\CurrentControlSet\\Services"
    literal = [rf"{services}\Relay$Sales", rf"{services}\MSMQ$sales", r"Software\Acme$Prod1\A"]
    variables = ["$Name", "App_$Sales", "App$env:X", "App$InstanceName", "App$($x)", "App$i"]

    assert clusckpt.review(DATA / "two-queues.yaml").status == 0
    assert [*filter(doubt_about, literal)] == []
    assert all(doubt_about(f"Software\\{name}") for name in variables)


@pytest.mark.parametrize(
    "key",
    [
        r"SYSTEM\CurrentControlSet\Services\CertSvc",
        r"SOFTWARE\Microsoft\Exchange\BackupInformation",
        r"SOFTWARE\Microsoft\SQL Server Cryptographic Provider",
    ],
)
def test_required_checkpoint_is_no_warning(key):
    assert [a.id for a in clusckpt.review(example_design(key)).advice if a.level == "warning"] == []
