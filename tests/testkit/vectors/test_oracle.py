"""The oracle, which checks traces independently, agrees with the test vectors."""

from dataclasses import replace

import pytest

from clusckpt.oracle import VerdictKind, replay
from clusckpt_model.rules import rulebook
from clusckpt_spec.formats.vectors import Case, VectorFile
from clusckpt_spec.readings import READINGS
from tests.support.testkit.vectors.samples import header, lines, sample

CASES = sample(24)


@pytest.mark.long(keep=["e46447066ef0", "cce02d31a2c5", "b0c2fb706cec", "a38d525b7ce8"])
@pytest.mark.parametrize(("file", "case"), CASES, ids=[case.id for _, case in CASES])
def test_the_path_of_a_case_conforms(file: VectorFile, case: Case) -> None:
    """The sequence of chosen results is allowed under every reading of the case."""
    verdicts = {
        name: replay(header(file, case), lines(file, case.steps), rulebook(READINGS[name])).kind
        for name in case.readings
    }

    assert set(verdicts.values()) == {VerdictKind.CONFORMS}


@pytest.mark.parametrize(("file", "case"), CASES, ids=[case.id for _, case in CASES])
def test_every_allowed_result_conforms(file: VectorFile, case: Case) -> None:
    """Like `conform`, the vectors allow a capture that loses nothing."""
    rules = replace(rulebook(READINGS[case.readings[0]]), harmless_captures=True)
    verdicts = {
        replay(header(file, case), lines(file, case.steps, result), rules).kind
        for result in case.steps[-1].allowed
    }

    assert verdicts == {VerdictKind.CONFORMS}


def test_near_misses_do_not_conform() -> None:
    """This covers the near misses that an incomplete log would also show."""
    found = [
        replay(
            header(file, case), lines(file, case.steps[:at], miss), rulebook(READINGS[reading])
        ).kind
        for file, case in CASES
        if file.file != "failures"  # where an entry is missing from a log, which may be filtered
        for reading in case.readings[:1]
        for at, step in enumerate(case.steps, start=1)
        for miss in step.forbidden
    ]

    assert len(found) > 50
    assert set(found) == {VerdictKind.VIOLATES}
