"""The questions of a design review get an answer that is true of the whole design."""

import itertools
import json

import pytest
from z3 import And, Implies

import clusckpt
from clusckpt.files.errors import UnusableInput
from clusckpt_proofs import check_invariant
from clusckpt_proofs.queries import (
    for_all,
    invariant,
    load_queries,
    reachable,
    step_property,
    there_exists,
)
from clusckpt_proofs.queries.design import Design
from clusckpt_proofs.queries.design_runs import DesignRun
from tests.support.proofs.design_questions import ask, queries
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "queries"
QUERIES = {query.name: query for query in load_queries(DATA / "design-review/queries.py")}


def answer(query, design, **options):
    chosen = QUERIES[query] if isinstance(query, str) else query
    return check_invariant(chosen, design=DATA / f"design-review/{design}.json", **options)


@pytest.mark.long(keep=["n4_can_be_retired-five-violated", "app0_stays_off_n4-four-proved"])
@pytest.mark.parametrize(
    ("query", "design", "verdict"),
    [
        ("some_resource_is_free_of_collisions", "all_collide", "unreachable"),
        ("app0_stays_off_n4", "four", "proved"),
        ("all_keep_their_data", "pair_32", "violated"),
        ("n4_can_be_retired", "four", "violated"),
        ("n4_can_be_retired", "five", "violated"),
        ("only_pay_and_bill_collide", "forty", "proved"),
        ("only_pay_and_bill_collide", "eight", "proved"),
        ("db_runs_beside_its_disk", "eight", "proved"),
    ],
)
def test_verdict(query, design, verdict):
    result = answer(query, design)

    assert (result.verdict, result.warnings) == (verdict, ())
    if verdict == "violated":
        assert clusckpt.check(result.trace, other_readings=False).passed


def queries_about_owners(design, seed):
    """Return the cheapest queries, which do not mention data."""
    return itertools.islice(queries(design, seed), 6)


@pytest.mark.long(keep=["29-queries_about_owners"])
@pytest.mark.parametrize(
    ("seed", "source"),
    [(29, queries_about_owners), *((seed, queries) for seed in (2, 7, 29))],
)
def test_random_designs_get_the_direct_answer(tmp_path, seed, source):
    answers = ask(tmp_path, seed, source)
    found = [(name, expected, result.verdict) for name, expected, result in answers]

    assert [entry for entry in found if entry[1] != entry[2]] == []
    assert {entry[1] for entry in found} == {"proved", "violated", "reachable", "unreachable"}


@pytest.mark.long
@pytest.mark.parametrize("seed", [2, 5, 29, 36])
def test_random_designs_notice_a_forgotten_collision(tmp_path, seed, monkeypatch):
    monkeypatch.setattr(Design, "is_alone", lambda *_, **__: True)

    assert any(expected != result.verdict for _, expected, result in ask(tmp_path, seed))


@pytest.mark.parametrize("query", ["nothing_collides", "some_resource_is_free_of_collisions"])
def test_shared_container_is_named(query):
    result = answer(query, "box")

    assert result.passed
    assert "Mail and Web (1\\\\Tls)" in "".join(result.warnings)


def test_other_findings_of_review_are_named(tmp_path):
    design = json.loads((DATA / "design-review/four.json").read_text("utf-8"))
    design["resources"][0]["required_keys"] = [{"key": "Software\\Needed"}]
    design["resources"][3]["registry_checkpoints"] = [{"key": "Software\\Apps\\App1"}]
    (path := tmp_path / "design.json").write_text(json.dumps(design), "utf-8")
    result = check_invariant(QUERIES["nothing_collides"], design=path)

    assert result.verdict == "proved"
    assert "keep these apart: App1 and Legacy" in str(result)
    assert "warnings of clusckpt review" in str(result)


def test_key_in_two_views_is_rejected():
    with pytest.raises(UnusableInput, match=r"ambiguous.*Wow6432Node"):
        answer("raw_never_writes_the_key_of_old", "views")


@pytest.mark.parametrize("key", ["Software\\A", "software\\WOW6432Node\\a"])
def test_key_in_one_view_has_both_names(key):
    assert answer(invariant(lambda s: s.claims("A0", key)), "pair_32").verdict == "proved"


@pytest.mark.parametrize(
    ("function", "message"),
    [
        (lambda s: s.group("Db") == s.group("Disk"), "cannot express groups"),
        (lambda s: s.owner("Sql") != "N4", "cannot name a group"),
    ],
)
def test_question_about_a_group_is_rejected(function, message):
    with pytest.raises(UnusableInput, match=message):
        answer(invariant(function), "eight")


@pytest.mark.parametrize("design", [None, DATA / "design-review/box.json"], ids=["any", "box"])
@pytest.mark.parametrize(
    ("function", "sort"),
    [
        (lambda s, r, p: s.crypto_stored(r, p), "key"),
        (lambda s, r, p: s.keys(s.owner(r), p) != s.absent(), "key"),
        (lambda s, r, p: s.stored(r, p), "container"),
        (lambda s, r, p: Implies(p == "1\\\\Tls", s.stored(r, p)), "key"),
    ],
    ids=["symbol", "keys", "sort", "name"],
)
def test_question_about_a_container_points_to_the_theorems(function, sort, design):
    with pytest.raises(UnusableInput, match="prove --only CKPT-CRYPTO-CONTAINERS"):
        check_invariant(invariant(r="resource", p=sort)(function), design=design)


@pytest.mark.long
def test_question_that_needs_a_dependency_says_so(tmp_path):
    design = json.loads((DATA / "design-review/eight.json").read_text("utf-8"))
    design["resources"][-1]["dependencies"] = ["Disk"]
    (path := tmp_path / "design.json").write_text(json.dumps(design), "utf-8")
    query = invariant(lambda s: Implies(s.online("Db"), s.online("Disk")))
    result = check_invariant(query, design=path, without="faults")

    assert result.status == 3
    assert "depends on groups or dependencies" in result.summary


def test_group_moves_in_one_step_of_a_counterexample():
    apart = step_property(lambda _, t: t.owner("Db") == t.owner("Disk"))

    assert answer(apart, "eight", steps=3).verdict != "violated"


@pytest.mark.long(keep=["five"])
@pytest.mark.parametrize("design", ["five", "forty"])
def test_run_that_is_false_of_the_whole_design_is_no_answer(monkeypatch, design):
    """A part with one resource satisfies the formula, but the design never does."""
    query = reachable(lambda s: for_all(lambda r: s.owner(r) == "N1", r="resource"))
    monkeypatch.setattr("clusckpt_proofs.queries.induction.Induction._solve", lambda *_: None)

    assert answer(query, design, steps=1).status == 3
    monkeypatch.setattr(DesignRun, "refutes", lambda *_: True)
    assert answer(query, design, steps=1).verdict == "reachable"


@pytest.mark.long(keep=["eight-*"])
@pytest.mark.parametrize(("node", "verdict"), [("N1", "reachable"), ("N4", "unreachable")])
@pytest.mark.parametrize("design", ["eight", "forty"])
def test_every_group_can_leave_a_node(design, node, verdict):
    query = reachable(lambda s: for_all(lambda r: s.owner(r) != node, r="resource"))

    assert answer(query, design).verdict == verdict


def test_resource_without_a_checkpoint_is_found():
    query = invariant(lambda s, r: there_exists(lambda p: s.claims(r, p), p="key"), r="resource")

    assert "owner(Disk)" in str(answer(query, "eight"))


def test_counterexample_is_short_and_plain():
    result = answer("n4_can_be_retired", "five")

    assert result.steps == ("begin_online", "restore", "complete_online")
    assert len(result.counterexample) <= 10


@pytest.mark.long
def test_overwrite_is_shown_by_plain_restores():
    result = answer("all_keep_their_data", "eight")

    assert {*result.steps} == {"move", "begin_online", "restore", "complete_online"}


@pytest.mark.long
def test_default_limit_does_not_count_seconds(monkeypatch):
    """The clock jumps by a minute whenever it is read, as on a very busy machine."""
    (query,) = load_queries(DATA / "shop/t5_no_shared_key_on_a_node.py")
    clock = itertools.count(step=60.0)
    slow = type("Slow", (), {"monotonic": staticmethod(clock.__next__)})
    monkeypatch.setattr("clusckpt_proofs.queries.effort.time", slow)
    # A plain run would refute the claim without the solver.
    monkeypatch.setattr("clusckpt_proofs.queries.design_attempt.has_plain_runs", lambda *_: False)
    design = DATA / "shop/shop-clash.yaml"

    assert check_invariant(query, design=design).verdict == "violated"
    assert check_invariant(query, design=design, timeout=60).verdict == "unknown"


def test_a_run_names_and_observes_a_root_that_the_search_left_out():
    @reachable()
    def site_runs_on_n2(s):
        return And(s.online("Site"), s.owner("Site") == "N2")

    result = check_invariant(site_runs_on_n2, design=DATA / "design-review/one-role.yaml")
    registries = result.trace.header.registry, result.trace.lines[-1].observed.registry
    keys = [[*tree] for registry in registries for tree in registry.values()]

    assert "3. restore Software\\Site of Site" in str(result)
    assert keys == [["Software\\Site"]] * 4


def test_a_query_may_name_its_resource_by_a_comparison(tmp_path):
    path = tmp_path / "named.py"
    lines = (
        "from z3 import And",
        "from clusckpt_proofs.queries import reachable",
        "@reachable(r='resource')",
        "def billing_runs_on_n1(s, r):",
        "    return And(r == 'Billing', s.online(r), s.owner(r) == 'N1')",
    )
    path.write_text("\n".join(lines), "utf-8")
    design = TEST_DATA.parents[1] / "docs/examples/cluster.yaml"

    assert check_invariant(load_queries(path)[0], design=design).verdict == "reachable"
