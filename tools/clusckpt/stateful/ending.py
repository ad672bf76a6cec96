"""The end of an example: keep its failure, shrink it, close the system, and raise the failure."""

import sys
from collections.abc import Callable
from signal import SIGTERM
from typing import TypeGuard

from clusckpt.messages.interrupts import interruptible
from clusckpt.messages.text import cut
from clusckpt.oracle.verdict import RuleBroken
from clusckpt.stateful.coverage import Examples, started_examples
from clusckpt.stateful.driver import Driver, is_failure
from clusckpt.stateful.failures import Failure
from clusckpt.stateful.reduction import Case
from clusckpt.stateful.shrinking import Shrinking
from clusckpt.testkit.hypothesis_internals import (
    NO_CALL,
    is_abandoned,
    is_final_example,
    withheld_output,
)
from clusckpt.testkit.next_steps import NOT_REPRODUCIBLE, ClassUnderTest
from clusckpt.testkit.systems.objects import ObjectSystem


class Ending(Driver):
    """The part of `CheckpointMachine` that ends an example. The machine defines two methods.

    Attributes:
        _knows_every_step: returns whether the example can be replayed. It cannot if a subclass's
            rule has run, or if the subclass overrides `__init__` or `reset`.
        _record_pass: adds the example to the coverage, or rejects it if undecided or skipped.
        _is_torn_down: whether this class's `teardown` was called, which an override may omit.
    """

    _knows_every_step: Callable[[], bool]
    _record_pass: Callable[[Examples], None]
    _is_torn_down = False

    def _prepare_for_teardown(self) -> None:
        """Make sure that `teardown` is reached, and that it can still change what is printed."""
        state = self._this_example
        state.signals.enter_context(interruptible(SIGTERM))
        if is_final_example():
            # Shrinking may yet replace the steps that Hypothesis is about to print.
            state.output = state.withholding.enter_context(withheld_output())
        if type(self).teardown is not Ending.teardown:
            vars(self)["teardown"] = self._teardown_of_subclass

    def teardown(self) -> None:
        """Close the system, record what the example covered, and raise its failure, if any."""
        __tracebackhide__ = True
        # Hypothesis calls this method in a `finally`, so a rule's exception is the current one.
        raised = sys.exception()
        if raised is self._this_example.outer_error:
            raised = None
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
        if failure is not None:
            self._close(failure.error)
            raise failure.error
        self._close(self._failure or raised)
        if raised is not None:  # It is already on its way to Hypothesis.
            return
        if self._failure is not None:  # an `assume` or a skip inside a call
            raise self._failure
        if self._examples is not None:
            self._record_pass(self._examples)

    def _teardown_of_subclass(self) -> None:
        """Call an override of `teardown`, and raise the failure if it never reaches `super()`."""
        __tracebackhide__ = True
        try:
            type(self).teardown(self)
        finally:
            has_failed = self._failure is not None
            if self._examples is not None:
                has_failed |= self._examples.coverage.has_failed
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
            started = started_examples()
            if started is not None and raised is not None:
                started.shrinking.add_example(state.resets, None, can_replay=False)
            return None
        shrinking = examples.shrinking
        is_interrupted = isinstance(raised, KeyboardInterrupt)
        is_ignored = is_abandoned(raised)
        failure = self._failed(self._failure)
        has_passed = failure is None and raised is None
        has_run_to_its_end = not (is_interrupted or is_ignored)
        if has_run_to_its_end:
            # The same draws may have failed before, and must then fail again.
            failure = examples.failure(failure)
        # An exception that follows the abandonment only comes from unwinding a subclass's rule.
        known = failure
        if known is None and not is_ignored:
            known = self._failed(raised)
        examples.coverage.has_failed |= known is not None
        # A fixed program fails before any rule of a subclass runs, so all its calls are known.
        knows_calls = self._knows_every_step() or examples.fixed.failed is not None
        is_accepted_failure = failure is not None and not is_ignored
        can_replay = knows_calls and is_accepted_failure
        is_printed = is_final_example() and not is_interrupted
        if not is_printed:
            shrinking.add_example(state.resets, known, can_replay=can_replay, is_ignored=is_ignored)
            return failure
        if shrinking.would_lose_best(known):
            return shrinking.unreplayed(has_passed=has_passed)
        if failure is None:
            shrinking.add_final_notes(known, self._steps_printed_by_hypothesis(), None)
            return None
        if can_replay:
            return self._shrunk_final_failure(shrinking, failure, has_passed=has_passed)
        return self._final_failure(shrinking, failure, has_passed=has_passed)

    def _shrunk_final_failure(
        self, shrinking: Shrinking, failure: Failure, *, has_passed: bool
    ) -> Failure:
        """Shrink the failure of the final example by replaying its calls, and add its notes.

        With `has_passed`, the example failed only in an earlier execution.
        """
        shown = shrinking.reduced(failure, self._replay, self._simplest, self._own_value())
        if shrinking.has_resets_left:
            has_passed = self._replay(shown.case) is None
        elif shown.case != failure.case:
            has_passed = False  # It has failed during shrinking, and so after the final example.
        steps = self._steps_printed_by_hypothesis()
        if steps and shown.has_other_steps_than(failure):
            # Hypothesis has already printed the first step, which creates the machine.
            steps = shown.steps(type(self).__name__)[1:]
        if has_passed:
            shown.error.add_note(NOT_REPRODUCIBLE)
            factory = None  # A regression test would mostly pass.
        elif isinstance(self._adapter, ObjectSystem):
            factory = ClassUnderTest(self._capabilities.implementation.name, self._adapter.is_async)
        else:
            factory = ClassUnderTest("")  # A regression test needs a class.
        shrinking.add_final_notes(shown, steps, factory)
        return shown

    def _final_failure(
        self, shrinking: Shrinking, failure: Failure, *, has_passed: bool
    ) -> Failure:
        """Add the notes to a failure whose calls cannot be replayed. Hypothesis has shrunk it."""
        shown = shrinking.strongest(failure)
        steps = self._steps_printed_by_hypothesis()
        if shown.has_other_steps_than(failure):
            steps = []
        if has_passed:
            shown.error.add_note(NOT_REPRODUCIBLE)
        shrinking.add_final_notes(shown, steps, None)
        return shown

    def _steps_printed_by_hypothesis(self) -> list[str]:
        return [line for line in self._this_example.output if line != NO_CALL]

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
        if is_final_example():
            failure = started.shrinking.unreplayed()
            if failure is not None:
                raise failure.error
        if is_failure(raised):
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
            if self._outranks_closing_error(raised):
                raised.add_note(f"Closing the system failed too: {cut(str(error), 200)}")
                return
            self._record_closing_error(error, is_ignored=is_abandoned(raised))
            raise

    def _outranks_closing_error(self, raised: BaseException | None) -> TypeGuard[BaseException]:
        """A broken system often fails to close too, which must not hide the first failure."""
        if self._is_driven_by_hypothesis() and self._failed(raised) is not None:
            return True
        return isinstance(raised, KeyboardInterrupt | RuleBroken)

    def _record_closing_error(self, error: Exception, *, is_ignored: bool) -> None:
        examples = self._examples
        if examples is None:
            return
        failure = self._failed(error)
        if failure is not None:
            examples.coverage.has_failed = True
            examples.shrinking.add_example(0, failure, can_replay=False, is_ignored=is_ignored)
