"""Decide which cause the facts establish, and which question could establish one."""

from collections.abc import Container
from dataclasses import dataclass
from typing import Final

from clusckpt.explain.causes import HYPOTHESES, Cause
from clusckpt.explain.facts import QUESTIONS, Facts, Names, Question, Then
from clusckpt.explain.scenarios import Scenario, Setting, scenarios, setting_of
from clusckpt.explain.topology import Topology
from clusckpt_model.state import ClusterState
from clusckpt_spec.register import RuleID

ALWAYS_ASKED: Final = ("then", "online", "on_owner", "starts")


@dataclass(frozen=True, slots=True)
class Observed:
    """What a trace shows beyond the facts.

    Attributes:
        setting: the value that was lost.
        steps: the lines that matter, in words.
        states: the states possible at the end; empty if a later line rewrites the value.
        pending: the write came while the resource was starting or stopping.
        violated: the rule that the trace violates.
        assumed: the fields of the facts that come from the model's run, not from an observation.
    """

    setting: Setting
    steps: tuple[str, ...]
    states: frozenset[ClusterState] = frozenset()
    pending: bool = False
    violated: RuleID | None = None
    assumed: frozenset[str] = frozenset()


@dataclass(frozen=True, slots=True)
class Incident:
    """Everything that the user gave. `facts` are confirmed; `text` is free text."""

    facts: Facts
    names: Names
    topology: Topology
    text: str = ""
    observed: Observed | None = None


@dataclass(frozen=True, slots=True)
class Diagnosis:
    """The scenarios that fit some facts, and the cause if the facts establish one."""

    facts: Facts
    setting: Setting
    scenarios: list[Scenario]
    cause: Cause | None

    @property
    def possible(self) -> tuple[Cause, ...]:
        """The causes that the facts do not rule out."""
        return tuple(dict.fromkeys(scenario.cause for scenario in self.scenarios))

    @property
    def other_writer(self) -> bool:
        """Whether the owner lost the value although nothing started, which no checkpoint does."""
        facts = self.facts
        unmoved = facts.then is Then.NOTHING and facts.owner_right is False
        return unmoved and facts.on_owner is not False and not facts.kept and not facts.shared

    @property
    def is_decided(self) -> bool:
        """Whether there is a verdict other than open."""
        return self.cause is not None or self.other_writer


def diagnose(incident: Incident, facts: Facts) -> Diagnosis:
    """Name a cause only if it fits, has evidence, and no other cause with evidence fits."""
    setting = setting_of(incident.names, incident.topology, facts)
    found = scenarios(facts, setting)
    possible = {scenario.cause for scenario in found}
    supported = [cause for cause in possible if facts.lost and HYPOTHESES[cause].evidence(facts)]
    # A missing checkpoint is so common that it must be ruled out before a loss on the owner is
    # put down to another cause.
    rival = Cause.NOT_LISTED in possible and facts.listed is None
    rival = rival and not facts.owner_right and facts.on_owner is not False
    violated = incident.observed is not None and incident.observed.violated is not None
    decided = len(supported) == 1 and not rival and not violated
    return Diagnosis(facts, setting, found, supported[0] if decided else None)


def open_questions(diagnosis: Diagnosis) -> list[Question]:
    """Return the unanswered questions that bear on a cause that is still possible."""
    facts = diagnosis.facts
    relevant = {*ALWAYS_ASKED, *(["listed"] if Cause.NOT_LISTED in diagnosis.possible else [])}
    if not diagnosis.is_decided:
        for cause in diagnosis.possible:
            required = HYPOTHESES[cause].requires.known()
            relevant |= {field for field, value in required.items() if value or field == "listed"}
        if facts.then in {Then.FAILOVER, Then.FAILBACK, Then.REBOOT}:
            relevant.add("alternates")
    if diagnosis.cause is Cause.MACHINE_BOUND:
        relevant.add("listed")
    return [QUESTIONS[field] for field in QUESTIONS if field in relevant - facts.known().keys()]


def next_question(incident: Incident, asked: Container[Question]) -> Question | None:
    """Return the next question to ask at a terminal. Free text answers none of them."""
    questions = open_questions(diagnose(incident, incident.facts))
    return next((question for question in questions if question not in asked), None)
