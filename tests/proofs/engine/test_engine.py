"""Every obligation holds, and obligations can fail and be unknown."""

from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import replace

import pytest

from clusckpt_proofs import PROVED_READINGS, Kind, Result, Verdict, obligations, prove
from clusckpt_proofs.proving import unbounded
from clusckpt_proofs.proving.batches import discharge_all, plan_batches
from clusckpt_proofs.proving.unbounded import unbounded_obligations
from clusckpt_spec.readings import KB174070, MSCS_PAGE, READINGS, WINDOWS_OBSERVED, Reading
from clusckpt_spec.register import RuleID
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Action, Transition
from clusckpt_spec.system.state import State
from clusckpt_spec.system.terms import Term
from tests.support.proofs.undecided import undecided

COUNTS = {
    "mscs-page": (59, 1227, 647, 28, 60, 0, 167, 109),
    "kb174070": (59, 1227, 666, 28, 60, 0, 169, 109),
    "ms-cmrp": (53, 1217, 618, 155, 60, 6, 161, 89),
    "windows-observed": (53, 1225, 714, 154, 60, 6, 168, 97),
    "vcs-regrep": (51, 1169, 690, 154, 60, 6, 165, 94),
    "live-pair": (50, 1113, 581, 147, 52, 5, 156, 87),
}
"""How many obligations each reading has of each kind, in the order of `Kind`."""

PAGE = (
    RuleID.CAPTURE_ONLINE,
    RuleID.OFFLINE_OVERWRITTEN,
    RuleID.RESTORE_BEFORE_ONLINE,
    RuleID.DELETED_WITH_RESOURCE,
    RuleID.IN_BACKUP,
    RuleID.INSTANCES,
    RuleID.NOT_PASSED_TO_DLL,
)


def _prove_beyond_the_page(reading: Reading) -> Iterator[Verdict]:
    """Discharge all obligations but those whose very terms are proved under `mscs-page`."""

    def ids(terms: list[Term]) -> frozenset[int]:
        return frozenset(term.get_id() for term in terms)

    # The list keeps the terms alive, so that Z3 does not reuse their IDs.
    of_the_page = [entry.refutation() for entry in obligations([MSCS_PAGE]) if entry.refutation]
    proved = set(map(ids, of_the_page))
    remaining = [
        entry
        for entry in obligations([reading])
        if entry.refutation is None or ids(entry.refutation()) not in proved
    ]
    for batch in plan_batches(remaining):
        yield from discharge_all(remaining[position] for position in batch)


@pytest.mark.long(keep=["mscs-page"])
@pytest.mark.rule("CKPT-CAPTURE-ONLINE", "CKPT-OFFLINE-OVERWRITTEN", "CKPT-RESTORE-BEFORE-ONLINE")
@pytest.mark.rule("CKPT-DELETED-WITH-RESOURCE", "CKPT-IN-BACKUP", "CKPT-INSTANCES")
@pytest.mark.rule("CKPT-NOT-PASSED-TO-DLL", "CKPT-KB-SAVE-AT-OFFLINE", "CKPT-KB-RESTORE-AT-ONLINE")
@pytest.mark.parametrize(
    "reading",
    [reading for reading in PROVED_READINGS if reading is not WINDOWS_OBSERVED],
    ids=lambda one: one.name,
)
def test_every_obligation_holds(reading: Reading) -> None:
    """Under no reading does an obligation fail, and none is unknown.

    `recheck/test_whole_reading.py` asserts it of `windows-observed`, with certificates.
    """
    verdicts = list(_prove_beyond_the_page(reading) if reading is KB174070 else prove([reading]))
    wanting = [(one.name, one.story) for one in verdicts if one.result is not Result.HOLDS]

    assert verdicts
    assert wanting == []


@pytest.mark.parametrize(("name", "expected"), COUNTS.items())
def test_obligation_counts_are_pinned(name: str, expected: tuple[int, ...]) -> None:
    """Otherwise, a lost obligation would go unnoticed."""
    counted = Counter(one.kind for one in obligations([READINGS[name]]))

    assert counted == Counter(dict(zip(Kind, expected, strict=True)))


def test_every_shipped_reading_is_proved() -> None:
    assert [one.name for one in PROVED_READINGS] == list(COUNTS) == list(READINGS)


@pytest.mark.parametrize("rule", PAGE)
def test_published_rules_have_every_kind_of_obligation(rule: RuleID) -> None:
    """Each is an inductive invariant with a witness and necessary premises."""
    kinds = {one.kind for one in obligations([MSCS_PAGE]) if rule in one.rules}

    assert {Kind.INITIAL, Kind.STEP, Kind.WITNESS, Kind.NEEDED} <= kinds


def test_names_are_unique() -> None:
    names = [one.name for one in obligations()]

    assert len(names) == len(set(names))


def test_counterexample_names_the_action_and_its_changes() -> None:
    """The counterexample shows that a premise is necessary."""
    name = "mscs-page/checkpoints/needed/own_data_while_online/no conflict"
    story = next(one for one in obligations([MSCS_PAGE]) if one.name == name).verdict().story

    assert story[0].startswith("counterexample: restore(")
    assert any(line.startswith("registry(") for line in story)


def test_rule_filter_selects_obligations_that_cite_it() -> None:
    chosen = obligations(only=RuleID.NOT_PASSED_TO_DLL)

    assert chosen
    assert all(RuleID.NOT_PASSED_TO_DLL in one.rules for one in chosen)


def _broken(name: str, clause: Callable[..., Transition]) -> list[Verdict]:
    """The step verdicts of one action, with its clause replaced."""

    def swapped(action: Action) -> Action:
        return replace(action, clause=clause) if action.name == name else action

    actions = tuple(swapped(action) for action in CHECKPOINTS.actions)
    specification = replace(CHECKPOINTS, actions=actions)
    chosen = unbounded_obligations(specification, MSCS_PAGE)
    return [one.verdict() for one in chosen if one.name.endswith(f"/{name}")]


def test_a_broken_action_is_not_proved() -> None:
    """A deletion that keeps the checkpoints breaks exactly the invariant about deletion."""
    delete = next(one for one in CHECKPOINTS.actions if one.name == "delete")

    def keeping(s: State, resource: Term) -> Transition:
        step = delete.clause(s, resource)
        kept = step.after.updated(checkpoint=s.checkpoint, stored=s.stored, copy=s.copy)
        return Transition(step.guard, kept)

    wanting = {
        one.name.split("/")[3]: one for one in _broken("delete", keeping) if one.result != "holds"
    }

    assert wanting.keys() == {"deleted_leaves_no_checkpoint"}
    failed = wanting["deleted_leaves_no_checkpoint"]
    assert failed.result == "fails"
    assert "counterexample: delete(R1)" in failed.story
    assert failed.story[-1].endswith("-> deleted")


def test_solver_timeout_gives_unknown(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(unbounded, "TIMEOUT_MILLISECONDS", 100)

    assert undecided().verdict().result is Result.UNKNOWN
