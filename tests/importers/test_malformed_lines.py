"""A malformed line neither ends the review nor hides a collision."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.support.commands import run
from tests.support.importers.reviews import EVIDENCE, review, saved
from tests.support.samples import TEST_DATA

DESIGNS = TEST_DATA / "designs/spellings-and-mistakes"
BIRCH = DESIGNS / "birch.yaml"
WRAPPED = (DESIGNS / "wmi-list-wrapped.txt").read_text()
TABLE = "Resource Name\n-------- ----\nLedger   SOFTWARE\\Birch\\Ledger\nStock    SOFTWARE\\Birch\n"
NEVER_CLEAN = {
    "table": TABLE,
    "csv": '"Resource","Name","Type","Key"\n"Stock","SOFTWARE\\Birch","",""\n',
    "list": "Resource : Stock\nName     : SOFTWARE\\Birch\n",
    "batch": 'cluster res "Stock" /addcheck:"SOFTWARE\\Birch"\n',
    "transcript": (EVIDENCE / "26-add-after-list.txt").read_text().replace("NODE", "N"),
} | {
    name: (DESIGNS / name).read_text()
    for name in (
        "wmi-list-wrapped.txt",
        "list-then-add.txt",
        "install-and-uninstall.ps1",
        "key-in-variable.ps1",
        "role-command.ps1",
        "guide-page.md",
    )
}
SAMPLES = NEVER_CLEAN | {
    name: (DESIGNS / name).read_text()
    for name in ("reg-query-without-command.txt", "edit-before-first-start.ps1")
}
ODD_LINES = [
    *[
        "",
        "...",
        "<snip>",
        "[...]",
        "{",
        "}",
        "```",
        "> a quote",
        "-----",
        "it's odd",
        '"',
        "# note",
    ],
    *[
        "WARNING: slow",
        "Note : see below",
        "      indented",
        "PS C:\\>",
        "-- More --",
        "a,b,c",
        "`",
    ],
    "Get-Foo : The term is not recognized",
]


def check(folder, name, place, line):
    """Insert a line into a sample, and check the exit status."""
    lines = SAMPLES[name].split("\n")
    lines.insert(place % len(lines), line)
    design = [] if name == "transcript" else [BIRCH]

    done = run("review", *design, saved(folder, "\n".join(lines)))

    allowed = {0, 1, 3} if name == "edit-before-first-start.ps1" else {0, 3}  # It loses its edit.

    assert done.returncode in ({1, 3} if name in NEVER_CLEAN else allowed), (lines, done.stderr)
    assert name in NEVER_CLEAN or "share a key" not in done.stdout


@pytest.mark.long(keep=["15"])
@pytest.mark.parametrize("examples", [15, 300])
def test_malformed_line_never_hides_a_collision(tmp_path, examples):
    """The file is still read, and a collision never becomes a clean verdict."""
    printable = st.text(st.characters(min_codepoint=32, max_codepoint=126))

    @settings(max_examples=examples, derandomize=True, deadline=None)
    @given(
        name=st.sampled_from(sorted(SAMPLES)),
        place=st.integers(0, 40),
        line=st.sampled_from(ODD_LINES) | printable,
    )
    def check_drawn_line(name, place, line):
        check(tmp_path, name, place, line)

    check_drawn_line()


def test_wrapped_list_is_joined():
    """The key on the second line collides."""
    status, text, unreadable = review(BIRCH, DESIGNS / "wmi-list-wrapped.txt")

    assert (status, unreadable) == (1, [])
    assert "Ledger and Stock share a key" in text


@pytest.mark.parametrize(
    "text",
    [
        WRAPPED.replace("Reports,", "Rep"),
        WRAPPED.replace("Ledger}", "Ledger...}"),
        WRAPPED.replace("RegistryCheckpoints", "RegistryCheckpointz"),
        WRAPPED.replace("RegistryCheckpoints", "ReplicatedKeys     "),
        WRAPPED.replace("Name    ", "Caption "),
        WRAPPED.replace("RegistryCheckpoints :", "RegistryCheckpoints ="),
    ],
)
def test_dropped_checkpoint_field_blocks_clean_verdict(tmp_path, text):
    """This holds although the design lists the resource completely."""
    assert review(BIRCH, saved(tmp_path, text))[0] == 3


def test_invalid_key_after_listing_has_its_own_reason():
    status, _, unreadable = review(BIRCH, DESIGNS / "list-then-add.txt")

    assert status == 3
    assert ["leading backslash" in part["reason"] for part in unreadable] == [False, True]


@pytest.mark.parametrize(
    "prefix", ["HKLM:\\", "Computer\\HKEY_LOCAL_MACHINE\\", "Registry::HKLM\\"]
)
@pytest.mark.parametrize("name", ["table", "csv", "list", "batch", "wmi-list-wrapped.txt"])
def test_every_reader_removes_the_hive_prefix(tmp_path, name, prefix):
    text = SAMPLES[name].replace("SOFTWARE", f"{prefix}SOFTWARE")

    assert review(BIRCH, saved(tmp_path, text))[0] == 1


def test_reg_query_without_command_is_assumed_complete(tmp_path):
    """The output of two nodes is compared, and the assumption of completeness is stated."""
    printed = SAMPLES["reg-query-without-command.txt"]
    design = BIRCH.read_text().replace(
        "[N1, N2]}", r"[N1, N2], required_keys: [{key: Software\Acme}]}"
    )
    files = [
        saved(tmp_path, design, name="design.yaml"),
        saved(tmp_path, printed, name="N1.txt"),
        saved(tmp_path, printed.replace("0x599", "0x600"), name="N2.txt"),
    ]

    _, text, unreadable = review(*files)

    assert unreadable == []
    assert "the next failover changes settings" in text
    assert "these keys are assumed to be complete" in text
    assert "could not be read completely" not in text


@pytest.mark.parametrize("resource", ["Stock ", "Ledger"])
def test_a_design_does_not_cover_a_truncated_key(tmp_path, resource):
    """The design lists a key with this start for Ledger, but the cluster may have another."""
    paste = tmp_path / "paste.txt"
    paste.write_text(f"Resource Name\n-------- ----\n{resource}   SOFTWARE\\Birch\\Le...\n")

    assert run("review", BIRCH, paste).returncode == 3


def test_registry_output_that_matches_nothing_is_read_but_not_used():
    """It is not called unreadable."""
    output = run("review", BIRCH, DESIGNS / "reg-query-without-command.txt").stdout

    assert "1 file not used" in output
    assert "Read, but not used" in output
    assert "Could not be read" not in output
