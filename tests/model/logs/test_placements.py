"""Which resource a name means, after it was deleted and created again."""

import pytest
from msgspec.structs import replace

from clusckpt_model.logs.actions import Action
from clusckpt_model.logs.cluster import DELETED, Log, Poll, down
from clusckpt_model.logs.data import Accesses
from clusckpt_model.logs.moments import moments_of
from clusckpt_model.logs.placements import with_distinct_parts
from clusckpt_model.logs.unexplained import Unexplained
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log

RECREATED = "2 delete A", "3 create A H"


def log_of(trace):
    moments = moments_of(trace.header, with_distinct_parts(trace.lines))
    return Log(trace.header, moments, WINDOWS_OBSERVED_RULES, None)


def groups_of(log):
    """Return the group of each line in file order, with a dash for none."""
    lines = sorted((moment.line for moment in log.moments), key=lambda line: line.number)
    return "".join(getattr(log.group_of(line.event), "name", "-") for line in lines)


@pytest.mark.parametrize(
    ("lines", "groups"),
    [
        ("1 online A, 2 poll H N2", "G-"),
        ("1 online A, 2 delete A, 3 create A H, 4 online A", "GGHH"),
        ("1 backup, 2 delete A, 3 create A H, 4 restore N1, 5 online A", "-GH-G"),
        ("1 backup, 2 delete A, 3 create A H, 4 restore N1 5, 5 online A", "-GH-H"),
        ("2 delete A, 3 create A H, 4 restore N1, 5 online A", "GH-H"),
        ("1 create A H 5010, 2 create A H unknown, 3 online A", "GGG"),
        ("1 create C H 5, 2 online C 5007, 3 create C G, 4 online C", "HHGG"),
        ("1 delete A, 2 create A G, 3 online A", "GGG"),
        ("1-9 create A H, 2 Started A N1, 3 Stopped A N1, 4 delete A, 5 Started A N2", "HGGGH"),
    ],
)
def test_a_line_is_about_the_resource_that_has_the_name_at_its_time(lines, groups):
    assert groups_of(log_of(tiny_log(*lines.split(", ")))) == groups


def test_lines_may_share_one_event_object():
    trace = tiny_log("1 online A", *RECREATED, "4 online A")
    *lines, last = trace.lines

    log = log_of(replace(trace, lines=(*lines, replace(last, event=lines[0].event))))

    assert groups_of(log) == "GGHH"


@pytest.mark.parametrize(("at", "done", "groups"), [(1, 1, ["G"]), (4, 4, ["H"]), (1, 4, [])])
def test_an_observation_during_the_creation_binds_neither_resource(at, done, groups):
    seen = {"states": {"A": "Offline"}, "stored": {"A": {KEY: {KEY: {"X": 1}}}}}
    poll = {"call": "Observe", "at": at, "done": done, "observed": seen}
    log = log_of(tiny_log(*RECREATED, "3.5 add A", poll))
    (moment,) = (moment for moment in log.moments if moment.line.observed)
    seen = moment.line.observed

    assert [name for name, group in log.groups.items() if Poll.of(seen, group).states] == groups
    assert bool(Accesses(log, Unexplained(log)).read(moment, seen).guards) is bool(groups)


def test_a_resource_restricts_its_group_only_until_it_is_deleted():
    resources = [{"name": "A", "group": "G", "possible_owners": ["N1"]}]
    log = log_of(tiny_log("1 delete A", cluster={"resources": resources}))
    is_homeless = Action().needs("test", *log.groups["G"].has_no_host_among(log.nodes))
    crashed = Action().sets(down("N1")).after(log.initial_state())
    deleted = Action().sets(log.resources["A"].state, DELETED).after(crashed)

    assert is_homeless.is_enabled(crashed)
    assert not is_homeless.is_enabled(deleted)
