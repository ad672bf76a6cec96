"""A name that does not fit keeps its beginning, and what tells it from a similar name."""

import pytest

from clusckpt.reporting.text_wrap import wrap_name, wrap_text


@pytest.mark.parametrize("lines", [1, 2])
@pytest.mark.parametrize("stem", ["PRD-EUW-SQLCLUSTER", "W" * 80, "生产环境数据库群集节点" * 3])
def test_names_that_differ_at_the_end_fit_and_stay_different(stem, lines):
    names = f"{stem}-01", f"{stem}-02"
    first, second = (wrap_name(name, names, 120, lines) for name in names)

    assert (first[0][0], first[-1][-2:], second[-1][-2:]) == (stem[0], "01", "02")
    assert len(first) <= lines
    assert [wrap_text(line, 120, 1) for line in first] == [[line] for line in first]


def test_a_name_that_fits_is_unchanged():
    assert wrap_name("N1", ["N2"], 120, 1) == ["N1"]
