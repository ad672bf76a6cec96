"""A report lists every explanation of a tree, and blames no restore that was seen to be right."""

import pytest

import clusckpt
from clusckpt.reporting.causes import CauseText
from clusckpt_spec.register import RuleID, rule
from tests.support.checking.ordinary_traces import KEY, OFFLINE, online, trace_file
from tests.support.commands import run, unwrapped
from tests.support.messages import assert_facts

RESTORE = RuleID.RESTORE_BEFORE_ONLINE
SUBKEY = f"{KEY}\\Sub"
STOP = OFFLINE | {"returned": 0}
FAIL = {"call": "FailClusterResource", "resource": "R", "returned": 0}
READ = {"call": "Observe"}
ONE, SEVEN = {"v": 1}, {"v": 7}


def write(value, key=KEY):
    return {"call": "RegSetValueEx", "node": "N1", "key": key, "name": "v", "value": value}


def move(node):
    return {"call": "MoveClusterGroup", "group": "G", "node": node, "returned": 0}


def shows(line, **keys):
    registry = {node: {KEY: values} for node, values in keys.items()}
    return line | {"observed": {"states": {"R": "Online"}, "registry": registry}}


def started(at, node, values):
    seen = {"registry": {node: {KEY: values}}}
    return {"at": at, "call": "Started", "resource": "R", "node": node, "observed": seen}


def violation_in(path):
    return clusckpt.check(path, strict=True, other_readings=False).traces[0].violations[0]


@pytest.mark.parametrize(("value", "is_earlier"), [(1, True), (3, False)])
def test_an_offline_change_to_an_earlier_value_may_be_a_lost_save(value, is_earlier, tmp_path):
    lines = online(), write(2), STOP, write(value), shows(online(), N1={"v": value})

    violation = violation_in(trace_file(tmp_path, *lines))
    seen, causes = CauseText.of(violation.cause)

    assert (violation.rule, violation.or_else) == (RuleID.OFFLINE_OVERWRITTEN, None)
    assert all(RuleID.OFFLINE_OVERWRITTEN in cause for cause in causes[:2])
    assert violation.cause.count("was captured although") == 1
    assert ("the stop at line 4 did not save" in violation.cause) is is_earlier
    assert ("N1 has the change of line 5" in seen) is not is_earlier


def test_a_stored_copy_with_such_a_value_may_be_a_lost_save_too(tmp_path):
    copy = READ | {"observed": {"stored": {"R": {KEY: {KEY: ONE}}}}}

    violation = violation_in(trace_file(tmp_path, online(), write(2), STOP, write(1), copy))

    assert_facts(violation.cause, "matches the change of line 5", RuleID.KB_SAVE_AT_OFFLINE)


@pytest.mark.parametrize(("value", "is_mix"), [(1, True), (7, False)])
@pytest.mark.parametrize("part", ["registry", "stored"])
def test_a_copy_that_mixes_two_versions_is_shown_with_both_values(part, value, is_mix, tmp_path):
    tree = {KEY: {"v": value}, SUBKEY: {"v": 3}}
    seen = {part: {"N1": tree} if part == "registry" else {"R": {KEY: tree}}}
    lines = online(), write(2), write(3, SUBKEY), FAIL, online(observed=seen)

    cause = violation_in(trace_file(tmp_path, *lines)).cause

    assert ("mixes two versions" in cause) is is_mix
    assert ("v = 1 as before line 3, and Sub\\v = 3 as after line 4" in cause) is is_mix


@pytest.mark.parametrize(
    "lines",
    [
        [shows(online(), N1=ONE), shows(move("N2"), N1=None, N2=ONE)],
        [shows(online(), N1=ONE), shows(move("N2"), N2=ONE), shows(READ, N1=SEVEN)],
        [move("N2"), shows(online(), N1=None, N2=ONE)],
        [
            started(0, "N1", ONE),
            {"at": 5, "call": "Stopped", "resource": "R", "node": "N1"},
            started(10, "N2", ONE),
            shows(READ, N1=None) | {"at": 20},
        ],
    ],
    ids=["one line", "two lines", "moved offline", "timed"],
)
def test_wrong_data_on_the_former_owner_breaks_only_our_inference(lines, tmp_path):
    path = trace_file(tmp_path, *lines)

    seen, (cause,) = CauseText.of(violation_in(path).cause)
    text = unwrapped(run("check", "--strict", path).stdout)

    assert "the restore on N2 was right" in seen
    assert_facts(cause, "our inference", "not one of the seven rules", RuleID.LOCAL_REGISTRY)
    assert rule(RuleID.LOCAL_REGISTRY).sentence in text
    assert rule(RESTORE).sentence not in text


def test_an_unread_restore_on_the_former_owner_stays_a_cause(tmp_path):
    violation = violation_in(trace_file(tmp_path, online(), shows(move("N2"), N1=None, N2=ONE)))

    assert violation.rule == "CKPT-LOCAL-REGISTRY"
    assert_facts(CauseText.of(violation.cause).causes[1], "earlier restore on N1", RESTORE)


@pytest.mark.parametrize(
    "lines",
    [
        [shows(move("N2"), N1=None)],
        [shows(move("N2"), N1=None, N2=SEVEN)],
        [shows(move("N2"), N2=ONE), shows(move("N1"), N1=None, N2=ONE)],
        [shows(READ, N1=ONE, N2=SEVEN)],
    ],
    ids=["not read", "wrong too", "started again", "never the owner"],
)
def test_no_other_restore_is_called_right(lines, tmp_path):
    violation = violation_in(trace_file(tmp_path, shows(online(), N1=ONE), *lines))

    assert "was right" not in violation.cause


@pytest.mark.parametrize(("at", "has_advice"), [(5, True), (0.25, False)])
def test_a_later_write_does_not_hide_that_the_header_lacks_a_value(at, has_advice, tmp_path):
    lines = started(0, "N1", ONE), write(2) | {"at": at}

    done = run("check", "--strict", trace_file(tmp_path, *lines, registry={}, skew=0.5))

    assert done.returncode == 1
    assert ('the header has no value "v"' in unwrapped(done.stdout)) is has_advice


@pytest.mark.parametrize(
    "arrival", [move("N2"), move("N2") | {"observed": {"registry": {"N2": {KEY: {}}}}}]
)
def test_the_former_owner_is_the_first_cause_if_no_restored_value_was_read(arrival, tmp_path):
    path = trace_file(tmp_path, online(), write(2), arrival, shows(READ, N1=None))

    seen, causes = CauseText.of(violation_in(path).cause)

    assert "was right" not in seen
    assert_facts(causes[0], "N1 did not keep its data", RuleID.LOCAL_REGISTRY)
