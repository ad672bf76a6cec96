"""The adapter in the how-to page is complete, conforms, and fails with a bug."""

import sys

import pytest

import clusckpt
from tests.support.project.documents import DOCS, page

ADAPTER = page("examples/adapter.py")


@pytest.mark.long
def test_the_adapter_passes_a_run_that_tests_capture_and_restore():
    report = clusckpt.conform(
        [
            sys.executable,
            "-I",
            "-S",
            str(DOCS / "examples/adapter.py"),
        ],  # the standard library only
        suite="quick",
        require=["CKPT-CAPTURE-ONLINE", "CKPT-RESTORE-BEFORE-ONLINE"],
    )

    assert (report.verdict, report.faults, report.required_not_tested) == ("conforms", (), ())


@pytest.mark.long(keep=["no capture"])
@pytest.mark.parametrize(
    ("correct", "wrong", "rule"),
    [
        ("= value\n        self.capture(self.running)", "= value", "CKPT-CAPTURE-ONLINE"),
        ("= others |", "= self.keys[node] |", "CKPT-OFFLINE-OVERWRITTEN"),
    ],
    ids=["no capture", "merges at restore"],
)
def test_a_bug_in_the_class_is_a_violation(correct, wrong, rule, tmp_path):
    (tmp_path / "adapter.py").write_text(ADAPTER.replace(correct, wrong), encoding="utf-8")
    report = clusckpt.conform([sys.executable, str(tmp_path / "adapter.py")], shrink=False)

    assert (report.verdict, report.findings[0].rule) == ("violates", rule)
