"""The re-check executes runs, and rejects those that do not demonstrate their claim."""

from collections.abc import Callable

import msgspec
import pytest
from msgspec.structs import replace

from clusckpt_proofs.examples.premises import needed_obligations
from clusckpt_proofs.examples.witnesses import witness_obligations
from clusckpt_proofs.recheck.execution import execution_fault
from clusckpt_proofs.recheck.records import Applies, Breaks, Happens, Met, Run, RunStep, Stuck
from clusckpt_spec.readings import MSCS_PAGE
from clusckpt_spec.system.calls import CALLS
from clusckpt_spec.system.lists import LISTS

NOT_SHOWN = "the run does not demonstrate its claim"
THEOREM = "/answer_has_the_containers"


def _as_read(run: Run | None) -> Run:
    """A run as it is read from a file."""
    return msgspec.json.decode(msgspec.json.encode(run), type=Run)


@pytest.fixture(scope="module")
def runs() -> dict[str, Run]:
    """The runs of all obligations about the calls and of one theorem, by subject."""
    applied = (one for one in witness_obligations(LISTS, MSCS_PAGE) if one.name.endswith(THEOREM))
    calls = (*witness_obligations(CALLS, MSCS_PAGE), *needed_obligations(CALLS, MSCS_PAGE))
    every = (*calls, *applied)
    return {one.name.split("/", 2)[2]: _as_read(one.discharge().run) for one in every}


def test_every_recorded_run_demonstrates_its_claim(runs: dict[str, Run]) -> None:
    assert {type(run.shows) for run in runs.values()} == {Happens, Met, Applies, Breaks, Stuck}
    assert {name: execution_fault(run) for name, run in runs.items()} == dict.fromkeys(runs)


def _first_state(run: Run) -> Run:
    return replace(run, state=run.state | {"runs": [True, False]})


def _reading(run: Run) -> Run:
    return replace(run, reading="nonsense")


def _step(run: Run) -> Run:
    return replace(run, steps=(RunStep(action="answer", elements=(0, 0)), *run.steps))


def _action(run: Run) -> Run:
    return replace(run, steps=(RunStep(action="write", elements=(0,)),))


def _elements(run: Run) -> Run:
    return replace(run, steps=(RunStep(action="answer", elements=(0, 2)),))


def _missing_table(run: Run) -> Run:
    return replace(run, state={})


def _further_table(run: Run) -> Run:
    return replace(run, rigid={"under": True})


def _short_table(run: Run) -> Run:
    return replace(run, state=run.state | {"runs": [True]})


def _number_for_truth(run: Run) -> Run:
    return replace(run, state=run.state | {"runs": [0, 1]})


@pytest.mark.parametrize(
    ("change", "message"),
    [
        (_first_state, "invalid first state: 'silent' does not hold"),
        (_reading, "unknown specification or reading"),
        (_step, "step 1, answer(0, 0), is not enabled"),
        (_action, "the specification has no 'write' under this reading"),
        (_elements, "[0, 2] are not elements of ['resource', 'resource']"),
        (_missing_table, "the table of 'checkpoint_code' is missing"),
        (_further_table, "the table of 'under' is unexpected"),
        (_short_table, "the table of 'runs' has the wrong shape"),
        (_number_for_truth, "the table of 'runs' has the wrong shape"),
    ],
)
def test_invalid_run_is_rejected_with_the_cause(
    runs: dict[str, Run], change: Callable[[Run], Run], message: str
) -> None:
    """The run has a wrong state, step, element or table."""
    assert execution_fault(change(runs["witness/pass_on"])) == message


@pytest.mark.parametrize(
    ("name", "shows"),
    [
        ("witness/pass_on", Happens(action="pass_on", step=1)),
        ("witness/pass_on", Happens(action="pass_on", step=99)),
        ("witness/pass_on", Met(invariant="passed_means_issued", elements=(0, 0), step=0)),
        ("witness/pass_on", Met(invariant="passed_means_issued", elements=(0, 0), step=99)),
        ("witness/pass_on", Stuck(action="call_entry_point", elements=(1,))),
        (
            "needed/passed_means_issued/passed",
            Breaks(invariant="one_code_at_a_time", without="issued"),
        ),
        ("needed/passed_means_issued/passed", Breaks(invariant="passed_means_issued")),
        (
            "needed/passed_means_issued/passed",
            Breaks(invariant="passed_means_issued", without="no such premise"),
        ),
    ],
)
def test_run_that_misses_its_claim_is_rejected(
    runs: dict[str, Run], name: str, shows: Happens
) -> None:
    """The run can be executed, but it demonstrates something else."""
    assert execution_fault(replace(runs[name], shows=shows)) == NOT_SHOWN


def test_run_cannot_witness_an_unknown_theorem(runs: dict[str, Run]) -> None:
    """The theorem is not in the specification of the run."""
    shows = Applies(theorem="restore_brings_the_copy", step=1)

    assert execution_fault(replace(runs["witness/pass_on"], shows=shows)) == (
        "the specification has no 'restore_brings_the_copy' under this reading"
    )


def test_counterexample_must_start_in_a_valid_state(runs: dict[str, Run]) -> None:
    """The first state must satisfy every guaranteed invariant."""
    run = runs["needed/checkpoint_code_is_answerable/checkpoint code"]
    passed = [[True, True], [True, True]]

    assert run.start == "promised"
    assert execution_fault(replace(run, state=run.state | {"passed": passed})) == (
        "invalid first state: 'passed_means_issued' does not hold"
    )
