"""Microsoft's "Checkpointing" page as a Hypothesis state machine that tests the reference model.

Each `@rule` sends an event to the model, which returns every outcome that it allows. The
`@invariant` has one named check for each sentence of the page, and compares all those outcomes with
plain dictionaries (`ExpectedCluster`). The run then continues from one outcome.

Under `windows-observed` the first rule is weaker: a change must be stored only once the capture
delay has passed, or the resource has stopped in order.

The last tests show that the machine finds planted bugs.
"""

from collections import Counter

import pytest
from hypothesis import Phase, note, seed, settings
from hypothesis import strategies as st
from hypothesis.stateful import (
    Bundle,
    RuleBasedStateMachine,
    consumes,
    initialize,
    invariant,
    multiple,
    precondition,
    rule,
    run_state_machine_as_test,
)

from clusckpt_model.initial import initial_state
from clusckpt_model.rules import MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES
from clusckpt_model.steps import internal_events, step
from clusckpt_spec.api.control_codes import ControlCode
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header
from clusckpt_spec.register import RuleID
from clusckpt_spec.register.checkpointing_page import PAGE_RULES
from tests.support import seven_rules_bugs as planted
from tests.support.actual_cluster import Actual, copies_in
from tests.support.expected_cluster import ExpectedCluster, is_under, subtree
from tests.support.selection import sampled

NODES, OWNERS = ("N1", "N2", "N3"), {"G1": "N1", "G2": "N2"}
KEYS = ("APP", "APP\\DB", "APP\\DB\\LOG", "WEB")
THEOREM, NOTHING_ELSE, SUCCEEDS = "the main theorem", "nothing else changes", "valid calls succeed"

nodes, groups, keys = map(st.sampled_from, (NODES, [*OWNERS], KEYS))
values = st.sampled_from([7, 8, 9, "no value", "no key"])
choices = st.sampled_from([0, 0, 0, 1, 2, 3, 4, 5])
"""Selects an outcome. In the first, the request has finished."""


class SevenRules(RuleBasedStateMachine):
    """Three nodes, two groups, and resources whose roots may be equal, nested or disjoint."""

    resources = Bundle("resources")

    def __init__(self, rulebook, model, exercised):
        """`model` is the `step` function. `exercised` counts the comparisons for each rule."""
        super().__init__()
        self.rulebook, self.model, self.exercised = rulebook, model, exercised
        cluster = Cluster(
            CLUSTER_FORMAT, NODES, tuple(Group(g, owner=OWNERS[g]) for g in OWNERS), ()
        )
        # Each node begins with its own data, so that a missing restore shows.
        written = {node: {key: {"v": n} for key in KEYS} for n, node in enumerate(NODES)}
        trees = {node: dict.fromkeys(KEYS, n) for n, node in enumerate(NODES)}
        self.state = initial_state(Header(TRACE_FORMAT, cluster, registry=written))
        self.expected = ExpectedCluster(
            trees, {**OWNERS}, is_immediate=not rulebook.delays_captures
        )
        self.unchecked, self.event, self.length = [], None, 0

    def send(self, event, choice=0, effect=None, *, valid=False):
        """Apply an event, and continue from one outcome. `effect` is what a success should do.

        A `valid` call must be able to succeed in a healthy cluster with no pending resource.
        """
        note(f"    # {event}")
        self.length += 1
        results = self.outcomes(event, effect)
        if valid and self.is_settled():
            self.event = event
            self.require(SUCCEEDS, min((status for status, *_ in results), default=None), 0)
        if results:
            _, self.state, self.expected = results[choice % len(results)]
        # Whichever step the Cluster service takes next must be right too.
        for enabled in sorted(internal_events(self.state, self.rulebook), key=repr):
            self.outcomes(enabled)
        if self.expected.unsaved:
            self.outcomes(events.CaptureDelayPasses(), ExpectedCluster.wait)

    def is_settled(self):
        """Return whether every node is up, and the Cluster service has nothing left to do."""
        healthy = all(node.up for node in self.state.nodes.values())
        return healthy and not any(internal_events(self.state, self.rulebook))

    def outcomes(self, event, effect=None):
        """Return the status, state and expected state of each outcome, and queue their check."""
        outcomes, results = self.model(self.state, event, self.rulebook), []
        for outcome in sorted(outcomes, key=lambda o: (-len(o.moves), o.status, repr(o.moves))):
            expected = self.expected.next()
            for move in outcome.moves:
                names = [getattr(name, "folded", name) for name in move.arguments[:2]]
                expected.follow(move.action, *names or [None])
            if effect and outcome.status == 0:
                effect(expected)
            self.unchecked.append((event, self.state, expected, Actual(outcome.state)))
            results.append((outcome.status, outcome.state, expected))
        return results

    @initialize(
        target=resources,
        roots=st.tuples(keys, keys, keys),
        online=st.sampled_from(["", "A", "AB", "ABC"]),
    )
    def set_up(self, roots, online):
        """Begin where the rules apply: with checkpoints, and usually with online resources."""
        for resource, group, root in zip("ABC", ["G1", "G2", "G2"], roots, strict=True):
            self.create(resource, group)
            self.add_checkpoint(resource, root)
        self.length = 0
        for resource in online:
            self.start(resource, 0)
        return multiple("C", "B", "A")

    def create(self, resource, group):
        """Create an offline resource."""

        def effect(expected):
            expected.groups[resource], expected.states[resource] = group, "stopped"

        self.send(events.CreateClusterResource(resource, group), effect=effect)

    @precondition(lambda self: all(node.up for node in self.state.nodes.values()))
    @rule(target=resources, resource=consumes(resources), group=groups)
    def delete_and_recreate(self, resource, group):
        """Both calls fail while the resource runs. Otherwise the new one inherits nothing."""
        own = self.expected.checkpoints(resource)
        event, valid = events.DeleteClusterResource(resource), self.expected.is_stopped(resource)
        self.send(event, effect=lambda expected: [*map(expected.remove, own)], valid=valid)
        self.create(resource, group)
        return resource

    @rule(resource=resources, root=keys)
    def add_checkpoint(self, resource, root):
        """Add a root, which fails if it is listed or does not exist."""
        event = events.ClusterResourceControl(resource, ControlCode.ADD_REGISTRY_CHECKPOINT, root)
        own = resource, root
        valid = own not in self.expected.copies and bool(self.expected.tree(own))
        self.send(event, effect=lambda expected: expected.add(own), valid=valid)

    @rule(resource=resources, root=keys)
    def remove_checkpoint(self, resource, root):
        """Remove a root, which fails unless it is listed."""
        event = events.ClusterResourceControl(
            resource, ControlCode.DELETE_REGISTRY_CHECKPOINT, root
        )
        valid = (resource, root) in self.expected.copies
        self.send(event, effect=lambda expected: expected.remove((resource, root)), valid=valid)

    @rule(node=nodes, key=keys, value=values)
    def edit(self, node, key, value):
        """Set or delete a value, or delete a tree, on any node."""
        old = subtree(self.expected.registries[node], key)
        event, new = {
            "no key": (events.RegDeleteTree(node, key), {}),
            "no value": (events.RegDeleteValue(node, key, "v"), old | {key: None}),
        }.get(value, (events.RegSetValueEx(node, key, "v", value), old | {key: value}))
        self.send(
            event,
            effect=lambda expected: expected.edit(node, key, new),
            valid=isinstance(value, int),
        )

    @rule(
        resource=resources,
        number=st.integers(0, 3),
        value=values,
        then=st.sampled_from(["", "wait", "snapshot"]),
    )
    def edit_settings(self, resource, number, value, then):
        """Edit a checkpointed key on the owner. An arbitrary edit would seldom hit one."""
        roots = [root for _, root in self.expected.checkpoints(resource)]
        own = [key for key in KEYS if any(is_under(root, key) for root in roots)] or KEYS
        self.edit(self.expected.owner(resource), own[number % len(own)], value)
        if then == "wait":
            self.wait()
        elif then == "snapshot" and roots:  # The next edit then comes in the middle of a capture.
            self.send(events.TakeSnapshot(resource, min(roots)))

    @precondition(lambda self: self.rulebook.delays_captures)
    @rule()
    def wait(self):
        """Let the capture delay pass."""
        self.send(events.CaptureDelayPasses(), effect=ExpectedCluster.wait)

    @rule(resource=resources, choice=choices)
    def start(self, resource, choice):
        """Ask for a resource to come online."""
        self.send(events.OnlineClusterResource(resource), choice, valid=True)

    @precondition(lambda self: {*self.expected.states.values()} != {"stopped"})
    @rule(resource=resources, fails=st.booleans(), choice=choices)
    def stop(self, resource, fails, choice):
        """Take a resource offline in order, or let it fail."""
        self.send(
            (events.FailClusterResource if fails else events.OfflineClusterResource)(resource),
            choice,
        )

    @rule(group=groups, node=nodes, choice=choices)
    def move(self, group, node, choice):
        """Move a group, perhaps to the node of the other one."""
        self.send(events.MoveClusterGroup(group, node), choice, valid=True)

    @rule(node=nodes)
    def crash_or_join(self, node):
        """Crash a node, or bring back the one that is down."""
        down = [name for name in NODES if not self.state.nodes[name].up]
        self.send(events.NodeJoin(down[0]) if down else events.NodeCrash(node))

    @precondition(lambda self: any(internal_events(self.state, self.rulebook)))
    @rule(number=st.integers(0, 7))
    def service_step(self, number):
        """Let the Cluster service take one step of a start, a stop, a capture or a failover."""
        enabled = sorted(internal_events(self.state, self.rulebook), key=repr)
        self.send(enabled[number % len(enabled)])

    @precondition(lambda self: self.expected.backup != self.expected.copies)
    @rule()
    def back_up(self):
        """Back up the cluster database."""
        self.send(events.BackupClusterDatabase("B"), effect=ExpectedCluster.back_up, valid=True)

    @precondition(lambda self: self.expected.backup is not None and self.state.nodes["N1"].up)
    @rule()
    def try_the_backup(self):
        """A backup includes the checkpoints only if a database restore would bring them back."""
        self.event = events.RestoreClusterDatabase("B", "N1", force=True)
        (outcome,) = self.model(self.state, self.event, self.rulebook)
        self.require(RuleID.IN_BACKUP, copies_in(outcome.state), self.expected.backup)

    def require(self, name, actual, expected):
        """Compare, and count that a rule was exercised."""
        self.exercised[name] += 1
        assert actual == expected, f"{name} is violated after {self.length} events: {self.event}"

    @invariant()
    def every_outcome_obeys_the_page(self):
        """Check the events in order, so that the first wrong one names the rule."""
        for event, before, expected, actual in self.unchecked:
            self.event = event
            if isinstance(event, events.ClusterResourceControl):
                self.code_is_not_passed_to_the_dll(Actual(before), actual)
            if isinstance(event, events.DeleteClusterResource | events.CreateClusterResource):
                self.checkpoint_is_deleted_with_its_resource(event.resource, before, actual)
            if isinstance(event, events.BackupClusterDatabase):
                self.backup_includes_checkpoints(expected, actual)
            self.tree_is_restored_before_online(expected, actual)
            self.online_change_is_stored(expected, actual)
            self.offline_change_is_overwritten(expected, actual)
            self.instances_overwrite_each_other(expected, actual)
            self.setting_survives(expected, actual)
            self.nothing_is_captured_while_offline(expected, actual)
            for part in ("registries", "copies", "backup"):
                self.require(NOTHING_ELSE, getattr(actual, part), getattr(expected, part))
        self.unchecked.clear()

    def online_change_is_stored(self, expected, actual):
        """Rule 1.

        "Whenever anything changes on the checkpointed registry tree and the resource is online, the
        Cluster service stores a copy of the tree on the quorum resource."
        """
        for own in sorted(expected.captured):
            self.require(RuleID.CAPTURE_ONLINE, actual.copies.get(own), expected.copies[own])
        for own in sorted(expected.due & expected.settings.keys()):
            self.require(RuleID.CAPTURE_ONLINE, actual.copies.get(own), expected.settings[own])

    def offline_change_is_overwritten(self, expected, actual):
        """Rule 2.

        "A change made to a checkpointed key while the resource is offline will be overwritten with
        the checkpointed data when the application comes online."
        """
        for own in sorted(expected.edited - expected.captured):
            self.require(RuleID.OFFLINE_OVERWRITTEN, actual.copies.get(own), expected.copies[own])
        for own in sorted(expected.overwritten & expected.settings.keys()):
            self.exercised["overwrites"] += 1
            self.require(
                RuleID.OFFLINE_OVERWRITTEN, actual.tree(expected, own), expected.copies[own]
            )

    def nothing_is_captured_while_offline(self, expected, actual):
        """Rule 2 also covers a key that was changed on a node before the resource moved there."""
        for own, tree in sorted(expected.copies.items()):
            if expected.is_stopped(own[0]) and expected.tree(own) != tree:
                self.require(RuleID.OFFLINE_OVERWRITTEN, actual.copies.get(own), tree)

    def tree_is_restored_before_online(self, expected, actual):
        """Rule 3.

        "If the resource moves to another node, the Cluster service restores the registry tree from
        the quorum resource log file to the registry on the new node before the resource is brought
        online."
        """
        if expected.started or expected.has_restored:
            self.require(
                RuleID.RESTORE_BEFORE_ONLINE, expected.started & expected.unrestored, set()
            )
            self.require(RuleID.RESTORE_BEFORE_ONLINE, actual.registries, expected.registries)

    def checkpoint_is_deleted_with_its_resource(self, resource, before, actual):
        """Rule 4: "If the resource is deleted, the checkpoint is deleted"."""
        if resource not in actual.states or resource not in before.resources:
            self.exercised["deletions"] += any(own[0] == resource for own in before.copies)
            self.require(
                RuleID.DELETED_WITH_RESOURCE, [c for c in actual.copies if c[0] == resource], []
            )

    def backup_includes_checkpoints(self, expected, actual):
        """Rule 5.

        "Checkpoints are included in backups created by the BackupClusterDatabase function."
        """
        self.require(RuleID.IN_BACKUP, actual.backup, expected.copies)

    def instances_overwrite_each_other(self, expected, actual):
        """Rule 6. Until they meet on one node, each instance has its own copy.

        "If Resource A[1] fails over to node 0, the Cluster service will replace data[0] with
        data[1] in checkpoint A."
        """
        roots = {root for _, root in expected.captured}
        for own in sorted(expected.copies.keys() - expected.captured):
            if own[1] in roots:
                self.require(RuleID.INSTANCES, actual.copies.get(own), expected.copies[own])
        for own in sorted(expected.collided):
            self.exercised["collisions"] += 1
            self.require(RuleID.INSTANCES, actual.tree(expected, own), expected.tree(own))

    def code_is_not_passed_to_the_dll(self, before, actual):
        """Rule 7. The model has no DLL, so all that can show is a resource that fails.

        "The Cluster service does not pass any of the control codes involved with checkpointing to
        resource DLLs."
        """
        if ResourceState.ONLINE in before.states.values():
            self.require(RuleID.NOT_PASSED_TO_DLL, actual.states, before.states)

    def setting_survives(self, expected, actual):
        """The main theorem: a setting under a root is there whenever its resource is online."""
        for own, tree in sorted(expected.settings.items()):
            if actual.states.get(own[0]) is ResourceState.ONLINE:
                self.require(THEOREM, actual.tree(expected, own), tree)


SEVEN = [rule.id for rule in PAGE_RULES]
SHRUNK = ("skip capture", "capture while offline", "restore after online")
SIZE = settings(
    max_examples=400,
    report_multiple_bugs=False,
    database=None,
    stateful_step_count=30,
    phases=[Phase.generate, Phase.shrink],
    deadline=None,
)


def run(rulebook, model=step, number=0, size=SIZE):
    """Run the machine with a seed, and return how often it exercised each rule."""
    exercised = Counter()
    run_state_machine_as_test(
        seed(number)(lambda: SevenRules(rulebook, model, exercised)), settings=size
    )
    return exercised


@pytest.mark.parametrize(
    "rulebook", [MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES], ids=["mscs-page", "windows-observed"]
)
@pytest.mark.rule("CKPT-CAPTURE-ONLINE", "CKPT-OFFLINE-OVERWRITTEN", "CKPT-RESTORE-BEFORE-ONLINE")
@pytest.mark.rule("CKPT-DELETED-WITH-RESOURCE", "CKPT-IN-BACKUP", "CKPT-INSTANCES")
@pytest.mark.rule("CKPT-NOT-PASSED-TO-DLL")
def test_the_model_obeys_the_seven_rules(rulebook):
    exercised = run(rulebook)

    assert [
        name
        for name in (*SEVEN, THEOREM, "collisions", "deletions", "overwrites")
        if exercised[name] < 25
    ] == []


@pytest.mark.thorough
@pytest.mark.parametrize("name", [name for name in planted.BUGS if name not in SHRUNK])
def test_a_planted_bug_is_found(name):
    bug = planted.BUGS[name]

    with pytest.raises(AssertionError, match=f"{planted.NAMED[bug.rule]} is violated"):
        run(bug.rulebook, bug.behaviour, size=settings(SIZE, phases=[Phase.generate]))


@pytest.mark.thorough
@pytest.mark.parametrize("bug", sampled(planted.BUGS, *SHRUNK))
def test_a_planted_bug_is_found_shrunk_and_named(bug):
    name, length = planted.shrunk_failure(run, planted.BUGS[bug], 0)

    assert name == planted.NAMED[planted.BUGS[bug].rule]
    assert length <= 10


@pytest.mark.thorough
@pytest.mark.parametrize("refused", planted.NEEDED_CALLS)
def test_a_model_cannot_pass_by_refusing_calls(refused):
    def model(state, event, rules):
        return frozenset() if isinstance(event, refused) else step(state, event, rules)

    with pytest.raises(AssertionError, match=SUCCEEDS):
        run(MSCS_PAGE_RULES, model)


if __name__ == "__main__":
    planted.print_table(run)
