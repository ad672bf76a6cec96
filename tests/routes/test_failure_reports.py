"""A failure is short, and its advice can be followed on the route in use."""

import re

import pytest
from hypothesis import seed
from hypothesis.stateful import run_state_machine_as_test
from msgspec.structs import astuple

import clusckpt
from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.pytest_plugin import CheckpointOracle, SmallCluster
from clusckpt.reporting.abbreviation import counted_runs
from clusckpt.reporting.counterexample import counterexample_lines
from clusckpt.stateful import CheckpointMachine, RuleBroken
from clusckpt.stateful.coverage import Coverage, take_reports
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.programs.reduction import shrink_program
from clusckpt.testkit.conformance.reports.text import text
from clusckpt.testkit.next_steps import ClassUnderTest, exclusion_advice, literal, regression_test
from clusckpt.testkit.systems.system import SystemFault
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import RegSetValueEx
from clusckpt_spec.formats.values import RawValue
from tests.support.model.machines import bounded
from tests.support.stateful.faulty_copiers import (
    Correct,
    ListsNothing,
    Merges,
    ParentsFirst,
    adding,
)

pytest_plugins = ["pytester"]

ROOT, ACME = "Software\\App", "Software\\Acme"
SURROGATES = {
    "data": ("", "v", "a\ud800"),
    "value name": ("", "a\udc80", 1),
    "key name": ("\\a\ud800", "v", 1),
}


@pytest.fixture
def oracle():
    """An oracle whose violations do not fail the test."""
    created = CheckpointOracle(strict=True)
    yield created
    created.close()


def machine_of(system):
    members = {"create_system": system, "artifacts": None}
    return seed(0)(type("Machine", (CheckpointMachine,), members))


def program_of(calls, root=ROOT, registry=None):
    resource = Resource("R1", "G1", registry_checkpoints=(RegistryCheckpoint(root),))
    cluster = Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G1", "N1"),), (resource,))
    return Program(ResetParams(cluster, registry or {}), tuple(calls))


def test_an_empty_list_of_subkeys_fails_under_watch(oracle):
    oracle.watch(Correct).online("SQL")

    with pytest.raises(SystemFault, match=r'subkeys of "Software" on N1 do not lead to'):
        oracle.watch(ListsNothing).online("SQL")


def test_an_omitted_subkey_is_a_fault_of_the_machine_and_of_conform():
    report, state = clusckpt.conform(ListsNothing, budget=5), machine_of(ListsNothing)()

    assert (report.status, report.faults[0].method) == (3, "list_subkeys")
    with pytest.raises(SystemFault, match="which exists"):
        state.set_value("N1", f"{ROOT}\\A\\B", "v", 1)


@pytest.mark.parametrize("stray", SURROGATES.values(), ids=SURROGATES)
def test_a_lone_surrogate_is_a_mismatch_with_a_trace(stray, oracle):
    with pytest.raises(RuleBroken, match=r"(?i)ud[8c]|U\+D[8C]|00d8"):
        machine_of(adding(*stray))().online("R1")
    with pytest.raises(RuleBroken, match="At step 1, "):
        oracle.watch(adding(*stray)).online("SQL")

    assert clusckpt.check(parse_trace(oracle.text(), "trace"), strict=True).status == 1


def test_a_test_that_raises_is_not_counted_as_conforming(pytester):
    pytester.makepyfile("""
        import pytest
        from tests.support.stateful.faulty_copiers import Correct

        @pytest.mark.parametrize("divisor", [0, 1])
        def test_online(checkpoint_oracle, divisor):
            checkpoint_oracle.watch(Correct).online("SQL")
            1 / divisor
    """)
    result = pytester.runpytest_inprocess()

    result.assert_outcomes(passed=1, failed=1)
    result.stdout.fnmatch_lines(["1 trace checked: 1 conforms"])


def test_an_attribute_that_is_set_too_late_is_explained(oracle):
    class Late(Correct):
        def __init__(self, cluster, registry):
            super().__init__(cluster, registry)
            self.copies = []

        def capture(self, _node, _root):
            return self.copies

    with pytest.raises(AttributeError, match=r"Set self\.copies before you call super"):
        oracle.watch(Late)


@pytest.mark.long
def test_a_bug_in_the_order_of_deletions_gets_a_plain_report():
    report = clusckpt.conform(ParentsFirst, seed=0)
    (finding,) = report.findings

    assert (finding.rule, finding.or_else) == ("CKPT-RESTORE-BEFORE-ONLINE", "CKPT-CAPTURE-ONLINE")
    assert finding.got.endswith(": the key exists")
    assert str(report).isascii()
    assert not re.search(r"exclude|\(Default\)|record the|MsCS|--[a-z]", str(report))
    assert not re.search("--[a-z]", "".join(report.lines(coverage=True)))
    assert "--artifacts FOLDER" in "".join(text(report))
    assert f"({finding.or_else})" in str(report)


def is_non_ascii(program):
    return any(not call.name.isascii() for call in program.events)


@pytest.mark.parametrize(
    ("fails", "advice"),
    [
        (lambda program: program.start.registry, ""),
        (lambda program: isinstance(program.events[0].value, str), ""),
        (lambda program: isinstance(program.events[-1].value, RawValue), ""),
        (is_non_ascii, '"non-ascii-names"'),
        (lambda program: any(len(call.name) > 70 for call in program.events), '"long-names"'),
    ],
    ids=["any entry", "any string", "any raw data", "non-ASCII name", "long name"],
)
def test_only_the_input_that_a_failure_needs_is_excluded(fails, advice):
    root = "Software\\Größe"
    calls = [
        RegSetValueEx("N1", root, "ö." * 50, "ä;\0"),
        RegSetValueEx("N1", root, "", RawValue("99", "")),
    ]
    registry = {"N1": {root + "\\a.ö" * 9: {"": RawValue("REG_DWORD", "01")}}}
    shrunk = shrink_program(program_of(calls, root, registry), lambda p: bool(fails(p)))

    lines = exclusion_advice(shrunk.start, shrunk.events, [])

    assert [line.partition(", exclude ")[2] for line in lines] == [advice] * bool(advice)


@pytest.mark.long
@pytest.mark.usefixtures("awkward_data")
def test_a_failure_that_is_not_shrunk_names_no_exclusion():
    assert "exclude" not in str(clusckpt.conform(ParentsFirst, seed=0, shrink=False))


def test_shrinking_stops_when_it_stalls_and_still_makes_names_plain():
    calls, attempts = [RegSetValueEx("N1", ROOT, f"ö{3 * n}", f"{n}!") for n in range(90)], []

    def fails(program):
        attempts.append(program)
        names, values = ({getattr(c, field) for c in program.events} for field in ("name", "value"))
        return len(names) == len(values) == len(calls)

    shrunk = shrink_program(program_of(calls), fails)

    assert len(attempts) < 100
    assert shrunk.events == tuple(RegSetValueEx("N1", ROOT, f"Name{n}", n) for n in range(1, 91))


def test_writes_of_which_only_the_number_matters_become_a_few_runs():
    calls = [RegSetValueEx("N1", f"{ROOT}\\a{n % 7}\\b{n}", "v", n) for n in range(60)]

    shrunk = shrink_program(program_of(calls), lambda p: len({c.key for c in p.events}) == 60)

    assert len([*counted_runs([*map(astuple, shrunk.events)])]) <= 4


def test_a_run_of_calls_is_one_line_and_a_loop(oracle):
    system = oracle.watch(Merges)
    for number in range(8, 48):
        system.set_value("N1", ACME, f"{{v}}{number}", number - 3)
    with pytest.raises(RuleBroken):
        system.online("SQL")
    trace, names = oracle.trace, {"Merges": Merges}
    lines = counterexample_lines(trace, oracle.judgement.deciding_report.violation)
    test = regression_test(trace, ClassUnderTest("Merges"))
    exec("\n".join(test), names)  # noqa: S102 - what a user would paste
    again = CheckpointOracle(strict=True)
    with pytest.raises(RuleBroken):
        names["test_regression"](again, SmallCluster())
    again.close()

    assert (
        f" 1-56. On N1 a process writes {ACME}\\{{v}}8 = 5 (RegSetValueEx), "
        f"and so on up to {ACME}\\{{v}}47 = 44"
    ) in lines
    assert "".join(test).count("set_value") == 1
    assert again.trace.lines == trace.lines


@pytest.mark.parametrize("name", ["v{}", "v{:03}", "'\\{}\"", "\x01{}-7"])
def test_a_literal_with_loops_evaluates_to_its_value(name):
    tree = {"K": {name.format(number): number for number in range(5, 25)}}

    assert eval(literal(tree)) == tree  # noqa: S307 - our own source


@pytest.mark.long(keep=["staticmethod(lambda [*]a: Merges([*]a))"])
@pytest.mark.parametrize("factory", ["Merges", "staticmethod(lambda *a: Merges(*a))"])
def test_pytest_prints_code_that_can_be_pasted(pytester, factory):
    """The test has the calls, so a block for the machine would have none."""
    pytester.makepyfile(f"""
        from hypothesis import seed
        from clusckpt.stateful import CheckpointMachine
        from tests.support.stateful.faulty_copiers import Merges

        @seed(0)
        class Machine(CheckpointMachine):
            create_system = {factory}

        TestMachine = Machine.TestCase
    """)
    (report,) = pytester.inline_run("--tb=short").getfailures()
    lines = report.longreprtext.splitlines()

    assert "def test_regression(checkpoint_oracle, checkpoint_cluster):" in lines
    assert "state = Machine()" not in lines
    assert not [line for line in lines if re.match(r"E +(state|system)\b|.*record the", line)]


@pytest.mark.long
def test_a_pass_of_a_class_mentions_no_refusal():
    report = clusckpt.conform(Correct, budget=30)

    assert report.always_refused
    assert "always refused" not in str(report)


def test_a_pass_says_if_no_small_history_ran():
    assert "passed without the tests that return a key" in str(clusckpt.conform(Correct, budget=2))


def test_more_examples_are_advised_only_if_the_cluster_allows_the_situation():
    run_state_machine_as_test(machine_of(Correct), settings=bounded(4, 20))
    (line,) = (line for line in take_reports()[-1].splitlines() if "three nodes" in line)
    possible = str(Coverage("Machine", possible={"three nodes"}))

    assert line.endswith("Set `cluster = clusters(dependencies=False)`, from clusckpt.stateful.")
    assert "three nodes. Run more examples or steps." in possible
