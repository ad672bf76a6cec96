"""`watch` and `saw` decide a test with many writes, as `check` does."""

from contextlib import closing, suppress
from random import Random

import pytest

import clusckpt
from clusckpt.files.errors import UnusableInput
from clusckpt.oracle.common import budget
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken, SmallCluster, UndecidedWarning
from clusckpt.pytest_plugin.read_back import ExpectedTrees
from clusckpt.testkit.next_steps import ClassUnderTest, regression_test
from clusckpt.testkit.systems.methods import event_of
from clusckpt.testkit.systems.system import SystemFault
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Observation
from tests.support.stateful.many_writes import (
    MOVE,
    ONLINE,
    ROOT,
    SHAPES,
    Correct,
    KeepsFirstCopy,
    run_calls,
)

OTHER = f"{ROOT}\\Other"
MANY = [("set_value", "N1", ROOT, "Port", number) for number in range(20)]


class LosesSubkeys(Correct):
    """Captures only the root."""

    def capture(self, node, root):
        """Read one key."""
        return {root: self.read_key(node, root)}


class Merges(Correct):
    """Keeps what was deleted."""

    def restore(self, node, _, copy):
        """Write over the old tree."""
        self.write_tree(node, copy)


def on_value_7(damage):
    """Return a class that does some damage after it has written the value "7"."""

    class Faulty(Correct):
        def set_value(self, node, key, name, value):
            super().set_value(node, key, name, value)
            if value == "7":
                damage(super(), node, key, name)

        def helper(self):
            """Change nothing."""

    return Faulty


DAMAGES = {
    "own value": lambda base, node, key, name: base.set_value(node, key, name, "8"),
    "extra value": lambda base, node, key, _: base.set_value(node, key, "Stray", 1),
    "other key": lambda base, node, *_: base.set_value(node, OTHER, "v", 9),
    "other node": lambda base, _, key, name: base.set_value("N2", key, name, "7"),
}
SEVEN, SET_OTHER = ("set_value", "N1", ROOT, "Port", "7"), ("set_value", "N1", OTHER, "v", 1)


def failing_call(system, calls):
    """Return the index of the call that raises, their number for the end of the test, or None."""
    with closing(CheckpointOracle()) as oracle:
        watched, done = oracle.watch(system), 0
        try:
            for call in calls:
                run_calls(watched, [call])
                done += 1
            oracle.check()
        except RuleBroken, SystemFault:
            return done
        oracle.warn(fail=True)
    return None


@pytest.mark.long(keep=["200-*"])
@pytest.mark.parametrize("shape", SHAPES)
@pytest.mark.parametrize("writes", [200, 1000])
def test_many_writes_are_decided(shape, writes):
    calls = SHAPES[shape](writes)

    assert failing_call(Correct, calls) is None
    assert failing_call(KeepsFirstCopy, calls) == len(calls) - 1


def test_a_class_that_loses_a_hundred_subkeys_fails():
    assert failing_call(LosesSubkeys, SHAPES["subkeys"](100)) == 101


@pytest.mark.parametrize("shape", SHAPES)
def test_work_grows_in_proportion(shape):
    def work(writes):
        with budget.work_budget(10**9) as units:
            failing_call(Correct, SHAPES[shape](writes))
        return units.spent

    assert work(400) < 12 * work(40)


@pytest.mark.parametrize(
    ("damage", "later", "index"),
    [
        ("own value", [MANY[0], MOVE], 0),
        ("extra value", [("delete_value", "N1", ROOT, "Stray"), MOVE], 0),
        ("other key", [MANY[0], MOVE], 2),
        ("other key", [MANY[0]], 2),
        ("other key", [SET_OTHER, MOVE], 1),
        ("other key", [("delete_key", "N1", OTHER), MOVE], 1),
        ("other key", [("delete_key", "N1", ROOT), MOVE], 1),
        ("other node", [MANY[0], MOVE], 2),
    ],
)
def test_damage_by_a_late_write_is_found_before_another_call_can_hide_it(damage, later, index):
    first = [ONLINE, SET_OTHER, *MANY]
    calls = [*first, SEVEN, *later]

    assert failing_call(on_value_7(DAMAGES[damage]), calls) == len(first) + index
    assert failing_call(Correct, calls) is None


@pytest.mark.parametrize("damage", DAMAGES)
@pytest.mark.parametrize("later", [[], [SET_OTHER, MOVE], [("wait",), MOVE]])
def test_damage_by_an_early_write_is_found_by_the_next_read(damage, later):
    assert failing_call(on_value_7(DAMAGES[damage]), [ONLINE, SEVEN, *later]) == 2


@pytest.mark.parametrize("damage", DAMAGES)
def test_a_move_after_an_early_write_hides_only_the_damage_that_it_overwrites(damage):
    """A read before the move would find that too, but it could flush a buffer."""
    expected = None if damage == "other node" else 2

    assert failing_call(on_value_7(DAMAGES[damage]), [ONLINE, SEVEN, MOVE]) == expected


def test_a_helper_between_unread_writes_is_a_possible_cause():
    faulty = on_value_7(DAMAGES["other node"])

    assert failing_call(faulty, [ONLINE, *MANY, ("helper",), MOVE]) is None
    with pytest.raises(UnusableInput, match=r"helper\(\) changed the cluster, or a write damaged"):
        failing_call(faulty, [ONLINE, *MANY, SEVEN, ("helper",), MOVE])


def random_calls(seed):
    chance, calls, node = Random(seed), [ONLINE], "N1"  # noqa: S311 - seeded
    for _ in range(3):
        for _ in range(chance.choice([3, 30, 100])):
            key = chance.choice([ROOT, f"{ROOT}\\K{chance.randrange(4)}"])
            name, kind = f"v{chance.randrange(3)}", chance.random()
            if kind < 0.8:
                calls.append(("set_value", node, key, name, str(chance.randrange(40))))
            elif kind < 0.95 or key == ROOT:
                calls.append(("delete_value", node, key, name))
            else:
                calls.append(("delete_key", node, key))
        node = "N2" if node == "N1" else "N1"
        calls.append(("move", "G", node))
    return calls


def by_saw_and_check(system, calls):
    """Read every key after every call, without any code of `watch`."""
    target, oracle = system(*SmallCluster().initial), CheckpointOracle()
    oracle.begin(SmallCluster())
    keys, names = [ROOT, *(f"{ROOT}\\K{n}" for n in range(4))], ("v0", "v1", "v2", "Stray")

    def read(node, key):
        values = target.read_key(node, key)
        return None if values is None else dict.fromkeys(names) | values

    with suppress(RuleBroken):
        for call in calls:
            run_calls(target, [call])
            registry = {node: {key: read(node, key) for key in keys} for node in ("N1", "N2")}
            seen = Observation({"SQL": "Online"}, registry=registry)
            status = None if call[0].startswith("delete") else 0
            oracle.saw(event_of(*call), returned=status, observed=seen)
    (report,) = clusckpt.check(oracle.trace, other_readings=False).traces
    return oracle.judgement.kind.value, report.verdict


@pytest.mark.long(keep=["1"])
@pytest.mark.parametrize("seed", range(3))
def test_watch_saw_and_check_agree(seed):
    faulty = [on_value_7(DAMAGES[name]) for name in ("own value", "other node")]
    calls, verdicts = random_calls(seed), []
    for system in (Correct, LosesSubkeys, Merges, *faulty):
        verdicts.append("conforms" if failing_call(system, calls) is None else "violates")

        assert by_saw_and_check(system, calls) == (verdicts[-1],) * 2, system
    assert verdicts[:2] == ["conforms", "violates"]


def test_undecided_test_gets_advice_for_pytest_and_fails_a_printed_regression_test(monkeypatch):
    with closing(CheckpointOracle()) as oracle:
        run_calls(oracle.watch(Correct), SHAPES["values"](3))
        trace = oracle.trace
    names = {"Correct": Correct}
    exec("\n".join(regression_test(trace, ClassUnderTest("Correct"))), names)  # noqa: S102 - our own text
    monkeypatch.setattr(budget, "BASE_UNITS", 100)

    with closing(CheckpointOracle()) as oracle:
        with pytest.raises(AssertionError, match="undecided"):
            names["test_regression"](oracle, SmallCluster())
        with pytest.warns(UndecidedWarning, match="split the test"):
            oracle.warn()


@pytest.mark.parametrize(("found", "is_expected"), [(None, True), ({}, False)])
def test_deleting_a_missing_key_must_not_create_it(found, is_expected):
    seen = Observation(registry={"N1": {"Software": {}}})
    trees = ExpectedTrees(seen, lambda _, key: found if key.endswith("App") else {})

    assert trees.match_after(events.RegDeleteTree("N1", "Software\\App")) is is_expected
