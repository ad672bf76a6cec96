"""Select a few short programs for a person to run by hand (`clusckpt conform --console`)."""

from collections.abc import Iterator

from clusckpt.core.rules import rulebook
from clusckpt.oracle.blame import may_be_blamed
from clusckpt.testkit.conformance.execution import execute
from clusckpt.testkit.conformance.program import Program
from clusckpt.testkit.conformance.programs import callable_events, scenarios_for
from clusckpt.testkit.conformance.search import Aim, simplest
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_spec.formats.adapter import Capabilities
from clusckpt_spec.readings import Reading
from clusckpt_spec.register import RuleID


def programs_by_hand(
    capabilities: Capabilities, reading: Reading, rules: frozenset[RuleID] = frozenset()
) -> Iterator[Program]:
    """Yield the shortest program for each rule that no earlier program tests.

    The candidates are the simplest programs of the scenarios for 64-bit Windows. The rules that
    each one tests are found by running it on the reference model, with the observations that the
    person will make.

    Args:
        capabilities: the calls that the person can make, and what the person can see.
        reading: the reading that the model follows.
        rules: the rules to test; empty means all.
    """
    scenarios = scenarios_for(callable_events(capabilities.calls), rules)
    aims = [Aim(capabilities.calls, one, seed=0) for one in scenarios if one.platform == "x64"]
    programs = [*map(simplest, aims)]
    tested = [_tested(program, capabilities, reading) for program in programs]
    known: frozenset[RuleID] = frozenset()
    wanted = may_be_blamed(rules, capabilities.observes) or frozenset(RuleID)
    for rule in (one for one in RuleID if one in wanted):
        able = [at for at, one in enumerate(tested) if rule in one - known]
        if able:
            shortest = min(able, key=lambda at: len(programs[at].events))
            known |= tested[shortest]
            yield programs[shortest]


def _tested(program: Program, capabilities: Capabilities, reading: Reading) -> frozenset[RuleID]:
    system = ModelSystem(reading)
    return execute(system, capabilities, program, [rulebook(reading)], sparing=True).tested
