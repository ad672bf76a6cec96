"""Z3 searches all short runs that satisfy the page, whatever the detailed system does."""

from functools import cache
from itertools import product

import pytest
import z3
from z3 import And, Not

from clusckpt_spec.readings import MSCS_PAGE
from clusckpt_spec.system import seven_rules
from clusckpt_spec.system.events import Event, event
from clusckpt_spec.system.state import State, online, pending, stopping
from clusckpt_spec.system.symbols import DELETED, OFFLINE, Role, declarations, declare
from clusckpt_spec.system.terms import ground
from tests.support.proofs.page_runs import AFTER, BEFORE, SORTS, elements, page

LENGTH = 8
S = [declare(State, SORTS, MSCS_PAGE, f"@{step}") for step in range(LENGTH + 1)]
E = [declare(Event, SORTS, MSCS_PAGE, f"@{step}") for step in range(LENGTH)]
NODES, KEYS = elements("node"), elements("key")
(R, OTHER), (PARENT, ROOT, KEY) = elements("resource"), KEYS
ABSENT, EMPTY, OLD, NEW = elements("data")
ROOTS = list(product((R, OTHER), KEYS))


def at(step, term):
    """Return a formula about `BEFORE`, `AFTER` and their event as one about a step of the run."""
    pairs = []
    for old, new in ((BEFORE, S[step]), (AFTER, S[step + 1]), (event(BEFORE), E[step])):
        for entry in declarations(type(old)):
            places = [z3.Var(index, SORTS.named(sort)) for index, sort in enumerate(entry.domain)]
            if entry.role is not Role.RIGID:
                pairs.append((getattr(old, entry.name), getattr(new, entry.name)(*places)))
    return z3.substitute_funs(term, *pairs)


@cache
def runs():
    """The runs in which every key exists, no copy is lost and the database is not restored."""
    solver, s = z3.Solver(), S[0]
    solver.add(s.absent() == ABSENT, s.empty() == EMPTY, ground(seven_rules.initial(s)))
    solver.add([s.under(j, k) == (KEYS.index(j) <= KEYS.index(k)) for j, k in product(KEYS, KEYS)])
    solver.add([at(step, page()) for step in range(LENGTH)])
    solver.add([Not(e.restores_database()) for e in E])
    solver.add([Not(e.loses(*root)) for e, root in product(E, ROOTS)])
    solver.add([state.registry(n, k) != ABSENT for state, n, k in product(S, NODES, KEYS)])
    return solver


def is_possible(*conditions):
    answer = runs().check(*map(ground, conditions))
    assert answer != z3.unknown
    return answer == z3.sat


def has(step, data):
    return S[step].registry(S[step].owner(R), KEY) == data


def only_edit(step=None):
    """The root is never removed, the other resource rests, and at most one step has an edit."""
    others = (e for number, e in enumerate(E) if number != step)
    return And(
        *(Not(e.edits(n, k)) for e, n, k in product(others, NODES, KEYS)),
        *(Not(e.removes(R, ROOT)) for e in E),
        *(state.status(OTHER) == OFFLINE for state in S),
    )


def writes(step):
    s, e = S[step], E[step]
    edit = And(e.edits(s.owner(R), KEY), e.written() == NEW, has(step, OLD))
    return And(s.checkpoint(R, ROOT), s.copy(R, ROOT, KEY) == OLD, edit, only_edit(step))


def one_root(states):
    return And([Not(state.checkpoint(R, other)) for state in states for other in (PARENT, KEY)])


WRITTEN = And(online(S[2], R), writes(2))
SETTINGS = {
    "one root": (6, [WRITTEN, one_root(S)]),
    "a root that is added later": (6, [WRITTEN, one_root(S[:7]), E[7].adds(R, PARENT)]),
    "a root that was removed before": (6, [WRITTEN, S[1].checkpoint(R, PARENT), one_root(S[2:])]),
    "there at the addition": (6, [E[0].adds(R, ROOT), has(0, NEW), only_edit(), one_root(S)]),
}


@pytest.mark.long(
    keep=["a root that was removed before", "a root that is added later", "there at the addition"]
)
@pytest.mark.parametrize("name", SETTINGS)
def test_a_setting_is_on_the_next_node(name):
    """The first assertion shows that such a run exists."""
    step, conditions = SETTINGS[name]
    moved = And(online(S[step], R), S[step].owner(R) != S[0].owner(R))
    unmoved = And([S[number].owner(R) == S[0].owner(R) for number in range(4)])

    assert is_possible(*conditions, unmoved, moved, has(step, NEW))
    assert not is_possible(*conditions, unmoved, online(S[step], R), Not(has(step, NEW)))


@pytest.mark.parametrize("data", [OLD, NEW], ids=["lost", "kept"])
@pytest.mark.parametrize("status", [pending, stopping])
def test_a_write_while_pending_may_be_kept_or_lost(status, data):
    moved = And(online(S[8], R), S[8].owner(R) != S[3].owner(R))

    assert is_possible(status(S[3], R), writes(3), one_root(S), moved, has(8, data))


def test_a_resource_runs_only_on_a_possible_owner():
    assert not is_possible(online(S[4], R), Not(S[0].possible(R, S[4].owner(R))))


def test_a_deleted_resource_returns_offline_and_without_checkpoints():
    deleted = And(S[1].stored(R, ROOT), S[2].status(R) == DELETED)

    assert is_possible(deleted, online(S[5], R))
    assert not is_possible(deleted, online(S[4], R))
    assert not is_possible(deleted, S[3].checkpoint(R, ROOT))


def test_the_collision_exception_needs_a_common_possible_owner():
    guarantee = seven_rules.setting_survives(BEFORE, AFTER, R, ROOT, KEY, NEW)
    collision = at(3, ground(guarantee.exceptions["collision"]))
    apart = [Not(And(S[0].possible(R, n), S[0].possible(OTHER, n))) for n in NODES]

    assert is_possible(collision)
    assert not is_possible(collision, *apart)


def test_the_collision_exception_needs_other_data():
    guarantee = seven_rules.setting_survives(BEFORE, AFTER, R, ROOT, KEY, NEW)
    arrives = online(S[3], R), seven_rules.collides(S[3], R, KEY), S[4].owner(R) == S[3].owner(R)
    collision = at(3, ground(guarantee.exceptions["collision"]))

    assert is_possible(*arrives, has(4, NEW))
    assert not is_possible(*arrives, has(4, NEW), collision)


def test_a_contested_key_comes_from_one_of_its_copies():
    s = S[6]
    copies = s.stored(R, ROOT), s.stored(R, PARENT), Not(s.stored(R, KEY))
    differ = s.copy(R, ROOT, KEY) == NEW, s.copy(R, PARENT, KEY) == EMPTY
    starts = pending(s, R), online(S[7], R)

    assert [is_possible(*copies, *differ, *starts, has(6, data)) for data in (NEW, EMPTY, OLD)] == [
        True,
        True,
        False,
    ]


def test_a_restore_may_happen_on_arrival_but_not_on_another_node():
    first, second = NODES
    added = E[0].adds(R, ROOT), only_edit(), *(state.status(R) == OFFLINE for state in S[:4])
    alone = (Not(state.stored(OTHER, key)) for state, key in product(S, KEYS))
    restored = *added, *alone, S[2].registry(second, KEY) != S[3].registry(second, KEY)

    assert is_possible(*restored, S[2].owner(R) == first, S[3].owner(R) == second)
    assert not is_possible(*restored, S[3].owner(R) == first)
