"""A formula that Python partly evaluates gets an error or is unknown, and no query is dropped."""

import json
import sys
from functools import cache, partial
from importlib.util import module_from_spec, spec_from_file_location

import pytest
import z3

from clusckpt.files.errors import UnusableInput
from clusckpt_proofs.queries import (
    ONLINE,
    State,
    check_invariant,
    invariant,
    load_queries,
    step_property,
)
from clusckpt_spec.readings import WINDOWS_OBSERVED
from clusckpt_spec.system.symbols import declare, unbounded
from tests.support.commands import run
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "queries"
STATE = declare(State, unbounded(), WINDOWS_OBSERVED)
IMPORTS = "from z3 import *\nfrom clusckpt_proofs.queries import *\n"
HELPERS = """
def online(s, r): return s.status(r) == ONLINE
def up(s, r, n=None): return s.up(s.owner(r) if n is None else n)
@step_property(r="resource", n="node")
def mine(s, t, r, n):
    helpers = online, up
"""
BODY_LINE = 9
UNUSED = "that its formula lacks"


def write(folder, text):
    """Write a query file and return its path."""
    path = folder / "mine.py"
    path.write_text(IMPORTS + text, "utf-8")
    return path


@pytest.fixture(params=["file", "library"])
def formula_of(request, tmp_path):
    """Return a function that builds the formula of a body, in a query file or in a module."""

    def build(body):
        path = write(tmp_path, f"{HELPERS}    {body}\n")
        if request.param == "file":
            return check_invariant(load_queries(path)[0], timeout=0)
        spec = spec_from_file_location("library", path)
        module = module_from_spec(spec)
        spec.loader.exec_module(module)
        return check_invariant(module.mine, timeout=0)

    return build


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ("return And(s.status(r) in [ONLINE])", "use z3's And"),
        ("return And(s.status(r) in ['Online'])", "compare terms of one sort"),
        ("return And(s.backed_up == True)", "not called"),
        ("return And(s.up != t.up)", "not called"),
        ("return And(not s.backed_up)", "not called"),
        ("return BoolVal(s.backed_up)", "not called"),
        ("return And(s.reading == 'mscs-page')", "s.reading.name"),
        ("return And(s == t)", "whole state"),
        ("return s.status(r) == 'Online'", "compare terms of one sort"),
        ("return And(any(s.status(r) == x for x in (ONLINE, FAILED)))", "any or all"),
        ("return And(all([s.up(n), t.up(n)]))", "any or all"),
        ("return And(s.owner(r) == t.owner(r) == n)", "use z3's And"),
        ("return And((s.owner(r), r) == (n, r))", "use z3's And"),
        ("return BoolVal(s.status(r) == ONLINE)", "any or all"),
        ("return Implies(s.up(n), t.up(n), online(s, r))", "too many arguments"),
        ("return Implies(s.up(n), t.up(n), [online(s, r)])", "too many arguments"),
        ("return Not(s.up(n), t.up(n))", "too many arguments"),
        ("return for_all(lambda m: s.up(m))", "has no variable"),
        ("return for_all(lambda m: s.up(m), m='nod')", "unknown sort"),
        ("return there_exists(lambda m: m is None, m='node')", "returned False"),
        ("return If(s.up(n), t.up(n), s.up(n), True)", "If has too many arguments"),
        ("return s.up(n) if s.reading in ('mscs-page',) else t.up(n)", "s.reading.name"),
    ],
)
@pytest.mark.filterwarnings("ignore::SyntaxWarning")
def test_python_evaluation_is_rejected(formula_of, body, message):
    """The error has the file and line, for the command and for the library call."""
    with pytest.raises(UnusableInput, match=f"mine.py:{BODY_LINE}: .*{message}"):
        formula_of(body)


def mistake_in(folder, text):
    """Return the summary of the first query of a file, which need not be decided."""
    result = check_invariant(load_queries(write(folder, text))[0], timeout=0)

    assert result.verdict == "unknown"
    return result.summary


@pytest.mark.parametrize(
    "body",
    [
        "return And(s.status(r) in {ONLINE, FAILED})",
        "return And(s.status(r) not in frozenset([ONLINE]))",
        "return And(ONLINE in {s.status(r)})",
        "return And({ONLINE: True}.get(s.status(r), False))",
        "d = {s.status(r): 1}; return And(ONLINE in d)",
        "import operator; return And(operator.is_(s.status(r), ONLINE))",
        "return And(s.status(r) is ONLINE)",
        "return And(s.status(r) is not t.status(r))",
        "return And(s.owner(r) is n)",
        "return Or([s.status(r) is x for x in (ONLINE, FAILED)])",
        "return And((lambda x: x is ONLINE)(s.status(r)))",
        "return And(s.status(r).decl().name() == 'online')",
        "return And(s.status(r).eq(ONLINE))",
        "return And(is_true(s.up(n)))",
        "return And(str(s.status(r)) == 'online')",
        "return Implies(len({n, s.owner(r)}) == 1, Not(s.up(n)))",
        "return s.up(n) if s.status(r) is ONLINE else t.up(n)",
        "return s.up(n) if s.owner(r) is n else t.up(n)",
        "return s.up(n) if s.owner(r) in {n} else t.up(n)",
        "return t.up(n) if t.owner(r) is s.owner(r) else s.up(n)",
        "return And(s.status(r) != FAILED, s.status(r) is ONLINE)",
        "return And(s.up(n) is True)",
        "return And(s.owner(r) is None)",
        "return And(s.owner(r) != None)",
        "d = s.owner(r); return Implies(s.up(n), d is not None)",
        "known = s.owner(r) is not None; return Implies(s.up(n), known)",
        "has = lambda d: d is not None; return Implies(s.up(n), has(s.owner(r)))",
        "return Implies(s.up(n), all(x is not None for x in [s.owner(r)]))",
        "return Implies(s.up(n), isinstance(s.owner(r), ExprRef))",
        "return Implies(n is not None, s.owner(r) is not None)",
        "return Implies(s.up(n), True if s.owner(r) is not None else False)",
        "return And([x for x in [s.up(n)] if isinstance(x, bool)])",
    ],
)
@pytest.mark.filterwarnings("ignore::SyntaxWarning")
def test_a_python_test_of_a_term_makes_a_query_unknown(tmp_path, body):
    assert UNUSED in mistake_in(tmp_path, f"{HELPERS}    {body}\n")


@pytest.mark.parametrize(
    ("body", "meaning"),
    [
        ("return And(True, s.up(n))", "s.up(n)"),
        ("return Implies(s.up(n), False)", "Not(s.up(n))"),
        ("return s.up(n) == True", "s.up(n)"),
        ("return BoolVal(False)", "And(False)"),
        ("return And(s.reading.name != 'mscs-page', s.up(n))", "s.up(n)"),
        ("return And(s.reading is t.reading, s.up(n))", "s.up(n)"),
        ("return up(s, r, n)", "s.up(n)"),
        ("return Or([s.status(r) == x for x in {ONLINE, FAILED} if x is ONLINE])", "online(s, r)"),
        ("return And(ONLINE in (FAILED, ONLINE), s.up(n))", "s.up(n)"),
        ("d = {x: s.up(x) for x in (n, s.owner(r))}; return d[n]", "s.up(n)"),
        ("d = {s.owner(r): n}; return s.up(d[s.owner(r)])", "s.up(n)"),
        ("return And([s.up(x) for x in {n, s.owner(r)}])", "And(s.up(n), up(s, r))"),
        ("o = s.owner(r); return s.up(n) if o is None else t.up(n)", "t.up(n)"),
        (
            "xs = [s.owner(r), None]; return Or([a == n for a in xs if a is not None])",
            "s.owner(r) == n",
        ),
        ("return Or([a == b for a in (n, n) for b in (n, n) if a is not b])", "And(False)"),
        ("return substitute(online(s, r), (s.status(r), t.status(r)))", "online(t, r)"),
        (
            "xs = s.owner(r), n; return And([Implies(a is not b, a != b) for a in xs for b in xs])",
            "s.owner(r) != n",
        ),
        ("unused = online(s, r); return And(True, s.up(n))", "s.up(n)"),
        ("print(s.status(r)); return s.up(n)", "s.up(n)"),
        ("x = iter([1, None]); return And(next(x) is not None, s.up(n))", "s.up(n)"),
    ],
)
def test_deliberate_python_keeps_its_meaning(tmp_path, body, meaning):
    """Constants, and Python's operators on Python's values, are accepted."""
    solver = z3.Solver()
    written, meant = (
        load_queries(write(tmp_path, f"{HELPERS}    {text}\n"))[0].formula(STATE)
        for text in (body, f"return {meaning}")
    )
    solver.add(written != meant)

    assert solver.check() == z3.unsat


def test_error_is_reported_even_if_a_helper_catches_it(tmp_path):
    """The error names the helper's line, and z3py is left as it was."""

    def helper(s, r):
        try:
            return s.backed_up == s.alone(r)
        except Exception:  # noqa: BLE001 - the subject of the test
            return False

    query = load_queries(
        write(tmp_path, "q = lambda f: invariant(lambda s, r: And(f(s, r)), r='resource')\nq(0)")
    )[0]
    line = helper.__code__.co_firstlineno + 2

    with pytest.raises(UnusableInput, match=f"test_query_mistakes.py:{line}: .*not called"):
        check_invariant(query.function.__globals__["q"](helper))
    assert not z3.Int("a") == z3.Int("b")  # noqa: SIM201 - the guard would reject it


def test_a_function_without_source_code_is_checked_like_any_other():
    """A function typed at the interactive prompt has no source code."""
    names = {"z3": z3, "ONLINE": ONLINE}
    wrong = eval("lambda s, r: z3.And(s.status(r) is ONLINE)", names)  # noqa: S307
    right = eval(  # noqa: S307
        "lambda s, r: z3.Implies(z3.And([x for x in (s.status(r) == ONLINE, None) if x is not None]"
        "), z3.Or(s.up(s.owner(r)), False))",
        names,
    )

    assert check_invariant(invariant(right, r="resource")).verdict == "proved"
    assert UNUSED in check_invariant(invariant(wrong, r="resource")).summary


@pytest.mark.long(
    keep=[
        "import functools as f; g = f*",
        "return Or(s.reading.name != 'other', s.up(n))",
        "xs = [[]n, n]; return Or(len(xs) == 2, s.up(n))",
        "return Implies(And(online(s,*",
    ]
)
@pytest.mark.parametrize(
    "body",
    [
        "return Implies(online(s, r), Or(up(s, r, s.owner(r)), False))",
        "key = str(r); return Implies(online(s, r), Or(up(s, r), False))",
        "return Implies(And(online(s, r), Not(up(s, r))), False)",
        "given = 1 if n is not None else 0; return Implies(And(given > 0, online(s, r)), up(s, r))",
        "return Implies(online(s, r), And(True, *[x for x in (up(s, r), None) if x is not None]))",
        "text = f'{n}'; start = True; return Implies(online(s, r), And(start, up(s, r)))",
        "xs = sorted([up(s, r)], key=str); return Implies(online(s, r), And(True, *xs))",
        "assert is_expr(n); start = True; return Implies(online(s, r), And(start, up(s, r)))",
        "xs = [n, n]; return Or(len(xs) == 2, s.up(n))",
        "import functools as f; g = f.cache(up); g(s, r); return Or(True, g(s, r))",
        "return Implies(online(s, r), And(And([]), up(s, r)))",
        "return Or(s.reading.name != 'other', s.up(n))",
    ],
)
def test_a_constant_does_not_prevent_a_proof(tmp_path, body):
    """The constant came from no term, or the proof does not depend on it."""
    (query,) = load_queries(write(tmp_path, f"{HELPERS}    {body}\n"))

    assert check_invariant(query).verdict == "proved"


@pytest.mark.parametrize("premise", ["len([n, n]) < 2", "s.reading.name == 'other'"])
def test_a_constant_premise_that_is_false_leaves_a_query_unknown(tmp_path, premise):
    (query,) = load_queries(write(tmp_path, f"{HELPERS}    return Implies({premise}, s.up(n))\n"))
    result = check_invariant(query)

    assert (result.verdict, "meets its premise" in result.summary) == ("unknown", True)


def test_python_booleans_in_formulas_decide_nothing():
    *tested, uncalled = load_queries(DATA / "python_booleans.py")

    assert [UNUSED in check_invariant(query).summary for query in tested] == [True, True]
    with pytest.raises(UnusableInput, match=r"python_booleans.py:15: "):
        check_invariant(uncalled)


def test_no_query_is_silently_dropped(tmp_path):
    """Both queries of the loop are checked, and the undecorated function is reported."""
    options = ["--scope", "1", "1", "1", "--counterexamples", tmp_path, "--format", "json"]
    done = run("prove", "--invariant", DATA / "dropped_queries.py", *options)
    results = json.loads(done.stdout)

    assert done.returncode == 1
    assert [(result["name"], result["verdict"]) for result in results] == [
        ("never_dirty_in_1", "violated"),
        ("never_dirty_in_2", "proved"),
        ("forgot_decorator", "unknown"),
    ]
    assert "dropped_queries.py:5 " in results[2]["summary"]


@pytest.mark.parametrize(
    ("text", "statuses"),
    [
        ("def f(c): return c.backed_up()", [3]),
        ("f = lambda s: s.backed_up()", [3]),
        ("invariant(n='node')\ndef f(s, n): return s.up(n)", [3]),
        ("def stored(s, r, p): return s.stored(r, p)", [3]),
        ("def g(s): return s.backed_up()\ndef f(s): return g(s)", [3]),
        ("def main(arguments): print(arguments)", []),
    ],
)
def test_an_undecorated_function_is_never_a_pass(tmp_path, text, statuses):
    """A helper that is used, or a function that takes no state, is not reported."""
    _, *others = load_queries(write(tmp_path, f"invariant(lambda s: BoolVal(True))\n{text}"))

    assert [check_invariant(query).status for query in others] == statuses


@pytest.mark.parametrize(
    "text",
    [
        "for x in (ONLINE, FAILED):\n invariant(lambda s, r: s.status(r) != x, r='resource')",
        "[invariant(lambda s, r: s.status(r) != x, r='resource') for x in (ONLINE, FAILED)]",
        "f = lambda s: And(x)\nfor x in (False, True):\n step_property(lambda s, t: f(s))",
        "for x in (False, True):\n invariant(lambda s: later(x))\nlater = And",
        "xs = []\nfor x in (False, True):\n xs.append(x)\n invariant(lambda s: Or(xs))",
        "xs = []\nfor x in (False, True):\n xs.append(x)\n invariant(lambda s: f(xs))\nf = Or",
        "class C: pass\nfor C.x in (False, True):\n invariant(lambda s: And(C.x))",
        "xs = iter([False])\ninvariant(lambda s: And(list(xs)))",
        (
            "import functools\nfor x in (False, True):\n"
            " invariant(functools.partial(lambda _, s: f(x), 0))\nf = And"
        ),
    ],
)
def test_a_formula_that_changes_after_its_definition_is_rejected(tmp_path, text):
    """The query would be checked with the last value of a variable, or with an empty list."""
    query, *_ = load_queries(write(tmp_path, text))

    with pytest.raises(UnusableInput, match=r"mine.py:\d: .* builds a different formula"):
        check_invariant(query)


def test_an_iterator_that_was_exhausted_earlier_makes_a_query_unknown(tmp_path):
    """The function builds the same formula each time, but from nothing."""
    text = "xs = iter([False])\nlist(xs)\ninvariant(lambda s: And([x for x in xs]))"

    assert "true by logic alone" in mistake_in(tmp_path, text)


def test_a_cache_does_not_hide_a_mistake(tmp_path):
    """Only the first call runs the helper."""
    text = (
        "memo = {}\n@invariant(n='node')\ndef f(s, n):\n"
        " if 0 not in memo: memo[0] = Implies(s.up(n), s.up(n) is not None)\n return memo[0]"
    )

    assert UNUSED in mistake_in(tmp_path, text)


@pytest.mark.parametrize(
    ("earlier", "later"),
    [("s", "t"), ("before", "after"), ("old", "new"), ("s0", "s1"), ("s", "s_next"), ("prev", "s")],
)
def test_swapped_states_make_a_query_unknown(tmp_path, earlier, later):
    text = f"step_property(lambda {{}}, {{}}: Implies({earlier}.backed_up(), {later}.backed_up()))"

    assert "Swap them" in mistake_in(tmp_path, text.format(later, earlier))
    assert "Swap them" not in mistake_in(tmp_path, text.format(earlier, later))


def hosted(status, s, r):
    return z3.Implies(s.status(r) == status, s.up(s.owner(r)))


class _Hosted:
    def __call__(self, s, r):
        return hosted(ONLINE, s, r)

    def method(self, s, r):
        return self(s, r)


@pytest.mark.parametrize(
    ("function", "name"),
    [
        (partial(hosted, ONLINE), "hosted"),
        (partial(cache(hosted), ONLINE), "hosted"),
        (_Hosted(), "_Hosted"),
        (_Hosted().method, "method"),
    ],
)
def test_any_python_callable_can_be_a_query(function, name):
    result = check_invariant(invariant(function, r="resource"), timeout=0)

    assert (result.name, result.warnings) == (name, ())
    assert "status(r) = online" in result.formula


def test_a_partial_can_be_a_step_property():
    query = step_property(partial(lambda name, *states: getattr(states[1], name)(), "backed_up"))

    assert (query.name, check_invariant(query, timeout=0).warnings) == ("<lambda>", ())


def test_a_query_cannot_be_decorated_again():
    with pytest.raises(TypeError, match="use one decorator"):
        invariant(invariant(lambda s: s.backed_up()))


def test_each_file_imports_its_own_neighbours(tmp_path):
    """Two folders have modules of one name. Neither stays on the module path."""
    text = "import near\n@invariant\ndef f(s):\n from near import VALUE\n return And(VALUE)"
    path, formulas = [*sys.path], []
    for value in (True, False):
        (folder := tmp_path / str(value)).mkdir()
        (folder / "near.py").write_text(f"VALUE = {value}", "utf-8")
        formulas.append(z3.simplify(load_queries(write(folder, text))[0].formula(STATE)))

    assert [*map(bool, formulas)] == [True, False]
    assert (sys.path, "near" in sys.modules) == (path, False)


def test_a_query_file_can_define_dataclasses(tmp_path):
    """They look up their module, if annotations are strings."""
    path = tmp_path / "mine.py"
    text = "@dataclass(frozen=True)\nclass V:\n s: State\ninvariant(lambda s: V(s).s.backed_up())"
    path.write_text(
        f"from __future__ import annotations\nfrom dataclasses import dataclass\n{IMPORTS}{text}"
    )

    assert load_queries(path)[0].formula(STATE).eq(STATE.backed_up())


def test_only_queries_imported_by_name_are_checked(tmp_path, monkeypatch):
    """Importing a module does not add its other queries."""
    module = (
        "@invariant\ndef a(s): return s.backed_up()\n@invariant\ndef b(s): return s.backed_up()"
    )
    (tmp_path / "shared_queries.py").write_text(IMPORTS + module, "utf-8")
    monkeypatch.syspath_prepend(tmp_path)

    queries = load_queries(write(tmp_path, "from shared_queries import a\nalias = a"))

    assert [query.name for query in queries] == ["a"]


@pytest.mark.parametrize(("base", "verdict"), [("Enum", "proved"), ("StrEnum", "unknown")])
def test_is_with_a_member_of_an_enumeration(base, verdict, tmp_path):
    """A member of a `StrEnum` may be meant as the name of a resource, which needs `==`."""
    text = f"""
from enum import {base}
class Mode({base}):
    WEAK = "weak"
def claim(s, r, p, mode):
    if mode is Mode.WEAK:
        return Implies(s.stored(r, p), s.status(r) != DELETED)
    return s.stored(r, p)
@invariant(r="resource", p="key")
def mine(s, r, p):
    return claim(s, r, p, Mode.WEAK)
"""

    assert check_invariant(load_queries(write(tmp_path, text))[0]).verdict == verdict
