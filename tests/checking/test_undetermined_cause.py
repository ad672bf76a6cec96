"""A violation about data names its key and values, even if the budget ends before its cause."""

import pytest

import clusckpt
from clusckpt.oracle.decision.histories import GuardSearch
from tests.support.commands import unwrapped
from tests.support.oracle.histories.tiny_logs import tiny_log
from tests.support.samples import TEST_DATA

LOST_WRITE = "1 Started A N1 1", "2 set N1 5", "100 Stopped A N1", "110 Started A N2 1"


@pytest.fixture(autouse=True)
def without_a_replay(monkeypatch):
    monkeypatch.setattr(GuardSearch, "_replays", lambda *_, **__: iter(()))


def test_a_wrong_value_is_named_with_the_allowed_one():
    report = clusckpt.check(tiny_log(*LOST_WRITE), other_readings=False)
    (violation,) = report.traces[0].violations

    assert violation.got.endswith("on N2: X = 1")
    assert "on N2: X = 5" in violation.allowed[0]
    assert "the cause is undetermined" in unwrapped(str(report))


@pytest.mark.long
@pytest.mark.parametrize(
    ("name", "got"),
    [
        ("read-of-two-nodes", r"Software\Acme on N2: Port = 1"),
        ("lost-subkey", r"Software\Acme\Sub on N2: "),
        ("no-stored-copy", "no copy"),
    ],
)
def test_the_place_is_the_wrong_one_and_is_spelled_as_in_the_log(name, got):
    path = TEST_DATA / f"traces/undetermined-causes/{name}.bad.jsonl"

    (violation,) = clusckpt.check(path, other_readings=False).traces[0].violations

    assert got in violation.got
