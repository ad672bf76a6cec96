"""Input that a healthy cluster gives passes, and similar input with a real doubt does not."""

import json
import shutil
from pathlib import Path

import pytest

from tests.support.commands import run, unwrapped
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "designs/harmless-warnings"
ENCODED = TEST_DATA / "scripts/encodings"
BASE = TEST_DATA / "scripts/guarded-edits/base.yaml"
EDITS = TEST_DATA / "scripts/registry-edits"


def status(*names):
    return run("review", *(DATA / name for name in names)).returncode


def changed(folder, name, old, new):
    original = (DATA / name).read_bytes()
    assert old in original
    path = folder / (DATA / name).name
    path.write_bytes(original.replace(old, new))
    return path


@pytest.mark.parametrize(
    "names",
    [
        ("needs.yaml", "generic-service.json"),
        ("sql-sketch.yaml", "fci-two.json"),
        ("cut-guid.txt",),
        (EDITS / "design.yaml", "registerdns.ps1"),
        (BASE, ENCODED / "group-owners.ps1"),
    ],
    ids=lambda names: Path(names[-1]).name,
)
def test_healthy_input_passes(names):
    assert status(*names) == 0


@pytest.fixture
def second_export(tmp_path):
    """The name of an export is the name of its node."""
    return shutil.copy(ENCODED / "regedit4/N1.reg", tmp_path / "N2.reg")


def test_a_bad_byte_outside_the_checkpoints_is_harmless(second_export):
    assert status(BASE, ENCODED / "regedit4/N1.reg", second_export) == 0


def test_a_cut_container_gets_no_warning():
    assert run("review", DATA / "cut-guid.txt", "--fail-on", "advice").returncode == 0


def test_a_required_key_without_a_checkpoint_in_the_cluster_is_a_loss():
    assert status("needs.yaml", "lacks-checkpoint.json") == 1


@pytest.mark.parametrize("start", [b"92b54836-58", b"92b54836-5"])
def test_cut_containers_that_may_be_the_same_are_not_known(start, tmp_path):
    cut = "\N{HORIZONTAL ELLIPSIS}".encode()
    output = changed(tmp_path, "cut-guid.txt", b"be3bcc4a-a8" + cut, start + cut)

    assert status(output) == 3


def test_a_cut_container_may_be_one_that_a_script_adds_elsewhere(tmp_path):
    script = tmp_path / "add.ps1"
    script.write_text(
        "Add-ClusterCheckpoint -ResourceName 'SQL Server' -CryptoCheckpointType 1 "
        "-CryptoCheckpointName 'Microsoft Enhanced Cryptographic Provider v1.0' "
        "-CryptoCheckpointKey 92b54836-586c-5a64-8e53-c436d48276c3",
        "utf-8",
    )

    assert status("cut-guid.txt", script) == 3


def test_a_bad_byte_under_a_checkpoint_is_not_known(tmp_path, second_export):
    export = changed(tmp_path, ENCODED / "regedit4/N1.reg", rb"\Unrelated]", rb"\Acme\Sub]")

    assert status(BASE, export, second_export) == 3


@pytest.mark.parametrize("name", ["data_json", "extra_name"])
def test_a_lost_character_outside_the_names_of_a_trace_is_harmless(name):
    assert run("check", TEST_DATA / f"traces/extra-fields/{name}.jsonl").returncode == 0


def test_a_forgotten_dash_after_a_long_key_is_not_known(tmp_path):
    long_key = rb"- Software\Microsoft\Microsoft SQL"
    as_field = changed(tmp_path, "folded-sql.yaml", long_key, b"- key: " + long_key[2:])
    as_field.write_text(as_field.read_text().replace("        SOFTWARE", "          SOFTWARE"))

    assert status("folded-sql.yaml") == status(as_field) == 3


def test_an_entry_for_a_warning_accepts_no_loss():
    design = EDITS / "design.yaml"
    options = "--baseline", DATA / "baseline-warning.yaml", "--fail-on", "advice"

    assert run("review", design, DATA / "warn.ps1", *options).returncode == 0
    assert (
        run("review", design, EDITS / "stop-edit-start/01-plain.bad.ps1", *options).returncode == 1
    )


@pytest.fixture
def two_losses(tmp_path):
    return changed(tmp_path, "sql-one-missing.yaml", b"    registry_checkpoints", b"    #")


def test_repairing_one_loss_keeps_the_entry_of_another(two_losses, tmp_path):
    entries = [line for line in run("review", two_losses).stdout.splitlines() if "WHY" in line]
    baseline = tmp_path / "baseline.yaml"

    def accepting(design, entries):
        lines = ["format: clusckpt-baseline/1", "accepted:", *entries]
        baseline.write_text("\n".join(lines).replace("YYYY-MM-DD", "2999-01-01"), "utf-8")
        return run("review", design, "--baseline", baseline).returncode

    assert len(entries) == 2
    assert accepting(two_losses, entries) == 0
    assert accepting(two_losses, entries[1:]) == 1
    assert accepting(DATA / "sql-one-missing.yaml", entries) == 0


def test_a_stored_entry_still_accepts_all_places_of_its_loss(two_losses):
    baseline = DATA / "baseline-sql.yaml"

    assert run("review", two_losses, "--baseline", baseline).returncode == 0


def changes(*arguments):
    document = json.loads(run("review", *arguments, "--format", "json").stdout)
    return [(loss["id"], loss["became"]) for loss in document["since"].get("losses", ())]


def test_a_comparison_lists_new_and_resolved_losses():
    whole = DATA / "sql-none-missing.yaml"
    lacking = DATA / "sql-one-missing.yaml"
    text = unwrapped(run("review", whole, "--since", lacking).stdout)

    assert changes(lacking, "--since", whole) == [("missing-checkpoint", "new")]
    assert changes(whole, "--since", lacking) == [("missing-checkpoint", "ended")]
    assert f"Resolved since {lacking} LOSS No checkpoint" in text


def test_the_loss_of_a_script_is_not_resolved_by_leaving_the_script_out(tmp_path):
    design = EDITS / "design.yaml"
    earlier = tmp_path / "earlier.json"
    script = EDITS / "stop-edit-start/01-plain.bad.ps1"
    run("review", design, script, "--format", "json", "--output", earlier)

    assert changes(design, "--since", earlier) == [("edit-before-start", "not-known")]
