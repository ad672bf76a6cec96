"""Generated tests find the bugs of a restore that applies a difference."""

import pytest

from clusckpt import conform
from clusckpt.oracle.verdict import RuleBroken
from clusckpt.testkit.conformance.generators.awkward_data import catalogue_writes
from clusckpt.testkit.conformance.generators.program_builder import plain_start
from clusckpt.testkit.conformance.generators.updates import update_programs
from clusckpt.testkit.exclusions import is_excluded, kinds_of
from clusckpt_spec.formats.events import RegDeleteTree, RegDeleteValue, RegSetValueEx
from tests.support.stateful import incremental_copiers as copiers
from tests.support.stateful.machine_runs import machine_summary

pytestmark = pytest.mark.usefixtures("awkward_data")

START = plain_start(2, "x64")
FAULTY = copiers.Incremental.__subclasses__()


def calls(exclusions=()):
    return [call for each in update_programs(START, ["move"], exclusions) for call in each.events]


def test_each_awkward_entry_is_changed_on_the_other_node_and_deleted():
    made = calls()
    changed = {
        (c.key, c.name): c.value for c in made if isinstance(c, RegSetValueEx) and c.node == "N2"
    }
    values = {(call.key, call.name) for call in made if isinstance(call, RegDeleteValue)}
    keys = {call.key for call in made if isinstance(call, RegDeleteTree)}

    for write in catalogue_writes(START, ()):
        assert changed[write.key, write.name] != write.value
        assert (write.key, write.name) in values or write.key in keys


@pytest.mark.parametrize("kind", ["nuls", "non-ascii-text", "punctuation-in-names", "empty-values"])
def test_no_excluded_data_is_written(kind):
    writes = [call for call in calls([kind]) if isinstance(call, RegSetValueEx)]

    assert writes
    assert not any(is_excluded([kind], write.key, write.name, write.value) for write in writes)


def test_no_key_is_emptied_if_the_numbered_names_are_excluded_too():
    made = calls(["empty-keys", lambda _key, name, _value: name.isdecimal()])

    assert made
    assert not any(isinstance(call, RegDeleteValue | RegDeleteTree) for call in made)


def test_the_first_program_has_only_data_that_no_kind_excludes():
    first = next(update_programs(START, ["move"], ()))
    writes = [call for call in first.events if isinstance(call, RegSetValueEx)]

    assert not any(kinds_of(write.key, write.name, write.value) for write in writes)


@pytest.mark.long(keep=["StalePositions"])
@pytest.mark.parametrize("copier", [copiers.Incremental, *FAULTY])
def test_conform_finds_the_bug(copier):
    expected = "violates" if copier in FAULTY else "conforms"

    assert conform(copier, budget=10, shrink=False).verdict == expected


@pytest.mark.long(keep=["PositionsAsText"])
@pytest.mark.parametrize("copier", FAULTY)
def test_the_machine_finds_the_bug(copier):
    with pytest.raises(RuleBroken):
        machine_summary(create_system=copier)


@pytest.mark.long
def test_a_failure_is_shrunk_and_its_exclusion_gets_past_it():
    report = conform(copiers.QuotedUpdate, budget=10)

    assert len(report.findings[0].trace) <= 8
    assert 'exclude "punctuation-in-names"' in str(report)
    assert conform(copiers.QuotedUpdate, budget=10, exclude=["punctuation-in-names"]).passed


@pytest.mark.long
def test_no_exclusion_is_named_for_a_bug_of_ordinary_lists():
    report = conform(copiers.FirstItemOnly, budget=10)

    assert report.verdict == "violates"
    assert 'to get past a known defect, exclude "' not in str(report)
