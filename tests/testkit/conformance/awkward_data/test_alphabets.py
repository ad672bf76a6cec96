"""Drawn names and data are legal and harmless, and reach what fixed pools do not."""

import ntpath
import posixpath
import unicodedata
from dataclasses import replace
from functools import partial
from hashlib import sha256
from random import Random

import msgspec
import pytest
from rpds import HashTrieMap

import clusckpt
from clusckpt.files.keys.key_checks import tree_faults
from clusckpt.testkit.conformance import Plan
from clusckpt.testkit.conformance.generators.search import DEFAULT_BUDGET
from clusckpt.testkit.conformance.generators.swarm import Swarm
from clusckpt.testkit.conformance.programs.alphabets import (
    draw_key_name,
    draw_value,
    draw_value_name,
    is_key_name,
    is_value_name,
)
from clusckpt.testkit.conformance.programs.near_copies import draw_near_copy
from clusckpt.testkit.conformance.suites import quick
from clusckpt.testkit.conformance.suites.quick_cases import CASES, SUITE
from clusckpt.testkit.conformance.suites.result import session_for
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_model.registry import key_fits, value_name_fits
from clusckpt_model.steps import step
from clusckpt_spec.formats.events import MoveClusterGroup
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.stateful.diff_replicator import Replicator

pytestmark = pytest.mark.usefixtures("awkward_data")


def drawn(draw, count=2000):
    """Return seeded draws."""
    random = Random(0)  # noqa: S311 - seeded
    return [draw(random) for _ in range(count)]


def test_every_draw_is_valid_input():
    """The checks are those of a trace file."""
    for key, name, value in zip(
        *map(drawn, (draw_key_name, draw_value_name, draw_value)), strict=True
    ):
        assert not [*tree_faults((), {f"Software\\{key}": {name: value}})]
        assert key_fits((key,))
        assert value_name_fits(name)
        assert msgspec.json.encode((key, name, value))


@pytest.mark.long
def test_draws_reach_the_limits_and_the_whole_alphabet():
    """A pool of a few hundred names would have neither."""
    keys, names = drawn(draw_key_name), drawn(draw_value_name, 6000)
    chars = set("".join(keys))

    assert (max(map(len, keys)), max(map(len, names))) == (255, 16_383)
    assert chars >= set(map(chr, range(32, 48)))
    assert {unicodedata.category(char)[0] for char in chars} == set("LMNPSZ")
    assert max(chars) > "\U00020000"


@pytest.mark.parametrize(("paths", "base"), [(posixpath, "/tmp/a"), (ntpath, "C:\\tmp\\a")])  # noqa: S108 - no file is used
def test_no_name_leads_out_of_a_folder(paths, base):
    """A wrong implementation may join a name to a path, and then delete that path."""
    for name in (*drawn(draw_key_name), *drawn(draw_value_name)):
        joined = paths.normpath(paths.join(base, name))
        is_no_disk = joined[1:2] == ":" and not "C" <= joined[0].upper() <= "Z"
        assert joined.startswith(base) or is_no_disk, name


@pytest.mark.parametrize("name", ["/", "~", "..", "a/../..", "D:", "%2F", "%TEMP%", "a /", "a *"])
def test_dangerous_names_are_never_used(name):
    """Names that are derived from drawn ones are checked too."""
    assert not is_key_name(name)
    assert not is_value_name(name)


def test_near_copies_differ():
    """An equal value would not be a change."""
    pairs = drawn(draw_near_copy, 300)

    assert sum(first == second for first, second in pairs) < 30


def test_a_changed_quick_suite_needs_a_new_version():
    """A pass names the suite that it ran."""
    cases = [(case.name, case.resources, case.registry, case.events) for case in CASES]

    assert (SUITE, sha256(msgspec.json.encode(cases)).hexdigest()[:12]) == (
        "quick/4",
        "17696b3fd72b",
    )


@pytest.mark.long(keep=["equal-*", "unusual-names-slash_in_key"])
@pytest.mark.parametrize(
    ("case", "bug"),
    [
        ("unusual-names", "slash_in_key"),
        ("edits-of-a-known-tree", "xor_digest"),
        ("edits-of-a-known-tree", "watch_recreated"),
        ("equal-roots", "shared_debounce"),
        ("equal-roots", "equal_roots_share_a_copy"),
    ],
)
def test_a_quick_case_finds_its_kind_of_bug(monkeypatch, case, bug):
    """No other case runs."""
    monkeypatch.setattr(quick, "CASES", [entry for entry in CASES if entry.name == case])
    run = partial(clusckpt.conform, suite="quick", readings=["windows-observed"])

    assert run(partial(Replicator, bug=bug)).verdict == "violates"


def restored_keys_not_exportable(state, event, rules):
    """Import key containers at a move without the flag that allows another export."""

    def imported(after):
        node = after.nodes[event.node]
        boxes = {name: replace(box, exportable=False) for name, box in node.containers.items()}
        return after.with_node(event.node, replace(node, containers=HashTrieMap(boxes)))

    outcomes = step(state, event, rules)
    if not isinstance(event, MoveClusterGroup):
        return outcomes
    return frozenset(replace(outcome, state=imported(outcome.state)) for outcome in outcomes)


def test_a_restored_container_is_used_again():
    """The programs that cover the pairs of features show the bug."""
    system = ModelSystem(WINDOWS_OBSERVED, behaviour=restored_keys_not_exportable)
    session = session_for(system, system.initialize(), Plan((WINDOWS_OBSERVED,), DEFAULT_BUDGET))
    swarm, programs = Swarm(session.capabilities, seed=0), []
    while swarm.has_untried_pairs:
        programs.append(swarm.program())
    programs = [program for program in programs if "CryptGenKey" in repr(program.events)]
    programs.sort(key=lambda program: len(repr(program)))  # the cheapest first

    assert any(session.run_program(program).violation for program in programs)
