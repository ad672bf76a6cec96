"""A resource that is deleted and created again is a new one, whatever its name."""

import pytest

from clusckpt.checking.options import CheckOptions
from clusckpt.oracle.decision.whole_trace import BudgetedLines, decide
from tests.support.oracle.histories.recreations import VIEWS, generated
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log

ROOT = {"registry_checkpoints": [{"key": KEY}]}


def verdict(log, *, strict=True):
    policy = CheckOptions(strict=strict, other_readings=False).policy(log.header)
    return decide(log.header, BudgetedLines(log.lines), policy).judgement.deciding_report.kind.value


@pytest.mark.long(keep=["*-13"])
@pytest.mark.parametrize("seed", [13, 17])
@pytest.mark.parametrize("view", VIEWS)
def test_a_start_needs_the_copy_in_whichever_group_the_resource_is(seed, view):
    assert verdict(generated(seed, view, restores=True)) == "conforms"
    assert verdict(generated(seed, view, restores=False)) == "violates"


RECREATED = "3 delete A, 4 create A G, 5 add A, 5.1 Started A N1 1, 5.2 Stopped A N1"
ONLY_N1 = [{"name": "A", "group": "G", "possible_owners": ["N1"], **ROOT}]
ON_DISK = [
    {"name": "A", "group": "G", "dependencies": ["Disk"], **ROOT},
    {"name": "Disk", "group": "G"},
]


@pytest.mark.parametrize(
    ("resources", "lines", "wanted"),
    [
        (ONLY_N1, f"{RECREATED}, 6 Started A N2 1", "conforms"),
        (ONLY_N1, f"{RECREATED}, 6 Started A N2 2", "violates"),
        (ONLY_N1, f"1 Started A N2 1, 2 Stopped A N2, {RECREATED}", "violates"),
        (ONLY_N1, f"1 backup, {RECREATED}, 6 restore N2, 7 Started A N2 1", "violates"),
        (
            ON_DISK,
            f"{RECREATED}, 6 Started A N1 1, 7 poll Disk Offline, 8 poll A Online",
            "conforms",
        ),
        (ON_DISK, f"{RECREATED}, 6 delete Disk, 7 Started A N2 1", "conforms"),
        (ON_DISK, f"{RECREATED}, 6 delete Disk, 7 Started A N2 2", "violates"),
    ],
)
def test_the_possible_owners_and_dependencies_go_with_the_old_resource(resources, lines, wanted):
    assert verdict(tiny_log(*lines.split(", "), cluster={"resources": resources})) == wanted


@pytest.mark.parametrize(
    "lines",
    [
        "3 delete A, 4-8 create A H, 5 add A",
        "3-6 delete A, 4-5 create A H, 7 add A",
        "3 delete A, 3-6 poll A Offline, 4 create A H, 7 add A",
        "2.5 create A H 5010, 3 delete A, 4 create A H, 7 add A",
        "3 delete A, 4 create A H unknown, 7 add A",
    ],
)
@pytest.mark.parametrize("header", [{}, {"skew": 3}], ids=["one clock", "skew"])
def test_other_lines_may_overlap_the_creation(lines, header):
    before = "1 Started A N1 1", "2 Stopped A N1", *lines.split(", ")
    before += "20 Started A N2 2", "30 set N2 5", "40 Stopped A N2"

    assert verdict(tiny_log(*before, "50 Started A N1 5", **header)) == "conforms"
    assert verdict(tiny_log(*before, "50 Started A N1 1", **header)) == "violates"


def test_a_slow_deletion_does_not_leave_wrong_data_undecided():
    lines = f"1 backup, {RECREATED}, 6-8 poll A Online, 7 Started A N2 2"

    assert verdict(tiny_log(*lines.split(", ")), strict=False) == "violates"
