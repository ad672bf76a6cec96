"""The ordinary run is one of the runs that the rules allow, under every reading."""

from random import Random

import pytest

from clusckpt import check, rulebook
from clusckpt.oracle.following.follower import Follower
from clusckpt_spec.formats.trace import Trace
from clusckpt_spec.readings import READINGS
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.oracle.factored.traces import random_trace

pytestmark = pytest.mark.usefixtures("no_slices")


def compare(name, seed, check=check):
    """Check one random trace in both modes and with the reference follower."""
    rules = rulebook(READINGS[name])
    header, lines = random_trace(Random(seed), rules, length=8)  # noqa: S311 - seeded
    reference = Follower(header, rules).follow_all(lines).kind
    default, strict = (
        check(
            Trace(header, tuple(lines)), reading=name, assume_failures=False, strict=is_strict
        ).traces[0]
        for is_strict in (False, True)
    )

    assert reference in {default.verdict, "undecided"}
    is_unconditional = default.verdict == "conforms" and not default.assumptions
    assert strict.verdict == ("conforms" if is_unconditional else "violates")


@pytest.mark.long(keep=["live-pair-2", "mscs-page-2", "kb174070-2", "ms-cmrp-2"])
@pytest.mark.parametrize("seed", range(4))
@pytest.mark.parametrize("name", READINGS)
def test_strict_mode_passes_exactly_the_unconditional_passes(name, seed):
    """The verdict of the rules stays that of the reference follower."""
    compare(name, seed, check=check_by_the_rules)


@pytest.mark.long(keep=["5", "9", "0", "2"])
@pytest.mark.parametrize("seed", range(10))
def test_by_default_only_an_unconditional_pass_conforms(seed):
    header, lines = random_trace(Random(seed), rulebook(READINGS["mscs-page"]), length=8)  # noqa: S311
    trace = Trace(header, tuple(lines))

    default = check(trace, reading="mscs-page").traces[0]
    allowed = check_by_the_rules(trace, reading="mscs-page").traces[0]

    assert default.verdict in {allowed.verdict, "undecided"}
    assert not (default.verdict == "conforms" and allowed.assumptions)
