"""A log is ordered by its times, also if they are equal, missing or go back."""

import pytest

from tests.support.checking.timed_lines import (
    in_every_order,
    outcome,
    read,
    sample,
    started,
    stopped,
    write,
)
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "traces/clocks"
EXPECTED = {
    "at-only-order.bad": "between-polls",
    "at-only-unsorted.ok": "no-end-times",
    "busy-digest-within-skew.ok": "conforms",
    "clock-step.ok": "unexpected-line",
    "death-and-start-at-one-time.bad": "violates",
    "death-and-start-at-one-time.ok": "conforms",
    "equal-times.ok": "conforms",
    "local-time-dst.ok": "unexpected-line",
    "read-4ms-after-write.ok": "no-end-times",
    "same-second-two-clocks.ok": "conforms",
    "same-second.ok": "conforms",
    "skew-no-done.ok": "no-end-times",
    "skew-overlap.bad": "lost-write",
    "start-without-time.bad": "unexpected-line",
    "stop-without-time.bad": "unexpected-line",
    "threads-no-done.ok": "no-end-times",
    "threads-share-logger.bad": "violates",
}


@pytest.mark.long(keep=["*.bad*", "same-*", "busy-digest-within-skew.ok", "equal-times.ok"])
@pytest.mark.parametrize("name", EXPECTED)
def test_sample(name):
    assert outcome(sample(DATA, name)) == EXPECTED[name]


@pytest.mark.parametrize(("port", "expected"), [(6, "conforms"), (5, "violates")])
def test_equal_times_keep_their_order_within_a_file(port, expected, tmp_path):
    application = [
        started(1, "N1", Port=1),
        write(9, "N1", 5),
        write(9, "N1", 6),
        stopped(20, "N1"),
    ]
    reader = [read(0, "N1", Port=1), read(9, "N1", Port=5)]

    assert in_every_order(tmp_path, application, reader, [started(30, "N2", Port=port)]) == expected


@pytest.mark.parametrize(("port", "expected"), [(5, "conforms"), (1, "unexpected-line")])
def test_a_line_without_a_time_keeps_its_place_in_its_file(port, expected, tmp_path):
    untimed = {name: value for name, value in read(0, "N1", Port=5).items() if name[0] in "co"}
    first = [started(1, "N1", Port=1), write(9, "N1", 5), untimed, stopped(20, "N1")]
    first.append(started(50, "N1", Port=port))

    assert (
        in_every_order(tmp_path, first, [started(30, "N2", Port=port), stopped(40, "N2")])
        == expected
    )
