"""No monitor reports a violation by the model, under any reading."""

from typing import get_args

import pytest

from clusckpt_model.rules import Rulebook, rulebook
from clusckpt_model.state import ClusterState
from clusckpt_model.steps import Outcome, step
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.readings import READINGS, WINDOWS_OBSERVED, Reading
from tests.support.model.drive import rules_with
from tests.support.model.machines import bounded, check_model
from tests.support.monitors.run import Run, start_run


@pytest.mark.long(keep=["windows-observed"])
@pytest.mark.gate(keep=["mscs-page", "windows-observed"])
@pytest.mark.parametrize(
    "reading",
    READINGS.values(),
    ids=READINGS,
)
@pytest.mark.rule("CKPT-ONLINE-STATES", "CKPT-OFFLINE-STATES", "CKPT-MOVE-GROUP", "CKPT-FAILOVER")
@pytest.mark.rule("CKPT-NAMES-CASELESS", "CKPT-CRYPTO-CONTAINERS")
def test_model_violates_no_rule(reading: Reading) -> None:
    rules = rulebook(reading)

    check_model(lambda state: start_run(rules, state), bounded(60, 40))


@pytest.mark.long
def test_every_kind_of_event_happens() -> None:
    """The runs of the machine have every kind of event in them, those of the service included.

    Copies are dropped by an event of their own where that is a second step (A42).
    """
    happened: set[str] = set()
    two_steps = rules_with({AmbiguityID.A42: "two-steps"}, WINDOWS_OBSERVED)

    def begin(state: ClusterState) -> Run:
        return start_run(two_steps, state, behaviour=noting)

    def noting(state: ClusterState, event: AnyEvent, rules: Rulebook) -> frozenset[Outcome]:
        outcomes = step(state, event, rules)
        if outcomes:
            happened.add(type(event).__name__)
        return outcomes

    check_model(begin, bounded(400, 40))

    # `Alive` only dates a line of a log. The model takes it as `Observe`, which is drawn.
    assert happened == {kind.__name__ for kind in get_args(AnyEvent)} - {"Alive"}
