"""The report on a long log names the first losses, and counts the others."""

import pytest

import clusckpt
from tests.support.oracle.histories.tiny_logs import tiny_log


@pytest.mark.parametrize(("deaths", "rest"), [(12, "lost 2 more"), (35, "lost 25 more")])
def test_the_count_of_further_losses(deaths, rest):
    lines = ["1 Started A N1 1"]
    for number in range(1, deaths + 1):
        lines.append(f"{10 * number} set N1 {number + 100}")
        lines.append(f"{10 * number + 5} Started A N1 1")

    report = clusckpt.check(tiny_log(*lines), strict=True, other_readings=False)

    assert report.traces[0].verdict == "undecided"  # No write has survived.
    assert str(report).count("lost 1 write") == 10
    assert rest in str(report)
