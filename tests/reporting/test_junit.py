"""Tests that the JUnit report has one case for each trace and agrees with the exit status."""

from dataclasses import replace
from xml.etree import ElementTree as ET

import pytest

from clusckpt.checking import CheckedTrace, document_of
from clusckpt.checking.junit import junit
from clusckpt.oracle import JudgementKind
from tests.support.pages.traces import (
    HOSTILE,
    MOVE,
    ONLINE,
    explained,
    judged,
    not_judged,
    trace,
    unrestored,
)


def suite(*found: CheckedTrace) -> ET.Element:
    """The suite, parsed."""
    return ET.fromstring(junit(document_of(found)))  # noqa: S314 - our own


def test_a_violation_fails_and_says_why() -> None:
    """The failure has the rule, and got, allowed and because."""
    found = suite(replace(explained(unrestored()), path="t.jsonl"))
    failure = found.find("testcase/failure")

    assert found.attrib == {
        "name": "clusckpt check",
        "tests": "1",
        "failures": "1",
        "errors": "0",
        "skipped": "0",
    }
    assert failure is not None
    assert failure.attrib["type"] == "CKPT-RESTORE-BEFORE-ONLINE"
    lines = (failure.text or "").splitlines()
    assert lines[:4] == [
        "t.jsonl:3 MoveClusterGroup violates CKPT-RESTORE-BEFORE-ONLINE",
        "   At line 3, N2 still has its own old tree.",
        "   got      Software\\App on N2: v = 'new'",
        "   allowed  Software\\App on N2: v = 'old'",
    ]
    assert lines[4].startswith("   causes   the restore was skipped")
    assert lines[7].startswith("   because  CKPT-RESTORE-BEFORE-ONLINE Restore before online: “")
    seen = lines[2].removeprefix("   got      ")
    assert lines[-4:-1] == [
        "steps that reproduce the violation (--slice writes them):",
        "line 2: R is asked to come online (OnlineClusterResource)",
        (
            "line 3: Group G is moved to N2 (MoveClusterGroup) → ERROR_SUCCESS (0); "
            f"observed: state of R: Online, {seen}"
        ),
    ]
    assert lines[-1] == "rerun: clusckpt check --reading mscs-page t.jsonl"


def test_conforming_trace_passes() -> None:
    """The test case has no failure, and lists every reading."""
    found = suite(judged(trace(ONLINE, MOVE), "t.jsonl"))

    assert [one.tag for one in found.iter()] == ["testsuite", "testcase", "system-out"]
    assert "mscs-page: conforms" in (found.findtext("testcase/system-out") or "").splitlines()


@pytest.mark.parametrize("kind", [JudgementKind.UNSPECIFIED, JudgementKind.UNDECIDED])
def test_undecided_or_unspecified_trace_is_an_error(kind: JudgementKind) -> None:
    """A trace that is undecided or unspecified is neither passed nor failed."""
    found = suite(replace(judged(unrestored()), judgement=not_judged(kind)))
    error = found.find("testcase/error")

    assert (found.attrib["failures"], found.attrib["errors"]) == ("0", "1")
    assert error is not None
    assert error.attrib["type"] == kind.value


def test_hostile_names_are_escaped() -> None:
    """The names contain markup, and characters that XML cannot represent."""
    path = f"{HOSTILE}\x00"
    found = suite(judged(unrestored(), path))
    case = found.find("testcase")

    assert case is not None
    assert case.attrib["name"] == f"{HOSTILE}\ufffd"
    assert [one.tag for one in found.iter()][:3] == ["testsuite", "testcase", "failure"]


def test_suite_lists_readings_that_explain_all_traces() -> None:
    found = suite(judged(trace(ONLINE, MOVE)), judged(unrestored()))
    (together,) = found.findall("properties/property")

    assert together.attrib == {"name": "together consistent with", "value": "live-pair"}
