"""Test the parsing of published cluster log lines from each Windows generation."""

import pytest

from clusckpt.importers.logs.cluster_log import LogLine, parse_log_line

W2000 = "388.4e8::1999/06/09-20:20:57.281"
W2008 = "00000df4.00000c04::2009/10/17-19:20:47.093"


@pytest.mark.parametrize(
    ("line", "level", "component", "text"),
    [
        (
            f"{W2000} [NM] Received advice that node 2 has failed with error 5 state 1.",
            "",
            "NM",
            "Received advice that node 2 has failed with error 5 state 1.",
        ),
        (f"{W2000} Cluster service started", "", "", "Cluster service started"),
        (f"{W2008} INFO  [CS] cluster service", "INFO", "CS", "cluster service"),
        (f"{W2008} ERR   [RHS] RhsCall::Perform", "ERR", "RHS", "RhsCall::Perform"),
        (f"{W2008} WARN SQL Server: [sqsrvres] A", "WARN", "", "SQL Server: [sqsrvres] A"),
        (W2000, "", "", ""),
    ],
)
def test_lines_of_each_windows_generation_are_parsed(
    line: str, level: str, component: str, text: str
) -> None:
    """KB286052 for Windows 2000; a blog of 2009 (pugazhnetwork) for Windows 2008 R2."""
    thread, _, stamp = line.split(" ", maxsplit=1)[0].partition("::")

    assert parse_log_line(7, line) == LogLine(7, thread, stamp, level, component, text)


@pytest.mark.parametrize(
    "line",
    [
        "",
        "082::14-21:29:26.625 Cluster Service started - Cluster Version 1.224.",
        "388.4e8::1999/06/09-20:2",
        "ERROR: something",
        " [NM] indented",
    ],
)
def test_line_without_date_or_time_is_not_an_entry(line: str) -> None:
    """Windows NT 4 lines have no date, and truncated lines have no time."""
    assert parse_log_line(1, line) is None


def test_entry_with_invalid_timestamp_is_kept() -> None:
    entry = parse_log_line(1, "388.4e8::1999/13/09-20:20:57.281 [NM] A")

    assert entry is not None
    assert entry.at is None
