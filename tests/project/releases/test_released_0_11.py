"""Programs and stored files from version 0.11.0 still work.

`test_released.py` checks that version's names, signatures, command lines and formats.
`tests/data/released/README.md` describes the files.
"""

import pytest

import clusckpt
from tests.support.releases.released import (  # noqa: F401 - a fixture
    PROSE,
    RELEASED,
    Replicator,
    as_json,
    by_fingerprint,
    documents,
    folder,
    has_all,
    in_folder,
    without_prose,
)

FILES = RELEASED / "0.11.0"


@in_folder
def test_a_pass_lists_the_same_inferences():
    (then,) = documents(FILES / "check.json")
    paths = [trace["trace"] for trace in then["traces"]]
    now = as_json(clusckpt.check(*paths, reading="windows-observed", strict=True))
    # A deliberate correction: 0.11.0 said that this move "changed nothing", although the
    # application stops five seconds later, and starts on the target.
    then["traces"][1]["inferred"][0]["kind"] = "uncertain request"
    prose = PROSE | {"advice"}  # In this format, it is a list of sentences.

    assert all(trace["inferred"] for trace in then["traces"])
    assert has_all(without_prose(now, prose), without_prose(then, prose))


@in_folder
def test_a_review_lists_the_same_differences_between_design_and_output():
    (then,) = documents(FILES / "review.json")
    now = as_json(clusckpt.review(["0.11.0/cluster.yaml", "0.11.0/output.txt"]))

    assert has_all(now["differences"], then["differences"])
    assert by_fingerprint(now["findings"]) == by_fingerprint(then["findings"])
    for field in ("differences", "needs_both", "severity_in_cluster"):
        assert has_all(now["findings"][0][field], then["findings"][0][field])


@pytest.mark.checkpoint_cluster(nodes=["A", "B"])
def test_watch_uses_the_marker(checkpoint_oracle):
    cluster = checkpoint_oracle.watch(Replicator)
    cluster.online("SQL")
    cluster.set_value("A", "Software\\Acme", "Port", 7)
    cluster.move("G", "B")

    assert list(checkpoint_oracle.trace.header.cluster.nodes) == ["A", "B"]
