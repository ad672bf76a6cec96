"""The SMT-LIB text of a term is deterministic and equivalent to the term."""

import pytest
import z3

from clusckpt_proofs.proving.unbounded import unbounded_obligations
from clusckpt_proofs.recheck.solvers import unsafe_reason
from clusckpt_proofs.smtlib import text
from clusckpt_spec.readings import MSCS_PAGE
from clusckpt_spec.system.calls import CALLS
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.symbols import unbounded
from clusckpt_spec.system.terms import Term, same_structure


def _some() -> list[list[Term]]:
    """Rebuild the terms of some obligations."""
    every = [*unbounded_obligations(CALLS, MSCS_PAGE)]
    every += list(unbounded_obligations(CHECKPOINTS, MSCS_PAGE))[::40]
    return [one.refutation() for one in every if one.refutation is not None]


def test_text_does_not_depend_on_other_terms_or_order() -> None:
    first = [text(terms, "unsat") for terms in _some()]
    again = [text(terms, "unsat") for terms in reversed(_some())]

    assert first == again[::-1]


@pytest.mark.long
def test_terms_round_trip_through_smtlib() -> None:
    for terms in _some():
        read = z3.parse_smt2_string(text(terms, "unsat"), ctx=z3.Context())

        assert len(read) == len(terms)
        assert all(same_structure(one, term) for one, term in zip(read, terms, strict=True))


def test_generated_text_passes_the_command_filter() -> None:
    assert [unsafe_reason(text(terms, "unsat")) for terms in _some()] == [None] * len(_some())


def test_shadowing_variables_are_renamed() -> None:
    node = unbounded().node
    n = z3.Const("n", node)
    near = z3.Function("near", node, node, z3.BoolSort())
    inner = z3.Exists([n], near(n, n))
    m = z3.Const("m", node)
    both = z3.ForAll([m], z3.substitute(z3.Exists([n], z3.And(near(m, n), inner)), (m, m)))
    written = text([both], "sat")

    assert "(exists ((n Node)) (and (near m n) (exists ((n_ Node)) (near n_ n_))))" in written


def test_unsupported_operators_are_rejected() -> None:
    number = z3.Int("number")

    with pytest.raises(ValueError, match="operator '>' is not supported in certificates"):
        text([number > 0], "sat")
