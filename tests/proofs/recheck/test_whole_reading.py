"""Re-check all certificates of one reading with both solvers, and detect tampering.

The certificates are written once. Faults are planted in a copy, or only in the manifest.
"""

import os
import shutil
from collections.abc import Callable, Iterator
from hashlib import sha256
from pathlib import Path

import msgspec
import pytest

from clusckpt_proofs import Result
from clusckpt_proofs.certificates import certify, encode_manifest
from clusckpt_proofs.recheck import coverage
from clusckpt_proofs.recheck.__main__ import main
from clusckpt_proofs.recheck.checking import check_files
from clusckpt_proofs.recheck.directory import file_faults, load
from clusckpt_proofs.recheck.findings import Finding, Status, overall
from clusckpt_proofs.recheck.records import MANIFEST, Certificate, Manifest
from clusckpt_spec.readings import WINDOWS_OBSERVED

PLENTY = 20_000

FEW = 40
"""One file in so many is asked about here."""

CALLS_NEEDED = "windows-observed/calls/needed/"


@pytest.fixture(scope="module")
def written(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The certificates of one reading, of which every obligation holds."""
    directory = tmp_path_factory.mktemp("certificates")
    verdicts = list(certify(directory, [WINDOWS_OBSERVED], jobs=2))
    assert {one.result for one in verdicts} == {Result.HOLDS}
    return directory


@pytest.fixture
def copy(written: Path, tmp_path: Path) -> Path:
    """A copy that a test may modify. Its files are hard links, so change them with `_write`."""
    return Path(shutil.copytree(written, tmp_path / "copy", copy_function=os.link))


def _write(path: Path, content: bytes) -> None:
    path.unlink()
    path.write_bytes(content)


def _first(manifest: Manifest, kind: str) -> Certificate:
    return next(entry for entry in manifest.obligations if entry.kind == kind)


def _asked(directory: Path, manifest: Manifest, path: str, limit: int = PLENTY) -> list[Finding]:
    """Return the results of both solvers, or of the execution, for one file."""
    every = coverage.tasks(directory, manifest, limit)
    return check_files([task for some in every for task in some if task.file.path == path])


def _replaced(directory: Path, path: str, change: Callable[[str], str]) -> Manifest:
    """Return the manifest after a file was changed, with the file's hash updated to match."""
    content = change((directory / path).read_text(encoding="ascii")).encode()
    _write(directory / path, content)
    manifest = load(directory)
    files = tuple(
        msgspec.structs.replace(file, sha256=sha256(content).hexdigest())
        if file.path == path
        else file
        for file in manifest.files
    )
    return msgspec.structs.replace(manifest, files=files)


def test_each_kind_of_certificate_passes(written: Path) -> None:
    """Solvers and runs give the expected results. `.ci/recheck` checks every file."""
    manifest = load(written)
    chosen = set(manifest.files[::FEW])
    every = coverage.tasks(written, manifest, PLENTY)

    assert {file.expected for file in chosen} == {"unsat", "sat", "executes"}
    assert check_files([task for some in every for task in some if task.file in chosen]) == []
    assert list(coverage.obligation_faults(manifest)) == list(file_faults(written, manifest)) == []


def test_certificate_files_are_distinct_and_used(written: Path) -> None:
    manifest = load(written)
    contents = {(written / file.path).read_bytes() for file in manifest.files}
    needed = {path for entry in manifest.obligations for path in entry.files}

    assert len(contents) == len(manifest.files)
    assert needed == {file.path for file in manifest.files}


def test_missing_file_is_detected(copy: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = load(copy).files[0].path
    (copy / path).unlink()
    faults = list(file_faults(copy, load(copy)))

    assert [str(one) for one in faults] == [
        f"{path}: the file is missing, too large, or not a regular file"
    ]
    assert overall(faults) is Status.DISAGREES
    assert capsys.readouterr().out == ""


def test_unlisted_file_is_detected(copy: Path) -> None:
    (copy / "unsat" / "more.smt2").write_text("(check-sat)\n", encoding="ascii")

    assert [str(one) for one in file_faults(copy, load(copy))] == [
        "unsat/more.smt2: the file is not listed in the manifest"
    ]


def test_altered_file_is_detected(copy: Path) -> None:
    path = _first(load(copy), "step").files[0]
    _write(copy / path, (copy / path).read_bytes() + b"\n")

    assert [str(one) for one in file_faults(copy, load(copy))] == [
        f"{path}: the SHA-256 hash does not match the manifest"
    ]


def test_a_link_is_not_followed(copy: Path, tmp_path: Path) -> None:
    """A link is not read, even if its target matches the manifest."""
    path = _first(load(copy), "step").files[0]
    (copy / path).rename(tmp_path / "elsewhere")
    (copy / path).symlink_to(tmp_path / "elsewhere")

    assert [str(one) for one in file_faults(copy, load(copy))] == [
        f"{path}: the file is missing, too large, or not a regular file"
    ]


def test_proof_of_different_terms_is_detected(copy: Path) -> None:
    """Unsatisfiable terms prove nothing unless they are the obligation's terms."""
    entry = _first(load(copy), "step")
    path = entry.files[0]
    manifest = _replaced(
        copy, path, lambda text: text.replace("(check-sat)", "(assert false)\n(check-sat)")
    )

    assert [str(one) for one in _asked(copy, manifest, path)] == [
        f"{entry.name}: {path} does not match the specification"
    ]


def test_satisfiable_refutation_is_detected(copy: Path) -> None:
    entry = _first(load(copy), "initial")
    path = entry.files[0]
    manifest = _replaced(
        copy,
        path,
        lambda text: "".join(
            line for line in text.splitlines(keepends=True) if not line.startswith("(assert (not ")
        ),
    )
    found = _asked(copy, manifest, path)

    assert {one.subject for one in found} <= {path, entry.name}
    assert f"{path}: z3 returned sat, expected unsat (obligation {entry.name})" in map(str, found)
    assert overall(found) is Status.DISAGREES


def test_wrong_verdict_in_the_manifest_is_detected(written: Path) -> None:
    """If the manifest expects `sat` for a proof, both solvers disagree with it."""
    manifest = load(written)
    entry = _first(manifest, "initial")
    path = entry.files[0]
    files = tuple(
        msgspec.structs.replace(file, expected="sat") if file.path == path else file
        for file in manifest.files
    )
    found = _asked(written, msgspec.structs.replace(manifest, files=files), path)

    assert [str(one) for one in found] == [
        f"{path}: z3 returned unsat, expected sat (obligation {entry.name})",
        f"{path}: cvc5 returned unsat, expected sat (obligation {entry.name})",
    ]


def test_solver_timeout_gives_unknown(written: Path) -> None:
    """A timeout is not agreement, and has its own exit status."""
    manifest = load(written)
    texts = (file.path for file in manifest.files if file.expected == "unsat")
    slow = max(texts, key=lambda path: (written / path).stat().st_size)
    found = _asked(written, manifest, slow, 1)

    assert {one.message.split(" returned ")[0] for one in found} == {"z3", "cvc5"}
    assert overall(found) is Status.UNKNOWN


def test_a_command_that_writes_is_refused(copy: Path) -> None:
    """A file with a command that would make a solver write files is never passed to a solver."""
    path = _first(load(copy), "step").files[0]
    outside = copy.parent / "outside"
    command = f'(set-option :diagnostic-output-channel "{outside}")\n'
    manifest = _replaced(copy, path, lambda text: command + text)

    assert [one.message for one in _asked(copy, manifest, path)] == [
        "line 1 is not a declaration, an assertion or the final (check-sat)"
    ]
    assert not outside.exists()


def test_run_with_a_disabled_step_is_detected(copy: Path) -> None:
    path = _first(load(copy), "witness").files[0]
    wrong = '"steps":[{"action":"begin_offline","elements":[0]},'
    manifest = _replaced(copy, path, lambda text: text.replace('"steps":[', wrong))

    assert [one.message for one in _asked(copy, manifest, path)] == [
        "step 1, begin_offline(0,), is not enabled"
    ]


def test_witness_of_another_action_is_detected(written: Path) -> None:
    manifest = load(written)
    first, second = [one for one in manifest.obligations if one.kind == "witness"][:2]
    swapped = msgspec.structs.replace(first, files=second.files)
    others = tuple(swapped if one is first else one for one in manifest.obligations)
    found = _asked(written, msgspec.structs.replace(manifest, obligations=others), second.files[0])

    assert [one.subject for one in found] == [first.name]


def test_counterexample_to_different_terms_is_detected(written: Path) -> None:
    """The run must satisfy the terms of its certificate."""
    manifest = load(written)
    calls, *_ = (one for one in manifest.obligations if one.name.startswith(CALLS_NEEDED))
    *_, last = (one for one in manifest.obligations if one.name.startswith(CALLS_NEEDED))
    (terms,) = (path for path in last.files if path.startswith("sat/"))
    (run,) = (path for path in calls.files if path.startswith("runs/"))
    crossed = msgspec.structs.replace(calls, files=(terms, run))
    others = tuple(crossed if one is calls else one for one in manifest.obligations)
    found = _asked(written, msgspec.structs.replace(manifest, obligations=others), terms)

    assert [str(one) for one in found] == [
        f"{run}: the run does not satisfy the formula in {terms}"
    ]


def _manifest_faults(manifest: Manifest) -> Iterator[str]:
    yield from (str(one) for one in coverage.obligation_faults(manifest))
    yield from (str(one) for one in coverage.rule_faults(manifest))


def test_manifest_lists_required_obligations_and_known_rules(written: Path) -> None:
    """The unmodified manifest has no findings."""
    assert list(_manifest_faults(load(written))) == []


def test_omitted_obligation_is_detected(written: Path) -> None:
    manifest = load(written)
    left_out = _first(manifest, "step")
    fewer = tuple(one for one in manifest.obligations if one is not left_out)

    assert list(_manifest_faults(msgspec.structs.replace(manifest, obligations=fewer))) == [
        f"{left_out.name}: missing certificate for a required obligation"
    ]


def test_unknown_rule_is_detected(written: Path) -> None:
    manifest = load(written)
    last = manifest.obligations[-1]
    citing = msgspec.structs.replace(last, rules=("CKPT-NONE",))
    others = (*manifest.obligations[:-1], citing)

    assert list(_manifest_faults(msgspec.structs.replace(manifest, obligations=others))) == [
        f"{last.name}: the rule IDs do not match the specification",
        "CKPT-NONE: unknown rule ID",
    ]


def test_rule_without_certificate_is_detected(written: Path) -> None:
    """A registered rule that has no certificate and is not pending is a disagreement."""
    manifest = load(written)
    rule = "CKPT-DELETE-STATES"
    others = tuple(one for one in manifest.obligations if rule not in one.rules)
    found = list(_manifest_faults(msgspec.structs.replace(manifest, obligations=others)))

    assert f"{rule}: the rule has no certificate and is not listed as pending" in found


def test_run_is_not_accepted_as_a_proof(written: Path) -> None:
    """A finite run does not prove a claim for any size."""
    manifest = load(written)
    proof, witness = _first(manifest, "step"), _first(manifest, "witness")
    weaker = msgspec.structs.replace(proof, files=witness.files)
    others = tuple(weaker if one is proof else one for one in manifest.obligations)

    assert list(_manifest_faults(msgspec.structs.replace(manifest, obligations=others))) == [
        f"{proof.name}: wrong file types for this kind of obligation"
    ]


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"format": "clusckpt-certificates/9"}, "invalid clusckpt-certificates/1 manifest"),
        ({"readings": ["nonsense"]}, "expected: mscs-page"),
        ({"surplus": 1}, "surplus"),
        (
            {"files": [{"path": "../outside.smt2", "sha256": "0" * 64, "expected": "unsat"}]},
            "invalid clusckpt-certificates/1 manifest",
        ),
    ],
)
def test_an_unusable_manifest_has_status_2(
    written: Path,
    tmp_path: Path,
    capsys: pytest.CaptureFixture[str],
    change: dict[str, object],
    message: str,
) -> None:
    """The cases are another format, unknown readings, and a path outside the directory."""
    document = msgspec.json.decode(encode_manifest(load(written))) | change
    (tmp_path / MANIFEST).write_bytes(msgspec.json.encode(document))

    assert main([str(tmp_path)]) == 2
    assert message in capsys.readouterr().err


def test_no_manifest_has_status_2(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert main([str(tmp_path / "missing")]) == 2
    assert "file not found; create it with `clusckpt prove" in capsys.readouterr().err


def test_missing_cvc5_prints_an_install_hint(
    written: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """The re-check needs both solvers, so it checks nothing."""
    monkeypatch.setattr("clusckpt_proofs.recheck.__main__.find_spec", lambda _: None)

    assert main([str(written)]) == 2
    assert "pip install cvc5" in capsys.readouterr().err


def test_a_disagreement_has_status_1(tmp_path: Path, written: Path) -> None:
    """The test removes all files that the manifest lists."""
    (tmp_path / MANIFEST).write_bytes((written / MANIFEST).read_bytes())

    assert main([str(tmp_path), "--jobs", "1"]) == 1
