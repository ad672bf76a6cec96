"""Each planted bug fails on its stored program, and the generators make a program that shows it.

A full search for each bug takes minutes, so the gate searches only for some.
"""

import pytest

from clusckpt.stateful import RuleBroken
from clusckpt.testkit.conformance import execute
from clusckpt.testkit.conformance.execution.tolerances import tolerant_rulebook
from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.stateful import diff_replicator, journal_replicator, shipping_replicator
from tests.support.stateful.failing_programs import (
    conform_verdict,
    faulty,
    replay_on_machine,
    stored_programs,
)
from tests.support.stateful.generated_programs import revealing_programs

pytestmark = pytest.mark.filterwarnings("ignore::clusckpt.stateful.CoverageWarning")

BUGS = {
    "journal_replicator": journal_replicator.BUGS,
    "shipping_replicator": shipping_replicator.BUGS,
    "diff_replicator": diff_replicator.SEARCHED_BUGS,
    "blocking_replicator": ["denied_subkey_not_read"],
}
PASSES = {"conforms", "allowed only under readings"}
"""The second is for a crash that comes before the capture of a change."""

for_each_bug = pytest.mark.parametrize(
    ("replicator", "bug"), [(name, bug) for name, bugs in BUGS.items() for bug in bugs]
)


@pytest.mark.parametrize("replicator", BUGS)
def test_each_bug_has_a_stored_program(replicator):
    assert stored_programs(replicator).keys() == {*BUGS[replicator]}


@for_each_bug
def test_conform_fails_the_stored_program_only_with_the_bug(replicator, bug):
    program = stored_programs(replicator)[bug]

    assert conform_verdict(faulty(replicator, bug), program) == "violates"
    assert conform_verdict(faulty(replicator, None), program) in PASSES


@for_each_bug
def test_the_machine_fails_the_stored_program_only_with_the_bug(replicator, bug):
    program = stored_programs(replicator)[bug]

    replay_on_machine(faulty(replicator, None), program)
    with pytest.raises(RuleBroken):
        replay_on_machine(faulty(replicator, bug), program)


def is_rejected(factory, program):
    """No open choice is tried, which would take long. The tests above try them."""
    system = ObjectSystem(factory)
    try:
        rules = [tolerant_rulebook(WINDOWS_OBSERVED)]
        return execute(system, system.initialize(), program, rules).violation is not None
    finally:
        system.close()


@pytest.mark.long(keep=["shipping_replicator-like_below_key", "diff_replicator-shared_debounce"])
@for_each_bug
def test_the_generators_make_a_program_that_shows_the_bug(replicator, bug):
    programs = revealing_programs(replicator, bug)

    assert any(is_rejected(faulty(replicator, bug), program) for program in programs)
