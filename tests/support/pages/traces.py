"""Example traces for the report tests."""

from dataclasses import replace
from functools import cache

from clusckpt.checking import CheckedTrace, CheckOptions, document_of
from clusckpt.checking.html import draw_trace, html_report
from clusckpt.oracle import (
    WINDOWS_READINGS,
    Judgement,
    JudgementKind,
    OpenChoice,
    Report,
    VerdictKind,
    judge,
)
from clusckpt.oracle.common import Reason, ReasonCode
from clusckpt.oracle.minimization.minimize import minimize_trace
from clusckpt.reporting.diagram import Diagram, DiagramStep
from clusckpt.reporting.diagram_builder import build_diagram
from clusckpt_model.rules import MSCS_PAGE_RULES, Rulebook, rulebook
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import (
    AnyEvent,
    MoveClusterGroup,
    NodeCrash,
    OfflineClusterResource,
    OnlineClusterResource,
    RegSetValueEx,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation, Trace, TraceLine
from clusckpt_spec.formats.values import WrittenTree
from clusckpt_spec.readings import READINGS

ROOT = "Software\\App"
HOSTILE = "\"'><script>alert(1)</script>]]>\u202e{{ 7 * 7 }}&amp;"
"""A name that must come out as text wherever it stands."""

ONLINE = OnlineClusterResource("R")
OFFLINE = OfflineClusterResource("R")
MOVE = MoveClusterGroup("G", "N2")
CRASH = NodeCrash("N1")


def write(text: str, node: str = "N1") -> RegSetValueEx:
    """Return a write of the value `v` under the root."""
    return RegSetValueEx(node, ROOT, "v", text)


def header(title: str = "", root: str = ROOT, resource: str = "R") -> Header:
    """R in G on N1 of two nodes, with one root that holds v = old there, and new on N2."""
    owned = Resource(resource, group="G", registry_checkpoints=(RegistryCheckpoint(root),))
    cluster = Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G", owner="N1"),), (owned,))
    registry: dict[str, WrittenTree] = {"N1": {root: {"v": "old"}}, "N2": {root: {"v": "new"}}}
    return Header(TRACE_FORMAT, cluster, title=title, source=title, registry=registry)


def trace(*steps: AnyEvent | tuple[AnyEvent, Observation], title: str = "") -> Trace:
    """A trace of calls that succeed, some with what was seen after them."""
    pairs = [step if isinstance(step, tuple) else (step, None) for step in steps]
    lines = (TraceLine(at, event, 0, seen) for at, (event, seen) in enumerate(pairs, start=2))
    return Trace(header(title), tuple(lines))


def holding(node: str, text: str) -> Observation:
    """The observation that the root of a node holds v."""
    return Observation(registry={node: {ROOT: {"v": text}}})


@cache
def unrestored() -> Trace:
    """A move to N2, where the stored copy is not restored."""
    seen = Observation(states={"R": "Online"}, registry=holding("N2", "new").registry)
    return trace(ONLINE, (MOVE, seen), title="not restored")


def steps(
    rules: Rulebook, *events: AnyEvent | tuple[AnyEvent, Observation]
) -> tuple[DiagramStep, ...]:
    """Return the diagram steps of a trace."""
    return diagram(trace(*events), rules).steps


def diagram(example: Trace, rules: Rulebook = MSCS_PAGE_RULES) -> Diagram:
    """The diagram of a trace."""
    return build_diagram(example.header, example.lines, rules)


def not_judged(kind: JudgementKind) -> Judgement:
    """A judgement that is undecided, or unspecified because a single other choice explains it."""
    if kind is JudgementKind.UNSPECIFIED:
        open_choice = OpenChoice("mscs-page", AmbiguityID.A1, "optional")
        return replace(judged(unrestored()).judgement, open_choices=(open_choice,))
    report = Report(
        "mscs-page",
        VerdictKind.UNDECIDED,
        1,
        reason=Reason(ReasonCode.NOT_COVERED, "look at line 2"),
    )
    return Judgement({"mscs-page": report}, ("mscs-page",))


def judged(example: Trace, path: str = "trace.jsonl") -> CheckedTrace:
    """A trace with the judgement by every reading."""
    judgement = judge(example.header, example.lines, tuple(READINGS.values()), WINDOWS_READINGS)
    return CheckedTrace(path, example.header, example.lines, judgement, CheckOptions(by_all=True))


def explained(example: Trace) -> CheckedTrace:
    """A trace that breaks a rule, with the judgement and the slice that explains it."""
    found = judged(example)
    telling = found.judgement.deciding_report
    assert telling.violation is not None
    rules = rulebook(READINGS[telling.reading])
    return replace(
        found, slice=minimize_trace(example.header, example.lines, rules, telling.violation)
    )


def render_page(checked: list[CheckedTrace]) -> str:
    """Return the HTML report on some traces."""
    return html_report(document_of(checked), [draw_trace(result) for result in checked])
