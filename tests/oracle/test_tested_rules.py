"""A rule counts as tested if breaking it would have failed the run, and only then.

Three rules are only exercised, and not tested, until a resource arrives on another node.
"""

import dataclasses
from random import Random

import pytest
from msgspec.structs import replace

import clusckpt
from clusckpt.oracle.common.policy import system_header
from clusckpt.oracle.coverage import NEED_AN_ARRIVAL
from clusckpt.oracle.coverage.basis import verdict_basis
from clusckpt.oracle.coverage.rule_coverage import rules_tested
from clusckpt.testkit.conformance.execution.calls import execute
from clusckpt.testkit.conformance.generators.clusters import walk_cluster
from clusckpt.testkit.conformance.programs import sandbox
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.planted import GALLERY
from clusckpt.testkit.systems.methods import event_of
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt_model.rules import MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.trace import Trace
from clusckpt_spec.register import RuleID
from tests.support.classes.plain_cluster import cluster_class
from tests.support.stateful import full_replicator
from tests.support.testkit.conformance.plain_bugs import PLAIN_BUGS

KEY, NODES = "Software\\App", ("N1", "N2")
BUGS = {bug.name: bug for bug in GALLERY}
# Rule 3's planted bugs restore late, which no read after the call shows, or damage another node.
BUGS["no restore"] = dataclasses.replace(
    BUGS["restore after online"],
    rulebook=dataclasses.replace(
        MSCS_PAGE_RULES, restores=lambda *_: frozenset(), waits=lambda *_: frozenset()
    ),
)
SEEDS = range(25)

ONLINE, OFFLINE = event_of("online", "R"), event_of("offline", "R")
WAIT, FAIL, CRASH = event_of("wait"), event_of("fail", "R"), event_of("crash", "N1")
MOVE, BACK = event_of("move", "G", "N2"), event_of("move", "G", "N1")
ADD, REMOVE = event_of("add_checkpoint", "R", KEY), event_of("remove_checkpoint", "R", KEY)
DELETE, BACKUP = events.DeleteClusterResource("R"), events.BackupClusterDatabase(sandbox.BACKUP)
OTHER = [event_of("move", "H", "N2"), event_of("online", "Q")]


def write(value=2, node="N1", key=KEY):
    return event_of("set_value", node, key, "Port", value)


NOISE = [ONLINE, OFFLINE, WAIT, FAIL, MOVE, BACK, write(1), write(3), write(4, "N2")]
NOISE += [write(key=f"{KEY}\\Sub"), event_of("delete_value", "N1", KEY, "Port"), REMOVE]


def variations(calls):
    """Yield programs that leave out some of the calls, and have others in between."""
    resources = [("R", "G", [KEY])] + [("Q", "H", [KEY])] * (OTHER[0] in calls)
    registry = {node: {KEY: {"Port": 1}} for node in NODES}
    start = ResetParams(walk_cluster(resources, NODES, "N1"), registry)
    for random in map(Random, SEEDS):
        varied = [call for call in calls if random.random() < 0.85]
        for call in random.choices(NOISE, k=random.randrange(4)):
            varied.insert(random.randrange(len(varied) + 1), call)
        yield Program(start, tuple(varied))


def run(system, program, rules, hidden=()):
    capabilities = system.initialize()
    observes = tuple(part for part in capabilities.observes if part not in hidden)
    return execute(system, replace(capabilities, observes=observes), program, [rules])


def compare(rule, calls, right, wrong, *how):
    claims, errors = set(), []
    for program in variations(calls):
        passed = run(right, program, *how)
        is_caught = any(run(system, program, *how).violation for system in wrong)
        assert (passed.violation, passed.fault) == (None, None)
        claims.add(is_claimed := rule in passed.exercised)
        assert passed.tested ^ passed.exercised <= NEED_AN_ARRIVAL
        if is_claimed != is_caught:
            errors.append((is_claimed, program.events))
    assert not errors
    assert claims == {True, False}


@pytest.mark.long(keep=["keep the checkpoint of a del*"])
@pytest.mark.parametrize(
    ("name", "calls", "hidden"),
    [
        ("skip capture", [ONLINE, write(), FAIL, ONLINE], ()),
        ("skip capture", [ONLINE, write(), FAIL, ONLINE], ("stored",)),
        ("capture while offline", [write(), MOVE, ONLINE], ()),
        ("capture while offline", [write(), MOVE, ONLINE], ("stored",)),
        ("no restore", [ONLINE, write(), MOVE], ()),
        ("keep the checkpoint of a deleted resource", [OFFLINE, DELETE], ()),
        ("lose checkpoints in a backup", [ONLINE, BACKUP], ()),
        ("one copy for a key name", [*OTHER, write(5, "N2"), ONLINE], ()),
        ("one copy for a key name", [*OTHER, write(5, "N2"), ONLINE], ("stored",)),
        ("pass codes to the resource DLL", [ONLINE, ADD], ()),
    ],
)
def test_each_of_the_seven_rules_is_claimed_if_its_planted_bug_fails(name, calls, hidden):
    bug = BUGS[name]
    wrong = [ModelSystem(bug.rulebook, behaviour=bug.behaviour)]

    compare(bug.rule, calls, ModelSystem(MSCS_PAGE_RULES), wrong, MSCS_PAGE_RULES, hidden)


NO_RESTORE = [f"no restore at a {time}" for time in ("start", "move", "failover", "restart")]


@pytest.mark.long(keep=["CKPT-OFFLINE-OVERWRITTEN-quirks2-calls2"])
@pytest.mark.parametrize(
    ("rule", "quirks", "calls"),
    [
        (RuleID.CAPTURE_ONLINE, ["skip capture"], [ONLINE, write(), WAIT, FAIL, ONLINE]),
        (RuleID.CAPTURE_ONLINE, ["skip capture"], [ONLINE, write(), WAIT, CRASH]),
        (RuleID.OFFLINE_OVERWRITTEN, ["capture while offline"], [write(), ONLINE]),
        (RuleID.RESTORE_BEFORE_ONLINE, NO_RESTORE, [ONLINE, write(), WAIT, CRASH]),
    ],
)
def test_claims_hold_for_a_class_whose_captures_are_delayed(rule, quirks, calls):
    right, *wrong = (ObjectSystem(cluster_class(quirk)) for quirk in ("", *quirks))

    compare(rule, calls, right, wrong, WINDOWS_OBSERVED_RULES)


CREATE, RESTORE = event_of("create_resource", "R", "G"), event_of("restore_backup", "N1")
BOX = sandbox.PLAIN_CONTAINERS[0]


@pytest.mark.long(keep=["CKPT-DELETED-WITH-RESOURCE-*"])
@pytest.mark.parametrize(
    ("rule", "bug", "calls"),
    [
        (
            RuleID.DELETED_WITH_RESOURCE,
            full_replicator.RecreatedNameInheritsCopies,
            [DELETE, CREATE, event_of("set_value", "N1", KEY, "New", 1), ONLINE],
        ),
        (
            RuleID.IN_BACKUP,
            full_replicator.BackupOmitsCopies,
            [ONLINE, BACKUP, write(), OFFLINE, RESTORE, ONLINE],
        ),
        (
            RuleID.CRYPTO_CONTAINERS,
            full_replicator.ExistingContainerIsKept,
            [
                event_of("generate_keys", "N2", BOX, "other"),
                event_of("generate_keys", "N1", BOX, "stored"),
                event_of("add_crypto_checkpoint", "R", BOX),
                MOVE,
                ONLINE,
            ],
        ),
    ],
)
def test_a_rule_of_a_feature_is_claimed_only_if_its_bug_fails(rule, bug, calls):
    outcomes = set()
    for program in variations(calls):
        if rule is RuleID.CRYPTO_CONTAINERS and calls[0] not in program.events:
            continue  # This bug does restore a container that the node lacks.
        right, wrong = (
            run(ObjectSystem(kind), program, WINDOWS_OBSERVED_RULES, hidden=["checkpoints"])
            for kind in (full_replicator.FullReplicator, bug)
        )
        outcomes.add((rule in right.exercised, bool(wrong.violation)))

    assert (True, False) not in outcomes
    assert {(True, True), (False, False)} <= outcomes


@pytest.mark.parametrize(
    ("calls", "is_tested"),
    [
        ((DELETE, CREATE), True),
        ((REMOVE, DELETE, CREATE), False),
        ((event_of("create_resource", "New", "G"),), False),
    ],
)
def test_an_empty_list_tests_deletion_only_if_the_name_had_a_checkpoint(calls, is_tested):
    program = Program(next(variations([])).start, calls)
    done = run(ObjectSystem(full_replicator.FullReplicator), program, WINDOWS_OBSERVED_RULES)

    assert (RuleID.DELETED_WITH_RESOURCE in done.tested) is is_tested


def test_a_recorded_trace_gets_the_claims_of_its_run():
    rules = WINDOWS_OBSERVED_RULES
    for program in variations([ONLINE, write(), WAIT, FAIL, ONLINE, MOVE]):
        done = run(ObjectSystem(cluster_class()), program, rules)
        trace = Trace(system_header(done.trace.header), done.trace.lines)

        assert rules_tested(trace, rules) == done.exercised
        assert {*verdict_basis(trace.header, trace.lines, rules).rules} == done.tested


def test_no_rule_about_data_is_tested_if_no_resource_starts(checkpoint_oracle):
    system = checkpoint_oracle.watch(cluster_class())
    system.set_value("N1", "Software\\Acme", "Port", 2)
    system.move("G", "N2")
    ((_, tested),) = checkpoint_oracle.verdicts()

    assert tested == (RuleID.MOVE_GROUP,)


@pytest.mark.long(keep=["-0-cases0"])
@pytest.mark.parametrize(
    ("quirk", "status", "cases"),
    [
        ("", 0, ["captured-while-online"]),
        ("skip capture", 1, ["captured-while-online"]),
        ("", 0, []),
        ("skip capture", 1, []),
    ],
)
def test_the_quick_suite_tests_capture_with_a_failure(quirk, status, cases):
    report = clusckpt.conform(
        cluster_class(quirk, ["wait", "fail", "state"]), suite="quick", shrink=False, cases=cases
    )

    assert report.status == status
    assert status or "capture was never tested" not in str(report)


def test_capture_is_not_tested_if_the_old_value_is_allowed_again():
    start = next(variations([])).start
    program = Program(start, (ONLINE, write(), WAIT, write(1), CRASH))
    right, wrong = (
        run(ObjectSystem(cluster_class(quirk)), program, WINDOWS_OBSERVED_RULES)
        for quirk in ("", "skip capture")
    )

    assert (RuleID.CAPTURE_ONLINE in right.tested, wrong.violation) == (False, None)


@pytest.mark.parametrize("differs", [False, True])
def test_instances_are_only_exercised_by_different_initial_values(differs):
    cluster = walk_cluster([("R", "G1", [KEY]), ("Q", "H", [KEY])], NODES, "N2")
    registry = {"N1": {KEY: {"Port": 1}}, "N2": {KEY: {"Port": 1 + differs}}}
    program = Program(ResetParams(cluster, registry), (ONLINE,))
    right, wrong = (
        run(ObjectSystem(cluster_class(quirk)), program, WINDOWS_OBSERVED_RULES)
        for quirk in ("", "one copy for a key name")
    )

    assert RuleID.INSTANCES not in right.tested
    assert (RuleID.INSTANCES in right.exercised, bool(wrong.violation)) == (differs, differs)


NEW_KEYS = [event_of("generate_keys", "N1", BOX, "k"), event_of("add_crypto_checkpoint", "R", BOX)]


@pytest.mark.long(keep=["CKPT-INSTANCES-calls1-hidden0"])
@pytest.mark.parametrize("hidden", [(), ("states", "owners")])
@pytest.mark.parametrize(
    ("rule", "calls"),
    [
        (RuleID.RESTORE_BEFORE_ONLINE, [write(3), ONLINE, write(), MOVE]),
        (RuleID.INSTANCES, [*OTHER, write(5, "N2"), ONLINE, MOVE]),
        (RuleID.CRYPTO_CONTAINERS, [*NEW_KEYS, ONLINE, MOVE]),
    ],
)
def test_a_rule_that_needs_an_arrival_is_tested_only_if_its_plain_bug_fails(rule, calls, hidden):
    claims = set()
    for program in variations(calls):
        right, wrong = (
            run(ObjectSystem(kind), program, WINDOWS_OBSERVED_RULES, hidden)
            for kind in (full_replicator.FullReplicator, PLAIN_BUGS[rule])
        )
        claims.add(rule in right.tested)

        assert wrong.violation or rule not in right.tested, program.events
    assert claims == {True, False}
