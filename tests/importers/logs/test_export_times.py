"""Times in exported event logs."""

import pytest

from clusckpt.importers.logs.collector import parse_export_time


@pytest.mark.parametrize(
    ("time", "hour"),
    [("12:54:13 AM", "00"), ("1:54:13 AM", "01"), ("12:54:13 PM", "12"), ("1:54:13 PM", "13")],
)
def test_a_twelve_hour_clock_starts_each_half_of_the_day_at_twelve(time, hour):
    assert str(parse_export_time(f"4/27/2005 {time}")) == f"2005-04-27 {hour}:54:13"
