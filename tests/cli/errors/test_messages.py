"""Test the wording of usage errors, totals and other messages that a new user meets first."""

import contextlib
import io
import sys
from types import SimpleNamespace

import pytest
from rich.console import Console

import clusckpt
from clusckpt.cli.prove_report import print_totals
from clusckpt.explain.facts import QUESTIONS, STATEMENTS
from clusckpt.files.errors import UnusableInput
from clusckpt.testkit.systems.process import ProcessSystem
from clusckpt.testkit.systems.system import SystemFault
from clusckpt_proofs.proving.obligation import Kind
from clusckpt_spec.formats.events import NodeCrash
from tests.support.commands import run
from tests.support.samples import TEST_DATA

SQL = TEST_DATA / "designs/spellings-and-mistakes/sql.yaml"


def _unboxed(text):
    return " ".join(text.replace("│", " ").split())


@pytest.mark.parametrize(
    ("arguments", "choices", "has_hint"),
    [
        (("conform", "--format"), "text, json, junit", True),
        (("conform", "--suite"), "random, quick", False),
        (("conform", "--allow"), "crashes, quorum-loss, database-restore", False),
        (("rules", "--format"), "text, json", False),
    ],
)
def test_wrong_choice_lists_the_choices(arguments, choices, has_hint):
    """Only `conform --format html` also points to the command that writes HTML."""
    result = run(*arguments, "html")
    message = _unboxed(result.stderr)

    assert f"'{arguments[1]}': unknown value 'html'; expected one of: {choices}" in message
    assert ("clusckpt check --format html" in message) is has_hint


def test_wrong_keyword_argument_lists_the_choices():
    with pytest.raises(UnusableInput, match=r'allowed: .*"two-failures"'):
        clusckpt.review(SQL, fail_on="x")


def test_totals_state_the_claim_of_every_kind():
    """No kind of obligation is missing from the totals."""
    stream = io.StringIO()
    verdicts = [SimpleNamespace(kind=kind, result="fails", seconds=0) for kind in Kind]
    print_totals(Console(file=stream, width=100), verdicts)
    lines = stream.getvalue().splitlines()

    assert len(lines) == len(Kind) + 1
    assert "fails       1  a premise of an invariant is necessary (needed)" in lines


def test_rule_fits_one_screen():
    """The long lists need `--full`."""
    lines = run("rules", "CKPT-CAPTURE-ONLINE").stdout.splitlines()

    assert len(lines) <= 24
    assert lines[-1].endswith("clusckpt rules CKPT-CAPTURE-ONLINE --full")


def test_every_answer_has_a_statement():
    """`explain` can print any fact as a statement."""
    assert {field: set(texts) for field, texts in STATEMENTS.items()} == {
        field: set(question.answers) for field, question in QUESTIONS.items()
    }


def test_explain_states_facts_and_lists_questions():
    """Each open question is an item of its own."""
    text = run("explain", "--setting", "Port", "--online", "no", "--then", "start").stdout
    items = text.partition("Open questions\n")[2].split("  - ")[1:]

    assert "  - The service was not running when the setting was changed.\n" in text
    assert len(items) > 1
    assert {item.count("?") for item in items} == {1}


@pytest.mark.parametrize("form", ["text", "markdown", "html"])
def test_review_marks_resources_whose_group_may_collide(form):
    """SQL Server uses the key that its network name checkpoints."""
    text = " ".join(run("review", str(SQL), "--format", form).stdout.split())

    assert "SQL Server (FIN)" in text.partition("their group can lose")[2][:30]


_FAILING_ADAPTER = """
import json, sys
for line in sys.stdin:
    text = "x" * 500 + "\\x1b run Repair " + "y" * 500
    if sys.argv[1] == "exit":
        sys.exit(text)
    error = {"code": int(sys.argv[1]), "message": text}
    print(json.dumps({"jsonrpc": "2.0", "id": json.loads(line)["id"], "error": error}), flush=True)
"""


@pytest.mark.parametrize("failure", ["-32000", "-32602", "-32603", "-32601", "exit"])
def test_adapter_error_keeps_its_instructions(failure):
    """The text is escaped and limited, and only an unknown call is blamed on `calls`."""
    system = ProcessSystem([sys.executable, "-c", _FAILING_ADAPTER, failure])
    with pytest.raises(SystemFault) as first:
        system.initialize()
    with pytest.raises(SystemFault) as second:
        system.call(NodeCrash("N1"))
    with contextlib.suppress(SystemFault):
        system.close()

    assert r"\u001b run Repair" in first.value.fault.detail
    assert len(first.value.fault.detail) < 700
    assert "`calls`" not in first.value.fault.advice
    assert ("`calls`" in second.value.fault.advice) is (failure == "-32601")
