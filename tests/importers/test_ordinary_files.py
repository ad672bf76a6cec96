"""Test files as people save them: code pages, wrapped lists, CSV rows and unreadable parts."""

import json
import textwrap
from pathlib import Path

import pytest

import clusckpt
from clusckpt.importers.detection import read_facts
from tests.support.commands import run
from tests.support.importers.reviews import review, saved
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "scripts/as-saved"
DESIGN = TEST_DATA / "scripts/owner-and-checkpoint-changes/design.yaml"
EMPTY = DATA / "design-no-checkpoints.yaml"
UNKNOWN_ROLE = DATA / "01-role-name-is-parameter.ps1"
HEADER = '"Resource","Name","Type","Key"\n'


def keys_in(path: Path) -> list[tuple[str, str]]:
    """Return each resource and key in a file."""
    resources = read_facts(path).resources
    return [(each.name, entry.key) for each in resources for entry in each.registry_checkpoints]


def design_with(folder: Path, key: str, encoding: str = "utf-8") -> Path:
    """Save the design with another name for the key of Payroll."""
    text = DESIGN.read_text(encoding="utf-8").replace("Acme", key)
    return saved(folder, text, encoding, "design.yaml")


def test_script_without_checkpoints_passes() -> None:
    """A role without checkpoints cannot collide."""
    assert review(DESIGN, DATA / "04-script-without-checkpoints.ps1")[0] == 0


def test_script_that_only_changes_owners_does_not_pass() -> None:
    """New owners may bring two resources together."""
    assert review(
        TEST_DATA / "scripts/owner-and-checkpoint-changes/design-apart.yaml",
        TEST_DATA / "scripts/owner-and-checkpoint-changes/06-only-changes-owners.ps1",
    )[0] in {1, 3}


def test_dash_starts_a_parameter(tmp_path: Path) -> None:
    """A dash from a web page is read as PowerShell reads it."""
    assert review(DESIGN, dash_script(tmp_path))[::2] == (1, [])


def dash_script(tmp_path: Path) -> Path:
    path = tmp_path / "dash.ps1"
    path.write_text((DATA / "03-windows-1252-dash.ps1").read_text("cp1252"), "utf-8")
    return path


TEXTS = [
    "Add-ClusterCheckpoint -ResourceName Billing -RegistryCheckpoint 'Software\\{}'\r\n",
    '@echo off\r\ncluster res Billing /addcheck:"Software\\{}"\r\n',
    HEADER + '"Billing","Software\\{}","",""\r\n',
    "Resource Name\n-------- ----\nBilling  Software\\{}\n",
    "Resource : Billing\nName     : Software\\{}\n",
    '[{{"Resource": "Billing", "Name": "Software\\\\{}"}}]',
]


@pytest.mark.parametrize("text", TEXTS)
@pytest.mark.parametrize(
    ("name", "page"),
    [
        ("Société", "cp1252"),
        ("Księgowa", "cp1250"),
        ("Учет", "cp1251"),
        ("Größe", "cp850"),
        ("Málaga", "cp437"),
        ("給与", "cp932"),
    ],
)
def test_other_code_page_hides_no_collision(
    tmp_path: Path, text: str, name: str, page: str
) -> None:
    """A name that is misread cannot be compared, so nothing is proved."""
    document = clusckpt.review(
        design_with(tmp_path, name), saved(tmp_path, text.format(name), page)
    )

    assert (document.status, document.free) == (3, ())
    assert any("GetEncoding(1252)" in part.next_step for part in document.unreadable)


def test_garbled_name_is_reported_without_another_file(tmp_path: Path) -> None:
    (part,) = read_facts(saved(tmp_path, "\n" + TEXTS[0].format("Учет"), "cp1251")).unread

    assert (part.line, part.decides) == (2, True)


def test_code_page_of_comments_and_messages_does_not_matter(tmp_path: Path) -> None:
    """Only names are compared."""
    text = "# Учет\nWrite-Host 'Учет'\n" + TEXTS[0].format("Other")

    assert review(DESIGN, saved(tmp_path, text, "cp1251"))[::2] == (0, [])


def test_select_object_list_is_read() -> None:
    """The properties in the command are not a CSV header, and wrapped keys are joined."""
    path = DATA / "15-select-object-list.txt"
    names = ("Mail", "Reports", "Export", "Import")

    assert keys_in(path) == [
        ("Ledger", f"SOFTWARE\\Birch\\Birch Pay Server\\Main\\{name}") for name in names
    ]
    assert read_facts(path).unread == ()


@pytest.mark.parametrize(
    "command",
    [
        "$all | select Name,OwnerGroup,State,RegistryCheckpoints",
        "PS C:\\> $all | Select-Object Id,\n>> State,Name,OwnerGroup,RegistryCheckpoints",
        "$all | Select-Object `\n  State, Name, OwnerGroup, RegistryCheckpoints",
    ],
)
def test_properties_of_a_command_are_not_a_header(tmp_path: Path, command: str) -> None:
    """The command may lack its prompt or span several lines."""
    text = f"{command}\n\nName                : A\nRegistryCheckpoints : {{Software\\A}}\n"

    assert keys_in(saved(tmp_path, text)) == [("A", "Software\\A")]


@pytest.mark.parametrize("by_word", [True, False])
def test_wrapped_list_is_never_misread(tmp_path: Path, *, by_word: bool) -> None:
    """At any width, a list gives its keys exactly or is reported."""
    keys = [
        "Software\\Pay Server\\Main",
        "Software\\Elm-Tree\\A long name",
        "Software\\" + "x" * 30,
    ]
    value, read = "{" + ", ".join(keys) + "}", 0
    for width in range(20, len(value)):
        cut = [value[start : start + width].rstrip() for start in range(0, len(value), width)]
        lines = ("\n" + " " * 22).join(textwrap.wrap(value, width) if by_word else cut)
        path = saved(tmp_path, f"Name                : A\nRegistryCheckpoints : {lines}\n")
        found = [key for _, key in keys_in(path)]
        assert found == keys or (not found and read_facts(path).unread[0].decides)
        read += found == keys
    assert read


def test_damaged_csv_row_is_reported() -> None:
    """The complete lists of the design do not hide the row."""
    status, report, unread = review(EMPTY, DATA / "50-csv-first-row-dropped.csv")

    assert (status, [part["line"] for part in unread]) == (3, [2])
    assert "No key collision" not in report


ROW = '"Billing","Software\\Acme\\Billing","",""\n'
APPENDED = HEADER + ROW + '"D","Software\\D","",""\n'


@pytest.mark.parametrize(
    "text",
    [
        HEADER + ROW + '"","Software\\Acme","",""\n',
        HEADER + ROW + '"Pay?oll","Software\\Acme","",""\n',
        HEADER + ROW + '"Payroll","Software\\Ac?e","",""\n',
        HEADER + ROW + '"Payroll","Provider","1",""\n',
        HEADER + ROW + '"#TYPE A","Software\\Acme","",""\n',
        HEADER + ROW + '"PS> A","Software\\Acme","",""\n',
        '"Payroll","Software\\Acme","",""\n' + HEADER + ROW,
        '"Payroll","Provider","1","Container"\n' + HEADER + ROW,
        HEADER + '"Payroll","Software\\Acme","",""\n"C","Software\\C","",""\n' + APPENDED,
        'Resource,Name,Note\nBilling,Software\\Acme,"a\nPayroll,Software\\Acme,b"\n',
        (
            '[{"Resource": "Billing\\tEU", "Name": "Software\\\\Acme"},'
            '{"Resource": "Billing", "Name": "Software\\\\Acme"}]'
        ),
        "Resource Name\n-------- ----\nPayro... Software\\Acme\nBilling  Software\\Acme\\Billing\n",
    ],
)
def test_no_row_vanishes(tmp_path: Path, text: str) -> None:
    """A row that may collide gives a finding or is reported."""
    document = clusckpt.review(EMPTY, saved(tmp_path, text))

    assert document.findings or document.undecided or document.unreadable
    assert document.status in {1, 3}
    assert "Billing" not in document.free


def test_row_of_unknown_kind_is_reported(tmp_path: Path) -> None:
    """The other rows are then not the whole list of nodes."""
    facts = read_facts(saved(tmp_path, "Name,State\nN1,Up\nN2,Up\nN3,Unknown\n"))

    assert (facts.nodes, [part.line for part in facts.unread]) == (None, [4])


@pytest.mark.parametrize("form", ["text", "markdown", "html"])
def test_unreadable_part_leaves_no_resource_proved(form: str) -> None:
    """The script may give any resource a checkpoint."""
    done = run("review", DESIGN, UNKNOWN_ROLE, "--format", form)

    assert done.returncode in {1, 3}
    assert "No key collision" not in done.stdout


def test_unreadable_part_survives_pseudonyms_and_export(tmp_path: Path) -> None:
    """Neither copy of the design proves more than the files do."""
    damaged = DATA / "50-csv-first-row-dropped.csv"
    exported = saved(tmp_path, run("export", EMPTY, damaged, "--to", "cluster").stdout)
    hidden = (EMPTY, damaged, "--stand-ins", tmp_path / "names.json")

    for arguments in ((exported,), hidden):
        document = json.loads(run("review", *arguments, "--format", "json").stdout)
        assert (document["status"], document.get("free", [])) == (3, [])


def test_unreadable_part_does_not_resolve_a_finding(tmp_path: Path) -> None:
    """A comparison needs the whole of the new input."""
    before = run("review", DESIGN, dash_script(tmp_path), "--format", "json").stdout
    damaged = saved(
        tmp_path, HEADER + '"Bil?ing","Software\\Acme","",""\n"Payroll","Software\\A","",""\n'
    )
    done = run("review", EMPTY, damaged, "--since", saved(tmp_path, before, name="before.json"))

    assert "part of the new files could not be read" in " ".join(done.stdout.split())
