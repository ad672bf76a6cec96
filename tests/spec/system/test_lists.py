"""The `lists` system: case-insensitive names, 32-bit aliases, results and detection of bugs."""

import pytest

from clusckpt_proofs.examples.small_witness_runs import ALIAS, OTHER_CASE, PATH, list_program
from clusckpt_proofs.examples.witness_run import R1, R2, Schedule, run
from clusckpt_spec.prose.formula import formula
from clusckpt_spec.prose.layout import flat
from clusckpt_spec.readings import MS_CMRP, MSCS_PAGE, Reading
from clusckpt_spec.system.clause import Transition
from clusckpt_spec.system.compiler import Concrete, Program, Table
from clusckpt_spec.system.lists import LISTS
from clusckpt_spec.system.lists.state import ListState
from clusckpt_spec.system.symbols import declare, unbounded
from clusckpt_spec.system.terms import Term
from tests.support.spec.system.small_variants import choosing, refuted

ACTIONS = {action.name: action for action in LISTS.actions}


def _ran(schedule: Schedule, reading: Reading = MSCS_PAGE) -> tuple[Program, Concrete]:
    """Return the program and the final state of a run that uses the names of the witness run."""
    program, start = list_program(reading)
    return program, run(program, start, schedule)[-1]


def _table(program: Program, state: Concrete, name: str) -> Table:
    return state[[entry.name for entry in program.symbols].index(name)]


@pytest.mark.rule("CKPT-NAMES-CASELESS", "CKPT-ADD-REGISTRY")
def test_path_differing_only_in_case_is_a_duplicate() -> None:
    """The second path is rejected as already listed, and the original case is kept."""
    program, state = _ran((("list_root", (R1, PATH)), ("list_roots", (R1,))))
    answered = _table(program, state, "answered")[R1]

    assert program.step(state, ("list_root", (R1, OTHER_CASE))) is None
    assert program.step(state, ("refuse_listed_root", (R1, OTHER_CASE))) == state
    assert [name for name in (PATH, OTHER_CASE, ALIAS) if answered[name]] == [PATH]


@pytest.mark.rule("CKPT-NAMES-CASELESS")
def test_case_sensitive_choice_lists_both_spellings() -> None:
    """If paths are case-sensitive (A9), the second spelling is added next to the first."""
    reading = choosing(MSCS_PAGE, A9="case-sensitive")
    program, state = _ran((("list_root", (R1, PATH)),), reading)

    assert program.step(state, ("list_root", (R1, OTHER_CASE))) is not None
    assert program.step(state, ("refuse_listed_root", (R1, OTHER_CASE))) is None


@pytest.mark.rule("CKPT-NAMES-CASELESS", "CKPT-DELETE-REGISTRY")
def test_a_deletion_ignores_case() -> None:
    """A path can be deleted in any case, and a second deletion finds nothing."""
    program, state = _ran((("list_root", (R1, PATH)), ("unlist_root", (R1, OTHER_CASE))))

    assert not any(_table(program, state, "entry_plain")[R1])
    assert program.step(state, ("refuse_unlisted_root", (R1, PATH))) == state


@pytest.mark.rule("CKPT-ADD-REGISTRY-32BIT")
def test_32bit_path_and_native_alias_name_the_same_key() -> None:
    """A path in the 32-bit view and its native alias are two entries for one key."""
    program, state = _ran((("list_root_32bit", (R1, PATH)), ("list_root", (R2, ALIAS))))
    root_of = _table(program, state, "root_of")

    assert root_of[R1][PATH] == root_of[R2][ALIAS] == (False, False, True)


@pytest.mark.rule("CKPT-ADD-REGISTRY-32BIT")
def test_one_view_makes_a_32bit_add_plain() -> None:
    """Without a second view, the 32-bit code adds like the plain one (A14)."""
    program, state = _ran((("list_root_32bit", (R2, PATH)),))
    plain, narrow = (_table(program, state, f"entry_{kind}") for kind in ("plain", "32bit"))

    assert (plain[R2][PATH], narrow[R2][PATH]) == (True, False)


@pytest.mark.rule("CKPT-ADD-REGISTRY-64BIT")
def test_a_64bit_add_is_for_the_native_key() -> None:
    """The 64-bit code maps a path to the same key as the plain code."""
    program, state = _ran((("list_root_64bit", (R1, PATH)), ("list_root", (R2, PATH))))
    root_of = _table(program, state, "root_of")

    assert root_of[R1][PATH] == root_of[R2][PATH] == (True, True, False)
    assert program.step(state, ("list_root", (R1, PATH))) is None


def test_deleting_32bit_entry_depends_on_the_choice() -> None:
    """The delete code removes entries of the 32-bit code, or only those of the plain code (A11)."""
    every, plain_only = (
        _ran((("list_root_32bit", (R1, PATH)),), one) for one in (MSCS_PAGE, MS_CMRP)
    )
    deletion = ("unlist_root", (R1, PATH))

    assert every[0].step(every[1], deletion) is not None
    assert plain_only[0].step(plain_only[1], deletion) is None


@pytest.mark.rule("CKPT-GET-CRYPTO", "CKPT-ADD-CRYPTO")
def test_registry_and_crypto_lists_are_independent() -> None:
    """A root and a container with the same name are added, listed and deleted separately."""
    added: Schedule = (("list_root", (R1, PATH)), ("list_container", (R1, PATH)))
    program, state = _ran((*added, ("unlist_root", (R1, PATH)), ("list_containers", (R1,))))

    assert not _table(program, state, "entry_plain")[R1][PATH]
    assert _table(program, state, "answered_crypto")[R1] == (True, False, False)


@pytest.mark.rule("CKPT-DELETE-CRYPTO")
def test_a_container_is_deleted_by_its_name() -> None:
    """A second deletion changes nothing."""
    program, state = _ran((("list_container", (R1, PATH)), ("unlist_container", (R1, PATH))))

    assert program.step(state, ("unlist_container", (R1, PATH))) is None
    assert program.step(state, ("refuse_unlisted_container", (R1, PATH))) == state


@pytest.mark.rule("CKPT-ADD-CRYPTO-EX", "CKPT-TYPE-GET-REGISTRY", "CKPT-TYPE-GET-CRYPTO")
def test_unsupported_codes_change_nothing() -> None:
    """A code that is documented as TBD or unsupported changes nothing and lists nothing."""
    program, state = _ran((("list_root", (R1, PATH)), ("list_container", (R1, PATH))))
    codes: Schedule = (
        ("send_extended_crypto_code", (R1, ALIAS)),
        ("list_roots_of_type", ()),
        ("list_containers_of_type", ()),
    )

    assert [program.step(state, code) for code in codes] == [state] * len(codes)


def test_guard_and_claim_print_in_the_documented_notation() -> None:
    state = declare(LISTS.state_type, unbounded(), MSCS_PAGE)
    code = ACTIONS["refuse_listed_container"]
    guard = code.clause(state, *code.arguments(state.sorts)).guard
    (claim,) = (one for one in LISTS.invariants if one.name == "alias_and_path_are_for_one_key")

    assert flat(formula(guard)) == (
        "present(resource) ∧ (∃ q : Key. entry_crypto(resource, q) ∧ caseless(q, name))"
    )
    assert flat(formula(claim.claim(state).conclusion)) == "root_of(r, p, k) ↔ root_of(x, q, k)"


@pytest.mark.rule("CKPT-NAMES-CASELESS")
def test_mutant_with_case_sensitive_add_is_refuted() -> None:
    """If only the exact same spelling were rejected, a path could be listed twice."""

    def add(s: ListState, resource: Term, path: Term) -> Transition:
        step = ACTIONS["list_root"].clause(s, resource, path)
        return Transition(s.present(resource), step.after)

    found = refuted(LISTS, "list_root", add)

    assert "no_root_is_listed_twice" in found


@pytest.mark.rule("CKPT-ADD-REGISTRY-32BIT")
def test_a_32bit_add_of_the_native_key_is_refuted() -> None:
    """If the 32-bit code used the native key of the path, it would not match its alias."""

    def add(s: ListState, resource: Term, path: Term) -> Transition:
        step = ACTIONS["list_root_32bit"].clause(s, resource, path)
        native = ACTIONS["list_root"].clause(s, resource, path)
        assert isinstance(native.after, ListState)
        return Transition(step.guard, step.after.updated(root_of=native.after.root_of))

    assert refuted(LISTS, "list_root_32bit", add) == {
        "alias_and_path_are_for_one_key",
        "narrow_entry_is_for_its_alias",
    }


@pytest.mark.rule("CKPT-GET-REGISTRY")
def test_mutant_that_omits_a_list_entry_is_refuted() -> None:

    def list_roots(s: ListState, resource: Term) -> Transition:
        step = ACTIONS["list_roots"].clause(s, resource)
        return Transition(step.guard, s.updated(answered=s.entry_plain))

    assert refuted(LISTS, "list_roots", list_roots) == {"answer_is_what_stands"}


@pytest.mark.rule("CKPT-ADD-CRYPTO", "CKPT-ADD-CRYPTO-EX")
def test_mutant_crypto_code_that_adds_a_root_is_refuted() -> None:
    """If the extended crypto code listed a root, its theorem would not hold."""

    def send(s: ListState, resource: Term, name: Term) -> Transition:
        return ACTIONS["list_root"].clause(s, resource, name)

    assert refuted(LISTS, "send_extended_crypto_code", send) == {"extended_code_lists_nothing"}
