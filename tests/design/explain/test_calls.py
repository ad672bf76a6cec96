"""Calls for help, typed as people type them, get the answers that help."""

import re
from pathlib import Path
from typing import Any

import pytest
import yaml

from clusckpt.design.explain import elsewhere
from clusckpt.design.explain.answers import Answer, Verdict, explain
from clusckpt.design.explain.elsewhere import kind_of
from clusckpt.design.explain.kinds import Kind
from clusckpt.design.explain.parsing import told_by
from clusckpt.design.explain.text import told_as_text

CALLS = Path(__file__).parents[2] / "data" / "calls"
PUBLISHED: list[dict[str, Any]] = yaml.safe_load(
    (CALLS / "published.yaml").read_text(encoding="utf-8")
)
KINDS = {
    id(kind): name.strip("_").lower().replace("_", " ")
    for name, kind in vars(elsewhere).items()
    if isinstance(kind, Kind)
}


def ours(name: str) -> list[tuple[str, str]]:
    """The calls of a file, each with what it comes to."""
    grouped = yaml.safe_load((CALLS / name).read_text(encoding="utf-8"))
    return [(comes_to, asked) for comes_to, calls in grouped.items() for asked in calls]


def words(text: str) -> str:
    """A text without its line breaks."""
    return re.sub(r"\s+", " ", text)


@pytest.mark.parametrize("call", PUBLISHED, ids=lambda call: str(call["asked"])[:40])
def test_published_calls(call: dict[str, Any]) -> None:
    """Each of the ten gets its verdict, and an answer that says all that a good one must say."""
    answer = explain(told_by(call["asked"]))
    text = words(told_as_text(answer))

    assert answer.verdict == call["verdict"]
    assert [one for one in call["says"] if one not in text] == []


@pytest.mark.parametrize(("comes_to", "asked"), [*ours("unseen.yaml"), *ours("more.yaml")])
def test_other_calls(comes_to: str, asked: str) -> None:
    """Other calls in other words come to a cause, to something else, or stay open."""
    told = told_by(asked)

    assert comes_to in _outcomes(explain(told), kind_of(told))


def _outcomes(answer: Answer, kind: Kind | None) -> set[str]:
    found = {answer.verdict.value, KINDS.get(id(kind), "")}
    return found | ({answer.causes[0].value} if len(answer.causes) == 1 else set())


def test_a_key_that_is_made_anew() -> None:
    """A script that makes the key anew is the cause, if somebody tells of it."""
    asked = (
        "A script runs New-Item -Force on the registry key. After a failover the old value is back."
    )

    assert [one.value for one in explain(told_by(asked)).causes] == ["made anew"]


@pytest.mark.parametrize("call", PUBLISHED, ids=lambda call: str(call["asked"])[:40])
def test_nothing_starts_before_the_keys_are_saved(call: dict[str, Any]) -> None:
    """Wherever a command starts or moves a service, the keys of every node are saved before."""
    commands = [line for one in explain(told_by(call["asked"])).now for line in one.commands]
    risky = [at for at, line in enumerate(commands) if re.match("Start-Cluster|Move-", line)]
    saved = [at for at, line in enumerate(commands) if line.startswith("reg export")]

    assert not risky or saved[0] < risky[0]


def test_a_question_is_asked_where_causes_remain() -> None:
    """A very short call stays open, with the question that is most useful first."""
    answer = explain(told_by("my setting is gone"))

    assert answer.verdict is Verdict.OPEN
    assert answer.question == (
        "Was the service running when the setting was changed, and on which node was that?"
    )


@pytest.mark.parametrize(
    ("said", "listed"),
    [
        ("The key is on the checkpoint list.", True),
        ("The key is no longer on the checkpoint list.", False),
        ("It is never checkpointed.", False),
        ("I don't know if the key is on the checkpoint list.", None),
        ("Maybe the checkpoint list is empty.", None),
        ("Checkpoint list not empty.", None),
    ],
)
def test_a_doubt_about_the_list_is_no_fact(said: str, *, listed: bool | None) -> None:
    """Only what is stated rules a cause out."""
    assert told_by(f"After the failover the port is gone. {said}").listed is listed
