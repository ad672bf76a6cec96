"""Only declarations, assertions and `(check-sat)` are passed to a solver."""

import pytest

from clusckpt_proofs.recheck.solvers import (
    SOLVERS,
    declares,
    unsafe_reason,
    versions,
    with_assertions,
)

GOOD = """; clusckpt: the answer is unsat
(set-logic ALL)
(declare-fun a () Bool)
(assert (and a (not a)))
(check-sat)
"""
LINE = "line {} is not a declaration, an assertion or the final (check-sat)"


def test_allowed_commands_are_accepted() -> None:
    """A file may contain declarations, assertions and one `(check-sat)`."""
    assert unsafe_reason(GOOD) is None


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("(assert (and", "(echo (and", LINE.format(4)),
        ("(assert (and a (not a)))", "(assert a)(exit)", LINE.format(4)),
        ("(assert (and a (not a)))", "(assert a", LINE.format(4)),
        ("(assert (and a (not a)))", "(assert a))", LINE.format(4)),
        ("(assert (and a (not a)))", '(assert (= a "x"))', LINE.format(4)),
        ("(assert (and a (not a)))", "(assert |a|)", LINE.format(4)),
        ("(set-logic ALL)", "(set-option :print-success true)", LINE.format(2)),
        ("; clusckpt", "; other", LINE.format(1)),
        ("(check-sat)\n", "", "the file must have exactly one (check-sat), on its last line"),
        (
            "(assert",
            "(check-sat)\n(assert",
            "the file must have exactly one (check-sat), on its last line",
        ),
    ],
)
def test_other_commands_are_rejected(old: str, new: str, message: str) -> None:
    """The cases are another command, a second command on a line, and quoted text."""
    assert unsafe_reason(GOOD.replace(old, new)) == message


def test_an_empty_text_is_refused() -> None:
    assert unsafe_reason("") == "the file must have exactly one (check-sat), on its last line"


def test_assertions_are_added_before_check_sat() -> None:
    """The added assertions affect the result."""
    open_question = GOOD.replace("(and a (not a))", "a").replace("unsat", "sat")

    for answer_of in SOLVERS.values():
        assert answer_of(open_question, 20_000) == "sat"
        assert answer_of(with_assertions(open_question, ["(not a)"]), 20_000) == "unsat"


def test_declaration_lookup_matches_whole_names() -> None:
    assert declares(GOOD, "a")
    assert not declares(GOOD.replace("fun a", "fun a_next"), "a")


@pytest.mark.parametrize("name", SOLVERS)
def test_unknown_symbol_gives_neither_sat_nor_unsat(name: str) -> None:
    """Input that a solver cannot parse has no verdict."""
    assert SOLVERS[name](GOOD.replace("(not a)", "(not b)"), 20_000).startswith("parse error: ")


@pytest.mark.parametrize("name", SOLVERS)
@pytest.mark.parametrize(("fact", "answer"), [("(up n)", "sat"), ("(not (up n))", "unsat")])
def test_each_solver_decides_a_quantified_formula(name, fact, answer):
    text = (
        "(set-logic ALL)(declare-sort Node 0)(declare-fun up (Node) Bool)(declare-fun n () Node)"
        f"(assert (or (up n) (forall ((m Node)) (up m))))(assert {fact})(check-sat)"
    )

    assert SOLVERS[name](text, 60_000) == answer
    assert versions()[name]
