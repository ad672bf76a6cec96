"""Open and denied keys last across the steps of a walk, on any key and node."""

from functools import partial
from random import Random

import pytest
from hypothesis import Phase, settings
from hypothesis.stateful import run_state_machine_as_test

import clusckpt
from clusckpt.stateful import CheckpointMachine, RuleBroken
from clusckpt.testkit.conformance.execution.walk_state import KnownCluster
from clusckpt.testkit.conformance.generators.walk_blocks import Blocker
from clusckpt.testkit.conformance.programs.sandbox import DEFAULT_SANDBOX
from clusckpt_model.names import is_under
from clusckpt_spec.formats import events
from tests.support.model.machines import bounded
from tests.support.stateful.blocking_replicator import VARIANTS, Replicator
from tests.support.stateful.generated_programs import UncheckedRun

UNREAD = partial(Replicator, bug="denied_subkey_not_read")


def machine_for(factory):
    """Return a machine with the default cluster."""
    return type("Machine", (CheckpointMachine,), {"create_system": staticmethod(factory)})


def test_blocks_last_on_every_kind_of_key_and_stay_in_the_sandbox():
    """A reset deletes the test keys, so it removes every block."""
    random, met = Random(0), set()  # noqa: S311 - seeded
    for run in (UncheckedRun(random) for _ in range(60)):
        cluster = KnownCluster(run.program.start.cluster)
        for line in run.lines:
            for block in cluster.blocks:
                assert DEFAULT_SANDBOX.owns(block.key)
                places = {
                    "root" if block.key == root else "subkey"
                    for _, root in cluster.hosted_roots(block.node)
                    if is_under(root, block.key)
                }
                met |= {(block.is_denial, at, type(line.event)) for at in places or ["elsewhere"]}
            cluster.follow(line)

    assert met >= {
        (is_denial, place, call)
        for is_denial in (False, True)
        for place in ("root", "subkey", "elsewhere")
        for call in (
            *(events.RegSetValueEx, events.CaptureDelayPasses),
            *(events.MoveClusterGroup, events.NodeCrash),
        )
    }


def test_a_key_whose_name_is_too_long_is_not_blocked(monkeypatch):
    """A trace cannot name it, so a correct adapter would be blamed for the line."""
    key = "Software\\App\\" + "a" * 256
    monkeypatch.setattr(Blocker, "_key", lambda *_: key)
    random = Random(0)  # noqa: S311 - seeded
    lines = [line for _ in range(10) for line in UncheckedRun(random).lines]

    assert lines
    assert key not in {getattr(line.event, "key", "") for line in lines}


@pytest.mark.long
def test_conform_finds_a_denied_subkey_that_is_not_read():
    """The default budget is enough. The gate replays the program that it finds."""
    (finding,) = clusckpt.conform(UNREAD, shrink=False).findings

    assert any("RegSetKeySecurity" in line for line in finding.trace)


@pytest.mark.long
@pytest.mark.usefixtures("machine_steps")
def test_the_machine_finds_a_denied_subkey_that_is_not_read():
    """The default numbers of examples and steps are enough, and the program is shrunk."""
    search = settings(bounded(100, 50), phases=[Phase.generate, Phase.shrink])
    with pytest.raises(RuleBroken) as failure:
        run_state_machine_as_test(machine_for(UNREAD), settings=search)

    steps = [note for note in failure.value.__notes__ if note.startswith("state.")]
    assert any("state.set_writable(" in step for step in steps)
    assert len(steps) <= 10


@pytest.mark.long(keep=["only_denials_block"])
@pytest.mark.parametrize("variant", [None, *VARIANTS])
def test_a_blocked_restore_may_happen_or_not(variant):
    """Both pass, but only while the key is blocked."""
    state = machine_for(partial(Replicator, variant=variant))()
    state.set_value("N1", r"Software\App\Sub", "Port", 2)
    state.open_handle("N1", r"Software\App\Sub")
    state.online("R1")
    state.offline("R1")
    state.close_handles("N1", r"Software\App\Sub")
    state.set_value("N1", r"Software\App", "Port", 3)
    state.system.policy = None
    state.system.open_handle("N1", r"Software\App")

    with pytest.raises(RuleBroken):
        state.online("R1")
    state.teardown()


def test_a_class_is_not_asked_to_block_a_missing_key():
    """That request would have to fail, and the how-to promises not to send it."""
    state = machine_for(Replicator)()
    state.open_handle("N1", r"Software\App\Missing")
    state.set_writable("N1", r"Software\App\Missing", writable=False)

    assert not state.system.opened | state.system.denied
    state.teardown()
