"""Programs and stored files from version 0.13.0 still work.

`test_released.py` checks that version's names, signatures, command lines and formats.
`tests/data/released/README.md` describes the files.
"""

from functools import partial

import clusckpt
from tests.support.releases.released import (  # noqa: F401 - a fixture
    RELEASED,
    as_json,
    by_fingerprint,
    documents,
    folder,
    in_folder,
    verdicts_and_violations,
)

FILES = RELEASED / "0.13.0"


@in_folder
def test_maintenance_logs_keep_their_verdicts_and_rules():
    (then,) = documents(FILES / "check.json")
    paths = [trace["trace"] for trace in then["traces"]]
    now = as_json(clusckpt.check(*paths, reading="windows-observed", strict=True))

    assert verdicts_and_violations(now) == verdicts_and_violations(then)


@in_folder
def test_a_design_beside_partial_output_has_the_same_findings():
    (then,) = documents(FILES / "review.json")
    now = as_json(clusckpt.review(["0.12.0/design.yaml", "0.13.0/output.txt"]))

    assert by_fingerprint(now["findings"]) == by_fingerprint(then["findings"])
    assert now.keys() >= then.keys()


def test_watch_takes_a_partial_class_and_a_key_from_the_registry_editor(checkpoint_oracle):
    cluster = checkpoint_oracle.watch(partial(clusckpt.ReferenceCluster, reading="mscs-page"))
    cluster.online("SQL")
    cluster.set_value("N1", "Computer\\HKEY_LOCAL_MACHINE\\Software\\Acme", "Port", 2)
    cluster.move("G", "N2")

    assert cluster.read_key("N2", "Software\\Acme")["Port"] == 2
