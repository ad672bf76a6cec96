"""No common way to lose an edit passes, no correct script is accused, and the advice fits."""

import json

import pytest

from clusckpt import review
from tests.support.commands import run, unwrapped
from tests.support.samples import TEST_DATA, matching

DATA = TEST_DATA / "scripts/doubtful-edits"
DESIGN = DATA / "design.yaml"
KEY = r"HKLM:\SOFTWARE\Acme\Payroll"
EDIT = f"Set-ItemProperty {KEY} -Name Port -Value secret1434"
STOP, START = "Stop-ClusterResource Payroll", "Start-ClusterResource Payroll"
OWNER = "(Get-ClusterGroup PayrollRole).OwnerNode.Name"


def inputs_of(name):
    output = DATA / "no-dependencies.txt"
    return [output if name.startswith("no-dependencies") else DESIGN, DATA / name]


@pytest.fixture
def script(tmp_path):
    def saved(*lines, name="change.ps1"):
        (tmp_path / name).write_text("\n".join([*lines, ""]), "utf-8")
        return tmp_path / name

    return saved


@pytest.mark.parametrize("name", [path.name for path in matching(DATA, "*.bad.*", "*.ok.*")])
def test_sample(name):
    assert review(inputs_of(name)).status in ({1, 3} if ".bad." in name else {0, 3})


@pytest.mark.parametrize(
    "lines",
    [
        [f"if ({OWNER} -ne $env:COMPUTERNAME) {{ throw 'Run it on the owner.' }}", EDIT],
        [f"Invoke-Command -ComputerName N1.corp.example {{ {EDIT} }}"],
        [f"Set-Acl {KEY} $acl", STOP, START],
        [EDIT, "Restart-Computer N1"],
        [f"$isOwner = {OWNER} -eq $env:COMPUTERNAME", f"if ($isOwner) {{ {EDIT} }}"],
        [
            "$was = (Get-ClusterResource Payroll).State",
            f"if ($was -eq 'Offline') {{ {START} }}",
            EDIT,
        ],
        [
            "Stop-ClusterResource 'SQL Server Agent'",
            (
                r"Set-ItemProperty 'HKLM:\SOFTWARE\Microsoft\Microsoft SQL Server"
                r"\MSSQL15.MSSQLSERVER\MSSQLServer' -Name LoginMode -Value 2"
            ),
        ],
    ],
)
def test_a_doubt_applies_only_where_it_can_matter(lines, script):
    assert review([DESIGN, script(*lines)]).status == 0


def test_a_final_endlocal_passes(script):
    edit = rf"set KEY={KEY.replace(':', '')}", "reg add %KEY% /v Port /d 1 /f"
    restart = "cluster res Payroll /offline", "cluster res Payroll /online"
    lines = "@echo off", "setlocal", *restart, *edit, "endlocal"

    assert review([DESIGN, script(*lines, name="change.cmd")]).status == 0


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("cluster-named.bad.ps1", 'give the design a "name"'),
        ("name-not-in-design.bad.ps1", "add it to the design"),
        ("no-dependencies.bad.ps1", "add the output of Get-ClusterResourceDependency"),
        ("default-param.bad.ps1", "write the name in line 2 as a literal"),
        ("netsh-parse.ok.ps1", "cannot parse line 3"),
    ],
)
def test_the_advice_fits_the_cause(name, expected):
    text = unwrapped(run("review", *inputs_of(name)).stdout)

    assert expected in text
    assert "Read, but undecided" in text
    assert "Could not be read" not in text
    assert "export" not in text


def test_the_report_says_that_a_drain_may_have_moved_the_resource(script):
    drain = "Suspend-ClusterNode -Name N1 -Drain -Wait"
    path = script(drain, f"Invoke-Command -ComputerName N1 {{ {EDIT} }}")
    text = unwrapped(run("review", DESIGN, path).stdout)

    assert "line 1 may have moved Payroll away" in text
    assert "the edit belongs on the owner" in text


def test_an_export_is_advised_only_for_a_doubt_about_checkpoints(script):
    write = r"[Microsoft.Win32.Registry]::SetValue($key, 'Port', 1)"
    of_write = review([DESIGN, script(STOP, write, START)]).unreadable[0]
    of_program = review([DESIGN, script(r".\setup.exe /quiet")]).unreadable[0]

    assert "writes to the registry" in of_write.reason
    assert "export" not in of_write.next_step
    assert "in a lab" in of_program.next_step
    assert "cannot show a lost edit" in of_program.next_step


@pytest.mark.parametrize("form", ["text", "json", "markdown", "html", "sarif"])
def test_a_loss_names_its_line_and_its_value_but_not_the_data(form, script):
    path = script(STOP, EDIT, START)
    output = run("review", DESIGN, path, "--format", form).stdout

    assert "secret1434" not in output
    if form == "json":
        (loss,) = (advice for advice in json.loads(output)["advice"] if advice.get("is_loss"))
        assert loss["edits"] == [{"file": str(path), "line": 2, "value": "Port"}]
    else:
        assert "change.ps1:2,valuePort" in "".join(output.split())


@pytest.mark.parametrize(("subkey", "status"), [(r"MSDTCPRIVATE\MSDTC", 0), ("RegSync", 3)])
def test_only_the_settings_of_a_dtc_can_be_accepted_in_the_database(subkey, status, script):
    key = rf"HKLM\Cluster\Resources\0a1b2c3d-1111-2222-3333-444455556666\{subkey}"
    path = script(f"reg add {key} /v Port /d 5001 /f & rem clusckpt: harmless", name="dtc.cmd")

    assert review([DESIGN, path]).status == status
