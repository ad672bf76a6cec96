"""The summary reports the worst outcome, the shared keys, and whether there is a repair."""

import msgspec

from clusckpt.design.review.formats.summary import Summary, summary_of
from clusckpt_spec.formats.review import Acceptance, Overwritten, Restore, Seen, Unread
from tests.support.design.review.formats.designs import (
    resource,
    reviewed,
    sql_server,
    three_findings,
)


def test_single_finding_is_shown_with_resources_and_key() -> None:
    shared = (
        "SQL Server (A) and SQL Server (B) checkpoint the same registry key, "
        "SOFTWARE\\Microsoft\\SQL Server Cryptographic Provider. When they run on the same "
        "node, the one that comes online last overwrites the other's data."
    )
    free = "4 other resources are proved to have no key collision."

    assert summary_of(sql_server().document) == Summary(
        "one-failure",
        "This design can lose data after one node fails",
        (shared, free),
        "The review fails.",
    )


def test_single_repair_is_described_by_its_change() -> None:
    summary = summary_of(
        reviewed(resource("A", "N1", r"Software\X"), resource("B", "N1", r"Software\X")).document
    )

    assert summary.sentences[1:] == ("Repair: give B its own registry key.",)


def test_worst_of_several_findings_gives_the_verdict() -> None:
    summary = summary_of(three_findings().document)

    assert summary.verdict == "now"
    assert summary.sentences[0].startswith("6 resources share 3 keys or containers.")
    assert summary.sentences[1:] == (
        "3 findings: 2 can lose data, 1 kept apart only by possible owners.",
        "Repair: rename 2 checkpoints.",
        "1 other resource is proved to have no key collision.",
    )


def test_nested_keys_are_described_as_nested() -> None:
    summary = summary_of(
        reviewed(resource("A", "N1", r"Software\X"), resource("B", "N1", r"Software\X\Y")).document
    )

    assert summary.sentences[0].startswith("A and B checkpoint nested registry keys.")


def test_no_findings_means_pass_or_inconclusive() -> None:
    document = reviewed(resource("A", "N1", r"Software\X")).document
    unread = msgspec.structs.replace(document, unreadable=(Unread("a.txt", "cut off"),))

    assert summary_of(document).headline == "No key collision"
    assert summary_of(unread).verdict == "undecided"
    assert summary_of(unread).sentences[0] == "1 part of the files could not be read."


def test_pending_overwrites_and_log_events_are_counted() -> None:
    change = Overwritten("K", "v", "old", "new")
    document = msgspec.structs.replace(
        reviewed(resource("A", "N1", r"Software\X")).document,
        restores=(Restore("A", "K", "N1.reg", (change, change)), Restore("B", "K", "N1.reg", ())),
        seen=(Seen("log.txt", "once", "A copy was not made.", "Look at the disk.", "KB"),),
    )

    assert summary_of(document).sentences[:2] == (
        "The next restore of A would change 2 keys and values in N1.reg.",
        "The logs show 1 checkpoint problem.",
    )


def test_accepted_findings_do_not_count() -> None:
    """An accepted finding counts neither as a finding nor as proved collision-free."""
    resources = resource("A", "N1", r"Software\X"), resource("B", "N1", r"Software\X")
    (finding,) = reviewed(*resources).document.findings
    accepted = {finding.fingerprint: Acceptance("never written", "2030-01-01", "now")}

    assert summary_of(reviewed(*resources, accepted=accepted).document) == Summary(
        "accepted",
        "Every key collision is accepted",
        (),
        "The review passes because of --baseline.",
    )
