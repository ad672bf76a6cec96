"""A review is never confidently wrong about an ordinary script. The samples are model-labelled."""

import re

import pytest

import clusckpt
from clusckpt.importers.aliases import ALIASES
from tests.support.importers.reviews import review, saved
from tests.support.samples import TEST_DATA, matching

INSTALLERS = TEST_DATA / "scripts/installers"
SAMPLES = INSTALLERS / "command-forms"
DESIGN, APART = INSTALLERS / "design.yaml", INSTALLERS / "design-apart.yaml"
KEY = r"'SOFTWARE\Fabrikam\Orders'"
ADD = f"Add-ClusterCheckpoint -ResourceName 'Ledger Service' -RegistryCheckpoint {KEY}"
UNDO = f"Remove-ClusterCheckpoint 'Ledger Service' -CheckpointName {KEY} -Force"
RUN = r"HKLM:\SOFTWARE\Microsoft\Windows\CurrentVersion\Run"


def reviewed(folder, *lines, design=DESIGN, name="a.ps1"):
    return review(design, saved(folder, "\n".join([*lines, ""]), name=name))


@pytest.mark.long(
    keep=[
        "11-3-unknown_lines13",
        "09-0-unknown_lines7",
        "02c-1-unknown_lines1",
        "03-3-unknown_lines8",
    ]
)
@pytest.mark.parametrize(
    ("row", "status", "unknown_lines"),
    [
        *[(row, 1, []) for row in ("02", "02c", "04")],
        *[(row, 0, []) for row in ("08a", "08b", "08c", "08e", "09")],
        ("03", 3, [3]),
        ("03c", 3, [2]),
        ("05", 3, [2]),
        ("06", 3, [5, 6]),
        ("10", 3, [12]),
        ("11", 3, [1]),
    ],
)
def test_sample(row, status, unknown_lines):
    design = APART if row in {"04", "05"} else DESIGN
    actual, text, unreadable = review(design, *matching(SAMPLES, f"{row}-*"))

    assert (actual, [part["line"] for part in unreadable]) == (status, unknown_lines)
    assert "the called file" not in text


@pytest.mark.parametrize("path", matching(SAMPLES, "07*"), ids=lambda path: path.stem)
def test_computed_arguments_give_no_finding(path):
    assert review(DESIGN, path)[0] == 3


@pytest.mark.parametrize("path", matching(SAMPLES, "aliases/*.ps1"), ids=lambda path: path.stem)
def test_other_spelling_gets_the_status_of_its_control(path):
    expected = 1 if path.stem.startswith(("svc", "net")) else 3

    assert review(path.with_name("design.yaml"), path)[0] == expected


def respellings(text):
    for order in (sorted(ALIASES), sorted(ALIASES, reverse=True)):
        short = {ALIASES[alias]: alias for alias in order}
        yield re.sub(r"(?<![\w\\-])\w+-\w+\b", lambda m, to=short: to.get(m[0].lower(), m[0]), text)
    yield re.sub(r"(?i)(?<=\s)clussvc\b", '"Cluster Service"', text).lower()
    yield text.upper()


@pytest.mark.long(keep=["*-apart", "05-*", "11-*", "01-borrow-a-node"])
@pytest.mark.parametrize(
    "path",
    matching(INSTALLERS, "**/*.ps1"),
    ids=lambda path: path.stem,
)
def test_aliases_display_names_and_letter_case_change_no_verdict(path, tmp_path):
    design = next(p / "design.yaml" for p in path.parents if (p / "design.yaml").exists())
    design = design.with_stem("design-apart") if "-apart" in path.name else design
    original = path.read_text("utf-8")
    statuses = [
        clusckpt.review([design, saved(tmp_path, text, name=path.name)]).status
        for text in dict.fromkeys([original, *respellings(original)])
    ]

    assert len(statuses) > 1
    assert len(set(statuses)) == 1


@pytest.mark.parametrize(
    ("line", "may_move"),
    [
        ("spsv $name", True),
        ("Restart-Service clus* -Force", True),
        ("Stop-Service Spooler, ClusSvc", True),
        ("Get-Service | Where-Object Status -eq Running | Restart-Service -ErrorAction Stop", True),
        ("sc.exe \\\\N1 stop clussvc", True),
        ("net stop Clusterdienst /y", True),
        ("(gsv -DisplayName 'Cluster Service').Stop()", True),
        ("taskkill /f /im rhs.exe", True),
        ("$null = $Host.UI.RawUI.ReadKey()", True),
        ("pause", True),
        ("Restart-Service -Name Spooler -Force -ErrorAction Stop", False),
        ("Get-Service 'MSSQL$PAY' | Stop-Service", False),
        ('net stop "Print Spooler" /y', False),
        ("Get-Service ClusSvc", False),
        ("Start-Sleep 5", False),
    ],
)
def test_a_temporary_collision_is_a_finding_or_a_warning(tmp_path, line, may_move):
    status, text, _ = reviewed(tmp_path, ADD, line, UNDO)

    assert (status, "can collide while a script runs" in text) == (int(may_move), not may_move)


def test_a_script_that_removes_first_gets_no_warning(tmp_path):
    status, text, _ = reviewed(tmp_path, UNDO.replace("Ledger", "Orders"), ADD)

    assert (status, "can collide" in text, "is assumed to succeed" in text) == (0, False, True)


@pytest.mark.parametrize(
    ("line", "status"),
    [
        (f"$key = '{RUN}'; sp $key Next C:\\tool.exe", 3),
        (f"$p = @{{Path = '{RUN}Once'; Name = 'a'; Value = $x}}; New-ItemProperty @p", 3),
        (f"reg add {RUN.replace(':', '')} /v a /d tool.exe", 3),
        (r"Set-ItemProperty HKLM:\SOFTWARE\Fabrikam OnStart 'cmd /c next'", 3),
        (r"cp a.lnk 'C:\ProgramData\Microsoft\Windows\Start Menu\Programs\StartUp'", 3),
        ("Add-Content $PROFILE $code", 3),
        (r'sc.exe create Once binPath= "cmd /c C:\a.cmd" start= demand', 3),
        (r"sc.exe failure Fab reset= 0 command= C:\tool.exe", 3),
        (r"New-Service Fab C:\Fabrikam\tool.exe", 3),
        ("Enable-ScheduledTask Finish", 3),
        (r"Add-ClusterGenericScriptRole -Name S -ScriptFilePath C:\a.vbs", 3),
        ("Add-ClusterGenericApplicationRole -Name S -CommandLine powershell.exe", 3),
        ("cli.exe configure", 3),
        ("Get-WindowsUpdate -Install", 3),
        (r"$e = 'C:\App\worker.exe'; Add-ClusterGenericApplicationRole -Name S -CommandLine $e", 0),
        (r"New-Service Fab -BinaryPathName 'C:\Fab Inc\tool.exe' -StartupType Manual", 0),
        (f"Get-ItemProperty {RUN}; Remove-ItemProperty {RUN} Old", 0),
        (r"Set-ItemProperty HKLM:\SOFTWARE\Fabrikam\Runtime Port 1; cp a.ps1 C:\Setup", 0),
    ],
)
def test_code_that_runs_later_is_not_known(tmp_path, line, status):
    assert reviewed(tmp_path, line)[0] == status


@pytest.mark.parametrize(
    "line",
    [
        "Set-ClusterOwnerNode -Resource $r -Owners $nodes",
        "Invoke-CimMethod -InputObject $r -MethodName AddPossibleOwner",
        "cluster res $r /addowner:N1",
        "Move-ClusterResource 'Ledger Service' -Group ORDERS",
    ],
)
def test_a_change_of_owners_cannot_be_accepted(tmp_path, line):
    status, text, _ = reviewed(tmp_path, f"{line} # clusckpt: harmless", design=APART)

    assert (status, "cannot be accepted" in text) == (3, True)


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("a.ps1", f'$undo = "{ADD}"'),
        ("a.ps1", f'$undo = "\n{ADD}\n"'),
        ("a.ps1", f'@"\n{ADD}\n"@ | Out-File undo.ps1'),
        ("a.ps1", f"if (]) {{\n$undo = @'\n{ADD}\n'@"),
        (
            "a.ps1",
            "$u = @'\ncluster res \"Ledger Service\" /addcheck:SOFTWARE\\Fabrikam\\Orders\n'@",
        ),
        ("a.cmd", f"@echo off\necho {ADD} > undo.ps1"),
        ("a.md", f"# Undo\n\n```powershell\nSet-Content undo.ps1 @'\n{ADD}\n'@\n```"),
        ("a.py", f'undo = """\n{ADD}\n"""'),
        ("a.md", "# Registry checkpoints\n\nUse the wizard."),
        ("a.html", "<!DOCTYPE html><p>Add a checkpoint in the wizard.</p>"),
        ("a.txt", 'Set keys = resource.RegistryKeys\nkeys.AddItem "Key"'),
    ],
)
def test_text_about_a_checkpoint_is_not_known(tmp_path, name, text):
    assert reviewed(tmp_path, text, name=name)[0] == 3


@pytest.mark.parametrize(
    "line",
    [
        "Get-ClusterGroup | ft Name, State, @{l='N';e={BODY}}, OwnerNode -AutoSize",
        "Get-Volume | select @{n='a';e={$_.Size/1GB}},Path,@{n='b';Expression={BODY}}",
        "Get-ClusterNode | Sort-Object Name,\n  @{Expression={BODY}}",
        "$names = (Get-ClusterNode).ForEach({ BODY })",
    ],
)
def test_only_the_code_in_a_column_or_a_loop_counts(tmp_path, line):
    bodies = "$_.Name", "$_.Delete()", "Set-Vendor", ADD

    assert [reviewed(tmp_path, line.replace("BODY", body))[0] for body in bodies] == [0, 3, 3, 1]


def test_an_unreadable_line_leaves_the_own_functions_known(tmp_path):
    lines = "Get-ClusterGroup | ft Name,[", "function Add-Note { 1 }", "$a = Add-Note"

    assert all(part["line"] == 1 for part in reviewed(tmp_path, *lines)[2])


def test_the_called_file_is_offered_where_there_is_one(tmp_path):
    _, text, _ = reviewed(tmp_path, r".\next.ps1")

    assert "pass the called file" in text
    assert "instead of the script" not in text
