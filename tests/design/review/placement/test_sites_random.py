"""Compare reviews of clusters with several sites with a plain evaluation of each expression."""

import sys
from collections import Counter
from contextlib import suppress
from copy import deepcopy
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory

import pytest

import clusckpt
from clusckpt_model.cluster import CallRefused
from tests.support.commands import run
from tests.support.design.dependency_edits import (
    draw_edited,
    draw_kept_apart,
    draw_kept_apart_by_and,
)
from tests.support.design.sites import AVAILABILITY_GROUP, FORMS, draw_expression, draw_sites


def _write(folder, name, cluster, *, has_expressions=True):
    path = folder / name
    path.write_text(FORMS[name](cluster, has_expressions=has_expressions))
    return path


def _pair(found):
    return tuple(sorted(root.resource for root in found.roots))


def _collisions(review):
    conflicts = (conflict for finding in review.findings for conflict in finding.conflicts)
    return {_pair(conflict): set(conflict.nodes) for conflict in conflicts}


def _reported(review):
    return {*_collisions(review), *map(_pair, review.undecided)}


def _rewritten(cluster):
    """Return the cluster after SQL Server has allowed every node for its availability groups."""
    cluster = deepcopy(cluster)
    for member in cluster.members.values():
        if member.type == AVAILABILITY_GROUP:
            member.owners = [*cluster.nodes]
    return cluster


def _is_in_place(cluster):
    return all(node in cluster.targets(group) for group, node in cluster.owners.items())


def _assert_bounds(review, cluster):
    possible = _rewritten(cluster).collisions()

    assert not review.errors
    assert _reported(review) >= possible.keys()
    assert review.status != 0 or not possible
    # On any other owner, a resource without known dependencies counts as able to start.
    if _is_in_place(cluster):
        collisions = cluster.collisions()
        assert all(nodes <= collisions[pair] for pair, nodes in _collisions(review).items())


def _assert_exact(review, cluster):
    sharing = cluster.sharing()

    assert _collisions(review) == cluster.collisions()
    if len(sharing) > 1 and not all(map(_rewritten(cluster).hosts, sharing)):
        assert review.status != 0
    if _is_in_place(cluster) and all(map(cluster.hosts, sharing)):
        possible = _rewritten(cluster).collisions()
        assert _reported(review) == possible.keys()
        assert (review.status == 0) == (not possible)


def _assert_repaired(finding, cluster):
    repaired = deepcopy(cluster)
    for change in finding.repair.owners:
        repaired.members[change.resource].owners = change.after
    for command in finding.repair.commands:
        if command.text.startswith("Move-ClusterGroup"):
            group, node = command.text.split("'")[1:4:2]
            assert node in repaired.targets(group)
            repaired.owners[group] = node

    for change in finding.repair.owners:
        assert f"{change.group} AG" not in cluster.members
        assert len(repaired.targets(change.group)) >= 2
    assert _rewritten(repaired).collisions().keys().isdisjoint(map(_pair, finding.conflicts))


def _assert_model_agrees(design, cluster):
    for node in cluster.nodes:
        model = clusckpt.ReferenceCluster(design)
        with suppress(CallRefused):
            model.move("Pay", node)
        with suppress(CallRefused):
            model.online("Pay Service")

        is_there = model.owner("Pay") == node
        is_online = model.state("Pay Service") == "Online"
        assert is_there == (node in {*cluster.targets("Pay"), cluster.owners["Pay"]})
        assert (is_there and is_online) == (node in cluster.hosts("Pay Service"))


def _assert_proposal_is_reviewed(random, folder, cluster):
    proposal = deepcopy(cluster)
    name = proposal.members["Pay Name"]
    name.needs = draw_expression(random, [address for names in name.needs for address in names])
    output = _write(folder, "collected.json", cluster)
    review = clusckpt.review(_write(folder, "design.json", proposal), output, repair="owners")

    assert not review.errors
    assert _collisions(review).keys() >= {*cluster.collisions(), *proposal.collisions()}
    if proposal == cluster:
        _assert_exact(review, cluster)


def check_seed(seed, folder):
    random = Random(seed)  # noqa: S311 - test data
    cluster = draw_sites(random)
    form = random.choice([*FORMS])
    counts = Counter()
    for has_expressions in (True, False):
        path = _write(folder, form, cluster, has_expressions=has_expressions)
        review = clusckpt.review(path, repair="owners", witness=True)
        counts[f"status {review.status}, expressions {has_expressions}"] += 1
        _assert_bounds(review, cluster)
        if has_expressions:
            _assert_exact(review, cluster)
        for finding in review.findings:
            if finding.repair and finding.repair.owners:
                counts["repairs by owners"] += 1
                _assert_repaired(finding, cluster)
        export = folder / "export.json"
        export.write_text(run("export", path, "--to", "cluster").stdout)
        again = clusckpt.review(export)
        assert (again.status, _collisions(again)) == (review.status, _collisions(review))
    _assert_model_agrees(_write(folder, "design.json", cluster), cluster)
    _assert_proposal_is_reviewed(random, folder, cluster)
    return counts


@pytest.mark.long(keep=["1", "4", "2", "6"])
@pytest.mark.filterwarnings("ignore:ReferenceCluster.*checkpoints of the alternative")
@pytest.mark.parametrize("seed", [*range(40), 500137])
def test_review_agrees_with_a_plain_evaluation(seed, tmp_path):
    check_seed(seed, tmp_path)


def _passes_after_export(folder, *paths):
    """Return whether the export passes, without and with pseudonyms."""
    passes = []
    export, names = folder / "export.json", folder / "names.json"
    for options in ((), ("--stand-ins", names)):
        done = run("export", *paths, "--to", "cluster", *options)
        export.write_text(done.stdout)

        assert done.returncode == 0, done.stderr
        passes.append(clusckpt.review(export).passed)
    names.unlink()
    return passes


def _with_edit(random, folder, cluster, edit):
    """Yield the files of each way to give an edit."""
    source = _write(folder, random.choice([*FORMS]), cluster)
    texts = {"edit.ps1": edit.as_script(random)}
    typed = [edit.as_cmdlet(random)]
    if edit.verb != "Set":
        texts["edit.cmd"] = f"@echo off\n{edit.as_call()}\n"
        typed += [] if edit.hidden == "resource" else [edit.as_call()]
    for name, text in texts.items():
        (folder / name).write_text(text)
        yield source, folder / name
    for command in typed:
        transcript = _write(folder, "output.txt", cluster)
        transcript.write_text(f"{transcript.read_text().rstrip()} {command}\nPS C:\\> \n")
        yield (transcript,)


def check_edit(seed, folder):
    random = Random(seed)  # noqa: S311 - test data
    cluster, edit = draw_edited(random)
    collides, may_matter = bool(edit.applied_to(cluster).collisions()), edit.may_matter(cluster)
    expected = {3} if collides else {0, 3} if may_matter else {0}
    for paths in _with_edit(random, folder, cluster, edit):
        review = clusckpt.review(*paths)

        assert not review.errors
        assert review.status in expected, paths[-1].read_text()[-200:]
        if paths[-1].suffix == ".ps1":
            assert _passes_after_export(folder, *paths) == [review.passed] * 2
    assert may_matter or not collides
    return Counter([f"edits with status in {sorted(expected)}"])


def check_export(seed, folder):
    """Only its name shows that an untyped resource is an address, and a pseudonym hides that."""
    random = Random(seed)  # noqa: S311 - test data
    cluster = random.choice([draw_kept_apart, draw_kept_apart_by_and])(random)
    translated = {"IP Address": "IP-Adresse", "IPv6 Address": "IPv6-Adresse"}
    types = random.choice([{}, translated])
    for member in cluster.members.values():
        member.type = types.get(member.type, "")
    path = _write(folder, "design.json", cluster, has_expressions=random.random() < 0.25)
    passes = clusckpt.review(path).passed
    plain, hidden = _passes_after_export(folder, path)

    assert plain == passes
    assert passes or not hidden


@pytest.mark.long(keep=["19", "9", "4", "18"])
@pytest.mark.parametrize("seed", range(40))
def test_an_edit_of_dependencies_passes_only_if_no_pair_can_meet(seed, tmp_path):
    check_edit(seed, tmp_path)


@pytest.mark.long(keep=["?"])
@pytest.mark.parametrize("seed", range(40))
def test_an_export_without_the_usual_types_passes_only_with_its_source(seed, tmp_path):
    check_export(seed, tmp_path)


if __name__ == "__main__":
    first, count = map(int, sys.argv[1:])
    total = Counter()
    with TemporaryDirectory() as temporary:
        for number in range(first, first + count):
            sys.stderr.write(f"\rseed {number} ")
            total += check_seed(number, Path(temporary))
            total += check_edit(number, Path(temporary))
            check_export(number, Path(temporary))
    sys.stdout.write(f"{count} cases pass: {dict(sorted(total.items()))}\n")
