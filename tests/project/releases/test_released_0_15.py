"""Programs and stored files from version 0.15.0 still work.

`test_released.py` checks that version's names, signatures, command lines and formats.
`tests/data/released/README.md` describes the files.
"""

import json
import sys

import clusckpt
from clusckpt.examples import colliding_design
from tests.support.commands import run
from tests.support.releases.released import (
    RELEASED,
    as_json,
    by_fingerprint,
    documents,
    has_all,
    verdicts_and_violations,
)

FILES = RELEASED / "0.15.0"


def test_traces_with_a_reading_or_short_forms_keep_their_verdicts():
    (then,) = documents(FILES / "check.json")
    now = as_json(clusckpt.check(*sorted(FILES.glob("trace-*.jsonl"))))

    assert verdicts_and_violations(now) == verdicts_and_violations(then)
    assert [trace["deciding"] for trace in now["traces"]] == [
        trace["deciding"] for trace in then["traces"]
    ]


def test_a_design_with_dependency_sets_has_the_same_findings():
    (then,) = documents(FILES / "review.json")
    now = as_json(clusckpt.review(FILES / "cluster.yaml"))

    assert by_fingerprint(now["findings"]) == by_fingerprint(then["findings"])


def test_an_export_keeps_the_dependency_sets():
    now = json.loads(run("export", FILES / "cluster.yaml", "--to", "cluster").stdout)

    assert has_all([now], documents(FILES / "cluster.json"))


def test_the_example_adapter_conforms_with_whole_trees():
    report = clusckpt.conform([sys.executable, str(FILES / "adapter.py")], budget=3)

    assert (report.verdict, report.faults) == ("conforms", ())
    assert not report.without_extra_values


def test_perform_takes_the_name_of_an_event_with_keywords():
    cluster = clusckpt.ReferenceCluster()
    status = cluster.perform("OnlineClusterResource", resource="SQL")
    cluster.perform("NodeCrash", node="N1")

    assert status.name == "ERROR_SUCCESS"
    assert cluster.owner("SQL") == "N2"


def test_the_example_design_has_a_collision():
    assert clusckpt.review(colliding_design()).findings
