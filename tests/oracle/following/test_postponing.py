"""The reduction for slow moves changes no verdict."""

from random import Random
from unittest.mock import patch

import pytest
from msgspec.structs import replace

from clusckpt import WINDOWS_OBSERVED_RULES
from clusckpt.oracle.decision.passes import ordinary_report
from clusckpt.oracle.following.factored.states import LineApplier
from clusckpt.oracle.preparation import PreparedTrace
from clusckpt_model.steps import step
from clusckpt_spec.formats import events
from tests.support.oracle.factored.groups import NODES, GroupRun

RULES = WINDOWS_OBSERVED_RULES
SEEDS = range(12)
POLL = events.RegCloseKey("N1", "Other")


class SlowRun(GroupRun):
    """A run in which every move returns before its first step."""

    def _take(self, event):
        early = [end for end in step(self.state, event, self.rules) if end.begins_move]
        if not early:
            return super()._take(event)
        self.state = early[0].state
        return early[0]


def slow_trace(seed):
    """Return a polled move of three resources, and the same with another last value."""
    random = Random(seed)  # noqa: S311 - repeatable
    run = SlowRun(random, RULES, 3, random.choice(("all", "one", "group")))
    run.start()
    name, run.patience = random.choice(run.names), 0
    values = [0, run.write(name)]
    run.move()
    for _ in range(3):
        key = f"Software\\{random.choice((name, *run.names))}"
        values.append(next(run.values))
        run.do(events.RegSetValueEx(random.choice((run.owner, *NODES)), key, "v", values[-1]))
        run.do(random.choice((POLL, POLL, events.CaptureDelayPasses())))
        if random.random() < 0.3:
            last = run.lines.pop()
            run.lines.append(replace(last, observed=replace(last.observed, owners={})))
    run.patience = 1
    run.do(POLL, [name])
    return run.header, run.lines, run.with_last_value(name, random.choice(values))


@pytest.mark.long(keep=["7", "3", "8", "4"])
@pytest.mark.parametrize("seed", SEEDS)
def test_postponed_steps_change_no_verdict_of_the_ordinary_run(seed):
    header, *traces = slow_trace(seed)
    reports = [ordinary_report(PreparedTrace(header, lines, RULES)) for lines in traces]
    with patch.object(LineApplier, "_used_cells", return_value=None):
        expected = [ordinary_report(PreparedTrace(header, lines, RULES)) for lines in traces]

    assert [(one.kind, one.explained) for one in reports] == [
        (one.kind, one.explained) for one in expected
    ]
