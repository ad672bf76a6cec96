"""Each example in the descriptions of the guards is rejected by its guard, and by no other."""

import re
from pathlib import Path

import pytest

from clusckpt_model import logs
from clusckpt_model.logs import definition, gaps
from clusckpt_model.logs.definition import Definition, find_run
from tests.support.oracle.histories.tiny_logs import (
    claimed_verdicts,
    guard_examples,
    guard_tables,
    tiny_log,
)

EXAMPLES = guard_examples()
CLAIMS = claimed_verdicts(*sorted(Path(logs.__file__).parent.glob("*.py")))


def test_the_docstrings_and_the_code_keep_rules_apart_from_conventions():
    names = {
        path.stem: {*re.findall(r'(?:needs|InTime|NoneOf)\(\s*"(.*?)"', path.read_text("utf-8"))}
        for path in Path(logs.__file__).parent.glob("*.py")
    }
    rules, conventions = guard_tables()

    assert names.pop("gaps") == {*gaps.GUARDS.values()}
    assert names.pop("checkpoint_rules") == {*rules}
    assert set().union(*names.values()) == {*conventions}


@pytest.mark.parametrize("guard", EXAMPLES)
def test_example_conforms_only_without_its_guard(guard, monkeypatch):
    log = Definition.of(tiny_log(*EXAMPLES[guard]))
    assert find_run(log) is None

    log.hidden, log.final = [step.without(guard) for step in log.hidden], log.final.without(guard)
    log.moments = [(moment, [way.without(guard) for way in ways]) for moment, ways in log.moments]
    if guard == "order":
        monkeypatch.setattr(definition, "precedes", lambda *_: False)

    assert find_run(log) is not None


@pytest.mark.parametrize(("lines", "verdict"), CLAIMS)
def test_a_log_in_a_docstring_has_the_verdict_that_it_claims(lines, verdict):
    run = find_run(Definition.of(tiny_log(*lines.split(", "))))

    assert ("violates" if run is None else "conforms") == verdict


def test_the_claims_are_found():
    assert len(CLAIMS) >= 20
