"""A line of a script is "not known" only if it could change the result, and has a next step.

A language model wrote the scripts in `harmless` and `colliding` without sight of the reader.
"""

import json

import pytest

from clusckpt.importers.effects import Effect, effect_of, named_effects
from tests.support.commands import run
from tests.support.importers.reviews import review, saved
from tests.support.samples import TEST_DATA, matching

DATA = TEST_DATA / "scripts/installers"
DESIGN, APART = DATA / "design.yaml", DATA / "design-apart.yaml"
KEY = r"'SOFTWARE\Fabrikam\Orders'"
ADD = f"Add-ClusterCheckpoint 'Ledger Service' -RegistryCheckpoint {KEY}"
REMOVE = f"Remove-ClusterCheckpoint 'Orders Service' -CheckpointName {KEY} -Force"
WIDEN = "Set-ClusterOwnerNode -Resource 'Ledger Service' -Owners N1, N3, N4"
NARROW = "Set-ClusterOwnerNode -Resource 'Ledger Service' -Owners N3, N4"


def reviewed(folder, *lines, design=DESIGN, name="a.ps1"):
    """Return the status, the report and the unreadable parts for the lines of a script."""
    return review(design, saved(folder, "\n".join([*lines, ""]), name=name))


@pytest.mark.parametrize(
    ("row", "status", "unknown_lines", "message"),
    [
        ("01", 1, [], "01-borrow-a-node.ps1:5 was not counted, because a group can start"),
        ("03", 0, [], "without key collision"),
        ("05", 0, [], "without key collision"),
        ("06", 3, [29, *range(2, 26)], "the value of $Key is not known"),
        ("07", 0, [], "3 lines are ignored"),
        ("08", 3, [2], 'trailing comment "# clusckpt: harmless"'),
        ("09", 0, [], "without key collision"),
        ("11", 0, [], "without key collision"),
        ("13", 1, [1], "AuditSvc"),
        ("14e", 1, [], "Ledger Service"),
        ("15", 3, [1], "a DSC configuration is not read"),
        ("16", 3, [1], "an Ansible playbook is not read"),
        ("20", 3, [2], "install-webportal"),
        ("21", 3, [3], 'trailing comment "& rem clusckpt: harmless"'),
        ("22", 3, [3], "may change checkpoints"),
    ],
)
def test_sample(row, status, unknown_lines, message):
    actual, text, unreadable = review(
        APART if row in {"01", "15"} else DESIGN, *matching(DATA, f"{row}-*")
    )

    assert (actual, [part["line"] for part in unreadable]) == (status, unknown_lines)
    assert message in text
    assert all(part["next_step"] in text for part in unreadable)


def test_failed_command_is_named_as_the_cause():
    done = run("review", DESIGN, DATA / "17-failed-command.txt")

    assert done.returncode == 2
    assert "17-failed-command.txt:2: the pasted command failed" in " ".join(done.stderr.split())


NEEDS_A_COMMENT = {"03", "14", "17", "25"}
"""These install a package, call a table of blocks, schedule updates, or run a variable."""


@pytest.mark.parametrize("path", matching(DATA, "harmless/*"), ids=lambda path: path.stem)
def test_harmless_script(path):
    assert run("review", DESIGN, path).returncode == (3 if path.name[:2] in NEEDS_A_COMMENT else 0)


@pytest.mark.parametrize("path", matching(DATA, "colliding/*"), ids=lambda path: path.stem)
def test_colliding_script_does_not_pass(path):
    assert run("review", APART if "-apart" in path.name else DESIGN, path).returncode in {1, 3}


@pytest.mark.parametrize(
    "name",
    "get-vendorstate test-setup.exe format-disk new-netvendor invoke-expression add-type "  # noqa: SIM905
    "register-scheduledtask invoke-cimmethod install-dtc set-alias".split(),
)
def test_only_listed_commands_are_harmless(name):
    assert effect_of(name, "x") is Effect.CHECKPOINTS


@pytest.mark.parametrize(
    ("text", "is_call"),
    [
        (r"reg query HKLM\Cluster /s", False),
        (r'reg query "HKEY_LOCAL_MACHINE\Cluster" /s /f Acme', False),
        (r"dir C:\Windows\Cluster /s", False),
        (r"C:\Windows\System32\cluster res A /unknown", True),
        (r"C:\Windows\System32\cluster /destroy", True),
        (r"D:\cluster.exe /unknown", True),
    ],
)
def test_a_key_or_folder_is_not_cluster_exe(text, is_call):
    assert bool(named_effects(text)) == is_call


def test_unknown_placement_matters_only_to_overlapping_keys(tmp_path):
    own = r"Add-ClusterCheckpoint 'Ledger Disk' -RegistryCheckpoint SOFTWARE\Other"
    script = saved(tmp_path, f"{own}\nAdd-ClusterNode N5\n", name="a.ps1")
    report = json.loads(run("review", APART, script, "--format", "json").stdout)

    assert report["status"] == 3
    assert "Ledger Disk" in report["free"]
    assert [entry["resources"] for entry in report["not_known"]] == [
        ["Orders Service", "Ledger Service"]
    ]


def test_unknown_placement_matters_to_an_overlap_that_is_removed_later(tmp_path):
    shared = REMOVE.replace("Orders'", "Shared'")
    lines = ["Set-ClusterOwnerNode -Resource $r -Owners $n", "Move-ClusterGroup LEDGER", shared]

    assert reviewed(tmp_path, shared, design=APART)[0] == 0
    assert reviewed(tmp_path, *lines, design=APART)[0] == 3


def test_a_new_name_matters_only_with_a_change_of_checkpoints(tmp_path):
    rename = "(Get-ClusterResource 'Ledger Service').Name = 'Orders Service'"

    assert reviewed(tmp_path, rename)[0] == 0
    assert reviewed(tmp_path, rename, ADD.replace("Ledger", "Orders"))[0] == 3


@pytest.mark.parametrize(
    ("name", "lines"),
    [
        ("a.ps1", ["setup.exe /quiet  # clusckpt: harmless"]),
        ("a.ps1", ["Install-Tool -Name '#1' `", "  -Force #ClusCkpt:harmless, it copies files"]),
        ("a.ps1", ["$tool.Run() # clusckpt: harmless"]),
        ("a.cmd", ["@echo off", "setup /quiet & rem clusckpt: harmless"]),
        ("a.cmd", ["@echo off", "setup ^", "  /quiet & :: clusckpt: harmless"]),
    ],
)
def test_accepted_line_passes_and_is_counted(tmp_path, name, lines):
    status, text, _ = reviewed(tmp_path, *lines, name=name)

    assert status == 0
    assert "1 line is accepted as harmless" in text


@pytest.mark.parametrize(
    "lines",
    [
        ["Add-ClusterCheckpoint $r -RegistryCheckpoint $k # clusckpt: harmless"],
        ["Add-ClusterCheckpoint $r `", "  -Reg $k # clusckpt: harmless"],
        ["$r.AddRegistryCheckpoint($k) # clusckpt: harmless"],
        ["cluster res $r /addcheck:$k # clusckpt: harmless"],
        [r"reg delete HKLM\Cluster\Resources /f # clusckpt: harmless"],
        ["setup.exe '# clusckpt: harmless'"],
        ["# clusckpt: harmless", "setup.exe"],
        ["setup.exe # clusckpt: harmless", "other.exe"],
    ],
)
def test_line_is_not_accepted(tmp_path, lines):
    assert reviewed(tmp_path, *lines)[0] == 3


def test_a_comment_hides_no_change_that_is_understood(tmp_path):
    assert reviewed(tmp_path, f"{WIDEN} # clusckpt: harmless", design=APART)[0] == 1


def test_no_line_about_a_checkpoint_is_cut_off(tmp_path):
    condition = f"${'long' * 20} -eq 1"
    additions = [
        f"if ({condition}) {{ Add-ClusterCheckpoint R{number} -Reg $key }}" for number in range(30)
    ]
    _, text, _ = reviewed(tmp_path, *["setup.exe"] * 30, *additions)

    assert all(addition in text for addition in additions)
    assert text.index(additions[-1]) < text.index("setup.exe")


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("a.rb", "powershell_script 'role' do\n  code 'Add-ClusterNode N5'\n  action :run\nend"),
        (
            "a.pp",
            "exec { 'role':\n  command  => 'Add-ClusterNode N5',\n  provider => powershell,\n}",
        ),
        ("a.yml", "- hosts: all\n  tasks:\n    - win_shell: setup.exe\n    - win_reboot:"),
    ],
)
def test_file_of_another_tool_gets_one_message(tmp_path, name, text):
    status, _, unreadable = reviewed(tmp_path, text, name=name)

    assert (status, len(unreadable)) == (3, 1)
    assert "is not read" in unreadable[0]["reason"]


@pytest.mark.long(keep=["*-0", "Suspend-ClusterNode N3 -Drain-1", "Invoke-Command N3 $block-1"])
@pytest.mark.parametrize(
    ("between", "status"),
    [
        ("Move-ClusterGroup LEDGER -Node N1", 1),
        ("Start-ClusterResource 'Orders Service'", 1),
        ("if ($a) { Get-ClusterGroup | Start-ClusterGroup }", 1),
        ("Suspend-ClusterNode N3 -Drain", 1),
        ("Restart-Computer N3", 1),
        ("cluster group $name /move", 1),
        ("$group.MoveToNewNode('N1')", 1),
        ("$group.BringOnline(30) # clusckpt: harmless", 1),
        ("Get-ClusterGroup | ForEach-Object OwnerNode", 0),
        ("Drain", 1),
        ("Invoke-Command N3 $block", 1),
        ("Move-ClusterGroup OTHER", 0),
        ("Stop-ClusterGroup LEDGER", 0),
    ],
)
def test_collision_counts_if_a_group_starts_before_its_repair(tmp_path, between, status):
    own_code = ["function Drain { Stop-ClusterNode N3 }", "$block = { Stop-Service ClusSvc }"]
    design = APART.read_text().replace("groups:", "groups:\n  - {name: OTHER, owner: N1}")
    design = saved(tmp_path, f"{design}  - {{name: Share, group: OTHER}}\n", name="design.yaml")

    assert reviewed(tmp_path, *own_code, WIDEN, between, NARROW, design=design)[0] == status
    assert reviewed(tmp_path, *own_code, between, WIDEN, NARROW, between, design=design)[0] == 0


def test_collision_in_the_middle_of_a_batch_file_or_through_a_called_script(tmp_path):
    owner = 'cluster res "Ledger Service" /{}owner:N1'
    batch = [owner.format("add"), "cluster group LEDGER /move:N1", owner.format("remove")]
    caller = saved(tmp_path, f"{WIDEN}\n./move.ps1\n{NARROW}\n", name="b.ps1")
    called = saved(tmp_path, "Move-ClusterGroup LEDGER\n", name="move.ps1")

    assert reviewed(tmp_path, *batch, design=APART, name="a.cmd")[0] == 1
    assert reviewed(tmp_path, *batch[::2], design=APART, name="a.cmd")[0] == 0
    assert review(APART, caller, called)[0] == 1


@pytest.mark.parametrize(
    ("form", "status"),
    [
        ("if ($a) {{\n{remove}\n{add}\n}}", 0),
        ("try {{\n{remove}\nif ($a) {{ {add} }}\n}} catch {{ Write-Warning $_ }}", 0),
        ("function Main {{\n{remove}\n{add}\n}}\nMain", 0),
        ("if ($a) {{ exit 1 }}\n{remove}\n{add}", 0),
        ("if ($a) {{ {remove} }}\n{add}", 1),
        ("if ($a) {{\n{remove}\n{add}\n}}\n{add}", 1),
        ("if ($a) {{ {remove} }} else {{ {add} }}", 1),
        ("try {{ {remove} }} finally {{ {add} }}", 1),
        ("function Add {{ {add} }}\nif ($a) {{\n{remove}\n{add}\n}}\nAdd", 1),
        ("if ($a) {{\n{add}\nStart-ClusterGroup LEDGER\n{remove}\n}}", 1),
        ("$WhatIfPreference = $a\nif ($b) {{\n{remove}\n{add}\n}}", 1),
    ],
)
def test_removal_counts_if_the_addition_depends_on_it(tmp_path, form, status):
    actual, text, _ = reviewed(tmp_path, form.format(remove=REMOVE, add=ADD))

    assert actual == status
    assert ("was not counted" in text) == bool(status)


@pytest.mark.parametrize(
    ("name", "lines"),
    [
        ("a.ps1", ["Remove-ClusterCheckpoint $from -CheckpointName $key -Force", ADD]),
        (
            "a.cmd",
            ["cluster res %1 /removecheck:%2", 'cluster res "Ledger Service" /addcheck:SOFTWARE'],
        ),
    ],
)
def test_removal_with_unknown_arguments_is_named_in_the_finding(tmp_path, name, lines):
    status, text, _ = reviewed(tmp_path, *lines, name=name)

    assert status == 1
    assert f"{name}:1 was not counted, because its arguments are not known" in text


def test_no_repair_is_written_if_a_removal_was_not_counted(tmp_path):
    """Without the removal, the same collision has a repair."""
    uncertain = saved(tmp_path, f"if ($a) {{ {REMOVE} }}\n{ADD}\n", name="a.ps1")
    scripts = [
        run("review", DESIGN, path, "--format", "powershell").stdout
        for path in (uncertain, saved(tmp_path, f"{ADD}\n", name="b.ps1"))
    ]

    assert ["does not repair it" in script for script in scripts] == [True, False]
    assert "a.ps1:1" in scripts[0]


@pytest.mark.parametrize(
    ("listing", "status"),
    [
        ("Get-ClusterResource 'Orders Service' | Get-ClusterCheckpoint", 0),
        (f"Get-ClusterCheckpoint 'Orders Service' -CheckpointName {KEY}", 0),
        ("$all = Get-ClusterCheckpoint 'Orders Service'\n$all", 0),
        ("Get-ClusterCheckpoint 'Orders Service' -CryptoCheckpoint", 1),
        ("Get-ClusterCheckpoint 'Orders Disk'", 1),
        ("Get-ClusterCheckpoint 'Orders Service' | Select-Object -First 0", 1),
        ("$all = Get-ClusterCheckpoint 'Orders Service' | Select-Object -First 0\n$all", 1),
    ],
)
def test_piped_removal(tmp_path, listing, status):
    assert reviewed(tmp_path, f"{listing} | Remove-ClusterCheckpoint -Force", ADD)[0] == status


def test_batch_file_that_lists_owners_is_no_transcript(tmp_path):
    lines = ["cluster res Disk /listowners", "cluster res Disk /checkpoints"]

    assert reviewed(tmp_path, *lines, name="a.cmd")[0] == 0
    assert reviewed(tmp_path, *lines, "setup /quiet", name="a.cmd")[0] == 3


@pytest.mark.parametrize(("name", "status"), [("a.ps1", 3), ("a.cmd", 3), ("a.txt", 0)])
def test_only_pasted_text_has_prose(tmp_path, name, status):
    own = r'cluster res "Ledger Service" /addcheck:SOFTWARE\Other'

    assert reviewed(tmp_path, "Setup install clustered", own, name=name)[0] == status
