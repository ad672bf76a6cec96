"""A baseline accepts findings through their expiry date, and stale entries are reported."""

from datetime import date
from pathlib import Path

import pytest

from clusckpt.design.review import Review, ReviewInput, ReviewOptions, review_design
from clusckpt.design.review.analysis import accepted_on, notes_on
from clusckpt.files.designs.baseline_file import load_baseline
from clusckpt.files.errors import UnusableInput
from clusckpt_spec.formats.baseline import BASELINE_FORMAT, Accepted, Baseline
from clusckpt_spec.formats.cluster import Cluster, Group, RegistryCheckpoint, Resource
from tests.support.commands import run, unwrapped
from tests.support.messages import assert_facts
from tests.support.samples import TEST_DATA

LAST = date(2027, 6, 30)
ENTRY = Accepted("c2e76f07c10f", "the key is never written", "2027-06-30")


def reviewed(options: ReviewOptions | None = None, key: str = r"Software\X") -> Review:
    """The review of two instances that share a key."""
    root = (RegistryCheckpoint(key),)
    nodes = ("N1", "N2")
    resources = tuple(Resource(name, f"G{name}", "", "", nodes, (), root) for name in "AB")
    groups = Group("GA", "N1"), Group("GB", "N2")
    cluster = Cluster("clusckpt-cluster/1", nodes, groups, resources)
    return review_design(ReviewInput(cluster, ("a",)), options)


def baseline_of(review: Review, reason: str, until: date) -> Baseline:
    """Return a baseline that accepts everything in a review for the same reason."""
    fingerprints = (finding.fingerprint for finding in review.every_finding())
    entries = (Accepted(fingerprint, reason, until.isoformat()) for fingerprint in fingerprints)
    return Baseline(BASELINE_FORMAT, tuple(entries))


def test_finding_is_accepted_through_its_expiry_date() -> None:
    baseline = Baseline(BASELINE_FORMAT, (ENTRY,))

    assert list(accepted_on(baseline, LAST)) == [ENTRY.fingerprint]
    assert accepted_on(baseline, date(2027, 7, 1)) == {}


def test_expired_and_unused_entries_are_reported() -> None:
    """An expired entry is reported with its reason, as is one whose finding is gone."""
    baseline = Baseline(BASELINE_FORMAT, (ENTRY, Accepted("0" * 12, "old", "2027-06-30")))

    expired, unused = notes_on(baseline, reviewed())
    assert_facts(expired, "c2e76f07c10f", "expired after 2027-06-30", "the key is never written")
    assert_facts(unused, "000000000000", "not found", "remove", "baseline")
    accepted = ReviewOptions(accepted=accepted_on(baseline, LAST))
    assert len(list(notes_on(baseline, reviewed(accepted)))) == 1


def test_generated_baseline_accepts_all_findings() -> None:
    baseline = baseline_of(reviewed(), "known since the migration", LAST)
    again = reviewed(ReviewOptions(accepted=accepted_on(baseline, LAST)))

    assert baseline.accepted == (
        Accepted("c2e76f07c10f", "known since the migration", "2027-06-30"),
    )
    assert again.status == 0


HEAD = "format: clusckpt-baseline/1\naccepted:\n"


@pytest.mark.parametrize(
    ("entry", "message"),
    [
        (
            'reason: " ", until: "2027-06-30"',
            (
                ":3: got blank reason at accepted[0].reason; allowed: a reason why the finding is "
                "accepted; next: add a reason, or remove the entry"
            ),
        ),
        (
            'reason: x, until: "2027-02-30"',
            (
                ':3: got invalid date "2027-02-30" at accepted[0].until; allowed: a calendar date '
                "such as 2027-06-30; next: correct the date"
            ),
        ),
    ],
)
def test_entry_without_reason_or_valid_date_is_rejected(
    tmp_path: Path, entry: str, message: str
) -> None:
    """The error gives the location of the entry."""
    assert refusal(tmp_path, f"- {{fingerprint: c2e76f07c10f, {entry}}}") == message


def test_duplicate_fingerprint_is_rejected(tmp_path: Path) -> None:
    entry = '- {fingerprint: c2e76f07c10f, reason: x, until: "2027-06-30"}\n'

    assert refusal(tmp_path, entry * 2).startswith(
        ':4: got duplicate fingerprint "c2e76f07c10f" (first defined as "c2e76f07c10f")'
    )


def refusal(folder: Path, entries: str) -> str:
    """Return the error message for an invalid baseline, without its path."""
    path = folder / "baseline.yaml"
    path.write_text(HEAD + entries, encoding="utf-8")
    with pytest.raises(UnusableInput) as refused:
        load_baseline(path)
    return str(refused.value).removeprefix(str(path))


DATA = TEST_DATA / "designs/exit-status"
COLLISION = DATA / "base-now.yaml"
FINGERPRINT = "d80319ca169e"
ENTRY_START = "{fingerprint: "


@pytest.mark.parametrize("form", ["text", "markdown"])
def test_only_a_failed_review_with_real_names_offers_an_entry(form, tmp_path):
    """A pseudonym changes the fingerprint."""
    arguments = "review", COLLISION, "--format", form

    assert f'{ENTRY_START}"{FINGERPRINT}"' in run(*arguments).stdout
    assert ENTRY_START not in run(*arguments, "--fail-on", "never").stdout
    assert ENTRY_START not in run(*arguments, "--stand-ins", tmp_path / "names.json").stdout


def test_markdown_has_the_entries_after_the_findings():
    text = run("review", COLLISION, "--format", "markdown").stdout

    assert text.index("## If nodes fail") < text.index(ENTRY_START)


@pytest.mark.parametrize(("until", "has_expired"), [("2001-01-01", True), ("2999-01-01", False)])
def test_only_a_current_entry_gets_the_advice_to_raise_its_severity(until, has_expired, tmp_path):
    entry = (
        f'{ENTRY_START}{FINGERPRINT}, reason: harmless, until: "{until}", severity: one-failure}}'
    )
    baseline = tmp_path / "baseline.yaml"
    baseline.write_text(f"format: clusckpt-baseline/1\naccepted: [{entry}]\n", "utf-8")

    done = run("review", COLLISION, "--baseline", baseline)
    text = unwrapped(done.stdout)

    assert done.returncode == 1
    assert (until in text, "only up to one-failure" in text) == (has_expired, not has_expired)
