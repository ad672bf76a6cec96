"""The index finds the same full rows as a comparison with every row, and compares few."""

from unittest.mock import patch

import pytest
from hypothesis import given
from hypothesis import strategies as st

import clusckpt
from clusckpt.design.review.inputs import row_index
from clusckpt.importers.checkpoint_list import could_show
from tests.benchmarks.cut_rows import write_tables

WORDS = st.text("aB ", max_size=3)
CELLS = st.lists(st.sampled_from(["a", "b", " ", "...", "\0"]), max_size=4).map("".join)


@given(st.sets(st.tuples(WORDS, WORDS), min_size=5), st.lists(CELLS, max_size=2))
def test_the_index_agrees_with_a_comparison_of_every_row(rows, cells):
    expected = {row for row in rows if could_show(cells, row)}

    assert row_index.RowIndex(rows).fitting(cells) == expected


@pytest.mark.parametrize(
    "name", ["VM{:04} Configuration of the server", "Configuration of the application server {}"]
)
def test_each_cut_row_is_compared_with_one_full_row(tmp_path, name):
    """If all names are cut to the same text, the group tells the rows apart."""
    with patch.object(row_index, "could_show", wraps=could_show) as compare:
        review = clusckpt.review(write_tables(tmp_path, 200, name))

    assert (compare.call_count, review.unreadable) == (200, ())
