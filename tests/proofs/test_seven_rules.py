"""The seven formulas use observable state only, and broken clusters violate them."""

from collections import Counter
from pathlib import Path

import pytest

import clusckpt
from clusckpt_proofs.engine import check_rule_formulas
from clusckpt_proofs.obligation import Result
from clusckpt_proofs.queries import check_invariant, load_queries
from clusckpt_proofs.rule_checks import BROKEN_CLUSTERS, violation
from clusckpt_spec.readings import MSCS_PAGE, READINGS, WINDOWS_OBSERVED
from clusckpt_spec.system.rule_theorems import PUBLISHED
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import declarations, declare, unbounded
from clusckpt_spec.system.terms import mentioned

ROOT = Path(__file__).parents[2]
DATA = ROOT / "tests/data/queries"
OBSERVABLE = {
    *("under", "claims", "absent", "registry", "status", "owner", "checkpoint", "stored", "copy"),
    *("backed_up", "backup_checkpoint", "backup_stored", "backup_copy"),
}


@pytest.mark.parametrize("rule", PUBLISHED[:6], ids=lambda rule: rule.formula.name)
def test_a_formula_mentions_only_observable_state(rule):
    """It has no history variable and no internal flag, such as `restored`."""
    state = declare(State, unbounded(), MSCS_PAGE)
    symbols = {entry.name for entry in declarations(State)}

    assert mentioned(rule.formula.body(state, state)) & symbols <= OBSERVABLE


def test_every_broken_cluster_and_deviation_violates_its_rule():
    """Each rule has at least two broken clusters."""
    verdicts = [*check_rule_formulas([*READINGS.values()])]
    per_rule = Counter(broken.rule for broken in BROKEN_CLUSTERS)

    assert [verdict.name for verdict in verdicts if verdict.result is not Result.HOLDS] == []
    assert min(per_rule[number] for number in range(1, 8)) >= 2


@pytest.mark.parametrize("broken", BROKEN_CLUSTERS, ids=lambda broken: broken.name)
def test_the_real_cluster_does_not_violate_the_rule_in_the_same_run(broken):
    """The change causes the violation, not the schedule."""
    rule = PUBLISHED[broken.rule - 1]

    assert violation(rule, MSCS_PAGE, {}, broken.schedule).result is Result.FAILS


def test_a_failed_restore_refutes_rule_three_under_windows_observed():
    """The counterexample has the failed restore."""
    (verdict,) = check_rule_formulas([WINDOWS_OBSERVED], PUBLISHED[2].id)

    assert any("fail_restore" in step for step in verdict.story)


def test_restored_is_documented_as_set_by_a_failed_restore():
    """Only a failed restore makes a resource `restored` without its copy."""
    (query,) = load_queries(DATA / "online_without_the_copy.py")
    result = check_invariant(query)

    assert result.verdict == "reachable"
    assert "fail_restore" in str(result)
    for page in ("spec/README.md", "docs/how-to/query-invariants.md"):
        lines = (ROOT / page).read_text("utf-8").splitlines()
        (row,) = (line for line in lines if "`restored(r, p)` |" in line)
        assert "failed" in row


def test_rule_one_does_not_use_the_inconsistent_flag():
    """`inconsistent` outlives the resource, so rule 1 is proved without it."""
    (query,) = load_queries(DATA / "permanent_exemption.py")
    state = declare(State, unbounded(), MSCS_PAGE)

    assert check_invariant(query).verdict == "reachable"
    assert "inconsistent" not in mentioned(PUBLISHED[0].formula.body(state, state))


def test_the_collision_theorem_names_its_exceptions():
    """B gets A's data without a conflict, if its checkpoint is added on A's node."""
    page = (ROOT / "spec/README.md").read_text("utf-8")
    (theorem,) = (line for line in page.splitlines() if "The theorem has two limits" in line)

    assert clusckpt.check(DATA / "added-on-foreign-node.jsonl").status == 0
    assert "It ignores groups" in theorem
    assert "checkpoint is added" in theorem
