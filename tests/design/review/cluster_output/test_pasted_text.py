"""Pasted text and exports hide no collision, and only an edit that can matter gives a doubt."""

import json
import re
import shutil
from pathlib import Path

import pytest

import clusckpt
from tests.support.commands import run, unwrapped
from tests.support.samples import TEST_DATA

pytestmark = pytest.mark.usefixtures("_in_copy")

SET = "Set-ClusterResourceDependency"
EITHER = "'[Pay Disk] or [Pay Name]'"
BROKEN = "([Cluster Disk 1])\nand ([IP 10.1.0.5] or [IP 10.2.0.5])"


@pytest.fixture
def _in_copy(tmp_path, monkeypatch):
    data = TEST_DATA / "cluster-output/pasted-text"
    monkeypatch.chdir(shutil.copytree(data, tmp_path / "pasted-text"))


def edited(name, old, new):
    text = Path(name).read_text()
    assert old in text
    copy = f"edited-{Path(name).name}"
    Path(copy).write_text(text.replace(old, new), newline="")
    return copy


def kept_apart_by_disk():
    every, some = "{N1, N2, N3, N4}", "{N1, N2}"
    rows = "Pay Disk      {}\nPay Svc       {}"
    return edited("single-site.txt", rows.format(every, some), rows.format(some, every))


@pytest.mark.parametrize(
    ("arguments", "status", "text"),
    [
        ("with-availability-group.txt add-disk-dependency.ps1", 0, "kept apart"),
        ("dual-stack.txt install-mail.ps1", 0, "kept apart"),
        ("single-site.txt comment-with-or.ps1", 0, "kept apart"),
        ("voip.yaml", 0, "kept apart"),
        ("note-after-key.txt", 3, 'means "SOFTWARE\\Acme", it can collide'),
        ("arrow-after-key.txt", 3, 'means "SOFTWARE\\Acme", it can collide'),
        ("broken-dependency.txt", 3, "broken-dependency.txt:44"),
        ("collector-with-title.json", 1, "share a key"),
    ],
)
def test_status_and_reason(arguments, status, text):
    result = run("review", *arguments.split())

    assert (result.returncode, result.stderr) == (status, "")
    assert text in unwrapped(result.stdout)


@pytest.mark.parametrize(
    ("script", "status"),
    [
        (f"{SET} 'Pay Svc' {EITHER}", 3),
        (f"{SET} 'Pay Svc' $expression", 3),
        (f"{SET} $resource {EITHER}", 3),
        (f"foreach ($r in 'Bill Svc', 'Pay Svc') {{ {SET} $r {EITHER} }}", 3),
        (f"{SET} 'Pay Svc' {EITHER}; {SET} 'Bill Svc' '[Bill Name]'", 3),
        (f"{SET} 'Bill Svc' '[Bill Disk] or [Bill Name]'", 0),
        (f"{SET} 'Pay Svc' '[Pay Disk] and [Pay Name]' # not {EITHER}", 0),
        (f"Write-Host {EITHER}\nAdd-ClusterResourceDependency $resource $provider", 0),
    ],
)
def test_a_new_alternative_matters_only_if_another_member_keeps_the_pair_apart(script, status):
    Path("edit.ps1").write_text(script)

    assert clusckpt.review(kept_apart_by_disk(), "edit.ps1").status == status
    assert clusckpt.review("single-site.txt", "edit.ps1").status == 0


@pytest.mark.parametrize(
    ("command", "status"),
    [
        ("Remove-ClusterResourceDependency 'Pay Name' 'Pay IP'", 3),
        ('cluster res "Pay Name" /removedep:"Pay IP"', 3),
        ("Remove-ClusterResourceDependency 'Cluster Name' 'Cluster IP Address'", 0),
        ('cluster res "Cluster Name" /removedep:"Cluster IP Address"', 0),
    ],
)
def test_the_same_rule_holds_for_a_transcript(command, status):
    own = Path("dual-stack.txt").read_text().rstrip() + f" {command}\nPS C:\\> \n"
    Path("own.txt").write_text(own)
    swapped = own.replace("{N1, N2}", "{N1, N2, N3, N4}")
    Path("name.txt").write_text(re.sub(r"(Pay Name +)\{.*", r"\1{N1, N2}", swapped))

    assert [clusckpt.review(name).status for name in ("own.txt", "name.txt")] == [0, status]


def test_a_resource_without_a_checkpoint_is_an_address_by_its_name():
    assert clusckpt.review(edited("voip.yaml", "Voice Disk", "VoIP Address")).status == 3


@pytest.mark.parametrize("options", [(), ("--stand-ins", "names.json")])
@pytest.mark.parametrize(
    ("source", "status"),
    [("untyped-addresses.yaml", 3), ("note-after-key.txt", 3), ("voip.yaml", 0)],
)
def test_an_export_has_the_status_of_its_source(source, status, options):
    done = run("export", source, "--to", "cluster", "--output", "x.yaml", *options)

    assert done.returncode == 0
    assert [clusckpt.review(name).status for name in (source, "x.yaml")] == [status, status]


def test_an_export_says_why_its_lists_are_not_known():
    done = run("export", "untyped-addresses.yaml", "--to", "cluster", "--stand-ins", "names.json")

    assert "resources" in json.loads(done.stdout)["not_known"]
    assert "not known, because the files do not pass" in unwrapped(done.stderr)


@pytest.mark.parametrize(
    ("ending", "status"),
    [
        ("", 1),
        ("   (added in May)", 3),
        ("  - added in May", 3),
        ("   # same as Payroll?", 3),
        (" // new", 3),
        (" <- new", 3),
        ("2 # new", 0),
        (" (Payroll)", 0),
        (" #2", 0),
        (" - Test", 0),
    ],
)
def test_only_a_remark_is_dropped_from_a_key(ending, status):
    assert clusckpt.review(edited("note-after-key.txt", " # new", ending)).status == status


@pytest.mark.long(keep=["[[]IP 10.1.0.5] or [[]IP 10.2.0.5]"])
@pytest.mark.parametrize(
    "expression",
    [
        BROKEN.replace("\n", " "),
        "([IP 10.1.0.5] or [IP 10.2.0.5]) and ([Cluster Disk 1])",
        "[IP 10.1.0.5] or [IP 10.2.0.5]",
    ],
)
def test_no_break_in_an_expression_gives_a_pass(expression):
    def status(text):
        return clusckpt.review(edited("broken-dependency.txt", BROKEN, text)).status

    broken = (f"{expression[:at]}\n{expression[at:].lstrip()}" for at in range(len(expression)))

    assert status(expression) == 1
    assert [text for text in broken if status(text) not in {1, 3}] == []


def test_doubled_carriage_returns_hide_no_finding():
    review = clusckpt.review(edited("doubled-cr.txt", "\n", "\r\r\n"))

    assert (review.status, len(review.unreadable)) == (1, 0)


def test_lone_carriage_returns_hide_no_violation():
    assert (
        run(
            "check",
            "--strict",
            edited(TEST_DATA / "traces/violation-diagrams/lost-port.jsonl", "\n", "\r"),
        ).returncode
        == 1
    )
