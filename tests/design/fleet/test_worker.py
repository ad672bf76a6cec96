"""Every outcome of a cluster's review, including an error, becomes a result row."""

import msgspec
import pytest

from clusckpt.design.advice import ALL_ADVICE, Advice
from clusckpt.design.fleet import worker
from clusckpt.design.fleet.discovery import ClusterFiles
from clusckpt.design.fleet.task import VERSION, Task
from clusckpt.design.fleet.worker import review_cluster, review_on_worker
from clusckpt.importers.reader import FileContents
from clusckpt_spec.formats.fleet import FLEET_FORMAT, ClusterRow, FindingRow
from clusckpt_spec.formats.review import Acceptance
from tests.support.design.fleet.cases import KEY, NODES, cluster, colliding, sound
from tests.support.messages import assert_facts


def without_time(row: ClusterRow) -> ClusterRow:
    """Return a row without its timing."""
    assert row.seconds > 0
    return msgspec.structs.replace(row, seconds=0.0)


@pytest.mark.rule("CKPT-INSTANCES")
def test_a_cluster_has_a_row_and_findings() -> None:
    """A colliding design has a row with its counts, and a row with the repair for each finding."""
    reviewed = review_cluster(cluster("a.json", colliding("SQL")), Task())
    (finding,) = reviewed.findings

    assert without_time(reviewed.cluster) == ClusterRow(
        FLEET_FORMAT,
        "a.json",
        name="SQL",
        files=("a.json",),
        status=1,
        worst="one-failure",
        one_failure=1,
        fingerprint="of a.json",
    )
    assert finding.repair[0] == "Stop-ClusterResource -Name 'B'"
    assert finding == FindingRow(
        FLEET_FORMAT,
        "a.json",
        finding.fingerprint,
        "one-failure",
        "CKPT-INSTANCES",
        "Instances that share a key",
        resources=("A", "B"),
        keys=(KEY,),
        nodes=NODES,
        conflicts=1,
        repair=finding.repair,
        changes=(f"give B its own key: {KEY} (B)",),
    )


def test_finding_in_the_baseline_does_not_fail_the_cluster() -> None:
    files = cluster("a.json", colliding())
    known = review_cluster(files, Task()).findings[0].fingerprint
    accepted = {known: Acceptance("never written", "2027-06-30")}
    reviewed = review_cluster(files, Task(accepted=accepted))

    assert (reviewed.cluster.status, reviewed.cluster.worst, reviewed.cluster.accepted) == (
        0,
        "",
        1,
    )
    assert [one.accepted for one in reviewed.findings] == ["never written"]


@pytest.mark.parametrize("advice", ALL_ADVICE, ids=lambda advice: advice.id)
def test_advice_has_rows_too(advice: Advice) -> None:
    """Advice and notes are counted separately, and their rows have their locations."""
    reviewed = review_cluster(cluster("a.json", msgspec.json.encode(advice.example)), Task())
    found = {one.rule: one for one in reviewed.findings}[advice.id]
    grades = [one.severity for one in reviewed.findings]

    assert found.severity == ("note" if advice.level == "note" else "advice")
    assert found.resources
    assert reviewed.cluster.advice == grades.count("advice")
    assert reviewed.cluster.notes == grades.count("note")


def test_cluster_without_collisions_passes() -> None:
    reviewed = review_cluster(cluster("a.json", sound()), Task())

    assert (reviewed.cluster.status, reviewed.cluster.reasons, reviewed.findings) == (0, (), ())


def test_unknown_possible_owners_leave_cluster_undecided() -> None:
    """The result includes the reason."""
    row = review_cluster(cluster("a.json", colliding(owners=None)), Task()).cluster

    assert (row.status, row.undecided, len(row.reasons)) == (3, 1, 1)


def test_bad_file_is_reported_and_the_rest_is_reviewed() -> None:
    """One unreadable file does not stop the review of the cluster's other files."""
    row = review_cluster(cluster("a", b"\xff\xfe\xfd", colliding(), b"notes"), Task()).cluster

    assert (row.status, row.one_failure, row.unreadable, row.error) == (1, 1, 2, "")
    assert [reason.partition(";")[0] for reason in row.reasons] == [
        "a/0: unrecognized file format",
        "a/2: unrecognized file format",
    ]


def test_cluster_without_usable_files_is_an_error() -> None:
    """The error gives the reason and the next step."""
    row = review_cluster(cluster("a.json", b""), Task()).cluster

    assert (row.status, row.unreadable) == (3, 1)
    assert_facts(row.error, "a.json: empty file", "Get-ClusterCheckpoint", "command", "succeeded")


def test_a_folder_with_two_clusters_is_an_error() -> None:
    """Files of different clusters are not merged; a pattern can separate them."""
    other = sound().replace(b'"N1","N2"', b'"M1","M2"')
    row = review_cluster(cluster("site", sound(), other), Task()).cluster

    assert_facts(
        row.error,
        "site/1:",
        "different cluster",
        '"M1", "M2"',
        '"site/0"',
        '"N1", "N2"',
        "--glob=*/*",
    )


def test_an_empty_folder_is_an_error() -> None:
    """A folder without files does not count as a passing cluster."""
    row = review_cluster(ClusterFiles("a", ()), Task()).cluster

    assert row.status == 3
    assert_facts(row.error, "a:", "empty folder", "one cluster", "exclude", "--glob")


@pytest.mark.parametrize(
    ("error", "told", "fingerprint"),
    [
        (
            ValueError("odd\n"),
            "internal error during the review (ValueError: odd\\u000a)",
            "of a.json",
        ),
        (
            RecursionError("deep"),
            "internal error during the review (RecursionError: deep)",
            "of a.json",
        ),
        (MemoryError(), "the review ran out of memory (use fewer --jobs", ""),
    ],
)
def test_exception_in_a_review_becomes_a_result(
    monkeypatch: pytest.MonkeyPatch, error: Exception, told: str, fingerprint: str
) -> None:
    """Any exception is reported, and retried only if more memory would help."""

    def broken(contents: FileContents) -> None:
        assert contents.path == "a.json"
        raise error

    monkeypatch.setattr(worker, "read_contents", broken)
    row = review_cluster(cluster("a.json", sound()), Task()).cluster

    assert (row.status, row.fingerprint) == (3, fingerprint)
    assert row.error.startswith(f"a.json: {told}")


def test_worker_with_another_version_refuses_to_review() -> None:
    """Its results could differ."""
    with pytest.raises(RuntimeError) as refusal:
        review_on_worker(cluster("a.json", sound()), Task(version="0"), timeout_s=600)

    assert str(refusal.value) == f"the worker has clusckpt {VERSION}, but the client has clusckpt 0"
    assert review_on_worker(cluster("a.json", sound()), Task(), timeout_s=600).cluster.status == 0
