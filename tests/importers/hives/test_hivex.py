"""Compare the hive reader and the test writer with hivex, an independent implementation."""

from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from clusckpt.importers.hives.hive import read_hive
from clusckpt_model.registry import RegistryKey
from tests.support.hives.hive_writer import hive_file
from tests.support.hives.key_management import FOLDER
from tests.support.hives.peer import read_by_hivex, written_by_hivex
from tests.support.hives.trees import trees
from tests.support.samples import matching

HIVES = (FOLDER / "CLUSDB", matching(FOLDER, "**/*.CPT")[0])


@settings(max_examples=10)
@given(tree=trees())
def test_hive_written_by_hivex_is_read(tree: RegistryKey) -> None:
    """Every type, byte and name in a hive that hivex wrote is read as it was given to hivex."""
    with TemporaryDirectory() as folder:
        hive = written_by_hivex(tree, Path(folder))

    assert read_hive(hive, "hive") == tree


@settings(max_examples=10)
@given(tree=trees(), minor=st.sampled_from([3, 5]))
def test_hivex_reads_generated_test_hives(tree: RegistryKey, minor: int) -> None:
    with TemporaryDirectory() as folder:
        hive = Path(folder) / "hive"
        hive.write_bytes(hive_file(tree, minor=minor))

        assert read_by_hivex(hive) == tree


@pytest.mark.parametrize("path", HIVES, ids=lambda path: path.name)
def test_reader_matches_hivex_on_committed_hives(path: Path) -> None:
    assert read_hive(path.read_bytes(), str(path)) == read_by_hivex(path)
