"""Write certificates, which let others check every obligation without the engine.

The certificate of a proof is an SMT-LIB file that must be unsatisfiable. The certificate of a
witness or counterexample is a run to execute again, plus a satisfiable SMT-LIB file if a solver
found the run. `clusckpt_proofs.recheck` checks them and does not import this module.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from hashlib import sha256
from pathlib import Path

import msgspec
import z3

from clusckpt.files.atomic_write import write_file
from clusckpt_proofs import smtlib
from clusckpt_proofs.engine import PROVED_READINGS, ProgressCallback, map_batches
from clusckpt_proofs.proving.batches import Batch
from clusckpt_proofs.proving.obligation import Answer, Obligation, Result, Verdict
from clusckpt_proofs.recheck.expectation import fingerprint
from clusckpt_proofs.recheck.records import (
    CERTIFICATES_FORMAT,
    MANIFEST,
    Certificate,
    Expected,
    File,
    Manifest,
    Solver,
)
from clusckpt_spec.readings import Reading

_PATH_PATTERNS: dict[Expected, str] = {
    "unsat": "unsat/{}.smt2",
    "sat": "sat/{}.smt2",
    "executes": "runs/{}.json",
}

OPTION = "--certificates"


@dataclass(frozen=True)
class CertifiedVerdict:
    """A verdict and its certificate files. There are no files unless the obligation holds."""

    verdict: Verdict
    files: tuple[File, ...]

    @property
    def certificate(self) -> Certificate:
        """The manifest entry for this obligation."""
        reading, specification, *_ = self.verdict.name.split("/")
        return Certificate(
            name=self.verdict.name,
            kind=self.verdict.kind.value,
            rules=tuple(entry.value for entry in self.verdict.rules),
            reading=reading,
            specification=specification,
            files=tuple(file.path for file in self.files),
        )


class NoEvidence(ValueError):
    """Raised when an obligation holds but has neither a formula nor a run to certify."""

    def __init__(self, name: str) -> None:
        """Take the name of the obligation."""
        super().__init__(f"{name} holds but has no formula or run to write as a certificate")


def certify(
    directory: Path,
    readings: Sequence[Reading] = PROVED_READINGS,
    *,
    jobs: int = 1,
    done: ProgressCallback = lambda *_: None,
) -> Iterator[Verdict]:
    """Discharge every obligation, write its certificate and yield the verdicts in order.

    The manifest is written last, and only if everything holds. A directory without a manifest never
    passes the re-check.

    Raises:
        NoEvidence: for an obligation that holds but has no formula or run.
        OSError: if the directory cannot be made, or exists and is not empty.
        UnusableInput: if a file cannot be written.
        WorkerCrashed: if a worker process exits unexpectedly.
    """
    _create_directories(directory)
    results: list[CertifiedVerdict] = []
    work = partial(_certify_batch, directory)
    for certified in map_batches(work, readings, None, jobs=jobs, done=done):
        results.append(certified)
        yield certified.verdict
    if all(certified.verdict.result is Result.HOLDS for certified in results):
        write_file(directory / MANIFEST, encode_manifest(build_manifest(results, readings)), OPTION)


def build_manifest(results: Sequence[CertifiedVerdict], readings: Sequence[Reading]) -> Manifest:
    """Return the manifest of the certified obligations."""
    files = {file.path: file for certified in results for file in certified.files}
    return Manifest(
        format=CERTIFICATES_FORMAT,
        generator="clusckpt prove --certificates",
        solver=Solver(name="z3", version=z3.get_version_string()),
        readings=tuple(reading.name for reading in readings),
        specification=fingerprint(reading.name for reading in readings),
        files=tuple(files[path] for path in sorted(files)),
        obligations=tuple(certified.certificate for certified in results),
    )


def encode_manifest(contents: Manifest) -> bytes:
    """Return the manifest as indented JSON."""
    return msgspec.json.format(msgspec.json.encode(contents), indent=1) + b"\n"


def _create_directories(directory: Path) -> None:
    if directory.exists() and any(directory.iterdir()):
        message = "folder is not empty; choose a new or empty folder"
        raise FileExistsError(None, message, str(directory))
    for pattern in _PATH_PATTERNS.values():
        (directory / pattern).parent.mkdir(parents=True, exist_ok=True)


def _certify_batch(directory: Path, obligations: Sequence[Obligation]) -> list[CertifiedVerdict]:
    batch = Batch()
    results = []
    for obligation in obligations:
        verdict, answer = batch.discharge(obligation)
        holds = verdict.result is Result.HOLDS
        files = tuple(_write_files(directory, obligation, answer)) if holds else ()
        results.append(CertifiedVerdict(verdict, files))
    return results


def _write_files(directory: Path, obligation: Obligation, answer: Answer) -> Iterator[File]:
    if obligation.refutation is None and answer.run is None:
        raise NoEvidence(obligation.name)
    if obligation.refutation is not None:
        refutation = smtlib.text(obligation.refutation(), "unsat")
        yield _write_once(directory, "unsat", refutation.encode())
    if answer.satisfied:
        yield _write_once(directory, "sat", smtlib.text(answer.satisfied, "sat").encode())
    if answer.run is not None:
        yield _write_once(directory, "executes", msgspec.json.encode(answer.run) + b"\n")


def _write_once(directory: Path, expected: Expected, content: bytes) -> File:
    """Write a file named after the hash of its content, unless it already exists."""
    digest = sha256(content).hexdigest()
    path = _PATH_PATTERNS[expected].format(digest[:16])
    if not (directory / path).exists():
        write_file(directory / path, content, OPTION)
    return File(path=path, sha256=digest, expected=expected)
