"""Incidents for the tests of the keys that a printed command may name."""

import re

from tests.support.samples import TEST_DATA

BIRCH, EXPORTS = (
    TEST_DATA / "designs/spellings-and-mistakes/birch.yaml",
    TEST_DATA / "cluster-output/exports/sql-key-management",
)
LEDGER, SERVICE = r"SOFTWARE\Birch\Ledger", r"SYSTEM\CurrentControlSet\Services\Acme"
READ_ONLY = re.compile("Get-(?!.*Where-Object)|Test-Path |reg export |gpresult |clusckpt |#")
BOUND = "--online yes --on-owner yes --then failover --alternates yes"
UNLISTED = "--online yes --on-owner yes --then failover --on-list no"
STOPPED = "--online no --then start --starts no"


def changes(answer):
    """Return the commands that are not known to be read-only."""
    commands = (command for step in answer["now"] for command in step["commands"])
    return [
        command for command in commands if "| Remove-" in command or not READ_ONLY.match(command)
    ]
