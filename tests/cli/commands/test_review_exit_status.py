"""A review fails for a loss or a live collision, and no doubt about the input ends in a pass."""

import json
import os
import shutil
import stat
from pathlib import Path

import pytest

from clusckpt.cli.options import ReviewFormat
from clusckpt.design.review.options import FailOn
from tests.support.commands import run, unwrapped
from tests.support.messages import assert_facts
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "designs/exit-status"
FINGERPRINT = "d80319ca169e"
LOSSES = {
    "alert-a-required-missing.yaml": "missing-checkpoint",
    "alert-b-sql-no-checkpoint.yaml": "missing-checkpoint",
    "clean.yaml alert-f-edit-before-start.ps1": "edit-before-start",
}
UNKNOWN_EXPRESSIONS = (
    "or-a-never-listed.txt",
    "or-k-untyped-addresses.txt",
    "or-unnamed-cmdlet.txt",
    "or-f-later-cut-row.txt",
)
HARMLESS_EXPRESSIONS = "or-twin-and.txt", "or-twin-one-disk.txt", "or-twin-own-owners.txt"
STATUSES = {
    "clean.yaml alert-twin-already-online.ps1": 0,
    "clean.yaml alert-twin-kb-procedure.ps1": 0,
    "alert-twin-required.yaml": 0,
    "alert-d-tcpip.yaml": 0,
    "base-now.yaml --baseline baseline.yaml": 1,
    "base-apart.yaml --baseline baseline.yaml": 0,
    "base-one-failure.yaml --baseline baseline.yaml": 0,
    "prose.txt": 0,
    "yaml-a-no-comma.yaml": 3,
    "yaml-c-block-comma.yaml": 3,
    "yaml-twin-vendor.yaml": 0,
    "star-in-name.txt": 3,  # A known limit: PowerShell counts the star as one cell.
}
ENDED = "ends-fleet/PROD/cluster.txt", "ends-fleet/PROD/fix-later.ps1"


@pytest.fixture(autouse=True)
def _in_copy_of_data(tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(DATA, tmp_path / "data"))
    shutil.copytree(TEST_DATA / "queries/exit-status", ".", dirs_exist_ok=True)


def report(*arguments):
    return json.loads(run("review", *arguments, "--format", "json").stdout)


def fleet_of(files):
    """Return the arguments that review some files as the only cluster of a fleet."""
    (folder := Path("fleet", "PROD")).mkdir(parents=True)
    for name in files.split():
        shutil.copy(name, folder)
    return "review", "--fleet", "fleet", "--jobs", "1"


def printed_baseline(*files):
    """Write a baseline with the entries that the text report prints, and return its option."""
    lines = map(str.strip, run("review", *files).stdout.splitlines())
    entries = "\n".join(line for line in lines if line.startswith("- {fingerprint"))
    assert entries
    entries = entries.replace("WHY", "It is harmless").replace("YYYY-MM-DD", "2999-01-01")
    Path("printed.yaml").write_text(f"format: clusckpt-baseline/1\naccepted:\n{entries}\n", "utf-8")
    return "--baseline", "printed.yaml"


@pytest.mark.parametrize("arguments", STATUSES)
def test_status(arguments):
    assert run("review", *arguments.split()).returncode == STATUSES[arguments]


# Losses


@pytest.mark.parametrize("files", LOSSES)
def test_a_loss_fails_in_every_format(files):
    arguments = "review", *files.split(), "--format"
    statuses = {form: run(*arguments, form).returncode for form in ReviewFormat}
    (result,) = json.loads(run(*arguments, "sarif").stdout)["runs"][0]["results"]
    (advice,) = report(*files.split())["advice"]

    assert statuses == dict.fromkeys(ReviewFormat, 1)
    assert (result["ruleId"], result["level"]) == (LOSSES[files], "error")
    assert (advice["id"], advice["is_loss"]) == (LOSSES[files], True)


@pytest.mark.parametrize("files", LOSSES)
def test_a_loss_fails_at_every_level_but_never(files):
    statuses = {to: run("review", *files.split(), "--fail-on", to).returncode for to in FailOn}

    assert statuses == dict.fromkeys(FailOn, 1) | {"never": 0}


@pytest.mark.parametrize(
    ("files", "loss"),
    [
        ("cluster-output/with-proposed-design/missing-checkpoint/cluster.txt", "uncovered-key"),
        (
            "cluster-output/missing-checkpoints/34-sql-key-in-other-group.json",
            "checkpoint-in-other-group",
        ),
        ("stored/0.3.0/cluster.yaml stored/0.3.0/N1.reg stored/0.3.0/N2.reg", "failover-change"),
        ("stored/0.5.0/cluster.yaml stored/0.5.0/install.ps1", "key-recreated"),
    ],
)
def test_each_other_loss_fails_unless_a_baseline_accepts_it(files, loss):
    arguments = *(TEST_DATA / name for name in files.split()), "--fail-on", "now"
    review = report(*arguments)

    assert review["status"] == 1
    assert loss in [advice["id"] for advice in review["advice"] if advice.get("is_loss")]
    assert run("review", *arguments, *printed_baseline(*arguments)).returncode == 0


@pytest.mark.long(keep=["alert-b-*"])
@pytest.mark.parametrize("files", LOSSES)
def test_a_loss_fails_a_fleet_unless_a_baseline_accepts_it(files):
    fleet = fleet_of(files)

    assert run(*fleet).returncode == 1
    assert run(*fleet, *printed_baseline(*files.split())).returncode == 0


@pytest.mark.parametrize("files", LOSSES)
def test_a_loss_leaves_the_lists_of_an_export_known(files):
    done = run("export", *files.split(), "--to", "cluster")

    assert done.returncode == 0
    assert "not_known" not in done.stdout


# Baselines


@pytest.mark.parametrize(
    "files", [*LOSSES, "base-now.yaml", "base-one-failure.yaml", " ".join(ENDED)]
)
def test_the_printed_entry_is_accepted(files):
    assert run("review", *files.split(), *printed_baseline(*files.split())).returncode == 0


def test_an_entry_accepts_only_collisions_up_to_its_severity():
    up_to_now = printed_baseline("base-now.yaml")
    assert run("review", "base-one-failure.yaml", *up_to_now).returncode == 0
    assert "severity: now" in unwrapped(run("review", "base-one-failure.yaml").stdout)

    done = run("review", "base-now.yaml", *printed_baseline("base-one-failure.yaml"))

    assert done.returncode == 1
    assert_facts(unwrapped(done.stdout), FINGERPRINT, "only up to one-failure", "severity: now")
    assert "expired" not in done.stdout


@pytest.mark.long
def test_a_fleet_reviews_again_if_only_the_severity_of_an_entry_changes():
    fleet = *fleet_of("base-now.yaml"), "--output", "results", *printed_baseline("base-now.yaml")
    baseline = Path("printed.yaml")
    accepted = run(*fleet)
    text = baseline.read_text("utf-8").replace("severity: now", "severity: one-failure")
    baseline.write_text(text, "utf-8")

    done = run(*fleet)

    assert (accepted.returncode, done.returncode) == (0, 1)
    assert_facts(unwrapped(done.stdout), FINGERPRINT, "only up to one-failure")


# A script that has not run


def test_a_collision_counts_although_a_script_would_end_it():
    (today,), (beside_script,) = report(ENDED[0])["findings"], report(*ENDED)["findings"]

    assert beside_script["fingerprint"] == today["fingerprint"]
    assert beside_script["severity"] == today["severity"]
    assert "The script ends the collision" in unwrapped(run("review", *ENDED).stdout)
    assert run("review", "--fleet", "ends-fleet", "--jobs", "1").returncode == 1


@pytest.mark.parametrize("form", [form for form in ReviewFormat if form != "diff"])
def test_a_collision_that_a_script_would_end_is_in_every_format(form):
    done = run("review", *ENDED, "--format", form)

    assert done.returncode == 1
    assert "Billing" in done.stdout


# Dependencies, keys and removals


@pytest.mark.parametrize("name", [*UNKNOWN_EXPRESSIONS, *HARMLESS_EXPRESSIONS])
@pytest.mark.parametrize("options", [(), ("--stand-ins", "names.json")], ids=["real", "hidden"])
def test_unknown_dependencies_prove_nothing_in_a_review_or_its_export(name, options):
    run("export", name, "--to", "cluster", "--output", "exported.json", *options)
    statuses = [run("review", name, *options).returncode, run("review", "exported.json").returncode]

    assert statuses == [3 if name in UNKNOWN_EXPRESSIONS else 0] * 2


def test_since_lists_the_removed_checkpoints():
    arguments = "dropped.yaml", "--since", "before.yaml"
    done = run("review", *arguments)
    removed = report(*arguments)["since"]["removed"]

    assert done.returncode == 0
    assert [root["resource"] for root in removed] == ["JobScheduler"] * 3
    assert_facts(unwrapped(done.stdout), "removed", "required_keys", "JobsDSN", "Jobs", "JobSched")


def test_no_repair_renames_a_key_of_odbc():
    findings = report("odbc.yaml")["findings"]
    (odbc,) = (finding for finding in findings if "JobsDSN" in json.dumps(finding["conflicts"]))

    assert_facts(odbc["repair"]["refusal"], "ODBC.INI", "cannot be renamed", "driver manager")
    assert "ODBC" not in str([finding["repair"].get("names") for finding in findings]).upper()


# Pseudonyms


@pytest.mark.parametrize(
    "command",
    [
        "export --to cluster",
        *(f"review --format {form}" for form in ReviewFormat if form != "diff"),
    ],
)
def test_pseudonyms_leave_no_name_below_the_key_of_microsoft(command):
    done = run(*command.split(), "leak.yaml", "--stand-ins", "names.json")
    names = "ZZPROD ZZN1 ZZN2 ZZCORP ZZG1 ZZG2 ZZQUEUE ZZSYNC ZZTYPE ZZPAYMQ ZZMAIL01 ZZVENDOR"
    names += " ZZPROVIDER ZZBOX"

    assert done.returncode == int(command.startswith("review"))
    assert done.stdout
    assert [name for name in names.split() if name in (done.stdout + done.stderr).upper()] == []


def test_an_old_mapping_is_extended():
    """Earlier releases kept the names below Microsoft's key, so their mappings lack those."""
    old = {"format": "clusckpt-stand-ins/1", "keys": {"ZZVendor": "Key1", "App": "Key2"}}
    Path("names.json").write_text(json.dumps(old), "utf-8")

    done = run("export", "leak.yaml", "--to", "cluster", "--stand-ins", "names.json")
    keys = json.loads(Path("names.json").read_bytes())["keys"]

    assert keys.items() > old["keys"].items()
    assert len(set(keys.values())) == len(keys)
    assert_facts(done.stdout, rf"Exchange\\{keys['ZZMAIL01']}", r"SOFTWARE\\Key1\\Key2")
    assert "ZZ" not in done.stdout.upper()


@pytest.mark.skipif(os.name == "nt", reason="Windows has no such modes")
@pytest.mark.parametrize("exists", [False, True], ids=["new", "readable by all"])
def test_only_its_owner_can_read_a_mapping(exists):
    mapping = Path("names.json")
    if exists:
        mapping.write_text('{"format": "clusckpt-stand-ins/1"}', "utf-8")
        mapping.chmod(0o644)

    run("export", "leak.yaml", "--to", "cluster", "--stand-ins", mapping)

    assert stat.S_IMODE(mapping.stat().st_mode) == 0o600


# Queries


@pytest.mark.long(keep=["twin_proved.py--", "a_vacuous*", "c_reach*", "is_not_none*"])
@pytest.mark.parametrize(
    ("arguments", "status", "facts"),
    [
        ("a_vacuous.py", 3, ("false by logic alone", "And in place of Or")),
        ("c_reachable_implies.py", 3, ("implication", "use And")),
        ("is_not_none.py", 3, ("`stored(r, p)`", "Use that term", "`is`")),
        ("own_data.py --design yaml-c-block-comma.yaml", 3, ("holds as written", "intended key")),
        ("twin_proved.py", 0, ("any number of nodes",)),
        (
            "own_data.py --design alert-twin-required.yaml",
            0,
            ("every run", "never met in this design"),
        ),
        ("a_vacuous.py --design alert-twin-required.yaml", 3, ("false by logic alone",)),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_a_query_with_an_evident_mistake_is_unknown(arguments, status, facts):
    done = run("prove", "--invariant", *arguments.split())

    assert done.returncode == status
    assert_facts(unwrapped(done.stdout), *facts)


def lose(name, edit):
    Path(name).write_text(f"Stop-ClusterResource Payroll\n{edit}\n", "utf-8")
    return TEST_DATA / "scripts/registry-edits/design.yaml", name


PORT = r"Set-ItemProperty HKLM:\Software\Acme\Payroll -Name Port -Value 1"


@pytest.mark.parametrize(
    ("name", "edit", "status"),
    [
        ("fix.ps1", "\n" + PORT.replace("Port -Value 1", "PORT -Value 2"), 0),
        ("fix.ps1", PORT.replace("Port", "Host"), 1),
        ("fix.ps1", PORT.replace("Payroll", r"Payroll\Web"), 1),
        ("fix.ps1", f"{PORT}\n{PORT.replace('Port', 'Host')}", 1),
        ("other.ps1", PORT, 1),
    ],
)
def test_an_entry_accepts_one_value_in_one_script(name, edit, status):
    baseline = printed_baseline(*lose("fix.ps1", PORT))

    assert run("review", *lose(name, edit), *baseline).returncode == status


def test_the_first_line_names_the_baseline_beside_fail_on_never():
    files = lose("fix.ps1", PORT)
    done = run("review", *files, *printed_baseline(*files), "--fail-on", "never")

    assert "--baseline" in unwrapped(done.stdout.partition("\n\n")[0])


@pytest.mark.parametrize(
    ("is_old", "name", "edit", "changes"),
    [
        (False, "renamed (1).ps1", PORT, []),
        (True, "fix.ps1", PORT, []),
        (True, "renamed.ps1", PORT, []),
        (False, "fix.ps1", PORT.replace("Port", "Host"), ["new", "ended"]),
        (False, "renamed.ps1", "", ["ended"]),
        (True, "fix.ps1", "", ["ended"]),
    ],
)
def test_a_loss_is_resolved_only_if_its_value_is_no_longer_lost(is_old, name, edit, changes):
    before = run("review", *lose("fix.ps1", PORT), "--format", "json").stdout
    if is_old:  # Up to 0.21.0, a place was only the checkpoint.
        before = before.replace(" (Port in fix.ps1)", "")
    Path("before.json").write_text(before, "utf-8")

    done = run("review", *lose(name, edit), "--since", "before.json", "--format", "json")

    assert [
        loss["became"] for loss in json.loads(done.stdout)["since"].get("losses", [])
    ] == changes
