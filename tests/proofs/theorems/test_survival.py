"""`setting_survives` follows from the page alone, and a verdict needs every part of its proof."""

from functools import cache

import pytest
import z3

from clusckpt_proofs import Result, obligations
from clusckpt_proofs.examples.broken_clusters import (
    KEY,
    N1,
    N2,
    NEW,
    OLD,
    ONLINE,
    R1,
    STOPPED,
    SUBKEY,
    WITHOUT_ONE_PREMISE,
    WRITTEN,
    keeps,
    sets,
    start,
)
from clusckpt_proofs.examples.rule_checks import Execution, rule_checks
from clusckpt_proofs.proving.unbounded import check_unsat
from clusckpt_proofs.rule_verdicts import rule_verdicts
from clusckpt_spec.readings import MSCS_PAGE, READINGS, WINDOWS_OBSERVED
from clusckpt_spec.system import survival
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.events import Event
from clusckpt_spec.system.rule_theorems import PAGE
from clusckpt_spec.system.seven_rules import setting_survives
from clusckpt_spec.system.symbols import Role, declarations, unbounded
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import mentioned
from tests.support.proofs.page_runs import HIDDEN

THEOREM = "Theorem setting_survives"
ELSEWHERE = (("crash", (N1,)), ("failover", (R1, N2)), *start(R1))
INSTALLED = (("write", (N1, KEY, NEW)), ("add_checkpoint", (R1, KEY)))
IN_ORDER = (("begin_offline", (R1,)), ("save", (R1, KEY)), ("complete_offline", (R1,)))


@cache
def every_name(reading):
    """The names of all obligations of a reading."""
    return frozenset(one.name for one in (*obligations([reading]), *rule_checks(reading)))


def verdicts(reading, holding):
    """The verdicts as they are printed, by title."""
    return {one.title: one.words for one in rule_verdicts(reading, None, holding)}


def test_theorem_is_proved_without_the_detailed_system():
    """Its obligation mentions no action's argument, internal flag or history variable."""
    (proof,) = (one for one in obligations([MSCS_PAGE]) if one.name.endswith("/setting_survives"))
    symbols = mentioned(z3.And(proof.refutation()))
    history = {one.name for one in declarations(CHECKPOINTS.state_type) if one.role is Role.HISTORY}

    assert proof.verdict().result is Result.HOLDS
    assert symbols.isdisjoint({*history, "restored", "dirty", "saved", "alone", "resource", "root"})


def test_every_premise_has_a_cluster_that_violates_only_it():
    """`clusckpt prove` executes each of them."""
    broken = [PAGE[cluster.number - 1].formula for cluster in WITHOUT_ONE_PREMISE]

    assert broken == list(survival.PREMISES)


@pytest.mark.parametrize(
    ("reading", "statement", "schedule"),
    [
        (MSCS_PAGE, setting_survives, WRITTEN + ELSEWHERE),
        (MSCS_PAGE, setting_survives, INSTALLED + ELSEWHERE),
        (WINDOWS_OBSERVED, survival.delayed_guarantee, INSTALLED + ELSEWHERE),
        (WINDOWS_OBSERVED, survival.delayed_guarantee, STOPPED + ELSEWHERE),
        (WINDOWS_OBSERVED, survival.delayed_guarantee, WRITTEN + IN_ORDER + ELSEWHERE),
        (
            WINDOWS_OBSERVED,
            survival.delayed_guarantee,
            (*STOPPED, ("write", (N1, KEY, OLD)), *start(R1), *ELSEWHERE),
        ),
    ],
    ids=[
        "crash",
        "installer",
        "installer, delayed",
        "captured",
        "offline in order",
        "offline edit and second crash",
    ],
)
def test_theorem_applies_to_an_ordinary_failover(reading, statement, schedule):
    """No exception occurs, so a cluster that does not restore breaks the theorem."""
    real = Execution(reading, schedule)
    broken = Execution(reading, schedule, {"restore": keeps("registry")})
    registry = [one.name for one in real.program.symbols].index("registry")

    assert real.states[-1][registry][N2][KEY] == NEW
    assert real.losses(real.guarantee(statement)) == set()
    assert broken.losses(broken.guarantee(statement)) == {frozenset()}


def test_the_weaker_theorem_is_stated_in_observable_terms():
    """Its proof uses `severed`, and its statement does not."""
    run = Execution(WINDOWS_OBSERVED, ())
    guarantee = run.guarantee(survival.delayed_guarantee)
    parts = [guarantee.start, guarantee.conclusion, guarantee.superseded, guarantee.captured]
    used = mentioned(z3.And(*parts, guarantee.comes_online, *guarantee.all_exceptions.values()))

    assert used.isdisjoint(HIDDEN)
    assert "deleted root" in guarantee.all_exceptions


def test_a_deleted_root_counts_only_until_the_next_start():
    """After a restart, a change that is saved at offline is guaranteed again."""
    deleted = (*ONLINE, ("delete_tree", (N1, KEY)), ("fail", (R1,)), *start(R1), WRITTEN[-1])
    run = Execution(WINDOWS_OBSERVED, (*deleted, *IN_ORDER, *start(R1)), {"save": keeps("copy")})

    assert frozenset() in run.losses(run.guarantee(survival.delayed_guarantee))


def test_a_value_as_a_leaf_keeps_its_guarantee_if_another_is_written_at_a_start():
    """`SUBKEY` is one value of `KEY`, and the data of `KEY` is its other values."""
    setting = (*ONLINE, ("write", (N1, SUBKEY, NEW)), *IN_ORDER)
    writes_at_start = (*start(R1)[:2], ("write", (N1, KEY, NEW)), start(R1)[2])
    schedule = (*setting, *writes_at_start, *ELSEWHERE)
    real = Execution(WINDOWS_OBSERVED, schedule)
    skips_subkeys = {
        "restore": lambda step, s, _, root: sets(
            registry=lambda s, t, n, k: z3.If(k == root, t.registry(n, k), s.registry(n, k))
        )(step, s)
    }
    broken = Execution(WINDOWS_OBSERVED, schedule, skips_subkeys)

    assert real.losses(real.guarantee(survival.delayed_guarantee)) == set()
    assert frozenset() in broken.losses(broken.guarantee(survival.delayed_guarantee))


@pytest.mark.parametrize("reading", [MSCS_PAGE, WINDOWS_OBSERVED], ids=lambda one: one.name)
def test_design_without_a_key_collision_has_no_collision_exception(reading):
    """This links the theorem to what `clusckpt review` checks."""
    system = TransitionSystem(CHECKPOINTS, reading, unbounded())
    s, (r, p, k, d) = system.before, survival.elements(system.before)
    collision = survival.delayed_guarantee(s, system.after, r, p, k, d).exceptions["collision"]
    given = [*system.axioms.values(), system.invariant, s.checkpoint(r, p), s.under(p, k)]

    assert check_unsat([*given, s.alone(r), collision]).result is Result.HOLDS


def test_every_event_is_used():
    """No event symbol is left out of both the page and the theorems."""
    system = TransitionSystem(CHECKPOINTS, WINDOWS_OBSERVED, unbounded())
    claims = (one.claim(system.before, system.after) for one in CHECKPOINTS.step_theorems)

    assert {one.name for one in declarations(Event)} <= mentioned(
        z3.And([claim.formula() for claim in claims])
    )


@pytest.mark.parametrize("reading", READINGS.values(), ids=lambda one: one.name)
def test_verdicts_match_the_table_of_readings(reading):
    """If every obligation holds, each formula is either proved or false."""
    *formulas, theorem = rule_verdicts(reading, None, every_name(reading))

    assert [one.truth for one in formulas] == [
        "proved" if entry.holds_under(reading) else "false" for entry in PAGE
    ]
    assert theorem.truth == ("proved" if reading.name in {"mscs-page", "kb174070"} else "false")


@pytest.mark.parametrize(
    ("missing", "not_proved"),
    [
        ("theorem/backup_includes_checkpoints/backup", ["5"]),
        ("theorem/setting_survives", [THEOREM]),
        ("theorem/list_otherwise_stays/crash", ["11", THEOREM]),
        ("theorem/restored_key_stays_the_copy/initial", ["2", "3", "6", THEOREM]),
        ("step/registry_is_a_tree/write", [*"123456", *map(str, range(8, 15)), THEOREM]),
    ],
)
def test_an_obligation_that_does_not_hold_withdraws_what_rests_on_it(missing, not_proved):
    """A lemma, a premise or an invariant counts as much as the formula's own obligations."""
    found = verdicts(MSCS_PAGE, every_name(MSCS_PAGE) - {f"mscs-page/checkpoints/{missing}"})

    assert [title.split(".")[0] for title in found if found[title] == "not proved"] == not_proved


def test_a_weaker_claim_is_named_only_if_it_is_proved():
    """Without its counterexample, the theorem is not called false either."""
    names = every_name(WINDOWS_OBSERVED)
    weaker = "windows-observed/checkpoints/theorem/captured_setting_survives/crash"
    counterexample = "windows-observed/rules/counterexample/setting_survives"

    assert len(rule_verdicts(WINDOWS_OBSERVED, None, names)[-1].details) == 2
    assert len(rule_verdicts(WINDOWS_OBSERVED, None, names - {weaker})[-1].details) == 1
    assert verdicts(WINDOWS_OBSERVED, names - {counterexample})[THEOREM] == "not proved"
