"""A table with East Asian names is reviewed as one with English names, in either padding."""

import re
from collections import Counter
from random import Random

import pytest

import clusckpt
from clusckpt.files.errors import UnusableInput
from tests.support.importers.printed_clusters import Console, collisions, draw_cluster
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "cluster-output/damaged-tables"
WIDE = {
    "Fax": "会計",
    "Mail": "メール",
    "Web": "웹 서버",
    "Litware": "文書",
    "Document": "ｶﾀｶﾅ\u3000名",
    "Disk of": "クラスター ディスク",
    "(service)": "\uff33\uff56\uff43",
}
LETTERS = [*dict.fromkeys(letter for letter in "".join(WIDE.values()) if not letter.isascii())]
NARROW = {letter: chr(0x410 + number) for number, letter in enumerate(LETTERS)}
"""Cyrillic letters take one cell each, so a table of them is padded by characters."""


def translated(text, words):
    return re.sub("|".join(map(re.escape, words)), lambda found: words[found[0]], text)


def renamed(cluster, *vocabularies):
    def name(text):
        for words in vocabularies:
            text = translated(text, words)
        return text

    resources = {name(n): r | {"group": name(r["group"])} for n, r in cluster["resources"].items()}
    return cluster | {"resources": resources}


def printed(cluster, random, padding, **options):
    if padding == "width":
        console = Console(renamed(cluster, WIDE), random, **options)
        console.is_old = False  # The imitation of version 5.1 counts characters.
        return "".join(console.inventory()) + "PS C:\\> "
    text = "".join(Console(renamed(cluster, WIDE, NARROW), random, **options).inventory())
    return translated(text, {narrow: wide for wide, narrow in NARROW.items()}) + "PS C:\\> "


def review(tmp_path, text, **options):
    path = tmp_path / "cluster.txt"
    path.write_text(text, encoding="utf-8")
    return clusckpt.review(path, **options)


def summary(document, words=None):
    def names(resources):
        return frozenset(translated(name, words) if words else name for name in resources)

    findings = {(finding.severity, names(finding.resources)) for finding in document.findings}
    return document.status, findings, names(document.free), len(document.unreadable)


def with_damaged_row(text, random):
    """Shift the cells of one row, as an editor does that joins spaces or indents a line."""
    lines = text.split("\n")
    rows = [
        n
        for n, line in enumerate(lines)
        if line.strip() and not re.match(r"PS |-|Name|Resource|ClusterObject", line)
    ]
    number = random.choice(rows)
    lines[number] = random.choice((re.sub("  +", " ", lines[number]), f" {lines[number]}"))
    return "\n".join(lines)


@pytest.mark.long(keep=["6-characters"])
@pytest.mark.parametrize("padding", ["width", "characters"])
@pytest.mark.parametrize("count", [6, 100])
def test_wide_names_change_no_result_and_a_damaged_row_gives_no_other(tmp_path, padding, count):
    reached = Counter()
    for seed in range(count):
        random = Random(seed)  # noqa: S311 - repeatable
        cluster = draw_cluster(random)
        english = "".join(Console(cluster, random, is_advised=True).inventory()) + "PS C:\\> "
        text = printed(cluster, random, padding, is_advised=True)
        if seed % 2:  # An instance without its checkpoints has a warning.
            english, text = (t.replace("Generic Service", "SQL Server", 1) for t in (english, text))

        assert summary(review(tmp_path, text)) == summary(review(tmp_path, english), WIDE), seed
        for fail_on in ("two-failures", "advice"):
            status = review(tmp_path, text, fail_on=fail_on).status
            damaged = review(tmp_path, with_damaged_row(text, random), fail_on=fail_on).status
            assert damaged in {status, 3}, seed
            reached[status, damaged] += 1

    assert {(0, 0), (1, 1)} <= reached.keys()


@pytest.mark.long(keep=["5-*"])
@pytest.mark.parametrize("padding", ["width", "characters"])
@pytest.mark.parametrize("count", [5, 100])
def test_cut_and_wrapped_wide_cells_hide_no_collision_and_invent_no_name(tmp_path, padding, count):
    for seed in range(count):
        random = Random(seed)  # noqa: S311 - repeatable
        cluster = draw_cluster(random)
        try:
            document = review(tmp_path, printed(cluster, random, padding))
        except UnusableInput:
            continue

        real = {*renamed(cluster, WIDE)["resources"]}
        assert document.status != 0 or not collisions(cluster), seed
        assert document.status != 1 or collisions(cluster), seed
        assert {*document.free} <= real, seed


def test_on_a_tie_only_the_rows_whose_cells_agree_are_read(tmp_path):
    lines = (
        "Name   State  OwnerGroup ResourceType",
        "----   -----  ---------- ------------",
        "会計     Online G1         Physical Disk",
        "文書   Online G1         Physical Disk",
        "Fax    Online G1         ディスク",
    )

    document = review(tmp_path, "\n".join(lines) + "\n\n")

    assert [part.line for part in document.unreadable] == [3, 4]


@pytest.mark.parametrize(
    ("files", "fail_on", "status"),
    [
        ("ja-names.txt", "two-failures", 1),
        ("ja-no-checkpoint.txt", "advice", 1),
        ("ja-disks-apart.txt", "two-failures", 0),
        ("shifted-row.txt", "advice", 3),
        ("shifted-row.txt", "two-failures", 3),
        ("wrapped-or.txt", "two-failures", 3),
        ("role.yaml setdep.cmd", "two-failures", 0),
    ],
)
def test_everyday_files(files, fail_on, status):
    assert (
        clusckpt.review(*(DATA / name for name in files.split()), fail_on=fail_on).status == status
    )


def test_the_widths_of_powershell_7():
    assert not clusckpt.review(DATA / "powershell-7-widths.txt").unreadable


@pytest.mark.parametrize(
    ("shown", "status"), [("SQL Se...", 3), ("Physica...", 0), ("Generic ...", 0)]
)
@pytest.mark.parametrize("fail_on", ["advice", "two-failures"])
def test_a_cut_type_matters_only_if_it_may_hide_a_warning(tmp_path, shown, status, fail_on):
    """An instance of SQL Server without checkpoints is a loss, which fails at both levels."""
    text = (DATA / "shifted-row.txt").read_text()
    row = f"SQL Server (FIN)        Online Accounts      {shown}"
    text = text.replace("SQL Server (FIN) Online Accounts      SQL Server", row)

    assert review(tmp_path, text, fail_on=fail_on).status == status


@pytest.mark.parametrize(
    ("damaged", "operator", "status"),
    [("\nor ", "or", 1), ("\nor ", "and", 3), ("\nand ", "and", 0)],
)
def test_a_damaged_expression_does_not_matter_beside_a_whole_one_that_agrees(
    tmp_path, damaged, operator, status
):
    text = (DATA / "wrapped-or.txt").read_text()
    whole = text[text.index("PS C:\\> Get-ClusterResource | Get-ClusterResourceDep") :]
    both = text.replace("\nor ", damaged) + whole.replace("\nor ", f" {operator} ")

    assert review(tmp_path, both).status == status
