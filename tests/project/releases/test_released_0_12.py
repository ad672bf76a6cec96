"""Programs and stored files from version 0.12.0 still work.

`test_released.py` checks that version's names, signatures, command lines and formats.
`tests/data/released/README.md` describes the files.
"""

import runpy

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

FILES = RELEASED / "0.12.0"
SmallDatabase = runpy.run_path(str(FILES / "small_database.py"))["SmallDatabase"]


@in_folder
def test_traces_with_backups_keep_their_verdicts_and_rules():
    (then,) = documents(FILES / "check.json")
    paths = [trace["trace"] for trace in then["traces"]]
    now = as_json(clusckpt.check(*paths, reading="windows-observed", strict=True))

    assert verdicts_and_violations(now) == verdicts_and_violations(then)


@in_folder
def test_a_design_beside_the_output_has_the_same_findings():
    (then,) = documents(FILES / "review.json")
    now = as_json(clusckpt.review(["0.12.0/design.yaml", "0.12.0/output.txt"]))

    assert by_fingerprint(now["findings"]) == by_fingerprint(then["findings"])
    assert now["findings"][0].keys() >= then["findings"][0].keys()


def test_a_class_with_declared_features_conforms():
    assert clusckpt.conform(SmallDatabase, budget=8).passed


def test_watch_takes_a_hive_bytes_and_a_backup(checkpoint_oracle):
    cluster = checkpoint_oracle.watch(SmallDatabase)
    cluster.online("SQL")
    cluster.set_value("N1", "HKLM\\Software\\Acme", "Token", b"\x01")
    cluster.move("G", "N2")
    cluster.back_up()
    cluster.restore_backup("N2")
    cluster.online("SQL")

    assert cluster.read_key("N2", "Software\\Acme")["TOKEN"] == b"\x01"
