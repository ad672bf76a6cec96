"""The installation matrix reports a failure."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.project import installations
from tests.support.project.installations import Installation


def test_failed_installation_is_reported(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:

    def failures(one: Installation, _built: Path, _folder: Path) -> Iterator[str]:
        if one.way == "sdist":
            yield "no demo"

    monkeypatch.setattr(installations, "failures", failures)
    monkeypatch.setattr(installations, "build", lambda _: None)

    assert installations.main() == 1
    told = capsys.readouterr().out
    assert [told.count(text) for text in ("no demo", "all work")] == [2, 4]
