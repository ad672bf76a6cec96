"""Every use of Hypothesis's private interface. Each has a fallback for a release that changes it.

| Private name | Without it |
|---|---|
| `_repr_step` | Hypothesis prints the bytes of each step, and not its calls. |
| `_initialize_rules_to_run` | With more `@initialize` rules, fewer examples vary the cluster. |
| the attributes that `@rule` sets | Mutations of an example are not skipped. |
| `current_build_context`, `choices` | Hypothesis reports an intermittent violation as flaky. |
| `wrapped_test` | The same, and the runs of one machine in one test share a coverage report. |
| `is_final`, `with_reporter` | A failure is not shortened, and its trace is not saved. |
| `ConjectureRunner.test_function`, `exit_with`, `ExitReason` | Hypothesis shrinks first, slowly. |
| the same two methods | A failure in an abandoned example is raised as a failed health check. |
| `observer`, `DataObserver` | A failure whose replay draws other data is reported as flaky. |
| `frozen` | An abandoned example is recognized only by the exception that ends it. |
| `generate_mutations_from` | Mutations are drawn before they are skipped, which is slower. |
| `Shrinker.explain` | With a subclass's own rules, shrinking always runs to its limit. |
| `cleanup` | Under `@given`, a violation of `checkpoint_oracle` also fails the later examples. |
| `_current_build_context` | Inside `@given`, `conform` fails the health check for nested tests. |
| `_get_local_constants`, `CONSTANTS_CACHE` | `conform` depends on which modules are imported. |

`tests/stateful/test_internals.py` checks that each name resolves.
"""

import sys
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from inspect import getmembers, isfunction
from traceback import walk_stack
from typing import Any, Final

import hypothesis
from hypothesis.errors import UnsatisfiedAssumption
from hypothesis.stateful import RuleBasedStateMachine, invariant, rule

NO_CALL: Final = "# no call"


class PrintingMachine(RuleBasedStateMachine):
    """A machine whose rules can set `_printed` to the lines that are printed for the step."""

    _printed: Iterable[str] | None = None

    def _repr_step(self, *args: Any, **kwargs: Any) -> str:  # noqa: ANN401 - private types
        lines = self._printed
        self._printed = None
        if lines is None:
            return super()._repr_step(*args, **kwargs)
        *first, last = [*lines] or [NO_CALL]
        for line in first:
            hypothesis.note(line)
        return last


def postpone_initializers(machine: object, first: str) -> Callable[[], None]:
    """Hold back every `@initialize` rule but one, and return a function that releases them."""
    with suppress(Exception):
        pending = vars(machine)["_initialize_rules_to_run"]
        later = [entry for entry in pending if entry.function.__name__ != first]
        if isinstance(pending, list) and len(pending) == len(later) + 1:
            pending[:] = [entry for entry in pending if entry.function.__name__ == first]
            return lambda: vars(machine)["_initialize_rules_to_run"].extend(later)
    return lambda: None


def has_one_rule(machine: type) -> bool:
    """Return whether a machine is known to have exactly one `@rule`."""
    return _marks_one_method(machine, rule())


def has_one_invariant(machine: type) -> bool:
    """Return whether a machine is known to have exactly one `@invariant`."""
    return _marks_one_method(machine, invariant())


def _marks_one_method(machine: type, decorator: Callable[..., object]) -> bool:
    with suppress(Exception):
        markers = {name for name in vars(decorator(lambda _: None)) if not name.startswith("__")}
        marked = getmembers(machine, lambda member: all(hasattr(member, name) for name in markers))
        return len(marked) == 1
    return False


def current_draws() -> object | None:
    """Return a hashable record of all that the present example has drawn, or None."""
    with suppress(Exception):
        draws = _context().data.choices
        hash(draws)
        return draws if isinstance(draws, tuple) and draws else None
    return None


def current_test() -> object | None:
    """Return the test function, which Hypothesis creates for each run, or None."""
    with suppress(Exception):
        return test if isfunction(test := _context().wrapped_test) else None
    return None


def is_final_example() -> bool:
    """Return whether Hypothesis is running a failure again in order to print it."""
    with suppress(Exception):
        return _context().is_final is True
    return False


def can_detect_final_example() -> bool:
    """Return whether `is_final_example` works with this release."""
    with suppress(Exception):
        return isinstance(_context().is_final, bool)
    return False


def after_example(finish: Callable[..., None]) -> None:
    """Call `finish(has_failed=...)` when the present example ends, if one is running.

    An exception that it raises fails that example.
    """
    outer = sys.exception()  # The caller may be handling one already.

    def end() -> None:
        __tracebackhide__ = True
        raised = sys.exception()
        if raised is outer or isinstance(raised, UnsatisfiedAssumption):
            finish(has_failed=False)
        elif isinstance(raised, Exception):
            finish(has_failed=True)

    with suppress(Exception):
        sys.modules["hypothesis.control"].cleanup(end)


@contextmanager
def outside_example() -> Iterator[None]:
    """Hide the caller's example from Hypothesis, whose `find` would count as a nested test."""
    with ExitStack() as stack:
        with suppress(Exception):
            present = vars(sys.modules["hypothesis.control"])["_current_build_context"]
            stack.enter_context(present.with_value(None))
        yield


def allow_other_draws() -> None:
    """Keep Hypothesis from comparing the present example's draws with those of earlier examples.

    In the final example, its complaint about a difference would replace the failure.
    """
    with suppress(Exception):
        data = _context().data
        data.observer = sys.modules[type(data).__module__].DataObserver()


def is_abandoned(raised: BaseException | None) -> bool:
    """Return whether Hypothesis has given up the present example, and ignores what it raises.

    It does so if the example draws too much, or if a filter finds no value.
    """
    with suppress(Exception):
        return bool(_context().data.frozen)
    return not isinstance(raised, Exception | KeyboardInterrupt | None)


@contextmanager
def withheld_output() -> Iterator[list[str]]:
    """Collect the steps and notes that Hypothesis would print."""
    lines: list[str] = []
    with ExitStack() as stack:
        with suppress(Exception):
            stack.enter_context(sys.modules["hypothesis.reporting"].with_reporter(lines.append))
        yield lines


@contextmanager
def without_local_constants() -> Iterator[None]:
    """Keep Hypothesis from drawing the literals of imported modules, which has no setting.

    Parsing those modules takes seconds, and a seed would give other programs after an edit.
    """
    with ExitStack() as stack:
        with suppress(Exception):
            providers = sys.modules["hypothesis.internal.conjecture.providers"]
            none = providers.Constants()
            # Other tests in this process keep their own cache, which has those literals.
            for name, value in (("_get_local_constants", lambda: none), ("CONSTANTS_CACHE", {})):
                stack.callback(setattr, providers, name, getattr(providers, name))
                setattr(providers, name, value)
        yield


class Engine:
    """The loop that generates and shrinks the present example. No setting limits its attempts."""

    def __init__(self) -> None:
        """Find it on the stack."""
        self.has_stopped = False
        self.is_guarded = False
        self._is_exiting = False
        self._runner = _caller("ConjectureRunner", "test_function")

    @property
    def is_explaining(self) -> bool:
        """Whether it has finished shrinking, and only varies arguments to comment on them."""
        return _caller("Shrinker", "explain") is not None

    def skip_mutations(self) -> None:
        """Make it draw new examples only; see `Examples.is_mutation`."""
        if hasattr(self._runner, "generate_mutations_from"):
            self._runner.generate_mutations_from = lambda *_: None

    def guard(self, *, before_exit: Callable[[], None], on_error: Callable[[], None]) -> None:
        """Call a function when the loop ends. An exception that it raises is the test's result.

        Args:
            before_exit: called if the loop ends normally.
            on_error: called if a later example aborts it, with a skip, a failed health check or
                a complaint about flakiness.
        """
        try:
            exit_with = self._runner.exit_with
            test_function = self._runner.test_function
        except AttributeError:
            return

        def guarded_exit(*arguments: object) -> None:
            __tracebackhide__ = True
            self._is_exiting = True  # It leaves the loop with an exception, which is no error.
            before_exit()
            exit_with(*arguments)

        def guarded_test(*arguments: object) -> object:
            __tracebackhide__ = True
            try:
                return test_function(*arguments)
            except BaseException as error:
                if not (self._is_exiting or isinstance(error, KeyboardInterrupt)):
                    on_error()
                raise

        with suppress(Exception):
            self._runner.exit_with = guarded_exit
            self._runner.test_function = guarded_test
            self.is_guarded = True

    def stop(self) -> None:
        """Make it report its best failure in place of running another example."""
        with suppress(Exception):
            reason = sys.modules[type(self._runner).__module__].ExitReason.max_shrinks
            exit_with = self._runner.exit_with

            def leave(*_: object) -> None:
                __tracebackhide__ = True
                self.has_stopped = not self.is_explaining
                exit_with(reason)

            self._runner.test_function = leave


def _caller(kind: str, method: str) -> Any:  # noqa: ANN401 - a private type
    """Return the object whose method is on the stack, or None."""
    for frame, _ in walk_stack(sys._getframe()):  # noqa: SLF001 - documented
        if frame.f_code.co_qualname == f"{kind}.{method}":
            return frame.f_locals.get("self")
    return None


def _context() -> Any:  # noqa: ANN401 - a private type
    return sys.modules["hypothesis.control"].current_build_context()
