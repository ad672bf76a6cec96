"""Select a few short programs for a person to run by hand (`clusckpt conform --console`)."""

from collections.abc import Iterator

from clusckpt.oracle.blame import blame_substitutes, reportable_rules
from clusckpt.testkit.conformance.execution.calls import execute
from clusckpt.testkit.conformance.generators.search import Batch, simplest_program
from clusckpt.testkit.conformance.generators.strategies import callable_events, scenarios_for
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_model.rules import rulebook
from clusckpt_spec.formats.adapter import Capabilities
from clusckpt_spec.readings import Reading
from clusckpt_spec.register import RuleID


def select_manual_programs(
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
    batches = [
        Batch(capabilities.calls, scenario, seed=0)
        for scenario in scenarios
        if scenario.platform == "x64"
    ]
    programs = [*map(simplest_program, batches)]
    tested = [
        execute(
            ModelSystem(reading), capabilities, program, [rulebook(reading)], sparing=True
        ).exercised
        for program in programs
    ]
    known: frozenset[RuleID] = frozenset()
    wanted = reportable_rules(rules, capabilities.observes) or frozenset(RuleID)
    # A person's time is short, so a rule that only refines another gets a program only on request.
    wanted = rules | (wanted - {*blame_substitutes(["stored"])})
    for rule in (rule for rule in RuleID if rule in wanted):
        candidates = [
            index for index, rules_tested in enumerate(tested) if rule in rules_tested - known
        ]
        if candidates:
            shortest = min(candidates, key=lambda index: len(programs[index].events))
            known |= tested[shortest]
            yield programs[shortest]
