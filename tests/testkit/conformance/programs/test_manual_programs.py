"""Manual runs use few programs, each of which tests a new rule and needs few observations."""

import pytest

from clusckpt.testkit.conformance import Program, execute
from clusckpt.testkit.conformance.execution.checked_run import CheckedRun
from clusckpt.testkit.conformance.execution.observations import decisive_parts
from clusckpt.testkit.conformance.generators.manual_programs import select_manual_programs
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_spec.formats.adapter import ObserveParams, ResetParams
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import (
    AnyEvent,
    MoveClusterGroup,
    OnlineClusterResource,
    RegSetValueEx,
)
from clusckpt_spec.formats.trace import TraceLine
from clusckpt_spec.readings import MSCS_PAGE
from clusckpt_spec.register import RuleID

KEY = "Software\\App"
ROOT = (RegistryCheckpoint(KEY),)
START = ResetParams(
    Cluster(
        CLUSTER_FORMAT,
        ("N1", "N2"),
        (Group("G", "N1"),),
        (Resource("R", "G", registry_checkpoints=ROOT),),
    ),
    registry={"N1": {KEY: {"v": 1}}},
)
ALL = ObserveParams(
    states=("R",), owners=("G",), registry={node: {KEY: ("v",)} for node in ("N1", "N2")}
)


@pytest.mark.parametrize(
    ("before", "event", "asked"),
    [
        ((), RegSetValueEx("N1", KEY, "v", 2), ObserveParams()),
        ((), OnlineClusterResource("R"), ObserveParams(states=("R",))),
        (
            (RegSetValueEx("N1", KEY, "v", 2),),
            OnlineClusterResource("R"),
            ObserveParams(states=("R",), registry={"N1": {KEY: ("v",)}}),
        ),
        (
            (OnlineClusterResource("R"),),
            MoveClusterGroup("G", "N2"),
            ObserveParams(states=("R",), owners=("G",), registry={"N2": {KEY: ("v",)}}),
        ),
    ],
)
def test_known_values_are_not_observed_again(
    before: tuple[AnyEvent, ...], event: AnyEvent, asked: ObserveParams
) -> None:
    """Only values that the call may have changed are observed, except those it wrote."""
    run = CheckedRun(Program(START, ()), [MSCS_PAGE_RULES])
    for number, earlier in enumerate(before, start=2):
        run.follow(TraceLine(number, earlier, "ERROR_SUCCESS"))

    assert decisive_parts(run, TraceLine(9, event, "ERROR_SUCCESS"), ALL) == asked


def test_each_program_tests_a_new_rule() -> None:
    """Only the first program that tests a rule is included for that rule."""
    system = ModelSystem(MSCS_PAGE)
    capabilities = system.initialize()
    rules = frozenset({RuleID.CAPTURE_ONLINE, RuleID.RESTORE_BEFORE_ONLINE, RuleID.ADD_REGISTRY})
    programs = [*select_manual_programs(capabilities, MSCS_PAGE, rules)]
    tested = [execute(system, capabilities, one, [MSCS_PAGE_RULES]).tested for one in programs]

    assert 1 <= len(programs) <= len(rules)
    assert frozenset().union(*tested) >= rules
