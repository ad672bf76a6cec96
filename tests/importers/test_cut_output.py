"""Output that PowerShell has cut is never a pass, and true output never removes a finding."""

from collections import Counter

import pytest

from tests.support.importers.printed_clusters import (
    PROVIDER,
    design,
    false_claim,
    lost_finding,
    passed_collision,
    reviewed,
    useless_advice,
)
from tests.support.importers.printed_tables import table
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "cluster-output/cut-after-a-change"
DESIGN, CUT, COMMAND = (
    (DATA / name).read_text()
    for name in ("two-services.yaml", "cut-after-add.txt", "add-without-output.txt")
)
HEADER, KEY = ("Resource", "Name", "Type", "Key"), r"Software\Litware\Document Service"
APART = design(
    {
        "nodes": ["LON-NODE-1", "LON-NODE-2"],
        "resources": {
            name: {"group": f"Role of {name}", "owners": [node], "checkpoints": [KEY]}
            for name, node in (("Fax Service", "LON-NODE-1"), ("Mail Service", "LON-NODE-2"))
        },
    }
)
OWNERS = "Get-ClusterResource | Get-ClusterOwnerNode"


def shown(command, header, rows, width, **style):
    return f"PS C:\\> {command}\n{table(header, rows, width, **style)}PS C:\\> "


def status(*files):
    return reviewed(files)[0]


def test_the_cut_output_of_a_command_does_not_replace_it():
    assert status(DESIGN, COMMAND) == status(DESIGN, CUT) == 1


def test_the_cut_output_of_a_harmless_command_passes():
    assert status(DESIGN, CUT.replace("Seal", "Mine")) == 0


def test_a_cut_row_that_does_not_fit_its_command_is_reported():
    assert status(DESIGN, CUT.replace("Key Seal", "Key Mine")) == 3


def test_a_cut_row_without_a_command_is_reported():
    assert status(DESIGN, CUT.partition("\n")[2]) == 3


@pytest.mark.parametrize(("name", "expected"), [("Mine", 0), ("Mind", 3)])
def test_only_a_full_listing_that_has_the_container_covers_its_row(name, expected):
    rows = [("Fax", PROVIDER, "1", "Seal"), ("Mail", PROVIDER, "1", "Mine")]
    cut = shown("Get-ClusterCheckpoint", HEADER, [(*rows[1][:3], name)], 79, is_even=True)

    assert status(cut, shown("Get-ClusterCheckpoint", HEADER, rows, 4096)) == expected


@pytest.mark.parametrize("width", [79, 119])
def test_a_column_that_is_too_narrow_for_an_ellipsis_may_be_cut(width):
    provider = "P" * (width - len("Resource  Type Key"))
    rows = [("Mail", provider, "1", "Sealant")]
    output = shown("Get-ClusterCheckpoint -ResourceName Mail", HEADER, rows, width)

    assert " Sea\n" in output
    assert status(DESIGN.replace(f"{PROVIDER}\\Seal", f"{provider}\\Sealant"), output) == 3


@pytest.mark.parametrize(
    "row",
    [
        ("Mail and Fax Service (B)", r"Software\Litware\Instances\B", "", ""),
        ("Mail and Fax Service (B)", "Litware Signing Provider", "1", "Seal"),
        ("Mail and Fax Service (B)", "Litware Signing Provider", "1", "Litware-Signing-Key-One"),
    ],
)
def test_a_row_of_which_every_cell_is_wrapped_is_not_two_rows(row):
    output = shown("Get-ClusterCheckpoint", HEADER, [row], 79, is_even=True, options=["Wrap"])

    assert status(DESIGN, output) == 3


@pytest.mark.parametrize(
    ("command", "header", "row"),
    [
        (OWNERS, ("ClusterObject", "OwnerNodes"), ("Mail Service", "{LON-NODE-2, LON-NODE-1}")),
        (OWNERS, ("ClusterObject", "OwnerNodes"), ("Mail Service with a long name", "{N}")),
        ("Get-ClusterResource", ("Name", "OwnerGroup"), ("Mail Service", "Role of Fax Service")),
        ("Get-ClusterGroup", ("Name", "OwnerNode", "State"), ("G", "LON-NODE-1.corp", "Online")),
    ],
)
def test_a_cut_placement_matters_beside_a_design_that_keeps_keys_apart(command, header, row):
    output = shown(command, header, [row], 35, is_even=True)

    assert (status(APART), status(APART, output)) == (0, 3)


def test_cut_owners_do_not_matter_if_no_keys_overlap():
    output = shown(OWNERS, ("ClusterObject", "OwnerNodes"), [("Mail", "{N1, N2, N3, N4...}")], 79)

    assert (
        status(
            DESIGN.replace("Mail\n    possible_owners: [N1, ", "Mail\n    possible_owners: ["),
            output,
        )
        == 0
    )


def test_cut_owners_do_not_matter_once_they_are_printed_in_full():
    rows = [("Fax Service", "{LON-NODE-1}"), ("Mail Service", "{LON-NODE-2}")]
    members = [(name, f"Role of {name}") for name, _ in rows]
    cut, full = (shown(OWNERS, ("ClusterObject", "OwnerNodes"), rows, n) for n in (24, 4096))

    assert status(APART, cut) == 3
    assert (
        status(APART, cut, full, shown("Get-ClusterResource", ("Name", "OwnerGroup"), members, 79))
        == 0
    )


@pytest.mark.parametrize("name", ["Mail", "Mail and Fax Service of Litware"])
def test_a_blank_type_below_another_container_is_a_row_of_its_own(name):
    """Microsoft's own example has a container without a Type."""
    rows = [(name, PROVIDER, "1", "Seal"), ("Fax", PROVIDER, "", "b5a571f2")]

    assert status(shown("Get-ClusterCheckpoint", HEADER, rows, 4096)) == 0


def test_a_key_in_another_hive_branch_is_a_row_of_its_own():
    rows = [("Fax", KEY), ("Mail", r"Cluster\Mail")]

    assert status(shown("Get-ClusterCheckpoint", HEADER[:2], rows, 4096)) == 0


@pytest.mark.parametrize(("listed", "expected"), [("B", 3), ("BC", 0)])
def test_two_cut_rows_need_two_checkpoints_in_the_full_listing(listed, expected):
    def listing(ends, width):
        rows = [("Fax", rf"{KEY}\A"), *(("Mail", rf"{KEY}\{end}") for end in ends)]
        return shown("Get-ClusterCheckpoint", HEADER[:2], rows, width)

    assert status(listing(listed, 4096), listing(listed, 4096), listing("BC", 30)) == expected


@pytest.mark.parametrize("width", range(49, 58))
def test_an_addition_counts_if_its_output_has_lost_columns(width):
    output = table(HEADER, [("Mail", PROVIDER, "1", "Seal")], width)

    assert status(DESIGN, COMMAND + output) == 1


def test_a_cut_resource_type_does_not_matter():
    row = "Mail Service", "Role of Mail Service", "Distributed Transaction Coordinator"
    output = shown("Get-ClusterResource", ("Name", "OwnerGroup", "ResourceType"), [row], 50)

    assert "..." in output
    assert status(APART, output) == 0


@pytest.mark.parametrize("width", range(20, 25))
def test_a_table_whose_last_columns_do_not_fit_is_reported(width):
    rows = [("Mail and Fax Service", KEY), ("Mail", PROVIDER)]
    output = shown("Get-ClusterCheckpoint", HEADER[:2], rows, width).removesuffix("PS C:\\> ")
    nodes = shown("Get-ClusterNode", ("Name", "State"), [("N1", "Up"), ("N2", "Up")], 79)

    assert (status(DESIGN, nodes), status(DESIGN, output + nodes)) == (0, 3)
    assert status(DESIGN, COMMAND + output) == 1


def test_a_file_that_is_cut_beyond_use_does_not_hide_a_finding():
    output = shown(OWNERS, ("ClusterObject", "OwnerNodes"), [("A long resource name", "{N1}")], 30)
    output = output.replace("A long resource name", "A long resource n...")

    assert (status(output), status(DESIGN, COMMAND, output)) == (2, 1)


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        (f"Mail Service {PROVIDER}    1 Seal", 3),
        ("Mail Service Microsoft Strong C... 1    Litware-Do...", 3),
        (f"Mail Service {KEY}", 3),
        (f"Our key is {KEY}", 0),
        ("Mail Service {LON-NODE-1, LON-NODE-2}", 3),
        ("Mail Service Online Role of Fax Service Generic Service", 3),
        ("Mail Service is Online again, as you can see below.", 0),
        (f"We use the {PROVIDER}", 0),
    ],
)
def test_a_row_without_header_and_command_is_not_prose(line, expected):
    nodes = [("LON-NODE-1", "Up"), ("LON-NODE-2", "Up")]
    output = shown("Get-ClusterNode", ("Name", "State"), nodes, 79)

    assert status(APART, f"{line}\n\n{output}") == expected


@pytest.mark.parametrize(("stage", "expected"), [("", 3), (" | Format-Table Name, State", 0)])
def test_a_column_that_does_not_fit_is_lost(stage, expected):
    rows = [("Fax Service", "Online"), ("Mail Service", "Online")]

    assert (
        status(APART, shown(f"Get-ClusterResource{stage}", ("Name", "State"), rows, 79)) == expected
    )


SEEDS = [
    range(60),
    *(range(n, n + 60) for n in (60, 120)),
]


@pytest.mark.long(keep=["range(0, 15)"])
@pytest.mark.parametrize("seeds", [range(15), SEEDS[0], *SEEDS[1:]], ids=str)
def test_a_collision_never_gives_status_0(seeds):
    reached = Counter()

    assert [seed for seed in seeds if passed_collision(seed, reached)] == []
    fewest = min(reached[kind, n] for kind in ("alone", "beside a design") for n in (1, 3))
    assert fewest > len(seeds) // 20


@pytest.mark.long(keep=["range(0, 20)"])
@pytest.mark.parametrize("seeds", [range(20), range(120)], ids=str)
def test_true_output_never_removes_a_finding(seeds):
    reached = Counter()

    assert [seed for seed in seeds if lost_finding(seed, reached)] == []
    assert reached["with a finding", 1] > len(seeds) / 2


@pytest.mark.long
@pytest.mark.parametrize("seeds", SEEDS[:2], ids=str)
def test_true_output_gives_no_false_finding_and_no_invented_name(seeds):
    reached = Counter()

    assert [seed for seed in seeds if false_claim(seed, reached)] == []
    assert all(reached[status] > 3 for status in (0, 1, 3))


@pytest.mark.long
@pytest.mark.parametrize("seeds", SEEDS[:2], ids=str)
def test_the_advised_output_makes_up_for_damaged_output(seeds):
    reached = Counter()

    assert [seed for seed in seeds if useless_advice(seed, reached)] == []
    assert reached["helps"] > 8


@pytest.mark.parametrize("first", [0, 200])
@pytest.mark.parametrize(
    ("check", "target", "mutant"),
    [
        (
            passed_collision,
            "design.review.inputs.damaged_rows.ClusterOutput.open_parts",
            lambda *_: (),
        ),
        (
            useless_advice,
            "design.review.inputs.damaged_rows.ClusterOutput.has_in_full",
            lambda *_: False,
        ),
        (false_claim, "importers.powershell.table_rows.cell_value", lambda cell: cell),
    ],
)
def test_the_generated_cases_notice_a_planted_fault(monkeypatch, first, check, target, mutant):
    monkeypatch.setattr(f"clusckpt.{target}", mutant)

    assert any(check(seed, Counter()) for seed in range(first, first + 60))
