"""A repair leaves every checkpoint that it found, and never removes one that a product needs."""

import pytest

import clusckpt
from clusckpt.design.advice.definitions import example_design
from clusckpt.design.plans import PlanStep, Property, add_checkpoint, remove_checkpoint, verify
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header
from tests.support.commands import run
from tests.support.samples import TEST_DATA

DESIGN = TEST_DATA / "scripts/installers/command-forms/ca.yaml"
SERVICES = "SYSTEM\\CurrentControlSet\\Services"


@pytest.mark.parametrize("service", ["CertSvc", "Fabrikam"])
def test_the_repair_of_an_offline_change_adds_the_checkpoint_again(service, tmp_path):
    design = tmp_path / "design.yaml"
    design.write_text(DESIGN.read_text().replace("CertSvc", service))
    key = f"HKLM\\{SERVICES}\\{service}\\Configuration\\Fabrikam CA"
    facts = "--changed-on", "N1", "--online", "no", "--then", "start"
    done = run("explain", "--file", design, "--setting", "CRLPeriodUnits", "--key", key, *facts)

    assert done.returncode == 0
    assert done.stdout.index("Remove-ClusterCheckpoint") < done.stdout.index("Add-ClusterCheck")


@pytest.mark.parametrize(
    ("key", "is_required"),
    [
        ("Software\\Acme", False),
        (f"{SERVICES}\\CertSvc2", False),
        (f"{SERVICES}\\certsvc", True),
        ("Software\\Microsoft\\SQL Server Cryptographic Provider", True),
        ("Software\\Wow6432Node\\Microsoft\\Microsoft SQL Server\\MSSQL10.A\\MSSQLServer", True),
    ],
)
def test_the_verifier_rejects_a_plan_that_loses_a_checkpoint(key, is_required):
    header = Header(TRACE_FORMAT, example_design(key), registry={"N1": {key: {"v": 1}}})
    remove, add = remove_checkpoint("Service", key), add_checkpoint("Service", key)

    def violated(*plan):
        failure = verify(plan, [clusckpt.initial_state(header)], [])
        return failure is not None and failure.violated is Property.KEEPS_CHECKPOINTS

    assert violated(PlanStep(remove, ""))
    assert not violated(PlanStep(remove, ""), PlanStep(add, ""))
    assert violated(PlanStep(remove, "", permanent=True)) is is_required
