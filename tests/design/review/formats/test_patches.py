"""A patch removes the findings that it claims to, and names those that it leaves."""

import json
import subprocess
from pathlib import Path
from random import Random

import pytest

import clusckpt
from clusckpt.design.review.formats.diff import diff
from tests.support.commands import run
from tests.support.samples import TEST_DATA
from tests.support.suite.programs import program

DATA = TEST_DATA / "designs/node-failures"


def review(name, *options):
    return run("review", str(DATA / name), *options)


def test_diff_names_what_it_leaves():
    result = review("no-repair.yaml", "--format", "diff")

    assert (result.stdout, result.stderr.split(":")[0]) == ("", "not repaired")


def patched(text, name, strategy):
    """Return the reviews of a design before and after its patch."""
    Path(name).write_text(text, "utf-8")
    before = clusckpt.review(name, repair=strategy)
    subprocess.run([program("patch"), "-sp0"], input=diff(before, [name]).encode(), check=True)  # noqa: S603
    return before, clusckpt.review(name)


def test_patch_moves_the_group(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    assert patched((DATA / "same-node.yaml").read_text(), "d.yaml", "owners")[1].status == 0


def drawn_design(rng):
    nodes, groups, resources = [f"N{n}" for n in range(rng.randint(4, 6))], [], []
    keys = [
        "Software\\A",
        "HKLM\\SOFTWARE\\a",
        "Software\\A\\Sub",
        "Software\\B",
        "Software\\Q$Sales",
    ]
    for group in ("G", "H", "I")[: rng.randint(2, 3)]:
        hosts = rng.sample(nodes, rng.randint(3, len(nodes)))
        groups.append({"name": group, "owner": min(hosts), "preferred_owners": hosts[:2]})
        for number in range(rng.choice((1, 1, 2))):
            roots = [{"key": rng.choice(keys)}]
            resources.append(
                {
                    "name": f"{group}{number}",
                    "group": group,
                    "possible_owners": hosts,
                    "registry_checkpoints": roots,
                    "required_keys": roots * (rng.random() < 0.2),
                    "crypto_checkpoints": ["1\\\\Box"] * (rng.random() < 0.3),
                }
            )
    return {
        "format": "clusckpt-cluster/1",
        "nodes": nodes,
        "groups": groups,
        "resources": resources,
    }


@pytest.mark.long(keep=["4-*", "6-owners", "2-owners", "0-owners"])
@pytest.mark.parametrize("strategy", ["names", "owners"])
@pytest.mark.parametrize("seed", range(20))
def test_patch_removes_its_findings_and_adds_no_doubt(seed, strategy, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    design = drawn_design(Random(seed))  # noqa: S311 - seeded test data
    before, after = patched(json.dumps(design, indent=1), "d.json", strategy)
    left = [{*f.resources} for f in before.findings if f.repair and f.repair.refusal]

    assert all(any({*f.resources} <= old for old in left) for f in after.findings if f.conflicts)
    assert (after.undecided, after.not_known) == ((), ())
    assert {a.id for a in after.advice if a.level == "warning"} <= {a.id for a in before.advice}
