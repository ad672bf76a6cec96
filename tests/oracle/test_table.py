"""Each reason for an undecided trace has one row, one code in the manual, and a remedy by route."""

import json
import re
from pathlib import Path

import pytest

import clusckpt
from clusckpt.oracle.common import ReasonCode
from clusckpt.oracle.conclusion.table import TABLE
from clusckpt.pytest_plugin import CheckpointOracle, SmallCluster
from clusckpt_model.logs.times import CAPTURE_SECONDS
from tests.support.commands import run
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log
from tests.support.samples import TEST_DATA

REPOSITORY = Path(__file__).parents[2]
STARTED = "1 Started A N1 1"
OUTSIDE = {"call": "RegCreateKeyEx", "at": 2, "done": 2, "node": "N1", "key": "Software\\Other"}
EMPTY_READ = {"call": "Observe", "at": 9, "done": 9, "observed": {"registry": {"N2": {KEY: {}}}}}
LOGS = {
    "missing-events": tiny_log(STARTED, "2 read N1 7", missing=["registry"]),
    "between-polls": tiny_log("1 online A 0", "2 set N1 5", "3 move G N2 0", "900 read N2 1"),
    "omitted-value": tiny_log(
        STARTED, "2 set N1 5", "3 Stopped A N1", "5 Started A N2", EMPTY_READ
    ),
    "outside-checkpoints": tiny_log(STARTED, OUTSIDE),
    "only-losses": tiny_log(STARTED, "2 set N1 5", "3 Died A", "5 Started A N2 1"),
    "nothing-read": tiny_log(STARTED, "2 set N1 5", from_test=True),
    "nothing-tested": tiny_log(STARTED, "2 set N1 5", "3 read N1 5"),
    "stop-or-death": tiny_log(STARTED, "2 set N1 5", "3 move G N2 997", "9 Started A N2 1"),
    "slow-stop": tiny_log(STARTED, "2 Stopped A N1", "90 set N1 5", "99 Started A N1 5"),
    "undated-death": tiny_log(STARTED, "2 set N1 5", "600 Started A N2 1"),
    "lost-write": tiny_log(
        "1 online A 0", "5 set N1 5", "5.2 move G N2 0", "9 read N2 1", skew=0.5
    ),
}


def test_each_code_has_one_row():
    assert [row.code for row in TABLE] == [*ReasonCode]


def test_the_manual_lists_the_codes_in_the_order_of_the_table():
    manual = (REPOSITORY / "docs" / "reference" / "verdicts.md").read_text(encoding="utf-8")
    section = manual.partition("## Reasons")[2].partition("\n## ")[0]

    assert re.findall(r"(?m)^\| `([a-z-]+)` \|", section) == [row.code for row in TABLE]


@pytest.mark.long(keep=["nothing-*", "*-death"])
@pytest.mark.parametrize("code", LOGS)
def test_check_and_replay_give_the_code(code):
    log = LOGS[code]

    report = clusckpt.check(log)
    replayed = clusckpt.replay(log.header, log.lines, clusckpt.WINDOWS_OBSERVED_RULES)

    assert (report.traces[0].reason, replayed.reason.code) == (code, code)
    assert report.traces[0].decisive.startswith(replayed.reason.problem)
    assert replayed.reason.remedy.check
    assert "--" not in replayed.decisive
    assert str(report).splitlines()[0] == f"undecided <trace 1>: {code}"


def test_every_format_gives_the_code_of_a_spent_budget():
    arguments = (
        "check",
        str(TEST_DATA / "traces/slow-to-decide/slow-shared-5.jsonl"),
        "--budget",
        "0.0001",
    )

    assert json.loads(run(*arguments, "--format", "json").stdout)["traces"][0]["reason"] == (
        "work-budget"
    )
    assert "reason: work-budget" in run(*arguments, "--format", "junit").stdout
    assert "<code>work-budget</code>" in run(*arguments, "--format", "html").stdout


def test_the_remedy_for_a_test_leaves_the_name_of_a_key_alone():
    key = 'Software\\Tool --strict "exact": false'
    oracle = CheckpointOracle()
    oracle.begin(SmallCluster())
    oracle.saw("RegSetValueEx", node="N1", key=key, name="Port", value=2, returned=0)

    assert key in oracle.undecided_reason
    assert "the checkpoint_cluster marker; if that is intended" in oracle.undecided_reason


def test_a_call_that_watch_may_have_missed_has_a_reason():
    class Copier(clusckpt.MemoryCopier):
        def capture(self, node, root):
            return self.read_tree(node, root)

        def restore(self, node, root, copy):
            self.delete_key(node, root)
            self.write_tree(node, copy)

    oracle = CheckpointOracle()
    first = oracle.watch(Copier)
    first.online("SQL")
    oracle.watch(Copier).online("SQL")
    with pytest.raises(Exception, match="another trace"):
        first.offline("SQL")

    assert oracle.undecided_reason.endswith("[missed-call]")


def test_the_windows_adapter_waits_for_the_default_capture_delay():
    script = REPOSITORY / "tools/clusckpt/data/adapters/windows/ClusterAdapter.ps1"

    assert f"$CaptureSeconds = {CAPTURE_SECONDS}," in script.read_text(encoding="utf-8")
