"""Benchmark the registry file readers on 1,000,000 values, as a 100 MB hive and a `.reg` file.

`python -m tests.benchmarks.hives` also times hivex, a C library, reading every value of the
same hive from Debian's Python. `--values` sets the number of values.
"""

import argparse
import os
import subprocess
import sys
from collections.abc import Callable, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory

from rich.console import Console
from rich.table import Table

from clusckpt.importers.hives.hive import read_hive
from clusckpt.importers.hives.reg_text import read_reg
from clusckpt.importers.hives.reg_writer import format_reg_file
from clusckpt.importers.hives.tree_builder import KeyBuilder, build_tree
from clusckpt_model.names import fold
from clusckpt_model.registry import RegistryKey, Value
from tests.support.hives.hive_writer import hive_file
from tests.support.suite.programs import hivex_python

VALUES_OF_A_KEY = 10
KEYS_OF_A_KEY = 1000
ASK_FOR_ALL = """
import hivex, sys
hive = hivex.Hivex(sys.argv[1])
keys = [hive.root()]
for key in keys:
    keys.extend(hive.node_children(key))
    for value in hive.node_values(key):
        hive.value_key(value), hive.value_value(value)
"""


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the benchmark and print the results. The exit status is always 0."""
    parser = argparse.ArgumentParser(description="Benchmark the registry file readers.")
    parser.add_argument("--values", type=int, default=1_000_000)
    values = parser.parse_args(arguments).values
    table = Table("file", "reader", "MB", "CPU seconds")
    with TemporaryDirectory() as folder:
        hive, export = Path(folder) / "hive", Path(folder) / "export.reg"
        write(values, hive, export)
        command = [hivex_python(), "-c", ASK_FOR_ALL, str(hive)]
        measure(table, "hivex", hive, lambda _: subprocess.run(command, check=True))  # noqa: S603
        measure(table, "clusckpt", hive, lambda raw: read_hive(raw, "hive"))
        measure(table, "clusckpt", export, lambda raw: read_reg(raw, "export.reg"))
    Console(highlight=False).print(table)
    return 0


def write(values: int, hive: Path, export: Path) -> None:
    """Write the hive and the `.reg` file, without keeping their tree in memory."""
    tree = made(values)
    hive.write_bytes(hive_file(tree))
    export.write_bytes(format_reg_file(tree, ("HKEY_LOCAL_MACHINE", "Software")))


def made(values: int) -> RegistryKey:
    """Return a tree with the given number of 50-byte values, ten per key."""
    top = KeyBuilder("")
    for number in range(0, values, VALUES_OF_A_KEY):
        group, name = str(number // (VALUES_OF_A_KEY * KEYS_OF_A_KEY)), f"Key{number}"
        key = top.subkeys.setdefault(fold(group), KeyBuilder(group))
        key.subkeys[fold(name)] = KeyBuilder(
            name,
            {
                fold(f"Value{at}"): Value(
                    f"Value{at}", 1, f"{number + at:024d}\0".encode("utf-16-le")
                )
                for at in range(VALUES_OF_A_KEY)
            },
        )
    return build_tree(top)


def measure(table: Table, reader: str, path: Path, read: Callable[[bytes], object]) -> None:
    """Read a file once, and add a row with its size and the CPU time, including subprocesses."""
    raw = path.read_bytes()
    before = sum(os.times()[:4])
    read(raw)
    seconds = sum(os.times()[:4]) - before
    table.add_row(path.name, reader, str(len(raw) // 1_000_000), f"{seconds:.1f}")


if __name__ == "__main__":
    sys.exit(main())
