"""Programs and stored files from version 0.7.0 still work.

`test_released.py` checks that version's names, signatures, command lines and formats.
"""

import runpy

import clusckpt
from tests.support.releases.released import (  # noqa: F401 - a fixture
    RELEASED,
    as_json,
    documents,
    folder,
    has_all,
    in_folder,
    without_prose,
)

FILES = RELEASED / "0.7.0"
Replicator = runpy.run_path(str(FILES / "replicator.py"))["Replicator"]


@in_folder
def test_separate_and_damaged_logs_keep_their_fields():
    paths = "0.7.0/header.jsonl", "0.7.0/N1.jsonl", "0.7.0/N2.jsonl.gz"
    report = clusckpt.check(*paths, reading="windows-observed", strict=True)
    (then,) = documents(FILES / "check.json")
    # Completed in 0.8.0: the value on N2 also depends on the save and restore of KB174070.
    rules = then["traces"][0]["rests_on"]["rules"]
    rules[:0] = "CKPT-KB-RESTORE-AT-ONLINE", "CKPT-KB-SAVE-AT-OFFLINE"

    assert has_all(without_prose(as_json(report)), without_prose(then))


def test_the_example_copier_conforms_with_an_exclusion():
    report = clusckpt.conform(Replicator, budget=5, exclude=["nuls"])

    assert report.passed
    assert "nuls" in report.excluded_inputs


def test_watch_takes_the_keywords_and_values_of_the_machine(checkpoint_oracle):
    class OtherNames(Replicator):
        def move(self, role, host):
            super().move(role, host)

    system = checkpoint_oracle.watch(OtherNames)
    system.online(resource="SQL")
    system.set_value("N1", "Software\\Acme", "raw", {"type": "REG_BINARY", "hex": "00"})
    system.move(group="G", node="N2")

    assert system.read_key("N2", "Software\\Acme")["raw"].hex == "00"
    assert len(checkpoint_oracle.trace.lines) == 3
