"""A missing external program skips a test, except in the gate."""

import pytest

from tests.support.suite.programs import program


@pytest.mark.parametrize(
    ("required", "outcome"), [("", pytest.skip.Exception), ("1", pytest.fail.Exception)]
)
def test_missing_program_message_names_the_package(monkeypatch, tmp_path, required, outcome):
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("CLUSCKPT_REQUIRE_PROGRAMS", required)
    with pytest.raises((pytest.skip.Exception, pytest.fail.Exception)) as caught:
        program("dot")

    assert (caught.type, str(caught.value)) == (
        outcome,
        "dot not found: install the package graphviz",
    )
