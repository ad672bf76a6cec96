"""The output of `reg query` gives the same facts as a .reg export."""

import re

import pytest

from clusckpt.importers.detection import read_facts
from clusckpt.importers.hives.reg_text import read_reg
from clusckpt.importers.hives.reg_writer import format_reg_file
from clusckpt.importers.hives.tree_builder import KeyBuilder, build_tree
from clusckpt.testkit.systems.reg_query import printed_keys
from clusckpt_model.names import fold
from clusckpt_model.registry import Value
from clusckpt_spec.formats.values import RawValue
from tests.support.importers.reviews import HEALTHY, review, saved

KEY = "HKEY_LOCAL_MACHINE\\SOFTWARE\\Acme Inc"
COMMAND = 'C:\\>reg query "HKLM\\Software\\Acme Inc" /s\n\n'
PRINTED = f"""{KEY}
    (Default)    REG_SZ    (value not set)
    Data folder    REG_SZ    C:\\Checkpoint data
    Port    REG_DWORD    0x50
    Big    REG_DWORD_BIG_ENDIAN    0x50
    Hosts    REG_MULTI_SZ    a\\0b
    Blob    REG_BINARY    00FF

{KEY}\\Empty

"""
EXPORTED = f"""Windows Registry Editor Version 5.00

[{KEY}]
"Data folder"="C:\\\\Checkpoint data"
"Port"=dword:00000050
"Big"=hex(5):50,00,00,00
"Hosts"=hex(7):61,00,00,00,62,00,00,00,00,00
"Blob"=hex:00,ff

[{KEY}\\Empty]
"""
DATABASE = """C:\\>reg query HKLM\\Cluster /s

HKEY_LOCAL_MACHINE\\Cluster\\Groups\\g
    Name    REG_SZ    App
    Contains    REG_MULTI_SZ    r

HKEY_LOCAL_MACHINE\\Cluster\\Nodes\\1
    NodeName    REG_SZ    NODE1

HKEY_LOCAL_MACHINE\\Cluster\\Resources\\r
    Name    REG_SZ    App Service
    Type    REG_SZ    Generic Service

HKEY_LOCAL_MACHINE\\Cluster\\Resources\\r\\RegSync
    00000001    REG_SZ    SOFTWARE\\Acme

"""


@pytest.mark.parametrize(
    ("text", "whole"),
    [
        (COMMAND + PRINTED, True),
        ((COMMAND + PRINTED).replace("\n", "\r\n"), True),
        (COMMAND + PRINTED.replace("    ", "\t"), True),
        (COMMAND + re.sub("(?m)^ ", "", re.sub(" +", " ", PRINTED)), True),
        (f"{HEALTHY}PS {COMMAND}{PRINTED}{HEALTHY}", True),
        ((COMMAND + PRINTED).replace("\n", "  \n").replace("a f", "a\u00a0f"), True),
        (COMMAND + PRINTED.replace("Port", "\x1b[32mPort\x1b[0m"), True),
        (PRINTED, False),
        (COMMAND.replace(" /s", "") + PRINTED, False),
        (COMMAND.replace("/s", "/s /f a") + PRINTED + "End of search: 6 match(es) found.\n", False),
    ],
)
def test_query_gives_the_same_tree_as_export(tmp_path, text, whole):
    """The tree is that of the export, and complete only with /s and no filter."""
    (exported,) = read_facts(saved(tmp_path, EXPORTED)).keys

    facts = read_facts(saved(tmp_path, text))

    assert [(key.key, key.tree, key.whole) for key in facts.keys] == [
        (exported.key, exported.tree, whole)
    ]
    assert facts.unread == ()


@pytest.mark.parametrize(
    ("old", "new", "status"),
    [
        ("", "", 0),
        (" /s", "", 3),
        ("SOFTWARE\\Acme", "SOFTWARE\\Ac\nme", 3),
        ("SOFTWARE\\Acme", "SOFTWARE\\Ac...", 3),
        ("Acme\n", "Acme\n\n...\n", 3),
        ("Acme\n", "Acme\n\nERROR: Access is denied.\n", 3),
    ],
)
def test_only_full_undamaged_database_query_is_complete(tmp_path, old, new, status):
    """Only a complete, undamaged query of the database proves anything."""
    assert review(saved(tmp_path, DATABASE.replace(old, new)))[0] == status


def test_conflicting_queries_are_not_merged_silently(tmp_path):
    text = COMMAND + PRINTED + COMMAND + PRINTED.replace("00FF", "00")

    facts = read_facts(saved(tmp_path, text))

    assert [part.text for part in facts.unread] == ["Blob    REG_BINARY    00"]
    assert [key.whole for key in facts.keys] == [False]


def test_conformance_console_parses_big_endian_value():
    """The conformance console reads values with the same parser."""
    (key,) = printed_keys("Big    REG_DWORD_BIG_ENDIAN    0x50", "Software\\A").values()

    assert key.values == {fold("Big"): RawValue("REG_DWORD_BIG_ENDIAN", "50000000")}


@pytest.mark.parametrize("text", ["a\r\nb", "a\nb", "\r", "a\x1ab"])
def test_string_with_line_break_is_written_as_bytes(text):
    """`reg import` drops a quoted text with a line break, so it is written as bytes."""
    value = Value("Banner", 1, f"{text}\0".encode("utf-16-le"))
    top = KeyBuilder("")
    top.opened(KEY.split("\\")).values[fold("Banner")] = value
    tree = build_tree(KeyBuilder("", {fold("Banner"): value}))

    written = format_reg_file(tree, tuple(KEY.split("\\")))

    assert f'\r\n"Banner"=hex(1):{value.content.hex(",")}\r\n' in written.decode("utf-16")
    assert read_reg(written, "a.reg").tree == build_tree(top)
