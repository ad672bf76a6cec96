"""One class gets one verdict on every route, whichever optional methods it has."""

from random import Random

import pytest
from hypothesis import Phase, settings
from hypothesis.stateful import run_state_machine_as_test

import clusckpt
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken, Unspecified
from clusckpt.stateful import CheckpointMachine
from clusckpt.testkit.conformance import Plan
from clusckpt.testkit.conformance.program import Program
from clusckpt.testkit.conformance.result import session_for
from clusckpt.testkit.conformance.saved_traces import session_header
from clusckpt.testkit.systems.objects import ObjectSystem, event_of
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.trace import Trace
from tests.support.plain_cluster import OPTIONAL, cluster_class
from tests.support.selection import sampled

KEY, DEEP = "Software\\App", "Software\\App\\Sub\\Deep"
ROOTS = (RegistryCheckpoint(KEY),)

ONLINE, MOVE, BACK = ("online", "R"), ("move", "G", "N2"), ("move", "G", "N1")
WAIT, FAIL, CRASH = ("wait",), ("fail", "R"), ("crash", "N1")
WRITE, WRITE_DEEP = ("set_value", "N1", KEY, "Port", 2), ("set_value", "N1", DEEP, "Port", 3)

BUGS = {
    "skip capture": [ONLINE, WRITE, WAIT, CRASH],
    "capture without subkeys": [ONLINE, WRITE_DEEP, MOVE],
    "keep deleted keys in the copy": [ONLINE, WRITE_DEEP, MOVE, ("delete_key", "N2", DEEP), BACK],
    "capture while offline": [WRITE, ONLINE],
    "no restore at a start": [WRITE, ONLINE],
    "no restore at a move": [ONLINE, MOVE],
    "no restore at a failover": [ONLINE, WRITE, WAIT, CRASH],
    "no restore at a restart": [ONLINE, FAIL, WRITE, ONLINE],
    "restore to the old node": [ONLINE, MOVE],
    "merge instead of replace": [WRITE_DEEP, ONLINE],
    "one copy for a key name": [ONLINE],
    "no failover": [ONLINE, CRASH],
    "always pending": [ONLINE],
    "stray subkey": [ONLINE, WRITE_DEEP, MOVE],
}
VARIANTS = {
    "plain": [ONLINE, WRITE_DEEP, WAIT, FAIL, CRASH, ("join", "N1"), ONLINE, BACK],
    "captures at once": [ONLINE, WRITE, CRASH],
    "restarts at once": [ONLINE, WRITE, FAIL, WRITE_DEEP, MOVE],
    "a failover restarts": [ONLINE, FAIL, CRASH],
    "an open key blocks a restore": [("open_handle", "N2", KEY), ONLINE, MOVE],
}
CHOICES = {
    "restores on arrival at N2": [WRITE, MOVE, BACK],
    "replicates to N2": [ONLINE, WRITE, WAIT, MOVE, ("set_value", "N2", KEY, "Port", 4), WAIT],
}
PROGRAMS = BUGS | VARIANTS | CHOICES
OBSERVERS = {
    "always pending": "state",
    "stray subkey": "list_subkeys",
    "no restore at a restart": "state",
}


def start_for(quirk):
    """Only rule 6 needs a second instance."""
    resources = [Resource("R", "G", registry_checkpoints=ROOTS)]
    if quirk == "one copy for a key name":
        resources.append(Resource("Q", "H", registry_checkpoints=ROOTS))
    cluster = Cluster(
        CLUSTER_FORMAT, ("N1", "N2"), (Group("G", "N1"), Group("H", "N2")), (*resources,)
    )
    return ResetParams(cluster, {node: {KEY: {"Port": node}} for node in cluster.nodes})


def needed(quirk):
    return {OBSERVERS.get(quirk), *(call[0] for call in PROGRAMS[quirk])}


def outcome(target, calls, end):
    try:
        for name, *arguments in calls:
            getattr(target, name)(*arguments)
        end()
    except RuleBroken as error:
        return "unspecified" if isinstance(error, Unspecified) else "violates"
    return "conforms"


def checked(trace, **options):
    (report,) = clusckpt.check(trace, other_readings=False, **options).traces
    return report.verdict + " under an assumption" * bool(report.assumptions)


def machine_for(system):
    return type(
        "Machine",
        (CheckpointMachine,),
        {"create_system": system, "artifacts": None, "max_shrinks": 0},
    )


def verdicts(system, quirk):
    start, calls = start_for(quirk), PROGRAMS[quirk]
    machine = machine_for(system)()
    machine.reset(start.cluster, start.registry)
    found = {"machine": outcome(machine, calls, machine.teardown)}
    program = Program(start, tuple(event_of(*call) for call in calls))
    for mode, strict in (("", False), ("strict ", True)):
        oracle = CheckpointOracle(strict=strict)
        found[f"{mode}watch"] = outcome(oracle.watch(system, program.header), calls, oracle.check)
        found[f"{mode}check"] = checked(trace := oracle.trace, strict=strict)
        oracle.close()
    found["replay"] = clusckpt.replay(
        trace.header, trace.lines, clusckpt.WINDOWS_OBSERVED_RULES
    ).kind.value
    adapter = ObjectSystem(system)
    session = session_for(adapter, adapter.initialize(), Plan())
    execution = session.run_program(program)
    found["conform"] = execution.judgement.reports["windows-observed"].kind.value
    found["saved"] = checked(Trace(session_header(program.header, session), execution.trace.lines))
    return found


@pytest.mark.parametrize("equipment", ["fewest", "all", "random 1", "random 2"])
@pytest.mark.parametrize("quirk", PROGRAMS)
def test_every_route_gives_the_documented_verdict(quirk, equipment):
    some = Random(quirk + equipment).sample(OPTIONAL, 4)  # noqa: S311 - seeded
    more = {"fewest": (), "all": OPTIONAL}.get(equipment, some)
    found = verdicts(cluster_class(quirk, {*needed(quirk), *more}), quirk)
    expected = dict.fromkeys(found, "conforms" if quirk in VARIANTS else "violates")
    if quirk in CHOICES:
        expected |= dict.fromkeys(["machine", "watch", "check"], "unspecified")
        expected |= dict.fromkeys(["conform", "saved"], "conforms")

    assert found == expected


@pytest.mark.parametrize("quirk", BUGS)
def test_each_program_passes_without_its_bug(quirk):
    assert {*verdicts(cluster_class("", needed(quirk)), quirk).values()} == {"conforms"}


@pytest.mark.thorough
@pytest.mark.parametrize("quirk", sampled(PROGRAMS, "no restore at a failover", "stray subkey"))
def test_generated_programs_agree(quirk, request):
    if quirk == "replicates to N2":
        reason = "a known false alarm: a shared key must be replicated to every node or to none"
        request.applymarker(pytest.mark.xfail(reason=reason, raises=AssertionError))
    system = cluster_class(quirk, needed(quirk))
    report = clusckpt.conform(system, budget=200 if quirk in BUGS else 40, shrink=False)

    assert report.verdict == ("violates" if quirk in BUGS else "conforms"), str(report)


def test_the_machine_finds_a_failover_without_a_restore():
    machine = machine_for(cluster_class("no restore at a failover", ["wait", "crash"]))

    with pytest.raises(RuleBroken, match="CKPT-RESTORE-BEFORE-ONLINE"):
        run_state_machine_as_test(machine, settings=settings(phases=[Phase.generate]))
