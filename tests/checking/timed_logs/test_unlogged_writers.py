"""Data that no line wrote, and writes on a node where the application does not run."""

import pytest

import clusckpt
from tests.support.checking.timed_lines import (
    HEADER,
    KEY,
    in_every_order,
    outcome,
    sample,
    started,
    stopped,
    write,
)
from tests.support.commands import unwrapped
from tests.support.samples import TEST_DATA
from tests.support.simulation.saved_forms import write_files

pytestmark = pytest.mark.usefixtures("no_slices")

DATA = TEST_DATA / "traces/unlogged-writers"
EXPECTED = {
    "edit-passive-node.ok": "unexpected-line",
    "two-nodes-after-stopped.bad": "unusual-run",
    "unlogged-writer.ok": "unexpected-line",
}


@pytest.mark.parametrize("name", EXPECTED)
def test_sample(name):
    assert outcome(sample(DATA, name)) == EXPECTED[name]


@pytest.mark.long(keep=["values2-violates"])
@pytest.mark.parametrize(
    ("values", "expected"),
    [
        ({"Port": 5, "Added": 1}, "unexpected-line"),
        ({"Port": 7}, "unexpected-line"),
        ({"Port": 1, "Added": 1}, "violates"),
        ({"Added": 1}, "violates"),
    ],
)
def test_a_value_that_no_line_wrote_is_doubted_unless_one_is_lost(values, expected, tmp_path):
    run = [started(1, "N1", Port=1), write(2, "N1", 5), stopped(3, "N1")]
    lines = [*run, started(9, "N2", **values)]

    assert in_every_order(tmp_path, lines) == expected
    assert in_every_order(tmp_path, lines, strict=True) == "violates"


def test_the_report_names_the_unlogged_edit_as_a_cause(tmp_path):
    run = [started(1, "N1", Port=1), write(2, "N1", 5), stopped(3, "N1"), started(9, "N2", Port=1)]
    lost = unwrapped(str(clusckpt.check(write_files(HEADER, [run], tmp_path / "lost"))))
    added = unwrapped(str(clusckpt.check(sample(DATA, "unlogged-writer.ok"))))

    assert "an unlogged write of an old value" in lost
    assert "someone wrote it without a line, or the cluster has damaged" in added


@pytest.mark.long(keep=["others0-values0-True"])
@pytest.mark.parametrize(
    ("others", "values", "is_named"),
    [
        ({}, {"Port": 80}, True),
        ({"N2": {}}, {"Port": 80}, False),
        ({}, {"Port": 80, "Other": 5}, True),
        ({}, {"Port": 80, "Other": "text"}, False),
    ],
)
def test_a_node_that_the_header_omits_may_have_kept_its_own_data(
    others, values, is_named, tmp_path
):
    header = HEADER | {"registry": {"N1": {KEY: {"Port": 1}}} | others}
    writes = write(2, "N1", "text"), write(3, "N1", 5)
    run = [started(1, "N1", Port=1), *writes, stopped(5, "N1")]
    files = write_files(header, [[*run, started(10, "N2", **values)]], tmp_path / "log")
    report = unwrapped(str(clusckpt.check(files)))

    assert ("causes the restore was skipped, and N2 kept its own data" in report) == is_named
    assert ("either the restore was skipped" in report) == is_named
