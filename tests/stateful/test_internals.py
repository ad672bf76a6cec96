"""A release of Hypothesis that changes its private interface does not change a verdict."""

import re
import runpy
from contextlib import nullcontext
from functools import partial
from pathlib import Path
from types import SimpleNamespace

import hypothesis.control
import hypothesis.core
import hypothesis.reporting
import hypothesis.stateful
import pytest
from hypothesis import Phase, settings
from hypothesis.internal.conjecture import providers
from hypothesis.internal.conjecture.shrinker import Shrinker
from hypothesis.stateful import RuleBasedStateMachine, run_state_machine_as_test

import clusckpt
from clusckpt.files.traces.trace_line import CALLS
from clusckpt.stateful import RuleBroken, machine
from clusckpt.stateful.coverage import UNREPORTED
from clusckpt.testkit import hypothesis_internals as internals
from clusckpt.testkit.conformance.generators.search import Batch, search
from tests.support.model.machines import bounded
from tests.support.stateful.drawn_clusters import check_own_rules, drawing
from tests.support.stateful.replicators import NeverSaves, Replicator

pytestmark = [
    pytest.mark.filterwarnings("ignore::clusckpt.stateful.CoverageWarning"),
]

PRIVATE = re.compile(
    r"_repr_step|RULE_MARKER|build_context|\.data\.choices|wrapped_test|_initialize_rules_to_run"
    r"|\.is_final|with_reporter|ConjectureRunner"
    r"|conjecture|_hypothesis_internal|hypothesis\.(internal|control|core|vendor|\w+\._)"
)


def context(choices, test):
    """Return a replacement for `current_build_context`."""
    return lambda: SimpleNamespace(data=SimpleNamespace(choices=choices), wrapped_test=test)


CHANGES = {
    "no context": (hypothesis.control, "current_build_context", None),
    "empty context": (hypothesis.control, "current_build_context", object),
    "other types": (hypothesis.control, "current_build_context", context([1], [])),
    "constants": (hypothesis.control, "current_build_context", context((), "test")),
    "unhashable": (hypothesis.control, "current_build_context", context(([],), None)),
    "no printing hook": (internals.PrintingMachine, "_repr_step", None),
    "no reporter": (hypothesis.reporting, "with_reporter", None),
    "no engine": (internals, "walk_stack", lambda _: ()),
    "no marker": (internals, "rule", lambda: lambda function: function),
}


@pytest.mark.long(keep=["unhashable"])
@pytest.mark.parametrize("change", CHANGES)
def test_verdicts_survive_a_change(monkeypatch, change):
    """The module loads, a bug is found, and the same machine passes once the bug is fixed."""
    owner, name, value = CHANGES[change]
    if value is None:
        monkeypatch.delattr(owner, name)
    else:
        monkeypatch.setattr(owner, name, value)
    runpy.run_path(internals.__file__)
    systems = [NeverSaves]
    tested = drawing(lambda *arguments: systems[-1](*arguments))  # noqa: PLW0108 - looked up late
    with pytest.raises(RuleBroken):
        run_state_machine_as_test(
            tested, settings=settings(bounded(50, 8), phases=[Phase.generate])
        )
    systems.append(Replicator)

    run_state_machine_as_test(tested, settings=bounded(5, 8))
    UNREPORTED.clear()


def test_a_renamed_rule_marker_is_recognized(monkeypatch):
    """Mutations are still skipped."""
    monkeypatch.setattr(hypothesis.stateful, "RULE_MARKER", "renamed")

    class Machine(RuleBasedStateMachine):
        step = hypothesis.stateful.rule()(lambda _: None)

    assert internals.has_one_rule(Machine)


def test_printing_accepts_another_signature():
    """The hook does not read its arguments."""
    state = drawing(Replicator)()
    state._printed = ["state.wait()"]  # noqa: SLF001

    assert state._repr_step(1, other=2) == "state.wait()"  # noqa: SLF001


def test_own_initializers_are_not_undone_if_they_cannot_be_postponed(monkeypatch):
    """An example in which one runs first keeps the simplest cluster."""
    monkeypatch.setattr(
        machine,
        "postpone_initializers",
        lambda _, first: internals.postpone_initializers(SimpleNamespace(), first),
    )

    assert len(check_own_rules()) > 1


def test_only_one_module_uses_the_private_interface():
    """The others need no guard."""
    sources = Path(clusckpt.__file__).parent.rglob("*.py")

    assert [path for path in sources if PRIVATE.search(path.read_text("utf-8"))] == [
        Path(internals.__file__)
    ]


def test_every_private_name_resolves():
    """The fallbacks would otherwise hide that a name has gone."""
    seen = []

    class Machine(internals.PrintingMachine):
        def __init__(self):
            super().__init__()
            assert isinstance(vars(self)["_initialize_rules_to_run"], list)

        @hypothesis.stateful.rule(number=hypothesis.strategies.integers())
        def step(self, number):
            self._printed = ["own text"]
            with internals.withheld_output() as output:
                hypothesis.note("withheld")
            assert internals.current_draws()
            assert internals.current_test()
            seen.append((internals.is_final_example(), output, internals.Engine()))
            seen[-1][2].stop()
            raise ZeroDivisionError(number)

    with pytest.raises(ZeroDivisionError) as failure:
        run_state_machine_as_test(Machine, settings=bounded(100, 5))

    assert [entry[:2] for entry in seen] == [(False, []), (True, ["withheld"])]
    assert seen[0][2].has_stopped
    assert "own text" in failure.value.__notes__
    assert internals.has_one_rule(Machine)
    assert Shrinker.explain.__qualname__ == "Shrinker.explain"


def test_the_end_of_an_example_is_reported():
    """`cleanup` resolves, and runs while the exception of the example is being handled."""
    failures = []

    @settings(phases=[Phase.generate])
    @hypothesis.given(hypothesis.strategies.booleans())
    def example(fails):
        internals.after_example(lambda has_failed: failures.append((fails, has_failed)))
        assert not fails

    with pytest.raises(AssertionError):
        example()

    assert set(failures) == {(False, False), (True, True)}


def test_an_example_can_be_hidden():
    """`_current_build_context` resolves."""
    seen = []

    @hypothesis.given(hypothesis.strategies.none())
    def example(_):
        with internals.outside_example():
            seen.append(hypothesis.currently_in_test_context())
        seen.append(hypothesis.currently_in_test_context())

    example()

    assert seen == [False, True]


@pytest.mark.parametrize("name", ["cleanup", "_current_build_context"])
def test_a_missing_name_for_examples_raises_nothing(monkeypatch, name):
    """Only the support for `@given` is lost."""
    finished = []
    monkeypatch.delattr(hypothesis.control, name)
    with internals.outside_example():
        internals.after_example(lambda has_failed: finished.append(has_failed))  # noqa: PLW0108

    assert not finished


def test_programs_do_not_depend_on_imported_modules(monkeypatch):
    """Hypothesis would mix the literals of local modules into its draws."""

    def generated():
        found = []
        search(Batch(tuple(CALLS), None, seed=0, programs=10), found.append)
        return found

    first = generated()
    literals = partial(providers.Constants, integers={1, 2, 3}, strings={"literal"})
    monkeypatch.setattr(providers, "_get_local_constants", literals)
    monkeypatch.setattr(providers, "CONSTANTS_CACHE", {})

    assert generated() == first
    assert providers._get_local_constants is literals  # noqa: SLF001
    monkeypatch.setattr(
        "clusckpt.testkit.conformance.generators.search.without_local_constants",
        nullcontext,
    )
    assert generated() != first
