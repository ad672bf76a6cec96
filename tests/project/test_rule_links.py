"""Every rule is linked to its clauses, proofs, tests and planted bugs."""

import pytest

from clusckpt.testkit import rule_table as links
from clusckpt_spec.register import RULES, RuleID
from clusckpt_spec.register.record import PENDING, REQUIRED, LinkKind
from tests.support.suite.rule_links import (
    COMMITTED,
    COMMITTED_MONITORS,
    REPOSITORY,
    collected,
    written,
    written_monitors,
)


def test_the_list_of_marked_tests_is_current() -> None:
    """The list must match the marks; `python -m tests.support.suite.rule_links` regenerates it."""
    assert COMMITTED.read_text(encoding="utf-8") == written()
    assert COMMITTED_MONITORS.read_text(encoding="utf-8") == written_monitors()


def test_marks_name_rules() -> None:
    assert set(collected()) <= {rule.value for rule in RuleID}


def test_marked_tests_exist() -> None:
    for tests in collected().values():
        for test in tests:
            path, _, name = test.partition("::")

            assert name in (REPOSITORY / path).read_text(encoding="utf-8")


def test_every_required_link_exists_or_is_pending() -> None:
    """No pending link already exists."""
    assert [f"{fault.rule} {fault.kind}: {fault.reason}" for fault in links.link_errors()] == []


def test_missing_and_stale_pending_links_are_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    rule = RuleID.CAPTURE_ONLINE
    known = links.links()
    fewer = {**known, rule: {**known[rule], LinkKind.VECTOR: ()}}
    monkeypatch.setattr(links, "links", lambda: fewer)
    monkeypatch.setattr(links, "PENDING", {**PENDING, (rule, LinkKind.PROOF): "not so"})

    found = {(fault.rule, fault.kind) for fault in links.link_errors()}
    assert found == {(rule, LinkKind.VECTOR), (rule, LinkKind.PROOF)}


def test_pending_links_have_a_reason() -> None:
    for (rule, kind), reason in PENDING.items():
        assert rule in RULES
        assert kind in REQUIRED
        assert reason
