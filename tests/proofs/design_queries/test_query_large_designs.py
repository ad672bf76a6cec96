"""Queries about a design of real size, in its own names, with natural counterexamples."""

import pytest

import clusckpt
from clusckpt.files.errors import UnusableInput
from clusckpt_proofs import check_invariant
from clusckpt_proofs.examples.broken_clusters import KEY, N1, NEW, OLD, R1, SUBKEY
from clusckpt_proofs.examples.rule_checks import Execution
from clusckpt_proofs.queries import invariant, load_queries
from clusckpt_spec.readings import WINDOWS_OBSERVED
from clusckpt_spec.system.seven_rules import setting_survives
from clusckpt_spec.system.survival import delayed_guarantee
from tests.support.proofs.large_designs import SHOP, random_design, verdicts
from tests.support.samples import matching


def ask(prefix, design=None):
    (query,) = load_queries(matching(SHOP, f"{prefix}_*.py")[0])
    return check_invariant(query, design=design and SHOP / design)


@pytest.mark.long
def test_twenty_resources_are_proved():
    assert ask("t5", "shop.yaml").verdict == "proved"


@pytest.mark.long
def test_collision_is_one_group_move_and_two_starts_of_the_whole_design():
    result = ask("t5", "shop-clash.yaml")

    # The group has four resources.
    assert sorted(result.steps) == sorted(
        [*["move"] * 4, *["begin_online", "restore", "complete_online"] * 2]
    )
    assert len(result.trace.header.cluster.resources) == 20
    assert clusckpt.check(result.trace, other_readings=False).passed


def test_a_crash_is_preferred_to_a_lost_copy():
    steps = ask("f1").steps

    assert {"write", "crash"} <= {*steps}
    assert "lose_copy" not in steps


@pytest.mark.long
def test_query_uses_names_and_predicates():
    assert ask("s2", "shop.yaml").verdict == ask("s3").verdict == "proved"


def test_false_claim_about_a_name_is_violated():
    query = invariant()(lambda s: s.owner("OrdersSvc") == "NODE1")

    assert check_invariant(query, design=SHOP / "shop.yaml").verdict == "violated"


def test_unknown_name_is_refused():
    query = invariant()(lambda s: s.owner("OrderSvc") != "NODE4")

    with pytest.raises((UnusableInput, ValueError), match="OrdersSvc"):
        check_invariant(query, design=SHOP / "shop.yaml")


def test_implication_in_a_reachability_question_leaves_it_unknown():
    result = ask("s6")

    assert result.verdict == "unknown"
    assert "premise is false" in result.summary


@pytest.mark.long(keep=["0"])
@pytest.mark.parametrize("seed", [0, 6])
def test_query_agrees_with_review(tmp_path, seed):
    found, expected = verdicts(tmp_path, random_design(seed, 5 + 2 * seed, 4))

    assert found == expected


def test_removed_nested_root_is_an_exception_of_the_weaker_theorem_only():
    """spec/README.md therefore lists it as a further condition."""
    steps = (
        *(("write", (N1, key, OLD)) for key in (KEY, SUBKEY)),
        ("add_checkpoint", (R1, SUBKEY)),
        ("write", (N1, SUBKEY, NEW)),
        ("add_checkpoint", (R1, KEY)),
        ("begin_online", (R1,)),
        *(("restore", (R1, key)) for key in (KEY, SUBKEY)),
        ("remove_checkpoint", (R1, SUBKEY)),
        ("complete_online", (R1,)),
    )
    run = Execution(WINDOWS_OBSERVED, steps, roots=(KEY, SUBKEY))

    assert [*map(set, run.losses(run.guarantee(setting_survives)))] == [set()]
    assert [*map(set, run.losses(run.guarantee(delayed_guarantee)))] == [{"nested root"}]
