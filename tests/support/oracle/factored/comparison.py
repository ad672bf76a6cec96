"""Compare the factored follower with the reference follower."""

from dataclasses import replace
from itertools import product
from unittest.mock import patch

from rpds import HashTrieMap

from clusckpt import VerdictKind
from clusckpt.oracle.blame import report_of
from clusckpt.oracle.common import candidates
from clusckpt.oracle.evidence import with_choice
from clusckpt.oracle.following.bounds.follower import FactoredFollower
from clusckpt.oracle.following.factored.regrouping import merged, with_data
from clusckpt.oracle.following.follower import Follower
from clusckpt.testkit.conformance.execution.tolerances import tolerant_rulebook
from clusckpt_model.rules import rulebook
from clusckpt_model.steps.elementary import enter_state
from clusckpt_spec.ambiguities import AMBIGUITIES
from clusckpt_spec.formats.events import CaptureDelayPasses
from clusckpt_spec.formats.trace import TraceLine
from clusckpt_spec.readings import READINGS


def relaxed(state):
    """Erase what the factored form may drop: whether a capture is required, flags in backups."""
    for name, resource in state.resources.items():
        changed = resource.dirty | resource.doubtful
        state = state.with_resource(name, replace(resource, dirty=frozenset(), doubtful=changed))
    for path, backup in state.backups.items():
        resources = {name: enter_state(old, old.state) for name, old in backup.resources.items()}
        state = replace(
            state,
            backups=state.backups.insert(path, replace(backup, resources=HashTrieMap(resources))),
        )
    return state


def every_state(states):
    """Multiply out the factored form."""
    return {
        relaxed(with_data(factors.control, chosen).state)
        for factors in merged([part.closed() for part in states.components.values()]).products
        for chosen in product(*(rows.states() for rows in factors.cells.values()))
    }


def random_rules(random, name):
    """Pick a built-in reading: unchanged, in its product variant, or with one other choice."""
    ambiguity = random.choice(list(AMBIGUITIES.values()))
    other = with_choice(READINGS[name], ambiguity.id, random.choice(ambiguity.choices).name)
    return random.choice(
        [rulebook(READINGS[name]), tolerant_rulebook(READINGS[name]), rulebook(other)]
    )


def compare(header, lines, rules):
    """Assert equal verdicts, and equal states after the lines that the reference accepts."""
    reference = report_of(Follower(header, rules).follow_all(lines))
    found = report_of(FactoredFollower(header, rules, keep_going=True).follow_all(lines))
    accepted = lines[: reference.explained]
    plain, factored = Follower(header, rules), FactoredFollower(header, rules, thorough=True)

    if reference.kind is VerdictKind.UNDECIDED:
        assert found.explained >= reference.explained
        return reference, found
    assert (found.kind, found.explained) == (reference.kind, reference.explained)
    # With an iterator it cannot look ahead, so it keeps every backup.
    assert report_of(factored.follow_all(iter(accepted))) == report_of(plain.follow_all(accepted))
    with patch.object(candidates, "MAX_CANDIDATES", 4096):
        expected = {relaxed(known.state) for known in candidates.closure(plain.candidates, rules)}
    assert factored.inspect(every_state, TraceLine(0, CaptureDelayPasses())) == expected
    return reference, found
