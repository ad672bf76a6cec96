"""Decide which cause the facts establish, and which question could establish one."""

from collections.abc import Container, Iterator
from dataclasses import dataclass, field
from typing import Final

from clusckpt.explain.causes import HYPOTHESES, Cause
from clusckpt.explain.facts import QUESTIONS, Facts, Names, Question, Then
from clusckpt.explain.nodes import Nodes
from clusckpt.explain.scenarios import Scenario, Setting, scenarios, setting_of
from clusckpt.explain.topology import Topology
from clusckpt.messages.text import listed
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
        doubt: the verdict of `check`, if that is no violation although a rule seems `violated`.
    """

    setting: Setting
    steps: tuple[str, ...]
    states: frozenset[ClusterState] = frozenset()
    pending: bool = False
    violated: RuleID | None = None
    assumed: frozenset[str] = frozenset()
    doubt: str = ""


@dataclass(frozen=True, slots=True)
class Incident:
    """Everything that the user gave.

    Attributes:
        facts: the confirmed facts.
        text: free text.
        differing: the other values under the checkpoint's root on which the files disagree.
        notes: what was taken from each file, and what could not be used.
        doubts: the contradictions in the input, each with what to check.
        containers: the evidence that the incident is about a key container, if it is.
        repeated: each `--file` and `--now` with its value, which a printed command has to keep.
    """

    facts: Facts
    names: Names
    topology: Topology
    text: str = ""
    observed: Observed | None = None
    nodes: Nodes = field(default_factory=Nodes)
    differing: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()
    doubts: tuple[str, ...] = ()
    containers: tuple[str, ...] = ()
    repeated: tuple[tuple[str, str], ...] = ()


@dataclass(frozen=True, slots=True)
class Diagnosis:
    """The scenarios that fit some facts, and the cause if the facts establish one.

    If there are `doubts` about the facts themselves, there is no scenario.
    """

    facts: Facts
    setting: Setting
    scenarios: list[Scenario]
    cause: Cause | None
    doubts: tuple[str, ...] = ()

    @property
    def possible(self) -> tuple[Cause, ...]:
        """The causes that the facts do not rule out."""
        return tuple(dict.fromkeys(scenario.cause for scenario in self.scenarios))

    @property
    def other_writer(self) -> bool:
        """Whether the owner lost the value although nothing started, which no checkpoint does."""
        facts = self.facts
        unmoved = facts.then is Then.NOTHING and facts.owner_right is False
        had_value = facts.on_owner or (facts.on_owner is None and facts.kept is False)
        return unmoved and had_value and not facts.shared and not self.doubts

    @property
    def is_decided(self) -> bool:
        """Whether there is a verdict other than open."""
        return self.cause is not None or self.other_writer


def diagnose(incident: Incident, facts: Facts) -> Diagnosis:
    """Name a cause only if it fits, has evidence, and no other cause with evidence fits."""
    setting = setting_of(incident.names, incident.topology, facts)
    if doubts := (*incident.doubts, *_doubts(facts, incident.topology)):
        return Diagnosis(facts, setting, [], None, doubts)
    found = scenarios(facts, setting)
    possible = {scenario.cause for scenario in found}
    supported = [cause for cause in possible if facts.lost and HYPOTHESES[cause].evidence(facts)]
    # A missing checkpoint is so common that it must be ruled out before a loss on the owner is
    # put down to another cause.
    rival = Cause.NOT_LISTED in possible and facts.listed is None
    rival = rival and supported != [Cause.PASSIVE_NODE] and facts.on_owner is not False
    # If nothing has started, a wrong value on the owner would be the work of another writer.
    if facts.then is Then.NOTHING and facts.on_owner is not False:
        rival = rival or facts.owner_right is None
    violated = incident.observed is not None and incident.observed.violated is not None
    decided = len(supported) == 1 and not rival and not violated
    return Diagnosis(facts, setting, found, supported[0] if decided else None)


def _doubts(facts: Facts, topology: Topology) -> Iterator[str]:
    """Yield the reasons why the checkpoint list does not fit the other facts."""
    is_covered = facts.listed if topology.listed is None else topology.listed
    if topology.below and not is_covered:
        yield (
            f"No checkpoint covers this key, but some lie below it: {listed(topology.below)}. A "
            "start or a move overwrites those. Check which key holds the setting, and pass it as "
            "--key. If it is this key itself, set the value on each node."
        )
    if facts.then is Then.OTHER_SERVICE and facts.shared is False:
        yield (
            "The files show that no other group shares this key on any node. Check --key, that "
            "they are current, and whether the other service writes the key itself."
        )
    if facts.restore_failed and facts.listed is False:
        yield (
            "A restore of the key failed, but no checkpoint covers it. Check the date and the key "
            "of the event, and whether the checkpoint has been removed since."
        )


def open_questions(diagnosis: Diagnosis) -> list[Question]:
    """Return the unanswered questions that bear on a cause that is still possible."""
    facts = diagnosis.facts
    relevant = {*ALWAYS_ASKED, *(["listed"] if Cause.NOT_LISTED in diagnosis.possible else [])}
    if not diagnosis.is_decided:
        for cause in diagnosis.possible:
            required = HYPOTHESES[cause].requires.known()
            relevant |= {name for name, value in required.items() if value or name == "listed"}
        if facts.then is Then.NOTHING:
            relevant.add("owner_right")
        if facts.then in {Then.FAILOVER, Then.FAILBACK, Then.REBOOT}:
            relevant.add("alternates")
    if diagnosis.cause is Cause.MACHINE_BOUND:
        relevant.add("listed")
    return [QUESTIONS[name] for name in QUESTIONS if name in relevant - facts.known().keys()]


def next_question(incident: Incident, asked: Container[Question]) -> Question | None:
    """Return the next question to ask at a terminal. Free text answers none of them."""
    questions = open_questions(diagnose(incident, incident.facts))
    return next((question for question in questions if question not in asked), None)
