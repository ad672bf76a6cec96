"""A vector derived from a slice has every allowed result, and the violation as a near miss."""

from importlib import resources

import msgspec
import pytest

from clusckpt.files.traces.trace_file import load_trace
from clusckpt.oracle import VerdictKind, replay
from clusckpt.oracle.minimization.minimize import minimize_trace
from clusckpt.oracle.verdict import Slice
from clusckpt.testkit.vectors.from_trace import NoVector, regression_vector
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_spec.formats.events import DllOnline
from clusckpt_spec.formats.trace import Trace
from clusckpt_spec.formats.vectors import VectorFile
from tests.support.oracle.minimization.traces import header, trace, violation
from tests.support.testkit.vectors.samples import header as header_of
from tests.support.testkit.vectors.samples import lines

FLIPS = resources.files("clusckpt").joinpath("data", "incidents", "rc11-login-mode-flips.jsonl")


def _slice(whole: Trace) -> Slice:
    wanted = violation(whole, MSCS_PAGE_RULES)
    assert wanted is not None
    return minimize_trace(whole.header, whole.lines, MSCS_PAGE_RULES, wanted)


def test_oracle_accepts_allowed_results_but_not_the_near_miss() -> None:
    file = regression_vector(_slice(load_trace(str(FLIPS))), MSCS_PAGE_RULES, "flips")
    (case,) = file.cases
    last = case.steps[-1]
    verdicts = {
        name: {
            replay(header_of(file, case), lines(file, case.steps, one), MSCS_PAGE_RULES).kind
            for one in results
        }
        for name, results in (("allowed", last.allowed), ("forbidden", last.forbidden))
    }

    assert verdicts == {
        "allowed": {VerdictKind.CONFORMS},
        "forbidden": {VerdictKind.VIOLATES},
    }
    assert case.readings == ("mscs-page",)
    assert last.forbidden[0].rule == "CKPT-RESTORE-BEFORE-ONLINE"


def test_vector_file_round_trips_and_is_deterministic() -> None:
    found = _slice(load_trace(str(FLIPS)))
    file = regression_vector(found, MSCS_PAGE_RULES, "flips")

    assert msgspec.json.decode(msgspec.json.encode(file), type=VectorFile) == file
    assert regression_vector(found, MSCS_PAGE_RULES, "flips") == file


def test_impossible_event_produces_no_vector() -> None:
    """An event that cannot happen at all has no allowed results, and so no case."""
    found = _slice(trace(header(), (DllOnline("R0"), None)))

    with pytest.raises(NoVector, match="a test vector needs possible events"):
        regression_vector(found, MSCS_PAGE_RULES, "none")
