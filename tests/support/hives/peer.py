"""Read and write hives with hivex, an independent implementation (apt: python3-hivex)."""

import json
import subprocess
from pathlib import Path
from typing import Any

from clusckpt_model.registry import EMPTY_KEY, RegistryKey, Value, put_key
from tests.support.hives.hive_writer import hive_file
from tests.support.suite.programs import hivex_python

PROGRAM = Path(__file__).with_name("hivex_program.py")


def read_by_hivex(hive: Path) -> RegistryKey:
    """Return the tree that hivex reads from a hive."""
    return _tree(json.loads(_run("read", hive)))


def written_by_hivex(tree: RegistryKey, folder: Path) -> bytes:
    """Return the hive that hivex produces by adding a tree to an empty hive."""
    empty, new = folder / "empty", folder / "new"
    empty.write_bytes(hive_file(EMPTY_KEY, minor=3))
    _run("write", empty, new, stdin=json.dumps(_written(tree)))
    return new.read_bytes()


def _run(verb: str, *files: Path, stdin: str = "") -> str:
    command = [hivex_python(), str(PROGRAM), verb, *map(str, files)]
    return subprocess.run(  # noqa: S603 - our program
        command, input=stdin, capture_output=True, text=True, check=True
    ).stdout


def _written(key: RegistryKey) -> list[Any]:
    values = [[value.name, value.type, value.content.hex()] for value in key.values.values()]
    return [values, {name: _written(subkey) for name, subkey in key.subkeys.values()}]


def _tree(written: list[Any]) -> RegistryKey:
    values, subkeys = written
    tree = EMPTY_KEY
    for name, kind, content in values:
        tree = tree.with_value(Value(name, kind, bytes.fromhex(content)))
    for name, subkey in subkeys.items():
        tree = put_key(tree, (name,), _tree(subkey))
    return tree
