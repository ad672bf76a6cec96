"""The installation matrix covers every pair of options, and reports a failure."""

from collections.abc import Iterator
from itertools import combinations
from pathlib import Path

import pytest

from tests.support import installations
from tests.support.installations import BESIDE, WAYS, Installation, planned


def choices(one: Installation) -> tuple[str, ...]:
    """Return the choices of an installation, by name."""
    return one.python, one.way, one.versions, f"extras {one.extras}"


def test_matrix_covers_every_pair_of_options() -> None:
    """A quarter of all combinations is enough to cover every pair."""
    pythons = ["python3.11", "python3.12", "python3.13"]
    every, some = planned(pythons, every=True), planned(pythons, every=False)

    assert len(every) == len(pythons) * len(WAYS) * len(BESIDE) == 4 * len(some)
    assert {pair for one in some for pair in combinations(choices(one), 2)} == {
        pair for one in every for pair in combinations(choices(one), 2)
    }


def test_failed_installation_is_reported(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:

    def failures(one: Installation, _built: Path, _folder: Path) -> Iterator[str]:
        if one.way == "sdist":
            yield "no demo"

    monkeypatch.setattr(installations, "failures", failures)
    monkeypatch.setattr(installations, "build", lambda _: None)

    assert installations.main(["--python", "python3"]) == 1
    told = capsys.readouterr().out
    assert [told.count(text) for text in ("no demo", "all work")] == [1, 2]
