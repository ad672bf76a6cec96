"""Convert a registry key as a person or a tool writes it to the key below HKEY_LOCAL_MACHINE."""

from typing import NamedTuple

from clusckpt.files.hive_prefixes import without_hive
from clusckpt.files.key_checks import key_fault
from clusckpt.files.locations import Fault


class WrittenKey(NamedTuple):
    """A key relative to HKEY_LOCAL_MACHINE, or the reason why the text is not one."""

    key: str
    fault: Fault | None = None


def read_key(text: str) -> WrittenKey:
    """Return the key that the text names."""
    key = without_hive(text)
    return WrittenKey(key, key_fault(key))
