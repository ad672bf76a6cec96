"""What a test configures is what `watch` and `saw` check, or else the summary says so."""
# ruff: noqa: D101, D102

from contextlib import closing, suppress

import pytest
from msgspec.structs import replace

from clusckpt.files.errors import UnusableInput
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken, SmallCluster
from clusckpt.pytest_plugin.recorder import FULLY_READ_WRITES
from clusckpt_spec.formats.trace import ConformSettings
from tests.support.classes.plain_cluster import PlainCluster
from tests.support.messages import assert_facts
from tests.support.stateful.faulty_copiers import Correct

pytest_plugins = ["pytester"]

KEY = "Software\\Acme"
OUTSIDE = "every write is outside the checkpoints"
PRELUDE = r"""
import pytest
from clusckpt import MemoryCopier
from clusckpt.pytest_plugin import SmallCluster

KEY = "Software\\Web"
MINE = {"SQL": [KEY]}
OTHER = {"SQL": ["Software\\Other"]}
mine = pytest.mark.checkpoint_cluster(resources=MINE)
other = pytest.mark.checkpoint_cluster(resources=OTHER)

class LosesSubkeys(MemoryCopier):
    def capture(self, node, root):
        return {root: self.read_key(node, root)}

    def restore(self, node, root, copy):
        self.delete_key(node, root)
        self.write_tree(node, copy)

def exercise(oracle, *cluster):
    system = oracle.watch(LosesSubkeys, *cluster)
    system.online("SQL")
    system.set_value("N1", KEY + "\\Db", "Dsn", "x")
    system.move("G", "N2")
"""
TEST = "def test_it(checkpoint_oracle):\n    exercise(checkpoint_oracle)\n"
METHOD = "    def test_it(self, checkpoint_oracle):\n        exercise(checkpoint_oracle)\n"


def fixture(value, arguments="", scope="function"):
    return (
        f"@pytest.fixture(scope={scope!r})\n"
        f"def checkpoint_cluster({arguments}):\n    return {value}\n"
    )


def with_argument(cluster):
    return TEST.replace("exercise(checkpoint_oracle", f"exercise(checkpoint_oracle, {cluster}")


def run(pytester, source, *options):
    pytester.makepyfile(PRELUDE + source)
    strict = "-W", "error", "--clusckpt-strict", "--clusckpt-fail-undecided"
    return pytester.runpytest_inprocess(*strict, *options)


def summary(result):
    return result.stdout.str().partition("= clusckpt =")[2]


SECOND_WATCH = TEST.replace(
    "    exercise", "    checkpoint_oracle.watch(LosesSubkeys)\n    exercise"
)
WITH_PARAMS = "@pytest.fixture(params=[1, 2])\ndef checkpoint_cluster():\n    return 1 / 0\n"
NEEDS_PARAMS = WITH_PARAMS.replace("checkpoint_cluster", "size") + fixture("1 / 0", "size")
GIVEN = """
from hypothesis import HealthCheck, Phase, example, given, settings, strategies

@mine
@settings(phases=[Phase.explicit], suppress_health_check=list(HealthCheck), deadline=None)
@given(is_last=strategies.booleans())
@example(is_last=False)
@example(is_last=True)
def test_it(checkpoint_oracle, is_last):
    exercise(checkpoint_oracle) if is_last else checkpoint_oracle.watch(LosesSubkeys)
"""
OWN_KEY = {
    "second watch": fixture("SmallCluster()") + f"@mine\n{SECOND_WATCH}",
    "second example": fixture("SmallCluster()") + GIVEN,
    "fixture with params": f"{WITH_PARAMS}@mine\n{SECOND_WATCH}",
    "fixture that needs params": f"{NEEDS_PARAMS}@mine\n{SECOND_WATCH}",
    "test": f"@mine\n{TEST}",
    "class": f"@mine\nclass TestIt:\n{METHOD}",
    "module": f"pytestmark = mine\n{TEST}",
    "test before module": f"pytestmark = other\n@mine\n{TEST}",
    "fixture": fixture("SmallCluster(resources=MINE)") + TEST,
    "session fixture": fixture("SmallCluster(resources=MINE)", scope="session") + TEST,
    "fixture with a header": fixture("SmallCluster(resources=MINE).header") + TEST,
    "fixture that builds on ours": fixture(
        "checkpoint_cluster(resources=MINE)", "checkpoint_cluster"
    )
    + f"@other\n{TEST}",
    "marker on a fixture": fixture("SmallCluster(resources=OTHER)") + f"@mine\n{TEST}",
    "argument": "@other\n" + with_argument("SmallCluster(resources=MINE)"),
    "watch in a fixture": "@pytest.fixture\ndef oracle(checkpoint_oracle):\n"
    "    return checkpoint_oracle.watch(LosesSubkeys)\n@mine\ndef test_it(oracle):\n"
    "    oracle.online('SQL')\n    oracle.set_value('N1', KEY + '\\\\Db', 'a', 1)\n"
    "    oracle.move('G', 'N2')\n",
}


@pytest.mark.parametrize("source", OWN_KEY.values(), ids=OWN_KEY)
def test_a_lost_subkey_of_the_configured_key_fails_the_test(pytester, source):
    result = run(pytester, source)

    result.assert_outcomes(failed=1)
    assert "RuleBroken" in result.stdout.str()


@pytest.mark.parametrize(
    ("source", "facts"),
    [
        (TEST, []),
        ("@mine\n" + with_argument("SmallCluster()"), []),
        (fixture("1 / 0") + with_argument("SmallCluster()"), []),
        (fixture("SmallCluster().header") + f"@mine\n{TEST}", ["marker does not apply"]),
        (f"@pytest.mark.checkpoint_cluster(MINE)\n{TEST}", ["marker ignores"]),
    ],
    ids=["default", "argument", "unused fixture", "header", "no keyword"],
)
def test_a_test_of_another_key_is_undecided(pytester, source, facts):
    result = run(pytester, source)

    result.assert_outcomes(failed=1)
    assert_facts(result.stdout.str(), "test_it", OUTSIDE, "Software\\Web\\Db", KEY, "marker")
    assert_facts(summary(result), "1 undecided", *facts)


TEST_CASE = """
import unittest

class TestIt(unittest.TestCase):
    @pytest.fixture(autouse=True)
    def prepare(self, checkpoint_oracle):
        self.oracle = checkpoint_oracle

    def test_it(self):
        exercise(self.oracle)
"""


@pytest.mark.parametrize(
    ("source", "facts"),
    [
        (fixture("['N1']") + TEST, ["list", "SmallCluster"]),
        (WITH_PARAMS + TEST, ["params", "default cluster", "arguments"]),
        (WITH_PARAMS + TEST_CASE, ["params", "test function"]),
    ],
    ids=["no cluster", "params", "unittest"],
)
def test_a_test_of_the_key_of_an_ignored_fixture_is_undecided(pytester, source, facts):
    result = run(pytester, source)
    lenient = pytester.runpytest_inprocess("-W", "default", "-o", "clusckpt_fail_undecided=false")

    result.assert_outcomes(failed=1)
    lenient.assert_outcomes(passed=1, warnings=1)
    assert_facts(lenient.stdout.str(), "UndecidedWarning", OUTSIDE, "fixture does not apply")
    assert_facts(summary(lenient), "1 undecided", "fixture does not apply", *facts)


def test_one_write_under_a_checkpoint_decides_despite_an_ignored_fixture(pytester):
    second = f"    checkpoint_oracle.watch(LosesSubkeys).set_value('N1', {KEY!r}, 'Port', 2)\n"
    result = run(pytester, WITH_PARAMS + TEST + second)

    result.assert_outcomes(passed=1)
    assert_facts(summary(result), "2 conforms", "fixture does not apply")


@pytest.mark.checkpoint_cluster(
    nodes=["A", "B"],
    resources={"Web": [KEY]},
    groups={"Web": "Front"},
    owners={"Front": "B"},
    registry={"B": {KEY: {"Port": 7}}},
)
def test_every_field_of_the_marker_reaches_the_class(checkpoint_oracle):
    system = checkpoint_oracle.watch(PlainCluster)
    assert system.owner("Front") == "B"
    system.online("Web")
    system.move("Front", "A")

    assert system.read_key("A", KEY) == {"port": 7}


def test_the_marker_reaches_saw_through_the_fixture(pytester):
    source = (
        "@pytest.mark.checkpoint_cluster(containers={'N1': {'1\\\\\\\\Box': 'old'}})\n"
        "def test_it(checkpoint_oracle, checkpoint_cluster):\n"
        "    checkpoint_oracle.begin(checkpoint_cluster)\n"
        "    with checkpoint_oracle.breaks('CKPT-CRYPTO-CONTAINERS'):\n"
        "        checkpoint_oracle.saw('Observe', containers={'N1': {'1\\\\\\\\Box': None}})\n"
    )

    run(pytester, source).assert_outcomes(passed=1)


class Lenient(PlainCluster):
    def add_checkpoint(self, resource, key):
        pass


@pytest.fixture
def oracle():
    with closing(CheckpointOracle(strict=True)) as created:
        yield created


@pytest.mark.parametrize("writes", [0, FULLY_READ_WRITES + 2])
@pytest.mark.parametrize("system", [Correct, Lenient])
@pytest.mark.parametrize(
    ("method", "arguments", "facts"),
    [
        ("online", ["Web"], ['resource "Web"', '"SQL"']),
        ("offline", ["Web"], ['resource "Web"', '"SQL"']),
        ("move", ["H", "N2"], ['group "H"', '"G"']),
        ("move", ["G", "N3"], ['node "N3"', '"N1", "N2"']),
        ("set_value", ["N3", KEY, "Port", 1], ['node "N3"', '"N1", "N2"']),
        ("crash", ["N3"], ['node "N3"', '"N1", "N2"']),
        ("join", ["N3"], ['node "N3"', '"N1", "N2"']),
        ("add_checkpoint", ["Web", KEY], ['resource "Web"', '"SQL"']),
        ("read_key", ["N3", KEY], ['node "N3"', '"N1", "N2"']),
        ("owner", ["H"], ['group "H"', '"G"']),
    ],
)
def test_an_unknown_name_is_a_key_error_that_lists_the_known_ones(
    oracle, system, writes, method, arguments, facts
):
    watched = oracle.watch(system)
    for number in range(writes):
        watched.set_value("N1", KEY, "Port", number)
    with pytest.raises(KeyError) as caught:
        getattr(watched, method)(*arguments)

    assert isinstance(caught.value, UnusableInput)
    # If the class raised an exception itself, that keeps its message and our text is a note.
    (text,) = getattr(caught.value, "__notes__", [str(caught.value)])
    assert_facts(text, method, *facts, "marker")


def test_the_own_exception_of_a_class_keeps_its_type_and_gets_the_names(oracle):
    class Checks(Correct):
        def online(self, resource):
            raise FileNotFoundError(resource)

    with pytest.raises(FileNotFoundError) as caught:
        oracle.watch(Checks).online("Web")

    assert_facts(*caught.value.__notes__, '"Web"', '"SQL"')


def test_a_key_error_with_known_names_is_left_alone(oracle):
    class Buggy(Correct):
        def online(self, resource):
            raise KeyError(resource)

    with pytest.raises(KeyError) as caught:
        oracle.watch(Buggy).online("SQL")

    assert caught.type is KeyError


def write(key, call="RegCreateKeyEx", **fields):
    return {"call": call, "node": "N1", "key": key, **fields}


ADD = {
    "call": "ClusterResourceControl",
    "resource": "SQL",
    "code": "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT",
    "input": "Software\\Web",
}


@pytest.mark.parametrize(
    ("calls", "is_outside"),
    [
        ([], False),
        ([write(KEY.upper() + "\\Sub")], False),
        ([write("Software\\Web"), write(KEY)], False),
        ([write("Software", "RegDeleteTree")], False),
        ([write("Software\\Web"), ADD, write("Software\\Web\\Sub")], False),
        ([write("Software")], True),
        ([write(KEY + "2")], True),
        ([write(KEY, view="32")], True),
    ],
)
def test_writes_outside_every_checkpoint_are_undecided(oracle, calls, is_outside):
    """A second trace of the same test changes nothing."""
    oracle.begin(SmallCluster())
    for call in calls:
        oracle.saw(call, returned=0)
    oracle.begin(SmallCluster())

    assert (OUTSIDE in oracle.undecided_reason) == is_outside


@pytest.mark.parametrize(
    "fields",
    [
        {"skew": 1},
        {"capture_delay": 1},
        {"pending_timeout": 1},
        {"conform": ConformSettings()},
        {"containers": {"N1": {"1\\\\Box": "old"}}},
    ],
    ids=lambda fields: next(iter(fields)),
)
def test_a_header_field_that_watch_cannot_use_gets_a_note(oracle, fields):
    oracle.watch(Correct, replace(SmallCluster().header, **fields)).online("SQL")
    (note,) = oracle.configuration_notes

    assert_facts(note, *fields, "not apply")


def test_excluded_inputs_get_a_note(oracle):
    oracle.watch(type("Limited", (Correct,), {"excluded_inputs": ["nuls"]}))
    (note,) = oracle.configuration_notes

    assert_facts(note, "excluded_inputs", "not apply")


@pytest.mark.parametrize(("missing", "verdict"), [((), "violates"), (("registry",), "undecided")])
def test_missing_events_of_the_header_apply_to_watch(missing, verdict):
    with closing(CheckpointOracle()) as oracle:
        system = oracle.watch(PlainCluster, replace(SmallCluster().header, missing=missing))
        system.online("SQL")
        system.keys["N1"]["software", "acme"]["port"] = 9
        with suppress(RuleBroken):
            oracle.check()

        assert oracle.judgement.kind == verdict


def started(at, node, port):
    seen = {node: {KEY: {"Port": port}}}
    return "Started", {"resource": "SQL", "node": node, "at": at, "registry": seen}


def stopped(at):
    return "Stopped", {"resource": "SQL", "node": "N1", "at": at}


CRASH = "NodeCrash", {"node": "N1", "at": 9}


def written(at):
    return "RegSetValueEx", {"node": "N1", "key": KEY, "name": "Port", "value": 2, "at": at}


@pytest.mark.parametrize(
    ("fields", "events", "verdicts"),
    [
        ({"skew": 5}, [started(1, "N1", 1), started(9, "N2", 1), stopped(10)], "violates conforms"),
        (
            {"capture_delay": 1},
            [started(1, "N1", 1), written(2), CRASH, started(20, "N2", 1)],
            "undecided violates",
        ),
        (
            {"pending_timeout": 600},
            [started(1, "N1", 1), stopped(10), written(300), started(420, "N2", 2)],
            "violates undecided",
        ),
    ],
    ids=["skew", "capture_delay", "pending_timeout"],
)
def test_the_times_of_the_header_apply_to_saw(fields, events, verdicts):
    """The verdicts are those without the field and with it. An allowed loss alone shows nothing."""
    found = []
    for header in SmallCluster().header, replace(SmallCluster().header, **fields):
        oracle = CheckpointOracle(strict=True)
        oracle.begin(header)
        for call, keywords in events:
            oracle.saw(call, **keywords)
        found.append(oracle.judgement.kind.value)

        assert oracle.configuration_notes == []
    assert found == verdicts.split()
