"""Test that hives of every supported version are read, and damaged ones rejected with a reason."""

import struct

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from clusckpt.files.errors import UnusableInput
from clusckpt.importers.hives import HIVE_READER
from clusckpt.importers.hives.hive import read_hive
from clusckpt.importers.hives.pending_restores import Differences, compare_trees
from clusckpt.importers.reader import FileContents
from clusckpt_model.names import MAX_LEVELS
from clusckpt_model.registry import EMPTY_KEY, RegistryKey, Value, put_key
from tests.support.fuzz.outcome import survives
from tests.support.hives.hive_writer import hive_file, with_valid_checksum
from tests.support.hives.trees import trees

BLOB = EMPTY_KEY.with_value(Value("Blob", 3, b"12345"))
GOOD = hive_file(put_key(EMPTY_KEY, ("Software", "Acme"), BLOB))
BIG = hive_file(EMPTY_KEY.with_value(Value("Blob", 3, bytes(40_000))))
TWINS = put_key(put_key(EMPTY_KEY, ("Acme1",), EMPTY_KEY), ("Acme2",), EMPTY_KEY)
TWIN_VALUES = EMPTY_KEY.with_value(Value("Blob1", 3, b"")).with_value(Value("Blob2", 3, b""))
DEEP = put_key(EMPTY_KEY, ("A",) * MAX_LEVELS, EMPTY_KEY)

ALLOWED = (
    "; allowed: a complete registry hive (REGF 1.3 to 1.6) written by Windows; next: save the "
    r"hive again on a node, for example: reg save HKLM\Cluster C:\cluster.hiv"
)


def place(sign: bytes, number: int = 0, hive: bytes = GOOD) -> int:
    """Return the offset of the first or a later record of a kind, after the size of its cell."""
    at = hive.index(sign, 4128)
    for _ in range(number):
        at = hive.index(sign, at + 1)
    return at


def changed(at: int, new: int, hive: bytes = GOOD, size: str = "I") -> bytes:
    """Return a hive with one number replaced and the header checksum updated."""
    written = bytearray(hive)
    struct.pack_into(f"<{size}", written, at, new)
    return with_valid_checksum(bytes(written))


VALUE, ACME, ACME_LIST, TOP = place(b"vk"), place(b"nk"), place(b"lh"), place(b"nk", 2)

DAMAGED = {
    "cut in the header": (GOOD[:100], "no valid hive header in a file of 100 bytes"),
    "cut in a bin": (
        GOOD[:-1],
        "truncated or corrupt hive: the file has 8191 bytes and its header declares 8192",
    ),
    "checksum": (GOOD[:20] + b"x" + GOOD[21:], "corrupt hive: wrong header checksum"),
    "old version": (changed(24, 2), "unsupported hive format (version 1.2, type 0.1)"),
    "log file": (changed(28, 1), "unsupported hive format (version 1.5, type 1.1)"),
    "dirty": (changed(8, 2), "dirty hive: the latest changes are only in its transaction logs"),
    "no bin": (changed(4096, 0), "corrupt hive: no valid bin at offset 4096"),
    "endless bin": (changed(4104, 1 << 20), "corrupt hive: no valid bin at offset 4096"),
    "empty cell": (
        changed(ACME - 4, 0),
        f"corrupt hive: the cell at offset {ACME - 4} has invalid size 0",
    ),
    "endless cell": (
        changed(ACME - 4, -(1 << 31), size="i"),
        f"corrupt hive: the cell at offset {ACME - 4} has invalid size 2147483648",
    ),
    "key below itself": (
        changed(ACME_LIST + 4, TOP - 4100),
        f"corrupt hive: the cell at offset {TOP - 4} is missing or used twice",
    ),
    "in the middle of a cell": (
        changed(36, TOP - 4092),
        f"corrupt hive: the cell at offset {TOP + 4} is missing or used twice",
    ),
    "out of the file": (
        changed(36, 0xFFFFFFF8),
        "corrupt hive: the cell at offset 4294971384 is missing or used twice",
    ),
    "endless list of values": (
        changed(ACME + 36, 0xFFFFFFFF),
        "corrupt hive: a list of 4294967295 entries does not fit in 4 bytes",
    ),
    "long name": (
        changed(ACME + 72, 0xFFFF, size="H"),
        "corrupt hive: a name of 65535 bytes does not fit in 8 bytes",
    ),
    "long value": (
        changed(VALUE + 4, 16000),
        'corrupt hive: value "Blob" has only 12 of its 16000 bytes',
    ),
    "long value in place": (
        changed(VALUE + 4, 0x80000005),
        'corrupt hive: value "Blob" has only 4 of its 5 bytes',
    ),
    "value without pieces": (
        changed(place(b"db", hive=BIG), 0, hive=BIG),
        "corrupt hive: a value of 40000 bytes has invalid data segments",
    ),
    "value with too few pieces": (
        changed(place(b"db", hive=BIG) + 2, 2, hive=BIG, size="H"),
        "corrupt hive: a value of 40000 bytes has invalid data segments",
    ),
    "no value": (
        changed(VALUE, 0),
        "corrupt hive: a value list refers to a cell that is not a value",
    ),
    "no key": (changed(ACME, 0), "corrupt hive: a subkey list refers to a cell that is not a key"),
    "no list": (changed(ACME_LIST, 0), "corrupt hive: a key has no subkey list"),
    "missing subkeys": (
        changed(TOP + 20, 7),
        'corrupt hive: key "ROOT" lists 1 of its 7 subkeys',
    ),
    "twin keys": (
        hive_file(TWINS).replace(b"Acme2", b"aCME1"),
        'corrupt hive: duplicate subkey "aCME1" in one key',
    ),
    "twin values": (
        hive_file(TWIN_VALUES).replace(b"Blob2", b"bLOB1"),
        'corrupt hive: duplicate value "bLOB1" in one key',
    ),
    "another hive's key": (
        changed(ACME + 13, 1, hive=changed(24, 6), size="B"),
        'unsupported layered hive: key "Acme" modifies a key in another hive',
    ),
    "too deep": (
        hive_file(put_key(EMPTY_KEY, ("A",), DEEP)),
        "a hive with keys more than 400 levels deep",
    ),
}


@pytest.mark.parametrize(("hive", "came"), DAMAGED.values(), ids=DAMAGED)
def test_damaged_hives_are_rejected(hive: bytes, came: str) -> None:
    """A truncated, unfinished or inconsistent hive is rejected with the reason."""
    with pytest.raises(UnusableInput) as refused:
        read_hive(hive, "CLUSDB")

    assert str(refused.value) == f"CLUSDB: got {came}{ALLOWED}"


def test_cyclic_or_overnested_subkey_list_is_rejected() -> None:
    """An index root that lists itself is rejected, as is nesting deeper than two levels."""
    tree = EMPTY_KEY
    for number in range(501):
        tree = put_key(tree, (str(number),), EMPTY_KEY)
    hive = hive_file(tree)
    first, lists = place(b"li", hive=hive), place(b"ri", hive=hive)
    hive = hive[:first] + b"ri" + hive[first + 2 :]

    with pytest.raises(UnusableInput, match="subkey lists are nested more than two levels deep"):
        read_hive(hive, "CLUSDB")
    with pytest.raises(UnusableInput, match="is missing or used twice"):
        read_hive(changed(lists + 4, lists - 4100, hive=hive), "CLUSDB")


@settings(max_examples=30)
@given(tree=trees(), minor=st.integers(3, 6))
def test_every_hive_version_round_trips(tree: RegistryKey, minor: int) -> None:
    assert read_hive(hive_file(tree, minor=minor), "hive") == tree


@pytest.mark.parametrize("minor", [3, 5])
def test_subkeys_in_several_lists_are_all_read(minor: int) -> None:
    tree = EMPTY_KEY
    for number in range(1201):
        tree = put_key(tree, (f"Key {number}",), EMPTY_KEY)

    assert read_hive(hive_file(tree, minor=minor), "hive") == tree


def test_tree_at_maximum_depth_is_read() -> None:
    """The depth is the model's limit, at which Python itself cannot compare trees."""
    found = compare_trees(read_hive(hive_file(DEEP), "hive"), DEEP)

    assert found == Differences(created=(), deleted=(), values=())


def test_predefined_key_has_no_values() -> None:
    """A predefined key stores a handle in place of its value count."""
    stands_for_another = changed(ACME + 2, 0x0060, size="H")
    expected = put_key(EMPTY_KEY, ("Software", "Acme"), EMPTY_KEY)

    assert read_hive(changed(ACME + 36, 0x80000004, stands_for_another), "hive") == expected


@settings(max_examples=60)
@given(tree=trees(), data=st.data())
def test_corrupted_hives_never_crash_the_reader(tree: RegistryKey, data: st.DataObject) -> None:
    """A hive with arbitrary numbers at any offset is either read or rejected."""
    hive = hive_file(tree)
    offsets = st.integers(0, len(hive) // 8).map(lambda units: units * 8)
    for _ in range(data.draw(st.integers(1, 5))):
        at = data.draw(st.integers(4096, len(hive) - 4))
        hive = changed(at, data.draw(offsets | st.integers(0, 0xFFFFFFFF)), hive=hive)

    assert survives(HIVE_READER, FileContents("hive", hive))
