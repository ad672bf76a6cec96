"""Writes that return an error."""

import pytest

import clusckpt
from tests.support.checking.one_move import KEY, MOVE, SUB, call, checker, read, text_of, write
from tests.support.stateful.replicators import Replicator


@pytest.fixture
def check(tmp_path):
    return checker(tmp_path)


@pytest.mark.long(keep=["line1-effect1-header2"])
@pytest.mark.parametrize("header", [{}, {"capture_delay": 5}, {"missing": ["ownership"]}])
@pytest.mark.parametrize(
    ("line", "effect"),
    [
        (write(KEY, returned=5), {KEY: {"v": 1}}),
        (write(KEY, returned="ERROR_FILE_NOT_FOUND"), {KEY: {"v": 1}}),
        (call("RegCreateKeyEx", SUB, returned=-2147024891), {SUB: {}}),
        (call("RegDeleteValue", KEY, name="v", returned=5), {KEY: {"v": None}}),
        (call("RegDeleteTree", KEY, returned=1460, at=1), {KEY: None}),
    ],
)
def test_failed_write_changes_nothing(check, header, line, effect):
    report = check(text_of(line, MOVE, read({SUB: None}), **header))

    assert (report.verdict, report.assumptions) == ("conforms", ())
    assert report.advice == ("the write of line 3 failed, and so tested no capture",)
    assert "CKPT-CAPTURE-ONLINE" not in report.rests_on.rules
    # With missing events, only a value that nobody wrote is a certain violation.
    verdict = "undecided" if "missing" in header and "value" not in line else "violates"
    assert check(text_of(line, MOVE, read(effect), **header)).verdict == verdict


@pytest.mark.parametrize(("value", "verdict"), [(0, "conforms"), (1, "violates")])
def test_observation_of_a_failed_write_is_checked(check, value, verdict):
    line = write(KEY, returned=5, observed={"registry": {"N1": {KEY: {"v": value}}}})

    assert check(text_of(line)).verdict == verdict


@pytest.mark.parametrize(("name", "verdict"), [("v", "violates"), ("other", "conforms")])
def test_deletion_that_finds_nothing_asserts_absence(check, name, verdict):
    deletion = call("RegDeleteValue", KEY, name=name, returned=2)

    assert check(text_of(deletion, MOVE, read({}))).verdict == verdict


@pytest.mark.long(keep=["Other-v-0"])
@pytest.mark.parametrize(
    ("key", "name", "count"), [(KEY, "v", 1), (KEY, "w", 0), ("Other", "v", 0)]
)
def test_time_out_is_suggested_only_for_the_wrong_value(check, key, name, count):
    report = check(text_of(write(key, name=name, returned=1460), MOVE, read({KEY: {"v": 1}})))

    assert sum("line 3 timed out" in text for text in report.advice) == count


def test_writes_of_conform_must_succeed(check):
    class Denied(Replicator):
        def set_value(self, *_, **__):
            return 5

    assert clusckpt.conform(Denied, budget=5, shrink=False).verdict == "violates"
    assert check(text_of(write(KEY, returned=5), conform={})).verdict == "violates"
