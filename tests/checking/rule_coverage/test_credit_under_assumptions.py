"""A line that is allowed only under an assumption does not test the rule that it would violate."""

import json

import pytest

from tests.support.commands import run

RULE = "CKPT-RESTORE-BEFORE-ONLINE"
NAMES = ("App", "Web")
HEADER = {
    "format": "clusckpt-trace/1",
    "cluster": {
        "format": "clusckpt-cluster/1",
        "nodes": ["N1", "N2"],
        "groups": [{"name": f"{name}Group", "owner": "N1"} for name in NAMES],
        "resources": [
            {"name": name, "group": f"{name}Group", "registry_checkpoints": [{"key": name}]}
            for name in NAMES
        ],
    },
    "registry": {"N1": {name: {"Port": 1} for name in NAMES}},
}


def moved(name, *, found):
    """Write 2 and move. If the old port arrives, the start must still have been pending."""
    group = f"{name}Group"
    seen = {
        "states": {name: "Online"},
        "owners": {group: "N2"},
        "registry": {"N2": {name: {"Port": found}}},
    }
    return [
        {"call": "OnlineClusterResource", "resource": name},
        {"call": "RegSetValueEx", "node": "N1", "key": name, "name": "Port", "value": 2},
        {"call": "MoveClusterGroup", "group": group, "node": "N2"},
        {"call": "Observe", "observed": seen},
    ]


LOST, KEPT = moved("App", found=1), moved("App", found=2)
CASES = {
    "no assumption": (KEPT, True),
    "a lost write": (LOST, False),
    "read twice": ([*LOST, LOST[-1]], False),
    "two lost writes": ([*LOST, *moved("Web", found=1)], False),
    "a later line tests it": ([*LOST, *moved("Web", found=2)], True),
    "an earlier line tests it": ([*KEPT, *moved("Web", found=1)], True),
}


@pytest.mark.long(keep=["no assumption", "read twice", "a lost write"])
@pytest.mark.parametrize("case", CASES)
def test_a_required_rule_needs_a_line_without_an_assumption(tmp_path, case):
    lines, is_tested = CASES[case]
    trace = tmp_path / "trace.jsonl"
    trace.write_text("\n".join(map(json.dumps, [HEADER, *lines])), encoding="utf-8")
    plain, required = run("check", trace), run("check", "--require", RULE, trace)

    assert plain.returncode == required.returncode == (0 if lines is KEPT else 3)
    assert ("allowed if" in plain.stdout) == (lines is not KEPT)
    assert (f"required, but not tested: {RULE}" in required.stdout) != is_tested
