"""The final checks of a test that uses `checkpoint_oracle`, and what its reports get."""

from contextlib import suppress
from typing import Final

lazy import pytest

from clusckpt.files.atomic_write import write_file
from clusckpt.files.errors import UnusableInput
from clusckpt.messages.secondary_output import secondary_output
from clusckpt.messages.text import shell_command
from clusckpt.pytest_plugin import summary
from clusckpt.pytest_plugin.descriptions import TRACE_SECTION
from clusckpt.pytest_plugin.oracle import CheckpointOracle

_MAX_PRINTED_TRACE: Final = 4000
"""A trace of more characters is saved in pytest's temporary folder instead of being printed."""


class CheckedTest:
    """One test and its oracle, from the set-up of the fixture until the report of the teardown.

    Attributes:
        temp_folders: where a long trace is saved.
    """

    def __init__(
        self, item: pytest.Item, oracle: CheckpointOracle, *, fail_undecided: bool
    ) -> None:
        """With `fail_undecided`, the test fails instead of getting an `UndecidedWarning`."""
        self._item = item
        self._oracle = oracle
        oracle.is_fixture = True
        self._fail_undecided = fail_undecided
        self._reported_events = 0
        self._was_undecided = False
        self._is_checked_again = False
        self._has_reported_violation = False
        self._last_report: pytest.TestReport | None = None  # in the teardown, that of the test
        self.temp_folders: pytest.TempPathFactory | None = None

    def after_call(self) -> None:
        """Check a test that has returned. It may have caught a violation, or not have seen it."""
        __tracebackhide__ = True
        if self._oracle.is_failure_reported:
            return
        if self._oracle.earlier_violation:
            raise self._oracle.earlier_violation
        self._oracle.check_at_end()
        self._record_notes()
        self._was_undecided = bool(self._oracle.undecided_reason)
        self._oracle.warn(fail=self._fail_undecided)

    def after_teardown(self) -> None:
        """Check the events that fixtures recorded after the test, and a violation before a skip."""
        __tracebackhide__ = True
        report = self._last_report
        if report is None or report.failed or hasattr(report, "wasxfail"):
            return  # The outcome already shows a failure.
        if report.skipped:
            # Its trace is unfinished, so only a violation that was raised is certain.
            self._is_checked_again = self._oracle.has_unexpected_violation
        else:
            self._is_checked_again = self._oracle.event_count != self._reported_events
        if not self._is_checked_again:
            return
        # The watched objects are closed by now, so this does not read them again.
        self._oracle.check()
        self._record_notes()
        if not self._was_undecided:
            self._oracle.warn(fail=self._fail_undecided)

    def before_report(self, phase: str, *, has_raised: bool) -> None:
        """Attach the verdicts. Each subtest has a report too, so they replace any earlier ones."""
        oracle = self._oracle
        is_new_violation = oracle.has_unexpected_violation and not self._has_reported_violation
        if not (phase == "call" or self._is_checked_again or is_new_violation):
            return
        self._reported_events = oracle.event_count
        self._remove_properties(summary.PROPERTY_NAME)
        # The trace of a test that raised an exception lacks the call that went wrong.
        self._item.user_properties += [
            summary.verdict_property(kind.value, rules)
            for kind, rules in oracle.verdicts()
            if not (has_raised and kind.value == "conforms")
        ]
        is_new_failure = phase == "call" and has_raised and not oracle.is_failure_reported
        if oracle.is_broken and (is_new_failure or not self._has_reported_violation):
            self._attach_trace(phase)
        self._has_reported_violation = oracle.has_unexpected_violation

    def after_report(self, report: pytest.TestReport, error: BaseException | None) -> None:
        """Record the outcome of a phase or a subtest, and the exception that ended it."""
        self._last_report = report
        if report.failed and error is not None:
            self._oracle.note_reported(error)

    def _record_notes(self) -> None:
        item = self._item
        oracle = self._oracle
        self._remove_properties(summary.SURVIVAL_PROPERTY)
        for note in oracle.notes:
            summary.add_general_note(item, note)
        for note in filter(None, (*oracle.configuration_notes, oracle.untested_note)):
            summary.add_note(item, note)
        # A note must never fail a test, even if working it out does.
        with secondary_output("find the writes that had to survive") as attempt:
            summary.add_survival_note(item, oracle.survival_note)
        if attempt.failed:
            summary.add_note(item, attempt.error)

    def _remove_properties(self, *names: str) -> None:
        properties = self._item.user_properties
        properties[:] = [entry for entry in properties if entry[0] not in names]

    def _attach_trace(self, phase: str) -> None:
        with secondary_output("attach the trace to the test report") as attempt:
            self._item.add_report_section(phase, TRACE_SECTION, self._trace_section())
        if attempt.failed:
            self._item.add_report_section(phase, "clusckpt error", attempt.error)
            self._item.user_properties.append(("clusckpt_error", attempt.error))

    def _trace_section(self) -> str:
        """Return a short trace, or save a long one and return the command that checks it."""
        trace = self._oracle.text()
        if len(trace) > _MAX_PRINTED_TRACE and self.temp_folders:
            with suppress(OSError, UnusableInput):  # then it is printed after all
                path = self.temp_folders.mktemp("clusckpt") / "trace.jsonl"
                write_file(path, trace.encode())
                words = ["clusckpt", "check", *self._oracle.check_options, str(path)]
                return f"The trace is saved in a file: {shell_command(words)}"
        return trace
