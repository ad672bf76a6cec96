"""A report offers baseline entries only where they work, and says why an entry accepts nothing."""

from pathlib import Path

import pytest

from tests.support.commands import run, unwrapped

DATA = Path(__file__).parents[2] / "data" / "review-defaults"
COLLISION = DATA / "base-now.yaml"
FINGERPRINT = "d80319ca169e"
ENTRY = "{fingerprint: "


@pytest.mark.parametrize("form", ["text", "markdown"])
def test_only_a_failed_review_with_real_names_offers_an_entry(form, tmp_path):
    """A pseudonym changes the fingerprint."""
    arguments = "review", COLLISION, "--format", form

    assert f'{ENTRY}"{FINGERPRINT}"' in run(*arguments).stdout
    assert ENTRY not in run(*arguments, "--fail-on", "never").stdout
    assert ENTRY not in run(*arguments, "--stand-ins", tmp_path / "names.json").stdout


def test_markdown_has_the_entries_after_the_findings():
    text = run("review", COLLISION, "--format", "markdown").stdout

    assert text.index("## If nodes fail") < text.index(ENTRY)


@pytest.mark.parametrize(("until", "has_expired"), [("2001-01-01", True), ("2999-01-01", False)])
def test_only_a_current_entry_gets_the_advice_to_raise_its_severity(until, has_expired, tmp_path):
    entry = f'{ENTRY}{FINGERPRINT}, reason: harmless, until: "{until}", severity: one-failure}}'
    baseline = tmp_path / "baseline.yaml"
    baseline.write_text(f"format: clusckpt-baseline/1\naccepted: [{entry}]\n", "utf-8")

    done = run("review", COLLISION, "--baseline", baseline)
    text = unwrapped(done.stdout)

    assert done.returncode == 1
    assert (until in text, "only up to one-failure" in text) == (has_expired, not has_expired)
