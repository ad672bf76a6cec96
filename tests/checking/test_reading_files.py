"""Under a reading file, `check` agrees with a plain search over `step`, or names the choice."""

import pytest

import clusckpt
from clusckpt_spec.ambiguities import AMBIGUITIES
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.model.choice_histories import HISTORIES, reading_with, timed, traces
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log

pytestmark = pytest.mark.usefixtures("no_slices")

CHOICES = [
    f"{name} {choice.name}"
    for name, ambiguity in AMBIGUITIES.items()
    for choice in ambiguity.choices
    if choice.name != WINDOWS_OBSERVED[name]
]
FIELDS = [name for name in HISTORIES if " " not in name]


def checked(trace, setting, check=clusckpt.check, **options):
    reading = reading_with(setting)
    report = check(trace, reading=reading, other_readings=False, allow_untested=True, **options)
    return report.status, " ".join(str(report).split())


@pytest.mark.long(keep=["A4 at-first-online", "A32 registry-removed"])
@pytest.mark.parametrize("setting", HISTORIES)
def test_a_history_that_tells_a_choice_from_the_default(setting):
    own = traces(HISTORIES[setting], reading_with(setting))
    default = traces(HISTORIES[setting], WINDOWS_OBSERVED)
    cases = [(own[key], 0) for key in sorted(own.keys() - default.keys())[:2]]
    cases += ((default[key], 1) for key in sorted(default.keys() - own.keys())[:2])
    assert cases

    for trace, expected in cases:
        status, text = checked(
            timed(trace), setting, assume_failures=False, check=check_by_the_rules
        )
        is_named = status == 3 and setting in text
        has_inferred_failure = status == 0 and "is taken to have failed" in text

        assert (
            checked(trace, setting, assume_failures=False, check=check_by_the_rules)[0] == expected
        )
        assert status == expected or is_named or has_inferred_failure


OTHER = {"call": "RegSetValueEx", "node": "N1", "key": KEY, "name": "Y", "value": 1}
LOST_WRITE = (
    *("1 Started A N1", "4-5 set N1 5", OTHER | {"at": 4.5, "done": 5.5, "returned": 0}),
    *("100 Stopped A N1", "101 Started A N2 1"),
)


@pytest.mark.long(keep=["*-only", "A37 all-may-be-waived", "A41 listed-without-copy"])
@pytest.mark.parametrize("setting", [*CHOICES, *FIELDS])
def test_an_unrelated_log_with_a_lost_write_violates(setting):
    assert checked(tiny_log(*LOST_WRITE), setting, strict=True)[0] == 1


def stored(time, value):
    seen = {"stored": {"A": {KEY: {KEY: {"X": value}}}}}
    return {"call": "Observe", "at": time, "done": time, "observed": seen}


PENDING_WRITES = {
    "a polled start": "1 online A 997, 2 poll A OnlinePending, 3 set N1 5, 60 Started A N1 5",
    "a slow start": "1-10 Started A N1, 5 set N1 5, 20 read N1 5",
    "a slow request": "1-10 online A 0, 5 set N1 5, 20 read N1 5",
}


@pytest.mark.parametrize(("value", "status"), [(1, 1), (5, 0)])
@pytest.mark.parametrize("lines", PENDING_WRITES.values(), ids=PENDING_WRITES)
def test_a_write_in_a_pending_state_must_be_captured_if_the_reading_says_so(lines, value, status):
    log = tiny_log(*lines.split(", "), stored(200, value))

    assert checked(log, "A3 captured", strict=True)[0] == status
    assert checked(log, "A3 either", strict=True)[0] == 0


@pytest.mark.parametrize(
    "polls",
    [
        "108 poll A OfflinePending",
        "7 poll B Offline, 108 poll A OfflinePending",
        "7 poll G Pending N1",
        "3 move G N2 997, 7-8 poll A OfflinePending N2",
        "8-8.5 poll A OfflinePending, 8.3 poll A Offline",
        "3-10 offline A 0, 9.9-10.1 poll A OfflinePending",
        "8 poll A OfflinePending, 899 FailClusterResource A, 900 poll A Failed",
    ],
)
def test_a_write_in_a_stop_that_a_poll_shows_is_not_lost_in_a_pass(polls):
    lines = f"1 Started A N1, 4 Stopped A N1, 6 set N1 5, {polls}".split(", ")

    status, text = checked(tiny_log(*lines, "200 Started A N2 1"), "A3 captured", strict=True)

    assert status == 3
    assert "A3 captured" in text
    assert checked(tiny_log(*lines, "200 Started A N2 5"), "A3 captured", strict=True)[0] == 0


@pytest.mark.parametrize("setting", ["A3 captured", "A32 registry-removed"])
def test_a_request_may_show_the_start_that_it_has_begun(setting):
    start = {"call": "OnlineClusterResource", "resource": "A", "at": 1, "done": 2, "returned": 997}
    start["observed"] = {"states": {"A": "OnlinePending"}}

    assert checked(tiny_log(start, "5 Started A N1 1"), setting, strict=True)[0] == 0
    assert checked(tiny_log(start, "5 Started A N1 7"), setting, strict=True)[0] == 1


def test_a_write_that_shows_the_stop_itself_is_not_lost_in_a_pass():
    write = {"call": "RegSetValueEx", "node": "N1", "key": KEY, "name": "X", "value": 5}
    write |= {"at": 6, "done": 6.5, "observed": {"states": {"A": "OfflinePending"}}}
    lines = "1 Started A N1", "4 Stopped A N1", write, "6.3 poll A Offline", "200 Started A N2 1"

    assert checked(tiny_log(*lines), "A3 captured", strict=True)[0] == 3


@pytest.mark.parametrize(
    "lines",
    [
        # The stop may have ended before the write, or not.
        "1 Started A N1, 2 Stopped A N1, 30 set N1 5, 102 Started A N1 1",
        "1 Started A N1, 2 Stopped A N1, 30 set N1 5, 102 Started A N2 5",
        # A failed resource is cleaned up, and its stop saves nothing.
        "1 Started A N1, 2 Stopped A N1, 50 poll A Failed, 51 poll A OfflinePending",
        "1 Started A N1, 2 set N1 5, 3 FailClusterResource A, 4 Stopped A N1, 20 Started A N2 1",
        "1 Started A N1, 3 FailClusterResource A, 4 Stopped A N1, 9 poll A OfflinePending",
        "1 Started A N1, 3 poll A Failed, 5 Stopped A N1, 6 set N1 5, 30 Started A N2 5",
        "1 Started A N1, 2 Stopped A N1, 20 poll A OnlinePending, 21 poll A OfflinePending",
        "1 Started A N1, 4 Stopped A N1, 500 set N1 5, 900 poll G Pending N2, 905 Started A N2 1",
        # The start has ended the stop, so the poll cannot show that.
        "1 Started A N1, 2 Stopped A N1, 500 set N1 6, 900 online A 997, 901 poll G Pending N1",
        "2-3 online A 0, 2.3 Started A N1, 1000 set N1 5, 2000 NodeCrash N1, 2010 Started A N2 5",
    ],
)
def test_a_correct_log_conforms_if_pending_changes_are_captured(lines):
    assert (
        checked(tiny_log(*lines.split(", ")), "A3 captured", strict=True, check=check_by_the_rules)[
            0
        ]
        == 0
    )


def test_an_online_write_before_a_pending_state_is_decided():
    lines = "1 Started A N1", "2 set N1 5", "105 poll A OfflinePending", "106 Stopped A N1"

    assert checked(tiny_log(*lines, "107 Started A N2 5"), "A3 captured", strict=True)[0] == 0


def control(time, verb, text):
    code = f"CLUSCTL_RESOURCE_{verb}_REGISTRY_CHECKPOINT"
    call = {"call": "ClusterResourceControl", "resource": "A", "code": code, "input": text}
    return call | {"at": time, "done": time, "returned": 0}


def write_to(key):
    return OTHER | {"key": key, "at": 2, "done": 2, "returned": 0}


@pytest.mark.parametrize(("value", "status"), [(1, 1), (5, 0)])
@pytest.mark.parametrize(
    ("setting", "before", "after"),
    [
        ("exclude-keys", [write_to(f"{KEY}\\Sub")], []),
        ("ignore-subkeys", [write_to(f"{KEY}\\Sub")], []),
        (
            "A6 succeeds-empty",
            [write_to("Software\\Beta"), control(3, "ADD", "Software\\Beta")],
            [],
        ),
        ("A33 kept-until-offline", [], [control(200, "DELETE", KEY)]),
    ],
)
def test_a_choice_that_applies_elsewhere_hides_no_lost_write(setting, before, after, value, status):
    lines = "4 set N1 5", "100 Stopped A N1", f"101 Started A N2 {value}"

    assert checked(tiny_log("1 Started A N1", *before, *lines, *after), setting)[0] == status


@pytest.mark.parametrize("flag", ["exact", "whole_tree"])
def test_a_read_that_leaves_out_a_lost_value_violates_beside_an_excluded_key(flag):
    seen = {"registry": {"N2": {KEY: {"X": 1}}}, flag: True}
    read = {"call": "Observe", "at": 102, "done": 102, "observed": seen}
    lines = write_to(f"{KEY}\\Sub"), write_to(KEY), "100 Stopped A N1", "101 Started A N2", read

    assert checked(tiny_log("1 Started A N1", *lines), "exclude-keys")[0] == 1


def test_one_path_in_two_views_is_checked_if_copies_are_sent_at_once():
    beta = "Software\\Beta"
    other_view = control(3, "ADD", beta) | {
        "code": "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT_32BIT"
    }
    lines = (
        write_to("Software\\Wow6432Node\\Beta"),
        other_view,
        control(4, "ADD", beta) | {"returned": 183},
    )

    assert (
        checked(
            tiny_log("1 Started A N1", *lines, "100 Stopped A N1"),
            "A31 eager",
            check=check_by_the_rules,
        )[0]
        == 0
    )


def test_a_late_capture_of_a_restore_need_not_have_happened_yet():
    lines = "1 Started A N1", "2 Started B N2", "3 Stopped B N2", "4 Started B N1"

    assert checked(tiny_log(*lines, stored(6, 1)), "A24 recaptured", strict=True)[0] == 0


@pytest.mark.parametrize(("setting", "has_hint"), [("A45 followed", True), ("A45 either", False)])
def test_a_reading_that_follows_a_recreated_root_gets_a_hint(setting, has_hint):
    (lost,) = traces(HISTORIES["A45 followed"], WINDOWS_OBSERVED).values()

    status, text = checked(lost, setting)

    assert (status == 1) == ('A45 = "not-followed"' in text) == has_hint
