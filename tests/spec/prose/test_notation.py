# ruff: noqa: RUF001 - what is expected is written in the notation that is tested
"""The printed notation is readable and equivalent to the Z3 terms."""

import operator
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cache
from typing import Any

import pytest
import z3

from clusckpt_spec.ambiguities import OUT_OF_ALPHABET, AmbiguityID
from clusckpt_spec.prose.clauses import (
    SPECIFICATIONS,
    Clause,
    clause_text,
    clause_under,
    clauses_for,
    clauses_text,
    decisive_ambiguities,
    entries_by_reading,
    state_type_of,
)
from clusckpt_spec.prose.folding import Definition, fold_definitions, open_quantifier
from clusckpt_spec.prose.formula import (
    AND,
    FALSE,
    IMPLIES,
    OR,
    TRUE,
    Atom,
    Binder,
    Cases,
    Formula,
    Junction,
    Negation,
    Relation,
    formula,
    junction,
)
from clusckpt_spec.prose.layout import WIDTH, equation, flat, lines
from clusckpt_spec.prose.notation import (
    clause_of_terms,
    clause_of_usual_history,
    entries_of,
    overridden_history,
)
from clusckpt_spec.prose.predicates import (
    PRIME,
    changes,
    fold_predicates,
    fold_updates,
    predicate_definitions,
    primed_definitions,
)
from clusckpt_spec.readings import (
    KB174070,
    LIVE_PAIR,
    MSCS_PAGE,
    READINGS,
    WINDOWS_OBSERVED,
    Reading,
)
from clusckpt_spec.readings.record import track_choices
from clusckpt_spec.register import RuleID
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import (
    Action,
    ActionTheorem,
    Invariant,
    StepTheorem,
    Transition,
    always,
)
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import OFFLINE, Symbols, declare, unbounded
from clusckpt_spec.system.terms import mentioned
from tests.support.spec.prose.printed import (
    BEGIN_OFFLINE,
    CAPTURE,
    CAPTURED_WHILE_ONLINE,
    COMPLETE_OFFLINE_OBSERVED,
    COMPLETE_ONLINE,
    COPIES_REST,
    OFFLINE_SAVES_EVERY_TREE,
    WRITE,
)

Term = Any
ACTIONS = {action.name: action for one in SPECIFICATIONS for action in one.actions}
INVARIANTS = {one.name: one for each in SPECIFICATIONS for one in each.invariants}
Theorem = ActionTheorem | StepTheorem
ONE_ACTION: dict[str, Theorem] = {one.name: one for each in SPECIFICATIONS for one in each.theorems}
EVERY_ACTION = {one.name: one for each in SPECIFICATIONS for one in each.step_theorems}
THEOREMS = ONE_ACTION | EVERY_ACTION
CLAUSES: tuple[Clause, ...] = (*ACTIONS.values(), *INVARIANTS.values(), *THEOREMS.values())
SUBJECTS = {one.name: one for one in CLAUSES}
SYSTEMS = {f"the system of {one.name}": one for one in SPECIFICATIONS}
P, Q, R = Atom("p"), Atom("q"), Atom("r")
RELATIONS = {"=": operator.eq, "↔": operator.eq, "≠": operator.ne, IMPLIES: z3.Implies}
LONG = Atom("a" * (WIDTH // 2))


@dataclass(frozen=True)
class Printed:
    """A term of a clause in its original and printed forms, with the folded definitions."""

    name: str
    term: Term
    in_words: Term
    definitions: tuple[Definition, ...]


@cache
def printed_terms(subject: str) -> Mapping[str, Printed]:
    """Return every printed term of a clause, or of a specification's axioms and initial states.

    All readings are covered, and a term that several share is returned once.
    """
    found: dict[str, Printed] = {}
    known: set[tuple[str, int]] = set()
    for reading in READINGS.values():
        for one in _under(subject, reading):
            if (one.name, one.term.get_id()) not in known:
                known.add((one.name, one.term.get_id()))
                found[f"{reading.name}: {one.name}"] = one
    return found


def _under(subject: str, reading: Reading) -> Iterator[Printed]:
    if subject in SYSTEMS:
        specification = SYSTEMS[subject]
        state = declare(specification.state_type, unbounded(), reading)
        named = {**specification.axioms(state), **specification.initial(state)}
        for name, term in named.items():
            yield _printed(f"{subject}: {name}", term, specification.state_type)
    elif (clause := SUBJECTS[subject]).when(reading):
        yield from (_of_action if isinstance(clause, Action) else _of_claim)(clause, reading)


def _of_action(action: Action, reading: Reading) -> Iterator[Printed]:
    state_type = state_type_of(action)
    before = declare(state_type, unbounded(), reading)
    step = action.clause(before, *action.arguments(unbounded()))
    yield _printed(f"guard of {action.name}", step.guard, state_type)
    changed = changes(before, step.after)
    known: tuple[Definition, ...] = ()
    for name, term in fold_updates(changed, state_type).items():
        definitions = (*primed_definitions(state_type), *predicate_definitions(state_type), *known)
        yield Printed(f"{name} in {action.name}", changed[name].body, term, definitions)
        known = (changed[name], *known)


def _of_claim(entry: Invariant | Theorem, reading: Reading) -> Iterator[Printed]:
    state_type = state_type_of(entry)
    before, after = (declare(state_type, unbounded(), reading, mark) for mark in ("", PRIME))
    claim = entry.claim(before) if isinstance(entry, Invariant) else entry.claim(before, after)
    for name, term in {**claim.premises, "conclusion": claim.conclusion}.items():
        yield _printed(f"{name} of {entry.name}", term, state_type)


def _printed(name: str, term: Term, state_type: type[Symbols]) -> Printed:
    definitions = (*primed_definitions(state_type), *predicate_definitions(state_type))
    return Printed(name, term, fold_predicates(term, state_type), definitions)


def unfolded(term: Term, definitions: tuple[Definition, ...]) -> Term:
    """The term with every defined symbol replaced by what it stands for."""
    for one in definitions:
        if one.name in mentioned(term):
            term = expanded(term, one)
    return term


def expanded(term: Term, definition: Definition) -> Term:
    """The term without one defined symbol, whose definition may have a quantifier."""
    if definition.name not in mentioned(term):
        return term
    if z3.is_quantifier(term):
        chosen, body = open_quantifier(term)
        return (z3.ForAll if term.is_forall() else z3.Exists)([*chosen], expanded(body, definition))
    arguments = [expanded(child, definition) for child in term.children()]
    if term.decl().eq(definition.symbol):
        return z3.substitute(definition.body, *zip(definition.parameters, arguments, strict=True))
    return term.decl()(*arguments)


def symbols_of(term: Term) -> Iterator[tuple[tuple[str, int], Any]]:
    """The symbols of a term, by their printed name and how many arguments they take."""
    if z3.is_quantifier(term):
        yield from symbols_of(term.body())
    elif z3.is_app(term):
        kind = term.decl().kind()
        if kind in {z3.Z3_OP_UNINTERPRETED, z3.Z3_OP_DT_CONSTRUCTOR}:
            name = str(term.decl().name())
            is_status = kind == z3.Z3_OP_DT_CONSTRUCTOR
            printed = name.replace("_", " ") if is_status else name
            yield (printed, term.num_args()), term.decl()
        for child in term.children():
            yield from symbols_of(child)


def read_back(tree: Formula, symbols: Mapping[tuple[str, int], Any]) -> Term:
    """Parse a printed formula back into a term."""
    match tree:
        case Atom("true" | "false"):
            term = z3.BoolVal(tree == TRUE)
        case Atom(name, arguments):
            term = symbols[name, len(arguments)](*(read_back(one, symbols) for one in arguments))
        case Negation(part):
            term = z3.Not(read_back(part, symbols))
        case Junction(sign, parts):
            join = z3.And if sign == AND else z3.Or
            term = join(*(read_back(part, symbols) for part in parts))
        case Relation(sign, left, right):
            term = RELATIONS[sign](read_back(left, symbols), read_back(right, symbols))
        case Cases(cases, otherwise):
            term = read_back(otherwise, symbols)
            for value, condition in reversed(cases):
                term = z3.If(read_back(condition, symbols), read_back(value, symbols), term)
        case Binder(sign, variables, body):
            bound = list(constants(variables))
            known = {**symbols, **{(str(one), 0): one.decl() for one in bound}}
            term = (z3.ForAll if sign == "∀" else z3.Exists)(bound, read_back(body, known))
    return term


def constants(variables: str) -> Iterator[Term]:
    """The constants that a list of variables such as `r : Resource, p, k : Key` declares."""
    waiting: list[str] = []
    for part in variables.split(", "):
        name, _, sort = part.partition(" : ")
        waiting.append(name)
        if sort:
            yield from (z3.Const(one, unbounded().named(sort.lower())) for one in waiting)
            waiting = []


def equivalent(left: Term, right: Term) -> bool:
    """Whether two terms are the same in every state."""
    solver = z3.Solver()
    solver.set("timeout", 20_000)
    solver.add(left != right)
    return bool(solver.check() == z3.unsat)


def test_action_prints_guard_effects_and_history() -> None:
    assert clause_under(ACTIONS["write"], MSCS_PAGE) == WRITE


def test_printed_clause_depends_on_the_reading() -> None:
    """If roots are saved one by one, an offline completes when every tree has been saved."""
    assert clause_under(ACTIONS["begin_offline"], MSCS_PAGE) == BEGIN_OFFLINE
    assert clause_under(ACTIONS["complete_offline"], WINDOWS_OBSERVED) == COMPLETE_OFFLINE_OBSERVED


def test_differences_by_reading_are_marked() -> None:
    """Common parts are printed once, and the others under the names of their readings."""
    assert clause_text(ACTIONS["complete_online"]) == COMPLETE_ONLINE
    assert clause_text(INVARIANTS["captured_while_online"]) == CAPTURED_WHILE_ONLINE


def test_clause_names_its_readings() -> None:
    assert clause_text(ACTIONS["capture"]) == CAPTURE
    assert clause_text(THEOREMS["offline_saves_every_tree"]) == OFFLINE_SAVES_EVERY_TREE


def test_theorem_about_every_action_names_the_exceptions() -> None:
    assert clause_text(THEOREMS["copies_rest_with_their_resource"]) == COPIES_REST


def test_shared_clause_names_no_reading() -> None:
    assert clause_text(ACTIONS["join"]) == clause_under(ACTIONS["join"], LIVE_PAIR)


@pytest.mark.parametrize("clause", CLAUSES, ids=lambda one: one.name)
def test_each_reading_has_its_own_entries(clause: Clause) -> None:
    expected = {
        name: entries_of(clause, state_type_of(clause), reading)
        for name, reading in READINGS.items()
        if clause.when(reading)
    }

    assert expected
    assert entries_by_reading(clause) == expected


def test_every_clause_of_a_rule_is_printed() -> None:
    """Each action and claim that cites the rule is printed after its one-sentence description."""
    text = clauses_text(RuleID.DELETED_WITH_RESOURCE)

    assert text.startswith("action delete: An offline or failed resource is deleted")
    assert "delete(resource : Resource)" in text
    assert "deleted_leaves_no_checkpoint" in text


def test_action_without_effect_prints_as_unchanged() -> None:
    """A code that always fails is printed with a guard and no changes."""
    assert "then  nothing changes" in clauses_text(RuleID.ADD_CRYPTO)


def test_decisive_ambiguities_are_those_used_by_clauses() -> None:
    """The decisive ambiguities include those that clauses use, and no unobservable ones."""
    named = {str(ambiguity) for ambiguity in decisive_ambiguities()}

    assert {"A1", "A2", "A3", "A24", "A25", "A27"} <= named
    assert not named & set(OUT_OF_ALPHABET)


def test_only_queried_choices_are_tracked() -> None:
    """Only the ambiguities that a function queries are recorded, with their choices."""
    answer, choices = track_choices(lambda reading: reading[AmbiguityID.A2] == "saved", KB174070)

    assert answer
    assert choices == {AmbiguityID.A2: "saved"}


def test_unchanged_symbols_are_not_printed() -> None:
    """A node join changes only the set of active nodes, so nothing else is printed."""
    printed = clause_under(ACTIONS["join"], MSCS_PAGE)

    assert printed.splitlines()[2:] == ["when  ¬up(node)", "", "then  up′(n) ↔ up(n) ∨ n = node"]


@pytest.mark.parametrize("subject", [*SUBJECTS, *SYSTEMS])
def test_expanding_definitions_gives_the_original_clause(subject: str) -> None:
    printed = printed_terms(subject)

    assert printed
    assert [
        name
        for name, one in printed.items()
        if not unfolded(one.in_words, one.definitions).eq(one.term)
    ] == []


@pytest.mark.parametrize("subject", [*SUBJECTS, *SYSTEMS])
def test_printed_formula_is_equivalent_to_the_term(subject: str) -> None:
    terms = {name: one.in_words for name, one in printed_terms(subject).items()}

    assert [
        name
        for name, term in terms.items()
        if not equivalent(read_back(formula(term), dict(symbols_of(term))), term)
    ] == []


def test_formula_with_missing_condition_is_detected() -> None:
    term = printed_terms("write")["mscs-page: guard of write"].in_words
    tree = formula(term)
    assert isinstance(tree, Junction)
    less = junction(AND, tree.parts[1:])

    assert not equivalent(read_back(less, dict(symbols_of(term))), term)


def test_wrong_definition_is_detected() -> None:
    printed = printed_terms("begin_offline")["mscs-page: guard of begin_offline"]
    (online,) = (one for one in printed.definitions if one.name == "online")
    wrong = Definition(online.symbol, online.parameters, z3.Not(online.body))

    assert not unfolded(printed.in_words, (wrong,)).eq(printed.term)


def test_definition_with_a_quantifier_is_folded_only_where_it_occurs() -> None:
    """The other quantifier does not match, and a bound variable is never an argument."""
    n, m, other = z3.Ints("n m other")
    less = z3.Function("less", z3.IntSort(), z3.IntSort(), z3.BoolSort())
    least = z3.Function("least", z3.IntSort(), z3.BoolSort())
    definitions = [Definition(least, (n,), z3.ForAll([m], less(n, m)))]
    different = [z3.Exists([m], less(other, m)), z3.ForAll([m], less(m, m))]

    assert fold_definitions(z3.ForAll([m], less(other, m)), definitions).eq(least(other))
    assert all(fold_definitions(term, definitions).eq(term) for term in different)


def test_clauses_use_definitions_where_possible() -> None:
    spelt_out = re.compile(r"= online\b|registry′?\([^()]*\) ≠ absent|∧ j ≠ k")
    texts = list(map(clause_text, CLAUSES))

    assert [text for text in texts if spelt_out.search(text)] == []
    assert spelt_out.search("status(r) = online ∧ registry′(n, k) ≠ absent")


def test_no_line_is_too_long() -> None:
    texts = [
        *map(clause_text, CLAUSES),
        clause_of_usual_history(),
    ]
    for specification in SPECIFICATIONS:
        state = declare(specification.state_type, unbounded(), MSCS_PAGE)
        named = {**specification.axioms(state), **specification.initial(state)}
        texts.append(clause_of_terms(named, specification.state_type))

    assert [line for text in texts for line in text.splitlines() if len(line) > WIDTH] == []


def test_unusual_history_is_printed() -> None:
    """History is printed with exactly the actions whose history is not the usual one."""
    every = {one.name: clause_under(one, MSCS_PAGE) for one in CHECKPOINTS.actions}
    printed = {name for name, text in every.items() if "\nhistory\n" in text}

    assert printed == {
        "write",
        "delete_tree",
        "add_checkpoint",
        "capture",
        "take_snapshot",
        "store_snapshot",
        "save",
        "restore",
        "replicate",
        "complete_online",
        "backup",
        "restore_database",
        "recreate",
    }


def test_missing_history_update_counts_as_unusual() -> None:
    """An action that would leave the history alone is not taken for one with the usual history."""
    before = declare(State, unbounded(), MSCS_PAGE)
    after = before.updated(status=lambda _: OFFLINE)

    assert overridden_history(before, after) == ("inconsistent", "seen", "diverged", "unchanged")


@pytest.mark.parametrize(
    ("tree", "text"),
    [
        (Junction(AND, (P, Junction(OR, (Q, R)))), "p ∧ (q ∨ r)"),
        (Junction(OR, (P, Junction(AND, (Q, R)))), "p ∨ (q ∧ r)"),
        (Relation(IMPLIES, Junction(AND, (P, Q)), Junction(OR, (Q, R))), "p ∧ q → q ∨ r"),
        (Relation(IMPLIES, Relation(IMPLIES, P, Q), R), "(p → q) → r"),
        (Relation("↔", Relation(IMPLIES, P, Q), R), "p → q ↔ r"),
        (Junction(AND, (Relation("↔", P, Q), R)), "(p ↔ q) ∧ r"),
        (Negation(P), "¬p"),
        (Negation(Junction(AND, (P, Q))), "¬(p ∧ q)"),
        (Negation(Binder("∀", "k : Key", P)), "¬(∀ k : Key. p)"),
        (Binder("∃", "k : Key", Junction(AND, (P, Q))), "∃ k : Key. p ∧ q"),
        (Junction(AND, (P, Binder("∀", "k : Key", Q))), "p ∧ (∀ k : Key. q)"),
        (Relation("=", Atom("f", (P, Q)), R), "f(p, q) = r"),
    ],
)
def test_parentheses_are_printed_only_where_needed(tree: Formula, text: str) -> None:
    """Parentheses appear only where precedence requires them or operators are mixed."""
    assert flat(tree) == text


@pytest.mark.parametrize(
    ("tree", "expected"),
    [
        (Junction(AND, (LONG, P, LONG)), [f"{LONG.name} ∧ p", f"∧ {LONG.name}"]),
        (Relation(IMPLIES, LONG, LONG), [LONG.name, f"→ {LONG.name}"]),
        (
            Negation(Junction(OR, (LONG, LONG))),
            [f"¬({LONG.name}", f"  ∨ {LONG.name})"],
        ),
        (
            Binder("∀", "k : Key", Junction(AND, (LONG, LONG))),
            ["∀ k : Key.", f"    {LONG.name}", f"    ∧ {LONG.name}"],
        ),
        (Cases(((P, Q),), R), ["p  if q", "r  otherwise"]),
    ],
)
def test_long_formula_wraps_at_outermost_operator(tree: Formula, expected: list[str]) -> None:
    assert lines(tree) == expected


def test_long_right_hand_side_wraps_and_is_indented() -> None:
    assert equation("f(p)", "=", P) == ["f(p) = p"]
    assert equation("f" * WIDTH, "=", P) == [f"{'f' * WIDTH} =", "    p"]


@pytest.mark.parametrize(
    ("given", "kept"),
    [
        (z3.And(z3.Bool("p"), z3.BoolVal(True)), P),  # noqa: FBT003 - the z3 constant true
        (z3.Or(z3.Bool("p"), z3.BoolVal(True)), TRUE),  # noqa: FBT003
        (z3.And(z3.Bool("p"), z3.BoolVal(False)), FALSE),  # noqa: FBT003
        (z3.Not(z3.Not(z3.Bool("p"))), P),
        (z3.Not(z3.Int("p") == z3.Int("q")), Relation("≠", P, Q)),
        (z3.Not(z3.Int("p") != z3.Int("q")), Relation("=", P, Q)),
        (z3.Bool("p") == z3.Bool("q"), Relation("↔", P, Q)),
        (z3.If(z3.Not(z3.Bool("p")), z3.Int("q"), z3.Int("r")), Cases(((R, P),), Q)),
    ],
)
def test_trivial_subformulas_are_simplified(given: Term, kept: Formula) -> None:
    """Truth values, double negations and negated conditions are simplified away."""
    assert formula(given) == kept


def test_bound_variable_gets_a_name_of_its_own() -> None:
    """A variable that would be confused with a constant of the same name is marked."""
    key = unbounded().key
    k, up = z3.Const("k", key), z3.Function("up", key, key, z3.BoolSort())
    term = z3.ForAll([k], z3.Exists([k], up(k, k)))
    confusing = z3.substitute(z3.ForAll([k], up(k, z3.Const("x", key))), (z3.Const("x", key), k))

    assert flat(formula(term)) == "∀ k : Key. ∃ k : Key. up(k, k)"
    assert flat(formula(confusing)) == "∀ k₁ : Key. up(k₁, k)"


def test_rule_finds_its_clauses() -> None:
    deletion = [one.name for one in clauses_for(RuleID.DELETED_WITH_RESOURCE)]

    assert deletion[:2] == ["delete", "create"]
    assert {"deleted_leaves_no_checkpoint", "delete_touches_no_registry"} < set(deletion)
    assert "pass_on" in [one.name for one in clauses_for(RuleID.NOT_PASSED_TO_DLL)]
    assert "list_containers" in [one.name for one in clauses_for(RuleID.GET_CRYPTO)]


def test_clause_of_no_specification_is_refused() -> None:
    """A clause outside every specification has no state type to be printed with."""
    stray = Action("stray", (), (), lambda s: Transition(z3.BoolVal(val=True), s), always)
    with pytest.raises(ValueError, match="is in no specification") as raised:
        clause_under(stray, MSCS_PAGE)

    assert str(raised.value) == "the clause 'stray' is in no specification"
