"""Each command takes the files that our guides collect, and advises only what can help."""

import json
import shlex
import shutil
from pathlib import Path

import pytest

from clusckpt.cli.arguments import expand_wildcards
from clusckpt.files.errors import UnusableInput
from clusckpt_proofs.queries.design import load_design
from tests.support.commands import run
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "cluster-output/damaged-tables"


@pytest.fixture(autouse=True)
def _in_data(monkeypatch):
    monkeypatch.chdir(DATA)


@pytest.mark.parametrize("name", ["collector.json", "exported.json"])
def test_a_query_assumes_the_native_view_and_says_so(name):
    design = load_design(name)

    assert design.whole.roots == ("SOFTWARE\\Acme",)
    assert any("the native view is assumed" in sentence for sentence in design.assumptions)


@pytest.mark.parametrize(
    "other", ["Wow6432Node", "Wow6432Node\\\\Acme", "Wow6432Node\\\\Acme\\\\Sub"]
)
def test_the_view_stays_unknown_if_the_other_one_would_overlap(tmp_path, other):
    row = f'{{"Resource": "App", "Name": "SOFTWARE\\\\{other}", "Type": "", "Key": ""}}, '
    text = (DATA / "collector.json").read_text()
    path = tmp_path / "cluster.json"
    path.write_text(text.replace('"RegistryCheckpoints": [', f'"RegistryCheckpoints": [{row}'))

    with pytest.raises(UnusableInput, match='view of the checkpoints of "App" is not known'):
        load_design(path)


def test_other_output_gets_the_command_that_converts_it():
    with pytest.raises(UnusableInput, match=r"clusckpt export cluster\.txt --to cluster"):
        load_design("cluster.txt")


@pytest.mark.parametrize("name", ["setdep.cmd", "exports/N1.reg"])
def test_a_file_without_resources_gets_that_command_too(name):
    with pytest.raises(UnusableInput, match="clusckpt export"):
        load_design(name)


def test_an_export_does_not_take_a_lost_alternative_for_absent(tmp_path):
    """Disk A would keep Payroll on A1, and a query could prove that it never meets Billing."""
    path = tmp_path / "exported.json"
    run("export", "wrapped-or.txt", "--to", "cluster", "--output", path)

    members = {member.name: member for member in load_design(path).members}

    assert members["Payroll"].targets.at_most == {"A1", "B1"}
    assert members["Billing"].targets.at_most == {"B1"}


def test_an_export_has_no_collision_that_a_lost_group_may_rule_out(tmp_path):
    path = tmp_path / "exported.json"
    run("export", "all-groups-cut.txt", "--to", "cluster", "--output", path)

    assert run("review", path).returncode == 3


@pytest.mark.parametrize(("comment", "status"), [("", 3), ("  # clusckpt: harmless", 0)])
def test_an_export_doubts_the_owners_only_after_an_edit_that_is_not_accepted(
    comment, status, tmp_path
):
    script = tmp_path / "edit.ps1"
    script.write_text(f"Set-ClusterResourceDependency -Resource Payroll -Dependency $new{comment}")
    files = "cut-name-without-or.txt", script
    path = tmp_path / "exported.json"
    run("export", *files, "--to", "cluster", "--output", path)

    assert run("review", *files).returncode == status
    assert run("review", path).returncode == status


def printed(command):
    done = run(*expand_wildcards(shlex.split(command)))
    return done.returncode, " ".join((done.stdout + done.stderr).split())


def test_a_diff_says_why_it_renames_although_owners_were_asked_for():
    _, text = printed("review no-owner-repair.yaml --format diff --repair owners")

    assert "instead. Changing possible owners is not an alternative" in text


@pytest.mark.parametrize(
    "files",
    [
        "--file exports/N1.reg exports/N2.reg",
        "--file 'exports/*.reg'",
        "exports/N2.reg --file exports/N1.reg",
        "exports/",
        "'exports/*.reg'",
        "--file cluster.txt 'exports/*.reg'",
    ],
)
def test_explain_reads_every_file(files):
    _, text = printed(
        f"explain {files} --key 'SOFTWARE\\Acme\\Portal' --setting Port --then failover"
    )

    assert "according to exports/N1.reg" in text
    assert "according to exports/N2.reg" in text


def test_explain_reads_every_folder(tmp_path):
    for node in "N1", "N2":
        (tmp_path / node).mkdir()
        shutil.copy(f"exports/{node}.reg", tmp_path / node)
    facts = "explain --key 'SOFTWARE\\Acme\\Portal' --setting Port --then failover --file"

    _, text = printed(f"{facts} {tmp_path}/N1 {tmp_path}/N2")

    assert "N2.reg" in text


@pytest.mark.parametrize("word", ["exports/N2.rge", "00000002.CPT", "exprots/", "exports"])
def test_explain_warns_of_a_path_that_it_takes_as_the_description(word):
    status, text = printed(f"explain {word} --file exports/N1.reg --setting Port --then failover")

    assert status == 3
    assert f'"{word}" is taken as the description' in text


def test_explain_bans_a_start_if_the_checkpoint_may_be_in_the_other_view():
    _, text = printed(
        "explain --file cluster.txt --service 'Label Server' --setting Port --then start "
        "--key 'SOFTWARE\\Wow6432Node\\Acme\\Labels' --online no --on-owner yes --on-list no"
    )

    assert "Do not start" in text


@pytest.mark.long(keep=["*.txt-3", "cut-name-*"])
@pytest.mark.parametrize(
    ("command", "status"),
    [
        ("cut-spare-disks.txt", 1),  # The cut group cannot be that of either service.
        ("disk-rows-shifted.txt", 3),  # The lost disk may keep the services apart.
        ("all-groups-cut.txt", 3),  # A service and its disk have both lost their group.
        ("joined-rows.txt", 3),
        ("wrap-inside-or.txt", 3),
        ("or-without-header.txt", 3),
        ("cut-without-header.txt", 3),
        ("cut-in-or-without-header.txt", 3),
        ("prose-after-dependencies.txt", 0),
        ("wrap-without-or.txt", 0),
        ("cut-name-without-or.txt", 0),
        ("cut-name-trimmed.txt", 0),  # An editor has removed the spaces after a cut name.
        ("cut-name-elsewhere.txt", 1),
        ("two-cut-names.txt", 1),  # Each row shows the group of its own resource.
        ("cut-in-both-tables.txt", 1),
        ("wrapped-name.txt", 1),
        ("cut-names-of-two-widths.txt", 1),
        ("cut-owners-show-every-node.txt", 1),
        ("wrapped-in-both-tables.txt", 1),
        ("wide-name-trimmed.txt", 0),
        ("owners-cut-shorter.txt", 1),
        ("cut-disk-on-one-node.txt", 1),  # Both groups are on that node now.
        ("cut-name-without-expression.txt", 0),
        ("node-in-cut-name.txt", 3),  # The name of the disk contains that of a node.
        ("cut-name-in-no-other-table.txt", 3),
        ("blank-type.txt --fail-on advice", 3),
    ],
)
def test_a_damaged_row_leaves_open_only_what_it_may_hold(command, status, tmp_path):
    assert printed(f"review {command}")[0] == status
    assert printed(f"review {command} --stand-ins {tmp_path}/names.json")[0] == status


LIST = "Get-ClusterResource | Get-ClusterResourceDependency"
ONE = "(Get-ClusterResourceDependency Ord).DependencyExpression"
EITHER = "([Orders Disk Site A] or [Orders Disk Site B])"


@pytest.mark.parametrize(
    ("command", "line"),
    [
        (f"{LIST} | findstr Ord", f"Ord   {EITHER}"),
        (ONE, EITHER),
        (ONE, "([Orders Disk Site A])"),
        (LIST, "Ord   [Orders Disk Site A] o…"),
        (LIST, "Ord   [Orders Disk Si..."),
        (f"{LIST} | fl DependencyExpression", f"\nDependencyExpression : {EITHER}"),
        (f"$d = {LIST}", f"PS C:\\> $d.DependencyExpression\n{EITHER}"),
        (
            f"Get-ClusterResource | select Name, @{{n='Deps';e={{{ONE}}}}}",
            f"\nName Deps\n---- ----\nOrd  {EITHER}",
        ),
        (f"{LIST} | ft -HideTableHeaders", f"\nOrd {EITHER}"),
        (f"{LIST} | ft -HideTableHeaders", "\nOrd ([Orders Disk Site A])\nShp"),
        (f"{LIST} | ConvertTo-Csv", f'"Ord","{EITHER}"'),
        (LIST, "Ord   (…"),
        (LIST, f"Ord   {EITHER} and"),
        (LIST, "See [1] or [2] for the rest."),
        (LIST, "Click [OK] or [Cancel]."),
        (LIST, "[INFO] Please wait..."),
    ],
)
def test_an_expression_outside_a_table_is_unknown(command, line, tmp_path):
    tables, _ = (DATA / "cut-in-or-without-header.txt").read_text("utf-8").split(LIST)
    path = tmp_path / "output.txt"
    path.write_text(f"{tables}{command}\n{line}\n\nPS C:\\>\n", "utf-8")

    assert printed(f"review {path.as_posix()}")[0] == 3


@pytest.mark.parametrize(
    "line", ["See [1] or [2] for the rest.", "Click [OK] or [Cancel].", "[INFO] Please wait..."]
)
def test_prose_leaves_no_listed_expression_unknown(line, tmp_path):
    tables, _ = (DATA / "cut-in-or-without-header.txt").read_text("utf-8").split(LIST)
    rows = ["Ord                ([Orders Disk Site A])", "Shp", "Www"]
    rows += ["Orders Disk Site A", "Orders Disk Site B"]
    header = "Resource           DependencyExpression", "--------           --------------------"
    lines = f"{tables}{LIST}", "", *header, *rows, "", line, "", "PS C:\\>\n"
    path = tmp_path / "output.txt"
    path.write_text("\n".join(lines), "utf-8")

    assert printed(f"review {path.as_posix()}")[0] == 0


@pytest.mark.parametrize(
    ("path", "is_exported"),
    [
        ("lost-disk-limits-repair.txt", False),
        ("lost-disk-beside-address.txt", False),
        ("lost-disk-limits-export.txt", True),
    ],
)
def test_no_repair_narrows_a_group_that_a_lost_disk_may_limit(path, is_exported, tmp_path):
    if is_exported:
        printed(f"export {path} --to cluster --output {tmp_path}/design.json")
        path = tmp_path / "design.json"

    _, text = printed(f"review {path} --repair owners --format json")
    repairs = [finding["repair"] for finding in json.loads(text)["findings"]]

    assert any(repair["names"] for repair in repairs)
    assert not any(repair.get("owners") for repair in repairs)


def test_an_export_keeps_a_separation_beside_a_collision_and_a_cut_row(tmp_path):
    printed(f"export apart-beside-collision.txt --to cluster --output {tmp_path}/design.json")

    assert printed(f"review {tmp_path}/design.json --fail-on now")[0] == 0


def test_explain_overwrites_no_file_that_is_given_as_the_description(tmp_path):
    export = Path(shutil.copy("exports/N1.reg", tmp_path))

    status, _ = printed(f"explain {export} --setting Port --then failover --output {export}")

    assert status == 2
    assert export.read_bytes() == Path("exports/N1.reg").read_bytes()


def test_a_certain_collision_gets_a_repair_beside_a_doubted_one():
    status, text = printed("review doubted-and-certain.txt")

    assert status == 1
    assert "internal error" not in text
    assert "repair" in text


@pytest.mark.parametrize("name", ["edit.ps1", "edit.cmd"])
@pytest.mark.parametrize("switch", ["setdep", "SetDependencies"])
def test_a_new_expression_matters_only_if_it_can_join_a_pair(name, switch, tmp_path):
    """The PowerShell parser fails on this argument."""
    (tmp_path / name).write_text(f'cluster res Payroll /{switch}:"[DA] or [DB]"', encoding="utf-8")

    assert run("review", "disks-apart.yaml", tmp_path / name).returncode == 3
    assert run("review", "role.yaml", tmp_path / name).returncode == 0


FACTS = "explain --file cluster.txt --setting Port --online yes --on-owner yes --starts yes"


def test_explain_neither_bans_a_start_nor_repeats_itself_for_an_unlisted_key():
    status, text = printed(
        f"{FACTS} --service 'Portal Service' --key 'SOFTWARE\\Policies\\Acme' --then reboot "
        "--owner-right no --on-list no --alternates no --should-be new --now N1=old --now N2=old"
    )

    assert status == 3
    assert "clusckpt explain" not in text
    assert "Do not start" not in text


def test_explain_does_not_say_that_a_start_overwrites_an_unlisted_key():
    _, text = printed(
        f"{FACTS} --service 'Portal Service' --key 'SOFTWARE\\Other' --then failover "
        "--changed-on N1"
    )

    assert "In the registry of N1. What" in text


@pytest.mark.parametrize(
    ("key", "note"),
    [("Wow6432Node\\Acme", "only in the native view"), ("Acme", "Check the 32-bit view too")],
)
def test_explain_names_the_other_view_if_no_cause_fits(key, note):
    status, text = printed(
        f"{FACTS} --service 'Label Server' --key 'SOFTWARE\\{key}\\Labels' --then failover "
        "--on-list yes --restore-failed no --recreated no --crashed no --alternates no"
    )

    assert status == 3
    assert note in text
