"""The transition system, a monitor or the machine of the seven rules detects every planted bug."""

from collections.abc import Callable

import pytest
from hypothesis import Phase, settings

from clusckpt.testkit.planted import GALLERY, PlantedBug
from clusckpt_proofs.agreement import FiniteScope, compare
from clusckpt_proofs.agreement.scope import COPIES, CREATION, DATABASE, ENDS, HANDLES, NODES
from clusckpt_spec.readings import Reading
from clusckpt_spec.register import RuleID
from clusckpt_spec.register.record import PREMISES
from tests.support.model.machines import RuleBroken, bounded, check_model
from tests.support.model.seven_rules_bugs import BUGS
from tests.support.monitors.run import shrink_run, start_run


def one_key(reading: Reading) -> FiniteScope:
    """A resource on one node, and a key with a value."""
    return FiniteScope("one key", 1, 1, ("A",), 2, reading, left_out=DATABASE | NODES)


def nested_keys(reading: Reading) -> FiniteScope:
    """A resource on one node, and a key in another."""
    return FiniteScope("nested keys", 1, 1, ("A", "A\\B"), 1, reading, left_out=DATABASE | NODES)


def two_nodes(reading: Reading) -> FiniteScope:
    """A resource that two nodes can host, and every event."""
    return FiniteScope("two nodes", 2, 1, ("A",), 2, reading)


def two_resources(reading: Reading) -> FiniteScope:
    """Two resources that share a key."""
    left_out = DATABASE | NODES | HANDLES | COPIES | CREATION | ENDS
    return FiniteScope("two resources", 1, 2, ("A",), 2, reading, left_out=left_out)


DISAGREEING: dict[str, Callable[[Reading], FiniteScope]] = {
    "skip capture": one_key,
    "capture without subkeys": nested_keys,
    "capture while offline": one_key,
    "restore after online": one_key,
    "restore to the old node": two_nodes,
    "restore on the wrong node": two_nodes,
    "keep the checkpoint of a deleted resource": one_key,
    "lose checkpoints in a backup": two_nodes,
    "one copy for a key name": two_resources,
    "pass codes to the resource DLL": one_key,
    "merge instead of replace": nested_keys,
    "copy an empty tree when the root is gone": one_key,
    "no copy at add": one_key,
    "restart without restore": one_key,
    "no save at offline": one_key,
    "rely on the save at offline": one_key,
    "delete an online resource": one_key,
    "leave resources offline after a move": two_nodes,
    "run on after a crash": two_nodes,
    "restore lists without copies": two_nodes,
    "watch a tree once": one_key,
    "keep deleted keys in the copy": one_key,
    "capture after the resource is offline": one_key,
    "leave the save at offline to the timer": one_key,
    "hold on to a deleted root": one_key,
    "save what is terminated": one_key,
    "survive a failed restore against the MUST": one_key,
    "come online without a copy": one_key,
    "restore half-way over an open key": one_key,
    "give up after the first failure": nested_keys,
    "bring back the checkpoints of a deleted resource": two_nodes,
    "recreate copies from another node": two_nodes,
    "keep what is captured from the peer": two_nodes,
}
"""The bugs that the transition system disagrees with, each with a small cluster that shows it."""

SEARCH = settings(bounded(1500, 40), phases=(Phase.generate,))
"""Enough runs for the rarest bug with this seed; most need far fewer."""


@pytest.mark.long(
    keep=[
        "restore half-way over an open key",
        "no copy at add",
        "restore after online",
        "capture while offline",
    ]
)
@pytest.mark.gate
@pytest.mark.parametrize("name", DISAGREEING)
@pytest.mark.rule("CKPT-CAPTURE-ONLINE", "CKPT-OFFLINE-OVERWRITTEN", "CKPT-RESTORE-BEFORE-ONLINE")
@pytest.mark.rule("CKPT-DELETED-WITH-RESOURCE", "CKPT-IN-BACKUP", "CKPT-INSTANCES")
@pytest.mark.rule("CKPT-KB-CAPTURE-AT-ADD", "CKPT-KB-RESTORE-AT-ONLINE", "CKPT-KB-SAVE-AT-OFFLINE")
@pytest.mark.rule("CKPT-KB-CAPTURE-ONLINE", "CKPT-TREE-REPLACED", "CKPT-ROOT-DELETED")
def test_the_transition_system_disagrees_with_a_bug(name: str) -> None:
    (bug,) = (one for one in GALLERY if one.name == name)
    scope = DISAGREEING[name](bug.judged_by)

    assert compare(scope, bug.rulebook, behaviour=bug.behaviour).disagreement is not None


QUICK_SEEDS = {
    "go offline before a dependent": 7,
    "capture on a full quorum": 15,
    "delete what is not listed": 0,
    "keep a deleted crypto checkpoint on the list": 0,
    "leave the copy of a deleted crypto checkpoint": 0,
    "case-sensitive duplicate check": 0,
    "list roots for containers": 0,
}
"""For the rare bugs, a seed whose first runs show them. Any other seed only takes longer."""

REMAINING = [bug for bug in GALLERY if bug.name not in {*DISAGREEING, *BUGS}]


@pytest.mark.long(
    keep=["take the 64-bit view for the 32-bit one", "come online before a dependency"]
)
@pytest.mark.gate
@pytest.mark.parametrize(
    ("bug", "first"),
    [
        *(pytest.param(bug, QUICK_SEEDS.get(bug.name), id=bug.name) for bug in REMAINING),
        *(
            pytest.param(bug, None, id=f"{bug.name}, default seed")
            for bug in REMAINING
            if bug.name in QUICK_SEEDS
        ),
    ],
)
def test_monitor_detects_each_remaining_bug(bug: PlantedBug, first: int | None) -> None:
    """The stateful test fails, and its shrunk program violates the rule of the bug."""
    with pytest.raises(RuleBroken) as caught:
        check_model(
            lambda state: start_run(bug.rulebook, state, bug.judged_by, bug.behaviour),
            SEARCH,
            first,
        )
    run, violation = shrink_run(caught.value.begun, caught.value.run.program)

    assert violation.rule is bug.rule, f"{violation.message}\n{run}"
    assert len(run.program) <= 12


@pytest.mark.gate
def test_every_rule_has_a_planted_bug() -> None:
    """No two bugs have the same name."""
    assert {bug.rule for bug in GALLERY} == set(RuleID) - PREMISES
    assert len({bug.name for bug in GALLERY}) == len(GALLERY)
