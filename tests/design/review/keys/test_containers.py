"""Key containers get the same care as registry keys. The expected results are model-labelled."""

import json
import re
import shlex

import pytest

import clusckpt
from clusckpt.reporting.powershell import cluster_command
from clusckpt_spec.formats.events import ClusterResourceControl
from tests.support.commands import run, unwrapped
from tests.support.design.review.containers import ENHANCED, STRONG
from tests.support.design.review.design_and_output import script_of
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "designs/key-containers"
CONTAINER = rf"1\{ENHANCED}\AcmeKeys"
SERVICE = "Generic Service"
NAME = "Network Name"
FAILOVER = "--service Payroll --on-owner yes --online yes --then failover"
EVENT = "--file 03-only-container.yaml --file 03-event-1121.txt"


@pytest.fixture(autouse=True)
def _in_data_folder(monkeypatch):
    monkeypatch.chdir(DATA)


def design(folder, payroll, billing, types=(SERVICE, SERVICE)):
    """Write a design with the containers of two resources that can meet, and return its path."""
    resources = [
        {"name": name, "group": name, "type": kind, "possible_owners": ["N1", "N2"]}
        | {"crypto_checkpoints": [container] if container else []}
        for name, kind, container in zip(
            ("Payroll", "Billing"), types, (payroll, billing), strict=True
        )
    ]
    groups = [{"name": "Payroll", "owner": "N1"}, {"name": "Billing", "owner": "N2"}]
    cluster = {"format": "clusckpt-cluster/1", "nodes": ["N1", "N2"], "groups": groups}
    path = folder / "design.json"
    path.write_text(json.dumps(cluster | {"resources": resources}), encoding="utf-8")
    return path


def script(folder, *commands):
    """Write a script, and return its path."""
    path = folder / "change.ps1"
    path.write_text("\n".join(commands) + "\n", encoding="utf-8")
    return path


def printed(verb, resource, container):
    """Return the command that reports print to add or delete the checkpoint of a container."""
    code = f"CLUSCTL_RESOURCE_{verb}_CRYPTO_CHECKPOINT"
    return cluster_command(ClusterResourceControl(resource, code, container))


def advice_of(review):
    """Return the IDs of the warnings and notes."""
    return {advice.id for advice in (*review.advice, *review.notes)}


@pytest.mark.parametrize(
    ("files", "status", "advice"),
    [
        ("design.yaml", 0, set()),
        ("01-blank-type.json 01-add.ps1", 3, {"non-exportable-key"}),
        ("04-doubled.yaml", 3, {"doubtful-key"}),
        ("04-stray-space.yaml", 3, {"doubtful-key"}),
        ("design.yaml 04-placeholder.ps1", 3, set()),
        ("05-ca.yaml", 0, set()),
        ("05-ca.yaml 05-setreg.ps1", 1, {"edit-before-start"}),
        ("07-sql.yaml", 0, set()),
        ("07-sql.yaml 07-remove-all.ps1", 0, {"name-without-container"}),
        ("design.yaml 09-default-provider.ps1", 0, set()),
        ("design.yaml 09-remove-by-provider.ps1", 0, set()),
        ("design.yaml 09-hand-over.ps1", 0, set()),
        ("10-tpm.yaml", 0, {"non-exportable-key"}),
        ("11-iis-key.yaml", 0, {"node-key-container"}),
    ],
)
def test_status_and_advice_of_a_review(files, status, advice):
    review = clusckpt.review(files.split())

    assert review.status == status
    assert advice_of(review) - {"uncovered-key"} == advice


@pytest.mark.parametrize(
    ("command", "status", "text"),
    [
        ("review 05-ca.yaml 05-setreg.ps1 --fail-on advice", 1, "CA service"),
        ("review 07-sql.yaml 07-remove-all.ps1 --fail-on advice", 1, "container of a network name"),
        ("review 11-iis-key.yaml --fail-on advice", 0, "iisWasKey"),
        ("review 14-cluster-exe.txt", 3, "encrypted passwords"),
        ("review 15-separator.yaml", 1, "has a backslash"),
        ("check 08-event-names-container.jsonl", 2, r"Type\Name\Key"),
        ("check 13-missing-provider.jsonl", 3, "taken as refused"),  # It has no data.
        ("check 13-other-rsa-provider.jsonl", 1, "NTE_BAD_KEYSET"),  # a stated limit
    ],
)
def test_status_and_text_of_a_command(command, status, text):
    done = run(*command.split())

    assert done.returncode == status
    assert text in unwrapped(done.stdout + done.stderr)


@pytest.mark.parametrize(
    ("options", "evidence"),
    [
        (f"--file design.yaml --key '{CONTAINER}' {FAILOVER}", CONTAINER),
        (f"--file design.yaml --key AcmeKeys {FAILOVER}", CONTAINER),
        (f"{EVENT} --service Payroll --then failover", "Event 1121"),
        ("--file 03-event-1121.txt 'The private key is gone after the failover'", "Event 1121"),
        ("--file 03-event-1121.txt 'We cannot decrypt after the failover'", "Event 1121"),
        ("--file 03-event-1121.txt 'The key pair is gone after the failover'", "Event 1121"),
        ("--file 03-lost-container.jsonl", "Line 3 of the trace"),
    ],
)
def test_explain_leaves_the_cause_of_a_lost_container_open(options, evidence):
    done = run("explain", *shlex.split(options))
    report = unwrapped(done.stdout)

    assert done.returncode == 3
    assert "containers are not diagnosed" in report
    assert evidence in report
    assert not re.search("ItemProperty|RegistryCheckpoint|HKLM", report)


def test_explain_keeps_the_cause_of_a_registry_key_beside_a_lost_container():
    done = run("explain", *EVENT.split(), "--key", r"Software\Acme", *FAILOVER.split())

    assert done.returncode == 0
    assert "not on the checkpoint list" in unwrapped(done.stdout)


@pytest.mark.parametrize(
    "options", ["", "--service Billing", "--service Payroll --now N1=1 --should-be 2"]
)
def test_explain_only_notes_an_event_that_need_not_be_the_described_incident(options):
    facts = "--then failover --online no --on-list yes"
    done = run("explain", "--file", "03-event-1121.txt", *facts.split(), *options.split())
    report = unwrapped(done.stdout)

    assert done.returncode == 0
    assert "while the service was stopped" in report
    assert "Event 1121 shows" in report


@pytest.mark.parametrize("hidden", [False, True], ids=["names", "pseudonyms"])
@pytest.mark.parametrize(
    ("first", "second", "status"),
    [
        (r"1\Acme\Seal", r"01\ACME\seal", 1),
        (r"1\Acme\Seal", r"24\Acme\Seal", 3),
        (r"0\Acme\Seal", r"1\\Seal", 3),
        (r"1\\Seal", r"3\\Seal", 0),
        (r"0\Acme\Seal", r"0\Other\Seal", 0),
        (r"1\Acme\Seal", r"1\Acme\'Seal'", 3),
        (r"1\Acme\Seal", r"1\Acme\<name>", 3),
        (r"1\Acme\Seal", r"1\<provider>\Seal", 3),
        (r"1\Acme\Seal", r"1\\Acme\\Sign", 0),
        (r"1\\CORP\svc", r"1\\svc", 0),
    ],
)
def test_status_of_two_containers(tmp_path, first, second, status, hidden):
    options = ["--stand-ins", tmp_path / "names.json"] if hidden else []

    assert run("review", design(tmp_path, first, second), *options).returncode == status


@pytest.mark.parametrize("container", [CONTAINER, r"1\\Seal", r"2\\Seal", r"1\\CORP\svc"])
def test_a_review_reads_the_commands_that_reports_print(tmp_path, container):
    given = design(tmp_path, container, None)
    add = printed("ADD", "Billing", container)
    remove = printed("DELETE", "Payroll", container)

    assert clusckpt.review(given, script(tmp_path, add)).status == 1
    assert clusckpt.review(given, script(tmp_path, remove, add)).status == 0


@pytest.mark.parametrize(("provider", "status"), [(ENHANCED, 3), (STRONG, 0)])
def test_a_removal_by_provider_is_not_known_if_it_fits_two_containers(tmp_path, provider, status):
    remove = "Remove-ClusterCheckpoint -ResourceName Payroll -CryptoCheckpoint -CheckpointName"
    commands = printed("ADD", "Payroll", rf"1\{ENHANCED}\Second"), f"{remove} '{provider}'"

    assert clusckpt.review("design.yaml", script(tmp_path, *commands)).status == status


@pytest.mark.parametrize(
    ("kind", "then", "warns"),
    [
        (NAME, "", True),
        ("Distributed Network Name", "", True),
        (NAME, printed("ADD", "Payroll", r"1\\Other"), True),
        (NAME, printed("ADD", "Payroll", CONTAINER), False),
        (NAME, f"if ($args) {{ {printed('ADD', 'Payroll', CONTAINER)} }}", True),
        (NAME, "Remove-ClusterResource -Name Payroll -Force", False),
        (SERVICE, "", False),
    ],
)
def test_a_network_name_that_remains_needs_its_container(tmp_path, kind, then, warns):
    given = design(tmp_path, CONTAINER, None, (kind, SERVICE))
    review = clusckpt.review(given, script(tmp_path, printed("DELETE", "Payroll", CONTAINER), then))

    assert advice_of(review) == ({"name-without-container"} if warns else set())


@pytest.mark.parametrize("hidden", [False, True], ids=["names", "pseudonyms"])
@pytest.mark.parametrize(
    ("container", "types", "renamed"),
    [
        (CONTAINER, (NAME, SERVICE), ["Billing", "Resource2"]),
        (CONTAINER, (SERVICE, NAME), ["Payroll", "Resource1"]),
        (CONTAINER, (NAME, "Distributed Network Name"), []),
        (r"1\\iisWasKey", (SERVICE, SERVICE), []),
        (r"1\\IISConfigurationKey", (SERVICE, SERVICE), []),
    ],
)
def test_no_repair_renames_a_container_of_windows(tmp_path, container, types, renamed, hidden):
    """`renamed` has the name and the pseudonym of the resource that changes, if one does."""
    options = ["--stand-ins", tmp_path / "names.json"] if hidden else []
    given = design(tmp_path, container, container, types)
    review = json.loads(run("review", given, "--format", "json", *options).stdout)
    repair = review["findings"][0]["repair"]

    assert [change["resource"] for change in repair.get("names", ())] == renamed[
        hidden : hidden + 1
    ]
    assert ("cannot be renamed" in repair.get("refusal", "")) == (not renamed)


@pytest.mark.parametrize(
    ("file", "changed", "cautions"),
    [("06-network-name.yaml", "App", False), ("12-shared.yaml", "Payroll", True)],
)
def test_a_repair_script_and_its_undo_harm_no_key(file, changed, cautions):
    """The resources of the second design have no type, so either may be a network name."""
    repair, undo = script_of(file).partition("\n$Plans = ")[2].split("\n$Undo = ")

    assert re.findall(r"^ +Remove-Checkpoint '([^']+)'", repair, re.MULTILINE) == [changed]
    assert ("is a network name" in repair) == cautions
    assert "create and use" in repair
    assert "create and use" not in undo
    assert "use the existing machine container" in undo


@pytest.mark.parametrize("setting", ["Certain values are", "The registry keys are"])
def test_explain_takes_no_ordinary_word_for_a_container(setting):
    done = run("explain", "--file", "03-event-1121.txt", f"{setting} gone after the failover")

    assert "containers are not diagnosed" not in unwrapped(done.stdout)
    assert "1121" in done.stdout
