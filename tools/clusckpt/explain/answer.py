"""Build the answer to an incident: what happened, where the good value is, and what to do."""

import re
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, replace
from enum import StrEnum
from typing import Final

from clusckpt.design.plans import Placeholder, PlanStep, good_copies, literal, render
from clusckpt.explain.causes import HOW_CHECKPOINTS_WORK, HYPOTHESES, Cause
from clusckpt.explain.diagnosis import Diagnosis, Incident, Observed, diagnose, open_questions
from clusckpt.explain.facts import QUESTIONS, Facts, Question, Then, as_options
from clusckpt.explain.free_text import read_report
from clusckpt.explain.lookalikes import (
    CLUSTER_DATABASE,
    COORDINATOR,
    OTHER_WRITER,
    Lookalike,
    find_lookalike,
)
from clusckpt.explain.objections import is_in_cluster_database
from clusckpt.explain.repair import NoRepair, export_step, find_plan
from clusckpt.explain.scenarios import Setting
from clusckpt.messages.secondary_output import secondary_output
from clusckpt_model.state import ClusterState
from clusckpt_spec.formats.events import CaptureDelayPasses, ClusterResourceControl
from clusckpt_spec.register import RuleID


class Verdict(StrEnum):
    """The result in a word."""

    CHECKPOINT = "checkpoint"
    NOTHING_WRONG = "nothing wrong"
    NOT_A_CHECKPOINT = "not a checkpoint"
    OPEN = "open"


@dataclass(frozen=True, slots=True)
class Instruction:
    """One thing to do, with its commands."""

    text: str
    commands: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Answer:
    """The explanation of an incident. Its fields are the JSON output.

    Attributes:
        verdict: whether a checkpoint explains the incident.
        confirmed: false if the answer rests on free text.
        understood: the facts that were taken from the input, for the user to check.
        happened: what happened, or else why that is undecided and what is possible.
        why: how checkpoints work, or the source of a similar published case.
        rule: the rule behind the cause, if a modelled cause was established.
        good: where the correct value of the setting can still be found.
        now: what to do now, in order.
        avoid: how to prevent another such incident.
        assumed: the assumptions that the input does not confirm.
        question: the remaining questions for the user, as one text, which may be empty.
        causes: the modelled cause that was established, or else those that are still possible.
        steps: the steps of the incident in order, as far as the trace or the facts give them.
    """

    verdict: Verdict
    confirmed: bool
    understood: tuple[str, ...]
    happened: tuple[str, ...]
    why: str
    rule: RuleID | None
    good: str
    now: tuple[Instruction, ...]
    avoid: str
    assumed: tuple[str, ...] = ()
    question: str = ""
    causes: tuple[Cause, ...] = ()
    steps: tuple[str, ...] = ()


_MAX_NAMES: Final = 10
_CAPTURING: Final = (CaptureDelayPasses, ClusterResourceControl)
_WHICH_KEY: Final = "Which registry key holds the setting? (--key)"
_EDITED_DATABASE: Final = (
    "The key is inside the cluster database, and no checkpoint covers it. The cluster service "
    "replicates only the changes that are made through it, so a direct edit stays on one node."
)
_SHOW_LISTS: Final = Instruction(
    "Check which resource lists the key, or a parent key. It may be another resource in the "
    "group, such as the network name of SQL Server.",
    ("Get-ClusterCheckpoint | Format-List | Out-String -Width 4096",),
)
_RULE_OUT_OVERLAP: Final = Instruction(
    "List the checkpoints of all resources. Stop here if one lies at, above or below the key, "
    "because a new one could collide with it. Then save the list and pass it with --file.",
    _SHOW_LISTS.commands,
)
_SHOW_EVENTS: Final = Instruction(
    "Check whether a restore failed. Run this on each node.",
    (
        (
            "Get-WinEvent -FilterHashtable @{LogName='System'; "
            "ProviderName='Microsoft-Windows-FailoverClustering'; Id=1024,1121}"
            " | Format-List | Out-String -Width 4096"
        ),
    ),
)
_FIND_WRITER: Final = Instruction(
    "Find out what else writes the key, such as a Group Policy, a start-up script or the program."
)
_DO_NOTHING: Final = Instruction(
    "Nothing. Do not edit the passive node: that edit would be overwritten. To be sure, check that "
    "the key is listed, and look at the value after the next planned move.",
    _SHOW_LISTS.commands,
)


_LOCAL_DTC = re.compile(r"(?i)software\\(?:wow6432node\\)?microsoft\\msdtc(?:\\|\Z)")


def explain(incident: Incident) -> Answer:
    """Explain an incident. Free text is read only if the confirmed facts do not decide."""
    if incident.containers:
        return _about_container(incident)
    diagnosis = diagnose(incident, incident.facts)
    lookalike = None
    confirmed = diagnosis.is_decided or bool(diagnosis.doubts) or not incident.text.strip()
    if not confirmed:
        names = incident.names
        report = read_report(incident.text, (names.service, names.changed_on, names.running_on))
        diagnosis = diagnose(incident, incident.facts.over(report.facts))
        # A keyword never overrides a cause or an option.
        agrees = incident.facts.agrees_with(report.facts) and not incident.facts.listed
        if agrees and diagnosis.cause is None:
            lookalike = find_lookalike(report)
    if diagnosis.other_writer:
        lookalike = lookalike or OTHER_WRITER
    if _LOCAL_DTC.match(incident.topology.key) and not incident.facts.listed:
        lookalike = COORDINATOR  # A change to that key would affect the node's own coordinator.
    if is_in_cluster_database(incident.topology.key) and not incident.facts.listed:
        # Only the checkpoint list can rule out that somebody checkpointed it all the same.
        lookalike = replace(CLUSTER_DATABASE, may_be_checkpoint=True)
        if incident.facts.listed is False:
            lookalike = replace(CLUSTER_DATABASE, happened=_EDITED_DATABASE)
    understood = (*_understood(incident, diagnosis.facts), *incident.notes)
    if lookalike is not None:
        return _outside_model(incident, lookalike, understood, confirmed=confirmed)
    answer = _open(incident, diagnosis) if diagnosis.cause is None else None
    answer = answer or _decided(incident, diagnosis, confirmed=confirmed)
    assumed = (*_inferred(incident, diagnosis.facts), *answer.assumed, *_assumed_nodes(incident))
    answer = replace(answer, confirmed=confirmed, understood=understood, assumed=assumed)
    if not incident.names.key and answer.verdict is not Verdict.NOTHING_WRONG:
        return replace(answer, question=f"{_WHICH_KEY} {answer.question}".rstrip())
    return answer


def _about_container(incident: Incident) -> Answer:
    lists = Instruction(
        "Check which resources list the container. Two that share it overwrite each other's keys.",
        ("Get-ClusterCheckpoint -CryptoCheckpoint | Format-List | Out-String -Width 4096",),
    )
    provider = Instruction(
        "On the node that lacks the keys, check that the provider is installed with the same key "
        "lengths, and that the Cluster service may write the container. Do not generate new keys "
        "in it: they would replace the old ones."
    )
    return Answer(
        Verdict.OPEN,
        False,  # noqa: FBT003 - a field of the JSON output
        incident.notes,
        ("Key containers are not diagnosed, so the cause is open.", *incident.containers),
        "A start puts the stored keys in the container on the owner, in place of that node's own.",
        None,
        "Possibly in the stored copy, or in the container on a node where the service has worked.",
        (lists, _SHOW_EVENTS, provider),
        "That depends on the cause.",
        question="If a registry value was lost, which key holds it? (--key)",
    )


def _inferred(incident: Incident, facts: Facts) -> Iterator[str]:
    """Yield the facts that the model's run of a trace has, but that the trace does not observe."""
    for field, value in facts.known().items():
        if incident.observed and field in incident.observed.assumed:
            yield f"{QUESTIONS[field].text} {'yes' if value else 'no'} (not in the trace)"


def _assumed_nodes(incident: Incident) -> Iterator[str]:
    """Without a list of nodes, the diagnosis takes the values that it has for those of all."""
    seen = incident.nodes
    if seen.has_all_values(incident.names) and not seen.every:
        yield (
            f"{', '.join(seen.values)} are all the nodes. If the cluster has another, give its "
            "value too, with --now."
        )


def _outside_model(
    incident: Incident, found: Lookalike, understood: tuple[str, ...], *, confirmed: bool
) -> Answer:
    known = incident.facts.known()
    questions = [QUESTIONS[field] for field in ("then", "online", "listed") if field not in known]
    other = Instruction(
        "If this does not fit, run the command in a terminal and answer its questions, or pass "
        "the options.",
        (_command(incident, incident.facts, questions),),
    )
    return Answer(
        Verdict.OPEN if found.may_be_checkpoint else Verdict.NOT_A_CHECKPOINT,
        confirmed,
        understood,
        (found.happened,),
        f"A published case: {found.source}.",
        None,
        found.good,
        (Instruction(found.advice, found.commands), *(() if confirmed else (other,))),
        found.avoid,
        question=found.question,
    )


def _open(incident: Incident, diagnosis: Diagnosis) -> Answer:
    observed = incident.observed
    facts = diagnosis.facts
    causes = diagnosis.possible if facts.lost else ()
    if observed and observed.violated:
        first = f"The trace violates {observed.violated}, so it omits an event or shows a bug."
        first = observed.doubt or first
    elif diagnosis.doubts:
        first = " ".join(diagnosis.doubts)
    elif not facts.lost:
        first = (
            "No lost setting was recognized in the text. Use simple English, or pass the options."
        )
    elif facts.listed is False and not causes:
        first = _unlisted(incident)
    elif risk := _risk(facts):
        first = risk
    elif causes:
        first = "The facts do not establish a cause."
    else:
        first = "No modelled cause fits these facts. Check that they are correct."
    candidates = [f"Possible: {HYPOTHESES[cause].summary}" for cause in causes]
    if facts.lost and not (diagnosis.doubts or _risk(facts)):
        candidates.append("Possible: It is not a checkpoint, but a file, a policy or the program.")
    questions = open_questions(diagnosis)[:4]
    states = {*scenario.states for scenario in diagnosis.scenarios}
    # Without a cause, the model cannot show that the good value is gone.
    may_survive = causes and any(any(good_copies(s, diagnosis.setting.goal)) for s in states)
    return Answer(
        Verdict.OPEN,
        False,  # noqa: FBT003 - set by the caller
        (),
        (first, *candidates, *_other_view(incident, has_causes=bool(causes))),
        HOW_CHECKPOINTS_WORK,
        None,
        _good_value(incident, diagnosis.setting, states if may_survive else ()),
        tuple(_next_checks(incident, diagnosis)),
        "That depends on the cause.",
        question=" ".join(f"{question.text} ({question.option})" for question in questions),
        causes=causes,
        steps=observed.steps if observed else (),
    )


def _next_checks(incident: Incident, diagnosis: Diagnosis) -> Iterator[Instruction]:
    """Yield what can still decide an open cause. A command that adds no fact cannot."""
    setting = diagnosis.setting
    yield _instruction(export_step(setting))
    is_answered = incident.topology.listed is not None or incident.facts.listed is not None
    if setting.can_be_restored or not is_answered:
        yield _SHOW_LISTS
    if setting.can_be_restored and diagnosis.facts.restore_failed is None:
        yield _SHOW_EVENTS
    if open_questions(diagnosis) or diagnosis.facts != incident.facts:
        yield _confirmation(incident, diagnosis)
    elif not (diagnosis.doubts or diagnosis.possible):
        yield _FIND_WRITER


def _other_view(incident: Incident, *, has_causes: bool) -> Iterator[str]:
    """A 32-bit program and a checkpoint can mean different keys by one path."""
    topology = incident.topology
    if topology.twin and not has_causes:
        yield (
            f"Check the 32-bit view too: a 32-bit program uses {topology.twin}, which a checkpoint "
            "in the native view does not cover."
        )
    elif topology.listed is not True and (root := topology.listed_natively()):
        yield (
            f"This key is in the 32-bit view, and the list has it only in the native view, as "
            f"{root}. Unless that checkpoint was added for the 32-bit view, it does not cover it."
        )


def _risk(facts: Facts) -> str:
    """Describe what the files show to endanger the value, although it establishes no cause."""
    if facts.save_failed:
        return (
            "A log shows that the cluster could not save a checkpoint. A change that was not saved "
            "is lost at the next start or move. Check the date of that entry. Once saves work, set "
            "the value again on the owner while the service is running."
        )
    if facts.owner_right and facts.stored_right is False:
        return (
            "The owner has the right value, but the stored copy does not, so the next start or "
            "move can lose it. Check that the file of the stored copy is newer than the change."
        )
    if facts.owner_right and facts.shared:
        return (
            "The owner has the right value, but another group checkpoints the same key, and "
            "overwrites it if it starts on that node. Check with clusckpt review whether it can."
        )
    return ""


def _unlisted(incident: Incident) -> str:
    """Describe a loss that a missing checkpoint does not explain."""
    topology = incident.topology
    if topology.guests:
        return (
            "No checkpoint of the service's group covers this key, but a start in another group "
            f"can overwrite it: {', '.join(topology.guests)}."
        )
    if topology.listed is False and not incident.names.key:
        return "The service's group has no checkpoint, so its start restores nothing."
    return "No checkpoint covers this key, so no restore explains these facts."


def _decided(incident: Incident, diagnosis: Diagnosis, *, confirmed: bool) -> Answer:
    cause = diagnosis.cause
    observed = incident.observed
    assert cause is not None  # noqa: S101 - narrows the type
    hypothesis = HYPOTHESES[cause]
    setting = observed.setting if observed else diagnosis.setting
    scenarios = diagnosis.scenarios
    if cause is Cause.PASSIVE_NODE:
        scenarios = [found for found in scenarios if found.cause is cause]
    states: Collection[ClusterState] = {*found.states for found in scenarios}
    if observed is not None:
        states = observed.states
    happened = _happened(cause, diagnosis.facts, observed)
    now = (_DO_NOTHING,) if cause is Cause.PASSIVE_NODE else _read_only(setting)
    if confirmed and cause is not Cause.PASSIVE_NODE:
        with secondary_output("compute a repair", requested=False):
            now = _repair(cause, incident, setting, states)
    good = _good_value(incident, setting, states)
    if cause is Cause.MACHINE_BOUND:
        good = "In the backup file of the secret. Put a copy of it in a safe place first."
    questions = [] if observed else open_questions(diagnosis)
    return Answer(
        Verdict.NOTHING_WRONG if cause is Cause.PASSIVE_NODE else Verdict.CHECKPOINT,
        confirmed,
        (),
        (happened if confirmed else f"Likely, but not confirmed: {happened}",),
        HOW_CHECKPOINTS_WORK,
        hypothesis.rule,
        good,
        now if confirmed else (*now, _confirmation(incident, diagnosis)),
        hypothesis.avoid + _service_key_warning(incident),
        tuple(_assumed(cause, diagnosis.facts, setting)),
        " ".join(f"{question.text} ({question.option})" for question in questions),
        (cause,),
        observed.steps if observed else tuple(_steps(diagnosis.facts, cause, setting)),
    )


def _happened(cause: Cause, facts: Facts, observed: Observed | None) -> str:
    hypothesis = HYPOTHESES[cause]
    happened = f"{hypothesis.summary} {hypothesis.effect}"
    if facts.owner_right and cause in {Cause.OFFLINE_EDIT, Cause.STARTED_OUTSIDE, Cause.RECREATED}:
        happened = (
            f"{hypothesis.summary} The cluster has not captured the change, so the next start or "
            "move overwrites it. It can still be saved."
        )
    if observed and observed.pending:
        happened = (
            "The setting was changed while the resource was pending, between offline and online. "
            "Such a change need not be captured, and a restore overwrote it."
        )
    if observed and observed.assumed and ("online" in observed.assumed or facts.restore_failed):
        return f"If the assumptions below hold: {happened}"
    return happened


def _instruction(step: PlanStep) -> Instruction:
    return Instruction(step.reason, tuple(filter(None, [render(step)])))


def _read_only(setting: Setting) -> tuple[Instruction, ...]:
    return _instruction(export_step(setting)), _SHOW_LISTS


def _repair(
    cause: Cause, incident: Incident, setting: Setting, states: Collection[ClusterState]
) -> tuple[Instruction, ...]:
    if not states:
        return (Instruction("Later lines may change this value again. Check what it is now."),)
    plan = find_plan(cause, incident.facts, setting, states, others_differ=bool(incident.differing))
    if isinstance(plan, NoRepair):
        return (*_read_only(setting), Instruction(f"No repair is printed. {plan.reason}"))
    first, *rest = map(_instruction, plan)
    checks = [] if setting.topology.listed is not None else [_SHOW_LISTS]
    opening = [first]
    is_new = cause is Cause.NOT_LISTED and any(map(_adds_checkpoint, plan))
    if is_new and not setting.topology.shows_no_overlap():
        opening = [_RULE_OUT_OVERLAP, first]
        checks = []
    if twin := setting.topology.twin:
        path = literal(f"HKLM:\\{twin}")
        text = (
            "No file shows the registry view of the checkpoint. If this prints True, it may be "
            "the 32-bit view. Find out before you continue, and if so, run explain again with "
            "that path as --key."
        )
        checks.append(Instruction(text, (f"Test-Path -LiteralPath {path}",)))
    captures = any(isinstance(step.action, _CAPTURING) and not step.permanent for step in plan)
    if captures and incident.differing:
        text = (
            f"The files also differ in {_abridged(incident.differing)}. This repair makes the "
            "cluster capture the whole key. Decide which values are right, and correct them on the "
            "owner together with the setting."
        )
        checks.append(Instruction(text))
    return (*opening, *checks, *rest)


def _adds_checkpoint(step: PlanStep) -> bool:
    """A plan for a key without a checkpoint has no other control code."""
    return isinstance(step.action, ClusterResourceControl)


def _abridged(names: tuple[str, ...]) -> str:
    more = len(names) - _MAX_NAMES
    return ", ".join(names[:_MAX_NAMES]) + (f" and {more} more" if more > 0 else "")


def _confirmation(incident: Incident, diagnosis: Diagnosis) -> Instruction:
    """Return the command line that states the facts, so that the next answer can have a plan."""
    if diagnosis.cause is not None:
        text = "If these options are correct, run this command to confirm them."
        return Instruction(text, (_command(incident, diagnosis.facts),))
    command = _command(incident, diagnosis.facts, open_questions(diagnosis)[:4])
    return Instruction("Run this with the facts that you know.", (command,))


def _command(incident: Incident, facts: Facts, questions: Iterable[Question] = ()) -> str:
    """Return a command with all files and names of this run, and a place for each answer."""
    names = incident.names
    named = {
        "--setting": names.setting,
        "--key": names.key and f"HKLM\\{names.key}",
        "--service": names.service,
        "--changed-on": names.changed_on,
        "--running-on": names.running_on,
        "--should-be": names.should_be,
    }
    options = (*incident.repeated, *named.items())
    words = ["clusckpt explain", *(f"{option} {literal(text)}" for option, text in options if text)]
    if names.should_be == "":
        words.append("--should-be=")  # Windows PowerShell drops an empty argument.
    words += as_options(facts)
    words += (f"{question.option} <{'|'.join(question.answers)}>" for question in questions)
    return " ".join(words)


def _node(name: str) -> str:
    return f"the {name.label.lower()}" if isinstance(name, Placeholder) else name


def _good_nodes(incident: Incident, possible: list[frozenset[str]]) -> dict[str, bool]:
    """Map each node that may have the good value to whether that is certain."""
    nodes = {node: all(node in other for other in possible) for found in possible for node in found}
    seen = incident.nodes
    if incident.names.should_be is not None:
        good = seen.having(incident.names.should_be)
        needs_no_placeholder = good or seen.has_all_values(incident.names)
        # Without a list of nodes, the model's node may be one that the input does not mention.
        may_be_unseen = not good and not seen.every
        for node in list(nodes):
            if node in seen.values:
                del nodes[node]
            elif isinstance(node, Placeholder) and needs_no_placeholder:
                if may_be_unseen:
                    nodes[node] = False
                else:
                    del nodes[node]
        nodes |= dict.fromkeys(good, True)
    if incident.facts.owner_right and not nodes and not incident.doubts:
        nodes[seen.owner or Placeholder("OWNER")] = True
    return nodes


def _good_value(incident: Incident, setting: Setting, states: Collection[ClusterState]) -> str:
    """Describe where the good value is. What the input shows outranks the model's states."""
    found = [good_copies(state, setting.goal) for state in states]
    nodes = _good_nodes(incident, [nodes for nodes, _ in found])
    is_stored = [bool(stored) and incident.facts.stored_right is not False for _, stored in found]
    sentences = []
    for node, certain in sorted(nodes.items()):
        where = f"{'In' if certain else 'Possibly in'} the registry of {_node(node)}"
        until = ", until a start there overwrites it" if setting.can_be_restored else ""
        sentences.append(f"{where}{until}.")
    if incident.facts.stored_right:
        sentences.append("In the file of the stored copy, which --reg converts.")
    elif found and all(is_stored):
        sentences.append("In the cluster's stored copy, until the next capture.")
    elif any(is_stored):
        sentences.append(
            "Possibly in the cluster's stored copy, but the next capture, stop or move saves the "
            "wrong value over it."
        )
    if not sentences:
        gone = "In the model, it is overwritten on every node, but check each node's export."
        sentences.append(gone if found else "Unknown.")
    is_safe = any(nodes.values()) or incident.facts.stored_right
    if found and not is_safe and not all(map(any, found)):
        sentences.append("Look in your notes, or in a system state backup.")
    return " ".join(sentences)


def _understood(incident: Incident, facts: Facts) -> Iterator[str]:
    if subject := incident.names.setting or incident.names.key:
        yield f"The affected {'setting' if incident.names.setting else 'key'} is {subject}."
    for field, value in facts.known().items():
        is_assumed = incident.observed is not None and field in incident.observed.assumed
        if not is_assumed and (question := QUESTIONS.get(field)):
            answer = value.value if isinstance(value, Then) else "yes" if value else "no"
            source = "" if field in incident.facts.known() else " (from your text, not confirmed)"
            yield f"{question.text} {answer}{source}"


def _steps(facts: Facts, cause: Cause, setting: Setting) -> Iterator[str]:
    """Describe the incident, as far as the facts give its steps."""
    if cause is Cause.MACHINE_BOUND or facts.then is None:
        return
    first = _node(setting.first)
    second = _node(setting.second)
    state = {True: " while the service runs", False: " while the service is stopped", None: ""}
    changed_on = second if facts.on_owner is False else first
    yield f"The setting is changed on {changed_on}{state[facts.online]}."
    found = "the new value" if facts.owner_right else "the old value"
    if cause is Cause.SHARED_KEY:
        yield "The other service starts on that node, and its stored copy replaces the key."
    elif facts.then is Then.REBOOT:
        yield f"After the reboot, the service starts with {found}."
    elif facts.then is Then.FAILBACK:
        yield f"The service starts on another node with the old value, and moves back to {first}."
    elif facts.then is Then.FAILOVER and facts.on_owner is False and not facts.on_changed_node:
        yield f"The service fails over, and starts with {found}."
    elif facts.then is not Then.NOTHING:
        yield f"The service starts on {first if facts.then is Then.START else second} with {found}."


def _assumed(cause: Cause, facts: Facts, setting: Setting) -> Iterator[str]:
    topology = setting.topology
    if isinstance(topology.key, Placeholder):
        yield "The setting is in HKEY_LOCAL_MACHINE, on a Windows failover cluster."
    if cause is Cause.PASSIVE_NODE and facts.on_owner is None:
        yield "The service runs on the node that has the new value, and has not moved since."
    if cause is Cause.PASSIVE_NODE and None in {facts.online, facts.recreated}:
        yield "The change was made while the service was running, without recreating the key."
    if cause is Cause.RECREATED and topology.root.lower() != topology.key.lower():
        yield f"The recreated key is {topology.root}. A recreated subkey is captured as usual."
    if facts.listed and isinstance(topology.key, Placeholder) and topology.design:
        yield "The files are about the key that holds the setting."
    if facts.listed is None:
        yield "The key of the setting is on the checkpoint list."
    holders = [name for name, _ in topology.holders if topology.listed and name != topology.service]
    if isinstance(topology.group, Placeholder):
        yield from (f"{name} is in the same group as the service." for name in holders)
    if cause is Cause.OFFLINE_EDIT:
        yield from (f"{name}, which holds the checkpoint, was offline too." for name in holders)
    if topology.guests and cause is not Cause.SHARED_KEY:
        yield f"These groups share the key and run on other nodes: {', '.join(topology.guests)}."


def _service_key_warning(incident: Incident) -> str:
    """KB290651: the root key of a service holds its startup type."""
    if incident.names.setting.lower() != "start" and "startup type" not in incident.text.lower():
        return ""
    return (
        " Never checkpoint the root key of a service, because it holds the startup type (Manual "
        "for a clustered service). List only its subkeys, such as Parameters."
    )
