"""Files are written atomically, and no package writes them in any other way."""

import ast
import os
import stat
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

import clusckpt
import clusckpt_proofs
from clusckpt.files.atomic_write import atomic_writer, make_folder, write_file
from clusckpt.files.errors import UnusableInput

POSIX = pytest.mark.skipif(sys.platform == "win32", reason="Windows has no such files")
ALLOWED = "a path in a writable folder with enough free space"

WRITING = {"write_text", "write_bytes"}
APART = {
    "tools/clusckpt/files/atomic_write.py": "the one place",
    "proofs/clusckpt_proofs/recheck/schema.py": "a generator, which must not use the model",
}


def written_by(source: str) -> Iterator[int]:
    """The lines on which a module writes a file, or opens one to write to it."""
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
            modes = [one.value for one in node.args if isinstance(one, ast.Constant)]
            opens = node.func.attr == "open" and any(set("wax") & set(str(one)) for one in modes)
            if opens or node.func.attr in WRITING:
                yield node.lineno


def test_only_one_module_writes_files() -> None:
    """All other modules write through it, except the standalone examples."""
    roots = [Path(package.__file__).parent for package in (clusckpt, clusckpt_proofs)]
    modules = [path for root in roots for path in root.rglob("*.py") if "data" not in path.parts]
    repository = roots[0].parent.parent
    writing = {
        path.relative_to(repository).as_posix()
        for path in modules
        if any(written_by(path.read_text(encoding="utf-8")))
    }

    assert writing == set(APART)


@pytest.mark.parametrize("ending", [RuntimeError, KeyboardInterrupt])
@pytest.mark.parametrize("old", ["old", None])
def test_partial_file_is_never_visible(
    tmp_path: Path, ending: type[BaseException], old: str | None
) -> None:
    """The target is unchanged until the write completes, and no temporary file remains."""
    path = tmp_path / "a"
    if old is not None:
        path.write_text(old)

    def write_half() -> None:
        with atomic_writer(path) as stream:
            stream.write(b"new")
            stream.flush()
            raise ending

    with pytest.raises(ending):
        write_half()

    assert [one.read_text() for one in tmp_path.iterdir()] == ([] if old is None else [old])


@POSIX
def test_rewrite_keeps_symlink_and_permissions(tmp_path: Path) -> None:
    """Writing through a symlink keeps the link and the mode of its target."""
    path, link = tmp_path / "a", tmp_path / "link"
    path.write_text("old")
    path.chmod(0o640)
    link.symlink_to("a")
    write_file(link, b"new")

    assert link.is_symlink()
    assert path.read_text() == "new"
    assert stat.S_IMODE(path.stat().st_mode) == 0o640
    assert sorted(one.name for one in tmp_path.iterdir()) == ["a", "link"]


def test_new_file_has_default_mode_and_may_have_long_name(tmp_path: Path) -> None:
    """A new file gets the default permissions, and its name may have the maximum length."""
    write_file(tmp_path / "a", b"")
    (tmp_path / "b").write_text("")
    write_file(tmp_path / ("n" * 255), b"new")

    assert (tmp_path / "a").stat().st_mode == (tmp_path / "b").stat().st_mode
    assert (tmp_path / ("n" * 255)).read_text() == "new"


@POSIX
def test_pipe_is_written_in_place(tmp_path: Path) -> None:
    """A target that is not a regular file is not replaced."""
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    reader = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
    write_file(pipe, b"new")
    came = os.read(reader, 10)
    os.close(reader)

    assert came == b"new"
    assert stat.S_ISFIFO(pipe.stat().st_mode)


@pytest.mark.parametrize(
    ("name", "reason"),
    [
        (".", "Is a directory"),
        ("missing/a", "No such file or directory"),
        ("a\0b", "embedded null"),
        pytest.param("/dev/full", "No space left on device", marks=POSIX),
    ],
)
def test_write_error_names_file_reason_and_option(tmp_path: Path, name: str, reason: str) -> None:
    path = tmp_path / name
    with pytest.raises(UnusableInput) as refusal:
        write_file(path, b"new", "--reg")

    told = str(path).replace("\0", "\\u0000")
    message = str(refusal.value)
    assert message.startswith(f"{told}: got a file that cannot be written (")
    assert reason in message
    assert message.endswith(f"); allowed: {ALLOWED}; next: choose another --reg")


def test_file_in_place_of_folder_is_rejected(tmp_path: Path) -> None:
    path = tmp_path / "a"
    path.write_text("old")
    with pytest.raises(UnusableInput) as refusal:
        make_folder(path, "--slice")

    assert str(refusal.value) == (
        f"{path}: got a folder that cannot be written (File exists); allowed: {ALLOWED}; "
        "next: choose another --slice"
    )
