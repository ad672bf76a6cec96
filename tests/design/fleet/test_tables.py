"""The JSON Lines and Parquet tables have the same rows and are written atomically."""

from pathlib import Path

import msgspec
import pytest
from pyarrow import parquet

from clusckpt.design.fleet.parquet import write_parquet
from clusckpt.design.fleet.results import open_results, write_json_lines
from clusckpt.design.fleet.task import Task
from clusckpt.design.fleet.worker import review_cluster
from clusckpt_spec.formats.fleet import ClusterRow, FindingRow
from tests.support.design.fleet.cases import cluster, colliding


@pytest.mark.parametrize("kind", [ClusterRow, FindingRow])
def test_jsonl_and_parquet_have_the_same_rows(tmp_path: Path, kind: type[msgspec.Struct]) -> None:
    """Both tables have every row and column, in cluster order."""
    name = "clusters" if kind is ClusterRow else "findings"
    with open_results(tmp_path) as results:
        for place in ("b", "a"):
            results.add(review_cluster(cluster(place, colliding()), Task()))
        write_json_lines(tmp_path, results)
        write_parquet(tmp_path, results)
    lines = (tmp_path / f"{name}.jsonl").read_text(encoding="utf-8").splitlines()
    rows = [msgspec.json.decode(line) for line in lines]

    assert [row["cluster"] for row in rows] == ["a", "b"]
    assert list(rows[0]) == list(kind.__struct_fields__)
    assert parquet.read_table(tmp_path / f"{name}.parquet").to_pylist() == rows


def test_a_fleet_without_findings_has_empty_tables(tmp_path: Path) -> None:
    with open_results(tmp_path) as results:
        write_parquet(tmp_path, results)
    table = parquet.read_table(tmp_path / "findings.parquet")

    assert (table.num_rows, table.column_names) == (0, list(FindingRow.__struct_fields__))
