"""A review of files that show only parts of a cluster is compared with the true cluster."""

import re
from itertools import cycle, islice
from random import Random

import pytest

import clusckpt
from clusckpt.cli.options import ReviewFormat
from clusckpt.design.review import findings, read_design
from tests.support.commands import run
from tests.support.design.review.containers import may_be_one
from tests.support.design.review.design_and_output import GROUPS, NODES, plans_in, script_of
from tests.support.design.review.partial_inputs import (
    WHOLE_FORMS,
    cluster_with_containers,
    collisions,
    inexact_design,
    installer,
    partial_output,
    true_cluster,
    whole_files,
    without_some_disks,
    written_files,
)
from tests.support.powershell.repairs import applied_on

MAX_DRAWS = 5000


def cases(folder, seed, draw=true_cluster):
    """Yield files, the design in them, and the true cluster before and after the installer."""
    random = Random(seed)  # noqa: S311 - repeatable
    for _ in range(MAX_DRAWS):
        actual = draw(random)
        beside = random.choice(["design", "installer", "both"])
        designed = {} if beside == "installer" else inexact_design(random, actual)
        script, after = ("", actual) if beside == "design" else installer(random, actual)
        files = written_files(folder, designed, partial_output(random, actual), script)
        yield files, designed, actual, after


@pytest.mark.long(keep=["2-40-cluster_with_containers"])
@pytest.mark.parametrize("draw", [true_cluster, cluster_with_containers])
@pytest.mark.parametrize(("seed", "count"), [(2, 40), (1, 200)])
def test_no_format_has_an_internal_error(tmp_path, draw, seed, count):
    for (files, *_), form in zip(islice(cases(tmp_path, seed, draw), count), cycle(ReviewFormat)):
        done = run("review", *files, "--format", form.value)

        assert done.returncode in {0, 1, 3}, done.stderr
        assert "error" not in done.stderr


def hiding_facts(pair, designed, actual):
    """Yield a pattern for each false fact of the design that can hide the collision of a pair."""
    for name in pair:
        if name not in designed:
            yield "the design lists every resource that"
        elif designed[name]["keys"] != actual[name]["keys"]:
            yield f"does not show [^.]*the checkpoints of [^.;]*{name}"
    groups = {actual[name]["group"] for name in pair}
    for name, entry in designed.items():
        if entry["group"] in groups and entry["owners"] != actual.get(name, {}).get("owners"):
            yield f"does not show [^.]*the possible owners of [^.;]*{name}"


@pytest.mark.long(keep=["0-200-cluster_with_containers"])
@pytest.mark.parametrize("draw", [true_cluster, cluster_with_containers])
@pytest.mark.parametrize(("seed", "count"), [(0, 200), (1, 600)])
def test_a_pass_of_a_cluster_that_collides_names_the_false_fact(
    tmp_path, monkeypatch, draw, seed, count
):
    monkeypatch.setattr(findings, "MAX_REPAIRS", 0)  # They would take most of the time.
    hidden = 0
    for files, designed, actual, after in islice(cases(tmp_path, seed, draw), count):
        pairs = collisions(actual) | collisions(after)
        if not pairs or (review := clusckpt.review(files)).status != 0:
            continue
        for pair in pairs:
            patterns = [*hiding_facts(pair, designed, actual)]
            if pair not in collisions(after):
                patterns.append(f"Until the script has run, [^.]*{pair[0]}")
            if not designed and not {*pair} <= {*review.free}:
                patterns.append("not listed may collide")
            hidden += 1

            assert any(re.search(p, " ".join(review.assumptions)) for p in patterns), patterns

    assert hidden >= 5


def resource_pairs(entries):
    """Return the resources of each pair of roots, in the order of `collisions`."""
    return {tuple(sorted(root.resource for root in entry.roots)) for entry in entries}


@pytest.mark.long(keep=["0-60-design"])
@pytest.mark.parametrize("form", [*WHOLE_FORMS, "script"])
@pytest.mark.parametrize(("seed", "count"), [(0, 60), (1, 300)])
def test_a_review_of_containers_agrees_with_brute_force(tmp_path, monkeypatch, form, seed, count):
    """Each collision is found or undecided, and a pair is undecided only if the files allow one."""
    monkeypatch.setattr(findings, "MAX_REPAIRS", 0)
    random = Random(seed)  # noqa: S311 - repeatable
    statuses = set()
    for _ in range(count):
        actual = cluster_with_containers(random)
        review = clusckpt.review(whole_files(random, tmp_path, actual, form))
        found = resource_pairs(pair for finding in review.findings for pair in finding.conflicts)
        reported = found | resource_pairs(review.undecided)
        statuses.add(review.status)

        assert found <= collisions(actual) <= reported <= collisions(actual, may_be_one), actual
        assert (review.status == 0) == (not reported), actual
        assert not review.unreadable

    assert statuses == {0, 1, 3}


def applied(folder, script, actual):
    """Run a script on the node of each of its plans."""
    nodes = dict.fromkeys(re.findall(r"\bNode = '(\w+)'", plans_in(script)))
    return applied_on(nodes or NODES, script, read_design(written_files(folder, actual)).cluster)


@pytest.mark.long
@pytest.mark.parametrize("strategy", ["names", "owners"])
@pytest.mark.parametrize(("seed", "count"), [(0, 2), (1, 8)])
def test_a_script_changes_nothing_in_a_cluster_without_collision(tmp_path, strategy, seed, count):
    scripts = (
        (script_of(*files, "--repair", strategy), actual)
        for files, _, actual, _ in cases(tmp_path, seed)
        if not collisions(actual)
    )
    results = (applied(tmp_path, script, actual) for script, actual in scripts if plans_in(script))

    assert [(result.status, result.done) for result in islice(results, count)] == [(1, [])] * count


def harmless_omissions(folder, seed, strategy):
    """Yield a script and the true cluster, if the design omits only members that do not matter."""
    random = Random(seed)  # noqa: S311 - repeatable
    for _ in range(MAX_DRAWS):
        actual = true_cluster(random)
        designed = without_some_disks(random, actual)
        pairs = collisions(actual)
        groups = {actual[name]["group"] for pair in pairs for name in pair}
        omitted = [r for name, r in actual.items() if name not in designed and r["group"] in groups]
        changes_repair = strategy == "owners" and any(r["owners"] != NODES for r in omitted)
        if not omitted or changes_repair or collisions(designed) != pairs:
            continue
        designed["Proposed"] = {"group": random.choice([*GROUPS]), "owners": NODES, "keys": []}
        files = written_files(folder, designed, partial_output(random, actual))
        review = clusckpt.review(files)
        # The output can show that a disk exists, and leave the rest of it unknown.
        if not (review.undecided or review.not_known):
            yield script_of(*files, "--repair", strategy), actual


@pytest.mark.long
@pytest.mark.parametrize("strategy", ["names", "owners"])
@pytest.mark.parametrize(("seed", "count"), [(0, 2), (1, 8)])
def test_a_script_repairs_despite_members_that_do_not_matter(tmp_path, strategy, seed, count):
    scripts = harmless_omissions(tmp_path, seed, strategy)
    for _ in range(count):
        result = applied(tmp_path, *next(scripts))
        repaired = {
            name: {"group": final.group, "owners": final.owners, "keys": final.checkpoints}
            for name, final in result.resources.items()
        }

        assert (result.status, collisions(repaired)) == (0, set()), result.errors
