"""Random scenarios around each rule's bug, with unrelated writes, partial reads and vague times.

`python -m tests.support.checking.bug_scenarios FIRST END` counts the credit that their logs get.
"""

import json
import sys
from collections import Counter
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory

from clusckpt.checking import CheckOptions, check_trace, read_trace
from clusckpt.files.traces.logs import Log
from clusckpt_spec.register import RuleID
from tests.support.checking.bug_simulator import BugSimulator

BUGS = {
    "no capture": (RuleID.CAPTURE_ONLINE, "set wait crash"),
    "offline capture": (RuleID.OFFLINE_OVERWRITTEN, "offline set online"),
    "no restore": (RuleID.RESTORE_BEFORE_ONLINE, "set move"),
    "copy outlives resource": (RuleID.DELETED_WITH_RESOURCE, "recreate stored"),
    "backup without copies": (RuleID.IN_BACKUP, "backup set restore"),
    "present copies stay": (RuleID.IN_BACKUP, "backup set restore"),
    "no overwrite": (RuleID.INSTANCES, "set move"),
    "code reaches DLL": (RuleID.NOT_PASSED_TO_DLL, "control poll"),
    "keys never arrive": (RuleID.CRYPTO_CONTAINERS, "generate move"),
}
"""The rule that each bug breaks, and the operations that show it."""

NOISE = "set set set set unset move wait crash die read stored offline online"


class Scenario:
    """The bug, the cluster, the kind of log and the operations that one seed draws."""

    def __init__(self, seed):
        """Draw everything, so that a correct and a faulty cluster get the same operations."""
        random = Random(seed)  # noqa: S311 - test data
        pick = random.choice
        self.seed = seed
        self.bug = pick([*BUGS, "no restore"])
        self.rule, needed = BUGS[self.bug]
        may_share = self.bug in {"no capture", "offline capture", "no restore"}
        is_shared = self.bug == "no overwrite" or (may_share and random.random() < 0.2)
        self.names = "AB" if is_shared else "A"
        self.view = pick(["untimed", "untimed", "at", "timed", "app", "both"])
        self.read_at_start = pick([None, None, "a", "whole"])
        self.is_vague = self.view not in {"untimed", "at"} and random.random() < 0.7
        self.captures_late = random.random() < 0.25
        self.registry = {"N1": {"a": 1}, "N2": pick([{"a": 1}, {"a": 2, "b": 1}])}
        self.containers = {}
        noise = NOISE.split()
        if self.rule is RuleID.DELETED_WITH_RESOURCE:
            self.registry["N1"] = pick([None, {"a": 1}])
        if self.rule is RuleID.CRYPTO_CONTAINERS:
            self.containers = {"N1": "k1"} | pick([{}, {}, {"N2": "k1"}, {"N2": "k2"}])
            noise += ["generate"] * 4
        kinds = [kind for kind in needed.split() if random.random() < 0.9]
        for _ in range(random.randint(1, 5)):
            kinds.insert(random.randint(0, len(kinds)), pick(noise))
        self.operations = [("online", name) for name in self.names]
        for kind in [*kinds, "read"]:
            arguments = {
                "set": (pick("ab"), random.randint(1, 3)),
                "unset": (pick("ab"),),
                "generate": (pick(["k1", "k2"]),),
                "read": (pick(["whole", "listed", "a", "b"]),),
                "stored": (pick(["whole", "listed"]),),
            }
            self.operations.append((kind, pick(self.names), *arguments.get(kind, ())))

    def log(self, bug):
        """Return the log of a cluster with a bug, or with None of a correct one."""
        cluster = BugSimulator(self, bug)
        for method, *arguments in self.operations:
            getattr(cluster, method)(*arguments)
        random = Random(self.seed)  # noqa: S311 - test data
        for line in cluster.lines:
            if self.is_vague and line.get("call") in {"RegSetValueEx", "CryptGenKey"}:
                wide = {"at": max(0, line["at"] - 9), "done": line["done"] + 9}
                line.update(random.choice([{}, {"returned": "unknown"}, wide]))
        return "".join(f"{json.dumps(line)}\n" for line in cluster.lines)


def outcome(text, rule, folder, *, strict=True):
    """Return the rules' verdict on a log, or "credit" if it passes and has tested a rule."""
    path = Path(folder, "scenario.jsonl")
    path.write_text(text, encoding="utf-8")
    options = CheckOptions(
        other_readings=False, strict=strict, required=frozenset({rule}), status_only=True
    )
    checked = check_trace(read_trace([Log(path)]), options)
    assert not checked.errors
    if checked.basis and rule in checked.basis.rules:
        return "credit"
    return checked.judgement.by_the_rules.kind.value


def outcomes(seeds, folder, *, strict=True):
    """Yield each scenario with the outcome of its faulty log or, if that violates, of its twin."""
    for scenario in map(Scenario, seeds):
        faulty = outcome(scenario.log(scenario.bug), scenario.rule, folder, strict=strict)
        if faulty == "violates":
            twin = outcome(scenario.log(None), scenario.rule, folder, strict=strict)
            yield scenario, f"correct: {twin}"
        else:
            yield scenario, f"faulty: {faulty}"


if __name__ == "__main__":
    with TemporaryDirectory() as temporary:
        found = outcomes(range(*map(int, sys.argv[1:])), temporary, strict=False)
        counts = Counter(f"{result}, {scenario.rule}" for scenario, result in found)
    sys.stdout.writelines(f"{count:5} {label}\n" for label, count in sorted(counts.items()))
