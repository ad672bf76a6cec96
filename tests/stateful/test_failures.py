"""A failing machine ends within its limit, also after Ctrl-C, with a short report."""

import re
import shlex
import subprocess
import sys
from pathlib import Path

import hypothesis.core
import pytest
from hypothesis import Phase, reproduce_failure, seed, settings
from hypothesis.database import InMemoryExampleDatabase
from hypothesis.stateful import initialize, precondition, rule, run_state_machine_as_test
from typer.testing import CliRunner

from clusckpt.cli.app import app
from clusckpt.cli.demo_replicator import ReplicatorMachine
from clusckpt.stateful import RuleBroken, clusters, machine, shrinking
from clusckpt.stateful.coverage import UNREPORTED
from clusckpt.stateful.failures import Artifacts
from clusckpt.stateful.starts import simplest
from tests.support.model.machines import bounded
from tests.support.stateful.replicators import NeverSaves, Replicator, machine_for

pytestmark = pytest.mark.filterwarnings("ignore::clusckpt.stateful.CoverageWarning")

ROOT = "Software\\App"


@pytest.fixture(autouse=True)
def own_folder(tmp_path, monkeypatch):
    """Keep the files and the coverage reports of each test to itself."""
    monkeypatch.chdir(tmp_path)
    yield
    UNREPORTED.clear()


@pytest.fixture(autouse=True)
def printed(monkeypatch):
    """Return the notices that the machine prints while it runs."""
    lines = []
    monkeypatch.setattr(shrinking, "print_uncaptured", lines.append)
    return lines


def counting(system=NeverSaves, **members):
    """Return a machine, and a list that gets an entry for each reset after its first failure."""
    resets = []

    def factory(cluster, registry):
        if UNREPORTED and UNREPORTED[-1].has_failed:
            resets.append(cluster)
        return system(cluster, registry)

    return type("Machine", (machine_for(factory),), {"large_trees": False, **members}), resets


def failure_of(tested, steps=6, error=RuleBroken, **changes):
    """Return the error of a run."""
    UNREPORTED.clear()
    with pytest.raises(error) as failure:
        run_state_machine_as_test(tested, settings=settings(bounded(100, steps), **changes))
    return failure.value


def calls_of(error):
    """Return the printed calls, without the first and the last line."""
    return [note for note in error.__notes__ if note.startswith("state.")][:-1]


def checked(lines):
    """Run the command that a report names for its trace."""
    (command,) = (line.partition(": ")[2] for line in lines if line.startswith("Full trace: "))
    return CliRunner().invoke(app, shlex.split(command)[1:])


@pytest.mark.long(keep=["5-drawn2", "1-drawn1"])
@pytest.mark.parametrize(
    ("limit", "drawn"), [(0, {}), (1, {}), (5, {}), (7, {"cluster": clusters(dependencies=False)})]
)
def test_shrinking_ends_at_its_limit(limit, drawn):
    """The failure stays a failure. Printing it takes up to two more resets."""
    tested, resets = counting(max_shrinks=limit, **drawn)
    error = failure_of(tested, report_multiple_bugs=True, phases=[*Phase])

    assert len(resets) <= limit + 2
    assert any(
        re.search(f"limit of {limit} reset.*raise `max_shrinks`", n) for n in error.__notes__
    )
    assert checked(error.__notes__).exit_code == 1


def test_an_adapter_has_a_lower_default_limit(monkeypatch, printed):
    """Its resets are usually slow."""
    monkeypatch.setattr(machine, "ProcessSystem", lambda *_, **__: machine.ObjectSystem(NeverSaves))
    tested, _ = counting(command=["adapter"])
    failure_of(tested, steps=2)

    assert "shrinking it with at most 100 resets" in printed[0]


@pytest.mark.parametrize("limit", [-1, "100", 1.5])
def test_an_invalid_limit_is_rejected(limit):
    """It would otherwise show only after a failure."""
    with pytest.raises(ValueError, match="expected a number of resets"):
        counting(max_shrinks=limit)[0]()


@pytest.mark.usefixtures("machine_steps")
def test_a_finished_shrink_does_not_mention_the_limit():
    """Hypothesis's explain phase would use up the rest, for comments that are not printed."""

    class Wipes(Replicator):
        def restore(self, _resource):
            self.keys["N1"].clear()

    tested, resets = counting(Wipes, max_shrinks=300)
    error = failure_of(tested, steps=2, phases=[*Phase])

    assert calls_of(error) == ["state.online(resource='R1')"]
    assert len(resets) < 100
    assert not any("max_shrinks" in note for note in error.__notes__)


@pytest.mark.usefixtures("machine_steps")
def test_the_limit_applies_to_own_rules():
    """Their preconditions may depend on the system, so a skipped example would be flaky."""
    base, resets = counting(Replicator, max_shrinks=8)

    class Machine(base):
        @precondition(lambda self: self.system.running)
        @rule()
        def is_stopped(self):
            assert not self.system.running, "it runs"

    error = failure_of(Machine, error=AssertionError)

    assert str(error).startswith("it runs")
    assert calls_of(error)[-1] == "state.is_stopped()"
    assert len(resets) <= 10


def test_a_bug_that_shows_only_once_is_reported():
    """No later example fails, and the saved trace is that of the violation."""

    def system(cluster, registry):
        return (Replicator if resets else NeverSaves)(cluster, registry)

    tested, resets = counting(system, max_shrinks=10)

    assert checked(failure_of(tested).__notes__).exit_code == 1


def test_an_error_in_close_does_not_replace_a_violation():
    """It becomes a note."""

    class System(NeverSaves):
        def close(self):
            if UNREPORTED and UNREPORTED[-1].has_failed and self.running:
                message = "busy"
                raise OSError(message)

    error = failure_of(counting(System, max_shrinks=0)[0])

    assert "Closing the system failed too: busy" in error.__notes__


class DropsOneName(Replicator):
    """Has a bug that only the catalogue of awkward data reaches early."""

    def set_value(self, node, key, name, value):
        """Lose the data of one name."""
        super().set_value(node, key, name, "" if name == "(Default)" else value)


@pytest.mark.usefixtures("awkward_data")
def test_a_failure_in_the_catalogue_is_reproduced_from_its_blob():
    tested, _ = counting(DropsOneName, max_shrinks=0)
    notes = "\n".join(failure_of(tested).__notes__)
    version, blob = re.search(r"@reproduce_failure\('(.*?)', b'(.*?)'\)", notes).groups()

    assert "(Default)" in str(failure_of(reproduce_failure(version, blob.encode())(tested)))


@pytest.mark.long(keep=["NeverSaves"])
@pytest.mark.parametrize("system", [NeverSaves, DropsOneName])
@pytest.mark.usefixtures("machine_steps")
@pytest.mark.usefixtures("awkward_data")
def test_the_next_run_goes_on_shrinking(monkeypatch, system):
    """Hypothesis would take the saved example as fully shrunk."""
    unseeded = hypothesis.core.get_random_for_wrapped_test

    def seeded(*tests):
        generator = unseeded(*tests)
        generator.seed(0)
        return generator

    # The public ways to set a seed turn the database off.
    monkeypatch.setattr(hypothesis.core, "get_random_for_wrapped_test", seeded)
    tested, _ = counting(system, max_shrinks=1)
    how = {"derandomize": False, "database": InMemoryExampleDatabase(), "phases": [*Phase]}
    first = failure_of(tested, steps=30, **how)
    again = how | {"phases": [Phase.reuse, Phase.shrink]}
    tested.max_shrinks = 1000
    shrunk = failure_of(tested, steps=30, **again)
    tested.max_shrinks = 1
    resumed = failure_of(tested, steps=30, **again)

    assert any(note.endswith("or run the test again.") for note in first.__notes__)
    assert calls_of(resumed) == calls_of(shrunk) != calls_of(first)


def test_progress_is_printed_as_plain_lines(monkeypatch, printed):
    """There are lines during the search, and during shrinking."""
    monkeypatch.setattr(shrinking, "SEARCH_PROGRESS_S", 0)
    monkeypatch.setattr(shrinking, "SHRINK_PROGRESS_S", 0)
    failure_of(counting(max_shrinks=12)[0])

    assert printed[0] == "Machine: 1 example passed so far"
    assert re.fullmatch(
        r"Machine: shrinking, \d+ of 12 resets; shortest failure: \d+ calls", printed[-1]
    )


@pytest.mark.parametrize("method", ["__init__", "read_key"])
@pytest.mark.parametrize("after", [2, 6])
def test_ctrl_c_prints_the_shortest_failure(printed, method, after):
    """It comes in a reset or a call, early or late. An error in `close` does not hide it."""

    def interrupted(self, *arguments):
        if len(resets) >= after:
            raise KeyboardInterrupt
        return getattr(NeverSaves, method)(self, *arguments)

    def close(_):
        if "interrupted" in "".join(printed):
            raise OSError

    tested, resets = counting(
        type("System", (NeverSaves,), {method: interrupted, "close": close}), max_shrinks=8
    )
    failure_of(tested, error=KeyboardInterrupt)
    lines = printed[-1].splitlines()

    assert len(resets) <= after + 1
    assert lines[0] == "Machine: interrupted. The shortest failure so far:"
    assert "RuleBroken: At step " in lines[1]
    assert checked(lines).exit_code == 1


@pytest.mark.long
def test_ctrl_c_between_examples_prints_the_failure_at_exit():
    """No method of the machine is running then."""
    script = f"import {__name__} as tests; tests.interrupt_between_examples()"
    script = f"import sys; sys.path[:] = {sys.path!r}; {script}"
    done = subprocess.run([sys.executable, "-c", script], capture_output=True, check=False)  # noqa: S603

    assert done.returncode != 0
    assert done.stderr.count(b"Machine: interrupted. The shortest failure so far:") == 1


def interrupt_between_examples():
    """Raise KeyboardInterrupt in place of creating a machine, once an example has failed."""
    tested, _ = counting()

    def create():
        if UNREPORTED and UNREPORTED[-1].has_failed:
            raise KeyboardInterrupt
        return tested()

    run_state_machine_as_test(create, settings=bounded(100, 6))


@pytest.mark.long(keep=["0"])
@pytest.mark.parametrize("number", range(3))
@pytest.mark.usefixtures("machine_steps")
def test_no_call_of_a_shrunk_failure_is_needless(number):
    """The demo's bug takes a write and a restore, although most steps of a walk have more calls."""
    tested = seed(number)(type("Machine", (ReplicatorMachine,), {"max_shrinks": 40}))
    calls = calls_of(failure_of(tested))

    with pytest.raises(RuleBroken):
        exec("\n".join(calls), {"state": tested()})  # noqa: S102
    for index in (index for index, call in enumerate(calls) if "reset" not in call):
        exec("\n".join(calls[:index] + calls[index + 1 :]), {"state": tested()})  # noqa: S102


def test_a_long_failure_fits_on_a_screen():
    """The files have all of it, and each reproduces the violation."""

    class Machine(machine_for(NeverSaves)):
        @initialize()
        def write_much(self):
            hypothesis.note("state.online('R1')")
            self.online("R1")
            for number in range(20):
                name, text = f"a\n\x1b[2J{number}", "".join(map(str, range(number, 900)))
                hypothesis.note(f"state.set_value('N1', {ROOT!r}, {name!r}, {text!r})  # \x1b[2J")
                self.set_value("N1", ROOT, name, text)
            hypothesis.note("state.move('G1', 'N2')")
            self.move("G1", "N2")

    error = failure_of(Machine, steps=50, phases=[Phase.generate], print_blob=False)
    text = "\n".join((str(error), *error.__notes__))
    steps = Path(error.__notes__[-1].partition("; all are in ")[2]).read_text("utf-8")

    assert len(text) < 8000
    assert text.count("\n") < 60
    assert text.replace("\n", "").isprintable()
    assert checked(error.__notes__).exit_code == 1
    with pytest.raises(RuleBroken):
        exec(steps, {"state": machine_for(NeverSaves)()})  # noqa: S102


def failure_by_hand(**members):
    """Return the error of a machine that Hypothesis does not drive."""
    state = counting(**members)[0]()
    state.online("R1")
    state.set_value("N1", ROOT, "Port", 1)
    with pytest.raises(RuleBroken) as failure:
        state.move("G1", "N2")
    return failure.value


def test_no_file_is_overwritten(tmp_path):
    """An equal trace is saved once, and an edited one is kept."""
    failure_by_hand(artifacts=tmp_path)
    failure_by_hand(artifacts=tmp_path)
    (path,) = tmp_path.glob("*.jsonl")
    path.write_text("edited")

    assert checked(failure_by_hand(artifacts=tmp_path).__notes__).exit_code == 1
    assert path.read_text() == "edited"


def test_the_command_names_the_machines_reading():
    """The default reading could give another verdict."""
    notes = failure_by_hand(reading="kb174070").__notes__

    assert "clusckpt check --reading kb174070 " in notes[0]
    assert checked(notes).exit_code == 1


def test_an_unusable_folder_does_not_hide_the_failure(tmp_path):
    """Without a folder, nothing is written."""
    (tmp_path / "file").touch()

    assert "could not be saved" in failure_by_hand(artifacts="file/below").__notes__[0]
    assert not hasattr(failure_by_hand(artifacts=None), "__notes__")
    assert Artifacts("file").short_steps(["x" * 3000])[-1] == "# These steps are abbreviated"
    assert [path.name for path in tmp_path.iterdir()] == ["file"]


@pytest.mark.long
def test_the_simplest_cluster_is_found_without_derandomize(monkeypatch):
    """In Hypothesis 6.179, that setting warns that `--hypothesis-seed` has no effect."""
    used, find = [], hypothesis.find

    def recording(*arguments, **options):
        used.append(options["settings"].derandomize)
        return find(*arguments, **options)

    simplest.cache_clear()  # An earlier test may have searched the same strategy.
    monkeypatch.setattr(hypothesis, "find", recording)
    monkeypatch.setattr(hypothesis.core, "global_force_seed", 0)
    state = counting(cluster=clusters(nodes=3, dependencies=False))[0]()

    assert used == [False]
    assert state.nodes == ("N1", "N2", "N3")
