"""Logs of the reference model, in which every internal step takes a random time.

`python -m tests.support.oracle.histories.model_logs [SEEDS]` prints the matrix of verdicts.
"""
# ruff: noqa: D102, T201

import json
import sys
from collections import Counter
from dataclasses import dataclass, replace
from heapq import heappop, heappush
from itertools import count, product
from random import Random

import msgspec

from clusckpt.checking.options import CheckOptions, decision_for
from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.oracle.decision.whole_trace import BudgetedLines
from clusckpt_model.initial import initial_state
from clusckpt_model.names import is_under
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES as RULES
from clusckpt_model.steps import internal_events, step
from clusckpt_model.steps.restore import unrestored
from clusckpt_spec.formats import events as ev

KEY, INNER, OTHER = "Software\\App", "Software\\App\\Conf", "Software\\Other"
EXTRA, BOX, NODES = "Software\\Extra", "1\\Provider\\Box", ("N1", "N2")
LAYOUTS = {
    "one root": [("A", "G", [KEY], [])],
    "two roots": [("A", "G", [KEY, OTHER], [])],
    "nested": [("A", "G", [KEY, INNER], [])],
    "separate": [("A", "G", [KEY], []), ("B", "H", [OTHER], [])],
    "shared": [("A", "G", [KEY], []), ("B", "H", [KEY], [])],
    "shared subkey": [("A", "G", [KEY], []), ("B", "H", [INNER], [])],
    "dependency": [("A", "G", [KEY], []), ("B", "G", [OTHER], ["A"])],
}
FEATURES = (
    *("move", "pending", "offline", "crash", "fail", "stored", "backup", "lists"),
    *("quorum", "blocked", "lost_copy", "containers", "deletion"),
)
VIEWS = ("application", "operator", "both")
BUGS = ("no restore", "stale copy")
_CAPTURES = ev.CaptureCheckpoint | ev.TakeSnapshot | ev.StoreSnapshot


@dataclass(frozen=True)
class Setup:
    """Each of `rounds` has a feature and a move. The bug affects one more move, of resource A."""

    layout: str
    feature: str
    seed: int
    bug: str = ""
    rounds: int = 2


class Simulation:
    """Each process is a generator that yields how long it sleeps."""

    def __init__(self, setup):
        """Run until the operator is done."""
        self.setup, self.random = setup, Random(repr(replace(setup, bug="")))  # noqa: S311 - seeded
        self.roots = {name: roots for name, _, roots, _ in LAYOUTS[setup.layout]}
        self.groups = {name: group for name, group, *_ in LAYOUTS[setup.layout]}
        self.header = _header(setup)
        self.state = self.first = initial_state(parse_trace(json.dumps(self.header), "").header)
        self.now, self.lines, self.queue, self.numbers = 1.0, [], [], count(10)
        self.scheduled, self.running, self.is_faulty, self.is_done = set(), {}, False, False
        self.writers = 1 + setup.seed % 4
        self.spawn(self.operator())
        self.spawn(self.poller())
        while self.queue:
            self.now, _, process = heappop(self.queue)
            if (delay := next(process, None)) is not None:
                self.spawn(process, delay)

    def text(self, view, *, polls=True):
        """Return the lines that a view has. All have the writes, and what no start implies."""
        sources = {"any", *(VIEWS if view == "both" else [view]), *["poll"] * polls}
        lines = sorted(
            (line for s, line in self.lines if s in sources), key=lambda line: line["at"]
        )
        return "".join(f"{json.dumps(line)}\n" for line in (self.header, *lines))

    def spawn(self, process, delay=0):
        heappush(self.queue, (self.now + delay, next(self.numbers), process))

    def log(self, source, event, **fields):
        line = {"at": round(self.now, 6), **msgspec.to_builtins(event), **fields}
        self.lines.append((source, line))
        return line

    def apply(self, event):
        """Take the outcome that does least at once, and in which no restore fails."""
        outcome = min(step(self.state, event, RULES), key=_preference)
        self.state = outcome.state
        for name in self.roots:
            label = self.state.resource_state(name)
            if label == "Online" and name not in self.running:
                self.start_application(name)
            elif label != "Online" and self.running.pop(name, None) and label == "OfflinePending":
                self.log("application", ev.Stopped(name, self.state.owner(name)))
        for internal in internal_events(self.state, RULES):
            if internal not in self.scheduled and not isinstance(internal, ev.DllTerminate):
                self.scheduled.add(internal)
                longest = 0.6 if isinstance(internal, _CAPTURES) else 0.25
                self.spawn(self.service(internal), self.random.uniform(0.03, longest))
        return outcome.status.value

    def service(self, event):
        yield 0
        self.scheduled.remove(event)
        if event not in internal_events(self.state, RULES):
            return
        if not isinstance(event, ev.RestoreCheckpoint):
            self.apply(event)
        elif event.checkpoint in {e.given for e in unrestored(RULES, self.state, event.resource)}:
            before, bug = self.state, self.is_faulty and event.resource == "A" and self.setup.bug
            self.state = replace(before, copies=self.first.copies) if bug else before
            self.apply(event)
            nodes = before.nodes if bug == "no restore" else self.state.nodes
            self.state = replace(self.state, copies=before.copies, nodes=nodes)

    def tree(self, name):
        node, roots = self.state.owner(name), self.roots[name]
        keys = self.state.registry(node)
        seen = {key: keys[key] for key in keys if any(is_under(root, key) for root in roots)}
        boxes = {
            node: dict(
                zip(
                    [BOX],
                    (b.keys for b in self.state.nodes[node].containers.values()),
                    strict=False,
                )
            )
        }
        return {"registry": {node: seen}, "containers": boxes, "whole_tree": True}

    def start_application(self, name):
        node, life = self.state.owner(name), next(self.numbers)
        self.running[name] = life
        self.log("application", ev.Started(name, node), observed=self.tree(name))
        for _ in range(self.writers):
            self.spawn(self.writer(name, node, life), self.random.uniform(0.01, 0.2))

    def writer(self, name, node, life):
        random, roots = self.random, self.roots[name]
        while self.running.get(name) == life:
            key, value = random.choice([*roots, f"{roots[0]}\\Conf"]), f"v{random.randrange(3)}"
            choices = [ev.RegSetValueEx(node, key, value, next(self.numbers))] * 12
            choices += [ev.RegDeleteValue(node, key, value)] * 4
            choices += ev.RegCreateKeyEx(node, f"{key}\\Job"), ev.RegDeleteTree(node, f"{key}\\Job")
            yield from self.call(random.choice(choices))
            yield random.uniform(0, 0.4)

    def call(self, event, source="any"):
        line = self.log(source, event)
        yield self.random.uniform(0.001, 0.02)
        line["returned"] = self.apply(event)
        yield self.random.uniform(0.001, 0.02)
        line["done"] = round(self.now, 6)
        return line

    def poll(self):
        owners = {group: self.state.owner(name) for name, group in self.groups.items()}
        return {"owners": owners, "states": {r: self.state.resource_state(r) for r in self.roots}}

    def poller(self):
        while not self.is_done:
            yield self.random.uniform(0.1, 0.7)
            self.log("poll", ev.Observe(), observed=self.poll())

    def request(self, event, source="operator"):
        """Make a call, wait for its work, and then read the states and the trees."""
        line = yield from self.call(event, source)
        while "OfflinePending" in self.poll()["states"].values() or any(
            not isinstance(e, _CAPTURES) for e in internal_events(self.state, RULES)
        ):
            assert self.now < line["at"] + 60, event
            yield 0.02
        if line["returned"] == 997 and self.setup.feature != "pending":
            line |= {"returned": 0, "done": round(self.now, 6)}
        yield 0.005
        self.log("operator", ev.Observe(), observed=self.poll())
        for name in self.running:
            self.log("operator", ev.Observe(), observed=self.tree(name))
        yield self.random.uniform(0.3, 0.8)

    def operator(self):
        for name in self.roots:
            yield from self.request(ev.OnlineClusterResource(name))
        for _ in range(self.setup.rounds):
            for action in (getattr(self, self.setup.feature), self.move):
                yield from action(self.random.choice([*self.roots]))
        # Only a right restore can bring this value to the other node, so each bug is visible.
        yield from self.call(ev.RegSetValueEx(self.state.owner("A"), KEY, "Last", 1))
        yield 1
        self.is_faulty = True
        yield from self.move("A")
        for name in reversed(self.roots):
            yield from self.request(ev.OfflineClusterResource(name))
        self.is_done = True

    def elsewhere(self, name):
        return next(node for node in NODES if node != self.state.owner(name))

    def move(self, name):
        yield from self.request(ev.MoveClusterGroup(self.groups[name], self.elsewhere(name)))

    pending = move

    def while_offline(self, *calls):
        for name in reversed(self.roots):
            yield from self.request(ev.OfflineClusterResource(name))
        self.log("any", ev.Observe(), observed=self.poll())
        for event in calls:
            yield 0.1
            yield from self.request(event, "any")
        for name in [name for name in self.roots if name not in self.running]:
            yield from self.request(ev.OnlineClusterResource(name))

    def offline(self, name):
        edit = ev.RegSetValueEx(self.state.owner(name), self.roots[name][0], "Port", 0)
        yield from self.while_offline(edit)

    def crash(self, name):
        node = self.state.owner(name)
        yield from self.request(ev.NodeCrash(node))
        yield from self.call(ev.NodeJoin(node), "operator")
        yield 0.1

    def fail(self, _):
        yield from self.request(ev.FailClusterResource(max(self.roots)), "any")

    def stored(self, name):
        for waits in (False, False, True):
            yield from self.call(ev.CaptureDelayPasses()) if waits else ()
            copies = {root: self.state.stored_copy(name, root) for root in self.roots[name]}
            self.log("any", ev.Observe(), observed={"stored": {name: copies}, "whole_tree": True})
            yield 0.3

    def backup(self, name):
        yield from self.call(ev.BackupClusterDatabase("D:\\Backup"))
        yield 0.5
        restore = ev.RestoreClusterDatabase("D:\\Backup", self.state.owner(name), force=True)
        yield from self.while_offline(restore, ev.NodeJoin(self.elsewhere(name)))

    def around_a_move(self, name, before, after):
        for event in (*before, None, *after):
            yield from self.call(event) if event else self.move(name)
            yield 0.2

    def lists(self, name):
        calls = [
            ev.ClusterResourceControl(name, f"CLUSCTL_RESOURCE_{verb}_REGISTRY_CHECKPOINT", key)
            for verb, key in [
                ("ADD", EXTRA),
                ("DELETE", self.roots[name][0]),
                ("ADD", self.roots[name][0]),
                ("DELETE", EXTRA),
            ]
        ]
        yield from self.around_a_move(name, calls[:2], calls[2:])

    def quorum(self, name):
        yield from self.around_a_move(name, map(ev.QuorumChange, ("full", "online")), [])

    def blocked(self, name):
        place = self.elsewhere(name), self.roots[name][0]
        before = ev.RegOpenKeyEx(*place), ev.RegSetKeySecurity(*place, writable=False)
        after = ev.RegCloseKey(*place), ev.RegSetKeySecurity(*place, writable=True)
        yield from self.around_a_move(name, before, after)

    def lost_copy(self, name):
        calls = ev.LoseStoredCopy(name, self.roots[name][0]), ev.RecreateCheckpoints(name)
        yield from self.around_a_move(name, calls, [])

    def containers(self, _):
        node = self.state.owner("A")
        keys = ev.CryptGenKey(node, BOX, f"keys {next(self.numbers)}")
        yield from self.around_a_move("A", [keys], [ev.CryptSetProvParam(node, BOX, writable=True)])

    def deletion(self, name):
        create = ev.CreateClusterResource("NEW", self.groups[name])
        yield from self.around_a_move(name, [create], [ev.DeleteClusterResource("NEW")])


def _preference(outcome):
    """The pending work breaks ties, because the order of a set varies between processes."""
    resources = [resource for _, resource in sorted(outcome.state.resources.items())]
    return (
        len(outcome.logged),
        len(outcome.moves),
        sum(resource.persistent_online for resource in resources),
        outcome.status.name,
        [(r.state.name, sorted(r.dirty), sorted(r.doubtful)) for r in resources],
        repr([*internal_events(outcome.state, RULES)]),
        len(outcome.state.copies),
    )


def _header(setup):
    boxes = [BOX] * (setup.feature == "containers")
    resources = [
        {
            "name": name,
            "group": group,
            "dependencies": needs,
            "registry_checkpoints": [{"key": root} for root in roots],
            "crypto_checkpoints": boxes * (name == "A"),
        }
        for name, group, roots, needs in LAYOUTS[setup.layout]
    ]
    groups = [{"name": "G", "owner": "N1"}, {"name": "H", "owner": "N2"}]
    cluster = {"format": "clusckpt-cluster/1", "nodes": NODES, "groups": groups}
    return {
        "format": "clusckpt-trace/1",
        "cluster": cluster | {"resources": resources},
        "registry": {n: {key: {"Port": n} for key in (KEY, INNER, OTHER, EXTRA)} for n in NODES},
        "containers": {node: dict.fromkeys(boxes, node) for node in NODES},
    }


def verdict(text, *, strict=True, budget=1):
    """Return the verdict word of `check`, with a question mark if it needs an assumption."""
    trace, options = parse_trace(text, "log"), CheckOptions(other_readings=False, strict=strict)
    done = decision_for(trace.header, BudgetedLines(trace.lines, budget), options)
    return done.judgement.kind.value + "?" * bool(done.assumptions)


def wrong_verdicts(setup, budget=1):
    """Yield each view of a correct run and of a faulty one that does not get its verdict."""
    correct, faulty = Simulation(setup), Simulation(replace(setup, bug=BUGS[setup.seed % 2]))
    cases = [(correct, view, polls) for view, polls in product(VIEWS, (False, True))]
    cases += [(faulty, view, setup.seed % 3 == 0) for view in VIEWS]
    for run, view, polls in cases:
        found = verdict(run.text(view, polls=polls), budget=budget)
        if found != ("violates" if run.setup.bug else "conforms"):
            yield run.setup, view, polls, found


def main(seeds=1):
    """Print each wrong verdict, and their number by feature."""
    wrong = Counter()
    for seed, (_, feature, layout) in enumerate(product(range(int(seeds)), FEATURES, LAYOUTS)):
        for case in wrong_verdicts(Setup(layout, feature, seed)):
            wrong[feature] += 1
            print(*case, flush=True)
    print(f"wrong verdicts, of {9 * len(LAYOUTS) * int(seeds)} for each feature:")
    print(*(f"{feature}: {wrong[feature]}" for feature in FEATURES), sep="\n")


if __name__ == "__main__":
    main(*sys.argv[1:])
