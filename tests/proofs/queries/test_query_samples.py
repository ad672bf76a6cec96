# ruff: noqa: RUF001 - the expected text is in mathematical notation
"""Query files that were written without sight of the checks, and the formula in each verdict.

The files in `tests/data/queries/python-constructs` are model-written and model-labelled.
"""

import io
import re
import sys
from functools import reduce

import pytest
import z3

from clusckpt.files.errors import UnusableInput
from clusckpt_proofs.queries import (
    ONLINE,
    check_invariant,
    for_all,
    invariant,
    load_queries,
    reachable,
    step_property,
    there_exists,
)
from tests.support.samples import TEST_DATA, matching

DATA = TEST_DATA / "queries"
VALID = matching(DATA, "*.ok.py", "python-constructs/*.ok.py")
MISTAKES = matching(DATA, "*.bad.py", "python-constructs/*.bad.py")
STOPPED = {"plain_constant.ok", "memo_dictionary.ok", "set_of_terms.ok"}
"""The valid files that have a part which logic alone decides, or that build a term twice."""


def formula(query):
    """The printed formula of a query, which need not be decided."""
    return check_invariant(query, timeout=0).formula


@pytest.mark.long(keep=["set_of_terms.ok", "dataclass_rules.ok"])
@pytest.mark.parametrize("path", VALID, ids=lambda path: path.stem)
def test_valid_python_is_proved(path):
    """No helper is reported as a forgotten query."""
    expected = "unknown" if path.stem in STOPPED else "proved"

    assert {check_invariant(query).verdict for query in load_queries(path)} == {expected}


@pytest.mark.parametrize("path", MISTAKES, ids=lambda path: path.stem)
def test_a_mistake_is_never_a_silent_proof(path):
    """It is rejected at a line of its file, or is unknown."""
    query, *_ = load_queries(path)

    try:
        outcome = check_invariant(query).summary
    except UnusableInput as error:
        outcome = str(error)

    assert re.search(rf"{path.name}:\d+: |by logic alone|its formula lacks|Swap them", outcome)


def test_quantifier_helpers_do_not_capture():
    """The helper and its caller both use the name `k`, and the false claim is violated."""

    def has_subkey(s, p):
        return there_exists(lambda k: z3.And(s.under(p, k), k != p), k="key")

    result = check_invariant(lambda s: for_all(lambda k: z3.Not(has_subkey(s, k)), k="key"))

    assert (result.verdict, result.warnings) == ("violated", ())
    assert result.formula == "∀ k : Key. ¬(∃ k₁ : Key. under(k, k₁) ∧ k₁ ≠ k)"


@pytest.mark.parametrize(
    ("query", "text"),
    [
        (invariant(lambda s, n: z3.Implies(s.up(n), True), n="node"), "∀ n : Node. up(n) → true"),  # noqa: FBT003
        (
            reachable(lambda s, r: s.status(r) == ONLINE, r="resource"),
            "∃ r : Resource. status(r) = online",
        ),
        (reachable(lambda s: s.backed_up()), "backed_up"),
        (step_property(lambda s, t: t.backed_up() == s.backed_up()), "backed_up′ ↔ backed_up"),
        (
            invariant(lambda _, a, b, c: z3.Distinct(a, b, c), a="node", b="node", c="node"),
            "∀ a, b, c : Node. distinct(a, b, c)",
        ),
        (
            invariant(lambda s: z3.If(s.backed_up(), 1, 0) < 2),
            "(1 if backed_up; 0 otherwise) < 2",
        ),
        (
            invariant(lambda s: z3.Not(2 * (z3.If(s.backed_up(), 1, 0) - 3) >= -4)),
            "¬(2 * ((1 if backed_up; 0 otherwise) - 3) ≥ -4)",
        ),
        (
            invariant(lambda s, n: z3.AtLeast(s.up(n), s.backed_up(), 2), n="node"),
            "∀ n : Node. (1 if up(n); 0 otherwise) + (1 if backed_up; 0 otherwise) ≥ 2",
        ),
        (
            invariant(lambda s, n: z3.PbEq([(s.up(n), 2), (s.backed_up(), 3)], 5), n="node"),
            "∀ n : Node. (2 if up(n); 0 otherwise) + (3 if backed_up; 0 otherwise) = 5",
        ),
        (
            invariant(lambda s, r: ONLINE.sort().recognizer(0)(s.status(r)), r="resource"),
            "∀ r : Resource. is[offline](status(r))",
        ),
        (
            *load_queries(DATA / "atmost.ok.py"),
            (
                "∀ r : Resource, p : Key.\n"
                "    (1 if status(r) = deleted; 0 otherwise) + (1 if stored(r, p); 0 otherwise) ≤ 1"
            ),
        ),
    ],
)
def test_the_verdict_has_the_formula(query, text):
    """It is in the notation of the specification, whatever the verdict."""
    assert formula(query) == text


def test_a_long_formula_is_shortened():
    """Its conclusion is still shown, although the premise has a million subterms."""

    def doubled(s, n):
        premise = reduce(lambda part, _: z3.Or(part, z3.Not(part)), range(20), s.up(n))
        return z3.Implies(premise, z3.Or(s.backed_up(), z3.Not(s.backed_up())))

    text = formula(invariant(doubled, n="node"))

    assert len(text.splitlines()) < 60
    assert "…" in text
    assert text.endswith("→ backed_up ∨ ¬backed_up")


def test_a_result_can_be_printed_in_a_code_page(monkeypatch):
    """A program that prints its results to a file on Windows gets ASCII notation."""
    result = check_invariant(invariant(lambda s, n: z3.Implies(s.up(n), s.up(n)), n="node"))
    monkeypatch.setattr(sys, "stdout", io.TextIOWrapper(io.BytesIO(), "cp1252"))

    assert str(result).splitlines()[1] == "    forall n : Node. up(n) -> up(n)"


@pytest.mark.parametrize("query", load_queries(DATA / "python_tests.py"), ids=lambda own: own.name)
def test_a_constant_that_is_or_in_has_computed_is_not_proved(query):
    assert check_invariant(query).verdict == "unknown"


def test_is_between_terms_is_never_proved():
    results = [*map(check_invariant, load_queries(DATA / "is_between_terms.py"))]

    assert [result.verdict for result in results] == ["unknown"] * 3


def test_is_may_decide_a_branch_for_none_a_flag_or_a_class():
    def online(s, r, extra=None, *, is_strict=True):
        if extra is not None or type(is_strict) is not bool:
            raise TypeError
        return s.status(r) == ONLINE if is_strict is True else extra

    @invariant(r="resource")
    def runs_on_a_node_that_is_up(s, r):
        return z3.Implies(online(s, r), s.up(s.owner(r)))

    assert check_invariant(runs_on_a_node_that_is_up).verdict == "proved"
