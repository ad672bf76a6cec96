"""A query is rejected if Python evaluates part of its formula, and no query is dropped."""

import json
import runpy
import sys
from pathlib import Path

import pytest
import z3

from clusckpt.files.errors import UnusableInput
from clusckpt_proofs.queries import ONLINE, State, check_invariant, invariant, load_queries
from clusckpt_spec.readings import WINDOWS_OBSERVED
from clusckpt_spec.system.symbols import declare, unbounded
from tests.commands import run

DATA = Path(__file__).parents[1] / "data/queries"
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
            return load_queries(path)[0].formula(STATE)
        return check_invariant(runpy.run_path(str(path))["mine"], timeout=0)

    return build


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ("return And(s.status(r) in {ONLINE, FAILED})", "Python set"),
        ("return And(s.status(r) not in frozenset([ONLINE]))", "Python set"),
        ("return And(ONLINE in {s.status(r)})", "Python set"),
        ("return And({ONLINE: True}.get(s.status(r), False))", "dictionary key"),
        ("d = {s.status(r): 1}; return And(ONLINE in d)", "dictionary key"),
        ("import operator; return And(operator.is_(s.status(r), ONLINE))", "Python's is"),
        ("return And(not online)", "not called"),
        ("return s.up(n) if online else t.up(n)", "not called"),
        ("return And(s.status(r) in [ONLINE])", "use z3's And"),
        ("return And(s.status(r) in ['Online'])", "Python object 'Online'"),
        ("return And(s.status(r) is ONLINE)", "Python's is"),
        ("return And(s.status(r) is not t.status(r))", "Python's is"),
        ("return And(s.owner(r) is n)", "Python's is"),
        ("return And(s.up(n) is True)", "Python's is"),
        ("return And(s.owner(r) is None)", "Python's is"),
        ("o = s.owner(r); return s.up(n) if o is None else t.up(n)", "Python's is"),
        ("return s.up(n) if s.status(r) is ONLINE else t.up(n)", "Python's is"),
        ("return Or([s.status(r) is x for x in (ONLINE, FAILED)])", "Python's is"),
        ("return And((lambda x: x is ONLINE)(s.status(r)))", "Python's is"),
        ("return And(s.backed_up == True)", "not called"),
        ("return And(s.backed_up is True)", "not called"),
        ("return And(s.up != t.up)", "not called"),
        ("return And(not s.backed_up)", "not called"),
        ("return BoolVal(s.backed_up)", "BoolVal"),
        ("return And(online == True)", "not called"),
        ("return BoolVal(online)", "not called"),
        ("return And(s.reading == 'mscs-page')", "s.reading.name"),
        ("return And(s.status(r).decl().name() == 'online')", "text of a term"),
        ("return And(s == t)", "whole state"),
        ("return s.status(r) == 'Online'", "Python object 'Online'"),
        ("return And(s.owner(r) != None)", "Python object None"),
        ("return And(s.sorts.node == n)", "Python object"),
        ("return And(any(s.status(r) == x for x in (ONLINE, FAILED)))", "any or all"),
        ("return And(all([s.up(n), t.up(n)]))", "any or all"),
        ("return And(s.owner(r) == t.owner(r) == n)", "use z3's And"),
        ("return And((s.owner(r), r) == (n, r))", "use z3's And"),
        ("return And(s.status(r).eq(ONLINE))", "how a term is written"),
        ("return And(is_true(s.up(n)))", "how a term is written"),
        ("return BoolVal(s.status(r) == ONLINE)", "how a term is written"),
        ("return And(str(s.status(r)) == 'online')", "text of a term"),
        ("return Implies(s.up(n), t.up(n), online(s, r))", "too many arguments"),
        ("return Not(s.up(n), t.up(n))", "too many arguments"),
    ],
)
@pytest.mark.filterwarnings("ignore::SyntaxWarning")
def test_python_evaluation_is_rejected(formula_of, body, message):
    """The error has the file and line, for the command and for the library call."""
    with pytest.raises(UnusableInput, match=f"mine.py:{BODY_LINE}: .*{message}"):
        formula_of(body)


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
    """The error names the helper's line, and the previous trace function is restored."""

    def helper(s, r):
        try:
            return s.backed_up == s.alone(r)
        except Exception:  # noqa: BLE001 - the subject of the test
            return False

    query = load_queries(
        write(tmp_path, "q = lambda f: invariant(lambda s, r: And(f(s, r)), r='resource')\nq(0)")
    )[0]
    previous, line = sys.gettrace(), helper.__code__.co_firstlineno + 2

    with pytest.raises(UnusableInput, match=f"test_query_mistakes.py:{line}: .*not called"):
        check_invariant(query.function.__globals__["q"](helper))
    assert sys.gettrace() is previous


def test_comparison_without_source_code_is_rejected():
    """Only a test of plain variables can be shown to be harmless."""
    names = {"z3": z3, "ONLINE": ONLINE}
    wrong = eval("lambda s, r: z3.And(s.status(r) is ONLINE)", names)  # noqa: S307
    right = eval("lambda s, x=None: s.backed_up() if x is None else x", names)  # noqa: S307

    assert invariant(right).formula(STATE).eq(STATE.backed_up())
    with pytest.raises(UnusableInput, match="source is not available"):
        check_invariant(invariant(wrong, r="resource"))


def test_python_booleans_in_formulas_are_rejected():
    """Each of the three queries is rejected at its line."""
    path = DATA / "python_booleans.py"
    done = run("prove", "--invariant", path)

    assert (done.returncode, done.stdout) == (2, "")
    assert "python_booleans.py:7: " in done.stderr
    for query, line in zip(load_queries(path), (7, 11, 15), strict=True):
        with pytest.raises(UnusableInput, match=f"python_booleans.py:{line}: "):
            check_invariant(query)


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
    ],
)
def test_a_late_bound_loop_variable_is_rejected(tmp_path, text):
    """Every query would be checked with the last value."""
    with pytest.raises(UnusableInput, match="reads x, which changes"):
        load_queries(write(tmp_path, text))


def test_only_queries_imported_by_name_are_checked(tmp_path, monkeypatch):
    """Importing a module does not add its other queries."""
    module = (
        "@invariant\ndef a(s): return s.backed_up()\n@invariant\ndef b(s): return s.backed_up()"
    )
    (tmp_path / "shared_queries.py").write_text(IMPORTS + module, "utf-8")
    monkeypatch.syspath_prepend(tmp_path)

    queries = load_queries(write(tmp_path, "from shared_queries import a\nalias = a"))

    assert [query.name for query in queries] == ["a"]
