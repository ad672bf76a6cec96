"""With --stand-ins, no name from an input file reaches the terminal."""

import pytest

from clusckpt.cli import review
from tests.support.commands import run
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "designs/pseudonyms"
TRACE = (
    '{"format": "clusckpt-trace/1", "cluster": {"format": "clusckpt-cluster/1", "nodes": ["ZZ1"],'
    ' "groups": [], "resources": []}}\n{"call": "NodeCrash", "node": "ZZ2"}\n'
)


@pytest.fixture(autouse=True)
def _in_a_new_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "trace.jsonl").write_text(TRACE, "utf-8")
    (tmp_path / "exports").mkdir()
    (tmp_path / "exports" / "ZZ1.yaml").write_bytes((DATA / "typo.yaml").read_bytes())


@pytest.mark.parametrize(
    ("arguments", "place"),
    [
        (("review", DATA / "typo.yaml"), "typo.yaml:7: unusable input"),
        (("review", "exports"), "exports: unusable input"),
        (("export", DATA / "doubt.yaml", "--to", "cluster"), "marked as not known"),
        (("check", "trace.jsonl"), "trace.jsonl:2: unusable input"),
    ],
)
def test_a_problem_has_only_its_kind_and_place(arguments, place):
    plain = run(*arguments)
    hidden = run(*arguments, "--stand-ins", "names.json")

    assert "ZZ" in plain.stderr
    assert "ZZ" not in hidden.stdout + hidden.stderr
    assert place in hidden.stderr
    assert "run again without --stand-ins" in hidden.stderr
    assert hidden.returncode == plain.returncode


@pytest.mark.parametrize("function", ["review_with_pseudonyms", "_render"])
def test_an_internal_error_quotes_no_name(function, monkeypatch):
    def fail(*_):
        raise KeyError("ZZ1")  # noqa: EM101

    monkeypatch.setattr(review, function, fail)
    monkeypatch.delenv("CLUSCKPT_RAISE", raising=False)
    monkeypatch.setenv("CLUSCKPT_TRACEBACK", "1")
    done = run("review", DATA / "doubt.yaml", "--format", "dot", "--stand-ins", "names.json")

    assert "run again without --stand-ins" in done.stderr
    assert "ZZ" not in done.stdout + done.stderr
