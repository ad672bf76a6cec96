"""With each habit of an adapter, a correct system passes or is told why, and a faulty one fails."""

import subprocess
import sys
from contextlib import closing
from importlib.resources import files

import pytest

import clusckpt
from clusckpt.testkit.conformance import Program, execute
from clusckpt.testkit.conformance.generators.clusters import walk_cluster
from clusckpt.testkit.systems.process import ProcessSystem
from clusckpt.testkit.systems.responses import InvalidResult, decode_result
from clusckpt.testkit.systems.rpc import decode_response
from clusckpt.testkit.systems.system import SystemFault
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.events import OnlineClusterResource
from clusckpt_spec.formats.trace import Observation
from tests.support.commands import run, unwrapped
from tests.support.suite.programs import program
from tests.support.suite.time_outs import with_longer_time_outs
from tests.support.testkit.conformance import habits

ROOT = "Software\\App"
CLUSTER = walk_cluster((("R1", "G1", (ROOT,)),), ("N1", "N2"), "N1", "x64")
PLACE = "n1.software\\app.v"
CAUSES = {
    "PascalCase": ['"jsonrpc"', "lower case", "--timeout"],
    "PascalCase result": ['did you mean "protocol"'],
    "indents": ["indented", "one line"],
    "omits a node": ["no written value was read on another node", "each node's registry"],
    "drops an empty result": ['neither a "result"'],
    "signed DWORD": ["-1", PLACE, "unsigned", "4294967295"],
    "base64": ['"ap8="', PLACE, '"00ff"'],
    "dashes": ['"00-ff"', PLACE, '"00ff"'],
}


def adapter(habit="none", bug="none", form="named"):
    return [sys.executable, "-S", habits.__file__, habit, bug, form]


@pytest.mark.long(keep=["PascalCase-named", "PascalCase result-named", "indents-named"])
@pytest.mark.parametrize("form", habits.EXAMPLES)
@pytest.mark.parametrize("habit", habits.HABITS)
def test_each_habit(habit, form):

    def check(seconds):
        options = "conform", "--budget", "1", "--timeout", str(seconds), "--no-shrink", "--"
        correct = run(*options, *adapter(habit, "none", form))
        faulty = run(*options, *adapter(habit, "loses values", form))
        report = unwrapped(correct.stdout + correct.stderr).lower()

        assert (correct.returncode == 0) == (habit not in CAUSES), report
        assert [fact for fact in CAUSES.get(habit, ()) if fact not in report] == []
        assert correct.returncode != 1
        assert faulty.returncode != 0

    if habit in CAUSES:
        with_longer_time_outs(check, 3)
    else:
        check(60)


def test_only_whole_trees_show_an_invented_value():
    named = clusckpt.conform(adapter(bug="invents a value"), budget=1)
    whole = clusckpt.conform(adapter(bug="invents a value", form="whole"), budget=1, shrink=False)

    assert (named.verdict, whole.verdict) == ("conforms", "violates")
    assert "extra values were not checked" in str(named)
    assert "not checked" not in str(clusckpt.conform(adapter(form="whole"), budget=1))


def test_invalid_responses_cost_one_timeout():
    advice = []
    with closing(ProcessSystem(adapter("drops an empty result"), timeout_s=2)) as system:
        for _ in range(2):
            system.restart()
            system.reset(ResetParams(CLUSTER))
            with pytest.raises(SystemFault) as caught:
                system.call(OnlineClusterResource("R1"))
            advice.append(caught.value.fault.advice)

    assert "within 2 s" in advice[0]
    assert "within 0.3 s" in advice[1]


@pytest.mark.parametrize("encoding", ["cp437", "cp1252"])
def test_input_in_a_code_page_changes_no_text(encoding, monkeypatch):
    monkeypatch.setenv("PYTHONIOENCODING", encoding)
    values = {"größe": "日本 😀 \x81"}
    start = ResetParams(CLUSTER, {"N1": {ROOT: values}})
    with closing(ProcessSystem(adapter())) as system:
        calls = Program(start, (OnlineClusterResource("R1"),))
        execution = execute(system, system.initialize(), calls, [MSCS_PAGE_RULES])

    assert execution.trace.lines[0].observed.registry["N1"][ROOT] == values


def test_output_in_a_code_page_is_named():
    line = '{"jsonrpc": "2.0", "id": 1, "result": {"registry": {"N1": {"Größe": null}}}}'

    with pytest.raises(InvalidResult, match=r"encoding .* not UTF-8"):
        decode_result(decode_response(line.encode("cp1252")), Observation)


@pytest.mark.long(keep=["loses values-1"])
@pytest.mark.parametrize(("bug", "status"), [("none", 0), ("loses values", 1)])
def test_the_vector_runner_reads_whole_trees(bug, status):
    data = files("clusckpt") / "data"
    runner = [program("node"), data / "runners/runner.mjs", data / "vectors/capture.json"]
    command = [*runner, "mscs-page", *adapter("null fields", bug, "whole")]
    ended = subprocess.run(command, capture_output=True, text=True, check=False)  # noqa: S603 - ours

    assert ended.returncode == status
    assert ("fail " if status else "pass ") in ended.stdout


@pytest.mark.long
@pytest.mark.parametrize("form", habits.EXAMPLES)
@pytest.mark.usefixtures("awkward_data")
def test_both_examples_pass_the_awkward_data(form):
    report = clusckpt.conform(adapter("omits what is absent", form=form), budget=20)

    assert report.verdict == "conforms"
