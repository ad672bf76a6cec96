"""Write the fleet tables as Parquet files. Importing this module requires pyarrow."""

from collections.abc import Iterator
from itertools import islice
from pathlib import Path
from typing import Final

import msgspec
import pyarrow as pa
from pyarrow.parquet import ParquetWriter

from clusckpt.design.fleet.results import Results
from clusckpt.files.atomic_write import atomic_writer
from clusckpt_spec.formats.fleet import ClusterRow, FindingRow

BATCH_SIZE: Final = 10_000
"""The number of rows held in memory at a time."""

_TYPES: Final = {int: pa.int64(), float: pa.float64(), tuple[str, ...]: pa.list_(pa.string())}
"""Arrow types by field type. All other fields are strings."""


def write_parquet(folder: Path, results: Results) -> None:
    """Write `clusters.parquet` and `findings.parquet`.

    Raises:
        UnusableInput: a file cannot be written.
    """
    _write(folder / "clusters.parquet", ClusterRow, results.clusters())
    _write(folder / "findings.parquet", FindingRow, results.findings())


def _write(path: Path, kind: type[msgspec.Struct], rows: Iterator[msgspec.Struct]) -> None:
    columns = columns_of(kind)
    with atomic_writer(path) as stream, ParquetWriter(stream, columns) as writer:
        while batch := [msgspec.to_builtins(row) for row in islice(rows, BATCH_SIZE)]:
            writer.write_table(pa.Table.from_pylist(batch, columns))


def columns_of(kind: type[msgspec.Struct]) -> pa.Schema:
    """Return the Arrow schema for a row type.

    >>> columns_of(ClusterRow).field("now").type
    DataType(int64)
    """
    fields = msgspec.structs.fields(kind)
    return pa.schema([(field.name, _TYPES.get(field.type, pa.string())) for field in fields])
