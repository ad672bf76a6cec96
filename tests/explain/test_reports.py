"""Free text gives the right verdict or none, and never a command that changes the cluster."""

import re

import pytest
import yaml

from clusckpt.explain.answer import Verdict, explain
from clusckpt.explain.diagnosis import Incident
from clusckpt.explain.facts import Facts, Names
from clusckpt.explain.output import format_answer
from clusckpt.explain.topology import locate
from tests.support.samples import TEST_DATA

CALLS = TEST_DATA / "diagnoses/incident-reports"
READ_ONLY = re.compile("Get-|reg export |gpresult /h |clusckpt explain")


def load(name):
    """Return the contents of a file of reports."""
    return yaml.safe_load((CALLS / name).read_text(encoding="utf-8"))


def labelled(name):
    """Return the reports of a file as (label, text)."""
    return [(label, text) for label, texts in load(name).items() for text in texts]


def answer_to(text):
    """Explain a report, and check the properties that every result for free text must have."""
    answer = explain(Incident(Facts(), Names(), locate(Names()), text))
    assert not answer.confirmed
    assert all(READ_ONLY.match(command) for step in answer.now for command in step.commands)
    assert answer.question or answer.verdict is not Verdict.OPEN
    return answer


def result(answer):
    """Return the established cause, or else the verdict."""
    decided = answer.causes and answer.verdict is not Verdict.OPEN
    return answer.causes[0].value if decided else answer.verdict.value


@pytest.mark.long(
    keep=[
        "Our clustered single sign-on service say",
        "On our new two-node cluster the Cluster ",
        "I enabled named pipes for our clustered ",
        "We added a trace flag to our clustered S",
    ]
)
@pytest.mark.parametrize("call", load("published.yaml"), ids=lambda call: call["asked"][:40])
def test_published_reports_get_expected_verdict_and_advice(call):
    answer = answer_to(call["asked"])
    text = " ".join(format_answer(answer).split())

    assert answer.verdict == call["verdict"]
    assert [phrase for phrase in call["says"] if phrase not in text] == []


@pytest.mark.long(keep=["changed while stopped-I chan*", "*ode still shows the old one."])
@pytest.mark.parametrize(("expected", "text"), labelled("traps.yaml"))
def test_misleading_wording_does_not_mislead_the_verdict(expected, text):
    """Negation, names, order and language do not mislead."""
    assert result(answer_to(text)) == expected


@pytest.mark.long
@pytest.mark.parametrize("name", ["unseen.yaml", "more.yaml"])
def test_free_wording_never_gets_a_wrong_verdict(name):
    """A report that is not about a checkpoint is labelled with its real cause, such as `writer`."""
    elsewhere = {"writer", "cluster service", "share", "certificate"}
    results = [(label, result(answer_to(text)), text) for label, text in labelled(name)]
    wrong = [
        (found, text)
        for label, found, text in results
        if found not in {"open", "not a checkpoint" if label in elsewhere else label}
    ]

    assert wrong == []
    assert any(found != "open" for _, found, _ in results)
