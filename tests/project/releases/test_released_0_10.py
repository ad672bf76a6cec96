"""Programs and stored files from version 0.10.0 still work.

`test_released.py` checks that version's names, signatures, command lines and formats.
`tests/data/released/README.md` describes the files.
"""

import runpy

import pytest

import clusckpt
from clusckpt.stateful import RuleBroken
from tests.support.releases.released import (  # noqa: F401 - a fixture
    PROSE,
    RELEASED,
    Forgetful,
    as_json,
    documents,
    folder,
    has_all,
    in_folder,
    without_prose,
)
from tests.support.stateful.replicators import machine_for

FILES = RELEASED / "0.10.0"


@in_folder
def test_failures_refusals_and_slow_stops_keep_their_verdicts_and_fields():
    (then,) = documents(FILES / "check.json")
    paths = [trace["trace"] for trace in then["traces"]]
    now = as_json(clusckpt.check(*paths, reading="windows-observed", strict=True))
    prose = PROSE | {"advice", "cause", "told"}
    # Its write survives a death 98 seconds later, which only a capture explains. Releases before
    # 0.14.0 took the death for an orderly stop, and left out these rules.
    signed = then["traces"][paths.index("0.10.0/trace-signed.jsonl")]["rests_on"]
    signed["rules"] = ["CKPT-CAPTURE-ONLINE", "CKPT-KB-CAPTURE-ONLINE", *signed["rules"]]

    assert has_all(without_prose(now, prose), without_prose(then, prose))


def test_a_finding_keeps_its_rule_and_has_a_cause():
    copier = runpy.run_path(str(RELEASED / "0.8.0" / "copiers.py"))["WithoutSubkeys"]
    report = as_json(clusckpt.conform(copier, budget=20, exclude=["punctuation-in-names"]))
    (stored,) = documents(FILES / "conformance.json")
    (now,), (then,) = report["findings"], stored["findings"]

    assert now["rule"] == then["rule"]
    assert [name for name in then if type(now.get(name)) is not type(then[name])] == []
    assert report["excluded_inputs"] == stored["excluded_inputs"]


def test_the_machine_performs_a_call_that_is_given_as_a_mapping():
    state = machine_for(Forgetful)()
    state.perform({"call": "OnlineClusterResource", "resource": "R1"})
    state.set_value("N1", state.roots[0], "Port", 7)
    state.wait()

    with pytest.raises(RuleBroken):
        state.perform({"call": "MoveClusterGroup", "group": "G1", "node": "N2"})
    state.teardown()
