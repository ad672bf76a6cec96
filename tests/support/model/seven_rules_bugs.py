"""The planted bugs that the state machine of the seven rules must find."""

import re
import tomllib
from contextlib import contextmanager
from dataclasses import replace
from importlib import import_module
from inspect import iscode, isfunction
from pathlib import Path

import pytest

from clusckpt.testkit.planted import GALLERY
from clusckpt_model.rules import MSCS_PAGE_RULES, Move
from clusckpt_model.steps import step
from clusckpt_spec.formats import events
from clusckpt_spec.readings import MSCS_PAGE, WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID
from clusckpt_spec.register.checkpointing_page import PAGE_RULES
from tests.support.samples import TEST_DATA

FAULTS = {
    "capture on a full quorum",
    "survive a failed restore silently",
    "restore half-way over an open key",
    "give up after the first failure",
}
"""The page mentions no faults, so `properties/test_gallery.py` covers the bugs that need one."""

NAMED = {rule.id: rule.id for rule in PAGE_RULES} | dict.fromkeys(
    [RuleID.TREE_REPLACED, RuleID.KB_RESTORE_AT_ONLINE, RuleID.CRYPTO_CONTAINERS],
    RuleID.RESTORE_BEFORE_ONLINE,
)
"""For the rule of a planted bug, the sentence of the page that it breaks."""

BUGS = {
    bug.name: bug
    for bug in GALLERY
    if bug.rule in NAMED and bug.judged_by in (MSCS_PAGE, WINDOWS_OBSERVED)
    if bug.name not in FAULTS
}

QUICK_SEEDS = {"watch a tree once": 1, "hold on to a deleted root": 1}
"""For the rare bugs, a seed whose first examples show them. Seed 0 only takes longer."""

EDITS = tomllib.loads((TEST_DATA / "classes/model-bugs.toml").read_text("utf-8"))


@contextmanager
def edited(edit):
    """Give the functions of a module the code of its edited source, wherever they are imported."""
    module = import_module(f"clusckpt_model.{edit['file'].removesuffix('.py').replace('/', '.')}")
    source = Path(module.__file__).read_text("utf-8")
    assert source.count(edit["old"]) == 1
    compiled = compile(source.replace(edit["old"], edit["new"]), module.__file__, "exec")
    with pytest.MonkeyPatch.context() as patch:
        for code in filter(iscode, compiled.co_consts):
            if isfunction(function := getattr(module, code.co_name, None)):
                patch.setattr(function, "__code__", code)
        yield


def move_without_a_stop(state, event, rules):
    if not isinstance(event, events.MoveClusterGroup):
        return step(state, event, rules)
    (outcome,) = step(state, events.Observe(), rules)
    group = replace(state.groups[event.group], owner=event.node)
    moved = replace(state, groups=state.groups.insert(event.group, group))
    return {replace(outcome, state=moved, moves=(Move("move", (event.group, event.node)),))}


def back_up_at_a_crash(state, event, rules):
    if isinstance(event, events.NodeCrash):
        state = replace(state, backups=state.backups.insert("B", rules.backup(state)))
    return step(state, event, rules)


def refuse_moves(state, event, rules):
    return set() if isinstance(event, events.MoveClusterGroup) else step(state, event, rules)


FIRST_TO_FAIL = {
    "capture": "skip capture",
    "due capture": "watch a tree once",
    "no capture": "capture while offline",
    "overwrite": "r2-restore-compares-root-values-only",
    "order": "restore after online",
    "restore": "restore on the wrong node",
    "deletion": "keep the checkpoint of a deleted resource",
    "backup": "lose checkpoints in a backup",
    "restored backup": "database-restore-keeps-the-newer-copies",
    "own copy": "one copy for a key name",
    "collision": "r6-restore-spares-a-running-instance",
    "state": "pass codes to the resource DLL",
    "answer": "r7-get-waits-for-a-busy-dll",
    "effect of a code": "code-delete-drops-every-resources-copy",
    "list": "code-get-lists-the-whole-group",
    "theorem": move_without_a_stop,
    "rest": back_up_at_a_crash,
    "status": refuse_moves,
}
"""For each assertion of the machine, a bug that it finds before any other assertion does."""


@contextmanager
def model_with(bug):
    """Yield the rulebook and the step function of a planted bug."""
    if bug in EDITS:
        with edited(EDITS[bug]):
            yield MSCS_PAGE_RULES, step
    else:
        yield (BUGS[bug].rulebook, BUGS[bug].behaviour) if bug in BUGS else (MSCS_PAGE_RULES, bug)


SPECIAL_CASE = {
    "capture after the resource is offline": RuleID.INSTANCES,
    "crypto-restore-keeps-existing-keys": RuleID.OFFLINE_OVERWRITTEN,
    "keep the container that is there": RuleID.OFFLINE_OVERWRITTEN,
    "merge instead of replace": RuleID.OFFLINE_OVERWRITTEN,
    "r3-no-restore-while-a-node-is-down": RuleID.OFFLINE_OVERWRITTEN,
    "restart without restore": RuleID.OFFLINE_OVERWRITTEN,
    "restore to the old node": RuleID.OFFLINE_OVERWRITTEN,
}
"""A more specific rule that a bug can break in the same event. The machine lists it first.

For example, a missing restore (rule 3) also leaves an offline change in place (rule 2).
"""


def first_rule(bug, message):
    """Return the first rule of a failure, apart from the bug's special case."""
    names = re.findall(r"^ *(.*?) is violated after", message, re.MULTILINE)
    return next((name for name in names if name != SPECIAL_CASE.get(bug)), None)


def shrunk_failure(run, bug, number):
    """Return the rule that the machine names for a bug, and the number of events after set-up."""
    with pytest.raises(AssertionError, match="is violated") as failure:
        run(bug.rulebook, bug.behaviour, number)
    message = str(failure.value)
    return first_rule(bug.name, message), int(re.search(r"is violated after (\d+)", message)[1])


NEEDED_CALLS = [
    events.BackupClusterDatabase,
    events.ClusterResourceControl,
    events.DeleteClusterResource,
    events.MoveClusterGroup,
    events.OnlineClusterResource,
    events.RegSetValueEx,
]


def print_table(run):
    """Print the length of each shrunk failure for ten seeds, or the rule if it is the wrong one."""
    for planted in BUGS.values():
        found = (shrunk_failure(run, planted, number) for number in range(10))
        cells = (size if name == NAMED[planted.rule] else name for name, size in found)
        print(planted.name, *cells, sep=" | ", flush=True)  # noqa: T201
