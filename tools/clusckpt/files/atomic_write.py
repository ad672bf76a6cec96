"""Write files atomically.

Data goes to a temporary file in the same folder, which then replaces the target. A crash, a full
disk or Ctrl-C leaves the old file unchanged.
"""

import errno
import os
import stat
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import BinaryIO

from clusckpt.files.errors import UnusableInput


@contextmanager
def atomic_writer(
    path: Path, option: str = "--output", *, is_private: bool = False
) -> Iterator[BinaryIO]:
    """Yield a stream whose contents replace a file when the block ends without an error.

    For a symbolic link, the target is replaced and the link is kept. Devices, pipes and the files
    behind standard output and standard error are written directly.

    Args:
        path: The file. It need not exist, but its folder must.
        option: The option that named the file, for the error message.
        is_private: Whether only its owner may read the file.

    Raises:
        UnusableInput: The file cannot be written.
    """
    try:
        target, old = _resolve(path)
        if old is not None and not _is_replaceable(old):
            with path.open("wb") as stream:
                yield stream
            return
        part = _temporary_path(target, old)
        try:
            part.touch(0o600 if is_private else 0o666, exist_ok=False)
            with part.open("wb") as stream:
                yield stream
            if old is not None:
                _copy_permissions(part, old)
            if is_private:
                part.chmod(0o600)
            part.replace(target)
        finally:
            part.unlink(missing_ok=True)
    except OSError as error:
        raise _write_error(path, "file", error, option) from error


def write_file(path: Path, content: bytes, option: str = "--output") -> None:
    """Write a whole file atomically; see `atomic_writer` for the arguments.

    Raises:
        UnusableInput: The file cannot be written.
    """
    with atomic_writer(path, option) as stream:
        stream.write(content)


def check_writable(path: Path, option: str = "--output") -> None:
    """Check that `atomic_writer` can start on a file, without changing or creating that file.

    Raises:
        UnusableInput: The file cannot be written.
    """
    try:
        target, old = _resolve(path)
        if old is not None and stat.S_ISDIR(old.st_mode):
            raise IsADirectoryError(errno.EISDIR, os.strerror(errno.EISDIR))
        if old is None or _is_replaceable(old):
            part = _temporary_path(target, old)
            part.touch(exist_ok=False)
            part.unlink()
    except OSError as error:
        raise _write_error(path, "file", error, option) from error


def make_folder(path: Path, option: str = "--output") -> None:
    """Create a folder and its parents, unless it exists.

    Raises:
        UnusableInput: The folder cannot be created.
    """
    try:
        path.mkdir(parents=True, exist_ok=True)
    except (OSError, ValueError) as error:
        raise _write_error(path, "folder", error, option) from error


def _resolve(path: Path) -> tuple[Path, os.stat_result | None]:
    """Return the path with links resolved, and its status if it exists."""
    try:
        target = Path(os.path.realpath(path))
        return target, path.stat()
    except FileNotFoundError:
        return target, None
    except ValueError as error:  # The name is invalid, for example because it contains NUL.
        raise OSError(errno.EINVAL, str(error)) from error


def _temporary_path(target: Path, old: os.stat_result | None) -> Path:
    """Return the path of the file that will replace a target, unless the target is read-only."""
    if old is not None and not os.access(target, os.W_OK):
        raise PermissionError(errno.EACCES, os.strerror(errno.EACCES))
    # The temporary name does not include the target's name, which could make it too long.
    return target.with_name(f".clusckpt-{os.urandom(6).hex()}.part")


def _is_replaceable(old: os.stat_result) -> bool:
    """Return whether this is a regular file that no standard stream is redirected to."""
    for stream in (1, 2):
        with suppress(OSError):  # The stream may be closed.
            if os.path.samestat(old, os.fstat(stream)):
                return False
    return stat.S_ISREG(old.st_mode)


def _copy_permissions(part: Path, old: os.stat_result) -> None:
    """Give a file the permissions of the old file and, if possible, its owner."""
    if sys.platform != "win32":
        with suppress(OSError):
            os.chown(part, old.st_uid, old.st_gid)
    part.chmod(stat.S_IMODE(old.st_mode))


def _write_error(path: Path, kind: str, error: OSError | ValueError, option: str) -> UnusableInput:
    problem = f"a {kind} that cannot be written ({getattr(error, 'strerror', None) or error})"
    allowed = "a path in a writable folder with enough free space"
    return UnusableInput(str(path), None, problem, allowed, f"choose another {option}")
