"""The planted bugs that the state machine of the seven rules must find."""

import re

import pytest

from clusckpt.testkit.planted import GALLERY
from clusckpt_spec.formats import events
from clusckpt_spec.readings import MSCS_PAGE, WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID
from clusckpt_spec.register.checkpointing_page import PAGE_RULES

FAULTS = {
    "capture on a full quorum",
    "survive a failed restore silently",
    "restore half-way over an open key",
    "give up after the first failure",
}
"""The page mentions no faults, so `properties/test_gallery.py` covers the bugs that need one."""

NAMED = {rule.id: rule.id for rule in PAGE_RULES} | dict.fromkeys(
    [RuleID.TREE_REPLACED, RuleID.KB_RESTORE_AT_ONLINE], RuleID.RESTORE_BEFORE_ONLINE
)
"""For the rule of a planted bug, the sentence of the page that it breaks."""

BUGS = {
    bug.name: bug
    for bug in GALLERY
    if bug.rule in NAMED and bug.judged_by in (MSCS_PAGE, WINDOWS_OBSERVED)
    if bug.name not in FAULTS
}


def shrunk_failure(run, bug, number):
    """Return the rule that the machine names for a bug, and the number of events after set-up."""
    with pytest.raises(AssertionError, match="is violated") as failure:
        run(bug.rulebook, bug.behaviour, number)
    name, length = re.match(r"(.*) is violated after (\d+)", str(failure.value)).groups()
    return name, int(length)


NEEDED_CALLS = [
    events.BackupClusterDatabase,
    events.ClusterResourceControl,
    events.DeleteClusterResource,
    events.MoveClusterGroup,
    events.OnlineClusterResource,
    events.RegSetValueEx,
]


def print_table(run):
    """Print the length of each shrunk failure for ten seeds, or the rule if it is the wrong one."""
    for planted in BUGS.values():
        found = (shrunk_failure(run, planted, number) for number in range(10))
        cells = (size if name == NAMED[planted.rule] else name for name, size in found)
        print(planted.name, *cells, sep=" | ", flush=True)  # noqa: T201
