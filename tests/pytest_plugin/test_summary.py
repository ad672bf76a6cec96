"""pytest's summary has one line for each kind of note, and `-v` has all of them."""

import pytest

from tests.support.messages import assert_facts

pytest_plugins = ["pytester"]

EVERY_KIND = r"""
import pytest
from clusckpt import ReferenceCluster

KEY = "Software\\Acme"

@pytest.fixture(params=[0, 1])
def number(request):
    return request.param

@pytest.fixture
def start(checkpoint_oracle, number):
    def started(**attributes):
        system = checkpoint_oracle.watch(type(f"Class{number}", (ReferenceCluster,), attributes))
        system.online("SQL")
        return system
    return started

def test_survival(start, number):
    start().set_value("N1", KEY, "Port", number)

def test_subkeys(start):
    start(list_subkeys=None)

def test_helper(start):
    start(checkpoint_features=()).back_up()

def test_setting(start):
    start(excluded_inputs=["nuls"])

@pytest.mark.checkpoint_cluster(containers={"N1": {"1\\\\Box": "old"}})
def test_containers(start):
    start()
"""
DETAILS = {
    "survival": "to test that it survives",
    "subkeys": "add list_subkeys",
    "helper": "checkpoint_features lacks",
    "setting": "excluded_inputs",
    "containers": "start without any",
}


def summary(pytester, *options):
    pytester.makepyfile(test_all=EVERY_KIND)
    result = pytester.runpytest_inprocess(*options)
    assert result.ret == 0
    section = result.stdout.str().partition("= clusckpt =")[2]
    return [line for line in section.splitlines() if line and not line.startswith("=")]


def test_each_kind_of_note_takes_one_short_line(pytester):
    first, rules, *notes, last = summary(pytester)

    assert first == "10 traces checked: 10 conforms"
    assert "CKPT" not in rules
    assert "-v" in last
    for line, name in zip(notes, DETAILS, strict=True):
        assert_facts(line, "2 tests", f"test_{name}[0]")
        assert len(line) < 90


@pytest.mark.parametrize(("options", "numbers"), [(["-v"], "01"), (["-k", "[1]"], "1")])
def test_verbose_output_and_a_single_test_have_the_details(pytester, options, numbers):
    _, rules, *notes = summary(pytester, *options)
    expected = [(f"test_{name}[{n}]", text) for name, text in DETAILS.items() for n in numbers]

    assert ("CKPT" in rules) == ("-v" in options)
    for line, facts in zip(notes, expected, strict=True):
        assert_facts(line, *facts)


def test_the_trace_of_a_subtest_counts_once(pytester):
    pytester.makepyfile("""
        from clusckpt import ReferenceCluster

        def test_five(checkpoint_oracle, subtests):
            for number in range(5):
                with subtests.test(number=number):
                    checkpoint_oracle.watch(ReferenceCluster).online("SQL")
    """)
    result = pytester.runpytest_inprocess("--junitxml=report.xml")
    report = (pytester.path / "report.xml").read_text(encoding="utf-8")

    assert "5 traces checked: 5 conforms" in result.outlines
    assert report.count('<property name="clusckpt" ') == 5
