"""The table of variables lists each one, with the guards that read it."""

import re
from collections import defaultdict

from clusckpt.files.traces.trace_file import load_trace
from clusckpt_model.logs import variables
from clusckpt_model.logs.actions import Guard
from clusckpt_model.logs.definition import Definition
from clusckpt_model.logs.group_history import GroupHistory
from tests.support.samples import TEST_DATA, matching

OWNERS = ("group", "resource", "checkpoint")
POLLS = TEST_DATA / "traces/polls/failovers-and-errors"
LOGS = sorted(path for path in matching(POLLS, "*") if not path.name.startswith("vendor-"))


def documented():
    rows = {}
    for owner, table in zip(OWNERS, variables.__doc__.split("| Variable of a ")[1:], strict=True):
        for name, guards in re.findall(r"(?m)^\| ([a-z ]+) \|.*\| ([a-z, ]+) \|$", table):
            rows[owner, name] = set(guards.split(", "))
    return rows


def read_by_guards(paths):
    readers = defaultdict(set)
    for path in paths:
        log = Definition.of(load_trace(path))
        actions = [*log.hidden, log.final, *(way for _, ways in log.moments for way in ways)]
        guards = (guard for action in actions for guard in action.guards)
        for guard in (guard for guard in guards if isinstance(guard, Guard)):
            for test in (test for option in guard.options for test in option):
                owner, name = str(test.var.table).split()[0], test.var.name
                if owner in OWNERS:
                    readers[owner, name if isinstance(name, str) else name[0]].add(guard.name)
    return readers


def test_the_table_has_each_field_of_the_history_of_a_group():
    log = Definition.of(load_trace(LOGS[0])).log
    history = GroupHistory(log, next(iter(log.groups.values())))

    listed = re.findall(r"(?m)^\| `(\w+)` \|", variables.__doc__)

    assert {*listed} == vars(history).keys() - {"_log", "_group"}


def test_the_table_has_each_variable_and_each_guard_that_reads_it():
    rows, readers = documented(), read_by_guards(LOGS)

    assert readers.keys() <= rows.keys()
    assert len(readers) >= 28
    for variable, guards in readers.items():
        assert rows[variable] == {"most guards"} or guards <= rows[variable], variable
