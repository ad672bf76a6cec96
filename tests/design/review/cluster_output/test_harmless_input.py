"""Input that a healthy cluster gives passes, and similar input with a real doubt does not."""

import json

import pytest

from tests.support.commands import run, unwrapped
from tests.support.installations import REPOSITORY

DATA = REPOSITORY / "tests" / "data" / "edits"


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
        ("review/needs.yaml", "review/generic-service.json"),
        ("review/sql-sketch.yaml", "review/fci-two.json"),
        ("review/cut-guid.txt",),
        ("scripts/design.yaml", "review/registerdns.ps1"),
        ("bytes/base.yaml", "bytes/group-owners.ps1"),
        ("bytes/base.yaml", "bytes/regedit4/N1.reg", "bytes/regedit4/N2.reg"),
    ],
    ids=lambda names: names[-1],
)
def test_healthy_input_passes(names):
    assert status(*names) == 0


def test_a_cut_container_gets_no_warning():
    assert run("review", DATA / "review" / "cut-guid.txt", "--fail-on", "advice").returncode == 0


def test_a_required_key_without_a_checkpoint_in_the_cluster_is_a_loss():
    assert status("review/needs.yaml", "review/lacks-checkpoint.json") == 1


@pytest.mark.parametrize("start", [b"92b54836-58", b"92b54836-5"])
def test_cut_containers_that_may_be_the_same_are_not_known(start, tmp_path):
    cut = "\N{HORIZONTAL ELLIPSIS}".encode()
    output = changed(tmp_path, "review/cut-guid.txt", b"be3bcc4a-a8" + cut, start + cut)

    assert status(output) == 3


def test_a_cut_container_may_be_one_that_a_script_adds_elsewhere(tmp_path):
    script = tmp_path / "add.ps1"
    script.write_text(
        "Add-ClusterCheckpoint -ResourceName 'SQL Server' -CryptoCheckpointType 1 "
        "-CryptoCheckpointName 'Microsoft Enhanced Cryptographic Provider v1.0' "
        "-CryptoCheckpointKey 92b54836-586c-5a64-8e53-c436d48276c3",
        "utf-8",
    )

    assert status("review/cut-guid.txt", script) == 3


def test_a_bad_byte_under_a_checkpoint_is_not_known(tmp_path):
    export = changed(tmp_path, "bytes/regedit4/N1.reg", rb"\Unrelated]", rb"\Acme\Sub]")

    assert status("bytes/base.yaml", export, "bytes/regedit4/N2.reg") == 3


@pytest.mark.parametrize("name", ["data_json", "extra_name"])
def test_a_lost_character_outside_the_names_of_a_trace_is_harmless(name):
    assert run("check", DATA / "bytes" / "traces" / f"{name}.jsonl").returncode == 0


def test_a_forgotten_dash_after_a_long_key_is_not_known(tmp_path):
    long_key = rb"- Software\Microsoft\Microsoft SQL"
    as_field = changed(tmp_path, "review/folded-sql.yaml", long_key, b"- key: " + long_key[2:])
    as_field.write_text(as_field.read_text().replace("        SOFTWARE", "          SOFTWARE"))

    assert status("review/folded-sql.yaml") == status(as_field) == 3


def test_an_entry_for_a_warning_accepts_no_loss():
    design = DATA / "scripts" / "design.yaml"
    options = "--baseline", DATA / "review" / "baseline-warning.yaml", "--fail-on", "advice"

    assert run("review", design, DATA / "review" / "warn.ps1", *options).returncode == 0
    assert run("review", design, DATA / "scripts" / "lose-01-plain.ps1", *options).returncode == 1


@pytest.fixture
def two_losses(tmp_path):
    return changed(tmp_path, "review/sql-one-missing.yaml", b"    registry_checkpoints", b"    #")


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
    assert accepting(DATA / "review" / "sql-one-missing.yaml", entries) == 0


def test_a_stored_entry_still_accepts_all_places_of_its_loss(two_losses):
    baseline = DATA / "review" / "baseline-sql.yaml"

    assert run("review", two_losses, "--baseline", baseline).returncode == 0


def changes(*arguments):
    document = json.loads(run("review", *arguments, "--format", "json").stdout)
    return [(loss["id"], loss["became"]) for loss in document["since"].get("losses", ())]


def test_a_comparison_lists_new_and_resolved_losses():
    whole = DATA / "review" / "sql-none-missing.yaml"
    lacking = DATA / "review" / "sql-one-missing.yaml"
    text = unwrapped(run("review", whole, "--since", lacking).stdout)

    assert changes(lacking, "--since", whole) == [("missing-checkpoint", "new")]
    assert changes(whole, "--since", lacking) == [("missing-checkpoint", "ended")]
    assert f"Resolved since {lacking} LOSS No checkpoint" in text


def test_the_loss_of_a_script_is_not_resolved_by_leaving_the_script_out(tmp_path):
    design = DATA / "scripts" / "design.yaml"
    earlier = tmp_path / "earlier.json"
    script = DATA / "scripts" / "lose-01-plain.ps1"
    run("review", design, script, "--format", "json", "--output", earlier)

    assert changes(design, "--since", earlier) == [("edit-before-start", "not-known")]
