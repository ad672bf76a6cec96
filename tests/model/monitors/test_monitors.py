"""Each monitor rejects a step that violates its rule, and accepts the model's own step."""

import pytest

from tests.support.monitors.code_controls import CODE_CONTROLS
from tests.support.monitors.group_controls import GROUP_CONTROLS
from tests.support.monitors.monitor import monitors
from tests.support.monitors.scenes import Control
from tests.support.monitors.service_controls import SERVICE_CONTROLS

CONTROLS = (*CODE_CONTROLS, *GROUP_CONTROLS, *SERVICE_CONTROLS)


def named(control: Control) -> str:
    """The name of a control, for the report."""
    return control.name


@pytest.mark.rule(
    "CKPT-ADD-REGISTRY",
    "CKPT-ADD-REGISTRY-32BIT",
    "CKPT-ADD-REGISTRY-64BIT",
    "CKPT-DELETE-REGISTRY",
    "CKPT-GET-REGISTRY",
    "CKPT-TYPE-GET-REGISTRY",
    "CKPT-ADD-CRYPTO",
    "CKPT-ADD-CRYPTO-EX",
    "CKPT-DELETE-CRYPTO",
    "CKPT-GET-CRYPTO",
    "CKPT-TYPE-GET-CRYPTO",
    "CKPT-NAMES-CASELESS",
    "CKPT-NOT-PASSED-TO-DLL",
)
@pytest.mark.parametrize("control", CODE_CONTROLS, ids=named)
def test_wrong_control_code_result_is_reported(control: Control) -> None:
    assert control.accused(doctored=True) == [control.rule]


@pytest.mark.rule(
    "CKPT-ONLINE-STATES",
    "CKPT-OFFLINE-STATES",
    "CKPT-DELETE-STATES",
    "CKPT-MOVE-GROUP",
    "CKPT-FAILOVER",
)
@pytest.mark.parametrize("control", GROUP_CONTROLS, ids=named)
def test_wrong_group_transition_is_reported(control: Control) -> None:
    assert control.accused(doctored=True) == [control.rule]


@pytest.mark.rule(
    "CKPT-CAPTURE-ONLINE",
    "CKPT-RESTORE-BEFORE-ONLINE",
    "CKPT-CRYPTO-CONTAINERS",
    "CKPT-FAILOVER",
)
@pytest.mark.parametrize("control", SERVICE_CONTROLS, ids=named)
def test_wrong_service_behaviour_is_reported(control: Control) -> None:
    assert control.accused(doctored=True) == [control.rule]


@pytest.mark.parametrize("control", CONTROLS, ids=named)
def test_correct_model_step_has_no_violation(control: Control) -> None:
    assert control.accused(doctored=False) == []


def test_every_monitor_rule_has_a_negative_control() -> None:
    """Each monitor can report every rule that it declares, and no other."""
    controlled = {
        (f"{one.judge.__module__}.{one.judge.__qualname__}", one.rule) for one in CONTROLS
    }

    assert controlled == {(name, rule) for name, rules in monitors() for rule in rules}
