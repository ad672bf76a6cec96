"""Every command of a script is applied to the design, harmless, or reported as not known.

The scripts are made up, after the layout of public ones. The expected results are model-labelled.
"""

import json

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from clusckpt.design.review.inputs.review_input import design_of
from clusckpt.importers.detection import read_contents, read_facts
from clusckpt.importers.effects import CMDLETS, NOT_KNOWN, SWITCHES, Effect
from clusckpt.importers.reader import FileContents
from tests.support.commands import run
from tests.support.importers.reviews import HEALTHY, review, saved
from tests.support.samples import TEST_DATA, matching

SCRIPTS = TEST_DATA / "scripts/owner-and-checkpoint-changes"
APART, COLLIDING = SCRIPTS / "design-apart.yaml", SCRIPTS / "design-colliding.yaml"
PASSING = r"Add-ClusterCheckpoint -ResourceName Billing -RegistryCheckpoint 'Software\Billing'"
PASSING_BATCH = "@echo off\ncluster res Billing /addcheck:Software\\Billing"
WIDEN = "Set-ClusterOwnerNode -Resource Billing -Owners N1,N2"
NARROW = "Set-ClusterOwnerNode -Resource Billing -Owners N2"
SEPARATE = f"{NARROW}\nSet-ClusterOwnerNode -Resource Payroll -Owners N1"
REMOVE = r"Remove-ClusterCheckpoint Billing -CheckpointName Software\Acme -Force"
ROLE = r"Add-ClusterGenericServiceRole -ServiceName S -Name New -CheckpointKey Software\Acme"


def status_of(folder, script, design=APART, name="install.ps1"):
    """Return the exit status for a design and a script."""
    return run("review", design, saved(folder, f"{script}\n", name=name)).returncode


@pytest.mark.long(
    keep=[
        "*ources without key collision",
        "37-*",
        "46--1-deletes or recreates a checkpointed key",
        "36--3-the role has no name",
    ]
)
@pytest.mark.parametrize(
    ("row", "design", "status", "message"),
    [
        ("06", "-apart", 1, "can lose data"),
        ("30", "-apart", 1, "can lose data"),
        ("32", "-apart", 3, "32-owners-filtered-by-group.ps1:2"),
        ("33", "-pinned", 3, "33-move-resource.ps1:1"),
        ("36", "", 3, "the role has no name"),
        ("37", "", 3, '"common.ps1", which was not read'),
        ("37", "", 3, '"protect-sharedsettings.ps1", which was not read'),
        ("39", "", 3, "$script:k is used in two scopes"),
        ("40", "-installed", 0, "2 resources without key collision"),
        ("41", "-colliding", 0, "2 resources without key collision"),
        ("44", "", 0, "2 resources without key collision"),
        ("45b", "", 1, "Payroll and Payroll2 share a key"),
        ("46", "", 1, "deletes or recreates a checkpointed key"),
        ("60", "", 3, "is not known"),
    ],
)
def test_sample_script(monkeypatch, row, design, status, message):
    monkeypatch.setattr("clusckpt.importers.scripts.steps.MAX_REPEATED_NODES", 20_000)
    actual, text, _ = review(SCRIPTS / f"design{design}.yaml", *matching(SCRIPTS, f"{row}-*"))

    assert actual == status
    assert message in text


def test_table_has_every_cmdlet():
    """The module reference omits Add-ClusterServerRole, which the module has."""
    module = json.loads((TEST_DATA / "published/failoverclusters/cmdlets.json").read_text())

    assert {*CMDLETS} == {*map(str.lower, module), "add-clusterserverrole"}


def test_table_has_every_resource_switch():
    """The switches are those of the "Cluster resource" help, in full and abbreviated."""
    documented = (
        "status create delete rename addowner removeowner listowners move properties "
        "privproperties fail online offline listdependencies adddependency removedependency "
        "addcheckpoints addcheck removecheckpoints removecheck checkpoints check "
        "addcryptocheckpoints addcryptocheck removecryptocheckpoints removecryptocheck"
    )

    assert {("resource", switch) for switch in documented.split()} <= SWITCHES.keys()


ARGUMENTS = {
    "add-clustercheckpoint": r"Billing -RegistryCheckpoint Software\New",
    "remove-clustercheckpoint": r"Payroll -CheckpointName Software\Acme -Force",
    "add-clusterresource": "New G2 'Generic Service'",
    "remove-clusterresource": "Payroll -Force",
    "remove-clustergroup": "G1 -RemoveResources -Force",
    "set-clusterownernode": "-Resource Billing -Owners N1,N2",
    "addowner": ":N1",
    "removeowner": ":N2",
    "create": " /group:G2 /type:Disk",
    "delete": "",
}
CHANGING_CMDLETS = [
    f"{name} {ARGUMENTS.get(name, '-Name New')}"
    for name, effect in CMDLETS.items()
    if effect in NOT_KNOWN and effect is not Effect.DEPENDENCIES  # see test_sites_random.py
]
CHANGING_SWITCHES = [
    f"cluster {noun} {'New' if switch == 'create' else 'Billing'} /{switch}"
    + ARGUMENTS.get(switch, r":1\P\K" if "crypto" in switch else r":Software\New")
    for (noun, switch), effect in SWITCHES.items()
    if effect in NOT_KNOWN and not switch.startswith("remove")
    if effect is not Effect.DEPENDENCIES  # see test_no_dead_ends.py
] + [r"cluster res Payroll /removecheck:Software\Acme", "cluster res Billing /removeowner:N2"]
FORMS = ["%s", "$null = %s", "%s | Out-Null", "Get-Date; %s # step 2"]
CONDITIONAL_FORMS = [
    "if ($a) { %s }",
    "function f {\n%s\n}",
    "try { %s } catch { }",
    "Invoke-Command N1 { %s }",
    "1..2 | ForEach-Object { %s }",
    'Write-Host "$(%s)"',
    'Invoke-Expression "%s"',
    "if ($a) {\n%s",
]


def merged(script, name):
    """Return the design after a script, and the lines whose effect is not known."""
    facts = read_contents(FileContents(name, f"{script}\n".encode()))
    design = design_of({"design": read_facts(APART), name: facts})
    return design.cluster, [part.line for part in design.unreadable if part.decides]


@pytest.mark.long(keep=["150"])
@pytest.mark.parametrize("examples", [150, 300])
def test_changing_command_is_never_ignored(examples):
    """A changing command changes the design or is reported. Only a removal may be skipped."""
    commands = st.sampled_from(CHANGING_CMDLETS + CHANGING_SWITCHES)
    settings(max_examples=examples)(given(commands, st.data())(check_not_ignored))()


def check_not_ignored(command, data):
    forms = FORMS if "remove" in command or "/delete" in command else FORMS + CONDITIONAL_FORMS
    case = data.draw(st.sampled_from([str, str.upper]))
    lines = ["Import-Module FailoverClusters", PASSING, "Start-ClusterGroup G2"]
    before, _ = merged("\n".join(lines), "a.ps1")
    lines.insert(data.draw(st.integers(0, 3)), data.draw(st.sampled_from(forms)) % case(command))

    after, unknown = merged("\n".join(lines), "a.ps1")

    assert unknown or after != before


@pytest.mark.parametrize("command", CHANGING_SWITCHES)
def test_changing_switch_in_batch_file_is_never_ignored(command):
    """Batch files use the same table."""
    after, unknown = merged(f"{PASSING_BATCH}\n{command}", "a.cmd")

    assert unknown == [3] or after != merged(PASSING_BATCH, "a.cmd")[0]


@pytest.mark.long(
    keep=[
        "*-Res Billing -Own N1,N2",
        "*-Owners n1.example.com, N2",
        "& 'Set-ClusterOwnerNode' -*",
        "Add-ClusterResource New G1 D*",
    ]
)
@pytest.mark.parametrize(
    "script",
    [
        "FailoverClusters\\Set-ClusterOwnerNode -Res Billing -Own N1,N2",
        "$p = @{ Resource = 'Billing'; Owners = 'N1', 'N2' }\nSet-ClusterOwnerNode @p",
        "Get-ClusterResource Billing | Set-ClusterOwnerNode -Owners n1.example.com, N2",
        "& 'Set-ClusterOwnerNode' -Resource Billing -Owners N1,N2",
        f"Invoke-Command -ComputerName N1 -ScriptBlock {{ {WIDEN} }}",
        f"function Open {{ {WIDEN} }}\n{NARROW}\nOpen",
        f"{WIDEN}\nif ($a) {{ {NARROW} }}",
        f"{WIDEN}\n{NARROW} -Cluster Test",
        "foreach ($n in 'N1', 'N2') { cluster.exe . RES \"Billing\" /AddOwner:$n }",
        '& "$env:windir\\system32\\cluster.exe" res Billing /addowner:N1',
        "cluster res Billing -addowner:N1",
        "cluster res Billing /online /addowner:N1",
        ROLE,
        f"{ROLE}\nSet-ClusterOwnerNode -Group New -Owners N1",
        "Add-ClusterResource New G1 Disk\nAdd-ClusterCheckpoint New -Reg Software\\Acme",
        f"Remove-ClusterGroup G2 -RemoveResources -Force\n{ROLE.replace('New', 'G2')}",
    ],
)
def test_applied_change_collides(tmp_path, script):
    """An added owner, resource or role is part of the reviewed design."""
    assert status_of(tmp_path, f"{PASSING}\n{script}") == 1


@pytest.mark.parametrize(
    "script",
    [
        "Set-Alias own Set-ClusterOwnerNode\nown -Resource Billing -Owners N1,N2",
        "$c = 'Set-Cluster' + 'OwnerNode'\n& $c -Resource Billing -Owners N1,N2",
        "& (Get-Command Set-ClusterOwner*) -Resource Billing -Owners N1,N2",
        "Set-Cluster`OwnerNode -Resource Billing -Owners N1,N2",
        "Get-Content steps.txt | iex",
        "[scriptblock]::Create($text).Invoke()",
        "$ExecutionContext.InvokeCommand.InvokeScript($text)",
        "Invoke-Command N1 -FilePath steps.ps1",
        "Invoke-Command N1 -ScriptBlock $steps",
        ". $PSScriptRoot/common.ps1",
        ".\\owners.cmd",
        "Owners",
        "Configure Billing",
        "Import-Module .\\Tools.psm1",
        "#Requires -Modules Tools\nSet-AppOwner Billing",
        "powershell -EncodedCommand AAAA",
        "Start-Process cluster.exe -ArgumentList 'res Billing', '/addowner:N1'",
        "setup.exe /ACTION=AddNode",
        "(Get-ClusterResource Billing).Name = 'Payroll'",
        "$r = Get-ClusterResource Billing\n$r.Name = 'Other'",
        "$r = @{}\n$r.A = Get-ClusterResource Billing\n$r.A.Name = 'Other'",
        "$r = @{}\n$r.A = Get-ClusterResource Billing\n$r['A'].Name = 'Other'",
        "$r = 'Billing' | Get-ClusterResource\n$r.Name = 'Other'",
        "Get-ClusterResource | ForEach-Object { $_.Name += '2' }",
        "Get-ClusterResource | ForEach-Object Delete",
        "(Get-ClusterResource).ForEach('Delete')",
        "$r = gwmi -Namespace root\\mscluster MSCluster_Resource\n$r.AddPossibleOwner('N1')",
        "$r = gwmi -Namespace root\\mscluster MSCluster_Resource\n$r.$method('N1')",
        "Invoke-CimMethod -InputObject $r -MethodName AddPossibleOwner",
        "$c = New-Object -ComObject MSCluster.Cluster\n$c.Open('')",
        "Set-ItemProperty HKLM:\\Cluster\\Resources\\1 -Name PossibleOwners -Value 1",
        "$k = 'HKLM:\\Cluster'\nSet-ItemProperty $k\\Resources\\1 -Name PossibleOwners -Value 1",
        "Get-ClusterGroup G2 | Get-ClusterResource | Set-ClusterOwnerNode -Owners N1,N2",
        "Set-ClusterOwnerNode -Resource Billing -Owners (Get-ClusterNode)",
        "Set-ClusterOwnerNode -Resource Billing -Owners ''",
        "Set-ClusterOwnerNode -Resource Other -Owners N1",
        "Set-ClusterOwnerNode -Resource Billing -Owners <nodes>",
        "Add-ClusterCheckpoint Billing -Reg 'Software\\{{ vendor }}'",
        "Add-ClusterCheckpoint '__NAME__' -Reg Software\\Other",
        "Add-ClusterResource Billing G1 'Generic Service'",
        "if ($a) { Remove-ClusterResource Billing -Force }",
        "Add-ClusterNode N3",
        "Add-ClusterFutureRole New",
        "cluster res Billing /addo:N1",
        "cluster res Billing /move:G1",
        "cluster res Billing /prop Name=Other",
        "cluster res Billing /online $more",
        "cluster.exe @arguments",
        "cluster res Billing '/move:G1'",
        "cluster res Billing `\n  /move:G1",
        "Get-ClusterResource Billing | Set-ItemProperty -Name Name -Value Other",
        "$r = @{}\nGet-ClusterResource Billing -OutVariable r\n$r.Delete()",
        "Start-Job -FilePath steps.ps1 -InitializationScript { 1 }",
        "Invoke-Item steps.cmd",
        "& C:\\Vendor\\net.exe",
        "./steps",
        "Invoke-Command -ArgumentList {1} -ScriptBlock $steps",
        "Import-Module FailoverClusters, Vendor",
        ".\\Test-Setup.exe",
        "$global:k = 'A'\n$k = 'B'\nAdd-ClusterCheckpoint Billing -Reg $global:k",
    ],
)
def test_other_change_is_not_known(tmp_path, script):
    """Whatever the table does not list blocks a clean verdict."""
    assert status_of(tmp_path, f"{PASSING}\n{script}") == 3


@pytest.mark.parametrize(
    "script",
    [
        "Set-ClusterOwnerNode -Group G2 -Owners N1,N2",
        "$g = Get-ClusterGroup G2\n$g | Set-ClusterOwnerNode -Owners N1,N2",
        f"{WIDEN}\n{NARROW}",
        "Get-ClusterResource Billing | Set-ClusterParameter ServiceName Billing",
        "Move-ClusterGroup G2 -Node N2\ncluster res Billing /priv A=1\ncluster group G2 /on",
        'try { Get-Date } catch { throw "Set-ClusterOwnerNode failed: $($_.Exception.Message)" }',
        "$r = Get-ClusterResource Billing\n$r.RestartThreshold++",
        "Write-Warning 'Run Add-ClusterNode later'",
        "$p = @{}\n$p.Name = $name.Trim()\n$p.Add('A', 1)\n[IO.File]::WriteAllText('a', 'b')",
        "$acl = Get-Acl C:\\App\n$acl.SetAccessRule($rule)\nSet-Acl C:\\App $acl",
        "function Install-ClusterApp { New-Item App -ItemType Directory }\nInstall-ClusterApp",
    ],
)
def test_harmless_command_passes(tmp_path, script):
    """Ordinary installation steps do not block a clean verdict."""
    assert status_of(tmp_path, f"{PASSING}\n{script}") == 0


@pytest.mark.parametrize(
    "repair",
    [
        REMOVE,
        SEPARATE,
        "Remove-ClusterResource Billing -Force",
        "Remove-ClusterGroup G2 -RemoveResources -Force",
        "cluster res Billing /removeowner:N1\ncluster res Payroll /removeowner:N2",
        "cluster res Billing /delete",
        "cluster res Billing /removecheck:Software\\Acme",
    ],
)
def test_only_unconditional_repair_passes(tmp_path, repair):
    """A removal applies to the design if every run makes it."""
    assert status_of(tmp_path, repair, COLLIDING) == 0
    assert status_of(tmp_path, f"if ($a) {{\n{repair}\n}}", COLLIDING) == 1


@pytest.mark.parametrize(
    ("before", "name"), [("net stop App & exit /b", "a.cmd"), ("To uninstall, run:", "a.txt")]
)
def test_optional_removal_in_batch_file_hides_no_collision(tmp_path, before, name):
    """An exit or an instruction may skip the removal."""
    script = f"{before}\ncluster res Billing /removecheck:Software\\Acme"

    assert status_of(tmp_path, script, COLLIDING, name) == 1


def test_a_new_role_starts_before_it_is_restricted(tmp_path):
    script = f"{REMOVE}\n{ROLE}\nSet-ClusterOwnerNode -Resource New -Owners N2"

    assert status_of(tmp_path, script) == 1


def test_installed_role_with_another_key_is_not_known(tmp_path):
    """The command fails on the existing role, so the design and the script disagree."""
    assert status_of(tmp_path, ROLE.replace("New", "G2").replace("Acme", "Other")) == 3


def test_called_script_is_read_if_given(tmp_path):
    """Its functions are known, and its removals are not certain to run."""
    caller = saved(tmp_path, f'. "$PSScriptRoot\\Common.ps1"\nLog 1\n{PASSING}\n', name="a.ps1")
    called = saved(tmp_path, f"function Log($m) {{ Write-Host $m }}\n{REMOVE}\n", name="common.ps1")

    assert review(APART, caller, called)[0] == 0
    assert review(COLLIDING, caller, called)[0] == 1


def test_order_of_scripts_hides_no_collision(tmp_path):
    """One script does not undo the change of another."""
    scripts = [saved(tmp_path, WIDEN, name="a.ps1"), saved(tmp_path, NARROW, name="b.ps1")]

    assert review(APART, *scripts)[0] == review(APART, *reversed(scripts))[0] == 1


@pytest.mark.parametrize(
    ("line", "status"),
    [
        ("cluster res Billing /addowner:N1 >nul 2>&1", 1),
        ('if not "%1"=="" cluster res Billing /addowner:N1', 1),
        ("net stop App && cluster res Billing /addowner:N1", 1),
        ("for %%n in (N1 N2) do cluster res Billing /addowner:%%n", 3),
        ("%CLUSTER% res Billing /addowner:N1", 3),
        ("cluster res Billing ^\n/addowner:N1", 1),
        ("call owners.cmd", 3),
        ("call :log & owners", 3),
        ("if a==b (echo x) else (owners)", 3),
        ("if a==b (echo x) else cluster res Billing /addowner:N1", 1),
        ("cluster res Billing -addowner N1", 1),
        ("if exist owners.cmd owners", 3),
        (f'powershell -Command "{WIDEN}"', 3),
        ("rem cluster res Billing /addowner:N1\necho Done.\ncluster group G2 /online", 0),
        ("if errorlevel 1 (\n  echo failed\n  exit /b 1\n) else (\n  goto :eof\n)", 0),
    ],
)
def test_batch_file(tmp_path, line, status):
    """A batch file is classified line by line."""
    assert status_of(tmp_path, f"{PASSING_BATCH}\n{line}", name="a.cmd") == status


@pytest.mark.long(
    keep=[
        "(Get-ClusterResource Billing*",
        "cluster res Billing /*",
        "Move-ClusterResource Billing G1-",
        "Set-ClusterOwnerNode -*",
    ]
)
@pytest.mark.parametrize("prompt", ["PS C:\\> ", ""])
@pytest.mark.parametrize(
    "command",
    [
        WIDEN,
        "Move-ClusterResource Billing G1",
        "Move-ClusterResource Billing",
        "cluster res Billing /addowner:N1",
        "(Get-ClusterResource Billing).Name = 'Other'",
        "$r.AddPossibleOwner('N1')",
        ".\\owners.ps1",
    ],
)
def test_change_in_transcript_is_not_known(tmp_path, prompt, command):
    """The lists above the command are out of date, and only the owners keep the keys apart."""
    apart = HEALTHY.replace("{NODE1, NODE2}", "{NODE1}", 1).replace("{NODE1, NODE2}", "{NODE2}")
    apart = apart.replace("Acme\\Stock", "Acme\\App")

    assert review(saved(tmp_path, f"{apart}PS C:\\>\n"))[0] == 0
    assert review(saved(tmp_path, f"{apart}{prompt}{command}\n"))[0] == 3


@pytest.mark.parametrize(
    ("command", "status"),
    [(WIDEN, 0), ("Move-ClusterResource Billing G1", 0), ("cls", 0), ("Install-WebPortal", 3)],
)
def test_transcript_without_overlapping_keys(tmp_path, command, status):
    """Only a command that may change checkpoints matters."""
    assert review(saved(tmp_path, f"{HEALTHY}PS C:\\> {command}\n"))[0] == status


def test_later_owner_list_replaces_change_in_transcript(tmp_path):
    """The change is not known only until the transcript shows its result."""
    owners = (
        "PS C:\\> Get-ClusterResource | Get-ClusterOwnerNode\n\n"
        "ClusterObject OwnerNodes\n------------- ----------\nBilling       {N2}\n\nPS C:\\>\n"
    )

    assert status_of(tmp_path, f"PS C:\\> {NARROW}", name="a.txt") == 3
    assert status_of(tmp_path, f"PS C:\\> {NARROW}\n{owners}", name="a.txt") == 0


@pytest.mark.parametrize(
    ("lines", "warns"),
    [
        ([r"Remove-Item HKLM:\Software\Acme -Recurse"], True),
        ([r"New-Item HKLM:\Software\Billing -Force", PASSING], False),
        ([r"New-Item HKLM:\Software\Acme\Sub -Force"], False),
        ([r"New-Item HKLM:\Software\Acme"], False),
        ([r"$k = 'HKLM:\Software\Acme'", "if (!(Test-Path $k)) { New-Item $k -Force }"], False),
    ],
)
def test_recreated_root_gets_a_warning(tmp_path, lines, warns):
    """Only the loss of a root that is already checkpointed gets the warning."""
    _, text, _ = review(APART, saved(tmp_path, "\n".join(lines), name="a.ps1"))

    assert ("recreates a checkpointed key" in text) == warns


@pytest.mark.long(keep=["values"])
@pytest.mark.parametrize(
    "script",
    [
        "if ($a) {\n" * 20_000 + f"{PASSING}\n" + "}\n" * 20_000,
        "$a = 'A', 'B'\n" + "$a = $a, $a\n" * 40 + f"{NARROW},$a",
        "$a = 'A', 'B', 'C'\n"
        + "foreach ($b in $a) {\n" * 6
        + f"{PASSING}\n{NARROW} $b\n" * 500
        + "}" * 6,
    ],
    ids=["blocks", "values", "passes"],
)
def test_script_past_a_limit_is_not_known(tmp_path, script):
    """Without the limits, each would run into the time-out for hangs."""
    assert status_of(tmp_path, script) == 3


@pytest.mark.parametrize(
    ("selection", "is_repaired"),
    [
        (r"-RegistryCheckpoint | Where-Object Name -eq 'Software\Acme'", True),
        (r"-RegistryCheckpoint | Where-Object Name -ne 'Software\Acme'", False),
        (r"-RegistryCheckpoint | Where-Object Type -eq 'Software\Acme'", False),
        (r"-RegistryCheckpoint | Where-Object Name -eq 'Software\Other'", False),
        (r"-CryptoCheckpoint | Where-Object Name -eq 'Software\Acme'", False),
        (r"-CheckpointName x | Where-Object Name -eq 'Software\Acme'", False),
    ],
)
def test_removal_as_a_repair_prints_it(tmp_path, selection, is_repaired):
    """Only a selection by the exact name is applied."""
    script = tmp_path / "repair.ps1"
    listing = "Get-ClusterCheckpoint -ResourceName 'Billing'"
    script.write_text(f"{listing} {selection} | Remove-ClusterCheckpoint -Force\n", "utf-8")

    assert (review(SCRIPTS / "design-colliding.yaml", script)[0] == 0) is is_repaired


@pytest.mark.parametrize(
    "code", ["Get-Content steps.txt | powershell -", "reg delete HKLM\\Cluster /f"]
)
def test_unparsed_pipeline_and_whole_database_are_not_known(tmp_path, code):
    """The first runs code from a file. In the second, the key is not the program cluster.exe."""
    script = tmp_path / "setup.ps1"
    script.write_text(f"{code}\n", "utf-8")

    assert review(SCRIPTS / "design-apart.yaml", script)[0] == 3
