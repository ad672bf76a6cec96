"""A machine that has seen a failure fails with it, whatever Hypothesis does with the example."""

import sys
import traceback
from contextlib import suppress
from itertools import count
from unittest import SkipTest

import hypothesis
import pytest
from hypothesis import HealthCheck, settings
from hypothesis import strategies as st
from hypothesis.errors import FailedHealthCheck, FlakyFailure, StopTest
from hypothesis.stateful import initialize, rule, run_state_machine_as_test

from clusckpt.stateful import RuleBroken
from clusckpt.stateful.coverage import UNREPORTED, take_reports
from clusckpt.testkit import hypothesis_internals as internals
from tests.support.model.machines import bounded
from tests.support.stateful.replicators import Replicator, machine_for

pytestmark = [
    pytest.mark.filterwarnings("ignore::clusckpt.stateful.CoverageWarning"),
]

ROOT = "Software\\App"
EXAMPLES = 3


@pytest.fixture(autouse=True)
def own_reports():
    UNREPORTED.clear()
    yield
    UNREPORTED.clear()


class Breakable(Replicator):
    """Correct until a test breaks it."""

    is_broken = False

    def set_value(self, node, key, name, value):
        """Store wrong data if it is broken."""
        super().set_value(node, key, name, "wrong" if self.is_broken else value)


class Broken(Breakable):
    """Broken from the start."""

    is_broken = True


class Base(machine_for(Breakable)):
    """A machine with small budgets."""

    artifacts = None
    large_trees = False
    max_shrinks = 4

    def violate(self):
        """Make a call that breaks a rule."""
        self.system.is_broken = True
        self.set_value("N1", ROOT, "Port", 1)


def outcome_of(machine, examples=EXAMPLES, **changes):
    """Return what a run raises. A skip must not skip the test that looks for it."""
    how = settings(bounded(examples, 3), suppress_health_check=[*HealthCheck], **changes)
    try:
        run_state_machine_as_test(machine, settings=how)
    except (Exception, SystemExit, pytest.skip.Exception, pytest.fail.Exception) as error:  # noqa: BLE001
        return error
    return None


def throw(error):
    raise error


def overrun(data):
    while True:
        data.draw(st.binary(min_size=3000, max_size=3000))


def swallowed_overrun(data):
    with suppress(StopTest):
        overrun(data)


ABANDONMENTS = {
    "assume": lambda _: hypothesis.reject(),
    "overrun": overrun,
    "swallowed overrun": swallowed_overrun,
    "filter": lambda data: data.draw(st.integers().filter(lambda n: str(n) == "x")),
}
ENDINGS = ABANDONMENTS | {
    "none": lambda _: None,
    "flaky draw": lambda data: data.draw(st.integers()),
    "skip": lambda _: pytest.skip("no cluster"),
    "unittest skip": lambda _: throw(SkipTest()),
    "xfail": lambda _: pytest.xfail("known"),
    "exit": lambda _: sys.exit(0),
    "error": lambda _: throw(OSError()),
}


def once(action, example, always=lambda _: None):
    """Return a machine that calls `action(machine, data)` in one example, and then `always`."""
    numbers = count(1)

    class Machine(Base):
        @initialize(data=st.data())
        def begin(self, data):
            if next(numbers) == example:
                action(self, data)
            always(self)

    return Machine


@pytest.mark.long(keep=["*-0", "assume-*"])
@pytest.mark.parametrize(("example", "limit"), [(1, 0), (2, 1), (EXAMPLES, 6)])
@pytest.mark.parametrize("ending", ENDINGS)
def test_a_violation_that_shows_once_survives_the_end_of_its_example(ending, example, limit):
    def action(machine, data):
        machine.violate()
        ENDINGS[ending](data)

    machine = once(action, example)
    machine.max_shrinks = limit

    error = outcome_of(machine)
    printed = "".join(traceback.format_exception(error))
    (violation,) = error.exceptions if isinstance(error, FlakyFailure) else [error]

    assert isinstance(violation, RuleBroken)
    assert [line for line in str(violation).splitlines() if line not in printed] == []
    assert not take_reports()


@pytest.mark.parametrize("ending", ABANDONMENTS)
def test_an_abandoned_example_without_a_failure_does_not_fail(ending):
    def test_a_rule(machine):
        """So few random steps can miss every rule, which would fail the run."""
        machine.online("R1")
        machine.set_value("N1", ROOT, "Port", 1)
        machine.move("G1", "N2")

    assert outcome_of(once(lambda _, data: ABANDONMENTS[ending](data), 2, test_a_rule)) is None
    assert f"{EXAMPLES} examples" in take_reports()[0]


@pytest.mark.parametrize("number", range(3))
def test_a_rule_that_draws_too_much_does_not_hide_a_violation_of_the_walk(number):
    @hypothesis.seed(number)
    class Machine(Base):
        create_system = Broken
        max_shrinks = 0

        @rule(data=st.data())
        def upload(self, data):
            overrun(data)

    assert isinstance(outcome_of(Machine, 20), RuleBroken)


def test_an_abandoned_violation_fails_without_access_to_the_engine(monkeypatch):
    def action(machine, data):
        machine.violate()
        overrun(data)

    monkeypatch.setattr(internals, "walk_stack", lambda _: ())
    error = outcome_of(once(action, 2))

    assert isinstance(error, FailedHealthCheck)
    assert isinstance(error.__cause__, RuleBroken)


@pytest.mark.parametrize("limit", [0, 6])
@pytest.mark.parametrize("ending", ["assume", "skip", "error"])
def test_a_system_that_cannot_be_reset_afterwards_does_not_hide_a_violation(ending, limit):
    def factory(cluster, registry):
        if UNREPORTED and UNREPORTED[-1].has_failed:
            ENDINGS[ending](None)
        return Breakable(cluster, registry)

    machine = once(lambda machine, _: machine.violate(), 2)
    machine.create_system = staticmethod(factory)
    machine.max_shrinks = limit

    assert isinstance(outcome_of(machine), RuleBroken)


@pytest.mark.parametrize("has_rule", [False, True])
@pytest.mark.parametrize("is_once", [False, True])
@pytest.mark.parametrize("method", ["__init__", "read_key", "close"])
def test_an_error_of_the_system_is_the_result(method, is_once, has_rule):
    numbers = count(1)

    def faulty(*arguments):
        number = next(numbers)
        if number == 3 or (number > 3 and not is_once):
            raise ConnectionError
        return getattr(Replicator, method, lambda _: None)(*arguments)

    class Machine(Base):
        create_system = type("System", (Replicator,), {method: faulty})
        if has_rule:
            start = rule()(lambda self: self.online("R1"))

    assert isinstance(outcome_of(Machine, 4), ConnectionError)
    assert not take_reports()


def test_an_error_in_close_is_kept_if_the_example_is_abandoned():
    def action(machine, data):
        machine.system.close = lambda: throw(ConnectionError())
        overrun(data)

    assert isinstance(outcome_of(once(action, 2)), ConnectionError)


@pytest.mark.parametrize("ending", ["none", "assume", "skip"])
def test_a_teardown_that_never_reaches_its_base_does_not_hide_a_violation(ending):
    class Machine(once(lambda machine, _: machine.violate(), 1)):
        def teardown(self):
            ENDINGS[ending](None)

    assert isinstance(outcome_of(Machine), RuleBroken)


@pytest.mark.parametrize(("system", "expected"), [(Broken, RuleBroken), (Breakable, type(None))])
def test_an_assumption_in_an_operation_rejects_only_an_example_without_a_failure(system, expected):
    numbers = count()

    class Machine(Base):
        create_system = system

        def set_value(self, *arguments):
            super().set_value(*arguments)
            hypothesis.assume(next(numbers) > 0)

    error = outcome_of(Machine, 4)

    assert isinstance(error, expected)
    assert error or "4 examples" in take_reports()[0]


def test_an_exception_that_the_caller_is_handling_does_not_end_the_run():
    try:
        throw(ImportError())
    except ImportError:
        error = outcome_of(Base)

    assert error is None
    assert f"{EXAMPLES} examples" in take_reports()[0]


def test_the_saved_trace_has_the_violation_although_a_rule_resets_the_machine(tmp_path):
    def action(machine, _):
        machine.violate()
        machine.reset(machine.cluster)

    machine = once(action, 1)
    machine.artifacts = tmp_path
    outcome_of(machine)
    (trace,) = tmp_path.glob("*.jsonl")

    assert "wrong" in trace.read_text("utf-8")


@pytest.mark.parametrize(
    ("failures", "limit", "is_reproducible"),
    [(1, 0, False), (1, 99, False), (2, 99, False), (999, 0, True), (999, 99, True)],
)
def test_a_failure_gets_a_test_only_if_its_last_replay_fails(failures, limit, is_reproducible):
    objects = count()

    class Rare(Breakable):
        def set_value(self, *arguments):
            self.is_broken = self.is_broken or next(objects) < failures
            super().set_value(*arguments)

    def create_system(_machine, *arguments):
        system = Breakable(*arguments)
        system.__class__ = Rare  # Its initial values are right.
        return system

    members = {"create_system": create_system, "max_shrinks": limit}
    error = outcome_of(type("Machine", (Base,), members))
    notes = "\n".join(error.__notes__)

    assert isinstance(error, RuleBroken)
    assert ("Not reproducible" not in notes) == is_reproducible
    assert ("def test_regression" in notes) == is_reproducible
