"""The formulas of the page use observable state only, and broken clusters violate them."""

from collections import Counter
from dataclasses import replace
from pathlib import Path

import pytest
from z3 import And, Exists, If

import clusckpt
from clusckpt_proofs.examples.broken_clusters import (
    ADDED,
    BROKEN_CLUSTERS,
    DATABASE_RESTORE,
    EDITED,
    KEY,
    N1,
    N2,
    NEW,
    OLD,
    ONLINE,
    OTHER_KEY,
    R1,
    R2,
    SUBKEY,
    WITHOUT_ONE_PREMISE,
    WRITTEN,
    keeps,
    sets,
    start,
)
from clusckpt_proofs.examples.rule_checks import Execution, rule_checks
from clusckpt_proofs.proving.obligation import Result
from clusckpt_proofs.queries import check_invariant, load_queries
from clusckpt_spec.readings import MSCS_PAGE, READINGS, WINDOWS_OBSERVED
from clusckpt_spec.system.rule_theorems import OURS, PAGE, PUBLISHED
from clusckpt_spec.system.state import NEVER, State, above, online
from clusckpt_spec.system.symbols import bound, declarations, declare, unbounded
from clusckpt_spec.system.terms import mentioned
from tests.support.proofs.page_runs import OBSERVABLE, satisfies_the_page
from tests.support.proofs.unseen_clusters import UNSEEN
from tests.support.samples import TEST_DATA

ROOT = Path(__file__).parents[3]
DATA = TEST_DATA / "queries"


def restores_nothing_if_roots_may_nest(step, s, resource, _root):
    """The restore is skipped for any resource whose design allows a nested pair."""
    i, j = bound(s, "key", "i j")
    nested = Exists([i, j], And(s.claims(resource, i), s.claims(resource, j), above(s, i, j)))
    restored = step.after.registry
    after = step.after.updated(registry=lambda n, k: If(nested, s.registry(n, k), restored(n, k)))
    return replace(step, after=after)


def stores_any_write(step, s, node, key, _data):
    """A write on any node becomes the copy."""

    def copy(r, p, k):
        taken = And(online(s, r), s.under(p, key), s.under(p, k))
        return If(taken, step.after.registry(node, k), s.copy(r, p, k))

    return replace(step, after=step.after.updated(copy=copy))


def wipes_other_nodes(step, s, resource, _root):
    """A restore empties the registries of the other nodes."""
    restored = step.after.registry
    return replace(
        step,
        after=step.after.updated(
            registry=lambda n, k: If(n == s.owner(resource), restored(n, k), s.absent())
        ),
    )


def starting(*roots):
    """The steps that bring R1 online with these roots."""
    return (start(R1)[0], *(("restore", (R1, root)) for root in roots), start(R1)[2])


DISCARDS = sets(stored=lambda *_: NEVER, copy=lambda s, *_: s.absent())
NESTED = (("write", (N1, KEY, OLD)), ("write", (N1, SUBKEY, OLD)), ("write", (N1, OTHER_KEY, OLD)))
REVIEWED = {
    "saves the local tree at a start": (
        12,
        {
            "begin_online": sets(
                copy=lambda s, _, r, p, k: If(
                    And(s.stored(r, p), s.under(p, k)), s.registry(s.owner(r), k), s.copy(r, p, k)
                )
            )
        },
        EDITED + start(R1),
    ),
    "discards the copy at an offline": (
        12,
        {"complete_offline": DISCARDS},
        (*WRITTEN, ("begin_offline", (R1,)), ("complete_offline", (R1,))),
    ),
    "discards the copy at a failure": (12, {"fail": DISCARDS}, (*WRITTEN, ("fail", (R1,)))),
    "discards the copy at a crash": (12, {"crash": DISCARDS}, (*WRITTEN, ("crash", (N1,)))),
    "stores a passive node's write": (
        12,
        {"write": stores_any_write},
        (*ONLINE, ("write", (N2, KEY, NEW))),
    ),
    "deletes everybody's checkpoints": (
        11,
        {"delete": sets(checkpoint=lambda *_: NEVER, stored=lambda *_: NEVER)},
        (*ADDED, ("delete", (R2,))),
    ),
    "stores no first copy": (8, {"add_checkpoint": keeps("stored", "copy")}, ADDED),
    "clears the backup later": (
        13,
        {"begin_online": sets(backup_copy=lambda s, *_: s.absent())},
        (*ADDED, ("backup", ()), *start(R1)),
    ),
    "restores a database without its checkpoints": (
        9,
        {"restore_database": sets(checkpoint=lambda *_: NEVER, stored=lambda *_: NEVER)},
        (*ADDED, ("backup", ()), *DATABASE_RESTORE),
    ),
    "wipes other nodes in a restore": (
        10,
        {"restore": wipes_other_nodes},
        (("write", (N2, OTHER_KEY, OLD)), *ONLINE),
    ),
    **{
        f"never restores {name} if the design allows a nested pair": (
            3,
            {"restore": restores_nothing_if_roots_may_nest},
            (
                *NESTED,
                *(("add_checkpoint", (R1, root)) for root in roots),
                ("write", (N1, edited, NEW)),
                *starting(*roots),
            ),
        )
        for name, roots, edited in (
            ("an unrelated root", [OTHER_KEY], OTHER_KEY),
            ("the outer root", [KEY], KEY),
            ("nested roots that agree", [KEY, SUBKEY], SUBKEY),
        )
    },
}
"""Broken clusters that the seven rules alone accept, with the formula that each violates."""


@pytest.mark.parametrize("rule", [*PUBLISHED[:6], *OURS], ids=lambda rule: rule.formula.name)
def test_a_formula_mentions_only_observable_state(rule):
    """It has no history variable and no internal flag, such as `restored`."""
    state = declare(State, unbounded(), MSCS_PAGE)
    symbols = {entry.name for entry in declarations(State)}

    assert mentioned(rule.formula.body(state, state)) & symbols <= OBSERVABLE


def test_every_broken_cluster_and_deviation_violates_its_rule():
    """Each of Microsoft's rules has at least two broken clusters, and each of ours has one."""
    verdicts = [check.verdict() for reading in READINGS.values() for check in rule_checks(reading)]
    per_rule = Counter(broken.number for broken in (*BROKEN_CLUSTERS, *WITHOUT_ONE_PREMISE))

    assert [verdict.name for verdict in verdicts if verdict.result is not Result.HOLDS] == []
    assert min(per_rule[number] for number in range(1, 8)) >= 2
    assert sorted(per_rule) == [*range(1, len(PAGE) + 1)]


@pytest.mark.parametrize(
    "broken", [*BROKEN_CLUSTERS, *WITHOUT_ONE_PREMISE], ids=lambda broken: broken.name
)
def test_the_real_cluster_does_not_violate_the_rule_in_the_same_run(broken):
    """The change causes the violation, not the schedule, unless the real cluster refuses that."""
    run = Execution(MSCS_PAGE, broken.schedule, of_calls=broken.number == 7)
    try:
        outcome = run.violates(PAGE[broken.number - 1])
    except ValueError as error:
        outcome = "is not enabled" not in str(error)

    assert not outcome


@pytest.mark.parametrize("name", REVIEWED)
def test_cluster_that_the_seven_rules_accepted_is_rejected(name):
    """It violates the expected formula, in a run in which the real cluster violates none."""
    number, changes, schedule = REVIEWED[name]
    roots = (KEY, SUBKEY, OTHER_KEY)

    assert number in Execution(MSCS_PAGE, schedule, changes, roots).violated()
    assert Execution(MSCS_PAGE, schedule, roots=roots).violated() == []


@pytest.mark.parametrize("name", UNSEEN)
def test_cluster_written_without_sight_of_the_page_is_rejected(name):
    """Some step of its run violates some formula."""
    changes, schedule, roots = UNSEEN[name]

    assert Execution(MSCS_PAGE, schedule, changes, roots).violated()


EVERY_BROKEN_CLUSTER = {
    **{
        one.name: (one.changes, one.schedule, (KEY,))
        for one in (*BROKEN_CLUSTERS, *WITHOUT_ONE_PREMISE)
        if one.number != 7
    },
    **{name: (*REVIEWED[name][1:], (KEY, SUBKEY, OTHER_KEY)) for name in REVIEWED},
    **UNSEEN,
}


@pytest.mark.parametrize("name", EVERY_BROKEN_CLUSTER)
def test_no_choice_of_hidden_symbols_excuses_a_broken_cluster(name):
    """The solver gets the observable states and the environment's events, and picks the rest."""
    changes, schedule, roots = EVERY_BROKEN_CLUSTER[name]

    assert not satisfies_the_page(Execution(MSCS_PAGE, schedule, changes, roots))


def test_the_solver_accepts_a_real_run_and_a_discarded_copy_that_is_called_a_loss():
    """So the test above can fail, and `loses` must be the environment's to choose."""
    _, changes, schedule = REVIEWED["discards the copy at a failure"]

    assert satisfies_the_page(Execution(MSCS_PAGE, schedule))
    assert satisfies_the_page(Execution(MSCS_PAGE, schedule, changes), chosen={"loses"})


@pytest.mark.parametrize("drop", ["remove_checkpoint", "lose_copy"])
def test_data_of_a_dropped_nested_root_does_not_come_online(drop):
    """The outer copy is then the only one, so it is restored again."""
    differing = (*NESTED, ADDED[1], ("write", (N1, SUBKEY, NEW)), ("add_checkpoint", (R1, SUBKEY)))
    dropped = (*differing, *starting(KEY, SUBKEY)[:-1], (drop, (R1, SUBKEY)))
    roots = (KEY, SUBKEY)

    with pytest.raises(ValueError, match="complete_online"):
        _ = Execution(MSCS_PAGE, (*dropped, start(R1)[2]), roots=roots).states
    assert Execution(MSCS_PAGE, (*dropped, *start(R1)[1:]), roots=roots).violated() == []


def test_a_failed_restore_refutes_rule_three_under_windows_observed():
    """The counterexample has the failed restore."""
    checks = rule_checks(WINDOWS_OBSERVED)
    (verdict,) = (one.verdict() for one in checks if one.name.endswith(PUBLISHED[2].formula.name))

    assert any("fail_restore" in step for step in verdict.story)


@pytest.mark.long
def test_restored_is_documented_as_set_by_a_failed_restore():
    """Only a failed restore makes a resource `restored` without its copy."""
    (query,) = load_queries(DATA / "online_without_the_copy.py")
    result = check_invariant(query)

    assert result.verdict == "reachable"
    assert "fail_restore" in str(result)
    for page in ("spec/reference/state.md", "docs/reference/queries.md"):
        lines = (ROOT / page).read_text("utf-8").splitlines()
        (row,) = (line for line in lines if "`restored(r, p)` |" in line)
        assert "failed" in row


@pytest.mark.long
def test_rule_one_does_not_use_the_inconsistent_flag():
    """`inconsistent` outlives the resource, so rule 1 is proved without it."""
    (query,) = load_queries(DATA / "permanent_exemption.py")
    state = declare(State, unbounded(), MSCS_PAGE)

    assert check_invariant(query).verdict == "reachable"
    assert "inconsistent" not in mentioned(PUBLISHED[0].formula.body(state, state))


def test_the_collision_theorem_names_its_exceptions():
    """B gets A's data without a conflict, if its checkpoint is added on A's node."""
    page = (ROOT / "spec/reference/model.md").read_text("utf-8")
    (theorem,) = (line for line in page.splitlines() if "The theorem has two limits" in line)

    assert clusckpt.check(DATA / "added-on-foreign-node.jsonl").status == 0
    assert "It ignores groups" in theorem
    assert "checkpoint is added" in theorem
