"""The model and the transition system agree on random runs beyond the exhaustive scopes."""

import pytest
from hypothesis import Phase, settings

from clusckpt.testkit.planted import GALLERY
from clusckpt_proofs.agreement import FiniteScope
from clusckpt_spec.readings import MSCS_PAGE, READINGS, Reading
from tests.support.model.machines import bounded, check_agreement

KEYS = ("A", "A\\B", "A\\B\\C", "D")


@pytest.mark.long(keep=["windows-observed"])
@pytest.mark.gate
@pytest.mark.parametrize("reading", READINGS.values(), ids=READINGS)
@pytest.mark.rule("CKPT-CAPTURE-ONLINE", "CKPT-RESTORE-BEFORE-ONLINE", "CKPT-MOVE-GROUP")
@pytest.mark.rule("CKPT-IN-BACKUP", "CKPT-INSTANCES")
def test_random_runs_agree(reading: Reading) -> None:
    """The scope has three nodes, three resources and nested keys; both directions are checked."""
    scope = FiniteScope(
        "large", 3, 3, KEYS, 3, reading=reading, impossible=frozenset({(0, 2), (1, 0)})
    )
    reached = check_agreement(scope, bounded(60, 30))

    wanted = "captured change", "overwriting restore", "collision", "backup of a copy"
    assert [name for name in wanted if reached[name] < 5] == []


@pytest.mark.long(keep=["*-0"])
@pytest.mark.parametrize("first", range(2))
@pytest.mark.parametrize(
    "name",
    [
        "skip capture",
        "capture while offline",
        "restore on the wrong node",
        "merge instead of replace",
        "lose checkpoints in a backup",
        "one copy for a key name",
    ],
)
def test_random_runs_detect_a_planted_bug(name: str, first: int) -> None:
    scope = FiniteScope("large", 3, 3, KEYS, 3, reading=MSCS_PAGE)
    rules = next(bug.rulebook for bug in GALLERY if bug.name == name)
    search = settings(bounded(60, 30), phases=(Phase.generate,))

    with pytest.raises(AssertionError, match=r"reaches a different state|has no event for"):
        check_agreement(scope, search, rules, first)
