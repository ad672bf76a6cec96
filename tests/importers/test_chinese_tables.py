"""Whole tables with the Chinese default name of a disk have no unreadable row."""

from unicodedata import east_asian_width
from unittest.mock import patch

import pytest

import clusckpt
from clusckpt.design.review.inputs.row_index import RowIndex

PADDINGS = {
    "characters": len,
    "width": lambda text: sum(1 + (east_asian_width(letter) in "WF") for letter in text),
}
EACH_PADDING = pytest.mark.parametrize("padding", PADDINGS)


def table(command, heading, rows, length):
    widths = [max(map(length, column)) for column in zip(heading, *rows, strict=True)]
    lines = (
        " ".join(
            cell + " " * (width - length(cell)) for cell, width in zip(row, widths, strict=True)
        )
        for row in (heading, ["-" * len(title) for title in heading], *rows)
    )
    return "\n".join([f"PS C:\\> {command}", "", *map(str.rstrip, lines), "", ""])


def console(roles, padding, disk="群集磁盘", key="App{}"):
    """Return the tables of roles that each have a disk, which depends on nothing, and a service."""
    numbers = range(1, roles + 1)
    resources = [(f"{disk} {n}", f"Role{n}", "Physical Disk", "") for n in numbers]
    resources += [(f"App{n}", f"Role{n}", "Generic Service", f"([{disk} {n}])") for n in numbers]
    tables = {
        ("Get-ClusterNode", "Name State Type"): [("N1", "Up", "Node"), ("N2", "Up", "Node")],
        ("Get-ClusterGroup", "Name OwnerNode State"): [
            (f"Role{n}", "N1", "Online") for n in numbers
        ],
        ("Get-ClusterResource", "Name State OwnerGroup ResourceType"): [
            (name, "Online", group, kind) for name, group, kind, _ in resources
        ],
        ("Get-ClusterResource | Get-ClusterOwnerNode", "ClusterObject OwnerNodes"): [
            (name, "{N1, N2}") for name, *_ in resources
        ],
        ("Get-ClusterResource | Get-ClusterResourceDependency", "Resource DependencyExpression"): [
            (name, needs) for name, *_, needs in resources
        ],
        ("Get-ClusterCheckpoint", "Resource Name"): [
            (f"App{n}", f"Software\\Acme\\{key.format(n)}") for n in numbers
        ],
    }
    printed = (
        table(command, heading.split(), rows, PADDINGS[padding])
        for (command, heading), rows in tables.items()
    )
    return "".join(printed) + "PS C:\\> \n"


def review(tmp_path, text):
    (path := tmp_path / "cluster.txt").write_text(text, encoding="utf-8")
    return clusckpt.review(path)


@EACH_PADDING
@pytest.mark.parametrize(
    "disk", ["群集磁盘", "叢集磁碟", "盘", "群集 磁盘", "生产环境数据库群集磁盘"]
)
@pytest.mark.parametrize("roles", [1, 3, 12])
def test_no_row_is_unreadable(roles, disk, padding, tmp_path):
    document = review(tmp_path, console(roles, padding, disk))

    assert (document.status, document.unreadable) == (0, ())


@EACH_PADDING
def test_a_shared_key_is_found(padding, tmp_path):
    document = review(tmp_path, console(2, padding, key="Shared"))

    assert [finding.resources for finding in document.findings] == [("App1", "App2")]
    assert document.unreadable == ()


@EACH_PADDING
def test_only_a_damaged_row_is_compared_with_the_others(padding, tmp_path):
    """Those comparisons took quadratic time when every row counted as damaged."""
    whole = console(100, padding)
    damaged = whole.replace("\nApp7 ", "\nApp7 群集 x", 1)

    with patch.object(RowIndex, "fitting", autospec=True, side_effect=RowIndex.fitting) as compared:
        assert review(tmp_path, whole).unreadable == ()
        assert compared.call_count == 0

        assert len(review(tmp_path, damaged).unreadable) == 1
        assert 0 < compared.call_count < 10
