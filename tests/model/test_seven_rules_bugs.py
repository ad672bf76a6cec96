"""The state machine of the seven rules finds, shrinks and names each planted bug.

`python -m tests.model.test_seven_rules_bugs` prints the table of planted bugs by seed.
"""

import re

import pytest

from clusckpt.testkit.planted import GALLERY
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_model.steps import step
from clusckpt_spec.formats import events
from clusckpt_spec.readings import MSCS_PAGE, WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID
from tests.model.test_seven_rules_machine import SEVEN, SUCCEEDS, run

pytestmark = pytest.mark.thorough

FAULTS = {
    "capture on a full quorum",
    "survive a failed restore silently",
    "restore half-way over an open key",
    "give up after the first failure",
}
"""The page mentions no faults, so `properties/test_gallery.py` covers the bugs that need one."""

NAMED = {rule: rule for rule in SEVEN} | dict.fromkeys(
    [RuleID.TREE_REPLACED, RuleID.KB_RESTORE_AT_ONLINE], RuleID.RESTORE_BEFORE_ONLINE
)
"""For the rule of a planted bug, the sentence of the page that it breaks."""

BUGS = {
    bug.name: bug
    for bug in GALLERY
    if bug.rule in NAMED and bug.judged_by in (MSCS_PAGE, WINDOWS_OBSERVED)
    if bug.name not in FAULTS
}


def shrunk_failure(bug, number):
    """Return the rule that the machine names for a bug, and the number of events after set-up."""
    with pytest.raises(AssertionError, match="is violated") as failure:
        run(bug.rulebook, bug.behaviour, number)
    name, length = re.match(r"(.*) is violated after (\d+)", str(failure.value)).groups()
    return name, int(length)


@pytest.mark.parametrize("bug", BUGS.values(), ids=BUGS)
def test_a_planted_bug_is_found_shrunk_and_named(bug):
    name, length = shrunk_failure(bug, 0)

    assert name == NAMED[bug.rule]
    assert length <= 10


@pytest.mark.parametrize(
    "refused",
    [
        events.BackupClusterDatabase,
        events.ClusterResourceControl,
        events.DeleteClusterResource,
        events.MoveClusterGroup,
        events.OnlineClusterResource,
        events.RegSetValueEx,
    ],
)
def test_a_model_cannot_pass_by_refusing_calls(refused):
    def model(state, event, rules):
        return frozenset() if isinstance(event, refused) else step(state, event, rules)

    with pytest.raises(AssertionError, match=SUCCEEDS):
        run(MSCS_PAGE_RULES, model)


if __name__ == "__main__":
    for planted in BUGS.values():
        found = (shrunk_failure(planted, number) for number in range(10))
        cells = (size if name == NAMED[planted.rule] else name for name, size in found)
        print(planted.name, *cells, sep=" | ", flush=True)  # noqa: T201
