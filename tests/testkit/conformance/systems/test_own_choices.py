"""Every combination of the offered choices conforms, and a choice excuses nothing else.

The reference model is the system under test. `PROGRAMS` has the situation of each ambiguity.
"""

from dataclasses import replace
from itertools import combinations
from random import Random
from typing import get_args
from unittest.mock import patch

import msgspec
import pytest

import clusckpt
from clusckpt.oracle import PRODUCT_READINGS
from clusckpt.oracle.decision import open_choices as underspecified
from clusckpt.oracle.decision import own_choices
from clusckpt.testkit import progress
from clusckpt.testkit.conformance import Plan, Program
from clusckpt.testkit.conformance.generators.search import budget
from clusckpt.testkit.conformance.suites.result import session_for
from clusckpt.testkit.conformance.suites.run import run
from clusckpt.testkit.conformance.suites.session import Session
from clusckpt.testkit.systems.methods import BACKUP
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_model.rules import rulebook
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats import events as e
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.trace import OwnChoice
from clusckpt_spec.readings import WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID
from tests.support.samples import TEST_DATA, matching, seeded_sample
from tests.support.testkit.conformance.databases import save_program

DATA = TEST_DATA / "traces/open-choices"
APP, SUB, OTHER = "Software\\App", "Software\\App\\Sub", "Software\\Other"
VIEWED, MISSING = "Software\\Viewed", "Software\\Nowhere"
KEYS = (APP, SUB, OTHER, VIEWED, "Software\\Wow6432Node\\Viewed")
ROOTS = RegistryCheckpoint(APP), RegistryCheckpoint(OTHER)
START = ResetParams(
    Cluster(
        CLUSTER_FORMAT,
        ("N1", "N2"),
        (Group("G", "N1"),),
        (Resource("R", "G", registry_checkpoints=ROOTS),),
    ),
    {node: {key: {"v": node} for key in KEYS} for node in ("N1", "N2")},
    {"N1": {"1\\\\Box": "keys", "1\\\\Box\\Inner": "keys"}},
)


def code(verb, text, kind="REGISTRY_CHECKPOINT", **fields):
    return e.ClusterResourceControl("R", f"CLUSCTL_RESOURCE_{verb}_{kind}", text, **fields)


def write(key, value, node="N1"):
    return e.RegSetValueEx(node, key, "v", value)


ONLINE, OFFLINE = e.OnlineClusterResource("R"), e.OfflineClusterResource("R")
MOVE, WAIT = e.MoveClusterGroup("G", "N2"), e.CaptureDelayPasses()
ADD_32 = code("ADD", VIEWED, "REGISTRY_CHECKPOINT_32BIT")
BOX = code("ADD", "1\\\\Box", "CRYPTO_CHECKPOINT")
BLOCKED = [write(APP, 1), write(OTHER, 2), e.RegOpenKeyEx("N1", APP), ONLINE, write(APP, 3), WAIT]
PROGRAMS = {
    "A6": [code("ADD", MISSING), write(MISSING, 1, "N2")],
    "A8": [code("ADD", f"{SUB}\\"), code("ADD", f"{MISSING}\\")],
    "A10": [ADD_32, code("ADD", VIEWED)],
    "A11": [ADD_32, code("DELETE", VIEWED)],
    "A20": [
        BOX,
        code("ADD", "1\\Microsoft Strong Cryptographic Provider\\Box", "CRYPTO_CHECKPOINT"),
    ],
    "A21": [code("ADD", "1\\\\Box\\Inner", "CRYPTO_CHECKPOINT")],
    "A22": [write(SUB, 4), code("ADD", SUB)],
    **dict.fromkeys(["A25", "A26", "A28"], BLOCKED),
    "A27": [e.LoseStoredCopy("R", APP), ONLINE],
    "A30": [OFFLINE, MOVE],
    "A31": [ONLINE, write(APP, 5), WAIT],
    "A33": [ONLINE, code("DELETE", OTHER)],
    "A35": [BOX, e.BackupClusterDatabase(BACKUP)],
    "A37": [code("ADD", VIEWED, access="Read")],
    "A41": [code("ADD", MISSING)],
    "A43": [ADD_32, e.BackupClusterDatabase(BACKUP)],
}
CHOICES = [
    (AmbiguityID(name), choice)
    for name, choice in map(str.split, get_args(OwnChoice))
    if WINDOWS_OBSERVED[name] != choice
]
PAIRS = [dict(pair) for pair in combinations(CHOICES, 2) if len(dict(pair)) == 2]
TOPICS = {
    "adding and deleting a root": {"A6", "A8", "A10", "A11", "A22", "A33", "A37", "A41"},
    "containers": {"A20", "A21", "A35"},
    "views and backups": {"A10", "A11", "A35", "A43"},
    "restores": {"A6", "A22", "A25", "A26", "A27", "A28", "A30", "A31", "A33"},
}
RELATED = [pair for pair in PAIRS if any(pair.keys() <= topic for topic in TOPICS.values())]
UNRELATED = [pair for pair in PAIRS if pair not in RELATED]


def label(choices):
    return ", ".join(map(" ".join, choices.items()))


def choosing(choices, base=WINDOWS_OBSERVED):
    return replace(base, choices={**base.choices, **choices})


def session_on(system, observes=None):
    capabilities = system.initialize()
    capabilities = msgspec.structs.replace(capabilities, observes=observes or capabilities.observes)
    return Session(system, capabilities, [WINDOWS_OBSERVED], own_choices=True)


def verdict(session, *calls):
    return session.run_program(Program(START, calls)).judgement.deciding_report


@pytest.mark.long(
    keep=["A37 all-may-be-waived", "*-only", "A33 kept-until-offline", "A41 listed-without-copy"]
)
@pytest.mark.parametrize("choices", [dict([pair]) for pair in CHOICES], ids=label)
def test_each_choice_is_reached_and_adopted(choices):
    """A seed decides whether a blocked restore fails, and whether an access check is waived."""
    (name,) = choices
    session = session_on(ModelSystem(WINDOWS_OBSERVED))
    for seed in range(6):
        session.system = ModelSystem(choosing(choices), seed=seed)
        assert verdict(session, *PROGRAMS[name]).kind == "conforms"

    assert session.own_choices(WINDOWS_OBSERVED) == choices


def test_each_ambiguity_has_a_topic():
    assert set().union(*TOPICS.values()) == PROGRAMS.keys()


@pytest.mark.long(keep=["A25 fatal, A26*", "A26*, A27*", "A28*, A30*"])
@pytest.mark.parametrize("choices", [*RELATED, *seeded_sample(UNRELATED, 30)], ids=label)
def test_a_pair_of_choices_conforms(choices):
    """Both situations occur in one program, in either order, and then the group moves."""
    first, second = (PROGRAMS[name] for name in choices)
    session = session_on(ModelSystem(WINDOWS_OBSERVED))
    for seed, calls in enumerate([first + second, second + first]):
        session.system = ModelSystem(choosing(choices), seed=seed)
        report = verdict(session, *calls, MOVE, ONLINE)

        assert report.kind == "conforms", report


@pytest.mark.long
@pytest.mark.parametrize("seed", [0, 3])
def test_many_choices_at_once_pass_generated_programs(seed):
    choices = dict(Random(seed).sample(CHOICES, 12))  # noqa: S311 - seeded
    rules = rulebook(choosing(choices, PRODUCT_READINGS[-1 - seed % 3]))
    # As an open choice, A31 must not overwrite a running instance.
    system = ModelSystem(replace(rules, may_skip_early_restores=True), seed=seed)
    report = clusckpt.conform(system, budget=50, seed=seed, shrink=False)

    assert report.verdict == "conforms", f"{label(choices)}\n{report}"
    assert len(report.own_choices) > 2


@pytest.mark.long(keep=["warm-standby"])
@pytest.mark.parametrize("path", matching(DATA, "*.jsonl"), ids=lambda path: path.stem)
def test_traces_of_another_implementation_conform(path):
    system = ModelSystem(WINDOWS_OBSERVED)
    session = session_for(system, system.initialize(), Plan())

    assert (
        WINDOWS_OBSERVED.name in session.recheck(clusckpt.load_trace(path), {}).judgement.consistent
    )
    assert clusckpt.check(path, other_readings=False).traces[0].verdict == "conforms"


@pytest.mark.parametrize("choice", ["A30 at-move", "A31 eager"])
@pytest.mark.parametrize("order", [1, -1])
def test_an_early_restore_is_never_required(choice, order):
    name, answer = choice.split()
    session = session_on(ModelSystem(WINDOWS_OBSERVED))
    for reading in [WINDOWS_OBSERVED, choosing({name: answer})][::order]:
        session.system = ModelSystem(reading)

        assert verdict(session, *PROGRAMS[name]).kind == "conforms"


@pytest.mark.long(keep=["*-A22 refused"])
@pytest.mark.parametrize("choice", ["A6 succeeds-empty", "A22 refused"])
@pytest.mark.parametrize("order", [1, -1])
def test_a_choice_must_hold_for_the_whole_run(choice, order):
    name, answer = choice.split()
    first, second = [WINDOWS_OBSERVED, choosing({name: answer})][::order]
    session = session_on(ModelSystem(first))
    assert verdict(session, *PROGRAMS[name]).kind == "conforms"
    session.system = ModelSystem(second)

    report = verdict(session, *PROGRAMS[name])

    assert report.kind == "violates"
    assert f"The choice {name} " in report.note


@pytest.mark.parametrize("choice", ["A30 at-move", "A31 eager"])
def test_an_adopted_choice_does_not_excuse_a_write_that_is_lost_after_a_failover(choice):
    """Only registries are observed, so nothing shows that the resource runs on N2."""
    name, answer = choice.split()
    rules = rulebook(choosing({name: answer}))

    def deaf_on_n2(transition, node, changed):
        return transition if node == "N2" else rules.capture(transition, node, changed)

    session = session_on(ModelSystem(rules), ("registry",))
    calls = (
        ONLINE,
        e.NodeCrash("N1"),
        e.NodeJoin("N1"),
        write(APP, 7, "N2"),
        WAIT,
        e.NodeCrash("N2"),
    )
    assert verdict(session, *PROGRAMS[name]).kind == verdict(session, *calls).kind == "conforms"
    session.system = ModelSystem(replace(rules, capture=deaf_on_n2))

    assert verdict(session, *calls).kind == "violates"


def test_a_search_that_is_cut_short_is_undecided(monkeypatch):
    monkeypatch.setattr(underspecified, "MAX_TRIALS", 0)

    report = clusckpt.conform(ModelSystem(choosing({"A31": "eager"})), budget=5, max_shrinks=3)

    assert report.verdict == "undecided"


def test_the_choices_are_tried_once_for_a_trace_that_shrinking_repeats():
    """Calls after the violation do not change the trace, but another value does."""
    deaf = replace(rulebook(WINDOWS_OBSERVED), capture=lambda transition, *_: transition)
    session = session_on(ModelSystem(deaf), ("registry",))
    trials = []
    for value, more in (7, []), (7, [WAIT]), (8, []):
        calls = ONLINE, write(APP, value), WAIT, e.NodeCrash("N1"), *more
        with patch.object(own_choices, "trial", wraps=own_choices.trial) as trial:
            assert verdict(session, *calls).kind == "violates"
        trials.append(trial.call_count)

    assert trials[0] == trials[2] > trials[1] == 0


def test_a_rejected_trace_is_tried_once_under_each_choice():
    """Shrinking repeats a trace. Another trace must not get the stored report."""
    rules = replace(rulebook(WINDOWS_OBSERVED), capture=lambda transition, *_: transition)
    session = session_on(ModelSystem(rules))

    def trials_for(value):
        with patch.object(own_choices, "trial", wraps=own_choices.trial) as trial:
            assert verdict(session, ONLINE, write(APP, value), WAIT, MOVE).kind == "violates"
        return trial.call_count

    first, again, other = trials_for(1), trials_for(1), trials_for(2)

    assert first > 0
    assert (again, other > 0) == (0, True)


LONG = (ONLINE, *(call for n in range(6) for call in (write(OTHER, n), WAIT)), write(APP, 7), WAIT)


@pytest.fixture
def conform_on(tmp_path, monkeypatch):
    """Run `conform` on one program, for which the brief search of open choices is too short."""
    monkeypatch.setattr(own_choices, "BRIEF_UNITS", 1)

    def result(rules, calls, **options):
        save_program(tmp_path, RuleID.CAPTURE_ONLINE, Program(START, calls))
        system = ModelSystem(rules)
        plan = Plan(PRODUCT_READINGS, budget=budget("1"), database=tmp_path, **options)
        return run(system, system.initialize(), plan)

    return result


def never_restoring():
    return replace(rulebook(WINDOWS_OBSERVED), replacement=lambda local, copy: local or copy)


def test_the_full_search_gets_only_the_reduced_program(conform_on):
    original = own_choices.OwnChoices.reconsider
    with patch.object(
        own_choices.OwnChoices, "reconsider", autospec=True, side_effect=original
    ) as spy:
        result = conform_on(never_restoring(), (*LONG, code("ADD", SUB), MOVE), shrink=False)
    full = [len(call.args[2].lines) for call in spy.call_args_list if not call.kwargs["is_brief"]]

    assert result.verdict == "violates"
    assert max(full) <= 3


@pytest.mark.long(keep=["?"])
@pytest.mark.parametrize("max_shrinks", [0, 20])
def test_a_valid_choice_passes_after_a_brief_search_and_its_program_ends(conform_on, max_shrinks):
    calls = MOVE, ONLINE, write(APP, 7, "N2"), WAIT, e.NodeCrash("N2")

    result = conform_on(choosing({"A30": "at-move"}), calls, max_shrinks=max_shrinks)

    assert result.verdict == "conforms"
    assert result.calls["NodeCrash"] > 0


def test_a_bug_that_cannot_be_reduced_gets_the_full_search_with_progress(conform_on, capsys):
    with patch.object(progress, "LOG_INTERVAL", 0):
        result = conform_on(never_restoring(), (code("ADD", SUB), MOVE, ONLINE), max_shrinks=0)

    assert result.verdict == "violates"
    assert "an open choice of windows-observed explains call 3" in capsys.readouterr().err
