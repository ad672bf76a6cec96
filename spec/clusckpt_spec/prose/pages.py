"""Generate `spec/README.md` and the pages in `spec/reference/`.

Rule texts and formulas come from the records and clauses, so the pages cannot drift from them. A
test checks that the committed files are current.
"""

import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from inspect import cleandoc
from itertools import product
from typing import Any, Final

from clusckpt_spec.ambiguities import AMBIGUITIES, OUT_OF_ALPHABET, AmbiguityID
from clusckpt_spec.incidents import INCIDENTS, Incident
from clusckpt_spec.prose.clauses import (
    SPECIFICATIONS,
    Clause,
    clause_text,
    clause_under,
    clauses_for,
    decisive_ambiguities,
    every_clause,
    kind_of,
)
from clusckpt_spec.prose.formula import formula
from clusckpt_spec.prose.layout import lines
from clusckpt_spec.prose.lifecycle import picture
from clusckpt_spec.prose.markdown import anchor, render_template
from clusckpt_spec.prose.notation import (
    clause_of_guarantee,
    clause_of_terms,
    clause_of_usual_history,
    predicate_rows,
)
from clusckpt_spec.prose.predicates import PRIME
from clusckpt_spec.readings import MSCS_PAGE, READING_SOURCES, READINGS, WINDOWS_OBSERVED, Reading
from clusckpt_spec.register import RULES, Grade, Origin, Rule
from clusckpt_spec.register.checkpointing_page import PAGE_SOURCE
from clusckpt_spec.sources import Source, cited, sources, sources_with_ids
from clusckpt_spec.system import seven_rules, survival
from clusckpt_spec.system.clause import Action, StepTheorem
from clusckpt_spec.system.containers.guarantees import STATEMENTS, guarantee_of
from clusckpt_spec.system.containers.state import ContainerState
from clusckpt_spec.system.departures import COUNTEREXAMPLES, departure
from clusckpt_spec.system.events import EVENTS, Event
from clusckpt_spec.system.rule_theorems import PAGE, PUBLISHED
from clusckpt_spec.system.state import State
from clusckpt_spec.system.step_property import Guarantee
from clusckpt_spec.system.symbols import (
    Declaration,
    Role,
    declarations,
    declare,
    unbounded,
    variables,
)
from clusckpt_spec.system.system import Specification

OVERVIEW: Final = "README.md"
"""The introductory page. All other pages are for reference."""


SHOWN: Final = ("write", "restore", "complete_online", "begin_offline", "delete")
"""The actions that the introduction to the detailed model shows."""

GRADES: Final[Mapping[Grade, str]] = frozendict(
    {
        Grade.DOCUMENTED: "One published document states it.",
        Grade.DOCUMENTED_TWICE: "At least two published documents state it independently.",
        Grade.OBSERVED: "A published log, output or field report shows it.",
        Grade.INFERRED: "It follows from documented facts, but no document states it.",
        Grade.CONTESTED: "Published documents disagree.",
    }
)
"""What each grade of evidence means."""

ORIGINS: Final = frozendict(
    {
        Origin.PAGE: "Rules from Microsoft's Checkpointing page",
        Origin.KB174070: "Rules from KB174070",
        Origin.CONTROL_CODE: "Control code contracts",
        Origin.CONTEXT: "Supporting rules",
    }
)
"""The heading of each family of rules."""

_SYSTEMS: Final = frozendict(
    {
        "checkpoints": "Checkpoints",
        "calls": "Control code calls",
        "lists": "Checkpoint lists",
        "containers": "Key containers",
    }
)
"""The heading of each specification, by its name."""

_PAGE_NAME: Final = PAGE_SOURCE.partition(" (")[0]
_LINK: Final = re.compile(r"\]\(#([^)]*)\)")
_HEADING: Final = re.compile(r"^#+ (.*)$", re.MULTILINE)
_CODE: Final = re.compile(r"^```.*?^```$", re.MULTILINE | re.DOTALL)
_EMPTY_LINES: Final = re.compile(r"\n{3,}")
"""Runs of empty lines, which the templates leave where a part is omitted."""


@dataclass(frozen=True)
class ClauseSection:
    """The section for an action, invariant or theorem: its heading, clause and formula text."""

    heading: str
    clause: Clause
    text: str


@dataclass(frozen=True)
class SymbolRow:
    """A symbol applied to variables, its sorts, and its meaning."""

    name: str
    role: Role
    head: str
    sorts: str
    meaning: str


@dataclass(frozen=True)
class SystemSection:
    """The section for one system: symbols, helper predicates (`words`), axioms and clauses."""

    title: str
    symbols: tuple[SymbolRow, ...]
    words: tuple[tuple[str, str, str], ...]
    axioms: str
    initial: str
    actions: tuple[ClauseSection, ...]
    claims: tuple[ClauseSection, ...]


def files() -> Mapping[str, str]:
    """Return the text of every generated file, by its path in `spec/`."""
    systems = tuple(map(_system, SPECIFICATIONS))
    content = {
        "systems": systems,
        "families": [
            (heading, [rule for rule in RULES.values() if rule.origin is origin])
            for origin, heading in ORIGINS.items()
        ],
        "clauses": {rule: [_heading(clause) for clause in clauses_for(rule)] for rule in RULES},
        "ambiguities": list(AMBIGUITIES.values()),
        "readings": list(READINGS.values()),
        "grades": GRADES,
        "decisive": list(map(str, decisive_ambiguities())),
        "sources": sources(),
        "reading_sources": READING_SOURCES,
    }
    pages = {
        OVERVIEW: _render("README.md.j2", **content, **_overview(systems)),
        "reference/README.md": _render("reference.md.j2", **content),
        "reference/model.md": _render("model.md.j2", **content, **_model()),
        "reference/rules.md": _render("rules.md.j2", **content, source=_source),
        "reference/state.md": _render(
            "state.md.j2",
            **content,
            usual_history=clause_of_usual_history(),
            events=list(map(_row, EVENTS)),
        ),
        "reference/actions.md": _render("actions.md.j2", **content),
        "reference/claims.md": _render("claims.md.j2", **content),
        "reference/ambiguities.md": _render(
            "ambiguities.md.j2",
            **content,
            choosing=_readings_choosing,
            reasons=_reasons,
            evidence=_evidence,
            out_of_alphabet=OUT_OF_ALPHABET,
            incidents=list(INCIDENTS.values()),
        ),
        "reference/bibliography.md": _render("bibliography.md.j2", **content, citing=_citing()),
    }
    return {**_resolve_links(pages), "lifecycle.svg": picture()}


def headings(page: str) -> Iterator[str]:
    """Yield the headings of a Markdown page."""
    yield from _HEADING.findall(_CODE.sub("", page))


def _render(template: str, **content: Any) -> str:  # noqa: ANN401 - whatever a template takes
    return _EMPTY_LINES.sub("\n\n", render_template(template, **content))


def _resolve_links(pages: Mapping[str, str]) -> Mapping[str, str]:
    """Point each link to a heading on another page at that page."""
    places = {
        anchor(heading): name
        for name, page in pages.items()
        if name != OVERVIEW
        for heading in headings(page)
    }

    def linked(name: str, page: str) -> str:
        own = set(map(anchor, headings(page)))

        def link(match: re.Match[str]) -> str:
            place = places.get(match[1])
            if match[1] in own or place is None:
                return match[0]
            return f"]({place if name == OVERVIEW else place.rpartition('/')[2]}#{match[1]})"

        return _LINK.sub(link, page)

    return {name: linked(name, page) for name, page in pages.items()}


def _overview(systems: tuple[SystemSection, ...]) -> Mapping[str, Any]:
    """Return the overview's formulas, and the symbols that they use."""
    clauses = {item.name: item for system in SPECIFICATIONS for item in every_clause(system)}
    formulas = [_without_action(clauses[entry.formula.name]) for entry in PAGE]
    theorem = _guarantee(seven_rules.setting_survives, MSCS_PAGE)
    s = declare(State, unbounded(), MSCS_PAGE)
    initial = lines(formula(seven_rules.initial(s)))
    kept = clause_of_terms({"kept": survival.kept(s, *survival.elements(s))}, State)
    texts = {"theorem": theorem, "initial": "\n".join(initial), "kept": kept}
    shown = " ".join([*formulas, *texts.values()])
    words: dict[str, tuple[str, str, str]] = {}
    checkpoints, calls, *_ = systems  # The overview has no formula about lists or containers.
    for word in reversed([*checkpoints.words, *calls.words]):
        head, _, definition = word
        if _mentions(shown, head):  # a definition uses only earlier ones
            words[head] = word
            shown += f" {definition}"
    events = map(_row, declarations(Event))
    symbols = [*(*system.symbols for system in systems), *events]
    by_result: dict[tuple[bool, ...], list[int]] = {}
    for number, entry in enumerate(PAGE, 1):
        by_result.setdefault(tuple(map(entry.holds_under, READINGS.values())), []).append(number)
    return {
        **texts,
        "formulas_by_result": by_result,
        "page": list(zip(PAGE, formulas, strict=True)),
        "published": len(PUBLISHED),
        "theorem_purpose": cleandoc(seven_rules.setting_survives.__doc__ or ""),
        "initial_purpose": seven_rules.initial.__doc__,
        "premises": [at for at, entry in enumerate(PAGE, 1) if entry.formula in survival.PREMISES],
        "survival": survival,
        "claims": clauses,
        "heading": _heading,
        "symbols": [item for item in symbols if _mentions(shown, item.head)],
        "words": list(reversed(words.values())),
    }


def _without_action(clause: Clause) -> str:
    """Format a formula of the page without its first line, which is "after any action"."""
    return clause_under(clause, MSCS_PAGE).partition("\n")[2]


def _guarantee(statement: Callable[..., Guarantee], reading: Reading) -> str:
    s, t = (declare(State, unbounded(), reading, mark) for mark in ("", PRIME))
    return clause_of_guarantee(statement(s, t, *survival.elements(s)), survival.VARIABLES)


def _container_theorem(theorem: StepTheorem) -> Mapping[str, Any]:
    """Return a theorem's statement under `windows-observed`, and the readings of each exception."""
    guarantees = {}
    readings: dict[str, list[str]] = {}
    for name, reading in READINGS.items():
        if not theorem.when(reading):
            continue
        s, t = (declare(ContainerState, unbounded(), reading, mark) for mark in ("", PRIME))
        guarantees[name] = guarantee_of(theorem, s, t)
        for exception in guarantees[name].exceptions:
            readings.setdefault(exception, []).append(name)
    shown = guarantees[WINDOWS_OBSERVED.name]
    text = clause_of_guarantee(shown, dict(theorem.variables), ContainerState)
    return {"text": text, "exceptions": readings}


def _departures() -> Iterator[tuple[int, list[str], str, tuple[str, ...]]]:
    """Yield the number of a formula, readings, their counterexample and the weaker claims."""
    for (number, entry), cause in product(enumerate(PAGE, 1), COUNTEREXAMPLES):
        if names := [
            name
            for name, reading in READINGS.items()
            if not entry.holds_under(reading) and departure(entry.formula.name, reading) == cause
        ]:
            yield number, names, COUNTEREXAMPLES[cause], entry.weaker


def _model() -> Mapping[str, Any]:
    """Return the main actions, the weaker claims, and the choices on which readings differ."""
    actions = {action.name: action for action in SPECIFICATIONS[0].actions}
    clauses = {item.name: item for item in every_clause(SPECIFICATIONS[0])}
    return {
        "departures": list(_departures()),
        "heading": lambda name: _heading(clauses[name]),
        "actions": [
            (actions[name], clause_under(actions[name], WINDOWS_OBSERVED, history=False))
            for name in SHOWN
        ],
        "weaker_theorem": _guarantee(survival.delayed_guarantee, WINDOWS_OBSERVED),
        "containers": {theorem.name: _container_theorem(theorem) for theorem in STATEMENTS},
        "differing": [
            item
            for item in AMBIGUITIES
            if len({reading[item] for reading in READINGS.values()}) > 1
        ],
    }


def _mentions(text: str, head: str) -> bool:
    """Return whether a text uses the symbol or predicate of `head`, primed or not."""
    name, applied, _ = head.partition("(")
    end = rf"{PRIME}?\(" if applied else r"\b"
    return re.search(rf"\b{name}{end}", text) is not None


def _system(specification: Specification) -> SystemSection:
    state_type = specification.state_type
    state = declare(state_type, unbounded(), MSCS_PAGE)
    sections = [
        ClauseSection(_heading(item), item, clause_text(item))
        for item in every_clause(specification)
    ]
    return SystemSection(
        title=_SYSTEMS[specification.name],
        symbols=tuple(map(_row, declarations(state_type))),
        words=predicate_rows(state_type),
        axioms=clause_of_terms(specification.axioms(state), state_type),
        initial=clause_of_terms(specification.initial(state), state_type),
        actions=tuple(item for item in sections if isinstance(item.clause, Action)),
        claims=tuple(item for item in sections if not isinstance(item.clause, Action)),
    )


def _heading(clause: Clause) -> str:
    return f"{kind_of(clause).capitalize()} {clause.name}"


def _row(entry: Declaration) -> SymbolRow:
    names = ", ".join(str(variable) for variable in variables(unbounded(), entry))
    head = f"{entry.name}({names})" if names else entry.name
    target = {"bool": "Bool"}.get(entry.range, entry.range.capitalize())
    domain = ", ".join(sort.capitalize() for sort in entry.domain)
    sorts = f"{domain} \N{RIGHTWARDS ARROW} {target}" if domain else target
    prefix, _, rest = entry.meaning.partition(": ")
    if prefix.startswith(f"{entry.name}("):
        return SymbolRow(entry.name, entry.role, prefix, sorts, rest)
    return SymbolRow(entry.name, entry.role, head, sorts, entry.meaning)


def _source(rule: Rule) -> str:
    """Return a rule's source, without the location of the page, which is given once."""
    return rule.source.replace(PAGE_SOURCE, _PAGE_NAME)


def _citing() -> Mapping[Source, list[tuple[str, str]]]:
    """Return the records that cite each source, as the text and the heading of a link."""
    records = [
        *((rule.id, rule.id, cited(rule.source)) for rule in RULES.values()),
        *((item.id, item.id, sources_with_ids(item.sources)) for item in AMBIGUITIES.values()),
        *((item.id, "Field incidents", cited(item.source)) for item in INCIDENTS.values()),
        *((name, "Ambiguities", sources_with_ids(ids)) for name, ids in READING_SOURCES.items()),
    ]
    return {
        source: [(text, heading) for text, heading, used in records if source in used]
        for source in sources().values()
    }


def _readings_choosing(ambiguity: AmbiguityID, choice: str) -> list[str]:
    """Return the readings that make a choice."""
    return [name for name, reading in READINGS.items() if reading[ambiguity] == choice]


def _reasons(ambiguity: AmbiguityID) -> list[tuple[str, str, str]]:
    """Return (readings, choice, reason) rows, merging readings with the same reason."""
    together: dict[tuple[str, str], list[str]] = {}
    for reading in READINGS.values():
        if ambiguity in reading.reasons:
            decided = (reading[ambiguity], reading.reasons[ambiguity])
            together.setdefault(decided, []).append(reading.name)
    return [(", ".join(names), *decided) for decided, names in together.items()]


def _evidence(ambiguity: AmbiguityID) -> list[tuple[Incident, str]]:
    """Return the incidents that support a choice, each with that choice."""
    return [
        (incident, choice)
        for incident in INCIDENTS.values()
        for supported, choice in incident.evidence
        if supported is ambiguity
    ]
