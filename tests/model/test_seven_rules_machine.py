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
from tests.support.model import seven_rules_bugs as planted
from tests.support.model.actual_cluster import Actual, copies_in
from tests.support.model.expected_cluster import (
    BOX,
    CONTAINER,
    ExpectedCluster,
    is_under,
    plain_name,
    subtree,
)

NODES, OWNERS = ("N1", "N2", "N3"), {"G1": "N1", "G2": "N2"}
KEYS = ("APP", "APP\\DB", "APP\\DB\\LOG", "WEB")
THEOREM, NOTHING_ELSE, SUCCEEDS = "the main theorem", "nothing else changes", "valid calls succeed"
UNDOCUMENTED = [code for code in ControlCode if "TYPE_" in code.name or "_EX" in code.name]
"""No source says what these codes do. They must return, and change nothing."""

nodes, groups, keys = map(st.sampled_from, (NODES, [*OWNERS], KEYS))
values = st.sampled_from([7, 8, 9, "no value", "no key", "empty subkey"])
roots = st.sampled_from([*KEYS, BOX])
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
        trees = {node: dict.fromkeys([*KEYS, BOX], n) for n, node in enumerate(NODES)}
        boxes = {node: {CONTAINER: str(n)} for n, node in enumerate(NODES)}
        self.state = initial_state(
            Header(TRACE_FORMAT, cluster, registry=written, containers=boxes)
        )
        self.expected = ExpectedCluster(
            trees, {**OWNERS}, is_immediate=not rulebook.delays_captures
        )
        self.unchecked, self.failures, self.length = [], [], 0
        self.is_rolled_back = False

    def send(self, event, choice=0, effect=None, *, valid=False):
        """Apply an event, and continue from one outcome. `effect` is what a success should do.

        A `valid` call must be able to succeed in a healthy cluster with no pending resource.
        """
        note(f"    # {event}")
        self.length += 1
        self.exercised["events after a database restore"] += self.is_rolled_back
        results = self.outcomes(event, effect)
        if valid and self.is_settled():
            best = min((status for status, *_ in results), default=None)
            self.require(SUCCEEDS, "status", best, 0)
            self.report(event)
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
                names = [*map(plain_name, move.arguments[:2])]
                expected.follow(move.action, *names or [None])
            if effect and outcome.status == 0:
                effect(expected)
            self.unchecked.append((event, self.state, expected, outcome))
            results.append((outcome.status, outcome.state, expected))
        return results

    @initialize(
        target=resources,
        roots=st.tuples(roots, keys, roots),
        online=st.sampled_from(["", "A", "AB", "ABC"]),
    )
    def set_up(self, roots, online):
        """Begin where the rules apply: with checkpoints, and usually with online resources."""
        for resource, group, root in zip("ABC", ["G1", "G2", "G2"], roots, strict=True):
            self.create(resource, group)
            self.change_list(resource, root, "ADD")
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

    def control_call(self, resource, code, root):
        """Return the event of a control code, its effect, and whether it must succeed."""
        own = resource, BOX if "CRYPTO" in code.name else root
        given = CONTAINER if own[1] == BOX else root
        event = events.ClusterResourceControl(resource, code, None if "GET" in code.name else given)
        is_listed = own in self.expected.copies
        if code in UNDOCUMENTED or "GET" in code.name:
            return event, None, code not in UNDOCUMENTED
        if "DELETE" in code.name:
            return event, lambda expected: expected.remove(own), is_listed
        return event, lambda expected: expected.add(own), not is_listed and self.expected.tree(own)

    @rule(resource=resources, root=roots, verb=st.sampled_from(["ADD", "ADD", "DELETE"]))
    def change_list(self, resource, root, verb):
        """Add or remove the checkpoint of a root or of the key container."""
        code = ControlCode[f"{verb}_{'CRYPTO' if root == BOX else 'REGISTRY'}_CHECKPOINT"]
        event, effect, valid = self.control_call(resource, code, root)
        self.send(event, effect=effect, valid=valid)

    @rule(resource=resources, root=keys, while_pending=st.booleans())
    def try_every_control_code(self, resource, root, while_pending):
        """Rule 7 matters while the resource is pending: its DLL is busy, and may be the caller."""
        if while_pending:
            (self.start if self.expected.is_stopped(resource) else self.stop)(resource, choice=-1)
        is_up = self.state.nodes[self.expected.owner(resource)].up
        is_pending = self.expected.states[resource] in {"starting", "stopping"}
        self.exercised["codes while pending"] += is_pending
        name = RuleID.NOT_PASSED_TO_DLL if is_pending else SUCCEEDS
        for code in ControlCode:
            event, effect, valid = self.control_call(resource, code, root)
            statuses = [status for status, *_ in self.outcomes(event, effect)]
            is_answered = 0 in statuses if valid and is_up else bool(statuses)
            self.require(name, "answer", is_answered, expected=True)
            self.report(event)

    @rule(node=nodes, key=roots, value=values)
    def edit(self, node, key, value):
        """Set or delete a value, create or delete a key, or generate new keys, on any node."""
        subkey = f"{key}\\NEW"
        old = subtree(self.expected.registries[node], key)
        event, new = {
            "no key": (events.RegDeleteTree(node, key), {}),
            "no value": (events.RegDeleteValue(node, key, "v"), old | {key: None}),
            "empty subkey": (events.RegCreateKeyEx(node, subkey), {key: None, subkey: None} | old),
        }.get(value, (events.RegSetValueEx(node, key, "v", value), old | {key: value}))
        if key == BOX:
            value = value if isinstance(value, int) else 6
            event, new = events.CryptGenKey(node, CONTAINER, str(value)), {BOX: value}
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
        own = [key for key in (*KEYS, BOX) if any(is_under(root, key) for root in roots)] or KEYS
        self.edit(self.expected.owner(resource), own[number % len(own)], value)
        if then == "wait":
            self.wait()
        elif then == "snapshot" and roots:  # The next edit then comes in the middle of a capture.
            self.send(events.TakeSnapshot(resource, min(roots)))

    @rule(resource=resources, number=st.integers(0, 3), value=values)
    def edit_while_offline(self, resource, number, value):
        """The three steps of rule 2 would seldom follow each other by chance."""
        self.stop(resource, 0)
        self.edit_settings(resource, number, value, "")
        self.start(resource, 0)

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
    def stop(self, resource, choice, *, fails=False):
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
        """A backup includes the checkpoints only if a database restore brings them back.

        The run goes on from the restored database, once the other nodes have joined again.
        """
        event = events.RestoreClusterDatabase("B", "N1", force=True)
        (outcome,) = self.model(self.state, event, self.rulebook)
        self.require(
            RuleID.IN_BACKUP, "restored backup", copies_in(outcome.state), self.expected.backup
        )
        self.report(event)
        self.send(event, effect=ExpectedCluster.restore_database)
        for node in NODES[1:]:
            self.send(events.NodeJoin(node))
        self.is_rolled_back = True

    def require(self, name, assertion, actual, expected):
        """Compare, and count that a rule was exercised."""
        self.exercised.update([name, ("assertion", assertion)])
        if actual != expected:
            self.failures.append((str(name), assertion, actual, expected))

    def report(self, event):
        """Fail with every rule that an event has violated, the most specific one first."""
        assert not self.failures, "\n".join(
            f"{name} is violated after {self.length} events ({assertion}): {event}: "
            f"got {actual}, expected {expected}"
            for name, assertion, actual, expected in self.failures
        )

    @invariant()
    def every_outcome_obeys_the_page(self):
        """Check the events in order, so that the first wrong one names the rule."""
        for event, before, expected, outcome in self.unchecked:
            actual = Actual(outcome.state)
            if isinstance(event, events.ClusterResourceControl):
                self.code_is_not_passed_to_the_dll(Actual(before), actual)
                self.code_has_its_effect(event, outcome, expected, actual)
            if isinstance(event, events.DeleteClusterResource | events.CreateClusterResource):
                self.checkpoint_is_deleted_with_its_resource(event.resource, before, actual)
            if isinstance(event, events.BackupClusterDatabase):
                self.backup_includes_checkpoints(expected, actual)
            # Rules 6 and 2 are special cases of a restore, so they come before rule 3.
            self.instances_overwrite_each_other(expected, actual)
            self.offline_change_is_overwritten(expected, actual)
            self.tree_is_restored_before_online(expected, actual)
            self.online_change_is_stored(expected, actual)
            self.setting_survives(expected, actual)
            for part in ("registries", "copies", "backup"):
                self.require(NOTHING_ELSE, "rest", getattr(actual, part), getattr(expected, part))
            self.report(event)
        self.unchecked.clear()

    def code_has_its_effect(self, event, outcome, expected, actual):
        """The page's table of control codes: they add, delete and list a resource's checkpoints."""
        self.require(event.code.rule, "effect of a code", actual.copies, expected.copies)
        if outcome.output is not None and event.code not in UNDOCUMENTED:
            own = {root for _, root in expected.checkpoints(event.resource)}
            listed = own & {BOX} if "CRYPTO" in event.code.name else own - {BOX}
            self.require(event.code.rule, "list", {*map(plain_name, outcome.output)}, listed)

    def online_change_is_stored(self, expected, actual):
        """Rule 1.

        "Whenever anything changes on the checkpointed registry tree and the resource is online, the
        Cluster service stores a copy of the tree on the quorum resource."
        """
        for own in sorted(expected.captured):
            self.require(
                RuleID.CAPTURE_ONLINE, "capture", actual.copies.get(own), expected.copies[own]
            )
        for own in sorted(expected.due & expected.settings.keys()):
            self.require(
                RuleID.CAPTURE_ONLINE, "due capture", actual.copies.get(own), expected.settings[own]
            )

    def offline_change_is_overwritten(self, expected, actual):
        """Rule 2.

        "A change made to a checkpointed key while the resource is offline will be overwritten with
        the checkpointed data when the application comes online."
        """
        for own, tree in sorted(expected.copies.items()):
            is_changed = (
                expected.states[own[0]] in {"stopped", "starting"} and expected.tree(own) != tree
            )
            if (is_changed or own in expected.edited) and own not in expected.captured:
                self.require(RuleID.OFFLINE_OVERWRITTEN, "no capture", actual.copies.get(own), tree)
        for own in sorted(expected.overwritten):
            self.exercised["overwrites"] += 1
            is_restored = own in expected.settings and own in expected.started
            tree = expected.copies[own] if is_restored else expected.tree(own)
            self.require(RuleID.OFFLINE_OVERWRITTEN, "overwrite", actual.tree(expected, own), tree)

    def tree_is_restored_before_online(self, expected, actual):
        """Rule 3.

        "If the resource moves to another node, the Cluster service restores the registry tree from
        the quorum resource log file to the registry on the new node before the resource is brought
        online."
        """
        if expected.started or expected.has_restored:
            self.exercised["starts after a database restore"] += self.is_rolled_back
            self.require(
                RuleID.RESTORE_BEFORE_ONLINE, "order", expected.started & expected.unrestored, set()
            )
            self.require(
                RuleID.RESTORE_BEFORE_ONLINE, "restore", actual.registries, expected.registries
            )

    def checkpoint_is_deleted_with_its_resource(self, resource, before, actual):
        """Rule 4: "If the resource is deleted, the checkpoint is deleted"."""
        if resource not in actual.states or resource not in before.resources:
            self.exercised["deletions"] += any(own[0] == resource for own in before.copies)
            self.require(
                RuleID.DELETED_WITH_RESOURCE,
                "deletion",
                [c for c in actual.copies if c[0] == resource],
                [],
            )

    def backup_includes_checkpoints(self, expected, actual):
        """Rule 5.

        "Checkpoints are included in backups created by the BackupClusterDatabase function."
        """
        self.require(RuleID.IN_BACKUP, "backup", actual.backup, expected.copies)

    def instances_overwrite_each_other(self, expected, actual):
        """Rule 6. Until they meet on one node, each instance has its own copy.

        "If Resource A[1] fails over to node 0, the Cluster service will replace data[0] with
        data[1] in checkpoint A."
        """
        roots = {root for _, root in expected.captured}
        for own in sorted(expected.copies.keys() - expected.captured):
            if own[1] in roots:
                self.require(
                    RuleID.INSTANCES, "own copy", actual.copies.get(own), expected.copies[own]
                )
        for own in sorted(expected.collided):
            self.exercised["collisions"] += 1
            self.require(
                RuleID.INSTANCES, "collision", actual.tree(expected, own), expected.tree(own)
            )

    def code_is_not_passed_to_the_dll(self, before, actual):
        """Rule 7. The model has no DLL, so a code must return and leave the resource as it is.

        "The Cluster service does not pass any of the control codes involved with checkpointing to
        resource DLLs."
        """
        if ResourceState.ONLINE in before.states.values():
            self.require(RuleID.NOT_PASSED_TO_DLL, "state", actual.states, before.states)

    def setting_survives(self, expected, actual):
        """The main theorem: a setting under a root is there whenever its resource is online."""
        for own, tree in sorted(expected.settings.items()):
            if actual.states.get(own[0]) is ResourceState.ONLINE:
                self.require(THEOREM, "theorem", actual.tree(expected, own), tree)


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


UNSHRUNK = settings(SIZE, phases=[Phase.generate])
SEEDS = (0, 1, 2, 3)
"""The main test uses each, so that it does not depend on the luck of one."""


def run(rulebook, model=step, number=0, size=SIZE):
    """Run the machine with a seed, and return how often it exercised each rule."""
    exercised = Counter()
    run_state_machine_as_test(
        seed(number)(lambda: SevenRules(rulebook, model, exercised)), settings=size
    )
    return exercised


@pytest.mark.long(keep=["mscs-page", "windows-observed"])
@pytest.mark.gate(keep=["mscs-page"])
@pytest.mark.parametrize(
    ("rulebook", "seeds", "minimum"),
    [
        (MSCS_PAGE_RULES, SEEDS[:1], 1),
        (MSCS_PAGE_RULES, SEEDS, 25),
        (WINDOWS_OBSERVED_RULES, SEEDS[:1], 1),
        (WINDOWS_OBSERVED_RULES, SEEDS, 25),
    ],
    ids=["mscs-page", "mscs-page, all seeds", "windows-observed", "windows-observed, all seeds"],
)
@pytest.mark.rule("CKPT-CAPTURE-ONLINE", "CKPT-OFFLINE-OVERWRITTEN", "CKPT-RESTORE-BEFORE-ONLINE")
@pytest.mark.rule("CKPT-DELETED-WITH-RESOURCE", "CKPT-IN-BACKUP", "CKPT-INSTANCES")
@pytest.mark.rule("CKPT-NOT-PASSED-TO-DLL")
def test_the_model_obeys_the_seven_rules(rulebook, seeds, minimum):
    share = settings(SIZE, max_examples=80)
    exercised = sum((run(rulebook, number=number, size=share) for number in seeds), Counter())

    assert [
        name
        for name in (
            *SEVEN,
            THEOREM,
            "collisions",
            "deletions",
            "overwrites",
            "codes while pending",
            "events after a database restore",
            "starts after a database restore",
        )
        if exercised[name] < minimum
    ] == []
    assert {key[1] for key in exercised if isinstance(key, tuple)} <= {*planted.FIRST_TO_FAIL}


@pytest.mark.long(
    keep=[
        "r3-no-restore-while-a-node-is-down-0",
        "r4-failed-resource-leaves-copies-0",
        "r7-get-waits-for-a-busy-dll-0",
    ]
)
@pytest.mark.gate
@pytest.mark.parametrize("number", [0, 2])
@pytest.mark.parametrize("name", planted.EDITS)
def test_an_edit_of_the_model_is_found_under_its_rule(name, number):
    with planted.model_with(name) as model, pytest.raises(AssertionError) as failure:
        run(*model, number, UNSHRUNK)

    assert planted.first_rule(name, str(failure.value)) == planted.EDITS[name]["rule"]
    if number == 0:  # With this seed, no edit shows as a special case first.
        assert str(failure.value).startswith(f"{planted.EDITS[name]['rule']} is violated")


@pytest.mark.long(keep=["order-restore after online"])
@pytest.mark.gate
@pytest.mark.parametrize(("assertion", "name"), planted.FIRST_TO_FAIL.items())
def test_each_assertion_is_the_first_to_fail_for_some_bug(assertion, name):
    with planted.model_with(name) as model, pytest.raises(AssertionError) as failure:
        run(*model, planted.QUICK_SEEDS.get(name, 0), UNSHRUNK)

    assert f"events ({assertion})" in str(failure.value).splitlines()[0]


@pytest.mark.long(
    keep=[
        "lose checkpoints in a backup",
        "keep the checkpoint of a deleted resource",
        "restore on the wrong node",
        "hold on to a deleted root",
    ]
)
@pytest.mark.gate
@pytest.mark.parametrize("name", [name for name in planted.BUGS if name not in SHRUNK])
def test_a_planted_bug_is_found(name):
    """`.ci/long` also searches for each with seed 0, and shrinks it."""
    bug = planted.BUGS[name]

    with pytest.raises(AssertionError, match=f"{planted.NAMED[bug.rule]} is violated"):
        run(bug.rulebook, bug.behaviour, planted.QUICK_SEEDS.get(name, 0), UNSHRUNK)


@pytest.mark.long
@pytest.mark.parametrize("bug", planted.BUGS)
def test_a_planted_bug_is_found_shrunk_and_named(bug):
    name, length = planted.shrunk_failure(run, planted.BUGS[bug], 0)

    assert name == planted.NAMED[planted.BUGS[bug].rule]
    assert length <= 10


@pytest.mark.long(keep=["DeleteClusterResource"])
@pytest.mark.gate
@pytest.mark.parametrize("refused", planted.NEEDED_CALLS)
def test_a_model_cannot_pass_by_refusing_calls(refused):
    def model(state, event, rules):
        return frozenset() if isinstance(event, refused) else step(state, event, rules)

    with pytest.raises(AssertionError, match=SUCCEEDS):
        run(MSCS_PAGE_RULES, model)


if __name__ == "__main__":
    planted.print_table(run)
