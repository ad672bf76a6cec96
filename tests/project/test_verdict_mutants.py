"""The logic of `python -m tests.support.verdict_mutants`."""

import signal

import pytest

from tests.support.samples import matching
from tests.support.verdict_mutants.__main__ import COMPARISONS, SOURCES, TESTS, files
from tests.support.verdict_mutants.probes import probes_of, with_probes
from tests.support.verdict_mutants.runs import ROOT, Outcome, choose_tests, interpret

SOURCE = """\
LIMIT = 0
def sign(number):
    if number < LIMIT:
        return (
            -1
        )
    return 1
"""


@pytest.mark.parametrize("pattern", [*SOURCES, *TESTS])
def test_every_pattern_matches_a_file(pattern):
    assert any(matching(ROOT, pattern))


def test_every_source_has_comparisons_that_exist():
    assert all(any(part in file for part in COMPARISONS) for file in files(SOURCES))
    assert all((ROOT / t.partition("::")[0]).exists() for ts in COMPARISONS.values() for t in ts)


def test_a_call_reaches_only_the_probes_of_the_lines_that_it_needs():
    module, reached = {}, set()
    exec(with_probes("file", SOURCE), module)  # noqa: S102 - the text is above
    module["_reached"] = reached

    assert module["sign"](-5) == -1
    assert [line for line in (1, 3, 5, 7) if probes_of("file", SOURCE, line) & reached] == [1, 3, 5]


def test_each_function_gets_a_turn_within_the_time():
    times = {"a[2]": 2, "a[1]": 1, "b": 3, "slow": 9}

    assert choose_tests(times, 6) == ["a[1]", "b", "a[2]"]


@pytest.mark.parametrize(
    ("status", "output", "outcome"),
    [
        (0, "3 passed", Outcome.SURVIVED),
        (1, "FAILED test_a.py::test_b - assert 1 == 2", Outcome.KILLED),
        (1, "ERROR test_a.py - KeyError: 'a::b'", Outcome.IMPORT_ERROR),
        (4, "ImportError while loading conftest 'conftest.py'.", Outcome.IMPORT_ERROR),
        (-signal.SIGXCPU, "..", Outcome.TIMEOUT),
        (5, "no tests ran", Outcome.ERROR),
    ],
)
def test_only_a_failed_test_kills_a_mutant(status, output, outcome):
    assert interpret(status, output)[0] is outcome
