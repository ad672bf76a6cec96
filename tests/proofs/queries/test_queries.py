"""Users' invariants and reachability queries."""

import json
import re
from pathlib import Path

import pytest
import z3
from z3 import And, Implies, Not

from clusckpt import replay, rulebook
from clusckpt.files.errors import UnusableInput
from clusckpt_proofs import check_invariant
from clusckpt_proofs.queries import DELETED, ONLINE, Bounds, invariant, load_queries, reachable
from clusckpt_spec.readings import READINGS
from tests.support.commands import run

DOCS = Path(__file__).parents[3] / "docs"
QUESTIONS = {query.name: query for query in load_queries(DOCS / "examples/questions.py")}
SHORT = Bounds(steps=2)
HEAD = (
    "from z3 import *\nfrom clusckpt_proofs.queries import *\n@invariant(r='resource', "
    "n='node')\ndef mine(s, r, n):\n"
)


@pytest.mark.long(keep=["*-observed-violated-4", "no_change_waits_for_capture-mscs-page-proved-0"])
@pytest.mark.parametrize(
    ("name", "reading", "verdict", "steps"),
    [
        ("deletion_leaves_no_copy", "mscs-page", "proved", 0),
        ("backup_is_current", "live-pair", "violated", 4),
        ("no_change_waits_for_capture", "mscs-page", "proved", 0),
        ("no_change_waits_for_capture", "windows-observed", "violated", 4),
    ],
)
def test_example_queries_have_the_expected_verdicts(name, reading, verdict, steps):
    """A violation is a shortest run, and the oracle accepts its trace."""
    result = check_invariant(QUESTIONS[name], reading)

    assert (result.verdict, len(result.steps), result.warnings) == (verdict, steps, ())
    assert bool(result) is (verdict == "proved")
    if steps:
        assert (
            replay(result.trace.header, result.trace.lines, rulebook(READINGS[reading])).kind
            == "conforms"
        )


@pytest.mark.long
def test_documented_lemma_makes_the_query_provable():
    """The counterexample to induction names the symbol that needs it."""
    query, names = QUESTIONS["copy_origin_shares_node"], {}
    exec(  # noqa: S102
        re.findall(
            r"## Adding a lemma.*?```python\n(.*?)```",
            (DOCS / "how-to/query-invariants.md").read_text("utf-8"),
            re.DOTALL,
        )[0],
        names,
    )
    alone = check_invariant(query, bounds=SHORT)

    assert (alone.verdict, alone.status) == ("not inductive", 3)
    assert re.search(r"(snapshot|backup_copy)_origin\(", str(alone))
    assert check_invariant(query, lemmas=[names["others_share_a_node"]]).verdict == "proved"


def test_a_false_lemma_proves_nothing():
    """A query that is given as its own lemma proves nothing either."""
    query = QUESTIONS["no_change_waits_for_capture"]
    result = check_invariant(query, lemmas=[lambda _: z3.BoolVal(val=False), query], bounds=SHORT)

    assert result.verdict == "not inductive"
    assert "was not proved" in result.warnings[0]


def test_impossible_premise_leaves_a_query_unknown():

    def premise(s, r, p):
        return And(s.status(r) == DELETED, s.stored(r, p))

    vacuous = invariant(r="resource", p="key")(
        lambda s, r, p: Implies(premise(s, r, p), s.status(r) == ONLINE)
    )
    result = check_invariant(vacuous)

    assert result.verdict == "unknown"
    assert "meets its premise" in result.summary
    assert check_invariant(reachable(premise, r="resource", p="key")).verdict == "unreachable"


def test_a_violation_beyond_the_scope_is_no_proof():
    """The violation needs three nodes."""
    query = invariant(a="node", b="node", c="node")(lambda _, a, b, c: Not(z3.Distinct(a, b, c)))

    assert check_invariant(query, bounds=SHORT).status == 3
    assert check_invariant(query, bounds=Bounds(3, 1, 1)).verdict == "violated"


def test_timeout_outside_the_decidable_fragment_gives_a_warning():
    """`owner` maps resources to nodes, and the query maps nodes back to resources."""

    @invariant(n="node")
    def busy(s, n):
        r = z3.Const("r", s.sorts.resource)
        return z3.Exists([r], s.owner(r) == n)

    result = check_invariant(busy, timeout=0)

    assert (result.verdict, result.status) == ("unknown", 3)
    assert "is outside the decidable fragment" in result.warnings[0]


@pytest.mark.parametrize(
    ("body", "line", "message"),
    [
        ("s.ownr(r) == n", 5, '"owner"'),
        ("s.up(r)", 5, "write up(node)"),
        ("s.owner(r) == ONLINE", 5, "one sort"),
        ("s.owner(r) == n and s.up(n)", 5, "use z3's And"),
        ("Bool('free')", 3, "free is not a state symbol"),
        ("s.owner(r)", 3, "Boolean"),
        ("(", 5, "SyntaxError"),
        ("__import__('sys').exit(0)", 5, "SystemExit"),
    ],
)
def test_query_errors_are_reported_with_their_location(tmp_path, body, line, message):
    path = tmp_path / "mine.py"
    path.write_text(f"{HEAD}    return {body}\n", "utf-8")
    done = run("prove", "--invariant", path)

    assert done.returncode == 2
    assert f"mine.py:{line}: " in done.stderr
    assert message in done.stderr


def test_command_reads_utf16_and_keeps_existing_files(tmp_path):
    """The query file is saved as PowerShell saves it."""
    path, other = tmp_path / "mine.py", tmp_path / "windows-observed-mine.jsonl"
    path.write_text(f"{HEAD}    return s.up(n)\n", "utf-16")
    other.write_text("kept", "utf-8")
    done = run("prove", "--invariant", path, "--counterexamples", tmp_path, "--format", "json")
    (result,) = json.loads(done.stdout)

    assert (done.returncode, result["steps"], other.read_text("utf-8")) == (1, ["crash"], "kept")
    assert run("check", result["trace"], "--format", "html").returncode == 0


def test_missing_query_file_is_an_input_error(tmp_path):
    """A missing file is reported like any other input file, not as a Python exception."""
    with pytest.raises(UnusableInput) as error:
        load_queries(tmp_path / "missing.py")

    assert error.value.description == "file not found"
