"""The report explains every mutant that was not killed, and counts the others."""

from dataclasses import replace
from io import StringIO

from rich.console import Console

from clusckpt_proofs.mutation.classification import Fate
from clusckpt_proofs.mutation.findings import Finding
from clusckpt_proofs.mutation.report import document, show
from clusckpt_proofs.mutation.score import Score


def _finding(reading: str, operator: str, fate: Fate, *killers: str) -> Finding:
    name = f"delete/guard/{operator}/0"
    listed = fate not in {Fate.PROOF, Fate.WITNESS}
    slip, story = ("up(n)  ->  True", ("where up(N1)",)) if listed else ("", ())
    return Finding(
        reading, "checkpoints", "delete", name, operator, slip, fate, killers, story=story
    )


SCORE = Score(
    (
        _finding("one", "negate", Fate.PROOF, "claim"),
        _finding("one", "and-or", Fate.WITNESS),
        _finding("one", "drop-guard", Fate.SURVIVED),
        _finding("two", "drop-guard", Fate.SURVIVED),
        _finding("two", "swap-variable", Fate.EQUIVALENT),
    )
)


def test_text_report_lists_survivors_then_the_score() -> None:
    """A survivor is listed once for all its readings, with its counterexample."""
    stream = StringIO()
    show(Console(file=stream, width=200), SCORE, seed=3)
    lines = stream.getvalue().splitlines()
    survivor = lines.index("survived: delete/guard/drop-guard/0 (one, two)")

    assert lines[survivor + 1 : survivor + 3] == ["    up(n)  ->  True", "    where up(N1)"]
    assert "equivalent: delete/guard/swap-variable/0 (two)" in lines
    assert lines[-1] == (
        "specification mutation score 50.00%: 2 of 5 mutants killed (1 by proof, 0 by agreement, 1 "
        "by witness only), 1 proved equivalent, 2 survived, 0 unknown; seed 3"
    )


def test_json_report_counts_outcomes_and_kills() -> None:
    """Outcomes are counted by operator and reading, and kills by claim."""
    told = document(SCORE, seed=3)

    assert told["fates"] == {
        "killed by proof": 1,
        "killed by agreement": 0,
        "killed by witness": 1,
        "equivalent": 1,
        "survived": 2,
        "unknown": 0,
    }
    assert told["operators"]["drop-guard"]["survived"] == 2
    assert told["readings"]["two"]["equivalent"] == 1
    assert told["killers"] == {"claim": 1}
    assert [entry["fate"] for entry in told["listed"]] == ["survived", "survived", "equivalent"]


def test_history_variables_have_their_own_score() -> None:
    history = replace(_finding("one", "negate", Fate.SURVIVED), of_history=True)
    score, stream = Score((*SCORE.findings, history)), StringIO()
    show(Console(file=stream, width=200), score, seed=3)
    record = document(score, seed=3)

    assert stream.getvalue().splitlines()[-3:-1] == [
        "score for guards and state: 50.00%",
        "score for history variables: 0.00%",
    ]
    assert (record["score"], record["score_without_history"]) == (0.4, 0.5)
    assert record["parts"]["checkpoints: history variables"]["survived"] == 1
