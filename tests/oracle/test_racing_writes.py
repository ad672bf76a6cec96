"""The index of overlapping writes agrees with a comparison of all pairs."""

from random import Random

from clusckpt.oracle.conclusion.racing_writes import RacingWrites
from clusckpt_model.logs.moments import Moment
from clusckpt_spec.formats.events import RegDeleteTree, RegSetValueEx
from clusckpt_spec.formats.trace import TraceLine


def drawn_writes(rng):
    for place, begin in enumerate(sorted(rng.choices(range(30), k=12))):
        node = rng.choice(["N1", "N1", "N2"])
        key = rng.choice(["A", "A\\B", "C"])
        values = [RegSetValueEx(node, key, name, 1) for name in "XY"]
        line = TraceLine(place, rng.choice([RegDeleteTree(node, key), *values]))
        order = place, 0, 0
        yield Moment(line, node, "", begin, begin + rng.choice([0, 1, 9]), *[order] * 4)


def race(one, other):
    first, second = sorted((one, other), key=lambda write: write.line.number)
    ours, theirs = first.line.event, second.line.event
    if first.node != second.node or first.begin == first.end or first.end < second.begin:
        return False
    if RegDeleteTree in {type(ours), type(theirs)}:
        return ours.key[0] == theirs.key[0]
    return (ours.key, ours.name) == (theirs.key, theirs.name)


def test_a_write_has_a_rival_exactly_if_some_pair_races():
    answers = []
    for seed in range(100):
        rng = Random(seed)  # noqa: S311 - repeatable
        writes = [*drawn_writes(rng)]
        rivals = [write for write in writes if rng.random() < 0.8]
        index = RacingWrites((write.line.number, write) for write in rivals)
        for write in writes:
            answers.append(any(race(write, other) for other in rivals if other is not write))

            assert index.has_rival(write.line.number, write) == answers[-1], seed
    assert min(answers.count(True), answers.count(False)) > 200
