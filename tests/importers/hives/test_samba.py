"""Compare the `.reg` parser with Samba's `net registry convert`."""

import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory

from hypothesis import given, settings

from clusckpt.importers.hives.reg_text import read_reg
from clusckpt.importers.hives.reg_writer import format_reg_file
from clusckpt_model.registry import RegistryKey, find
from tests.support.hives.trees import names, trees, usual_values
from tests.support.suite.programs import program

ROOT = ("HKEY_LOCAL_MACHINE", "Software", "Acme")


def converted(export: bytes, *options: str) -> RegistryKey | None:
    """Return the tree of an export that Samba has read and rewritten."""
    with TemporaryDirectory() as folder:
        given_file, new = Path(folder) / "given.reg", Path(folder) / "new.reg"
        given_file.write_bytes(export)
        files = map(str, (given_file, new))
        command = [program("net"), "-s", "/dev/null", "registry", "convert", *files, *options]
        subprocess.run(command, capture_output=True, check=True)  # noqa: S603 - our files
        read = read_reg(new.read_bytes(), "new.reg")
    assert read.unread == ()
    return find(read.tree, ROOT)


@settings(max_examples=10)
@given(tree=trees(usual_values()))
def test_version_5_export_round_trips_through_samba(tree: RegistryKey) -> None:
    export = format_reg_file(tree, ROOT)

    assert find(read_reg(export, "given.reg").tree, ROOT) == tree
    assert converted(export) == tree


@settings(max_examples=10)
@given(tree=trees(usual_values(ascii_only=True), names(ascii_only=True)))
def test_ascii_regedit4_written_by_samba_is_read(tree: RegistryKey) -> None:
    """This holds if all characters are ASCII."""
    assert converted(format_reg_file(tree, ROOT), "regedit4,enc=ASCII") == tree
