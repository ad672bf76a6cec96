"""The end of an example: keep its failure, shrink it, close the system, and raise the failure."""

import sys
from collections.abc import Callable, Iterable, Sequence
from typing import Any, Final
from unittest import SkipTest

import msgspec
from hypothesis.errors import UnsatisfiedAssumption

from clusckpt.files.messages import cut
from clusckpt.oracle.verdict import RuleBroken
from clusckpt.stateful.coverage import Examples, started_examples
from clusckpt.stateful.example_state import ExampleState
from clusckpt.stateful.failures import Failure, start_lines
from clusckpt.stateful.reduction import Case
from clusckpt.stateful.settings import Settings
from clusckpt.stateful.shrinking import Shrinking
from clusckpt.testkit.conformance.execution.checked_run import CheckedRun
from clusckpt.testkit.hypothesis_internals import NO_CALL, is_abandoned, is_final_example
from clusckpt.testkit.next_steps import NOT_REPRODUCIBLE
from clusckpt.testkit.systems.inherited_features import inherited_feature_advice
from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt.testkit.systems.process import ProcessSystem
from clusckpt_spec.formats.adapter import Capabilities
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.events import AnyEvent

_NO_FAILURES: Final = (UnsatisfiedAssumption, SkipTest)


class Ending(Settings):
    """The part of `CheckpointMachine` that ends an example. The machine defines the members.

    Attributes:
        system: the object under test, or None if the machine tests a `command`.
        _adapter: sends the calls to that object, or to the process of the command.
        _capabilities: what the adapter declared at the latest reset, with the machine's exclusions.
        _run: the trace of the present program, and its check. Each reset replaces it.
        _this_example: the state that lasts for the whole example, across resets.
        _start: resets the system to the cluster and the data of a case.
        _make_calls: makes bursts of calls until one fails, and keeps that error in `_failure`.
        _knows_every_step: returns whether the example can be replayed. It cannot if a subclass's
            rule has run, or if the subclass overrides `__init__` or `reset`.
        _record_pass: adds the example to the coverage, or rejects it if undecided or skipped.
        _is_torn_down: whether this class's `teardown` was called, which an override may omit.
    """

    system: Any
    _adapter: ObjectSystem | ProcessSystem
    _capabilities: Capabilities
    _run: CheckedRun
    _this_example: ExampleState
    _simplest: Cluster
    """The cluster of a new machine: the given one, or the simplest that the strategy can draw."""
    _case: Case
    """The cluster and the data with which the present program started."""
    _calls: list[AnyEvent]
    """The generated calls since then, without those of a subclass's rules."""
    _start: Callable[[Case], None]
    _make_calls: Callable[[Iterable[Sequence[AnyEvent]]], None]
    _knows_every_step: Callable[[], bool]
    _record_pass: Callable[[Examples], None]

    _examples: Examples | None = None
    """Set if Hypothesis drives the machine."""
    _failure: Exception | None = None
    """What `teardown` must raise. No call is made after it."""
    _violation: Failure | None = None
    """The latest violation, recorded at once because a subclass's rule may reset the machine."""
    _is_torn_down = False

    def teardown(self) -> None:
        """Close the system, record what the example covered, and raise its failure, if any."""
        __tracebackhide__ = True
        raised = None if sys.exception() is self._this_example.outer_error else sys.exception()
        self._is_torn_down = True
        self._this_example.withholding.close()
        try:
            failure = self._conclude(raised)
        except BaseException as error:
            self._close(error)
            raise
        if isinstance(raised, KeyboardInterrupt):
            self._close(raised)
            return
        pending = failure.error if failure else self._failure
        self._close(pending or raised)
        if failure is not None:
            raise failure.error
        if raised is None and pending is not None:  # an `assume` or a skip inside a call
            raise pending
        if raised is None and self._examples is not None:
            self._record_pass(self._examples)

    def _teardown_of_subclass(self) -> None:
        """Call an override of `teardown`, and raise the failure if it never reaches `super()`."""
        __tracebackhide__ = True
        try:
            type(self).teardown(self)
        finally:
            has_failed = self._failure or (self._examples and self._examples.coverage.has_failed)
            if has_failed and not self._is_torn_down:
                Ending.teardown(self)
            self._this_example.withholding.close()
            self._this_example.signals.close()

    def _conclude(self, raised: BaseException | None) -> Failure | None:
        """Record the end of an example, and return the failure that `teardown` must raise.

        `raised` is already on its way to Hypothesis, such as the failed assertion of a subclass's
        rule. It is recorded, but not returned.

        Suppose that an example breaks a rule. During the search, that failure is returned as it is.
        Hypothesis then runs a *final* example to print it, and there it is shrunk. If the final
        example passes, because the bug is rare, the earlier failure is returned.
        """
        state = self._this_example
        examples = self._examples
        if examples is None:
            # Hypothesis can abandon an example before its first step, but after its reset.
            if raised is not None and (started := started_examples()):
                started.shrinking.add_example(state.resets, None, can_replay=False)
            return None
        shrinking = examples.shrinking
        is_interrupted = isinstance(raised, KeyboardInterrupt)
        is_ignored = is_abandoned(raised)
        failure = self._failed(self._failure)
        has_passed = failure is None and raised is None
        if not (is_interrupted or is_ignored):
            # The same draws may have failed before, and must then fail again.
            failure = examples.failure(failure)
        # An exception that follows the abandonment only comes from unwinding a subclass's rule.
        known = failure or self._failed(None if is_ignored else raised)
        examples.coverage.has_failed |= known is not None
        # A fixed program fails before any rule of a subclass runs, so all its calls are known.
        can_replay = self._knows_every_step() or examples.fixed.failed is not None
        can_replay &= failure is not None and not is_ignored
        if is_interrupted or not is_final_example():
            shrinking.add_example(state.resets, known, can_replay=can_replay, is_ignored=is_ignored)
            return failure
        if shrinking.would_lose_best(known):
            return shrinking.unreplayed(has_passed=has_passed)
        return self._final_failure(
            shrinking, failure, known, can_replay=can_replay, has_passed=has_passed
        )

    def _final_failure(
        self,
        shrinking: Shrinking,
        failure: Failure | None,
        known: Failure | None,
        *,
        can_replay: bool,
        has_passed: bool,
    ) -> Failure | None:
        """Shrink the failure of the final example, and add its notes.

        `known` is that failure, or else one that is already on its way to Hypothesis. With
        `has_passed`, the example failed only in an earlier execution. If the last replay passes,
        the failure says so, and comes without a regression test.
        """
        shown = failure
        if failure is not None and can_replay:
            shown = shrinking.reduced(failure, self._replay, self._simplest, self._own_value())
            if shrinking.has_resets_left:
                has_passed = self._replay(shown.case) is None
            else:  # Any other case has failed during shrinking, and so after the final example.
                has_passed &= shown.case == failure.case
        elif failure is not None:
            shown = shrinking.strongest(failure)
        steps = [line for line in self._this_example.output if line != NO_CALL]
        # Hypothesis has the steps of this example, which no longer fit a shrunk or other failure.
        if steps and shown and failure and (shown.is_shrunk or shown.trace is not failure.trace):
            steps = shown.steps(type(self).__name__)[1:] if can_replay else []
        factory = "" if self.command else self._capabilities.implementation.name
        if shown and has_passed:
            shown.error.add_note(NOT_REPRODUCIBLE)
        can_repeat = can_replay and not has_passed
        shrinking.add_final_notes(shown or known, steps, factory if can_repeat else None)
        return shown

    def _failed(self, error: BaseException | None) -> Failure | None:
        if not isinstance(error, Exception) or isinstance(error, _NO_FAILURES):
            return None
        if self._violation is not None and self._violation.error is error:
            return self._violation
        advice = inherited_feature_advice(error, self.system, self._run.sent)
        note = f"Note: {advice}."
        if advice and note not in getattr(error, "__notes__", ()):
            error.add_note(note)
        return self._failure_now(error)

    def _failure_now(self, error: Exception) -> Failure:
        case = msgspec.structs.replace(self._case, events=tuple(self._calls))
        start = start_lines(self._case, self._simplest, self.left_out)
        return Failure(error, self._run.trace, case, start)

    def _replay(self, case: Case) -> Failure | None:
        """Run a case, as a user who pastes its steps does."""
        try:
            self._start(case)
            self._make_calls([case.events])
        except KeyboardInterrupt:
            raise
        except BaseException:  # noqa: BLE001 - such as `pytest.skip`, which would hide the failure
            return None
        return self._failed(self._failure)

    def _end_before_first_step(self, raised: BaseException) -> None:
        """Close the system after a failed first reset. Hypothesis calls no `teardown` then."""
        __tracebackhide__ = True
        self._close(raised)
        started = started_examples()
        if started is None or isinstance(raised, KeyboardInterrupt):
            return
        # The failure that Hypothesis wants to print may have left the system unusable.
        if is_final_example() and (failure := started.shrinking.unreplayed()):
            raise failure.error
        if isinstance(raised, Exception) and not isinstance(raised, _NO_FAILURES):
            started.coverage.has_failed = True
            started.shrinking.add_failed_reset(raised)

    def _close(self, raised: BaseException | None) -> None:
        """Close the system. That can be slow, so after Ctrl-C first print what is known."""
        examples = self._examples or started_examples()
        if examples and isinstance(raised, KeyboardInterrupt):
            examples.shrinking.report_interruption()
        self._this_example.signals.close()
        try:
            self._adapter.close()
        except Exception as error:
            has_failed = self._examples is not None and self._failed(raised) is not None
            if raised and (has_failed or isinstance(raised, KeyboardInterrupt | RuleBroken)):
                raised.add_note(f"Closing the system failed too: {cut(str(error), 200)}")
                return
            if self._examples and (failure := self._failed(error)):
                self._examples.coverage.has_failed = True
                self._examples.shrinking.add_example(
                    0, failure, can_replay=False, is_ignored=is_abandoned(raised)
                )
            raise
