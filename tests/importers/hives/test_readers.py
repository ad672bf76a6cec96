"""Test that registry files are recognized by content, and stored copies identified by path."""

import pytest

from clusckpt.importers.facts import ALL_KINDS, NO_KINDS, ExportedKey, Unread
from clusckpt.importers.hives import HIVE_READER, READERS, REG_READER
from clusckpt.importers.hives.reg_writer import format_reg_file
from clusckpt.importers.reader import FileContents
from clusckpt_model.registry import EMPTY_KEY, RegistryKey, put_key, value_of
from tests.support.hives.hive_writer import hive_file
from tests.support.hives.key_management import FOLDER

ACME = EMPTY_KEY.with_value(value_of("Port", 80))
IDENTIFIER = "3d0208ae-e09d-56b8-83e6-e4fb7dc93cd0"


def database() -> RegistryKey:
    """Return a minimal cluster database."""
    tree = put_key(EMPTY_KEY, ("Groups",), EMPTY_KEY)
    tree = put_key(tree, ("Resources",), EMPTY_KEY)
    return put_key(tree, ("Nodes", "1"), EMPTY_KEY.with_value(value_of("NodeName", "N1")))


@pytest.mark.parametrize(
    ("path", "resource", "number"),
    [
        (rf"Q:\MSCS\{IDENTIFIER}\00000001.CPT", IDENTIFIER, "00000001"),
        (f"backup/{{{IDENTIFIER}}}/0000000a.cpt", IDENTIFIER, "0000000a"),
        ("00000001.CPT", "", "00000001"),
        (f"{IDENTIFIER}/software.hiv", "", ""),
    ],
)
def test_stored_copy_is_identified_by_path(path: str, resource: str, number: str) -> None:
    """A hive that is not a cluster database is a key, or a checkpoint if its path matches."""
    facts = HIVE_READER.read(FileContents(path, hive_file(ACME)))

    assert facts.keys == (ExportedKey(ACME, resource=resource, number=number, file=path),)
    assert facts.resources == ()


def test_database_is_recognized_under_any_file_name() -> None:
    facts = HIVE_READER.read(FileContents("00000001.CPT", hive_file(database())))

    assert (facts.nodes, facts.keys) == (("N1",), ())


@pytest.mark.parametrize("path", [("Cluster",), ("0.Cluster",)])
def test_database_is_found_in_reg_export(path: tuple[str, ...]) -> None:
    """A `.reg` file may hold the database under its own name, or from where its hive was loaded."""
    facts = REG_READER.read(
        FileContents("a.reg", format_reg_file(database(), ("HKEY_LOCAL_MACHINE", *path)))
    )

    assert (facts.nodes, facts.keys, facts.unread) == (("N1",), (), ())


def test_only_complete_database_lists_all_resources() -> None:
    """A partial or damaged database does not give a complete resource list."""
    top = ("HKEY_LOCAL_MACHINE", "Cluster")
    whole = format_reg_file(database(), top)
    part = format_reg_file(EMPTY_KEY, (*top, "Resources", IDENTIFIER))
    parts = b"".join(format_reg_file(EMPTY_KEY, (*top, one)) for one in ("Nodes", "Groups"))
    damaged = whole + "Port\r\n".encode("utf-16-le")

    assert HIVE_READER.read(FileContents("CLUSDB", hive_file(database()))).whole == ALL_KINDS
    assert REG_READER.read(FileContents("a.reg", whole)).whole == ALL_KINDS
    for raw in (part, part + parts, damaged):
        facts = REG_READER.read(FileContents("a.reg", raw))
        assert (facts.whole, facts.every_resource, facts.nodes) == (NO_KINDS, False, None)


def test_only_machine_keys_are_taken_from_exports() -> None:
    """A `.reg` file gives the full path of its keys; only keys under HKLM are used."""
    export = format_reg_file(ACME, ("HKEY_LOCAL_MACHINE", "Software", "Acme"))
    rest = "[HKEY_USERS\\S-1]\r\n".encode("utf-16-le")
    facts = REG_READER.read(FileContents("a.reg", export + rest))

    assert facts.keys == (ExportedKey(ACME, ("Software", "Acme"), file="a.reg"),)
    assert facts.unread == (
        Unread(None, r"HKEY_USERS\S-1", "only keys under HKEY_LOCAL_MACHINE can be checkpointed"),
    )


def test_unreadable_content_marks_key_incomplete() -> None:
    """A key is incomplete if part of its file could not be read."""
    export = format_reg_file(ACME, ("HKEY_LOCAL_MACHINE", "Software", "Acme"))
    facts = REG_READER.read(FileContents("a.reg", export + "Port\r\n".encode("utf-16-le")))

    assert facts.keys == (ExportedKey(ACME, ("Software", "Acme"), whole=False, file="a.reg"),)


@pytest.mark.parametrize(
    ("raw", "names"),
    [
        ((FOLDER / "CLUSDB").read_bytes(), ["a registry hive"]),
        ((FOLDER / "cluster.reg").read_bytes(), ["a .reg file"]),
        (b"REGEDIT4", ["a .reg file"]),
        (b"", []),
        (b"\xff\xfeW", []),
        (b"Resource  Name\n--------  ----\n", []),
    ],
)
def test_files_are_recognized_by_signature(raw: bytes, names: list[str]) -> None:
    contents = FileContents("file", raw)

    assert [reader.name for reader in READERS if reader.recognises(contents)] == names
