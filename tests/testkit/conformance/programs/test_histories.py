"""A default run covers every small history, on both routes, and finds the bugs that need one."""

from contextlib import suppress
from itertools import product

import pytest
from hypothesis import Phase, seed, settings
from hypothesis.stateful import run_state_machine_as_test

import clusckpt
from clusckpt import MemoryCopier
from clusckpt.stateful import CheckpointMachine, clusters
from clusckpt.stateful.coverage import take_reports
from clusckpt.testkit.conformance import execute
from clusckpt.testkit.conformance.execution.tolerances import tolerant_rulebook
from clusckpt.testkit.conformance.generators.awkward_data import catalogue
from clusckpt.testkit.conformance.generators.clusters import node_names, walk_cluster
from clusckpt.testkit.conformance.generators.histories import history_programs
from clusckpt.testkit.systems.methods import OPERATIONS, operations_of
from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt_model.registry import value_of
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.readings import WINDOWS_OBSERVED

ROOT = "Software\\App"
TREES = [(), (("", "a", 1),), (("", "a", 2),), (("", "b", 1), ("\\a\\b", "a", 1))]


def entries(tree):
    return {(key, None) for key in tree} | {(key, name) for key in tree for name in tree[key]}


class _Correct(MemoryCopier):
    def capture(self, node, root):
        return self.read_tree(node, root)

    def restore(self, node, root, copy):
        self.delete_key(node, root)
        self.write_tree(node, copy)


def recording(runs):
    """Return a class that records the tree at each transfer, without the generator's help."""

    class Recorder(_Correct):
        def __init__(self, cluster, registry):
            self.steps, self.down, self.depth, self.group = [], set(), 0, cluster.groups[0].name
            self.is_stopped = False
            runs.append(self.steps)
            super().__init__(cluster, registry)

        def note(self, transfer, call, *arguments):
            if not self.depth and transfer:
                tree = self.read_tree(self.owner(self.group), ROOT) or {}
                values = [(k[len(ROOT) :], *pair) for k in tree for pair in tree[k].items()]
                step = (*values,), transfer
                is_same = self.steps[-1:] == [(step[0], "capture")] and self.has_waited
                self.steps[len(self.steps) - is_same :] = [step]
                self.has_waited = transfer == "capture"
            self.depth += 1
            call(*arguments)
            self.depth -= 1

        def move(self, group, node):
            self.note("move", super().move, group, node)

        def offline(self, resource):
            self.note("restart", super().offline, resource)

        def crash(self, node):
            self.down.add(node)
            kind = f"failover with {len(self.down)} down" * (node == self.owner(self.group))
            self.note(kind, super().crash, node)

        def join(self, node):
            self.down.remove(node)
            self.note("", super().join, node)

        def wait(self):
            self.has_waited = False
            self.note("capture", super().wait)

    return Recorder


def missing_histories(runs, failover):
    seen = {(*steps[n : n + 3],) for steps in runs for n in range(len(steps))}
    transfers = [[kind] * 3 for kind in ("move", "restart", failover)]
    transfers.append([failover, "capture", failover])
    wanted = [
        (*zip(trees, t, strict=True),) for trees in product(TREES, repeat=3) for t in transfers
    ]
    assert len(wanted) == 256
    return [history for history in wanted if history not in seen]


def missing_transfers(runs, failover):
    seen = {(*(kind for _, kind in steps[n : n + 3]),) for steps in runs for n in range(len(steps))}
    return {*product(("move", "restart", "capture", failover), repeat=3)} - seen


def run_machine(system, **members):
    members |= {"create_system": system, "artifacts": None}
    machine = seed(0)(type("Machine", (CheckpointMachine,), members))
    how = settings(
        machine.TestCase.settings, max_examples=100, database=None, phases=[Phase.generate]
    )
    take_reports()
    run_state_machine_as_test(machine, settings=how)
    return "".join(take_reports())


@pytest.mark.long
def test_default_run_of_conform_has_every_history():
    runs = []
    report = clusckpt.conform(recording(runs), seed=0)

    assert missing_histories(runs, "failover with 2 down") == []
    assert missing_transfers(runs, "failover with 2 down") == set()
    assert (report.verdict, report.programs, report.small_histories) == ("conforms", 200, 256)
    assert "passed all 256 small histories" in str(report)


def test_a_short_run_counts_the_histories_that_it_left_out():
    report = clusckpt.conform(recording([]), budget=1)

    assert (report.small_histories, report.possible_histories) == (0, 256)


@pytest.mark.long
def test_default_run_of_the_machine_has_every_history():
    runs = []
    text = run_machine(recording(runs))

    assert missing_histories(runs, "failover with 1 down") == []
    assert missing_transfers(runs, "failover with 1 down") == set()
    assert "100 examples" in text
    assert "Passed all 256 small histories" in text
    assert len(missing_histories(runs[:10], "failover with 1 down")) > 240


class _DeletedStaysDeleted(_Correct):
    """A value that returns with its old data is not captured again."""

    def __init__(self, cluster, registry):
        self.deleted, self.last = set(), set()
        super().__init__(cluster, registry)

    def capture(self, node, root):
        tree = self.read_tree(node, root)
        now = {(key, *pair) for key in tree for pair in tree[key].items()}
        self.deleted |= {e for e in self.last - now if e[:2] not in entries(tree)}
        self.last = now
        return {
            k: {n: v for n, v in tree[k].items() if (k, n, v) not in self.deleted} for k in tree
        }


class _ValueHidesSubkey(_Correct):
    def restore(self, node, root, copy):
        names = {f"{root}\\{name}\\" for name in self.read_key(node, root) or ()}
        kept = {k: v for k, v in copy.items() if not f"{k}\\".startswith((*names,))}
        super().restore(node, root, kept)


class _ForgetsEarlierCrash(_Correct):
    """A restore that begins while two nodes are down is skipped."""

    down = 0

    def crash(self, node):
        self.down += 1
        super().crash(node)

    def join(self, node):
        self.down -= 1
        super().join(node)

    def restore(self, node, root, copy):
        if self.down < 2:
            super().restore(node, root, copy)


class _MassDeleteGuard(_Correct):
    def restore(self, node, root, copy):
        had = entries(self.read_tree(node, root) or {})
        if len(had) <= 50 or len(had - entries(copy)) <= 0.9 * len(had):
            self.delete_key(node, root)
        self.write_tree(node, copy)


class _MassChangeGuard(_Correct):
    """A capture that would replace nearly all of a large tree keeps the old copy."""

    def __init__(self, cluster, registry):
        self.last = {}
        super().__init__(cluster, registry)

    def capture(self, node, root):
        tree, old = self.read_tree(node, root), self.last
        if sum(k in old and old[k] != values for k, values in tree.items()) <= 50:
            self.last = tree
        return self.last


class _IgnoresChangeOfType(_Correct):
    """A value whose bytes stay the same is not captured again."""

    def __init__(self, cluster, registry):
        self.last = {}
        super().__init__(cluster, registry)

    def capture(self, node, root):
        tree = self.read_tree(node, root)
        for name, old in self.last.get(root, {}).items():
            new = tree[root].get(name)
            if new is not None and value_of("", new).content == value_of("", old).content:
                tree[root][name] = old
        self.last = tree
        return tree


def programs_for(operations, nodes=3, exclusions=()):
    cluster = walk_cluster([("R1", "G1", [ROOT])], node_names(nodes), "N1")
    return history_programs(ResetParams(cluster, {"N1": {ROOT: {"v": 1}}}), operations, exclusions)


@pytest.mark.parametrize(
    "bug",
    [
        _DeletedStaysDeleted,
        _ValueHidesSubkey,
        _ForgetsEarlierCrash,
        _MassDeleteGuard,
        _MassChangeGuard,
        _IgnoresChangeOfType,
    ],
)
def test_fixed_programs_find(bug):
    system, rules = ObjectSystem(bug), [tolerant_rulebook(WINDOWS_OBSERVED)]
    capabilities = system.initialize()
    programs = programs_for(operations_of(capabilities))
    likely_first = programs[-3:] if bug.__name__.startswith(("_Mass", "_Ign")) else programs

    assert any(execute(system, capabilities, p, rules).violation for p, *_ in likely_first)


def test_machine_on_drawn_clusters_has_two_nodes_down(monkeypatch):
    monkeypatch.setattr("clusckpt.stateful.fixed_programs.BEFORE_HISTORIES", 0)
    with pytest.raises(clusckpt.stateful.RuleBroken):
        run_machine(_ForgetsEarlierCrash, cluster=clusters(dependencies=False))

    assert take_reports() == []


@pytest.mark.parametrize(
    ("absent", "nodes", "histories"),
    [("", 3, 256), ("join", 3, 192), ("wait", 2, 128), ("", 1, 128), ("delete_value", 2, 0)],
)
def test_only_offered_transfers_count(absent, nodes, histories):
    programs = programs_for([name for name in OPERATIONS if name != absent], nodes)

    assert sum(entry.histories for entry in programs) == histories


def test_large_changes_can_be_excluded():
    def most_keys(exclusions):
        programs = programs_for(OPERATIONS, exclusions=exclusions)
        return max(len({getattr(call, "key", "") for call in p.events}) for p, *_ in programs)

    assert most_keys(["large-trees"]) < 10 < most_keys([])


@pytest.mark.parametrize("retype", [int, float, lambda text: {"true": True}[text]])
def test_awkward_data_has_text_that_changes_if_it_is_retyped(retype):
    changed = []
    for _, _, value in catalogue():
        with suppress(ValueError, KeyError):
            changed += [value] if type(value) is str and str(retype(value)) != value else []

    assert changed
