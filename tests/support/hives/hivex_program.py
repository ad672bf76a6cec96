"""Read and write hives with hivex, which Debian provides only for its system Python.

    /usr/bin/python3 hivex_program.py read HIVE          prints the tree as JSON
    /usr/bin/python3 hivex_program.py write HIVE NEW     adds the tree on standard input to a hive

A key is `[VALUES, SUBKEYS]`. Each value has a name, a type and its bytes in hexadecimal.
"""

import json
import sys
from typing import Any

import hivex


def read_key(hive: hivex.Hivex, node: int) -> list[Any]:
    """Return the values and subkeys of a key."""
    values = []
    for value in hive.node_values(node):
        kind, content = hive.value_value(value)
        values.append([hive.value_key(value), kind, content.hex()])
    return [values, {hive.node_name(one): read_key(hive, one) for one in hive.node_children(node)}]


def write_key(hive: hivex.Hivex, node: int, key: list[Any]) -> None:
    """Add values and subkeys to a key that has none."""
    values, subkeys = key
    written = [
        {"key": name, "t": kind, "value": bytes.fromhex(content)} for name, kind, content in values
    ]
    hive.node_set_values(node, written)
    for name, subkey in subkeys.items():
        write_key(hive, hive.node_add_child(node, name), subkey)


if sys.argv[1] == "read":
    opened = hivex.Hivex(sys.argv[2])
    json.dump(read_key(opened, opened.root()), sys.stdout)
else:
    opened = hivex.Hivex(sys.argv[2], write=True)
    write_key(opened, opened.root(), json.load(sys.stdin))
    opened.commit(sys.argv[3])
