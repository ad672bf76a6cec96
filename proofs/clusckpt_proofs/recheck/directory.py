"""Read a directory of certificates. Its contents are untrusted, so no path may lead outside it."""

from collections import Counter
from collections.abc import Iterator
from hashlib import sha256
from pathlib import Path

import msgspec

from clusckpt_proofs.recheck.findings import Finding, Unusable, disagreement
from clusckpt_proofs.recheck.records import CERTIFICATES_FORMAT, MANIFEST, File, Manifest

MAX_MANIFEST_BYTES = 64 * 1024 * 1024
MAX_FILE_BYTES = 4 * 1024 * 1024
"""The size limit of a certificate file, about 50 times the size that the engine writes."""


def load(directory: Path) -> Manifest:
    """Read the manifest of a directory.

    Raises:
        Unusable: if the manifest is missing, too large or invalid.
    """
    path = directory / MANIFEST
    if path.is_symlink() or not path.is_file():
        message = f"{path}: file not found; create it with `clusckpt prove --certificates FOLDER`"
        raise Unusable(message)
    if path.stat().st_size > MAX_MANIFEST_BYTES:
        message = f"{path}: file is larger than the limit of {MAX_MANIFEST_BYTES} bytes"
        raise Unusable(message)
    try:
        return msgspec.json.decode(path.read_bytes(), type=Manifest)
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
        message = f"{path}: invalid {CERTIFICATES_FORMAT} manifest: {error}"
        raise Unusable(message) from error


def file_faults(directory: Path, manifest: Manifest) -> Iterator[Finding]:
    """Yield a finding for each file that is missing, altered, duplicated, unlisted or unused."""
    listed = [file.path for file in manifest.files]
    used = {*entry.files for entry in manifest.obligations}
    for path, count in sorted(Counter(listed).items()):
        if count > 1:
            yield disagreement(path, "the manifest lists the file more than once")
    for path in sorted(used - set(listed)):
        yield disagreement(path, "the file is used by an obligation but not listed in the manifest")
    for path in sorted(set(listed) - used):
        yield disagreement(path, "no obligation uses the file")
    for path in sorted(_list_files(directory) - {*listed, MANIFEST}):
        yield disagreement(path, "the file is not listed in the manifest")
    for file in manifest.files:
        yield from _content_faults(directory, file)


def _content_faults(directory: Path, file: File) -> Iterator[Finding]:
    content = content_of(directory, file)
    if content is None:
        yield disagreement(file.path, "the file is missing, too large, or not a regular file")
    elif sha256(content).hexdigest() != file.sha256:
        yield disagreement(file.path, "the SHA-256 hash does not match the manifest")


def content_of(directory: Path, file: File) -> bytes | None:
    """Return a file's bytes, or None if it is too large or not a regular file in the directory."""
    path = directory / file.path
    inside = path.resolve().is_relative_to(directory.resolve())
    if not inside or path.is_symlink() or not path.is_file():
        return None
    return path.read_bytes() if path.stat().st_size <= MAX_FILE_BYTES else None


def _list_files(directory: Path) -> set[str]:
    """Return every path under the directory except real folders. Links are not followed."""
    paths = (path for path in directory.rglob("*") if path.is_symlink() or not path.is_dir())
    return {path.relative_to(directory).as_posix() for path in paths}
