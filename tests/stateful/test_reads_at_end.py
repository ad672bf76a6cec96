"""The machine finds a bug that a read hides, and offers no steps that would hide it again."""

import pytest

import clusckpt
from clusckpt.stateful import RuleBroken
from clusckpt.stateful.failures import NO_STEPS
from clusckpt.testkit.next_steps import NOT_READ_BETWEEN, PASTE_TITLE
from tests.support.commands import unwrapped
from tests.support.stateful.machine_runs import machine_summary
from tests.support.testkit.conformance.hidden_faults import BuffersWrites, SaveForgetsTheBuffer


def test_a_shrunk_failure_is_still_unread_and_names_its_trace(tmp_path):
    with pytest.raises(RuleBroken) as failure:
        machine_summary(create_system=SaveForgetsTheBuffer, artifacts=tmp_path, max_shrinks=100)
    text = unwrapped("\n".join([str(failure.value), *failure.value.__notes__]))
    (trace,) = tmp_path.glob("*.jsonl")
    _header, *calls, read = trace.read_text().splitlines()

    assert NOT_READ_BETWEEN in text
    assert NO_STEPS in text
    assert trace.name in text
    assert PASTE_TITLE not in text
    assert "state.online" not in text
    assert ['"registry"' in line for line in (*calls, read)] == [False] * 4 + [True]
    assert clusckpt.check(trace, other_readings=False).status == 1


def test_a_buffer_that_a_save_flushes_passes():
    assert "6 examples" in machine_summary(create_system=BuffersWrites)
