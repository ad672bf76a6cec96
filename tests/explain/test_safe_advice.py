"""Which keys get a checkpoint, which roles may move, and what the files are taken to show."""

import json

import pytest

from clusckpt.importers.hives.reg_text import read_reg
from tests.support.commands import run
from tests.support.explain.confirmed_keys import UNLISTED, changes
from tests.support.explain.printed_plans import DATA, printed

FILES = DATA / "advice"
SERVICES = r"SYSTEM\CurrentControlSet\Services"
SQL_SERVER = r"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.SHOP\MSSQLServer"
ACME = r"SOFTWARE\Acme"
PORT = ("--setting", "Port", "--should-be", "9000", "--service", "App", "--changed-on", "N1")
UNMOVED = "--then nothing --online yes --on-owner yes"


def ask(options, *files, key=ACME):
    """Return the JSON report on Port."""
    paths = (word for file in files for word in ("--file", FILES / file))
    return printed(*PORT, "--key", key, *options.split(), *paths)


def verbs(answer):
    """Return the verb of each command that changes something."""
    return [command.split("| ")[-1].split("-")[0] for command in changes(answer)]


@pytest.mark.parametrize(
    ("key", "is_own"),
    [
        (r"SOFTWARE\Wow6432Node\Acme", True),
        (rf"{SERVICES}\app\Parameters", True),
        (SQL_SERVER, True),
        (rf"{SERVICES}\App", False),
        (rf"{SERVICES}\App\Performance", False),
        (rf"{SERVICES}\W32Time\Parameters", False),
        (rf"{SERVICES}\Tcpip\Parameters", False),
        (r"SOFTWARE\Wow6432Node\Microsoft\Ole", False),
        (r"SOFTWARE\Policies\Acme", False),
        (r"SOFTWARE\Classes\Acme", False),
        (r"SOFTWARE\ODBC\ODBC.INI", False),
        (r"SOFTWARE\Wow6432Node\ODBC\ODBC.INI", False),
        (r"SOFTWARE\Clients\Mail", False),
        (r"SOFTWARE\RegisteredApplications", False),
    ],
)
def test_only_the_applications_own_key_gets_a_checkpoint(key, is_own):
    answer = ask(f"{UNLISTED} --starts yes", key=key)

    assert verbs(answer) == (["Move", "Add"] if is_own else ["Set"])
    assert ("on each node" in answer["now"][-1]["text"]) is not is_own


def test_a_placeholder_for_the_key_comes_with_the_condition():
    assert "outside Microsoft, Policies, Classes" in str(ask(UNLISTED, key="")["now"])


@pytest.mark.parametrize(
    ("options", "files", "reason"),
    [
        ("--then start --online no --on-list no", ["c1.txt"], "--on-list contradicts"),
        ("--then start --on-owner no --running-on N1", [], "--on-owner contradicts"),
        (f"{UNMOVED} --owner-right yes --now N1=80", [], "--owner-right contradicts"),
        (f"{UNMOVED} --now N1=80", ["N1.reg"], "two values for N1"),
        ("--then start --online no --on-owner yes", ["c2.txt"], "the service on N2"),
        ("--then start --running-on N9", ["c1.txt"], '"N9"'),
        ("--then other-service", ["c1.txt"], "no other group shares"),
    ],
)
def test_a_contradiction_leaves_the_cause_open(options, files, reason):
    answer = ask(options, *files)

    assert (answer["verdict"], changes(answer)) == ("open", [])
    assert reason in answer["happened"][0]
    assert "(--then)" not in answer["question"]


def test_an_option_dismisses_an_old_event():
    confirmed = ask("--then failover", "c2.txt", "old.txt")
    dismissed = ask("--then failover --restore-failed no --crashed yes", "c2.txt", "old.txt")

    assert confirmed["causes"] == ["not put back"]
    assert "3/4/2021" in str(confirmed["understood"])
    assert dismissed["causes"] == ["not saved yet"]


def test_a_later_save_makes_up_for_a_failed_one(tmp_path):
    failed = (FILES / "full.log").read_text(encoding="utf-8")
    saved = failed.replace("09:30", "09:40").replace("status 112", "status 0")
    log = tmp_path / "cluster.log"
    for text, verdict in ((failed, "open"), (failed + saved, "nothing wrong")):
        log.write_text(text, encoding="utf-8")

        assert ask(f"{UNMOVED} --owner-right yes", "c1.txt", log)["verdict"] == verdict


def test_a_list_without_groups_invents_none():
    answer = ask("--then failover --online no --on-owner yes", "sqllist.txt", key=SQL_SERVER)

    assert answer["causes"] == ["changed while stopped"]
    assert "is in the same group" in str(answer["assumed"])


def test_an_unreadable_file_is_named():
    assert "garbled.txt:1" in str(ask("--then failover", "c2.txt", "garbled.txt")["understood"])


def test_a_stored_copy_is_compared_with_each_export():
    compared = ask("--then failover", "c2.txt", "N1.reg", "N2.reg", "00000001.CPT")["compared"]

    assert [found["titles"][1] for found in compared].count("in the stored copy") == 2


@pytest.mark.parametrize("export", ["sub/N2.reg", "other/N2.reg"])
def test_a_stored_copy_is_never_written_under_the_key_of_another_export(export, tmp_path):
    written = tmp_path / "stored.reg"
    files = (word for f in ("c2.txt", export, "00000001.CPT") for word in ("--file", FILES / f))
    command = ("explain", *PORT, "--then", "failover", *files, "--reg", written)

    assert run(*command).returncode == 2
    assert run(*command, "--key", ACME).returncode == 3
    assert read_reg(written.read_bytes(), "").exported[0][1:] == ("SOFTWARE", "Acme")


@pytest.mark.parametrize(
    ("old", "new", "cause"),
    [
        (" ", "\N{NO-BREAK SPACE}", "non-breaking spaces"),
        ("\n", "\r", "carriage return"),
        ("Windows", "\x1b[32mWindows\x1b[0m", "colour codes"),
    ],
)
def test_the_damage_to_an_export_is_named(old, new, cause, tmp_path):
    text = (FILES / "N1.reg").read_text(encoding="utf-16")
    (tmp_path / "N1.reg").write_bytes(text.replace(old, new).encode("utf-16"))
    done = run("explain", "--then", "start", "--file", tmp_path / "N1.reg")

    assert done.returncode == 2
    assert cause in " ".join(done.stderr.split())


def two_sites(folder, services, keys, layout):
    """Write a design in which each role has an address on N1 and another on N2."""
    resources = []
    for name in services:
        addresses = [f"{name} on N1", f"{name} on N2"]
        needs = (
            {"dependencies": addresses} if layout == "flat" else {"dependency_sets": [addresses]}
        )
        members = [
            {"name": a, "type": "IP Address", "possible_owners": [a[-2:]]} for a in addresses
        ]
        members.append({"name": name, "registry_checkpoints": [{"key": k} for k in keys], **needs})
        if layout == "availability group":
            members.append({"name": f"{name} AG", "type": "SQL Server Availability Group"})
        usual = {
            "group": f"{name} role",
            "type": "Generic Service",
            "possible_owners": ["N1", "N2"],
        }
        resources += (usual | member for member in members)
    groups = [{"name": f"{name} role"} for name in services]
    design = {"format": "clusckpt-cluster/1", "nodes": ["N1", "N2"], "groups": groups}
    path = folder / "design.json"
    path.write_text(json.dumps(design | {"resources": resources}), encoding="utf-8")
    return path


@pytest.mark.parametrize(
    ("layout", "reason"),
    [("or", ""), ("flat", "do not show that"), ("availability group", "has an availability group")],
)
@pytest.mark.parametrize(
    ("options", "services", "keys"),
    [
        ("--then failover", ["App"], []),
        ("--then failover --restore-failed yes", ["App"], [ACME]),
        ("--then other-service", ["App", "Twin"], [ACME]),
    ],
)
def test_a_role_moves_only_back_or_where_it_certainly_may(
    options, services, keys, layout, reason, tmp_path
):
    design = two_sites(tmp_path, services, keys, layout)
    answer = ask(f"--online yes --on-owner yes {options}", design)
    if layout == "flat" and "failover" in options:
        reason = ""  # The role has just run on N1.
    starts = {command for command in changes(answer) if "Start-Cluster" in command}

    assert answer["verdict"] == "checkpoint"
    assert ("Move" in verbs(answer)) is (not reason)
    assert reason in str(answer["now"])
    assert starts <= {"Start-ClusterResource -Name 'App'"}


@pytest.mark.parametrize(("node", "verdict"), [("N1", "open"), ("N2", "nothing wrong")])
def test_a_shared_key_is_a_risk_only_if_the_roles_can_meet(node, verdict, tmp_path):
    path = two_sites(tmp_path, ["App", "Twin"], [ACME], "or")
    design = json.loads(path.read_text(encoding="utf-8"))
    for resource in design["resources"]:
        resource["possible_owners"] = ["N1" if resource["group"] == "App role" else node]
    path.write_text(json.dumps(design), encoding="utf-8")

    assert ask(f"{UNMOVED} --owner-right yes", path)["verdict"] == verdict


def test_the_local_key_of_a_dtc_is_never_changed():
    names = "--service", "MSDTC-SQL1", "--setting", "ServerTcpPort", "--changed-on", "N1"
    facts = "--on-owner", "yes", "--online", "yes", "--then", "failover", "--on-list", "no"
    text = run("explain", "--key", r"HKLM\SOFTWARE\Microsoft\MSDTC", *names, *facts).stdout

    assert "Set-ItemProperty" not in text
    assert "Change only the clustered coordinator" in " ".join(text.split())
