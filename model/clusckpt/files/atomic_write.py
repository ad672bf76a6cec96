"""Writing files: whole, or not at all.

What is written goes into another file beside the one that is meant, and takes its place at the end.
A crash, a full disk or Ctrl-C leaves the old file as it was.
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
def replaced(path: Path, option: str = "--output") -> Iterator[BinaryIO]:
    """A stream to write to, which takes the place of a file once all of it is written.

    A link stays, and what it leads to is replaced. Devices, pipes and the file that standard output
    goes to are written to as they are.

    Args:
        path: the file, which need not exist, in a folder that does.
        option: what named it, for the message.

    Raises:
        UnusableInput: it cannot be written.
    """
    try:
        target, old = _resolve(path)
        if old is not None and not _is_replaceable(old):
            with path.open("wb") as stream:
                yield stream
            return
        if old is not None and not os.access(target, os.W_OK):
            raise PermissionError(errno.EACCES, os.strerror(errno.EACCES))
        # The target's name is no part of its name: together they could be too long.
        part = target.with_name(f".clusckpt-{os.urandom(6).hex()}.part")
        try:
            with part.open("xb") as stream:
                yield stream
            if old is not None:
                _copy_permissions(part, old)
            part.replace(target)
        finally:
            part.unlink(missing_ok=True)
    except OSError as error:
        raise _write_error(path, "file", error, option) from error


def write_file(path: Path, content: bytes, option: str = "--output") -> None:
    """Write all that a file is to hold; the arguments are those of `replaced`.

    Raises:
        UnusableInput: it cannot be written.
    """
    with replaced(path, option) as stream:
        stream.write(content)


def make_folder(path: Path, option: str = "--output") -> None:
    """Make a folder for files, unless it is there.

    Raises:
        UnusableInput: it cannot be made.
    """
    try:
        path.mkdir(parents=True, exist_ok=True)
    except (OSError, ValueError) as error:
        raise _write_error(path, "folder", error, option) from error


def _resolve(path: Path) -> tuple[Path, os.stat_result | None]:
    """What a path leads to, and its status if it is there."""
    try:
        target = Path(os.path.realpath(path))
        return target, path.stat()
    except FileNotFoundError:
        return target, None
    except ValueError as error:  # no file can have that name
        raise OSError(errno.EINVAL, str(error)) from error


def _is_replaceable(old: os.stat_result) -> bool:
    """Whether another file can stand for this one: not for a device, nor where a shell writes."""
    for stream in (1, 2):
        with suppress(OSError):  # it is closed
            if os.path.samestat(old, os.fstat(stream)):
                return False
    return stat.S_ISREG(old.st_mode)


def _copy_permissions(part: Path, old: os.stat_result) -> None:
    """Give a file the owner, if that can be, and the permissions of another."""
    if sys.platform != "win32":
        with suppress(OSError):
            os.chown(part, old.st_uid, old.st_gid)
    part.chmod(stat.S_IMODE(old.st_mode))


def _write_error(path: Path, kind: str, error: OSError | ValueError, option: str) -> UnusableInput:
    problem = f"a {kind} that cannot be written ({getattr(error, 'strerror', None) or error})"
    allowed = "a path in a writable folder with enough free space"
    return UnusableInput(str(path), None, problem, allowed, f"choose another {option}")
