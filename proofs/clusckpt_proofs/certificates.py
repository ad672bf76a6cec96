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
from clusckpt_proofs.batches import Batch
from clusckpt_proofs.engine import PROVED_READINGS, Done, distributed
from clusckpt_proofs.obligation import Answer, Obligation, Result, Verdict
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

_PLACES: dict[Expected, str] = {
    "unsat": "unsat/{}.smt2",
    "sat": "sat/{}.smt2",
    "executes": "runs/{}.json",
}

OPTION = "--certificates"


@dataclass(frozen=True)
class Certified:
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
    done: Done = lambda *_: None,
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
    _make(directory)
    every: list[Certified] = []
    work = partial(_certified, directory)
    for one in distributed(work, readings, None, jobs=jobs, done=done):
        every.append(one)
        yield one.verdict
    if all(one.verdict.result is Result.HOLDS for one in every):
        write_file(directory / MANIFEST, encoded(manifest(every, readings)), OPTION)


def manifest(every: Sequence[Certified], readings: Sequence[Reading]) -> Manifest:
    """Return the manifest of the certified obligations."""
    files = {file.path: file for one in every for file in one.files}
    return Manifest(
        format=CERTIFICATES_FORMAT,
        generator="clusckpt prove --certificates",
        solver=Solver(name="z3", version=z3.get_version_string()),
        readings=tuple(reading.name for reading in readings),
        specification=fingerprint(reading.name for reading in readings),
        files=tuple(files[path] for path in sorted(files)),
        obligations=tuple(one.certificate for one in every),
    )


def encoded(written: Manifest) -> bytes:
    """Return the manifest as indented JSON."""
    return msgspec.json.format(msgspec.json.encode(written), indent=1) + b"\n"


def _make(directory: Path) -> None:
    if directory.exists() and any(directory.iterdir()):
        message = "folder is not empty; choose a new or empty folder"
        raise FileExistsError(None, message, str(directory))
    for place in _PLACES.values():
        (directory / place).parent.mkdir(parents=True, exist_ok=True)


def _certified(directory: Path, obligations: Sequence[Obligation]) -> list[Certified]:
    batch = Batch()
    found = []
    for obligation in obligations:
        verdict, answer = batch.answered(obligation)
        holds = verdict.result is Result.HOLDS
        files = tuple(_files(directory, obligation, answer)) if holds else ()
        found.append(Certified(verdict, files))
    return found


def _files(directory: Path, obligation: Obligation, answer: Answer) -> Iterator[File]:
    if obligation.refutation is None and answer.run is None:
        raise NoEvidence(obligation.name)
    if obligation.refutation is not None:
        refutation = smtlib.text(obligation.refutation(), "unsat")
        yield _written(directory, "unsat", refutation.encode())
    if answer.satisfied:
        yield _written(directory, "sat", smtlib.text(answer.satisfied, "sat").encode())
    if answer.run is not None:
        yield _written(directory, "executes", msgspec.json.encode(answer.run) + b"\n")


def _written(directory: Path, expected: Expected, content: bytes) -> File:
    """Write a file named after the hash of its content, unless it already exists."""
    digest = sha256(content).hexdigest()
    path = _PLACES[expected].format(digest[:16])
    if not (directory / path).exists():
        write_file(directory / path, content, OPTION)
    return File(path=path, sha256=digest, expected=expected)
