"""Tests for the cells, data movements, losses and violations in a diagram."""

import pytest

from clusckpt.reporting import diagram_builder
from clusckpt.reporting.diagram import DiagramStep
from clusckpt.reporting.snapshots import ABSENT, NOWHERE, UNCERTAIN, Place, Root
from clusckpt.testkit.predictions.verdicts import bundled_names, bundled_trace
from clusckpt_model.names import fold
from clusckpt_model.rules import MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES
from clusckpt_model.state import CheckpointKind, CheckpointName
from clusckpt_spec.formats.events import (
    BackupClusterDatabase,
    CaptureDelayPasses,
    LoseStoredCopy,
    RegOpenKeyEx,
    RestoreClusterDatabase,
)
from clusckpt_spec.formats.trace import Observation
from clusckpt_spec.register import RuleID
from tests.support.pages.traces import (
    CRASH,
    MOVE,
    OFFLINE,
    ONLINE,
    ROOT,
    diagram,
    steps,
    trace,
    unrestored,
    write,
)

R = fold("R")
WRITE_BACK = write("old")
THE_ROOT = Root(R, CheckpointName(CheckpointKind.REGISTRY, fold(ROOT)))
ON_N1 = Place("tree", fold("N1"), THE_ROOT)
ON_N2 = Place("tree", fold("N2"), THE_ROOT)
COPY = Place("copy", NOWHERE, THE_ROOT)
STATE = Place("state", R)
OWNER = Place("owner", R)


def shown(step: DiagramStep, *places: Place) -> tuple[str, ...]:
    """Return the cells that a step shows at the given locations."""
    assert step.cells is not None
    return tuple(step.cells[place] for place in places)


def moved(step: DiagramStep) -> list[tuple[str, str, str]]:
    """Return the data movements of a step: the kind, the node and the data."""
    return [(move.kind.value, move.node, move.label) for move in step.moves]


def test_the_start_shows_contents_and_copies() -> None:
    """Initially, the stored copy equals the owner's tree, and each node has its own data."""
    drawn = diagram(trace(ONLINE))

    assert [drawn.start[place] for place in (ON_N1, ON_N2, COPY)] == ["A", "B", "A"]
    assert [(value.label, value.description) for value in drawn.values] == [
        ("A", ("v = 'old'",)),
        ("B", ("v = 'new'",)),
    ]


def test_a_change_while_online_is_captured() -> None:
    """A write to a root of a resource that is online goes to the quorum in the same step."""
    _, written = steps(MSCS_PAGE_RULES, ONLINE, write("newer"))

    assert shown(written, STATE, ON_N1, COPY) == ("Online", "C", "C")
    assert moved(written) == [("capture", "N1", "C")]


def test_a_change_while_offline_is_overwritten() -> None:
    """Data written while the resource was offline is overwritten, and has no other copy."""
    *_, written, online = steps(MSCS_PAGE_RULES, ONLINE, OFFLINE, write("newer"), ONLINE)

    assert moved(written) == []
    assert moved(online) == [("restore", "N1", "A")]


def test_a_move_restores_on_the_new_owner() -> None:
    """No line has written the tree that it replaces, so nothing is lost."""
    _, moving = steps(MSCS_PAGE_RULES, ONLINE, (MOVE, Observation(states={"R": "Online"})))

    assert shown(moving, OWNER, ON_N2) == ("N2", "A")
    assert moved(moving) == [("restore", "N2", "A")]


@pytest.mark.parametrize(("value", "is_drawn"), [("old", True), ("new", False)])
def test_a_blocked_restore_is_drawn_only_if_it_has_succeeded(value, is_drawn):
    seen = Observation(states={"R": "Online"}, registry={"N2": {ROOT: {"v": value}}})
    *_, moving = steps(WINDOWS_OBSERVED_RULES, ONLINE, RegOpenKeyEx("N2", ROOT), (MOVE, seen))

    assert (("restore", "N2", "A") in moved(moving)) == is_drawn


def test_the_start_after_a_restore_of_the_database_restores():
    backup = BackupClusterDatabase("C:\\b")
    restore = RestoreClusterDatabase("C:\\b", "N1", force=True)
    start = ONLINE, Observation(states={"R": "Online"})
    events = start, backup, write("later"), CaptureDelayPasses(), restore, start

    assert ("restore", "N1", "A") in moved(steps(WINDOWS_OBSERVED_RULES, *events)[-1])


def test_a_removed_copy_is_drawn_as_absent() -> None:
    """It has no mark, which is only for data that a restore destroys."""
    *_, gone = steps(MSCS_PAGE_RULES, write("newer"), LoseStoredCopy("R", ROOT))

    assert shown(gone, COPY) == (ABSENT,)
    assert moved(gone) == []


def test_undetermined_copy_is_a_question_mark() -> None:
    """With delayed captures, the stored copy is undetermined until the delay has passed."""
    _, written, passed = steps(WINDOWS_OBSERVED_RULES, ONLINE, write("newer"), CaptureDelayPasses())

    assert shown(written, ON_N1, COPY) == ("C", UNCERTAIN)
    assert shown(passed, COPY) == ("C",)
    assert moved(passed) == [("capture", "N1", "C")]


def test_crashed_node_is_shown_as_down() -> None:
    _, crashed = steps(MSCS_PAGE_RULES, ONLINE, CRASH)

    assert shown(crashed, Place("node", fold("N1")), OWNER) == ("down", UNCERTAIN)


def test_violation_shows_observed_and_allowed_data() -> None:
    """The violating step shows the observed data next to the allowed data."""
    _, broken = diagram(unrestored()).steps

    assert broken.violation is not None
    assert broken.violation.rule is RuleID.RESTORE_BEFORE_ONLINE
    assert shown(broken, ON_N2) == ("B",)
    assert broken.wrong == {ON_N2: "A"}


def test_steps_after_a_violation_are_drawn() -> None:
    """The diagram continues from the observed state."""
    example = trace((ONLINE, Observation(states={"R": "Failed"})), OFFLINE, ONLINE)
    broken, _, online = diagram(example).steps

    assert broken.wrong == {STATE: "Online"}
    assert online.violation is None
    assert shown(online, STATE) == ("Online",)


def test_likely_states_are_drawn_if_there_are_too_many(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """The diagram notes that it shows only the likely states."""
    monkeypatch.setattr(diagram_builder, "MAX_STATES", 2)
    crowded = diagram(trace(ONLINE, CRASH))

    assert crowded.is_likely
    assert all(step.cells for step in crowded.steps)
    assert not diagram(trace(ONLINE)).is_likely


def test_undrawable_step_is_blank_with_a_reason(monkeypatch: pytest.MonkeyPatch) -> None:
    """A violation that leaves too many states is drawn blank, with the reason."""
    monkeypatch.setattr(diagram_builder, "MAX_STATES", 1)
    wrong = (WRITE_BACK, Observation(states={"R": "Failed"}))
    first, _, crashed = diagram(trace(ONLINE, CRASH, wrong)).steps

    assert first.why_blank == ""
    assert crashed.cells is None
    assert crashed.why_blank == "more than 1 states remain possible here"


def test_every_bundled_trace_is_drawn() -> None:
    for name in bundled_names():
        example = bundled_trace(name)
        drawn = diagram(example, WINDOWS_OBSERVED_RULES)

        assert [step.line for step in drawn.steps] == [line.number for line in example.lines], name
        assert all(step.cells for step in drawn.steps), name
