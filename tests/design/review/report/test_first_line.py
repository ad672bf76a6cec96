"""The first line of a review, and the top of its page, say whether it passes."""

import pytest

from tests.support.commands import run, unwrapped
from tests.support.samples import TEST_DATA


@pytest.mark.parametrize(
    ("arguments", "outcome"),
    [
        ("clean.yaml", "passes"),
        ("base-apart.yaml", "passes"),
        ("base-now.yaml", "fails"),
        ("yaml-a-no-comma.yaml", "undecided"),
        ("base-now.yaml --fail-on never", "passes because of --fail-on never"),
        ("base-one-failure.yaml --baseline baseline.yaml", "passes because of --baseline"),
        ("base-apart.yaml --baseline baseline.yaml", "passes"),
    ],
)
def test_the_outcome_comes_before_the_counts(arguments, outcome, monkeypatch):
    monkeypatch.chdir(TEST_DATA / "designs/exit-status")
    text, page = (run("review", *arguments.split(), "--format", f).stdout for f in ("text", "html"))

    assert unwrapped(text).partition(": ")[2].startswith(f"{outcome}; ")
    assert f"{outcome}.</b>" in page
