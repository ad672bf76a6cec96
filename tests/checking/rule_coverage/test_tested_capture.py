"""A log gets credit for the capture only if a cluster that never captures would have failed it.

The runs have what `bug_scenarios` lacks: roots that do not exist at first, subkeys, and failures
after which the resource may have restarted unseen.
"""

import json
from random import Random

import pytest

import clusckpt
from clusckpt.files.traces.trace_file import parse_trace
from clusckpt_spec.register import RuleID
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.stateful.full_replicator import FullReplicator
from tests.support.testkit.conformance.plain_bugs import NeverCaptures

NODES = ("N1", "N2")
KEYS = ("APP", "APP\\SUB")
CLUSTER = {
    "format": "clusckpt-cluster/1",
    "nodes": NODES,
    "groups": [{"name": "G", "owner": "N1"}],
    "resources": [{"name": "A", "group": "G", "registry_checkpoints": [{"key": "APP"}]}],
}
CALLS = {
    "set_value": ("RegSetValueEx", "node", "key", "name", "value"),
    "online": ("OnlineClusterResource", "resource"),
    "offline": ("OfflineClusterResource", "resource"),
    "fail": ("FailClusterResource", "resource"),
    "move": ("MoveClusterGroup", "group", "node"),
    "wait": ("CaptureDelayPasses",),
}


def verdict(kind, steps, *, has_root, reads_always, shows_states, check=clusckpt.check):
    """Return "credit" if the log of a run passes and tests the capture, or else its verdict."""
    registry = {"N1": {"APP": {"V": "first"}}} if has_root else {}
    header = {"format": "clusckpt-trace/1", "cluster": CLUSTER, "registry": registry}
    system = kind(parse_trace(json.dumps(header), "header").header.cluster, registry)
    lines = [header]
    for number, (method, *arguments) in enumerate(map(str.split, steps), start=1):
        getattr(system, method)(*arguments)
        call, *fields = CALLS[method]
        seen = {"states": {"A": system.state("A")}} if shows_states else {}
        if reads_always or number == len(steps):
            trees = {node: {key: system.read_key(node, key) for key in KEYS} for node in NODES}
            seen |= {"registry": trees, "exact": True}
        lines.append({"call": call, **dict(zip(fields, arguments, strict=True)), "observed": seen})
    trace = parse_trace("\n".join(map(json.dumps, lines)), "run")
    (result,) = check(trace, strict=True, other_readings=False, allow_untested=True).traces
    if result.verdict == "conforms" and RuleID.CAPTURE_ONLINE in result.rests_on.rules:
        return "credit"
    return result.verdict


def random_run(seed):
    """Return steps that have a write, a wait, a failure and a start among others, and options."""
    random = Random(seed)  # noqa: S311 - test data
    pick = random.choice

    def write(node):
        return f"set_value {node} {pick(KEYS)} {pick('VW')} {pick('abc')}"

    steps = ["online A", write("N1"), "wait", "fail A", "online A"]
    for _ in range(random.randint(0, 4)):
        others = [["wait"], ["online A"], [f"move G {pick(NODES)}"], ["online A", "offline A"]]
        place = random.randint(0, len(steps))
        steps[place:place] = pick([[write("N1")], [write("N1")], [write("N2")], *others])
    options = ("has_root", "reads_always", "shows_states")
    return steps, {option: pick([False, True]) for option in options}


@pytest.mark.parametrize(
    ("later_steps", "has_root", "correct", "faulty"),
    [
        ("fail A; online A", True, "credit", "violates"),
        # Without any copy, nothing is restored, so the node keeps what was written on it.
        ("fail A; online A", False, "conforms", "conforms"),
        ("fail A; move G N2; online A", False, "credit", "violates"),
        ("set_value N1 APP\\SUB V b; fail A; online A", False, "conforms", "conforms"),
        # The write would create the subkey again.
        ("fail A; online A; set_value N1 APP\\SUB V b", True, "conforms", "conforms"),
    ],
)
def test_credit_after_a_failure(later_steps, has_root, correct, faulty):
    steps = ["online A", "set_value N1 APP\\SUB V a", "wait", *later_steps.split(";")]
    options = {"has_root": has_root, "reads_always": False, "shows_states": True}

    assert verdict(FullReplicator, steps, **options) == correct
    assert verdict(NeverCaptures, steps, **options) == faulty


# Random steps may show nothing but an allowed loss.
@pytest.mark.long(keep=["few"])
@pytest.mark.parametrize("seeds", [range(12), range(12, 120)], ids=["few", "many"])
def test_credit_needs_a_run_that_fails_without_captures(seeds):
    credited = 0
    for seed in seeds:
        steps, options = random_run(seed)
        correct = verdict(FullReplicator, steps, **options, check=check_by_the_rules)
        faulty = verdict(NeverCaptures, steps, **options, check=check_by_the_rules)
        credited += correct == "credit"

        assert correct in {"conforms", "credit"}, seed
        assert faulty in ({"violates"} if correct == "credit" else {"violates", "conforms"}), seed
    assert credited > len(seeds) / 5
