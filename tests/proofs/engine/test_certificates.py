"""Each distinct certificate is written once, and only for obligations with evidence."""

from pathlib import Path

import pytest

from clusckpt_proofs import Kind, Obligation, Result, engine
from clusckpt_proofs.certificates import NoEvidence, certify
from clusckpt_proofs.proving.obligation import Answer
from clusckpt_proofs.recheck.directory import load
from clusckpt_spec.readings import KB174070, MSCS_PAGE
from clusckpt_spec.register import RuleID


def test_readings_share_files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A certificate that two readings share is written once, and both obligations name the file."""
    every = engine.obligations

    def calls_only(*arguments: object) -> list[Obligation]:
        return [one for one in every(*arguments) if "/calls/" in one.name]  # type: ignore[arg-type]

    monkeypatch.setattr(engine, "obligations", calls_only)
    verdicts = list(certify(tmp_path / "new", [MSCS_PAGE, KB174070]))
    manifest = load(tmp_path / "new")
    files = {one.name: one.files for one in manifest.obligations}
    first, second = (
        f"{reading.name}/calls/step/passed_means_issued/answer" for reading in (MSCS_PAGE, KB174070)
    )

    assert [one.name for one in manifest.obligations] == [one.name for one in verdicts]
    assert files[first] == files[second]
    assert files[first] != files[first.replace("/answer", "/pass_on")]


def test_obligation_without_evidence_is_an_error(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """An obligation that holds must provide something to re-check."""
    silent = Obligation(
        "mscs-page/calls/witness/silent",
        Kind.WITNESS,
        (RuleID.NOT_PASSED_TO_DLL,),
        lambda: Answer(Result.HOLDS),
    )
    monkeypatch.setattr(engine, "obligations", lambda *_: [silent])

    with pytest.raises(NoEvidence, match="witness/silent holds but has no formula or run"):
        list(certify(tmp_path / "new", [MSCS_PAGE]))
    assert not (tmp_path / "new" / "manifest.json").exists()
