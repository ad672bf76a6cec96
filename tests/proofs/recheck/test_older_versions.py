"""Certificates that an earlier version wrote are checked against their own specification."""

import re
import shutil
from collections.abc import Callable
from hashlib import sha256
from pathlib import Path

import msgspec
import pytest

from clusckpt_proofs import PROVED_READINGS, obligations
from clusckpt_proofs.certificates import encode_manifest
from clusckpt_proofs.recheck.__main__ import main
from clusckpt_proofs.recheck.directory import load
from clusckpt_proofs.recheck.older_versions import (
    RELEASED,
    completeness_faults,
    induction_faults,
    names_digest,
)
from clusckpt_proofs.recheck.records import MANIFEST, Manifest
from tests.support.releases.stored import STORED

WRITTEN = STORED / "induction-certificates"
STEP = "mscs-page/calls/step/one_code_at_a_time/pass_on"
UNRELEASED = set[str]()
"""The claims that were added after the last release."""


@pytest.fixture
def copy(tmp_path: Path) -> Path:
    """A copy that a test may modify."""
    return Path(shutil.copytree(WRITTEN, tmp_path / "copy"))


def _faults(directory: Path, manifest: Manifest) -> list[str]:
    return [str(one) for one in induction_faults(directory, manifest)]


def _without(manifest: Manifest, part: str) -> Manifest:
    kept = tuple(one for one in manifest.obligations if part not in one.name)
    return msgspec.structs.replace(manifest, obligations=kept)


def test_differences_from_current_specification_are_reported(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """The differences are listed, and the complete set of a release still passes."""
    digest = names_digest(entry.name for entry in load(WRITTEN).obligations)
    monkeypatch.setitem(RELEASED, "test", digest)
    status = main([str(WRITTEN), "--jobs", "1"])
    _, *differences, last = capsys.readouterr().out.splitlines()

    assert status == 0
    assert all(line.startswith("differs from the current specification: ") for line in differences)
    assert any("has no 'one_call_at_a_time' under this reading" in line for line in differences)
    assert last == "recheck: 0 findings; agrees"


@pytest.mark.long
def test_partial_set_of_another_specification_fails(
    capsys: pytest.CaptureFixture[str],
) -> None:
    """Every file is valid, but the set covers only one of the four systems."""
    status = main([str(WRITTEN), "--jobs", "1"])
    *_, finding, last = capsys.readouterr().out.splitlines()

    assert (status, last) == (1, "recheck: 1 finding; disagrees")
    assert finding.startswith("disagrees mscs-page: the set may be incomplete")


def test_complete_sets(monkeypatch: pytest.MonkeyPatch) -> None:
    """A set needs all current obligations or all of a release, under each of its readings."""
    manifest = load(WRITTEN)
    names = {entry.name for entry in manifest.obligations}

    assert not [*completeness_faults(manifest, "mscs-page", names)]
    monkeypatch.setitem(RELEASED, "test", names_digest(names))
    assert not [*completeness_faults(manifest, "mscs-page", {"new"})]
    assert [*completeness_faults(_without(manifest, "/theorem/"), "mscs-page", {"new"})]
    assert [*completeness_faults(manifest, "kb174070", {"new"})]


def test_every_release_has_its_digests() -> None:
    """Without them, the certificates of a release stop passing when an obligation is added."""
    changelog = (Path(__file__).parents[3] / "CHANGELOG.md").read_text(encoding="utf-8")
    last_release = re.search(r"## Upgrading from (\S+) to", changelog)[1]
    versions = [tuple(map(int, release.split("."))) for release in RELEASED]

    assert [*RELEASED][-1] == last_release
    assert versions == sorted(versions)
    assert {len(digests.split()) for digests in RELEASED.values()} == {len(PROVED_READINGS)}


def test_digests_of_the_last_release_match_its_obligations() -> None:
    """A wrong digest would otherwise show only when a user rechecks a full set of that release."""
    digests = []
    for reading in PROVED_READINGS:
        names = [entry.name for entry in obligations([reading])]
        digests.append(names_digest(name for name in names if name.split("/")[3] not in UNRELEASED))

    assert digests == [*RELEASED.values()][-1].split()


def test_missing_step_certificate_is_detected() -> None:
    """An invariant needs a certificate for every action."""
    assert _faults(WRITTEN, _without(load(WRITTEN), STEP)) == [
        f"{STEP}: missing certificate for this action"
    ]


def test_assumed_invariant_without_certificate_is_detected() -> None:
    """Every invariant that the induction assumes must be proved too."""
    assert _faults(WRITTEN, _without(load(WRITTEN), "/one_code_at_a_time")) == [
        "mscs-page/calls/step: the induction assumes an invariant that has no certificate"
    ]


@pytest.mark.long(keep=["<lambda>0"])
@pytest.mark.parametrize(
    "change",
    [
        lambda text: text.replace("(check-sat)", "(assert false)\n(check-sat)"),
        lambda text: text.replace("(and (request resource target) ", "(and false "),
    ],
)
def test_certificate_of_another_specification_is_detected(
    copy: Path, change: Callable[[str], str]
) -> None:
    """The changed file is detected even if the manifest has its new hash."""
    manifest = load(copy)
    (path,) = next(one.files for one in manifest.obligations if one.name == STEP)
    content = change((copy / path).read_text(encoding="ascii")).encode()
    (copy / path).write_bytes(content)
    files = tuple(
        msgspec.structs.replace(one, sha256=sha256(content).hexdigest())
        if one.path == path
        else one
        for one in manifest.files
    )
    (copy / MANIFEST).write_bytes(encode_manifest(msgspec.structs.replace(manifest, files=files)))

    assert any("specification differs" in one for one in _faults(copy, load(copy)))
    assert main([str(copy), "--jobs", "1"]) == 1
