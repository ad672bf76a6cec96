"""The claims of the `lists` and `containers` systems hold, and their premises are necessary."""

import pytest

from clusckpt_proofs.examples.premises import FiniteSystem
from clusckpt_proofs.proving.batches import Batch
from clusckpt_proofs.proving.decode import Counterexample
from clusckpt_proofs.proving.obligation import Result
from clusckpt_spec.prose.clauses import Clause
from clusckpt_spec.readings import MSCS_PAGE, READINGS, WINDOWS_OBSERVED, Reading
from clusckpt_spec.system.calls import CALLS
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.containers import CONTAINERS
from clusckpt_spec.system.lists import LISTS
from clusckpt_spec.system.symbols import Role, declarations, declare, unbounded, variables
from clusckpt_spec.system.system import Specification
from clusckpt_spec.system.terms import mentioned
from tests.support.spec.system.small_variants import VARIANTS, proofs

SMALL = (LISTS, CONTAINERS)
BY_NAME = pytest.mark.parametrize("specification", SMALL, ids=lambda one: one.name)
BY_READING = pytest.mark.parametrize("reading", READINGS.values(), ids=lambda one: one.name)
OTHERS = [one for one in READINGS.values() if one not in (MSCS_PAGE, WINDOWS_OBSERVED)]
"""Under those two, `tests/proofs` discharges every obligation of every system."""
ACTIONS = [(one, action) for one in SMALL for action in one.actions]


@pytest.fixture(scope="module")
def batch() -> Batch:
    """A shared batch, so that obligations with the same terms are proved only once."""
    return Batch()


@pytest.mark.long(keep=["lists"])
@BY_NAME
def test_every_obligation_holds(batch: Batch, specification: Specification) -> None:
    """The proofs also cover the other readings, for any size."""
    wanted = [one for reading in OTHERS for one in proofs(specification, reading)]
    verdicts = list(map(batch.verdict, wanted))

    assert verdicts
    assert [one.name for one in verdicts if one.result is not Result.HOLDS] == []


@pytest.mark.long(
    keep=[
        "containers-mscs-page, A9 case-sensitive",
        "*-kind-only",
        "lists-mscs-page, A25 logged-*",
        "lists-ms-cmrp, A2 saved, A10*",
    ]
)
@pytest.mark.parametrize("reading", VARIANTS, ids=lambda one: one.name)
@BY_NAME
def test_other_choices_are_proved_too(
    batch: Batch, specification: Specification, reading: Reading
) -> None:
    """The claims also hold under choices that no built-in reading makes."""
    verdicts = list(map(batch.verdict, proofs(specification, reading)))

    assert [one.name for one in verdicts if one.result is not Result.HOLDS] == []


@pytest.mark.long(keep=["live-pair-containers", "ms-cmrp-lists", "vcs-regrep-containers"])
@BY_NAME
@pytest.mark.parametrize("reading", OTHERS, ids=lambda one: one.name)
def test_every_premise_is_needed(specification: Specification, reading: Reading) -> None:
    """Dropping any premise of an invariant lets an executed step violate it."""
    finite = FiniteSystem(specification, reading)
    not_needed = []
    for invariant in specification.invariants_under(reading):
        for premise in invariant.claim(finite.system.before).premises:
            found = finite.counterexample(invariant, premise)
            if not isinstance(found, Counterexample) or not found.violates(invariant, premise):
                not_needed.append((invariant.name, premise))

    assert not_needed == []


@BY_READING
def test_guards_and_state_do_not_depend_on_history(reading: Reading) -> None:
    steering = set()
    for specification, action in ACTIONS:
        state = declare(specification.state_type, unbounded(), reading)
        step = action.clause(state, *action.arguments(state.sorts))
        entries = declarations(specification.state_type)
        history = {entry.name for entry in entries if entry.role is Role.HISTORY}
        terms = [
            getattr(step.after, entry.name)(*variables(state.sorts, entry))
            for entry in entries
            if entry.name not in history
        ]
        for term in (step.guard, *terms):
            steering |= {(action.name, name) for name in mentioned(term) & history}

    assert steering == set()


def test_add_updates_the_history_variable() -> None:
    """An add updates a history variable, based on its previous value."""
    state = declare(LISTS.state_type, unbounded(), READINGS["mscs-page"])
    add = next(one for one in LISTS.actions if one.name == "list_root")
    step = add.clause(state, *add.arguments(state.sorts))
    (entry,) = (one for one in declarations(LISTS.state_type) if one.name == "standing")

    after = getattr(step.after, entry.name)(*variables(state.sorts, entry))

    assert "standing" in mentioned(after)


def _clauses(specification: Specification) -> list[Clause]:
    """Every action, invariant and theorem."""
    return [
        *specification.actions,
        *specification.invariants,
        *specification.theorems,
        *specification.step_theorems,
    ]


def test_names_are_unique_across_specifications() -> None:
    every: tuple[Specification, ...] = (CHECKPOINTS, CALLS, *SMALL)
    symbols = [entry.name for one in every for entry in declarations(one.state_type)]
    clauses = [clause.name for one in every for clause in _clauses(one)]

    assert len(symbols) == len(set(symbols))
    assert len(clauses) == len(set(clauses))


@BY_NAME
def test_every_clause_cites_a_rule(specification: Specification) -> None:
    clauses = _clauses(specification)

    assert [one.name for one in clauses if not one.rules] == []
    assert [one.name for one in clauses if not one.purpose.endswith((".", ")"))] == []
