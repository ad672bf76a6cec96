"""Programs and stored files from version 0.14.0 still work.

`test_released.py` checks that version's names, signatures, command lines and formats.
`tests/data/released/README.md` describes the files.
"""

import json

import clusckpt
from tests.support.commands import run
from tests.support.releases.released import (  # noqa: F401 - a fixture
    RELEASED,
    as_json,
    by_fingerprint,
    documents,
    folder,
    in_folder,
    verdicts_and_violations,
)

FILES = RELEASED / "0.14.0"


@in_folder
def test_a_required_rule_that_no_trace_tested_is_still_reported():
    (then,) = documents(FILES / "check.json")
    now = as_json(clusckpt.check("0.13.0/trace-watched.jsonl", require=then["required_not_tested"]))

    assert verdicts_and_violations(now) == verdicts_and_violations(then)
    assert now["required_not_tested"] == then["required_not_tested"]


@in_folder
def test_a_review_has_the_same_findings():
    (then,) = documents(FILES / "review.json")
    now = as_json(clusckpt.review("0.12.0/design.yaml", "0.13.0/output.txt", repair="owners"))

    assert by_fingerprint(now["findings"]) == by_fingerprint(then["findings"])


def test_an_export_with_flat_dependencies_is_exported_unchanged():
    (then,) = documents(FILES / "cluster.json")

    assert json.loads(run("export", FILES / "cluster.json", "--to", "cluster").stdout) == then
